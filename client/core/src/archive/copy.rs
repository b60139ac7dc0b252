//! Brings a disk or a bucket up to date with a node's archive.
//!
//! ```text
//! open ─► admit ─► add_files ─► add_chunks … ─► commit: lists, then the head ─► prune
//! ```
//! Until the head is written, the copy restores what it restored before, and the next run keeps every file that arrived.
//! The node may be in an attacker's hands, so nothing that it sends replaces or removes a young file.

use super::catalog::Catalog;
use super::chunk_lists::{self, ChunkCount, ChunkListing, Lengths};
use super::history::{Histories, History};
use super::name::{FileKind, FileName, chunk_path};
use super::place::{Files, Place};
use super::sums::{Digest, sha256};
use super::survey::{Survey, split_head, split_series};
use super::{DAY_MS, Error, KEPT_DAYS_MIN};
use crate::Id;
use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use std::collections::{BTreeMap, BTreeSet};

/// Files on their way at once, so that the network does not wait for each sync.
const TRANSFERS_MAX: usize = 4;
/// Chunks of one list. An interrupted run reads those of its last list again.
const LISTED_CHUNKS_MAX: usize = 1_000;
/// Heads that stay at any age: a disk from the drawer keeps what it had when it is attached to a damaged network.
const HEADS_MIN: usize = 2;

/// Of the chunks that a disk has already, a run reads about this much: ten seconds of a USB disk.
const SCRUB_BYTES: u64 = 1 << 30;

/// How to check the files that a copy already has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recheck {
    /// They count by their names and lengths. A run on a disk still reads all rows and a sample of the chunks.
    Names,
    /// They are read, and damaged ones are copied again.
    Content,
}

/// What to do if the copy holds a history that the network's does not continue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OtherHistories {
    /// Nothing is written.
    Refuse,
    /// They stay on the copy, but a restore gives one of them only if it is asked to.
    SetAside,
}

/// What a run has done so far.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Progress {
    /// Files that it wrote.
    pub written_files: u64,
    /// Their bytes.
    pub written_bytes: u64,
    /// Those of them that replaced a damaged file.
    pub repaired_files: u64,
    /// Bytes that the copy holds of the current archive, whether written or found.
    pub held_bytes: u64,
    /// Chunks that no node could give.
    pub missing_chunks: u64,
}

/// A copy that this program alone writes to.
pub struct ArchiveCopy {
    place: Place,
    survey: Survey,
    /// Chunks that are in a list.
    chunks: BTreeMap<[u8; 32], Lengths>,
    damaged_lists: Vec<String>,
    sample: Sample,
    recheck: Recheck,
    progress: Progress,
    _lock: Option<std::fs::File>,
}

/// The chunks that a run reads although their lengths are right. Each run draws anew, so rot is found sooner or later.
#[derive(Clone, Copy)]
struct Sample {
    parts: u64,
    part: u64,
}

impl Sample {
    fn draw(chunk_bytes: u64) -> Result<Self, Error> {
        let parts = chunk_bytes.div_ceil(SCRUB_BYTES).max(1);
        let chance = Id::random().map_err(crate::Error::Randomness)?;
        Ok(Self { parts, part: Self::number(chance.as_bytes()) % parts })
    }

    fn has(self, id: &[u8; 32]) -> bool {
        Self::number(id) % self.parts == self.part
    }

    fn number(bytes: &[u8]) -> u64 {
        bytes.iter().take(6).fold(0, |number, byte| (number << 8) | u64::from(*byte))
    }
}

/// What became of one file.
enum Transfer {
    Kept(Bytes),
    Written(Bytes),
    Repaired(Bytes),
    Unavailable,
}

impl Place {
    /// As [`ArchiveCopy::keys_from_ms`], for a place that is only read.
    ///
    /// # Errors
    /// The place fails.
    pub async fn keys_from_ms(&self) -> Result<Option<i64>, Error> {
        let paths = self.list("archive").await?.into_keys();
        let names = paths.filter_map(|path| FileName::parse(split_series(&path)?.1.trim_end_matches(".new")));
        Ok(names.filter(|name| name.kind == FileKind::Keys).map(|name| name.time_ms).min())
    }
}

impl ArchiveCopy {
    /// Writes nothing yet.
    ///
    /// # Errors
    /// The place is in use, unfit or unreadable.
    pub async fn open(place: Place, recheck: Recheck) -> Result<Self, Error> {
        let lock = place.backend.claim().await?;
        let survey = Survey::of(&place).await?;
        let ChunkListing { chunks, damaged_lists } = ChunkListing::of(&place).await?;
        let sample = Sample::draw(chunks.values().filter_map(|lengths| lengths.found).sum())?;
        Ok(Self { place, survey, chunks, damaged_lists, sample, recheck, progress: Progress::default(), _lock: lock })
    }

    /// Its most recent catalog.
    pub fn newest(&self) -> Option<&Catalog> {
        self.survey.catalogs.last()
    }

    /// Whether this run reads the files that the copy has, and the copy has some of this node.
    pub fn rereads(&self, node: u64) -> bool {
        self.recheck == Recheck::Content && self.survey.catalogs.iter().any(|ours| ours.head.grant.node == node)
    }

    /// Where it lies.
    pub fn place(&self) -> &Place {
        &self.place
    }

    /// The id by which the network knows this copy, wherever it is mounted. The first call makes it.
    ///
    /// # Errors
    /// The place fails.
    pub async fn id(&self) -> Result<Id, Error> {
        match self.place.copy_id().await? {
            Some(id) => Ok(id),
            None => self.place.assign_copy_id().await,
        }
    }

    /// Checks that a restore from this copy would give the state of `catalog` once it is committed.
    ///
    /// # Errors
    /// The copy is another network's, holds another history, or is ahead of the node.
    pub fn admit(&self, catalog: &Catalog, others: OtherHistories) -> Result<(), Error> {
        self.check_network(catalog)?;
        let (place, series) = (self.place.to_string(), catalog.head.series());
        let histories = Histories::of(self.survey.catalogs.iter().cloned());
        let is_ahead = |ours: &Catalog| ours.head.series() == series && ours.head.sequence > catalog.head.sequence;
        let differs = |ours: &History| Some(ours.id) == catalog.head.history() && ours.contradicts(catalog);
        if self.survey.catalogs.iter().any(is_ahead) || histories.all().iter().any(differs) {
            return Err(Error::Rewound { place });
        }
        let mut histories = self.other_histories(catalog);
        histories.retain(|history| !history.is_set_aside());
        if histories.is_empty() || others == OtherHistories::SetAside {
            Ok(())
        } else {
            Err(Error::OtherHistory { place, histories })
        }
    }

    fn check_network(&self, catalog: &Catalog) -> Result<(), Error> {
        if self.survey.catalogs.iter().any(|ours| ours.head.first_key() != catalog.head.first_key()) {
            return Err(Error::Foreign { place: self.place.to_string() });
        }
        Ok(())
    }

    /// The histories here that the one of `catalog` does not continue.
    fn other_histories(&self, catalog: &Catalog) -> Vec<History> {
        let series = catalog.head.series();
        let rest = self.survey.catalogs.iter().filter(|ours| ours.head.series() != series);
        let histories = Histories::of(rest.chain([catalog]).cloned());
        let others = histories.of_series(&series).map(|ours| histories.others(ours));
        others.into_iter().flatten().cloned().collect()
    }

    /// Copies the encrypted files of a catalog.
    ///
    /// # Errors
    /// The copy is another network's, the place fails, or `from` lacks a file.
    pub async fn add_files(
        &mut self,
        catalog: &Catalog,
        from: &dyn Files,
        on_progress: &(dyn Fn(Progress) + Sync),
    ) -> Result<(), Error> {
        self.check_network(catalog)?;
        if let Some(path) = catalog.lost_lists.first() {
            return Err(Error::Damaged { path: path.clone() });
        }
        let ours: BTreeMap<String, Digest> = self.survey.catalogs.iter().flat_map(Catalog::content_files).collect();
        (self.progress.held_bytes, self.progress.missing_chunks) = (0, 0);
        let mut wanted = Vec::new();
        for (path, digest, listed) in catalog.content_lengths() {
            let found = self.survey.entries.get(&path).map(|entry| entry.bytes);
            match (ours.get(&path), self.trusted_bytes(Lengths { listed, found })) {
                (Some(ours), _) if *ours != digest => return Err(Error::Damaged { path }),
                // One flipped bit in these files can cost the whole restore, and they are small beside the images.
                (Some(_), Some(bytes)) if self.place.is_bucket() => self.progress.held_bytes += bytes,
                _ => wanted.push((path, digest)),
            }
        }
        let place = &self.place;
        let copy = |(path, digest): (String, Digest)| async move {
            match transfer(place, from, &path, |bytes| sha256(bytes) == digest).await? {
                Transfer::Unavailable => Err(Error::Damaged { path }),
                done => Ok(done),
            }
        };
        let mut transfers = stream::iter(wanted).map(copy).buffered(TRANSFERS_MAX);
        while let Some(done) = transfers.try_next().await? {
            self.progress.count(&done);
            on_progress(self.progress);
        }
        Ok(())
    }

    /// The length of a file that need not be read. A file of unknown length is read, because a pulled disk or a copy by
    /// hand leaves short files. A bucket stores each object whole or not at all.
    fn trusted_bytes(&self, Lengths { listed, found }: Lengths) -> Option<u64> {
        let is_whole = |found: &u64| listed.map_or(*found > 0 && self.place.is_bucket(), |listed| listed == *found);
        found.filter(|found| self.recheck == Recheck::Names && is_whole(found))
    }

    /// Copies some chunks and lists them. A chunk that `from` lacks is counted, and does not keep the others from safety.
    ///
    /// # Errors
    /// The place or the node fails.
    pub async fn add_chunks(
        &mut self,
        ids: &[[u8; 32]],
        from: &dyn Files,
        on_progress: &(dyn Fn(Progress) + Sync),
    ) -> Result<(), Error> {
        // Their chunks get into a new list, which may have the same name.
        for path in std::mem::take(&mut self.damaged_lists) {
            self.place.remove(&path).await?;
        }
        // Two images may share a chunk, and two transfers of one chunk would share their temporary file.
        let (mut wanted, mut seen) = (Vec::new(), BTreeSet::new());
        for id in ids.iter().filter(|id| seen.insert(**id)) {
            match self.chunks.get(id).and_then(|lengths| self.trusted_bytes(*lengths)) {
                Some(bytes) if self.place.is_bucket() || !self.sample.has(id) => self.progress.held_bytes += bytes,
                _ => wanted.push(*id),
            }
        }
        let place = &self.place;
        let copy = |id: [u8; 32]| async move {
            transfer(place, from, &chunk_path(&id), |bytes| blake3::hash(bytes) == id).await.map(|done| (id, done))
        };
        let (mut transfers, mut list) = (stream::iter(wanted).map(copy).buffered(TRANSFERS_MAX), String::new());
        while let Some((id, done)) = transfers.try_next().await? {
            if let Transfer::Kept(chunk) | Transfer::Written(chunk) | Transfer::Repaired(chunk) = &done {
                let bytes = Some(chunk.len() as u64);
                let before = self.chunks.insert(id, Lengths { listed: bytes, found: bytes });
                if before.is_none_or(|before| before.listed.is_none()) {
                    list.push_str(&chunk_lists::lines(&id, chunk));
                }
            }
            self.progress.count(&done);
            on_progress(self.progress);
        }
        if !list.is_empty() {
            place.write(&chunk_lists::list_path(list.as_bytes()), list.into()).await?;
        }
        Ok(())
    }

    /// Copies those chunks that have turned up again, of some that an operator has accepted as lost. The others do not count.
    ///
    /// # Errors
    /// The place or the node fails.
    pub async fn add_lost_chunks(&mut self, ids: &[[u8; 32]], from: &dyn Files) -> Result<(), Error> {
        let missing_chunks = self.progress.missing_chunks;
        self.add_chunks(ids, from, &|_| ()).await?;
        self.progress.missing_chunks = missing_chunks;
        Ok(())
    }

    /// Copies chunks that may take days, or may not fit. If the copy lacks any, it first gets its head, which counts them as
    /// missing until [`Self::commit`].
    ///
    /// # Errors
    /// The place or the node fails.
    pub async fn add_chunks_after_head(
        &mut self,
        catalog: &Catalog,
        ids: &[[u8; 32]],
        from: &dyn Files,
        on_progress: &(dyn Fn(Progress) + Sync),
    ) -> Result<(), Error> {
        let lacking = ids.iter().filter(|id| !self.chunks.contains_key(*id)).count() as u64;
        if lacking > 0 {
            self.progress.missing_chunks += lacking;
            let committed = self.commit(catalog).await;
            self.progress.missing_chunks -= lacking;
            committed?;
        }
        for list in ids.chunks(LISTED_CHUNKS_MAX) {
            self.add_chunks(list, from, on_progress).await?;
        }
        Ok(())
    }

    /// Writes lists and head. From then on a restore finds the new files.
    ///
    /// # Errors
    /// The place fails, or the node sent a second head under the name of one that is here.
    pub async fn commit(&mut self, catalog: &Catalog) -> Result<Progress, Error> {
        let (series, head) = (catalog.head.series(), catalog.head.path());
        if Catalog::load(&self.place, &series, &head).await.is_ok_and(|ours| !ours.has_same_head(catalog)) {
            return Err(Error::Damaged { path: format!("{series}/{head}") });
        }
        let count = ChunkCount { listed: self.chunks.len() as u64, missing: self.progress.missing_chunks };
        for (path, bytes) in
            [(catalog.head.chunk_count_path(), count.encode())].into_iter().chain(catalog.index_files())
        {
            if self.place.read(&path).await?.as_ref() != Some(&bytes) {
                self.place.write(&path, bytes.clone()).await?;
                self.progress.count(&Transfer::Written(bytes));
            }
        }
        self.survey.catalogs.retain(|ours| ours.head.series() != series);
        self.survey.catalogs.push(catalog.clone());
        Ok(self.progress)
    }

    /// After [`Self::commit`]: notes on a disk since when the network has not named each of its other chunks.
    ///
    /// # Errors
    /// The place fails.
    pub async fn note_unnamed(&self, named: &BTreeSet<[u8; 32]>, now_ms: i64) -> Result<(), Error> {
        if self.place.is_bucket() {
            return Ok(());
        }
        super::forgetting::note_unnamed(&self.place, &self.survey.catalogs, named, now_ms).await
    }

    /// The time of the oldest file with patients' keys that lies here now, whether a head names it or not.
    ///
    /// # Errors
    /// The place fails.
    pub async fn keys_from_ms(&self) -> Result<Option<i64>, Error> {
        self.place.keys_from_ms().await
    }

    /// Sets aside every history that the committed `catalog` does not continue. No file is removed.
    ///
    /// # Errors
    /// The place fails.
    pub async fn set_others_aside(&mut self, catalog: &Catalog) -> Result<(), Error> {
        let others = self.other_histories(catalog);
        let is_other =
            |ours: &Catalog| others.iter().flat_map(|one| &one.catalogs).any(|other| other.head == ours.head);
        for other in self.survey.catalogs.iter_mut().filter(|ours| !ours.is_set_aside && is_other(ours)) {
            self.place.write(&other.head.aside_path(), Bytes::from_static(b"set aside\n")).await?;
            other.is_set_aside = true;
        }
        Ok(())
    }

    /// Removes files older than 30 days that neither `current` nor a head of the last 30 days names.
    /// Chunks stay, and so do other histories: they are not this network's to remove.
    ///
    /// # Errors
    /// The place fails.
    pub async fn prune(&self, current: &Catalog, now_ms: i64) -> Result<(), Error> {
        let young_ms = now_ms - i64::from(KEPT_DAYS_MIN) * DAY_MS;
        let entries = &self.survey.entries;
        let mut unused: BTreeSet<&str> =
            entries.iter().filter(|(_, entry)| entry.written_ms < young_ms).map(|(path, _)| path.as_str()).collect();
        // A run may have committed other series of the history too, to fill a gap.
        let committed = self
            .survey
            .catalogs
            .iter()
            .filter(|ours| !entries.contains_key(&format!("{}/{}", ours.head.series(), ours.head.path())));
        for path in committed.chain([current]).flat_map(Catalog::paths) {
            unused.remove(path.as_str());
        }
        let others = self.other_histories(current);
        let others: Vec<String> = others.iter().flat_map(|one| &one.catalogs).map(|one| one.head.series()).collect();
        unused.retain(|path| split_series(path).is_none_or(|(series, _)| !others.iter().any(|other| other == series)));
        let heads: BTreeMap<(&str, &str), i64> =
            entries.iter().filter_map(|(path, entry)| Some((split_head(path)?, entry.written_ms))).collect();
        let mut heads: Vec<_> = heads.into_iter().map(|(head, written_ms)| (written_ms, head)).collect();
        heads.sort_unstable();
        // `current` is not in the survey, and is one of those that stay.
        let old = heads.partition_point(|(written_ms, _)| *written_ms < young_ms);
        let kept = &heads[old.min(heads.len().saturating_sub(HEADS_MIN - 1))..];
        // A series names a file without a break until it drops it, so the oldest head that stays names all old files of later ones.
        let mut seen = BTreeSet::new();
        for (_, (series, head)) in kept.iter().filter(|(_, (series, _))| seen.insert(*series)).collect::<Vec<_>>() {
            match Catalog::load(&self.place, series, head).await {
                Ok(catalog) if catalog.lost_lists.is_empty() => catalog.paths().for_each(|path| {
                    unused.remove(path.as_str());
                }),
                Ok(_) | Err(Error::Damaged { .. }) => unused.retain(|path| !path.starts_with(series)),
                Err(error) => return Err(error),
            }
        }
        // Heads go first: after a crash none names a missing file.
        let (heads, others): (Vec<&str>, Vec<&str>) = unused.into_iter().partition(|path| split_head(path).is_some());
        for path in heads.into_iter().chain(others) {
            self.place.remove(path).await?;
        }
        Ok(())
    }
}

impl Progress {
    fn count(&mut self, done: &Transfer) {
        match done {
            Transfer::Kept(bytes) => self.held_bytes += bytes.len() as u64,
            Transfer::Written(bytes) | Transfer::Repaired(bytes) => {
                self.repaired_files += u64::from(matches!(done, Transfer::Repaired(_)));
                self.held_bytes += bytes.len() as u64;
                self.written_bytes += bytes.len() as u64;
                self.written_files += 1;
            }
            Transfer::Unavailable => self.missing_chunks += 1,
        }
    }
}

async fn transfer(
    to: &Place,
    from: &dyn Files,
    path: &str,
    is_good: impl Fn(&Bytes) -> bool,
) -> Result<Transfer, Error> {
    let found = to.read(path).await?;
    let was_there = found.is_some();
    if let Some(bytes) = found.filter(&is_good) {
        return Ok(Transfer::Kept(bytes));
    }
    let Some(bytes) = from.read(path).await?.filter(&is_good) else { return Ok(Transfer::Unavailable) };
    to.write(path, bytes.clone()).await?;
    Ok(if was_there { Transfer::Repaired(bytes) } else { Transfer::Written(bytes) })
}
