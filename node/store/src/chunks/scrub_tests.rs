#![allow(clippy::unwrap_used)]

use super::*;
use crate::chunks::testing;
use crate::crypto::chunk_id;
use plantao_node_base::clock::ScriptedClock;
use std::path::Path;

const DAY: Duration = Duration::from_secs(86_400);
const OPTIONS: ScrubOptions = ScrubOptions { bytes_per_second: 1 << 30, interval: DAY };

fn put_chunks(directory: &ChunkDirectory, chunks: u32) -> Vec<ChunkId> {
    let put = |number: u32| {
        let bytes = number.to_le_bytes().repeat(100);
        directory.put(chunk_id(&bytes), &bytes).unwrap().id
    };
    (0..chunks).map(put).collect()
}

/// Checks every due copy, and returns the results in the order of the checks.
fn scrub_all_due(scrub: &mut Scrubber) -> Vec<(ChunkId, Option<ChunkFault>)> {
    let mut looked_at = Vec::new();
    while let ScrubStep::Checked { id, fault } = scrub.check_next_chunk(Instant::now()) {
        looked_at.push((id, fault));
    }
    looked_at
}

fn open_directory(home: &Path, clock: &Arc<ScriptedClock>) -> Arc<ChunkDirectory> {
    Arc::new(testing::open_at(home, Arc::<ScriptedClock>::clone(clock)))
}

#[test]
fn every_copy_is_checked_once_per_interval_and_bit_rot_is_found() {
    let home = tempfile::tempdir().unwrap();
    let clock = Arc::new(ScriptedClock::new(testing::NOW));
    let directory = open_directory(home.path(), &clock);
    let ids = put_chunks(&directory, 60);
    let mut scrub = Scrubber::new(Arc::clone(&directory), OPTIONS, Instant::now());
    assert_eq!(scrub_all_due(&mut scrub), [], "what was just written is not due");

    clock.set(testing::NOW + 86_400_000);
    std::fs::write(testing::chunk_path(home.path(), &ids[7]), b"rotten").unwrap();
    let looked_at = scrub_all_due(&mut scrub);
    assert_eq!(looked_at.len(), 60);
    let bad: Vec<_> = looked_at.iter().filter(|(_, fault)| fault.is_some()).collect();
    assert_eq!(bad, [&(ids[7], Some(ChunkFault::Digest))]);
    assert_eq!(directory.stats().stored.count, 59);
    assert_eq!(directory.stats().stored.oldest_check.unwrap().millis(), testing::NOW + 86_400_000);
    assert_eq!(scrub_all_due(&mut scrub), [], "once an interval");
}

/// The saved check times are the scrub's cursor, so a restart does not repeat finished work.
#[test]
fn a_scrub_resumes_after_a_restart() {
    let home = tempfile::tempdir().unwrap();
    let clock = Arc::new(ScriptedClock::new(testing::NOW));
    let ids = {
        let directory = open_directory(home.path(), &clock);
        let ids = put_chunks(&directory, 100);
        clock.set(testing::NOW + 2 * 86_400_000);
        let mut scrub = Scrubber::new(Arc::clone(&directory), OPTIONS, Instant::now());
        for _ in 0..40 {
            assert!(matches!(scrub.check_next_chunk(Instant::now()), ScrubStep::Checked { fault: None, .. }));
        }
        scrub.save_check_times();
        ids
    };
    let directory = open_directory(home.path(), &clock);
    assert_eq!(directory.open_findings().unusable_check_files, 0);
    let rest = scrub_all_due(&mut Scrubber::new(Arc::clone(&directory), OPTIONS, Instant::now()));
    assert_eq!(rest.len(), ids.len() - 40);

    // If a check file is damaged, the scrub falls back to the chunk files' times, so those copies are due again.
    clock.set(testing::NOW + 4 * 86_400_000);
    let mut scrub = Scrubber::new(Arc::clone(&directory), OPTIONS, Instant::now());
    assert_eq!(scrub_all_due(&mut scrub).len(), 100);
    drop((scrub, directory));
    let partition = ids[0].as_bytes()[0];
    std::fs::write(home.path().join(format!("chunks/checks/{partition:02x}")), b"rotten").unwrap();
    let directory = self::open_directory(home.path(), &clock);
    assert_eq!(directory.open_findings().unusable_check_files, 1);
    let due = scrub_all_due(&mut Scrubber::new(Arc::clone(&directory), OPTIONS, Instant::now()));
    let of_partition = ids.iter().filter(|id| id.as_bytes()[0] == partition).count();
    assert_eq!(due.len(), of_partition);
}

#[test]
fn the_scrub_reads_no_faster_than_its_budget() {
    let home = tempfile::tempdir().unwrap();
    let clock = Arc::new(ScriptedClock::new(testing::NOW));
    let directory = open_directory(home.path(), &clock);
    for byte in 0..6_u8 {
        let bytes = vec![byte; 1 << 20];
        directory.put(chunk_id(&bytes), &bytes).unwrap();
    }
    clock.set(testing::NOW + 2 * 86_400_000);
    let start = Instant::now();
    let mut now = start;
    let options = ScrubOptions { bytes_per_second: 1 << 20, interval: DAY };
    let mut scrub = Scrubber::new(Arc::clone(&directory), options, start);
    let mut checked = 0;
    while checked < 6 {
        match scrub.check_next_chunk(now) {
            ScrubStep::Checked { .. } => checked += 1,
            ScrubStep::Wait(wait) => now += wait,
        }
    }
    // Two chunks pass at once: one from the burst and one as an overdraft. Each other chunk takes a second.
    let took = now - start;
    assert!(took >= Duration::from_millis(3_900) && took < Duration::from_secs(5), "{took:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_scrub_task_reports_bad_copies_and_stops_when_cancelled() {
    let home = tempfile::tempdir().unwrap();
    let clock = Arc::new(ScriptedClock::new(testing::NOW));
    let directory = open_directory(home.path(), &clock);
    let ids = put_chunks(&directory, 20);
    clock.set(testing::NOW + 2 * 86_400_000);
    std::fs::remove_file(testing::chunk_path(home.path(), &ids[3])).unwrap();
    std::fs::create_dir(testing::chunk_path(home.path(), &ids[3])).unwrap();
    let (found, mut told) = mpsc::channel(4);
    let stopping = CancellationToken::new();
    let scrub = Scrubber::new(Arc::clone(&directory), OPTIONS, Instant::now());
    let task = tokio::spawn(scrub.run(found, stopping.clone()));
    let bad = tokio::time::timeout(Duration::from_secs(30), told.recv()).await.unwrap().unwrap();
    assert_eq!(bad, (ids[3], ChunkFault::NotAFile));
    stopping.cancel();
    tokio::time::timeout(Duration::from_secs(30), task).await.unwrap().unwrap();
}
