//! Where files of an archive lie: a directory or a bucket. Paths are relative, with `/` between their parts.

use super::bucket::Bucket;
use super::disk::Disk;
use super::sums::{Digest, sha256};
use super::{BucketWarning, Error};
use crate::files::Readers;
use bytes::Bytes;
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Entries of a directory that are looked at for a copy in one of them.
const FOLDERS_MAX: usize = 1_000;
const BUCKET_SCHEME: &str = "s3://";

/// Hears how many bytes are done, and how many there are in all.
pub type OnBytes<'a> = &'a (dyn Fn(u64, u64) + Sync);

/// Whether `name` is that of a bucket and not of a directory.
pub fn names_a_bucket(name: &str) -> bool {
    name.starts_with(BUCKET_SCHEME)
}

/// The folder of the copy to whose own files `path` belongs, as `DISK/archive` does. `path` is absolute and without links.
pub fn enclosing_copy(path: &Path) -> Option<PathBuf> {
    let parts = path.ancestors().filter(|part| part.ends_with("archive") || part.ends_with("chunks"));
    parts.filter_map(Path::parent).find(|folder| folder.join(super::COPY_ID_FILE).is_file()).map(Path::to_owned)
}

/// Something that gives files: a place, or a node over the network.
#[tonic::async_trait]
pub trait Files: Send + Sync {
    /// A whole file; `None` if it is missing, unreadable or longer than any file of an archive.
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error>;

    /// As [`Self::read`]; also `None` if it has another digest.
    async fn read_verified(&self, path: &str, digest: &Digest) -> Result<Option<Bytes>, Error> {
        Ok(self.read(path).await?.filter(|bytes| sha256(bytes) == *digest))
    }
}

/// What a listing says of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Entry {
    /// Its length.
    pub bytes: u64,
    /// When it was written, by the clock of the place. A node cannot influence it.
    pub written_ms: i64,
}

/// What disks and buckets have in common; [`Place`] documents it.
#[tonic::async_trait]
pub(super) trait Backend: Files {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error>;
    async fn remove(&self, path: &str) -> Result<(), Error>;
    async fn list(&self, folder: &str) -> Result<BTreeMap<String, Entry>, Error>;
    /// Checks that the place suits a copy, and keeps other writers out for as long as the result lives.
    async fn claim(&self) -> Result<Option<std::fs::File>, Error>;
    async fn read_back(&self, _: OnBytes<'_>) -> Result<(), Error> {
        Ok(())
    }
    async fn protect(&self, _now_ms: i64) -> Result<Vec<BucketWarning>, Error> {
        Ok(Vec::new())
    }
    fn read_warnings(&self) -> Vec<BucketWarning> {
        Vec::new()
    }
}

/// A directory or a bucket. Cheap to clone.
#[derive(Clone)]
pub struct Place {
    name: String,
    pub(super) backend: Arc<dyn Backend>,
}

impl Place {
    /// A directory that exists, or `s3://BUCKET/PREFIX` with server and keys from the `AWS_*` variables.
    /// Other users can read the files that it writes: a drill runs as the node's user, and the files are encrypted.
    ///
    /// # Errors
    /// The directory is not there, or a setting of the bucket is missing.
    pub fn open(name: &str) -> Result<Self, Error> {
        match name.strip_prefix(BUCKET_SCHEME) {
            None => Self::directory(Path::new(name), Readers::Everybody),
            Some(location) => Ok(Self { name: name.to_owned(), backend: Arc::new(Bucket::open(location)?) }),
        }
    }

    /// A directory whose files only its owner reads.
    ///
    /// # Errors
    /// It is not there.
    pub fn private(directory: &Path) -> Result<Self, Error> {
        Self::directory(directory, Readers::Owner)
    }

    fn directory(path: &Path, readers: Readers) -> Result<Self, Error> {
        let disk = Disk::open(path, readers)?;
        Ok(Self { name: disk.name(), backend: Arc::new(disk) })
    }

    /// The error for a place without an archive. On the day of a restore, nobody remembers the folder of the copy.
    pub fn has_no_archive(&self) -> Error {
        let folders = std::fs::read_dir(&self.name).into_iter().flatten().flatten().take(FOLDERS_MAX);
        let below = folders.map(|entry| entry.path()).find(|folder| folder.join(super::COPY_ID_FILE).is_file());
        match below.or_else(|| enclosing_copy(Path::new(&self.name))).filter(|_| !self.is_bucket()) {
            Some(folder) => Error::WrongFolder { place: self.to_string(), folder: folder.display().to_string() },
            None => Error::Empty { place: self.to_string() },
        }
    }

    /// Whether it is a node's data directory, which has no lists of its chunks.
    pub(super) async fn is_data_directory(&self) -> Result<bool, Error> {
        Ok(!self.is_bucket() && self.read("identity").await?.is_some())
    }

    /// The provisional requests that lie beside the archive, in a node's directory or on a backup disk.
    ///
    /// # Errors
    /// The place fails.
    pub async fn waiting_requests(&self) -> Result<usize, Error> {
        if self.is_bucket() {
            return Ok(0);
        }
        Ok(self.list("outbox").await?.keys().filter(|path| path.ends_with(".request")).count())
    }

    /// Whether it is a bucket.
    pub fn is_bucket(&self) -> bool {
        names_a_bucket(&self.name)
    }

    /// Writes a file durably. After a crash it is whole or absent.
    ///
    /// # Errors
    /// The place is full, gone or refuses.
    pub async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        self.backend.write(path, bytes).await
    }

    /// Removes a file if it is there.
    ///
    /// # Errors
    /// The place is gone or refuses.
    pub async fn remove(&self, path: &str) -> Result<(), Error> {
        self.backend.remove(path).await
    }

    /// All files below a folder, by their paths in the place.
    ///
    /// # Errors
    /// The place is gone or refuses.
    pub async fn list(&self, folder: &str) -> Result<BTreeMap<String, Entry>, Error> {
        self.backend.list(folder).await
    }

    /// Renews the locks of a bucket's images, and says how a stolen key or the provider could still destroy the copy.
    /// A disk has nothing to renew.
    ///
    /// # Errors
    /// The provider has moved files of the copy to cold storage.
    pub async fn protect(&self, now_ms: i64) -> Result<Vec<BucketWarning>, Error> {
        self.backend.protect(now_ms).await
    }

    /// What the reads so far have shown about a bucket.
    pub fn read_warnings(&self) -> Vec<BucketWarning> {
        self.backend.read_warnings()
    }
}

#[tonic::async_trait]
impl Files for Place {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        self.backend.read(path).await
    }

    async fn read_verified(&self, path: &str, digest: &Digest) -> Result<Option<Bytes>, Error> {
        self.backend.read_verified(path, digest).await
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}
