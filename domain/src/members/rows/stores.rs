//! Rows of chunk stores: which directory of a node counts, and what images place on it.
//!
//! ```text
//! 81 node u64                         StoreRow
//! 82 incarnation[16]                  NodeId
//! ```

use crate::id::{DiskId, NodeId, StoreIncarnation};
use crate::row::{KeyRange, PAGE_ROWS_MAX, decode, key, last_node, prefix, read};
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// Parts, chunks and bytes. A chunk that two parts name counts twice.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Amount {
    /// Parts of manifests.
    #[n(0)]
    pub parts: u64,
    /// Their chunks.
    #[n(1)]
    pub chunks: u64,
    /// Bytes of these chunks' files.
    #[n(2)]
    pub bytes: u64,
}

/// The chunk store of a node.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StoreRow {
    /// The directory.
    #[n(0)]
    pub incarnation: StoreIncarnation,
    /// The disk below it.
    #[n(1)]
    pub disk: DiskId,
    /// What that disk is.
    #[n(2)]
    pub medium: String,
    /// When this directory was registered.
    #[n(3)]
    pub registered_at: ClusterTime,
    /// When it was given up; it never comes back.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
    /// What committed images place on the node.
    #[n(5)]
    pub expected: Amount,
    /// What of that has a receipt of this directory; `expected` less this is the node's backlog.
    #[n(6)]
    pub received: Amount,
}

impl Amount {
    /// The sum.
    pub fn plus(self, other: Self) -> Self {
        Self {
            parts: self.parts.saturating_add(other.parts),
            chunks: self.chunks.saturating_add(other.chunks),
            bytes: self.bytes.saturating_add(other.bytes),
        }
    }

    /// The rest, never below zero.
    pub fn minus(self, other: Self) -> Self {
        Self {
            parts: self.parts.saturating_sub(other.parts),
            chunks: self.chunks.saturating_sub(other.chunks),
            bytes: self.bytes.saturating_sub(other.bytes),
        }
    }
}

/// Key of a store's row.
pub fn store_key(node: NodeId) -> Vec<u8> {
    key(prefix::STORE, &[&node.0.to_be_bytes()])
}

/// The last chunk store that a node registered; it may be retired.
pub fn store(view: &dyn View, node: NodeId) -> Result<Option<StoreRow>, ViewFault> {
    read(view, &store_key(node))
}

/// The chunk store of a node, if it has one that is not retired.
pub fn live_store(view: &dyn View, node: NodeId) -> Result<Option<StoreRow>, ViewFault> {
    Ok(store(view, node)?.filter(|store| store.retired_at.is_none()))
}

/// Stores in order of their nodes' numbers, retired ones too, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn stores(view: &dyn View, after: Option<NodeId>, limit: usize) -> Result<Vec<(NodeId, StoreRow)>, ViewFault> {
    let mut range = KeyRange::with_start(key(prefix::STORE, &[]));
    if let Some(after) = after {
        range = range.after(&store_key(after));
    }
    let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| Ok((last_node(key)?, decode(key, value)?))).collect()
}

/// Key of the row that says whose directory an incarnation was, for ever.
pub fn store_incarnation_key(incarnation: StoreIncarnation) -> Vec<u8> {
    key(prefix::STORE_INCARNATION, &[incarnation.as_bytes()])
}

/// The node that registered this directory, now or before.
pub fn store_incarnation(view: &dyn View, incarnation: StoreIncarnation) -> Result<Option<NodeId>, ViewFault> {
    read(view, &store_incarnation_key(incarnation))
}
