//! Finds the chunks that this node should hold and lacks, and the nodes that may have them. It only reads the local
//! rows and the local list of chunks; it fetches, writes and proposes nothing.

use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::images::ChunkHolders;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{ExpectedChunks, ExpectedPartCursor, PAGE_ROWS_MAX, PartId, PartRow, UploadState};
use plantao_node_rules::{ChunkId, ClusterTime, NodeId, StoreIncarnation, UploadId, View, ViewFault, rows};
use plantao_node_store::chunks::ChunkDirectory;
use plantao_text::Phrase;
use std::collections::{BTreeSet, VecDeque};
use std::io;

/// Limit on the parts that are read to find a chunk's holders. These are enough even if more images share the chunk.
const PARTS_OF_CHUNK_MAX: usize = 16;

/// A part that this node should hold, and for which its directory has given no receipt.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct MissingPart {
    pub(super) of: PartId,
    pub(super) committed_at: ClusterTime,
    pub(super) row: PartRow,
    pub(super) is_backup: bool,
    /// Whether the part's patient is booked for today or tomorrow.
    pub(super) is_booked: bool,
}

/// Limits on the chunks that a listing may return. The last part of each kind may exceed them.
#[derive(Clone, Copy, Debug)]
pub(super) struct MissingPartsBudget {
    pub(super) images: usize,
    pub(super) backups: usize,
}

/// Returns parts without a receipt from the directory `registered`: first those of images committed before `before`, newest
/// first, and then those of backups, oldest first. Parts in `skip` are left out.
pub(super) fn parts_without_receipt(
    view: &dyn View,
    node: NodeId,
    registered: StoreIncarnation,
    before: ClusterTime,
    skip: &BTreeSet<PartId>,
    mut budget: MissingPartsBudget,
) -> ViewResult<Vec<MissingPart>> {
    let (mut found, mut after): (_, Option<ExpectedPartCursor>) = (Vec::new(), None);
    if planted(Bug::RepairForgets) {
        return Ok(found);
    }
    let mut take = |ExpectedPartCursor { committed_at, part_id: of }, is_backup| {
        let Some(row) = rows::part(view, of)? else { return Ok(0) };
        let chunks = row.chunks.len();
        found.push(MissingPart { of, committed_at, row, is_backup, is_booked: false });
        Ok::<_, ViewFault>(chunks)
    };
    let mut oldest_backups = VecDeque::new();
    loop {
        let page = rows::expected_parts(view, node, Order::Descending, after, PAGE_ROWS_MAX)?;
        after = page.last().map(|(last, _)| *last);
        for (place, row) in &page {
            if row.received == Some(registered) || skip.contains(&place.part_id) {
                continue;
            }
            if rows::upload(view, place.part_id.upload)?.is_some_and(|upload| upload.is_backup()) {
                oldest_backups.push_front(*place);
                oldest_backups.truncate(budget.backups);
            } else if place.committed_at < before {
                budget.images = budget.images.saturating_sub(take(*place, false)?);
                if budget.images == 0 {
                    return Ok(found);
                }
            }
        }
        if page.len() < PAGE_ROWS_MAX {
            break;
        }
    }
    for place in oldest_backups {
        if budget.backups > 0 {
            budget.backups = budget.backups.saturating_sub(take(place, true)?);
        }
    }
    Ok(found)
}

/// Returns the parts of these uploads that [`parts_without_receipt`] would find, in upload order. Adds them to `skip`, and
/// reduces `budget`.
pub(super) fn upload_parts_without_receipt(
    view: &dyn View,
    node: NodeId,
    registered: StoreIncarnation,
    uploads: &[UploadId],
    before: ClusterTime,
    skip: &mut BTreeSet<PartId>,
    budget: &mut MissingPartsBudget,
) -> ViewResult<Vec<MissingPart>> {
    let mut missing = Vec::new();
    for upload in uploads.iter().copied().filter(|_| !planted(Bug::RepairForgets)) {
        let state = rows::upload(view, upload)?.map(|row| row.state);
        let Some(UploadState::Committed(committed_at)) = state else { continue };
        for (part, row) in rows::parts(view, upload, None, PAGE_ROWS_MAX)? {
            let of = PartId { upload, part };
            let is_missing =
                rows::expected_part(view, node, committed_at, of)?.is_some_and(|it| it.received != Some(registered));
            if is_missing && committed_at < before && skip.insert(of) {
                budget.images = budget.images.saturating_sub(row.chunks.len());
                missing.push(MissingPart { of, committed_at, row, is_backup: false, is_booked: true });
            }
            if budget.images == 0 {
                return Ok(missing);
            }
        }
    }
    Ok(missing)
}

/// Whether this node should hold a chunk, because a committed image that is placed here refers to it.
pub(super) fn should_hold_chunk(view: &dyn View, node: NodeId, chunk: ChunkId) -> ViewResult<bool> {
    for (of, _) in rows::parts_of_chunk(view, chunk, None, PAGE_ROWS_MAX)? {
        let row = rows::upload(view, of.upload)?;
        if row.is_some_and(|row| matches!(row.state, UploadState::Committed(_)) && row.placement.contains(&node)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Why a comparison ended early.
#[derive(Debug, thiserror::Error)]
pub(super) enum CompareError {
    #[error("{}", Phrase("request-fetch-state"))]
    State(#[from] ViewFault),
    #[error("the names of the chunk directory cannot be listed")]
    Names(#[source] io::Error),
}

/// Returns the chunks of `partition` that this directory gave a receipt for and no longer has, with their stored sizes. Chunks
/// without a receipt are left out, because the rows already show them as missing.
pub(super) fn lost_chunks(
    view: &dyn View,
    directory: &ChunkDirectory,
    node: NodeId,
    registered: StoreIncarnation,
    partition: u8,
) -> Result<Vec<(ChunkId, u32)>, CompareError> {
    let mut lost_chunks = Vec::new();
    let mut expected = ExpectedChunks::of_partition(node, partition);
    while let Some(page) = expected.next_page(view, PAGE_ROWS_MAX)? {
        for (chunk, bytes) in page {
            if directory.find_in_index(&chunk).is_none() && has_receipt(view, node, registered, chunk)? {
                lost_chunks.push((chunk, bytes));
            }
        }
    }
    Ok(lost_chunks)
}

fn has_receipt(view: &dyn View, node: NodeId, registered: StoreIncarnation, chunk: ChunkId) -> ViewResult<bool> {
    for (of, _) in rows::parts_of_chunk(view, chunk, None, PAGE_ROWS_MAX)? {
        if rows::receipt(view, of, node)?.is_some_and(|receipt| receipt.incarnation == registered) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the other nodes that may have a chunk, best first: nodes with a valid receipt, then the same site, then units before
/// off-site nodes. Returns `None` if no part refers to the chunk or it is due for deletion; it must not be fetched then.
pub(super) fn candidate_holders(view: &dyn View, us: NodeId, chunk: ChunkId) -> ViewResult<Option<Vec<NodeId>>> {
    let parts = rows::parts_of_chunk(view, chunk, None, PARTS_OF_CHUNK_MAX)?;
    if parts.is_empty() || rows::tombstone(view, chunk)?.is_some() {
        return Ok(None);
    }
    let stores = ChunkHolders::read(view)?.by_node;
    let mut receipts = BTreeSet::new();
    for (of, _) in parts {
        for (node, receipt) in rows::receipts(view, of)? {
            if stores.get(&node).is_some_and(|holder| holder.incarnation == receipt.incarnation) {
                receipts.insert(node);
            }
        }
    }
    let site = stores.get(&us).map(|holder| holder.site.clone());
    let mut others: Vec<_> = stores.iter().filter(|(node, _)| **node != us).collect();
    others.sort_by_key(|(node, holder)| {
        (!receipts.contains(node), Some(&holder.site) != site.as_ref(), holder.off_site, **node)
    });
    Ok(Some(others.into_iter().map(|(node, _)| *node).collect()))
}

#[cfg(test)]
#[path = "wanted_tests.rs"]
mod tests;
