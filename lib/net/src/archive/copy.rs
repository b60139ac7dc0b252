//! Brings a disk or a bucket up to date with a node's archive.
//!
//! ```text
//! open ─► reread ─► check the timeline ─► add files and chunks ─► commit: read back, lists, head ─► finish: verify ─► prune
//! ```
//! Until the new head is written, the copy restores its previous state, and the next run reuses every file that arrived. An
//! attacker may control the node, so nothing that the node sends can replace or delete a recent file.

use super::backend::ByteProgress;
use super::chunk_lists::{self, ChunkLengths, ChunkListing};
use super::format::catalog::{Catalog, split_head_path, split_series_path};
use super::format::chunk_count::ChunkCount;
use super::format::name::{FileKind, FileName, chunk_path, parse_chunk_path};
use super::format::source::ArchiveSource;
use super::format::sums::{Digest, sha256};
use super::format::timeline::{Timeline, Timelines};
use super::location::ArchiveLocation;
use super::reread_schedule::{self, RecheckDepth, RereadSchedule};
use super::survey::SeriesListing;
use super::verify::CopyVerification;
use super::{ArchiveHead, DAY_MS, Error, KEPT_DAYS_MIN, chunk_pruning, verify};
use TransferOutcome::{Kept, Repaired, Unavailable, Written};
use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use std::collections::{BTreeMap, BTreeSet};

/// Number of concurrent transfers, so that the download does not wait for each disk sync.
const TRANSFERS_MAX: usize = 4;
/// Maximum number of chunks in one list. After an interrupted run, the chunks of the last list are read again.
const LISTED_CHUNKS_MAX: usize = 1_000;
/// Pruning keeps this many heads at any age, so an old disk keeps its backup when it is attached to a damaged cluster.
const HEADS_MIN: usize = 2;

/// Each run rereads all chunks if they total at most this size, which a USB disk reads in ten seconds.
const SMALL_DISK_BYTES: u64 = 1 << 30;

/// The action to take if the copy holds a timeline that the cluster's timeline does not continue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OtherTimelinePolicy {
    /// Refuses the backup, and writes nothing.
    Refuse,
    /// Keeps the other timelines on the copy. A restore uses them only on request.
    SetAside,
}

/// The counters of a backup run.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct BackupProgress {
    /// The number of files written.
    pub written_files: u64,
    /// The total size of the files written.
    pub written_bytes: u64,
    /// The number of written files that replaced a damaged file.
    pub repaired_files: u64,
    /// The bytes of the current archive that the copy holds, whether this run wrote them or found them.
    pub held_bytes: u64,
    /// The number of chunks that no node could supply.
    pub missing_chunks: u64,
}

/// A backup copy that is open for writing. No other program writes to it meanwhile.
pub struct ArchiveCopy {
    location: ArchiveLocation,
    survey: SeriesListing,
    /// The chunks that the copy's chunk lists name.
    chunks: BTreeMap<[u8; 32], ChunkLengths>,
    damaged_lists: Vec<String>,
    /// Files that failed their checksums in this run, and were not replaced yet.
    damaged: BTreeSet<String>,
    /// The read schedule to save on the disk if this run leaves no damage. `None` for a bucket.
    reads: Option<RereadSchedule>,
    /// [`SMALL_DISK_BYTES`], except in tests.
    pub(super) small_disk_bytes: u64,
    recheck: RecheckDepth,
    progress: BackupProgress,
    _lock: Option<std::fs::File>,
}

/// How to tell whether a file is intact.
enum Checksum {
    Sha256(Digest),
    /// A chunk is named by its digest.
    Chunk([u8; 32]),
}

impl Checksum {
    fn matches(&self, bytes: &[u8]) -> bool {
        match self {
            Self::Sha256(digest) => sha256(bytes) == *digest,
            Self::Chunk(id) => blake3::hash(bytes) == *id,
        }
    }
}

/// The outcome of copying one file.
enum TransferOutcome {
    Kept(Bytes),
    Written(Bytes),
    Repaired(Bytes),
    Unavailable,
}

impl ArchiveLocation {
    /// Returns the time of the oldest file with patients' keys in this location, even if no head lists that file.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn oldest_key_file_ms(&self) -> Result<Option<i64>, Error> {
        let paths = self.list("archive").await?.into_keys();
        let names = paths.filter_map(|path| {
            let (_, within) = split_series_path(&path)?;
            FileName::parse(within.trim_end_matches(".new"))
        });
        Ok(names.filter(|name| name.kind == FileKind::Keys).map(|name| name.time_ms).min())
    }
}

impl ArchiveCopy {
    /// Opens a copy for a backup run, without writing anything yet.
    ///
    /// # Errors
    /// The disk or bucket is in use, unsuitable or unreadable.
    pub async fn open(location: ArchiveLocation, recheck: RecheckDepth) -> Result<Self, Error> {
        let lock = location.backend.lock_for_writing().await?;
        let survey = SeriesListing::read_from(&location).await?;
        let ChunkListing { chunks, damaged_lists } = ChunkListing::read_from(&location).await?;
        Ok(Self {
            location,
            survey,
            chunks,
            damaged_lists,
            damaged: BTreeSet::new(),
            reads: None,
            small_disk_bytes: SMALL_DISK_BYTES,
            recheck,
            progress: BackupProgress::default(),
            _lock: lock,
        })
    }

    /// Verifies the files that are due, so that the run replaces damaged files, and returns how many are damaged. On a disk, all
    /// row files are due, because one flipped bit can break the whole restore, and so is a quarter of the chunks. Any damage
    /// makes all chunks due.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn reread_due_files(&mut self, now_ms: i64, on_bytes: ByteProgress<'_>) -> Result<usize, Error> {
        let is_disk = !self.location.is_bucket();
        let is_asked = self.recheck == RecheckDepth::Content;
        if !is_disk && !is_asked {
            return Ok(0);
        }
        let is_small = self.chunks.values().filter_map(|lengths| lengths.found).sum::<u64>() <= self.small_disk_bytes;
        let before = if is_asked || is_small { None } else { RereadSchedule::read_from(&self.location).await? };
        let is_due = |id: &[u8; 32]| before.is_none_or(|reads| reads.is_due(id));
        let rows = self.survey.catalogs.iter().flat_map(Catalog::content_files).map(|(path, digest)| {
            let bytes = self.survey.entries.get(&path).map_or(0, |entry| entry.bytes);
            (path, Checksum::Sha256(digest), bytes)
        });
        let chunks = |is_wanted: &dyn Fn(&[u8; 32]) -> bool| {
            let wanted = self.chunks.iter().filter(|(id, _)| is_wanted(id));
            let files = wanted.map(|(id, lengths)| (chunk_path(id), Checksum::Chunk(*id), lengths.found.unwrap_or(0)));
            Vec::from_iter(files)
        };
        let due = Vec::from_iter(rows.chain(chunks(&is_due)));
        let mut damaged = find_damaged_files(&self.location, due, on_bytes).await?;
        // `verify_copy` finds damaged heads and lists, and truncated or missing files. It fails for a copy without a head.
        let checked = self.verify_copy().await.map(|found| found.damaged);
        let has_damage = !damaged.is_empty() || !checked.as_ref().is_ok_and(Vec::is_empty);
        if has_damage {
            let rest = chunks(&|id| !is_due(id));
            damaged.append(&mut find_damaged_files(&self.location, rest, on_bytes).await?);
        }
        let found = damaged.len() + checked.iter().flatten().filter(|path| !damaged.contains(*path)).count();
        let after = before
            .filter(|_| !has_damage)
            .map_or(RereadSchedule::all_read_at(now_ms), |reads| reads.after_due_quarter_read(now_ms));
        (self.damaged, self.reads) = (damaged, is_disk.then_some(after));
        Ok(found)
    }

    /// Returns the copy's most recent catalog.
    pub fn newest_catalog(&self) -> Option<&Catalog> {
        self.survey.catalogs.last()
    }

    /// Returns the disk or bucket that holds the copy.
    pub fn location(&self) -> &ArchiveLocation {
        &self.location
    }

    /// Checks that, after `catalog` is committed, a restore from this copy would give the state of `catalog`.
    ///
    /// # Errors
    /// The copy belongs to another cluster, holds another timeline, or is ahead of the node.
    pub fn check_same_timeline(&self, catalog: &Catalog, others: OtherTimelinePolicy) -> Result<(), Error> {
        self.check_cluster(catalog)?;
        let location = self.location.to_string();
        let series = catalog.head.series_folder();
        let timelines = Timelines::from_catalogs(self.survey.catalogs.iter().cloned());
        let is_ahead =
            |ours: &Catalog| ours.head.series_folder() == series && ours.head.sequence > catalog.head.sequence;
        let differs = |ours: &Timeline| Some(ours.id) == catalog.head.timeline() && ours.contradicts(catalog);
        if self.survey.catalogs.iter().any(is_ahead) || timelines.all().iter().any(differs) {
            return Err(Error::Rewound { location });
        }
        let mut timelines = self.other_timelines(catalog);
        timelines.retain(|timeline| !timeline.is_set_aside());
        if timelines.is_empty() || others == OtherTimelinePolicy::SetAside {
            Ok(())
        } else {
            Err(Error::OtherTimeline { location, timelines })
        }
    }

    fn check_cluster(&self, catalog: &Catalog) -> Result<(), Error> {
        let cluster_key = catalog.head.original_cluster_key();
        if self.survey.catalogs.iter().any(|ours| ours.head.original_cluster_key() != cluster_key) {
            return Err(Error::Foreign { location: self.location.to_string() });
        }
        Ok(())
    }

    /// Returns the timelines on this copy that the timeline of `catalog` does not continue.
    fn other_timelines(&self, catalog: &Catalog) -> Vec<Timeline> {
        let series = catalog.head.series_folder();
        let rest = self.survey.catalogs.iter().filter(|ours| ours.head.series_folder() != series);
        let timelines = Timelines::from_catalogs(rest.chain([catalog]).cloned());
        let others = timelines.of_series(&series).map(|ours| timelines.not_continued_by(ours));
        others.into_iter().flatten().cloned().collect()
    }

    /// Copies the encrypted files of a catalog.
    ///
    /// # Errors
    /// The copy belongs to another cluster, the disk or bucket fails, or `from` lacks a file.
    pub async fn add_files(
        &mut self,
        catalog: &Catalog,
        from: &dyn ArchiveSource,
        on_progress: &(dyn Fn(BackupProgress) + Sync),
    ) -> Result<(), Error> {
        self.check_cluster(catalog)?;
        if let Some(path) = catalog.lost_lists.first() {
            return Err(Error::Damaged { path: path.clone() });
        }
        if self.reads.is_some() {
            self.location.remove_with_checksum(reread_schedule::SCHEDULE_FILE).await?;
        }
        let ours: BTreeMap<String, Digest> = self.survey.catalogs.iter().flat_map(Catalog::content_files).collect();
        (self.progress.held_bytes, self.progress.missing_chunks) = (0, 0);
        let mut wanted = Vec::new();
        for (path, digest, listed) in catalog.content_files_with_lengths() {
            let found = self.survey.entries.get(&path).map(|entry| entry.bytes);
            match (ours.get(&path), self.length_if_trusted(&path, ChunkLengths { listed, found })) {
                (Some(ours), _) if *ours != digest => return Err(Error::Damaged { path }),
                (Some(_), Some(bytes)) => self.progress.held_bytes += bytes,
                _ => wanted.push((path, digest)),
            }
        }
        let location = &self.location;
        let copy = |(path, digest): (String, Digest)| async move {
            match copy_file(location, from, &path, Checksum::Sha256(digest)).await? {
                Unavailable => Err(Error::Damaged { path }),
                done => Ok((path, done)),
            }
        };
        let mut transfers = stream::iter(wanted).map(copy).buffered(TRANSFERS_MAX);
        while let Some((path, done)) = transfers.try_next().await? {
            self.damaged.remove(&path);
            self.progress.record_transfer(&done);
            on_progress(self.progress);
        }
        Ok(())
    }

    /// Returns a file's length if the file can be trusted without a read. On a disk, that needs a listed length, because an
    /// unplugged disk or a manual copy leaves truncated files. A bucket stores each object whole or not at all.
    fn length_if_trusted(&self, path: &str, ChunkLengths { listed, found }: ChunkLengths) -> Option<u64> {
        let is_whole = |found: &u64| listed.map_or(*found > 0 && self.location.is_bucket(), |listed| listed == *found);
        found.filter(|found| is_whole(found) && !self.damaged.contains(path))
    }

    /// Copies chunks and adds them to a chunk list. A chunk that `from` lacks counts as missing, and does not stop the others.
    ///
    /// # Errors
    /// The disk, the bucket or the node fails.
    pub async fn add_chunks(
        &mut self,
        ids: &[[u8; 32]],
        from: &dyn ArchiveSource,
        on_progress: &(dyn Fn(BackupProgress) + Sync),
    ) -> Result<(), Error> {
        // The chunks of damaged lists go into a new list, which may have the same name.
        for path in std::mem::take(&mut self.damaged_lists) {
            self.location.remove(&path).await?;
        }
        // Two images may share a chunk, and two transfers of one chunk would share their temporary file.
        let (mut wanted, mut seen) = (Vec::new(), BTreeSet::new());
        for id in ids.iter().filter(|id| seen.insert(**id)) {
            match self.chunks.get(id).and_then(|lengths| self.length_if_trusted(&chunk_path(id), *lengths)) {
                Some(bytes) => self.progress.held_bytes += bytes,
                None => wanted.push(*id),
            }
        }
        let location = &self.location;
        let copy = |id: [u8; 32]| async move {
            copy_file(location, from, &chunk_path(&id), Checksum::Chunk(id)).await.map(|done| (id, done))
        };
        let mut transfers = stream::iter(wanted).map(copy).buffered(TRANSFERS_MAX);
        let mut list = String::new();
        while let Some((id, done)) = transfers.try_next().await? {
            if let Kept(chunk) | Written(chunk) | Repaired(chunk) = &done {
                self.damaged.remove(&chunk_path(&id));
                let bytes = Some(chunk.len() as u64);
                let before = self.chunks.insert(id, ChunkLengths { listed: bytes, found: bytes });
                if before.is_none_or(|before| before.listed.is_none()) {
                    list.push_str(&chunk_lists::chunk_list_entry(&id, chunk));
                }
            }
            self.progress.record_transfer(&done);
            on_progress(self.progress);
        }
        if !list.is_empty() {
            location.write(&chunk_lists::list_path(list.as_bytes()), list.into()).await?;
        }
        Ok(())
    }

    /// Copies chunks that an operator has accepted as lost, if they have reappeared. Absent chunks do not count as missing.
    ///
    /// # Errors
    /// The disk, the bucket or the node fails.
    pub async fn add_lost_chunks(&mut self, ids: &[[u8; 32]], from: &dyn ArchiveSource) -> Result<(), Error> {
        let missing_chunks = self.progress.missing_chunks;
        self.add_chunks(ids, from, &|_| ()).await?;
        self.progress.missing_chunks = missing_chunks;
        Ok(())
    }

    /// Copies chunks that may take days, or may not fit. If the copy lacks any of them, this first writes the head, and counts
    /// those chunks as missing until [`Self::commit`].
    ///
    /// # Errors
    /// The disk, the bucket or the node fails.
    pub async fn add_chunks_after_head(
        &mut self,
        catalog: &Catalog,
        ids: &[[u8; 32]],
        from: &dyn ArchiveSource,
        on_progress: &(dyn Fn(BackupProgress) + Sync),
    ) -> Result<(), Error> {
        let lacking = ids.iter().filter(|id| !self.chunks.contains_key(*id)).count() as u64;
        if lacking > 0 {
            self.progress.missing_chunks += lacking;
            let committed = self.commit(catalog, &|_, _| ()).await;
            self.progress.missing_chunks -= lacking;
            committed?;
        }
        for list in ids.chunks(LISTED_CHUNKS_MAX) {
            self.add_chunks(list, from, on_progress).await?;
        }
        Ok(())
    }

    /// Reads the new files back, and then writes lists and head. From then on a restore finds the new files.
    ///
    /// # Errors
    /// The disk or bucket fails or has lost a written file, or the node sent a different head under an existing head's name.
    pub async fn commit(&mut self, catalog: &Catalog, on_bytes: ByteProgress<'_>) -> Result<BackupProgress, Error> {
        self.location.backend.verify_written_files(on_bytes).await?;
        let series = catalog.head.series_folder();
        let head = catalog.head.path();
        if Catalog::load(&self.location, &series, &head).await.is_ok_and(|ours| !ours.has_same_head(catalog)) {
            return Err(Error::Damaged { path: format!("{series}/{head}") });
        }
        let count = ChunkCount { listed: self.chunks.len() as u64, missing: self.progress.missing_chunks };
        let count_file = (catalog.head.chunk_count_path(), count.encode());
        for (path, bytes) in std::iter::once(count_file).chain(catalog.index_files()) {
            if self.location.read(&path).await?.as_ref() == Some(&bytes) {
                self.progress.record_transfer(&Kept(bytes));
            } else {
                self.location.write(&path, bytes.clone()).await?;
                self.progress.record_transfer(&Written(bytes));
            }
        }
        self.survey.catalogs.retain(|ours| ours.head.series_folder() != series);
        self.survey.catalogs.push(catalog.clone());
        Ok(self.progress)
    }

    /// Verifies the copy as a restore would find it. The result includes damage that this run has not repaired.
    ///
    /// # Errors
    /// As [`verify::verify`].
    pub async fn verify_copy(&self) -> Result<CopyVerification, Error> {
        let is_read = !self.location.is_bucket() || self.recheck == RecheckDepth::Content;
        // `reread_due_files` and `commit` have already read the encrypted files and the chunks.
        let must_read = |path: &str| is_read && !path.ends_with(".plt") && parse_chunk_path(path).is_none();
        verify::verify_files(&self.location, &must_read, &self.damaged, &|_, _| ()).await
    }

    /// Reads the last writes back and checks the copy. For a disk, also returns the time since which every file was read.
    ///
    /// # Errors
    /// As [`Self::verify_copy`], or the disk has lost a written file.
    pub async fn finish(&self) -> Result<(CopyVerification, Option<i64>), Error> {
        self.location.backend.verify_written_files(&|_, _| ()).await?;
        let verified = self.verify_copy().await?;
        let Some(reads) = self.reads.filter(|_| verified.damaged.is_empty()) else { return Ok((verified, None)) };
        reads.save(&self.location).await?;
        self.location.backend.verify_written_files(&|_, _| ()).await?;
        Ok((verified, Some(reads.oldest_read_ms())))
    }

    /// Records since when each chunk on a disk has been absent from `named`, the cluster's chunks. Call after [`Self::commit`].
    ///
    /// # Errors
    /// The disk fails.
    pub async fn record_unreferenced_chunks(&self, referenced: &BTreeSet<[u8; 32]>, now_ms: i64) -> Result<(), Error> {
        if self.location.is_bucket() {
            return Ok(());
        }
        chunk_pruning::record_unreferenced_chunks(&self.location, &self.survey.catalogs, referenced, now_ms).await
    }

    /// Sets aside every timeline that the committed `catalog` does not continue. No file is removed.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn set_other_timelines_aside(&mut self, catalog: &Catalog) -> Result<(), Error> {
        let others = self.other_timelines(catalog);
        let is_other =
            |ours: &Catalog| others.iter().flat_map(|one| &one.catalogs).any(|other| other.head == ours.head);
        for other in self.survey.catalogs.iter_mut().filter(|ours| !ours.is_set_aside && is_other(ours)) {
            self.location.write(&other.head.set_aside_marker_path(), Bytes::from_static(b"set aside\n")).await?;
            other.is_set_aside = true;
        }
        Ok(())
    }

    /// Deletes files older than 30 days that neither `current` nor a head of the last 30 days lists. Chunks stay, and so do other
    /// timelines, which this cluster does not own. A timeline deletes nothing in its first 30 days, because it may be a
    /// rehearsal, or a restore to the wrong time.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn prune(&self, current: &Catalog, now_ms: i64) -> Result<(), Error> {
        let young_ms = now_ms - i64::from(KEPT_DAYS_MIN) * DAY_MS;
        if Timelines::from_catalogs([current.clone()]).all().iter().any(|ours| ours.began_ms() > Some(young_ms)) {
            return Ok(());
        }
        let entries = &self.survey.entries;
        let mut unused: BTreeSet<&str> =
            entries.iter().filter(|(_, entry)| entry.written_ms < young_ms).map(|(path, _)| path.as_str()).collect();
        // A run may have committed other series of the timeline too, to fill a gap.
        let is_new = |head: &ArchiveHead| !entries.contains_key(&format!("{}/{}", head.series_folder(), head.path()));
        let committed = self.survey.catalogs.iter().filter(|ours| is_new(&ours.head));
        for path in committed.chain([current]).flat_map(Catalog::paths) {
            unused.remove(path.as_str());
        }
        let others = self.other_timelines(current);
        let others = Vec::from_iter(others.iter().flat_map(|one| &one.catalogs).map(|one| one.head.series_folder()));
        let is_other = |series: &str| others.iter().any(|other| other == series);
        unused.retain(|path| split_series_path(path).is_none_or(|(series, _)| !is_other(series)));
        let heads: BTreeMap<(&str, &str), i64> =
            entries.iter().filter_map(|(path, entry)| Some((split_head_path(path)?, entry.written_ms))).collect();
        let mut heads: Vec<_> = heads.into_iter().map(|(head, written_ms)| (written_ms, head)).collect();
        heads.sort_unstable();
        // `current` is not in the survey, and counts as one of the `HEADS_MIN` heads that stay.
        let old = heads.partition_point(|(written_ms, _)| *written_ms < young_ms);
        let kept = &heads[old.min(heads.len().saturating_sub(HEADS_MIN - 1))..];
        // A series lists a file in every head until it drops the file, so the oldest kept head lists all old files of later
        // heads.
        let mut seen = BTreeSet::new();
        for (_, (series, head)) in kept.iter().filter(|(_, (series, _))| seen.insert(*series)).collect::<Vec<_>>() {
            match Catalog::load(&self.location, series, head).await {
                Ok(catalog) if catalog.lost_lists.is_empty() => catalog.paths().for_each(|path| {
                    unused.remove(path.as_str());
                }),
                Ok(_) | Err(Error::Damaged { .. }) => unused.retain(|path| !path.starts_with(series)),
                Err(error) => return Err(error),
            }
        }
        // Heads are deleted first, so that after a crash no head lists a missing file.
        let (heads, others): (Vec<_>, Vec<_>) = unused.into_iter().partition(|path| split_head_path(path).is_some());
        for path in heads.into_iter().chain(others) {
            self.location.remove(path).await?;
        }
        Ok(())
    }
}

impl BackupProgress {
    fn record_transfer(&mut self, done: &TransferOutcome) {
        match done {
            Kept(bytes) => self.held_bytes += bytes.len() as u64,
            Written(bytes) | Repaired(bytes) => {
                self.repaired_files += u64::from(matches!(done, Repaired(_)));
                self.held_bytes += bytes.len() as u64;
                self.written_bytes += bytes.len() as u64;
                self.written_files += 1;
            }
            Unavailable => self.missing_chunks += 1,
        }
    }
}

/// Reads these files, and returns the paths of those that fail their checksums.
async fn find_damaged_files(
    location: &ArchiveLocation,
    files: Vec<(String, Checksum, u64)>,
    on_bytes: ByteProgress<'_>,
) -> Result<BTreeSet<String>, Error> {
    let total = files.iter().map(|(_, _, bytes)| bytes).sum();
    let mut read_bytes = 0;
    let mut damaged = BTreeSet::new();
    let read = |(path, checksum, bytes): (String, Checksum, u64)| async move {
        let is_intact = location.read(&path).await?.is_some_and(|found| checksum.matches(&found));
        Ok::<_, Error>(((!is_intact).then_some(path), bytes))
    };
    let mut reads = stream::iter(files).map(read).buffered(TRANSFERS_MAX);
    while let Some((path, bytes)) = reads.try_next().await? {
        damaged.extend(path);
        read_bytes += bytes;
        on_bytes(read_bytes, total);
    }
    Ok(damaged)
}

async fn copy_file(
    to: &ArchiveLocation,
    from: &dyn ArchiveSource,
    path: &str,
    checksum: Checksum,
) -> Result<TransferOutcome, Error> {
    let is_good = |bytes: &Bytes| checksum.matches(bytes);
    let found = to.read(path).await?;
    let was_there = found.is_some();
    if let Some(bytes) = found.filter(is_good) {
        return Ok(Kept(bytes));
    }
    let Some(bytes) = from.read(path).await?.filter(is_good) else { return Ok(Unavailable) };
    to.write(path, bytes.clone()).await?;
    Ok(if was_there { Repaired(bytes) } else { Written(bytes) })
}
