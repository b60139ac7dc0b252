//! Injects the scheduled faults into the simulation.
//!
//! A fault that must run alone waits until the cluster is healthy, and all other faults wait until the cluster has recovered:
//! ```text
//! rollback   copied ── runs on ── rolled back ─► refused ─► operator: reinit, join, import ─► recovered
//! two of them                     the second is rolled back when the first votes again, unless more may fail at once
//! ```

use super::cluster::{SPARE_HOST, SimCluster, host_name};
use super::operator::{OperatorQueue, OperatorTask};
use super::server_faults::ServerSnapshot;
use crate::faults::kinds::{Fault, FaultTarget};
use crate::faults::schedule::PlannedFault;
use crate::run::FaultSpan;
use crate::workload::history::HistoryRecorder;
use plantao_test_harness::command::nanos;
use plantao_test_harness::seed::SeededRng;
use rand::rngs::StdRng;
use std::collections::BTreeSet;
use std::time::Duration;
use turmoil::Sim;

/// A node that lags by at most this many entries counts as caught up, because clients never stop writing.
const LAG_ENTRIES_MAX: u64 = 50;
const FILES_EXPECTATION: &str = "the files of a node are this process's own";
/// Within this time, a rolled-back node detects its rollback and the operator reads the warning.
const ROLLBACK_DETECTION_MAX: Duration = Duration::from_secs(4);
/// Half of the rolled-back nodes start cut off for this long. They cannot detect the rollback, so they accept provisional work.
const CUT_OFF_AFTER_ROLLBACK: Duration = Duration::from_secs(3);
/// How long an isolation may wait for the worst moment. The node's clerk makes one or two calls in this time.
const ISOLATION_DELAY_MAX: Duration = Duration::from_secs(1);
/// The effects of a fault that must run alone become visible within this time.
const EFFECT_DELAY_MAX: Duration = Duration::from_secs(2);
/// A leader with this uptime has heard from every node. Between a node and its clone, it keeps the one that it heard first.
const LEADER_UPTIME_MIN: Duration = Duration::from_secs(3);
/// How often a pending rollback checks whether other nodes have copies of all images.
const COPY_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The random stream that chooses which bit flips.
const BIT_ROT_STREAM: u64 = 1 << 35;

struct ActiveFault {
    /// The fault's index in [`FaultInjector::spans`].
    nth: usize,
    fault: Fault,
    ends_at: Duration,
    /// The affected node.
    node: u64,
    /// The time at which a flapping link next changes state.
    next_flip: Duration,
    is_link_up: bool,
}

/// Begins and ends faults when they are due.
pub(crate) struct FaultInjector {
    cluster: SimCluster,
    random: StdRng,
    rng: SeededRng,
    planned: std::vec::IntoIter<PlannedFault>,
    next: Option<PlannedFault>,
    /// How far the schedule has slipped, because some faults wait until the cluster is healthy.
    schedule_delay: Duration,
    /// True from the end of a fault that must run alone until the cluster has recovered.
    is_recovering: bool,
    /// The cluster does not count as recovered before this simulated time.
    recovered_from: Duration,
    active: Vec<ActiveFault>,
    down: BTreeSet<u64>,
    /// The copies made by active rollback faults.
    copies: Vec<(u64, ServerSnapshot)>,
    /// Copies of ended rollback faults. Each node is rolled back as soon as the other nodes form a majority without it.
    pending_rollbacks: Vec<(u64, ServerSnapshot)>,
    /// Rolled-back nodes that are still cut off, and the time at which their links return.
    unplugged: Option<(Vec<u64>, Duration)>,
    /// The deadline until which the next fault waits for the worst moment.
    delayed_until: Option<Duration>,
    recorder: HistoryRecorder,
    operator_queue: OperatorQueue,
    /// The faults so far, including the skipped ones.
    pub(crate) spans: Vec<FaultSpan>,
}

impl FaultInjector {
    pub(crate) fn new(
        cluster: &SimCluster,
        planned: Vec<PlannedFault>,
        operator_queue: OperatorQueue,
        recorder: HistoryRecorder,
    ) -> Self {
        let mut planned = planned.into_iter();
        let next = planned.next();
        let (cluster, random, rng) =
            (cluster.clone(), cluster.seeded_rng(7), SeededRng::new(cluster.options.seed, BIT_ROT_STREAM));
        Self {
            cluster,
            random,
            rng,
            planned,
            next,
            schedule_delay: Duration::ZERO,
            is_recovering: false,
            recovered_from: Duration::ZERO,
            active: Vec::new(),
            down: BTreeSet::new(),
            copies: Vec::new(),
            pending_rollbacks: Vec::new(),
            unplugged: None,
            delayed_until: None,
            recorder,
            operator_queue,
            spans: Vec::new(),
        }
    }

    /// Begins and ends the faults that are due. `now` counts from the start of the safety phase.
    pub(crate) fn run_due_faults(&mut self, sim: &mut Sim<'static>, now: Duration) {
        let mut changed = false;
        self.advance_repairs(sim);
        while let Some(planned) =
            self.next.filter(|planned| Duration::from_millis(planned.from_ms) + self.schedule_delay <= now)
        {
            if !self.may_begin(&planned.fault, sim.elapsed()) || self.delay_for_lost_response(planned.fault, now) {
                self.schedule_delay = now.saturating_sub(Duration::from_millis(planned.from_ms));
                break;
            }
            (self.next, self.delayed_until) = (self.planned.next(), None);
            changed |= self.begin_fault(sim, planned, now);
        }
        for index in (0..self.active.len()).rev() {
            if self.active[index].ends_at <= now {
                let ended = self.active.swap_remove(index);
                self.end_fault(sim, &ended);
                // During a stalled transfer the operator holds links itself, and resetting the links would release them.
                changed |= !matches!(ended.fault, Fault::StalledTransfer { .. });
            } else if let Fault::Flap { every_ms, .. } = self.active[index].fault
                && self.active[index].next_flip <= now
            {
                self.active[index].next_flip = now + Duration::from_millis(every_ms);
                self.active[index].is_link_up = !self.active[index].is_link_up;
                changed = true;
            }
        }
        if changed {
            self.update_links(sim);
        }
    }

    /// Rejoins the nodes that report being rolled back, as an operator would, and performs pending rollbacks.
    pub(crate) fn advance_repairs(&mut self, sim: &mut Sim<'static>) {
        if self.unplugged.take_if(|(_, until)| *until <= sim.elapsed()).is_some() {
            self.update_links(sim);
        }
        let refused: Vec<u64> = self.cluster.rolled_back.borrow().keys().copied().collect();
        for id in refused {
            // A node that is not running is already rejoining.
            if self.cluster.running.borrow().contains_key(&id) {
                self.cluster.cut_power(sim, id, &mut self.random);
                let outbox = self.cluster.set_data_dir_aside(sim, id).expect(FILES_EXPECTATION);
                self.operator_queue.push(OperatorTask::Import(outbox));
                self.cluster.restart(sim, id);
            }
        }
        if !self.is_recovering || !self.is_recovered() || sim.elapsed() < self.recovered_from {
            return;
        }
        let at_once = usize::try_from(self.cluster.options.voter_count().saturating_sub(1) / 2).unwrap_or(1);
        let count = at_once.min(self.pending_rollbacks.len());
        let nodes: Vec<u64> = self.pending_rollbacks[..count].iter().map(|(id, _)| *id).collect();
        if self.cluster.hold_only_copy_of_an_image(&nodes).expect(FILES_EXPECTATION) {
            self.recovered_from = sim.elapsed() + COPY_CHECK_INTERVAL;
            return;
        }
        self.is_recovering = count > 0;
        self.operator_queue.set_watching_warnings(self.is_recovering);
        for (id, copy) in self.pending_rollbacks.drain(..count) {
            self.cluster.cut_power(sim, id, &mut self.random);
            self.cluster.roll_back(sim, id, &copy).expect(FILES_EXPECTATION);
            self.cluster.restart(sim, id);
            self.recovered_from = sim.elapsed() + ROLLBACK_DETECTION_MAX;
        }
        if count > 0 && self.rng.with_probability(50) {
            self.unplugged = Some((nodes, sim.elapsed() + CUT_OFF_AFTER_ROLLBACK));
            self.recovered_from += CUT_OFF_AFTER_ROLLBACK;
            self.update_links(sim);
        }
    }

    /// Whether the cluster has recovered from every fault that must run alone.
    pub(crate) const fn is_recovery_done(&self) -> bool {
        !self.is_recovering
    }

    /// Whether every node runs, has its intended role and is caught up, and the operator has no work left.
    fn is_recovered(&self) -> bool {
        let running = self.cluster.running.borrow();
        let applied: Vec<u64> = running.values().map(super::cluster::RunningNode::applied_index).collect();
        let least = applied.iter().min();
        let most = applied.iter().max();
        let is_close = least.zip(most).is_some_and(|(least, most)| most - least <= LAG_ENTRIES_MAX);
        let is_all = applied.len() == self.cluster.servers.len();
        let is_quiet =
            self.down.is_empty() && self.operator_queue.is_idle() && self.cluster.rolled_back.borrow().is_empty();
        let all_know_leader = || running.values().all(|node| node.status_by_own_clock().leader.is_some());
        is_quiet && is_all && is_close && all_know_leader() && self.cluster.is_fully_formed()
    }

    /// Whether a fault may begin now. A fault that must run alone waits until the cluster is healthy, and other faults wait until
    /// the cluster has recovered from it.
    fn may_begin(&self, fault: &Fault, now: Duration) -> bool {
        let is_free = !self.is_recovering && !self.active.iter().any(|other| other.fault.must_run_alone());
        let leader_knows_all =
            || self.cluster.leader_started_at().is_some_and(|since| since + LEADER_UPTIME_MIN <= now);
        is_free
            && (!fault.must_run_alone() || self.active.is_empty() && self.is_recovered())
            && (!matches!(fault, Fault::Clone(_)) || leader_knows_all())
    }

    /// Whether to delay an isolation until the leader has decided a request of the node's clerk, so that the response is lost. A
    /// random cut hardly ever hits that moment.
    fn delay_for_lost_response(&mut self, fault: Fault, now: Duration) -> bool {
        let Fault::Isolate(FaultTarget::Node(position)) = fault else { return false };
        let until = *self.delayed_until.get_or_insert(now + ISOLATION_DELAY_MAX);
        now < until && !self.cluster.is_clerk_response_in_flight(server_id_at(position), &self.recorder)
    }

    /// Ends all active faults, and cancels the rest of the schedule.
    pub(crate) fn heal_all(&mut self, sim: &mut Sim<'static>) {
        self.next = None;
        for ended in std::mem::take(&mut self.active) {
            self.end_fault(sim, &ended);
        }
        self.update_links(sim);
    }

    fn begin_fault(&mut self, sim: &mut Sim<'static>, planned: PlannedFault, now: Duration) -> bool {
        let fault = planned.fault;
        let count = usize::try_from(self.cluster.options.nodes).unwrap_or(0);
        let target = fault.target().map(|target_kind| match target_kind {
            FaultTarget::Node(position) => position,
            FaultTarget::Leader => self.cluster.leader().and_then(|id| usize::try_from(id - 1).ok()).unwrap_or(0),
        });
        let node = server_id_at(target.unwrap_or(0));
        let nodes = fault.affected_nodes(target, count);
        let skip_reason = self.inject_fault(sim, fault, node, &nodes);
        let now_ns = nanos(sim.elapsed());
        self.spans.push(FaultSpan { from_ns: now_ns, to_ns: now_ns, fault, nodes, left_out: skip_reason });
        if skip_reason.is_none() {
            let nth = self.spans.len() - 1;
            let ends_at = Duration::from_millis(planned.to_ms) + self.schedule_delay;
            self.active.push(ActiveFault { nth, fault, ends_at, node, next_flip: now, is_link_up: true });
        }
        skip_reason.is_none()
    }

    /// Injects a fault, or returns the reason for skipping it.
    fn inject_fault(
        &mut self,
        sim: &mut Sim<'static>,
        fault: Fault,
        node: u64,
        nodes: &[usize],
    ) -> Option<&'static str> {
        match fault {
            Fault::Kill(_) => {
                if !self.down.insert(node) {
                    return Some("stopped already");
                }
                self.cluster.cut_power(sim, node, &mut self.random);
            }
            // All nodes lose power at once, so every acknowledged write must be on the disks of a majority.
            Fault::KillAll => {
                for id in 1..=self.cluster.options.nodes {
                    if self.down.insert(id) {
                        self.cluster.cut_power(sim, id, &mut self.random);
                    }
                }
            }
            Fault::Clock { offset_ms, .. } => self.cluster.servers[&node].set_clock_offset(offset_ms),
            Fault::Rot(_) if !self.cluster.flip_chunk_bit(node, &mut self.rng) => return Some("no chunk yet"),
            Fault::Switchover => self.operator_queue.push(OperatorTask::Switchover),
            Fault::StalledTransfer { stall_ms } => {
                self.operator_queue.push(OperatorTask::StalledTransfer(Duration::from_millis(stall_ms)));
            }
            Fault::Clocks { offset_ms, .. } => {
                nodes
                    .iter()
                    .for_each(|position| self.cluster.servers[&server_id_at(*position)].set_clock_offset(offset_ms));
            }
            Fault::RolledBack(_) | Fault::RolledBackPair { .. } => {
                let copied = nodes.iter().map(|position| {
                    (
                        server_id_at(*position),
                        self.cluster.snapshot_server(sim, server_id_at(*position)).expect(FILES_EXPECTATION),
                    )
                });
                self.copies.extend(copied);
            }
            Fault::Clone(_) => {
                let copy = self.cluster.snapshot_server(sim, node).expect(FILES_EXPECTATION);
                self.cluster.start_clone(sim, node, &copy).expect(FILES_EXPECTATION);
            }
            Fault::NewAddress(_) => {
                self.cluster.move_to_hosts(sim, &[(node, SPARE_HOST)], &mut self.random).expect(FILES_EXPECTATION)
            }
            Fault::SwappedAddresses { one, other } => {
                let (one, other) = (server_id_at(one), server_id_at(other));
                self.cluster
                    .move_to_hosts(sim, &[(one, other), (other, one)], &mut self.random)
                    .expect(FILES_EXPECTATION);
            }
            _ => {}
        }
        None
    }

    fn end_fault(&mut self, sim: &mut Sim<'static>, ended: &ActiveFault) {
        self.spans[ended.nth].to_ns = nanos(sim.elapsed());
        match ended.fault {
            Fault::Kill(_) => self.restart_if_down(sim, ended.node),
            Fault::KillAll => {
                for id in std::mem::take(&mut self.down) {
                    self.cluster.restart(sim, id);
                }
            }
            Fault::Clock { .. } => self.cluster.servers[&ended.node].set_clock_offset(0),
            Fault::Clocks { .. } => {
                let nodes = &self.spans[ended.nth].nodes;
                nodes.iter().for_each(|position| self.cluster.servers[&server_id_at(*position)].set_clock_offset(0));
            }
            Fault::RolledBack(_) | Fault::RolledBackPair { .. } => self.pending_rollbacks.append(&mut self.copies),
            Fault::Clone(_) => self.cluster.stop_clone(sim).expect(FILES_EXPECTATION),
            Fault::NewAddress(_) => {
                self.cluster
                    .move_to_hosts(sim, &[(ended.node, ended.node)], &mut self.random)
                    .expect(FILES_EXPECTATION);
            }
            Fault::SwappedAddresses { one, other } => {
                let original_hosts = [one, other].map(|position| (server_id_at(position), server_id_at(position)));
                self.cluster.move_to_hosts(sim, &original_hosts, &mut self.random).expect(FILES_EXPECTATION);
            }
            _ => {}
        }
        if ended.fault.must_run_alone() {
            self.is_recovering = true;
            self.operator_queue.set_watching_warnings(true);
            self.recovered_from = sim.elapsed() + EFFECT_DELAY_MAX;
        }
    }

    fn restart_if_down(&mut self, sim: &mut Sim<'static>, id: u64) {
        if self.down.remove(&id) {
            self.cluster.restart(sim, id);
        }
    }

    /// Resets all links, then applies the cuts and holds of the active faults.
    fn update_links(&self, sim: &mut Sim<'static>) {
        let nodes = self.cluster.options.nodes;
        let hosts = self.cluster.addresses.keys();
        for one in hosts.clone() {
            for other in hosts.clone().take_while(|other| *other < one) {
                sim.release(host_name(*one), host_name(*other));
                sim.repair(host_name(*one), host_name(*other));
            }
        }
        let mut cut = BTreeSet::new();
        for ActiveFault { fault, node, is_link_up, .. } in &self.active {
            let others = (1..=nodes).filter(|id| id != node);
            match *fault {
                Fault::Isolate(_) => cut.extend(others.flat_map(|other| [(*node, other), (other, *node)])),
                Fault::Flap { .. } if !is_link_up => {
                    cut.extend(others.flat_map(|other| [(*node, other), (other, *node)]))
                }
                Fault::Cut { one, other } => {
                    let (one, other) = (server_id_at(one), server_id_at(other));
                    cut.extend([(one, other), (other, one)]);
                }
                Fault::OneWay { from, to } => drop(cut.insert((server_id_at(from), server_id_at(to)))),
                // A paused node's messages arrive all at once when it resumes, as with a suspended process.
                Fault::Pause(_) => others.for_each(|other| self.cluster.hold_messages(sim, *node, other)),
                _ => {}
            }
        }
        for node in self.unplugged.iter().flat_map(|(nodes, _)| nodes) {
            cut.extend((1..=nodes).filter(|id| id != node).flat_map(|other| [(*node, other), (other, *node)]));
        }
        self.cluster.cut_links(sim, &cut);
    }
}

/// Converts a position, counted from 0, to a server id, counted from 1.
fn server_id_at(position: usize) -> u64 {
    u64::try_from(position).unwrap_or(0) + 1
}
