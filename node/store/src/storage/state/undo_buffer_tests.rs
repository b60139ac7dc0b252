use super::*;
use crate::storage::state::engine::RawBatch;
use crate::storage::state::row_cipher::RowCipher;
use crate::storage::state::rows;
use crate::storage::state::tests::Random;
use crate::storage::state::tests::memory_rows::MemoryRows;
use crate::storage::testing::TestRowCipher;
use std::collections::BTreeSet;

/// The same rows in plaintext and in their stored form.
struct Table {
    cipher: std::sync::Arc<dyn RowCipher>,
    raw: MemoryRows,
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Table {
    fn new() -> Self {
        Self { cipher: TestRowCipher::shared(1), raw: MemoryRows::default(), rows: BTreeMap::new() }
    }

    fn begin(&self, used_bytes_max: usize) -> UndoBuffer {
        UndoBuffer::begin(RowReader { raw: &self.raw, cipher: &*self.cipher }, used_bytes_max).unwrap()
    }

    fn read_next_rows(&self, undo_buffer: &mut UndoBuffer) -> Result<Vec<Row>, Error> {
        undo_buffer.read_next_rows(RowReader { raw: &self.raw, cipher: &*self.cipher })
    }

    fn change(&mut self, key: &[u8], value: Option<&[u8]>, undo_buffer: Option<&mut UndoBuffer>) {
        let old = self.rows.get(key);
        if let Some(undo_buffer) = undo_buffer {
            undo_buffer.save_old_value(key, old.map(Vec::as_slice));
        }
        let mut batch = RawBatch::new();
        rows::put_row(&mut batch, &*self.cipher, key, value, old.map(Vec::len));
        self.raw.write(batch);
        match value {
            Some(value) => drop(self.rows.insert(key.to_vec(), value.to_vec())),
            None => drop(self.rows.remove(key)),
        }
    }

    fn rows(&self) -> Vec<Row> {
        self.rows.iter().map(|(key, value)| (key.clone(), value.clone())).collect()
    }
}

fn key(first: u8, n: u32) -> Vec<u8> {
    [&[first][..], &n.to_be_bytes()].concat()
}

/// Steps must join without a gap or a repeat, whichever rows are added, deleted or changed on either side of the view's position,
/// also at the edges of key ranges.
#[test]
fn a_frozen_view_is_unaffected_by_concurrent_changes() {
    for seed in 0..40 {
        let mut random = Random(seed);
        let firsts: Vec<u8> = TREE_RANGE_STARTS
            .iter()
            .flat_map(|from| [*from, from.saturating_sub(1)])
            .filter(|first| (0x10..0xF0).contains(first))
            .collect();
        let mut table = Table::new();
        let some_key =
            |random: &mut Random| key(firsts[random.next_below(firsts.len())], random.next_below(200) as u32);
        let some_value = |random: &mut Random| {
            let length = [0, 20, 300, 5_000, 50_000][random.next_below(5)];
            (random.next_below(3) > 0).then(|| vec![random.next() as u8; length])
        };
        for _ in 0..random.next_below(1_500) {
            let (key, value) = (some_key(&mut random), some_value(&mut random));
            table.change(&key, value.as_deref(), None);
        }
        let (before, mut undo_buffer, mut seen) = (table.rows(), table.begin(usize::MAX), Vec::new());
        loop {
            for _ in 0..random.next_below(40) {
                let (key, value) = (some_key(&mut random), some_value(&mut random));
                table.change(&key, value.as_deref(), Some(&mut undo_buffer));
            }
            let rows = table.read_next_rows(&mut undo_buffer).unwrap();
            if rows.is_empty() {
                break;
            }
            assert!(rows.len() <= 2 * STEP_ROWS);
            seen.extend(rows);
        }
        assert_eq!(seen.iter().map(|(key, _)| key).collect::<BTreeSet<_>>().len(), seen.len());
        assert!(seen == before, "seed {seed}");
        assert_eq!(
            (undo_buffer.old_values.len(), undo_buffer.used_bytes),
            (0, undo_buffer.new_row_digests.len() * size_of::<KeyDigest>())
        );
    }
}

/// Nearly all changes append a row to its kind or touch a row that the view has read. These use no buffer space.
#[test]
fn undo_buffer_keeps_only_rows_that_the_view_has_yet_to_read() {
    let mut table = Table::new();
    for n in 0..500 {
        table.change(&key(0x52, n), Some(&[1; 500]), None);
    }
    let mut undo_buffer = table.begin(10_000);
    for n in 500..1_000 {
        table.change(&key(0x52, n), Some(&[1; 500]), Some(&mut undo_buffer));
        table.change(&key(0x60, n), Some(&[1; 500]), Some(&mut undo_buffer));
    }
    assert_eq!(undo_buffer.used_bytes, 0);
    assert_eq!(table.read_next_rows(&mut undo_buffer).unwrap().len(), STEP_ROWS);
    table.change(&key(0x52, 3), None, Some(&mut undo_buffer));
    assert_eq!(undo_buffer.used_bytes, 0);
    table.change(&key(0x52, 400), None, Some(&mut undo_buffer));
    assert_eq!(undo_buffer.used_bytes, 505);
    let mut seen = STEP_ROWS;
    while undo_buffer.read_up_to < key(0x52, 499) {
        seen += table.read_next_rows(&mut undo_buffer).unwrap().len();
    }
    assert_eq!((seen, undo_buffer.used_bytes), (500, 0));
    assert!(table.read_next_rows(&mut undo_buffer).unwrap().is_empty());
}

/// A patient's rows sort between others, and a busy cluster adds them faster than a view of a million rows is read.
#[test]
fn undo_buffer_stores_only_a_key_digest_for_a_newly_inserted_row() {
    let mut table = Table::new();
    for n in 0..500 {
        table.change(&key(0x52, 2 * n), Some(&[1; 500]), None);
    }
    let (before, mut undo_buffer) = (table.rows(), table.begin(100_000));
    for n in 0..400 {
        table.change(&key(0x52, 2 * n + 1), Some(&[2; 500]), Some(&mut undo_buffer));
        table.change(&key(0x52, 2 * n + 1), Some(&[3; 500]), Some(&mut undo_buffer));
    }
    assert_eq!(undo_buffer.used_bytes, 400 * 16);
    assert!(!undo_buffer.is_nearly_full());
    (0..100).for_each(|n| table.change(&key(0x52, 2 * n), None, Some(&mut undo_buffer)));
    assert!(
        undo_buffer.is_nearly_full(),
        "{} of {} bytes are kept",
        undo_buffer.used_bytes,
        undo_buffer.used_bytes_max
    );
    let mut seen = Vec::new();
    while let Some(rows) = Some(table.read_next_rows(&mut undo_buffer).unwrap()).filter(|rows| !rows.is_empty()) {
        seen.extend(rows);
    }
    assert!(seen == before);
    assert_eq!((undo_buffer.used_bytes, undo_buffer.new_row_digests.len()), (0, 0));
}

/// A reader that is too slow for the changes must lose its view; it must never block or fail an apply.
#[test]
fn undo_buffer_overflow_ends_the_view_but_not_the_applies() {
    let mut table = Table::new();
    for n in 0..500 {
        table.change(&key(0x20, n), Some(&[1; 1_000]), None);
    }
    let (mut slow, mut next) = (table.begin(10_000), table.begin(10_000));
    for n in 0..20 {
        table.change(&key(0x20, n), Some(&[2; 1_000]), Some(&mut slow));
        if n < 9 {
            next.save_old_value(&key(0x20, n), Some(&[1; 1_000]));
        }
    }
    assert!(matches!(table.read_next_rows(&mut slow), Err(Error::FreezeOverflow)));
    assert_eq!(slow.old_values.len(), 0);
    let seen = table.read_next_rows(&mut next).unwrap();
    assert_eq!((seen[8].1[0], seen[9].1[0]), (1, 2));
}
