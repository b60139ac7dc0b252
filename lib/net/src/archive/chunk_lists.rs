//! A backup copy's lists and counts of its chunks. Only the encrypted rows say which chunks a restore needs, so these records let
//! a check detect a truncated or missing chunk without a key.
//!
//! ```text
//! chunks/lists/DIGEST.sha256     "# bytes N" and a line of sha256sum, for each chunk
//! SERIES/heads/N-TIME.images     how many chunks the copy listed with this head, and how many no node could give
//! ```
//!
//! These records can be lost together with the images, so the signed head states the number of images too.

use super::Error;
use super::format::catalog::Catalog;
use super::format::name::{chunk_path, parse_chunk_path};
use super::format::source::ArchiveSource as _;
use super::format::sums::{self, sha256};
use super::location::ArchiveLocation;
use std::collections::BTreeMap;

/// The folder of the lists.
pub(super) const LISTS_FOLDER: &str = "chunks/lists";

/// The expected and the actual length of a listed chunk.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct ChunkLengths {
    /// The length in the chunk list. Lists written by early releases have no lengths.
    pub(super) listed: Option<u64>,
    /// The length of the chunk's file, or `None` if the file is missing.
    pub(super) found: Option<u64>,
}

/// The chunks that a copy should have.
#[derive(Default)]
pub(super) struct ChunkListing {
    pub(super) chunks: BTreeMap<[u8; 32], ChunkLengths>,
    pub(super) damaged_lists: Vec<String>,
}

impl ChunkListing {
    pub(super) async fn read_from(location: &ArchiveLocation) -> Result<Self, Error> {
        Self::read_folder(location, "chunks").await
    }

    /// Reads the lists below `folder`. Chunks outside that folder count as missing.
    async fn read_folder(location: &ArchiveLocation, folder: &str) -> Result<Self, Error> {
        let entries = location.list(folder).await?;
        let mut listing = Self::default();
        for path in entries.keys().filter(|path| is_list_path(path)) {
            let list = location.read(path).await?.filter(|list| list_path(list) == *path);
            let Some(lines) = list.as_deref().and_then(sums::parse_checksum_list) else {
                listing.damaged_lists.push(path.clone());
                continue;
            };
            for line in lines {
                let Some(id) = parse_chunk_path(line.path) else { continue };
                let lengths = listing.chunks.entry(id).or_default();
                lengths.listed = lengths.listed.or(line.bytes);
                lengths.found = entries.get(line.path).map(|entry| entry.bytes);
            }
        }
        Ok(listing)
    }
}

impl ArchiveLocation {
    /// Returns the paths of this copy's chunk lists.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn chunk_lists(&self) -> Result<Vec<String>, Error> {
        Ok(self.list(LISTS_FOLDER).await?.into_keys().filter(|path| super::is_read_by_a_restore(path)).collect())
    }

    /// Returns the ids of all chunks in this copy's chunk lists.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn chunks_in_lists(&self) -> Result<Vec<[u8; 32]>, Error> {
        Ok(ChunkListing::read_from(self).await?.chunks.into_keys().collect())
    }

    /// Returns the size of the backup of `catalog`, with its images. Only lists are read, because a restore waits for this.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn listed_bytes(&self, catalog: &Catalog) -> Result<u64, Error> {
        let chunks = ChunkListing::read_folder(self, LISTS_FOLDER).await?.chunks;
        let files = catalog.content_files_with_lengths().filter_map(|(_, _, bytes)| bytes);
        let index = catalog.index_files().into_iter().map(|(_, bytes)| bytes.len() as u64);
        Ok(files.chain(index).chain(chunks.values().filter_map(|lengths| lengths.listed)).sum())
    }
}

pub(super) fn is_list_path(path: &str) -> bool {
    path.strip_prefix("chunks/").is_some_and(sums::is_checksum_list_path)
}

/// Formats a chunk's entry for a chunk list.
pub(super) fn chunk_list_entry(id: &[u8; 32], chunk: &[u8]) -> String {
    sums::checksum_line_with_length(&sha256(chunk), &chunk_path(id), Some(chunk.len() as u64))
}

/// The path of a list with this content.
pub(super) fn list_path(list: &[u8]) -> String {
    format!("chunks/{}", sums::list_path(&sha256(list)))
}
