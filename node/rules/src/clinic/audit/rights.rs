//! Access rights for reading the audit trail and for reporting reads.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    match (role, action) {
        (Role::Auditor | Role::Dpo, Action::Read) => RightScope::OwnUnit,
        (Role::Node, Action::Create) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}
