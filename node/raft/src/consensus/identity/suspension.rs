//! Tracks whether this node is suspended, and why. A suspended node does not vote, acknowledge entries or lead. It
//! keeps running, so that `status` can show it and operators can read its disk.
//!
//! ```text
//! a peer reports                          suspended until
//! missing entries or a missing vote       this node joins again; recorded on disk
//! a missing start                         the peer withdraws its report, or the leader accepts this start
//! a running clone                         the same, or the peer is silent. After 5 s under a leader: this node restarts
//! conflicting committed entries           this node joins again, or a quorum recovery uses this disk; recorded on disk
//! ```
//! A peer that has just started may have heard the clone first. So this node believes the leader rather than its followers.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use super::peer_memory::Objection;
use crate::locked::Locked as _;
use plantao_node_store::storage::fs::FsError;
use plantao_node_store::storage::metadata::starts::{RollbackEvidence, StartsFile};
use plantao_node_store::storage::wal::StoredVote;

/// A peer's report of a clone expires after this long unless the peer repeats it. So does the leader's acceptance of this start.
const VERDICT_TTL: Duration = Duration::from_secs(3);
/// A dispute that lasts this long is no restart that a peer noticed late: two servers run, and an operator must choose one.
const CLONE_CONFIRMED_AFTER: Duration = Duration::from_secs(5);

/// Why this node is suspended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Suspension {
    /// This node's data directory was rolled back. The suspension is permanent if the node lacks entries or a vote.
    RolledBack(RollbackEvidence),
    /// Another server runs under this node's id.
    Twice {
        /// The other server's address, as reported by a peer that hears both servers.
        address: String,
    },
    /// A majority continued without entries that were committed here. This node's disk may have the only copy of them.
    Outvoted,
}

/// A peer's objection to this start, if it has one, and that peer's own vote and leader contact.
pub(crate) struct PeerVerdict {
    pub(crate) peer: u64,
    pub(crate) objection: Option<Objection>,
    pub(crate) vote: Option<StoredVote>,
    /// Whether the peer hears a leader.
    pub(crate) hears_leader: bool,
}

/// The suspension state of this node. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct SuspensionTracker {
    state: Arc<Mutex<SuspensionState>>,
}

#[derive(Debug)]
struct SuspensionState {
    /// `None` for a node without its own data directory, as in tests.
    starts: Option<StartsFile>,
    permanent: Option<Suspension>,
    /// The open disputes, by objecting peer.
    disputes: BTreeMap<u64, Dispute>,
    /// The vote of the leader that accepts this start, and when the leader last said so.
    leader: Option<(StoredVote, Instant)>,
}

/// A peer's claim that another server may be the real node.
#[derive(Debug)]
struct Dispute {
    suspension: Suspension,
    vote: Option<StoredVote>,
    /// Since when the peer has repeated this claim while it heard a leader.
    since: Instant,
    last: Instant,
}

fn is_recent(at: Instant, now: Instant) -> bool {
    now.saturating_duration_since(at) <= VERDICT_TTL
}

impl Dispute {
    fn is_active(&self, now: Instant) -> bool {
        // A claim of a rollback never expires, because the silent peer may be the only node that knew the later start.
        matches!(self.suspension, Suspension::RolledBack(_)) || is_recent(self.last, now)
    }
}

/// Whether the leader with this vote overrules the objection of node `peer`. A node with a later vote may follow another leader,
/// which accepts the other server.
fn leader_overrules_peer(leader: StoredVote, peer: u64, vote: Option<StoredVote>) -> bool {
    peer != leader.node && vote <= Some(leader)
}

impl SuspensionTracker {
    pub(crate) fn new(starts: Option<StartsFile>) -> Self {
        let permanent = match &starts {
            Some(starts) if starts.is_outvoted() => Some(Suspension::Outvoted),
            starts => starts.as_ref().and_then(|starts| starts.rollback_evidence()).map(Suspension::RolledBack),
        };
        let state = SuspensionState { starts, permanent, disputes: BTreeMap::new(), leader: None };
        Self { state: Arc::new(Mutex::new(state)) }
    }

    /// Returns the suspension that is in force at `now`, if any.
    pub(crate) fn suspension_at(&self, now: Instant) -> Option<Suspension> {
        let state = self.state.locked();
        let dispute = || state.disputes.values().find(|dispute| dispute.is_active(now));
        state.permanent.clone().or_else(|| dispute().map(|dispute| dispute.suspension.clone()))
    }

    /// Whether this node is suspended only until the leader accepts its start.
    pub(crate) fn is_suspended_pending_leader(&self, now: Instant) -> bool {
        let state = self.state.locked();
        state.permanent.is_none() && state.disputes.values().any(|dispute| dispute.is_active(now))
    }

    /// Whether the suspension is permanent. Only permanent suspensions are recorded on disk.
    pub(crate) fn is_permanent(&self) -> bool {
        self.state.locked().is_permanent()
    }

    /// Records whether the leader with this vote accepts this start. If it does, the disputes that it overrules end.
    pub(crate) fn record_leader_verdict(&self, vote: StoredVote, accepts_this_start: bool, now: Instant) {
        let mut state = self.state.locked();
        state.leader = accepts_this_start.then_some((vote, now));
        if accepts_this_start {
            state.disputes.retain(|peer, dispute| !leader_overrules_peer(vote, *peer, dispute.vote));
        }
    }

    /// Records a peer's verdict on this start. Blocks on a disk write if the verdict proves a rollback.
    ///
    /// # Errors
    /// The mark cannot be written; the node is suspended all the same.
    pub(crate) fn record_peer_verdict(&self, verdict: PeerVerdict, now: Instant) -> Result<(), FsError> {
        let PeerVerdict { peer: by, objection, vote, hears_leader } = verdict;
        let mut state = self.state.locked();
        let is_certain = objection.as_ref().is_some_and(Objection::proves_rollback);
        let suspension = match objection {
            Some(Objection::Twice { address }) => Suspension::Twice { address },
            Some(Objection::RolledBack(lacks)) if is_certain => {
                return state.suspend_as_rolled_back(RollbackEvidence { lacks, told_by: by });
            }
            Some(Objection::RolledBack(lacks)) => Suspension::RolledBack(RollbackEvidence { lacks, told_by: by }),
            None => {
                state.disputes.remove(&by);
                return Ok(());
            }
        };
        if state.leader.is_some_and(|(leader, at)| is_recent(at, now) && leader_overrules_peer(leader, by, vote)) {
            return Ok(());
        }
        let previous = state.disputes.get(&by).filter(|previous| hears_leader && is_recent(previous.last, now));
        let since = previous.map_or(now, |previous| previous.since);
        if now.saturating_duration_since(since) >= CLONE_CONFIRMED_AFTER && state.permanent.is_none() {
            tracing::error!(
                code = if matches!(suspension, Suspension::Twice { .. }) { "PLT-2322" } else { "PLT-2321" },
                by,
                reason = ?suspension,
                "another server runs, or ran, under this node's number: this one takes no part until it is started again"
            );
            state.permanent = Some(suspension.clone());
        }
        state.disputes.insert(by, Dispute { suspension, vote, since, last: now });
        Ok(())
    }

    /// Suspends this node permanently, because a majority has other entries than those committed here. Blocks on a disk write.
    ///
    /// # Errors
    /// The mark cannot be written; the node is suspended all the same.
    pub(crate) fn suspend_as_outvoted(&self) -> Result<(), FsError> {
        let mut state = self.state.locked();
        if state.is_permanent() {
            return Ok(());
        }
        tracing::error!(
            code = "PLT-2323",
            "the others went on without entries that were acknowledged and are on this disk: keep it; this node takes no part"
        );
        // This overrides a suspension as a clone, so that operators do not discard the only copy of some entries.
        state.permanent = Some(Suspension::Outvoted);
        state.starts.as_mut().map_or(Ok(()), StartsFile::mark_outvoted)
    }
}

impl SuspensionState {
    fn is_permanent(&self) -> bool {
        match &self.permanent {
            Some(Suspension::RolledBack(evidence)) => evidence.lacks.proves_data_loss(),
            Some(Suspension::Outvoted) => true,
            Some(Suspension::Twice { .. }) | None => false,
        }
    }

    fn suspend_as_rolled_back(&mut self, evidence: RollbackEvidence) -> Result<(), FsError> {
        if self.is_permanent() {
            return Ok(());
        }
        tracing::error!(
            code = "PLT-2321",
            by = evidence.told_by,
            lacks = ?evidence.lacks,
            "this node was rolled back: it takes no part, and can only return as a new member"
        );
        self.permanent = Some(Suspension::RolledBack(evidence));
        self.starts.as_mut().map_or(Ok(()), |starts| starts.mark_rolled_back(evidence))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_store::storage::metadata::starts::LostData;

    const ACCEPTS_START: bool = true;
    const REFUSES_START: bool = false;

    fn clone_objection() -> Objection {
        Objection::Twice { address: "b:7402".to_owned() }
    }

    fn vote(term: u64, node: u64) -> StoredVote {
        StoredVote { term, node, committed: false }
    }

    /// Builds a verdict from node `peer`, which follows node 1 in term 4.
    fn verdict_from(peer: u64, objection: Option<Objection>) -> PeerVerdict {
        PeerVerdict { peer, objection, vote: Some(vote(4, 1)), hears_leader: true }
    }

    #[test]
    fn clone_suspension_ends_when_withdrawn_unless_it_lasted_five_seconds() {
        let (node, start) = (SuspensionTracker::new(None), Instant::now());
        let at = |millis| start + Duration::from_millis(millis);
        let suspended = Some(Suspension::Twice { address: "b:7402".to_owned() });
        node.record_peer_verdict(verdict_from(1, Some(clone_objection())), at(0)).unwrap();
        assert_eq!(node.suspension_at(at(100)), suspended);
        assert_eq!(node.suspension_at(at(3_100)), None, "the node that said it is silent");
        node.record_peer_verdict(verdict_from(1, Some(clone_objection())), at(3_200)).unwrap();
        node.record_peer_verdict(verdict_from(3, None), at(3_300)).unwrap();
        assert_eq!(node.suspension_at(at(3_300)), suspended, "another node does not hear the other machine");
        node.record_peer_verdict(verdict_from(1, None), at(3_400)).unwrap();
        assert_eq!(node.suspension_at(at(3_400)), None);
        for second in 10..=16 {
            node.record_peer_verdict(
                PeerVerdict { hears_leader: false, ..verdict_from(1, Some(clone_objection())) },
                at(second * 1_000),
            )
            .unwrap();
        }
        node.record_peer_verdict(verdict_from(1, None), at(17_000)).unwrap();
        assert_eq!(node.suspension_at(at(17_000)), None, "nobody led who could have decided");
        for second in 20..=25 {
            node.record_peer_verdict(verdict_from(1, Some(clone_objection())), at(second * 1_000)).unwrap();
        }
        node.record_peer_verdict(verdict_from(1, None), at(26_000)).unwrap();
        assert_eq!(node.suspension_at(at(60_000)), suspended, "an operator decides");
    }

    /// Node 2 was just started and heard the clone first. Node 1 leads and accepts this server.
    #[test]
    fn leader_overrules_the_objections_of_its_followers() {
        let (node, start) = (SuspensionTracker::new(None), Instant::now());
        let at = |millis| start + Duration::from_millis(millis);
        let evidence = || Some(Objection::RolledBack(LostData::Start));
        node.record_peer_verdict(verdict_from(2, evidence()), at(0)).unwrap();
        assert!(node.suspension_at(at(60_000)).is_some(), "who knows a later start is believed also when it is gone");
        node.record_leader_verdict(vote(4, 1), ACCEPTS_START, at(60_000));
        assert_eq!(node.suspension_at(at(60_000)), None);
        for objection in [evidence(), Some(clone_objection())] {
            node.record_peer_verdict(verdict_from(2, objection), at(60_100)).unwrap();
            assert_eq!(node.suspension_at(at(60_100)), None);
        }
        let other = PeerVerdict { vote: Some(vote(5, 3)), ..verdict_from(3, Some(clone_objection())) };
        node.record_peer_verdict(other, at(60_200)).unwrap();
        assert!(node.suspension_at(at(60_200)).is_some(), "a later leader may work with the other machine");
        node.record_peer_verdict(verdict_from(3, None), at(60_300)).unwrap();
        node.record_peer_verdict(verdict_from(1, Some(clone_objection())), at(60_400)).unwrap();
        assert!(node.suspension_at(at(60_400)).is_some(), "the leader itself says so");
        node.record_leader_verdict(vote(4, 1), REFUSES_START, at(60_500));
        node.record_peer_verdict(verdict_from(1, None), at(60_500)).unwrap();
        node.record_peer_verdict(verdict_from(2, Some(clone_objection())), at(60_500)).unwrap();
        assert!(node.suspension_at(at(60_500)).is_some(), "the leader no longer works with it");
        node.record_leader_verdict(vote(4, 1), ACCEPTS_START, at(61_000));
        node.record_peer_verdict(verdict_from(2, Some(Objection::RolledBack(LostData::Vote))), at(61_000)).unwrap();
        node.record_leader_verdict(vote(4, 1), ACCEPTS_START, at(62_000));
        assert!(
            matches!(node.suspension_at(at(62_000)), Some(Suspension::RolledBack(_))),
            "no leader gives back a vote"
        );
    }

    #[test]
    fn first_permanent_suspension_is_never_replaced() {
        let (node, now) = (SuspensionTracker::new(None), Instant::now());
        node.record_peer_verdict(verdict_from(1, Some(Objection::RolledBack(LostData::Vote))), now).unwrap();
        node.record_peer_verdict(verdict_from(1, None), now).unwrap();
        node.suspend_as_outvoted().unwrap();
        let expected = Suspension::RolledBack(RollbackEvidence { lacks: LostData::Vote, told_by: 1 });
        assert_eq!(node.suspension_at(now), Some(expected));
        let kept = SuspensionTracker::new(None);
        kept.suspend_as_outvoted().unwrap();
        kept.record_peer_verdict(verdict_from(1, Some(Objection::RolledBack(LostData::Vote))), now).unwrap();
        assert_eq!(kept.suspension_at(now), Some(Suspension::Outvoted));
    }

    #[test]
    fn outvoted_suspension_replaces_a_suspension_as_a_clone() {
        let (node, start) = (SuspensionTracker::new(None), Instant::now());
        for second in 0..=5 {
            node.record_peer_verdict(verdict_from(1, Some(clone_objection())), start + Duration::from_secs(second))
                .unwrap();
        }
        let now = start + Duration::from_secs(60);
        assert!(matches!(node.suspension_at(now), Some(Suspension::Twice { .. })));
        node.suspend_as_outvoted().unwrap();
        assert_eq!(node.suspension_at(now), Some(Suspension::Outvoted));
    }
}
