//! Snapshot files: sending, resuming, refusing, surviving damage.

use super::*;
use crate::storage::snapshot::{Error, PART_BYTES_MAX, SnapshotReceiver, SnapshotStore, VerifiedSnapshot};
use crate::storage::state::{Error as StateError, FrozenView};
use crate::storage::wal::{EntryId, WalState};
use plantao_node_types::view::Row;

/// Builds a state and a snapshot of it that has several parts.
fn state_with_snapshot(root: &Path) -> (TestStorage, Arc<dyn StateStore>, Arc<VerifiedSnapshot>) {
    let storage = TestStorage::new(root, EngineKind::Fjall);
    let store = storage.open_store();
    for n in 1..=40 {
        let mut changes = Random(n).changes(100, 20);
        changes.insert(vec![0xE0, n as u8], Some(vec![n as u8; 100_000]));
        store.apply(batch(n, changes)).unwrap();
    }
    let snapshot = storage.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
    assert!(snapshot.parts() > 4, "{}", snapshot.parts());
    (storage, store, snapshot)
}

fn read_parts(snapshot: &Arc<VerifiedSnapshot>, first: u32) -> Vec<(u32, Vec<u8>)> {
    let mut reader = snapshot.reader(first).unwrap();
    std::iter::from_fn(|| reader.next_part().unwrap()).collect()
}

fn receiver_storage(root: &Path, kind: EngineKind) -> TestStorage {
    let mut storage = TestStorage::new(root, kind);
    storage.cipher = TestRowCipher::shared(8);
    storage.options.cipher = Arc::clone(&storage.cipher);
    storage.options.owner.node = NodeId(8);
    storage
}

#[test]
fn interrupted_snapshot_transfer_resumes_and_installs_under_the_receivers_key() {
    let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let (_, from, snapshot) = state_with_snapshot(dirs[0].path());
    let all = read_parts(&snapshot, 0);
    assert_eq!(all.len(), snapshot.parts() as usize);
    assert!(all.iter().all(|(_, part)| part.len() <= PART_BYTES_MAX));
    assert_eq!(read_parts(&snapshot, 3), all[3..]);
    assert!(read_parts(&snapshot, 999).is_empty());
    for (kind, dir) in ENGINES.iter().zip(&dirs[1..]) {
        let storage = receiver_storage(dir.path(), *kind);
        let store = storage.open_store();
        let snapshots = storage.snapshots();
        let mut receiver = snapshots.start_receiving(*snapshot.id()).unwrap();
        for (number, part) in &all[..3] {
            assert_eq!(receiver.next_part(), *number);
            receiver.accept_part(*number, part).unwrap();
            receiver.accept_part(*number, part).unwrap();
        }
        let ((_, third), (_, fifth)) = (&all[2], &all[4]);
        let early = receiver.accept_part(4, fifth).unwrap_err();
        assert!(matches!(early, Error::OutOfOrder { expected: 3, offered: 4 }));
        assert!(matches!(receiver.accept_part(3, third), Err(Error::Damaged { part: 3 })));
        drop(receiver);
        drop(snapshots);
        // The node restarts in the middle, with the tail of its file torn.
        let snapshots = storage.snapshots();
        assert!(snapshots.current().is_none());
        let name = std::fs::read_dir(dir.path().join("snapshots")).unwrap().next().unwrap().unwrap().path();
        let length = std::fs::metadata(&name).unwrap().len();
        std::fs::OpenOptions::new().write(true).open(&name).unwrap().set_len(length - 7).unwrap();
        let mut receiver = snapshots.start_receiving(*snapshot.id()).unwrap();
        assert_eq!(receiver.next_part(), 2);
        assert!(matches!(snapshots.finish_and_make_current(receiver), Err(Error::Incomplete { expected: 2 })));
        receiver = snapshots.start_receiving(*snapshot.id()).unwrap();
        for (number, part) in read_parts(&snapshot, receiver.next_part()) {
            receiver.accept_part(number, &part).unwrap();
        }
        assert!(receiver.is_complete());
        assert!(receiver.accept_part(all.len() as u32, &all[0].1).is_err());
        let received = snapshots.finish_and_make_current(receiver).unwrap();
        assert_eq!(received.meta(), snapshot.meta());
        assert_eq!(read_parts(&received, 0), all);
        store.install_snapshot(received.meta(), &mut received.row_source().unwrap()).unwrap();
        assert_eq!(store.meta(), from.meta());
        assert_eq!(all_rows(&*store), all_rows(&*from));
        // On disk the snapshot is encrypted with the receiver's key, so the sender's key cannot decrypt it.
        let theirs = TestStorage::new(dir.path(), *kind).snapshots();
        assert!(theirs.current().is_none());
    }
}

/// A bit that flips in transit is detected in its part, or at the latest in the end part. The snapshot is never adopted.
#[test]
fn a_snapshot_with_a_part_altered_in_transit_is_never_adopted() {
    let dirs = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (_, _, snapshot) = state_with_snapshot(dirs[0].path());
    let all = read_parts(&snapshot, 0);
    let snapshots = receiver_storage(dirs[1].path(), EngineKind::Sled).snapshots();
    let mut random = Random(4);
    let send = |receiver: &mut SnapshotReceiver, parts: &[(u32, Vec<u8>)]| {
        parts.iter().try_for_each(|(number, part)| receiver.accept_part(*number, part))
    };
    for round in 0..60 {
        let mut changed = all.clone();
        let part = round % all.len();
        let (_, bytes) = &mut changed[part];
        let at = random.next_below(bytes.len());
        bytes[at] ^= 1 << random.next_below(8);
        let mut other = *snapshot.id();
        other[0] ^= round as u8 + 1;
        let mut receiver = snapshots.start_receiving(other).unwrap();
        assert!(send(&mut receiver, &all[..1]).is_err(), "another snapshot's header");
        let mut receiver = snapshots.start_receiving(*snapshot.id()).unwrap();
        assert_eq!(receiver.next_part(), 0);
        assert!(send(&mut receiver, &changed).is_err(), "part {part} byte {at}");
        assert!(!receiver.is_complete());
        assert!(snapshots.finish_and_make_current(receiver).is_err());
    }
    for (number, part) in &all {
        for cut in [0, 1, part.len() / 2, part.len() - 1] {
            let mut receiver = snapshots.start_receiving(*snapshot.id()).unwrap();
            let first = receiver.next_part() as usize;
            send(&mut receiver, &all[first..*number as usize]).unwrap();
            assert!(receiver.accept_part(*number, &part[..cut]).is_err(), "part {number} cut to {cut}");
        }
    }
}

#[test]
fn only_the_newest_snapshot_file_is_kept_and_a_damaged_one_is_set_aside() {
    let dir = tempfile::tempdir().unwrap();
    let (storage, store, first) = state_with_snapshot(dir.path());
    store.apply(batch(50, Random(50).changes(500, 60))).unwrap();
    let second = storage.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
    let files = || {
        let mut files = files_under(&dir.path().join("snapshots"));
        files.retain(|path| path.extension().is_some_and(|end| end == "snapshot"));
        files
    };
    assert_eq!(files().len(), 1);
    let newest = files()[0].clone();
    let good = std::fs::read(&newest).unwrap();
    let mut random = Random(5);
    let mut damages: Vec<Vec<u8>> = (0..40)
        .map(|n| {
            let at = if n < 30 { n } else { random.next_below(good.len()) };
            let mut bad = good.clone();
            bad[at] ^= 1 << random.next_below(8);
            bad
        })
        .collect();
    damages.extend((0..10).map(|_| good[..random.next_below(good.len())].to_vec()));
    damages.push(good[..good.len() - 1].to_vec());
    damages.push([good.as_slice(), &[0]].concat());
    damages.push(Vec::new());
    for bad in damages {
        std::fs::write(&newest, &bad).unwrap();
        let opened = storage.snapshots();
        assert_eq!((opened.current().is_none(), opened.damaged_file_count()), (true, 1));
        assert_eq!((files().len(), storage.snapshots().damaged_file_count()), (0, 0));
        let kept = files_under(&dir.path().join("snapshots")).len();
        assert!(kept <= 1, "{kept}");
        std::fs::write(&newest, &good).unwrap();
    }
    assert_eq!(storage.snapshots().current().unwrap().id(), second.id());
    for n in 51..55 {
        store.apply(batch(n, Random(n).changes(500, 60))).unwrap();
        storage.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
        assert_eq!(files().len(), 1);
    }
    // An old handle can still read its snapshot after the file was removed.
    assert_eq!(read_parts(&first, 0).len(), first.parts() as usize);
}

#[test]
fn a_snapshot_damaged_at_runtime_stays_current_until_it_is_built_again() {
    for is_found_by_a_transfer in [true, false] {
        let dir = tempfile::tempdir().unwrap();
        let ((storage, store, sound), folder) = (state_with_snapshot(dir.path()), dir.path().join("snapshots"));
        let (whole, file) = (read_parts(&sound, 0), files_under(&folder).remove(0));
        let snapshots = SnapshotStore::open_unverified(&folder, Arc::clone(&storage.cipher)).unwrap();
        let mut bytes = std::fs::read(&file).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(&file, bytes).unwrap();
        if is_found_by_a_transfer {
            assert!(snapshots.current().unwrap().reader(sound.parts() - 1).unwrap().next_part().is_err());
        } else {
            snapshots.verify_newest_while_serving().unwrap();
        }
        assert!(snapshots.is_damaged());
        snapshots.build(&mut *store.freeze().unwrap()).unwrap();
        assert!(!snapshots.is_damaged() && read_parts(&snapshots.current().unwrap(), 0) == whole);
    }
}

/// A frozen view whose rows do not match its meta.
struct MismatchedView {
    rows: Box<dyn FrozenView>,
    meta: Arc<StateMeta>,
}

impl FrozenView for MismatchedView {
    fn report_digest_mismatch(&self) {}

    fn meta(&self) -> &Arc<StateMeta> {
        &self.meta
    }

    fn next_part(&mut self, bytes_max: usize) -> Result<Vec<Row>, StateError> {
        self.rows.next_part(bytes_max)
    }

    fn is_undo_buffer_filling(&self) -> bool {
        self.rows.is_undo_buffer_filling()
    }
}

/// An engine that lost rows while the node ran must not pass them on as a snapshot that verifies.
#[test]
fn rows_that_do_not_match_their_meta_never_become_a_snapshot() {
    let dir = tempfile::tempdir().unwrap();
    let (storage, store, first) = state_with_snapshot(dir.path());
    store.apply(batch(50, Random(50).changes(100, 20))).unwrap();
    let meta = (*store.meta()).clone();
    let mut content = meta.content;
    content[9] ^= 1;
    for lie in [StateMeta { rows: meta.rows + 1, ..meta.clone() }, StateMeta { content, ..meta }] {
        let snapshots = storage.snapshots();
        let built = snapshots.build(&mut MismatchedView { rows: store.freeze().unwrap(), meta: Arc::new(lie) });
        assert!(matches!(built, Err(Error::Damaged { .. })));
        assert_eq!(snapshots.current().unwrap().id(), first.id());
        assert_eq!(files_under(&dir.path().join("snapshots")).len(), 1);
    }
}

/// A stopping node must not wait for a snapshot of millions of rows.
#[test]
fn cancelled_snapshot_build_leaves_only_the_previous_snapshot() {
    let dir = tempfile::tempdir().unwrap();
    let (storage, store, first) = state_with_snapshot(dir.path());
    store.apply(batch(50, Random(50).changes(100, 20))).unwrap();
    let snapshots = storage.snapshots();
    snapshots.cancel_builds();
    assert!(matches!(snapshots.build(&mut *store.freeze().unwrap()), Err(Error::Cancelled)));
    assert_eq!(snapshots.current().unwrap().id(), first.id());
    assert_eq!(files_under(&dir.path().join("snapshots")).len(), 1);
}

/// The store caches the rows that it reads. After an installation it must not serve cached rows of the replaced state.
#[test]
fn installing_a_snapshot_clears_the_row_cache() {
    let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let (_, from, snapshot) = state_with_snapshot(dirs[0].path());
    let theirs = all_rows(&*from);
    let ((changed, _), (new, _), gone) = (&theirs[0], &theirs[1], &vec![0x10; 20]);
    assert_eq!(from.get(gone).unwrap(), None);
    for (kind, dir) in ENGINES.iter().zip(&dirs[1..]) {
        let store = receiver_storage(dir.path(), *kind).open_store();
        let ours = [changed, gone].map(|key| (key.clone(), Some(b"ours".to_vec())));
        store.apply(batch(1, ours.into())).unwrap();
        let read = || [changed, gone, new].map(|key| store.get(key).unwrap());
        assert_eq!(read(), [Some(b"ours".to_vec()), Some(b"ours".to_vec()), None]);
        store.install_snapshot(snapshot.meta(), &mut snapshot.row_source().unwrap()).unwrap();
        assert_eq!(read(), [Some(theirs[0].1.clone()), None, Some(theirs[1].1.clone())]);
    }
}

#[test]
fn snapshot_is_built_when_a_gap_separates_it_from_the_log() {
    for engine in ENGINES {
        let root = tempfile::tempdir().unwrap();
        let storage = TestStorage::new(root.path(), engine);
        let store = storage.open_store();
        let apply = |n: u64| store.apply(batch(n, Random(n).changes(20, 5))).unwrap();
        let log = |purged: Option<u64>, last: u64| {
            let id = |index| EntryId { term: 1, node: 1, index };
            WalState { vote: None, last: Some(id(last)), purged: purged.map(id), committed: None }
        };
        let snapshots = storage.snapshots();
        let build_if_behind = |log: &WalState| {
            let built = snapshots.build_if_behind_log(log, &*store).unwrap()?;
            assert_eq!(built.id(), snapshots.current().unwrap().id());
            Some(built.meta().applied.unwrap().index)
        };
        (1..=5).for_each(apply);
        assert_eq!(build_if_behind(&log(None, 5)), None, "the log has all");
        assert_eq!(build_if_behind(&log(None, 9)), None, "the log has more");
        assert_eq!(build_if_behind(&log(None, 4)), Some(5));
        assert_eq!(store.last_checkpoint().unwrap().index, 5);
        (6..=9).for_each(apply);
        assert_eq!(build_if_behind(&log(Some(5), 9)), None, "the snapshot reaches to where the log begins");
        assert_eq!(build_if_behind(&log(Some(7), 9)), Some(9));
        assert_eq!(build_if_behind(&log(Some(7), 8)), None, "there is one as new as the state");
    }
}
