//! Access rights for reading and changing the cluster's keys, and for handing over the root key.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, Confirm, Create, Discard, HandKey, Read};
    match (role, action) {
        (Role::Operator, Read | Create | Amend | Discard) => Scope::Network,
        (Role::Manager, Read | Confirm | Discard) | (Role::Dpo, Read | Discard) => Scope::Network,
        (Role::Node, HandKey) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
