//! Updates the marks and items of imports when a patient is erased.

use super::labels;
use super::rows::{self, ImportMark, ImportOrigin, ImportSubject, ItemCursor};
use super::versions::{successor_subject, version_and_mark};
use crate::base::id::PatientId;
use crate::base::view::View as _;
use crate::clinic::patients::rows::is_erased;
use crate::model::row::{Edit, ViewResult};
use std::collections::BTreeSet;

/// Deletes the import items of an erased object, so that no undo looks for the object, and adds their sources' names to
/// `sources`.
///
/// The marks of patients and of superseded objects stay, because they lead a later import to the right id. A superseded object's
/// successor may be in another patient's chart.
pub(crate) fn erase_import_items(
    edit: &mut Edit<'_>,
    subject: ImportSubject,
    sources: &mut BTreeSet<String>,
) -> ViewResult {
    let Some(newest) = rows::import_mark(edit, subject)? else { return Ok(()) };
    if !newest.is_superseded && !matches!(subject, ImportSubject::Patient(_)) {
        edit.delete(rows::import_mark_row_key(subject));
    }
    if let Some(origin) = &newest.origin {
        sources.extend(origin.source.clone());
        if edit.get(&rows::import_mark_row_key(subject))?.is_some() {
            let origin = Some(ImportOrigin { source_digests: Vec::new(), ..origin.clone() });
            edit.put(rows::import_mark_row_key(subject), &ImportMark { origin, ..newest.clone() });
        }
    }
    let mut mark = Some(newest);
    while let Some(ImportMark { import: Some(import), item, .. }) = mark {
        sources.extend(rows::import(edit, import)?.map(|row| row.source));
        let cursor = ItemCursor { undo_stage: subject.undo_stage(), number: item };
        mark = rows::import_item(edit, import, cursor)?.and_then(|item| item.before);
        edit.delete(rows::import_item_row_key(import, cursor));
    }
    Ok(())
}

/// Lets imports bring a label's erased patients again, under new ids. Returns whether that changed anything, or `None` if the
/// label has no erased patient.
pub(crate) fn release_erased_label(edit: &mut Edit<'_>, label: PatientId) -> ViewResult<Option<bool>> {
    let notes = labels::stored_label_links(edit, label)?;
    let mut is_new = None;
    if notes.iter().any(|(patient, _)| *patient == label) {
        edit.delete(labels::label_link_row_key(label, label));
        is_new = Some(true);
    }
    for patient in notes.iter().map(|(patient, _)| *patient).chain([label]) {
        if is_erased(edit, patient)? {
            let current = version_and_mark(edit, ImportSubject::Patient(patient))?;
            let mark = ImportMark { version: current.version, is_superseded: true, ..ImportMark::NONE };
            edit.put(rows::import_mark_row_key(ImportSubject::Patient(patient)), &mark);
            is_new = is_new.max(Some(!current.mark.is_superseded));
        }
    }
    // Other people who have had the label must still be found from the label's successor id.
    if is_erased(edit, label)? {
        let next = PatientId::from_bytes(successor_subject(ImportSubject::Patient(label)).id());
        for (patient, import) in notes {
            if !is_erased(edit, patient)? {
                edit.put(labels::label_link_row_key(next, patient), &import);
            }
        }
    }
    Ok(is_new)
}
