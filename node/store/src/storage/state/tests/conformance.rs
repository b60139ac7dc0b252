//! Checks every engine against an in-memory model of the rows.

use super::*;
use crate::storage::state::{Error, FrozenView};
use plantao_node_types::view::{Order, Row};
use plantao_node_types::{Overlay, View};

fn assert_matches_model(store: &dyn StateStore, model: &MemView, log_index: u64) {
    let (count, content) = count_and_digest(model);
    let meta = store.meta();
    assert_eq!((applied_index(&meta), meta.rows, meta.content), (log_index, count, content));
    assert_eq!(all_rows(store), model_rows(model));
}

fn check_range(store: &dyn View, model: &MemView, random: &mut Random) {
    let keys: Vec<_> = model.rows().keys().cloned().collect();
    if keys.is_empty() {
        return;
    }
    let (from, to) = (&keys[random.next_below(keys.len())], &keys[random.next_below(keys.len())]);
    let order = if random.next_below(2) == 0 { Order::Ascending } else { Order::Descending };
    let limit = random.next_below(30);
    assert_eq!(store.range(from, to, order, limit).unwrap(), model.range(from, to, order, limit).unwrap());
    assert_eq!(store.get(from).unwrap(), model.get(from).unwrap());
    let absent = [from.as_slice(), &[0xAA]].concat();
    assert_eq!(store.get(&absent).unwrap(), model.get(&absent).unwrap());
}

/// A frozen view of each engine that is being read, and the rows that both must show.
struct OpenFrozenViews {
    rows: Vec<Row>,
    log_index: u64,
    views: Vec<(Box<dyn FrozenView>, Vec<Row>)>,
}

impl OpenFrozenViews {
    fn new(stores: &[Arc<dyn StateStore>], model: &MemView, log_index: u64) -> Self {
        let views = stores.iter().map(|store| (store.freeze().unwrap(), Vec::new())).collect();
        Self { rows: model_rows(model), log_index, views }
    }

    /// Reads one more part of each view, and returns whether all views have ended. An ended view must equal the rows at the
    /// freeze.
    fn read_next_parts(&mut self, random: &mut Random) -> bool {
        let mut has_ended = true;
        for (view, seen) in &mut self.views {
            assert_eq!(applied_index(view.meta()), self.log_index);
            let part = view.next_part(1 + random.next_below(60_000)).unwrap();
            if part.is_empty() {
                assert_eq!(*seen, self.rows);
            }
            has_ended &= part.is_empty();
            seen.extend(part);
        }
        has_ended
    }
}

/// The store's main guarantee: across reopening, freezing, and sending or installing snapshots, both engines hold exactly the
/// rows of the model, with the same digest at each index.
#[test]
fn both_engines_match_the_model_across_reopening_and_snapshots() {
    for seed in [1_u64, 20_26] {
        println!("seed {seed}");
        let mut random = Random(seed);
        let dirs = ENGINES.map(|_| tempfile::tempdir().unwrap());
        let places: Vec<_> = ENGINES.iter().zip(&dirs).map(|(kind, dir)| TestStorage::new(dir.path(), *kind)).collect();
        let mut stores: Vec<_> = places.iter().map(|storage| storage.open_store()).collect();
        let mut model = MemView::default();
        let (mut held, mut whole): (Option<OpenFrozenViews>, usize) = (None, 0);
        let mut log_index = 0;
        for step in 0..160 {
            log_index += 1 + random.next_below(3) as u64;
            let changes = random.changes(90, 30);
            model.write(&changes);
            let batch = batch(log_index, changes);
            for store in &stores {
                store.apply(batch.clone()).unwrap();
            }
            assert_eq!(stores[0].meta(), stores[1].meta(), "step {step}");
            check_range(&*stores[step % 2], &model, &mut random);
            match random.next_below(14) {
                0 => {
                    held = None;
                    drop(std::mem::take(&mut stores));
                    stores = places
                        .iter()
                        .map(|storage| {
                            let (store, start) = storage.open();
                            assert_eq!(start, StateOrigin::Verified);
                            store
                        })
                        .collect();
                }
                1 => {
                    for store in &stores {
                        assert_eq!(applied_index(&store.checkpoint().unwrap()), log_index);
                        assert_eq!(store.last_checkpoint().unwrap().index, log_index);
                    }
                }
                2..5 if held.is_none() => held = Some(OpenFrozenViews::new(&stores, &model, log_index)),
                5 => {
                    // Each engine builds its own snapshot. The parts are the same, so either could resume the other's transfer.
                    let ids: Vec<_> = places
                        .iter()
                        .zip(&stores)
                        .map(|(storage, store)| {
                            let snapshots = storage.snapshots();
                            let built = snapshots.build(&mut *store.freeze().unwrap()).unwrap();
                            assert_eq!(**built.meta(), *store.meta());
                            *built.id()
                        })
                        .collect();
                    assert_eq!(ids[0], ids[1]);
                }
                6 => {
                    let built = places[1].snapshots().build(&mut *stores[1].freeze().unwrap()).unwrap();
                    stores[0].install_snapshot(built.meta(), &mut built.row_source().unwrap()).unwrap();
                    assert_eq!(stores[0].last_checkpoint().unwrap().index, log_index);
                }
                _ => {}
            }
            if held.as_mut().is_some_and(|held| held.read_next_parts(&mut random)) {
                held = None;
                whole += 1;
            }
            if step % 10 == 0 {
                for store in &stores {
                    assert_matches_model(&**store, &model, log_index);
                }
            }
        }
        held.take();
        assert!(whole > 0);
        for (storage, store) in places.iter().zip(stores) {
            assert_matches_model(&*store, &model, log_index);
            drop(store);
            let (store, start) = storage.open();
            assert_eq!(start, StateOrigin::Verified);
            assert_matches_model(&*store, &model, log_index);
        }
    }
}

#[test]
fn an_invalid_batch_is_refused_and_changes_nothing() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let (store, start) = storage.open();
        assert_eq!(start, StateOrigin::Created);
        store.apply(batch(5, Changes::from([(vec![0x10], Some(b"kept".to_vec()))]))).unwrap();
        let before = store.meta();
        let put = |key: &[u8], value: Vec<u8>| Changes::from([(key.to_vec(), Some(value))]);
        for index in [0, 4, 5] {
            let error = store.apply(batch(index, Changes::new())).unwrap_err();
            assert!(matches!(error, Error::OutOfOrder { applied: 5, offered } if offered == index), "{error}");
        }
        for key in [&[][..], &[0x00], &[0x01, 2], &[0x0F], &[0xF0], &[0xFF], &[0x20; 1025]] {
            assert!(matches!(store.apply(batch(6, put(key, vec![1]))), Err(Error::Key { .. })), "{key:?}");
        }
        let long = put(&[0x11], vec![0; super::super::ROW_BYTES_MAX + 1]);
        assert!(matches!(store.apply(batch(6, long)), Err(Error::TooLong { .. })));
        let wide = StateBatch { membership: Some(vec![0; 65_537]), ..batch(6, Changes::new()) };
        assert!(matches!(store.apply(wide), Err(Error::TooLong { .. })));
        assert_eq!(store.meta(), before);
        let longest = vec![7; super::super::ROW_BYTES_MAX];
        store.apply(batch(6, put(&[0x11], longest.clone()))).unwrap();
        let membership = vec![8; 65_536];
        store.apply(StateBatch { membership: Some(membership.clone()), ..batch(8, Changes::new()) }).unwrap();
        drop(store);
        let (store, start) = storage.open();
        assert_eq!(start, StateOrigin::Verified);
        assert_eq!(store.get(&[0x11]).unwrap(), Some(longest));
        assert_eq!(store.meta().membership, membership);
        assert_eq!(store.row_count(), 2);
    }
}

/// The rules read the shared store through an overlay, while applies change it.
#[test]
fn reads_in_one_closure_see_one_log_index() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let store = TestStorage::new(dir.path(), kind).open_store();
        let changes =
            |n: u64| (0..8_u8).map(|key| (vec![0x20, key], Some([n.to_le_bytes(); 700].concat()))).collect::<Changes>();
        store.apply(batch(1, changes(1))).unwrap();
        let mut overlay = Overlay::new(&store);
        overlay.write(Changes::from([(vec![0x20, 1], None)]));
        assert_eq!(overlay.get(&[0x20, 1]).unwrap(), None);
        assert_eq!(overlay.range(&[0x20], &[0x21], Order::Ascending, 9).unwrap().len(), 7);

        std::thread::scope(|scope| {
            let writer = scope.spawn(|| {
                for n in 2..60 {
                    store.apply(batch(n, changes(n))).unwrap();
                }
            });
            let mut reads = 0;
            while !writer.is_finished() || reads == 0 {
                store.read(&mut |view, meta| {
                    let expected = meta.applied.unwrap().index.to_le_bytes();
                    for (_, value) in view.range(&[0x20], &[0x21], Order::Ascending, 9).unwrap() {
                        assert_eq!(value[..8], expected);
                        assert_eq!(value.len(), 5600);
                    }
                    assert_eq!(view.get(&[0x20, 7]).unwrap().unwrap()[5592..], expected);
                });
                let rows = store.range(&[0x20], &[0x21], Order::Descending, 9).unwrap();
                assert!(rows.iter().all(|(_, value)| value[..8] == rows[0].1[..8]));
                reads += 1;
            }
            writer.join().unwrap();
        });
    }
}

/// The speed is not asserted, because it depends on the machine's load.
#[test]
fn state_store_throughput_is_printed() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let store = TestStorage::new(dir.path(), kind).open_store();
        let mut random = Random(7);
        let started = std::time::Instant::now();
        let (batches, per_batch) = (60_u64, 200_u64);
        for n in 1..=batches {
            let changes = (0..per_batch)
                .map(|_| ([&[0x30], &random.next().to_be_bytes()[..]].concat(), Some(vec![n as u8; 200])))
                .collect();
            store.apply(batch(n, changes)).unwrap();
        }
        let applied = started.elapsed();
        let keys: Vec<_> = all_rows(&*store).into_iter().map(|(key, _)| key).collect();
        let started = std::time::Instant::now();
        for _ in 0..20_000 {
            let key = &keys[random.next_below(keys.len())];
            assert!(store.get(key).unwrap().is_some());
        }
        let read = started.elapsed();
        let started = std::time::Instant::now();
        store.checkpoint().unwrap();
        println!(
            "{kind:?}: {:.0} rows/s applied, {:.0} reads/s, checkpoint {:?}",
            (batches * per_batch) as f64 / applied.as_secs_f64(),
            20_000.0 / read.as_secs_f64(),
            started.elapsed(),
        );
    }
}

/// The store does not look up the old value of a put-once row. Count and digest must still be right, also after deletes.
#[test]
fn row_count_and_digest_stay_right_for_never_overwritten_rows() {
    for engine in ENGINES {
        let root = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(root.path(), engine);
        let (store, _) = storage.open();
        let mut model = MemView::default();
        let key = |number: u64| [&[0x61_u8], number.to_be_bytes().as_slice()].concat();
        assert!((TEST_SCHEMA.is_never_overwritten)(&key(1)));
        for log_index in 1..=50_u64 {
            let mut changes = Changes::from([(key(log_index), Some(log_index.to_be_bytes().to_vec()))]);
            if log_index > 10 {
                changes.insert(key(log_index - 10), None);
            }
            model.write(&changes);
            store.apply(batch(log_index, changes)).unwrap();
            assert_matches_model(&*store, &model, log_index);
        }
        store.checkpoint().unwrap();
        drop(store);
        let (store, start) = storage.open();
        assert_eq!(start, StateOrigin::Verified);
        assert_matches_model(&*store, &model, 50);
    }
}
