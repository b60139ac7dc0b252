//! One process per data directory: an exclusive lock on a file, which the kernel releases when the process ends.

use plantao_text::text;
use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

/// Holds the data directory for this process until dropped.
#[derive(Debug)]
pub struct DirectoryLock {
    file: File,
    path: PathBuf,
}

impl Drop for DirectoryLock {
    fn drop(&mut self) {
        // Closing the file may not release the lock at once: a child that any thread has just forked shares the descriptor until
        // it calls `exec`. If the unlock fails, closing the file still releases the lock.
        let _ = self.file.unlock();
    }
}

/// Why the data directory could not be locked.
#[derive(Debug, thiserror::Error)]
pub enum LockError {
    /// Another process holds the lock and must be stopped first.
    #[error("{}", text!("store-lock-held", path))]
    Held { path: PathBuf },
    /// The lock file cannot be opened or locked.
    #[error("{}", text!("store-lock-io", path))]
    Io { path: PathBuf, source: io::Error },
}

impl DirectoryLock {
    /// Takes the lock at `path` without waiting. The file stays after the release: removing it would let two processes lock two
    /// different files with the same name.
    pub fn acquire(path: &Path) -> Result<Self, LockError> {
        let to_error = |source| LockError::Io { path: path.to_owned(), source };
        let file =
            OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path).map_err(to_error)?;
        match file.try_lock() {
            Ok(()) => Ok(Self { file, path: path.to_owned() }),
            Err(TryLockError::WouldBlock) => Err(LockError::Held { path: path.to_owned() }),
            Err(TryLockError::Error(source)) => Err(to_error(source)),
        }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn second_lock_on_a_directory_is_refused_until_the_first_is_dropped() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("lock");
        let first = DirectoryLock::acquire(&path).unwrap();
        assert!(matches!(DirectoryLock::acquire(&path), Err(LockError::Held { .. })));
        drop(first);
        DirectoryLock::acquire(&path).unwrap();
    }
}
