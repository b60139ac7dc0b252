//! Checks a place against its own signed lists, without a key and without the network.

use super::Error;
use super::catalog::{Catalog, Survey};
use super::copy::{ChunkListing, Recheck};
use super::name::chunk_path;
use super::place::{Files as _, Place};
use super::sums::sha256;

/// What a check found.
#[derive(Debug)]
pub struct Verification {
    /// The most recent catalog of the place.
    pub newest: Catalog,
    /// How many files it checked.
    pub files: u64,
    /// Paths of those that are missing or differ.
    pub damaged: Vec<String>,
}

/// Checks the newest head of each series, and all listed chunks. `on_file` gets the number of checked files and of all.
///
/// # Errors
/// The place cannot be read, has no head that verifies, or mixes networks.
pub async fn verify(
    place: &Place,
    recheck: Recheck,
    on_file: &(dyn Fn(u64, u64) + Sync),
) -> Result<Verification, Error> {
    let Survey { catalogs, damaged_heads: mut damaged, entries } = Survey::of(place).await?;
    let Some(newest) = catalogs.last().cloned() else {
        return Err(damaged.pop().map_or(Error::Empty { place: place.to_string() }, |path| Error::Damaged { path }));
    };
    let ChunkListing { chunks, damaged_lists } = ChunkListing::of(place).await?;
    damaged.extend(damaged_lists);
    let mut listed = Vec::new();
    for catalog in &catalogs {
        if catalog.head.grant.network_key != newest.head.grant.network_key {
            return Err(Error::Foreign { place: place.to_string() });
        }
        damaged.extend(catalog.lost_lists.iter().cloned());
        listed.extend(catalog.content_files());
        // The head counts as soon as it is there. Its spare comes a moment later, or never after a power cut.
        let mut index = catalog.index_files();
        index.pop_if(|(path, _)| !entries.contains_key(path));
        listed.extend(index.into_iter().map(|(path, bytes)| (path, sha256(&bytes))));
    }
    let (total, mut files) = ((listed.len() + chunks.len()) as u64, 0);
    let mut note = |path: String, is_good: bool| {
        damaged.extend((!is_good).then_some(path));
        files += 1;
        on_file(files, total);
    };
    for (path, digest) in listed {
        let is_good = match recheck {
            Recheck::Names => entries.contains_key(&path),
            Recheck::Content => place.read_verified(&path, &digest).await?.is_some(),
        };
        note(path, is_good);
    }
    for (id, length) in chunks {
        let is_good = match recheck {
            Recheck::Names => length.is_some(),
            Recheck::Content => place.read(&chunk_path(&id)).await?.is_some_and(|bytes| blake3::hash(&bytes) == id),
        };
        note(chunk_path(&id), is_good);
    }
    Ok(Verification { newest, files, damaged })
}
