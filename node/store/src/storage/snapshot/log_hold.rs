//! Keeps entries in the Raft log until the archive has them. Raft purges the log up to a snapshot as soon as it learns of that
//! snapshot, so the snapshot builder waits here first.

use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::timeout;

/// Longest wait for the archive. After that the archive gets a gap, because the log must not fill the disk.
const WAIT_MAX: Duration = Duration::from_secs(30 * 60);

/// Tracks the last archived log index. Without an archive, no entry is held back.
pub struct ArchiveLogHold {
    archived_index: watch::Sender<u64>,
    snapshot_waiting: Notify,
}

impl Default for ArchiveLogHold {
    fn default() -> Self {
        Self { archived_index: watch::Sender::new(u64::MAX), snapshot_waiting: Notify::new() }
    }
}

impl ArchiveLogHold {
    /// Keeps the entries after `index` in the log.
    pub fn keep_entries_after(&self, index: u64) {
        self.archived_index.send_replace(index);
    }

    /// Allows all entries to be purged.
    pub fn release_all_entries(&self) {
        self.keep_entries_after(u64::MAX);
    }

    /// Waits until the entries up to `index` may be purged, but at most `WAIT_MAX`.
    pub async fn wait_until_released(&self, index: u64) {
        let mut archived_index = self.archived_index.subscribe();
        if *archived_index.borrow() < index {
            self.snapshot_waiting.notify_one();
            drop(timeout(WAIT_MAX, archived_index.wait_for(|archived_index| *archived_index >= index)).await);
        }
    }

    /// Returns when the snapshot builder is waiting for the archive.
    pub async fn snapshot_waiting(&self) {
        self.snapshot_waiting.notified().await;
    }
}
