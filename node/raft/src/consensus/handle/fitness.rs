//! Tracks whether each node can store and apply entries, as it reports in its Hellos. A node that responds may still not work.
//!
//! ```text
//! its disk is full, hangs or refuses   it counts towards no majority, does not lead, and forwards its callers
//! its disk is too slow for a vote      it counts as no spare, and leadership does not return to it
//! it applies entries late              it is not handed the leadership, and imports wait for it
//! its memory is nearly used up         imports slow down
//! the leader cannot get a write done   every node treats that like a lost majority
//! ```
//!
//! A voter that has applied nothing for a minute holds up no import.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use crate::locked::Locked as _;
use plantao_proto::peer::v1 as wire;
use plantao_text::Phrase;
use tokio::time::Instant;

use crate::consensus::disk::space::DiskSpace;
use crate::consensus::disk::timer::DiskTimer;
use crate::consensus::handle::Consensus;
use crate::consensus::status::{MemberStatus, RaftStatus};

/// A peer's report expires after this long, because the peer is then down or cut off.
const REPORT_TTL: Duration = Duration::from_secs(15);
/// A peer is late if it has not applied what this node had applied this long ago. A healthy peer catches up by its next Hello.
const LATE_AFTER: Duration = Duration::from_millis(2_500);
/// Imports stop waiting for a peer that has applied nothing for this long. A slow disk may need this long for one flush of rows.
const PROGRESS_WITHIN: Duration = Duration::from_secs(60);
/// For this long, leadership does not return automatically to a node that gave it up.
const UNFIT_AFTER_STEP_DOWN: Duration = Duration::from_secs(300);

/// Why a node cannot store entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskFault {
    /// See [`DiskSpace::Full`].
    Full,
    /// A write has not completed for several seconds.
    Hangs,
    /// Writes end with an error, as on a file system that has turned read-only.
    Refuses,
}

impl DiskFault {
    /// Completes "the disk of centro …".
    pub const fn describe(self) -> Phrase {
        match self {
            Self::Full => Phrase("raft-disk-is-full"),
            Self::Hangs => Phrase("raft-disk-hangs"),
            Self::Refuses => Phrase("raft-disk-refuses-writes"),
        }
    }

    pub(crate) const fn to_wire(fault: Option<Self>) -> wire::DiskFault {
        match fault {
            None => wire::DiskFault::Unspecified,
            Some(Self::Full) => wire::DiskFault::Full,
            Some(Self::Hangs) => wire::DiskFault::Hangs,
            Some(Self::Refuses) => wire::DiskFault::Refuses,
        }
    }

    const fn from_wire(fault: wire::DiskFault) -> Option<Self> {
        match fault {
            wire::DiskFault::Unspecified => None,
            wire::DiskFault::Full => Some(Self::Full),
            wire::DiskFault::Hangs => Some(Self::Hangs),
            wire::DiskFault::Refuses => Some(Self::Refuses),
        }
    }
}

/// A peer's last report, and how well its applied index keeps up with this node's.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FitnessReport {
    received_at: Instant,
    disk: Option<DiskFault>,
    votes_too_slowly: bool,
    are_writes_stalled: bool,
    gave_up_leadership: bool,
    is_temporary_relay: bool,
    is_low_on_memory: bool,
    pub(crate) applied: u64,
    advanced_at: Instant,
    /// The index that the peer must apply next to keep up, and since when. It is this node's applied index when the peer met its
    /// previous goal.
    catch_up_target: (u64, Instant),
}

impl FitnessReport {
    fn from_hello(previous: Option<Self>, hello: &wire::HelloResponse, own_applied: u64, now: Instant) -> Self {
        let applied = hello.applied_index;
        Self {
            received_at: now,
            disk: DiskFault::from_wire(hello.disk_fault()),
            votes_too_slowly: hello.votes_late,
            are_writes_stalled: hello.writes_stall,
            gave_up_leadership: hello.gave_up_lead,
            is_temporary_relay: hello.only_relays,
            is_low_on_memory: hello.low_on_memory,
            applied,
            advanced_at: previous.filter(|known| known.applied >= applied).map_or(now, |known| known.advanced_at),
            catch_up_target: previous
                .map(|previous| previous.catch_up_target)
                .filter(|(catch_up_target, _)| applied < *catch_up_target)
                .unwrap_or((own_applied, now)),
        }
    }

    fn applies_too_late(&self) -> bool {
        let (_, target_set_at) = self.catch_up_target;
        self.received_at >= target_set_at + LATE_AFTER
    }

    fn should_delay_imports(&self) -> bool {
        self.applies_too_late()
            && self.disk.is_none()
            && !self.is_temporary_relay
            && self.received_at < self.advanced_at + PROGRESS_WITHIN
    }
}

#[derive(Default)]
struct FitnessState {
    peers: BTreeMap<u64, FitnessReport>,
    is_stalled: bool,
    gave_up_at: Option<Instant>,
}

/// The reports of the peers, and what `stalled_leader` found out about this node.
#[derive(Default)]
pub(crate) struct FitnessTracker {
    state: Mutex<FitnessState>,
}

impl FitnessTracker {
    pub(crate) fn peer_report(&self, peer: u64) -> Option<FitnessReport> {
        self.state.locked().peers.get(&peer).copied().filter(|report| report.received_at.elapsed() <= REPORT_TTL)
    }

    pub(crate) fn set_writes_stalled(&self, is_stalled: bool) {
        self.state.locked().is_stalled = is_stalled;
    }

    pub(crate) fn record_step_down(&self) {
        self.state.locked().gave_up_at = Some(Instant::now());
    }
}

impl Consensus {
    /// Times the writes to this node's disk.
    pub fn disk_timer(&self) -> &DiskTimer {
        &self.pacer.disk
    }

    /// Why `node` cannot store entries. `None` also if nothing is known.
    pub fn disk_fault(&self, node: u64) -> Option<DiskFault> {
        if node != self.node() {
            return self.fitness.peer_report(node)?.disk;
        }
        if self.disk_timer().is_hanging(Instant::now()) {
            Some(DiskFault::Hangs)
        } else if self.disk_space().local_space() == DiskSpace::Full {
            Some(DiskFault::Full)
        } else {
            self.disk_timer().has_probe_failed().then_some(DiskFault::Refuses)
        }
    }

    /// Whether the disk of `node` would make its vote too late. A vote costs two syncs, and a candidate waits for the shortest
    /// election timeout, of which an eighth is kept as a margin.
    pub fn votes_too_slowly(&self, node: u64) -> bool {
        if node != self.node() {
            return self.fitness.peer_report(node).is_some_and(|report| report.votes_too_slowly);
        }
        self.disk_timer().slow_sync_duration() * 2 > self.timers().election_min() * 7 / 8
    }

    /// What a peer had applied when it last answered, and when that was.
    pub fn last_reported_applied(&self, peer: u64) -> Option<(u64, Instant)> {
        self.fitness.peer_report(peer).map(|report| (report.applied, report.received_at))
    }

    /// Whether a temporary relay responds under this node id, in place of a lost relay.
    pub fn is_temporary_relay(&self, node: u64) -> bool {
        self.fitness.peer_report(node).is_some_and(|report| report.is_temporary_relay)
    }

    /// Whether `node` cannot store entries. Such a node may respond, but counts towards no majority.
    pub fn cannot_store_entries(&self, node: u64) -> bool {
        self.disk_fault(node).is_some() || self.is_temporary_relay(node)
    }

    /// Whether the leader could not commit a write now, although it may still confirm reads.
    pub fn are_writes_stalled(&self) -> bool {
        let status = self.status();
        if !status.is_leader() {
            let leader = status.leader.and_then(|leader| self.fitness.peer_report(leader));
            return leader.is_some_and(|leader| leader.are_writes_stalled);
        }
        let voters = || status.voters();
        // A lack of disk space is not a stall: clients are refused at once, and the nodes' own entries are still written.
        let lacks_disks = voters().any(|voter| self.disk_fault(voter.id).is_some())
            && 2 * voters().filter(|voter| self.responds_with_healthy_disk(&status, voter)).count() <= voters().count()
            && self.low_disk_voters_if_blocking().is_none();
        lacks_disks || self.fitness.state.locked().is_stalled
    }

    /// Whether a member responds to this leader and has a healthy disk.
    pub(crate) fn responds_with_healthy_disk(&self, status: &RaftStatus, member: &MemberStatus) -> bool {
        let silent_max = self.timers().election_max() * 2;
        let answers = member.id == status.node || member.silent_for.is_some_and(|silent| silent <= silent_max);
        answers && self.disk_fault(member.id).is_none()
    }

    /// Names a voter that makes progress but applies late. Imports wait for that voter, so that it stays able to take over.
    pub fn slow_voter_name(&self) -> Option<String> {
        let is_slow = |id| self.fitness.peer_report(id).is_some_and(|report| report.should_delay_imports());
        self.status().members.into_iter().find(|member| member.voter && is_slow(member.id)).map(|slow| slow.member.name)
    }

    /// Whether this node or another one has nearly used up its memory.
    pub fn is_any_node_low_on_memory(&self) -> bool {
        let is_low = |report: &FitnessReport| report.is_low_on_memory && report.received_at.elapsed() <= REPORT_TTL;
        plantao_node_base::memory::is_memory_low() || self.fitness.state.locked().peers.values().any(is_low)
    }

    /// Whether automatic leadership transfers should avoid this peer.
    pub(crate) fn is_unfit_to_lead(&self, peer: u64) -> bool {
        self.fitness.peer_report(peer).is_some_and(|report| {
            report.disk.is_some() || report.votes_too_slowly || report.applies_too_late() || report.gave_up_leadership
        })
    }

    /// Whether this node recently gave up the leadership because it could not complete a write.
    pub(crate) fn gave_up_leadership(&self) -> bool {
        self.fitness.state.locked().gave_up_at.is_some_and(|at| at.elapsed() < UNFIT_AFTER_STEP_DOWN)
    }

    pub(crate) fn record_fitness_report(&self, peer: u64, hello: &wire::HelloResponse) {
        let previous = self.fitness.peer_report(peer);
        let report = FitnessReport::from_hello(previous, hello, self.applied_progress().index, Instant::now());
        let peers = &mut self.fitness.state.locked().peers;
        peers.retain(|_, report| report.received_at.elapsed() <= REPORT_TTL);
        peers.insert(peer, report);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns, for each second, whether an import waits. This node applies 100 entries a second.
    fn import_waits(peer_applied: impl Fn(u64) -> u64, seconds: u64) -> Vec<bool> {
        let (start, mut report) = (Instant::now(), None);
        let look = |second| {
            let hello = wire::HelloResponse { applied_index: peer_applied(second), ..Default::default() };
            let next = FitnessReport::from_hello(report, &hello, 100 * second, start + Duration::from_secs(second));
            report.insert(next).should_delay_imports()
        };
        (0..seconds).map(look).collect()
    }

    #[test]
    fn imports_wait_for_a_slow_voter_but_not_for_a_healthy_or_dead_one() {
        assert!(!import_waits(|second| (100 * second).saturating_sub(90), 30).contains(&true));
        assert_eq!(import_waits(|second| 10 * second, 6), [false, false, false, false, true, true]);
        let stuck = import_waits(|_| 0, 70);
        assert_eq!([stuck[10], stuck[69]], [true, false]);
    }
}
