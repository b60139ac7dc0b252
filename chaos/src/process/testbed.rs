//! A cluster of real processes with the equipment for faults: namespaces, in-memory disks and adjustable clocks. Dropping the
//! value removes all of it, whatever happened.

use super::link_faults::LinkFaults;
use crate::faults::bit_rot;
use crate::faults::kinds::FaultKind;
use crate::run::NetworkLayout;
use anyhow::{Context, bail};
use plantao_node_local::local_cluster::{LocalCluster, Node, Timers};
use plantao_test_harness::command::Workspace;
use plantao_test_harness::machine::clocks;
use plantao_test_harness::machine::disks::{self, LossyDisk, Tmpfs};
use plantao_test_harness::network::delay_proxy::DelayProxy;
use plantao_test_harness::network::namespace::SetupError;
use plantao_test_harness::network::virtual_network::VirtualNetwork;
use plantao_test_harness::seed::SeededRng;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// A node's memory limit: the promise in `chaos/README.md`, with a margin for an unoptimised build.
pub(super) const MEMORY_BYTES_MAX: u64 = 512 << 20;
/// The peer port on which a node listens behind its delay proxy.
const PORT_BEHIND_PROXY: u16 = 7_412;
/// Reserves that suit the small disk, and intervals of seconds for work that takes days in a clinic.
const SETTINGS: [&str; 4] = [
    "PLANTAO_STORAGE_RESERVE=16 MiB",
    "PLANTAO_CHUNKS_RESERVE=64 MiB",
    "PLANTAO_CHUNKS_COMPARE_INTERVAL=10s",
    "PLANTAO_CHUNKS_SCRUB_INTERVAL=20s",
];
/// The `chaos-disk` command for a healthy disk. Syncs take a little time, so that a power cut can interrupt some.
pub(crate) const HEALTHY_DISK_COMMAND: &str = "sync-ms 0 3";

/// Kinds of fault that need no privileges or extra programs.
const UNPRIVILEGED_KINDS: &[FaultKind] = &[
    FaultKind::Kill,
    FaultKind::KillAll,
    FaultKind::Pause,
    FaultKind::Rot,
    FaultKind::Switchover,
    FaultKind::RolledBack,
    FaultKind::RolledBackPair,
    FaultKind::StalledTransfer,
];
/// Kinds that need a namespace and nftables.
const FILTER_KINDS: &[FaultKind] = &[
    FaultKind::Isolate,
    FaultKind::OneWay,
    FaultKind::Cut,
    FaultKind::Flap,
    FaultKind::Loss,
    FaultKind::Reset,
    FaultKind::NoConnections,
    FaultKind::Delay,
];

/// The kinds of fault that this machine and this user can inject.
#[derive(Clone, Debug)]
pub(super) struct FaultCapabilities {
    wanted: Vec<FaultKind>,
    layout: NetworkLayout,
    is_root: bool,
    has_filter: bool,
    clock: Option<PathBuf>,
    /// The missing prerequisite, if any, for disks that lose unsynced data.
    lossy_disk_obstacle: Option<&'static str>,
}

impl FaultCapabilities {
    /// Detects the available privileges and programs.
    ///
    /// # Errors
    /// Fails if a kind of fault in `wanted` cannot be injected here.
    pub(super) fn detect(wanted: &[FaultKind], layout: NetworkLayout) -> anyhow::Result<Self> {
        let runs = |program: &str| {
            let mut command = Command::new(program);
            let run = command.arg("--version").stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
            run.status().is_ok_and(|status| status.success())
        };
        let is_root = rustix::process::geteuid().is_root();
        let clock = clocks::faketime_library().map(Path::to_owned);
        if layout == NetworkLayout::Nat && !(is_root && runs("nft") && runs("conntrack")) {
            bail!("--layout nat needs root, nft and conntrack (Debian's nftables and conntrack)");
        }
        let capabilities = Self {
            wanted: wanted.to_vec(),
            layout,
            is_root,
            has_filter: runs("nft"),
            clock,
            lossy_disk_obstacle: disks::missing_prerequisite(),
        };
        match capabilities.wanted.iter().find_map(|kind| Some((kind, capabilities.missing_prerequisite(*kind)?))) {
            Some((kind, lack)) => bail!("faults of kind {} need {lack}", kind.name()),
            None => Ok(capabilities),
        }
    }

    /// Returns the missing prerequisite, if any, for a kind of fault.
    fn missing_prerequisite(&self, kind: FaultKind) -> Option<&'static str> {
        if UNPRIVILEGED_KINDS.contains(&kind) {
            None
        } else if !self.is_root {
            Some("root, for namespaces and disks of their own")
        } else if kind == FaultKind::NatFlush {
            (self.layout != NetworkLayout::Nat).then_some("--layout nat")
        } else if kind.needs_lossy_disk() {
            self.lossy_disk_obstacle
        } else if FILTER_KINDS.contains(&kind) && !self.has_filter {
            Some("nft (Debian's nftables)")
        } else if matches!(kind, FaultKind::Clock | FaultKind::Clocks) && self.clock.is_none() {
            Some("libfaketime (Debian's libfaketime)")
        } else {
            None
        }
    }

    /// The requested kinds of fault, or all available kinds if none was requested.
    pub(super) fn usable_kinds(&self) -> Vec<FaultKind> {
        let possible = FaultKind::ALL.into_iter().filter(|kind| self.missing_prerequisite(*kind).is_none());
        possible.filter(|kind| self.wanted.is_empty() || self.wanted.contains(kind)).collect()
    }

    /// Lists the unavailable kinds of fault, each with its reason.
    pub(super) fn unavailable_faults(&self) -> Vec<String> {
        let all = FaultKind::ALL.iter().filter(|_| self.wanted.is_empty());
        all.filter_map(|kind| Some(format!("{}: needs {}", kind.name(), self.missing_prerequisite(*kind)?))).collect()
    }
}

/// A cluster of two units and an off-site node. Field order is drop order: processes must end before their namespaces and disks.
pub(crate) struct Testbed {
    pub(crate) cluster: LocalCluster,
    pub(super) program: PathBuf,
    pub(super) layout: NetworkLayout,
    /// For each host, the delay proxy that forwards peer traffic to a node.
    pub(super) proxies: Vec<Option<DelayProxy>>,
    virtual_network: Option<VirtualNetwork>,
    /// Disks that can lose unsynced data, mounted on top of `disks`. Empty if no kind of fault needs them.
    lossy_disks: Vec<LossyDisk>,
    disks: Vec<Tmpfs>,
    /// For each node, the file that sets the offset of its clock.
    clocks: Vec<Option<PathBuf>>,
    /// For each node, the command prefix that runs a program in the node's namespace and with its clock.
    pub(crate) command_prefixes: Vec<Vec<String>>,
}

impl Testbed {
    /// Starts a cluster whose links can be cut. `what` names the command in error messages.
    ///
    /// # Errors
    /// [`SetupError`] if namespaces or packet filters are unavailable.
    pub(crate) async fn start_with_link_faults(workspace: &Workspace, command_name: &str) -> anyhow::Result<Self> {
        Self::start_for_faults(FILTER_KINDS, workspace, command_name).await
    }

    /// Starts a cluster equipped for exactly these kinds of fault. `what` names the command in error messages.
    ///
    /// # Errors
    /// [`SetupError`] if one of the kinds is unavailable.
    pub(crate) async fn start_for_faults(
        kinds: &[FaultKind],
        workspace: &Workspace,
        command_name: &str,
    ) -> anyhow::Result<Self> {
        let capabilities = FaultCapabilities::detect(&[], NetworkLayout::Direct)?;
        if let Some(lack) = kinds.iter().find_map(|kind| capabilities.missing_prerequisite(*kind)) {
            return Err(
                SetupError::Refused { command: command_name.to_owned(), stderr: format!("it needs {lack}") }.into()
            );
        }
        let clock = capabilities.clock.clone().filter(|_| kinds.contains(&FaultKind::Clock));
        Self::create(workspace, &FaultCapabilities { wanted: kinds.to_vec(), clock, ..capabilities }, 0).await
    }

    /// Creates and starts the cluster.
    pub(super) async fn create(
        workspace: &Workspace,
        capabilities: &FaultCapabilities,
        seed: u64,
    ) -> anyhow::Result<Self> {
        let options = workspace.clinic_options(Timers::Wan)?;
        let directory = &workspace.directory;
        let empty = |cluster, virtual_network| Self {
            cluster,
            program: workspace.program.clone(),
            layout: capabilities.layout,
            proxies: Vec::new(),
            virtual_network,
            lossy_disks: Vec::new(),
            disks: Vec::new(),
            clocks: Vec::new(),
            command_prefixes: Vec::new(),
        };
        if !capabilities.is_root {
            return Ok(empty(LocalCluster::create(directory, &options).await?, None));
        }
        let count = u8::try_from(options.nodes.len())?;
        // The extra namespace is for a clone of a node, or for the operator.
        let virtual_network = VirtualNetwork::create(0, count + 1, None)?;
        let mut testbed = empty(LocalCluster::create_empty(directory, &options)?, Some(virtual_network));
        let is_lossy = capabilities.usable_kinds().into_iter().any(FaultKind::needs_lossy_disk);
        for (node, spec) in options.nodes.into_iter().enumerate() {
            if is_lossy
                || capabilities
                    .usable_kinds()
                    .iter()
                    .any(|kind| matches!(kind, FaultKind::DiskFull | FaultKind::DiskLow))
            {
                testbed.disks.push(Tmpfs::mount(&testbed.cluster.directory().join("nodes").join(&spec.name))?);
            }
            let virtual_network = testbed.virtual_network.as_ref().context("no wires")?;
            let mut endpoints = virtual_network.endpoints(node);
            endpoints.peer.set_port(PORT_BEHIND_PROXY);
            let (called_at, peer) = (endpoints.called_at, endpoints.peer);
            testbed.proxies.push(Some(DelayProxy::start(
                &virtual_network.command_prefix(node),
                called_at,
                peer,
                seed.wrapping_add(node as u64),
            )?));
            testbed.cluster.prepare_node(spec, endpoints)?;
            if is_lossy {
                let data = testbed.cluster.nodes()[node].data_dir();
                let mut disk = LossyDisk::mount(data, seed.wrapping_mul(31).wrapping_add(node as u64))?;
                disk.send_command(HEALTHY_DISK_COMMAND)?;
                testbed.lossy_disks.push(disk);
            }
            let mut prefix = virtual_network.command_prefix(node);
            prefix.push("env".to_owned());
            prefix.extend(SETTINGS.map(str::to_owned));
            let clock = capabilities.clock.as_ref().map(|library| {
                let file = testbed.cluster.directory().join(format!("clock-{node}"));
                prefix.extend(clocks::command_prefix(library, &file));
                file
            });
            testbed.clocks.push(clock);
            if testbed.clocks[node].is_some() {
                testbed.set_clock_offset(node, 0)?;
            }
            testbed.command_prefixes.push(prefix.clone());
            testbed.cluster.set_wrapper(node, prefix)?;
            testbed.cluster.admit_node(node).await?;
            testbed.cluster.start(node).await?;
            testbed.cluster.wait_until_settled().await?;
        }
        if capabilities.layout == NetworkLayout::Nat {
            testbed.move_behind_nat().await?;
        }
        Ok(testbed)
    }

    /// Returns each node's address in the virtual network.
    fn node_addresses(&self) -> Vec<Ipv4Addr> {
        let count = self.cluster.nodes().len();
        self.virtual_network
            .iter()
            .flat_map(|virtual_network| (0..count).map(|node| virtual_network.address(node)))
            .collect()
    }

    /// Replaces all current link faults with `cuts`.
    pub(crate) fn set_link_faults(&mut self, link_faults: &LinkFaults) -> anyhow::Result<()> {
        self.proxies.iter_mut().flatten().try_for_each(|proxy| proxy.set_delay(link_faults.delay_ms))?;
        let addresses = self.node_addresses();
        for node in 0..addresses.len() {
            self.virtual_network()?.set_filter_rules(node, &link_faults.nftables_script(node, &addresses))?;
        }
        Ok(())
    }

    /// Returns the virtual network, which exists only when running as root.
    pub(crate) fn virtual_network(&self) -> anyhow::Result<&VirtualNetwork> {
        self.virtual_network.as_ref().context("no wires")
    }

    /// Sends a command to a node's lossy disk, and returns the counters in its response.
    pub(crate) fn send_disk_command(&mut self, node: usize, line: &str) -> anyhow::Result<BTreeMap<String, u64>> {
        self.lossy_disks.get_mut(node).context("no disk that takes orders")?.send_command(line)
    }

    /// Fills a node's disk until `left` bytes are free.
    pub(super) fn fill_disk(&mut self, node: usize, free_bytes: u64) -> anyhow::Result<()> {
        if !self.lossy_disks.is_empty() {
            return self.send_disk_command(node, &format!("room {free_bytes}")).map(drop);
        }
        self.disks.get(node).context("no disk")?.fill_free_space(free_bytes).map(drop)
    }

    /// Frees the space that `fill` took on a node's disk.
    pub(super) fn free_disk_space(&mut self, node: usize) -> anyhow::Result<()> {
        if !self.lossy_disks.is_empty() {
            return self.send_disk_command(node, "heal").map(drop);
        }
        self.disks.get(node).context("no disk")?.remove_ballast()
    }

    /// Returns the chunk directory of this node, and those of all other nodes.
    fn chunk_directories(&self, position: usize) -> (PathBuf, Vec<PathBuf>) {
        let chunks = |node: &Node| node.data_dir().join("chunks");
        let nodes = self.cluster.nodes().iter().enumerate();
        let others = nodes.filter(|(other, _)| *other != position).map(|(_, node)| chunks(node)).collect();
        (chunks(&self.cluster.nodes()[position]), others)
    }

    /// Flips a bit in one of a node's chunks. Returns `false` if none of its chunks has a good copy on another node.
    pub(super) fn flip_chunk_bit(&self, node: usize, rng: &mut SeededRng) -> anyhow::Result<bool> {
        let (directory, others) = self.chunk_directories(node);
        bit_rot::flip_bit_in_chunk(&directory, &others, rng).context("cannot flip a bit of a chunk")
    }

    /// Whether any other node has a corrupt chunk.
    pub(super) fn has_corrupt_chunk_elsewhere(&self, node: usize) -> anyhow::Result<bool> {
        let mut corrupt = Vec::new();
        let (_, others) = self.chunk_directories(node);
        for directory in others {
            corrupt.extend(bit_rot::list_corrupt_chunks(&directory).context("cannot read the chunks of a node")?);
        }
        Ok(!corrupt.is_empty())
    }

    /// Sets a node's clock ahead by `offset_ms`. The process sees the change within a second.
    pub(crate) fn set_clock_offset(&self, node: usize, offset_ms: i64) -> anyhow::Result<()> {
        let file = self.clocks.get(node).and_then(Option::as_ref).context("no clock")?;
        clocks::set_offset(file, offset_ms)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn unavailable_fault_is_skipped_with_a_reason_and_refused_if_requested() {
        let capabilities = |wanted: &[FaultKind], is_root, has_filter| FaultCapabilities {
            wanted: wanted.to_vec(),
            layout: NetworkLayout::Nat,
            is_root,
            has_filter,
            clock: None,
            lossy_disk_obstacle: None,
        };
        let user = capabilities(&[], false, true);
        assert_eq!(user.usable_kinds(), UNPRIVILEGED_KINDS);
        assert_eq!(user.unavailable_faults().len(), FaultKind::ALL.len() - UNPRIVILEGED_KINDS.len());
        let root = capabilities(&[], true, true);
        let needs = |kind| format!("{kind}: needs libfaketime (Debian's libfaketime)");
        assert_eq!(root.unavailable_faults(), [needs("clock"), needs("clocks")]);
        assert_eq!(capabilities(&[FaultKind::Loss], true, true).usable_kinds(), [FaultKind::Loss]);
        assert!(
            capabilities(&[FaultKind::Loss], true, false)
                .missing_prerequisite(FaultKind::Loss)
                .unwrap()
                .contains("nft")
        );
        let unavailable_faults =
            FaultCapabilities { lossy_disk_obstacle: Some("/dev/fuse"), ..capabilities(&[], true, true) };
        assert!(unavailable_faults.unavailable_faults().contains(&"torn: needs /dev/fuse".to_owned()));
        assert!(!unavailable_faults.usable_kinds().into_iter().any(FaultKind::needs_lossy_disk));
    }
}
