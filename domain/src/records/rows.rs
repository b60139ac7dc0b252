//! Rows of records.
//!
//! ```text
//! 50 record[16]                                  RecordRow
//! 51 record[16] | version u32                    RecordVersionRow
//! 52 patient[16] | authored[8] | record[16]      mark
//! ```

use crate::id::{ActorId, PatientId, RecordId, UnitId};
use crate::row::{KeyRange, PAGE_ROWS_MAX, each_of_patients, key, last_id, prefix, prefix_of, read};
use crate::terms::Sealed;
use crate::time::{ClusterTime, Interval};
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};
use std::ops::RangeInclusive;

/// A record: structure only. The document is in the row of each version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordRow {
    /// About whom.
    #[n(0)]
    pub patient: PatientId,
    /// Who keeps it.
    #[n(1)]
    pub unit: UnitId,
    /// Kind of document, e.g. `Observation`.
    #[n(2)]
    pub kind: String,
    /// When it was written or observed, as its author says.
    #[n(3)]
    pub authored_at: ClusterTime,
    /// The current version, from 1.
    #[n(4)]
    pub version: u32,
    /// The version that took it out of the chart; `None` while it counts, and always below level 5.
    #[n(5)]
    pub withdrawn_in: Option<u32>,
}

/// One version of a record; never written again.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecordVersionRow {
    /// When it was written.
    #[n(0)]
    pub at: ClusterTime,
    /// Its author.
    #[n(1)]
    pub by: ActorId,
    /// Why the version before was corrected; `None` for the first.
    #[n(2)]
    pub reason: Option<Sealed>,
    /// The sender's bytes, sealed under the patient's key.
    #[n(3)]
    pub content: Sealed,
    /// What [`RecordRow::withdrawn_in`] was at this version.
    #[n(4)]
    pub withdrawn_in: Option<u32>,
    /// When a unit that was cut off took it; `at` is the time of its delivery.
    #[n(5)]
    pub made_at: Option<ClusterTime>,
    /// What [`RecordRow::authored_at`] was before, if this version has changed it.
    #[n(6)]
    pub former_date: Option<ClusterTime>,
}

/// Key of a record's row.
pub fn record_key(id: RecordId) -> Vec<u8> {
    key(prefix::RECORD, &[id.as_bytes()])
}

/// A record.
pub fn record(view: &dyn View, id: RecordId) -> Result<Option<RecordRow>, ViewFault> {
    read(view, &record_key(id))
}

/// Key of one version of a record.
pub fn record_version_key(id: RecordId, version: u32) -> Vec<u8> {
    key(prefix::RECORD_VERSION, &[id.as_bytes(), &version.to_be_bytes()])
}

/// One version of a record, from 1.
pub fn record_version(view: &dyn View, id: RecordId, version: u32) -> Result<Option<RecordVersionRow>, ViewFault> {
    read(view, &record_version_key(id, version))
}

/// The date that a record had at `version`, if a later version has changed it.
pub fn former_date(view: &dyn View, id: RecordId, version: u32) -> Result<Option<ClusterTime>, ViewFault> {
    for later in version.saturating_add(1)..=record(view, id)?.map_or(0, |row| row.version) {
        if let Some(date) = record_version(view, id, later)?.and_then(|row| row.former_date) {
            return Ok(Some(date));
        }
    }
    Ok(None)
}

/// Key of the mark by which a patient's records are found in order of time.
pub fn record_by_patient_key(patient: PatientId, authored_at: ClusterTime, id: RecordId) -> Vec<u8> {
    key(prefix::RECORD_BY_PATIENT, &[patient.as_bytes(), &authored_at.to_key(), id.as_bytes()])
}

/// A place in a patient's records: the last one of a page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RecordCursor {
    /// When that record was authored.
    pub authored_at: ClusterTime,
    /// That record.
    pub record: RecordId,
}

/// Records of a patient by the time they were authored, oldest first or newest first, within `authored` if given,
/// beyond `after` in that order, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn records_of_patient(
    view: &dyn View,
    patient: PatientId,
    authored: Option<Interval>,
    order: Order,
    after: Option<RecordCursor>,
    limit: usize,
) -> Result<Vec<(RecordId, RecordRow)>, ViewFault> {
    let nil = RecordId::default();
    let mut range = KeyRange::with_start(key(prefix::RECORD_BY_PATIENT, &[patient.as_bytes()]));
    if let Some(Interval { start, end }) = authored {
        range.from = record_by_patient_key(patient, start, nil);
        range.to = record_by_patient_key(patient, end, nil);
    }
    if let Some(RecordCursor { authored_at, record }) = after {
        let place = record_by_patient_key(patient, authored_at, record);
        range = range.beyond(place, order);
    }
    let found = view.range(&range.from, &range.to, order, limit.min(PAGE_ROWS_MAX))?;
    let with_row = |mark: &[u8]| {
        let id = RecordId::from_bytes(last_id(mark)?);
        Ok((id, record(view, id)?.ok_or(ViewFault::Row { prefix: prefix_of(mark) })?))
    };
    found.iter().map(|(mark, _)| with_row(mark)).collect()
}

/// Calls `visit` for every record of these patients. One pass costs far less than a search for each patient.
pub fn each_record_of(
    view: &dyn View,
    patients: &RangeInclusive<PatientId>,
    visit: &mut dyn FnMut(PatientId, RecordCursor),
) -> Result<(), ViewFault> {
    each_of_patients(view, &[prefix::RECORD_BY_PATIENT.byte()], patients, |patient, mark| {
        let time = mark.split_last_chunk::<16>().and_then(|(start, _)| start.last_chunk());
        let authored_at = ClusterTime::from_key(*time.ok_or(ViewFault::Row { prefix: prefix_of(mark) })?);
        visit(patient, RecordCursor { authored_at, record: RecordId::from_bytes(last_id(mark)?) });
        Ok(())
    })
}
