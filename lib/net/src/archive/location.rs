//! A *location* is a directory or a bucket that stores archive files. Paths are relative, with `/` between their parts.

use super::backend::{ArchiveBackend, FileMetadata};
use super::bucket::Bucket;
use super::disk::DiskBackend;
use super::format::source::ArchiveSource;
use super::format::sums::Digest;
use super::{BucketWarning, Error};
use crate::system::files::FileReadPermission;
use bytes::Bytes;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The search for a copy in a subfolder looks at no more than this many directory entries.
const FOLDERS_MAX: usize = 1_000;
const BUCKET_SCHEME: &str = "s3://";

/// Whether `name` is that of a bucket and not of a directory.
pub fn is_bucket_url(name: &str) -> bool {
    name.starts_with(BUCKET_SCHEME)
}

/// Returns the copy's folder if `path` is inside a copy, as `DISK/archive` is. `path` must be absolute and without symlinks.
pub fn enclosing_copy_folder(path: &Path) -> Option<PathBuf> {
    let parts = path.ancestors().filter(|part| part.ends_with("archive") || part.ends_with("chunks"));
    parts.filter_map(Path::parent).find(|folder| folder.join(super::COPY_ID_FILE).is_file()).map(Path::to_owned)
}

/// A directory or a bucket. Cheap to clone.
#[derive(Clone, derive_more::Display)]
#[display("{name}")]
pub struct ArchiveLocation {
    name: String,
    pub(super) backend: Arc<dyn ArchiveBackend>,
}

impl ArchiveLocation {
    /// Opens an existing directory, or `s3://BUCKET/PREFIX` with the server and keys from the `AWS_*` variables. Written files
    /// are readable by other users, because a drill runs as the node's user and the files are encrypted.
    ///
    /// # Errors
    /// The directory is not there, or a setting of the bucket is missing.
    pub fn open(name: &str) -> Result<Self, Error> {
        match name.strip_prefix(BUCKET_SCHEME) {
            None => Self::directory(Path::new(name), FileReadPermission::Everybody),
            Some(location) => Ok(Self { name: name.to_owned(), backend: Arc::new(Bucket::open(location)?) }),
        }
    }

    /// Opens a directory, in which written files are readable only by their owner.
    ///
    /// # Errors
    /// The directory does not exist.
    pub fn open_private(directory: &Path) -> Result<Self, Error> {
        Self::directory(directory, FileReadPermission::Owner)
    }

    fn directory(path: &Path, readers: FileReadPermission) -> Result<Self, Error> {
        let disk = DiskBackend::open(path, readers)?;
        Ok(Self { name: disk.name(), backend: Arc::new(disk) })
    }

    /// Returns the error for a location without an archive. It points to a copy in a nearby folder, because people forget the
    /// path.
    pub fn no_archive_error(&self) -> Error {
        let folders = std::fs::read_dir(&self.name).into_iter().flatten().flatten().take(FOLDERS_MAX);
        let below = folders.map(|entry| entry.path()).find(|folder| folder.join(super::COPY_ID_FILE).is_file());
        match below.or_else(|| enclosing_copy_folder(Path::new(&self.name))).filter(|_| !self.is_bucket()) {
            Some(folder) => Error::WrongFolder { location: self.to_string(), folder: folder.display().to_string() },
            None => Error::Empty { location: self.to_string() },
        }
    }

    /// Whether the location is a node's data directory, which has no chunk lists.
    pub(super) async fn is_data_directory(&self) -> Result<bool, Error> {
        Ok(!self.is_bucket() && self.read("identity").await?.is_some())
    }

    /// Counts the provisional requests in the outbox beside the archive, in a node's directory or on a backup disk.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn count_outbox_requests(&self) -> Result<usize, Error> {
        if self.is_bucket() {
            return Ok(0);
        }
        Ok(self.list("outbox").await?.keys().filter(|path| path.ends_with(".request")).count())
    }

    /// Whether the location is a bucket.
    pub fn is_bucket(&self) -> bool {
        is_bucket_url(&self.name)
    }

    /// Writes a file durably. After a crash it is whole or absent.
    ///
    /// # Errors
    /// The disk or bucket is full or unreachable, or refuses the write.
    pub async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        self.backend.write(path, bytes).await
    }

    /// Removes a file if it is there.
    ///
    /// # Errors
    /// The disk or bucket is unreachable, or refuses the deletion.
    pub async fn remove(&self, path: &str) -> Result<(), Error> {
        self.backend.remove(path).await
    }

    /// All files below a folder, by their paths in the location.
    ///
    /// # Errors
    /// The disk or bucket is unreachable, or refuses the listing.
    pub async fn list(&self, folder: &str) -> Result<BTreeMap<String, FileMetadata>, Error> {
        self.backend.list(folder).await
    }

    /// Extends the object locks of a bucket's images, and returns warnings about how a stolen access key or the provider could
    /// still destroy the copy. Does nothing on a disk.
    ///
    /// # Errors
    /// The provider has moved files of the copy to cold storage.
    pub async fn renew_object_locks(&self, now_ms: i64) -> Result<Vec<BucketWarning>, Error> {
        self.backend.renew_object_locks(now_ms).await
    }

    /// Returns the warnings that reads of a bucket have raised so far.
    pub fn read_warnings(&self) -> Vec<BucketWarning> {
        self.backend.read_warnings()
    }
}

#[tonic::async_trait]
impl ArchiveSource for ArchiveLocation {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        self.backend.read(path).await
    }

    async fn read_verified(&self, path: &str, digest: &Digest) -> Result<Option<Bytes>, Error> {
        self.backend.read_verified(path, digest).await
    }
}
