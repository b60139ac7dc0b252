//! Injects the scheduled faults into real processes, and undoes each fault when it ends.

use super::link_faults::LinkFaults;
use super::server_faults::{ClonedNode, PeerEndpoint};
use super::testbed::Testbed;
use super::{RealWorkloadEnvironment, STATUS_TIMEOUT, nat, short_timeout_options, signal_process};
use crate::checks::{FakedSyncPeriod, Findings};
use crate::faults::kinds::{FailingDiskCall, Fault, FaultTarget, SurvivingWrites};
use crate::faults::schedule::PlannedFault;
use crate::run::{FaultSpan, NetworkLayout};
use crate::workload::WorkloadWorld;
use plantao_proto::admin::v1 as admin;
use plantao_test_harness::seed::SeededRng;
use rustix::process::Signal;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// How often the injector checks the nodes' processes and their memory.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// For this long after a disk or clock fault, a node's exit still counts as caused by that fault.
const FAULT_EFFECT_MAX: Duration = Duration::from_secs(10);
/// Downtime of a node that may have lost acknowledged writes. By then the others have elected a leader that has all writes.
const DOWNTIME: Duration = Duration::from_secs(4);
/// Rolled-back nodes must be members again within this time after the last fault.
const REPAIR_TIME_MAX: Duration = Duration::from_secs(120);

/// One event of the schedule. The number is the fault's index in the plan.
#[derive(Clone, Copy, Debug)]
enum ScheduleEvent {
    Begin(usize),
    End(usize),
    /// A flapping link is cut or comes back.
    Flip {
        nth: usize,
        is_cut: bool,
    },
}

/// Begins and ends the faults of one run against real processes.
pub(super) struct FaultInjector<'a> {
    pub(super) testbed: &'a mut Testbed,
    pub(super) world: &'a RealWorkloadEnvironment,
    began_ns: u64,
    planned: Vec<PlannedFault>,
    /// The faults whose start time has passed, by their index in the plan.
    spans: BTreeMap<usize, FaultSpan>,
    /// The active faults, by their index in the plan. The value is `false` while a flapping link is up.
    active: BTreeMap<usize, bool>,
    /// Nodes that a fault has stopped. They restart when the fault ends.
    down: BTreeSet<usize>,
    paused: BTreeSet<usize>,
    /// Counters for the report: the fate of unsynced changes at power cuts, and the disk calls that hit a fault.
    pub(super) disk_counters: BTreeMap<String, u64>,
    link_faults: LinkFaults,
    pub(super) repair: RepairState,
    cloned_node: Option<ClonedNode>,
    /// Describes each time that the cluster had no leader although the fault was over.
    pub(super) leaderless: Vec<String>,
    /// Random source for details of faults, such as the bit that flips.
    rng: SeededRng,
    peak_memory_bytes: u64,
}

/// The repair work that remains after a fault that must run alone.
#[derive(Default)]
pub(super) struct RepairState {
    /// True until every node is back in its intended role.
    pub(super) is_under_way: bool,
    /// The cluster does not count as repaired before this time.
    pub(super) repaired_from: Option<Instant>,
    pub(super) next_poll: Option<Instant>,
    /// Copies of data directories to which their nodes have yet to be rolled back.
    pub(super) copies: Vec<DirectoryCopy>,
    /// The periods in which a disk lost durable data. Records of reads from these periods may be missing from the audit trail.
    pub(super) faked_syncs: Vec<FakedSyncPeriod>,
}

/// An older copy of a node's data directory.
pub(super) struct DirectoryCopy {
    pub(super) node: usize,
    pub(super) copied_ns: u64,
    pub(super) files: PathBuf,
}

/// The injector's results after the last fault.
pub(super) struct InjectorResults {
    pub(super) spans: Vec<FaultSpan>,
    /// The periods in which a node's disk lost durable data.
    pub(super) faked_syncs: Vec<FakedSyncPeriod>,
    /// The peak resident memory of any node.
    pub(super) peak_memory_bytes: u64,
    /// Counters of disk faults.
    pub(super) disk_counters: BTreeMap<String, u64>,
}

impl<'a> FaultInjector<'a> {
    pub(super) fn new(
        testbed: &'a mut Testbed,
        world: &'a RealWorkloadEnvironment,
        planned: Vec<PlannedFault>,
        rng: SeededRng,
    ) -> Self {
        Self {
            began_ns: world.now_ns(),
            testbed,
            world,
            planned,
            spans: BTreeMap::new(),
            active: BTreeMap::new(),
            down: BTreeSet::new(),
            paused: BTreeSet::new(),
            disk_counters: BTreeMap::new(),
            link_faults: LinkFaults::default(),
            repair: RepairState::default(),
            cloned_node: None,
            leaderless: Vec::new(),
            rng,
            peak_memory_bytes: 0,
        }
    }

    /// Begins and ends each planned fault at its scheduled time.
    pub(super) async fn run_schedule(&mut self, findings: &mut Findings) -> anyhow::Result<()> {
        let mut events = Vec::new();
        for (nth, PlannedFault { from_ms, to_ms, fault }) in self.planned.iter().enumerate() {
            events.extend([(*from_ms, ScheduleEvent::Begin(nth)), (*to_ms, ScheduleEvent::End(nth))]);
            if let Fault::Flap { every_ms, .. } = fault {
                let times = (from_ms + every_ms..*to_ms).step_by(usize::try_from(*every_ms)?);
                events.extend(
                    times
                        .enumerate()
                        .map(|(flip, time_ms)| (time_ms, ScheduleEvent::Flip { nth, is_cut: flip % 2 == 1 })),
                );
            }
        }
        events.sort_by_key(|(time_ms, _)| *time_ms);
        for (at_ms, event) in events {
            self.supervise_until(at_ms, findings).await?;
            match event {
                ScheduleEvent::Begin(nth) => self.begin_fault(nth).await?,
                ScheduleEvent::End(nth) => self.end_fault(nth).await?,
                ScheduleEvent::Flip { nth, is_cut } => {
                    if let Some(cut) = self.active.get_mut(&nth) {
                        *cut = is_cut;
                        self.update_link_faults()?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Ends the remaining faults, and waits until every node is ready.
    pub(super) async fn heal_all(&mut self, findings: &mut Findings) -> anyhow::Result<()> {
        let left: Vec<usize> = self.active.keys().copied().collect();
        for nth in left {
            self.end_fault(nth).await?;
        }
        let deadline = Instant::now() + REPAIR_TIME_MAX;
        let check = "members";
        while self.repair.is_under_way {
            self.check_node_processes(findings).await;
            if let Err(error) = self.repair_step().await {
                findings.add_violation(check, format!("{error:#}"));
                break;
            }
            if Instant::now() > deadline {
                findings.add_violation(
                    check,
                    format!("{REPAIR_TIME_MAX:?} after the last fault not every node is what it is to be"),
                );
                break;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        self.check_node_processes(findings).await;
        self.leaderless.drain(..).for_each(|what| findings.add_violation("leaderless", what));
        for node in 0..self.testbed.cluster.nodes().len() {
            if self.testbed.cluster.start(node).await.is_err() {
                // Retry once, because the first start may have overlapped with the end of a fault.
                let retry = self.testbed.cluster.start(node).await;
                let name = self.testbed.cluster.nodes()[node].name();
                findings.require(retry.is_ok(), "start", || format!("{name} does not start: {retry:?}"));
            }
        }
        Ok(())
    }

    pub(super) fn into_results(self) -> InjectorResults {
        let Self { spans, repair, peak_memory_bytes, disk_counters, .. } = self;
        InjectorResults {
            spans: spans.into_values().collect(),
            faked_syncs: repair.faked_syncs,
            peak_memory_bytes,
            disk_counters,
        }
    }

    async fn supervise_until(&mut self, at_ms: u64, findings: &mut Findings) -> anyhow::Result<()> {
        let until_ns = self.began_ns + at_ms * 1_000_000;
        loop {
            self.check_node_processes(findings).await;
            self.repair_step().await?;
            let left = Duration::from_nanos(until_ns.saturating_sub(self.world.now_ns()));
            if left.is_zero() {
                return Ok(());
            }
            tokio::time::sleep(left.min(POLL_INTERVAL)).await;
        }
    }

    /// Tracks peak memory, and reports a node that exited although no fault explains it.
    async fn check_node_processes(&mut self, findings: &mut Findings) {
        let resident = self.testbed.cluster.nodes().iter().filter_map(|node| node.resident_bytes());
        self.peak_memory_bytes = resident.max().unwrap_or(0).max(self.peak_memory_bytes);
        for position in self.testbed.cluster.crashed_nodes() {
            let now_ns = self.world.now_ns();
            // A node may need a moment to notice that it cannot continue.
            let is_recent = |nth: &usize, span: &FaultSpan| {
                let ago_ns = u128::from(now_ns.saturating_sub(span.to_ns));
                self.active.contains_key(nth) || ago_ns < FAULT_EFFECT_MAX.as_nanos()
            };
            let explains_exit = |(nth, span): (&usize, &FaultSpan)| {
                let may_end = span.fault.is_disk_fault() || span.fault.is_clock_fault();
                span.left_out.is_none() && may_end && span.nodes.contains(&position) && is_recent(nth, span)
            };
            let is_expected = self.spans.iter().any(explains_exit);
            let is_over =
                !self.active.keys().filter_map(|nth| self.spans.get(nth)).any(|span| span.nodes.contains(&position));
            let node = &self.testbed.cluster.nodes()[position];
            findings.require(is_expected || self.down.contains(&position), "ended", || {
                format!("{} ended by itself; its log: {}", node.name(), node.log_file().display())
            });
            self.down.insert(position);
            if !is_expected || is_over {
                // No active fault would restart this node when it ends.
                let _ = self.testbed.cluster.spawn(position);
                self.down.remove(&position);
            }
        }
    }

    async fn begin_fault(&mut self, nth: usize) -> anyhow::Result<()> {
        let fault = self.planned[nth].fault;
        let count = self.testbed.cluster.nodes().len();
        let target_node = match fault.target() {
            Some(target) => Some(self.resolve_target(target).await),
            None => None,
        };
        let nodes = fault.affected_nodes(target_node, count);
        let skip_reason = self.inject_fault(nth, fault, &nodes).await?;
        let from_ns = self.world.now_ns();
        self.spans.insert(nth, FaultSpan { from_ns, to_ns: from_ns, fault, nodes, left_out: skip_reason });
        if skip_reason.is_none() {
            self.active.insert(nth, true);
            self.update_link_faults()?;
        }
        Ok(())
    }

    /// Returns the reason why a fault on these nodes cannot be injected beside the active faults, if there is one.
    fn reason_to_skip(&self, fault: Fault, nodes: &[usize]) -> Option<&'static str> {
        let active = || self.active.keys().filter_map(|nth| self.spans.get(nth));
        let is_under_fault = |is_kind: &dyn Fn(&Fault) -> bool| {
            active().any(|span| is_kind(&span.fault) && span.nodes.iter().any(|node| nodes.contains(node)))
        };
        let is_stopped = nodes.iter().any(|node| self.down.contains(node) || self.paused.contains(node));
        Some(match fault {
            _ if self.repair.is_under_way || active().any(|span| span.fault.must_run_alone()) => {
                "one copy may have lost something"
            }
            _ if fault.must_run_alone() && (active().next().is_some() || !self.down.is_empty()) => {
                "something else is wrong"
            }
            _ if self.testbed.layout == NetworkLayout::Nat && nat::removes_relay_for_good(&fault, nodes) => {
                "the units would lose each other for good"
            }
            _ if fault.is_disk_fault() && is_under_fault(&Fault::is_disk_fault) => {
                "something is wrong with that disk already"
            }
            // Bit rot scans all chunk directories, which can take a quarter of an hour on a stalled disk.
            Fault::Rot(_) if active().any(|span| span.fault.is_disk_fault()) => "something is wrong with a disk",
            Fault::Kill(_)
            | Fault::KillAll
            | Fault::Pause(_)
            | Fault::PowerCut { .. }
            | Fault::PowerCutAll { .. }
            | Fault::DiskError { call: FailingDiskCall::Read, .. }
                if is_stopped =>
            {
                "stopped already"
            }
            Fault::DiskLow { .. }
                if is_under_fault(&|other| matches!(other, Fault::DiskFull(_) | Fault::DiskLow { .. })) =>
            {
                "full already"
            }
            Fault::Clock { .. } | Fault::Clocks { .. } if is_under_fault(&Fault::is_clock_fault) => "moved already",
            Fault::Thin { .. } if is_under_fault(&|other| matches!(other, Fault::Thin { .. })) => "thin already",
            _ => return None,
        })
    }

    /// Injects a fault, or returns the reason for skipping it.
    async fn inject_fault(
        &mut self,
        nth: usize,
        fault: Fault,
        nodes: &[usize],
    ) -> anyhow::Result<Option<&'static str>> {
        if let Some(reason) = self.reason_to_skip(fault, nodes) {
            return Ok(Some(reason));
        }
        let cluster = &mut self.testbed.cluster;
        match fault {
            Fault::Kill(_) => {
                for node in nodes {
                    cluster.kill(*node).await?;
                    self.down.insert(*node);
                }
            }
            Fault::KillAll => {
                cluster.kill_all().await?;
                self.down.extend(nodes);
            }
            Fault::Pause(_) => {
                for node in nodes {
                    signal_process(cluster.nodes()[*node].pid(), Signal::STOP)?;
                    self.paused.insert(*node);
                }
            }
            Fault::PowerCut { keep, .. } => {
                for node in nodes {
                    cluster.kill(*node).await?;
                    self.down.insert(*node);
                }
                self.discard_unsynced(nodes, keep)?;
            }
            Fault::PowerCutAll { keep } => {
                cluster.kill_all().await?;
                self.down.extend(nodes);
                self.discard_unsynced(nodes, keep)?;
            }
            Fault::DiskError { call, nth, .. } => {
                let command = format!("fail {} {nth}", call.name());
                for node in nodes {
                    if call == FailingDiskCall::Read {
                        self.testbed.cluster.kill(*node).await?;
                        self.start_with_disk_fault(*node, &command).await?;
                    } else {
                        self.testbed.send_disk_command(*node, &command)?;
                    }
                }
            }
            Fault::DiskStall { syncs_only, most_ms, .. } => {
                for node in nodes {
                    let which = if syncs_only { "sync" } else { "all" };
                    self.testbed.send_disk_command(*node, &format!("stall {most_ms} {which}"))?;
                }
            }
            Fault::LyingSync(_) => {
                for node in nodes {
                    self.testbed.send_disk_command(*node, "lie")?;
                }
            }
            Fault::BitFlip { nth, .. } => {
                for node in nodes {
                    self.testbed.cluster.kill(*node).await?;
                    tokio::time::sleep(DOWNTIME).await;
                    self.start_with_disk_fault(*node, &format!("spoil {nth}")).await?;
                }
            }
            Fault::ReadOnly(_) => {
                for node in nodes {
                    self.testbed.send_disk_command(*node, "read-only")?;
                }
            }
            Fault::DiskFull(_) => {
                for node in nodes {
                    self.testbed.fill_disk(*node, 0)?;
                }
            }
            Fault::DiskLow { left_mib, .. } => {
                for node in nodes {
                    self.testbed.fill_disk(*node, u64::from(left_mib) << 20)?;
                }
            }
            Fault::Clock { offset_ms, .. } | Fault::Clocks { offset_ms, .. } => {
                for node in nodes {
                    self.testbed.set_clock_offset(*node, offset_ms)?;
                }
            }
            Fault::RolledBack(_) | Fault::RolledBackPair { .. } => {
                // Half of all copies are made while the node runs.
                let is_stopped = self.rng.with_probability(50);
                for node in nodes {
                    if is_stopped {
                        self.testbed.cluster.stop(*node).await?;
                    }
                    let copied_ns = self.world.now_ns();
                    let files = self.testbed.copy_data_dir(*node)?;
                    self.testbed.cluster.spawn(*node)?;
                    self.repair.copies.push(DirectoryCopy { node: *node, copied_ns, files });
                }
            }
            Fault::Clone(_) => {
                for node in nodes {
                    self.cloned_node = Some(self.testbed.start_clone(*node)?);
                }
            }
            Fault::NewAddress(_) => {
                for node in nodes {
                    self.testbed.move_to_endpoints(&[(*node, PeerEndpoint::relocated(*node))]).await?;
                }
            }
            Fault::SwappedAddresses { one, other } => {
                self.testbed
                    .move_to_endpoints(&[(one, PeerEndpoint::original(other)), (other, PeerEndpoint::original(one))])
                    .await?;
            }
            Fault::StalledTransfer { stall_ms } => {
                self.transfer_to_stalled_node(Duration::from_millis(stall_ms)).await?
            }
            Fault::Rot(_) => {
                for node in nodes {
                    if !self.testbed.flip_chunk_bit(*node, &mut self.rng)? {
                        return Ok(Some("no chunk yet"));
                    }
                }
            }
            Fault::Thin { kbit, .. } => {
                for node in nodes {
                    self.testbed.virtual_network()?.limit_rate(*node, Some(kbit))?;
                }
            }
            Fault::NatFlush => self.testbed.flush_nat()?,
            Fault::Switchover => {
                let client = cluster.connect(&short_timeout_options())?;
                let request = admin::TransferLeadershipRequest {
                    to_node_id: 0,
                    expect_leader_id: 0,
                    reason: format!("caos {nth}"),
                    failback: false,
                };
                // The switchover may be refused or have no effect. Neither is a violation.
                tokio::spawn(async move { client.transfer_leadership(request).await.is_ok() });
            }
            Fault::Isolate(_)
            | Fault::OneWay { .. }
            | Fault::Cut { .. }
            | Fault::Flap { .. }
            | Fault::Loss { .. }
            | Fault::Reset { .. }
            | Fault::NoConnections
            | Fault::Delay { .. } => {}
        }
        Ok(None)
    }

    /// Discards unsynced changes from the disks of these nodes, which must be dead.
    fn discard_unsynced(&mut self, nodes: &[usize], keep: SurvivingWrites) -> anyhow::Result<()> {
        for node in nodes {
            for (name, count) in self.testbed.send_disk_command(*node, &format!("lose-power {}", keep.name()))? {
                *self.disk_counters.entry(name).or_default() += count;
            }
        }
        Ok(())
    }

    /// Starts a dead node on a faulty disk. The node may refuse to start.
    async fn start_with_disk_fault(&mut self, node: usize, command: &str) -> anyhow::Result<()> {
        self.testbed.send_disk_command(node, command)?;
        self.testbed.cluster.spawn(node)?;
        if self.testbed.cluster.wait_until_ready(node).await.is_err() {
            *self.disk_counters.entry("refused".to_owned()).or_default() += 1;
            self.down.insert(node);
        }
        Ok(())
    }

    async fn end_fault(&mut self, nth: usize) -> anyhow::Result<()> {
        if self.active.remove(&nth).is_none() {
            return Ok(());
        }
        let now_ns = self.world.now_ns();
        let Some(span) = self.spans.get_mut(&nth) else { return Ok(()) };
        span.to_ns = now_ns;
        let fault = span.fault;
        let nodes = span.nodes.clone();
        let from_ns = span.from_ns;
        match fault {
            Fault::Clone(_) => {
                if let Some(cloned_node) = self.cloned_node.take() {
                    cloned_node.kill_and_delete().await?;
                }
            }
            Fault::NewAddress(_) | Fault::SwappedAddresses { .. } => {
                let original_endpoints: Vec<_> =
                    nodes.iter().map(|node| (*node, PeerEndpoint::original(*node))).collect();
                self.testbed.move_to_endpoints(&original_endpoints).await?;
            }
            _ => {}
        }
        for node in nodes {
            match fault {
                Fault::Pause(_) => {
                    signal_process(self.testbed.cluster.nodes()[node].pid(), Signal::CONT)?;
                    self.paused.remove(&node);
                }
                Fault::DiskFull(_) | Fault::DiskLow { .. } => self.testbed.free_disk_space(node)?,
                Fault::LyingSync(_) => {
                    self.testbed.cluster.kill(node).await?;
                    self.record_lost_writes(node, from_ns);
                    self.discard_unsynced(&[node], SurvivingWrites::Nothing)?;
                    self.testbed.send_disk_command(node, "heal")?;
                    self.down.insert(node);
                    tokio::time::sleep(DOWNTIME).await;
                }
                Fault::DiskError { .. } | Fault::DiskStall { .. } | Fault::BitFlip { .. } | Fault::ReadOnly(_) => {
                    *self.disk_counters.entry("met".to_owned()).or_default() +=
                        self.testbed.send_disk_command(node, "heal")?.get("met").copied().unwrap_or(0);
                }
                Fault::Clock { .. } | Fault::Clocks { .. } => self.testbed.set_clock_offset(node, 0)?,
                Fault::Thin { .. } => self.testbed.virtual_network()?.limit_rate(node, None)?,
                _ => {}
            }
            let may_stop_node = fault.is_disk_fault()
                || matches!(
                    fault,
                    Fault::Kill(_)
                        | Fault::KillAll
                        | Fault::Clock { .. }
                        | Fault::Clocks { .. }
                        | Fault::PowerCut { .. }
                        | Fault::PowerCutAll { .. }
                );
            if may_stop_node && self.down.remove(&node) {
                self.testbed.cluster.spawn(node)?;
            }
        }
        if fault.must_run_alone() {
            self.repair.begin_repair();
        }
        self.update_link_faults()
    }

    /// Updates the packet filters of all nodes to match the active faults.
    fn update_link_faults(&mut self) -> anyhow::Result<()> {
        let count = self.testbed.cluster.nodes().len();
        let mut link_faults = LinkFaults::default();
        for (nth, is_cut) in &self.active {
            let Some(span) = self.spans.get(nth).filter(|_| *is_cut) else { continue };
            link_faults.add_fault(&span.fault, &span.nodes, count);
        }
        if link_faults != self.link_faults {
            self.testbed.set_link_faults(&link_faults)?;
            self.link_faults = link_faults;
        }
        Ok(())
    }

    /// Returns the position of the node that a fault targets, or 0 if no leader is found.
    pub(super) async fn resolve_target(&self, target: FaultTarget) -> usize {
        if let FaultTarget::Node(position) = target {
            return position;
        }
        let Ok(client) = self.testbed.cluster.connect(&short_timeout_options()) else { return 0 };
        let requests = client.admin_nodes().iter().map(|node| tokio::time::timeout(STATUS_TIMEOUT, node.get_status()));
        let responses = futures_util::future::join_all(requests).await.into_iter().flatten().flatten();
        let leading = responses.filter(|status| status.role() == admin::NodeRole::Leader);
        let leader = leading.max_by_key(|status| status.term).map(|status| status.node_id);
        leader.and_then(|id| self.testbed.cluster.position_of(id).ok()).unwrap_or(0)
    }
}
