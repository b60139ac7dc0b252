//! Checksums for the files of a disk that no list names: the id, the label, the record of reads and the outbox.
//!
//! `sums/PATH.sha256` has one line of `sha256sum` for `PATH`. It is written after its file and deleted before it, so an
//! interrupted run leaves a file without a checksum, never a file that looks damaged. Buckets have the provider's checksums.

use super::format::source::ArchiveSource as _;
use super::format::sums::{self, sha256};
use super::location::ArchiveLocation;
use super::{COPY_ID_FILE, Error, label, reread_schedule};
use bytes::Bytes;

fn checksum_path(path: &str) -> String {
    format!("sums/{path}.sha256")
}

fn checksum_file(path: &str, bytes: &[u8]) -> Bytes {
    sums::checksum_line(&sha256(bytes), path).into()
}

/// Whether Plantão writes a file of this name. Other systems leave files of their own in every folder.
fn is_known_file_name(path: &str) -> bool {
    let stem =
        path.strip_prefix("outbox/").and_then(|name| name.strip_suffix(".request").or(name.strip_suffix(".part")));
    [COPY_ID_FILE, label::LABEL_FILE, reread_schedule::SCHEDULE_FILE].contains(&path)
        || stem.is_some_and(|stem| stem.chars().all(|c| c.is_ascii_hexdigit() || c == '-'))
}

impl ArchiveLocation {
    /// Writes a file and its checksum, unless both are up to date. Returns `false` and writes nothing for an unknown file name.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn write_with_checksum(&self, path: &str, bytes: Bytes) -> Result<bool, Error> {
        if !is_known_file_name(path) {
            return Ok(false);
        }
        let sum_path = checksum_path(path);
        let sum = checksum_file(path, &bytes);
        if self.read(path).await?.as_ref() != Some(&bytes) {
            if !self.is_bucket() {
                self.remove(&sum_path).await?;
            }
            self.write(path, bytes).await?;
        }
        if !self.is_bucket() && self.read(&sum_path).await?.as_ref() != Some(&sum) {
            self.write(&sum_path, sum).await?;
        }
        Ok(true)
    }

    /// Deletes a file and its checksum from a disk.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn remove_with_checksum(&self, path: &str) -> Result<(), Error> {
        self.remove(&checksum_path(path)).await?;
        self.remove(path).await
    }

    /// Reads a file from a disk. Returns `None` unless the file matches its checksum.
    pub(super) async fn read_with_checksum(&self, path: &str) -> Result<Option<Bytes>, Error> {
        let expected = self.read(&checksum_path(path)).await?;
        Ok(self.read(path).await?.filter(|bytes| Some(checksum_file(path, bytes)) == expected))
    }

    /// Returns the paths that have a checksum in `sums/`, even if their files are missing.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn paths_with_checksum(&self) -> Result<Vec<String>, Error> {
        let sums = if self.is_bucket() { Default::default() } else { self.list("sums").await? };
        let paths = sums.keys().filter_map(|sum| sum.strip_prefix("sums/")?.strip_suffix(".sha256"));
        Ok(paths.filter(|path| is_known_file_name(path)).map(str::to_owned).collect())
    }
}
