//! Declares the fate of a server or a copy that is out of use. Only an operator can know it, and the erasure reports repeat the
//! declaration.

use super::rows::KeyHolder;
use crate::base::view::View;
use crate::clinic::erasure_rows;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::rule::{Effects, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::ops::backup::rows::{archive_copies, forgotten_copies};
use crate::ops::members::layout::is_removed;
use minicbor::{Decode, Encode};

/// An operator declares that the disks of a removed node, or a forgotten copy, are destroyed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeclareDestroyed(#[n(0)] pub KeyHolder);

impl Rule for DeclareDestroyed {
    requires_right!(Module::Privacy, Action::NoteCopies, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_key_holder_unused(context.view, self.0)?;
        if erasure_rows::declared_destroyed_at(context.view, self.0)?.is_some() {
            return Ok(Effects::unchanged(1));
        }
        Ok(Effects::row(1, erasure_rows::destruction_row_key(self.0), &context.now))
    }
}

/// An operator declares that a removed node or a forgotten copy is stolen or lost, so that nobody can clean it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeclareStolen(#[n(0)] pub KeyHolder);

impl Rule for DeclareStolen {
    requires_right!(Module::Privacy, Action::NoteCopies, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_key_holder_unused(context.view, self.0)?;
        if erasure_rows::declared_stolen_at(context.view, self.0)?.is_some() {
            return Ok(Effects::unchanged(1));
        }
        Ok(Effects::row(1, erasure_rows::theft_row_key(self.0), &context.now))
    }
}

fn check_key_holder_unused(view: &dyn View, holder: KeyHolder) -> Result<(), RuleError> {
    let is_out_of_use = match holder {
        KeyHolder::Node(node) => {
            crate::ops::members::rows::node(view, node)?.ok_or(Rejection::Unknown { what: ObjectKind::Node })?;
            is_removed(view, node)?
        }
        KeyHolder::Copy(copy) => {
            let is_used = archive_copies(view)?.iter().any(|(id, _)| *id == copy);
            if !is_used && forgotten_copies(view)?.iter().all(|(id, _)| *id != copy) {
                return Err(Rejection::Unknown { what: ObjectKind::Copy }.into());
            }
            !is_used
        }
    };
    if is_out_of_use { Ok(()) } else { Err(Rejection::StillAMember.into()) }
}
