//! Verifies a disk or a bucket against its own signed lists. This needs neither a key nor the cluster.

use super::Error;
use super::chunk_lists::{self, ChunkLengths, ChunkListing};
use super::format::catalog::Catalog;
use super::format::chunk_count::ChunkCount;
use super::format::name::chunk_path;
use super::format::source::ArchiveSource as _;
use super::format::sums::sha256;
use super::format::timeline::Timelines;
use super::location::ArchiveLocation;
use super::reread_schedule::RecheckDepth;
use super::survey::SeriesListing;
use std::collections::{BTreeMap, BTreeSet};

/// The result of verifying a copy.
#[derive(Debug)]
pub struct CopyVerification {
    /// The most recent catalog of the location.
    pub newest: Catalog,
    /// The number of files checked.
    pub files: u64,
    /// The paths of missing or damaged files.
    pub damaged: Vec<String>,
    /// The timelines that the intact files can restore.
    pub timelines: Timelines,
    /// For each series, the number of chunks that its newest head needs and that no node could supply.
    pub missing_chunks: BTreeMap<String, u64>,
}

/// Verifies the newest head of each series, and all listed chunks. `on_file` receives the files checked and the total.
///
/// # Errors
/// The location cannot be read, has no head that verifies, or holds files of several clusters.
pub async fn verify(
    location: &ArchiveLocation,
    recheck: RecheckDepth,
    on_file: &(dyn Fn(u64, u64) + Sync),
) -> Result<CopyVerification, Error> {
    verify_files(location, &|_| recheck == RecheckDepth::Content, &BTreeSet::new(), on_file).await
}

/// Checks only the name and length of files that `must_read` excludes. Files in `found_damaged` always count as damaged.
pub(super) async fn verify_files(
    location: &ArchiveLocation,
    must_read: &(dyn Fn(&str) -> bool + Sync),
    found_damaged: &BTreeSet<String>,
    on_file: &(dyn Fn(u64, u64) + Sync),
) -> Result<CopyVerification, Error> {
    let SeriesListing { mut catalogs, damaged_heads: mut damaged, entries } =
        SeriesListing::read_from(location).await?;
    let Some(newest) = catalogs.last().cloned() else {
        return Err(damaged.pop().map_or_else(|| location.no_archive_error(), |path| Error::Damaged { path }));
    };
    catalogs.sort_by_key(|catalog| catalog.head.until_ms);
    let ChunkListing { chunks, damaged_lists } = ChunkListing::read_from(location).await?;
    let mut listed = Vec::new();
    let mut missing_chunks = BTreeMap::new();
    let mut chunks_min = 0;
    for catalog in &catalogs {
        if catalog.head.original_cluster_key() != newest.head.original_cluster_key() {
            return Err(Error::Foreign { location: location.to_string() });
        }
        damaged.extend(catalog.lost_lists.iter().cloned());
        listed.extend(catalog.content_files_with_lengths());
        // A missing spare head is no damage: the spare is written after the head, and a power cut may come between.
        let mut index = catalog.index_files();
        index.pop_if(|(path, _)| !entries.contains_key(path));
        listed.extend(index.into_iter().map(|(path, bytes)| (path, sha256(&bytes), Some(bytes.len() as u64))));
        let path = catalog.head.chunk_count_path();
        if entries.contains_key(&path) {
            let count = location.read(&path).await?.as_deref().and_then(ChunkCount::decode);
            damaged.extend(count.is_none().then_some(path));
            let count = count.unwrap_or_default();
            // The newest catalog comes last, so its count wins. An older count may include chunks that a repair could not relist.
            chunks_min = count.listed;
            missing_chunks.insert(catalog.head.series_folder(), count.missing);
        } else if catalog.head.images > chunks_min && !location.is_data_directory().await? {
            // The copy was written without a count, or the count is lost too. Each image has at least one chunk of its own.
            chunks_min = catalog.head.images;
        }
    }
    let has_lost_lists = damaged_lists.is_empty() && (chunks.len() as u64) < chunks_min;
    damaged.extend(damaged_lists.into_iter().chain(has_lost_lists.then(|| chunk_lists::LISTS_FOLDER.to_owned())));

    let unlisted = Vec::from_iter(location.paths_with_checksum().await?.into_iter().filter(|path| must_read(path)));
    let total = (listed.len() + chunks.len() + unlisted.len()) as u64;
    let mut files = 0;
    let mut note = |path: String, is_good: bool| {
        damaged.extend((!is_good || found_damaged.contains(&path)).then_some(path));
        files += 1;
        on_file(files, total);
    };
    for (path, digest, listed) in listed {
        let found = entries.get(&path).map(|entry| entry.bytes);
        let is_good = !must_read(&path) && has_plausible_length(ChunkLengths { listed, found })
            || location.read_verified(&path, &digest).await?.is_some();
        note(path, is_good);
    }
    for (id, lengths) in chunks {
        let path = chunk_path(&id);
        let is_good = !must_read(&path) && has_plausible_length(lengths)
            || location.read(&path).await?.is_some_and(|bytes| blake3::hash(&bytes) == id);
        note(path, is_good);
    }
    for path in unlisted {
        let is_good = location.read_with_checksum(&path).await?.is_some();
        note(path, is_good);
    }
    let mut timelines = Timelines::from_catalogs(catalogs);
    timelines.drop_damaged_files(&damaged);
    Ok(CopyVerification { newest, files, damaged, timelines, missing_chunks })
}

fn has_plausible_length(ChunkLengths { listed, found }: ChunkLengths) -> bool {
    found.is_some_and(|found| listed.map_or(found > 0, |listed| found == listed))
}
