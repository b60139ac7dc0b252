//! Makes a leader step down if it still exchanges heartbeats but completes no write.
//!
//! ```text
//! its disk is full, hangs or refuses ──────────────────────┐
//! it has not applied what it inherited, and another has ───┼─► a voter has its whole log: transfer leadership
//! entries have waited 5 s, and none was applied ───────────┘   else: fall silent, so that the others elect
//! ```
//! Unlike `leader_tasks`, this reads no rows and writes no entry, because either may be what hangs.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::consensus::handle::Consensus;
use crate::consensus::handle::membership::TransferError;
use crate::consensus::status::RaftStatus;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long entries may wait while none is applied.
const STALLED_AFTER: Duration = Duration::from_secs(5);
/// How long a new leader may take to apply its predecessors' entries. It serves no request until it has applied them.
const BEHIND_AFTER: Duration = Duration::from_millis(1_500);
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// Tracks this leader's apply progress within one term.
#[derive(Clone, Copy, Debug)]
struct LeaderApplyProgress {
    term: u64,
    /// The last entry of the log when this leadership was first seen.
    inherited_index: u64,
    applied: u64,
    /// Since when entries have waited without progress, and the last log index at that time.
    waiting: Option<(Instant, u64)>,
}

impl LeaderApplyProgress {
    fn with_sample(previous: Option<Self>, term: u64, last: u64, applied: u64, now: Instant) -> Self {
        let previous = previous.filter(|previous| previous.term == term);
        let inherited_index = previous.map_or(last, |previous| previous.inherited_index);
        let has_progress = previous.is_none_or(|previous| applied > previous.applied && applied >= inherited_index);
        let waiting = previous.and_then(|previous| previous.waiting).filter(|_| !has_progress).unwrap_or((now, last));
        Self { term, inherited_index, applied, waiting: (applied < last).then_some(waiting) }
    }

    fn have_entries_waited(&self, time: Duration, now: Instant) -> bool {
        self.waiting.is_some_and(|(since, _)| now >= since + time)
    }
}

/// Watches for a stalled leadership for as long as the node runs. It is idle while the node does not lead.
pub async fn watch_for_stalled_leader(consensus: Consensus) {
    let mut previous = None;
    let mut not_before = Instant::now();
    loop {
        sleep(CHECK_INTERVAL).await;
        let status = consensus.status();
        let now = Instant::now();
        let applied = consensus.applied_progress().index;
        previous = status
            .is_leader()
            .then(|| LeaderApplyProgress::with_sample(previous, status.term, status.last_index, applied, now));
        let is_stalled = previous.is_some_and(|progress| progress.have_entries_waited(STALLED_AFTER, now));
        consensus.fitness.set_writes_stalled(is_stalled);
        // An operator who pauses failover turns elections off.
        if let Some(progress) = previous.filter(|_| now >= not_before && consensus.elections_enabled())
            && consensus.step_down_if_stalled(&status, &progress, now).await
        {
            not_before = Instant::now() + RETRY_AFTER;
        }
    }
}

impl Consensus {
    /// Transfers the leadership or falls silent, if this leader is stalled or its disk is faulty. Returns whether it tried.
    async fn step_down_if_stalled(&self, status: &RaftStatus, progress: &LeaderApplyProgress, now: Instant) -> bool {
        let disk = self.disk_fault(status.node);
        let is_stalled = progress.have_entries_waited(STALLED_AFTER, now);
        let is_behind = progress.applied < progress.inherited_index.min(status.committed_index)
            && progress.have_entries_waited(BEHIND_AFTER, now);
        if disk.is_none() && !is_stalled && !is_behind {
            return false;
        }
        let waited_for = progress.waiting.map_or(0, |(_, last)| last);
        // A voter that is stuck at the same entry would do no better.
        let would_progress = |id: &u64| {
            let has_applied_more = self.fitness.peer_report(*id).is_some_and(|peer| peer.applied > progress.applied);
            self.disk_fault(*id).is_none() && (disk.is_some() || has_applied_more)
        };
        let has_log = |id: &u64| status.member(*id).is_some_and(|member| member.matched >= Some(waited_for));
        let cause =
            disk.map_or("its entries make no progress".to_owned(), |disk| format!("its disk {}", disk.describe()));
        if let Some(to) = self.ranked_successors(status).filter(would_progress).find(has_log) {
            tracing::warn!(node = to, cause, "this leader hands over");
            // Peers see a disk fail and recover. For any other cause, this node must tell them that it is unfit to lead.
            if is_stalled && disk.is_none() {
                self.fitness.record_step_down();
            }
            match self.transfer_leader(to, now + self.timers().election_max() * 2).await {
                Ok(()) | Err(TransferError::NotLeader { .. } | TransferError::Stopped) => {}
                Err(error) => tracing::warn!(node = to, %error, "leadership stays here"),
            }
            return true;
        }
        let voters = || status.voters();
        let others =
            voters().filter(|voter| voter.id != status.node && self.responds_with_healthy_disk(status, voter)).count();
        let commits_nothing = is_stalled && status.committed_index < waited_for;
        if !commits_nothing || 2 * others <= voters().count() {
            return false;
        }
        tracing::warn!(cause, "this leader falls silent, so that the others elect one of themselves");
        self.fitness.record_step_down();
        // The silence must cover this leader's lease, a voter's election timeout, and the election itself.
        self.pacer.pause_appends(status.term, now + self.timers().election_max() * 4);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a leader is stalled after these samples of its last and its applied index, taken one second apart.
    fn is_stalled(samples: impl IntoIterator<Item = (u64, u64)>) -> bool {
        let mut now = Instant::now();
        let mut progress = None;
        for (last, applied) in samples {
            now += Duration::from_secs(1);
            progress = Some(LeaderApplyProgress::with_sample(progress, 7, last, applied, now));
        }
        progress.is_some_and(|progress| progress.have_entries_waited(STALLED_AFTER, now))
    }

    #[test]
    fn leader_counts_as_stalled_only_if_entries_wait_and_no_new_one_is_applied() {
        assert!(!is_stalled([(9, 9); 20]), "idle");
        assert!(!is_stalled((0..20).map(|second| (9 + 50 * second, 9 + second))), "overloaded");
        assert!(!is_stalled([(9, 9); 20].into_iter().chain([(10, 9); 5])));
        assert!(is_stalled([(9, 9); 20].into_iter().chain([(10, 9); 6])));
        assert!(is_stalled((0..6).map(|second| (5_000, second))), "it works off the entries of its predecessor");
    }
}
