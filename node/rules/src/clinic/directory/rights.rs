//! Access rights for the directory of units, professionals and rooms.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, ChangeState, Create, Read};
    match (role, action) {
        (
            Role::Reception | Role::Clinician | Role::Finance | Role::Manager | Role::Operator | Role::Integration,
            Read,
        ) => RightScope::Cluster,
        (Role::Manager | Role::Integration, Create | Amend | ChangeState) => RightScope::OwnUnit,
        (Role::Operator, Create | Amend | ChangeState) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}
