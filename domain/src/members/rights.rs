//! Who may do what with the network itself: its members, its lead, its format level and its archives.

use crate::rule::Scope;
use crate::terms::Role;
use crate::trail::Action;

/// Who may let a node in does so by a token, which amends the cluster; only a node's own `init` creates one. To hand the
/// lead over is a move of it; only a leader says that it leads.
pub(crate) const fn scope(role: Role, action: Action) -> Scope {
    use Action::{Amend, ChangeState, Create, Drill, Join, Move, NoteCopies, Read};
    match (role, action) {
        (Role::Operator, Read | Amend | Move | NoteCopies | Drill) => Scope::Network,
        (Role::Node, Create | Join | Move | ChangeState | Drill) => Scope::Network,
        _ => Scope::Nowhere,
    }
}
