//! Handles the reports that a computer's backup script sends about its run.
//!
//! Some installed scripts report only a failure, and name no snapshot. Each of their runs begins by reading the config, so
//! the failure belongs to the snapshot that has arrived since then, if there is one.

use super::{Repositories, RepositoryError, ResticAccess, Result};
use plantao_node_rules::security::computers::{
    ComputerRow, FileKind, FileName, NoteInstallation, ReportBackupComplete, ReportBackupFailure,
    can_record_installations, snapshots,
};
use plantao_node_rules::{Command, ComputerId};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Between its snapshot and its report, a script only deletes its dumps.
const REPORT_TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// For each computer, the snapshot of its current run.
#[derive(Default)]
pub(super) struct RunningResticBackups {
    runs: Mutex<BTreeMap<ComputerId, (FileName, Instant)>>,
}

impl RunningResticBackups {
    pub(super) fn set_snapshot(&self, computer: ComputerId, snapshot: FileName) {
        self.lock_runs().insert(computer, (snapshot, Instant::now()));
    }

    pub(super) fn begin_run(&self, computer: ComputerId) {
        self.lock_runs().remove(&computer);
    }

    fn current_snapshot(&self, computer: ComputerId) -> Option<FileName> {
        self.lock_runs().get(&computer).filter(|(_, at)| at.elapsed() < REPORT_TIME_MAX).map(|(snapshot, _)| *snapshot)
    }

    fn lock_runs(&self) -> MutexGuard<'_, BTreeMap<ComputerId, (FileName, Instant)>> {
        self.runs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Repositories {
    /// Records that the sender's script was installed, so that the backups of every other installation stop counting.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn report_installation(&self, access: &ResticAccess) -> Result {
        let computer = self.authenticate_writer(access).await?;
        self.check_backup_run_rate(&computer)?;
        self.record_script_installation(&computer, access).await
    }

    async fn record_script_installation(&self, computer: &ComputerRow, access: &ResticAccess) -> Result {
        if access.installation.is_none() || !can_record_installations(self.requests().view())? {
            return Ok(());
        }
        let note = NoteInstallation { computer: computer.name.clone(), installation: access.installation };
        self.propose_as_computer(computer, Command::NoteInstallation(note)).await
    }

    /// Authenticates the reporting computer. A second installation's report is recorded as a second writer, and refused.
    async fn authenticate_reporter(&self, access: &ResticAccess) -> Result<ComputerRow> {
        let computer = self.authenticate_writer(access).await?;
        self.check_backup_run_rate(&computer)?;
        if computer.installation.is_none() {
            self.record_script_installation(&computer, access).await?;
        } else if computer.installation != access.installation {
            let note = NoteInstallation { computer: computer.name.clone(), installation: None };
            self.propose_as_computer(&computer, Command::NoteInstallation(note)).await?;
            return Err(RepositoryError::SecondWriter);
        }
        Ok(computer)
    }

    /// Records that the computer's script has failed.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn report_failure(&self, access: &ResticAccess) -> Result {
        let computer = self.authenticate_reporter(access).await?;
        let snapshot = self.runs.current_snapshot(computer.id).filter(|_| !access.reports);
        let report = ReportBackupFailure { computer: computer.name.clone(), snapshot };
        self.propose_as_computer(&computer, Command::ReportBackupFailure(report)).await
    }

    /// Records that the snapshot whose id starts with these bytes is complete.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn report_complete_snapshot(&self, access: &ResticAccess, id_prefix: &[u8]) -> Result {
        let computer = self.authenticate_reporter(access).await?;
        let all = snapshots(self.requests().view(), &computer, None)?;
        let found = all.iter().find(|one| one.id.starts_with(id_prefix)).ok_or(RepositoryError::NoSuchFile)?;
        let snapshot = FileName { kind: FileKind::Snapshot, sha256: found.id };
        let report = ReportBackupComplete { computer: computer.name.clone(), snapshot };
        self.propose_as_computer(&computer, Command::ReportBackupComplete(report)).await
    }
}
