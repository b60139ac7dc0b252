//! Access rights for the directory of units, professionals and rooms.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, ChangeState, Create, Read};
    match (role, action) {
        (
            Role::Reception | Role::Clinician | Role::Finance | Role::Manager | Role::Operator | Role::Integration,
            Read,
        ) => Scope::Network,
        (Role::Manager | Role::Integration, Create | Amend | ChangeState) => Scope::OwnUnit,
        (Role::Operator, Create | Amend | ChangeState) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
