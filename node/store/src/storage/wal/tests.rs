//! Tests the log's reads and writes on real files, and holds the shared test entries. `crash` tests crashes, `damage` tests
//! corrupt and missing files, and `model` tests random sequences of calls.
#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod crash;
mod damage;
mod model;

use std::fs;
use std::path::Path;
use std::time::Instant;

use super::record::EntryRun;
use super::testing::{cipher, create, identity};
use super::*;

/// Returns the entry at `index` in `term`. Its payload is derived from both, so a reader can check it.
fn entry(term: u64, index: u64) -> LogEntry {
    let id = EntryId { term, node: 1, index };
    let mut payload = format!("{index} of {term}").into_bytes();
    payload.resize(payload.len() + usize::try_from(index % 7).unwrap(), b'.');
    LogEntry { id, payload: payload.into() }
}

async fn append(wal: &Wal, entries: Vec<LogEntry>) -> Result<(), WalError> {
    let (sender, synced) = tokio::sync::oneshot::channel();
    wal.append(entries, |outcome| sender.send(outcome).unwrap()).await?;
    synced.await.unwrap()
}

fn open(directory: &Path) -> Result<Wal, OpenWalError> {
    open_with(directory, WalOptions::default())
}

fn open_with(directory: &Path, options: WalOptions) -> Result<Wal, OpenWalError> {
    Wal::open(&DataDir::new(directory), identity(), cipher(), options)
}

fn test_vote(term: u64) -> StoredVote {
    StoredVote { term, node: 1, committed: false }
}

/// Options with small files, so that a few hundred entries fill several. The watermark is written only when it must be.
fn small_options() -> WalOptions {
    WalOptions {
        chunk_bytes: 4096,
        cache_bytes: 1024,
        unsynced_bytes_max: 64 * 1024,
        watermark_interval: Duration::from_secs(3600),
    }
}

/// Simulates a crash of the server by copying the files without closing the log.
fn copy_as_after_crash(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for item in fs::read_dir(from).unwrap() {
        let item = item.unwrap();
        if item.file_type().unwrap().is_dir() {
            copy_as_after_crash(&item.path(), &to.join(item.file_name()));
        } else {
            fs::copy(item.path(), to.join(item.file_name())).unwrap();
        }
    }
}

/// Returns a directory in memory, if the machine has such a file system, for tests that open a damaged log ten thousand times.
/// Each repair syncs several times, and these tests do not check syncs.
fn fast_directory() -> tempfile::TempDir {
    tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap()
}

fn chunk_files(directory: &Path) -> Vec<PathBuf> {
    let mut files: Vec<_> = fs::read_dir(DataDir::new(directory).log_dir())
        .unwrap()
        .map(|item| item.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "wal"))
        .collect();
    files.sort();
    files
}

/// All entries that an engine holds.
fn entries_of(engine: &LogEngine) -> Vec<LogEntry> {
    let records = engine.read(0, u64::MAX, usize::MAX).unwrap();
    records.iter().flat_map(|record| record.decrypt(&*cipher()).unwrap()).collect()
}

/// Appends `count` entries in records of ten.
async fn append_in_tens(wal: &Wal, count: u64) {
    for from in (0..count).step_by(10) {
        append(wal, (from..from + 10).map(|index| entry(1, index)).collect()).await.unwrap();
    }
}

/// Writes every kind of record: votes, appends, a truncation, a purge and a commit.
async fn write_history(wal: &Wal, count: u64) -> (WalState, Vec<LogEntry>) {
    wal.save_vote(test_vote(1)).await.unwrap();
    // A purge frees only whole records, so the entries that are purged below get their own record.
    append(wal, (0..4).map(|index| entry(1, index)).collect()).await.unwrap();
    append(wal, (4..20).map(|index| entry(1, index)).collect()).await.unwrap();
    wal.truncate_after(Some(entry(1, 14).id)).await.unwrap();
    wal.save_vote(test_vote(2)).await.unwrap();
    for index in 15..count {
        append(wal, vec![entry(2, index)]).await.unwrap();
    }
    wal.save_committed(Some(entry(2, count - 10).id));
    wal.purge(entry(1, 3).id).await.unwrap();
    append(wal, vec![entry(2, count)]).await.unwrap();
    (wal.state(), wal.read(0..u64::MAX, None).await.unwrap())
}

/// Entries reach the watermark within its interval without any other call.
#[tokio::test]
async fn watermark_reaches_the_last_synced_entry_without_another_write() {
    let directory = tempfile::tempdir().unwrap();
    let wal = create(directory.path());
    append(&wal, vec![entry(1, 0), entry(1, 1)]).await.unwrap();
    let synced = Instant::now();
    let path = DataDir::new(directory.path()).watermark_file();
    while Watermark::open(&path).unwrap().position().last != Some(entry(1, 1).id) {
        assert!(synced.elapsed() < Duration::from_secs(30));
        tokio::task::yield_now().await;
    }
    println!("the watermark followed after {:?}", synced.elapsed());
}

/// The caller's thread writes a lone entry, and the log's thread writes the others. The engine refuses an entry that
/// does not follow the last one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entries_stay_in_order_whichever_thread_writes_them() {
    let directory = fast_directory();
    let wal = Wal::create(&DataDir::new(directory.path()), identity(), cipher(), small_options()).unwrap();
    let voter = wal.clone();
    let voting = tokio::spawn(async move {
        for term in 1..200 {
            voter.save_vote(test_vote(term)).await.unwrap();
        }
    });
    for index in (0..2_000).step_by(4) {
        append(&wal, vec![entry(1, index)]).await.unwrap();
        wal.append(vec![entry(1, index + 1)], |outcome| outcome.unwrap()).await.unwrap();
        append(&wal, vec![entry(1, index + 2), entry(1, index + 3)]).await.unwrap();
    }
    voting.await.unwrap();
    wal.close().await.unwrap();
    drop(wal);
    let wal = open_with(directory.path(), small_options()).unwrap();
    let entries = wal.read(0..u64::MAX, None).await.unwrap();
    assert_eq!(entries, (0..2_000).map(|index| entry(1, index)).collect::<Vec<_>>());
    assert_eq!(wal.state().vote, Some(test_vote(199)));
}

/// The log's threads wait for each other at shutdown, so a callback that drops the last handle must not wait for them.
#[tokio::test]
async fn dropping_the_last_log_handle_in_a_callback_does_not_deadlock() {
    let directory = tempfile::tempdir().unwrap();
    let wal = create(directory.path());
    let (last, (alone, is_alone)) = (wal.clone(), std::sync::mpsc::channel());
    let (sender, called) = tokio::sync::oneshot::channel();
    let synced = move |outcome| {
        is_alone.recv().unwrap();
        drop(last);
        sender.send(outcome).unwrap();
    };
    wal.append(vec![entry(1, 0)], synced).await.unwrap();
    drop(wal);
    alone.send(()).unwrap();
    tokio::time::timeout(Duration::from_secs(30), called).await.unwrap().unwrap().unwrap();
    let dropped = Instant::now();
    while let Err(error) = open(directory.path()) {
        assert!(matches!(error, OpenWalError::InUse { .. }) && dropped.elapsed() < Duration::from_secs(30), "{error}");
        tokio::task::yield_now().await;
    }
}

/// After the last append of a day, no later write could carry the commit index to disk.
#[tokio::test]
async fn commit_index_is_written_without_another_append() {
    let directory = tempfile::tempdir().unwrap();
    let wal = create(directory.path());
    append(&wal, vec![entry(1, 0), entry(1, 1)]).await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(30);
    let written = || wal.inner.shared.engine.read().unwrap().as_ref().unwrap().state().committed;
    // The second commit arrives after the write that the append has triggered.
    for committed in [entry(1, 0).id, entry(1, 1).id] {
        wal.save_committed(Some(committed));
        while written() != Some(committed) {
            assert!(Instant::now() < deadline);
            tokio::task::yield_now().await;
        }
    }
}

/// A newer leader's entry may be committed while the truncation before it is still queued. The old entry at that index must not
/// be applied after a crash.
#[test]
fn commit_index_is_saved_only_for_an_entry_in_the_log() {
    let directory = tempfile::tempdir().unwrap();
    let mut engine = LogEngine::open(directory.path(), &small_options()).unwrap();
    let add = |engine: &mut LogEngine, entry| engine.append(EntryRun::encrypt([&entry], &*cipher())).unwrap();
    add(&mut engine, entry(1, 0));
    add(&mut engine, entry(3, 1));
    let committed = entry(2, 1).id;
    assert!(!engine.save_commit_index(Some(committed)).unwrap());
    assert_eq!(engine.state().committed, None);
    engine.truncate_after(Some(entry(1, 0).id)).unwrap();
    add(&mut engine, entry(2, 1));
    assert!(engine.save_commit_index(Some(committed)).unwrap());
    assert_eq!(engine.state().committed, Some(committed));
}

/// Old entries come from disk and recent ones from memory. A reader sees no difference, and never a stale entry.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reads_from_disk_and_memory_give_one_consistent_log() {
    let directory = tempfile::tempdir().unwrap();
    let wal = Wal::create(&DataDir::new(directory.path()), identity(), cipher(), small_options()).unwrap();
    let reader = {
        let wal = wal.clone();
        tokio::spawn(async move {
            let mut longest = 0;
            while longest < 1000 {
                let entries = wal.read(0..1000, None).await.unwrap();
                for (index, found) in (0..).zip(&entries) {
                    assert_eq!(*found, entry(1, index));
                }
                assert!(entries.len() >= longest, "entries vanished");
                longest = entries.len();
            }
        })
    };
    for start in (0..1000).step_by(10) {
        append(&wal, (start..start + 10).map(|index| entry(1, index)).collect()).await.unwrap();
    }
    tokio::time::timeout(Duration::from_secs(30), reader).await.unwrap().unwrap();

    let bounded = wal.read(100..900, Some(100)).await.unwrap();
    assert!(!bounded.is_empty() && bounded.iter().map(|entry| entry.payload.len()).sum::<usize>() <= 100);
    assert_eq!(wal.read(100..900, Some(1)).await.unwrap(), vec![entry(1, 100)]);
    assert_eq!(wal.read(995..2000, None).await.unwrap().len(), 5);

    // Entries that were truncated and replaced are never read in their old form, not even from disk.
    wal.truncate_after(Some(entry(1, 499).id)).await.unwrap();
    wal.append((500..600).map(|index| entry(2, index)).collect(), drop).await.unwrap();
    let entries = wal.read(490..700, None).await.unwrap();
    assert_eq!(entries.len(), 110);
    assert!(entries.iter().all(|found| *found == entry(if found.id.index < 500 { 1 } else { 2 }, found.id.index)));
}

#[tokio::test]
async fn invalid_appends_and_votes_are_refused_and_change_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let wal = create(directory.path());
    append(&wal, vec![entry(2, 0), entry(2, 1)]).await.unwrap();
    wal.save_vote(test_vote(2)).await.unwrap();
    for entries in [vec![entry(2, 3)], vec![entry(2, 1)], vec![entry(2, 2), entry(2, 4)], vec![entry(1, 2)]] {
        assert!(matches!(append(&wal, entries).await, Err(WalError::OutOfOrder { .. })));
    }
    let large = LogEntry { payload: vec![0; PAYLOAD_BYTES_MAX + 1].into(), ..entry(2, 2) };
    assert!(matches!(append(&wal, vec![large]).await, Err(WalError::TooLarge { index: 2, .. })));
    assert!(matches!(wal.save_vote(test_vote(1)).await, Err(WalError::VoteGoesBack)));
    append(&wal, vec![LogEntry { payload: vec![0; PAYLOAD_BYTES_MAX].into(), ..entry(2, 2) }]).await.unwrap();
    assert_eq!(wal.state().last.unwrap().index, 2);
    assert_eq!(wal.state().vote, Some(test_vote(2)));
}

/// Appends entries of 256 bytes one at a time, as 64 clients would. The rate is not asserted, because it depends on the load.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_append_throughput_is_printed() {
    for clients in [1_u64, 64, 256] {
        let directory = tempfile::tempdir().unwrap();
        let wal = create(directory.path());
        let next = Arc::new(tokio::sync::Mutex::new(0));
        let started = Instant::now();
        let work = (0..clients).map(|_| {
            let (wal, next) = (wal.clone(), next.clone());
            tokio::spawn(async move {
                let mut count = 0_u64;
                while started.elapsed() < Duration::from_millis(700) {
                    let (sender, synced) = tokio::sync::oneshot::channel();
                    let mut next = next.lock().await;
                    let id = EntryId { term: 1, node: 1, index: *next };
                    let entries = vec![LogEntry { id, payload: vec![7; 256].into() }];
                    wal.append(entries, |outcome| sender.send(outcome).unwrap()).await.unwrap();
                    *next += 1;
                    drop(next);
                    synced.await.unwrap().unwrap();
                    count += 1;
                }
                count
            })
        });
        let mut count = 0;
        for work in work.collect::<Vec<_>>() {
            count += work.await.unwrap();
        }
        println!("{clients} clients: {:.0} appends/s", count as f64 / started.elapsed().as_secs_f64());
        assert_eq!(wal.state().last.unwrap().index + 1, count);
    }
}

#[tokio::test]
async fn purge_after_starting_a_new_file_deletes_all_earlier_entries() {
    let root = tempfile::tempdir().unwrap();
    let wal = create(root.path());
    append_in_tens(&wal, 20).await;
    let old = chunk_files(root.path());
    wal.start_new_file().await.unwrap();
    for index in 20..22 {
        append(&wal, vec![entry(1, index)]).await.unwrap();
    }
    wal.close().await.unwrap();

    let wal = open(root.path()).unwrap();
    assert_eq!(wal.read(0..u64::MAX, None).await.unwrap().len(), 22, "the padding is no entry, and cuts none off");
    wal.purge(entry(1, 20).id).await.unwrap();
    wal.close().await.unwrap();
    assert!(old.iter().all(|file| !file.exists()));
    assert_eq!(open(root.path()).unwrap().read(21..22, None).await.unwrap(), [entry(1, 21)]);
}
