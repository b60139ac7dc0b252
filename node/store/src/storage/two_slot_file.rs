//! Stores a small record in a file with two slots, so that a torn write damages only the older one. This module does
//! not interpret the record.
//!
//! ```text
//! file = slot 0, zeros up to 16384, slot 1, zeros up to 32768
//! slot = {"format":1,"sequence":n,"content":…} | line feed | BLAKE3 of the JSON in hexadecimal | line feed
//! ```
//! Sequence `n` is written to slot `n % 2`. A reader takes the valid slot with the higher sequence. It ignores bytes
//! after the second line feed, which are left over from longer content.

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::fs::{FsError, overwrite_in_place, read_bounded, write_durably};

const FORMAT: u32 = 1;
const SLOT_STRIDE: usize = 16 * 1024;
/// Writes are padded to this size and not to a whole slot, so that a small record costs a small write.
const BLOCK_BYTES: usize = 4096;
const DIGEST_BYTES: usize = 64;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SlotRecord<T> {
    format: u32,
    sequence: u64,
    content: T,
}

/// A two-slot file that holds one record. It has a single owner, and each write blocks for a disk sync.
#[derive(Debug)]
pub struct TwoSlotFile<T> {
    path: PathBuf,
    /// The sequence of the newest slot, or `None` if the file is missing or has no valid slot.
    sequence: Option<u64>,
    content: Option<T>,
    is_damaged: bool,
}

impl<T: Serialize + DeserializeOwned> TwoSlotFile<T> {
    /// Reads the newer valid slot. If the file is missing or has no valid slot, the content is `None`.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(path: &Path) -> Result<Self, FsError> {
        let bytes = match read_bounded(path, 2 * SLOT_STRIDE as u64) {
            Ok(bytes) => bytes,
            Err(error) if error.is_not_found() => {
                return Ok(Self { path: path.to_owned(), sequence: None, content: None, is_damaged: false });
            }
            Err(FsError::TooLarge { .. }) => Vec::new(),
            Err(error) => return Err(error),
        };
        let slots = [0, 1].map(|slot| decode_slot::<T>(&bytes, slot));
        let newest = slots.into_iter().flatten().max_by_key(|slot| slot.sequence);
        let is_damaged = newest.is_none();
        // Without a valid slot, the next write recreates the file.
        let (sequence, content) = newest.map(|slot| (slot.sequence, slot.content)).unzip();
        Ok(Self { path: path.to_owned(), sequence, content, is_damaged })
    }

    /// Returns the newest record.
    pub fn content(&self) -> Option<&T> {
        self.content.as_ref()
    }

    /// Whether the file exists but has no valid slot.
    pub fn is_damaged(&self) -> bool {
        self.is_damaged
    }

    /// Writes into the older slot and syncs it.
    ///
    /// # Errors
    /// Fails on a disk error, or if the record is larger than a slot.
    pub fn write(&mut self, content: T) -> Result<(), FsError> {
        let sequence = self.sequence.map_or(0, |sequence| sequence.wrapping_add(1));
        let slot = SlotRecord { format: FORMAT, sequence, content };
        let mut bytes = encode_slot(&slot);
        if bytes.len() > SLOT_STRIDE {
            return Err(FsError::TooLarge { path: self.path.clone(), bytes_max: SLOT_STRIDE as u64 });
        }
        if self.sequence.is_some() {
            bytes.resize(bytes.len().next_multiple_of(BLOCK_BYTES), 0);
            overwrite_in_place(&self.path, slot_offset(sequence) as u64, &bytes)?;
        } else {
            bytes.resize(2 * SLOT_STRIDE, 0);
            write_durably(&self.path, &bytes)?;
        }
        self.sequence = Some(sequence);
        self.content = Some(slot.content);
        self.is_damaged = false;
        Ok(())
    }

    /// Writes the record to both slots in turn, so that it survives damage to either slot.
    pub(crate) fn write_both_slots(&mut self, content: T) -> Result<(), FsError>
    where
        T: Clone,
    {
        self.write(content.clone())?;
        self.write(content)
    }
}

fn slot_offset(sequence: u64) -> usize {
    if sequence.is_multiple_of(2) { 0 } else { SLOT_STRIDE }
}

fn encode_slot<T: Serialize>(slot: &SlotRecord<T>) -> Vec<u8> {
    let json = serde_json::to_string(slot).expect("numbers, texts and lists are JSON");
    format!("{json}\n{}\n", blake3::hash(json.as_bytes()).to_hex()).into_bytes()
}

fn decode_slot<T: DeserializeOwned>(file: &[u8], slot: usize) -> Option<SlotRecord<T>> {
    let bytes = file.get(slot * SLOT_STRIDE..)?;
    let bytes = bytes.get(..SLOT_STRIDE).unwrap_or(bytes);
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    let (json, rest) = bytes.split_at(end);
    let digest = rest.get(1..DIGEST_BYTES + 2)?;
    if digest != format!("{}\n", blake3::hash(json).to_hex()).as_bytes() {
        return None;
    }
    let read: SlotRecord<T> = serde_json::from_slice(json).ok()?;
    (read.format == FORMAT && slot_offset(read.sequence) == slot * SLOT_STRIDE).then_some(read)
}

/// For `plantao_node::fuzzing`: decodes a whole file, and encodes each valid slot again.
pub fn reencode_slots<T: Serialize + DeserializeOwned>(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    [0, 1].map(|slot| Some(encode_slot(&decode_slot::<T>(file, slot)?)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    fn open(path: &Path) -> TwoSlotFile<Vec<u64>> {
        TwoSlotFile::open(path).unwrap()
    }

    #[test]
    fn the_newest_record_is_read_and_a_torn_write_falls_back_to_the_previous_one() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("record");
        assert_eq!((open(&path).content(), open(&path).is_damaged()), (None, false));
        let mut file = open(&path);
        for round in 0..5 {
            file.write(vec![round; 9 - round as usize]).unwrap();
            file = open(&path);
            assert_eq!(file.content(), Some(&vec![round; 9 - round as usize]));
        }
        // Sequence 4 is in the first slot.
        let mut bytes = fs::read(&path).unwrap();
        bytes[30] ^= 1;
        fs::write(&path, &bytes).unwrap();
        assert_eq!(open(&path).content(), Some(&vec![3; 6]));
        bytes[SLOT_STRIDE + 30] ^= 1;
        fs::write(&path, &bytes).unwrap();
        let mut file = open(&path);
        assert_eq!((file.content(), file.is_damaged()), (None, true));
        file.write(vec![7]).unwrap();
        assert_eq!((open(&path).content(), open(&path).is_damaged()), (Some(&vec![7]), false));
    }

    #[test]
    fn record_written_to_both_slots_survives_any_flipped_bit() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("record");
        open(&path).write_both_slots(vec![1, 2]).unwrap();
        let good = fs::read(&path).unwrap();
        let written = good.iter().position(|byte| *byte == 0).unwrap();
        for at in (0..written * 8).chain(SLOT_STRIDE * 8..(SLOT_STRIDE + written) * 8) {
            let mut bad = good.clone();
            bad[at / 8] ^= 1 << (at % 8);
            let slots = [0, 1].map(|slot| decode_slot::<Vec<u64>>(&bad, slot).map(|slot| slot.content));
            assert_eq!(slots.iter().flatten().collect::<Vec<_>>(), [&vec![1, 2]], "bit {at}");
        }
    }

    #[test]
    fn a_record_larger_than_its_slot_is_refused_and_the_file_stays() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("record");
        let mut file = open(&path);
        file.write(vec![1]).unwrap();
        assert!(matches!(file.write(vec![u64::MAX; 1_000]), Err(FsError::TooLarge { .. })));
        assert_eq!(open(&path).content(), Some(&vec![1]));
    }
}
