//! Tests what survives a power cut and what each fault does: first without a mount, then with one if the machine allows it.

#![allow(clippy::unwrap_used)]

use super::mount::FuseDisk;
use super::store::ROOT_INODE;
use super::{Disk, PowerCutReport, UnsyncedSurvivalPolicy};
use fuser::FileType::{Directory, RegularFile};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_clinic::journal::{self, Journal, JournalWriteError};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::{Actor, ActorId, ClusterId, ClusterTime, JournalId, NodeId, Role, rows};
use plantao_node_store::crypto::{JournalCipher, StorageCipher, StorageKey};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::open_state::{StateOptions, StateOrigin};
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::checkpoint::StateOwner;
use plantao_node_store::storage::state::row_cipher::{RowCipher, RowDecryptError};
use plantao_node_store::storage::state::{EngineKind, EntryId, StateBatch, StateStore};
use plantao_node_store::storage::wal::watermark::LogIdentity;
use plantao_node_store::storage::wal::{LogEntry, StoredVote, Wal, WalError, WalOptions};
use plantao_node_store::storage::{open_state, wal};
use plantao_test_harness::seed::SeededRng;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

const ALL_POLICIES: [UnsyncedSurvivalPolicy; 4] = [
    UnsyncedSurvivalPolicy::Nothing,
    UnsyncedSurvivalPolicy::Prefix,
    UnsyncedSurvivalPolicy::Any,
    UnsyncedSurvivalPolicy::Holes,
];

/// Returns an empty disk and the directory of its backing files.
fn empty_disk(seed: u64) -> (Disk, tempfile::TempDir) {
    let directory = tempfile::tempdir().unwrap();
    (Disk::new(directory.path(), seed), directory)
}

impl Disk {
    fn create_file(&self, directory: u64, name: &str) -> u64 {
        self.change_metadata(|store| store.create(directory, OsStr::new(name), 0o600, RegularFile)).unwrap().inode
    }

    fn make_directory(&self, directory: u64, name: &str) -> u64 {
        self.change_metadata(|store| store.create(directory, OsStr::new(name), 0o700, Directory)).unwrap().inode
    }

    fn open_at(&self, directory: u64, name: &str) -> Result<u64, Errno> {
        self.read_metadata(|store| {
            let found = store.look_up(directory, OsStr::new(name))?;
            store.open(found.inode)
        })
    }

    /// Reads a whole file.
    fn read_all(&self, directory: u64, name: &str) -> Result<Vec<u8>, Errno> {
        let handle = self.open_at(directory, name)?;
        let bytes = self.read(handle, 0, 1 << 30);
        self.close(handle);
        bytes
    }

    fn write_file(&self, directory: u64, name: &str, bytes: &[u8]) -> u64 {
        self.create_file(directory, name);
        let handle = self.open_at(directory, name).unwrap();
        self.write(handle, 0, bytes).unwrap();
        handle
    }

    fn put_durably(&self, directory: u64, name: &str, bytes: &[u8]) {
        let handle = self.write_file(directory, name, bytes);
        self.sync(handle).unwrap();
        self.close(handle);
        self.sync_directory(directory).unwrap();
    }

    fn rename(&self, from: u64, name: &str, to: u64, new_name: &str) {
        let may_replace = true;
        self.change_metadata(|store| store.rename(from, OsStr::new(name), to, OsStr::new(new_name), may_replace))
            .unwrap();
    }

    fn cut_power(&self, keep: UnsyncedSurvivalPolicy) -> PowerCutReport {
        self.state().tree.lose_power(keep).unwrap()
    }
}

#[test]
fn file_data_and_names_need_separate_syncs() {
    let (disk, objects) = empty_disk(1);
    disk.put_durably(ROOT_INODE, "both", b"both");
    let bytes_only = disk.write_file(ROOT_INODE, "bytes only", b"bytes");
    disk.sync(bytes_only).unwrap();
    disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    assert_eq!(disk.read_all(ROOT_INODE, "both").unwrap(), b"both");
    assert_eq!(disk.read_all(ROOT_INODE, "bytes only"), Err(Errno::NOENT));
    assert_eq!(disk.read(bytes_only, 0, 9), Err(Errno::IO), "what was open before is not afterwards");

    disk.write_file(ROOT_INODE, "name only", b"bytes");
    disk.sync_directory(ROOT_INODE).unwrap();
    assert_eq!(disk.read_all(ROOT_INODE, "name only").unwrap(), b"bytes");
    let cut = disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    assert_eq!((disk.read_all(ROOT_INODE, "name only").unwrap().len(), cut.lost), (0, 1));
    // The backing directory holds exactly the surviving files.
    let mut left: Vec<Vec<u8>> =
        fs::read_dir(objects.path()).unwrap().map(|entry| fs::read(entry.unwrap().path()).unwrap()).collect();
    left.sort_unstable();
    assert_eq!(left, [b"".to_vec(), b"both".to_vec()]);
}

#[test]
fn unsynced_rename_may_be_undone_but_is_atomic() {
    let mut outcomes = BTreeMap::new();
    for seed in 0..40 {
        for keep in ALL_POLICIES {
            let (disk, _objects) = empty_disk(seed);
            disk.put_durably(ROOT_INODE, "now", b"old");
            let handle = disk.write_file(ROOT_INODE, "next", b"new");
            disk.sync(handle).unwrap();
            disk.rename(ROOT_INODE, "next", ROOT_INODE, "now");
            assert_eq!(disk.read_all(ROOT_INODE, "now").unwrap(), b"new");
            disk.cut_power(keep);
            let now = disk.read_all(ROOT_INODE, "now").unwrap();
            let next = disk.read_all(ROOT_INODE, "next").is_ok();
            assert!((now == b"old") || (now == b"new" && !next), "seed {seed} {keep:?}: {now:?} {next}");
            *outcomes.entry((keep == UnsyncedSurvivalPolicy::Nothing, now)).or_insert(0) += 1;
        }
    }
    assert_eq!(outcomes.remove(&(true, b"new".to_vec())), None);
    assert!(outcomes.len() == 3 && outcomes.values().all(|times| *times > 5), "{outcomes:?}");

    let (disk, _objects) = empty_disk(1);
    disk.put_durably(ROOT_INODE, "now", b"old");
    disk.put_durably(ROOT_INODE, "next", b"new");
    disk.rename(ROOT_INODE, "next", ROOT_INODE, "now");
    disk.sync_directory(ROOT_INODE).unwrap();
    disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    assert_eq!(
        (disk.read_all(ROOT_INODE, "now").unwrap(), disk.read_all(ROOT_INODE, "next")),
        (b"new".to_vec(), Err(Errno::NOENT))
    );
}

// No real file system loses a file that moves between two directories, so the model must not either.
#[test]
fn moved_file_is_in_exactly_one_directory_after_a_power_cut() {
    for seed in 0..100 {
        for keep in ALL_POLICIES {
            let (disk, _objects) = empty_disk(seed);
            let (left, right) = (disk.make_directory(ROOT_INODE, "left"), disk.make_directory(ROOT_INODE, "right"));
            disk.sync_directory(ROOT_INODE).unwrap();
            disk.put_durably(left, "file", b"bytes");
            let sibling = disk.create_file(right, "other");
            disk.rename(left, "file", right, "file");
            match seed % 3 {
                0 => disk.sync_directory(left).unwrap(),
                1 => disk.sync_directory(right).unwrap(),
                _ => {}
            }
            disk.cut_power(keep);
            let copies = [left, right].map(|location| disk.read_all(location, "file").ok());
            let there = copies.iter().flatten().count();
            assert_eq!(there, 1, "seed {seed}, {keep:?}");
            if seed % 3 < 2 {
                assert!(copies[1].is_some(), "seed {seed}: it was synced");
                // The older changes of both directories survive together with the move.
                assert_eq!(
                    disk.read_metadata(|store| store.look_up(right, OsStr::new("other"))).unwrap().inode,
                    sibling
                );
            }
        }
    }
}

#[test]
fn power_cut_tears_writes_only_at_sector_boundaries() {
    let (mut torn, mut holes, mut tails) = (0, 0, 0);
    for seed in 0..200 {
        let (disk, _objects) = empty_disk(seed);
        disk.put_durably(ROOT_INODE, "log", &[1; 700]);
        let handle = disk.open_at(ROOT_INODE, "log").unwrap();
        for part in 0..4_u64 {
            disk.write(handle, 700 + part * 3_000, &[2 + part as u8; 3_000]).unwrap();
        }
        // The unsynced writes partly overwrite existing bytes and partly append.
        disk.write(handle, 0, &[9; 700]).unwrap();
        let keep = [UnsyncedSurvivalPolicy::Prefix, UnsyncedSurvivalPolicy::Any, UnsyncedSurvivalPolicy::Holes]
            [seed as usize % 3];
        let cut = disk.cut_power(keep);
        assert_eq!(
            cut.kept + cut.torn + cut.lost,
            if keep == UnsyncedSurvivalPolicy::Prefix { 5 + cut.torn } else { 5 }
        );
        let left = disk.read_all(ROOT_INODE, "log").unwrap();
        assert!(
            left[..700].iter().all(|byte| [1, 9].contains(byte)),
            "seed {seed}: what was synced, or is there again"
        );
        assert_eq!(left[..512], [left[0]; 512], "seed {seed}: a sector");
        let zeros_from = left.iter().position(|byte| *byte == 0).unwrap_or(left.len());
        for (offset, byte) in left.iter().enumerate().skip(700) {
            let written = 2 + ((offset - 700) / 3_000) as u8;
            assert!(
                *byte == written || (*byte == 0 && keep != UnsyncedSurvivalPolicy::Prefix),
                "seed {seed}: {byte} at {offset}"
            );
            // Appended data survives as a prefix followed by zeros, except with `UnsyncedSurvivalPolicy::Holes`.
            assert!(
                keep == UnsyncedSurvivalPolicy::Holes || offset < zeros_from || *byte == 0,
                "seed {seed}: {offset}"
            );
            // Each sector of a write survives entirely or not at all.
            if offset > 700 && offset % 512 != 0 && (offset - 700) % 3_000 != 0 {
                assert_eq!(left[offset - 1] == 0, *byte == 0, "seed {seed}: {offset}");
            }
        }
        if keep == UnsyncedSurvivalPolicy::Prefix {
            assert!((left.len() - 700).is_multiple_of(3_000) || left.len().is_multiple_of(512), "{}", left.len());
        }
        torn += cut.torn;
        holes += u64::from(keep == UnsyncedSurvivalPolicy::Holes && left.contains(&0));
        tails += u64::from(keep == UnsyncedSurvivalPolicy::Any && left.contains(&0));
    }
    assert!(torn > 20 && holes > 20 && tails > 5, "{torn} {holes} {tails}");
}

// After a failed sync the operating system marks the pages clean, so a second sync reports success.
#[test]
fn failed_sync_drops_unsynced_writes_and_the_next_sync_succeeds() {
    let (disk, _objects) = empty_disk(1);
    disk.put_durably(ROOT_INODE, "log", b"one");
    let handle = disk.open_at(ROOT_INODE, "log").unwrap();
    disk.write(handle, 3, b"two").unwrap();
    assert_eq!(disk.execute_line("fail sync 1"), "ok");
    assert_eq!(disk.sync(handle), Err(Errno::IO));
    disk.write(handle, 6, b"three").unwrap();
    disk.sync(handle).unwrap();
    assert_eq!(disk.read_all(ROOT_INODE, "log").unwrap(), b"onetwothree");
    for keep in ALL_POLICIES {
        disk.cut_power(keep);
        assert_eq!(disk.read_all(ROOT_INODE, "log").unwrap(), b"one\0\0\0three");
    }
}

#[test]
fn injected_disk_fault_fails_only_the_nth_call_of_its_kind() {
    let (disk, _objects) = empty_disk(1);
    let handle = disk.write_file(ROOT_INODE, "file", b"12345");
    disk.execute_line("fail write 2");
    disk.write(handle, 0, b"a").unwrap();
    disk.sync(handle).unwrap();
    assert_eq!(disk.write(handle, 0, b"b"), Err(Errno::IO));
    disk.write(handle, 0, b"c").unwrap();
    assert_eq!(disk.read_all(ROOT_INODE, "file").unwrap(), b"c2345");
    disk.execute_line("fail read 1");
    assert_eq!((disk.read(handle, 0, 9), disk.read(handle, 0, 1)), (Err(Errno::IO), Ok(b"c".to_vec())));
    disk.execute_line("fail name 1");
    assert_eq!(disk.change_metadata(|store| store.resize(1, 0)), Err(Errno::IO));
    assert_eq!(disk.execute_line("heal"), "ok met=3");
    assert!(
        ["fail", "fail sleep 1", "lose-power all", "stall 1", "room x", ""]
            .iter()
            .all(|it| { disk.execute_line(it).starts_with("no ") })
    );
}

#[test]
fn faked_sync_succeeds_and_loses_data_at_the_power_cut() {
    let (disk, _objects) = empty_disk(1);
    disk.put_durably(ROOT_INODE, "before", b"honest");
    disk.execute_line("lie");
    disk.put_durably(ROOT_INODE, "after", b"lied");
    assert_eq!(disk.read_all(ROOT_INODE, "after").unwrap(), b"lied");
    disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    assert_eq!(disk.read_all(ROOT_INODE, "before").unwrap(), b"honest");
    assert_eq!(disk.read_all(ROOT_INODE, "after"), Err(Errno::NOENT));
    disk.execute_line("heal");
    disk.put_durably(ROOT_INODE, "after", b"kept");
    disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    assert_eq!(disk.read_all(ROOT_INODE, "after").unwrap(), b"kept");
}

#[test]
fn full_and_read_only_disks_refuse_changes() {
    let (disk, _objects) = empty_disk(1);
    let handle = disk.write_file(ROOT_INODE, "file", b"12345");
    disk.execute_line("room 4");
    disk.write(handle, 5, b"6789").unwrap();
    assert_eq!(disk.write(handle, 9, b"0"), Err(Errno::NOSPC));
    assert_eq!(
        disk.change_metadata(|store| store.create(ROOT_INODE, OsStr::new("x"), 0, RegularFile)),
        Err(Errno::NOSPC)
    );
    disk.sync(handle).unwrap();
    disk.execute_line("heal");
    disk.execute_line("read-only");
    assert_eq!(disk.write(handle, 0, b"x"), Err(Errno::ROFS));
    assert_eq!(
        disk.change_metadata(|store| store.remove(ROOT_INODE, OsStr::new("file"), RegularFile)),
        Err(Errno::ROFS)
    );
    assert_eq!(disk.read_all(ROOT_INODE, "file").unwrap(), b"123456789");
    assert_eq!(disk.execute_line("heal"), "ok met=2");
}

#[test]
fn corrupt_read_is_transient_and_flipped_file_bit_is_permanent() {
    let (disk, _objects) = empty_disk(3);
    disk.put_durably(ROOT_INODE, "file", &[0; 100]);
    let ones = |bytes: &[u8]| bytes.iter().map(|byte| byte.count_ones()).sum::<u32>();
    disk.execute_line("spoil 2");
    let read = |_| ones(&disk.read_all(ROOT_INODE, "file").unwrap());
    assert_eq!([0, 1, 2].map(read), [0, 1, 0]);
    assert_eq!(disk.execute_line("flip"), "ok flipped=1");
    assert_eq!([0, 1, 2].map(read), [1, 1, 1]);
}

#[test]
fn stalled_call_resumes_when_the_disk_is_healed() {
    let (disk, _objects) = empty_disk(1);
    let handle = disk.write_file(ROOT_INODE, "file", b"12345");
    disk.execute_line("stall 600000 sync");
    disk.write(handle, 0, b"x").unwrap();
    std::thread::scope(|scope| {
        let syncing = scope.spawn(|| disk.sync(handle));
        while disk.execute_line("show") != "ok files=1 names=1 bytes=6 met=1" {
            std::thread::sleep(Duration::from_millis(1));
        }
        assert!(!syncing.is_finished());
        disk.execute_line("heal");
        syncing.join().unwrap().unwrap();
    });
    disk.execute_line("stall 1 all");
    let begun = Instant::now();
    disk.sync(handle).unwrap();
    assert!(begun.elapsed() >= Duration::from_millis(1));
}

#[test]
fn unlinked_file_lives_until_closed_and_then_its_backing_file_is_deleted() {
    let (disk, objects) = empty_disk(1);
    let count = || fs::read_dir(objects.path()).unwrap().count();
    disk.put_durably(ROOT_INODE, "file", b"bytes");
    let handle = disk.open_at(ROOT_INODE, "file").unwrap();
    disk.change_metadata(|store| store.remove(ROOT_INODE, OsStr::new("file"), RegularFile)).unwrap();
    assert_eq!(disk.read(handle, 0, 9).unwrap(), b"bytes");
    disk.close(handle);
    assert_eq!(count(), 1, "a power cut may still undo it");
    disk.sync_directory(ROOT_INODE).unwrap();
    assert_eq!(count(), 0);
}

/// Returns the contents of a directory tree, by path.
fn read_tree(location: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    fn walk(location: &Path, root: &Path, into: &mut BTreeMap<PathBuf, Option<Vec<u8>>>) {
        for entry in fs::read_dir(location).unwrap() {
            let path = entry.unwrap().path();
            let name = path.strip_prefix(root).unwrap().to_owned();
            if path.is_dir() {
                into.insert(name, None);
                walk(&path, root, into);
            } else {
                into.insert(name, Some(fs::read(&path).unwrap()));
            }
        }
    }
    let mut found = BTreeMap::new();
    walk(location, location, &mut found);
    found
}

/// Makes one random change in `at`. The same generator state makes the same change in any directory.
fn change_randomly(location: &Path, rng: &mut SeededRng) {
    let names = ["a", "b", "c", "d/a", "d/b", "e/a", "e/b"];
    let path = location.join(rng.one_of(&names).unwrap());
    let place = rng.next_below(9_000);
    let bytes = vec![1 + rng.next_below(255) as u8; rng.next_below(5_000) as usize];
    let new_path = location.join(rng.one_of(&names).unwrap());
    match rng.next_below(7) {
        0 => drop(fs::create_dir(location.join(if place.is_multiple_of(2) { "d" } else { "e" }))),
        1 => drop(fs::remove_file(path)),
        2 => drop(fs::rename(path, new_path)),
        3 => drop(File::options().write(true).open(path).and_then(|file| file.set_len(place))),
        4 => drop(fs::write(path, bytes)),
        5 => drop(fs::hard_link(path, new_path)),
        _ => {
            let file = File::options().write(true).create(true).truncate(false).open(path);
            drop(file.and_then(|file| file.write_all_at(&bytes, place)));
        }
    }
}

fn sync_everything(location: &Path) {
    for entry in fs::read_dir(location).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sync_everything(&path);
        } else {
            File::open(&path).unwrap().sync_all().unwrap();
        }
    }
    File::open(location).unwrap().sync_all().unwrap();
}

/// Unmounts without waiting for the serving thread. A process that has created a mount namespace since the mount, such as another
/// run of `chaos`, keeps the mount alive for as long as that namespace exists.
fn unmount(serving: fuser::BackgroundSession) {
    drop(serving);
}

/// Mounts a disk below `places`. Reports the test as skipped and returns `None` if this machine does not allow the mount.
fn mount(parent: &Path, seed: u64) -> Option<(Arc<Disk>, PathBuf, fuser::BackgroundSession)> {
    let [location, objects] = ["mounted", "objects"].map(|name| parent.join(name));
    [&location, &objects].iter().for_each(|path| fs::create_dir(path).unwrap());
    let disk = Arc::new(Disk::new(&objects, seed));
    match fuser::Session::new(FuseDisk { disk: Arc::clone(&disk) }, &location, &fuser::Config::default()) {
        Ok(session) => Some((disk, location, session.spawn().unwrap())),
        Err(error) if rustix::process::geteuid().is_root() && Path::new("/dev/fuse").exists() => panic!("{error}"),
        Err(error) => {
            plantao_test_needs::skip(&format!("no FUSE file system can be mounted here: {error}"));
            None
        }
    }
}

// The kernel's FUSE requests differ from its manual, so this test uses a real mount, with a plain directory as reference.
#[test]
fn mounted_disk_behaves_like_a_plain_directory_until_a_power_cut() {
    let parent = tempfile::tempdir().unwrap();
    let plain_at = parent.path().join("plain");
    fs::create_dir(&plain_at).unwrap();
    let Some((disk, location, serving)) = mount(parent.path(), 1) else { return };

    let mut rng = SeededRng::new(1, 33);
    for round in 0..6 {
        for _ in 0..120 {
            let mut same = rng.clone();
            change_randomly(&plain_at, &mut rng);
            change_randomly(&location, &mut same);
        }
        let before = read_tree(&plain_at);
        assert_eq!(read_tree(&location), before, "round {round}");
        sync_everything(&location);
        for _ in 0..20 {
            change_randomly(&location, &mut rng);
        }
        assert_ne!(read_tree(&location), before, "round {round}");
        disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
        assert_eq!(read_tree(&location), before, "round {round}: a power cut leaves what was synced");
    }

    // Errors reach the program unchanged, and append mode works.
    let mut file = File::options().append(true).create(true).open(location.join("appended")).unwrap();
    file.write_all(b"one").unwrap();
    file.write_all(b"two").unwrap();
    assert_eq!(fs::read(location.join("appended")).unwrap(), b"onetwo");
    file.lock().unwrap();
    let second_handle = File::open(location.join("appended")).unwrap();
    assert!(matches!(second_handle.try_lock(), Err(std::fs::TryLockError::WouldBlock)));
    disk.execute_line("room 0");
    assert_eq!(file.write_all(b"x").unwrap_err().kind(), ErrorKind::StorageFull);
    assert_eq!(rustix::fs::statvfs(&location).unwrap().f_bavail, 0);
    disk.execute_line("heal");
    disk.execute_line("fail sync 1");
    assert_eq!(file.sync_data().unwrap_err().raw_os_error(), Some(Errno::IO.raw_os_error()));
    disk.execute_line("heal");
    rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, 5_000).unwrap();
    assert_eq!(file.metadata().unwrap().len(), 5_000);
    // A handle that was opened before a power cut no longer works.
    disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    let mut read = Vec::new();
    assert!((&file).write_all(b"x").is_err() && (&second_handle).read_to_end(&mut read).is_err());
    drop((file, second_handle));
    unmount(serving);
    assert_eq!(read_tree(&location), BTreeMap::new());
}

#[test]
fn disk_contents_are_exported_to_a_plain_directory_at_the_end() {
    let ((disk, _objects), left) = (empty_disk(2), tempfile::tempdir().unwrap());
    disk.write_file(ROOT_INODE, "left", b"bytes");
    disk.into_file_tree().export_to(left.path()).unwrap();
    assert_eq!(read_tree(left.path()), BTreeMap::from([(PathBuf::from("left"), Some(b"bytes".to_vec()))]));
}

/// A fake cipher that only prefixes each row with its key. These tests check durability, not confidentiality.
struct PlainRowCipher;

impl RowCipher for PlainRowCipher {
    fn checksum_key(&self) -> [u8; 16] {
        [0; 16]
    }

    fn encrypt(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8> {
        [row_key, plaintext].concat()
    }

    fn decrypt(&self, row_key: &[u8], sealed: &[u8]) -> Result<Vec<u8>, RowDecryptError> {
        sealed.strip_prefix(row_key).map(<[u8]>::to_vec).ok_or(RowDecryptError)
    }
}

// CHECKPOINT promises that rows are durable. A node that finds them gone after a power cut rebuilds its state from a snapshot,
// and a shared power cut would make many nodes do so at once.
#[test]
fn checkpointed_rows_survive_a_power_cut_in_both_engines() {
    for (engine, keeps) in [
        (EngineKind::Fjall, &[UnsyncedSurvivalPolicy::Nothing, UnsyncedSurvivalPolicy::Prefix]),
        // Sled's unsynced in-place writes may be torn, and then sled may fail to open. The log restores the rows in that case.
        (EngineKind::Sled, &[UnsyncedSurvivalPolicy::Nothing, UnsyncedSurvivalPolicy::Nothing]),
    ] {
        for (seed, keep) in (0..12).zip(keeps.iter().cycle()) {
            let parent = tempfile::tempdir().unwrap();
            let Some((disk, location, serving)) = mount(parent.path(), seed) else { return };
            let owner = StateOwner { cluster: ClusterId::from_bytes([9; 16]), incarnation: 1, node: NodeId(3) };
            let options = StateOptions {
                dir: location.join("state"),
                owner,
                engine,
                cipher: Arc::new(PlainRowCipher),
                schema: rows::SCHEMA,
            };
            let open = || {
                let snapshots = SnapshotStore::open(&location.join("snapshots"), Arc::new(PlainRowCipher)).unwrap();
                open_state::open(&options, &snapshots).unwrap()
            };
            let apply = |store: &dyn StateStore, index: u64| {
                let key = [&[0x10], index.to_be_bytes().as_slice()].concat();
                let applied = EntryId { term: 1, node: 1, index };
                let (changes, membership) = (BTreeMap::from([(key, Some(vec![7; 900]))]), Some(b"members".to_vec()));
                store.apply(StateBatch { changes, applied, membership, chain: [1; 32], last_time: 1 }).unwrap();
            };
            let opened = open();
            assert_eq!(opened.origin, StateOrigin::Created);
            // Some seeds apply no batch before the checkpoint: a newly created node must survive too.
            let durable = if seed % 4 < 2 { 0 } else { 40 };
            (1..=durable).for_each(|index| apply(&*opened.store, index));
            opened.store.checkpoint().unwrap();
            (durable + 1..=durable + 30).for_each(|index| apply(&*opened.store, index));
            disk.cut_power(*keep);
            drop(opened);
            let opened = open();
            assert_eq!(opened.origin, StateOrigin::Verified, "{engine:?}, seed {seed}, {keep:?}");
            assert!(opened.store.row_count() >= durable);
            drop(opened);
            unmount(serving);
        }
    }
}

fn storage_cipher() -> Arc<StorageCipher> {
    let key = StorageKey::generate(&SystemEntropy);
    Arc::new(StorageCipher::new(key, ClusterId::from_bytes([9; 16]), NodeId(3), &SystemEntropy))
}

async fn append(log: &Wal, index: u64) -> Result<(), WalError> {
    let (told, synced) = tokio::sync::oneshot::channel();
    let id = wal::EntryId { term: 2, node: 3, index };
    let entry = LogEntry { id, payload: vec![7; 900].into() };
    log.append(vec![entry], |outcome| drop(told.send(outcome))).await?;
    synced.await.unwrap()
}

// A failed sync stops the node. After the restart the unwritten data is still readable from the page cache, and the node
// acknowledges later entries on top of it. That data must be on the disk by then, or the next power cut leaves a hole.
#[tokio::test]
async fn log_persists_data_of_a_failed_sync_before_appending_more() {
    for (seed, keep) in (1..).zip(ALL_POLICIES) {
        let parent = tempfile::tempdir().unwrap();
        let Some((disk, location, serving)) = mount(parent.path(), seed) else { return };
        let (data, seal) = (DataDir::new(&location), storage_cipher());
        let identity = LogIdentity { cluster: ClusterId::from_bytes([9; 16]), node: NodeId(3) };
        let open = || Wal::open(&data, identity, seal.clone(), WalOptions::default()).unwrap();
        let log = Wal::create(&data, identity, seal.clone(), WalOptions::default()).unwrap();
        for index in 0..10 {
            append(&log, index).await.unwrap();
        }
        assert_eq!(disk.execute_line("fail sync 1"), "ok");
        assert!(append(&log, 10).await.is_err());
        drop(log);
        let log = open();
        assert_eq!(log.state().last.unwrap().index, 10, "it is read from memory");
        for index in 11..20 {
            append(&log, index).await.unwrap();
        }
        assert_eq!(disk.execute_line("fail sync 1"), "ok");
        let vote = StoredVote { term: 3, node: 1, committed: false };
        assert!(log.save_vote(vote).await.is_err());
        drop(log);
        let log = open();
        assert_eq!(log.state().vote, Some(vote), "so is a vote, and whoever asks for it again gets it");
        disk.cut_power(keep);
        drop(log);
        let log = open();
        assert_eq!((log.state().last.unwrap().index, log.state().vote), (19, Some(vote)), "{keep:?}");
        assert_eq!(log.read(0..20, None).await.unwrap().len(), 20);
        drop(log);
        unmount(serving);
    }
}

#[tokio::test]
async fn journal_persists_data_of_a_failed_sync_before_appending_more() {
    let parent = tempfile::tempdir().unwrap();
    let Some((disk, location, serving)) = mount(parent.path(), 1) else { return };
    let seal = storage_cipher();
    let open = || {
        let seal = seal.clone();
        Journal::open(journal::JournalOptions {
            directory: location.join("journal"),
            bytes_max: 1 << 30,
            fresh_id: JournalId::from_bytes([4; 16]),
            cipher: Box::new(move |id| JournalCipher::new(seal, id)),
        })
        .unwrap()
    };
    let read = || journal::ReadEvent {
        actor: Actor { id: ActorId::from_bytes([1; 16]), role: Role::Clinician, unit: None, via_program: None },
        at: ClusterTime::from_millis(1_000).unwrap(),
        object: Object::Many,
        patient: None,
        shown: Some(1),
    };
    let journal = open();
    journal.record_read(read()).await.unwrap();
    assert_eq!(disk.execute_line("fail sync 1"), "ok");
    assert_eq!(journal.record_read(read()).await, Err(JournalWriteError::Broken));
    drop(journal);
    let journal = open();
    assert_eq!(journal.watch_progress().borrow().written, 2, "it is read from memory");
    journal.record_read(read()).await.unwrap();
    disk.cut_power(UnsyncedSurvivalPolicy::Nothing);
    drop(journal);
    let journal = open();
    assert_eq!(journal.entries_after(0, 10).unwrap().len(), 3);
    drop(journal);
    unmount(serving);
}
