//! The trait through which the formats read their files.

use crate::archive::Error;
use crate::archive::format::sums::{Digest, sha256};
use bytes::Bytes;

/// A source of archive files: a directory, a bucket or a remote node.
#[tonic::async_trait]
pub trait ArchiveSource: Send + Sync {
    /// Reads a whole file. Returns `None` if the file is missing, unreadable or above the size limit of archive files.
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error>;

    /// Like [`Self::read`], and also returns `None` if the file does not match `digest`.
    async fn read_verified(&self, path: &str, digest: &Digest) -> Result<Option<Bytes>, Error> {
        Ok(self.read(path).await?.filter(|bytes| sha256(bytes) == *digest))
    }
}
