//! The erasure list in a running cluster: signing it, and loading a list that is newer than a restored archive.

use super::erase::destroy_patient_keys;
use super::request::{cancelled_or_reset_erasure, erasure_effects};
use super::retention::retention_period;
use super::rows::{
    CancellationCause, ErasureProgress, ErasureReason, ErasureRow, ErasureTarget, ListSignature, PrivacyHead,
};
use super::sweep::add_to_erasure_list;
use crate::base::id::{KeyId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::audit::rows::audit_of_patient;
use crate::clinic::erasure_rows;
use crate::clinic::patients::rows::is_erased;
use crate::model::audit_entry::{Action, AuditEntry, Module, Object};
use crate::model::limits::{check_time_range, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, KeyRange, PAGE_ROWS_MAX, ViewResult, decode, for_each_row, trailing_id};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Role;
use crate::ops::keys::rows::{KeyOwner, PATIENT_KEYS, WrappedKey, data_key};
use crate::ops::members::rows::cluster;
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// One log entry loads at most this many entries of an erasure list.
pub const LIST_ENTRIES_MAX: usize = 100;

/// One entry of an erasure list.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ErasureListEntry {
    /// The key that was destroyed.
    #[n(0)]
    pub key: KeyId,
    /// When the key was destroyed.
    #[n(1)]
    pub at: ClusterTime,
    /// The patient who has that key in this cluster, if any.
    #[n(2)]
    pub patient: Option<PatientId>,
}

/// Finds the patient of each listed key. Reads every patient's key, unless the list is empty.
///
/// # Errors
/// The rows cannot be read.
pub fn resolve_list_entries(view: &dyn View, list: &BTreeMap<KeyId, ClusterTime>) -> ViewResult<Vec<ErasureListEntry>> {
    let mut patients = BTreeMap::new();
    if !list.is_empty() {
        for_each_row(view, KeyRange::with_prefix(PATIENT_KEYS.to_vec()), &mut |row, value| {
            let key = decode::<WrappedKey>(row, value)?.key_id;
            if list.contains_key(&key) {
                patients.insert(key, PatientId::from_bytes(trailing_id(row)?));
            }
            Ok(())
        })?;
    }
    let entry = |(&key, &at)| ErasureListEntry { key, at, patient: patients.get(&key).copied() };
    Ok(list.iter().map(entry).collect())
}

/// The patients of these list entries who are not erased yet.
pub(super) fn unerased_targets(view: &dyn View, entries: &[ErasureListEntry]) -> ViewResult<Vec<ErasureTarget>> {
    let mut targets = Vec::new();
    for (patient, key) in entries.iter().filter_map(|list_entry| Some((list_entry.patient?, list_entry.key))) {
        if data_key(view, KeyOwner::Patient(patient))?.is_some_and(|own| own.key_id == key)
            && let Some(period) = retention_period(view, patient)?
        {
            targets.push(ErasureTarget { patient, has_chart: period.has_chart, last_entry: period.last_entry });
        }
    }
    Ok(targets)
}

/// The patients of these list entries who are neither erased nor hidden by a doubted erasure.
pub(super) fn unhidden_targets(view: &dyn View, entries: &[ErasureListEntry]) -> ViewResult<Vec<ErasureTarget>> {
    let mut targets = Vec::new();
    for one in unerased_targets(view, entries)? {
        targets.extend((!erasure_rows::is_patient_hidden(view, one.patient)?).then_some(one));
    }
    Ok(targets)
}

/// Whether the cluster has written to this patient, or put them on hold, since it was restored. The two people who decided the
/// erasure knew nothing of that, so their decision does not cover it.
///
/// # Errors
/// The rows cannot be read.
pub fn is_changed_since_restore(view: &dyn View, list_entry: &ErasureListEntry) -> ViewResult<bool> {
    let recoveries = cluster(view)?.and_then(|row| row.recoveries).unwrap_or_default();
    let restored_at = recoveries.iter().map(|row| row.at).find(|at| *at >= list_entry.at);
    let (Some(patient), Some(restored_at)) = (list_entry.patient, restored_at) else { return Ok(false) };
    if is_erased(view, patient)? {
        return Ok(false);
    }
    if erasure_rows::legal_hold(view, patient)?.is_some_and(|hold| hold.at > restored_at) {
        return Ok(true);
    }
    let is_change = |entry: &AuditEntry| {
        let is_care = !matches!(entry.module, Module::Privacy | Module::People) && entry.actor.role != Role::Node;
        is_care && entry.at > restored_at && entry.action != Action::Read && entry.refusal == 0
    };
    let mut after = None;
    while let page @ [.., (last, _)] = &audit_of_patient(view, patient, after, PAGE_ROWS_MAX)?[..] {
        if page.iter().any(|(_, entry)| is_change(entry)) {
            return Ok(true);
        }
        after = Some(*last);
    }
    Ok(false)
}

/// The officer loads a part of an erasure list. Two people have already decided a list that the cluster signed, so its patients
/// are erased at once. The node sends the entries for which [`is_changed_since_restore`] holds as unverified. The outcome's version is
/// the number of the erasure that this command opens, or 0.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LoadErasureList {
    /// An empty list states that no newer erasure list exists.
    #[n(0)]
    pub entries: Vec<ErasureListEntry>,
    /// The node has verified the list with the cluster's current key.
    #[n(1)]
    pub is_verified: bool,
}

impl Rule for LoadErasureList {
    requires_right!(Module::Privacy, Action::Restore, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.entries.len() <= LIST_ENTRIES_MAX, Field::Patients)?;
        self.entries.iter().try_for_each(|list_entry| check_time_range(&[list_entry.at]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut edit = Edit::new(context.view);
        if self.entries.is_empty() {
            let list_checked_incarnation = cluster(context.view)?.map_or(0, |row| row.incarnation());
            let head = PrivacyHead { list_checked_incarnation, ..erasure_rows::privacy_head(context.view)? };
            edit.put(erasure_rows::privacy_head_row_key(), &head);
        }
        for list_entry in self.entries.iter().filter(|_| self.is_verified) {
            reject_if(is_changed_since_restore(context.view, list_entry)?, Rejection::WrongStage)?;
            add_to_erasure_list(&mut edit, list_entry.key, list_entry.at)?;
        }
        let find_targets = if self.is_verified { unerased_targets } else { unhidden_targets };
        let patients = find_targets(context.view, &self.entries)?;
        if patients.is_empty() {
            Ok(Effects::changed(0, edit.into_changes()))
        } else if self.is_verified {
            erase_verified_patients(context, edit, patients)
        } else {
            hide_unverified_patients(context, edit, patients)
        }
    }
}

/// Erases the patients of a verified list at once.
fn erase_verified_patients(context: &RuleContext<'_>, mut edit: Edit<'_>, patients: Vec<ErasureTarget>) -> RuleResult {
    // Cancel undecided erasures whose patients are all erased, so that nobody is asked to decide about them.
    for other in erasure_rows::open_erasures(context.view)?.into_iter().filter(ErasureRow::is_undecided) {
        let mut is_settled = true;
        for one in &other.patients {
            is_settled &=
                patients.iter().any(|listed| listed.patient == one.patient) || is_erased(context.view, one.patient)?;
        }
        if is_settled {
            let stage = ErasureProgress::Cancelled(context.now, CancellationCause::PatientChanged);
            ErasureRow { stage, ..other }.save(&mut edit)?;
        }
    }
    let row = ErasureRow::new(context.view, ErasureReason::Listed, patients, context.now)?;
    destroy_patient_keys(context, edit, ErasureRow { requested_by: Some(context.actor), ..row })
}

/// Opens a doubted erasure, which hides the patients of an unverified list until two people decide.
fn hide_unverified_patients(context: &RuleContext<'_>, mut edit: Edit<'_>, patients: Vec<ErasureTarget>) -> RuleResult {
    // A registration is in at most one undecided erasure, so stop the other one. Any step of that erasure would unhide
    // the patient.
    for one in &patients {
        let number = erasure_rows::undecided_erasure_of(&edit, one.patient)?;
        if let Some(other) = number.map(|number| erasure_rows::erasure(&edit, number)).transpose()?.flatten() {
            cancelled_or_reset_erasure(other, context.now, CancellationCause::Restore).save(&mut edit)?;
        }
    }
    let row = ErasureRow::new(context.view, ErasureReason::Doubted, patients, context.now)?;
    row.save(&mut edit)?;
    announce_in_edit(context, &mut edit, SensitiveKind::ErasureRequested)?;
    Ok(erasure_effects(&row, edit))
}

/// Stores a unit's signature of the current erasure list, and e-mails the list to the clinic.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignErasureList(#[n(0)] pub ListSignature);

impl Rule for SignErasureList {
    requires_right!(Module::Privacy, Action::Erase, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_time_range(&[self.0.until])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let head = erasure_rows::privacy_head(context.view)?;
        let mut edit = Edit::new(context.view);
        let covers = |one: &ListSignature| (one.list_length, one.cluster_key);
        if head.list_length == self.0.list_length && head.signature.as_ref().map(covers) != Some(covers(&self.0)) {
            edit.put(erasure_rows::privacy_head_row_key(), &PrivacyHead { signature: Some(self.0.clone()), ..head });
            announce_in_edit(context, &mut edit, SensitiveKind::ErasuresListed)?;
        }
        Ok(Effects::unaudited(edit.into_changes()))
    }
}
