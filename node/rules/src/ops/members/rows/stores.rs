//! Rows of chunk stores: which directory of a node counts, and how much image data is placed on it.
//!
//! ```text
//! 81 node u64                         StoreRow
//! 82 incarnation[16]                  NodeId
//! ```

use crate::base::id::{DiskId, NodeId, StoreIncarnation};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, prefix, read, read_entries, row_keys, trailing_node_id};
use minicbor::{Decode, Encode};

/// Parts, chunks and bytes. A chunk that two parts name counts twice.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChunkTotals {
    /// Parts of manifests.
    #[n(0)]
    pub parts: u64,
    /// The chunks of those parts.
    #[n(1)]
    pub chunks: u64,
    /// Bytes of these chunks' files.
    #[n(2)]
    pub bytes: u64,
}

/// The chunk store of a node.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StoreRow {
    /// Identifies the chunk directory.
    #[n(0)]
    pub incarnation: StoreIncarnation,
    /// The disk that holds the directory.
    #[n(1)]
    pub disk: DiskId,
    /// The disk's storage medium.
    #[n(2)]
    pub medium: String,
    #[n(3)]
    pub registered_at: ClusterTime,
    /// When the directory was retired. A retired directory never counts again.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
    /// The data that committed images place on the node.
    #[n(5)]
    pub expected: ChunkTotals,
    /// The part of `expected` that has a receipt from this directory. The difference is the node's backlog.
    #[n(6)]
    pub received: ChunkTotals,
}

impl ChunkTotals {
    pub fn plus(self, other: Self) -> Self {
        Self {
            parts: self.parts.saturating_add(other.parts),
            chunks: self.chunks.saturating_add(other.chunks),
            bytes: self.bytes.saturating_add(other.bytes),
        }
    }

    /// Subtracts `other`, saturating at zero.
    pub fn minus(self, other: Self) -> Self {
        Self {
            parts: self.parts.saturating_sub(other.parts),
            chunks: self.chunks.saturating_sub(other.chunks),
            bytes: self.bytes.saturating_sub(other.bytes),
        }
    }
}

row_keys! {
    pub fn store_row_key(node: NodeId) = STORE;
    /// The key of the permanent row that maps a directory's incarnation to its node.
    pub fn store_incarnation_row_key(incarnation: StoreIncarnation) = STORE_INCARNATION;
}

/// The last chunk store that a node registered; it may be retired.
pub fn chunk_store(view: &dyn View, node: NodeId) -> ViewResult<Option<StoreRow>> {
    read(view, &store_row_key(node))
}

/// The chunk store of a node, if it has one that is not retired.
pub fn live_store(view: &dyn View, node: NodeId) -> ViewResult<Option<StoreRow>> {
    Ok(chunk_store(view, node)?.filter(|store| store.retired_at.is_none()))
}

/// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) stores, retired ones included, of nodes above `after`, in node id order.
pub fn chunk_stores(view: &dyn View, after: Option<NodeId>, limit: usize) -> ViewResult<Vec<(NodeId, StoreRow)>> {
    let range = KeyRange::of_kind(prefix::STORE).after_cursor(after.map(store_row_key));
    read_entries(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX), trailing_node_id)
}

/// The node that registered this directory, now or before.
pub fn node_of_store_incarnation(view: &dyn View, incarnation: StoreIncarnation) -> ViewResult<Option<NodeId>> {
    read(view, &store_incarnation_row_key(incarnation))
}
