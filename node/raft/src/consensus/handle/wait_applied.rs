//! Waits for an applied index, and lets a follower apply its own write as soon as the leader has responded to it.
//!
//! The leader sends its commit index only after the follower has acknowledged the entry. For a follower that is far from the
//! majority, that is one round trip after the response to the write, which already names the committed entry.

use openraft::async_runtime::WatchReceiver;
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, timeout_at};

use crate::consensus::adapter::state_machine::AppliedProgress;
use crate::consensus::adapter::types::{ApplyResponse, LogId, Vote};
use crate::consensus::handle::{ApplyTimeout, Consensus};
use crate::locked::Locked as _;

impl Consensus {
    pub(crate) fn record_own_commit(&self, applied: &ApplyResponse) {
        let mut latest = self.last_own_commit.locked();
        *latest = applied.committed.max(*latest);
    }

    /// Waits until this node has applied the log up to `index`.
    ///
    /// # Errors
    /// This node has not applied `index` by the `deadline`, or it has stopped.
    pub async fn wait_until_applied(&self, index: u64, deadline: Instant) -> Result<AppliedProgress, ApplyTimeout> {
        let latest = *self.last_own_commit.locked();
        let commit_early = async {
            if let Some(entry) = latest.filter(|entry| entry.index >= index) {
                self.commit_once_in_log(entry).await;
            }
            std::future::pending().await
        };
        let mut progress = self.watch_applied_progress();
        let applied =
            async { progress.wait_for(|progress| progress.index >= index).await.ok().map(|reached| *reached) };
        let reached = tokio::select! {
            biased;
            reached = timeout_at(deadline, applied) => reached.ok().flatten(),
            never = commit_early => never,
        };
        reached.ok_or_else(|| ApplyTimeout { applied: self.applied_progress().index, wanted: index })
    }

    /// Waits until `entry` is in the log, then passes openraft the heartbeat that the entry's leader is about to send. openraft
    /// refuses that heartbeat if there is a newer leader.
    async fn commit_once_in_log(&self, entry: LogId) -> Option<()> {
        let mut metrics = self.raft.data_metrics();
        while metrics.borrow_watched().last_log < Some(entry) {
            metrics.changed().await.ok()?;
        }
        // A log that ends with a later entry of the same leader holds this one too.
        let is_in_log = metrics.borrow_watched().last_log?.leader_id == entry.leader_id;
        let may_apply = self.are_rows_verified() && self.rollback_detector.check_not_suspended().is_ok();
        if is_in_log && may_apply && entry.leader_id.node_id != self.node() {
            let vote = Vote { leader_id: entry.leader_id, committed: true };
            let id = Some(entry);
            let mut heartbeat = AppendEntriesRequest { vote, prev_log_id: id, entries: vec![], leader_commit: id };
            if self.withhold_commit_index(&mut heartbeat).is_none() {
                self.raft.append_entries(heartbeat).await.ok()?.ok()?;
            }
        }
        Some(())
    }
}
