//! Tracks which chunk of one upload is durable on which node. From that it decides what to send next, which bytes to
//! drop from memory, and what may be acknowledged. It uses no network, disk or clock.
//!
//! ```text
//! add(place, entry, bytes) ─► next(node) ─► sent ─► record_receipt(node, place, receipt) ─► ready? parts and receipts
//!                                 ▲           └► failed(node): others go on ─► no second site? the off-site node too
//! ```
//! A chunk's bytes stay in memory until every node that is currently being fed has them. A node that is fed later gets
//! the chunk from a disk.

use crate::images::chunks::convert::ChunkReceipt;
use bytes::Bytes;
use plantao_node_rules::clinic::images::{
    ChunkEntry, ManifestPart, PART_CHUNKS_MAX, PART_OF_THUMBNAIL, Receipt, SITES_MIN, part_digest,
};
use plantao_node_rules::{ChunkId, NodeId, StoreIncarnation, UploadId};
use std::collections::{BTreeMap, BTreeSet};

/// The thumbnail's position among the chunks of an upload.
pub(super) const THUMBNAIL: u32 = u32::MAX;
/// Limit on the chunks of one upload that are buffered in memory.
pub(super) const MEMORY_CHUNKS_MAX: usize = 6;

/// A node that is to hold the image.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TargetSite {
    pub(crate) name: String,
    pub(crate) is_off_site: bool,
    pub(crate) is_local: bool,
    /// The node is behind a capped link. It fetches its copies itself, unless a client waits for them.
    pub(crate) is_capped: bool,
}

struct TargetNode {
    site: TargetSite,
    incarnation: Option<StoreIncarnation>,
    /// For each chunk position that the node holds, the deletion epoch of its receipt.
    held: BTreeMap<u32, u64>,
    /// Positions that the node holds according to the notes of an earlier attempt. They are verified before they are sent again.
    unverified: BTreeSet<u32>,
    in_flight: BTreeSet<u32>,
    failing: bool,
    /// Parts whose receipt is in the log.
    logged: BTreeSet<u32>,
}

/// One chunk to send to one node.
pub(super) struct SendJob {
    pub(super) position: u32,
    pub(crate) id: ChunkId,
    /// `None` if the bytes are no longer in memory.
    pub(crate) bytes: Option<Bytes>,
}

/// The copies of one upload.
pub(super) struct UploadCopies {
    upload: UploadId,
    entries: BTreeMap<u32, ChunkEntry>,
    memory: BTreeMap<u32, Bytes>,
    targets: BTreeMap<NodeId, TargetNode>,
    /// Whether chunks are also sent to off-site nodes, because no other second site exists or the client no longer waits.
    includes_off_site: bool,
}

impl UploadCopies {
    pub(crate) fn new(upload: UploadId, sites: BTreeMap<NodeId, TargetSite>) -> Self {
        let targets = sites.into_iter().map(|(node, site)| (node, TargetNode::new(site))).collect();
        let mut copies =
            Self { upload, entries: BTreeMap::new(), memory: BTreeMap::new(), targets, includes_off_site: false };
        copies.ensure_second_site();
        copies
    }

    /// Records the chunk at `position`. Returns `false` if a different chunk is already there.
    pub(super) fn add_chunk(&mut self, position: u32, entry: ChunkEntry, bytes: Option<Bytes>) -> bool {
        if let Some(before) = self.entries.get(&position) {
            return *before == entry;
        }
        self.entries.insert(position, entry);
        self.memory.extend(bytes.map(|bytes| (position, bytes)));
        true
    }

    pub(crate) fn chunk_entry(&self, position: u32) -> Option<ChunkEntry> {
        self.entries.get(&position).copied()
    }

    pub(super) fn has_buffer_room(&self) -> bool {
        self.memory.len() < MEMORY_CHUNKS_MAX
    }

    pub(crate) fn target_nodes(&self) -> Vec<NodeId> {
        self.targets.keys().copied().collect()
    }

    /// Notes that a node claims to have a chunk. The claim must be verified.
    pub(super) fn mark_unverified(&mut self, node: NodeId, position: u32) {
        if let Some(target) = self.targets.get_mut(&node) {
            target.unverified.insert(position);
        }
    }

    fn is_receiving(&self, target: &TargetNode) -> bool {
        target.site.is_local || !target.site.is_off_site || self.includes_off_site
    }

    /// Returns the next chunk to send to a node, and marks it as in flight. Returns `None` while the node is not being fed.
    pub(super) fn next_job(&mut self, node: NodeId) -> Option<SendJob> {
        let target = self.targets.get(&node).filter(|target| self.is_receiving(target))?;
        let wanted = |position: &u32| {
            !target.held.contains_key(position)
                && !target.in_flight.contains(position)
                && !target.unverified.contains(position)
        };
        let (position, entry) = self.entries.iter().find(|(position, _)| wanted(position))?;
        let (position, id) = (*position, entry.chunk);
        let bytes = self.memory.get(&position).cloned();
        self.targets.get_mut(&node)?.in_flight.insert(position);
        Some(SendJob { position, id, bytes })
    }

    /// Returns up to `limit` chunks that the node claims to have and that are not verified yet.
    pub(super) fn chunks_to_verify(&self, node: NodeId, limit: usize) -> Vec<(u32, ChunkId)> {
        let target = self.targets.get(&node).filter(|target| self.is_receiving(target));
        let positions = target.into_iter().flat_map(|target| &target.unverified);
        positions.filter_map(|position| Some((*position, self.entries.get(position)?.chunk))).take(limit).collect()
    }

    /// Records the result of verifying a chunk that the node claimed to have.
    pub(super) fn record_verification(&mut self, node: NodeId, position: u32, receipt: Option<ChunkReceipt>) {
        if let Some(target) = self.targets.get_mut(&node) {
            target.unverified.remove(&position);
        }
        if let Some(receipt) = receipt {
            self.record_receipt(node, position, receipt);
        }
    }

    pub(super) fn record_receipt(&mut self, node: NodeId, position: u32, receipt: ChunkReceipt) {
        let Some(target) = self.targets.get_mut(&node) else { return };
        target.in_flight.remove(&position);
        target.failing = false;
        if target.incarnation != Some(receipt.incarnation) {
            // The node has a new chunk directory, so the chunks in its former directory are gone.
            target.incarnation = Some(receipt.incarnation);
            target.held.clear();
            target.logged.clear();
        }
        target.held.insert(position, receipt.gc_epoch);
        self.release_buffers();
    }

    /// Records that sending a chunk to a node failed.
    pub(super) fn record_failure(&mut self, node: NodeId, position: u32) {
        if let Some(target) = self.targets.get_mut(&node) {
            target.in_flight.remove(&position);
        }
        self.set_failing(node, true);
    }

    /// Marks a node as failing or as reachable again.
    pub(super) fn set_failing(&mut self, node: NodeId, failing: bool) {
        if let Some(target) = self.targets.get_mut(&node) {
            target.failing = failing;
        }
        self.ensure_second_site();
        self.release_buffers();
    }

    /// Starts feeding off-site nodes if the other working nodes are not on two sites.
    fn ensure_second_site(&mut self) {
        let usable = |target: &&TargetNode| !target.site.is_off_site && !target.failing;
        let sites: BTreeSet<&str> =
            self.targets.values().filter(usable).map(|target| target.site.name.as_str()).collect();
        if sites.len() < SITES_MIN as usize {
            self.includes_off_site = true;
        }
    }

    /// Starts feeding every node, once the client no longer waits for the acknowledgement. Nodes behind a capped link are
    /// dropped: they fetch their missing chunks themselves, because they know which image is the newest.
    pub(super) fn enable_all_targets(&mut self) {
        let places = self.entries.len();
        self.targets.retain(|_, target| !target.site.is_capped || target.held.len() == places);
        self.includes_off_site = true;
    }

    fn release_buffers(&mut self) {
        let fed: Vec<&TargetNode> = self.targets.values().filter(|target| self.is_receiving(target)).collect();
        self.memory.retain(|position, _| {
            let is_held = |target: &&&TargetNode| target.held.contains_key(position);
            let somewhere = fed.iter().any(|target| is_held(&target));
            !somewhere || !fed.iter().all(|target| target.failing || is_held(&target))
        });
    }

    /// Replaces the set of target nodes. Nodes that remain keep their progress.
    pub(super) fn set_targets(&mut self, sites: BTreeMap<NodeId, TargetSite>) {
        self.targets.retain(|node, _| sites.contains_key(node));
        for (node, site) in sites {
            self.targets.entry(node).or_insert_with(|| TargetNode::new(site));
        }
        self.ensure_second_site();
    }

    /// Returns the nodes that hold, or claim to hold, the chunk at `position`. This node comes first.
    pub(crate) fn holders_of(&self, position: u32) -> Vec<NodeId> {
        let holds = |target: &TargetNode| target.held.contains_key(&position) || target.unverified.contains(&position);
        let mut holders = Vec::from_iter(self.targets.iter().filter(|(_, target)| holds(target)));
        holders.sort_by_key(|(_, target)| !target.site.is_local);
        holders.into_iter().map(|(node, _)| *node).collect()
    }

    /// Whether every received chunk is durable on this node. If this node is not a target, any target will do.
    pub(super) fn is_durable_here(&self) -> bool {
        let local = self.targets.values().find(|target| target.site.is_local);
        self.entries.keys().all(|position| match local {
            Some(local) => local.held.contains_key(position),
            None => self.targets.values().any(|target| target.held.contains_key(position)),
        })
    }

    /// Returns the smallest number of sites on which any chunk is durable.
    pub(super) fn site_count(&self) -> u32 {
        let of = |position: &u32| {
            let holders = self.targets.values().filter(|target| target.held.contains_key(position));
            holders.map(|target| target.site.name.as_str()).collect::<BTreeSet<_>>().len()
        };
        // Bounded by the nodes of a placement.
        self.entries.keys().map(of).min().map_or(0, |sites| u32::try_from(sites).unwrap_or(u32::MAX))
    }

    /// Whether the upload is waiting for an off-site copy as its second site.
    pub(super) fn waits_for_off_site(&self) -> bool {
        let off_site = self.targets.values().any(|target| target.site.is_off_site);
        self.includes_off_site && off_site && !self.entries.is_empty() && self.site_count() < SITES_MIN
    }

    /// Whether the upload counts on a node that still lacks a chunk.
    pub(super) fn waits_for_node(&self, node: NodeId) -> bool {
        let lacks = |target: &TargetNode| target.held.len() < self.entries.len();
        self.targets.get(&node).is_some_and(|target| self.is_receiving(target) && !target.failing && lacks(target))
    }

    /// Returns the nodes that currently fail to accept chunks.
    pub(crate) fn failing_nodes(&self) -> BTreeSet<NodeId> {
        self.targets.iter().filter(|(_, target)| target.failing).map(|(node, _)| *node).collect()
    }

    /// Whether every target node holds every received chunk.
    pub(super) fn is_complete(&self) -> bool {
        self.targets.values().all(|target| self.entries.keys().all(|position| target.held.contains_key(position)))
    }

    /// Returns the parts of the manifest. Call it once all chunks are there.
    pub(crate) fn manifest_parts(&self) -> Vec<ManifestPart> {
        let mut parts: BTreeMap<u32, Vec<ChunkEntry>> = BTreeMap::new();
        for (position, entry) in &self.entries {
            parts.entry(part_number_of(*position)).or_default().push(*entry);
        }
        parts.into_iter().map(|(part, chunks)| ManifestPart { part, chunks }).collect()
    }

    /// Returns a receipt for each part and each node that holds the whole part.
    pub(crate) fn receipts(&self) -> Vec<Receipt> {
        let mut receipts = Vec::new();
        for ManifestPart { part, chunks } in self.manifest_parts() {
            let digest = part_digest(self.upload, part, &chunks);
            let places = || self.entries.keys().filter(|position| part_number_of(**position) == part);
            for (node, target) in &self.targets {
                let epochs: Option<Vec<u64>> = places().map(|position| target.held.get(position).copied()).collect();
                let oldest = epochs.and_then(|epochs| epochs.into_iter().min());
                let Some((incarnation, gc_epoch)) = target.incarnation.zip(oldest) else { continue };
                receipts.push(Receipt { upload: self.upload, part, node: *node, incarnation, digest, gc_epoch });
            }
        }
        receipts
    }

    /// As [`Self::receipts`], without those that the log has.
    pub(super) fn unlogged_receipts(&self) -> Vec<Receipt> {
        let logged = |receipt: &Receipt| {
            self.targets.get(&receipt.node).is_some_and(|target| target.logged.contains(&receipt.part))
        };
        self.receipts().into_iter().filter(|receipt| !logged(receipt)).collect()
    }

    /// Notes that the log has these receipts.
    pub(super) fn mark_logged(&mut self, receipts: &[Receipt]) {
        for receipt in receipts {
            if let Some(target) = self.targets.get_mut(&receipt.node)
                && target.incarnation == Some(receipt.incarnation)
            {
                target.logged.insert(receipt.part);
            }
        }
    }

    /// Discards all receipts after the cluster has rejected some. Every copy is then verified again on its node.
    pub(super) fn invalidate_receipts(&mut self) {
        for target in self.targets.values_mut() {
            let held = std::mem::take(&mut target.held);
            target.unverified.extend(held.into_keys());
            target.incarnation = None;
            target.logged.clear();
        }
    }
}

impl TargetNode {
    fn new(site: TargetSite) -> Self {
        let (held, unverified, in_flight, logged) = Default::default();
        Self { site, incarnation: None, held, unverified, in_flight, failing: false, logged }
    }
}

/// Returns the part of the manifest that contains the chunk at `position`.
fn part_number_of(position: u32) -> u32 {
    if position == THUMBNAIL {
        return PART_OF_THUMBNAIL;
    }
    // The conversion cannot fail, because the limit is 512.
    position / u32::try_from(PART_CHUNKS_MAX).unwrap_or(512)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const UNIT: NodeId = NodeId(1);
    const OTHER: NodeId = NodeId(2);
    const OFF_SITE: NodeId = NodeId(3);

    fn copies() -> UploadCopies {
        let site = |name: &str, is_off_site, is_local| TargetSite {
            name: name.to_owned(),
            is_off_site,
            is_local,
            is_capped: false,
        };
        let sites = BTreeMap::from([
            (UNIT, site("centro", false, true)),
            (OTHER, site("jardins", false, false)),
            (OFF_SITE, site("cofre", true, false)),
        ]);
        UploadCopies::new(UploadId::from_bytes([1; 16]), sites)
    }

    fn chunk_entry(byte: u8) -> ChunkEntry {
        ChunkEntry { chunk: ChunkId::from_bytes([byte; 32]), stored_bytes: 200 }
    }

    fn receipt(directory: u8, gc_epoch: u64) -> ChunkReceipt {
        ChunkReceipt { incarnation: StoreIncarnation::from_bytes([directory; 16]), gc_epoch }
    }

    fn send_all(copies: &mut UploadCopies, node: NodeId, gc_epoch: u64) -> u32 {
        let mut sent = 0;
        while let Some(job) = copies.next_job(node) {
            copies.record_receipt(node, job.position, receipt(u8::try_from(node.get()).unwrap(), gc_epoch));
            sent += 1;
        }
        sent
    }

    #[test]
    fn off_site_node_gets_chunks_only_after_two_units() {
        let mut copies = copies();
        for position in 0..3 {
            assert!(copies.add_chunk(
                position,
                chunk_entry(u8::try_from(position).unwrap()),
                Some(Bytes::from_static(b"x"))
            ));
        }
        assert!(
            copies.add_chunk(1, chunk_entry(1), None) && !copies.add_chunk(1, chunk_entry(9), None),
            "another chunk in its place"
        );
        assert!(copies.next_job(OFF_SITE).is_none());
        assert_eq!((send_all(&mut copies, UNIT, 4), copies.site_count()), (3, 1));
        assert!(copies.is_durable_here() && !copies.waits_for_off_site());
        assert_eq!(copies.receipts().len(), 1, "one site, which is no acknowledgement");
        assert_eq!((send_all(&mut copies, OTHER, 2), copies.site_count()), (3, 2));
        assert!(copies.memory.is_empty(), "a later reader reads from a disk");
        let receipts = copies.receipts();
        assert_eq!(receipts.iter().map(|r| (r.node, r.gc_epoch)).collect::<Vec<_>>(), [(UNIT, 4), (OTHER, 2)]);
        copies.mark_logged(&receipts);
        copies.enable_all_targets();
        assert_eq!((send_all(&mut copies, OFF_SITE, 2), copies.is_complete()), (3, true));
        assert_eq!(copies.unlogged_receipts().len(), 1);
    }

    #[test]
    fn without_a_second_unit_the_off_site_node_is_waited_for() {
        let mut copies = copies();
        copies.add_chunk(0, chunk_entry(0), Some(Bytes::from_static(b"x")));
        send_all(&mut copies, UNIT, 0);
        let job = copies.next_job(OTHER).unwrap();
        assert!(job.bytes.is_some());
        copies.record_failure(OTHER, job.position);
        assert!(copies.waits_for_off_site());
        assert_eq!(copies.receipts().len(), 1);
        assert_eq!(send_all(&mut copies, OFF_SITE, 0), 1);
        assert!(!copies.waits_for_off_site() && copies.site_count() == 2 && copies.memory.is_empty());
        // When the unit returns, it gets the chunk too, read from a disk.
        let job = copies.next_job(OTHER).unwrap();
        assert!(job.bytes.is_none());
        assert_eq!(copies.holders_of(0), [UNIT, OFF_SITE]);
    }

    // A part's receipt covers one chunk directory, and carries the smallest deletion epoch of the part's chunks.
    #[test]
    fn part_receipt_has_the_oldest_epoch_of_its_chunks() {
        let mut copies = copies();
        copies.add_chunk(0, chunk_entry(0), None);
        copies.add_chunk(1, chunk_entry(1), None);
        copies.record_receipt(OTHER, 0, receipt(7, 3));
        assert!(copies.receipts().is_empty(), "half of a part");
        copies.record_receipt(OTHER, 1, receipt(7, 9));
        assert_eq!(copies.receipts()[0].gc_epoch, 3);
        copies.record_receipt(OTHER, 1, receipt(8, 9));
        assert!(copies.receipts().is_empty(), "the directory that held the first is lost");
        copies.record_receipt(OTHER, 0, receipt(8, 9));
        assert_eq!(copies.receipts()[0].incarnation, StoreIncarnation::from_bytes([8; 16]));
        copies.invalidate_receipts();
        assert!(copies.receipts().is_empty() && copies.next_job(OTHER).is_none());
        assert_eq!(copies.chunks_to_verify(OTHER, 16).len(), 2);
        copies.record_verification(OTHER, 0, Some(receipt(8, 10)));
        copies.record_verification(OTHER, 1, None);
        assert_eq!(copies.next_job(OTHER).unwrap().position, 1);
    }

    #[test]
    fn thumbnail_gets_its_own_manifest_part() {
        let mut copies = copies();
        for position in [0, 511, 512, THUMBNAIL] {
            copies.add_chunk(position, chunk_entry(1), None);
        }
        let parts: Vec<(u32, usize)> =
            copies.manifest_parts().iter().map(|part| (part.part, part.chunks.len())).collect();
        assert_eq!(parts, [(0, 2), (1, 1), (PART_OF_THUMBNAIL, 1)]);
    }

    #[test]
    fn buffered_chunks_are_bounded_until_other_nodes_accept_them() {
        let mut copies = copies();
        for position in 0..u32::try_from(MEMORY_CHUNKS_MAX).unwrap() {
            copies.add_chunk(position, chunk_entry(u8::try_from(position).unwrap()), Some(Bytes::from_static(b"x")));
        }
        send_all(&mut copies, UNIT, 0);
        assert!(!copies.has_buffer_room(), "the other unit has none of them yet");
        copies.set_failing(OTHER, true);
        assert!(!copies.has_buffer_room(), "the off-site node is fed now");
        copies.set_failing(OFF_SITE, true);
        assert!(copies.has_buffer_room(), "a node that comes back reads from the disk");
    }
}
