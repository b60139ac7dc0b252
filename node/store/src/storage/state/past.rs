//! The undo buffer of a frozen view. It keeps the old values of rows that change while the view is read, so that no
//! engine has to keep versions (docs/decisions/storage.md).
//!
//! ```text
//! freeze   the last key of each range of keys: what comes behind it later is not seen
//! apply    what a changed row was, the first time, unless the view has passed it or never sees it; of a new row its mark
//! step     the next rows as they are without the marked ones, and over them what they were; what is passed is forgotten
//! ```
//! Most new rows sort after all others of their kind and cost nothing. A patient's rows sort between others, and a busy
//! network adds hundreds of thousands of them while a view of a million rows is read. So a new row costs only its mark.

use super::engine::RawView;
use super::{Error, rows};
use crate::storage::keyspaces::{DOMAIN_FROM, DOMAIN_TO, RANGES};
use crate::storage::row_seal::RowSeal;
use plantao_domain::view::{Order, Row};
use std::collections::{BTreeMap, HashSet};

/// What one view may keep, keys and marks included.
pub(super) const KEPT_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Read in one step: an apply waits so long.
const STEP_ROWS: usize = 128;
const STEP_BYTES: usize = 128 * 1024;

/// Identifies a new row by half the digest of its key. Collisions are infeasible. If one hid a row, the view's digest
/// would not match and the view would be made again.
type Mark = [u8; 16];

/// The position of a frozen view, and the old values of the changed rows that it has yet to read.
pub(super) struct UndoBuffer {
    /// For each of `RANGES`, its last key when the view was frozen.
    ends: Vec<Option<Vec<u8>>>,
    /// The last key that was read, or that would have been.
    passed: Vec<u8>,
    /// What rows behind `passed` were.
    kept: BTreeMap<Box<[u8]>, Box<[u8]>>,
    /// Rows that there were none of. One that is gone again before the view comes by leaves its mark.
    new: HashSet<Mark>,
    kept_bytes: usize,
    kept_bytes_max: usize,
    overflowed: bool,
}

fn bytes(key: &[u8], value: &[u8]) -> usize {
    key.len() + value.len()
}

fn mark(key: &[u8]) -> Mark {
    let digest = blake3::hash(key);
    *digest.as_bytes().first_chunk().expect("a digest has 32 bytes")
}

/// The smallest key behind this one.
fn behind(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}

/// Where each range of keys begins and ends, as far as domain rows go.
fn bounds() -> impl Iterator<Item = (Vec<u8>, Vec<u8>)> {
    let ends = RANGES.iter().skip(1).map(|from| vec![*from]).chain([DOMAIN_TO.to_vec()]);
    RANGES.iter().map(|from| vec![*from].max(DOMAIN_FROM.to_vec())).zip(ends)
}

impl UndoBuffer {
    /// From the rows as they are now.
    pub(super) fn begin(raw: &dyn RawView, seal: &dyn RowSeal, kept_bytes_max: usize) -> Result<Self, Error> {
        let last = |(from, to): (Vec<u8>, Vec<u8>)| {
            let row = rows::range(raw, seal, (&from, &to), Order::Descending, 1, usize::MAX)?;
            Ok(row.into_iter().next().map(|(key, _)| key))
        };
        let ends = bounds().map(last).collect::<Result<_, Error>>()?;
        Ok(Self {
            ends,
            passed: Vec::new(),
            kept: BTreeMap::new(),
            new: HashSet::new(),
            kept_bytes: 0,
            kept_bytes_max,
            overflowed: false,
        })
    }

    /// A row changes, and this is what it was. Called before the engine has it.
    pub(super) fn save_old_value(&mut self, key: &[u8], old: Option<&[u8]>) {
        let range = RANGES.partition_point(|from| [*from].as_slice() <= key).saturating_sub(1);
        let is_seen = self.ends.get(range).and_then(Option::as_ref).is_some_and(|end| key <= end.as_slice());
        if self.overflowed || !is_seen || key <= self.passed.as_slice() || self.kept.contains_key(key) {
            return;
        }
        let mark = mark(key);
        let Some(old) = old else {
            if self.new.insert(mark) {
                self.kept_bytes += size_of::<Mark>();
            }
            return self.bound();
        };
        if !self.new.contains(&mark) {
            self.kept_bytes += bytes(key, old);
            self.kept.insert(key.into(), old.into());
            self.bound();
        }
    }

    /// The reader is told when there is too much; an apply is never refused for a reader's sake.
    fn bound(&mut self) {
        if self.kept_bytes > self.kept_bytes_max {
            (self.overflowed, self.kept_bytes) = (true, 0);
            self.kept.clear();
            self.new = HashSet::new();
        }
    }

    /// Whether a quarter of what may be kept is. The view ends at all of it; and it takes memory.
    pub(super) fn is_pressed(&self) -> bool {
        self.kept_bytes > self.kept_bytes_max / 4
    }

    /// The next rows, as they were; none at the end. No apply may write meanwhile.
    pub(super) fn step(&mut self, raw: &dyn RawView, seal: &dyn RowSeal) -> Result<Vec<Row>, Error> {
        for (range, (from, _)) in bounds().enumerate() {
            while let Some(end) = self.ends[range].clone().filter(|end| *end > self.passed) {
                if self.overflowed {
                    return Err(Error::FreezeOverflow);
                }
                let from = from.clone().max(behind(&self.passed));
                let read = rows::range(raw, seal, (&from, &behind(&end)), Order::Ascending, STEP_ROWS, STEP_BYTES)?;
                let read_bytes: usize = read.iter().map(|(key, value)| bytes(key, value)).sum();
                let is_cut = read.len() == STEP_ROWS || read_bytes >= STEP_BYTES;
                let last = read.last().map(|(key, _)| key.clone()).filter(|_| is_cut).unwrap_or(end);
                let rows = self.lay_over(read, last);
                if !rows.is_empty() {
                    return Ok(rows);
                }
            }
        }
        Ok(Vec::new())
    }

    /// Rows up to `last`, all of which are read with this.
    fn lay_over(&mut self, mut read: Vec<Row>, last: Vec<u8>) -> Vec<Row> {
        if !self.new.is_empty() {
            let marks = self.new.len();
            read.retain(|(key, _)| !self.new.remove(&mark(key)));
            self.kept_bytes -= (marks - self.new.len()) * size_of::<Mark>();
        }
        let yet_to_come = self.kept.split_off(behind(&last).as_slice());
        let kept = std::mem::replace(&mut self.kept, yet_to_come);
        self.passed = last;
        if kept.is_empty() {
            return read;
        }
        let mut rows: BTreeMap<_, _> = read.into_iter().collect();
        for (key, old) in kept {
            self.kept_bytes = self.kept_bytes.saturating_sub(bytes(&key, &old));
            rows.insert(key.into_vec(), old.into_vec());
        }
        rows.into_iter().collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
#[path = "past_tests.rs"]
mod tests;
