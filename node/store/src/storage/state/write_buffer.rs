//! The write buffer: applied rows that the engine does not have yet, and what is known of the engine's rows without
//! asking it. Rows are batched because each write to an engine has a fixed cost, and sorted rows cost it less
//! (docs/decisions/storage.md).
//!
//! ```text
//! apply ─► rows ── full, or a checkpoint, a frozen view, a close ─► written to the engine in one batch, with their meta
//! get   ◄─ rows, else the last flushed batch; a key above all that the engine had before that batch is absent
//! ```
//! Most new rows have the highest key of their kind, so checking whether one already exists needs no search. A crash
//! loses the whole buffer at once. The engine then holds the complete rows of an earlier index, and the log supplies
//! the rest.

use super::checksum::StoredRowsChecksum;
use super::engine::{RawBatch, RawRowView, catch_panic};
use super::row_cache::MemoryLookup;
use super::{Error, StateMeta, instance, rows};
use crate::storage::state::row_cipher::RowCipher;
use plantao_node_types::Changes;
use plantao_node_types::view::Order;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;

/// Applied rows that wait to be written to the engine. They are not encrypted yet.
pub(super) struct WriteBuffer {
    /// Indexed by the first byte of the key. Every entry reads kinds that seldom change, and finds their maps empty.
    kinds: Vec<RowKindBuffer>,
    /// Lengths of the engine's values that the buffered rows replace.
    replaced_lengths: BTreeMap<Vec<u8>, usize>,
    bytes: usize,
    /// Whether an entry was applied since the last flush, even one that changed no row.
    needs_flush: bool,
    /// Whether the membership changed since the last flush.
    has_membership: bool,
}

#[derive(Clone, Default)]
struct RowKindBuffer {
    rows: Changes,
    /// The rows of the last flush.
    last_flushed: Changes,
    /// An upper bound on the engine's keys; `None` while it is not known.
    highest_key: Option<Vec<u8>>,
    /// The engine's highest key of this kind before the last flush. A higher key is absent unless this buffer has it.
    highest_key_before_flush: Option<Vec<u8>>,
}

fn row_kind_of(key: &[u8]) -> usize {
    key.first().copied().unwrap_or_default().into()
}

/// Looks up `key`. A new highest key is ruled out with one comparison, which is cheaper than a search of the map.
fn find_change<'a>(rows: &'a Changes, key: &[u8]) -> Option<&'a Option<Vec<u8>>> {
    let (highest, _) = rows.last_key_value()?;
    if key > highest.as_slice() { None } else { rows.get(key) }
}

impl Default for WriteBuffer {
    fn default() -> Self {
        let kinds = vec![RowKindBuffer::default(); usize::from(u8::MAX) + 1];
        Self { kinds, replaced_lengths: BTreeMap::new(), bytes: 0, needs_flush: false, has_membership: false }
    }
}

impl WriteBuffer {
    pub(super) fn get(&self, key: &[u8]) -> MemoryLookup {
        let kind = &self.kinds[row_kind_of(key)];
        match find_change(&kind.rows, key).or_else(|| find_change(&kind.last_flushed, key)) {
            Some(known) => MemoryLookup::Hit(known.as_deref().map(<[u8]>::to_vec)),
            None if kind.highest_key_before_flush.as_deref().is_some_and(|highest| key > highest) => {
                MemoryLookup::Hit(None)
            }
            None => MemoryLookup::Miss,
        }
    }

    /// Returns the buffered changes, in key order.
    pub(super) fn rows(&self) -> impl Iterator<Item = (&Vec<u8>, &Option<Vec<u8>>)> {
        self.kinds.iter().flat_map(|kind| &kind.rows)
    }

    /// Returns a superset of the [`Self::rows`] in the range. Only the rare range over several kinds needs a copy.
    pub(super) fn changes_covering(&self, range: &Range<&[u8]>) -> Cow<'_, Changes> {
        let first = row_kind_of(range.start);
        let end = row_kind_of(range.end) + usize::from(range.end.len() > 1);
        match self.kinds.get(first..end).unwrap_or_default() {
            [kind] => Cow::Borrowed(&kind.rows),
            kinds => Cow::Owned(kinds.iter().flat_map(|kind| kind.rows.clone()).collect()),
        }
    }

    /// Buffers a change. `old_length` is the length of the previous value, if there was one.
    pub(super) fn buffer_change(&mut self, key: Vec<u8>, value: Option<Vec<u8>>, old_length: Option<usize>) {
        self.bytes += value.as_ref().map_or(0, Vec::len);
        match self.kinds[row_kind_of(&key)].rows.entry(key) {
            Entry::Occupied(mut row) => self.bytes -= row.insert(value).map_or(0, |previous| previous.len()),
            Entry::Vacant(row) => {
                self.bytes += row.key().len();
                self.replaced_lengths.extend(old_length.map(|length| (row.key().clone(), length)));
                row.insert(value);
            }
        }
    }

    /// Records that the meta has changed, so that a flush is due even if no row has.
    pub(super) fn mark_meta_changed(&mut self, has_membership: bool) {
        self.needs_flush = true;
        self.has_membership |= has_membership;
    }

    /// Bytes of keys and values.
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Whether the buffer has anything to flush.
    pub(super) const fn needs_flush(&self) -> bool {
        self.needs_flush
    }

    /// Encrypts the buffered rows into a batch for the engine, updates `checksum`, and adds the meta and checksum rows.
    pub(super) fn encrypt_batch(
        &self,
        raw: &dyn RawRowView,
        cipher: &dyn RowCipher,
        meta: &StateMeta,
        checksum: &mut StoredRowsChecksum,
    ) -> Result<RawBatch, Error> {
        self.replaced_lengths.iter().try_for_each(|(key, length)| checksum.remove_row(raw, key, *length))?;
        let mut writes = RawBatch::with_capacity(self.kinds.iter().map(|kind| kind.rows.len()).sum::<usize>() + 3);
        let mut replaced_lengths = self.replaced_lengths.iter().peekable();
        for (key, value) in self.rows() {
            let old_length = replaced_lengths.next_if(|(old, _)| *old == key).map(|(_, length)| *length);
            rows::put_row(&mut writes, cipher, key, value.as_deref(), old_length);
        }
        checksum.add_batch(&writes);
        instance::add_meta_rows(&mut writes, cipher, meta, checksum, self.has_membership);
        Ok(writes)
    }

    /// Looks up the engine's highest key for each buffered kind, where it is not known yet. Call this before the batch is
    /// written.
    pub(super) fn load_highest_keys(&mut self, raw: &dyn RawRowView) -> Result<(), Error> {
        for (byte, kind) in (0..u8::MAX).zip(&mut self.kinds) {
            if kind.highest_key.is_none() && !kind.rows.is_empty() {
                let mut highest_key = Vec::new();
                catch_panic("read", || {
                    raw.range(&[byte], &[byte + 1], Order::Descending, &mut |key, _| {
                        highest_key = key.to_vec();
                        false
                    })
                })?;
                kind.highest_key = Some(highest_key);
            }
        }
        Ok(())
    }

    /// Empties the buffer after its rows were written to the engine.
    pub(super) fn mark_flushed(&mut self) {
        for kind in &mut self.kinds {
            kind.last_flushed = std::mem::take(&mut kind.rows);
            kind.highest_key_before_flush.clone_from(&kind.highest_key);
            if let (Some(highest_key), Some((last, _))) = (&mut kind.highest_key, kind.last_flushed.last_key_value())
                && *highest_key < *last
            {
                highest_key.clone_from(last);
            }
        }
        self.replaced_lengths.clear();
        (self.bytes, self.needs_flush, self.has_membership) = (0, false, false);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::tests::Random;
    use super::super::tests::memory_rows::MemoryRows;
    use super::*;
    use crate::storage::testing::{TEST_SCHEMA, TestRowCipher};
    use plantao_node_types::view::MemView;
    use plantao_node_types::{Changes, View};

    /// The buffer's answers must be right, and the buffer and the engine together must hold every row. The test uses ascending
    /// and random keys, and an engine that already has rows.
    #[test]
    fn write_buffer_lookups_and_flushes_match_the_model() {
        let (mut known, mut absent) = (0, 0);
        for seed in 0..60 {
            let mut random = Random(seed);
            let cipher = TestRowCipher::shared(1);
            let (mut raw, mut model, mut waiting) = (MemoryRows::default(), MemView::default(), WriteBuffer::default());
            let mut checksum = StoredRowsChecksum::new(&*cipher, TEST_SCHEMA);
            for round in 0..60_u32 {
                let key = |random: &mut Random| {
                    let number = if random.next_below(3) > 0 {
                        round + random.next_below(4) as u32
                    } else {
                        random.next_below(60) as u32
                    };
                    [&[0x20 + random.next_below(3) as u8][..], &number.to_be_bytes()].concat()
                };
                for _ in 0..random.next_below(6) {
                    let (key, length) = (key(&mut random), [0, 9, 5_000, 20_000][random.next_below(4)]);
                    let value = (random.next_below(4) > 0).then(|| vec![round as u8; length]);
                    let old = model.get(&key).unwrap();
                    model.write(&Changes::from([(key.clone(), value.clone())]));
                    waiting.buffer_change(key, value, old.map(|old| old.len()));
                    let has_membership = false;
                    waiting.mark_meta_changed(has_membership);
                }
                // The first rounds give the engine existing rows, of which the buffer knows nothing.
                if random.next_below(4) == 0 || round < 8 {
                    let writes = waiting.encrypt_batch(&raw, &*cipher, &StateMeta::default(), &mut checksum).unwrap();
                    waiting.load_highest_keys(&raw).unwrap();
                    raw.write(writes);
                    waiting.mark_flushed();
                    assert!(!waiting.needs_flush() && waiting.bytes() == 0);
                    if round < 8 {
                        waiting = WriteBuffer::default();
                    }
                }
                for _ in 0..20 {
                    let key = key(&mut random);
                    let truth = model.get(&key).unwrap();
                    match waiting.get(&key) {
                        MemoryLookup::Hit(found) => {
                            assert_eq!(found, truth, "seed {seed}, round {round}, {key:?}");
                            known += 1;
                            absent += usize::from(found.is_none());
                        }
                        MemoryLookup::Miss => {
                            assert_eq!(
                                rows::RowReader { raw: &raw, cipher: &*cipher }.get_row(&key).unwrap(),
                                truth,
                                "seed {seed}, round {round}"
                            )
                        }
                    }
                }
            }
            // Deleting every row must leave no part of a long value in the engine.
            waiting.load_highest_keys(&raw).unwrap();
            for key in model.rows().keys() {
                waiting.buffer_change(key.clone(), None, model.get(key).unwrap().map(|value| value.len()));
            }
            let writes = waiting.encrypt_batch(&raw, &*cipher, &StateMeta::default(), &mut checksum).unwrap();
            raw.write(writes);
            let left: Vec<_> = raw.rows.keys().filter(|key| key[0] != 0).collect();
            assert!(left.is_empty(), "seed {seed}: {left:?}");
            assert!(
                checksum == StoredRowsChecksum::new(&*cipher, TEST_SCHEMA),
                "seed {seed}: the checksum is not that of no rows"
            );
        }
        assert!(known > 1_000 && absent > 100, "{known}, {absent}");
    }
}
