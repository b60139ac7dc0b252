//! Both engines find and order every key. Callers choose their own ids, and inverted counters end in runs of `0xff`.

use super::Random;
use crate::storage::state::backends::fjall_engine::FjallEngine;
use crate::storage::state::backends::layered_engine::LayeredEngine;
use crate::storage::state::engine::Engine;
use plantao_node_types::view::Order;
use std::collections::BTreeMap;

/// A row of this length fills one of sled's values, so that a dozen rows make a page.
const LONG_ROW_BYTES: usize = 1_500;

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

/// Runs `test` on each engine after loading `rows`. Only `load` puts rows into sled.
fn on_each_engine(rows: &Rows, test: impl Fn(&dyn Engine)) {
    let dir = tempfile::tempdir().unwrap();
    let layered = LayeredEngine::open(&dir.path().join("sled")).unwrap();
    for engine in [&layered as &dyn Engine, &FjallEngine::open(&dir.path().join("fjall")).unwrap()] {
        engine.bulk_load(&mut rows.iter().map(|(key, value)| vec![(key.clone(), Some(value.clone()))])).unwrap();
        test(engine);
    }
}

fn check_range(engine: &dyn Engine, rows: &Rows, from: &[u8], to: &[u8]) {
    let mut expected: Vec<_> = rows.range(from.to_vec()..to.to_vec()).map(|(key, _)| key.clone()).collect();
    for order in [Order::Ascending, Order::Descending] {
        let mut visited = Vec::new();
        let mut visit = |key: &[u8], value: &[u8]| {
            assert_eq!(rows[key], value);
            visited.push(key.to_vec());
            true
        };
        engine.range(from, to, order, &mut visit).unwrap();
        assert_eq!(visited, expected, "{from:x?}..{to:x?}, {order:?}");
        expected.reverse();
    }
}

/// Returns a key made of one of a few prefixes, a run of `0xff` or `0x00`, and at most one more byte.
fn key_with_a_run(random: &mut Random) -> Vec<u8> {
    let mut key = vec![0xC3, random.next_below(12) as u8];
    let run = [0xFF, 0xFF, 0x00][random.next_below(3)];
    key.extend(vec![run; [0, 4, 7, 7, 16, 300][random.next_below(6)]]);
    key.extend((random.next_below(8) > 0).then(|| random.next() as u8));
    key
}

#[test]
fn engines_find_and_order_keys_with_long_runs_of_00_or_ff() {
    for seed in 1..=4 {
        println!("seed {seed}");
        let mut random = Random(seed + 100);
        let loaded = Rows::from_iter((0..1_500).map(|_| (key_with_a_run(&mut random), vec![1; LONG_ROW_BYTES])));
        on_each_engine(&loaded, |engine| {
            let (mut random, mut rows) = (Random(seed), loaded.clone());
            for _ in 0..12 {
                // Deleting adjacent keys empties whole pages, and leaves page boundaries that match no key.
                let deleted = rows.range(key_with_a_run(&mut random)..).take(random.next_below(120));
                let mut batch: BTreeMap<_, _> = deleted.map(|(key, _)| (key.clone(), None)).collect();
                for _ in 0..200 {
                    let length = if random.next_below(4) == 0 { random.next_below(100) } else { LONG_ROW_BYTES };
                    batch.insert(key_with_a_run(&mut random), Some(vec![random.next() as u8; length]));
                }
                for (key, value) in &batch {
                    match value {
                        Some(value) => rows.insert(key.clone(), value.clone()),
                        None => rows.remove(key),
                    };
                }
                engine.write(batch.into_iter().collect()).unwrap();
                for _ in 0..20 {
                    let (from, to) = (key_with_a_run(&mut random), key_with_a_run(&mut random));
                    assert_eq!(engine.get(&from).unwrap().as_ref(), rows.get(&from));
                    if from < to {
                        check_range(engine, &rows, &from, &to);
                    }
                }
            }
            check_range(engine, &rows, &[0xC3], &[0xC4]);
        });
    }
}

/// With 45 items in each stage, one of sled's pages ends exactly between the stages.
#[test]
fn descending_range_reads_keys_that_end_in_ff_across_pages() {
    let row = |stage, item: u64| ([&[0xC3, stage][..], &(!item).to_be_bytes()].concat(), vec![stage; LONG_ROW_BYTES]);
    let rows = Rows::from_iter([1, 2].into_iter().flat_map(|stage| (0..45).map(move |item| row(stage, item))));
    on_each_engine(&rows, |engine| check_range(engine, &rows, &[0xC3], &[0xC4]));
}
