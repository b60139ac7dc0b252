//! Access rights for reading the audit trail and for reporting reads.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    match (role, action) {
        (Role::Auditor | Role::Dpo, Action::Read) => Scope::OwnUnit,
        (Role::Node, Action::Create) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
