//! Permissions to manage people. The rules narrow these rights to the actor's units.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, ChangeState, Confirm, Create, Discard, Extend, Read, Reset, Review, Revoke, SignIn, SignOut};
    match (role, action) {
        (Role::Manager, Read | Create | ChangeState | Confirm | Discard | Reset | Review | Revoke)
        | (Role::Operator, Read | Create | ChangeState | Confirm | Discard | Reset | Revoke)
        | (Role::Dpo, Read | Confirm | Discard | Review)
        | (Role::Node, Amend | Extend | SignIn | SignOut) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}

/// Whether this is a staff role: one manager can invite such a person alone, and they need no second factor inside the clinic.
#[must_use]
pub const fn is_staff(role: Role) -> bool {
    matches!(role, Role::Reception | Role::Clinician | Role::Finance)
}
