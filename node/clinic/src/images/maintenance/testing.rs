//! Fixtures for the tests in this folder: rows as the commands would have written them, and chunk directories with real files.
#![allow(clippy::unwrap_used)]

use plantao_node_base::clock::SystemClock;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_rules::clinic::images::{ChunkEntry, MediaType, part_digest};
use plantao_node_rules::cluster::NodeRow;
use plantao_node_rules::rows::{
    ChunkDirectoryRef, ChunkRow, ChunkTotals, ExpectedPartRow, ImageRow, PartId, PartRow, ReceiptRow, StoreRow,
    TombstoneRow, UploadRow, UploadState,
};
use plantao_node_rules::{rows, *};
use plantao_node_store::chunks::{ChunkDirectory, ChunkDirectoryOptions, ChunkStore};
use plantao_node_store::crypto::chunk_id;
use std::path::Path;
use std::sync::Arc;

pub(crate) const US: NodeId = NodeId(1);

pub fn time_at(millis: i64) -> ClusterTime {
    ClusterTime::from_millis(millis).unwrap()
}

pub fn incarnation(n: u8) -> StoreIncarnation {
    StoreIncarnation::from_bytes([n; 16])
}

pub fn upload(n: u8) -> UploadId {
    UploadId::from_bytes([n; 16])
}

pub(crate) fn patient(n: u8) -> PatientId {
    PatientId::from_bytes([n; 16])
}

pub fn chunk_store(home: &Path) -> ChunkStore {
    let options = ChunkDirectoryOptions { path: home.join("chunks"), reserve_bytes: 0 };
    let directory = ChunkDirectory::open(options, Arc::new(SystemClock), Arc::new(SystemEntropy)).unwrap();
    ChunkStore::new(Arc::new(directory), 2)
}

/// Bytes of a chunk, different for each number.
pub fn chunk(n: u8) -> (ChunkId, Vec<u8>) {
    let bytes = vec![n; 200];
    (chunk_id(&bytes), bytes)
}

pub(crate) fn id_of_chunk(n: u8) -> ChunkId {
    let (id, _) = chunk(n);
    id
}

/// Returns the row of a one-byte upload whose image has the same id.
pub fn upload_row(id: UploadId, of: PatientId, state: UploadState, placement: &[NodeId]) -> UploadRow {
    UploadRow {
        image: ImageId::from_bytes(*id.as_bytes()),
        patient: Some(of),
        unit: UnitId::default(),
        visit: None,
        consent: Some(ConsentId::default()),
        kind: "before".to_owned(),
        media_type: MediaType::Jpeg,
        bytes: 1,
        taken_at: time_at(0),
        content: command::Sealed::default(),
        placement: placement.to_vec(),
        opened_at: time_at(0),
        opened_by: ActorId::default(),
        lease_until: time_at(0),
        state,
    }
}

/// A state made of rows.
#[derive(Default, Clone)]
pub(crate) struct Rows {
    pub(crate) view: MemView,
}

impl Rows {
    fn put<T: minicbor::Encode<()>>(&mut self, key: Vec<u8>, row: &T) {
        self.view.write(&Changes::from([(key, Some(codec::encode_row(row)))]));
    }

    pub(crate) fn add_unit(&mut self, node: u8, site: &str) {
        self.add_holder(node, site, true);
    }

    pub(crate) fn add_off_site(&mut self, node: u8, site: &str) {
        self.add_holder(node, site, false);
    }

    /// Adds a node with a registered chunk directory, whose incarnation has the node's number.
    pub(crate) fn add_holder(&mut self, node: u8, site: &str, keyed: bool) {
        let id = NodeId(node.into());
        let description = plantao_node_rules::cluster::NodeDescription {
            name: format!("node-{node}"),
            site: site.to_owned(),
            country: "BR".to_owned(),
            medium: "ssd".to_owned(),
            peer_address: "127.0.0.1:1".to_owned(),
            keyed,
            voter: true,
        };
        self.put(rows::node_row_key(id), &NodeRow { description, joined_at: time_at(0), root_handed: true });
        let row = StoreRow {
            incarnation: incarnation(node),
            disk: DiskId::from_bytes([node; 32]),
            medium: "ssd".to_owned(),
            registered_at: time_at(0),
            retired_at: None,
            expected: ChunkTotals::default(),
            received: ChunkTotals::default(),
        };
        self.put(rows::store_row_key(id), &row);
    }

    pub(crate) fn add_upload(&mut self, id: UploadId, of: PatientId, state: UploadState, placement: &[NodeId]) {
        self.put(rows::upload_row_key(id), &upload_row(id, of, state, placement));
        if state == UploadState::Open {
            self.view.write(&Changes::from([(rows::upload_by_patient_key(of, id), Some(Vec::new()))]));
        }
    }

    /// Adds a part of an upload with these chunks.
    pub(crate) fn add_part(&mut self, of: PartId, chunks: &[ChunkId]) {
        let entries: Vec<ChunkEntry> =
            chunks.iter().map(|chunk| ChunkEntry { chunk: *chunk, stored_bytes: 200 }).collect();
        for chunk in chunks {
            self.put(rows::chunk_reference_row_key(*chunk, of), &ChunkRow { stored_bytes: 200 });
        }
        let digest = part_digest(of.upload, of.part, &entries);
        self.put(rows::part_key(of), &PartRow { chunks: entries, digest, epoch: 0 });
    }

    /// Adds a committed image of one part that is placed on this node. `received` is the directory that gave a receipt, if any.
    pub(crate) fn add_image(&mut self, n: u8, committed: i64, chunks: &[ChunkId], received: Option<StoreIncarnation>) {
        let part_id = PartId { upload: upload(n), part: 0 };
        self.add_upload(part_id.upload, patient(n), UploadState::Committed(time_at(committed)), &[US]);
        self.add_part(part_id, chunks);
        let row = ExpectedPartRow { chunks: u32::try_from(chunks.len()).unwrap(), bytes: 200, received };
        self.put(rows::expected_part_row_key(US, time_at(committed), part_id), &row);
        if let Some(incarnation) = received {
            self.add_receipt(part_id, US, incarnation);
        }
    }

    /// Adds a file of a restic repository that this node should hold and lacks.
    pub(crate) fn add_backup_file(&mut self, n: u8, committed: i64, chunks: &[ChunkId]) {
        self.add_image(n, committed, chunks, None);
        let row = upload_row(upload(n), patient(n), UploadState::Committed(time_at(committed)), &[US]);
        self.put(rows::upload_row_key(upload(n)), &UploadRow { patient: None, media_type: MediaType::Backup, ..row });
    }

    /// Adds a committed image that is placed on these nodes, without its parts.
    pub(crate) fn add_committed_image(&mut self, n: u8, placement: &[NodeId]) {
        let row = upload_row(upload(n), patient(n), UploadState::Committed(time_at(1)), placement);
        self.put(rows::upload_row_key(upload(n)), &row);
        self.put(rows::image_row_key(row.image), &ImageRow::from_upload(upload(n), &row, time_at(1)));
    }

    pub(crate) fn add_receipt(&mut self, of: PartId, node: NodeId, incarnation: StoreIncarnation) {
        self.put(rows::receipt_row_key(of, node), &ReceiptRow { incarnation, gc_epoch: 0, at: time_at(0) });
    }

    pub(crate) fn add_tombstone(
        &mut self,
        chunk: ChunkId,
        epoch: u64,
        made: i64,
        of: Option<PatientId>,
        waiting: ChunkDirectoryRef,
    ) {
        self.put(
            rows::tombstone_row_key(chunk),
            &TombstoneRow { epoch, at: time_at(made), patient: of, waiting: vec![waiting] },
        );
    }
}
