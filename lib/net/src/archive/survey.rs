//! Finds the series on a disk or in a bucket. Only names that match the archive's patterns count, because operating systems leave
//! their own files in every folder that they display.

use super::Error;
use super::backend::FileMetadata;
use super::format::catalog::{Catalog, SPARE_FOLDER, split_head_path, split_series_path};
use super::format::head::ArchiveHead;
use super::format::name::{FileName, parse_chunk_path};
use super::format::sums;
use super::location::ArchiveLocation;
use std::collections::{BTreeMap, BTreeSet};

/// The series that were found in a location.
#[derive(Debug, Default)]
pub struct SeriesListing {
    /// The newest readable catalog of each series; the most recent one is the last.
    pub catalogs: Vec<Catalog>,
    /// Heads that are newer than the catalog of their series and do not verify.
    pub damaged_heads: Vec<String>,
    /// Every file of a series, by its path in the location.
    pub entries: BTreeMap<String, FileMetadata>,
}

impl SeriesListing {
    /// Lists a location and reads its heads.
    ///
    /// # Errors
    /// The location cannot be read.
    pub async fn read_from(location: &ArchiveLocation) -> Result<Self, Error> {
        let mut entries = location.list("archive").await?;
        entries.retain(|path, _| split_series_path(path).is_some_and(|(_, path)| belongs_to_series(path)));
        let mut survey = Self::default();
        let heads: BTreeSet<(&str, &str)> = entries.keys().filter_map(|path| split_head_path(path)).collect();
        for (series, path) in heads.into_iter().rev() {
            if survey.catalogs.last().is_some_and(|catalog| catalog.head.series_folder() == series) {
                continue;
            }
            match Catalog::load(location, series, path).await {
                Ok(mut catalog) => {
                    catalog.is_set_aside = entries.contains_key(&catalog.head.set_aside_marker_path());
                    survey.catalogs.push(catalog);
                }
                Err(Error::Damaged { path }) => survey.damaged_heads.push(path),
                Err(error) => return Err(error),
            }
        }
        survey.catalogs.sort_by_key(|catalog| (catalog.head.incarnation, catalog.head.until_ms));
        Ok(Self { entries, ..survey })
    }
}

/// Whether a restore may read this path of a copy. No accepted path leads outside the copy.
pub fn is_read_by_a_restore(path: &str) -> bool {
    parse_chunk_path(path).is_some()
        || super::chunk_lists::is_list_path(path)
        || split_series_path(path).is_some_and(|(_, within)| belongs_to_series(within))
}

/// Temporary files of interrupted writes count too, so that pruning deletes them.
fn belongs_to_series(path: &str) -> bool {
    let path = path.strip_suffix(".new").unwrap_or(path);
    let index = path.strip_prefix(SPARE_FOLDER).unwrap_or(path);
    FileName::parse(path).is_some()
        || sums::is_checksum_list_path(index)
        || matches!(ArchiveHead::head_file_extension(index), Some("sha256" | "sig" | "images" | "aside"))
        || matches!(path, "grant.txt" | "grant.sig" | "network.pub" | "node.pub")
}
