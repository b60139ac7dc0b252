//! Deletes the rows of an erased registration. The patient's own row stays as a stub, and the audit trail stays.

use super::retention::EVER;
use super::rows;
use crate::agenda::rows::{self as agenda, AgendaFilter, AgendaOwner};
use crate::consents::rows as consents;
use crate::id::{KeyId, PatientId};
use crate::images::{self, rows as files};
use crate::imports::{self, Subject};
use crate::keys::rows::{KeyOwner, data_key, data_key_key};
use crate::patients::{self, rows::PatientRow};
use crate::records::rows as records;
use crate::row::Edit;
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use std::collections::BTreeSet;

/// Makes the patient unreadable and unfindable at once, and adds the key to the erasure list.
pub(super) fn destroy_key(edit: &mut Edit<'_>, id: PatientId, at: ClusterTime) -> Result<(), ViewFault> {
    let Some(row) = patients::rows::patient(edit, id)?.filter(|row| row.erased_at.is_none()) else { return Ok(()) };
    edit.write(patients::withdraw(edit, at, id, PatientRow { erased_at: Some(at), ..row })?);
    edit.delete(rows::hold_key(id));
    if let Some(key) = data_key(edit, KeyOwner::Patient(id))? {
        list_key(edit, key.key_id, at)?;
        edit.put(data_key_key(KeyOwner::Patient(id)), &key.erased());
    }
    Ok(())
}

/// Adds a key to the erasure list, unless it is there.
pub(super) fn list_key(edit: &mut Edit<'_>, key: KeyId, at: ClusterTime) -> Result<(), ViewFault> {
    if edit.get(&rows::erased_key_key(key))?.is_none() {
        let mut head = rows::privacy_head(edit)?;
        head.listed = head.listed.saturating_add(1);
        edit.put(rows::privacy_head_key(), &head);
        edit.put(rows::erased_key_key(key), &at);
    }
    Ok(())
}

/// Deletes at most `limit` of the patient's objects, and returns their number. A number below `limit` means that nothing is left.
/// Adds the names of the import sources that had brought the objects to `sources`.
pub(super) fn sweep(
    edit: &mut Edit<'_>,
    patient: PatientId,
    limit: usize,
    sources: &mut BTreeSet<String>,
) -> Result<usize, ViewFault> {
    let held = imports::erase_held(edit, patient, limit, sources)?;
    let held = held + crate::identifiers::erase(edit, patient, limit - held)?;
    let limit = limit - held;
    let mut gone = Vec::new();
    for (id, row) in agenda::agenda(edit, AgendaOwner::Patient(patient), EVER, AgendaFilter::All, None, limit)? {
        edit.write(agenda::erase(edit, id, &row)?);
        gone.push(Subject::Booking(id));
    }
    for (id, row) in records::records_of_patient(edit, patient, None, Order::Ascending, None, limit - gone.len())? {
        (1..=row.version).for_each(|version| edit.delete(records::record_version_key(id, version)));
        edit.delete(records::record_by_patient_key(patient, row.authored_at, id));
        edit.delete(records::record_key(id));
        gone.push(Subject::Record(id));
    }
    for (id, row) in files::open_uploads_of_patient(edit, patient, limit - gone.len())? {
        gone.push(Subject::File(row.image));
        edit.write(images::erase_upload(edit, id, row)?);
    }
    let mut stored = files::images_of_patient(edit, patient, None, Order::Ascending, None, limit - gone.len())?;
    stored.extend(files::documents_of_patient(
        edit,
        patient,
        Order::Ascending,
        None,
        limit - gone.len() - stored.len(),
    )?);
    for (id, row) in stored {
        edit.write(images::erase_file(edit, id, &row)?);
        gone.push(Subject::File(id));
    }
    for (id, row) in consents::consents_of_patient(edit, patient, None, limit - gone.len())? {
        (1..=row.version).for_each(|version| edit.delete(consents::consent_version_key(id, version)));
        edit.delete(consents::consent_by_patient_key(patient, id));
        edit.delete(consents::undone_key(id));
        edit.delete(consents::consent_key(id));
        gone.push(Subject::Consent(id));
    }
    if gone.len() < limit && patients::rows::patient_version(edit, patient, 1)?.is_some() {
        let versions = patients::rows::patient(edit, patient)?.map_or(0, |row| row.version);
        (1..=versions).for_each(|version| edit.delete(patients::rows::patient_version_key(patient, version)));
        separate(edit, patient)?;
        edit.delete(consents::objection_key(patient));
        imports::forget(edit, Subject::Merge(patient), sources)?;
        gone.push(Subject::Patient(patient));
    }
    gone.iter().try_for_each(|subject| imports::forget(edit, *subject, sources))?;
    Ok(held + gone.len())
}

/// Unlinks an erased registration from the others. An erasure list names each registration separately, so after a restore an
/// erased one may be merged with some that stay.
fn separate(edit: &mut Edit<'_>, erased: PatientId) -> Result<(), ViewFault> {
    let mut staying = Vec::new();
    for id in patients::rows::same_person(edit, erased)? {
        staying.extend((!patients::rows::is_erased(edit, id)?).then_some(id));
    }
    staying.iter().for_each(|id| edit.put(patients::rows::same_person_key(*id), &staying));
    edit.delete(patients::rows::same_person_key(erased));
    for other in patients::told_apart(edit, erased)? {
        let mut others = patients::told_apart(edit, other)?;
        others.retain(|id| *id != erased);
        edit.put(patients::apart_key(other), &others);
    }
    // Delete only a row that exists: below level 7, all versions of the binary must produce the same changes.
    if edit.get(&patients::apart_key(erased))?.is_some() {
        edit.delete(patients::apart_key(erased));
    }
    Ok(())
}
