//! Stores an archive in a directory. The disk may be unplugged or lose acknowledged writes, so reads bypass the page cache.

use super::backend::{ArchiveBackend, ByteProgress, FileMetadata};
use super::format::source::ArchiveSource;
use super::{Error, FILE_BYTES_MAX, UnsuitableLocation};
use crate::system::files::{self, FileReadPermission};
use crate::system::page_cache;
use crate::system::volume::Mount;
use crate::time::unix_ms;
use bytes::Bytes;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The digest and the length of each file, by its path.
type WrittenFiles = BTreeMap<String, (blake3::Hash, u64)>;

#[derive(Clone)]
pub(super) struct DiskBackend {
    root: PathBuf,
    /// The disk's device number. Unplugging leaves an empty mount point on another device, which must not get the other files.
    device: u64,
    readers: FileReadPermission,
    /// The files that a backup has written and not read back yet. `None` until the disk is claimed for writing.
    written: Arc<Mutex<Option<WrittenFiles>>>,
}

impl DiskBackend {
    pub(super) fn open(path: &Path, readers: FileReadPermission) -> Result<Self, Error> {
        let open = || {
            let root = path.canonicalize()?;
            fs::read_dir(&root)?;
            Ok(Self { device: root.metadata()?.dev(), root, readers, written: Arc::default() })
        };
        open().map_err(|source| Error::Io { path: path.display().to_string(), source })
    }

    pub(super) fn name(&self) -> String {
        self.root.display().to_string()
    }

    fn lock_written(&self) -> MutexGuard<'_, Option<WrittenFiles>> {
        self.written.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs blocking `work` on a path, and checks before and after that the disk is still plugged in.
    async fn run_on_path<T: Send + 'static>(
        &self,
        path: &str,
        work: impl FnOnce(&Self, &Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, Error> {
        let disk = self.clone();
        let path = self.root.join(path);
        let done = crate::system::work::blocking(move || {
            disk.check_plugged_in()?;
            let done = work(&disk, &path);
            disk.check_plugged_in()?;
            done.map_err(|source| Error::Io { path: path.display().to_string(), source })
        });
        done.await.unwrap_or_else(|error| Err(Error::Io { path: self.name(), source: io::Error::other(error) }))
    }

    fn check_plugged_in(&self) -> Result<(), Error> {
        match self.root.metadata() {
            Ok(found) if found.dev() == self.device => Ok(()),
            _ => Err(Error::unsuitable(self.name(), UnsuitableLocation::Unplugged)),
        }
    }

    /// Makes the folders between the root and `path`, durably.
    fn create_parents(&self, path: &Path) -> io::Result<()> {
        let Some(folder) = path.parent().filter(|folder| *folder != self.root && !folder.is_dir()) else {
            return Ok(());
        };
        self.create_parents(folder)?;
        // Each user who may read files may enter folders.
        match DirBuilder::new().mode(self.readers.mode() | ((self.readers.mode() & 0o444) >> 2)).create(folder) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            _ => File::open(folder.parent().unwrap_or(&self.root))?.sync_all(),
        }
    }

    fn list_recursively(&self, folder: &Path) -> io::Result<BTreeMap<String, FileMetadata>> {
        let mut files = BTreeMap::new();
        let mut folders = vec![folder.to_owned()];
        while let Some(folder) = folders.pop() {
            for entry in none_if_unreadable(fs::read_dir(folder))?.into_iter().flatten() {
                let Some(entry) = none_if_unreadable(entry)? else { break };
                let (path, Some(metadata)) = (entry.path(), none_if_unreadable(entry.metadata())?) else { continue };
                if metadata.is_dir() {
                    // Skips folders such as .Trashes, @eaDir and $RECYCLE.BIN, which only their own system may be able to read.
                    let is_foreign = entry.file_name().to_string_lossy().starts_with(['.', '@', '$']);
                    folders.extend((!is_foreign).then_some(path));
                } else if let Some(path) = path.strip_prefix(&self.root).ok().and_then(Path::to_str) {
                    let written_ms = unix_ms(metadata.modified()?);
                    files.insert(path.to_owned(), FileMetadata { bytes: metadata.len(), written_ms });
                }
            }
        }
        Ok(files)
    }
}

fn is_fat(folder: &Path) -> bool {
    Mount::containing(folder).is_some_and(|mount| matches!(mount.kind.as_str(), "vfat" | "msdos" | "fuse.fusefat"))
}

fn none_if_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// Treats an unreadable file as missing: a bad sector or a damaged folder loses some files, but the others may be good.
fn none_if_unreadable<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result.as_ref().err().and_then(Errno::from_io_error) {
        Some(Errno::IO | Errno::BADMSG | Errno::UCLEAN) => Ok(None),
        _ => none_if_missing(result),
    }
}

#[tonic::async_trait]
impl ArchiveSource for DiskBackend {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        self.run_on_path(path, |_, path| {
            // Opening a pipe would wait for ever.
            if path.metadata().is_ok_and(|found| !found.is_file()) {
                return Ok(None);
            }
            let file = File::open(path).inspect(page_cache::drop_page_cache);
            match file.and_then(|file| files::read_open_limited(&file, FILE_BYTES_MAX)) {
                Err(error) if error.kind() == ErrorKind::InvalidData => Ok(None),
                other => none_if_unreadable(other.map(Bytes::from)),
            }
        })
        .await
    }
}

#[tonic::async_trait]
impl ArchiveBackend for DiskBackend {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        if let Some(written) = &mut *self.lock_written() {
            written.insert(path.to_owned(), (blake3::hash(&bytes), bytes.len() as u64));
        }
        self.run_on_path(path, move |disk, path| {
            disk.create_parents(path)?;
            files::write_atomically(path, &bytes, disk.readers)
        })
        .await
    }

    async fn remove(&self, path: &str) -> Result<(), Error> {
        if let Some(written) = &mut *self.lock_written() {
            written.remove(path);
        }
        self.run_on_path(path, |_, path| none_if_missing(fs::remove_file(path)).map(drop)).await
    }

    async fn list(&self, folder: &str) -> Result<BTreeMap<String, FileMetadata>, Error> {
        self.run_on_path(folder, Self::list_recursively).await
    }

    async fn lock_for_writing(&self) -> Result<Option<File>, Error> {
        if self.read("identity").await?.is_some() {
            return Err(Error::unsuitable(self.name(), UnsuitableLocation::DataDirectory));
        }
        // A new copy on FAT32 is refused. An existing copy continues for as long as it fits.
        if self.run_on_path("archive", |disk, archive| Ok(is_fat(&disk.root) && !archive.exists())).await? {
            return Err(Error::unsuitable(self.name(), UnsuitableLocation::Fat));
        }
        let root = self.run_on_path("", |_, root| File::open(root)).await?;
        *self.lock_written() = Some(WrittenFiles::new());
        match root.try_lock() {
            Err(TryLockError::WouldBlock) => Err(Error::InUse { location: self.name() }),
            // Some network file systems have no locks.
            Ok(()) | Err(TryLockError::Error(_)) => Ok(Some(root)),
        }
    }

    async fn verify_written_files(&self, on_bytes: ByteProgress<'_>) -> Result<(), Error> {
        let written = self.lock_written().as_mut().map(std::mem::take).unwrap_or_default();
        let total = written.values().map(|(_, bytes)| bytes).sum();
        let mut verified_bytes = 0;
        for (path, (digest, bytes)) in written {
            if self.read(&path).await?.is_none_or(|found| blake3::hash(&found) != digest) {
                return Err(Error::NotKept { path: format!("{}/{path}", self.name()) });
            }
            verified_bytes += bytes;
            on_bytes(verified_bytes, total);
        }
        Ok(())
    }
}
