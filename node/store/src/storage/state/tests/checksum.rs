//! A start verifies the rows by their checksum, and decrypts them only if that fails.

use super::*;
use crate::storage::keyspaces::CHECKSUM_KEY;
use crate::storage::open_state::RebuildReason;
use crate::storage::state::instance::default_engine_opener;
use crate::storage::state::row_cipher::{RowCipher, RowDecryptError};
use std::sync::atomic::AtomicU64;

/// The store's own rows: the meta, the membership and the checksum.
const OWN_ROWS: u64 = 3;

struct CountingCipher {
    inner: Arc<dyn RowCipher>,
    decryptions: AtomicU64,
}

impl RowCipher for CountingCipher {
    fn encrypt(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8> {
        self.inner.encrypt(row_key, plaintext)
    }

    fn decrypt(&self, row_key: &[u8], ciphertext: &[u8]) -> Result<Vec<u8>, RowDecryptError> {
        self.decryptions.fetch_add(1, Ordering::Relaxed);
        self.inner.decrypt(row_key, ciphertext)
    }

    fn checksum_key(&self) -> [u8; 16] {
        self.inner.checksum_key()
    }
}

/// Opens the store, and returns it with the number of rows that the start decrypted.
fn open_counting_decryptions(storage: &TestStorage) -> (Arc<dyn StateStore>, u64) {
    let cipher = Arc::new(CountingCipher { inner: Arc::clone(&storage.cipher), decryptions: AtomicU64::new(0) });
    let options = open_state::StateOptions { cipher: cipher.clone(), ..storage.options.clone() };
    let opened = open_state::open(&options, &storage.snapshots()).unwrap();
    assert_eq!(opened.origin, StateOrigin::Verified);
    (opened.store, cipher.decryptions.load(Ordering::Relaxed))
}

fn apply_random_batches(store: &dyn StateStore, random: &mut Random) {
    for _ in 0..40 {
        store.apply(batch(applied_index(&store.meta()) + 1, random.changes(300, 30))).unwrap();
    }
}

#[test]
fn opening_the_state_verifies_by_checksum_and_decrypts_no_domain_row() {
    let install = |store: &dyn StateStore, _: &mut Random| {
        let mut frozen = store.freeze().unwrap();
        store.install_snapshot(&store.meta(), &mut || frozen.next_part(50_000)).unwrap();
    };
    let rewrite = |store: &dyn StateStore, random: &mut Random| {
        let meanwhile = std::cell::Cell::new(Some(random));
        let is_wanted = || {
            meanwhile.take().into_iter().for_each(|random| apply_random_batches(store, random));
            true
        };
        store.rewrite_to_new_directory(&is_wanted).unwrap();
    };
    for engine in ENGINES {
        let (root, mut random) = (tempfile::tempdir().unwrap(), Random(51));
        let storage = TestStorage::new(root.path(), engine);
        let mut store = storage.open_store();
        for (nth, step) in
            [apply_random_batches, install, apply_random_batches, rewrite, apply_random_batches].into_iter().enumerate()
        {
            step(&*store, &mut random);
            drop(store);
            let opened;
            (store, opened) = open_counting_decryptions(&storage);
            assert_eq!(opened, OWN_ROWS, "{engine:?}, step {nth}");
        }
    }
}

#[test]
fn state_without_a_checksum_is_verified_by_decryption_and_then_gets_one() {
    for engine in ENGINES {
        let (root, mut random) = (tempfile::tempdir().unwrap(), Random(52));
        let storage = TestStorage::new(root.path(), engine);
        apply_random_batches(&*storage.open_store(), &mut random);
        let raw = super::super::instance::EngineInstance::open(
            &default_engine_opener(),
            &storage.options,
            storage.generation_dir(),
        )
        .unwrap();
        raw.engine().write(vec![(CHECKSUM_KEY.to_vec(), None)]).unwrap();
        raw.engine().sync().unwrap();
        drop(raw);
        let (store, opened) = open_counting_decryptions(&storage);
        assert!(opened > 100, "{engine:?}: {opened}");
        apply_random_batches(&*store, &mut random);
        drop(store);
        assert_eq!(open_counting_decryptions(&storage).1, OWN_ROWS, "{engine:?}");
    }
}

#[test]
fn a_digest_mismatch_found_by_a_snapshot_causes_a_rebuild() {
    let root = tempfile::tempdir().unwrap();
    let storage = TestStorage::new(root.path(), EngineKind::Fjall);
    let (store, key) = (
        storage.open_store(),
        (0x10..0xF0).map(|kind| vec![kind, 1]).find(|key| (TEST_SCHEMA.is_never_overwritten)(key)).unwrap(),
    );
    // The store does not look up the old value of a put-once row, so the digest counts both writes.
    for index in [1, 2] {
        store.apply(batch(index, Changes::from([(key.clone(), Some(vec![index as u8]))]))).unwrap();
    }
    assert!(storage.snapshots().build(&mut *store.freeze().unwrap()).is_err());
    drop(store);
    assert_eq!(storage.origin_on_open(), StateOrigin::Rebuilt { reason: RebuildReason::DistrustMarker, from: None });
}
