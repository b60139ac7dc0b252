//! A start verifies the rows by their checksum, and decrypts them only if that fails.

use super::*;
use crate::storage::keyspaces::CHECKSUM;
use crate::storage::rebuild::RebuildReason;
use crate::storage::row_seal::{OpenError as SealError, RowSeal};
use crate::storage::state::fill::engines;
use crate::storage::state::sealed::FrozenRows;
use std::sync::atomic::AtomicU64;

/// The store's own rows: the meta, the membership and the checksum.
const OWN_ROWS: u64 = 3;

struct CountingSeal(Arc<dyn RowSeal>, AtomicU64);

impl RowSeal for CountingSeal {
    fn seal(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8> {
        self.0.seal(row_key, plaintext)
    }

    fn open(&self, row_key: &[u8], sealed: &[u8]) -> Result<Vec<u8>, SealError> {
        self.1.fetch_add(1, Ordering::Relaxed);
        self.0.open(row_key, sealed)
    }

    fn checksum_key(&self) -> [u8; 16] {
        self.0.checksum_key()
    }
}

/// Opens the store, and returns it with the number of rows that the start decrypted.
fn start(place: &Place) -> (Arc<dyn StateStore>, u64) {
    let seal = Arc::new(CountingSeal(Arc::clone(&place.seal), AtomicU64::new(0)));
    let options = rebuild::Options { seal: seal.clone(), ..place.options.clone() };
    let opened = rebuild::open(&options, &place.snapshots()).unwrap();
    assert_eq!(opened.start, Start::Verified);
    (opened.store, seal.1.load(Ordering::Relaxed))
}

fn work(store: &dyn StateStore, random: &mut Random) {
    for _ in 0..40 {
        store.apply(batch(index(&store.meta()) + 1, random.changes(300, 30))).unwrap();
    }
}

#[test]
fn a_start_decrypts_no_row_after_applies_an_installation_or_a_rewrite() {
    let install = |store: &dyn StateStore, _: &mut Random| {
        let mut frozen = store.freeze().unwrap();
        store.install(&store.meta(), &mut FrozenRows::new(&mut *frozen, 50_000)).unwrap();
    };
    let rewrite = |store: &dyn StateStore, random: &mut Random| {
        let meanwhile = std::cell::Cell::new(Some(random));
        let is_wanted = || {
            meanwhile.take().into_iter().for_each(|random| work(store, random));
            true
        };
        store.rewrite(&is_wanted).unwrap();
    };
    for engine in ENGINES {
        let (root, mut random) = (tempfile::tempdir().unwrap(), Random(51));
        let place = Place::new(root.path(), engine);
        let mut store = place.open().0;
        for (nth, step) in [work, install, work, rewrite, work].into_iter().enumerate() {
            step(&*store, &mut random);
            drop(store);
            let opened;
            (store, opened) = start(&place);
            assert_eq!(opened, OWN_ROWS, "{engine:?}, step {nth}");
        }
    }
}

#[test]
fn rows_without_a_checksum_are_decrypted_once_and_then_get_one() {
    for engine in ENGINES {
        let (root, mut random) = (tempfile::tempdir().unwrap(), Random(52));
        let place = Place::new(root.path(), engine);
        work(&*place.open().0, &mut random);
        let raw =
            super::super::fill::EngineInstance::open(&engines(), engine, place.generation(), &*place.seal).unwrap();
        raw.engine().write(vec![(CHECKSUM.to_vec(), None)]).unwrap();
        raw.engine().sync().unwrap();
        drop(raw);
        let (store, opened) = start(&place);
        assert!(opened > 100, "{engine:?}: {opened}");
        work(&*store, &mut random);
        drop(store);
        assert_eq!(start(&place).1, OWN_ROWS, "{engine:?}");
    }
}

#[test]
fn a_digest_mismatch_found_by_a_snapshot_causes_a_rebuild() {
    let root = tempfile::tempdir().unwrap();
    let place = Place::new(root.path(), EngineKind::Fjall);
    let (store, key) =
        (place.open().0, (0x10..0xF0).map(|kind| vec![kind, 1]).find(|key| is_never_overwritten(key)).unwrap());
    // The store does not look up the old value of a put-once row, so the digest counts both writes.
    for index in [1, 2] {
        store.apply(batch(index, Changes::from([(key.clone(), Some(vec![index as u8]))]))).unwrap();
    }
    assert!(place.snapshots().build(&mut *store.freeze().unwrap()).is_err());
    drop(store);
    assert_eq!(place.open().1, Start::Rebuilt { reason: RebuildReason::Marked, from: None });
}
