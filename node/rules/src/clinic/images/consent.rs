//! Decides which consent an image needs in order to be stored and read.
//!
//! | the image | is stored if | closes, unless a valid consent covers clinical images, if |
//! |---|---|---|
//! | names a consent | that consent covers clinical images now | that consent is revoked |
//! | names none | an import brings it, and the patient has no objection and no revoked consent | an objection is noted, or a consent to clinical images is revoked |
//!
//! Every check spans all registrations of the person.
//!
//! An *objection* is a consent in an import's source that is refused, limited or not understood. A consent that the undo of an
//! import revoked blocks no imported image, because the patient did not revoke it.

use super::category::FileCategory;
use super::rows::ImageRow;
use crate::base::id::{ConsentId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::consents::covers_purpose_now;
use crate::clinic::consents::rows::{ConsentRow, Purpose, all_consents, consent, has_objection, is_revoked_by_undo};
use crate::clinic::patients::rows::merged_registrations;
use crate::model::limits::reject_if;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::RuleError;

/// Rejects another patient's consent. For an image, also rejects what the table in the module comment does not allow.
pub(super) fn check_consent(
    view: &dyn View,
    at: ClusterTime,
    category: FileCategory,
    patient: Option<PatientId>,
    consent_id: Option<ConsentId>,
) -> Result<(), RuleError> {
    let Some(patient) = patient else { return Ok(()) };
    let Some(id) = consent_id else {
        let is_refused = category == FileCategory::Images && import_needs_consent(view, patient)?;
        return if is_refused { Err(Rejection::NoImageConsent.into()) } else { Ok(()) };
    };
    let row = consent(view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Consent })?;
    reject_if(!merged_registrations(view, patient)?.contains(&row.patient), Rejection::NoImageConsent)?;
    if category != FileCategory::Images {
        // A consent form proves what was signed, even after the consent has ended.
        return Ok(());
    }
    reject_if(row.revoked_at.is_some(), Rejection::Revoked)?;
    Ok(reject_if(!covers_purpose_now(view, &row, Purpose::ClinicalImages, at)?, Rejection::NoImageConsent)?)
}

/// Whether even an import needs a consent for this patient's images. Any revocation counts, because another system may have
/// recorded the wrong purpose for a consent.
pub fn import_needs_consent(view: &dyn View, patient: PatientId) -> ViewResult<bool> {
    Ok(has_objection(view, patient)? || has_revoked_consent(view, patient, &|row| row.revoked_at.is_some())?)
}

/// Returns the rejection if the file is withdrawn, or if a revocation or objection blocks reading it at `at`. An expired consent
/// blocks only new images: images taken under it remain part of the chart.
pub fn file_read_rejection(view: &dyn View, image: &ImageRow, at: ClusterTime) -> ViewResult<Option<Rejection>> {
    if image.withdrawal.is_some() {
        return Ok(Some(Rejection::FileWithdrawn));
    }
    let (FileCategory::Images, Some(patient)) = (image.category(), image.patient) else { return Ok(None) };
    let is_revoked = |row: &ConsentRow| row.revoked_at.is_some_and(|revoked| revoked <= at);
    let is_blocked = match image.consent {
        Some(linked) => consent(view, linked)?.is_none_or(|row| is_revoked(&row)),
        None => {
            let is_about_images = |row: &ConsentRow| is_revoked(row) && row.purposes.contains(&Purpose::ClinicalImages);
            has_objection(view, patient)? || has_revoked_consent(view, patient, &is_about_images)?
        }
    };
    let covers_images = |_, row: &ConsentRow| covers_purpose_now(view, row, Purpose::ClinicalImages, at);
    Ok((is_blocked && !any_consent_matches(view, patient, &covers_images)?).then_some(Rejection::Revoked))
}

/// A revocation by the undo of an import is not the patient's, and does not count.
fn has_revoked_consent(view: &dyn View, patient: PatientId, test: &dyn Fn(&ConsentRow) -> bool) -> ViewResult<bool> {
    any_consent_matches(view, patient, &|id, row| Ok(test(row) && !is_revoked_by_undo(view, id)?))
}

type ConsentPredicate<'a> = &'a dyn Fn(ConsentId, &ConsentRow) -> ViewResult<bool>;

fn any_consent_matches(view: &dyn View, patient: PatientId, test: ConsentPredicate<'_>) -> ViewResult<bool> {
    for entry in merged_registrations(view, patient)?.into_iter().flat_map(|id| all_consents(view, id)) {
        let (id, row) = entry?;
        if test(id, &row)? {
            return Ok(true);
        }
    }
    Ok(false)
}
