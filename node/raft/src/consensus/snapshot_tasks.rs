//! Schedules checkpoints and snapshots. A checkpoint syncs the applied state, independently of snapshots, so that a
//! node replays few entries after a power cut. A snapshot lets Raft purge the log. `state::checkpoint` and
//! `storage::snapshot` write them.
//!
//! Sixteen new rows count as one entry towards a checkpoint or a snapshot, or an import would fill the log without
//! causing one.

use super::adapter::raft_config::{SNAPSHOT_TIMEOUT, entries_between_snapshots};
use super::adapter::state_machine::AppliedProgress;
use crate::consensus::disk::space::DiskSpace;
use crate::consensus::handle::Consensus;
use plantao_node_base::work;
use plantao_node_store::storage::snapshot::{self, SnapshotStore};
use plantao_node_store::storage::state::StateStore;
use plantao_node_store::storage::state::throttled_scan::ThrottledScan;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tracing::{error, info, warn};

/// A checkpoint is due after this many entries. Replaying them after a restart takes about a second.
const CHECKPOINT_ENTRIES: u64 = 5_000;
/// A batch is one entry with many writes, so new rows count as entries too. One write adds fewer rows than this.
const ROWS_AS_ENTRY: u64 = 16;
/// Minimum pause between checkpoints, because syncing the state slows down the log on the same disk.
const CHECKPOINT_PAUSE: Duration = Duration::from_secs(1);
/// Longest pause between attempts to replace a damaged snapshot. The pause doubles after each attempt.
const REPLACE_PAUSE_MAX: Duration = Duration::from_secs(600);
/// Polling interval while a due snapshot waits for disk space, or is being written.
const SNAPSHOT_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Writes checkpoints until Raft stops or the store fails. A failed store also stops the applier, and with it the node.
pub async fn run_checkpoints(store: Arc<dyn StateStore>, mut progress: watch::Receiver<AppliedProgress>) {
    let mut rows = store.row_count();
    loop {
        let durable = store.last_checkpoint().map_or(0, |entry| entry.index);
        let is_due = |progress: &AppliedProgress| {
            work_as_entry_count(progress.index.saturating_sub(durable), rows, store.row_count()) >= CHECKPOINT_ENTRIES
        };
        if progress.wait_for(is_due).await.is_err() {
            return;
        }
        rows = store.row_count();
        let store = Arc::clone(&store);
        match plantao_node_base::work::blocking(move || store.checkpoint()).await {
            Ok(Ok(_)) => sleep(CHECKPOINT_PAUSE).await,
            Ok(Err(error)) => {
                error!(%error, "the state cannot be made durable");
                return;
            }
            // The runtime is shutting down.
            Err(_) => return,
        }
    }
}

/// Triggers a snapshot whenever the log has grown enough, until Raft stops. `entries` is the setting `raft.snapshot_entries`.
pub async fn run_snapshots(
    consensus: Consensus,
    store: Arc<dyn StateStore>,
    snapshots: Arc<SnapshotStore>,
    entries: u64,
) {
    tokio::select! {
        biased;
        () = request_snapshot_when_due(&consensus, &*store, &snapshots, entries) => {}
        never = replace_damaged_snapshot(&consensus, &store, &snapshots) => match never {},
    }
}

/// Rebuilds a damaged snapshot without openraft, because openraft never builds a second snapshot at one index. openraft asks for
/// the current file before each transfer, so it finds the new snapshot.
async fn replace_damaged_snapshot(
    consensus: &Consensus,
    store: &Arc<dyn StateStore>,
    snapshots: &Arc<SnapshotStore>,
) -> Infallible {
    let mut pause = CHECKPOINT_PAUSE;
    loop {
        sleep(pause).await;
        if !snapshots.is_damaged() || consensus.disk_space().local_space() > DiskSpace::Enough {
            pause = CHECKPOINT_PAUSE;
            continue;
        }
        warn!(code = "PLT-3104", "the snapshot cannot be read, so this node makes a new one from its rows");
        let store = Arc::clone(store);
        let snapshots = Arc::clone(snapshots);
        let rebuild = work::blocking(move || {
            let frozen = store.freeze().map_err(snapshot::Error::State)?;
            snapshots.build(&mut ThrottledScan::new(frozen, work::sleep_blocking))?;
            store.checkpoint().map_err(snapshot::Error::State)
        });
        match rebuild.await {
            Ok(Ok(_)) => info!("a new snapshot has replaced the damaged one"),
            Ok(Err(error)) => warn!(%error, "the damaged snapshot is not replaced yet"),
            Err(error) => warn!(%error, "the new snapshot was cut off"),
        }
        pause = (pause * 2).min(REPLACE_PAUSE_MAX);
    }
}

async fn request_snapshot_when_due(
    consensus: &Consensus,
    store: &dyn StateStore,
    snapshots: &SnapshotStore,
    entries: u64,
) {
    let mut progress = consensus.watch_applied_progress();
    let distance = || entries_between_snapshots(entries, store.row_count(), consensus.node());
    let mut last_requested = (0, 0);
    loop {
        // A snapshot received from a leader also counts as the last snapshot.
        let last_snapshot =
            snapshots.current().and_then(|snapshot| Some((snapshot.meta().applied?.index, snapshot.meta().rows)));
        let (last, rows) = last_snapshot.unwrap_or_default().max(last_requested);
        let due = distance();
        let is_due = |progress: &AppliedProgress| {
            work_as_entry_count(progress.index.saturating_sub(last), rows, store.row_count()) >= due
        };
        let Ok(index) = progress.wait_for(is_due).await.map(|progress| progress.index) else { return };
        // The distance grows with the rows, so the snapshot may no longer be due.
        if work_as_entry_count(index.saturating_sub(last), rows, store.row_count()) < distance() {
            continue;
        }
        // A snapshot needs about as much space as the rows, and must not fill the disk.
        if consensus.disk_space().local_space() > DiskSpace::Enough {
            sleep(SNAPSHOT_POLL_INTERVAL).await;
            continue;
        }
        if consensus.trigger_snapshot().await.is_err() {
            return;
        }
        last_requested = (index, store.row_count());
        // openraft keeps a number of entries behind a snapshot. If they are batches, that may be the whole log.
        let since = index.saturating_sub(last);
        if since < entries / 4 {
            let waiting = async {
                while consensus.status().snapshot_index < index {
                    sleep(SNAPSHOT_POLL_INTERVAL).await;
                }
            };
            if timeout(SNAPSHOT_TIMEOUT, waiting).await.is_ok()
                && consensus.advance_log_purge(index - since / 4).await.is_err()
            {
                return;
            }
        }
    }
}

/// Measures the work since the last checkpoint or snapshot, in entries. The state had `rows_then` rows at that time.
fn work_as_entry_count(entries: u64, rows_then: u64, rows_now: u64) -> u64 {
    entries.max(rows_now.saturating_sub(rows_then) / ROWS_AS_ENTRY)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_store::storage::testing::{ENGINES, TestStorage, batch};
    use plantao_node_types::{Changes, ClusterTime};

    #[test]
    fn checkpoint_distance_counts_a_batch_by_its_rows() {
        assert_eq!(
            [
                work_as_entry_count(100, 500, 1_700),
                work_as_entry_count(100, 500, 32_500),
                work_as_entry_count(100, 500, 0)
            ],
            [100, 2_000, 100]
        );
    }

    #[tokio::test]
    async fn checkpoint_is_written_only_after_enough_entries() {
        for engine in ENGINES {
            let root = tempfile::tempdir().unwrap();
            let (store, _) = TestStorage::new(root.path(), engine).open();
            let apply = |index: u64| {
                let changes = Changes::from([(vec![0x10], Some(index.to_be_bytes().to_vec()))]);
                store.apply(batch(index, changes)).unwrap();
                AppliedProgress { index, time: ClusterTime::default() }
            };
            let before = store.last_checkpoint();
            // The task checks the last progress before it notices the closed channel, so it has decided by the time it returns.
            let (tell, progress) = watch::channel(apply(CHECKPOINT_ENTRIES - 1));
            drop(tell);
            run_checkpoints(Arc::clone(&store), progress).await;
            assert_eq!(store.last_checkpoint(), before, "too few entries for one");
            let (tell, progress) = watch::channel(apply(CHECKPOINT_ENTRIES));
            let task = tokio::spawn(run_checkpoints(Arc::clone(&store), progress));
            let done = timeout(Duration::from_secs(30), async {
                while store.last_checkpoint().is_none_or(|entry| entry.index < CHECKPOINT_ENTRIES) {
                    sleep(Duration::from_millis(5)).await;
                }
            });
            done.await.unwrap();
            drop(tell);
            task.await.unwrap();
        }
    }
}
