//! Rewrites the end of the log at a start, because the previous process may have left it only in the page cache. A node
//! that exited after a failed sync would otherwise acknowledge entries that a power cut can still lose.
//!
//! The bytes to rewrite come from a read, and a disk may return wrong data once. So this module verifies them before it
//! writes them, and a bit that flipped in one read does not enter the log.

use std::path::Path;

use super::engine::{FILE_BYTES_MAX, RecordEffect, list_log_files, read_record};
use super::record::invalid_data_error;
use super::{EntryId, PayloadCipher};
use crate::storage::fs::{FsError, io_error, overwrite_in_place, read_bounded};

/// How often a file is read before a failed verification becomes an error.
const READS_MAX: u32 = 3;

/// Rewrites the log from the record of `synced`, the last entry that is certainly on disk. Rewrites everything if the log no
/// longer has that entry. The caller has already verified every record.
pub(super) fn rewrite_tail(dir: &Path, synced: Option<EntryId>, cipher: &dyn PayloadCipher) -> Result<(), FsError> {
    let mut tails = Vec::new();
    for path in list_log_files(dir).map_err(io_error("list", dir))?.into_iter().rev() {
        let offset = record_offset_of(synced, &read_bounded(&path, FILE_BYTES_MAX)?, cipher);
        tails.push((path, offset.unwrap_or_default()));
        if offset.is_some() {
            break;
        }
    }
    // Write the oldest file first, so that a power cut leaves a shorter log and never a hole.
    for (path, from) in tails.into_iter().rev() {
        overwrite_in_place(&path, from as u64, &read_verified_tail(&path, from, cipher)?)?;
    }
    Ok(())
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
    Err(io_error("read", path)(invalid_data_error("it was whole when the log was opened and does not read back")))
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
