//! Whether a node was removed from the network.

use plantao_domain::{NodeId, View, layout};

/// Whether the rows say that this node was removed. Rows that cannot be read say nothing: the applier stops the node for
/// them.
pub fn is_removed(rows: &dyn View, node: u64) -> bool {
    layout::is_removed(rows, NodeId(node)).unwrap_or(false)
}
