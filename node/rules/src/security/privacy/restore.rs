//! The changes that keep a restore from bringing back an erased patient. They are not commands, because no node runs yet.

use super::former_holders::record_later_key_holders;
use super::list::{resolve_list_entries, unhidden_targets};
use super::request::cancelled_or_reset_erasure;
use super::rows::{CancellationCause, ErasureReason, ErasureRow, PrivacyHead};
use super::sweep::{add_to_erasure_list, delete_patient_objects, destroy_patient_key};
use super::tokens::carry_over_erasure_tokens;
use crate::base::id::{KeyId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::erasure_rows;
use crate::clinic::imports;
use crate::clinic::imports::ImportSubject;
use crate::clinic::patients::rows as patients;
use crate::model::level;
use crate::model::level::LEVEL_5;
use crate::model::row::{Edit, KeyRange, PAGE_ROWS_MAX, ViewResult, decode, for_each_row, prefix, trailing_id};
use crate::ops::keys::rows::{KeyOwner, data_key_row_key};
use crate::ops::purge;
use std::collections::{BTreeMap, BTreeSet};

/// Erases the patients of a verified erasure list, and returns how many of their registrations were not yet erased.
///
/// # Errors
/// The rows cannot be read.
pub fn erase_listed_patients(view: &dyn View, list: &BTreeMap<KeyId, ClusterTime>) -> ViewResult<(Changes, u64)> {
    let mut edit = Edit::new(view);
    let mut erased = 0;
    for entry in resolve_list_entries(view, list)? {
        level::raise_restored_level(&mut edit, LEVEL_5, entry.at)?;
        add_to_erasure_list(&mut edit, entry.key, entry.at)?;
        let Some(patient) = entry.patient else { continue };
        erased += u64::from(!patients::is_erased(view, patient)?);
        destroy_patient_key(&mut edit, patient, entry.at)?;
        // The restored time may lie between the destruction of the key and the last sweep.
        while delete_patient_objects(&mut edit, patient, PAGE_ROWS_MAX, &mut BTreeSet::new())? == PAGE_ROWS_MAX {}
    }
    Ok((edit.into_changes(), erased))
}

/// Hides the patients of an erasure list that cannot be verified, and returns the number of hidden registrations.
///
/// # Errors
/// The rows cannot be read.
pub fn hide_listed_patients(
    view: &dyn View,
    list: &BTreeMap<KeyId, ClusterTime>,
    at: ClusterTime,
) -> ViewResult<(Changes, u64)> {
    let mut edit = Edit::new(view);
    let hidden = unhidden_targets(view, &resolve_list_entries(view, list)?)?;
    for patients in hidden.chunks(super::PATIENTS_MAX) {
        level::raise_restored_level(&mut edit, LEVEL_5, at)?;
        ErasureRow::new(&edit, ErasureReason::Doubted, patients.to_vec(), at)?.save(&mut edit)?;
    }
    Ok((edit.into_changes(), hidden.len() as u64))
}

/// Cancels the undecided erasures, because nobody knows what happened to their patients after the restored time.
///
/// # Errors
/// The rows cannot be read.
pub fn cancel_undecided_erasures(view: &dyn View, at: ClusterTime) -> ViewResult<Changes> {
    let mut edit = Edit::new(view);
    for row in erasure_rows::open_erasures(view)?.into_iter().filter(ErasureRow::is_undecided) {
        cancelled_or_reset_erasure(row, at, CancellationCause::Restore).save(&mut edit)?;
    }
    Ok(edit.into_changes())
}

/// Copies privacy state from the archive's `newest` rows into rows that are restored to an earlier time: later holds and
/// objections, the erasures with their reports, and the stubs that keep imports from bringing an erased patient back.
///
/// # Errors
/// The rows cannot be read.
pub fn carry_over_privacy_rows(restored: &dyn View, newest: &dyn View, at: ClusterTime) -> ViewResult<Changes> {
    let mut edit = Edit::new(restored);
    let is_used = newest.get(&erasure_rows::privacy_head_row_key())?.is_some()
        || !erasure_rows::legal_holds(newest, None, 1)?.is_empty();
    if is_used {
        level::raise_restored_level(&mut edit, LEVEL_5, at)?;
    } else if level::level(restored)? < LEVEL_5 {
        return Ok(Changes::new());
    }
    record_later_key_holders(&mut edit, newest, at)?;
    let of_kind = KeyRange::of_kind;
    let copy = |edit: &mut Edit<'_>, key: Vec<u8>| {
        edit.write(Changes::from_iter(newest.get(&key)?.map(|value| (key, Some(value)))));
        Ok(())
    };
    for prefix in [prefix::HOLD, prefix::OBJECTION] {
        for_each_row(newest, of_kind(prefix), &mut |key, _| {
            let is_there = patients::patient(restored, PatientId::from_bytes(trailing_id(key)?))?.is_some();
            if is_there { copy(&mut edit, key.to_vec()) } else { Ok(()) }
        })?;
    }
    for_each_row(newest, of_kind(prefix::ERASURE), &mut |key, value| {
        decode::<ErasureRow>(key, value)?.save(&mut edit)
    })?;
    for_each_row(newest, of_kind(prefix::PATIENT), &mut |key, value| {
        let id = PatientId::from_bytes(trailing_id(key)?);
        if decode::<patients::PatientRow>(key, value)?.erased_at.is_some() && restored.get(key)?.is_none() {
            let mark = imports::rows::import_mark_row_key(ImportSubject::Patient(id));
            let stub = [key.to_vec(), data_key_row_key(KeyOwner::Patient(id)), mark];
            stub.into_iter().try_for_each(|key| copy(&mut edit, key))?;
        }
        Ok(())
    })?;
    imports::copy_erased_label_links(&mut edit, newest)?;
    carry_over_erasure_tokens(&mut edit, newest, at)?;
    for prefix in [prefix::DESTROYED, prefix::FORGOTTEN_COPY] {
        for_each_row(newest, of_kind(prefix), &mut |key, _| copy(&mut edit, key.to_vec()))?;
    }
    if is_used {
        for_each_row(newest, of_kind(prefix::PURGED), &mut |key, _| copy(&mut edit, key.to_vec()))?;
        copy(&mut edit, purge::purge_row_key())?;
        let chart_years = erasure_rows::privacy_head(newest)?.chart_years;
        let head = PrivacyHead { chart_years, ..erasure_rows::privacy_head(&edit)? };
        edit.put(erasure_rows::privacy_head_row_key(), &head);
    }
    Ok(edit.into_changes())
}
