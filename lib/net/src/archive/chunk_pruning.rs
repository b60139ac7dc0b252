//! Deletes from a backup disk the chunks that the cluster no longer references, such as those of pruned computer backups.
//!
//! ```text
//! a run notes that a chunk is unreferenced ─► 60 days pass, and no head needs it any more ─► an operator removes it
//! ```
//! A compromised node could report every chunk as unreferenced, so no run deletes a chunk by itself (docs/decisions/storage.md).

use super::backend::FileMetadata;
use super::chunk_lists::{self, ChunkListing};
use super::format::catalog::{Catalog, split_head_path};
use super::format::chunk_count::ChunkCount;
use super::format::name::{chunk_path, parse_chunk_path};
use super::format::source::ArchiveSource as _;
use super::format::sums::{self, from_hex, sha256};
use super::location::ArchiveLocation;
use super::survey::SeriesListing;
use super::{DAY_MS, Error, KEPT_DAYS_MIN, UnsuitableLocation};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A chunk stays for this many days after the cluster last referenced it.
pub const UNREFERENCED_DAYS_MIN: u32 = 2 * KEPT_DAYS_MIN;
const UNREFERENCED_FILE: &str = "chunks/unnamed.json";
/// A marker file that exists while chunks are deleted. Writing it syncs the folder of lists, so no deleted list comes back.
const DELETION_MARKER: &str = "chunks/lists/forgetting";
/// The number of unreferenced chunks that fit into one file. Further chunks are recorded after these are deleted.
const UNREFERENCED_MAX: usize = 90_000;

type ChunkId = [u8; 32];

/// The content of [`UNREFERENCED_FILE`], which stores it together with its SHA-256.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
struct UnreferencedChunks {
    /// The `until_ms` of the newest head when this record was written. Early releases wrote heads without updating the record.
    until_ms: i64,
    /// Since when each chunk has been unreferenced, by its id in hexadecimal.
    since_ms: BTreeMap<String, i64>,
}

impl UnreferencedChunks {
    fn digest(&self) -> String {
        HEXLOWER.encode(&sha256(serde_json::json!(self).to_string().as_bytes()))
    }

    /// Returns an empty record if the file is missing or damaged, so that every waiting period starts again.
    async fn read(location: &ArchiveLocation) -> Result<Self, Error> {
        let file = location.read(UNREFERENCED_FILE).await?;
        Ok(match file.and_then(|bytes| serde_json::from_slice::<(Self, String)>(&bytes).ok()) {
            Some((unreferenced, digest)) if unreferenced.digest() == digest => unreferenced,
            _ => Self::default(),
        })
    }
}

async fn chunk_files(location: &ArchiveLocation) -> Result<BTreeMap<ChunkId, FileMetadata>, Error> {
    let files = location.list("chunks").await?.into_iter();
    Ok(files.filter_map(|(path, entry)| Some((parse_chunk_path(&path)?, entry))).collect())
}

fn newest_ms(catalogs: &[Catalog]) -> i64 {
    catalogs.iter().map(|catalog| catalog.head.until_ms).max().unwrap_or_default()
}

/// `referenced` must hold every chunk of the cluster, as listed after the newest of `catalogs` was made and before `now_ms`.
pub(super) async fn record_unreferenced_chunks(
    location: &ArchiveLocation,
    catalogs: &[Catalog],
    referenced: &BTreeSet<ChunkId>,
    now_ms: i64,
) -> Result<(), Error> {
    let previous = UnreferencedChunks::read(location).await?;
    let until_ms = newest_ms(catalogs);
    let ids = chunk_files(location).await?.into_keys().filter(|id| !referenced.contains(id));
    let with_time = |id: String| (previous.since_ms.get(&id).copied().unwrap_or(now_ms.max(until_ms)), id);
    let mut unreferenced = Vec::from_iter(ids.map(|id| with_time(HEXLOWER.encode(&id))));
    unreferenced.sort_unstable();
    let since_ms = unreferenced.into_iter().take(UNREFERENCED_MAX).map(|(since_ms, id)| (id, since_ms)).collect();
    let unreferenced = UnreferencedChunks { until_ms, since_ms };
    if unreferenced == previous || (unreferenced.since_ms.is_empty() && previous.since_ms.is_empty()) {
        return Ok(());
    }
    let file = format!("{}\n", serde_json::json!((&unreferenced, unreferenced.digest())));
    location.write(UNREFERENCED_FILE, file.into()).await
}

/// A number of chunks, and their size.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct ChunkCountAndBytes {
    /// The number of chunks.
    pub chunks: u64,
    /// The total size of the chunks' files.
    pub bytes: u64,
}

/// The chunks of a disk, grouped by whether they can be deleted.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct ChunkTotals {
    /// Chunks that the cluster referenced at the last backup run.
    pub referenced: ChunkCountAndBytes,
    /// Unreferenced chunks that must stay, because the waiting period has not ended or a restore from this disk may need them.
    pub waiting: ChunkCountAndBytes,
    /// Chunks that can be deleted.
    pub deletable: ChunkCountAndBytes,
}

/// A plan to delete unreferenced chunks from a disk. No other program writes to the disk while the plan exists.
pub struct ChunkPruning {
    location: ArchiveLocation,
    /// The files that count the chunks of each head.
    counts: Vec<String>,
    deletable: BTreeSet<ChunkId>,
    totals: ChunkTotals,
    _lock: Option<std::fs::File>,
}

impl ChunkPruning {
    /// Finds the chunks that can be deleted. Needs no cluster, and writes nothing.
    ///
    /// # Errors
    /// The location is a bucket, is in use, has no archive or a damaged one, or its last backup noted no unused chunks.
    pub async fn plan(location: ArchiveLocation, now_ms: i64) -> Result<Self, Error> {
        let unfit = |why| Error::unsuitable(&location, why);
        if location.is_bucket() {
            return Err(unfit(UnsuitableLocation::NeverForgets));
        }
        let lock = location.backend.lock_for_writing().await?;
        let survey = SeriesListing::read_from(&location).await?;
        let unreferenced = UnreferencedChunks::read(&location).await?;
        let earliest_ms = earliest_ms(&location, &survey).await?;
        // A damaged copy is refused, because lowering its chunk counts would hide a lost list.
        if let Some(path) = super::verify(&location, super::RecheckDepth::Names, &|_, _| ()).await?.damaged.pop() {
            return Err(Error::Damaged { path });
        }
        let until_ms = newest_ms(&survey.catalogs);
        if unreferenced.until_ms != until_ms && !unreferenced.since_ms.is_empty() {
            return Err(unfit(UnsuitableLocation::NotesOutdated));
        }
        // Uses the earlier of the local time and the newest head's time, so that neither clock can make a chunk look old.
        let old_ms = now_ms.min(until_ms) - i64::from(UNREFERENCED_DAYS_MIN) * DAY_MS;
        let since: BTreeMap<ChunkId, i64> =
            unreferenced.since_ms.iter().filter_map(|(id, since_ms)| Some((from_hex(id)?, *since_ms))).collect();
        let mut deletable = BTreeSet::new();
        let mut totals = ChunkTotals::default();
        for (id, file) in chunk_files(&location).await? {
            let fate = match since.get(&id) {
                None => &mut totals.referenced,
                Some(since_ms) if *since_ms > old_ms || *since_ms >= earliest_ms => &mut totals.waiting,
                Some(_) => {
                    deletable.insert(id);
                    &mut totals.deletable
                }
            };
            *fate = ChunkCountAndBytes { chunks: fate.chunks + 1, bytes: fate.bytes + file.bytes };
        }
        let counts = survey.entries.into_keys().filter(|path| path.ends_with(".images")).collect();
        Ok(Self { location, counts, deletable, totals, _lock: lock })
    }

    /// Returns how many chunks [`Self::execute`] deletes, and how many stay.
    pub const fn totals(&self) -> ChunkTotals {
        self.totals
    }

    /// Lowers the chunk counts, then removes the chunks from their lists, and then deletes their files. So the copy verifies
    /// after a power cut at any step, and the next plan finds the remaining chunks.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn execute(self, on_chunk: &(dyn Fn() + Sync)) -> Result<(), Error> {
        let Self { location, counts, deletable, .. } = &self;
        let listing = ChunkListing::read_from(location).await?;
        let listed = listing.chunks.keys().filter(|id| !deletable.contains(*id)).count() as u64;
        for path in counts {
            let count = location.read(path).await?.as_deref().and_then(ChunkCount::decode);
            if let Some(count) = count.filter(|count| count.listed > listed) {
                location.write(path, ChunkCount { listed, ..count }.encode()).await?;
            }
        }
        for path in location.list(chunk_lists::LISTS_FOLDER).await?.into_keys() {
            let list = location.read(&path).await?.filter(|list| chunk_lists::list_path(list) == path);
            let Some(lines) = list.as_deref().and_then(sums::parse_checksum_list) else { continue };
            let is_dead = |path| parse_chunk_path(path).is_some_and(|id| deletable.contains(&id));
            if lines.iter().any(|line| is_dead(line.path)) {
                let kept = lines.iter().filter(|line| !is_dead(line.path));
                let kept: String =
                    kept.map(|line| sums::checksum_line_with_length(&line.digest, line.path, line.bytes)).collect();
                if !kept.is_empty() {
                    location.write(&chunk_lists::list_path(kept.as_bytes()), kept.into()).await?;
                }
                location.remove(&path).await?;
            }
        }
        location.write(DELETION_MARKER, bytes::Bytes::new()).await?;
        for id in deletable {
            location.remove(&chunk_path(id)).await?;
            on_chunk();
        }
        location.remove(DELETION_MARKER).await
    }
}

/// Returns the earliest time that any head on the disk can restore, including older heads and timelines that were set aside.
async fn earliest_ms(location: &ArchiveLocation, survey: &SeriesListing) -> Result<i64, Error> {
    let mut earliest_ms = i64::MAX;
    for (series, path) in BTreeSet::from_iter(survey.entries.keys().filter_map(|path| split_head_path(path))) {
        let catalog = Catalog::load(location, series, path).await?;
        let first = catalog.restorable_periods().into_iter().next().filter(|_| catalog.lost_lists.is_empty());
        earliest_ms = earliest_ms.min(first.map_or(i64::MIN, |period| period.from_ms));
    }
    Ok(earliest_ms)
}
