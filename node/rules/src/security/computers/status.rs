//! Computes the backup status of one computer from its rows.

use super::accounts::is_account_current;
use super::copies::{copy_progress, files_awaiting_copy};
use super::deletion::may_have_pruned_needed_data;
use super::rows::{self, ComputerRow, FileKind};
use super::snapshots::last_complete_snapshot;
use crate::base::time::ClusterTime;
use crate::base::view::{View, ViewFault};
use crate::clinic::images::ChunkHolders;
use crate::model::row::ViewResult;

/// How safe the newest complete backup of a computer is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ComputerBackupState {
    /// There is no complete snapshot, or none since the index was repaired.
    NoBackup,
    /// The newest snapshot, and every file before it, is at two sites.
    Protected,
    /// The newest snapshot still needs files that only one site has.
    OnlyInUnit,
    /// Files were lost or deleted, and restic's index may still reference them.
    NeedsRepair,
    /// The account is closed.
    Removed,
}

/// A computer's backup status, as shown to operators and managers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BackupStatus {
    pub state: ComputerBackupState,
    /// When the newest snapshot arrived, complete or not.
    pub last_backup: Option<ClusterTime>,
    /// When the newest protected snapshot arrived.
    pub last_protected: Option<ClusterTime>,
    /// The newest protected snapshot is older than 1.5 backup intervals. The extra half allows for making and copying the backup.
    pub is_late: bool,
    /// A key rotation has ended the account.
    pub is_expired: bool,
    /// The bytes that are not yet known to be at two sites.
    pub waiting_bytes: u64,
}

impl BackupStatus {
    /// # Errors
    /// The rows cannot be read.
    pub fn compute(view: &dyn View, holders: &ChunkHolders, row: &ComputerRow, now: ClusterTime) -> ViewResult<Self> {
        let copied = copy_progress(view, holders, row.id)?;
        let newest = |numbers| Ok::<_, ViewFault>(last_complete_snapshot(view, row, numbers)?.map(|one| one.stored_at));
        let is_damaged =
            row.damage.is_some() || row.missing_pack_count() > 0 || may_have_pruned_needed_data(view, row)?;
        let last_protected = if is_damaged { None } else { newest(row.repaired_from..copied.below)? };
        let state = if row.removed_at.is_some() {
            ComputerBackupState::Removed
        } else if is_damaged {
            ComputerBackupState::NeedsRepair
        } else if newest(row.repaired_from.max(copied.below)..u64::MAX)?.is_some() {
            ComputerBackupState::OnlyInUnit
        } else if last_protected.is_some() {
            ComputerBackupState::Protected
        } else {
            ComputerBackupState::NoBackup
        };
        let age_ms = u64::try_from(now.millis().saturating_sub(last_protected.unwrap_or(row.added_at).millis()));
        let is_watched = row.interval_ms > 0 && state != ComputerBackupState::Removed;
        let is_waiting = !files_awaiting_copy(view, holders, row.id, 1)?.is_empty();
        let waiting_bytes = row.arrived_bytes.saturating_sub(copied.arrived_bytes).min(row.used_bytes);
        Ok(Self {
            state,
            last_backup: rows::undeleted_file_times(view, row.id, FileKind::Snapshot, 0..u64::MAX, 1)?.pop(),
            last_protected,
            is_late: is_watched && age_ms.is_ok_and(|age_ms| age_ms > row.interval_ms + row.interval_ms / 2),
            is_expired: !is_account_current(view, &row.account)?,
            waiting_bytes: if is_waiting { waiting_bytes } else { 0 },
        })
    }
}
