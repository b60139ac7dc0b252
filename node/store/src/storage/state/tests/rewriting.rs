//! Tests a rewrite of the rows during concurrent applies.

use super::*;
use crate::storage::state::Error;
use std::sync::atomic::AtomicBool;

#[test]
fn a_rewrite_keeps_concurrent_changes_and_leaves_one_directory() {
    for engine in ENGINES {
        let root = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(root.path(), engine);
        let ((store, _), mut model, mut random) = (storage.open(), MemView::default(), Random(49));
        let mut apply = |store: &dyn StateStore| {
            let changes = random.changes(3_000, 40);
            model.write(&changes);
            store.apply(batch(applied_index(&store.meta()) + 1, changes)).unwrap();
        };
        (0..200).for_each(|_| apply(&*store));
        let set_aside = storage.options.dir.join("bad-1");
        std::fs::create_dir(&set_aside).unwrap();
        let (before, is_done) = (storage.generation_dir(), AtomicBool::new(false));

        assert!(matches!(store.rewrite_to_new_directory(&|| false), Err(Error::FreezeOverflow)));
        assert_eq!(storage.generation_dir(), before, "a rewrite that is given up changes nothing");
        let old = std::thread::scope(|scope| {
            scope.spawn(|| {
                for _ in (0..2_000).take_while(|_| !is_done.load(Ordering::Relaxed)) {
                    apply(&*store);
                }
            });
            // The rewrite first calls this closure after the freeze, so it must copy the applies that the closure waits for.
            let frozen_at = std::cell::OnceCell::new();
            let old = store.rewrite_to_new_directory(&|| {
                let until = *frozen_at.get_or_init(|| applied_index(&store.meta()) + 20);
                while applied_index(&store.meta()) < until.min(2_200) {
                    std::thread::yield_now();
                }
                true
            });
            is_done.store(true, Ordering::Relaxed);
            old.unwrap()
        });

        assert_eq!(old, before);
        assert!(!old.exists() && !set_aside.exists());
        assert_eq!(all_rows(&*store), model_rows(&model));
        drop(store);
        let (store, start) = storage.open();
        assert!(matches!(start, StateOrigin::Verified), "{start:?}");
        assert_eq!((store.meta().rows, store.meta().content), count_and_digest(&model));
    }
}
