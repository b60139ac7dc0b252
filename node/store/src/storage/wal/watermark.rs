//! Records how far the Raft log had come, in a file outside the log. With it the node detects a log that has lost its
//! end or its vote, or that is missing altogether. The file holds no entries.
//!
//! ```text
//! file   = slot 0, zeros up to 4096, slot 1, zeros up to 8192
//! slot   = "PLTMARK1" | cluster id 16 | node id 8 | sequence 8 | flags 1 | last 24 | purged 24 | vote 16 | CRC-32 4
//! last, purged = term 8, node 8, index 8; vote = term 8, node 8; all big-endian; absent ones are zeros
//! flags  = 1 last | 2 purged | 4 vote | 8 vote committed
//! ```
//! Sequence `n` is written to slot `n % 2`, so a torn write hits the older slot only. A reader takes the valid slot
//! with the higher sequence; a slot of zeros was never written; anything else that does not check is damaged.

use super::{EntryId, StoredVote};
use crate::storage::fields::FieldReader;
use crate::storage::fs::{FsError, read_bounded, write_durably};
use plantao_node_types::{ClusterId, NodeId};
use plantao_text::{Phrase, text};
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

const MAGIC: [u8; 8] = *b"PLTMARK1";
/// A slot has a block of its own, so that one torn write never touches two.
const SLOT_STRIDE: usize = 4096;
const FILE_BYTES: usize = 2 * SLOT_STRIDE;
const CHECKED_BYTES: usize = 105;
const SLOT_BYTES: usize = CHECKED_BYTES + 4;

/// The cluster and node that own a log. A log of another cluster or node is never opened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LogIdentity {
    pub cluster: ClusterId,
    pub node: NodeId,
}

/// The log position and vote that were certainly on disk. The log may be ahead by up to a second of entries, but never behind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SyncedPosition {
    /// The last synced entry.
    pub last: Option<EntryId>,
    /// The last purged entry.
    pub purged: Option<EntryId>,
    pub vote: Option<StoredVote>,
}

/// Why the watermark could not be created, read or written.
#[derive(Debug, thiserror::Error)]
pub enum WatermarkError {
    #[error("{}", text!("store-watermark-missing", path))]
    Missing { path: PathBuf },
    /// Both slots fail their check.
    #[error("{}", text!("store-watermark-damaged", path))]
    Damaged { path: PathBuf },
    /// The file exists already, so this directory has had a log before.
    #[error("{}", text!("store-watermark-exists", path))]
    Exists { path: PathBuf },
    /// The file cannot be read or replaced.
    #[error("{}", Phrase("store-watermark-file"))]
    File(#[source] FsError),
    /// A slot cannot be written or synced.
    #[error("{}", text!("store-watermark-write", path))]
    Write { path: PathBuf, source: io::Error },
}

/// The open watermark file. One owner; every call blocks for a disk sync.
#[derive(Debug)]
pub struct Watermark {
    file: File,
    path: PathBuf,
    identity: LogIdentity,
    sequence: u64,
    position: SyncedPosition,
    /// The slot (0 or 1) that failed its check when the file was opened. The next write to it repairs it.
    pub(super) damaged_slot: Option<usize>,
}

impl Watermark {
    /// Creates the watermark file for a new log.
    pub fn create(path: &Path, identity: LogIdentity) -> Result<Self, WatermarkError> {
        if path.exists() {
            return Err(WatermarkError::Exists { path: path.to_owned() });
        }
        let mut bytes = vec![0; FILE_BYTES];
        bytes[..SLOT_BYTES].copy_from_slice(&encode_slot(identity, 0, &SyncedPosition::default()));
        write_durably(path, &bytes).map_err(WatermarkError::File)?;
        Self::open(path)
    }

    /// Reads the newer valid slot.
    pub fn open(path: &Path) -> Result<Self, WatermarkError> {
        let bytes = read_bounded(path, FILE_BYTES as u64).map_err(|error| match error {
            _ if error.is_not_found() => WatermarkError::Missing { path: path.to_owned() },
            FsError::TooLarge { .. } => WatermarkError::Damaged { path: path.to_owned() },
            _ => WatermarkError::File(error),
        })?;
        let slots = [decode_slot(&bytes, 0), decode_slot(&bytes, 1)];
        let damaged_slot = slots.iter().position(|slot| matches!(slot, SlotState::Damaged));
        let newest = slots.into_iter().filter_map(SlotState::content).max_by_key(|content| content.sequence);
        let Some(SlotContent { identity, sequence, position }) = newest else {
            return Err(WatermarkError::Damaged { path: path.to_owned() });
        };
        let file = OpenOptions::new().read(true).write(true).open(path);
        let file = file.map_err(|source| WatermarkError::Write { path: path.to_owned(), source })?;
        Ok(Self { file, path: path.to_owned(), identity, sequence, position, damaged_slot })
    }

    /// Returns the owner of the log.
    pub fn identity(&self) -> LogIdentity {
        self.identity
    }

    /// Returns the position that was written last.
    pub fn position(&self) -> SyncedPosition {
        self.position
    }

    /// Writes `position` into the older slot and syncs it. After an error the file must not be written again: what is on
    /// disk is unknown.
    pub fn write(&mut self, position: SyncedPosition) -> Result<(), WatermarkError> {
        let sequence = self.sequence + 1;
        let offset = (sequence % 2) * SLOT_STRIDE as u64;
        let slot = encode_slot(self.identity, sequence, &position);
        let written = self.file.write_all_at(&slot, offset).and_then(|()| self.file.sync_data());
        written.map_err(|source| WatermarkError::Write { path: self.path.clone(), source })?;
        self.sequence = sequence;
        self.position = position;
        Ok(())
    }
}

struct SlotContent {
    identity: LogIdentity,
    sequence: u64,
    position: SyncedPosition,
}

enum SlotState {
    Empty,
    Damaged,
    Valid(SlotContent),
}

impl SlotState {
    fn content(self) -> Option<SlotContent> {
        if let Self::Valid(content) = self { Some(content) } else { None }
    }
}

fn encode_slot(identity: LogIdentity, sequence: u64, position: &SyncedPosition) -> [u8; SLOT_BYTES] {
    let mut bytes = Vec::with_capacity(SLOT_BYTES);
    bytes.extend_from_slice(&MAGIC);
    bytes.extend_from_slice(identity.cluster.as_bytes());
    bytes.extend_from_slice(&identity.node.get().to_be_bytes());
    bytes.extend_from_slice(&sequence.to_be_bytes());
    let committed = position.vote.is_some_and(|vote| vote.committed);
    let flags = [position.last.is_some(), position.purged.is_some(), position.vote.is_some(), committed];
    bytes.push((0..).zip(flags).map(|(bit, is_set)| u8::from(is_set) << bit).sum());
    for id in [position.last, position.purged] {
        let id = id.unwrap_or_default();
        bytes.extend([id.term, id.node, id.index].map(u64::to_be_bytes).as_flattened());
    }
    let vote = position.vote.unwrap_or_default();
    bytes.extend_from_slice(&vote.term.to_be_bytes());
    bytes.extend_from_slice(&vote.node.to_be_bytes());
    let check = crc32fast::hash(&bytes);
    bytes.extend_from_slice(&check.to_be_bytes());
    bytes.try_into().expect("the fields add up to the size of a slot")
}

fn decode_slot(file: &[u8], slot: usize) -> SlotState {
    let start = slot * SLOT_STRIDE;
    let Some(bytes) = file.get(start..start + SLOT_STRIDE) else {
        return SlotState::Damaged;
    };
    if bytes.iter().all(|byte| *byte == 0) {
        return SlotState::Empty;
    }
    // Only the canonical bytes count: a set bit in the padding, or in an absent field, is damage too.
    let content = decode_slot_content(bytes).filter(|content| {
        bytes.starts_with(&encode_slot(content.identity, content.sequence, &content.position))
            && bytes.iter().skip(SLOT_BYTES).all(|byte| *byte == 0)
            && content.sequence % 2 == slot as u64
    });
    content.map_or(SlotState::Damaged, SlotState::Valid)
}

/// For `plantao_node::fuzzing`: decodes both slots of a file, and encodes the valid ones again.
pub fn reencode_watermark(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    let contents = [0, 1].map(|slot| decode_slot(file, slot).content());
    contents.map(|content| content.map(|slot| encode_slot(slot.identity, slot.sequence, &slot.position).to_vec()))
}

fn decode_slot_content(bytes: &[u8]) -> Option<SlotContent> {
    let mut reader = FieldReader { rest: bytes.strip_prefix(&MAGIC)? };
    let cluster = ClusterId::from_bytes(reader.take_array()?);
    let identity = LogIdentity { cluster, node: NodeId(reader.take_u64()?) };
    let sequence = reader.take_u64()?;
    let [flags] = reader.take_array()?;
    let (last, purged) = (reader.take_entry_id()?, reader.take_entry_id()?);
    let vote = StoredVote { term: reader.take_u64()?, node: reader.take_u64()?, committed: flags & 8 != 0 };
    let position = SyncedPosition {
        last: (flags & 1 != 0).then_some(last),
        purged: (flags & 2 != 0).then_some(purged),
        vote: (flags & 4 != 0).then_some(vote),
    };
    Some(SlotContent { identity, sequence, position })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    fn identity() -> LogIdentity {
        LogIdentity { cluster: ClusterId::from_bytes([7; 16]), node: NodeId(3) }
    }

    fn position(index: u64) -> SyncedPosition {
        SyncedPosition {
            last: Some(EntryId { term: 2, node: 1, index }),
            purged: index.checked_sub(5).map(|index| EntryId { term: 1, node: 2, index }),
            vote: Some(StoredVote { term: 2, node: 1, committed: index.is_multiple_of(2) }),
        }
    }

    #[test]
    fn last_written_watermark_position_is_read_back() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("watermark");
        let mut watermark = Watermark::create(&path, identity()).unwrap();
        assert_eq!(Watermark::open(&path).unwrap().position(), SyncedPosition::default());
        for index in 1..12 {
            watermark.write(position(index)).unwrap();
            let read = Watermark::open(&path).unwrap();
            assert_eq!((read.position(), read.identity(), read.damaged_slot), (position(index), identity(), None));
        }
        assert!(matches!(Watermark::create(&path, identity()), Err(WatermarkError::Exists { .. })));
    }

    #[test]
    fn flipped_bit_damages_one_slot_and_never_changes_the_position() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("watermark");
        let mut watermark = Watermark::create(&path, identity()).unwrap();
        watermark.write(position(8)).unwrap();
        watermark.write(position(9)).unwrap();
        let bytes = fs::read(&path).unwrap();
        let older_slot = SLOT_STRIDE..FILE_BYTES;
        for byte in (0..SLOT_BYTES + 2).chain(SLOT_STRIDE..SLOT_STRIDE + SLOT_BYTES + 2).chain([FILE_BYTES - 1]) {
            for bit in 0..8 {
                let mut flipped = bytes.clone();
                flipped[byte] ^= 1 << bit;
                fs::write(&path, &flipped).unwrap();
                let read = Watermark::open(&path).unwrap();
                let expected = if older_slot.contains(&byte) { position(9) } else { position(8) };
                assert_eq!(read.position(), expected, "byte {byte} bit {bit}");
                assert!(read.damaged_slot.is_some());
            }
        }
        let mut both = bytes.clone();
        both[9] ^= 1;
        both[SLOT_STRIDE + 9] ^= 1;
        fs::write(&path, &both).unwrap();
        assert!(matches!(Watermark::open(&path), Err(WatermarkError::Damaged { .. })));
    }

    #[test]
    fn truncated_or_missing_watermark_is_not_taken_for_a_new_one() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("watermark");
        assert!(matches!(Watermark::open(&path), Err(WatermarkError::Missing { .. })));
        Watermark::create(&path, identity()).unwrap().write(position(3)).unwrap();
        let bytes = fs::read(&path).unwrap();
        for length in 0..bytes.len() {
            fs::write(&path, &bytes[..length]).unwrap();
            match Watermark::open(&path) {
                // The newer slot is truncated, so the older slot's mark is used.
                Ok(read) => assert!(length >= SLOT_STRIDE && read.position() == SyncedPosition::default()),
                Err(error) => {
                    assert!(length < SLOT_STRIDE && matches!(error, WatermarkError::Damaged { .. }))
                }
            }
        }
    }

    #[test]
    fn damaged_watermark_slot_is_repaired_within_two_writes() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("watermark");
        Watermark::create(&path, identity()).unwrap().write(position(3)).unwrap();
        let mut bytes = fs::read(&path).unwrap();
        bytes[20] ^= 0x40;
        fs::write(&path, &bytes).unwrap();
        let mut watermark = Watermark::open(&path).unwrap();
        assert_eq!(watermark.damaged_slot, Some(0));
        watermark.write(position(4)).unwrap();
        let read = Watermark::open(&path).unwrap();
        assert_eq!((read.position(), read.damaged_slot), (position(4), None));
    }
}
