//! The last report of this server's backup service about its disk. The unit's web app shows it.

use plantao_proto::admin::v1::{DiskState, ShowDiskRequest};
use plantao_proto::public::v1::{BackupDisk, BackupProgress};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The service reports every second. A report expires after this time, so that the web app does not keep showing "done".
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Clones share their state.
#[derive(Clone, Default)]
pub struct PluggedDisk(Arc<Mutex<Option<(Instant, ShowDiskRequest)>>>);

impl PluggedDisk {
    pub(crate) fn set(&self, said: ShowDiskRequest) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), said));
    }

    fn said(&self) -> ShowDiskRequest {
        let said = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        said.filter(|(at, _)| at.elapsed() < SILENCE_MAX).map(|(_, said)| said).unwrap_or_default()
    }

    pub(crate) fn progress(&self) -> Option<BackupProgress> {
        self.said().progress
    }

    pub(crate) fn get(&self) -> BackupDisk {
        match self.said().state() {
            DiskState::Unspecified => BackupDisk::Unspecified,
            DiskState::Done => BackupDisk::Done,
            DiskState::Unconfirmed => BackupDisk::Unconfirmed,
            DiskState::Failed => BackupDisk::Failed,
            DiskState::InUse => BackupDisk::InUse,
            DiskState::Copying => BackupDisk::Copying,
        }
    }
}
