//! The erasure list in a running cluster: signing it, and loading a list that is newer than a restored archive.

use super::erase::erase;
use super::request::{into_effects, stopped};
use super::retention::retention;
use super::rows::{self, Basis, ErasureRow, ErasureTarget, Interruption, ListSignature, PrivacyHead, Stage};
use super::sweep::list_key;
use crate::audit::rows::audit_of_patient;
use crate::bounds::{check_times, require};
use crate::id::{KeyId, PatientId};
use crate::keys::rows::{KeyOwner, PATIENT_KEYS, WrappedKey, data_key};
use crate::level::LEVEL_5;
use crate::members::rows::cluster;
use crate::notices::{Sensitive, announce_in};
use crate::outcome::{Field, Rejection};
use crate::patients::rows::is_erased;
use crate::row::{Edit, KeyRange, PAGE_ROWS_MAX, decode, each, last_id};
use crate::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::terms::Role;
use crate::time::ClusterTime;
use crate::trail::{Action, AuditEntry, Module, Object};
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// One log entry loads at most this many entries of an erasure list.
pub const LISTED_MAX: usize = 100;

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
pub fn holders(view: &dyn View, list: &BTreeMap<KeyId, ClusterTime>) -> Result<Vec<ErasureListEntry>, ViewFault> {
    let mut patients = BTreeMap::new();
    if !list.is_empty() {
        each(view, KeyRange::with_start(PATIENT_KEYS.to_vec()), &mut |row, value| {
            let key = decode::<WrappedKey>(row, value)?.key_id;
            if list.contains_key(&key) {
                patients.insert(key, PatientId::from_bytes(last_id(row)?));
            }
            Ok(())
        })?;
    }
    Ok(list
        .iter()
        .map(|(key, at)| ErasureListEntry { key: *key, at: *at, patient: patients.get(key).copied() })
        .collect())
}

/// The patients of these list entries who are not erased yet.
pub(super) fn not_yet_erased(view: &dyn View, lines: &[ErasureListEntry]) -> Result<Vec<ErasureTarget>, ViewFault> {
    let mut chosen = Vec::new();
    for (patient, key) in lines.iter().filter_map(|line| Some((line.patient?, line.key))) {
        if data_key(view, KeyOwner::Patient(patient))?.is_some_and(|own| own.key_id == key)
            && let Some(term) = retention(view, patient)?
        {
            chosen.push(ErasureTarget { patient, has_chart: term.has_chart, last_entry: term.last_entry });
        }
    }
    Ok(chosen)
}

/// The patients of these list entries who are neither erased nor hidden by a doubted erasure.
pub(super) fn visible(view: &dyn View, lines: &[ErasureListEntry]) -> Result<Vec<ErasureTarget>, ViewFault> {
    let mut chosen = Vec::new();
    for one in not_yet_erased(view, lines)? {
        chosen.extend((!rows::is_hidden(view, one.patient)?).then_some(one));
    }
    Ok(chosen)
}

/// Whether the cluster has written to this patient, or put them on hold, since it was restored. The two people who decided the
/// erasure knew nothing of that, so their decision does not cover it.
///
/// # Errors
/// The rows cannot be read.
pub fn is_changed_since(view: &dyn View, line: &ErasureListEntry) -> Result<bool, ViewFault> {
    let recoveries = cluster(view)?.and_then(|row| row.recoveries).unwrap_or_default();
    let came_back = recoveries.iter().map(|row| row.at).find(|at| *at >= line.at);
    let (Some(patient), Some(came_back)) = (line.patient, came_back) else { return Ok(false) };
    if is_erased(view, patient)? {
        return Ok(false);
    }
    if rows::hold(view, patient)?.is_some_and(|hold| hold.at > came_back) {
        return Ok(true);
    }
    let is_change = |entry: &AuditEntry| {
        let is_care = !matches!(entry.module, Module::Privacy | Module::People) && entry.actor.role != Role::Node;
        is_care && entry.at > came_back && entry.action != Action::Read && entry.refusal == 0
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
/// are erased at once. The node sends the entries for which [`is_changed_since`] holds as unverified. The outcome's version is
/// the
/// number of the erasure that this command opens, or 0.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LoadList {
    /// An empty list states that no newer erasure list exists.
    #[n(0)]
    pub lines: Vec<ErasureListEntry>,
    /// The node has verified the list with the cluster's current key.
    #[n(1)]
    pub is_verified: bool,
}

impl Rule for LoadList {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Restore, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.lines.len() <= LISTED_MAX, Field::Patients)?;
        self.lines.iter().try_for_each(|line| check_times(&[line.at]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut edit = Edit::new(context.view);
        if self.lines.is_empty() {
            let list_checked_in = cluster(context.view)?.map_or(0, |row| row.incarnation());
            edit.put(rows::privacy_head_key(), &PrivacyHead { list_checked_in, ..rows::privacy_head(context.view)? });
        }
        for line in self.lines.iter().filter(|_| self.is_verified) {
            if is_changed_since(context.view, line)? {
                return Err(Rejection::NotThisStep.into());
            }
            list_key(&mut edit, line.key, line.at)?;
        }
        let patients = if self.is_verified {
            not_yet_erased(context.view, &self.lines)?
        } else {
            visible(context.view, &self.lines)?
        };
        if patients.is_empty() {
            Ok(Effects::changed(0, edit.into_changes()))
        } else if self.is_verified {
            // Cancel undecided erasures whose patients are all erased, so that nobody is asked to decide about them.
            for other in rows::open_erasures(context.view)?.into_iter().filter(ErasureRow::is_undecided) {
                let mut is_settled = true;
                for one in &other.patients {
                    is_settled &= patients.iter().any(|listed| listed.patient == one.patient)
                        || is_erased(context.view, one.patient)?;
                }
                if is_settled {
                    let stage = Stage::Cancelled(context.at, Interruption::PatientChanged);
                    ErasureRow { stage, ..other }.save(&mut edit)?;
                }
            }
            let row = ErasureRow::new(context.view, Basis::Listed, patients, context.at)?;
            erase(context, edit, ErasureRow { requested_by: Some(context.actor), ..row })
        } else {
            // A registration is in at most one undecided erasure, so stop the other one. Any step of that erasure would unhide
            // the patient.
            for one in &patients {
                let number = rows::undecided_erasure_of(&edit, one.patient)?;
                if let Some(other) = number.map(|number| rows::erasure(&edit, number)).transpose()?.flatten() {
                    stopped(other, context, Interruption::Restore).save(&mut edit)?;
                }
            }
            let row = ErasureRow::new(context.view, Basis::Doubted, patients, context.at)?;
            row.save(&mut edit)?;
            announce_in(context, &mut edit, Sensitive::ErasureRequested)?;
            Ok(into_effects(&row, edit))
        }
    }
}

/// Stores a unit's signature of the current erasure list, and e-mails the list to the clinic.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignList(#[n(0)] pub ListSignature);

impl Rule for SignList {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Erase, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_times(&[self.0.until])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let head = rows::privacy_head(context.view)?;
        let mut edit = Edit::new(context.view);
        let covers = |one: &ListSignature| (one.listed, one.network_key);
        if head.listed == self.0.listed && head.signature.as_ref().map(covers) != Some(covers(&self.0)) {
            edit.put(rows::privacy_head_key(), &PrivacyHead { signature: Some(self.0.clone()), ..head });
            announce_in(context, &mut edit, Sensitive::ErasuresListed)?;
        }
        Ok(Effects::unaudited(edit.into_changes()))
    }
}
