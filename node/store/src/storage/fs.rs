//! Durable file operations, and the named paths of a data directory. This module does not interpret the files.
//!
//! ```text
//! write_durably:  temporary file in the same directory ─► write ─► fdatasync ─► rename ─► fsync of the directory
//! ```
//! After a crash a file has its old content or its new content, never a mixture. Files get mode 0600, and directories 0700.

use crate::storage::directory_lock::{DirectoryLock, LockError};
use plantao_text::text;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The suffix of files that are being written. Such a file left by a crash may be deleted.
pub const TEMPORARY_SUFFIX: &str = ".partial";

/// Why a file could not be written or read.
#[derive(Debug, thiserror::Error)]
pub enum FsError {
    #[error("{}", text!("store-file-operation-failed", operation, path))]
    Io {
        /// The failed step, as a verb for the error message.
        operation: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// The file exceeds the caller's size limit.
    #[error("{}", text!("store-fs-too-large", path, bytes_max))]
    TooLarge { path: PathBuf, bytes_max: u64 },
    /// The path is not a regular file.
    #[error("{}", text!("store-source-not-afile", path))]
    NotAFile { path: PathBuf },
}

impl FsError {
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::Io { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }
}

pub(crate) fn io_error<'a>(operation: &'static str, path: &'a Path) -> impl Fn(io::Error) -> FsError + 'a {
    move |source| FsError::Io { operation, path: path.to_owned(), source }
}

/// Replaces or creates `path` atomically. Returns when both content and name have reached the disk. The caller must not write one
/// path concurrently.
pub fn write_durably(path: &Path, bytes: &[u8]) -> Result<(), FsError> {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(TEMPORARY_SUFFIX);
    let temporary = path.with_file_name(name);
    let mut file = create_private_file(&temporary)?;
    file.write_all(bytes).map_err(io_error("write", &temporary))?;
    file.sync_data().map_err(io_error("sync", &temporary))?;
    drop(file);
    rename_durably(&temporary, path)
}

/// Creates or empties a file that only this user may read.
pub(crate) fn create_private_file(path: &Path) -> Result<File, FsError> {
    OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path).map_err(io_error("create", path))
}

/// Returns the paths in a directory, sorted by name.
pub(crate) fn list_dir(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

/// Overwrites a file in place from offset `from`, and syncs it. Recovery uses this to rewrite bytes that it has read and
/// verified.
///
/// After a failed sync, the kernel marks the unwritten pages as clean and keeps serving them from memory. A later process then
/// reads bytes that the next power cut loses. Another sync does not save them; only a rewrite does.
pub fn overwrite_in_place(path: &Path, from: u64, bytes: &[u8]) -> Result<(), FsError> {
    let file = OpenOptions::new().write(true).open(path).map_err(io_error("open", path))?;
    file.write_all_at(bytes, from).map_err(io_error("write", path))?;
    file.sync_all().map_err(io_error("sync", path))
}

/// Renames within one directory and syncs that directory. The content must have been synced before.
pub fn rename_durably(from: &Path, to: &Path) -> Result<(), FsError> {
    fs::rename(from, to).map_err(io_error("rename", from))?;
    sync_dir(parent(to))
}

/// Removes a file and syncs its directory. A missing file is not an error.
pub fn remove_durably(path: &Path) -> Result<(), FsError> {
    match fs::remove_file(path) {
        Ok(()) => sync_dir(parent(path)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(io_error("remove", path)(error)),
    }
}

/// Makes the names in a directory durable: files created, renamed and removed in it.
pub fn sync_dir(path: &Path) -> Result<(), FsError> {
    File::open(path).and_then(|directory| directory.sync_all()).map_err(io_error("sync", path))
}

/// Durably creates a directory and its missing parents, with mode 0700. An existing directory is not an error.
pub fn create_dir_durably(path: &Path) -> Result<(), FsError> {
    if path.is_dir() {
        return Ok(());
    }
    let parent = parent(path);
    create_dir_durably(parent)?;
    match DirBuilder::new().mode(0o700).create(path) {
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => {}
        Err(error) => return Err(io_error("create", path)(error)),
    }
    sync_dir(parent)
}

/// Reads a whole regular file of at most `bytes_max` bytes.
pub fn read_bounded(path: &Path, bytes_max: u64) -> Result<Vec<u8>, FsError> {
    let file = File::open(path).map_err(io_error("open", path))?;
    let metadata = file.metadata().map_err(io_error("read", path))?;
    if !metadata.is_file() {
        return Err(FsError::NotAFile { path: path.to_owned() });
    }
    let mut bytes = Vec::new();
    // Limit the read itself, because the file can grow after a check of its size.
    file.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes).map_err(io_error("read", path))?;
    if bytes.len() as u64 > bytes_max {
        return Err(FsError::TooLarge { path: path.to_owned(), bytes_max });
    }
    Ok(bytes)
}

/// Returns the directory of `path`, or `.` for a bare file name.
fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// The data directory of one node, and the paths inside it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DataDir {
    root: PathBuf,
}

impl DataDir {
    /// Names the directory without creating it.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// Creates the root and every named directory except `log_dir`, which [`Wal::create`](crate::storage) makes:
    /// a log directory that appeared by itself would look like a log that was lost.
    pub fn create(&self) -> Result<(), FsError> {
        create_dir_durably(&self.root)?;
        let named = [self.state_dir(), self.snapshots_dir(), self.slots_dir(), self.journal_dir(), self.chunks_dir()];
        named.iter().try_for_each(|path| create_dir_durably(path))
    }

    /// Locks the directory for this process.
    pub fn lock(&self) -> Result<DirectoryLock, LockError> {
        DirectoryLock::acquire(&self.root.join("lock"))
    }

    /// File: exists while `plantaod restore` fills the directory.
    pub fn restoring_marker(&self) -> PathBuf {
        self.root.join("restoring")
    }

    /// The sandbox of a drill.
    pub fn drill_dir(&self) -> PathBuf {
        self.root.join("drill")
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// File: this node's identity. Written first, so that the node notices a lost disk.
    pub fn identity_file(&self) -> PathBuf {
        self.root.join("identity")
    }

    /// File: a quorum recovery that this node has started and not finished.
    pub fn recovery_marker(&self) -> PathBuf {
        self.root.join("recovery")
    }

    /// File: marks that the cluster has continued without this node.
    pub fn superseded_marker(&self) -> PathBuf {
        self.root.join("superseded")
    }

    /// File: when the node last confirmed a read.
    #[must_use]
    pub fn last_confirmed_read_time_file(&self) -> PathBuf {
        self.root.join("confirmed")
    }

    /// File: the last time of day that a majority agreed on.
    pub fn time_floor_file(&self) -> PathBuf {
        self.root.join("time")
    }

    /// File: the probe with which the node measures its disk's latency.
    pub fn disk_probe_file(&self) -> PathBuf {
        self.root.join("probe")
    }

    /// File: the last working address for each host name of another node.
    pub fn resolved_names_file(&self) -> PathBuf {
        self.root.join("names")
    }

    /// File: the web apps that this node expects to connect.
    pub fn expected_web_apps_file(&self) -> PathBuf {
        self.root.join("pages")
    }

    /// File: the data that this node keeps as an unlock server for locked units.
    pub fn unlock_server_file(&self) -> PathBuf {
        self.root.join("kept-locks")
    }

    /// File: this node's last check of the mail server.
    pub fn mail_check_file(&self) -> PathBuf {
        self.root.join("mail-check")
    }

    /// File: an incident that is not in the Raft log yet.
    pub fn incident_file(&self) -> PathBuf {
        self.root.join("incident")
    }

    /// File: how many times a node has started on this directory.
    pub fn starts_file(&self) -> PathBuf {
        self.root.join("starts")
    }

    /// File: each peer's last known log position.
    pub fn peers_file(&self) -> PathBuf {
        self.root.join("peers")
    }

    /// File: the log's last position, recorded outside the log.
    pub fn watermark_file(&self) -> PathBuf {
        self.root.join("watermark")
    }

    /// Directory: the Raft log and vote.
    pub fn log_dir(&self) -> PathBuf {
        self.root.join("log")
    }

    /// Directory: the state machine's data, and its checkpoint file.
    pub fn state_dir(&self) -> PathBuf {
        self.root.join("state")
    }

    /// Directory: snapshots, made here or received.
    pub fn snapshots_dir(&self) -> PathBuf {
        self.root.join("snapshots")
    }

    /// Directory: wrapped keys.
    pub fn slots_dir(&self) -> PathBuf {
        self.root.join("slots")
    }

    /// Directory: audit entries on their way into the log.
    pub fn journal_dir(&self) -> PathBuf {
        self.root.join("journal")
    }

    /// Directory: provisional work on its way into the log.
    pub fn outbox_dir(&self) -> PathBuf {
        self.root.join("outbox")
    }

    /// Directory: encrypted chunks of images.
    pub fn chunks_dir(&self) -> PathBuf {
        self.root.join("chunks")
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_durable_write_replaces_the_whole_content_and_leaves_no_temporary_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("identity");
        write_durably(&path, b"a longer first content").unwrap();
        write_durably(&path, b"second").unwrap();
        assert_eq!(read_bounded(&path, 6).unwrap(), b"second");
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn read_bounded_refuses_a_file_above_the_size_limit() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("large");
        write_durably(&path, &[7; 9]).unwrap();
        assert!(matches!(read_bounded(&path, 8), Err(FsError::TooLarge { bytes_max: 8, .. })));
        assert_eq!(read_bounded(&path, 9).unwrap().len(), 9);
        assert!(matches!(read_bounded(directory.path(), 8), Err(FsError::NotAFile { .. })));
        assert!(read_bounded(&directory.path().join("none"), 8).unwrap_err().is_not_found());
    }

    #[test]
    fn directories_are_created_with_their_parents_and_owner_only_permissions() {
        let directory = tempfile::tempdir().unwrap();
        let data = DataDir::new(directory.path().join("a/b"));
        data.create().unwrap();
        data.create().unwrap();
        assert!(!data.log_dir().exists());
        assert_eq!(fs::metadata(data.journal_dir()).unwrap().permissions().mode() & 0o777, 0o700);
    }
}
