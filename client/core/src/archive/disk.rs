//! A directory as a place. Its disk may be pulled out at any moment.

use super::place::{Backend, Entry, Files};
use super::{Error, FILE_BYTES_MAX, Unfit};
use crate::files::{self, Readers};
use crate::time::unix_ms;
use crate::volume::Mount;
use bytes::Bytes;
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

#[derive(Clone)]
pub(super) struct Disk {
    root: PathBuf,
    /// An unplugged disk leaves an empty mount point on another device, which must not get the rest of the files.
    device: u64,
    readers: Readers,
}

impl Disk {
    pub(super) fn open(path: &Path, readers: Readers) -> Result<Self, Error> {
        let open = || {
            let root = path.canonicalize()?;
            fs::read_dir(&root)?;
            Ok(Self { device: root.metadata()?.dev(), root, readers })
        };
        open().map_err(|source| Error::Io { path: path.display().to_string(), source })
    }

    pub(super) fn name(&self) -> String {
        self.root.display().to_string()
    }

    /// Does blocking `work` on a path, if the disk is there before and after it.
    async fn with<T: Send + 'static>(
        &self,
        path: &str,
        work: impl FnOnce(&Self, &Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, Error> {
        let (disk, path) = (self.clone(), self.root.join(path));
        let done = crate::work::blocking(move || {
            disk.check_plugged()?;
            let done = work(&disk, &path);
            disk.check_plugged()?;
            done.map_err(|source| Error::Io { path: path.display().to_string(), source })
        });
        done.await.unwrap_or_else(|error| Err(Error::Io { path: self.name(), source: io::Error::other(error) }))
    }

    fn check_plugged(&self) -> Result<(), Error> {
        match self.root.metadata() {
            Ok(found) if found.dev() == self.device => Ok(()),
            _ => Err(Error::Unfit { place: self.name(), why: Unfit::Unplugged }),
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

    fn walk(&self, folder: &Path) -> io::Result<BTreeMap<String, Entry>> {
        let (mut found, mut folders) = (BTreeMap::new(), vec![folder.to_owned()]);
        while let Some(folder) = folders.pop() {
            for entry in if_there(fs::read_dir(folder))?.into_iter().flatten() {
                let entry = entry?;
                let (path, Some(about)) = (entry.path(), if_there(entry.metadata())?) else { continue };
                if about.is_dir() {
                    // Such as .Trashes, @eaDir and $RECYCLE.BIN, which only another system may be able to read.
                    let is_foreign = entry.file_name().to_string_lossy().starts_with(['.', '@', '$']);
                    folders.extend((!is_foreign).then_some(path));
                } else if let Some(path) = path.strip_prefix(&self.root).ok().and_then(Path::to_str) {
                    found.insert(path.to_owned(), Entry { bytes: about.len(), written_ms: unix_ms(about.modified()?) });
                }
            }
        }
        Ok(found)
    }
}

fn is_fat(folder: &Path) -> bool {
    Mount::of(folder).is_some_and(|mount| matches!(mount.kind.as_str(), "vfat" | "msdos" | "fuse.fusefat"))
}

fn if_there<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

#[tonic::async_trait]
impl Files for Disk {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        /// What a bad sector gives. It costs one file, and the others may be good.
        const EIO: i32 = 5;
        self.with(path, |_, path| {
            // Opening a pipe would wait for ever.
            if path.metadata().is_ok_and(|found| !found.is_file()) {
                return Ok(None);
            }
            match files::read(path, FILE_BYTES_MAX) {
                Err(error) if error.kind() == ErrorKind::InvalidData || error.raw_os_error() == Some(EIO) => Ok(None),
                other => if_there(other.map(Bytes::from)),
            }
        })
        .await
    }
}

#[tonic::async_trait]
impl Backend for Disk {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        self.with(path, move |disk, path| {
            disk.create_parents(path)?;
            files::write(path, &bytes, disk.readers)
        })
        .await
    }

    async fn remove(&self, path: &str) -> Result<(), Error> {
        self.with(path, |_, path| if_there(fs::remove_file(path)).map(drop)).await
    }

    async fn list(&self, folder: &str) -> Result<BTreeMap<String, Entry>, Error> {
        self.with(folder, Self::walk).await
    }

    async fn claim(&self) -> Result<Option<File>, Error> {
        if self.read("identity").await?.is_some() {
            return Err(Error::Unfit { place: self.name(), why: Unfit::DataDirectory });
        }
        // A copy that already exists on FAT32 goes on for as long as it fits.
        if self.with("archive", |disk, archive| Ok(is_fat(&disk.root) && !archive.exists())).await? {
            return Err(Error::Unfit { place: self.name(), why: Unfit::Fat });
        }
        let root = self.with("", |_, root| File::open(root)).await?;
        match root.try_lock() {
            Err(TryLockError::WouldBlock) => Err(Error::InUse { place: self.name() }),
            // Some network file systems have no locks.
            Ok(()) | Err(TryLockError::Error(_)) => Ok(Some(root)),
        }
    }
}
