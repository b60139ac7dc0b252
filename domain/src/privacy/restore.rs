//! The changes that keep a restore from bringing back an erased patient. They are not commands, because no node runs yet.

use super::left_behind::note_later_holders;
use super::list::{holders, visible};
use super::request::reset_approvals;
use super::rows::{self, Basis, ErasureRow, Interruption, PrivacyHead, Stage};
use super::sweep::{destroy_key, list_key, sweep};
use super::tokens::carry_tokens;
use crate::id::{KeyId, PatientId};
use crate::imports::{self, Subject};
use crate::keys::rows::{KeyOwner, data_key_key};
use crate::level::{self, LEVEL_5};
use crate::patients::rows as patients;
use crate::purge;
use crate::row::{Edit, KeyRange, PAGE_ROWS_MAX, decode, each, key, last_id, prefix};
use crate::time::ClusterTime;
use crate::view::{Changes, View, ViewFault};
use std::collections::{BTreeMap, BTreeSet};

/// Erases the patients of a verified erasure list, and returns how many of their registrations were not yet erased.
///
/// # Errors
/// The rows cannot be read.
pub fn erase_listed(view: &dyn View, list: &BTreeMap<KeyId, ClusterTime>) -> Result<(Changes, u64), ViewFault> {
    let mut edit = Edit::new(view);
    let mut erased = 0;
    for line in holders(view, list)? {
        level::raise_restored(&mut edit, LEVEL_5, line.at)?;
        list_key(&mut edit, line.key, line.at)?;
        let Some(patient) = line.patient else { continue };
        erased += u64::from(!patients::is_erased(view, patient)?);
        destroy_key(&mut edit, patient, line.at)?;
        // The restored time may lie between the destruction of the key and the last sweep.
        while sweep(&mut edit, patient, PAGE_ROWS_MAX, &mut BTreeSet::new())? == PAGE_ROWS_MAX {}
    }
    Ok((edit.into_changes(), erased))
}

/// Hides the patients of an erasure list that cannot be verified, and returns the number of hidden registrations.
///
/// # Errors
/// The rows cannot be read.
pub fn hide(
    view: &dyn View,
    list: &BTreeMap<KeyId, ClusterTime>,
    at: ClusterTime,
) -> Result<(Changes, u64), ViewFault> {
    let mut edit = Edit::new(view);
    let hidden = visible(view, &holders(view, list)?)?;
    for patients in hidden.chunks(super::PATIENTS_MAX) {
        level::raise_restored(&mut edit, LEVEL_5, at)?;
        ErasureRow::new(&edit, Basis::Doubted, patients.to_vec(), at)?.save(&mut edit)?;
    }
    Ok((edit.into_changes(), hidden.len() as u64))
}

/// Cancels the undecided erasures, because nobody knows what happened to their patients after the restored time.
///
/// # Errors
/// The rows cannot be read.
pub fn cancel_undecided_erasures(view: &dyn View, at: ClusterTime) -> Result<Changes, ViewFault> {
    let mut edit = Edit::new(view);
    for row in rows::open_erasures(view)?.into_iter().filter(ErasureRow::is_undecided) {
        let row = match row.basis {
            Basis::Doubted => reset_approvals(row),
            _ => ErasureRow { stage: Stage::Cancelled(at, Interruption::Restore), ..row },
        };
        row.save(&mut edit)?;
    }
    Ok(edit.into_changes())
}

/// Copies privacy state from the archive's `newest` rows into rows that are restored to an earlier time: later holds, the
/// erasures with their reports, and the stubs that keep imports from bringing an erased patient back.
///
/// # Errors
/// The rows cannot be read.
pub fn carry_over(restored: &dyn View, newest: &dyn View, at: ClusterTime) -> Result<Changes, ViewFault> {
    let mut edit = Edit::new(restored);
    let is_used = newest.get(&rows::privacy_head_key())?.is_some() || !rows::holds(newest, None, 1)?.is_empty();
    if is_used {
        level::raise_restored(&mut edit, LEVEL_5, at)?;
    } else if level::level(restored)? < LEVEL_5 {
        return Ok(Changes::new());
    }
    note_later_holders(&mut edit, newest, at)?;
    let of_kind = |prefix| KeyRange::with_start(key(prefix, &[]));
    let copy = |edit: &mut Edit<'_>, key: Vec<u8>| {
        edit.write(Changes::from_iter(newest.get(&key)?.map(|value| (key, Some(value)))));
        Ok(())
    };
    each(newest, of_kind(prefix::HOLD), &mut |key, _| {
        let is_there = patients::patient(restored, PatientId::from_bytes(last_id(key)?))?.is_some();
        if is_there { copy(&mut edit, key.to_vec()) } else { Ok(()) }
    })?;
    each(newest, of_kind(prefix::ERASURE), &mut |key, value| decode::<ErasureRow>(key, value)?.save(&mut edit))?;
    each(newest, of_kind(prefix::PATIENT), &mut |key, value| {
        let id = PatientId::from_bytes(last_id(key)?);
        if decode::<patients::PatientRow>(key, value)?.erased_at.is_some() && restored.get(key)?.is_none() {
            let stub =
                [key.to_vec(), data_key_key(KeyOwner::Patient(id)), imports::rows::mark_key(Subject::Patient(id))];
            stub.into_iter().try_for_each(|key| copy(&mut edit, key))?;
        }
        Ok(())
    })?;
    imports::carry_notes(&mut edit, newest)?;
    carry_tokens(&mut edit, newest, at)?;
    for prefix in [prefix::DESTROYED, prefix::FORGOTTEN_COPY] {
        each(newest, of_kind(prefix), &mut |key, _| copy(&mut edit, key.to_vec()))?;
    }
    if is_used {
        each(newest, of_kind(prefix::PURGED), &mut |key, _| copy(&mut edit, key.to_vec()))?;
        copy(&mut edit, purge::wanted_key())?;
        let chart_years = rows::privacy_head(newest)?.chart_years;
        edit.put(rows::privacy_head_key(), &PrivacyHead { chart_years, ..rows::privacy_head(&edit)? });
    }
    Ok(edit.into_changes())
}
