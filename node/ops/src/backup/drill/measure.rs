//! Compares the data that the sandbox restored with the live data, and computes RPO and RTO.

use super::DrillError;
use super::sandbox::RestoredSummary;
use plantao_node_clinic::scan::ItemCounts;
use plantao_node_rules::base::digest;
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::ops::backup::DrillMeasurement;
use plantao_node_rules::rows::AuditStart;
use plantao_node_rules::security::computers;
use plantao_node_rules::security::privacy::ErasureProgress;
use plantao_node_rules::{ClusterTime, View, ViewFault, codec, rows};
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;

/// The times that the node measured before it started the sandbox.
pub(super) struct DrillFetchTimes {
    /// The moment of the disaster.
    pub(super) started_at: ClusterTime,
    /// Time taken to obtain the archive files for the rows.
    pub(super) rows_ms: u64,
    /// Time taken to obtain the samples' chunks.
    pub(super) chunks_ms: u64,
}

/// Whether a measured RPO or RTO meets its goal.
pub(crate) const fn meets_goal(measured_ms: u64, goal_ms: u64) -> bool {
    measured_ms <= goal_ms
}

/// Compares the restored data with `live`, and returns each module's measures. Blocks, because it reads a row for every item.
pub(super) fn measure_restore_per_module(
    live: &dyn View,
    summary: &RestoredSummary,
    times: &DrillFetchTimes,
) -> Result<Vec<DrillMeasurement>, DrillError> {
    let (sequence, restored_digest) = summary.trail;
    let entry = rows::audit_from_sequence(live, sequence, 1)?.pop();
    if entry.is_none_or(|(_, entry)| digest::of_bytes(&codec::encode_row(&entry)) != restored_digest) {
        return Err(DrillError::Failed(Phrase("drill-trail-differs").into()));
    }
    if rows::awaits_image_restore(live)? && summary.counts.images > 0 && summary.images.count == 0 {
        return Err(DrillError::Failed(Phrase("drill-images-not-restored").into()));
    }
    // The counts are read first, so that every change they include is in the audit trail.
    let counts = ItemCounts::count_all(live)?;
    let missed = first_change_times_after(live, summary.last_index)?;
    // An erasure during the drill, or one whose rows are still being deleted, changes the counts without any loss of data.
    let is_erasing = rows::erasures(live, None, rows::PAGE_ROWS_MAX)?.iter().any(|row| match row.stage {
        ErasureProgress::Erased { at, purge } => purge.is_none() || at >= times.started_at,
        _ => false,
    });
    let is_sample = summary.sample_bytes < summary.image_bytes;
    let chunks_ms = u128::from(times.chunks_ms + summary.chunks_ms) * u128::from(summary.image_bytes);
    let chunks_ms =
        chunks_ms.checked_div(summary.sample_bytes.into()).map_or(0, |ms| u64::try_from(ms).unwrap_or(u64::MAX));
    let modules = [
        (Module::Agenda, summary.counts.bookings, counts.bookings, summary.bookings),
        (Module::Records, summary.counts.records, counts.records, summary.records),
        (Module::Images, summary.counts.images, counts.images, summary.images),
    ];
    let lost_ms = |at: &ClusterTime| u64::try_from(times.started_at.millis() - at.millis()).unwrap_or(0);
    let mut measurements = Vec::new();
    for (module, restored, live, served) in modules {
        let missed = missed.get(&module);
        if !is_erasing && (restored > live || restored < live && missed.is_none()) {
            return Err(DrillError::Failed(text!("drill-counts-differ", restored, live)));
        }
        measurements.push(DrillMeasurement {
            module,
            restored,
            live,
            compared: served.count,
            rpo_ms: missed.map_or(0, lost_ms),
            // A restored node starts once it has all chunks, so the agenda waits for them too.
            rto_ms: (times.rows_ms + served.after_ms).saturating_add(chunks_ms),
            is_estimated: is_sample,
        });
    }
    if let Some(live) = count_restic_files(live)? {
        let missed = missed.get(&Module::Backups).filter(|_| summary.backup_files < live);
        measurements.push(DrillMeasurement {
            module: Module::Backups,
            restored: summary.backup_files,
            live,
            compared: summary.backups.count,
            rpo_ms: missed.map_or(0, lost_ms),
            rto_ms: times.rows_ms + summary.backups.after_ms,
            is_estimated: true,
        });
    }
    Ok(measurements)
}

/// Returns how many files restic has ever stored, or `None` if the cluster backs up no computers.
///
/// # Errors
/// The rows cannot be read.
pub fn count_restic_files(view: &dyn View) -> Result<Option<u64>, ViewFault> {
    Ok(computers::rows::computers(view)?.iter().map(|row| row.next_number).reduce(u64::saturating_add))
}

/// Returns the time of each module's first change after log index `index`.
fn first_change_times_after(view: &dyn View, index: u64) -> Result<BTreeMap<Module, ClusterTime>, ViewFault> {
    let end = rows::audit_head(view)?.index + 1;
    let mut from = AuditStart::Index(index + 1);
    let mut first = BTreeMap::new();
    loop {
        let page = rows::audit_entries(view, from, end, rows::PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok(first) };
        from = AuditStart::After(*last);
        for (_, entry) in page {
            let (module, is_change) = match entry.module {
                // A drill measures documents with the images, whose storage they share.
                Module::Images | Module::Documents | Module::UnitDocuments => {
                    (Module::Images, entry.action == Action::Commit)
                }
                Module::Backups => (Module::Backups, entry.action == Action::Commit),
                module => (module, entry.action != Action::Read),
            };
            if is_change && entry.refusal == 0 {
                first.entry(module).or_insert(entry.at);
            }
        }
    }
}
