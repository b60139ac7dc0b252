//! Rows of records.
//!
//! ```text
//! 50 record[16]                                  RecordRow
//! 51 record[16] | version u32                    RecordVersionRow
//! 52 patient[16] | authored[8] | record[16]      marker
//! ```

use crate::base::id::{ActorId, PatientId, RecordId, UnitId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View, ViewFault};
use crate::clinic::scan::row_readers;
use crate::model::row::{KeyRange, ViewResult, for_each_patient_key, prefix, prefix_of, row_keys, trailing_id};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};
use std::ops::RangeInclusive;

/// A record: structure only. The document is in the row of each version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordRow {
    #[n(0)]
    pub patient: PatientId,
    /// The unit that keeps the record.
    #[n(1)]
    pub unit: UnitId,
    /// Kind of document, e.g. `Observation`.
    #[n(2)]
    pub kind: String,
    /// When the document was written or observed, according to its author.
    #[n(3)]
    pub authored_at: ClusterTime,
    /// The current version, from 1.
    #[n(4)]
    pub version: u32,
    /// The version that took the record out of the chart. `None` while the record is in the chart, and always below level 5.
    #[n(5)]
    pub withdrawn_in: Option<u32>,
}

/// One immutable version of a record.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordVersionRow {
    #[n(0)]
    pub at: ClusterTime,
    #[n(1)]
    pub by: ActorId,
    /// Why the previous version was corrected; `None` for the first version.
    #[n(2)]
    pub reason: Option<Sealed>,
    /// The sender's bytes, encrypted with the patient's key.
    #[n(3)]
    pub content: Sealed,
    /// The value of [`RecordRow::withdrawn_in`] at this version.
    #[n(4)]
    pub withdrawn_in: Option<u32>,
    /// When a cut-off unit accepted this version. `at` is then the time of its delivery.
    #[n(5)]
    pub made_at: Option<ClusterTime>,
    /// The previous value of [`RecordRow::authored_at`], if this version changed it.
    #[n(6)]
    pub former_date: Option<ClusterTime>,
}

row_keys! {
    pub fn record_row_key(id: RecordId) = RECORD;
    pub fn record_version_key(id: RecordId, version: u32) = RECORD_VERSION;
    /// The key of the index row that orders a patient's records by time.
    pub fn record_by_patient_key(patient: PatientId, authored_at: ClusterTime, id: RecordId) = RECORD_BY_PATIENT;
}

row_readers! {
    pub fn record(id: RecordId) -> Option<RecordRow> = record_row_key;
    /// Returns one version of a record. Versions count from 1.
    pub fn record_version(id: RecordId, version: u32) -> Option<RecordVersionRow> = record_version_key;
}

/// The date that a record had at `version`, if a later version has changed it.
pub fn former_date(view: &dyn View, id: RecordId, version: u32) -> ViewResult<Option<ClusterTime>> {
    for later in version.saturating_add(1)..=record(view, id)?.map_or(0, |row| row.version) {
        if let Some(date) = record_version(view, id, later)?.and_then(|row| row.former_date) {
            return Ok(Some(date));
        }
    }
    Ok(None)
}

/// A cursor into a patient's records: the last record of a page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RecordCursor {
    pub authored_at: ClusterTime,
    pub record: RecordId,
}

/// Returns at most `limit` (and `PAGE_ROWS_MAX`) of a patient's records, sorted in `order` by the time they were authored.
/// Starts beyond `after`, and stays within `authored` if given.
pub fn records_of_patient(
    view: &dyn View,
    patient: PatientId,
    authored: Option<Interval>,
    order: Order,
    after: Option<RecordCursor>,
    limit: usize,
) -> ViewResult<Vec<(RecordId, RecordRow)>> {
    let nil = RecordId::default();
    let mut range = KeyRange::of_owner(prefix::RECORD_BY_PATIENT, patient);
    if let Some(Interval { start, end }) = authored {
        range.from = record_by_patient_key(patient, start, nil);
        range.to = record_by_patient_key(patient, end, nil);
    }
    if let Some(RecordCursor { authored_at, record }) = after {
        range = range.after_in_order(record_by_patient_key(patient, authored_at, record), order);
    }
    range.indexed_rows(view, order, limit, record)
}

/// Calls `visit` for every record of these patients. One pass costs far less than a search for each patient.
pub fn for_each_patient_record(
    view: &dyn View,
    patients: &RangeInclusive<PatientId>,
    visit: &mut dyn FnMut(PatientId, RecordCursor),
) -> ViewResult {
    for_each_patient_key(view, &[prefix::RECORD_BY_PATIENT.byte()], patients, |patient, mark| {
        let time = mark.split_last_chunk::<16>().and_then(|(start, _)| start.last_chunk());
        let authored_at = ClusterTime::from_key(*time.ok_or(ViewFault::Row { prefix: prefix_of(mark) })?);
        visit(patient, RecordCursor { authored_at, record: RecordId::from_bytes(trailing_id(mark)?) });
        Ok(())
    })
}
