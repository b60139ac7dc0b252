//! Delays the message that tells followers the commit index, so that the index can travel with the next entries
//! instead.
//!
//! ```text
//! entries ─► their answer ─► more entries, a waiting reader, or COMMIT_DELAY_MAX ─► next request
//! ```
//! openraft would send that message at once. With one client writing at a time, these are half of all messages, and the
//! followers' work on them, mostly applying rows, takes CPU time from the leader's answer. Raft itself is unchanged:
//! the node only polls for its next request a little later.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::AppendEntriesRequest;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use super::learner_heartbeats::LearnerHeartbeats;
use super::raft_config::Timers;
use super::state_machine::StateMachineAdapter;
use super::types::{Raft, TypeConfig};
use crate::consensus::disk::timer::DiskTimer;
use crate::locked::Locked as _;
use crate::transport::RoundTrips;

/// Longest delay of the commit index. A follower applies entries that no reader waits for at most this much later.
const COMMIT_DELAY_MAX: Duration = Duration::from_millis(5);

#[derive(Clone, Copy, Default, Debug)]
struct PacerState {
    /// The index after the last entry of the log.
    next_index: u64,
    /// Counts the calls of `release_commit_index`. Any change releases the delayed requests.
    commit_releases: u64,
}

/// Paces the replication requests of one node. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct ReplicationPacer {
    state: watch::Sender<PacerState>,
    pub(crate) learners: LearnerHeartbeats,
    pub(crate) disk: DiskTimer,
    pub(crate) round_trips: RoundTrips,
    /// The term in which this leader sends no appends, and the end of that silence.
    append_pause: Arc<Mutex<Option<(u64, Instant)>>>,
    majority_check: Arc<OnceLock<MajorityAckCheck>>,
}

/// Asks openraft whether a majority has recently acknowledged this leader.
struct MajorityAckCheck {
    is_acknowledged: Box<dyn Fn() -> bool + Send + Sync>,
}

impl std::fmt::Debug for MajorityAckCheck {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Majority")
    }
}

impl ReplicationPacer {
    /// Creates a pacer that uses the transport's measured round-trip times.
    pub fn with_round_trips(round_trips: RoundTrips) -> Self {
        Self { round_trips, ..Self::default() }
    }

    pub(crate) fn observe_raft(&self, raft: &Raft<StateMachineAdapter>, timers: Timers) {
        let metrics = raft.metrics();
        let age_max = timers.heartbeat() * 12 / 5;
        let is_acknowledged =
            move || metrics.borrow_watched().last_quorum_acked.is_some_and(|acked_at| acked_at.elapsed() <= age_max);
        let _ = self.majority_check.set(MajorityAckCheck { is_acknowledged: Box::new(is_acknowledged) });
    }

    /// Whether this node leads, and a majority has answered one of its last two heartbeats.
    pub(crate) fn has_recent_majority_ack(&self) -> bool {
        self.majority_check.get().is_some_and(|check| (check.is_acknowledged)())
    }

    pub(crate) fn pause_appends(&self, term: u64, until: Instant) {
        *self.append_pause.locked() = Some((term, until));
    }

    pub(crate) fn are_appends_paused(&self, term: u64) -> bool {
        let append_pause = *self.append_pause.locked();
        append_pause.is_some_and(|(paused_term, until)| paused_term == term && Instant::now() < until)
    }

    /// Records that the log has grown. `next_index` is the index after its last entry.
    pub(crate) fn record_log_growth(&self, next_index: u64) {
        self.state.send_modify(|state| state.next_index = next_index);
    }

    /// Releases the commit index at once, because a follower is waiting for it.
    pub(crate) fn release_commit_index(&self) {
        self.state.send_modify(|state| state.commit_releases += 1);
    }

    /// Paces `requests`. After a request with entries, the next request waits for new entries, for `release_commit_index` or for `COMMIT_DELAY_MAX`.
    pub(crate) fn pace_requests<S>(
        &self,
        requests: S,
    ) -> impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + use<S>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
    {
        let state = (requests, self.state.subscribe(), None::<PacerState>);
        Box::pin(stream::unfold(state, |(mut requests, mut state_changes, last_sent)| async move {
            if let Some(last_sent) = last_sent {
                let is_due = |now: &PacerState| {
                    now.next_index > last_sent.next_index || now.commit_releases != last_sent.commit_releases
                };
                // The next request is also due after a timeout, or if the log was dropped.
                let _ = timeout(COMMIT_DELAY_MAX, state_changes.wait_for(is_due)).await;
            }
            let request = requests.next().await?;
            let commit_releases = state_changes.borrow().commit_releases;
            let last_sent =
                request.entries.last().map(|last| PacerState { next_index: last.log_id.index + 1, commit_releases });
            Some((request, (requests, state_changes, last_sent)))
        }))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::consensus::adapter::types::{Entry, EntryPayload, LeaderId, LogId, Vote};
    use futures_util::FutureExt;

    fn request(entries: &[u64]) -> AppendEntriesRequest<TypeConfig> {
        let leader_id = LeaderId { term: 1, node_id: 1 };
        let entry = |index: &u64| Entry { log_id: LogId { leader_id, index: *index }, payload: EntryPayload::Blank };
        AppendEntriesRequest {
            vote: Vote { leader_id, committed: true },
            prev_log_id: None,
            entries: entries.iter().map(entry).collect(),
            leader_commit: None,
        }
    }

    #[tokio::test]
    async fn commit_index_waits_for_new_entries_a_reader_or_the_timeout() {
        let pacer = ReplicationPacer::default();
        pacer.record_log_growth(3);
        let requests = [request(&[1, 2]), request(&[]), request(&[3]), request(&[]), request(&[4])];
        let mut paced = pacer.pace_requests(stream::iter(requests));
        assert_eq!(paced.next().await.unwrap().entries.len(), 2);

        // No further entries arrive, so the delay runs out.
        let before = Instant::now();
        assert_eq!(paced.next().await.unwrap().entries.len(), 0);
        assert!(before.elapsed() >= COMMIT_DELAY_MAX);

        // The request that follows an empty request is not delayed.
        assert_eq!(paced.next().now_or_never().unwrap().unwrap().entries.len(), 1);
        pacer.record_log_growth(4);
        assert!(paced.next().now_or_never().is_none());
        pacer.release_commit_index();
        assert_eq!(paced.next().now_or_never().unwrap().unwrap().entries.len(), 0);

        assert_eq!(paced.next().now_or_never().unwrap().unwrap().entries.len(), 1);
        assert!(paced.next().now_or_never().is_none());
        pacer.record_log_growth(6);
        assert!(paced.next().now_or_never().unwrap().is_none());
    }
}
