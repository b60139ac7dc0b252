//! The visitor's switch for each unit's internet: a node is cut off while a file of its name is in the folder
//! `sem-internet`. A file, and not a key, because the demonstration may run without a terminal.

use super::teller::Teller;
use crate::cmd::ownership::quoted;
use anyhow::Context as _;
use plantao_message::text;
use plantao_node_local::local_network::{LocalNetwork, Node};
use plantao_text::{Lang, say};
use std::collections::BTreeSet;
use std::path::PathBuf;

const FOLDER: &str = "sem-internet";
/// The unit that the printed examples cut off.
const UNIT: &str = "jardins";

pub(super) struct Switches {
    folder: PathBuf,
    /// Positions of the nodes that are cut off.
    off: BTreeSet<usize>,
}

impl Switches {
    /// Creates the switches. Every start of the demo begins with all links up.
    pub(super) fn new(network: &LocalNetwork) -> anyhow::Result<Self> {
        let switches = Self { folder: network.directory().join(FOLDER), off: BTreeSet::new() };
        let folder = switches.folder.display();
        std::fs::create_dir_all(&switches.folder).with_context(|| text!("server-cannot-make", folder))?;
        for file in network.nodes().iter().map(|node| switches.file(node)).filter(|file| file.exists()) {
            std::fs::remove_file(&file).with_context(|| text!("server-cannot-remove", chunks = file.display()))?;
        }
        Ok(switches)
    }

    pub(super) fn what_to_try(&self, lang: Lang, plantao: &str) -> String {
        say!(lang, "demo-try-cut", unit = UNIT, file = quoted(&self.folder.join(UNIT)), plantao)
    }

    /// Cuts and restores links to match the files in the folder.
    pub(super) fn follow(&mut self, network: &LocalNetwork, teller: &Teller) -> anyhow::Result<()> {
        let nodes = network.nodes().iter().enumerate();
        let off: BTreeSet<usize> = nodes.filter(|(_, node)| self.file(node).exists()).map(|(at, _)| at).collect();
        if off == self.off {
            return Ok(());
        }
        for &at in self.off.difference(&off) {
            network.reconnect(at)?;
            teller.line(&say!(teller.lang, "demo-link-back", node = super::name(network, at)?));
        }
        // Reconnecting a node also restores its links to nodes that must stay cut off, so cut those again.
        for &at in &off {
            network.cut_off(at)?;
        }
        for &at in off.difference(&self.off) {
            let node = &network.nodes()[at];
            teller.line(&say!(teller.lang, "demo-link-cut", node = node.name(), file = quoted(&self.file(node))));
        }
        self.off = off;
        Ok(())
    }

    pub(super) fn file(&self, node: &Node) -> PathBuf {
        self.folder.join(node.name())
    }
}
