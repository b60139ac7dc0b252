//! Applies a command inside an import. The command's own rule decides, and the same log entry updates the import's marks and
//! items.

use super::held::{self, HeldItemKey};
use super::rows::{self, ImportItem, ImportMark, ImportRow, ImportSubject, ItemCursor, UnversionedMarkDetail};
use super::versions::{VersionAndMark, block_version_and_mark, version_and_mark};
use crate::base::id::ImportId;
use crate::base::view::{Overlay, View};
use crate::clinic::agenda::BlockTime;
use crate::clinic::{agenda, consents};
use crate::model::limits::reject_if;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::{ViewResult, delete, put, put_marker};
use crate::model::rule::{Effects, Rule, RuleContext, RuleError, RuleResult};
use minicbor::{Decode, Encode};

/// The role of a command within an import.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum ImportAction {
    /// The import writes data from its source.
    #[n(0)]
    Write,
    /// The import takes an object out of use, so that later imports write to the id's successor.
    #[n(1)]
    Retract,
    /// The import's undo reverts items.
    #[n(2)]
    Undo,
}

/// An object that an imported command writes.
pub(crate) struct ImportTarget {
    pub(crate) subject: ImportSubject,
    /// Set for a block or a merge.
    pub(crate) detail: Option<UnversionedMarkDetail>,
    /// The command replaces the whole content, so nothing of the staff's work is left in the new version.
    pub(crate) replaces_content: bool,
}

/// Decides a command of an import. It sees the command only as a rule, because the list of commands stands above this area.
pub(crate) struct ImportedCommand<'a> {
    pub(crate) import: ImportId,
    pub(crate) action: ImportAction,
    pub(crate) rule: &'a dyn Rule,
    /// Empty if an import may not wrap the command in this role. Only an undo has several targets.
    pub(crate) targets: Vec<ImportTarget>,
}

impl ImportedCommand<'_> {
    pub(crate) fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        self.decide_if(context, &|row| row.author.id == context.actor.id)
    }

    /// Decides a write that the import's author has held, and that a clinician approves. The clinician need not be the author.
    pub(super) fn decide_approved(&self, context: &RuleContext<'_>) -> RuleResult {
        self.decide_if(context, &|_| true)
    }

    fn decide_if(&self, context: &RuleContext<'_>, may_write: &dyn Fn(&ImportRow) -> bool) -> RuleResult {
        let context = &RuleContext { import: Some(self.import), ..*context };
        let row = rows::import(context.view, self.import)?.ok_or(Rejection::ImportClosed)?;
        reject_if(row.undone_at.is_some() != (self.action == ImportAction::Undo), Rejection::ImportClosed)?;
        match (self.action, self.targets.as_slice()) {
            (ImportAction::Undo, _) => self.decide_undo(context),
            (_, [target]) if may_write(&row) => self.decide_write(context, row, target),
            _ => Err(Rejection::Denied.into()),
        }
    }

    fn decide_write(&self, context: &RuleContext<'_>, mut row: ImportRow, target: &ImportTarget) -> RuleResult {
        let subject = target.subject;
        let is_retraction = self.action == ImportAction::Retract;
        let before = target.version_and_mark(context.view)?;
        if before.mark.is_superseded {
            reject_if(!is_retraction, Rejection::Superseded)?;
            return Ok(Effects::unchanged(before.version));
        }
        let mut effects = self.rule.decide(context)?;
        // An import that continues another import's upload takes the file over.
        let is_open_upload = matches!(subject, ImportSubject::File(_)) && before.version == 0;
        if !(effects.changed || is_retraction || is_open_upload) {
            return Ok(effects);
        }
        let (version, detail) = match subject {
            ImportSubject::File(_) => (1, Some(UnversionedMarkDetail::Intent(context.now))),
            ImportSubject::Merge(_) => (1, target.detail.clone()),
            ImportSubject::Block(_) => (before.version.saturating_add(1), target.detail.clone()),
            _ => (effects.version, None),
        };
        let continues_item =
            before.mark.import == Some(self.import) && (before.version == before.mark.version || is_open_upload);
        let cursor = ItemCursor { undo_stage: subject.undo_stage(), number: before.mark.item };
        let earlier = if continues_item { rows::import_item(context.view, self.import, cursor)? } else { None };
        let item = match earlier {
            Some(earlier) => ImportItem { after: version, ..earlier },
            None => self.new_item(context.view, &mut row, subject, version, &before)?,
        };
        let mark = ImportMark {
            import: Some(self.import),
            item: item.number,
            version,
            overridden_version: before.to_current_mark().overridden_version.filter(|_| !target.replaces_content),
            is_superseded: is_retraction,
            detail,
            // The source's label must still lead to the patient.
            origin: before.mark.origin.as_ref().filter(|origin| origin.label.is_some()).map(|origin| {
                rows::ImportOrigin { source: Some(row.source.clone()), label: origin.label, ..Default::default() }
            }),
        };
        let right = self.rule.required_right(context.view)?;
        row.units.extend(right.unit.filter(|unit| !row.units.contains(unit)));
        if let (ImportSubject::Record(item), Some(patient)) = (subject, right.patient) {
            effects.changes.extend(held::delete_held_item(context.view, HeldItemKey { patient, item })?);
        }
        put(&mut effects.changes, rows::import_mark_row_key(subject), &mark);
        put(&mut effects.changes, rows::import_item_row_key(self.import, item.cursor()), &item);
        put(&mut effects.changes, rows::import_row_key(self.import), &row);
        effects.changed |= is_retraction;
        Ok(effects)
    }

    /// Creates the next item of the import, and counts it in the import's row.
    fn new_item(
        &self,
        view: &dyn View,
        row: &mut ImportRow,
        subject: ImportSubject,
        new_version: u32,
        current: &VersionAndMark,
    ) -> ViewResult<ImportItem> {
        let (before, is_counted) = match subject {
            ImportSubject::Merge(id) => {
                let patient = rows::import_mark(view, ImportSubject::Patient(id))?;
                (None, patient.is_none_or(|mark| mark.import != Some(self.import)))
            }
            _ if current.version == 0 => (None, true),
            _ => (Some(mark_before_write(view, current)?), true),
        };
        let is_new = before.is_none() && !matches!(subject, ImportSubject::Merge(_));
        let count = if is_new { &mut row.created } else { &mut row.changed };
        *count = count.saturating_add(is_counted.into());
        row.items = row.items.saturating_add(1);
        Ok(ImportItem { number: row.items, subject, before, after: new_version, is_counted })
    }

    fn decide_undo(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut items = Vec::new();
        for target in &self.targets {
            let current = version_and_mark(context.view, target.subject)?;
            let item = current.undoable_item(context.view, self.import, target.subject)?;
            items.push((target, item.ok_or(Rejection::StaleVersion { current: current.version })?, current));
        }
        let effects = match self.rule.decide(context) {
            // The import has already revoked the consent that it brought, so nothing is left to undo.
            Err(RuleError::Rejected(Rejection::Revoked)) => Effects::unchanged(0),
            result => result?,
        };
        let mut overlay = Overlay::new(context.view);
        overlay.write(effects.changes);
        for (target, item, before_undo) in items {
            let subject = item.subject;
            let version = version_and_mark(&overlay, subject)?.version;
            let detail = target.detail.clone().or(before_undo.mark.detail.clone());
            let mut changes = match (subject, &item.before) {
                (ImportSubject::Booking(id), None) => agenda::rows::remove_from_unit_agendas(&overlay, id)?,
                _ => Default::default(),
            };
            if let (ImportSubject::Consent(id), true) = (subject, effects.changed) {
                put_marker(&mut changes, consents::rows::import_undo_marker_key(id));
            }
            delete(&mut changes, rows::import_item_row_key(self.import, item.cursor()));
            let mark_key = rows::import_mark_row_key(subject);
            if matches!(subject, ImportSubject::Merge(_)) {
                delete(&mut changes, mark_key);
            } else {
                let mark = item.before.unwrap_or(ImportMark { is_superseded: true, ..before_undo.mark });
                put(&mut changes, mark_key, &ImportMark { version, detail, ..mark });
            }
            overlay.write(changes);
        }
        Ok(Effects { changed: true, changes: overlay.into_changes(), ..effects })
    }
}

impl ImportTarget {
    /// Reads the target's version and mark. Rejects a block whose id an import has used for another professional or room, and the
    /// removal of an unknown block.
    fn version_and_mark(&self, view: &dyn View) -> Result<VersionAndMark, RuleError> {
        let Some(UnversionedMarkDetail::Block(block_command)) = &self.detail else {
            return Ok(version_and_mark(view, self.subject)?);
        };
        let current = block_version_and_mark(view, block_command.block.id, block_command.resource)?;
        if let Some(UnversionedMarkDetail::Block(known)) = &current.mark.detail {
            let is_taken = known.resource != block_command.resource && !current.mark.is_superseded;
            reject_if(is_taken, Rejection::Exists { what: ObjectKind::Appointment })?;
        }
        let is_unknown = current.mark.detail.is_none() && block_command.remove;
        reject_if(is_unknown, Rejection::Unknown { what: ObjectKind::Appointment })?;
        Ok(current)
    }
}

/// Builds the mark that an undo will restore. A block has no versions, so the mark stores the block's current content.
fn mark_before_write(view: &dyn View, current: &VersionAndMark) -> ViewResult<ImportMark> {
    let mut mark = current.to_current_mark();
    if let Some(UnversionedMarkDetail::Block(written)) = &mut mark.detail {
        *written = match agenda::block(view, written.resource, written.block.id)? {
            Some(block) => BlockTime { block, remove: false, ..*written },
            None => BlockTime { remove: true, ..written.clone() },
        };
    }
    Ok(mark)
}
