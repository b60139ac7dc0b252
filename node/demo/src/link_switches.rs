//! The visitor's switch for each unit's internet: a node is cut off while a file of its name is in the folder
//! `sem-internet`. A file, and not a key, because the demonstration may run without a terminal.

use super::printer::Printer;
use anyhow::Context as _;
use plantao_messages::{Lang, say};
use plantao_net::system::shell::shell_quote;
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_text::text;
use std::collections::BTreeSet;
use std::path::PathBuf;

const FOLDER: &str = "sem-internet";
/// The unit that the printed examples cut off.
const UNIT: &str = "jardins";

pub(super) struct LinkCutFiles {
    folder: PathBuf,
    /// Positions of the nodes that are cut off.
    off: BTreeSet<usize>,
}

impl LinkCutFiles {
    /// Creates the switches. Every start of the demo begins with all links up.
    pub(super) fn new(cluster: &LocalCluster) -> anyhow::Result<Self> {
        let switches = Self { folder: cluster.directory().join(FOLDER), off: BTreeSet::new() };
        let folder = switches.folder.display();
        std::fs::create_dir_all(&switches.folder).with_context(|| text!("server-cannot-make", folder))?;
        for file in cluster.nodes().iter().map(|node| switches.switch_file(node)).filter(|file| file.exists()) {
            std::fs::remove_file(&file).with_context(|| text!("server-cannot-remove", chunks = file.display()))?;
        }
        Ok(switches)
    }

    pub(super) fn instructions(&self, lang: Lang, plantao: &str) -> String {
        say!(lang, "demo-try-cut", unit = UNIT, file = shell_quote(&self.folder.join(UNIT)), plantao)
    }

    /// Cuts and restores links to match the files in the folder.
    pub(super) fn sync_links_with_files(&mut self, cluster: &LocalCluster, printer: &Printer) -> anyhow::Result<()> {
        let nodes = cluster.nodes().iter().enumerate();
        let off: BTreeSet<usize> =
            nodes.filter(|(_, node)| self.switch_file(node).exists()).map(|(at, _)| at).collect();
        if off == self.off {
            return Ok(());
        }
        for &at in self.off.difference(&off) {
            cluster.reconnect(at)?;
            printer.print_line(text!("demo-link-back", node = super::node_name(cluster, at)?));
        }
        // Reconnecting a node also restores its links to nodes that must stay cut off, so cut those again.
        for &at in &off {
            cluster.cut_off(at)?;
        }
        for &at in off.difference(&self.off) {
            let node = &cluster.nodes()[at];
            let file = shell_quote(&self.switch_file(node));
            printer.print_line(text!("demo-link-cut", node = node.name(), file));
        }
        self.off = off;
        Ok(())
    }

    pub(super) fn switch_file(&self, node: &Node) -> PathBuf {
        self.folder.join(node.name())
    }
}
