//! Rewrites the end of the log at a start, because the previous process may have left it only in the page cache. A node
//! that exited after a failed sync would otherwise acknowledge entries that a power cut can still lose.
//!
//! The bytes to rewrite come from a read, and a disk may return wrong data once. So this module verifies them before it
//! writes them, and a bit that flipped in one read does not enter the log.

use std::io;
use std::path::{Path, PathBuf};

use super::engine::{RecordEffect, read_record};
use super::{EntryId, PayloadCipher};
use crate::storage::fs::{FsError, overwrite_in_place, read_bounded};

/// The size limit for reading a file. A log file exceeds its target size only by its last record.
const FILE_BYTES_MAX: u64 = 64 << 20;
/// How often a file is read before a failed verification becomes an error.
const READS_MAX: u32 = 3;

/// Rewrites the log from the record of `synced`, the last entry that is certainly on disk. Rewrites everything if the log no
/// longer has that entry. The caller has already verified every record.
pub(super) fn rewrite_tail(
    directory: &Path,
    synced: Option<EntryId>,
    cipher: &dyn PayloadCipher,
) -> Result<(), FsError> {
    let to_error = |source| FsError::Io { operation: "list", path: directory.to_owned(), source };
    let mut tails = Vec::new();
    for path in files_newest_first(directory).map_err(to_error)? {
        let offset = record_offset_of(synced, &read_bounded(&path, FILE_BYTES_MAX)?, cipher);
        tails.push((path, offset.unwrap_or_default()));
        if offset.is_some() {
            break;
        }
    }
    // Write the oldest file first, so that a power cut leaves a shorter log and never a hole.
    tails
        .iter()
        .rev()
        .try_for_each(|(path, from)| overwrite_in_place(path, *from as u64, &read_verified_tail(path, *from, cipher)?))
}

/// Returns the offset of the record that holds `entry`, if the file has it.
fn record_offset_of(entry: Option<EntryId>, bytes: &[u8], cipher: &dyn PayloadCipher) -> Option<usize> {
    let has_entry = |first: EntryId, end| {
        entry.is_some_and(|id| id == EntryId { index: id.index, ..first } && (first.index..end).contains(&id.index))
    };
    let mut offset = 0;
    loop {
        match read_record(bytes.get(offset..)?, cipher)? {
            (RecordEffect::Append { first, end, .. }, _) if has_entry(first, end) => return Some(offset),
            (_, length) => offset += length,
        }
    }
}

/// Reads a file from the record at offset `from` to its end, and retries unless every record is intact.
fn read_verified_tail(path: &Path, from: usize, cipher: &dyn PayloadCipher) -> Result<Vec<u8>, FsError> {
    for _ in 0..READS_MAX {
        let mut bytes = read_bounded(path, FILE_BYTES_MAX)?;
        let end = bytes.split_off(from.min(bytes.len()));
        if has_only_intact_records(&end, cipher) {
            return Ok(end);
        }
    }
    let source =
        io::Error::new(io::ErrorKind::InvalidData, "it was whole when the log was opened and does not read back");
    Err(FsError::Io { operation: "read", path: path.to_owned(), source })
}

/// Whether `bytes` consists only of intact records. That holds after the engine has opened the log and dropped a torn end.
fn has_only_intact_records(mut bytes: &[u8], cipher: &dyn PayloadCipher) -> bool {
    while !bytes.is_empty() {
        match read_record(bytes, cipher) {
            Some((RecordEffect::Append { entries: None, .. }, _)) | None => return false,
            Some((_, length)) => bytes = bytes.get(length..).unwrap_or_default(),
        }
    }
    true
}

/// Lists the log's files, newest first. Each file's name is its offset in the whole log.
fn files_newest_first(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let paths = std::fs::read_dir(directory)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    let mut files: Vec<_> = paths.into_iter().filter(|path| path.extension().is_some_and(|end| end == "wal")).collect();
    files.sort_unstable_by(|a, b| b.cmp(a));
    Ok(files)
}
