//! Decides which restic snapshots are complete. restic writes a snapshot even if it skipped files, and dates it by the computer's
//! clock. So the rules rely on the order of arrival and on the backup script's reports.
//!
//! | who made the snapshot | it is complete |
//! |---|---|
//! | a script that reports | once the script has reported its id |
//! | a script that reports only failures, or restic alone | unless a failure is reported for its run |
//!
//! A script that reports sends its files to `/restic/NAME/reported/`, so a crash before its report leaves the snapshot
//! incomplete.

use super::accounts::{load_calling_computer, save_computer};
use super::rights::requires_right_on_computer;
use super::rows::{self, ComputerRow, FileKind, FileName, FileRow, SnapshotFlaw};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_5, LEVEL_6, level_reached_at};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};
use std::ops::Range;

/// Below [`LEVEL_6`] a failure report names no snapshot. It is attributed to a snapshot that arrived at most this long before.
const SAME_RUN_MS: i64 = 60_000;
/// Few snapshots are read per scan, because the newest is usually complete.
const SNAPSHOTS_PER_SCAN: usize = 4;

/// One backup.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ResticSnapshot {
    /// restic's snapshot id.
    pub id: [u8; 32],
    /// The snapshot's position in the order of arrival.
    pub number: u64,
    pub stored_at: ClusterTime,
    /// The module comment defines when a snapshot is complete.
    pub is_complete: bool,
}

impl ResticSnapshot {
    fn from_file(view: &dyn View, computer: &ComputerRow, id: [u8; 32], row: &FileRow) -> ViewResult<Self> {
        let is_soon_after = |failed_at: ClusterTime| {
            (0..SAME_RUN_MS).contains(&failed_at.millis().saturating_sub(row.stored_at.millis()))
        };
        let has_failed = computer.failed_at.is_some_and(is_soon_after)
            && level_reached_at(view, LEVEL_6)?.is_none_or(|since| row.stored_at < since)
            && rows::undeleted_file_times(view, computer.id, FileKind::Snapshot, row.number + 1..u64::MAX, 1)?
                .is_empty();
        Ok(Self { id, number: row.number, stored_at: row.stored_at, is_complete: row.flaw.is_none() && !has_failed })
    }
}

/// Lists the snapshots that restic sees, currently or at `as_of`, latest arrival first.
///
/// # Errors
/// The rows cannot be read.
pub fn snapshots(
    view: &dyn View,
    computer: &ComputerRow,
    as_of: Option<ClusterTime>,
) -> ViewResult<Vec<ResticSnapshot>> {
    let mut all = Vec::new();
    let mut after = None;
    while let page @ [.., (last, _)] =
        &rows::backup_files(view, computer.id, FileKind::Snapshot, after, PAGE_ROWS_MAX)?[..]
    {
        for (file, row) in page.iter().filter(|(_, row)| row.is_visible(as_of)) {
            all.push(ResticSnapshot::from_file(view, computer, file.sha256, row)?);
        }
        after = Some(last.sha256);
    }
    all.sort_by_key(|snapshot| std::cmp::Reverse(snapshot.number));
    Ok(all)
}

/// Finds the newest complete, undeleted snapshot within `numbers`, without reading the rows of older snapshots.
pub(super) fn last_complete_snapshot(
    view: &dyn View,
    computer: &ComputerRow,
    mut numbers: Range<u64>,
) -> ViewResult<Option<ResticSnapshot>> {
    while let page @ [.., oldest] =
        &rows::undeleted_file_arrivals(view, computer.id, FileKind::Snapshot, numbers.clone(), SNAPSHOTS_PER_SCAN)?[..]
    {
        for arrival in page {
            let Some(row) = rows::backup_file(view, computer.id, arrival.file)? else { continue };
            let snapshot = ResticSnapshot::from_file(view, computer, arrival.file.sha256, &row)?;
            if snapshot.is_complete {
                return Ok(Some(snapshot));
            }
        }
        numbers.end = oldest.number;
    }
    Ok(None)
}

/// A computer's backup script reports that a snapshot skipped no files.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReportBackupComplete {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    #[n(1)]
    pub snapshot: FileName,
}

impl Rule for ReportBackupComplete {
    requires_right_on_computer!(Action::Commit);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let computer = load_calling_computer(context, &self.computer)?;
        let mut edit = Edit::new(context.view);
        let row = rows::backup_file(context.view, computer.id, self.snapshot)?
            .ok_or(Rejection::Invalid { field: Field::Id })?;
        if row.flaw == Some(SnapshotFlaw::Unreported) {
            edit.put(rows::file_row_key(computer.id, self.snapshot), &FileRow { flaw: None, ..row });
            edit.put(rows::computer_row_key(&computer.name), &ComputerRow { failed_at: None, ..computer.clone() });
        }
        // No audit entry is needed, because storing the snapshot already made one.
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// A computer's backup script reports that its run failed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReportBackupFailure {
    /// The computer's name.
    #[n(0)]
    pub computer: String,
    /// The snapshot that the failed run has left.
    #[n(1)]
    pub snapshot: Option<FileName>,
}

impl Rule for ReportBackupFailure {
    requires_right_on_computer!(Action::Hold);

    fn required_level(&self) -> u32 {
        if self.snapshot.is_some() { LEVEL_6 } else { LEVEL_5 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        crate::model::limits::require(self.snapshot.is_none_or(|file| file.kind == FileKind::Snapshot), Field::Id)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_calling_computer(context, &self.computer)?;
        let failed = ComputerRow { failed_at: Some(context.now), ..row.clone() };
        let left = self.snapshot.map(|file| rows::backup_file(context.view, row.id, file)).transpose()?.flatten();
        let Some((file, left)) = self.snapshot.zip(left) else { return Ok(save_computer(&row, &failed)) };
        let mut edit = Edit::new(context.view);
        edit.put(rows::file_row_key(row.id, file), &FileRow { flaw: Some(SnapshotFlaw::Failed), ..left });
        edit.put(rows::computer_row_key(&row.name), &failed);
        Ok(Effects::changed(1, edit.into_changes()))
    }
}
