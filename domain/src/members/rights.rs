//! Permissions on the cluster itself: its members, leadership, format level and archives.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

/// Creating a join token is `Amend`, and only a node's own `init` may `Create` a cluster. A leadership handover is `Move`. Only a
/// node may report that it leads.
pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, ChangeState, Create, Drill, Join, Move, NoteCopies, Read};
    match (role, action) {
        (Role::Operator, Read | Amend | Move | NoteCopies | Drill) => Scope::Network,
        (Role::Node, Create | Join | Move | ChangeState | Drill) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
