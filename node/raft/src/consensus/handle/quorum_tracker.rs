//! Infers from heartbeats and Hellos that a linearizable read would succeed now. Monitoring uses this instead of a test read
//! every second, which would cause a round of heartbeats each time. No real read relies on this module.

use crate::locked::Locked as _;
use plantao_proto::peer::v1 as wire;
use std::sync::Mutex;
use std::time::Duration;
use tokio::time::Instant;

use super::Consensus;

/// A leader's response to a Hello counts for this long. Hellos are sent every second.
const LEADER_HELLO_TTL: Duration = Duration::from_millis(1_400);

#[derive(Clone, Copy, Default)]
struct QuorumEvidence {
    /// When a leader last reported that a majority acknowledges it, and its commit index at that time.
    heartbeat: Option<(Instant, u64)>,
    /// The leader that last responded to a Hello of this node, and when. A ReadIndex request would have reached that leader too.
    leader_hello: Option<(u64, Instant)>,
}

#[derive(Default)]
pub(crate) struct QuorumTracker {
    evidence: Mutex<QuorumEvidence>,
}

impl QuorumTracker {
    /// Returns the request's commit index, if the leader has a majority and the committed entry is from the leader's own term.
    pub(super) fn confirmed_commit_index(request: &wire::AppendRequest) -> Option<u64> {
        let (committed, vote) = request.committed.zip(request.vote)?;
        (request.has_majority && committed.term == vote.term).then_some(committed.index)
    }

    pub(crate) fn record_confirmed_commit(&self, committed: u64) {
        self.evidence.locked().heartbeat = Some((Instant::now(), committed));
    }

    pub(crate) fn record_hello_response(&self, peer: u64, answer: &wire::HelloResponse) {
        if answer.leader_id == peer {
            self.evidence.locked().leader_hello = Some((peer, Instant::now()));
        }
    }
}

impl Consensus {
    /// Whether a majority has just acknowledged the leader, and this node has applied every committed entry.
    pub fn could_serve_linearizable_read(&self) -> bool {
        if self.rollback_detector.check_not_suspended().is_err() {
            return false;
        }
        if self.is_leader() {
            return self.pacer.has_recent_majority_ack()
                && self.applied_progress().index >= self.status().committed_index;
        }
        let QuorumEvidence { heartbeat, leader_hello } = *self.quorum_tracker.evidence.locked();
        let heard_within = self.timers().heartbeat() * 8 / 5;
        heartbeat.is_some_and(|(received_at, committed)| {
            received_at.elapsed() <= heard_within && self.applied_progress().index >= committed
        }) && leader_hello.is_some_and(|(leader, received_at)| {
            received_at.elapsed() <= LEADER_HELLO_TTL && self.leader() == Some(leader)
        })
    }
}
