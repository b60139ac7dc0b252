//! Tests engines that fail, panic or lose rows, and directories that are missing, foreign or mixed from several copies.

use super::*;
use crate::storage::open_state::RebuildReason;
use crate::storage::state::engine::{Engine, EngineError, RawBatch, RawRowView, RowVisitor};
use crate::storage::state::{Error, instance};
use plantao_node_types::view::Order;
use std::sync::atomic::{AtomicBool, AtomicI64};

/// The faults to inject into the wrapped engine.
#[derive(Default)]
struct Faults {
    sync_fails: AtomicBool,
    write_panics: AtomicBool,
    read_panics: AtomicBool,
    /// The number of writes that still succeed. A negative value means no limit.
    writes: AtomicI64,
}

struct FaultyEngine {
    inner: Box<dyn Engine>,
    faults: Arc<Faults>,
}

impl RawRowView for FaultyEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        assert!(!self.faults.read_panics.load(Ordering::SeqCst), "injected panic");
        self.inner.get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        self.inner.range(from, to, order, visit)
    }
}

impl Engine for FaultyEngine {
    /// Turns the write buffer off, so that an injected fault hits the apply that made the write.
    fn write_buffer_bytes_max(&self) -> usize {
        0
    }

    fn write(&self, batch: RawBatch) -> Result<(), EngineError> {
        assert!(!self.faults.write_panics.load(Ordering::SeqCst), "injected panic");
        if self.faults.writes.load(Ordering::SeqCst) >= 0 && self.faults.writes.fetch_sub(1, Ordering::SeqCst) == 0 {
            self.faults.writes.store(0, Ordering::SeqCst);
            return Err(EngineError::fault(std::io::Error::other("injected")));
        }
        self.inner.write(batch)
    }

    fn sync(&self) -> Result<(), EngineError> {
        if self.faults.sync_fails.load(Ordering::SeqCst) {
            return Err(EngineError::fault(std::io::Error::other("injected")));
        }
        self.inner.sync()
    }

    fn check_health(&self) -> Result<(), EngineError> {
        self.inner.check_health()
    }
}

fn faulty_engines() -> (EngineOpener, Arc<Faults>) {
    let faults = Arc::new(Faults { writes: AtomicI64::new(-1), ..Faults::default() });
    let (real, shared) = (instance::default_engine_opener(), Arc::clone(&faults));
    let open: EngineOpener = Arc::new(move |kind, dir| {
        Ok(Box::new(FaultyEngine { inner: real(kind, dir)?, faults: Arc::clone(&shared) }) as Box<dyn Engine>)
    });
    (open, faults)
}

/// Applies batches `from..=to`, the same for every store.
fn apply_batches(store: &dyn StateStore, model: &mut MemView, from: u64, to: u64) {
    for n in from..=to {
        let changes = Random(n).changes(40, 12);
        model.write(&changes);
        store.apply(batch(n, changes)).unwrap();
    }
}

fn assert_matches_model(store: &dyn StateStore, model: &MemView, log_index: u64) {
    assert_eq!(applied_index(&store.meta()), log_index);
    assert_eq!((store.meta().rows, store.meta().content), count_and_digest(model));
    assert_eq!(all_rows(store), model_rows(model));
}

#[test]
fn a_failed_sync_moves_no_checkpoint_and_stops_the_store() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let (open, faults) = faulty_engines();
        let store = storage.open_with(open);
        let mut model = MemView::default();
        apply_batches(&*store, &mut model, 1, 5);
        store.checkpoint().unwrap();
        apply_batches(&*store, &mut model, 6, 9);
        faults.sync_fails.store(true, Ordering::SeqCst);
        assert!(matches!(store.checkpoint(), Err(Error::Engine { operation: "sync", .. })));
        faults.sync_fails.store(false, Ordering::SeqCst);
        assert_eq!(store.last_checkpoint().unwrap().index, 5);
        assert!(matches!(store.checkpoint(), Err(Error::Poisoned)));
        assert!(matches!(store.apply(batch(10, Changes::new())), Err(Error::Poisoned)));
        assert!(matches!(store.freeze().map(drop), Err(Error::Poisoned)));
        assert!(matches!(store.check_health(), Err(Error::Poisoned)));
        assert!(store.get(&[0x10]).is_err());
        store.read(&mut |view, _| assert!(view.get(&[0x10]).is_err()));
        drop(store);
        let (store, start) = storage.open();
        assert_eq!(start, StateOrigin::Verified);
        assert_matches_model(&*store, &model, 9);
    }
}

/// An engine that panics during a write may have written anything, so even a clean scan must not make it trusted.
#[test]
fn engine_panic_causes_a_rebuild_from_the_snapshot() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let (open, faults) = faulty_engines();
        let store = storage.open_with(open.clone());
        let mut model = MemView::default();
        apply_batches(&*store, &mut model, 1, 8);
        store.check_health().unwrap();
        storage.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
        let (snapshot, mut model) = (model.clone(), model);
        apply_batches(&*store, &mut model, 9, 12);
        faults.write_panics.store(true, Ordering::SeqCst);
        let error = store.apply(batch(13, Random(13).changes(40, 12))).unwrap_err();
        assert!(matches!(error, Error::Panicked { operation: "write" }) && error.is_fatal());
        assert!(matches!(store.check_health(), Err(Error::Poisoned)));
        faults.write_panics.store(false, Ordering::SeqCst);
        drop(store);

        let (store, start) = storage.open();
        let StateOrigin::Rebuilt { reason: RebuildReason::DistrustMarker, from: Some(from) } = start else {
            panic!("{start:?}")
        };
        assert_eq!(from.index, 8);
        assert_matches_model(&*store, &snapshot, 8);
        // The log replays the rest.
        apply_batches(&*store, &mut MemView::default(), 9, 12);
        assert_matches_model(&*store, &model, 12);
        drop(store);
        assert_eq!(storage.origin_on_open(), StateOrigin::Verified);

        faults.read_panics.store(true, Ordering::SeqCst);
        let opened = open_state::open_with_engines(&storage.options, &storage.snapshots(), open.clone()).unwrap();
        let StateOrigin::Rebuilt { reason: RebuildReason::Panicked, from: Some(_) } = opened.origin else { panic!() };
        faults.read_panics.store(false, Ordering::SeqCst);
        assert_matches_model(&*opened.store, &snapshot, 8);
        let bad = |n: u8| storage.options.dir.join(format!("bad-{n}"));
        assert!(bad(1).is_dir() && bad(2).is_dir());
        drop(opened);
        std::fs::write(storage.options.dir.join("DISTRUST"), b"").unwrap();
        storage.open();
        assert!(!bad(1).exists() && bad(2).is_dir() && bad(3).is_dir());
    }
}

/// Whichever write of a snapshot installation fails, the old rows stay, also after a restart.
#[test]
fn an_installation_that_fails_at_any_write_leaves_the_old_rows() {
    for kind in ENGINES {
        let other = tempfile::tempdir().unwrap();
        let source = TestStorage::new(other.path(), kind);
        let (from, mut newer) = (source.open_store(), MemView::default());
        for n in 1..=30 {
            let mut changes = Random(n).changes(400, 60);
            changes.insert(vec![0xE0, n as u8], Some(vec![n as u8; 100_000]));
            newer.write(&changes);
            from.apply(batch(n, changes)).unwrap();
        }
        let snapshot = source.snapshots().build(&mut *from.freeze().unwrap()).unwrap();
        assert!(snapshot.parts() > 3, "{}", snapshot.parts());

        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let (open, faults) = faulty_engines();
        let store = storage.open_with(open);
        let mut model = MemView::default();
        apply_batches(&*store, &mut model, 1, 6);
        let mut failures = 0;
        loop {
            faults.writes.store(failures, Ordering::SeqCst);
            let result = store.install_snapshot(snapshot.meta(), &mut snapshot.row_source().unwrap());
            faults.writes.store(-1, Ordering::SeqCst);
            if result.is_ok() {
                break;
            }
            failures += 1;
            assert_matches_model(&*store, &model, 6);
        }
        assert!(failures > 1, "{failures}");
        assert_matches_model(&*store, &newer, 30);
        let late = store.install_snapshot(&StateMeta::default(), &mut || Ok(Vec::new())).unwrap_err();
        assert!(matches!(late, Error::OutOfOrder { applied: 30, .. }));
        let wrong = StateMeta { rows: snapshot.meta().rows + 1, ..(**snapshot.meta()).clone() };
        let late = store.install_snapshot(&wrong, &mut snapshot.row_source().unwrap()).unwrap_err();
        assert!(matches!(late, Error::SnapshotMismatch));
        assert_matches_model(&*store, &newer, 30);
        drop(store);
        let (store, start) = storage.open();
        assert_eq!(start, StateOrigin::Verified);
        assert_matches_model(&*store, &newer, 30);
        storage.generation_dir();
    }
}

/// An engine can open without an error although its rows are wrong. The start must detect that and serve none of them.
#[test]
fn rows_that_were_lost_moved_or_rolled_back_are_found_at_the_start() {
    type Edit = fn(&dyn Engine, &[(Vec<u8>, Vec<u8>)]);
    let edits: [(&str, Edit); 6] = [
        ("a row is gone", |engine, raw| engine.write(vec![(raw[3].0.clone(), None)]).unwrap()),
        ("two rows are exchanged", |engine, raw| {
            engine
                .write(vec![(raw[1].0.clone(), Some(raw[2].1.clone())), (raw[2].0.clone(), Some(raw[1].1.clone()))])
                .unwrap();
        }),
        ("a row is emptied", |engine, raw| engine.write(vec![(raw[1].0.clone(), Some(Vec::new()))]).unwrap()),
        ("a row is there twice", |engine, raw| {
            engine.write(vec![([&raw[1].0, &[9][..]].concat(), Some(Vec::new()))]).unwrap();
        }),
        ("the meta row is gone", |engine, _| engine.write(vec![(vec![0], None)]).unwrap()),
        ("a part of a long row is gone", |engine, _| {
            let mut part = None;
            engine
                .range(&[1], &[2], Order::Ascending, &mut |key, _| {
                    part = Some(key.to_vec());
                    false
                })
                .unwrap();
            engine.write(vec![(part.unwrap(), None)]).unwrap();
        }),
    ];
    for kind in ENGINES {
        for (what, edit) in edits {
            let dir = tempfile::tempdir().unwrap();
            let storage = TestStorage::new(dir.path(), kind);
            let store = storage.open_store();
            let mut model = MemView::default();
            let changes = (0..9).map(|n| (vec![0x20, n], Some(vec![n; 10 + usize::from(n) * 1000]))).collect();
            model.write(&changes);
            store.apply(batch(7, changes)).unwrap();
            drop(store);
            let instance = instance::EngineInstance::open(
                &instance::default_engine_opener(),
                &storage.options,
                storage.generation_dir(),
            )
            .unwrap();
            let engine = instance.engine();
            let mut raw = Vec::new();
            engine
                .range(&[0x10], &[0xF0], Order::Ascending, &mut |key, value| {
                    raw.push((key.to_vec(), value.to_vec()));
                    true
                })
                .unwrap();
            edit(engine, &raw);
            drop(instance);
            let (store, start) = storage.open();
            assert!(matches!(start, StateOrigin::Rebuilt { from: None, .. }), "{kind:?}: {what}: {start:?}");
            assert_eq!(store.row_count(), 0);
        }
    }
}

/// An older copy of a whole engine directory is consistent in itself. Only CHECKPOINT, which is outside it, reveals the rollback.
#[test]
fn an_engine_rolled_back_before_the_checkpoint_is_set_aside() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let mut model = MemView::default();
        let store = storage.open_store();
        apply_batches(&*store, &mut model, 1, 5);
        drop(store);
        let generation = storage.generation_dir();
        let old = dir.path().join("old");
        copy_tree(&generation, &old);
        let store = storage.open_store();
        apply_batches(&*store, &mut model, 6, 9);
        store.checkpoint().unwrap();
        drop(store);
        std::fs::remove_dir_all(&generation).unwrap();
        copy_tree(&old, &generation);
        let start = storage.origin_on_open();
        let reason = RebuildReason::BehindCheckpoint { checkpoint: Some(9), found: Some(5) };
        assert_eq!(start, StateOrigin::Rebuilt { reason, from: None });
    }
}

#[test]
fn another_clusters_or_nodes_directory_is_refused_and_left_alone() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let mut model = MemView::default();
        let store = storage.open_store();
        apply_batches(&*store, &mut model, 1, 5);
        drop(store);
        let mut foreign = TestStorage::new(dir.path(), kind);
        foreign.options.owner.cluster = ClusterId::from_bytes([8; 16]);
        assert!(matches!(foreign.try_open().map(drop), Err(OpenStateError::Foreign { node: NodeId(3), .. })));
        let mut foreign = TestStorage::new(dir.path(), kind);
        foreign.options.owner.node = NodeId(4);
        assert!(matches!(foreign.try_open().map(drop), Err(OpenStateError::Foreign { node: NodeId(3), .. })));
        // A quorum recovery raises the incarnation: its survivor keeps the state, which then refuses the older
        // identity.
        let mut recovered = TestStorage::new(dir.path(), kind);
        recovered.options.owner.incarnation = 2;
        assert_eq!(recovered.origin_on_open(), StateOrigin::Verified);
        assert!(matches!(storage.try_open().map(drop), Err(OpenStateError::NewerIncarnation { found: 2, ours: 1 })));
        assert_matches_model(&*recovered.open_store(), &model, 5);
    }
}

#[test]
fn unusable_directory_is_rebuilt_and_rows_of_another_engine_are_converted() {
    for (kind, other) in [(EngineKind::Fjall, EngineKind::Sled), (EngineKind::Sled, EngineKind::Fjall)] {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let mut model = MemView::default();
        let store = storage.open_store();
        apply_batches(&*store, &mut model, 1, 9);
        storage.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
        drop(store);
        let rebuilt = |reason: RebuildReason| {
            let (store, start) = storage.open();
            assert!(matches!(start, StateOrigin::Rebuilt { reason: found, from: Some(_) } if found == reason));
            assert_matches_model(&*store, &model, 9);
        };
        std::fs::remove_dir_all(storage.generation_dir()).unwrap();
        rebuilt(RebuildReason::DirectoryMissing);
        std::fs::write(storage.options.dir.join("OPENING"), b"...").unwrap();
        rebuilt(RebuildReason::NeverOpened { attempts: 3 });
        std::fs::write(storage.options.dir.join("OPENING"), b"..").unwrap();
        assert_eq!(storage.origin_on_open(), StateOrigin::Verified);
        std::fs::remove_file(storage.options.dir.join("CHECKPOINT")).unwrap();
        rebuilt(RebuildReason::CheckpointMissing);
        std::fs::write(storage.options.dir.join("CHECKPOINT"), b"PLTCKPT1").unwrap();
        rebuilt(RebuildReason::CheckpointDamaged);
        std::fs::remove_dir_all(&storage.options.dir).unwrap();
        rebuilt(RebuildReason::CheckpointMissing);
        let moved = TestStorage::new(dir.path(), other);
        let (store, start) = moved.open();
        assert_eq!(start, StateOrigin::Converted { from: kind });
        assert_matches_model(&*store, &model, 9);
        drop(store);
        let (store, start) = moved.open();
        assert_eq!(start, StateOrigin::Verified);
        assert_matches_model(&*store, &model, 9);
        std::fs::remove_dir_all(dir.path().join("snapshots")).unwrap();
        std::fs::remove_dir_all(dir.path().join("state")).unwrap();
        drop(store);
        assert_eq!(storage.origin_on_open(), StateOrigin::Created);
    }
}

/// Two processes would destroy a shared directory. The second must not mistake the first one's lock for damage.
#[test]
fn a_directory_that_is_open_elsewhere_is_refused_and_left_alone() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(dir.path(), kind);
        let (store, mut model) = (storage.open_store(), MemView::default());
        apply_batches(&*store, &mut model, 1, 4);
        assert!(matches!(storage.try_open().map(drop), Err(OpenStateError::Busy)));
        apply_batches(&*store, &mut model, 5, 8);
        drop(store);
        let (store, start) = storage.open();
        assert_eq!(start, StateOrigin::Verified);
        assert_matches_model(&*store, &model, 8);
    }
}
