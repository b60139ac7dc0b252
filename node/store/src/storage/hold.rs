//! Keeps entries in the log until the archive has them. Raft purges the log up to a snapshot as soon as it learns of
//! one, so the snapshot builder waits here first.

use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::timeout;

/// An archive that hangs for longer gets a gap: the log must not fill the disk.
const WAIT_MAX: Duration = Duration::from_secs(30 * 60);

/// How far the archive is. Without an archive nothing is held.
pub struct LogHold {
    archived: watch::Sender<u64>,
    wanted: Notify,
}

impl Default for LogHold {
    fn default() -> Self {
        Self { archived: watch::Sender::new(u64::MAX), wanted: Notify::new() }
    }
}

impl LogHold {
    /// Entries after `index` stay in the log.
    pub fn keep_after(&self, index: u64) {
        self.archived.send_replace(index);
    }

    /// All entries may go.
    pub fn release(&self) {
        self.keep_after(u64::MAX);
    }

    /// Waits until entries up to `index` may go.
    pub async fn wait_until_released(&self, index: u64) {
        let mut archived = self.archived.subscribe();
        if *archived.borrow() < index {
            self.wanted.notify_one();
            drop(timeout(WAIT_MAX, archived.wait_for(|archived| *archived >= index)).await);
        }
    }

    /// Ends when a snapshot waits for the archive.
    pub async fn wanted(&self) {
        self.wanted.notified().await;
    }
}
