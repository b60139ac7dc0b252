//! The undo buffer of a frozen view. It keeps the old values of rows that change while the view is read, so that no
//! engine has to keep versions (docs/decisions/storage.md).
//!
//! ```text
//! freeze   note the last key of each key range: the view ignores later keys
//! apply    save a row's old value at its first change, if the view has yet to read it; for a new row, save only a digest of its key
//! step     read the next rows, drop the new ones, restore the old values, and forget what the view has passed
//! ```
//! Most new rows sort after all others of their kind and cost nothing. A patient's rows sort between others, and a busy cluster
//! adds hundreds of thousands of them while a view of a million rows is read. So a new row costs only that digest.

use super::Error;
use super::rows::RowReader;
use crate::storage::keyspaces::{DOMAIN_FROM, DOMAIN_TO, TREE_RANGE_STARTS, next_key};
use plantao_node_types::view::{Order, Row};
use std::collections::{BTreeMap, HashSet};

/// The size limit of one view's undo buffer, including keys and digests.
pub(super) const UNDO_BUFFER_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Rows read in one step. An apply may have to wait for one step.
const STEP_ROWS: usize = 128;
const STEP_BYTES: usize = 128 * 1024;

/// Identifies a new row by half the digest of its key. Collisions are infeasible. If one hid a row, the view's digest
/// would not match and the view would be made again.
type KeyDigest = [u8; 16];

/// The position of a frozen view, and the old values of the changed rows that it has yet to read.
#[derive(Default)]
pub(super) struct UndoBuffer {
    /// The last key in each of the `TREE_RANGE_STARTS` when the view was frozen.
    range_ends: Vec<Option<Vec<u8>>>,
    /// The view has read all keys up to and including this key, which need not exist.
    read_up_to: Vec<u8>,
    /// The old values of changed rows after `read_up_to`.
    old_values: BTreeMap<Box<[u8]>, Box<[u8]>>,
    /// The key digests of rows created since the freeze. A digest stays if its row is deleted before the view reaches it.
    new_row_digests: HashSet<KeyDigest>,
    used_bytes: usize,
    used_bytes_max: usize,
    has_overflowed: bool,
}

fn row_bytes(key: &[u8], value: &[u8]) -> usize {
    key.len() + value.len()
}

fn key_digest(key: &[u8]) -> KeyDigest {
    let digest = blake3::hash(key);
    *digest.as_bytes().first_chunk().expect("a digest has 32 bytes")
}

/// Returns the start and end of each key range, limited to domain rows.
fn key_range_bounds() -> impl Iterator<Item = (Vec<u8>, Vec<u8>)> {
    let range_ends = TREE_RANGE_STARTS.iter().skip(1).map(|from| vec![*from]).chain([DOMAIN_TO.to_vec()]);
    TREE_RANGE_STARTS.iter().map(|from| vec![*from].max(DOMAIN_FROM.to_vec())).zip(range_ends)
}

impl UndoBuffer {
    /// Starts a view of the engine's current rows.
    pub(super) fn begin(engine: RowReader<'_>, used_bytes_max: usize) -> Result<Self, Error> {
        let last = |(from, to): (Vec<u8>, Vec<u8>)| {
            let row = engine.read_range(&from..&to, Order::Descending, 1, usize::MAX)?;
            Ok(row.into_iter().next().map(|(key, _)| key))
        };
        let range_ends = key_range_bounds().map(last).collect::<Result<_, Error>>()?;
        Ok(Self { range_ends, used_bytes_max, ..Self::default() })
    }

    /// Saves the old value of a row that changes. Must be called before the change reaches the engine.
    pub(super) fn save_old_value(&mut self, key: &[u8], old: Option<&[u8]>) {
        let range = TREE_RANGE_STARTS.partition_point(|from| [*from].as_slice() <= key).saturating_sub(1);
        let is_in_view = self.range_ends.get(range).and_then(Option::as_ref).is_some_and(|end| key <= end.as_slice());
        if self.has_overflowed || !is_in_view || key <= self.read_up_to.as_slice() || self.old_values.contains_key(key)
        {
            return;
        }
        let digest = key_digest(key);
        let Some(old) = old else {
            if self.new_row_digests.insert(digest) {
                self.used_bytes += size_of::<KeyDigest>();
            }
            return self.enforce_limit();
        };
        if !self.new_row_digests.contains(&digest) {
            self.used_bytes += row_bytes(key, old);
            self.old_values.insert(key.into(), old.into());
            self.enforce_limit();
        }
    }

    /// Drops the buffer if it exceeds its limit. The reader then gets an error; an apply is never refused for a reader's sake.
    fn enforce_limit(&mut self) {
        if self.used_bytes > self.used_bytes_max {
            (self.has_overflowed, self.used_bytes) = (true, 0);
            self.old_values.clear();
            self.new_row_digests = HashSet::new();
        }
    }

    /// Whether the buffer has passed a quarter of its limit. It uses memory, and the view fails at the full limit.
    pub(super) fn is_nearly_full(&self) -> bool {
        self.used_bytes > self.used_bytes_max / 4
    }

    /// Returns the next rows as they were at the freeze, or an empty list at the end. No apply may write meanwhile.
    pub(super) fn read_next_rows(&mut self, engine: RowReader<'_>) -> Result<Vec<Row>, Error> {
        for (range, (from, _)) in key_range_bounds().enumerate() {
            while let Some(end) = self.range_ends[range].clone().filter(|end| *end > self.read_up_to) {
                if self.has_overflowed {
                    return Err(Error::FreezeOverflow);
                }
                let from = from.clone().max(next_key(&self.read_up_to));
                let read = engine.read_range(&from..&next_key(&end), Order::Ascending, STEP_ROWS, STEP_BYTES)?;
                let read_bytes: usize = read.iter().map(|(key, value)| row_bytes(key, value)).sum();
                let is_partial = read.len() == STEP_ROWS || read_bytes >= STEP_BYTES;
                let last = read.last().map(|(key, _)| key.clone()).filter(|_| is_partial).unwrap_or(end);
                let rows = self.undo_changes(read, last);
                if !rows.is_empty() {
                    return Ok(rows);
                }
            }
        }
        Ok(Vec::new())
    }

    /// Undoes later changes in `read`, which holds all remaining rows up to `last`, and advances the view to `last`.
    fn undo_changes(&mut self, mut read: Vec<Row>, last: Vec<u8>) -> Vec<Row> {
        if !self.new_row_digests.is_empty() {
            let marks = self.new_row_digests.len();
            read.retain(|(key, _)| !self.new_row_digests.remove(&key_digest(key)));
            self.used_bytes -= (marks - self.new_row_digests.len()) * size_of::<KeyDigest>();
        }
        let unread = self.old_values.split_off(next_key(&last).as_slice());
        let old_values = std::mem::replace(&mut self.old_values, unread);
        self.read_up_to = last;
        if old_values.is_empty() {
            return read;
        }
        let mut rows: BTreeMap<_, _> = read.into_iter().collect();
        for (key, old) in old_values {
            self.used_bytes = self.used_bytes.saturating_sub(row_bytes(&key, &old));
            rows.insert(key.into_vec(), old.into_vec());
        }
        rows.into_iter().collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
#[path = "undo_buffer_tests.rs"]
mod tests;
