//! Access rights for computers' backups. A computer acts in its unit's integration role, and the rules confine it to its own
//! repository.

use super::rows::{self, ComputerRow};
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Right, RightScope, RuleError};
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{
        Amend, ChangeState, Commit, Confirm, Create, Discard, Expire, HandKey, Hold, NoteCopies, Read, Reset, Restore,
        Review, Revoke, Withdraw,
    };
    match (role, action) {
        (
            Role::Operator,
            Read | Create | Amend | Withdraw | Reset | ChangeState | Restore | Review | Discard | HandKey,
        )
        | (Role::Node, Amend | NoteCopies | Expire) => RightScope::Cluster,
        (Role::Manager, Read | Confirm | Discard)
        | (Role::Auditor | Role::Dpo, Read)
        | (Role::Integration, Commit | Revoke | Hold) => RightScope::OwnUnit,
        _ => RightScope::Nowhere,
    }
}

pub(super) fn right_on_computer(view: &dyn View, computer: &str, action: Action) -> ViewResult<Right> {
    Ok(match rows::computer(view, computer)? {
        Some(row) => Right { unit: Some(row.unit), ..Right::new(Module::Backups, action, Object::Computer(row.id)) },
        None => Right::new(Module::Backups, action, Object::Many),
    })
}

pub(super) fn load_computer(view: &dyn View, computer: &str) -> Result<ComputerRow, RuleError> {
    Ok(rows::computer(view, computer)?.ok_or(Rejection::Unknown { what: ObjectKind::Computer })?)
}

/// Loads a computer's row, and rejects the command if the computer was removed.
pub(super) fn load_active_computer(view: &dyn View, computer: &str) -> Result<ComputerRow, RuleError> {
    let row = load_computer(view, computer)?;
    if row.removed_at.is_some() { Err(Rejection::ComputerRemoved.into()) } else { Ok(row) }
}

/// Implements [`required_right`](crate::model::rule::Rule::required_right) for a command with a `computer` field, given its
/// action.
macro_rules! requires_right_on_computer {
    ($action:expr) => {
        fn required_right(&self, view: &dyn $crate::View) -> Result<$crate::model::rule::Right, $crate::ViewFault> {
            super::rights::right_on_computer(view, &self.computer, $action)
        }
    };
}
pub(super) use requires_right_on_computer;
