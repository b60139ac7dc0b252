//! Simulates power cuts for a node's chunks and outbox, which are real files: unsynced data may be lost.

use plantao_node_rules::rows::ImageRow;
use plantao_node_rules::{ChunkId, View, rows};
use plantao_node_store::chunks::FileObserver;
use rand::RngExt;
use rand::rngs::StdRng;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

/// Whether a file's bytes and its directory entry are still unsynced, so that a power cut may lose them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct FileSyncState {
    bytes: bool,
    name: bool,
}

#[derive(Debug, Default)]
struct TrackedFiles {
    unsynced: BTreeMap<PathBuf, FileSyncState>,
    /// Files that survive a power cut.
    durable: BTreeSet<PathBuf>,
    /// Names of durable files that bit rot or a rollback destroyed. They still count as copies, because the node had given
    /// receipts for them, and an image may be committed with those receipts a moment later.
    destroyed: BTreeSet<OsString>,
}

impl TrackedFiles {
    fn mark_if_durable(&mut self, path: &Path) {
        if self.unsynced.get(path).is_some_and(|unsynced| *unsynced == FileSyncState::default()) {
            self.unsynced.remove(path);
            self.durable.insert(path.to_owned());
        }
    }
}

/// Sets a file's modification time to the simulated time. The kernel uses the real clock, which is decades ahead, so no chunk
/// would ever be old enough to count as an orphan. Ignores a file that no longer exists.
fn set_simulated_mtime(path: &Path) {
    if let Ok(file) = fs::OpenOptions::new().write(true).open(path) {
        let _ = file.set_modified(SystemTime::now());
    }
}

/// Tracks which files of one node are durable. The value survives the node's restarts.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChunkDisk {
    files: Arc<Mutex<TrackedFiles>>,
}

impl FileObserver for ChunkDisk {
    fn created(&self, path: &Path) {
        self.lock().unsynced.insert(path.to_owned(), FileSyncState { bytes: true, name: true });
    }

    fn file_synced(&self, path: &Path) {
        let mut files = self.lock();
        if let Some(unsynced) = files.unsynced.get_mut(path) {
            unsynced.bytes = false;
        }
        files.mark_if_durable(path);
    }

    fn renamed(&self, from: &Path, to: &Path) {
        let mut files = self.lock();
        let unsynced = files.unsynced.remove(from).unwrap_or_default();
        files.durable.remove(from);
        files.durable.remove(to);
        files.unsynced.insert(to.to_owned(), FileSyncState { name: true, ..unsynced });
        set_simulated_mtime(to);
    }

    fn directory_synced(&self, path: &Path) {
        let mut files = self.lock();
        let children: Vec<PathBuf> =
            files.unsynced.keys().filter(|file| file.parent() == Some(path)).cloned().collect();
        for file in children {
            if let Some(unsynced) = files.unsynced.get_mut(&file) {
                unsynced.name = false;
            }
            files.mark_if_durable(&file);
        }
    }
}

impl ChunkDisk {
    fn lock(&self) -> MutexGuard<'_, TrackedFiles> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Simulates a power cut: a file with an unsynced name may vanish, and a file with unsynced bytes is truncated at random.
    pub(crate) fn lose_power(&self, random: &mut StdRng) -> io::Result<()> {
        for (path, unsynced) in std::mem::take(&mut self.lock().unsynced) {
            // The node has moved or deleted the file since.
            let Ok(metadata) = fs::symlink_metadata(&path) else { continue };
            if unsynced.name && random.random_bool(0.5) {
                fs::remove_file(&path)?;
            } else if unsynced.bytes {
                fs::OpenOptions::new().write(true).open(&path)?.set_len(random.random_range(0..=metadata.len()))?;
            }
        }
        Ok(())
    }

    /// Records that the directory was rolled back to a copy with these files, which all count as durable.
    pub(crate) fn roll_back(&self, files: BTreeSet<PathBuf>) {
        let mut all = self.lock();
        let previous = std::mem::replace(&mut all.durable, files);
        all.destroyed.extend(previous.iter().filter_map(|path| path.file_name()).map(ToOwned::to_owned));
        all.unsynced.clear();
    }

    /// Records that these files are corrupt. The node sets them aside when it reads them.
    pub(crate) fn record_corrupt(&self, files: &[PathBuf]) {
        let TrackedFiles { durable, destroyed, .. } = &mut *self.lock();
        let names = files.iter().filter(|path| durable.contains(*path)).filter_map(|path| path.file_name());
        destroyed.extend(names.map(ToOwned::to_owned));
    }

    /// Whether the file with this name is durable, or was durable until an injected fault destroyed it.
    pub(super) fn was_durable(&self, name: &str) -> bool {
        let files = self.lock();
        // The observer is not notified of deletions, so check that the file exists.
        files.durable.iter().any(|path| path.file_name().is_some_and(|it| it == name) && path.exists())
            || files.destroyed.contains(OsStr::new(name))
    }

    /// The names of the durable files that the node has deleted.
    pub(super) fn deleted_durable_files(&self) -> Vec<String> {
        let files = self.lock();
        let names = files.durable.iter().filter(|path| !path.exists()).filter_map(|path| path.file_name());
        names.filter(|name| !files.destroyed.contains(*name)).map(|name| name.to_string_lossy().into_owned()).collect()
    }
}

/// Every chunk of an image must be durable on this many sites when the image becomes visible.
pub(super) const SITES_MIN: usize = 2;

pub(super) fn chunks_of_image(view: &dyn View, image: &ImageRow) -> BTreeSet<ChunkId> {
    let parts = rows::parts(view, image.upload, None, usize::MAX).unwrap_or_default();
    parts.iter().flat_map(|(_, part)| part.chunks.iter().map(|entry| entry.chunk)).collect()
}
