//! A *label* is a source's identifier for a patient, and determines a patient id. A *note* maps a label to a different
//! registration.
//!
//! An importer finds such a registration from the source's patient row: by CPF, or by a person's decision. An erasure destroys
//! the data for that search, and an import without the patient table never has it. So the importer stores a note, which holds
//! only ids.

use super::held::{HeldItemKey, HeldReason, held_item};
use super::rows::{self, ImportSubject};
use crate::base::id::{ImportId, PatientId, RecordId};
use crate::base::view::{Changes, View};
use crate::clinic::{erasure_rows, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_not_nil, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, KeyRange, ViewResult, decode, for_each_row, prefix, put, row_keys, trailing_id};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// The most notes for one label. Far fewer people ever share a patient number.
const NOTES_MAX: usize = 64;

/// Records that an import assigns a label's data to a registration other than the label's own. Undoing the import voids the note,
/// unless that patient is erased by then.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteLabel {
    #[n(0)]
    pub import: ImportId,
    /// The patient id derived from the label, which need not be registered.
    #[n(1)]
    pub label: PatientId,
    /// The registration that gets the data.
    #[n(2)]
    pub patient: PatientId,
}

impl Rule for NoteLabel {
    requires_right!(Module::Patients, Action::Create, Object::Many);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.import.is_nil(), self.label.is_nil(), self.patient.is_nil()])?;
        require(self.label != self.patient, Field::Patients)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        rows::load_own_import(context, self.import)?;
        patients::check_patient_active(context.view, self.patient)?;
        let mut changes = Changes::new();
        if !valid_label_registrations(context.view, self.label)?.contains(&self.patient) {
            let notes = stored_label_links(context.view, self.label)?;
            let others = notes.iter().filter(|(patient, _)| *patient != self.patient);
            require(others.count() < NOTES_MAX, Field::Patients)?;
            put(&mut changes, label_link_row_key(self.label, self.patient), &self.import);
        }
        Ok(Effects::unaudited(changes))
    }
}

/// The registrations that a source's label has referred to.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LabelRegistrations {
    /// The registrations besides the label's own.
    pub others: Vec<PatientId>,
    /// The label's own registration is erased or hidden. Without an own registration: one of `others` is, or another cluster has
    /// erased the label's patient.
    pub is_erased: bool,
    /// The registrations belong to several people, and not all of them are erased or hidden.
    pub is_shared: bool,
    /// An import has held back another person with this label, and nobody has decided yet.
    pub is_in_doubt: bool,
}

/// Looks up the registrations that the label with this id has referred to.
///
/// # Errors
/// The rows cannot be read.
pub fn label_registrations(view: &dyn View, label: PatientId) -> ViewResult<LabelRegistrations> {
    let others = valid_label_registrations(view, label)?;
    let label_patient = patients::rows::patient(view, label)?.map(|_| label);
    let all: Vec<PatientId> = label_patient.into_iter().chain(others.iter().copied()).collect();
    let mut visible = Vec::new();
    for id in &all {
        visible.extend((!is_erased_or_hidden(view, *id)?).then_some(*id));
    }
    let is_shared = match visible.first() {
        Some(one) if all.len() > 1 => {
            let person = patients::rows::merged_registrations(view, *one)?;
            all.iter().any(|id| !person.contains(id))
        }
        _ => false,
    };
    let is_erased_elsewhere = label_patient.is_none() && view.get(&label_link_row_key(label, label))?.is_some();
    let is_erased = label_patient
        .map_or(visible.len() < all.len() || is_erased_elsewhere, |label_patient| !visible.contains(&label_patient));
    let is_in_doubt = held_item(view, HeldItemKey { patient: label, item: RecordId::from_bytes(*label.as_bytes()) })?
        .is_some_and(|row| row.reason == HeldReason::Number);
    Ok(LabelRegistrations { others, is_erased, is_shared, is_in_doubt })
}

/// Whether an erasure has destroyed the patient's key, or a doubted erasure forbids its use.
///
/// # Errors
/// The rows cannot be read.
pub fn is_erased_or_hidden(view: &dyn View, patient: PatientId) -> ViewResult<bool> {
    Ok(patients::rows::is_erased(view, patient)? || erasure_rows::is_patient_hidden(view, patient)?)
}

/// Lists the registrations that a label's notes lead to. Skips notes of undone imports, and undone or released registrations.
pub(super) fn valid_label_registrations(view: &dyn View, label: PatientId) -> ViewResult<Vec<PatientId>> {
    let mut patients_of_label = Vec::new();
    for (patient, import) in stored_label_links(view, label)?.into_iter().filter(|(patient, _)| *patient != label) {
        let erased_at = patients::rows::patient(view, patient)?.and_then(|row| row.erased_at);
        // An undo after the erasure must not void the note, or a later import could bring the patient back.
        let is_undone = rows::import(view, import)?
            .and_then(|row| row.undone_at)
            .is_some_and(|undone_at| erased_at.is_none_or(|erased_at| undone_at < erased_at));
        let is_void = (is_undone && !erasure_rows::is_patient_hidden(view, patient)?)
            || rows::import_mark(view, ImportSubject::Patient(patient))?.is_some_and(|mark| mark.is_superseded);
        patients_of_label.extend((!is_void).then_some(patient));
    }
    Ok(patients_of_label)
}

/// Lists all of a label's notes, each with the import that stored it.
pub(super) fn stored_label_links(view: &dyn View, label: PatientId) -> ViewResult<Vec<(PatientId, ImportId)>> {
    KeyRange::of_owner(prefix::IMPORT_LABEL, label).entries(view, NOTES_MAX)
}

row_keys! { pub(super) fn label_link_row_key(label: PatientId, patient: PatientId) = IMPORT_LABEL; }

/// Copies the notes that lead to erased patients from `newest` into rows that were restored to an earlier time.
pub(crate) fn copy_erased_label_links(edit: &mut Edit<'_>, newest: &dyn View) -> ViewResult {
    for_each_row(newest, KeyRange::of_kind(prefix::IMPORT_LABEL), &mut |key, value| {
        if patients::rows::is_erased(newest, PatientId::from_bytes(trailing_id(key)?))? {
            edit.put(key.to_vec(), &decode::<ImportId>(key, value)?);
        }
        Ok(())
    })
}
