//! The operations that disks and buckets share.

use crate::archive::format::source::ArchiveSource;
use crate::archive::{BucketWarning, Error};
use bytes::Bytes;
use std::collections::BTreeMap;

/// A progress callback, which receives the bytes done and the total bytes.
pub type ByteProgress<'a> = &'a (dyn Fn(u64, u64) + Sync);

/// A file's metadata in a listing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FileMetadata {
    /// The file's length.
    pub bytes: u64,
    /// When the file was written, by the clock of the file system or the bucket. A node cannot influence this time.
    pub written_ms: i64,
}

/// A disk or a bucket. [`ArchiveLocation`](super::ArchiveLocation) documents the operations.
#[tonic::async_trait]
pub(super) trait ArchiveBackend: ArchiveSource {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error>;
    async fn remove(&self, path: &str) -> Result<(), Error>;
    async fn list(&self, folder: &str) -> Result<BTreeMap<String, FileMetadata>, Error>;
    /// Checks that the location is suitable for a copy, and locks out other writers until the result is dropped.
    async fn lock_for_writing(&self) -> Result<Option<std::fs::File>, Error>;
    async fn verify_written_files(&self, _: ByteProgress<'_>) -> Result<(), Error> {
        Ok(())
    }
    async fn renew_object_locks(&self, _now_ms: i64) -> Result<Vec<BucketWarning>, Error> {
        Ok(Vec::new())
    }
    fn read_warnings(&self) -> Vec<BucketWarning> {
        Vec::new()
    }
}
