//! Rows of patients: structure, demographics by version, search tokens.
//!
//! ```text
//! 30 patient[16]                      PatientRow
//! 31 patient[16] | version u32        PatientVersionRow
//! 32 token[32] | patient[16]          PatientTokenRow
//! 33 patient[16]                      all registrations of that person, the main one first
//! ```

use crate::base::id::{ActorId, PatientId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::scan::{PageResult, row_readers};
use crate::model::limits::NO_TOKEN;
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, page_by_id, prefix, read, row_keys};
use crate::model::values::{Sealed, Tag};
use minicbor::{Decode, Encode};

/// A patient: structure only. Demographics are in the row of each version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PatientRow {
    /// The unit that registered the patient.
    #[n(0)]
    pub unit: UnitId,
    /// The current version, from 1.
    #[n(1)]
    pub version: u32,
    #[n(2)]
    pub registered_at: ClusterTime,
    /// When an erasure, or the undo of an import, took the registration out of use; final.
    #[n(3)]
    pub withdrawn_at: Option<ClusterTime>,
    /// When the patient was erased. Only this row and the audit trail stay.
    #[n(4)]
    pub erased_at: Option<ClusterTime>,
}

/// One immutable version of a patient's demographics.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PatientVersionRow {
    #[n(0)]
    pub at: ClusterTime,
    #[n(1)]
    pub by: ActorId,
    /// Search tokens that this version held.
    #[n(2)]
    pub tokens: Vec<Tag>,
    /// Demographics, encrypted with the patient's key.
    #[n(3)]
    pub content: Sealed,
    /// The reason for the amendment, encrypted with the patient's key. `None` if none was given, and always below level 3.
    #[n(4)]
    pub reason: Option<Sealed>,
}

/// The index row by which a search token finds a patient.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PatientTokenRow {
    /// The token is the patient's first, which stands for the CPF. No other patient may have it as their first token.
    #[n(0)]
    pub unique: bool,
}

row_keys! {
    pub fn patient_row_key(id: PatientId) = PATIENT;
    pub fn patient_version_key(id: PatientId, version: u32) = PATIENT_VERSION;
    pub fn patient_token_row_key(token: &Tag, id: PatientId) = PATIENT_TOKEN;
    pub(crate) fn merged_registrations_row_key(id: PatientId) = SAME_PERSON;
}

row_readers! {
    pub fn patient(id: PatientId) -> Option<PatientRow> = patient_row_key;
    /// Returns one version of a patient's demographics. Versions count from 1.
    pub fn patient_version(id: PatientId, version: u32) -> Option<PatientVersionRow> = patient_version_key;
}

/// Whether an erasure, or the undo of an import, took this registration out of use.
pub fn is_withdrawn(view: &dyn View, id: PatientId) -> ViewResult<bool> {
    Ok(patient(view, id)?.is_some_and(|row| row.withdrawn_at.is_some()))
}

/// Whether this patient was erased.
pub fn is_erased(view: &dyn View, id: PatientId) -> ViewResult<bool> {
    Ok(patient(view, id)?.is_some_and(|row| row.erased_at.is_some()))
}

/// Returns the token of the CPF that a version has, if any.
pub(crate) fn cpf_token_at(view: &dyn View, id: PatientId, version: u32) -> ViewResult<Option<Tag>> {
    let first = patient_version(view, id, version)?.and_then(|row| row.tokens.first().copied());
    Ok(first.filter(|token| *token != NO_TOKEN))
}

/// Patients who are not withdrawn, in order of their id, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn patients(view: &dyn View, mut after: Option<PatientId>, limit: usize) -> PageResult<PatientId, PatientRow> {
    let limit = limit.min(PAGE_ROWS_MAX);
    let mut page = Vec::new();
    while page.len() < limit {
        let rows = KeyRange::of_kind(prefix::PATIENT).after_id(after).entries::<PatientId, PatientRow>(view, limit)?;
        after = rows.get(limit - 1).map(|(id, _)| *id);
        page.extend(rows.into_iter().filter(|(_, row)| row.withdrawn_at.is_none()));
        if after.is_none() {
            break;
        }
    }
    page.truncate(limit);
    Ok(page)
}

/// The ids of all registrations, withdrawn and erased ones too, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn all_patient_ids(view: &dyn View, after: Option<PatientId>, limit: usize) -> ViewResult<Vec<PatientId>> {
    let rows = page_by_id(view, prefix::PATIENT, after.map(|id| *id.as_bytes()), limit)?;
    Ok(rows.into_iter().map(|(id, ..)| PatientId::from_bytes(id)).collect())
}

/// Patients who hold a token now, in order of their id, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn patients_by_token(
    view: &dyn View,
    token: &Tag,
    after: Option<PatientId>,
    limit: usize,
) -> ViewResult<Vec<(PatientId, PatientTokenRow)>> {
    KeyRange::of_owner(prefix::PATIENT_TOKEN, token).after_id(after).entries(view, limit)
}

/// All registrations that were merged with this one, itself included, the main one first.
pub fn merged_registrations(view: &dyn View, id: PatientId) -> ViewResult<Vec<PatientId>> {
    Ok(read(view, &merged_registrations_row_key(id))?.unwrap_or_else(|| vec![id]))
}
