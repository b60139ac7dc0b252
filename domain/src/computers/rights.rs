//! Who may do what with computers. A computer acts as a program of its unit, and the rules hold it to its own repository.

use super::rows::{self, ComputerRow};
use crate::outcome::{Rejection, What};
use crate::rule::{Right, Scope, Stop};
use crate::terms::Role;
use crate::trail::{Action, Module, Object};
use crate::view::{View, ViewFault};

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{
        Amend, ChangeState, Commit, Confirm, Create, Discard, Expire, HandKey, Hold, NoteCopies, Read, Reset, Restore,
        Review, Revoke, Withdraw,
    };
    match (role, action) {
        (
            Role::Operator,
            Read | Create | Amend | Withdraw | Reset | ChangeState | Restore | Review | Discard | HandKey,
        )
        | (Role::Node, Amend | NoteCopies | Expire) => Scope::Network,
        (Role::Manager, Read | Confirm | Discard)
        | (Role::Auditor | Role::Dpo, Read)
        | (Role::Integration, Commit | Revoke | Hold) => Scope::OwnUnit,
        _ => Scope::Nowhere,
    }
}

pub(super) fn upon(view: &dyn View, computer: &str, action: Action) -> Result<Right, ViewFault> {
    Ok(match rows::computer(view, computer)? {
        Some(row) => Right { unit: Some(row.unit), ..Right::new(Module::Backups, action, Object::Computer(row.id)) },
        None => Right::new(Module::Backups, action, Object::Many),
    })
}

pub(super) fn known(view: &dyn View, computer: &str) -> Result<ComputerRow, Stop> {
    Ok(rows::computer(view, computer)?.ok_or(Rejection::Unknown { what: What::Computer })?)
}

/// A computer that was not removed.
pub(super) fn in_use(view: &dyn View, computer: &str) -> Result<ComputerRow, Stop> {
    let row = known(view, computer)?;
    if row.removed_at.is_some() { Err(Rejection::ComputerRemoved.into()) } else { Ok(row) }
}

/// The parts of a [`Rule`](crate::rule::Rule) that only differ by the action, for a command with the field `computer`.
macro_rules! upon_computer {
    ($action:ident) => {
        fn right(&self, view: &dyn crate::view::View) -> Result<crate::rule::Right, crate::view::ViewFault> {
            super::rights::upon(view, &self.computer, crate::trail::Action::$action)
        }

        fn level(&self) -> u32 {
            crate::level::LEVEL_5
        }
    };
}
pub(super) use upon_computer;
