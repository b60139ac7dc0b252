//! What the backup service of this computer last said about its disk. The unit's page shows it.

use plantao_proto::admin::v1::DiskState;
use plantao_proto::public::v1::BackupDisk;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The service repeats itself each second. When it is silent, the page must not go on saying "done".
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Clones share their state.
#[derive(Clone, Default)]
pub struct PluggedDisk(Arc<Mutex<Option<(Instant, DiskState)>>>);

impl PluggedDisk {
    pub(crate) fn set(&self, state: DiskState) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), state));
    }

    pub(crate) fn get(&self) -> BackupDisk {
        let said = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match said.filter(|(at, _)| at.elapsed() < SILENCE_MAX).map(|(_, state)| state).unwrap_or_default() {
            DiskState::Unspecified => BackupDisk::Unspecified,
            DiskState::Done => BackupDisk::Done,
            DiskState::Unconfirmed => BackupDisk::Unconfirmed,
            DiskState::Failed => BackupDisk::Failed,
            DiskState::InUse => BackupDisk::InUse,
            DiskState::Copying => BackupDisk::Copying,
        }
    }
}
