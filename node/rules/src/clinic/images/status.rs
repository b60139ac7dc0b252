//! Computes an image's replication status from the receipts of current stores. A receipt says only that the bytes were durable
//! when it was issued. Each node's scrub checks whether they still are.

use super::limits::{COPIES_WANTED, SITES_MIN};
use super::rows::{self, PartId, PartRow, ReceiptRow};
use crate::base::id::{DiskId, NodeId, StoreIncarnation, UploadId};
use crate::base::view::View;
use crate::model::row::{PAGE_ROWS_MAX, ViewResult};
use crate::ops::members;
use crate::ops::members::rows::{NodeDescription, StoreRow};
use std::collections::{BTreeMap, BTreeSet};

/// A node with a live chunk store.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChunkHolder {
    /// The node's chunk directory.
    pub incarnation: StoreIncarnation,
    /// The disk that holds the directory.
    pub disk: DiskId,
    /// The kind of disk, such as `ssd`.
    pub medium: String,
    pub site: String,
    pub country: String,
    /// Whether the node is off-site. An off-site node never holds the root key.
    pub off_site: bool,
}

impl ChunkHolder {
    fn read_for(view: &dyn View, node: NodeId) -> ViewResult<Option<Self>> {
        let Some((store, row)) = members::rows::live_store(view, node)?.zip(members::rows::node(view, node)?) else {
            return Ok(None);
        };
        let StoreRow { incarnation, disk, medium, .. } = store;
        let NodeDescription { site, country, keyed, .. } = row.description;
        Ok(Some(Self { incarnation, disk, medium, site, country, off_site: !keyed }))
    }
}

/// All nodes with a live chunk store, read once to evaluate many images.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct ChunkHolders {
    pub by_node: BTreeMap<NodeId, ChunkHolder>,
}

impl ChunkHolders {
    /// Reads the current holders, at most [`PAGE_ROWS_MAX`].
    pub fn read(view: &dyn View) -> ViewResult<Self> {
        Self::read_among(view, members::rows::chunk_stores(view, None, PAGE_ROWS_MAX)?.iter().map(|(node, _)| *node))
    }

    fn read_among(view: &dyn View, nodes: impl Iterator<Item = NodeId>) -> ViewResult<Self> {
        let mut by_node = BTreeMap::new();
        for node in nodes {
            by_node.extend(ChunkHolder::read_for(view, node)?.map(|holder| (node, holder)));
        }
        Ok(Self { by_node })
    }

    /// The holders that may take further files, because they are not leaving the cluster.
    pub fn read_non_leaving(view: &dyn View) -> ViewResult<Self> {
        let leaving = members::layout::leaving_members(view)?;
        Ok(Self::read(view)?.filtered(|node| !leaving.contains_key(node)))
    }

    /// The holders that `is_wanted` selects.
    #[must_use]
    pub fn filtered(&self, is_wanted: impl Fn(&NodeId) -> bool) -> Self {
        let wanted = self.by_node.iter().filter(|(node, _)| is_wanted(node));
        Self { by_node: wanted.map(|(node, holder)| (*node, holder.clone())).collect() }
    }
}

/// Counts copies by their receipts. For an image, each field describes the part that is weakest in that respect.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct CopyCounts {
    /// The nodes that have every part.
    pub nodes: BTreeSet<NodeId>,
    /// The lowest number of nodes that hold any one part.
    pub copies: u32,
    /// The lowest number of sites that hold any one part.
    pub sites: u32,
    /// Whether each part is on an off-site node.
    pub off_site: bool,
}

/// Counts the copies of one part. Receipts of lost stores, and receipts older than the part's deletion epoch, are ignored.
pub(super) fn copies_of_part(view: &dyn View, part_id: PartId, part: &PartRow) -> ViewResult<CopyCounts> {
    let receipts = rows::receipts(view, part_id)?;
    let holders = ChunkHolders::read_among(view, receipts.iter().map(|(node, _)| *node))?;
    Ok(count_copies(&holders, part, &receipts))
}

fn count_copies(holders: &ChunkHolders, part: &PartRow, receipts: &[(NodeId, ReceiptRow)]) -> CopyCounts {
    let counting = receipts.iter().filter_map(|(node, receipt)| {
        let holder = holders.by_node.get(node)?;
        let counts = holder.incarnation == receipt.incarnation && receipt.gc_epoch >= part.epoch;
        counts.then_some((*node, holder))
    });
    let valid_holders: BTreeMap<NodeId, &ChunkHolder> = counting.collect();
    // The count fits, because at most one page of receipts is read.
    let number = |count_copies: usize| u32::try_from(count_copies).unwrap_or(u32::MAX);
    CopyCounts {
        copies: number(valid_holders.len()),
        sites: number(valid_holders.values().map(|holder| &holder.site).collect::<BTreeSet<_>>().len()),
        off_site: valid_holders.values().any(|holder| holder.off_site),
        nodes: valid_holders.into_keys().collect(),
    }
}

impl CopyCounts {
    /// Counts the copies of an upload's stored parts. An upload without parts has no copies.
    pub fn read_for(view: &dyn View, holders: &ChunkHolders, upload: UploadId) -> ViewResult<Self> {
        let mut weakest: Option<Self> = None;
        for (part, part_row) in rows::parts(view, upload, None, PAGE_ROWS_MAX)? {
            let part_counts = count_copies(holders, &part_row, &rows::receipts(view, PartId { upload, part })?);
            weakest = Some(match weakest {
                None => part_counts,
                Some(before) => Self {
                    nodes: before.nodes.intersection(&part_counts.nodes).copied().collect(),
                    copies: before.copies.min(part_counts.copies),
                    sites: before.sites.min(part_counts.sites),
                    off_site: before.off_site && part_counts.off_site,
                },
            });
        }
        Ok(weakest.unwrap_or_default())
    }

    /// Derives a committed image's status from these counts.
    pub fn status(&self, holders: &ChunkHolders) -> ImageStatus {
        let all = u32::try_from(holders.by_node.len()).unwrap_or(u32::MAX);
        if self.sites < SITES_MIN {
            ImageStatus::AtRisk
        } else if self.copies < COPIES_WANTED.min(all) {
            ImageStatus::Committed
        } else if !self.off_site {
            ImageStatus::Replicated
        } else {
            ImageStatus::Protected
        }
    }
}

/// How safe a committed image is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ImageStatus {
    /// A store was lost after the commit, so fewer than two sites have the image until it is repaired.
    AtRisk,
    /// The image is on two sites.
    Committed,
    /// The image has three copies, or as many as there are nodes.
    Replicated,
    /// The image is replicated, and one copy is off-site.
    Protected,
}
