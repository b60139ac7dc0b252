//! Declares the fate of a server or a copy that is out of use. Only an operator can know it, and the erasure reports repeat the
//! declaration.

use super::rows::KeyHolder;
use crate::base::view::View;
use crate::clinic::erasure_rows;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::reject_if;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::rule::{Effects, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::ops::backup::rows::{archive_copies, forgotten_copies};
use crate::ops::members::cluster::load_node;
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
    match holder {
        KeyHolder::Node(node) => {
            load_node(view, node)?;
            reject_if(!is_removed(view, node)?, Rejection::StillAMember)?;
        }
        KeyHolder::Copy(copy) => {
            reject_if(archive_copies(view)?.iter().any(|(id, _)| *id == copy), Rejection::StillAMember)?;
            let is_forgotten = forgotten_copies(view)?.iter().any(|(id, _)| *id == copy);
            reject_if(!is_forgotten, Rejection::Unknown { what: ObjectKind::Copy })?;
        }
    }
    Ok(())
}
