//! Keeps the data protection officer's cases across a restore to an earlier time. This is not a command, because no node runs yet.

use super::alerts::{AlertRow, AlertScanProgress, alert_scan, alert_scan_row_key};
use super::cases::PrivacyCase;
use super::copies::CopyRequestRow;
use super::incidents::IncidentRow;
use crate::base::view::{Changes, View};
use crate::model::row::{KeyRange, ViewResult, for_each_row, key, prefix, put};

/// Copies the newest incidents, copy requests and alerts into rows that are restored to an earlier time, so that no deadline
/// vanishes and no number is used twice. Their texts stay readable, because a restore takes the newest keys.
///
/// A request stays even if the restored rows lack its patient, who is still owed an answer. A review of access is dropped,
/// because it vouches for people and duties that the restore may have changed.
///
/// # Errors
/// The rows cannot be read.
pub fn carry_over_privacy_cases(restored: &dyn View, newest: &dyn View) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    let cases = [CopyRequestRow::KIND, AlertRow::KIND, IncidentRow::KIND]
        .map(|kind| KeyRange::with_prefix(key(prefix::MATTER, &[&[kind]])));
    for range in cases.into_iter().chain([prefix::INCIDENT_ENTRY, prefix::ALERT_MARK].map(KeyRange::of_kind)) {
        for_each_row(newest, range, &mut |row_key, value| {
            changes.insert(row_key.to_vec(), Some(value.to_vec()));
            Ok(())
        })?;
    }
    // The scan's position refers to the audit trail, which ends at the restored time.
    let (scan, waiting) = (alert_scan(restored)?, alert_scan(newest)?.waiting);
    if scan.waiting != waiting {
        put(&mut changes, alert_scan_row_key(), &AlertScanProgress { waiting, ..scan });
    }
    Ok(changes)
}
