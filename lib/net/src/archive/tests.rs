//! Tests backup copies in real directories: interrupted at every step, damaged in every file, and fed by a malicious node.

use super::backend::ArchiveBackend;
use super::*;
use bytes::Bytes;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::SystemTime;

/// A node's archive in memory.
struct TestArchive {
    catalog: Catalog,
    files: BTreeMap<String, Bytes>,
}

#[tonic::async_trait]
impl ArchiveSource for TestArchive {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        Ok(self.files.get(path).cloned())
    }
}

fn file_name(kind: FileKind, first: u64, last: u64) -> FileName {
    FileName { kind, first, last, time_ms: last as i64 * DAY_MS, part: 0 }
}

/// Builds the archive of cluster `seed`, with a snapshot of the day `from`, and an entry and a chunk for each day up to `to`.
fn archive(seed: u8, from: u64, to: u64) -> TestArchive {
    let (cluster, signer) = (ArchiveSigner::from_seed(&[seed; 32]), ArchiveSigner::from_seed(&[!seed; 32]));
    let grant = ArchiveWritePermit {
        cluster: "rede".to_owned(),
        cluster_id: crate::id::Id::from_bytes([seed; 16]),
        cluster_key: cluster.public_key(),
        recipient: [0; 32],
        node: 1,
        node_key: signer.public_key(),
    };
    let head = ArchiveHead {
        grant: grant.sign(&cluster),
        recovery_slot: vec![1],
        former_keys: Vec::new(),
        erased: Vec::new(),
        incarnation: 1,
        lineage: Vec::new(),
        images: to - from + 1,
        sequence: to,
        until_ms: to as i64 * DAY_MS,
    };
    let (mut files, mut digests) = (BTreeMap::new(), BTreeMap::new());
    for name in
        (from + 1..=to).map(|day| file_name(FileKind::Log, day, day)).chain([file_name(FileKind::Snapshot, 0, from)])
    {
        let bytes = Bytes::from(format!("{name:?}"));
        digests.insert(name, sha256(&bytes));
        files.insert(chunk_path(blake3::hash(&bytes).as_bytes()), bytes.clone());
        files.insert(format!("{}/{}", head.series_folder(), name.path(&sha256(&bytes))), bytes);
    }
    let lengths = digests.keys().map(|name| (*name, format!("{name:?}").len() as u64)).collect();
    TestArchive { catalog: Catalog::sign_with_lengths(head, digests, lengths, &signer), files }
}

/// Runs a backup as if `days` had passed since the files in the location were written.
async fn back_up(
    location: &ArchiveLocation,
    archive: &TestArchive,
    recheck: RecheckDepth,
    days: i64,
) -> Result<BackupProgress, Error> {
    run_backup(ArchiveCopy::open(location.clone(), recheck).await?, archive, days).await
}

async fn run_backup(mut copy: ArchiveCopy, archive: &TestArchive, days: i64) -> Result<BackupProgress, Error> {
    let TestArchive { catalog, files } = archive;
    copy.reread_due_files(days, &|_, _| ()).await?;
    copy.add_files(catalog, archive, &|_| ()).await?;
    copy.add_chunks(&files.keys().filter_map(|path| parse_chunk_path(path)).collect::<Vec<_>>(), archive, &|_| ())
        .await?;
    let progress = copy.commit(catalog, &|_, _| ()).await?;
    copy.record_unreferenced_chunks(&files.keys().filter_map(|path| parse_chunk_path(path)).collect(), 0).await?;
    copy.finish().await?;
    copy.prune(catalog, crate::time::unix_ms(SystemTime::now()) + days * DAY_MS).await?;
    Ok(progress)
}

async fn disk_with(archive: &TestArchive) -> (tempfile::TempDir, ArchiveLocation) {
    let directory = tempfile::tempdir().unwrap();
    let location = ArchiveLocation::open_private(directory.path()).unwrap();
    back_up(&location, archive, RecheckDepth::Names, 0).await.unwrap();
    (directory, location)
}

async fn verify_content(location: &ArchiveLocation) -> CopyVerification {
    verify(location, RecheckDepth::Content, &|_, _| ()).await.unwrap()
}

/// Returns the path that a check reports for a damaged file. Damage to a checksum file is reported under the file it covers.
fn reported_path(path: &str) -> String {
    path.strip_prefix("sums/").map_or(path, |sum| sum.trim_end_matches(".sha256")).to_owned()
}

/// A disk that fails for good after some writes.
struct FailingDisk {
    disk: ArchiveLocation,
    writes_left: AtomicI64,
}

#[tonic::async_trait]
impl ArchiveSource for FailingDisk {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        self.disk.read(path).await
    }
}

#[tonic::async_trait]
impl ArchiveBackend for FailingDisk {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        if self.writes_left.fetch_sub(1, Ordering::Relaxed) <= 0 {
            return Err(Error::UnsuitableLocation { location: String::new(), why: UnsuitableLocation::Unplugged });
        }
        // Writes synchronously, because a write that outlived its run would race with the writes of the next run.
        tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(self.disk.write(path, bytes)))
    }

    async fn remove(&self, path: &str) -> Result<(), Error> {
        self.disk.remove(path).await
    }

    async fn list(&self, folder: &str) -> Result<BTreeMap<String, FileMetadata>, Error> {
        self.disk.list(folder).await
    }

    async fn lock_for_writing(&self) -> Result<Option<std::fs::File>, Error> {
        Ok(None)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn disk_unplugged_at_any_step_holds_the_old_or_the_new_archive() {
    let (old, new) = (archive(1, 1, 2), archive(1, 1, 4));
    for writes in 0.. {
        let (_directory, location) = disk_with(&old).await;
        let mut dying = location.clone();
        dying.backend = Arc::new(FailingDisk { disk: location.clone(), writes_left: writes.into() });
        let is_done = back_up(&dying, &new, RecheckDepth::Names, 0).await.is_ok();
        let verification = verify_content(&location).await;
        assert!(verification.damaged.is_empty(), "after {writes} writes: {:?}", verification.damaged);
        assert!(
            verification.newest.files == new.catalog.files
                || !is_done && verification.newest.files == old.catalog.files,
            "after {writes} writes"
        );
        let rest = back_up(&location, &new, RecheckDepth::Names, 0).await.unwrap();
        assert_eq!(verify_content(&location).await.newest.files, new.catalog.files);
        if is_done {
            return assert!(writes > 10 && rest.written_files == 0, "{writes}");
        }
    }
}

#[tokio::test]
async fn damage_to_any_file_is_reported_and_repaired_and_hides_no_other_file() {
    let archive = archive(1, 1, 2);
    let (_directory, location) = disk_with(&archive).await;
    for path in location.list("").await.unwrap().into_keys() {
        let mut bytes = location.read(&path).await.unwrap().unwrap().to_vec();
        let is_content = path.ends_with(".plt") || parse_chunk_path(&path).is_some();
        let near_the_end = bytes.len() - 2;
        bytes[near_the_end] ^= 1;
        location.write(&path, bytes.into()).await.unwrap();
        let verification = verify_content(&location).await;
        assert_eq!(
            (verification.damaged, &verification.newest.files),
            (vec![reported_path(&path)], &archive.catalog.files)
        );
        assert_eq!(
            back_up(&location, &archive, RecheckDepth::Names, 0).await.unwrap().repaired_files,
            u64::from(is_content)
        );
    }
    assert!(verify_content(&location).await.damaged.is_empty());
}

#[tokio::test]
async fn large_disk_is_reread_over_four_backups_or_at_once_after_damage() {
    let large = archive(1, 1, 40);
    let chunks = Vec::from_iter(large.files.keys().filter(|path| parse_chunk_path(path).is_some()));
    let in_quarter = |quarter| chunks.iter().find(|path| parse_chunk_path(path).unwrap()[31] % 4 == quarter).unwrap();
    for (quarters, expected) in [(&[0][..], [1, 0, 0, 0]), (&[3], [0, 0, 0, 1]), (&[1, 2, 3], [0, 3, 0, 0])] {
        let (_directory, location) = disk_with(&large).await;
        for path in quarters.iter().map(|quarter| in_quarter(*quarter)) {
            location.write(path, vec![0; large.files[*path].len()].into()).await.unwrap();
        }
        let mut repaired = Vec::new();
        for _ in 0..4 {
            let mut copy = ArchiveCopy::open(location.clone(), RecheckDepth::Names).await.unwrap();
            copy.small_disk_bytes = 0;
            repaired.push(run_backup(copy, &large, 0).await.unwrap().repaired_files);
        }
        assert_eq!(repaired, expected, "{quarters:?}");
    }
}

#[tokio::test]
async fn disk_that_loses_a_written_file_gets_no_new_head() {
    let (old, new) = (archive(1, 1, 2), archive(1, 1, 3));
    let (directory, location) = disk_with(&old).await;
    let mut copy = ArchiveCopy::open(location.clone(), RecheckDepth::Names).await.unwrap();
    copy.add_files(&new.catalog, &new, &|_| ()).await.unwrap();
    let (path, _) = new.catalog.content_files().find(|(path, _)| !old.files.contains_key(path)).unwrap();
    std::fs::write(directory.path().join(&path), vec![0; new.files[&path].len()]).unwrap();
    assert!(matches!(copy.commit(&new.catalog, &|_, _| ()).await, Err(Error::NotKept { .. })));
    let verification = verify_content(&location).await;
    assert_eq!((verification.damaged.len(), verification.newest.files), (0, old.catalog.files));
}

#[tokio::test]
async fn damaged_or_missing_outbox_file_is_reported() {
    let (_directory, location) = disk_with(&archive(1, 1, 2)).await;
    let paths = ["outbox/0a-1.request", "outbox/0b-1.request", "outbox/0c-1.request"];
    for path in paths {
        assert!(location.write_with_checksum(path, "work".into()).await.unwrap());
    }
    assert!(!location.write_with_checksum("outbox/../0d.request", "work".into()).await.unwrap());
    location.write(paths[0], "worm".into()).await.unwrap();
    location.remove(paths[1]).await.unwrap();
    location.remove_with_checksum(paths[2]).await.unwrap();
    assert_eq!(verify_content(&location).await.damaged, paths[..2]);
}

#[tokio::test]
async fn a_short_file_is_noticed_by_its_length_and_copied_again() {
    let with_lengths = archive(1, 1, 2);
    let signer = ArchiveSigner::from_seed(&[!1; 32]);
    let catalog = Catalog::sign(with_lengths.catalog.head.clone(), with_lengths.catalog.files.clone(), &signer);
    let of_an_older_node = TestArchive { catalog, ..archive(1, 1, 2) };
    for (archive, lengths) in [(with_lengths, [0, 1]), (of_an_older_node, [0, 0])] {
        let (_directory, location) = disk_with(&archive).await;
        for (path, length) in location.list("").await.unwrap().into_keys().zip(lengths.into_iter().cycle()) {
            location.write(&path, location.read(&path).await.unwrap().unwrap().slice(..length)).await.unwrap();
            assert_eq!(
                verify(&location, RecheckDepth::Names, &|_, _| ()).await.unwrap().damaged.is_empty(),
                reported_path(&path) == "reads.json"
            );
            back_up(&location, &archive, RecheckDepth::Names, 0).await.unwrap();
            assert_eq!(verify_content(&location).await.damaged, [""; 0], "{path}");
        }
    }
}

#[tokio::test]
async fn chunks_lost_with_their_lists_or_never_copied_are_detected() {
    let mut archive = archive(1, 1, 2);
    let (directory, location) = disk_with(&archive).await;
    std::fs::remove_dir_all(directory.path().join("chunks")).unwrap();
    assert_eq!(verify_content(&location).await.damaged, ["chunks/lists"]);
    location.remove(&archive.catalog.head.chunk_count_path()).await.unwrap();
    assert_eq!(verify_content(&location).await.damaged, ["chunks/lists"], "the signed head counts the images too");
    archive.files.insert(chunk_path(&[9; 32]), "not that chunk".into());
    back_up(&location, &archive, RecheckDepth::Names, 0).await.unwrap();
    let verification = verify_content(&location).await;
    assert_eq!(
        (verification.damaged.len(), verification.missing_chunks[&archive.catalog.head.series_folder()]),
        (0, 1)
    );
}

#[tokio::test]
async fn complete_copy_from_an_older_release_verifies_without_a_chunk_count() {
    let archive = archive(1, 1, 2);
    let (_directory, location) = disk_with(&archive).await;
    location.remove(&archive.catalog.head.chunk_count_path()).await.unwrap();
    assert_eq!(verify_content(&location).await.damaged, [""; 0]);
}

#[tokio::test]
async fn a_chunk_that_many_images_share_is_copied_once() {
    let (archive, directory) = (archive(1, 1, 1), tempfile::tempdir().unwrap());
    let mut copy =
        ArchiveCopy::open(ArchiveLocation::open_private(directory.path()).unwrap(), RecheckDepth::Names).await.unwrap();
    let shared = archive.files.keys().find_map(|path| parse_chunk_path(path)).unwrap();
    let transfers = AtomicI64::new(0);
    copy.add_chunks(&[shared; 20], &archive, &|_| _ = transfers.fetch_add(1, Ordering::Relaxed)).await.unwrap();
    assert_eq!(transfers.into_inner(), 1);
}

#[tokio::test]
async fn foreign_files_are_neither_reported_as_damage_nor_deleted() {
    let archive = archive(1, 1, 2);
    let (_directory, location) = disk_with(&archive).await;
    let mut strays = Vec::new();
    for path in location.list("").await.unwrap().into_keys() {
        let (folder, name) = path.rsplit_once('/').unwrap_or((".", &path));
        strays.extend([
            format!("{folder}/._{name}"),
            format!("{folder}/@eaDir/{name}"),
            format!("{folder}/Cópia de {name}"),
        ]);
        strays.extend([path.replace(".sha256", " (1).sha256")].into_iter().filter(|stray| *stray != path));
    }
    for path in &strays {
        location.write(path, "x".into()).await.unwrap();
    }
    back_up(&location, &archive, RecheckDepth::Content, 400).await.unwrap();
    assert_eq!(verify_content(&location).await.damaged, [""; 0]);
    for path in &strays {
        assert!(location.read(path).await.unwrap().is_some(), "{path}");
    }
}

#[tokio::test]
async fn missing_archive_error_points_to_a_backup_copy_in_a_subfolder() {
    let disk = tempfile::tempdir().unwrap();
    let location = ArchiveLocation::open_private(disk.path()).unwrap();
    assert!(matches!(location.no_archive_error(), Error::Empty { .. }));
    location.write(&format!("Cópia/{COPY_ID_FILE}"), "x".into()).await.unwrap();
    let refusal = verify(&location, RecheckDepth::Names, &|_, _| ()).await.unwrap_err();
    assert!(matches!(&refusal, Error::WrongFolder { folder, .. } if folder.ends_with("/Cópia")), "{refusal}");
}

#[tokio::test]
async fn rolled_back_node_cannot_continue_a_copy() {
    let (_directory, location) = disk_with(&archive(1, 1, 5)).await;
    let copy = ArchiveCopy::open(location, RecheckDepth::Names).await.unwrap();
    assert!(matches!(
        copy.check_same_timeline(&archive(1, 1, 4).catalog, OtherTimelinePolicy::SetAside),
        Err(Error::Rewound { .. })
    ));
    copy.check_same_timeline(&archive(1, 1, 6).catalog, OtherTimelinePolicy::Refuse).unwrap();
}

#[tokio::test]
async fn node_that_stops_listing_recent_files_cannot_make_a_copy_delete_them() {
    let timeline = archive(1, 1, 3);
    let (_directory, location) = disk_with(&timeline).await;
    let left = async || {
        let files = location.list("archive").await.unwrap();
        timeline.catalog.content_files().filter(|(path, _)| files.contains_key(path)).count()
    };
    back_up(&location, &archive(1, 4, 4), RecheckDepth::Names, 400).await.unwrap();
    assert_eq!(left().await, 3, "a disk from the drawer keeps what it had");
    for day in 5..8 {
        back_up(&location, &archive(1, day, day), RecheckDepth::Names, 29).await.unwrap();
    }
    assert_eq!(left().await, 3);
    let same_name = back_up(&location, &archive(1, 3, 3), RecheckDepth::Names, 0).await;
    assert!(matches!(same_name, Err(Error::Damaged { .. })), "{same_name:?}");
    back_up(&location, &archive(1, 8, 8), RecheckDepth::Names, 31).await.unwrap();
    assert_eq!((left().await, verify_content(&location).await.damaged), (0, Vec::new()));
}

/// Returns a disk with backups of days 1 to 4 and then of `later`. A large `days` makes pruning keep only the last two heads.
async fn disk_after(later: &[(u64, u64)], days: i64) -> (tempfile::TempDir, ArchiveLocation) {
    let (directory, location) = disk_with(&archive(1, 1, 4)).await;
    for (from, to) in later {
        back_up(&location, &archive(1, *from, *to), RecheckDepth::Names, days).await.unwrap();
    }
    (directory, location)
}

#[tokio::test]
async fn unreferenced_chunk_is_deletable_after_sixty_days_unless_a_head_may_need_it() {
    let deletable_chunks = async |later: &[(u64, u64)], days, today: i64| {
        let (_directory, location) = disk_after(later, days).await;
        ChunkPruning::plan(location, today * DAY_MS).await.unwrap().totals().deletable.chunks
    };
    assert_eq!(deletable_chunks(&[(10, 11), (68, 69), (68, 71)], 40, 99).await, 4, "unnamed since day 11");
    assert_eq!(deletable_chunks(&[(10, 11), (68, 69), (68, 70)], 40, 99).await, 0, "by the network's time, 59 days");
    assert_eq!(deletable_chunks(&[(10, 11), (68, 69), (68, 71)], 40, 70).await, 0, "by this computer's clock, 59 days");
    assert_eq!(deletable_chunks(&[(10, 11), (68, 69), (68, 71)], 0, 99).await, 0, "the first head is still there");
    assert_eq!(deletable_chunks(&[(10, 11), (68, 71)], 40, 99).await, 0, "a head restores the day 10");
    assert_eq!(deletable_chunks(&[(10, 11), (1, 12), (68, 69), (68, 71)], 40, 99).await, 0, "they were named again");
}

#[tokio::test(flavor = "multi_thread")]
async fn disk_unplugged_during_chunk_deletion_stays_valid_and_finishes_later() {
    for writes in 0.. {
        let (_directory, location) = disk_after(&[(3, 5), (3, 6), (68, 69), (68, 71)], 40).await;
        let mut dying = location.clone();
        dying.backend = Arc::new(FailingDisk { disk: location.clone(), writes_left: writes.into() });
        let is_done = ChunkPruning::plan(dying, i64::MAX).await.unwrap().execute(&|| ()).await.is_ok();
        assert_eq!(verify_content(&location).await.damaged, [""; 0], "after {writes} writes");
        let rest = ChunkPruning::plan(location.clone(), i64::MAX).await.unwrap();
        assert_eq!(rest.totals().deletable.chunks == 0, is_done);
        rest.execute(&|| ()).await.unwrap();
        assert_eq!(verify_content(&location).await.damaged, [""; 0]);
        let ChunkTotals { referenced, deletable, .. } = ChunkPruning::plan(location, i64::MAX).await.unwrap().totals();
        assert_eq!((referenced.chunks, deletable.chunks), (4, 0));
        if is_done {
            return assert!(writes > 1, "{writes}");
        }
    }
}

#[tokio::test]
async fn copy_refuses_another_cluster_and_a_second_writer() {
    let (_directory, location) = disk_with(&archive(1, 1, 2)).await;
    let before = location.list("").await.unwrap();
    assert!(matches!(back_up(&location, &archive(2, 1, 3), RecheckDepth::Names, 0).await, Err(Error::Foreign { .. })));
    let _writer = ArchiveCopy::open(location.clone(), RecheckDepth::Names).await.unwrap();
    assert!(matches!(back_up(&location, &archive(1, 1, 3), RecheckDepth::Names, 0).await, Err(Error::InUse { .. })));
    assert_eq!(location.list("").await.unwrap(), before);
}

#[test]
fn restorable_periods_cover_exactly_the_indexes_that_a_replay_reaches() {
    let snapshots = [1, 4, 7].map(|index| file_name(FileKind::Snapshot, 0, index));
    let logs = [(2, 2), (2, 3), (3, 5), (4, 4), (6, 6), (6, 8), (9, 9)]
        .map(|(first, last)| file_name(FileKind::Log, first, last));
    for chosen in 0..1_u32 << 10 {
        let files: Vec<_> = snapshots
            .iter()
            .chain(&logs)
            .zip(0..)
            .filter(|(_, bit)| chosen >> bit & 1 == 1)
            .map(|(file, _)| file)
            .collect();
        let (periods, mut is_reached) = (restorable_periods(files.iter().copied(), 0), false);
        for index in 0..=10 {
            is_reached = files.iter().any(|file| match file.kind {
                FileKind::Snapshot => file.last == index,
                _ => is_reached && (file.first..=file.last).contains(&index),
            });
            assert_eq!(
                periods.iter().any(|one| (one.first..=one.last).contains(&index)),
                is_reached,
                "{index}: {files:?}"
            );
        }
    }
}

#[test]
fn only_the_canonical_spelling_of_a_file_name_parses() {
    let (name, path) =
        (file_name(FileKind::Log, 2, 3), "log/19700104T000000.000Z-000000000002-000000000003-00000-07070707.plt");
    assert_eq!((name.path(&[7; 32]).as_str(), FileName::parse(path)), (path, Some(name)));
    assert_eq!(FileName::parse(&path.replace("-00000-", "-+0000-")), None);
    assert_eq!(ArchiveHead::time_in_path(&archive(1, 1, 3).catalog.head.path()), Some(3 * DAY_MS));
}
