//! The steps of a key rotation before the switch: proposing, confirming and cancelling it.

use super::rows::{self, RotationCause, RotationRow, RotationStage};
use crate::base::id::{ActorId, KeyId, NodeId};
use crate::base::view::View;
use crate::clinic::people;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_6};
use crate::model::limits::{MEMBERS_MAX, check_content_sizes, check_not_nil, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::values::Sealed;
use crate::model::wait_clock;
use crate::ops::keys;
use crate::ops::members::layout;
use crate::ops::members::rows::{cluster, join_token_row_key, join_tokens};
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// Limits the epochs, so that the keys of all rotations fit into one page of rows.
const EPOCHS_MAX: u32 = 400;

/// An operator requests new keys. The node has checked the current recovery key, unless that key is lost.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProposeRotation {
    /// The id of the new root key.
    #[n(0)]
    pub root: KeyId,
    /// The new root key, encrypted with the new recovery key.
    #[n(1)]
    pub recovery_slot: Sealed,
    #[n(2)]
    pub cause: RotationCause,
    /// The units that the operator vouches for. They must be exactly the member units, because each member can fetch the key.
    #[n(3)]
    pub units: Vec<NodeId>,
}

impl Rule for ProposeRotation {
    requires_right!(Module::Keys, Action::Create, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.cause == RotationCause::NotExposed { LEVEL_6 } else { LEVEL_5 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.root.is_nil()])?;
        require(self.units.len() <= MEMBERS_MAX, Field::Node)?;
        check_content_sizes(&[&self.recovery_slot])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        // A restore may leave keys under the former epoch without a rotation's row. A second switch would lose them.
        let is_rewrapping = keys::rows::rewrap_cursor(context.view)?.is_some();
        reject_if(is_rewrapping, Rejection::RotationUnderWay)?;
        reject_if(rows::rotation(context.view)?.is_some_and(|row| row.is_under_way()), Rejection::RotationUnderWay)?;
        let units: BTreeSet<_> = self.units.iter().copied().collect();
        reject_if(units != layout::members_with_root_key(context.view)?, Rejection::OtherUnits)?;
        let epoch = cluster(context.view)?.map_or(0, |row| row.epoch).saturating_add(1);
        require(epoch <= EPOCHS_MAX, Field::Content)?;
        let row = RotationRow {
            epoch,
            root: self.root,
            recovery_slot: self.recovery_slot.clone(),
            cause: self.cause,
            proposed_by: context.actor,
            proposed_at: context.now,
            is_recovery_key_typed: false,
            confirmed_by: None,
            due_minute: 0,
            stage: RotationStage::Proposed,
        };
        let mut edit = Edit::new(context.view);
        edit.put(rows::rotation_row_key(), &row);
        // A server that joined with an older token would get the new key although the operator has not vouched for it.
        join_tokens(context.view, PAGE_ROWS_MAX)?.iter().for_each(|row| edit.delete(join_token_row_key(&row.token)));
        announce_in_edit(context, &mut edit, SensitiveKind::RotationProposed)?;
        Ok(Effects::changed(epoch, edit.into_changes()))
    }
}

/// Records that a node has decrypted a recovery slot with the recovery key that an operator typed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteRecoveryKeyCheck {
    /// The root key of the proposed rotation whose recovery key was typed; `None` for the current recovery key.
    #[n(0)]
    pub proposed: Option<KeyId>,
}

impl Rule for NoteRecoveryKeyCheck {
    requires_right!(Module::Keys, Action::Amend, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Some(root) = self.proposed else {
            return Ok(Effects::row(1, rows::recovery_check_row_key(), &context.now));
        };
        let row = RotationRow { is_recovery_key_typed: true, ..load_proposed(context.view, root)? };
        Ok(Effects::row(1, rows::rotation_row_key(), &row))
    }
}

/// A manager agrees to the rotation with this root key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ConfirmRotation(#[n(0)] pub KeyId);

impl Rule for ConfirmRotation {
    requires_right!(Module::Keys, Action::Confirm, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        people::check_signed_in_person(context.view, &context.actor)?;
        let row = load_proposed(context.view, self.0)?;
        reject_if(!row.is_recovery_key_typed, Rejection::WrongStage)?;
        if row.confirmed_by.is_some() {
            return Ok(Effects::unchanged(row.epoch));
        }
        people::check_first_approver_role(context.view, &row.proposed_by)?;
        let mut edit = Edit::new(context.view);
        let mut due_minute = 0;
        if matches!(row.cause, RotationCause::RecoveryKeyLost | RotationCause::CaDriveLost) {
            due_minute = wait_clock::due_minute_after(context.view, wait_clock::ANNOUNCED_DAYS)?;
            announce_in_edit(context, &mut edit, SensitiveKind::RotationWaits)?;
        }
        let row = RotationRow { confirmed_by: Some(context.actor), due_minute, ..row };
        edit.put(rows::rotation_row_key(), &row);
        Ok(Effects::changed(row.epoch, edit.into_changes()))
    }
}

/// Stops the rotation with this root key before its switch.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CancelRotation(#[n(0)] pub KeyId);

impl Rule for CancelRotation {
    requires_right!(Module::Keys, Action::Discard, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_proposed(context.view, self.0)?;
        let mut edit = Edit::new(context.view);
        cancel_rotation(context, &mut edit, &row)?;
        Ok(Effects::changed(row.epoch, edit.into_changes()))
    }
}

fn cancel_rotation(context: &RuleContext<'_>, edit: &mut Edit<'_>, row: &RotationRow) -> ViewResult {
    edit.put(rows::rotation_row_key(), &RotationRow { stage: RotationStage::Cancelled(context.now), ..row.clone() });
    announce_in_edit(context, edit, SensitiveKind::RotationCancelled)
}

/// Reacts to the end of `author`'s access. A rotation that they proposed is cancelled, because they know its recovery key. One
/// that they confirmed waits for another manager.
pub(crate) fn revoke_rotation_steps_by(context: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    let Some(row) = rows::rotation(edit)?.filter(|row| row.stage == RotationStage::Proposed) else { return Ok(()) };
    if row.proposed_by.id == author {
        cancel_rotation(context, edit, &row)?;
    } else if row.confirmed_by.is_some_and(|manager| manager.id == author) {
        edit.put(rows::rotation_row_key(), &RotationRow { confirmed_by: None, due_minute: 0, ..row });
    }
    Ok(())
}

/// The proposing unit reports that it has this root key in a slot. No unit hands it the key again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteRoot(#[n(0)] pub KeyId);

impl Rule for NoteRoot {
    requires_right!(Module::Keys, Action::HandKey, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.0.is_nil()])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        Ok(Effects { node: Some(context.via), ..Effects::row(1, rows::root_key_report_row_key(context.via), &self.0) })
    }
}

/// Loads the rotation with this root key, and rejects one that has switched or was cancelled.
pub(super) fn load_proposed(view: &dyn View, root: KeyId) -> Result<RotationRow, RuleError> {
    let row = rows::rotation(view)?.filter(|row| row.root == root && row.stage == RotationStage::Proposed);
    Ok(row.ok_or(Rejection::WrongStage)?)
}
