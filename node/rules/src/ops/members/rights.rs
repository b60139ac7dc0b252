//! Permissions on the cluster itself: its members, leadership, format level and archives.

use crate::model::audit_entry::Action;
use crate::model::rule::RightScope;
use crate::model::values::Role;

/// Creating a join token is `Amend`, and only a node's own `init` may `Create` a cluster. A leadership handover is `Move`. Only a
/// node may report that it leads.
pub(crate) const fn scope(role: Role, action: Action) -> RightScope {
    use Action::{Amend, ChangeState, Create, Drill, Join, Move, NoteCopies, Read};
    match (role, action) {
        (Role::Operator, Read | Amend | Move | NoteCopies | Drill) => RightScope::Cluster,
        (Role::Node, Create | Join | Move | ChangeState | Drill) => RightScope::Cluster,
        _ => RightScope::Nowhere,
    }
}
