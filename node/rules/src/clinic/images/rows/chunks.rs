//! Rows of chunk references, of tombstones, and of the parts that each node should hold.
//!
//! ```text
//! 8d chunk[32] | upload[16] | part u32                           ChunkRow
//! 8e chunk[32]                                                   TombstoneRow
//! 8f node u64 | committed[8] | upload[16] | part u32             ExpectedPartRow
//! ```

use super::{PartId, upload};
use crate::base::id::{ChunkId, NodeId, PatientId, StoreIncarnation, UploadId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View, ViewFault};
use crate::clinic::scan::{RowId, row_readers};
use crate::model::row::{
    KeyRange, PAGE_ROWS_MAX, ViewResult, decode, key, next_key, prefix, prefix_of, read_entries, row_keys,
};
use crate::ops::members::rows::ChunkTotals;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A chunk that may be deleted.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TombstoneRow {
    /// The deletion epoch in which the tombstone was created.
    #[n(0)]
    pub epoch: u64,
    /// When the tombstone was created. A node unlinks the chunk only days later.
    #[n(1)]
    pub at: ClusterTime,
    /// The patient whose chunk it was, if known.
    #[n(2)]
    pub patient: Option<PatientId>,
    /// The stores that have not yet reported the chunk as deleted.
    #[n(3)]
    pub waiting: Vec<ChunkDirectoryRef>,
}

/// One chunk directory of one node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct ChunkDirectoryRef {
    #[n(0)]
    pub node: NodeId,
    #[n(1)]
    pub incarnation: StoreIncarnation,
}

/// The value of a reference from a part to a chunk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChunkRow {
    /// The size of the encrypted chunk file.
    #[n(0)]
    pub stored_bytes: u32,
}

/// A part that a node should hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExpectedPartRow {
    /// The number of chunks in the part.
    #[n(0)]
    pub chunks: u32,
    /// The total size of the part's encrypted chunks.
    #[n(1)]
    pub bytes: u64,
    /// The directory that issued a receipt for the part. The receipt counts only while that is the node's registered directory.
    #[n(2)]
    pub received: Option<StoreIncarnation>,
}

impl ExpectedPartRow {
    /// Returns this part's contribution to a store's totals.
    pub fn totals(&self) -> ChunkTotals {
        ChunkTotals { parts: 1, chunks: u64::from(self.chunks), bytes: self.bytes }
    }
}

row_keys! {
    /// Key of the index row from a chunk to a part that references it.
    pub fn chunk_reference_row_key(chunk: ChunkId, part_id: PartId) = CHUNK;
    pub fn tombstone_row_key(chunk: ChunkId) = TOMBSTONE;
    /// Key of the row that says that a node should hold a part.
    pub fn expected_part_row_key(node: NodeId, committed_at: ClusterTime, part_id: PartId) = EXPECTED;
}

/// Lists the parts that reference a chunk, whatever their upload's state, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn parts_of_chunk(
    view: &dyn View,
    chunk: ChunkId,
    after: Option<PartId>,
    limit: usize,
) -> ViewResult<Vec<(PartId, ChunkRow)>> {
    KeyRange::of_owner(prefix::CHUNK, chunk).after_id(after).entries(view, limit)
}

row_readers! {
    /// Returns a chunk's tombstone, which exists only while it waits for nodes.
    pub fn tombstone(chunk: ChunkId) -> Option<TombstoneRow> = tombstone_row_key;
    /// Returns the row of a part that a node should hold, or `None` if the node need not hold the part.
    pub fn expected_part(node: NodeId, committed_at: ClusterTime, part_id: PartId) -> Option<ExpectedPartRow> =
        expected_part_row_key;
}

/// Tombstones in order of their chunks, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn tombstones(view: &dyn View, after: Option<ChunkId>, limit: usize) -> ViewResult<Vec<(ChunkId, TombstoneRow)>> {
    KeyRange::of_kind(prefix::TOMBSTONE).after_id(after).entries(view, limit)
}

/// A pagination cursor for the parts that a node should hold: the last part of the previous page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ExpectedPartCursor {
    /// When the image was committed.
    pub committed_at: ClusterTime,
    pub part_id: PartId,
}

/// Lists the committed parts placed on a node, by commit time in `order`, beyond `after`, at most `limit` (and
/// [`PAGE_ROWS_MAX`]). The node lacks a part whose `received` is not the node's registered directory.
pub fn expected_parts(
    view: &dyn View,
    node: NodeId,
    order: Order,
    after: Option<ExpectedPartCursor>,
    limit: usize,
) -> ViewResult<Vec<(ExpectedPartCursor, ExpectedPartRow)>> {
    let mut range = KeyRange::of_owner(prefix::EXPECTED, node);
    if let Some(ExpectedPartCursor { committed_at, part_id }) = after {
        range = range.after_in_order(expected_part_row_key(node, committed_at, part_id), order);
    }
    read_entries(view, range, order, limit.min(PAGE_ROWS_MAX), |key| {
        let part_id = PartId::from_key(key)?;
        let at = key.split_last_chunk::<20>().and_then(|(start, _)| start.last_chunk());
        let committed_at = ClusterTime::from_key(*at.ok_or(ViewFault::Row { prefix: prefix_of(key) })?);
        Ok(ExpectedPartCursor { committed_at, part_id })
    })
}

/// The most upload placements that a scan caches, which takes about 4 MiB.
const PLACEMENTS_MAX: usize = 65_536;

/// A chunk that committed images reference, and the nodes that should hold it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlacedChunk {
    pub id: ChunkId,
    /// The size of the encrypted chunk file.
    pub stored_bytes: u32,
    /// The union of the placements of all images that reference the chunk, in ascending order.
    pub nodes: Arc<[NodeId]>,
}

/// A paged scan of the chunks of committed images in id order, each once, with the nodes that should hold it. The list is
/// computed from the chunk references and is not stored (docs/decisions/storage.md). A change between two pages shows only in
/// later pages.
#[derive(Clone, Debug)]
pub struct PlacedChunks {
    range: KeyRange,
    done: bool,
    /// The previous page's last chunk. It is held back, because the next page may have more references to it.
    last: Option<PlacedChunk>,
    placed: BTreeMap<UploadId, Arc<[NodeId]>>,
}

impl PlacedChunks {
    /// Scans all chunks.
    pub fn all() -> Self {
        Self::within(KeyRange::of_kind(prefix::CHUNK))
    }

    /// Scans the chunks whose id begins with this byte.
    pub fn of_partition(first_byte: u8) -> Self {
        Self::within(KeyRange::with_prefix(key(prefix::CHUNK, &[&[first_byte]])))
    }

    fn within(range: KeyRange) -> Self {
        Self { range, done: false, last: None, placed: BTreeMap::new() }
    }

    /// Returns the next chunks, read from at most `rows_max` rows (and [`PAGE_ROWS_MAX`]), or `None` at the end. A page may be
    /// empty before the end.
    pub fn next_page(&mut self, view: &dyn View, rows_max: usize) -> ViewResult<Option<Vec<PlacedChunk>>> {
        if self.done {
            return Ok(self.last.take().map(|last| vec![last]));
        }
        let limit = rows_max.clamp(1, PAGE_ROWS_MAX);
        let rows = view.range(&self.range.from, &self.range.to, Order::Ascending, limit)?;
        self.done = rows.len() < limit;
        let mut page = Vec::new();
        for (key, value) in &rows {
            let fault = || ViewFault::Row { prefix: prefix_of(key) };
            let chunk = key.get(1..).and_then(<[u8]>::first_chunk::<32>).ok_or_else(fault)?;
            let id = ChunkId::from_bytes(*chunk);
            let nodes = self.placement(view, PartId::from_key(key)?.upload)?;
            if nodes.is_empty() {
                continue;
            }
            match &mut self.last {
                Some(last) if last.id == id => {
                    if last.nodes != nodes {
                        let both: BTreeSet<NodeId> = last.nodes.iter().chain(nodes.iter()).copied().collect();
                        last.nodes = both.into_iter().collect();
                    }
                }
                last => {
                    let row: ChunkRow = decode(key, value)?;
                    page.extend(last.replace(PlacedChunk { id, stored_bytes: row.stored_bytes, nodes }));
                }
            }
        }
        if let Some((key, _)) = rows.last() {
            self.range.from = next_key(key);
        }
        Ok(Some(page))
    }

    /// Returns an upload's placement, or no nodes if the upload is not committed.
    fn placement(&mut self, view: &dyn View, id: UploadId) -> ViewResult<Arc<[NodeId]>> {
        if let Some(known) = self.placed.get(&id) {
            return Ok(Arc::clone(known));
        }
        let row = upload(view, id)?.ok_or(ViewFault::Row { prefix: prefix::CHUNK.byte() })?;
        let nodes: Arc<[NodeId]> = Arc::from(if row.is_committed() { row.placement } else { Vec::new() });
        if self.placed.len() >= PLACEMENTS_MAX {
            self.placed.clear();
        }
        self.placed.insert(id, Arc::clone(&nodes));
        Ok(nodes)
    }
}

/// A paged scan of the chunks that one node should hold, to compare with the chunks that the node has.
#[derive(Clone, Debug)]
pub struct ExpectedChunks {
    node: NodeId,
    placed: PlacedChunks,
}

impl ExpectedChunks {
    /// Scans the node's chunks whose id begins with this byte.
    pub fn of_partition(node: NodeId, first_byte: u8) -> Self {
        Self { node, placed: PlacedChunks::of_partition(first_byte) }
    }

    /// Returns the next chunks with their stored sizes. See [`PlacedChunks::next_page`].
    pub fn next_page(&mut self, view: &dyn View, rows_max: usize) -> ViewResult<Option<Vec<(ChunkId, u32)>>> {
        let page = self.placed.next_page(view, rows_max)?;
        let is_placed_here = |chunk: &PlacedChunk| chunk.nodes.contains(&self.node);
        Ok(page.map(|page| page.iter().filter(|chunk| is_placed_here(chunk)).map(|c| (c.id, c.stored_bytes)).collect()))
    }
}

/// Whether any part references the chunk.
pub fn is_chunk_referenced(view: &dyn View, chunk: ChunkId) -> ViewResult<bool> {
    Ok(!parts_of_chunk(view, chunk, None, 1)?.is_empty())
}
