//! A data directory during a restore. The folder `restoring` marks everything beside it as the restore's own, and so safe to
//! remove.

use anyhow::{Context, bail, ensure};
use plantao_node_store::storage::directory_lock::DirectoryLock;
use plantao_node_store::storage::fs::{DataDir, create_dir_durably, sync_dir};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Phrase, text};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A locked data directory that is being restored. Dropping it before the restore finishes empties it.
pub(super) struct RestoringDirectory {
    pub(super) data: DataDir,
    _lock: DirectoryLock,
}

impl RestoringDirectory {
    /// Takes an empty directory, or one that an interrupted restore left.
    pub(super) fn begin(data: DataDir) -> anyhow::Result<Self> {
        let root = data.root().display();
        create_dir_durably(data.root())?;
        let lock = data.lock().with_context(|| text!("server-node-or-another-restore-uses", root))?;
        ensure!(!data.identity_file().exists(), text!("server-node-directory", root));
        if data.restoring_marker().exists() {
            remove_restored_files(&data).context(Phrase("server-files-of-interrupted-restore"))?;
        }
        let markers = [data.recovery_marker(), data.superseded_marker()];
        let of_a_node = markers.into_iter().chain([data.starts_file(), data.peers_file(), data.journal_dir()]);
        if let Some(found) = restored_paths(&data).into_iter().chain(of_a_node).find(|path| has_content(path)) {
            bail!(text!("server-left-over-from-another-node", found));
        }
        create_dir_durably(&data.restoring_marker())?;
        data.create()?;
        Ok(Self { data, _lock: lock })
    }

    /// Returns a folder for temporary files that the node will not need.
    pub(super) fn scratch_dir(&self) -> PathBuf {
        self.data.restoring_marker().join("newest")
    }

    /// Writes the identity, which is the single step that turns the directory into a node.
    pub(super) fn finish(self, identity: &NodeIdentity) -> anyhow::Result<()> {
        identity.create(&self.data.identity_file()).context(Phrase("server-identity-cannot-written"))?;
        fs::remove_dir_all(self.data.restoring_marker())?;
        Ok(sync_dir(self.data.root())?)
    }
}

impl Drop for RestoringDirectory {
    fn drop(&mut self) {
        if !self.data.identity_file().exists() {
            // If this fails, the mark stays and the next restore removes the rest.
            let _ = remove_restored_files(&self.data);
        }
    }
}

/// Lists the paths that a restore writes, except chunks. Chunks are verified by their names, and keeping them saves a retry
/// hours.
fn restored_paths(data: &DataDir) -> [PathBuf; 5] {
    [data.slots_dir(), data.state_dir(), data.snapshots_dir(), data.log_dir(), data.watermark_file()]
}

fn has_content(path: &Path) -> bool {
    fs::read_dir(path).map_or(path.exists(), |mut entries| entries.next().is_some())
}

fn remove_restored_files(data: &DataDir) -> io::Result<()> {
    for path in restored_paths(data).iter().filter(|path| path.exists()) {
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
    }
    sync_dir(data.root()).map_err(io::Error::other)?;
    fs::remove_dir_all(data.restoring_marker())
}
