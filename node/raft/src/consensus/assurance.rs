//! Tells from heartbeats and Hellos that a read would be confirmed now. A node that tried one every second would cause a round
//! of heartbeats each time. No read relies on this: it only spares the trial.

use plantao_proto::peer::v1 as wire;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

use super::handle::Consensus;

/// Hellos come every second.
const GREETED_WITHIN: Duration = Duration::from_millis(1_400);

#[derive(Clone, Copy, Default)]
struct Signs {
    /// When a leader last said that a majority answers it, and what it had committed.
    heartbeat: Option<(Instant, u64)>,
    /// Which leader last answered this node's own call, as it would answer a read, and when.
    greeted: Option<(u64, Instant)>,
}

#[derive(Default)]
pub(super) struct Assurance(Mutex<Signs>);

impl Assurance {
    /// The commit index of a heartbeat that vouches for it. An entry of an earlier term does not.
    pub(super) fn vouched_index(request: &wire::AppendRequest) -> Option<u64> {
        let (committed, vote) = request.committed.zip(request.vote)?;
        (request.has_majority && committed.term == vote.term).then_some(committed.index)
    }

    pub(super) fn note_heartbeat(&self, committed: u64) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).heartbeat = Some((Instant::now(), committed));
    }

    pub(super) fn note_greeted(&self, peer: u64, answer: &wire::HelloResponse) {
        if answer.leader_id == peer {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).greeted = Some((peer, Instant::now()));
        }
    }
}

impl Consensus {
    /// Whether a majority has just followed the leader, and this node has applied all that was committed.
    pub fn is_assured(&self) -> bool {
        if self.0.recognition.takes_part().is_err() {
            return false;
        }
        if self.leads() {
            return self.0.pace.has_majority() && self.progress().index >= self.status().committed_index;
        }
        let Signs { heartbeat, greeted } = *self.0.assurance.0.lock().unwrap_or_else(PoisonError::into_inner);
        let heard_within = self.timers().heartbeat() * 8 / 5;
        heartbeat.is_some_and(|(at, committed)| at.elapsed() <= heard_within && self.progress().index >= committed)
            && greeted.is_some_and(|(leader, at)| at.elapsed() <= GREETED_WITHIN && self.leader() == Some(leader))
    }
}
