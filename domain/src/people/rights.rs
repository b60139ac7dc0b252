//! Who manages people. The rules narrow these rights to the actor's units.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, Confirm, Create, Read, Reset, Review, Revoke, SignIn, SignOut};
    match (role, action) {
        (Role::Manager, Read | Create | Confirm | Reset | Review | Revoke)
        | (Role::Operator, Read | Create | Confirm | Reset | Revoke)
        | (Role::Dpo, Read | Confirm | Review)
        | (Role::Node, Amend | SignIn | SignOut) => Scope::Network,
        _ => Scope::Nowhere,
    }
}

/// One manager invites these roles alone, and they need no second factor inside the clinic.
#[must_use]
pub const fn is_staff(role: Role) -> bool {
    matches!(role, Role::Reception | Role::Clinician | Role::Finance)
}
