//! Injects the scheduled faults into the simulation.
//!
//! A fault that must run alone waits until the cluster is healthy, and all other faults wait until the cluster has recovered:
//! ```text
//! rollback   copied ── runs on ── rolled back ─► refused ─► operator: reinit, join, import ─► recovered
//! two of them                     the second is rolled back when the first votes again, unless more may fail at once
//! ```

use super::cluster::{SPARE, SimCluster, host};
use super::operator::{OperatorQueue, OperatorTask};
use super::server_faults::ServerSnapshot;
use crate::faults::schedule::{Fault, FaultTarget, PlannedFault};
use crate::run::FaultSpan;
use crate::workload::history::Recorder;
use plantao_test_harness::command::nanos;
use plantao_test_harness::seed::SeededRng;
use rand::rngs::StdRng;
use std::collections::BTreeSet;
use std::time::Duration;
use turmoil::Sim;

/// A node that lags by at most this many entries counts as caught up, because clients never stop writing.
const BEHIND_MAX: u64 = 50;
const FILES: &str = "the files of a node are this process's own";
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
    /// The fault's index in [`Injector::spans`].
    nth: usize,
    fault: Fault,
    ends: Duration,
    /// The affected node.
    node: u64,
    /// The time at which a flapping link next changes state.
    next_flip: Duration,
    is_link_up: bool,
}

/// Begins and ends faults when they are due.
pub(crate) struct Injector {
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
    recorder: Recorder,
    operator_queue: OperatorQueue,
    /// The faults so far, including the skipped ones.
    pub(crate) spans: Vec<FaultSpan>,
}

impl Injector {
    pub(crate) fn new(
        cluster: &SimCluster,
        planned: Vec<PlannedFault>,
        operator_queue: OperatorQueue,
        recorder: Recorder,
    ) -> Self {
        let mut planned = planned.into_iter();
        let next = planned.next();
        let (cluster, random, rng) =
            (cluster.clone(), cluster.random(7), SeededRng::new(cluster.options.seed, BIT_ROT_STREAM));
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
    pub(crate) fn tick(&mut self, sim: &mut Sim<'static>, now: Duration) {
        let mut changed = false;
        self.repair(sim);
        while let Some(planned) =
            self.next.filter(|planned| Duration::from_millis(planned.from_ms) + self.schedule_delay <= now)
        {
            if !self.may_begin(&planned.fault, sim.elapsed()) || self.waits_for_lost_response(planned.fault, now) {
                self.schedule_delay = now.saturating_sub(Duration::from_millis(planned.from_ms));
                break;
            }
            (self.next, self.delayed_until) = (self.planned.next(), None);
            changed |= self.begin(sim, planned, now);
        }
        for at in (0..self.active.len()).rev() {
            if self.active[at].ends <= now {
                let ended = self.active.swap_remove(at);
                self.end(sim, &ended);
                // During a stalled transfer the operator holds links itself, and resetting the links would release them.
                changed |= !matches!(ended.fault, Fault::StalledTransfer { .. });
            } else if let Fault::Flap { every_ms, .. } = self.active[at].fault
                && self.active[at].next_flip <= now
            {
                self.active[at].next_flip = now + Duration::from_millis(every_ms);
                self.active[at].is_link_up = !self.active[at].is_link_up;
                changed = true;
            }
        }
        if changed {
            self.set_links(sim);
        }
    }

    /// Rejoins the nodes that report being rolled back, as an operator would, and performs pending rollbacks.
    pub(crate) fn repair(&mut self, sim: &mut Sim<'static>) {
        if self.unplugged.take_if(|(_, until)| *until <= sim.elapsed()).is_some() {
            self.set_links(sim);
        }
        let refused: Vec<u64> = self.cluster.rolled_back.borrow().keys().copied().collect();
        for id in refused {
            // A node that is not running is already rejoining.
            if self.cluster.running.borrow().contains_key(&id) {
                self.cluster.crash(sim, id, &mut self.random);
                let outbox = self.cluster.set_aside(sim, id).expect(FILES);
                self.operator_queue.push(OperatorTask::Import(outbox));
                self.cluster.restart(sim, id);
            }
        }
        if !self.is_recovering || !self.is_recovered() || sim.elapsed() < self.recovered_from {
            return;
        }
        let at_once = usize::try_from(self.cluster.options.voters().saturating_sub(1) / 2).unwrap_or(1);
        let count = at_once.min(self.pending_rollbacks.len());
        let nodes: Vec<u64> = self.pending_rollbacks[..count].iter().map(|(id, _)| *id).collect();
        if self.cluster.hold_last_image_copies(&nodes).expect(FILES) {
            self.recovered_from = sim.elapsed() + COPY_CHECK_INTERVAL;
            return;
        }
        self.is_recovering = count > 0;
        self.operator_queue.watch(self.is_recovering);
        for (id, copy) in self.pending_rollbacks.drain(..count) {
            self.cluster.crash(sim, id, &mut self.random);
            self.cluster.roll_back(sim, id, &copy).expect(FILES);
            self.cluster.restart(sim, id);
            self.recovered_from = sim.elapsed() + ROLLBACK_DETECTION_MAX;
        }
        if count > 0 && self.rng.percent(50) {
            self.unplugged = Some((nodes, sim.elapsed() + CUT_OFF_AFTER_ROLLBACK));
            self.recovered_from += CUT_OFF_AFTER_ROLLBACK;
            self.set_links(sim);
        }
    }

    /// Whether the cluster has recovered from every fault that must run alone.
    pub(crate) const fn is_done(&self) -> bool {
        !self.is_recovering
    }

    /// Whether every node runs, has its intended role and is caught up, and the operator has no work left.
    fn is_recovered(&self) -> bool {
        let running = self.cluster.running.borrow();
        let applied: Vec<u64> = running.values().map(super::cluster::RunningNode::applied_index).collect();
        let least = applied.iter().min();
        let most = applied.iter().max();
        let is_close = least.zip(most).is_some_and(|(least, most)| most - least <= BEHIND_MAX);
        let is_all = applied.len() == self.cluster.servers.len();
        let is_quiet =
            self.down.is_empty() && self.operator_queue.is_idle() && self.cluster.rolled_back.borrow().is_empty();
        let take_part = || running.values().all(|node| node.status_now().leader.is_some());
        is_quiet && is_all && is_close && take_part() && self.cluster.is_fully_formed()
    }

    /// Whether a fault may begin now. A fault that must run alone waits until the cluster is healthy, and other faults wait until
    /// the cluster has recovered from it.
    fn may_begin(&self, fault: &Fault, now: Duration) -> bool {
        let is_free = !self.is_recovering && !self.active.iter().any(|other| other.fault.must_run_alone());
        let is_familiar = || self.cluster.leader_since().is_some_and(|since| since + LEADER_UPTIME_MIN <= now);
        is_free
            && (!fault.must_run_alone() || self.active.is_empty() && self.is_recovered())
            && (!matches!(fault, Fault::Clone(_)) || is_familiar())
    }

    /// Whether to delay an isolation until the leader has decided a request of the node's clerk, so that the response is lost. A
    /// random cut hardly ever hits that moment.
    fn waits_for_lost_response(&mut self, fault: Fault, now: Duration) -> bool {
        let Fault::Isolate(FaultTarget::Node(at)) = fault else { return false };
        let until = *self.delayed_until.get_or_insert(now + ISOLATION_DELAY_MAX);
        now < until && !self.cluster.is_answer_on_its_way(node_at(at), &self.recorder)
    }

    /// Ends all active faults, and cancels the rest of the schedule.
    pub(crate) fn heal(&mut self, sim: &mut Sim<'static>) {
        self.next = None;
        for ended in std::mem::take(&mut self.active) {
            self.end(sim, &ended);
        }
        self.set_links(sim);
    }

    fn begin(&mut self, sim: &mut Sim<'static>, planned: PlannedFault, now: Duration) -> bool {
        let fault = planned.fault;
        let count = usize::try_from(self.cluster.options.nodes).unwrap_or(0);
        let found = fault.target().map(|whom| match whom {
            FaultTarget::Node(at) => at,
            FaultTarget::Leader => self.cluster.leader().and_then(|id| usize::try_from(id - 1).ok()).unwrap_or(0),
        });
        let node = node_at(found.unwrap_or(0));
        let nodes = fault.nodes(found, count);
        let left_out = self.inject(sim, fault, node, &nodes);
        let now_ns = nanos(sim.elapsed());
        self.spans.push(FaultSpan { from_ns: now_ns, to_ns: now_ns, fault, nodes, left_out });
        if left_out.is_none() {
            let nth = self.spans.len() - 1;
            let ends = Duration::from_millis(planned.to_ms) + self.schedule_delay;
            self.active.push(ActiveFault { nth, fault, ends, node, next_flip: now, is_link_up: true });
        }
        left_out.is_none()
    }

    /// Injects a fault, or returns the reason for skipping it.
    fn inject(&mut self, sim: &mut Sim<'static>, fault: Fault, node: u64, nodes: &[usize]) -> Option<&'static str> {
        match fault {
            Fault::Kill(_) => {
                if !self.down.insert(node) {
                    return Some("stopped already");
                }
                self.cluster.crash(sim, node, &mut self.random);
            }
            // All nodes lose power at once, so every acknowledged write must be on the disks of a majority.
            Fault::KillAll => {
                for id in 1..=self.cluster.options.nodes {
                    if self.down.insert(id) {
                        self.cluster.crash(sim, id, &mut self.random);
                    }
                }
            }
            Fault::Clock { offset_ms, .. } => self.cluster.servers[&node].set_clock(offset_ms),
            Fault::Rot(_) if !self.cluster.flip_chunk_bit(node, &mut self.rng) => return Some("no chunk yet"),
            Fault::Switchover => self.operator_queue.push(OperatorTask::Switchover),
            Fault::StalledTransfer { stall_ms } => {
                self.operator_queue.push(OperatorTask::StalledTransfer(Duration::from_millis(stall_ms)));
            }
            Fault::Clocks { offset_ms, .. } => {
                nodes.iter().for_each(|at| self.cluster.servers[&node_at(*at)].set_clock(offset_ms));
            }
            Fault::RolledBack(_) | Fault::RolledBackPair { .. } => {
                let copied = nodes.iter().map(|at| (node_at(*at), self.cluster.copy(sim, node_at(*at)).expect(FILES)));
                self.copies.extend(copied);
            }
            Fault::Clone(_) => {
                let copy = self.cluster.copy(sim, node).expect(FILES);
                self.cluster.start_clone(sim, node, &copy).expect(FILES);
            }
            Fault::NewAddress(_) => self.cluster.relocate(sim, &[(node, SPARE)], &mut self.random).expect(FILES),
            Fault::SwappedAddresses { one, other } => {
                let (one, other) = (node_at(one), node_at(other));
                self.cluster.relocate(sim, &[(one, other), (other, one)], &mut self.random).expect(FILES);
            }
            _ => {}
        }
        None
    }

    fn end(&mut self, sim: &mut Sim<'static>, ended: &ActiveFault) {
        self.spans[ended.nth].to_ns = nanos(sim.elapsed());
        match ended.fault {
            Fault::Kill(_) => self.start(sim, ended.node),
            Fault::KillAll => {
                for id in std::mem::take(&mut self.down) {
                    self.cluster.restart(sim, id);
                }
            }
            Fault::Clock { .. } => self.cluster.servers[&ended.node].set_clock(0),
            Fault::Clocks { .. } => {
                let nodes = &self.spans[ended.nth].nodes;
                nodes.iter().for_each(|at| self.cluster.servers[&node_at(*at)].set_clock(0));
            }
            Fault::RolledBack(_) | Fault::RolledBackPair { .. } => self.pending_rollbacks.append(&mut self.copies),
            Fault::Clone(_) => self.cluster.stop_clone(sim).expect(FILES),
            Fault::NewAddress(_) => {
                self.cluster.relocate(sim, &[(ended.node, ended.node)], &mut self.random).expect(FILES);
            }
            Fault::SwappedAddresses { one, other } => {
                let homes = [one, other].map(|at| (node_at(at), node_at(at)));
                self.cluster.relocate(sim, &homes, &mut self.random).expect(FILES);
            }
            _ => {}
        }
        if ended.fault.must_run_alone() {
            self.is_recovering = true;
            self.operator_queue.watch(true);
            self.recovered_from = sim.elapsed() + EFFECT_DELAY_MAX;
        }
    }

    fn start(&mut self, sim: &mut Sim<'static>, id: u64) {
        if self.down.remove(&id) {
            self.cluster.restart(sim, id);
        }
    }

    /// Resets all links, then applies the cuts and holds of the active faults.
    fn set_links(&self, sim: &mut Sim<'static>) {
        let nodes = self.cluster.options.nodes;
        let hosts = self.cluster.addresses.keys();
        for one in hosts.clone() {
            for other in hosts.clone().take_while(|other| *other < one) {
                sim.release(host(*one), host(*other));
                sim.repair(host(*one), host(*other));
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
                    let (one, other) = (node_at(one), node_at(other));
                    cut.extend([(one, other), (other, one)]);
                }
                Fault::OneWay { from, to } => drop(cut.insert((node_at(from), node_at(to)))),
                // A paused node's messages arrive all at once when it resumes, as with a suspended process.
                Fault::Pause(_) => others.for_each(|other| self.cluster.hold(sim, *node, other)),
                _ => {}
            }
        }
        for node in self.unplugged.iter().flat_map(|(nodes, _)| nodes) {
            cut.extend((1..=nodes).filter(|id| id != node).flat_map(|other| [(*node, other), (other, *node)]));
        }
        self.cluster.cut(sim, &cut);
    }
}

/// Converts a position, counted from 0, to a server id, counted from 1.
fn node_at(at: usize) -> u64 {
    u64::try_from(at).unwrap_or(0) + 1
}
