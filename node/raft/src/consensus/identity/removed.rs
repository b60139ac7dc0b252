//! Checks whether a node was removed from the cluster.

use plantao_node_rules::{NodeId, View, layout};

/// Whether the rows record that `node` was removed. Unreadable rows give `false`, because the applier stops the node in that
/// case.
pub fn is_removed(rows: &dyn View, node: u64) -> bool {
    layout::is_removed(rows, NodeId(node)).unwrap_or(false)
}
