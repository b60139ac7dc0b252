//! Computes from the rows what each node should hold, in one pass over the chunks and one over the images.

use plantao_node_rules::rows::PlacedChunks;
use plantao_node_rules::{ChunkId, ImageId, NodeId, View, ViewFault, rows};
use plantao_node_store::chunks::challenge::ChunkSampler;
use plantao_node_store::chunks::{ChunkSetDigest, PARTITIONS, partition_of};
use std::collections::{BTreeMap, BTreeSet};

/// Rows that are read at a time.
const ROWS_MAX: usize = rows::PAGE_ROWS_MAX;

/// The chunks that one node should hold.
pub(super) struct ExpectedChunks {
    /// The number of distinct chunks.
    pub(super) chunks: u64,
    /// Total stored size of the chunks.
    pub(super) bytes: u64,
    /// A set digest of the chunk ids for each value of their first byte.
    pub(super) digests: Box<[ChunkSetDigest]>,
    /// A random sample of the chunks, for the challenge.
    pub(super) sample: ChunkSampler,
}

/// Totals of the images that have the same placement.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) struct PlacementTotals {
    pub(super) images: u64,
    pub(super) bytes: u64,
}

/// The kind of a file, and the nodes that should hold it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct FilePlacement {
    pub(super) is_backup: bool,
    pub(super) nodes: Vec<NodeId>,
}

impl FilePlacement {
    fn of_upload(upload: &rows::UploadRow) -> Self {
        Self { is_backup: upload.is_backup(), nodes: upload.placement.clone() }
    }
}

/// The chunks and files that all nodes should hold.
#[derive(Default)]
pub(super) struct ExpectedCopies {
    pub(super) nodes: BTreeMap<NodeId, ExpectedChunks>,
    /// Totals of the files, grouped by placement.
    pub(super) placements: BTreeMap<FilePlacement, PlacementTotals>,
}

impl ExpectedCopies {
    /// Computes the expectation from the rows. `on_progress` receives the number of chunks scanned so far.
    pub(super) fn read(
        view: &dyn View,
        seed: [u8; 32],
        sample_chunks: usize,
        on_progress: &mut dyn FnMut(u64),
    ) -> Result<Self, ViewFault> {
        let mut expected = Self::default();
        let mut scan = PlacedChunks::all();
        let mut passed = 0;
        while let Some(page) = scan.next_page(view, ROWS_MAX)? {
            passed += page.len() as u64;
            for chunk in page {
                for node in chunk.nodes.iter() {
                    let of = expected.nodes.entry(*node).or_insert_with(|| ExpectedChunks {
                        chunks: 0,
                        bytes: 0,
                        digests: vec![ChunkSetDigest::default(); PARTITIONS].into(),
                        sample: ChunkSampler::new(seed, sample_chunks),
                    });
                    of.chunks += 1;
                    of.bytes += u64::from(chunk.stored_bytes);
                    of.digests[usize::from(partition_of(&chunk.id))].add_chunk(&chunk.id);
                    of.sample.offer_chunk(chunk.id);
                }
            }
            on_progress(passed);
        }
        let mut after = None;
        loop {
            let page = rows::uploads(view, after, ROWS_MAX)?;
            for (_, upload) in page.iter().filter(|(_, upload)| upload.is_committed()) {
                let amount = expected.placements.entry(FilePlacement::of_upload(upload)).or_default();
                amount.images += 1;
                amount.bytes += upload.bytes;
            }
            match page.last() {
                Some((last, _)) if page.len() == ROWS_MAX => after = Some(*last),
                _ => return Ok(expected),
            }
        }
    }
}

/// The chunks of one partition that one node should hold.
pub(super) fn partition_chunks(view: &dyn View, node: NodeId, partition: u8) -> Result<BTreeSet<ChunkId>, ViewFault> {
    let mut scan = rows::ExpectedChunks::of_partition(node, partition);
    let mut ids = BTreeSet::new();
    while let Some(page) = scan.next_page(view, ROWS_MAX)? {
        ids.extend(page.into_iter().map(|(id, _)| id));
    }
    Ok(ids)
}

/// The consequences of one chunk that a node lacks.
pub(super) struct MissingChunk {
    /// Whether the node's current directory once gave a receipt for the chunk.
    pub(super) lost: bool,
    /// The images that are placed on the node and name the chunk, with their placements.
    pub(super) images: Vec<(ImageId, FilePlacement, u64)>,
}

/// Looks up what a missing chunk belongs to.
pub(super) fn describe_missing_chunk(view: &dyn View, node: NodeId, id: ChunkId) -> Result<MissingChunk, ViewFault> {
    let store = rows::live_store(view, node)?;
    let mut missing = MissingChunk { lost: false, images: Vec::new() };
    let mut after = None;
    loop {
        let page = rows::parts_of_chunk(view, id, after, ROWS_MAX)?;
        for (of, _) in &page {
            let Some(upload) = rows::upload(view, of.upload)? else { continue };
            if !upload.is_committed() || !upload.placement.contains(&node) {
                continue;
            }
            let part = rows::part(view, *of)?;
            if let (Some(receipt), Some(store), Some(part)) = (rows::receipt(view, *of, node)?, &store, part) {
                missing.lost |= receipt.incarnation == store.incarnation && receipt.gc_epoch >= part.epoch;
            }
            missing.images.push((upload.image, FilePlacement::of_upload(&upload), upload.bytes));
        }
        match page.last() {
            Some((last, _)) if page.len() == ROWS_MAX => after = Some(*last),
            _ => return Ok(missing),
        }
    }
}
