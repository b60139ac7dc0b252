//! Handles the reports that a computer's backup script sends about its run.
//!
//! Some installed scripts report only a failure, and name no snapshot. Each of their runs begins by reading the config, so
//! the failure belongs to the snapshot that has arrived since then, if there is one.

use super::{Repositories, RepositoryError, ResticAccess};
use plantao_node_rules::security::computers::{
    ComputerRow, FileKind, FileName, NoteInstallation, ReportBackupComplete, ReportBackupFailure,
    records_installations, snapshots,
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
pub(super) struct CurrentRuns(Mutex<BTreeMap<ComputerId, (FileName, Instant)>>);

impl CurrentRuns {
    pub(super) fn note_snapshot(&self, computer: ComputerId, snapshot: FileName) {
        self.all().insert(computer, (snapshot, Instant::now()));
    }

    pub(super) fn begin(&self, computer: ComputerId) {
        self.all().remove(&computer);
    }

    fn snapshot(&self, computer: ComputerId) -> Option<FileName> {
        self.all().get(&computer).filter(|(_, at)| at.elapsed() < REPORT_TIME_MAX).map(|(snapshot, _)| *snapshot)
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<ComputerId, (FileName, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Repositories {
    /// Records that the sender's script was installed, so that the backups of every other installation stop counting.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn report_installation(&self, access: &ResticAccess) -> Result<(), RepositoryError> {
        let computer = self.current_computer(access).await?;
        self.count_run(&computer)?;
        self.adopt_installation(&computer, access).await
    }

    async fn adopt_installation(&self, computer: &ComputerRow, access: &ResticAccess) -> Result<(), RepositoryError> {
        if access.installation.is_none() || !records_installations(self.requests().view())? {
            return Ok(());
        }
        let note = NoteInstallation { computer: computer.name.clone(), installation: access.installation };
        self.propose(computer, Command::NoteInstallation(note)).await
    }

    /// Authenticates the reporting computer. A second installation's report is recorded as a second writer, and refused.
    async fn reporting_computer(&self, access: &ResticAccess) -> Result<ComputerRow, RepositoryError> {
        let computer = self.current_computer(access).await?;
        self.count_run(&computer)?;
        if computer.installation.is_none() {
            self.adopt_installation(&computer, access).await?;
        } else if computer.installation != access.installation {
            let note = NoteInstallation { computer: computer.name.clone(), installation: None };
            self.propose(&computer, Command::NoteInstallation(note)).await?;
            return Err(RepositoryError::SecondWriter);
        }
        Ok(computer)
    }

    /// Records that the computer's script has failed.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn report_failure(&self, access: &ResticAccess) -> Result<(), RepositoryError> {
        let computer = self.reporting_computer(access).await?;
        let snapshot = self.runs.snapshot(computer.id).filter(|_| !access.reports);
        let report = ReportBackupFailure { computer: computer.name.clone(), snapshot };
        self.propose(&computer, Command::ReportBackupFailure(report)).await
    }

    /// Records that the snapshot whose id starts with these bytes is complete.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn report_complete(&self, access: &ResticAccess, start: &[u8]) -> Result<(), RepositoryError> {
        let computer = self.reporting_computer(access).await?;
        let all = snapshots(self.requests().view(), &computer, None)?;
        let found = all.iter().find(|one| one.id.starts_with(start)).ok_or(RepositoryError::NoSuchFile)?;
        let snapshot = FileName { kind: FileKind::Snapshot, sha256: found.id };
        let report = ReportBackupComplete { computer: computer.name.clone(), snapshot };
        self.propose(&computer, Command::ReportBackupComplete(report)).await
    }
}
