//! Access rights for reading and changing the cluster's keys, and for handing over the root key.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, Confirm, Create, Discard, HandKey, Read};
    match (role, action) {
        (Role::Operator, Read | Create | Amend | Discard) => RightScope::Cluster,
        (Role::Manager, Read | Confirm | Discard) | (Role::Dpo, Read | Discard) => RightScope::Cluster,
        (Role::Node, HandKey) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}
