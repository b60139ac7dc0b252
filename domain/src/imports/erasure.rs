//! Updates the marks and items of imports when a patient is erased.

use super::labels;
use super::rows::{self, ImportMark, ItemCursor, Origin, Subject};
use super::standing::{successor, version_and_mark};
use crate::id::PatientId;
use crate::patients::rows::is_erased;
use crate::row::Edit;
use crate::view::{View as _, ViewFault};
use std::collections::BTreeSet;

/// Deletes the import items of an erased object, so that no undo looks for the object, and adds their sources' names to
/// `sources`.
///
/// The marks of patients and of superseded objects stay, because they lead a later import to the right id. A superseded object's
/// successor may be in another patient's chart.
pub(crate) fn forget(edit: &mut Edit<'_>, subject: Subject, sources: &mut BTreeSet<String>) -> Result<(), ViewFault> {
    let Some(newest) = rows::import_mark(edit, subject)? else { return Ok(()) };
    if !newest.is_superseded && !matches!(subject, Subject::Patient(_)) {
        edit.delete(rows::mark_key(subject));
    }
    if let Some(origin) = &newest.origin {
        sources.extend(origin.source.clone());
        if edit.get(&rows::mark_key(subject))?.is_some() {
            let origin = Some(Origin { brought: Vec::new(), ..origin.clone() });
            edit.put(rows::mark_key(subject), &ImportMark { origin, ..newest.clone() });
        }
    }
    let mut mark = Some(newest);
    while let Some(ImportMark { import: Some(import), item, .. }) = mark {
        sources.extend(rows::import(edit, import)?.map(|row| row.source));
        let at = ItemCursor { stage: subject.stage(), number: item };
        mark = rows::import_item(edit, import, at)?.and_then(|item| item.before);
        edit.delete(rows::item_key(import, at));
    }
    Ok(())
}

/// Lets imports bring a label's erased patients again, under new ids. Returns whether that changed anything, or `None` if the
/// label has no erased patient.
pub(crate) fn release(edit: &mut Edit<'_>, label: PatientId) -> Result<Option<bool>, ViewFault> {
    let notes = labels::stored(edit, label)?;
    let mut is_new = None;
    if notes.iter().any(|(patient, _)| *patient == label) {
        edit.delete(labels::note_key(label, label));
        is_new = Some(true);
    }
    for patient in notes.iter().map(|(patient, _)| *patient).chain([label]) {
        if is_erased(edit, patient)? {
            let now = version_and_mark(edit, Subject::Patient(patient))?;
            let mark = ImportMark { version: now.version, is_superseded: true, ..ImportMark::NONE };
            edit.put(rows::mark_key(Subject::Patient(patient)), &mark);
            is_new = is_new.max(Some(!now.mark.is_superseded));
        }
    }
    // Other people who have had the label must still be found from the label's successor id.
    if is_erased(edit, label)? {
        let next = PatientId::from_bytes(successor(Subject::Patient(label)).id());
        for (patient, import) in notes {
            if !is_erased(edit, patient)? {
                edit.put(labels::note_key(next, patient), &import);
            }
        }
    }
    Ok(is_new)
}
