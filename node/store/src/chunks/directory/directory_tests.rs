#![allow(clippy::unwrap_used)]

use super::super::directory::syscalls::Syscall;
use super::super::testing;
use super::*;
use plantao_node_base::clock::ScriptedClock;
use plantao_node_base::entropy::SystemEntropy;
use rustix::io::Errno;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::sync::Arc;
use std::sync::atomic::AtomicU32;

fn chunk_bytes(seed: u8) -> Vec<u8> {
    (0..10_000_u32).map(|at| u8::try_from(at % 241).unwrap() ^ seed).collect()
}

fn put_chunk(directory: &ChunkDirectory, seed: u8) -> ChunkId {
    directory.put(chunk_id(&chunk_bytes(seed)), &chunk_bytes(seed)).unwrap().id
}

fn bad_copy_count(directory: &ChunkDirectory) -> u64 {
    directory.stats().bad.iter().sum()
}

/// Asserts that the in-memory index matches the files on disk.
fn assert_consistent(home: &Path, directory: &ChunkDirectory) {
    assert_eq!(testing::file_names(&home.join("chunks/incoming")), Vec::<String>::new());
    let mut on_disk: Vec<String> = Vec::new();
    for number in 0..=u8::MAX {
        on_disk.extend(testing::file_names(&home.join(format!("chunks/{number:02x}"))));
    }
    let held: Vec<String> = directory.list(None, usize::MAX).iter().map(|chunk| chunk.id.to_string()).collect();
    assert_eq!(held, on_disk);
    assert_eq!(directory.stats().stored.count, held.len() as u64);
}

#[test]
fn stored_chunk_is_readable_listed_and_has_owner_only_permissions() {
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    assert!(directory.open_findings().is_new);
    let receipt = directory.put(chunk_id(&chunk_bytes(1)), &chunk_bytes(1)).unwrap();
    let expected = PutReceipt {
        id: chunk_id(&chunk_bytes(1)),
        bytes: 10_000,
        incarnation: directory.incarnation(),
        already_stored: false,
    };
    assert_eq!(receipt, expected);
    assert_eq!(directory.get(receipt.id).unwrap(), chunk_bytes(1));
    assert_eq!(directory.put(receipt.id, &chunk_bytes(1)).unwrap(), PutReceipt { already_stored: true, ..expected });
    let path = testing::chunk_path(home.path(), &receipt.id);
    assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(fs::metadata(path.parent().unwrap()).unwrap().permissions().mode() & 0o777, 0o700);
    let held = StoredChunk {
        id: receipt.id,
        bytes: 10_000,
        checked_at: plantao_node_types::ClusterTime::from_millis(testing::NOW).unwrap(),
    };
    assert_eq!(directory.list(None, 10), [held]);
    assert_eq!(directory.find_in_index(&receipt.id), Some(held));
    let figures = directory.stats();
    assert_eq!((figures.written, figures.already_stored, figures.read), (1, 1, 1));
    assert_consistent(home.path(), &directory);
}

#[test]
fn a_put_with_wrong_digest_or_size_is_refused_and_leaves_no_file() {
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    let id = chunk_id(&chunk_bytes(1));
    assert!(matches!(directory.put(id, &chunk_bytes(2)), Err(PutError::DigestMismatch { .. })));
    assert!(matches!(directory.put(id, b""), Err(PutError::Size { bytes: 0, .. })));
    let long = vec![0; CHUNK_BYTES_MAX + 1];
    assert!(matches!(directory.put(chunk_id(&long), &long), Err(PutError::Size { .. })));
    assert!(matches!(directory.get(id), Err(GetError::Missing { .. })));
    let longest = &long[1..];
    assert_eq!(directory.put(chunk_id(longest), longest).unwrap().bytes as usize, CHUNK_BYTES_MAX);
    assert_eq!(directory.get(chunk_id(longest)).unwrap(), longest);
    assert_consistent(home.path(), &directory);
}

/// A read, a scrub and a put each detect every kind of damage. The copy is quarantined, counted and reported missing, and the
/// next put replaces it.
#[test]
fn damaged_chunk_is_detected_quarantined_and_replaced() {
    type Damage = fn(&Path, &Path);
    let damages: [(&str, ChunkFault, Damage); 9] = [
        ("truncated", ChunkFault::Digest, |path, _| fs::write(path, &chunk_bytes(1)[..5_000]).unwrap()),
        ("emptied", ChunkFault::Length, |path, _| fs::write(path, b"").unwrap()),
        ("lengthened", ChunkFault::Digest, |path, _| {
            fs::write(path, [chunk_bytes(1).as_slice(), b"x"].concat()).unwrap()
        }),
        ("overlong", ChunkFault::Length, |path, _| fs::write(path, vec![1; CHUNK_BYTES_MAX + 1]).unwrap()),
        ("one bit", ChunkFault::Digest, |path, _| {
            let mut rotten = chunk_bytes(1);
            rotten[4_321] ^= 0x10;
            fs::write(path, rotten).unwrap();
        }),
        ("swapped", ChunkFault::Digest, |path, other| {
            fs::copy(other, path).unwrap();
        }),
        ("a directory", ChunkFault::NotAFile, |path, _| {
            fs::remove_file(path).unwrap();
            fs::create_dir(path).unwrap();
            fs::write(path.join("somebody's"), b"file").unwrap();
        }),
        ("a link to the very bytes", ChunkFault::NotAFile, |path, other| {
            let elsewhere = other.with_file_name("elsewhere");
            fs::rename(path, &elsewhere).unwrap();
            symlink(&elsewhere, path).unwrap();
        }),
        ("a pipe", ChunkFault::NotAFile, |path, _| {
            fs::remove_file(path).unwrap();
            let mode = rustix::fs::Mode::from_raw_mode(0o600);
            rustix::fs::mknodat(rustix::fs::CWD, path, rustix::fs::FileType::Fifo, mode, 0).unwrap();
        }),
    ];
    type DamageDetector = fn(&ChunkDirectory, ChunkId) -> Option<ChunkFault>;
    fn fault_of<T>(result: Result<T, GetError>) -> Option<ChunkFault> {
        match result {
            Err(GetError::Quarantined { fault, .. }) => Some(fault),
            _ => None,
        }
    }
    let finders: [(&str, DamageDetector); 3] = [
        ("get", |directory, id| fault_of(directory.get(id))),
        ("check", |directory, id| fault_of(directory.verify_on_disk(id))),
        ("put", |directory, id| {
            let before = directory.stats().bad;
            assert!(!directory.put(id, &chunk_bytes(1)).unwrap().already_stored);
            let at = directory.stats().bad.iter().zip(before).position(|(now, before)| *now > before);
            at.map(|at| ChunkFault::ALL[at])
        }),
    ];
    let home = tempfile::tempdir().unwrap();
    let quarantine = home.path().join("chunks/quarantine");
    for (damage, fault, inflict) in damages {
        // Reopen the directory for each kind of damage, as a restart does.
        let directory = testing::open(home.path());
        for (finder, find) in finders {
            let name = format!("{damage}, found by {finder}");
            let (id, other) = (put_chunk(&directory, 1), put_chunk(&directory, 2));
            let (bad_before, aside_before) = (bad_copy_count(&directory), testing::file_names(&quarantine).len());
            inflict(&testing::chunk_path(home.path(), &id), &testing::chunk_path(home.path(), &other));
            assert_eq!(find(&directory, id), Some(fault), "{name}");
            assert_eq!(bad_copy_count(&directory), bad_before + 1, "{name}");
            assert_eq!(testing::file_names(&quarantine).len(), aside_before + 1, "{name}");
            if finder != "put" {
                assert!(directory.get(id).unwrap_err().needs_other_copy(), "{name}");
                assert_eq!(directory.find_in_index(&id), None, "{name}");
                assert!(!directory.put(id, &chunk_bytes(1)).unwrap().already_stored, "{name}");
            }
            assert_eq!(directory.get(id).unwrap(), chunk_bytes(1), "{name}");
            assert_eq!(directory.get(other).unwrap(), chunk_bytes(2), "{name}: another chunk suffered");
        }
        drop(directory);
        let directory = testing::open(home.path());
        assert_eq!(directory.get(chunk_id(&chunk_bytes(1))).unwrap(), chunk_bytes(1), "{damage}");
        assert_eq!(directory.stats().stored.count, 2, "{damage}");
    }
}

/// An I/O or permission error marks the copy as bad. Running out of file descriptors or memory does not.
#[test]
fn io_errors_mark_a_copy_bad_but_resource_exhaustion_does_not() {
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    let id = put_chunk(&directory, 1);
    for call in [Syscall::Open, Syscall::Read] {
        for errno in [Errno::MFILE, Errno::NFILE, Errno::NOMEM] {
            directory.faults().inject(call, 0, errno);
            assert!(matches!(directory.get(id), Err(GetError::Read { .. })));
        }
    }
    assert_eq!(directory.get(id).unwrap(), chunk_bytes(1));
    for (call, errno) in [(Syscall::Open, Errno::ACCESS), (Syscall::Read, Errno::IO)] {
        // A single failure is harmless, because the read is retried under the lock.
        directory.faults().inject(call, 0, errno);
        assert_eq!(directory.get(id).unwrap(), chunk_bytes(1));
        directory.faults().inject(call, 0, errno);
        directory.faults().inject(call, 0, errno);
        assert!(matches!(directory.get(id), Err(GetError::Quarantined { fault: ChunkFault::Unreadable, .. })));
        assert!(!directory.put(id, &chunk_bytes(1)).unwrap().already_stored);
    }
    assert!(directory.faults().all_injected_failures_fired());
    assert_eq!(bad_copy_count(&directory), 2);
}

/// A put on a full disk fails with a clear error and leaves no partial file. The store keeps serving.
#[test]
fn a_full_disk_fails_only_the_current_put() {
    for (call, errno) in [
        (Syscall::Create, Errno::NOSPC),
        (Syscall::Write, Errno::NOSPC),
        (Syscall::Write, Errno::DQUOT),
        (Syscall::SyncFile, Errno::NOSPC),
        (Syscall::Rename, Errno::NOSPC),
    ] {
        let home = tempfile::tempdir().unwrap();
        let directory = testing::open(home.path());
        let before = put_chunk(&directory, 1);
        directory.faults().inject(call, 0, errno);
        let refused = directory.put(chunk_id(&chunk_bytes(2)), &chunk_bytes(2));
        assert!(matches!(refused, Err(PutError::Full { .. })), "{call:?}: {refused:?}");
        assert!(matches!(directory.get(chunk_id(&chunk_bytes(2))), Err(GetError::Missing { .. })), "{call:?}");
        assert_consistent(home.path(), &directory);
        assert_eq!(directory.stats().full, 1);
        assert_eq!(directory.get(before).unwrap(), chunk_bytes(1));
        assert!(
            !directory.put(chunk_id(&chunk_bytes(2)), &chunk_bytes(2)).unwrap().already_stored,
            "{call:?}: there is room again"
        );
    }
}

#[test]
fn a_put_never_uses_the_reserved_disk_space() {
    let home = tempfile::tempdir().unwrap();
    let options = ChunkDirectoryOptions { path: home.path().join("chunks"), reserve_bytes: u64::MAX };
    let directory = ChunkDirectory::open(options, Arc::new(ScriptedClock::new(1)), Arc::new(SystemEntropy)).unwrap();
    match directory.put(chunk_id(&chunk_bytes(1)), &chunk_bytes(1)) {
        Err(PutError::Full { free_bytes, reserve_bytes: u64::MAX }) => assert!(free_bytes > 0),
        other => panic!("{other:?}"),
    }
    assert_consistent(home.path(), &directory);
}

/// Fills a real file system of 3 MiB. This runs only where a user may mount one; other tests inject the same errors on every
/// system.
#[test]
#[allow(clippy::print_stdout)]
fn really_full_disk_is_reported_and_still_serves_reads() {
    const HOME: &str = "PLANTAO_TEST_SMALL_DISK";
    let Some(home) = std::env::var_os(HOME) else {
        let home = tempfile::tempdir().unwrap();
        let name = "chunks::directory::tests::really_full_disk_is_reported_and_still_serves_reads";
        let script = format!("mount -t tmpfs -o size=3m none \"${HOME}\" && exec \"$0\" --exact {name} --nocapture");
        let run = std::process::Command::new("unshare")
            .args(["--user", "--map-root-user", "--mount", "sh", "-c", &script])
            .arg(std::env::current_exe().unwrap())
            .env(HOME, home.path())
            .output();
        match run {
            Ok(output) if output.status.success() => {
                let told = String::from_utf8_lossy(&output.stdout).into_owned();
                assert!(told.contains("the small disk was filled"), "{told}");
            }
            Ok(output) if output.stdout.is_empty() => plantao_test_needs::skip("no small disk can be mounted here"),
            Ok(output) => panic!("{}", String::from_utf8_lossy(&output.stdout)),
            Err(error) => plantao_test_needs::skip(&format!("it needs unshare: {error}")),
        }
        return;
    };
    let home = Path::new(&home);
    let directory = testing::open(home);
    let chunk = |seed: u8| vec![seed; 1 << 20];
    let mut taken = Vec::new();
    let refused = loop {
        let bytes = chunk(u8::try_from(taken.len()).unwrap());
        match directory.put(chunk_id(&bytes), &bytes) {
            Ok(receipt) => taken.push(receipt.id),
            Err(error) => break error,
        }
        assert!(taken.len() < 4, "the disk takes more than it has");
    };
    assert!(matches!(refused, PutError::Full { .. }), "{refused:?}");
    assert_consistent(home, &directory);
    for (seed, id) in (0..).zip(&taken) {
        assert_eq!(directory.get(*id).unwrap(), chunk(seed));
    }
    let first = directory.remove(taken[0], |_| true).unwrap();
    assert_eq!(first, RemovalOutcome::Removed { bytes: 1 << 20 });
    directory.put(chunk_id(&chunk(200)), &chunk(200)).unwrap();
    println!("the small disk was filled");
}

/// After a failed sync the page cache cannot be trusted, so the store issues no receipt until the node restarts.
#[test]
fn a_failed_sync_poisons_the_store_until_it_is_opened_again() {
    for call in [Syscall::SyncFile, Syscall::SyncDirectory] {
        let home = tempfile::tempdir().unwrap();
        let directory = testing::open(home.path());
        let before = put_chunk(&directory, 1);
        directory.faults().inject(call, 0, Errno::IO);
        let failed = directory.put(chunk_id(&chunk_bytes(2)), &chunk_bytes(2));
        assert!(matches!(failed, Err(PutError::Sync(_))), "{call:?}: {failed:?}");
        for seed in [1, 2, 3] {
            let refused = directory.put(chunk_id(&chunk_bytes(seed)), &chunk_bytes(seed));
            assert!(matches!(refused, Err(PutError::Poisoned)), "{call:?}: {refused:?}");
        }
        assert!(matches!(directory.remove(before, |_| true), Err(RemoveError::Poisoned)));
        assert!(directory.stats().poisoned);
        assert_eq!(directory.get(before).unwrap(), chunk_bytes(1), "{call:?}: reads go on");
        assert_consistent(home.path(), &directory);
        drop(directory);
        let directory = testing::open(home.path());
        for seed in [1, 2, 3] {
            put_chunk(&directory, seed);
        }
    }
}

/// A put that is interrupted at any step leaves the chunk whole or absent, and the next start deletes the leftovers.
#[test]
fn an_interrupted_put_leaves_the_chunk_whole_or_absent() {
    let home = tempfile::tempdir().unwrap();
    let incoming = home.path().join("chunks/incoming");
    testing::open(home.path());
    // A killed process can leave an empty file, half a file, or a whole file that was not renamed.
    for (name, content) in [("0", &b""[..]), ("1", &chunk_bytes(1)[..99]), ("2", &chunk_bytes(1)[..])] {
        fs::write(incoming.join(name), content).unwrap();
    }
    let directory = testing::open(home.path());
    assert_eq!(directory.open_findings().leftovers, 3);
    assert!(!directory.open_findings().is_new);
    assert!(matches!(directory.get(chunk_id(&chunk_bytes(1))), Err(GetError::Missing { .. })));
    for call in [Syscall::Open, Syscall::Free, Syscall::Create, Syscall::Write, Syscall::SyncFile, Syscall::Rename] {
        directory.faults().inject(call, 0, Errno::NOMEM);
        let failed = directory.put(chunk_id(&chunk_bytes(1)), &chunk_bytes(1));
        assert!(failed.is_err(), "{call:?}");
        assert_consistent(home.path(), &directory);
        assert_eq!(directory.stats().stored.count, 0, "{call:?}");
        if matches!(failed, Err(PutError::Sync(_))) {
            break;
        }
    }
}

#[test]
fn opening_the_directory_indexes_chunks_and_ignores_foreign_files() {
    let home = tempfile::tempdir().unwrap();
    let (ids, incarnation) = {
        let directory = testing::open(home.path());
        ((1..=20).map(|seed| put_chunk(&directory, seed)).collect::<Vec<_>>(), directory.incarnation())
    };
    for name in ["README", &"0".repeat(63), &"A".repeat(64)] {
        fs::write(home.path().join("chunks/00").join(name), b"x").unwrap();
    }
    // A valid name in the wrong partition is foreign too, because no read would look there.
    fs::write(home.path().join("chunks/00").join("ff".repeat(32)), b"x").unwrap();
    let directory = testing::open(home.path());
    assert_eq!(directory.open_findings(), DirectoryScanReport { foreign_files: 4, ..DirectoryScanReport::default() });
    assert_eq!(directory.incarnation(), incarnation);
    let mut sorted = ids;
    sorted.sort();
    assert_eq!(directory.list(None, 100).iter().map(|chunk| chunk.id).collect::<Vec<_>>(), sorted);
    assert_eq!(directory.list(Some(&sorted[4]), 3).iter().map(|chunk| chunk.id).collect::<Vec<_>>(), sorted[5..8]);
    assert_eq!(directory.stats().stored.bytes, 200_000);
}

#[test]
fn a_lost_directory_is_reported_and_recreated_with_a_new_incarnation() {
    let home = tempfile::tempdir().unwrap();
    let chunks = home.path().join("chunks");
    let directory = testing::open(home.path());
    let id = put_chunk(&directory, 1);
    let first = directory.incarnation();
    assert_eq!(directory.reopen().unwrap(), first, "nothing is lost");
    for lose in [
        |chunks: &Path| fs::remove_dir_all(chunks).unwrap(),
        |chunks: &Path| {
            for number in 0..=u8::MAX {
                fs::remove_dir_all(chunks.join(format!("{number:02x}"))).unwrap();
            }
        },
    ] {
        let before = directory.incarnation();
        lose(&chunks);
        assert!(!directory.is_intact());
        assert!(matches!(directory.get(id), Err(GetError::Missing { .. })));
        let lost = directory.put(id, &chunk_bytes(1));
        assert!(matches!(lost, Err(PutError::DirectoryLost)), "{lost:?}");
        assert!(directory.reopen().unwrap() != before);
        assert!(directory.is_intact());
        assert_eq!(directory.stats().stored.count, 0);
        let receipt = directory.put(id, &chunk_bytes(1)).unwrap();
        assert!(receipt.incarnation == directory.incarnation() && receipt.incarnation != before);
        assert_consistent(home.path(), &directory);
    }
}

#[test]
fn removal_asks_its_caller_again_under_the_chunk_lock_and_frees_the_space() {
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    let (id, other) = (put_chunk(&directory, 1), put_chunk(&directory, 2));
    let mut asked_about = None;
    let kept = directory.remove(id, |presence| {
        asked_about = Some(*presence);
        false
    });
    assert_eq!(kept.unwrap(), RemovalOutcome::Kept);
    let presence = asked_about.unwrap();
    assert!(presence.chunk.id == id && presence.time_since_receipt < Duration::from_secs(60));
    assert_eq!(directory.get(id).unwrap(), chunk_bytes(1));
    assert_eq!(directory.remove(id, |_| true).unwrap(), RemovalOutcome::Removed { bytes: 10_000 });
    assert_eq!(directory.remove(id, |_| panic!("there is nothing to ask about")).unwrap(), RemovalOutcome::NotFound);
    assert!(matches!(directory.get(id), Err(GetError::Missing { .. })));
    assert_eq!(directory.get(other).unwrap(), chunk_bytes(2));
    fs::remove_file(testing::chunk_path(home.path(), &other)).unwrap();
    assert_eq!(directory.remove(other, |_| true).unwrap(), RemovalOutcome::NotFound);
    assert_consistent(home.path(), &directory);
}

/// A removal must see an earlier put, and a later put must write the chunk again. In either order, a receipt means that the chunk
/// exists. The removal requires an hour without receipts, and each round starts with an older copy.
#[test]
fn racing_put_and_removal_never_yield_a_receipt_for_a_deleted_chunk() {
    const HOLD: Duration = Duration::from_secs(3_600);
    let home = tempfile::tempdir().unwrap();
    let mut directory = testing::open(home.path());
    directory.opened_at = Instant::now().checked_sub(2 * HOLD).unwrap();
    let id = chunk_id(&chunk_bytes(1));
    let mut removed = 0;
    for turn in 0..200 {
        fs::write(testing::chunk_path(home.path(), &id), chunk_bytes(1)).unwrap();
        directory.index.record_put(id, 10_000, UnixSeconds(0), 0);
        std::thread::scope(|scope| {
            let putting = scope.spawn(|| directory.put(id, &chunk_bytes(1)).unwrap());
            // The put and the removal race, except in the last round, where the put always wins.
            (0..turn * 20).for_each(|_| std::hint::spin_loop());
            while turn == 199 && !putting.is_finished() {
                std::thread::yield_now();
            }
            let removal = directory.remove(id, |presence| presence.time_since_receipt >= HOLD).unwrap();
            let receipt = putting.join().unwrap();
            assert_eq!(directory.get(id).unwrap(), chunk_bytes(1), "{removal:?}, then {receipt:?}");
            removed += u32::from(matches!(removal, RemovalOutcome::Removed { .. }));
        });
    }
    assert!(removed < 200, "the put of the last turn was not seen");
    assert_consistent(home.path(), &directory);
}

#[test]
fn the_quarantine_is_bounded_and_never_deletes_a_directory() {
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    let quarantine = home.path().join("chunks/quarantine");
    let rounds = QUARANTINE_COUNT_MAX + 20;
    for round in 0..rounds {
        let bytes = round.to_le_bytes();
        let id = chunk_id(&bytes);
        fs::write(testing::chunk_path(home.path(), &id), b"rotten").unwrap();
        assert!(matches!(directory.get(id), Err(GetError::Quarantined { .. })));
    }
    assert_eq!(bad_copy_count(&directory), rounds);
    assert_eq!(testing::file_names(&quarantine).len() as u64, QUARANTINE_COUNT_MAX);
    let id = put_chunk(&directory, 1);
    let path = testing::chunk_path(home.path(), &id);
    fs::remove_file(&path).unwrap();
    fs::create_dir(&path).unwrap();
    fs::write(path.join("somebody's"), b"file").unwrap();
    assert!(matches!(directory.get(id), Err(GetError::Quarantined { fault: ChunkFault::NotAFile, .. })));
    assert_eq!(testing::file_names(&quarantine).len() as u64, QUARANTINE_COUNT_MAX + 1);
    drop(directory);
    // The bound holds over restarts.
    let directory = testing::open(home.path());
    fs::write(testing::chunk_path(home.path(), &chunk_id(b"one more")), b"rotten").unwrap();
    assert!(directory.get(chunk_id(b"one more")).is_err());
    assert_eq!(testing::file_names(&quarantine).len() as u64, QUARANTINE_COUNT_MAX + 1);
}

/// Eight threads put, read, check, corrupt and remove the same dozen chunks. No read returns wrong bytes, and at the end the
/// index matches the disk.
#[test]
fn concurrent_operations_never_return_wrong_bytes() {
    const SEED: u64 = 0x706c_616e_7461_6f31;
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    let (read, rotted) = (AtomicU32::new(0), AtomicU32::new(0));
    std::thread::scope(|scope| {
        for thread in 0..8_u64 {
            let (directory, home, read, rotted) = (&directory, home.path(), &read, &rotted);
            scope.spawn(move || {
                let mut random = blake3::Hasher::new().update(&(SEED + thread).to_le_bytes()).finalize_xof();
                for _ in 0..150 {
                    let mut dice = [0; 2];
                    random.fill(&mut dice);
                    let seed = dice[0] % 12;
                    let id = chunk_id(&chunk_bytes(seed));
                    match dice[1] % 16 {
                        0..=5 => assert_eq!(directory.put(id, &chunk_bytes(seed)).unwrap().id, id),
                        6..=10 => {
                            if let Ok(got) = directory.get(id) {
                                assert_eq!(got, chunk_bytes(seed));
                                read.fetch_add(1, Ordering::Relaxed);
                            }
                        }
                        11..=12 => drop(directory.verify_on_disk(id)),
                        13 => drop(directory.remove(id, |_| true).unwrap()),
                        _ => {
                            // Corrupt the file in place, as bit rot does, possibly during a read.
                            if let Ok(file) = fs::OpenOptions::new().write(true).open(testing::chunk_path(home, &id)) {
                                std::os::unix::fs::FileExt::write_all_at(&file, b"rot", 5_000).unwrap();
                                rotted.fetch_add(1, Ordering::Relaxed);
                            }
                        }
                    }
                }
            });
        }
    });
    assert!(read.load(Ordering::Relaxed) > 50 && rotted.load(Ordering::Relaxed) > 20, "seed {SEED:x}: too quiet");
    assert_consistent(home.path(), &directory);
    for seed in 0..12 {
        put_chunk(&directory, seed);
        assert_eq!(directory.get(chunk_id(&chunk_bytes(seed))).unwrap(), chunk_bytes(seed), "seed {SEED:x}");
    }
}

/// The files are empty, because a start reads only names and sizes. `chaos many-chunks` measures the speed.
#[test]
fn opening_the_directory_indexes_every_chunk_without_reading_it() {
    let home = tempfile::tempdir().unwrap();
    drop(testing::open(home.path()));
    for number in 0..5_000_u32 {
        let id = ChunkId::from_bytes(*blake3::hash(&number.to_le_bytes()).as_bytes());
        fs::File::create(testing::chunk_path(home.path(), &id)).unwrap();
    }
    assert_eq!(testing::open(home.path()).stats().stored.count, 5_000);
}

/// A file that was deleted by hand may not be read for weeks. The index must drop it sooner.
#[test]
fn chunk_file_deleted_by_hand_is_dropped_from_the_index_without_a_read() {
    let home = tempfile::tempdir().unwrap();
    let directory = testing::open(home.path());
    let ids: Vec<ChunkId> = (0..40_u8)
        .map(|byte| {
            let bytes = vec![byte; 500];
            directory.put(chunk_id(&bytes), &bytes).unwrap().id
        })
        .collect();
    fs::remove_file(testing::chunk_path(home.path(), &ids[3])).unwrap();
    fs::remove_file(testing::chunk_path(home.path(), &ids[9])).unwrap();
    let vanished: usize = (0..=u8::MAX).map(|partition| directory.forget_vanished_files(partition).unwrap()).sum();
    assert_eq!(vanished, 2);
    assert!(directory.find_in_index(&ids[3]).is_none() && directory.find_in_index(&ids[4]).is_some());
    assert_eq!(directory.stats().stored.count, 38);
    assert!(directory.file_modified_at(&ids[4]).unwrap() > ClusterTime::from_millis(1_700_000_000_000).unwrap());
    assert_eq!(directory.file_modified_at(&ids[3]), None);
}
