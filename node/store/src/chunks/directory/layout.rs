//! The layout of a chunk directory, and its preparation at a start. This module does not interpret chunks.
//!
//! ```text
//! lock            held by the one node that uses it
//! incarnation     which directory this is; written first and durably, so that a wiped directory is another one
//! 00/ … ff/       chunks: the directory is the first byte of the id, the file all 64 digits
//! incoming/       files that are being written; emptied at a start
//! quarantine/     bad copies, at most 256
//! start-empty     made by an operator: this empty directory is meant, and is no bare mount point; removed at its first use
//! checks/         00 … ff: when each copy was last checked
//!
//! incarnation     = "PLTSTOR1" | incarnation[16] | CRC-32 of bytes 0 to 23, u32 BE                       28 bytes
//! ```
//!
//! The chunks lie in one level of 256 directories. With two levels, nearly every write would create and sync a
//! directory.

use super::check_times;
use super::index::{ChunkIndex, UnixSeconds};
use crate::chunks::error::OpenStoreError;
use crate::storage::directory_lock::DirectoryLock;
use crate::storage::fs::{FsError, create_dir_durably, io_error, read_bounded, sync_dir, write_durably};
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_types::{ChunkId, StoreIncarnation};
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::PathBuf;

const MAGIC: [u8; 8] = *b"PLTSTOR1";
const INCARNATION_BYTES: usize = 28;

/// The named paths of a chunk directory.
#[derive(Clone, Debug)]
pub(super) struct DirectoryLayout {
    pub(super) root: PathBuf,
}

/// The findings of the scan that opens a chunk directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DirectoryScanReport {
    /// Whether the directory got a new incarnation, because it is new or was damaged. Earlier receipts no longer count.
    pub is_new: bool,
    /// Files of an interrupted write that were removed.
    pub leftovers: u64,
    /// Number of files whose names are not chunk ids. The node neither reads nor deletes them.
    pub foreign_files: u64,
    /// Check files that could not be used.
    pub unusable_check_files: u64,
}

/// A chunk directory that is locked and ready for use.
pub(super) struct PreparedDirectory {
    pub(crate) lock: DirectoryLock,
    pub(super) incarnation: StoreIncarnation,
    pub(super) findings: DirectoryScanReport,
}

impl DirectoryLayout {
    pub(crate) fn partition_path(&self, number: u8) -> PathBuf {
        self.root.join(format!("{number:02x}"))
    }

    pub(crate) fn chunk_path(&self, id: &ChunkId) -> PathBuf {
        let mut path = self.partition_path(id.as_bytes()[0]);
        path.push(id.to_string());
        path
    }

    pub(super) fn incoming_path(&self) -> PathBuf {
        self.root.join("incoming")
    }

    pub(super) fn quarantine_path(&self) -> PathBuf {
        self.root.join("quarantine")
    }

    /// Returns the number of quarantined copies, and a suffix number higher than any that their names use.
    pub(super) fn scan_quarantine(&self) -> (u64, u64) {
        let Ok(entries) = fs::read_dir(self.quarantine_path()) else { return (0, 0) };
        entries.filter_map(Result::ok).fold((0, 0), |(count, next), entry| {
            let name = entry.file_name();
            let number = name.to_str().and_then(|name| name.rsplit_once('-')).and_then(|(_, n)| n.parse::<u64>().ok());
            (count + 1, number.map_or(next, |number| next.max(number.saturating_add(1))))
        })
    }

    pub(super) fn check_times_path(&self, number: u8) -> PathBuf {
        self.root.join("checks").join(format!("{number:02x}"))
    }

    pub(super) fn incarnation_path(&self) -> PathBuf {
        self.root.join("incarnation")
    }

    fn start_empty_marker_path(&self) -> PathBuf {
        self.root.join("start-empty")
    }

    /// Whether a node has used the directory, or an operator has marked it for use with `start-empty`.
    pub(super) fn is_chunk_directory(&self) -> bool {
        self.incarnation_path().exists() || self.partition_path(0).exists() || self.start_empty_marker_path().exists()
    }

    /// Locks the directory, creates any missing parts, and reads or creates its incarnation.
    pub(super) fn lock_and_prepare(&self, entropy: &dyn Entropy) -> Result<PreparedDirectory, OpenStoreError> {
        let mut findings = DirectoryScanReport::default();
        create_dir_durably(&self.root)?;
        let lock = DirectoryLock::acquire(&self.root.join("lock")).map_err(OpenStoreError::Lock)?;
        let incarnation = match self.read_incarnation()? {
            // If a partition is missing, the old receipts promise lost chunks, so the directory needs a new incarnation.
            Some(incarnation) if self.has_all_partitions() => incarnation,
            _ => {
                findings.is_new = true;
                let incarnation = StoreIncarnation::from_bytes(random(entropy));
                write_durably(&self.incarnation_path(), &encode_incarnation(incarnation))?;
                incarnation
            }
        };
        self.create_subdirectories()?;
        drop(fs::remove_file(self.start_empty_marker_path()));
        findings.leftovers = self.delete_incoming_files()?;
        Ok(PreparedDirectory { lock, incarnation, findings })
    }

    /// Whether the directory still has this incarnation and all its partitions.
    pub(super) fn is_intact_with_incarnation(&self, incarnation: StoreIncarnation) -> bool {
        matches!(self.read_incarnation(), Ok(Some(stored)) if stored == incarnation) && self.has_all_partitions()
    }

    fn has_all_partitions(&self) -> bool {
        (0..=u8::MAX).all(|number| self.partition_path(number).is_dir())
    }

    /// Returns `None` if the incarnation file is missing or damaged. Receipts that cannot be attributed must not count.
    fn read_incarnation(&self) -> Result<Option<StoreIncarnation>, OpenStoreError> {
        match read_bounded(&self.incarnation_path(), INCARNATION_BYTES as u64) {
            Ok(bytes) => Ok(decode_incarnation(&bytes)),
            Err(FsError::TooLarge { .. }) => Ok(None),
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) => Err(OpenStoreError::Directory(error)),
        }
    }

    fn create_subdirectories(&self) -> Result<(), FsError> {
        let partitions = (0..=u8::MAX).map(|number| self.partition_path(number));
        let others = [self.incoming_path(), self.quarantine_path(), self.root.join("checks")];
        let mut has_created = false;
        for path in partitions.chain(others) {
            match DirBuilder::new().mode(0o700).create(&path) {
                Ok(()) => has_created = true,
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => {}
                Err(source) => return Err(FsError::Io { operation: "create", path, source }),
            }
        }
        // One sync covers all new subdirectories. Without it, a power cut could lose a partition with its chunks.
        if has_created { sync_dir(&self.root) } else { Ok(()) }
    }

    fn delete_incoming_files(&self) -> Result<u64, FsError> {
        let path = self.incoming_path();
        let mut removed = 0;
        for entry in fs::read_dir(&path).map_err(io_error("list", &path))? {
            let entry = entry.map_err(io_error("list", &path))?;
            if entry.file_type().is_ok_and(|kind| !kind.is_dir()) {
                fs::remove_file(entry.path()).map_err(io_error("empty", &path))?;
                removed += 1;
            }
        }
        Ok(removed)
    }

    /// Fills the index from file names and sizes alone. A chunk's bytes are verified whenever they are read.
    pub(super) fn fill_index(
        &self,
        index: &ChunkIndex,
        now: UnixSeconds,
        findings: &mut DirectoryScanReport,
    ) -> Result<(), FsError> {
        for number in 0..=u8::MAX {
            index.fill_partition(number, self.list_partition(number, now, findings)?);
        }
        Ok(())
    }

    fn read_check_times(&self, number: u8, findings: &mut DirectoryScanReport) -> BTreeMap<ChunkId, UnixSeconds> {
        match read_bounded(&self.check_times_path(number), check_times::FILE_BYTES_MAX) {
            Ok(bytes) => match check_times::decode_check_times(number, &bytes) {
                Some(entries) => return entries.into_iter().collect(),
                None => findings.unusable_check_files += 1,
            },
            Err(error) if error.is_not_found() => {}
            Err(_) => findings.unusable_check_files += 1,
        }
        BTreeMap::new()
    }

    fn list_partition(
        &self,
        number: u8,
        now: UnixSeconds,
        findings: &mut DirectoryScanReport,
    ) -> Result<Vec<(ChunkId, u32, UnixSeconds)>, FsError> {
        let check_times = self.read_check_times(number, findings);
        let path = self.partition_path(number);
        let to_error = &io_error("list", &path);
        let mut entries = Vec::new();
        for entry in fs::read_dir(&path).map_err(to_error)? {
            let entry = entry.map_err(to_error)?;
            let name = entry.file_name();
            let Some(id) = name.to_str().and_then(parse_chunk_file_name).filter(|id| id.as_bytes()[0] == number) else {
                findings.foreign_files += 1;
                continue;
            };
            let metadata = match entry.metadata() {
                Ok(metadata) => metadata,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(source) => return Err(to_error(source)),
            };
            // Entries that are not files are listed too. The first reader sets such an entry aside, and the chunk then
            // counts as missing.
            let bytes = u32::try_from(metadata.len()).unwrap_or(u32::MAX);
            // A put verifies a chunk before writing it, so the file's time counts as a check. Cap the time at `now`, so that a
            // clock that went back cannot fake a later check.
            let written = UnixSeconds(u32::try_from(metadata.mtime().max(0)).unwrap_or(u32::MAX));
            let checked = check_times.get(&id).copied().unwrap_or(written).min(now);
            entries.push((id, bytes, checked));
        }
        Ok(entries)
    }
}

/// Parses a chunk's file name. Only the form that the node writes is accepted: 64 lowercase hex digits.
fn parse_chunk_file_name(name: &str) -> Option<ChunkId> {
    let is_ours = name.len() == 64 && name.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    if is_ours { name.parse().ok() } else { None }
}

fn encode_incarnation(incarnation: StoreIncarnation) -> Vec<u8> {
    let mut bytes = [MAGIC.as_slice(), incarnation.as_bytes()].concat();
    bytes.extend_from_slice(&crc32fast::hash(&bytes).to_be_bytes());
    bytes
}

/// Decodes an incarnation file and encodes it again, for `plantao_node::fuzzing`.
pub fn reencode_incarnation(bytes: &[u8]) -> Option<Vec<u8>> {
    Some(encode_incarnation(decode_incarnation(bytes)?))
}

fn decode_incarnation(bytes: &[u8]) -> Option<StoreIncarnation> {
    let (content, check) = bytes.split_last_chunk::<4>()?;
    let id = content.strip_prefix(&MAGIC)?;
    if crc32fast::hash(content) != u32::from_be_bytes(*check) {
        return None;
    }
    Some(StoreIncarnation::from_bytes(id.try_into().ok()?))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::entropy::SystemEntropy;

    #[test]
    fn damaged_incarnation_file_is_rejected() {
        let incarnation = StoreIncarnation::from_bytes([9; 16]);
        let bytes = encode_incarnation(incarnation);
        assert_eq!(bytes.len(), INCARNATION_BYTES);
        assert!(decode_incarnation(&bytes) == Some(incarnation));
        for length in 0..bytes.len() {
            assert!(decode_incarnation(&bytes[..length]).is_none(), "{length}");
        }
        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(decode_incarnation(&flipped).is_none(), "bit {bit}");
        }
    }

    /// Receipts name the incarnation, so an intact directory must keep it, and any other directory must get a new one.
    #[test]
    fn a_wiped_or_damaged_directory_gets_a_new_incarnation() {
        let directory = tempfile::tempdir().unwrap();
        let layout = DirectoryLayout { root: directory.path().join("chunks") };
        let prepare = || {
            let prepared = layout.lock_and_prepare(&SystemEntropy).unwrap();
            (prepared.incarnation, prepared.findings)
        };
        let (first, findings) = prepare();
        assert!(findings.is_new && layout.is_intact_with_incarnation(first));
        let (again, findings) = prepare();
        assert!(again == first && !findings.is_new);

        fs::write(layout.incarnation_path(), b"no incarnation").unwrap();
        assert!(!layout.is_intact_with_incarnation(first));
        let (second, findings) = prepare();
        assert!(second != first && findings.is_new);

        fs::remove_dir_all(&layout.root).unwrap();
        assert!(!layout.is_intact_with_incarnation(second));
        let (third, findings) = prepare();
        assert!(third != second && third != first && findings.is_new);

        fs::remove_dir_all(layout.partition_path(0xa7)).unwrap();
        assert!(!layout.is_intact_with_incarnation(third));
        let (fourth, findings) = prepare();
        assert!(fourth != third && findings.is_new && layout.is_intact_with_incarnation(fourth));
    }

    /// Two nodes that are given one directory by mistake would count one copy twice.
    #[test]
    fn a_second_node_cannot_open_the_same_directory() {
        let directory = tempfile::tempdir().unwrap();
        let layout = DirectoryLayout { root: directory.path().join("chunks") };
        let first = layout.lock_and_prepare(&SystemEntropy).unwrap();
        assert!(matches!(layout.lock_and_prepare(&SystemEntropy), Err(OpenStoreError::Lock(_))));
        drop(first);
        layout.lock_and_prepare(&SystemEntropy).unwrap();
    }

    #[test]
    fn only_64_lowercase_hex_digits_name_a_chunk() {
        let name = "0f".repeat(32);
        assert!(parse_chunk_file_name(&name).is_some());
        for bad in [name.to_uppercase(), name[2..].to_owned(), format!("{name}0"), format!("{}-", &name[1..])] {
            assert!(parse_chunk_file_name(&bad).is_none(), "{bad}");
        }
    }
}
