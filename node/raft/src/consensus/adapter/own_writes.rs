//! Lets a follower apply its own write as soon as the leader has answered it.
//!
//! The leader sends its commit index only after the follower has acknowledged the entry. For a follower that is far from the
//! majority, that is one round trip after the answer, which already names the committed entry.

use std::sync::PoisonError;

use openraft::async_runtime::WatchReceiver;
use openraft::raft::AppendEntriesRequest;
use tokio::time::Instant;

use super::state_machine::Progress;
use super::types::{Applied, LogId, Vote};
use crate::consensus::handle::{Consensus, NotApplied};

impl Consensus {
    pub(in crate::consensus) fn note_own_write(&self, applied: &Applied) {
        let mut latest = self.0.own_write.lock().unwrap_or_else(PoisonError::into_inner);
        *latest = applied.committed.max(*latest);
    }

    /// As [`Self::wait_applied`], and sooner for the index of a write that went through this node.
    ///
    /// # Errors
    /// It has not applied that index when `deadline` comes, or it stopped.
    pub async fn wait_written(&self, index: u64, deadline: Instant) -> Result<Progress, NotApplied> {
        let latest = *self.0.own_write.lock().unwrap_or_else(PoisonError::into_inner);
        let hasten = async {
            if let Some(entry) = latest.filter(|entry| entry.index >= index) {
                self.commit_on_arrival(entry).await;
            }
            std::future::pending().await
        };
        tokio::select! {
            biased;
            reached = self.wait_applied(index, deadline) => reached,
            never = hasten => never,
        }
    }

    /// Gives Raft the heartbeat that the entry's leader is about to send. Raft refuses it if another leader has come since.
    async fn commit_on_arrival(&self, entry: LogId) -> Option<()> {
        let mut metrics = self.0.raft.data_metrics();
        while metrics.borrow_watched().last_log < Some(entry) {
            metrics.changed().await.ok()?;
        }
        // A log that ends with a later entry of the same leader holds this one too.
        let is_held = metrics.borrow_watched().last_log?.leader_id == entry.leader_id;
        let may_apply = self.is_verified() && self.0.recognition.takes_part().is_ok();
        if is_held && may_apply && entry.leader_id.node_id != self.node() {
            let vote = Vote { leader_id: entry.leader_id, committed: true };
            let mut heartbeat = AppendEntriesRequest {
                vote,
                prev_log_id: Some(entry),
                entries: Vec::new(),
                leader_commit: Some(entry),
            };
            if self.withhold_commit(&mut heartbeat).is_none() {
                self.0.raft.append_entries(heartbeat).await.ok()?.ok()?;
            }
        }
        Some(())
    }
}
