//! Brings a disk or a bucket up to date with a node's archive.
//!
//! ```text
//! open ─► add_files ─► add_chunks … ─► commit: lists, then the head ─► prune
//! ```
//! Until the head is written, the copy restores what it restored before, and the next run keeps every file that arrived.
//! The node may be in an attacker's hands, so nothing that it sends replaces or removes a young file.

use super::catalog::{Catalog, Survey, split_head};
use super::name::{chunk_path, parse_chunk_path};
use super::place::{Files, Place};
use super::sums::{self, Digest, sha256};
use super::{DAY_MS, Error, KEPT_DAYS_MIN};
use crate::Id;
use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use std::collections::{BTreeMap, BTreeSet};

const ID_FILE: &str = "copy.id";
const CHUNK_LISTS: &str = "chunks/lists";
/// Files on their way at once, so that the network does not wait for each sync.
const TRANSFERS_MAX: usize = 4;
/// Heads that stay at any age: a disk from the drawer keeps what it had when it is attached to a damaged network.
const HEADS_MIN: usize = 2;

/// How to check the files that a copy already has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recheck {
    /// They count by their names.
    Names,
    /// They are read, and damaged ones are copied again.
    Content,
}

/// What a run has done so far.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Progress {
    /// Files that it wrote.
    pub written_files: u64,
    /// Their bytes.
    pub written_bytes: u64,
    /// Bytes that the copy holds of the current archive, whether written or found.
    pub held_bytes: u64,
    /// Chunks that no node could give.
    pub missing_chunks: u64,
}

/// A copy that this program alone writes to.
pub struct ArchiveCopy {
    place: Place,
    survey: Survey,
    /// Chunks that are in a list, with the length of their file if it is there.
    chunks: BTreeMap<[u8; 32], Option<u64>>,
    recheck: Recheck,
    progress: Progress,
    _lock: Option<std::fs::File>,
}

/// What became of one file.
enum Transfer {
    Kept(Bytes),
    Written(Bytes),
    Unavailable,
}

impl ArchiveCopy {
    /// Writes nothing yet.
    ///
    /// # Errors
    /// The place is in use, unfit or unreadable.
    pub async fn open(place: Place, recheck: Recheck) -> Result<Self, Error> {
        let lock = place.backend.claim().await?;
        let survey = Survey::of(&place).await?;
        let listing = ChunkListing::of(&place).await?;
        if recheck == Recheck::Content {
            // Their chunks get into a new list.
            for path in &listing.damaged_lists {
                place.remove(path).await?;
            }
        }
        Ok(Self { place, survey, chunks: listing.chunks, recheck, progress: Progress::default(), _lock: lock })
    }

    /// The most recent catalog that it had when it was opened.
    pub fn newest(&self) -> Option<&Catalog> {
        self.survey.catalogs.last()
    }

    /// The id by which the network knows this copy, wherever it is mounted. The first call makes it.
    ///
    /// # Errors
    /// The place fails.
    pub async fn id(&self) -> Result<Id, Error> {
        let stored = self.place.read(ID_FILE).await?;
        if let Some(id) = stored.and_then(|bytes| std::str::from_utf8(&bytes).ok()?.trim().parse().ok()) {
            return Ok(id);
        }
        let id = Id::random().map_err(crate::Error::Randomness)?;
        self.place.write(ID_FILE, format!("{id}\n").into()).await?;
        Ok(id)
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
        if self.survey.catalogs.iter().any(|ours| ours.head.grant.network_key != catalog.head.grant.network_key) {
            return Err(Error::Foreign { place: self.place.to_string() });
        }
        if let Some(path) = catalog.lost_lists.first() {
            return Err(Error::Damaged { path: path.clone() });
        }
        let ours: BTreeMap<String, Digest> = self.survey.catalogs.iter().flat_map(Catalog::content_files).collect();
        (self.progress.held_bytes, self.progress.missing_chunks) = (0, 0);
        let mut wanted = Vec::new();
        for (path, digest) in catalog.content_files() {
            match (ours.get(&path), self.survey.entries.get(&path)) {
                (Some(ours), _) if *ours != digest => return Err(Error::Damaged { path }),
                (Some(_), Some(entry)) if self.recheck == Recheck::Names => self.progress.held_bytes += entry.bytes,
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
        let mut wanted = Vec::new();
        for id in ids {
            match self.chunks.get(id) {
                Some(Some(bytes)) if self.recheck == Recheck::Names => self.progress.held_bytes += bytes,
                _ => wanted.push(*id),
            }
        }
        let place = &self.place;
        let copy = |id: [u8; 32]| async move {
            transfer(place, from, &chunk_path(&id), |bytes| blake3::hash(bytes) == id).await.map(|done| (id, done))
        };
        let (mut transfers, mut list) = (stream::iter(wanted).map(copy).buffered(TRANSFERS_MAX), String::new());
        while let Some((id, done)) = transfers.try_next().await? {
            if let Transfer::Kept(bytes) | Transfer::Written(bytes) = &done
                && self.chunks.insert(id, Some(bytes.len() as u64)).is_none()
            {
                list.push_str(&sums::line(&sha256(bytes), &chunk_path(&id)));
            }
            self.progress.count(&done);
            on_progress(self.progress);
        }
        if !list.is_empty() {
            place.write(&chunk_list_path(list.as_bytes()), list.into()).await?;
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
        for (path, bytes) in catalog.index_files() {
            if self.place.read(&path).await?.as_ref() != Some(&bytes) {
                self.place.write(&path, bytes.clone()).await?;
                self.progress.count(&Transfer::Written(bytes));
            }
        }
        Ok(self.progress)
    }

    /// Removes files older than 30 days that neither `current` nor a head of the last 30 days names. Chunks stay.
    ///
    /// # Errors
    /// The place fails.
    pub async fn prune(&self, current: &Catalog, now_ms: i64) -> Result<(), Error> {
        let young_ms = now_ms - i64::from(KEPT_DAYS_MIN) * DAY_MS;
        let entries = &self.survey.entries;
        let mut unused: BTreeSet<&str> =
            entries.iter().filter(|(_, entry)| entry.written_ms < young_ms).map(|(path, _)| path.as_str()).collect();
        for path in current.paths() {
            unused.remove(path.as_str());
        }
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
            Transfer::Written(bytes) => {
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
    if let Some(bytes) = to.read(path).await?.filter(&is_good) {
        return Ok(Transfer::Kept(bytes));
    }
    let Some(bytes) = from.read(path).await?.filter(&is_good) else { return Ok(Transfer::Unavailable) };
    to.write(path, bytes.clone()).await?;
    Ok(Transfer::Written(bytes))
}

fn chunk_list_path(list: &[u8]) -> String {
    format!("chunks/{}", sums::list_path(&sha256(list)))
}

/// The chunks that a copy should have.
#[derive(Default)]
pub(super) struct ChunkListing {
    /// With the length of the file, if it is there.
    pub(super) chunks: BTreeMap<[u8; 32], Option<u64>>,
    pub(super) damaged_lists: Vec<String>,
}

impl ChunkListing {
    pub(super) async fn of(place: &Place) -> Result<Self, Error> {
        let (entries, mut listing) = (place.list("chunks").await?, Self::default());
        for path in entries.keys().filter(|path| path.starts_with(CHUNK_LISTS) && path.ends_with(".sha256")) {
            let list = place.read(path).await?.filter(|list| chunk_list_path(list) == *path);
            let Some(lines) = list.as_deref().and_then(sums::parse) else {
                listing.damaged_lists.push(path.clone());
                continue;
            };
            let found = |path| Some((parse_chunk_path(path)?, entries.get(path).map(|entry| entry.bytes)));
            listing.chunks.extend(lines.into_iter().filter_map(|(_, path)| found(path)));
        }
        Ok(listing)
    }
}
