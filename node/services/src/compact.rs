//! Rewrites the rows into fresh files when the engine's files have grown far beyond them.
//!
//! After many writes in random order, sled's file is several times as large as its rows, and sled never shrinks it.
//!
//! ```text
//! few rows came lately, and the files are half as large again as at the last look ─► measure the rows ─► twice their size? ─► rewrite
//! ```

use plantao_node_base::work::{blocking, rest};
use plantao_node_raft::consensus::{DiskSpace, DiskSpaceTable};
use plantao_node_raft::disk_space::free_bytes;
use plantao_node_store::crypto::seal::OVERHEAD_BYTES;
use plantao_node_store::storage::state::{Frozen as _, StateStore};
use plantao_node_store::storage::throttled_scan::ThrottledScan;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// More new rows between two looks mean that bulk work goes on, which would spoil the fresh files at once.
const QUIET_ROWS_MAX: u64 = 5_000;
/// Smaller files are not worth a look. fjall's journal alone may take half of this.
const BYTES_MIN: u64 = 128 << 20;
const PART_BYTES: usize = 256 << 10;

#[derive(Clone)]
pub struct Compactor {
    pub state: Arc<dyn StateStore>,
    /// Holds the engine's files.
    pub directory: PathBuf,
    pub disk_space: DiskSpaceTable,
    pub stopping: CancellationToken,
}

impl Compactor {
    pub async fn run(self) {
        let (mut rows, mut due_bytes) = (self.state.count(), BYTES_MIN);
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            let before = std::mem::replace(&mut rows, self.state.count());
            if rows.abs_diff(before) <= QUIET_ROWS_MAX && self.disk_space.own() == DiskSpace::Enough {
                let this = self.clone();
                due_bytes = blocking(move || this.look(due_bytes)).await.unwrap_or(due_bytes);
            }
        }
    }

    /// Gives the size of the files at which the next look is due. Blocks.
    fn look(&self, due_bytes: u64) -> u64 {
        let bytes = bytes_in(&self.directory);
        if bytes < due_bytes {
            return due_bytes;
        }
        match self.compact(bytes) {
            Ok(false) => {}
            Ok(true) => {
                info!(before = bytes, after = bytes_in(&self.directory), "the files of the rows were rewritten")
            }
            Err(_) if self.stopping.is_cancelled() => {}
            Err(error) => warn!(error = format!("{error:#}"), "the files of the rows stay as large as they are"),
        }
        BYTES_MIN.max(bytes_in(&self.directory).min(bytes) / 2 * 3)
    }

    fn compact(&self, file_bytes: u64) -> anyhow::Result<bool> {
        let row_bytes = self.row_bytes()?;
        if file_bytes < 2 * row_bytes {
            return Ok(false);
        }
        let has_room = free_bytes(&self.directory).is_some_and(|free| free > 3 * row_bytes);
        anyhow::ensure!(has_room, "the disk has no room for a second copy of the rows");
        self.state.rewrite(&|| !self.stopping.is_cancelled() && self.disk_space.own() == DiskSpace::Enough)?;
        Ok(true)
    }

    /// What the keys and the sealed values need.
    fn row_bytes(&self) -> anyhow::Result<u64> {
        let (mut scan, mut bytes) = (ThrottledScan::new(self.state.freeze()?, rest), 0);
        loop {
            let rows = scan.part(PART_BYTES)?;
            anyhow::ensure!(!self.stopping.is_cancelled(), "the node stops");
            if rows.is_empty() {
                return Ok(bytes as u64);
            }
            let sealed = |value: &[u8]| if value.is_empty() { 0 } else { value.len() + OVERHEAD_BYTES };
            bytes += rows.iter().map(|(key, value)| key.len() + sealed(value)).sum::<usize>();
        }
    }
}

/// The disk space of the engine's directories. Those that a start has set aside do not count.
fn bytes_in(state: &Path) -> u64 {
    fn below(path: &Path) -> u64 {
        let own = path.symlink_metadata().map_or(0, |found| found.blocks() * 512);
        own + std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| below(&entry.path())).sum::<u64>()
    }
    let entries = std::fs::read_dir(state).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("gen-")).map(|one| below(&one.path())).sum()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_domain::Changes;
    use plantao_node_store::storage::state::EngineKind;
    use plantao_node_store::storage::state::testing::{Place, batch};

    #[test]
    fn grown_files_are_rewritten_once_and_keep_every_row() {
        let root = tempfile::tempdir().unwrap();
        let place = Place::new(root.path(), EngineKind::Sled);
        let (state, _) = place.open();
        let key = |number: u64| [&[0x50][..], &number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()].concat();
        let rows = |index: u64| (index * 200..(index + 1) * 200).map(key);
        for index in 1..=100 {
            let changes = Changes::from_iter(rows(index).map(|key| (key, Some(vec![7; 400]))));
            state.apply(batch(index, changes)).unwrap();
        }
        let (meta, directory) = (state.checkpoint().unwrap(), place.options.dir.clone());
        let (grown, generation) = (bytes_in(&directory), place.generation());
        let (disk_space, stopping) = (DiskSpaceTable::default(), CancellationToken::new());
        let compactor = Compactor { state: Arc::clone(&state), directory: directory.clone(), disk_space, stopping };

        assert_eq!((compactor.look(grown + 1), place.generation()), (grown + 1, generation.clone()), "not due");
        compactor.look(0);
        let (fresh, rewritten) = (bytes_in(&directory), place.generation());
        assert!(fresh < grown / 4 * 3 && rewritten != generation, "{grown} became {fresh}");
        compactor.look(0);
        assert_eq!((place.generation(), state.meta()), (rewritten, meta), "fresh files stay");
        assert!((1..=100).flat_map(rows).all(|key| state.get(&key).unwrap() == Some(vec![7; 400])));
    }
}
