#![allow(clippy::unwrap_used)]
use super::*;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_rules::{ActorId, ClusterId, NodeId, Role};
use plantao_node_store::crypto::{StorageCipher, StorageKey};
use std::path::Path;

fn options(directory: &Path, bytes_max: u64) -> JournalOptions {
    let cipher = storage_cipher();
    JournalOptions {
        directory: directory.to_path_buf(),
        bytes_max,
        fresh_id: JournalId::from_bytes([9; 16]),
        cipher: Box::new(move |id| JournalCipher::new(cipher, id)),
    }
}

/// One key for all tests of this process, so that a journal can be opened again.
fn storage_cipher() -> Arc<StorageCipher> {
    static SEAL: std::sync::OnceLock<Arc<StorageCipher>> = std::sync::OnceLock::new();
    Arc::clone(SEAL.get_or_init(|| {
        let key = StorageKey::generate(&SystemEntropy);
        Arc::new(StorageCipher::new(key, ClusterId::from_bytes([1; 16]), NodeId(1), &SystemEntropy))
    }))
}

fn read_event(n: u8) -> ReadEvent {
    ReadEvent {
        actor: Actor { id: ActorId::from_bytes([n; 16]), role: Role::Clinician, unit: None, via_program: None },
        at: ClusterTime::from_millis(1_000).unwrap(),
        object: Object::Many,
        patient: None,
        shown: Some(n.into()),
    }
}

async fn journal_with_notes(directory: &Path, count: u8) -> Journal {
    let journal = Journal::open(options(directory, 1 << 30)).unwrap();
    for n in 0..count {
        journal.record_read(read_event(n)).await.unwrap();
    }
    journal
}

/// Reads a note's size from the first header. A note ends in a random tag, whose last byte can look like preallocated space.
fn note_bytes(segment: &[u8]) -> usize {
    8 + u32::from_be_bytes(*segment.first_chunk().unwrap()) as usize
}

#[tokio::test]
async fn journal_entries_survive_a_restart_in_order() {
    let dir = tempfile::tempdir().unwrap();
    let journal = journal_with_notes(dir.path(), 20).await;
    assert_eq!(journal.entries_after(0, 100).unwrap().len(), 20);
    drop(journal);
    let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
    let notes = journal.entries_after(5, 10).unwrap();
    assert_eq!(notes.iter().map(|note| note.sequence).collect::<Vec<_>>(), (6..16).collect::<Vec<_>>());
    assert!(notes.iter().all(|note| note.allowed && note.version == Some(note.sequence as u32 - 1)));
    journal.record_read(read_event(1)).await.unwrap();
    assert_eq!(journal.watch_progress().borrow().written, 21);
}

#[tokio::test]
async fn corrupt_journal_id_fails_the_open_without_truncating_entries() {
    let dir = tempfile::tempdir().unwrap();
    drop(journal_with_notes(dir.path(), 3).await);
    let (id, segment) = (dir.path().join("id"), dir.path().join("0000000000000001.seg"));
    let (whole, notes) = (std::fs::read(&id).unwrap(), std::fs::read(&segment).unwrap());
    for bit in 0..whole.len() * 8 {
        let mut flipped = whole.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        std::fs::write(&id, flipped).unwrap();
        let opened = Journal::open(options(dir.path(), 1 << 30));
        assert!(matches!(opened, Err(JournalError::Damaged { sequence: 0 })), "bit {bit}");
        assert_eq!(std::fs::read(&segment).unwrap(), notes);
    }
    std::fs::write(&id, whole).unwrap();
    assert_eq!(Journal::open(options(dir.path(), 1 << 30)).unwrap().entries_after(0, 10).unwrap().len(), 3);
}

#[tokio::test]
async fn torn_tail_is_dropped_and_corrupt_entries_are_not_returned() {
    let dir = tempfile::tempdir().unwrap();
    drop(journal_with_notes(dir.path(), 10).await);
    let path = dir.path().join(format!("{:016x}.seg", 1));
    let mut good = std::fs::read(&path).unwrap();
    let room = good.split_off(10 * note_bytes(&good));
    assert!(good.len() + room.len() == 256 << 10 && room.iter().all(|byte| *byte == 0xa5), "notes, and room for more");
    for cut in (0..good.len()).step_by(7) {
        std::fs::write(&path, &good[..cut]).unwrap();
        let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
        let kept = journal.entries_after(0, 100).unwrap();
        assert!(kept.len() < 10 && kept.len() == cut * 10 / good.len(), "cut at {cut}: {} kept", kept.len());
        assert!(
            journal.truncated_tail().is_none_or(|it| !it.had_complete_note && it.after == kept.len() as u64),
            "cut at {cut}"
        );
        assert_eq!(
            journal.truncated_tail().is_none(),
            cut.is_multiple_of(good.len() / 10),
            "cut at {cut}: what was dropped is told"
        );
    }
    for at in 0..good.len() {
        let mut bad = good.clone();
        bad[at] ^= 1 << (at % 8);
        std::fs::write(&path, &bad).unwrap();
        if let Ok(journal) = Journal::open(options(dir.path(), 1 << 30)) {
            assert!(journal.entries_after(0, 100).unwrap().len() < 10, "flip at {at} went unseen");
            // A crash leaves no complete notes after a bad one. Such notes mean corruption, which `plantaod verify` reports.
            let is_last = at >= good.len() / 10 * 9;
            assert_eq!(journal.truncated_tail().map(|it| it.had_complete_note), Some(!is_last), "flip at {at}");
        }
    }
}

/// The audit trail drops a sequence number that it has seen, so a note written after a data loss must be renumbered.
#[tokio::test]
async fn entries_written_after_data_loss_are_renumbered_past_the_audit_trail() {
    let dir = tempfile::tempdir().unwrap();
    drop(journal_with_notes(dir.path(), 10).await);
    let path = dir.path().join(format!("{:016x}.seg", 1));
    let whole = std::fs::read(&path).unwrap();
    std::fs::write(&path, &whole[..4 * note_bytes(&whole)]).unwrap();

    let journal = journal_with_notes(dir.path(), 3).await;
    let versions_after = |journal: &Journal, from| -> Vec<_> {
        journal.entries_after(from, 100).unwrap().iter().map(|note| (note.sequence, note.version)).collect()
    };
    assert_eq!(versions_after(&journal, 4), [(5, Some(0)), (6, Some(1)), (7, Some(2))]);
    // Nothing is renumbered if the disk had every note that the audit trail has.
    journal.reconcile_with_audit_trail(4).unwrap();
    assert_eq!(journal.watch_progress().borrow().written, 7);
    journal.reconcile_with_audit_trail(10).unwrap();
    let moved = [(11, Some(0)), (12, Some(1)), (13, Some(2))];
    assert_eq!(versions_after(&journal, 10), moved);
    assert_eq!(journal.watch_progress().borrow().unsubmitted_count(), 3);
    journal.record_read(read_event(9)).await.unwrap();
    drop(journal);
    assert_eq!(versions_after(&Journal::open(options(dir.path(), 1 << 30)).unwrap(), 10)[..3], moved);

    // After a crash that follows the write of `behind`, the copies count and their originals do not.
    let copies = dir.path().join(format!("{:016x}.seg", 11));
    std::fs::rename(&copies, copies.with_extension(format!("after-{:016x}", 10))).unwrap();
    std::fs::write(&path, &whole).unwrap();
    let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
    assert_eq!(versions_after(&journal, 10), [&moved[..], &[(14, Some(9))]].concat());
    assert!(!path.exists());
    drop(journal);

    // After a crash that precedes the write of `behind`, the next renumbering discards the copies.
    let stale = dir.path().join(format!("{:016x}.after-{:016x}", 21, 20));
    std::fs::copy(&copies, &stale).unwrap();
    let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
    journal.reconcile_with_audit_trail(20).unwrap();
    assert!(!stale.exists() && !stale.with_extension("seg").exists());
    journal.record_read(read_event(5)).await.unwrap();
    assert_eq!(versions_after(&journal, 20), [(21, Some(5))]);
}

/// Preallocated space is not read as notes, and no restart mistakes it for damage.
#[tokio::test]
async fn preallocated_space_grows_and_is_ignored_on_reopening() {
    let dir = tempfile::tempdir().unwrap();
    for start in 1..=3_u64 {
        let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
        assert_eq!((journal.truncated_tail(), journal.watch_progress().borrow().written), (None, (start - 1) * 2_000));
        let notes: Vec<_> = (0..2_000).map(|_| journal.record_read(read_event(7))).collect();
        for noted in futures_util::future::join_all(notes).await {
            noted.unwrap();
        }
    }
    let segment = dir.path().join(format!("{:016x}.seg", 1));
    let bytes = std::fs::read(&segment).unwrap();
    assert_eq!(bytes.len(), 512 << 10, "it grew once");
    // A flipped bit in the preallocated space is reported as a damaged tail.
    let last = dir.path().join(format!("{:016x}.seg", 4_001));
    let mut flipped = std::fs::read(&last).unwrap();
    *flipped.last_mut().unwrap() ^= 1;
    std::fs::write(&last, flipped).unwrap();
    let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
    assert_eq!(journal.watch_progress().borrow().written, 6_000);
    assert!(journal.truncated_tail().is_some_and(|cut| cut.after == 6_000 && !cut.had_complete_note));
}

#[tokio::test]
async fn full_journal_refuses_reads_until_the_audit_trail_catches_up() {
    let dir = tempfile::tempdir().unwrap();
    let journal = Journal::open(options(dir.path(), 600)).unwrap();
    let mut noted = 0;
    let refused = loop {
        match journal.record_read(read_event(1)).await {
            Ok(()) => noted += 1,
            Err(refused) => break refused,
        }
        assert!(noted < 100, "the bound is not kept");
    };
    assert_eq!(refused, JournalWriteError::Full);
    assert_eq!(journal.watch_progress().borrow().unsubmitted_count(), noted);
    journal.mark_submitted_through(noted).unwrap();
    journal.record_read(read_event(2)).await.unwrap();
    assert_eq!(journal.watch_progress().borrow().unsubmitted_count(), 1);
    assert_eq!(journal.entries_after(noted, 10).unwrap().len(), 1);
}

/// `/dev/full` fails the write. `/dev/null` accepts the write and fails the sync.
#[tokio::test]
async fn failed_write_or_sync_breaks_the_journal_permanently() {
    for liar in ["/dev/full", "/dev/null"] {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::open(options(dir.path(), 1 << 30)).unwrap();
        std::os::unix::fs::symlink(liar, dir.path().join(format!("{:016x}.seg", 1))).unwrap();
        for n in 0..3 {
            assert_eq!(journal.record_read(read_event(n)).await, Err(JournalWriteError::Broken), "{liar}");
        }
        let backlog = *journal.watch_progress().borrow();
        assert!(backlog.broken && backlog.unsubmitted_count() == 0, "{liar}: {backlog:?}");
        assert!(journal.entries_after(0, 10).unwrap().is_empty(), "{liar}");
    }
}
