//! The CHECKPOINT file records which engine directory holds the state, and what that state contained at its last sync. The file
//! lies outside the engine, because an engine can open without an error although rows are missing. It holds no rows.
//!
//! ```text
//! slot A at 0, slot B at 4096, 4096 bytes each:
//! "PLTCKPT1" | sequence u64 | cluster[16] | incarnation u64 | node u64 | engine u8 | generation u64
//! | meta row bytes[142] | BLAKE3 of all before [32] | zeros                                    integers big endian
//! ```
//! Each write updates and syncs slot A, and then slot B. A crash therefore tears at most one slot, and one corrupted slot never
//! hides the newest record.

use super::meta::META_BYTES;
use super::{EngineKind, StateMeta, meta};
use crate::storage::fields::FieldReader;
use crate::storage::fs::{FsError, io_error, read_bounded, write_durably};
use plantao_node_types::{ClusterId, NodeId};
use std::fs::{File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

const MAGIC: &[u8; 8] = b"PLTCKPT1";
const SLOT_BYTES: usize = 4096;
const BODY_BYTES: usize = 8 + 8 + 16 + 8 + 8 + 1 + 8 + META_BYTES;

/// The cluster and node to which a state directory belongs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StateOwner {
    pub cluster: ClusterId,
    /// The cluster's incarnation, which each quorum recovery raises.
    pub incarnation: u64,
    pub node: NodeId,
}

/// The content of a checkpoint.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckpointRecord {
    pub owner: StateOwner,
    /// The storage engine that wrote the directory.
    pub engine: EngineKind,
    /// Number of the engine directory.
    pub generation: u64,
    /// The state's metadata at its last sync. The membership is not stored, and is empty here.
    pub meta: StateMeta,
}

/// The result of reading the checkpoint file.
#[derive(Debug)]
pub(crate) enum LoadedCheckpoint {
    Missing,
    /// No slot is valid.
    Damaged,
    Valid(Box<CheckpointFile>),
}

/// The open checkpoint file.
#[derive(Debug)]
pub(crate) struct CheckpointFile {
    file: File,
    path: PathBuf,
    sequence: u64,
    /// The last durable record.
    pub(crate) record: CheckpointRecord,
}

impl CheckpointFile {
    /// Creates or replaces the file.
    pub(crate) fn create(path: &Path, record: CheckpointRecord) -> Result<Self, FsError> {
        write_durably(path, &encode_slot(0, &record).repeat(2))?;
        Ok(Self { file: open_read_write(path)?, path: path.to_owned(), sequence: 0, record })
    }

    /// Reads the file, taking the newer valid slot.
    pub(crate) fn read(path: &Path) -> Result<LoadedCheckpoint, FsError> {
        let bytes = match read_bounded(path, 2 * SLOT_BYTES as u64) {
            Ok(bytes) => bytes,
            Err(error) if error.is_not_found() => return Ok(LoadedCheckpoint::Missing),
            Err(FsError::TooLarge { .. } | FsError::NotAFile { .. }) => return Ok(LoadedCheckpoint::Damaged),
            Err(error) => return Err(error),
        };
        let slots = [bytes.get(..SLOT_BYTES), bytes.get(SLOT_BYTES..)];
        let newest = slots.into_iter().flatten().filter_map(decode_slot).max_by_key(|(sequence, _)| *sequence);
        let Some((sequence, record)) = newest else { return Ok(LoadedCheckpoint::Damaged) };
        let file = Self { file: open_read_write(path)?, path: path.to_owned(), sequence, record };
        Ok(LoadedCheckpoint::Valid(Box::new(file)))
    }

    /// Replaces the record; returns when both slots are on disk.
    pub(crate) fn write(&mut self, mut record: CheckpointRecord) -> Result<(), FsError> {
        record.meta.membership = Vec::new();
        let sequence = self.sequence.saturating_add(1);
        let slot = encode_slot(sequence, &record);
        for offset in [0, SLOT_BYTES as u64] {
            self.file.write_all_at(&slot, offset).map_err(io_error("write", &self.path))?;
            self.file.sync_all().map_err(io_error("sync", &self.path))?;
        }
        self.sequence = sequence;
        self.record = record;
        Ok(())
    }
}

fn open_read_write(path: &Path) -> Result<File, FsError> {
    OpenOptions::new().read(true).write(true).open(path).map_err(io_error("open", path))
}

fn encode_slot(sequence: u64, record: &CheckpointRecord) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(SLOT_BYTES);
    bytes.extend_from_slice(MAGIC);
    bytes.extend_from_slice(&sequence.to_be_bytes());
    bytes.extend_from_slice(record.owner.cluster.as_bytes());
    bytes.extend_from_slice(&record.owner.incarnation.to_be_bytes());
    bytes.extend_from_slice(&record.owner.node.get().to_be_bytes());
    bytes.push(match record.engine {
        EngineKind::Fjall => 1,
        EngineKind::Sled => 2,
    });
    bytes.extend_from_slice(&record.generation.to_be_bytes());
    bytes.extend_from_slice(&meta::encode_meta(&StateMeta { membership: Vec::new(), ..record.meta.clone() }));
    let digest = blake3::hash(&bytes);
    bytes.extend_from_slice(digest.as_bytes());
    bytes.resize(SLOT_BYTES, 0);
    bytes
}

/// Decodes one slot and encodes it again, for `plantao_node::fuzzing`.
pub fn reencode_checkpoint_slot(slot: &[u8]) -> Option<Vec<u8>> {
    let (sequence, record) = decode_slot(slot)?;
    Some(encode_slot(sequence, &record))
}

fn decode_slot(slot: &[u8]) -> Option<(u64, CheckpointRecord)> {
    let (body, rest) = slot.split_at_checked(BODY_BYTES)?;
    let (digest, padding) = rest.split_first_chunk::<32>()?;
    if *blake3::hash(body).as_bytes() != *digest || padding.iter().any(|byte| *byte != 0) {
        return None;
    }
    let mut reader = FieldReader { rest: body.strip_prefix(MAGIC)? };
    let sequence = reader.take_u64()?;
    let cluster = ClusterId::from_bytes(reader.take_array()?);
    let owner = StateOwner { cluster, incarnation: reader.take_u64()?, node: NodeId(reader.take_u64()?) };
    let engine = match reader.take_array::<1>()? {
        [1] => EngineKind::Fjall,
        [2] => EngineKind::Sled,
        _ => return None,
    };
    let generation = reader.take_u64()?;
    let meta = meta::decode_meta(reader.take_slice(META_BYTES)?, &[])?;
    Some((sequence, CheckpointRecord { owner, engine, generation, meta }))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::storage::state::EntryId;

    fn record(index: u64) -> CheckpointRecord {
        CheckpointRecord {
            owner: StateOwner { cluster: ClusterId::from_bytes([7; 16]), incarnation: 1, node: NodeId(3) },
            engine: EngineKind::Sled,
            generation: 9,
            meta: StateMeta { applied: Some(EntryId { term: 1, node: 3, index }), rows: 4, ..StateMeta::default() },
        }
    }

    fn read(path: &Path) -> Option<CheckpointRecord> {
        match CheckpointFile::read(path).unwrap() {
            LoadedCheckpoint::Valid(checkpoint) => Some(checkpoint.record.clone()),
            LoadedCheckpoint::Damaged => None,
            LoadedCheckpoint::Missing => panic!("missing"),
        }
    }

    /// One corrupted byte must not bring back an older checkpoint, because the node would then not notice an older state.
    #[test]
    fn checkpoint_file_with_any_flipped_bit_still_gives_the_newest_record() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("CHECKPOINT");
        let mut checkpoint = CheckpointFile::create(&path, record(1)).unwrap();
        checkpoint.write(record(2)).unwrap();
        let good = std::fs::read(&path).unwrap();
        assert_eq!(good.len(), 2 * SLOT_BYTES);
        for at in (0..good.len()).filter(|at| at % SLOT_BYTES < BODY_BYTES + 40) {
            for bit in 0..8 {
                let mut bad = good.clone();
                bad[at] ^= 1 << bit;
                std::fs::write(&path, &bad).unwrap();
                assert_eq!(read(&path), Some(record(2)), "byte {at} bit {bit}");
            }
        }
    }

    #[test]
    fn torn_checkpoint_write_leaves_the_old_record_or_the_new() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("CHECKPOINT");
        let mut checkpoint = CheckpointFile::create(&path, record(1)).unwrap();
        let old = std::fs::read(&path).unwrap();
        checkpoint.write(record(2)).unwrap();
        let new = std::fs::read(&path).unwrap();
        for cut in (0..=new.len()).filter(|cut| cut % SLOT_BYTES < BODY_BYTES + 40) {
            let torn = [&new[..cut], &old[cut..]].concat();
            std::fs::write(&path, &torn).unwrap();
            assert!([Some(record(1)), Some(record(2))].contains(&read(&path)), "cut at {cut}");
        }
        for length in (0..new.len()).filter(|length| length % SLOT_BYTES < BODY_BYTES + 40) {
            std::fs::write(&path, &new[..length]).unwrap();
            assert!([None, Some(record(2))].contains(&read(&path)), "truncated to {length}");
        }
    }
}
