//! Applies a command inside an import. The command's own rule decides, and the same log entry updates the import's marks and
//! items.

use super::held::{self, HeldKey};
use super::rows::{self, Detail, ImportItem, ImportMark, ImportRow, ItemCursor, Subject};
use super::standing::{Standing, block_standing, standing};
use crate::agenda::{self, BlockTime};
use crate::bounds::hold;
use crate::consents;
use crate::id::ImportId;
use crate::level::LEVEL_5;
use crate::outcome::{Field, Rejection, What};
use crate::row::{delete, mark, put};
use crate::rule::{Case, Done, Right, Rule, Ruling, Stop};
use crate::view::{Overlay, View, ViewFault};
use minicbor::{Decode, Encode};

/// The role of a command within an import.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Deed {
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
pub(crate) struct Target {
    pub(crate) subject: Subject,
    /// Set for a block or a merge.
    pub(crate) detail: Option<Detail>,
    /// The command replaces the whole content, so nothing of the staff's work is left in the new version.
    pub(crate) is_whole: bool,
}

pub(crate) struct Imported<'a> {
    pub(crate) import: ImportId,
    pub(crate) deed: Deed,
    pub(crate) rule: &'a dyn Rule,
    /// Empty if an import may not wrap the command in this role. Only an undo has several targets.
    pub(crate) targets: Vec<Target>,
}

impl Rule for Imported<'_> {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        self.rule.right(view)
    }

    // For the same reason as in `provisional::Deliver`.
    #[inline(never)]
    fn level(&self) -> u32 {
        self.rule.level().max(LEVEL_5)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        hold(!self.targets.is_empty(), Field::Kind)?;
        self.rule.check_limits()
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let case = &Case { import: Some(self.import), ..*case };
        let row = rows::import(case.view, self.import)?.ok_or(Rejection::ImportClosed)?;
        if row.undone_at.is_some() != (self.deed == Deed::Undo) {
            return Err(Rejection::ImportClosed.into());
        }
        match (self.deed, self.targets.as_slice()) {
            (Deed::Undo, _) => self.undo(case),
            (_, [target]) if row.author.id == case.actor.id => self.write(case, row, target),
            _ => Err(Rejection::Denied.into()),
        }
    }
}

impl Imported<'_> {
    fn write(&self, case: &Case<'_>, mut row: ImportRow, target: &Target) -> Ruling {
        let (subject, is_retraction) = (target.subject, self.deed == Deed::Retract);
        let before = target.standing(case.view)?;
        if before.mark.is_superseded {
            return if is_retraction { Ok(Done::unchanged(before.version)) } else { Err(Rejection::Superseded.into()) };
        }
        let mut done = self.rule.decide(case)?;
        // An import that continues another import's upload takes the file over.
        let is_open_upload = matches!(subject, Subject::File(_)) && before.version == 0;
        if !(done.changed || is_retraction || is_open_upload) {
            return Ok(done);
        }
        let (version, detail) = match subject {
            Subject::File(_) => (1, Some(Detail::Intent(case.at))),
            Subject::Merge(_) => (1, target.detail.clone()),
            Subject::Block(_) => (before.version.saturating_add(1), target.detail.clone()),
            _ => (done.version, None),
        };
        let goes_on =
            before.mark.import == Some(self.import) && (before.version == before.mark.version || is_open_upload);
        let at = ItemCursor { stage: subject.stage(), number: before.mark.item };
        let earlier = if goes_on { rows::import_item(case.view, self.import, at)? } else { None };
        let item = match earlier {
            Some(earlier) => ImportItem { after: version, ..earlier },
            None => self.new_item(case.view, &mut row, (subject, version), &before)?,
        };
        let mark =
            ImportMark {
                import: Some(self.import),
                item: item.number,
                version,
                overruled: before.as_mark().overruled.filter(|_| !target.is_whole),
                is_superseded: is_retraction,
                detail,
                // The source's label must still lead to the patient.
                origin: before.mark.origin.as_ref().filter(|origin| origin.label.is_some()).map(|origin| {
                    rows::Origin { source: Some(row.source.clone()), label: origin.label, ..Default::default() }
                }),
            };
        let right = self.rule.right(case.view)?;
        row.units.extend(right.unit.filter(|unit| !row.units.contains(unit)));
        if let (Subject::Record(item), Some(patient)) = (subject, right.patient) {
            done.changes.extend(held::release(case.view, HeldKey { patient, item })?);
        }
        put(&mut done.changes, rows::mark_key(subject), &mark);
        put(&mut done.changes, rows::item_key(self.import, item.cursor()), &item);
        put(&mut done.changes, rows::import_key(self.import), &row);
        done.changed |= is_retraction;
        Ok(done)
    }

    /// Creates the next item of the import, and counts it in the import's row.
    fn new_item(
        &self,
        view: &dyn View,
        row: &mut ImportRow,
        (subject, after): (Subject, u32),
        standing: &Standing,
    ) -> Result<ImportItem, ViewFault> {
        let (before, is_counted) = match subject {
            Subject::Merge(id) => {
                let patient = rows::import_mark(view, Subject::Patient(id))?;
                (None, patient.is_none_or(|mark| mark.import != Some(self.import)))
            }
            _ if standing.version == 0 => (None, true),
            _ => (Some(mark_before_write(view, standing)?), true),
        };
        let is_new = before.is_none() && !matches!(subject, Subject::Merge(_));
        let count = if is_new { &mut row.created } else { &mut row.changed };
        *count = count.saturating_add(is_counted.into());
        row.items = row.items.saturating_add(1);
        Ok(ImportItem { number: row.items, subject, before, after, is_counted })
    }

    fn undo(&self, case: &Case<'_>) -> Ruling {
        let mut items = Vec::new();
        for target in &self.targets {
            let now = standing(case.view, target.subject)?;
            let item = now.open_item(case.view, self.import, target.subject)?;
            items.push((target, item.ok_or(Rejection::StaleVersion { current: now.version })?, now));
        }
        let done = match self.rule.decide(case) {
            // The import has already revoked the consent that it brought, so nothing is left to undo.
            Err(Stop::Rejected(Rejection::Revoked)) => Done::unchanged(0),
            ruling => ruling?,
        };
        let mut after = Overlay::new(case.view);
        after.write(done.changes);
        for (target, item, was) in items {
            let subject = item.subject;
            let version = standing(&after, subject)?.version;
            let detail = target.detail.clone().or(was.mark.detail.clone());
            let mut changes = match (subject, &item.before) {
                (Subject::Booking(id), None) => agenda::rows::unlist(&after, id)?,
                _ => Default::default(),
            };
            if let (Subject::Consent(id), true) = (subject, done.changed) {
                mark(&mut changes, consents::rows::undone_key(id));
            }
            delete(&mut changes, rows::item_key(self.import, item.cursor()));
            match (subject, item.before) {
                (Subject::Merge(_), _) => delete(&mut changes, rows::mark_key(subject)),
                (_, Some(before)) => {
                    put(&mut changes, rows::mark_key(subject), &ImportMark { version, detail, ..before })
                }
                (_, None) => {
                    let mark = ImportMark { version, detail, is_superseded: true, ..was.mark };
                    put(&mut changes, rows::mark_key(subject), &mark);
                }
            }
            after.write(changes);
        }
        Ok(Done { changed: true, changes: after.into_changes(), ..done })
    }
}

impl Target {
    /// Reads the target's version and mark. Rejects a block whose id an import has used for another professional or room, and the
    /// removal of an unknown block.
    fn standing(&self, view: &dyn View) -> Result<Standing, Stop> {
        let Some(Detail::Block(asked)) = &self.detail else { return Ok(standing(view, self.subject)?) };
        let found = block_standing(view, asked.block.id, asked.resource)?;
        match &found.mark.detail {
            Some(Detail::Block(known)) if known.resource != asked.resource && !found.mark.is_superseded => {
                Err(Rejection::Exists { what: What::Appointment }.into())
            }
            None if asked.remove => Err(Rejection::Unknown { what: What::Appointment }.into()),
            _ => Ok(found),
        }
    }
}

/// Builds the mark that an undo will restore. A block has no versions, so the mark stores the block's current content.
fn mark_before_write(view: &dyn View, standing: &Standing) -> Result<ImportMark, ViewFault> {
    let mut mark = standing.as_mark();
    if let Some(Detail::Block(written)) = &mut mark.detail {
        *written = match agenda::block(view, written.resource, written.block.id)? {
            Some(block) => BlockTime { block, remove: false, ..*written },
            None => BlockTime { remove: true, ..written.clone() },
        };
    }
    Ok(mark)
}
