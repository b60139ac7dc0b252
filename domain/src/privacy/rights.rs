//! Who may keep and erase patients. Operators see erasures and may stop one, but begin none.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, Block, Confirm, Create, Discard, Erase, NoteCopies, Read, Restore, Review, Revoke};
    match (role, action) {
        (Role::Dpo, Read | Review | Create | Confirm | Discard | Block | Revoke | Amend | Restore)
        | (Role::Manager, Read | Review | Confirm | Discard | Revoke)
        | (Role::Operator, Read | Discard | NoteCopies)
        | (Role::Auditor, Read)
        | (Role::Node, Erase) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
