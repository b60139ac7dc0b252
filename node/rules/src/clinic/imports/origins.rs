//! Records where imported objects originally came from when a clinic moves from one cluster to another. The next import from the
//! clinic's old software then finds the same objects again (docs/decisions/application.md).
//!
//! A patient's id is derived from the source's label with a secret key, which differs between clusters. So the label's new id
//! gets a note that leads to the patient, and the patient's mark names that id.
//!
//! The cluster accepts an origin only for an item that the same caller has just imported.

use super::labels::{label_link_row_key, stored_label_links};
use super::rows::{self, ImportMark, ImportOrigin, ImportSubject, load_own_import};
use super::source_state::is_source_name;
use super::versions::version_and_mark;
use crate::base::id::{ImportId, PatientId};
use crate::base::view::View;
use crate::clinic::patients;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_not_nil, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, KeyRange, ViewResult, for_each_row, prefix, trailing_id};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// One digest of the document, and one of its essential content.
const DIGESTS_MAX: usize = 2;

/// Records from which source another cluster had imported an object. It takes effect only once: for an object that the caller has
/// just imported, or for one that was out of use there and is unknown here.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteOrigin {
    #[n(0)]
    pub import: ImportId,
    #[n(1)]
    pub subject: ImportSubject,
    #[n(2)]
    pub origin: ImportOrigin,
    /// The other cluster's staff had changed the object, so no update may overwrite it.
    #[n(3)]
    pub is_changed_by_staff: bool,
    /// An import in the other cluster had retracted the object, and the source's data went to the id's successor.
    #[n(4)]
    pub is_superseded: bool,
}

impl Rule for NoteOrigin {
    requires_right!(Module::Patients, Action::Create, Object::Many);

    fn check_limits(&self) -> Result<(), Rejection> {
        let ImportOrigin { source, source_digests: digests, label, .. } = &self.origin;
        require(source.as_deref().is_none_or(is_source_name), Field::Source)?;
        require(digests.len() <= DIGESTS_MAX, Field::Content)?;
        let may_have_label = matches!(self.subject, ImportSubject::Patient(patient) if Some(patient) != *label);
        require(label.is_none() || may_have_label, Field::Patients)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let import = load_own_import(context, self.import)?;
        let current = version_and_mark(context.view, self.subject)?;
        let mut edit = Edit::new(context.view);
        if self.is_superseded || self.origin.is_withdrawn {
            if current.version == 0 && rows::import_mark(context.view, self.subject)?.is_none() {
                let origin = Some(ImportOrigin { label: None, ..self.origin.clone() });
                let mark = ImportMark { origin, is_superseded: self.is_superseded, ..ImportMark::NONE };
                edit.put(rows::import_mark_row_key(self.subject), &mark);
            }
            return Ok(Effects::unaudited(edit.into_changes()));
        }
        // An earlier, interrupted run of the same import source and author may have written the object.
        let writer = current.mark.import.map(|id| rows::import(context.view, id)).transpose()?.flatten();
        let is_ours = writer.is_some_and(|row| (row.author.id, &row.source) == (import.author.id, &import.source));
        if !is_ours || current.mark.origin.is_some() || current.mark.is_superseded {
            return Ok(Effects::unaudited(edit.into_changes()));
        }
        let mut origin = self.origin.clone();
        if let (ImportSubject::Patient(patient), Some(label)) = (self.subject, origin.label) {
            patients::check_patient_active(context.view, patient)?;
            edit.put(label_link_row_key(label, patient), &self.import);
            // If the label already has its own patient here, it has referred to two people. The note records that, and the mark
            // gets no label.
            origin.label = origin.label.filter(|_| matches!(patients::rows::patient(context.view, label), Ok(None)));
        }
        let overridden_version =
            current.mark.overridden_version.or(self.is_changed_by_staff.then_some(current.mark.version));
        let mark = ImportMark { origin: Some(origin), overridden_version, ..current.mark };
        edit.put(rows::import_mark_row_key(self.subject), &mark);
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// Keeps imports from bringing a patient whom another cluster has erased. The label gets a note that leads to itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteErasedLabel {
    /// Undoing this import does not remove the note.
    #[n(0)]
    pub import: ImportId,
    /// The patient id derived from the label.
    #[n(1)]
    pub label: PatientId,
}

impl Rule for NoteErasedLabel {
    requires_right!(Module::Patients, Action::Create, Object::Many);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.label.is_nil()])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        load_own_import(context, self.import)?;
        let mut edit = Edit::new(context.view);
        if patients::rows::patient(context.view, self.label)?.is_none()
            && stored_label_links(context.view, self.label)?.is_empty()
        {
            edit.put(label_link_row_key(self.label, self.label), &self.import);
        }
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// Returns the patient who had this label in another cluster, or else the label's own id.
///
/// # Errors
/// The rows cannot be read.
pub fn patient_of_label(view: &dyn View, label: PatientId) -> ViewResult<PatientId> {
    for (patient, _) in stored_label_links(view, label)? {
        let mark = rows::import_mark(view, ImportSubject::Patient(patient))?.filter(|mark| !mark.is_superseded);
        if mark.and_then(|mark| mark.origin?.label) == Some(label) {
            return Ok(patient);
        }
    }
    Ok(label)
}

/// Each label that has a note, with the registrations that its notes lead to.
///
/// # Errors
/// The rows cannot be read.
pub fn all_label_links(view: &dyn View) -> ViewResult<BTreeMap<PatientId, Vec<PatientId>>> {
    let mut notes: BTreeMap<PatientId, Vec<PatientId>> = BTreeMap::new();
    for_each_row(view, KeyRange::of_kind(prefix::IMPORT_LABEL), &mut |key, _| {
        let label = trailing_id(key.split_last_chunk::<16>().map_or(key, |(start, _)| start))?;
        notes.entry(PatientId::from_bytes(label)).or_default().push(PatientId::from_bytes(trailing_id(key)?));
        Ok(())
    })?;
    Ok(notes)
}
