//! Finds out which entries of a damaged log are still intact. It only reads: it truncates, repairs and guesses nothing.
//! The result says nothing about votes, so no node votes with it. It tells an operator where each entry can be
//! recovered (docs/decisions/storage.md).
//!
//! ```text
//! file ─► record ─► record ─► damage: the next place where a whole record begins ─► record …
//!           └ applied in order: append, cut, purge, checkpoint ─► whole entries by index
//! ```

use super::engine::{FILE_BYTES_MAX, RecordEffect, list_log_files, read_record};
use super::{EntryId, PayloadCipher, SyncedPosition};
use crate::storage::fs::{FsError, read_bounded};
use plantao_text::text;
use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::ops::RangeInclusive;
use std::path::Path;

/// An error message lists at most this many ranges. A report lists all.
const RANGES_SHOWN_MAX: usize = 8;

/// Passes each intact record of the log in `directory` to `on_effect`, in order. Returns the number of bytes outside such records.
pub(super) fn read_record_effects(
    directory: &Path,
    cipher: &dyn PayloadCipher,
    on_effect: &mut dyn FnMut(RecordEffect),
) -> io::Result<u64> {
    let mut unread_bytes = 0;
    for path in list_log_files(directory)? {
        plantao_net::system::page_cache::drop_page_cache(&std::fs::File::open(&path)?);
        let bytes = read_bounded(&path, FILE_BYTES_MAX).map_err(|error| match error {
            FsError::Io { source, .. } => source,
            error => io::Error::other(error),
        })?;
        let mut rest = bytes.as_slice();
        // Allocated but unwritten space reads as zeros, and ends the file.
        while rest.iter().any(|byte| *byte != 0) {
            if let Some((effect, length)) = read_record(rest, cipher) {
                on_effect(effect);
                rest = rest.get(length..).unwrap_or_default();
                continue;
            }
            let next = (1..rest.len()).find(|from| read_record(&rest[*from..], cipher).is_some()).unwrap_or(rest.len());
            unread_bytes += next as u64;
            rest = &rest[next..];
        }
    }
    Ok(unread_bytes)
}

/// Lists the intact and the lost entries of a log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DamageReport {
    first: u64,
    end: u64,
    intact: BTreeMap<u64, EntryId>,
    unread_bytes: u64,
}

/// Log indexes, as sorted and disjoint ranges.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct IndexRanges(Vec<RangeInclusive<u64>>);

impl IndexRanges {
    pub fn ranges(&self) -> &[RangeInclusive<u64>] {
        &self.0
    }

    fn add_index(&mut self, index: u64) {
        match self.0.last_mut() {
            Some(last) if last.end().checked_add(1) == Some(index) => *last = *last.start()..=index,
            _ => self.0.push(index..=index),
        }
    }
}

impl fmt::Display for IndexRanges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (n, range) in self.0.iter().take(RANGES_SHOWN_MAX).enumerate() {
            let separator = if n == 0 { "" } else { ", " };
            match range.end() - range.start() {
                0 => write!(f, "{separator}{}", range.start())?,
                _ => write!(f, "{separator}{}", text!("store-range", first = range.start(), last = range.end()))?,
            }
        }
        match self.0.len().checked_sub(RANGES_SHOWN_MAX) {
            Some(more @ 1..) => write!(f, " {}", text!("store-more-ranges", more)),
            _ => Ok(()),
        }
    }
}

impl DamageReport {
    /// Reads every file of the log in `directory`. Blocks. `mark` comes from the watermark, if that is intact, and proves which
    /// entries the log once had.
    ///
    /// # Errors
    /// The files cannot be read.
    pub fn read(directory: &Path, position: Option<SyncedPosition>, cipher: &dyn PayloadCipher) -> io::Result<Self> {
        let mut report = Self::default();
        report.unread_bytes = read_record_effects(directory, cipher, &mut |effect| report.apply_effect(effect))?;
        if let Some(position) = position {
            report.extend_to_entry(position.last);
            report.mark_purged(position.purged);
        }
        Ok(report)
    }

    fn apply_effect(&mut self, effect: RecordEffect) {
        match effect {
            RecordEffect::Append { first, end, entries } => {
                self.intact.split_off(&first.index);
                self.end = end;
                if entries.is_some() {
                    self.intact.extend((first.index..end).map(|index| (index, EntryId { index, ..first })));
                }
            }
            RecordEffect::TruncateAfter(last_kept) => {
                self.end = last_kept.map_or(self.first, |id| id.index.saturating_add(1));
                self.intact.split_off(&self.end);
            }
            RecordEffect::PurgeUpTo(id) => self.mark_purged(Some(id)),
            RecordEffect::Checkpoint { last, purged } => {
                self.extend_to_entry(last);
                self.mark_purged(purged);
            }
            RecordEffect::Commit(_) | RecordEffect::Nothing => {}
        }
    }

    fn extend_to_entry(&mut self, last: Option<EntryId>) {
        self.end = self.end.max(last.map_or(0, |id| id.index.saturating_add(1)));
    }

    fn mark_purged(&mut self, upto: Option<EntryId>) {
        let Some(next) = upto.map(|id| id.index.saturating_add(1)) else { return };
        self.first = self.first.max(next);
        self.end = self.end.max(self.first);
        self.intact = self.intact.split_off(&self.first);
    }

    /// Returns the range of entries that the log certainly had. Earlier entries were purged.
    pub fn known_entry_range(&self) -> Option<RangeInclusive<u64>> {
        (self.first < self.end).then(|| self.first..=self.end - 1)
    }

    /// Returns the intact entries, by index.
    pub fn intact(&self) -> &BTreeMap<u64, EntryId> {
        &self.intact
    }

    /// Returns the entries that the log had and that are no longer intact.
    pub fn lost_entries(&self) -> IndexRanges {
        let mut lost_entries = IndexRanges::default();
        for index in (self.first..self.end).filter(|index| !self.intact.contains_key(index)) {
            lost_entries.add_index(index);
        }
        lost_entries
    }

    /// Bytes that are part of no record. After a crash there may be a few at the end, which were never acknowledged.
    pub fn unread_bytes(&self) -> u64 {
        self.unread_bytes
    }
}

/// Formats a clause about the damage for an error message. The clause is empty if nothing more is known.
impl fmt::Display for DamageReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lost_entries = self.lost_entries();
        match self.known_entry_range() {
            Some(known) if !lost_entries.ranges().is_empty() => {
                write!(f, ", {}", text!("store-lost-entries", lost_entries, first = known.start(), last = known.end()))
            }
            _ if self.unread_bytes > 0 => write!(f, ", {}", text!("store-unread-bytes", bytes = self.unread_bytes)),
            _ => Ok(()),
        }
    }
}
