//! Where a label of a source has led, if that is not the label's own id.
//!
//! An importer finds such a registration by the patient's row: by its CPF, or by a person's decision. An erasure destroys what
//! that search needs, and an import without the table of patients never has it. So the importer leaves a note, which holds ids only.

use super::rows::{self, HeldKey, HeldReason, Subject};
use crate::bounds::{hold, ids};
use crate::id::{ImportId, PatientId, RecordId};
use crate::level::LEVEL_5;
use crate::outcome::{Field, Rejection};
use crate::row::{Edit, KeyRange, decode, each, key, last_id, prefix, put};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, Order, View, ViewFault};
use crate::{erasures, patients};
use minicbor::{Decode, Encode};

/// Notes of one label: far more people than ever share a number.
const NOTES_MAX: usize = 64;

/// An import gives the data of a label to another registration than the label's own. Its undo makes the note void,
/// unless that patient is erased by then.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteLabel {
    /// Which import.
    #[n(0)]
    pub import: ImportId,
    /// The id of the label, registered or not.
    #[n(1)]
    pub label: PatientId,
    /// The registration that gets the data.
    #[n(2)]
    pub patient: PatientId,
}

impl Rule for NoteLabel {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Patients, Action::Create, Object::Many))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        ids(&[self.import.is_nil(), self.label.is_nil(), self.patient.is_nil()])?;
        hold(self.label != self.patient, Field::Patients)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let row = rows::import(case.view, self.import)?.filter(|row| row.undone_at.is_none());
        if row.ok_or(Rejection::ImportClosed)?.author.id != case.actor.id {
            return Err(Rejection::Denied.into());
        }
        patients::check_active(case.view, self.patient)?;
        let mut changes = Changes::new();
        if !noted(case.view, self.label)?.contains(&self.patient) {
            let others = stored(case.view, self.label)?.into_iter().filter(|(patient, _)| *patient != self.patient);
            hold(others.count() < NOTES_MAX, Field::Patients)?;
            put(&mut changes, note_key(self.label, self.patient), &self.import);
        }
        Ok(Done::unlisted(changes))
    }
}

/// Whom a label has named.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Named {
    /// The registrations besides the label's own.
    pub others: Vec<PatientId>,
    /// The label's own registration is erased or hidden. If it has none, one of the others is, or another network has erased it.
    pub is_erased: bool,
    /// They are several people, and not all of them are erased or hidden.
    pub is_shared: bool,
    /// An import has held back somebody else with this label, and nobody has decided yet.
    pub is_in_doubt: bool,
}

/// Whom the label with this id has named.
///
/// # Errors
/// The rows cannot be read.
pub fn named(view: &dyn View, label: PatientId) -> Result<Named, ViewFault> {
    let others = noted(view, label)?;
    let own = patients::rows::patient(view, label)?.map(|_| label);
    let all: Vec<PatientId> = own.into_iter().chain(others.iter().copied()).collect();
    let mut visible = Vec::new();
    for id in &all {
        visible.extend((!is_erased_or_hidden(view, *id)?).then_some(*id));
    }
    let is_shared = match visible.first() {
        Some(one) if all.len() > 1 => {
            let person = patients::rows::same_person(view, *one)?;
            all.iter().any(|id| !person.contains(id))
        }
        _ => false,
    };
    let is_erased_elsewhere = own.is_none() && view.get(&note_key(label, label))?.is_some();
    let is_erased = own.map_or(visible.len() < all.len() || is_erased_elsewhere, |own| !visible.contains(&own));
    let is_in_doubt = rows::held(view, HeldKey { patient: label, item: RecordId::from_bytes(*label.as_bytes()) })?
        .is_some_and(|row| row.reason == HeldReason::Number);
    Ok(Named { others, is_erased, is_shared, is_in_doubt })
}

/// Whether an erasure has destroyed the patient's key, or a doubted one forbids its use.
///
/// # Errors
/// The rows cannot be read.
pub fn is_erased_or_hidden(view: &dyn View, patient: PatientId) -> Result<bool, ViewFault> {
    Ok(patients::rows::is_erased(view, patient)? || erasures::is_hidden(view, patient)?)
}

/// Without the notes of undone imports, and without registrations that were undone or released.
pub(super) fn noted(view: &dyn View, label: PatientId) -> Result<Vec<PatientId>, ViewFault> {
    let mut noted = Vec::new();
    for (patient, import) in stored(view, label)?.into_iter().filter(|(patient, _)| *patient != label) {
        let erased_at = patients::rows::patient(view, patient)?.and_then(|row| row.erased_at);
        // An undo that comes after the erasure must not open the way back.
        let is_undone = rows::import(view, import)?
            .and_then(|row| row.undone_at)
            .is_some_and(|undone_at| erased_at.is_none_or(|erased_at| undone_at < erased_at));
        let is_void = (is_undone && !erasures::is_hidden(view, patient)?)
            || rows::import_mark(view, Subject::Patient(patient))?.is_some_and(|mark| mark.is_superseded);
        noted.extend((!is_void).then_some(patient));
    }
    Ok(noted)
}

/// Each note with the import that left it.
pub(super) fn stored(view: &dyn View, label: PatientId) -> Result<Vec<(PatientId, ImportId)>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::IMPORT_LABEL, &[label.as_bytes()]));
    let found = view.range(&range.from, &range.to, Order::Ascending, NOTES_MAX)?;
    found.iter().map(|(key, value)| Ok((PatientId::from_bytes(last_id(key)?), decode(key, value)?))).collect()
}

pub(super) fn note_key(label: PatientId, patient: PatientId) -> Vec<u8> {
    key(prefix::IMPORT_LABEL, &[label.as_bytes(), patient.as_bytes()])
}

/// Gives rows that are restored to an earlier time the `newest` notes that lead to erased patients.
pub(crate) fn carry_notes(edit: &mut Edit<'_>, newest: &dyn View) -> Result<(), ViewFault> {
    each(newest, KeyRange::with_start(vec![prefix::IMPORT_LABEL.byte()]), &mut |key, value| {
        if patients::rows::is_erased(newest, PatientId::from_bytes(last_id(key)?))? {
            edit.put(key.to_vec(), &decode::<ImportId>(key, value)?);
        }
        Ok(())
    })
}
