//! Faults of whole servers: a rollback to an older copy of the disk, a clone that runs beside the original, and changed
//! addresses. The operator's repairs are in `repair.rs`.

use super::signal_process;
use super::testbed::Testbed;
use crate::faults::directories;
use anyhow::Context;
use plantao_test_harness::network::delay_proxy::DelayProxy;
use plantao_test_harness::programs::prefixed_command;
use rustix::process::Signal;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tokio::process::Child;

/// The host and port at which peers connect to a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct PeerEndpoint {
    host: usize,
    port: u16,
}

impl PeerEndpoint {
    /// The original peer port on this host.
    pub(super) const fn original(host: usize) -> Self {
        Self { host, port: 7_402 }
    }

    /// A different port on this host.
    pub(super) const fn relocated(host: usize) -> Self {
        Self { host, port: 7_502 }
    }
}

/// A clone of a node that runs on another server.
pub(super) struct ClonedNode {
    process: Child,
    directory: PathBuf,
}

impl ClonedNode {
    /// Kills the clone and deletes its directory.
    pub(super) async fn kill_and_delete(mut self) -> anyhow::Result<()> {
        self.process.kill().await.context("cannot end a copy of a node")?;
        fs::remove_dir_all(&self.directory).context("cannot remove a copy of a node")
    }
}

impl Testbed {
    /// Copies a node's directory while the process is suspended, like a snapshot of a virtual machine.
    fn copy_while_paused(&self, node: usize, from: &Path, to: &Path) -> anyhow::Result<()> {
        let pid = self.cluster.nodes()[node].pid();
        signal_process(pid, Signal::STOP)?;
        let copied = directories::copy_directory(from, to).context("cannot copy a node's directory");
        signal_process(pid, Signal::CONT)?;
        copied
    }

    /// Copies the data directory of a node.
    pub(super) fn copy_data_dir(&self, position: usize) -> anyhow::Result<PathBuf> {
        let node = &self.cluster.nodes()[position];
        let copy = self.cluster.directory().join(format!("copy-{}", node.name()));
        self.copy_while_paused(position, node.data_dir(), &copy)?;
        Ok(copy)
    }

    /// Replaces the data directory of a stopped node with the copy.
    pub(super) fn roll_back_data_dir(&self, node: usize, copy: &Path) -> anyhow::Result<()> {
        let data = self.cluster.nodes()[node].data_dir();
        directories::clear_directory(data).context("cannot empty a node's directory")?;
        directories::copy_directory(copy, data).context("cannot put a copy back")?;
        fs::remove_dir_all(copy).context("cannot remove a copy")
    }

    /// Starts a clone of a node on the spare server, while the original keeps running.
    pub(super) fn start_clone(&self, position: usize) -> anyhow::Result<ClonedNode> {
        let node = &self.cluster.nodes()[position];
        let spare = self.cluster.nodes().len();
        let directory = self.cluster.directory().join("twin");
        self.copy_while_paused(position, node.directory(), &directory)?;
        let virtual_network = self.virtual_network()?;
        let config = directory.join("config.toml");
        let listens = |position: usize| format!("\"{}:", virtual_network.address(position));
        let original_path = node.directory().display().to_string();
        let clone_path = directory.display().to_string();
        let text = fs::read_to_string(node.config_file())?
            .replace(&original_path, &clone_path)
            .replace(&listens(position), &listens(spare));
        fs::write(&config, text)?;
        let log = fs::File::create(directory.join("twin.log"))?;
        let mut command = prefixed_command(&virtual_network.command_prefix(spare), &self.program);
        command.args(["run", "--config"]).arg(&config);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).kill_on_drop(true);
        Ok(ClonedNode { process: command.spawn().context("cannot start a copy of a node")?, directory })
    }

    /// Restarts each listed node so that its peers can reach it only at the address paired with it.
    pub(super) async fn move_to_endpoints(&mut self, nodes: &[(usize, PeerEndpoint)]) -> anyhow::Result<()> {
        for (node, _) in nodes {
            self.cluster.kill(*node).await?;
        }
        for (_, endpoint) in nodes {
            self.proxies[endpoint.host] = None;
        }
        for (node, endpoint) in nodes {
            let virtual_network = self.virtual_network()?;
            let called_at = SocketAddr::from((virtual_network.address(endpoint.host), endpoint.port));
            let peer = self.cluster.nodes()[*node].peer_address().parse()?;
            let proxy = DelayProxy::start(
                &virtual_network.command_prefix(endpoint.host),
                called_at,
                peer,
                u64::from(endpoint.port),
            )?;
            self.proxies[endpoint.host] = Some(proxy);
            let config = self.cluster.nodes()[*node].config_file().to_owned();
            let line = |line: &str| match line.starts_with("peer_address") {
                true => format!("peer_address = \"{called_at}\"\n"),
                false => format!("{line}\n"),
            };
            fs::write(&config, fs::read_to_string(&config)?.lines().map(line).collect::<String>())?;
            self.cluster.spawn(*node)?;
        }
        Ok(())
    }
}
