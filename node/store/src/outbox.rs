//! The files of an outbox, and their copies in a mirror. The caller encrypts and decrypts their content.
//!
//! ```text
//! 0000000042-<request id>.request     one request; the number is its position
//! <request id>-<number>.part          one chunk of a file that waits; they are written before their request
//! position                            the last position that was given away
//! ```
//! A file gets its name after its bytes are synced, so a named file that does not decrypt is damaged, never torn. One file per
//! request costs a second sync. In return, damage loses at most one request, and `cp` can rescue the rest.

use crate::chunks::FileObserver;
use crate::storage::fs::{self, FsError, TEMPORARY_SUFFIX, io_error};
use plantao_node_types::planted::{Bug, planted};
use plantao_node_types::{ClusterTime, RequestId};
use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use tracing::warn;

/// Size limit of a file. The largest content is an encrypted chunk of 1 MiB.
pub const FILE_BYTES_MAX: u64 = 2 << 20;
const POSITION_FILE: &str = "position";
/// The temporary name of a file being copied into the mirror. The file's writer may be using the usual temporary name.
const MIRROR_COPY_TEMPORARY: &str = "mending";
const DAMAGED_SUFFIX: &str = ".damaged";

/// The name of a file in an outbox.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, derive_more::Display)]
pub enum OutboxFileName {
    #[display("{position:010}-{request}.request")]
    Request { position: u32, request: RequestId },
    #[display("{request}-{number}.part")]
    Part { request: RequestId, number: u32 },
}

impl OutboxFileName {
    /// Parses a file name. Returns `None` if it is not the name of a request or a part.
    pub fn parse(text: &str) -> Option<Self> {
        let name = match text.rsplit_once('.')? {
            (stem, "request") => {
                let (position, request) = stem.split_once('-')?;
                Self::Request { position: position.parse().ok()?, request: request.parse().ok()? }
            }
            (stem, "part") => {
                let (request, number) = stem.rsplit_once('-')?;
                Self::Part { request: request.parse().ok()?, number: number.parse().ok()? }
            }
            _ => return None,
        };
        (name.to_string() == text).then_some(name)
    }

    pub const fn request(self) -> RequestId {
        let (Self::Request { request, .. } | Self::Part { request, .. }) = self;
        request
    }
}

/// The state of the mirror: not configured, complete, or possibly missing files.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MirrorState {
    None,
    InSync,
    Failing,
}

/// The outbox directory and its mirror. All methods block.
pub struct OutboxFiles {
    directory: PathBuf,
    mirror: Option<PathBuf>,
    /// Writes continue while the mirror fails. [`Self::resync_mirror`] brings the mirror up to date again.
    is_mirror_failing: AtomicBool,
    mirror_failures: AtomicU64,
    observer: Option<Arc<dyn FileObserver>>,
}

impl OutboxFiles {
    /// Names the directories without doing I/O. The first write creates the outbox directory.
    pub fn new(directory: PathBuf, mirror: Option<PathBuf>, observer: Option<Arc<dyn FileObserver>>) -> Self {
        Self { directory, mirror, is_mirror_failing: false.into(), mirror_failures: 0.into(), observer }
    }

    pub fn mirror_state(&self) -> MirrorState {
        match self.mirror {
            None => MirrorState::None,
            Some(_) if self.is_mirror_failing.load(Ordering::Relaxed) => MirrorState::Failing,
            Some(_) => MirrorState::InSync,
        }
    }

    /// Copies in the files that only the mirror has, and returns all names in order. No write may run concurrently.
    pub fn load_file_names(&self) -> Result<BTreeSet<OutboxFileName>, FsError> {
        self.directories().for_each(remove_temporary_files);
        let mut names = list_outbox_files(&self.directory)?;
        let Some(mirror) = &self.mirror else { return Ok(names) };
        let mirrored = create_mirror_directory(mirror).and_then(|()| list_outbox_files(mirror));
        let Some(mirrored) = self.track_mirror_result(mirrored) else { return Ok(names) };
        if !names.is_subset(&mirrored) {
            self.is_mirror_failing.store(true, Ordering::Relaxed);
        }
        for name in mirrored.difference(&names.clone()) {
            if let Some(bytes) = self.track_mirror_result(read_outbox_file(mirror, &name.to_string())) {
                fs::create_dir_durably(&self.directory)?;
                self.write_durably_in(&self.directory, &name.to_string(), &bytes)?;
                names.insert(*name);
            }
        }
        Ok(names)
    }

    /// Copies missing files to the mirror, while writes continue. Returns whether the mirror has files for [`Self::load_file_names`].
    pub fn resync_mirror(&self) -> bool {
        let Some(mirror) = &self.mirror else { return false };
        let failures = self.mirror_failures.load(Ordering::Relaxed);
        let resync = || {
            let mirrored = create_mirror_directory(mirror).and_then(|()| list_outbox_files(mirror))?;
            let names = list_outbox_files(&self.directory)?;
            for name in names.difference(&mirrored).map(OutboxFileName::to_string) {
                // Skip an unreadable file. Either its request was delivered meanwhile, or reading the request will report the
                // damage.
                let Ok(bytes) = read_outbox_file(&self.directory, &name) else { continue };
                self.write_durably_in(mirror, MIRROR_COPY_TEMPORARY, &bytes)?;
                fs::rename_durably(&mirror.join(MIRROR_COPY_TEMPORARY), &mirror.join(name))?;
            }
            Ok(!mirrored.is_subset(&names))
        };
        let has_more = self.track_mirror_result(resync());
        if self.mirror_failures.load(Ordering::Relaxed) == failures {
            self.is_mirror_failing.store(false, Ordering::Relaxed);
        }
        has_more.unwrap_or(false)
    }

    /// Returns when the file is durable in the directory, and in the mirror unless the mirror fails.
    pub fn write(&self, name: OutboxFileName, bytes: &[u8]) -> Result<(), FsError> {
        self.write_with_mirror(&name.to_string(), bytes)
    }

    /// Returns the first copy of a file that `open` accepts, or `None` if all copies are damaged or missing.
    ///
    /// # Errors
    /// Fails if a copy that may be good is unreadable at the moment, for example because of its permissions.
    pub fn read<T>(&self, name: OutboxFileName, open: impl Fn(Vec<u8>) -> Option<T>) -> Result<Option<T>, FsError> {
        let mut transient_error = None;
        for directory in self.directories() {
            match read_outbox_file(directory, &name.to_string()).map(&open) {
                Ok(Some(decoded)) => return Ok(Some(decoded)),
                Err(error) if !is_permanent_read_error(&error) => transient_error = Some(error),
                Ok(None) | Err(_) => {}
            }
        }
        transient_error.map_or(Ok(None), Err)
    }

    /// Deletes a file without a sync. If a crash brings a delivered request back, it has its result and is deleted again.
    pub fn remove(&self, name: OutboxFileName) {
        for directory in self.directories() {
            // If the deletion fails, the next start deletes the file.
            let _ = std::fs::remove_file(directory.join(name.to_string()));
        }
    }

    /// Renames a damaged request and its parts, so that they are kept but never loaded again.
    pub fn set_damaged_request_aside(&self, damaged: OutboxFileName) {
        for directory in self.directories() {
            let parts = list_outbox_files(directory).unwrap_or_default().into_iter();
            let parts = parts
                .filter(|name| matches!(name, OutboxFileName::Part { request, .. } if *request == damaged.request()));
            for name in parts.chain([damaged]) {
                let aside = directory.join(format!("{name}{DAMAGED_SUFFIX}"));
                let _ = std::fs::rename(directory.join(name.to_string()), aside);
            }
        }
    }

    /// Returns a file's modification time, by this server's clock.
    pub fn file_modified_at(&self, name: OutboxFileName) -> Option<ClusterTime> {
        let modified = std::fs::metadata(self.directory.join(name.to_string())).ok()?.modified().ok()?;
        ClusterTime::from_millis(modified.duration_since(std::time::UNIX_EPOCH).ok()?.as_millis().try_into().ok()?)
    }

    /// Returns the last saved position, or 0 if none was saved.
    pub fn position(&self) -> u32 {
        let saved = |directory| {
            std::str::from_utf8(&read_outbox_file(directory, POSITION_FILE).ok()?).ok()?.trim().parse().ok()
        };
        self.directories().filter_map(saved).max().unwrap_or(0)
    }

    /// Saves the position. Call this before removing the newest request, so that no provisional version is issued twice.
    pub fn save_position(&self, position: u32) -> Result<(), FsError> {
        self.write_with_mirror(POSITION_FILE, format!("{position}\n").as_bytes())
    }

    /// Returns the free space on the directory's disk.
    pub fn free_bytes(&self) -> Option<u64> {
        let disk = rustix::fs::statvfs(self.directory.parent()?).ok()?;
        Some(disk.f_bavail.saturating_mul(disk.f_frsize))
    }

    /// Whether the directory or the mirror holds a request. Needs no key.
    pub fn has_requests(&self) -> bool {
        let mut names = self.directories().filter_map(|directory| list_outbox_files(directory).ok()).flatten();
        names.any(|name| matches!(name, OutboxFileName::Request { .. }))
    }

    fn directories(&self) -> impl Iterator<Item = &Path> {
        std::iter::once(self.directory.as_path()).chain(self.mirror.as_deref())
    }

    fn write_with_mirror(&self, name: &str, bytes: &[u8]) -> Result<(), FsError> {
        fs::create_dir_durably(&self.directory)?;
        self.write_durably_in(&self.directory, name, bytes)?;
        if let Some(mirror) = &self.mirror {
            self.track_mirror_result(self.write_durably_in(mirror, name, bytes));
        }
        Ok(())
    }

    fn write_durably_in(&self, directory: &Path, name: &str, bytes: &[u8]) -> Result<(), FsError> {
        let temporary = directory.join(format!("{name}{TEMPORARY_SUFFIX}"));
        let path = directory.join(name);
        let observe = |notify: &dyn Fn(&dyn FileObserver)| self.observer.as_deref().into_iter().for_each(notify);
        let mut file = fs::create_private_file(&temporary)?;
        observe(&|observer| observer.created(&temporary));
        file.write_all(bytes).map_err(io_error("write", &temporary))?;
        if !planted(Bug::OutboxNotSynced) {
            file.sync_data().map_err(io_error("sync", &temporary))?;
            observe(&|observer| observer.file_synced(&temporary));
        }
        std::fs::rename(&temporary, &path).map_err(io_error("rename", &temporary))?;
        observe(&|observer| observer.renamed(&temporary, &path));
        fs::sync_dir(directory)?;
        observe(&|observer| observer.directory_synced(directory));
        Ok(())
    }

    fn track_mirror_result<T>(&self, result: Result<T, FsError>) -> Option<T> {
        if let Err(error) = &result {
            self.mirror_failures.fetch_add(1, Ordering::Relaxed);
            if !self.is_mirror_failing.swap(true, Ordering::Relaxed) {
                warn!(%error, "the mirror of the outbox fails; provisional work is on one disk only");
            }
        }
        result.ok()
    }
}

fn read_outbox_file(directory: &Path, name: &str) -> Result<Vec<u8>, FsError> {
    fs::read_bounded(&directory.join(name), FILE_BYTES_MAX)
}

/// Whether a read error is permanent. A bad sector counts as permanent, so that the other requests do not wait for it.
fn is_permanent_read_error(error: &FsError) -> bool {
    match error {
        FsError::Io { source, .. } => {
            error.is_not_found() || source.raw_os_error() == Some(rustix::io::Errno::IO.raw_os_error())
        }
        _ => true,
    }
}

/// Creates only the last path component, because a missing parent means that the mirror's disk is not mounted.
fn create_mirror_directory(mirror: &Path) -> Result<(), FsError> {
    if mirror.parent().is_some_and(Path::is_dir) { fs::create_dir_durably(mirror) } else { fs::sync_dir(mirror) }
}

fn list_outbox_files(directory: &Path) -> Result<BTreeSet<OutboxFileName>, FsError> {
    let paths = match fs::list_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        paths => paths.map_err(io_error("read", directory))?,
    };
    Ok(paths.iter().filter_map(|path| OutboxFileName::parse(path.file_name()?.to_str()?)).collect())
}

/// Deletes temporary files. Their writes were never acknowledged.
fn remove_temporary_files(directory: &Path) {
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().strip_suffix(TEMPORARY_SUFFIX).and_then(OutboxFileName::parse).is_some()
        {
            let _ = std::fs::remove_file(entry.path());
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn request(position: u32) -> OutboxFileName {
        OutboxFileName::Request { position, request: RequestId::from_bytes([7; 16]) }
    }

    #[test]
    fn only_canonical_outbox_file_names_are_parsed() {
        let part = OutboxFileName::Part { request: RequestId::from_bytes([7; 16]), number: 3 };
        for name in [request(42), part] {
            assert_eq!(OutboxFileName::parse(&name.to_string()), Some(name));
            assert_eq!(OutboxFileName::parse(&format!("{name}.damaged")), None);
            assert_eq!(OutboxFileName::parse(&format!("0{name}")), None);
        }
    }

    #[test]
    fn lost_outbox_directory_and_damaged_file_are_recovered_from_the_mirror() {
        let root = tempfile::tempdir().unwrap();
        let (own_directory, mirror) = (root.path().join("own"), root.path().join("mirror"));
        let files = OutboxFiles::new(own_directory.clone(), Some(mirror), None);
        files.load_file_names().unwrap();
        files.write(request(1), b"first").unwrap();
        files.write(request(2), b"second").unwrap();
        files.save_position(2).unwrap();
        std::fs::remove_dir_all(&own_directory).unwrap();

        assert_eq!(files.load_file_names().unwrap(), BTreeSet::from([request(1), request(2)]));
        std::fs::write(own_directory.join(request(2).to_string()), b"rotten").unwrap();
        let whole = |bytes: Vec<u8>| (bytes == b"second").then_some(());
        assert_eq!(
            (files.read(request(2), whole).unwrap(), files.position(), files.mirror_state()),
            (Some(()), 2, MirrorState::InSync)
        );
    }

    #[test]
    fn unreadable_file_is_an_error_and_damaged_request_is_set_aside_with_parts() {
        let root = tempfile::tempdir().unwrap();
        let files = OutboxFiles::new(root.path().to_owned(), None, None);
        let part = OutboxFileName::Part { request: request(1).request(), number: 0 };
        files.write(part, b"photograph").unwrap();
        // Nobody can open a link that leads to itself, not even root.
        std::os::unix::fs::symlink(request(1).to_string(), root.path().join(request(1).to_string())).unwrap();
        assert!(files.read(request(1), Some).is_err());

        files.set_damaged_request_aside(request(1));
        assert_eq!(files.load_file_names().unwrap(), BTreeSet::new());
        assert_eq!(read_outbox_file(root.path(), &format!("{part}.damaged")).unwrap(), b"photograph");
    }

    #[test]
    fn an_unmounted_mirror_blocks_no_write_and_is_refilled_when_it_returns() {
        let root = tempfile::tempdir().unwrap();
        let mirror = root.path().join("disk/outbox");
        let files = OutboxFiles::new(root.path().join("own"), Some(mirror.clone()), None);
        files.load_file_names().unwrap();
        files.write(request(1), b"first").unwrap();
        assert_eq!((files.mirror_state(), mirror.exists()), (MirrorState::Failing, false));

        std::fs::create_dir(root.path().join("disk")).unwrap();
        assert!(!files.resync_mirror());
        assert_eq!(
            (files.mirror_state(), read_outbox_file(&mirror, &request(1).to_string()).unwrap()),
            (MirrorState::InSync, b"first".to_vec())
        );
    }
}
