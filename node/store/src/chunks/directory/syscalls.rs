//! The system calls that this folder makes on chunk files, in one place so that a test can make one fail. This module
//! does not interpret the bytes.

use crate::chunks::error::ChunkFault;
use plantao_net::system::page_cache;
use rustix::fs::{Mode, OFlags};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::Arc;

/// A kind of system call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::chunks) enum Syscall {
    Create,
    Write,
    SyncFile,
    Rename,
    SyncDirectory,
    Open,
    Read,
    Free,
}

/// Whether a read may use the page cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PageCacheUse {
    Cached,
    /// Drops the file's cached pages before and after the read, so that the read reaches the disk and evicts no hotter data.
    Disk,
}

/// Why a chunk file could not be read.
#[derive(Debug)]
pub(crate) enum ReadFailure {
    Absent,
    /// The file is there, but is no good copy.
    Bad(ChunkFault),
    /// A transient error, such as running out of descriptors or memory. The file may still be good.
    Transient(io::Error),
}

/// Observes the changes to chunk files and their names, in order. The simulation uses it to undo unsynced changes at a
/// power cut.
pub trait FileObserver: Send + Sync + 'static {
    /// A file was created. Neither its bytes nor its name are durable yet.
    fn created(&self, path: &Path);

    /// The bytes of a file are durable.
    fn file_synced(&self, path: &Path);

    /// A file was renamed, replacing any file at `to`. The new name is not durable yet.
    fn renamed(&self, from: &Path, to: &Path);

    /// The names in a directory are durable.
    fn directory_synced(&self, path: &Path);
}

pub(super) struct ChunkSyscalls {
    observer: Option<Arc<dyn FileObserver>>,
    #[cfg(test)]
    pub(crate) faults: faults::Faults,
}

impl ChunkSyscalls {
    pub(crate) fn new(observer: Option<Arc<dyn FileObserver>>) -> Self {
        Self {
            observer,
            #[cfg(test)]
            faults: faults::Faults::default(),
        }
    }

    #[cfg(test)]
    fn injected_fault(&self, call: Syscall) -> io::Result<()> {
        self.faults.injected_fault(call)
    }

    #[cfg(not(test))]
    #[expect(clippy::unused_self, clippy::unnecessary_wraps, reason = "only tests let a question fail")]
    fn injected_fault(&self, _: Syscall) -> io::Result<()> {
        Ok(())
    }

    fn notify_observer(&self, notify: impl FnOnce(&dyn FileObserver)) {
        if let Some(observer) = &self.observer {
            notify(&**observer);
        }
    }

    /// Creates a file that only this user may read.
    pub(super) fn create(&self, path: &Path) -> io::Result<File> {
        self.injected_fault(Syscall::Create)?;
        let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
        self.notify_observer(|observer| observer.created(path));
        Ok(file)
    }

    pub(crate) fn write(&self, file: &mut File, bytes: &[u8]) -> io::Result<()> {
        self.injected_fault(Syscall::Write)?;
        file.write_all(bytes)
    }

    pub(super) fn sync_file(&self, file: &File, path: &Path) -> io::Result<()> {
        self.injected_fault(Syscall::SyncFile)?;
        file.sync_data()?;
        self.notify_observer(|observer| observer.file_synced(path));
        Ok(())
    }

    pub(super) fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.injected_fault(Syscall::Rename)?;
        fs::rename(from, to)?;
        self.notify_observer(|observer| observer.renamed(from, to));
        Ok(())
    }

    pub(super) fn sync_directory(&self, path: &Path) -> io::Result<()> {
        self.injected_fault(Syscall::SyncDirectory)?;
        File::open(path)?.sync_all()?;
        self.notify_observer(|observer| observer.directory_synced(path));
        Ok(())
    }

    /// Returns the disk space that is available to this process.
    pub(crate) fn free_bytes(&self, path: &Path) -> io::Result<u64> {
        self.injected_fault(Syscall::Free)?;
        let stats = rustix::fs::statvfs(path)?;
        Ok(stats.f_bavail.saturating_mul(stats.f_frsize))
    }

    /// Reads a regular file of 1 to `bytes_max` bytes. Never follows a symbolic link or blocks on a pipe.
    pub(crate) fn read(&self, path: &Path, bytes_max: usize, source: PageCacheUse) -> Result<Vec<u8>, ReadFailure> {
        self.injected_fault(Syscall::Open).map_err(classify_read_error)?;
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file: File = match rustix::fs::open(path, flags, Mode::empty()) {
            Ok(file) => file.into(),
            // `LOOP` means a symbolic link, and `NXIO` a socket.
            Err(rustix::io::Errno::LOOP | rustix::io::Errno::NXIO) => {
                return Err(ReadFailure::Bad(ChunkFault::NotAFile));
            }
            Err(error) => return Err(classify_read_error(error.into())),
        };
        let metadata = file.metadata().map_err(classify_read_error)?;
        if !metadata.is_file() {
            return Err(ReadFailure::Bad(ChunkFault::NotAFile));
        }
        let length = usize::try_from(metadata.len()).unwrap_or(usize::MAX);
        if length == 0 || length > bytes_max {
            return Err(ReadFailure::Bad(ChunkFault::Length));
        }
        if source == PageCacheUse::Disk {
            page_cache::drop_page_cache(&file);
        }
        let mut bytes = Vec::with_capacity(length + 1);
        self.injected_fault(Syscall::Read).map_err(classify_read_error)?;
        // The file can grow after its length was checked, so limit the read too.
        (&file).take(bytes_max as u64 + 1).read_to_end(&mut bytes).map_err(classify_read_error)?;
        if source == PageCacheUse::Disk {
            // A scrub of all images must not evict the database from the page cache.
            page_cache::drop_page_cache(&file);
        }
        if bytes.is_empty() || bytes.len() > bytes_max { Err(ReadFailure::Bad(ChunkFault::Length)) } else { Ok(bytes) }
    }
}

/// Classifies a read error. Running out of descriptors or memory says nothing about the file. Any other error on an existing file
/// marks the copy as bad, so that repair replaces it and reads do not fail forever.
fn classify_read_error(error: io::Error) -> ReadFailure {
    use rustix::io::Errno;
    let errno = Errno::from_io_error(&error);
    let is_transient = matches!(errno, Some(Errno::MFILE | Errno::NFILE | Errno::NOMEM | Errno::INTR | Errno::AGAIN));
    match error.kind() {
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => ReadFailure::Absent,
        _ if is_transient => ReadFailure::Transient(error),
        _ => ReadFailure::Bad(ChunkFault::Unreadable),
    }
}

/// Whether the disk is full or the user's quota is exhausted.
pub(super) fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub(super) mod faults {
    //! Fault injection for tests.
    use super::Syscall;
    use rustix::io::Errno;
    use std::io;
    use std::sync::Mutex;

    #[derive(Default)]
    pub(in crate::chunks) struct Faults {
        injected: Mutex<Vec<(Syscall, u32, Errno)>>,
    }

    impl Faults {
        /// Makes one call of this kind fail with `errno`, after `skip` such calls have passed.
        pub(in crate::chunks) fn inject(&self, call: Syscall, skip: u32, errno: Errno) {
            self.injected.lock().unwrap().push((call, skip, errno));
        }

        /// Whether every injected failure has fired.
        pub(in crate::chunks) fn all_injected_failures_fired(&self) -> bool {
            self.injected.lock().unwrap().is_empty()
        }

        pub(in crate::chunks) fn injected_fault(&self, call: Syscall) -> io::Result<()> {
            let mut injected = self.injected.lock().unwrap();
            let Some(at) = injected.iter().position(|(of, _, _)| *of == call) else { return Ok(()) };
            let (_, calls_to_pass, _) = &mut injected[at];
            if *calls_to_pass > 0 {
                *calls_to_pass -= 1;
                return Ok(());
            }
            let (_, _, errno) = injected.remove(at);
            Err(errno.into())
        }
    }
}
