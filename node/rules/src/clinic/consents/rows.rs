//! Rows of consents.
//!
//! ```text
//! 58 consent[16]                      ConsentRow
//! 59 consent[16] | version u32        ConsentVersionRow
//! 5a patient[16] | consent[16]        marker
//! 5b patient[16]                      ObjectionRow
//! 5c consent[16]                      marker: the undo of an import revoked it
//! ```

use crate::base::id::{ActorId, ConsentId, PatientId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::clinic::patients::rows::merged_registrations;
use crate::clinic::scan::{paged, row_readers};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, prefix, row_keys};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// A purpose that a consent covers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Purpose {
    /// Treatment itself.
    #[n(0)]
    Treatment,
    /// Clinical photographs and other images.
    #[n(1)]
    ClinicalImages,
    /// Sharing among the clinic's units.
    #[n(2)]
    Sharing,
    /// Research or teaching, pseudonymous.
    #[n(3)]
    Research,
    /// Messages that are not about an appointment.
    #[n(4)]
    Marketing,
    /// Showing the patient's photographs in public. Needs format level 6.
    #[n(5)]
    Publication,
    /// Processing personal data, as agreed in an LGPD consent form. Needs format level 7.
    #[n(6)]
    Privacy,
}

/// A consent's plaintext fields. The signed document is in the row of version 1.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ConsentRow {
    #[n(0)]
    pub patient: PatientId,
    /// The unit that obtained the consent.
    #[n(1)]
    pub unit: UnitId,
    #[n(2)]
    pub purposes: Vec<Purpose>,
    #[n(3)]
    pub valid_from: ClusterTime,
    /// Exclusive. `None` if the consent does not expire.
    #[n(4)]
    pub valid_until: Option<ClusterTime>,
    /// Once set, it never changes.
    #[n(5)]
    pub revoked_at: Option<ClusterTime>,
    /// The current version, from 1; a revocation is version 2.
    #[n(6)]
    pub version: u32,
}

/// One version of a consent: its grant or its revocation. The row is immutable.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ConsentVersionRow {
    #[n(0)]
    pub at: ClusterTime,
    /// The actor who recorded the grant or revocation.
    #[n(1)]
    pub by: ActorId,
    /// Whether this version is the revocation.
    #[n(2)]
    pub revokes: bool,
    /// The signed document, or the reason of the revocation, which may be empty.
    #[n(3)]
    pub content: Sealed,
}

row_keys! {
    pub fn consent_row_key(id: ConsentId) = CONSENT;
    pub fn consent_version_key(id: ConsentId, version: u32) = CONSENT_VERSION;
    /// Key of a consent's row in the index by patient.
    pub fn consent_by_patient_key(patient: PatientId, id: ConsentId) = CONSENT_BY_PATIENT;
    pub(crate) fn import_undo_marker_key(id: ConsentId) = CONSENT_UNDONE;
    pub(crate) fn objection_row_key(patient: PatientId) = OBJECTION;
}

row_readers! {
    pub fn consent(id: ConsentId) -> Option<ConsentRow> = consent_row_key;
    /// Returns one version of a consent, counted from 1.
    pub fn consent_version(id: ConsentId, version: u32) -> Option<ConsentVersionRow> = consent_version_key;
}

/// Consents of a patient in order of their id, revoked ones too, after `after`, up to `limit` (and [`PAGE_ROWS_MAX`]).
pub fn consents_of_patient(
    view: &dyn View,
    patient: PatientId,
    after: Option<ConsentId>,
    limit: usize,
) -> ViewResult<Vec<(ConsentId, ConsentRow)>> {
    let range = KeyRange::of_owner(prefix::CONSENT_BY_PATIENT, patient).after_id(after);
    range.indexed_rows(view, Order::Ascending, limit, consent)
}

/// Iterates over all consents of one registration, in order of their id.
pub(crate) fn all_consents(
    view: &dyn View,
    id: PatientId,
) -> impl Iterator<Item = ViewResult<(ConsentId, ConsentRow)>> {
    paged(PAGE_ROWS_MAX, move |after, limit| consents_of_patient(view, id, after, limit), |(consent, _)| *consent)
}

/// Whether the consent was revoked by the undo of an import rather than by the patient.
pub(crate) fn is_revoked_by_undo(view: &dyn View, id: ConsentId) -> ViewResult<bool> {
    Ok(view.get(&import_undo_marker_key(id))?.is_some())
}

/// Records that another system has a consent of the patient that is refused, withdrawn, limited or not understood.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ObjectionRow {
    #[n(0)]
    pub at: ClusterTime,
    #[n(1)]
    pub by: ActorId,
    #[n(2)]
    pub unit: UnitId,
}

/// Whether an objection is noted for any registration of this person.
pub fn has_objection(view: &dyn View, patient: PatientId) -> ViewResult<bool> {
    for id in merged_registrations(view, patient)? {
        if view.get(&objection_row_key(id))?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}
