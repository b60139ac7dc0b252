//! Checks images against a model of disks: nodes lag, lose directories, issue receipts early and deliver them late or twice, and
//! unlink chunks as soon as they may. In any order of events, a committed image was on two sites when it became visible, and a
//! valid receipt refers to bytes that exist.

use crate::world::*;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::images::{
    AbandonUpload, ChunkEntry, ChunkHolders, ChunkWithTombstoneEpoch, CopyCounts, DropPart, ExpireIntents, FinishGc,
    PutTombstones, RePlace, Receipt, gc_epoch, may_unlink_chunk,
};
use plantao_node_rules::rows::{ChunkTotals, PartId, PartRow, PlacedChunks, StoreRow, UploadRow, UploadState};
use plantao_node_rules::{rows, *};
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

const NODES: [u8; 4] = [1, 2, 3, 4];
const SITES: [&str; 4] = ["sp", "rj", "cofre", "sp"];

/// A node and what is really on its disk.
struct Node {
    /// The state that the node has applied, as an index into [`ClusterModel::past`].
    applied: usize,
    directory: u8,
    disk: BTreeSet<ChunkId>,
    /// The latest epoch in which the node issued a receipt for each chunk. It unlinks no chunk under a tombstone up to that
    /// epoch.
    receipt_epochs: BTreeMap<ChunkId, u64>,
}

struct ClusterModel {
    world: World,
    past: Vec<MemView>,
    nodes: Vec<Node>,
    /// All receipts that were sent, whether or not they were delivered.
    receipts: Vec<Receipt>,
    reports: Vec<Command>,
    next_directory: u8,
    next_upload: u8,
    committed: BTreeSet<ImageId>,
}

/// Returns two of one patient's three chunks, so that uploads share chunks.
fn chunks_of(upload: u8) -> Vec<ChunkEntry> {
    two_chunks(1 + upload % 2, 11)
}

impl ClusterModel {
    fn new() -> Self {
        let world = image_world();
        let past = vec![world.rows.clone()];
        let node = |n: &u8| Node { applied: 0, directory: *n, disk: BTreeSet::new(), receipt_epochs: BTreeMap::new() };
        Self {
            past,
            world,
            nodes: NODES.iter().map(node).collect(),
            receipts: Vec::new(),
            reports: Vec::new(),
            next_directory: 5,
            next_upload: 1,
            committed: BTreeSet::new(),
        }
    }

    fn send(&mut self, command: Command) -> Outcome {
        let outcome = self.world.send(command);
        self.past.push(self.world.rows.clone());
        outcome
    }

    fn view(&self, node: usize) -> &MemView {
        &self.past[self.nodes[node].applied]
    }

    /// A node writes the chunks of an upload, or finds them, and issues a receipt.
    fn store_and_issue_receipt(&mut self, node: usize, upload: u8) {
        let epoch = gc_epoch(self.view(node)).unwrap();
        let chunks = chunks_of(upload);
        let Node { disk, receipt_epochs, directory, .. } = &mut self.nodes[node];
        for entry in &chunks {
            disk.insert(entry.chunk);
            receipt_epochs.insert(entry.chunk, epoch.max(receipt_epochs.get(&entry.chunk).copied().unwrap_or(0)));
        }
        self.receipts.push(receipt(upload, &chunks, NODES[node], *directory, epoch));
    }

    /// A node unlinks every chunk that its own state allows, without waiting for days.
    fn unlink_allowed_chunks(&mut self, node: usize) {
        let view = self.view(node).clone();
        for (chunk, tombstone) in rows::tombstones(&view, None, 99).unwrap() {
            let what = ChunkWithTombstoneEpoch { chunk, epoch: tombstone.epoch };
            let Node { disk, receipt_epochs, .. } = &mut self.nodes[node];
            let receipt_epochs = receipt_epochs.get(&chunk).is_some_and(|epoch| *epoch >= tombstone.epoch);
            if !disk.contains(&chunk) || (!receipt_epochs && may_unlink_chunk(&view, what).unwrap()) {
                disk.remove(&chunk);
                self.reports.push(Command::FinishGc(FinishGc { node: NodeId(NODES[node].into()), chunks: vec![what] }));
            }
        }
    }

    /// A node reports chunks that no part names.
    fn report_orphans(&mut self, node: usize) {
        let view = self.view(node);
        let unnamed = self.nodes[node].disk.iter().filter(|chunk| !rows::is_chunk_referenced(view, **chunk).unwrap());
        let epoch = |chunk| rows::tombstone(view, chunk).unwrap().map_or(0, |row| row.epoch);
        let chunks: Vec<_> =
            unnamed.map(|chunk| ChunkWithTombstoneEpoch { chunk: *chunk, epoch: epoch(*chunk) }).collect();
        if !chunks.is_empty() {
            self.reports.push(Command::PutTombstones(PutTombstones { node: NodeId(NODES[node].into()), chunks }));
        }
    }

    /// Takes the next step of a node that receives an upload, using the oldest receipt that it finds.
    fn advance_upload(&mut self, node: usize, n: u8) {
        let part_id = PartId { upload: upload(n), part: 0 };
        let id = NodeId(NODES[node].into());
        if rows::part(&self.world.rows, part_id).unwrap().is_none() {
            self.send(put_part(n, chunks_of(n)));
        } else if rows::receipt(&self.world.rows, part_id, id).unwrap().is_some() {
            self.send(commit_upload(n));
        } else if self.receipts.len() % 4 == 3 {
            // Commit in one entry, with the receipts in flight, which may be too old.
            let mut all: Vec<_> = self.receipts.iter().filter(|r| r.upload == part_id.upload).copied().collect();
            self.store_and_issue_receipt(node, n);
            all.extend(self.receipts.last());
            self.send(commit_with_parts(n, chunks_of(n), all));
        } else {
            let mine = |receipt: &&Receipt| receipt.upload == part_id.upload && receipt.node == id;
            if let Some(receipt) = self.receipts.iter().find(mine).copied()
                && matches!(self.send(put_receipts(&[receipt])), Outcome::Confirmed { .. })
            {
                return;
            }
            self.store_and_issue_receipt(node, n);
            let newest = self.receipts.last().copied();
            self.send(put_receipts(&newest.into_iter().collect::<Vec<_>>()));
        }
    }

    fn step(&mut self, raw: [u8; 4]) {
        let [kind, a, b, c] = raw;
        let node = usize::from(a) % 4;
        // Pick one of the last three uploads.
        let open = self.next_upload.saturating_sub(1 + b % 3).max(1);
        match kind % 32 {
            0 | 1 => {
                let n = self.next_upload;
                self.next_upload += 1;
                self.send(open_upload(n, n, 1));
            }
            2..=9 => self.advance_upload(node, open),
            10 | 11 => self.store_and_issue_receipt(node, open),
            12 | 13 if !self.receipts.is_empty() => {
                let newest = self.receipts.len() - 1;
                let at = newest - usize::from(c) % self.receipts.len().min(6);
                let few: Vec<_> = self.receipts[at..].iter().take(1 + usize::from(b) % 3).copied().collect();
                self.send(put_receipts(&few));
            }
            14 | 15 => drop(self.send(commit_upload(open))),
            16 | 17 => drop(self.send(Command::AbandonUpload(AbandonUpload { upload: upload(open) }))),
            18 => drop(self.send(put_part(open, chunks_of(open)))),
            19 => {
                self.world.now += i64::from(c) * 5000;
                self.send(Command::ExpireIntents(ExpireIntents));
            }
            20..=22 => {
                let closed = rows::closed_uploads(&self.world.rows, 9).unwrap();
                let id = closed.get(usize::from(b) % closed.len().max(1)).map_or(upload(open), |(id, _)| *id);
                self.send(Command::DropPart(DropPart { upload: id, part: 0 }));
            }
            23..=25 => {
                let step = 1 + usize::from(c) % 8;
                self.nodes[node].applied = (self.nodes[node].applied + step).min(self.past.len() - 1);
            }
            26 | 27 => self.unlink_allowed_chunks(node),
            28 => self.report_orphans(node),
            29 if !self.reports.is_empty() => {
                let newest = self.reports.len() - 1;
                let report = self.reports[newest - usize::from(c) % self.reports.len().min(6)].clone();
                self.send(report);
            }
            30 if c % 4 == 0 => {
                let directory = self.next_directory;
                self.next_directory += 1;
                let registered = self.send(register_store(NODES[node], directory));
                assert!(matches!(registered, Outcome::Confirmed { .. }), "a fresh directory: {registered:?}");
                let applied = self.past.len() - 1;
                self.nodes[node] = Node { applied, directory, disk: BTreeSet::new(), receipt_epochs: BTreeMap::new() };
            }
            // Register a directory that is not, or no longer, this node's. Future directories are left out, because nobody can
            // name them.
            30 => drop(self.send(register_store(NODES[node], 1 + c % 9 % (self.next_directory - 1)))),
            _ => {
                let placement = (0..4).filter(|n| b & (1 << n) != 0).map(|n| NodeId(n + 1)).collect();
                self.send(Command::RePlace(RePlace { upload: upload(open), placement }));
            }
        }
    }

    fn check_invariants(&mut self) {
        let view = self.world.rows.clone();
        let images = rows::images(&view, None, 999).unwrap();
        for (id, row) in &images {
            for (part, held) in rows::parts(&view, row.upload, None, 9).unwrap() {
                let chunks: BTreeSet<ChunkId> = held.chunks.iter().map(|entry| entry.chunk).collect();
                if !self.committed.contains(id) {
                    for chunk in &chunks {
                        let with = NODES.iter().zip(&self.nodes).filter(|(_, node)| node.disk.contains(chunk));
                        let sites: BTreeSet<_> = with.map(|(n, _)| SITES[usize::from(*n) - 1]).collect();
                        assert!(sites.len() >= 2, "an image became visible on {sites:?}");
                    }
                }
                for (NodeId(n), receipt) in rows::receipts(&view, PartId { upload: row.upload, part }).unwrap() {
                    let node = &self.nodes[usize::try_from(n).unwrap() - 1];
                    if incarnation(node.directory) == receipt.incarnation {
                        assert!(chunks.is_subset(&node.disk), "a receipt of node {n} stands for nothing");
                    }
                }
            }
        }
        self.committed = images.iter().map(|(id, _)| *id).collect();
        for (chunk, _) in rows::tombstones(&view, None, 999).unwrap() {
            assert!(!rows::is_chunk_referenced(&view, chunk).unwrap(), "a chunk with a tombstone is named");
        }
    }
}

/// Checks all counters and indexes against the rows from which they derive.
fn check_counters(view: &MemView) {
    let all = |prefix: u8| view.rows().range(vec![prefix]..vec![prefix + 1]);
    let uploads: Vec<(UploadId, UploadRow)> = all(rows::prefix::UPLOAD)
        .map(|(key, value)| (UploadId::from_bytes(key[1..].try_into().unwrap()), codec::decode_row(value).unwrap()))
        .collect();
    let in_state = |wanted: fn(UploadState) -> bool| uploads.iter().filter(|(_, row)| wanted(row.state)).count();
    let head = rows::image_counters(view).unwrap();
    let committed = in_state(|state| matches!(state, UploadState::Committed(_)));
    let open = in_state(|state| state == UploadState::Open);
    assert_eq!(head.images as usize, committed);
    assert_eq!(head.open_uploads as usize, open);
    assert_eq!(head.tombstones as usize, all(rows::prefix::TOMBSTONE).count());
    assert!(head.epoch_floor <= head.epoch);
    assert_eq!(all(rows::prefix::IMAGE).count(), committed);
    assert_eq!(all(rows::prefix::IMAGE_BY_PATIENT).count(), committed);
    assert_eq!(all(rows::prefix::IMAGE_BY_UNIT).count(), committed);
    assert_eq!(all(rows::prefix::UPLOAD_LEASE).count(), open);
    assert_eq!(all(rows::prefix::UPLOAD_BY_PATIENT).count(), open);
    assert_eq!(all(rows::prefix::IMAGE_CLAIM).count(), open + committed);
    assert_eq!(all(rows::prefix::UPLOAD_CLOSED).count(), in_state(|state| state == UploadState::Closed));

    let holders = ChunkHolders::read(view).unwrap();
    for n in NODES {
        let node = NodeId(n.into());
        let store: StoreRow = rows::chunk_store(view, node).unwrap().unwrap();
        let (mut expected, mut received, mut chunks) =
            (ChunkTotals::default(), ChunkTotals::default(), BTreeMap::new());
        for (id, row) in &uploads {
            if !matches!(row.state, UploadState::Committed(_)) || !row.placement.contains(&node) {
                continue;
            }
            for (part, held) in rows::parts(view, *id, None, 9).unwrap() {
                let held: PartRow = held;
                let amount = ChunkTotals { parts: 1, chunks: held.chunks.len() as u64, bytes: held.stored_bytes() };
                expected = expected.plus(amount);
                let receipt = rows::receipt(view, PartId { upload: *id, part }, node).unwrap();
                if receipt.is_some_and(|receipt| receipt.incarnation == store.incarnation) {
                    received = received.plus(amount);
                }
                chunks.extend(held.chunks.iter().map(|entry| (entry.chunk, entry.stored_bytes)));
            }
        }
        assert_eq!((store.expected, store.received), (expected, received), "node {n}");
        let listed = rows::expected_parts(view, node, Order::Ascending, None, 999).unwrap();
        assert_eq!(listed.len() as u64, expected.parts);
        let has = listed.iter().filter(|(_, row)| row.received == Some(store.incarnation)).count() as u64;
        assert_eq!(has, received.parts);
        let mut scan = PlacedChunks::all();
        let mut scanned = Vec::new();
        while let Some(page) = scan.next_page(view, 3).unwrap() {
            let held = page.iter().filter(|chunk| chunk.nodes.contains(&node));
            scanned.extend(held.map(|chunk| (chunk.id, chunk.stored_bytes)));
        }
        assert_eq!(scanned, chunks.into_iter().collect::<Vec<_>>());
    }
    // Recount the copies from the individual receipts.
    for (id, _) in &uploads {
        let copies = CopyCounts::read_for(view, &holders, *id).unwrap();
        let parts = rows::parts(view, *id, None, 9).unwrap();
        let counting = |part: u32, held: &PartRow| {
            let part_id = PartId { upload: *id, part };
            let mut found = rows::receipts(view, part_id).unwrap();
            found.retain(|(node, receipt)| {
                let store = rows::live_store(view, *node).unwrap();
                store.is_some_and(|store| store.incarnation == receipt.incarnation) && receipt.gc_epoch >= held.epoch
            });
            found.len()
        };
        let fewest = parts.iter().map(|(part, held)| counting(*part, held)).min().unwrap_or(0);
        assert_eq!(copies.copies as usize, fewest);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn valid_receipt_always_refers_to_stored_bytes(steps in prop::collection::vec(any::<[u8; 4]>(), 20..200)) {
        let mut cluster = ClusterModel::new();
        for raw in steps {
            if cluster.next_upload > 90 {
                break;
            }
            cluster.step(raw);
            cluster.check_invariants();
        }
        check_counters(&cluster.world.rows);
    }
}

/// This is the race that epochs prevent: a lagging node issues a receipt, then learns of the tombstone and unlinks, and only then
/// does the part name the chunks. Whether the tombstone still waits or has ended, the receipt does not count.
#[test]
fn a_receipt_from_before_an_unlink_does_not_count() {
    for finished in [false, true] {
        let mut cluster = ClusterModel::new();
        cluster.send(open_upload(1, 1, 1));
        cluster.send(put_part(1, chunks_of(1)));
        cluster.store_and_issue_receipt(0, 1);
        cluster.send(Command::AbandonUpload(AbandonUpload { upload: upload(1) }));
        cluster.send(Command::DropPart(DropPart { upload: upload(1), part: 0 }));
        let buried = cluster.past.len() - 1;
        cluster.send(open_upload(3, 3, 1));
        cluster.store_and_issue_receipt(0, 3);
        for node in 0..4 {
            cluster.nodes[node].applied = buried;
            cluster.unlink_allowed_chunks(node);
        }
        assert!(cluster.nodes[0].disk.is_empty());
        if finished {
            for report in cluster.reports.clone() {
                cluster.send(report);
            }
            assert!(rows::tombstones(&cluster.world.rows, None, 9).unwrap().is_empty());
        }
        cluster.send(put_part(3, chunks_of(3)));
        let early = cluster.receipts.pop().unwrap();
        assert_eq!(cluster.send(put_receipts(&[early])), rejected(Rejection::ReceiptRefused));
        // Once the node has applied the tombstone and written the chunks again, its receipt counts.
        cluster.store_and_issue_receipt(0, 3);
        let later = cluster.receipts.pop().unwrap();
        assert_eq!(cluster.send(put_receipts(&[later])), confirmed(0));
        cluster.unlink_allowed_chunks(0);
        cluster.check_invariants();
    }
}
