//! Decides an item that an import holds.
//!
//! From format level 8 on, an approval is a late write of the import that held the item. So the import's marks alone say what
//! belongs to an import, and its undo, later imports and the chart's warnings treat the record like any other that it wrote.

use super::held::{HeldItemKey, HeldItemRow, HeldReason, HeldRecord, delete_held_item, held_item, held_item_row_key};
use super::marking::{ImportAction, ImportTarget, ImportedCommand};
use super::rows::ImportSubject;
use crate::base::view::View;
use crate::clinic::records::AddRecord;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_8, level};
use crate::model::limits::require;
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// The decision on a held item.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum HeldVerdict {
    /// An importer retracts the item.
    #[n(0)]
    Cleared,
    /// The item does not belong in this chart.
    #[n(1)]
    Dismissed,
    /// The item becomes a record.
    #[n(2)]
    Approved,
}

/// Decides a held item. Changes nothing if the item is unknown or already dismissed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SettleHeld {
    #[n(0)]
    pub key: HeldItemKey,
    #[n(1)]
    pub verdict: HeldVerdict,
}

impl Rule for SettleHeld {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let HeldItemKey { patient, item } = self.key;
        let right = match self.verdict {
            HeldVerdict::Cleared => Right::new(Module::Patients, Action::Discard, Object::Patient(patient)),
            HeldVerdict::Dismissed => Right::new(Module::Records, Action::Withdraw, Object::Patient(patient)),
            HeldVerdict::Approved => Right::new(Module::Records, Action::Create, Object::Record(item)),
        };
        let unit = held_item(view, self.key)?.map(|row| row.unit);
        Ok(Right { unit, patient: Some(patient), is_for_any_unit: true, ..right })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Some(row) = held_item(context.view, self.key)?.filter(|row| !row.is_dismissed) else {
            return Ok(Effects::unchanged(0));
        };
        let mut changes = delete_held_item(context.view, self.key)?;
        match self.verdict {
            HeldVerdict::Cleared => {}
            _ if !context.actor.may_see_chart_of(row.unit) => return Err(Rejection::Denied.into()),
            HeldVerdict::Dismissed => {
                // A clinician cannot dismiss this reason: only the person who imports can say who has a patient number.
                require(row.reason != HeldReason::Number, Field::Kind)?;
                let dismissed = HeldItemRow { record: None, is_dismissed: true, ..row };
                put(&mut changes, held_item_row_key(self.key), &dismissed);
            }
            HeldVerdict::Approved => {
                let HeldRecord { kind, authored_at, content } =
                    row.record.ok_or(Rejection::Unknown { what: ObjectKind::Record })?;
                let HeldItemKey { patient, item } = self.key;
                let record = AddRecord { record: item, patient, unit: row.unit, kind, authored_at, content };
                let effects = if level(context.view)? >= LEVEL_8 {
                    let target =
                        ImportTarget { subject: ImportSubject::Record(item), detail: None, replaces_content: true };
                    let write = ImportedCommand {
                        import: row.import,
                        action: ImportAction::Write,
                        rule: &record,
                        targets: vec![target],
                    };
                    write.decide_approved(context)?
                } else {
                    record.decide(context)?
                };
                changes.extend(effects.changes);
            }
        }
        Ok(Effects::changed(u32::from(self.verdict == HeldVerdict::Approved), changes))
    }
}
