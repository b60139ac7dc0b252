//! Makes the faults of the common list in the simulated world.
//!
//! Faults that want to be alone wait until the network is whole, and all others wait until it is whole again:
//! ```text
//! old copy   copied ── goes on ── put back ─► refused ─► operator: reinit, join, import ─► whole
//! two of them                     the second one is put back when the first has its vote again, unless more may fail at once
//! ```

use super::cluster::{Cluster, SPARE, host};
use super::copies::Copy;
use super::operator::{Desk, Errand};
use crate::faults::{Fault, Kind, Planned, Whom};
use crate::history::Recorder;
use crate::run::Span;
use plantao_chaos_common::ground::nanos;
use plantao_chaos_common::seed::Chance;
use rand::rngs::StdRng;
use std::collections::BTreeSet;
use std::time::Duration;
use turmoil::Sim;

/// Kinds that this world makes.
pub(crate) const KINDS: [Kind; 17] = [
    Kind::Kill,
    Kind::KillAll,
    Kind::Pause,
    Kind::Isolate,
    Kind::OneWay,
    Kind::Cut,
    Kind::Flap,
    Kind::Clock,
    Kind::Rot,
    Kind::Switchover,
    Kind::OldCopy,
    Kind::OldCopies,
    Kind::Clone,
    Kind::Clocks,
    Kind::NewAddress,
    Kind::SwappedAddresses,
    Kind::StalledTransfer,
];

/// Entries that a node may lack and still count as whole: programs write all the time.
const BEHIND_MAX: u64 = 50;
const FILES: &str = "the files of a node are this process's own";
/// A node that was put back finds out within this what it is, and an operator reads it.
const FOUND_OUT: Duration = Duration::from_secs(4);
/// Half of the nodes that are put back have no link for so long. They cannot know what they are, so they take provisional work.
const UNPLUGGED: Duration = Duration::from_secs(3);
/// The isolation of a node waits at most so long for the worst moment. Its clerk makes a call or two meanwhile.
const AIMING_MAX: Duration = Duration::from_secs(1);
/// What a fault that came alone did to a node shows within this.
const SHOWN: Duration = Duration::from_secs(2);
/// A leader that runs for so long has heard every node. Of two machines with one identity it works with the one that it heard first.
const FAMILIAR: Duration = Duration::from_secs(3);
/// Between two looks whether images are on other nodes too.
const COPIED_EVERY: Duration = Duration::from_secs(1);

/// Stream of the seed that says which bit flips.
const ROT: u64 = 1 << 35;

struct Active {
    /// Its place in [`Injector::spans`].
    nth: usize,
    fault: Fault,
    ends: Duration,
    /// Whom it met.
    node: u64,
    /// The next turn of a link that flaps.
    turn: Duration,
    open: bool,
}

/// Faults as they are due.
pub(crate) struct Injector {
    cluster: Cluster,
    random: StdRng,
    chance: Chance,
    planned: std::vec::IntoIter<Planned>,
    next: Option<Planned>,
    /// How much later than planned faults come: some wait until the network is whole.
    late: Duration,
    /// After a fault that wants to be alone, until the network is whole again.
    is_mending: bool,
    /// Not before this, by the time of the simulation.
    whole_from: Duration,
    active: Vec<Active>,
    down: BTreeSet<u64>,
    /// Older copies of directories that are to be put back.
    copies: Vec<(u64, Copy)>,
    /// Those that are put back as soon as the others are a majority without these nodes.
    returning: Vec<(u64, Copy)>,
    /// Nodes that were put back without a link, and when they get one.
    unplugged: Option<(Vec<u64>, Duration)>,
    /// Until when the next fault waits for the worst moment.
    aims_until: Option<Duration>,
    recorder: Recorder,
    desk: Desk,
    /// What came so far, and what was left out.
    pub(crate) spans: Vec<Span>,
}

impl Injector {
    pub(crate) fn new(cluster: &Cluster, planned: Vec<Planned>, desk: Desk, recorder: Recorder) -> Self {
        let mut planned = planned.into_iter();
        let next = planned.next();
        let (cluster, random, chance) = (cluster.clone(), cluster.random(7), Chance::of(cluster.options.seed, ROT));
        Self {
            cluster,
            random,
            chance,
            planned,
            next,
            late: Duration::ZERO,
            is_mending: false,
            whole_from: Duration::ZERO,
            active: Vec::new(),
            down: BTreeSet::new(),
            copies: Vec::new(),
            returning: Vec::new(),
            unplugged: None,
            aims_until: None,
            recorder,
            desk,
            spans: Vec::new(),
        }
    }

    /// Does what is due at `now`, counted from the start of the safety phase.
    pub(crate) fn tick(&mut self, sim: &mut Sim<'static>, now: Duration) {
        let mut changed = false;
        self.mend(sim);
        while let Some(planned) = self.next.filter(|planned| Duration::from_millis(planned.from_ms) + self.late <= now)
        {
            if !self.may_begin(&planned.fault, sim.elapsed()) || self.is_aiming(planned.fault, now) {
                self.late = now.saturating_sub(Duration::from_millis(planned.from_ms));
                break;
            }
            (self.next, self.aims_until) = (self.planned.next(), None);
            changed |= self.begin(sim, planned, now);
        }
        for at in (0..self.active.len()).rev() {
            if self.active[at].ends <= now {
                let ended = self.active.swap_remove(at);
                self.end(sim, &ended);
                // The operator holds links of its own meanwhile.
                changed |= !matches!(ended.fault, Fault::StalledTransfer { .. });
            } else if let Fault::Flap { every_ms, .. } = self.active[at].fault
                && self.active[at].turn <= now
            {
                self.active[at].turn = now + Duration::from_millis(every_ms);
                self.active[at].open = !self.active[at].open;
                changed = true;
            }
        }
        if changed {
            self.set_links(sim);
        }
    }

    /// What an operator does about nodes that say that they are old copies, and older copies that are to be put back.
    pub(crate) fn mend(&mut self, sim: &mut Sim<'static>) {
        if self.unplugged.take_if(|(_, until)| *until <= sim.elapsed()).is_some() {
            self.set_links(sim);
        }
        let refused: Vec<u64> = self.cluster.refused.borrow().keys().copied().collect();
        for id in refused {
            // Those that do not run are joining anew.
            if self.cluster.running.borrow().contains_key(&id) {
                self.cluster.crash(sim, id, &mut self.random);
                let outbox = self.cluster.set_aside(sim, id).expect(FILES);
                self.desk.ask(Errand::Import(outbox));
                self.cluster.bounce(sim, id);
            }
        }
        if !self.is_mending || !self.is_whole() || sim.elapsed() < self.whole_from {
            return;
        }
        let at_once = usize::try_from(self.cluster.options.voters().saturating_sub(1) / 2).unwrap_or(1);
        let count = at_once.min(self.returning.len());
        let nodes: Vec<u64> = self.returning[..count].iter().map(|(id, _)| *id).collect();
        if self.cluster.have_only_copies(&nodes).expect(FILES) {
            self.whole_from = sim.elapsed() + COPIED_EVERY;
            return;
        }
        self.is_mending = count > 0;
        self.desk.watch(self.is_mending);
        for (id, copy) in self.returning.drain(..count) {
            self.cluster.crash(sim, id, &mut self.random);
            self.cluster.put_back(sim, id, &copy).expect(FILES);
            self.cluster.bounce(sim, id);
            self.whole_from = sim.elapsed() + FOUND_OUT;
        }
        if count > 0 && self.chance.percent(50) {
            self.unplugged = Some((nodes, sim.elapsed() + UNPLUGGED));
            self.whole_from += UNPLUGGED;
            self.set_links(sim);
        }
    }

    /// Whether the network was whole again after every fault that came alone.
    pub(crate) const fn is_done(&self) -> bool {
        !self.is_mending
    }

    /// Whether every node runs, is what it is to be, and is not far behind, and no operator has anything to do.
    fn is_whole(&self) -> bool {
        let running = self.cluster.running.borrow();
        let applied: Vec<u64> = running.values().map(|node| node.digests().0).collect();
        let (least, most) = (applied.iter().min(), applied.iter().max());
        let is_close = least.zip(most).is_some_and(|(least, most)| most - least <= BEHIND_MAX);
        let is_all = applied.len() == self.cluster.machines.len();
        let is_quiet = self.down.is_empty() && self.desk.is_clear() && self.cluster.refused.borrow().is_empty();
        let take_part = || running.values().all(|node| node.status_now().leader.is_some());
        is_quiet && is_all && is_close && take_part() && self.cluster.is_whole()
    }

    /// A fault that wants to be alone waits until nothing else is wrong, and the others wait until it is mended.
    fn may_begin(&self, fault: &Fault, now: Duration) -> bool {
        let is_free = !self.is_mending && !self.active.iter().any(|other| other.fault.wants_to_be_alone());
        let is_familiar = || self.cluster.leader_since().is_some_and(|since| since + FAMILIAR <= now);
        is_free
            && (!fault.wants_to_be_alone() || self.active.is_empty() && self.is_whole())
            && (!matches!(fault, Fault::Clone(_)) || is_familiar())
    }

    /// Whether an isolation still waits until the leader has decided a request of the node's clerk, whose answer is then lost.
    /// Chance alone hardly ever cuts a link at that moment.
    fn is_aiming(&mut self, fault: Fault, now: Duration) -> bool {
        let Fault::Isolate(Whom::Node(at)) = fault else { return false };
        let until = *self.aims_until.get_or_insert(now + AIMING_MAX);
        now < until && !self.cluster.is_answer_on_its_way(node_at(at), &self.recorder)
    }

    /// Ends everything.
    pub(crate) fn heal(&mut self, sim: &mut Sim<'static>) {
        self.next = None;
        for ended in std::mem::take(&mut self.active) {
            self.end(sim, &ended);
        }
        self.set_links(sim);
    }

    fn begin(&mut self, sim: &mut Sim<'static>, planned: Planned, now: Duration) -> bool {
        let fault = planned.fault;
        let count = usize::try_from(self.cluster.options.nodes).unwrap_or(0);
        let found = fault.whom().map(|whom| match whom {
            Whom::Node(at) => at,
            Whom::Leader => self.cluster.leader().and_then(|id| usize::try_from(id - 1).ok()).unwrap_or(0),
        });
        let (node, nodes) = (node_at(found.unwrap_or(0)), fault.nodes(found, count));
        let left_out = self.make(sim, fault, node, &nodes);
        let now_ns = nanos(sim.elapsed());
        self.spans.push(Span { from_ns: now_ns, to_ns: now_ns, fault, nodes, left_out });
        if left_out.is_none() {
            let (nth, ends) = (self.spans.len() - 1, Duration::from_millis(planned.to_ms) + self.late);
            self.active.push(Active { nth, fault, ends, node, turn: now, open: true });
        }
        left_out.is_none()
    }

    /// Makes a fault, or says why not now.
    fn make(&mut self, sim: &mut Sim<'static>, fault: Fault, node: u64, nodes: &[usize]) -> Option<&'static str> {
        match fault {
            Fault::Kill(_) => {
                if !self.down.insert(node) {
                    return Some("stopped already");
                }
                self.cluster.crash(sim, node, &mut self.random);
            }
            // Everybody loses power at once: what was acknowledged must be on a majority's disks.
            Fault::KillAll => {
                for id in 1..=self.cluster.options.nodes {
                    if self.down.insert(id) {
                        self.cluster.crash(sim, id, &mut self.random);
                    }
                }
            }
            Fault::Clock { offset_ms, .. } => self.cluster.machines[&node].set_clock(offset_ms),
            Fault::Rot(_) if !self.cluster.rot(node, &mut self.chance) => return Some("no chunk yet"),
            Fault::Switchover => self.desk.ask(Errand::Switchover),
            Fault::StalledTransfer { stall_ms } => {
                self.desk.ask(Errand::StalledTransfer(Duration::from_millis(stall_ms)));
            }
            Fault::Clocks { offset_ms, .. } => {
                nodes.iter().for_each(|at| self.cluster.machines[&node_at(*at)].set_clock(offset_ms));
            }
            Fault::OldCopy(_) | Fault::OldCopies { .. } => {
                let copied = nodes.iter().map(|at| (node_at(*at), self.cluster.copy(sim, node_at(*at)).expect(FILES)));
                self.copies.extend(copied);
            }
            Fault::Clone(_) => {
                let copy = self.cluster.copy(sim, node).expect(FILES);
                self.cluster.start_twin(sim, node, &copy).expect(FILES);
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

    fn end(&mut self, sim: &mut Sim<'static>, ended: &Active) {
        self.spans[ended.nth].to_ns = nanos(sim.elapsed());
        match ended.fault {
            Fault::Kill(_) => self.start(sim, ended.node),
            Fault::KillAll => {
                for id in std::mem::take(&mut self.down) {
                    self.cluster.bounce(sim, id);
                }
            }
            Fault::Clock { .. } => self.cluster.machines[&ended.node].set_clock(0),
            Fault::Clocks { .. } => {
                let nodes = &self.spans[ended.nth].nodes;
                nodes.iter().for_each(|at| self.cluster.machines[&node_at(*at)].set_clock(0));
            }
            Fault::OldCopy(_) | Fault::OldCopies { .. } => self.returning.append(&mut self.copies),
            Fault::Clone(_) => self.cluster.end_twin(sim).expect(FILES),
            Fault::NewAddress(_) => {
                self.cluster.relocate(sim, &[(ended.node, ended.node)], &mut self.random).expect(FILES);
            }
            Fault::SwappedAddresses { one, other } => {
                let homes = [one, other].map(|at| (node_at(at), node_at(at)));
                self.cluster.relocate(sim, &homes, &mut self.random).expect(FILES);
            }
            _ => {}
        }
        if ended.fault.wants_to_be_alone() {
            self.is_mending = true;
            self.desk.watch(true);
            self.whole_from = sim.elapsed() + SHOWN;
        }
    }

    fn start(&mut self, sim: &mut Sim<'static>, id: u64) {
        if self.down.remove(&id) {
            self.cluster.bounce(sim, id);
        }
    }

    /// Links as all active faults together want them.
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
        for Active { fault, node, open, .. } in &self.active {
            let others = (1..=nodes).filter(|id| id != node);
            match *fault {
                Fault::Isolate(_) => cut.extend(others.flat_map(|other| [(*node, other), (other, *node)])),
                Fault::Flap { .. } if !open => cut.extend(others.flat_map(|other| [(*node, other), (other, *node)])),
                Fault::Cut { one, other } => {
                    let (one, other) = (node_at(one), node_at(other));
                    cut.extend([(one, other), (other, one)]);
                }
                Fault::OneWay { from, to } => drop(cut.insert((node_at(from), node_at(to)))),
                // Its messages come all at once when it goes on, as those of a process that was stopped.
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

/// The node at a position.
fn node_at(at: usize) -> u64 {
    u64::try_from(at).unwrap_or(0) + 1
}
