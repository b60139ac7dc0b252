//! Deletes the rows of an erased registration. The patient's own row stays as a stub, and the audit trail stays.

use super::retention::ALL_TIME;
use crate::base::id::{KeyId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::clinic::agenda::rows as agenda;
use crate::clinic::agenda::rows::{AgendaFilter, AgendaOwner};
use crate::clinic::consents::rows as consents;
use crate::clinic::erasure_rows;
use crate::clinic::images::rows as files;
use crate::clinic::imports::ImportSubject;
use crate::clinic::patients::rows::PatientRow;
use crate::clinic::records::rows as records;
use crate::clinic::{images, imports, patients};
use crate::model::row::{Edit, ViewResult};
use crate::ops::keys::rows::{KeyOwner, data_key, data_key_row_key};
use std::collections::BTreeSet;

/// Makes the patient unreadable and unfindable at once, and adds the key to the erasure list.
pub(super) fn destroy_patient_key(edit: &mut Edit<'_>, id: PatientId, at: ClusterTime) -> ViewResult {
    let Some(row) = patients::rows::patient(edit, id)?.filter(|row| row.erased_at.is_none()) else { return Ok(()) };
    edit.write(patients::withdraw_patient(edit, at, id, PatientRow { erased_at: Some(at), ..row })?);
    edit.delete(erasure_rows::legal_hold_row_key(id));
    if let Some(key) = data_key(edit, KeyOwner::Patient(id))? {
        add_to_erasure_list(edit, key.key_id, at)?;
        edit.put(data_key_row_key(KeyOwner::Patient(id)), &key.erased());
    }
    Ok(())
}

/// Adds a key to the erasure list, unless it is there.
pub(super) fn add_to_erasure_list(edit: &mut Edit<'_>, key: KeyId, at: ClusterTime) -> ViewResult {
    if edit.get(&erasure_rows::erasure_list_row_key(key))?.is_none() {
        let mut head = erasure_rows::privacy_head(edit)?;
        head.list_length = head.list_length.saturating_add(1);
        edit.put(erasure_rows::privacy_head_row_key(), &head);
        edit.put(erasure_rows::erasure_list_row_key(key), &at);
    }
    Ok(())
}

/// Deletes at most `limit` of the patient's objects, and returns their number. A number below `limit` means that nothing is left.
/// Adds the names of the import sources that had brought the objects to `sources`.
pub(super) fn delete_patient_objects(
    edit: &mut Edit<'_>,
    patient: PatientId,
    limit: usize,
    sources: &mut BTreeSet<String>,
) -> ViewResult<usize> {
    let side_rows = imports::erase_held_items(edit, patient, limit, sources)?;
    let side_rows = side_rows + crate::clinic::identifiers::erase_tokens(edit, patient, limit - side_rows)?;
    let limit = limit - side_rows;
    let mut deleted = Vec::new();
    let owner = AgendaOwner::Patient(patient);
    for (id, row) in agenda::agenda_bookings(edit, owner, ALL_TIME, AgendaFilter::All, None, limit)? {
        edit.write(agenda::erase_booking(edit, id, &row)?);
        deleted.push(ImportSubject::Booking(id));
    }
    for (id, row) in records::records_of_patient(edit, patient, None, Order::Ascending, None, limit - deleted.len())? {
        (1..=row.version).for_each(|version| edit.delete(records::record_version_key(id, version)));
        edit.delete(records::record_by_patient_key(patient, row.authored_at, id));
        edit.delete(records::record_row_key(id));
        deleted.push(ImportSubject::Record(id));
    }
    for (id, row) in files::open_uploads_of_patient(edit, patient, limit - deleted.len())? {
        deleted.push(ImportSubject::File(row.image));
        edit.write(images::erase_upload(edit, id, row)?);
    }
    let mut stored = files::images_of_patient(edit, patient, None, Order::Ascending, None, limit - deleted.len())?;
    let documents_max = limit - deleted.len() - stored.len();
    stored.extend(files::documents_of_patient(edit, patient, Order::Ascending, None, documents_max)?);
    for (id, row) in stored {
        edit.write(images::erase_file(edit, id, &row)?);
        deleted.push(ImportSubject::File(id));
    }
    for (id, row) in consents::consents_of_patient(edit, patient, None, limit - deleted.len())? {
        (1..=row.version).for_each(|version| edit.delete(consents::consent_version_key(id, version)));
        edit.delete(consents::consent_by_patient_key(patient, id));
        edit.delete(consents::import_undo_marker_key(id));
        edit.delete(consents::consent_row_key(id));
        deleted.push(ImportSubject::Consent(id));
    }
    if deleted.len() < limit && patients::rows::patient_version(edit, patient, 1)?.is_some() {
        let versions = patients::rows::patient(edit, patient)?.map_or(0, |row| row.version);
        (1..=versions).for_each(|version| edit.delete(patients::rows::patient_version_key(patient, version)));
        unlink_erased_patient(edit, patient)?;
        edit.delete(consents::objection_row_key(patient));
        imports::erase_import_items(edit, ImportSubject::Merge(patient), sources)?;
        deleted.push(ImportSubject::Patient(patient));
    }
    deleted.iter().try_for_each(|subject| imports::erase_import_items(edit, *subject, sources))?;
    Ok(side_rows + deleted.len())
}

/// Unlinks an erased registration from the others. An erasure list names each registration separately, so after a restore an
/// erased one may be merged with some that stay.
fn unlink_erased_patient(edit: &mut Edit<'_>, erased: PatientId) -> ViewResult {
    let mut staying = Vec::new();
    for id in patients::rows::merged_registrations(edit, erased)? {
        staying.extend((!patients::rows::is_erased(edit, id)?).then_some(id));
    }
    staying.iter().for_each(|id| edit.put(patients::rows::merged_registrations_row_key(*id), &staying));
    edit.delete(patients::rows::merged_registrations_row_key(erased));
    for other in patients::distinct_registrations(edit, erased)? {
        let mut others = patients::distinct_registrations(edit, other)?;
        others.retain(|id| *id != erased);
        edit.put(patients::distinct_registrations_row_key(other), &others);
    }
    // Delete only a row that exists: below level 7, all versions of the binary must produce the same changes.
    if edit.get(&patients::distinct_registrations_row_key(erased))?.is_some() {
        edit.delete(patients::distinct_registrations_row_key(erased));
    }
    Ok(())
}
