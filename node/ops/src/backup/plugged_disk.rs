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
pub struct PluggedDisk {
    last_report: Arc<Mutex<Option<(Instant, ShowDiskRequest)>>>,
}

impl PluggedDisk {
    pub(crate) fn store_report(&self, last_report: ShowDiskRequest) {
        *self.last_report.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), last_report));
    }

    fn last_report(&self) -> ShowDiskRequest {
        let last_report = *self.last_report.lock().unwrap_or_else(PoisonError::into_inner);
        last_report.filter(|(at, _)| at.elapsed() < SILENCE_MAX).map(|(_, last_report)| last_report).unwrap_or_default()
    }

    pub(crate) fn progress(&self) -> Option<BackupProgress> {
        self.last_report().progress
    }

    pub(crate) fn disk_state(&self) -> BackupDisk {
        match self.last_report().state() {
            DiskState::Unspecified => BackupDisk::Unspecified,
            DiskState::Done => BackupDisk::Done,
            DiskState::Unconfirmed => BackupDisk::Unconfirmed,
            DiskState::Failed => BackupDisk::Failed,
            DiskState::InUse => BackupDisk::InUse,
            DiskState::Copying => BackupDisk::Copying,
        }
    }
}
