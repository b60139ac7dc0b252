//! A start that defers the history check serves at once, and never reports a lost row as absent.

use super::*;
use crate::storage::open_state::{OpenOutcome, RebuildReason};
use crate::storage::state::instance::{EngineInstance, default_engine_opener};
use plantao_node_types::view::Order;

const HEAD: u8 = 0x50;
const VERSION: u8 = 0x51;

fn key(kind: u8, number: u64) -> Vec<u8> {
    [&[kind][..], &number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()].concat()
}

fn add_records(store: &dyn StateStore, batches: u64) {
    for _ in 0..batches {
        let next = applied_index(&store.meta()) + 1;
        let keys = (next * 100..(next + 1) * 100).flat_map(|number| [HEAD, VERSION].map(|kind| key(kind, number)));
        store.apply(batch(next, keys.map(|key| (key, Some(vec![7; 900]))).collect())).unwrap();
    }
}

fn delete_row_from_engine(storage: &TestStorage, key: Vec<u8>) {
    let raw = EngineInstance::open(&default_engine_opener(), &storage.options, storage.generation_dir()).unwrap();
    raw.engine().write(vec![(key, None)]).unwrap();
    raw.engine().sync().unwrap();
}

fn start_with_deferred_history(storage: &TestStorage) -> open_state::OpenedState {
    let Ok(OpenOutcome::UnverifiedState(mut found)) =
        open_state::open_unverified(&storage.options, &storage.snapshots(), default_engine_opener())
    else {
        panic!("there are no rows to verify");
    };
    found.defer_history_check();
    open_state::verify_or_rebuild(*found, &storage.snapshots(), default_engine_opener()).unwrap()
}

#[test]
fn intact_history_passes_its_check_during_writes() {
    for engine in ENGINES {
        let root = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(root.path(), engine);
        add_records(&*storage.open_store(), 100);
        for _ in 0..2 {
            let open_state::OpenedState { store, origin: start } = start_with_deferred_history(&storage);
            assert_eq!(start, StateOrigin::Verified);
            add_records(&*store, 5);
            std::thread::scope(|scope| {
                scope.spawn(|| add_records(&*store, 30));
                store.check_history().unwrap();
            });
        }
    }
}

#[test]
fn every_call_that_depends_on_a_lost_history_row_fails() {
    let uses: [fn(&dyn StateStore) -> bool; 5] = [
        |store| store.check_history().is_ok(),
        |store| store.get(&key(VERSION, 150)).is_ok(),
        |store| store.range(&[VERSION], &[VERSION + 1], Order::Descending, 3).is_ok(),
        |store| store.apply(batch(99, Changes::from([(key(VERSION, 150), None)]))).is_ok(),
        |store| store.freeze().unwrap().next_part(1).is_ok(),
    ];
    for (nth, (succeeds, engine)) in uses.into_iter().zip(ENGINES.into_iter().cycle()).enumerate() {
        let root = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(root.path(), engine);
        add_records(&*storage.open_store(), 3);
        delete_row_from_engine(&storage, key(VERSION, 150));
        let store = start_with_deferred_history(&storage).store;
        add_records(&*store, 3);
        assert!(store.get(&key(VERSION, 151)).unwrap().is_some());
        assert_eq!(store.range(&[HEAD], &[VERSION], Order::Ascending, 1_000).unwrap().len(), 600);
        assert!(!succeeds(&*store), "use {nth}");
        drop(store);
        assert_eq!(
            storage.origin_on_open(),
            StateOrigin::Rebuilt { reason: RebuildReason::DistrustMarker, from: None }
        );
    }
}

#[test]
fn deferred_history_check_still_detects_other_lost_rows_at_startup() {
    let root = tempfile::tempdir().unwrap();
    let storage = TestStorage::new(root.path(), EngineKind::Fjall);
    add_records(&*storage.open_store(), 3);
    delete_row_from_engine(&storage, key(HEAD, 150));
    assert!(matches!(
        start_with_deferred_history(&storage).origin,
        StateOrigin::Rebuilt { reason: RebuildReason::Count { .. }, .. }
    ));
}
