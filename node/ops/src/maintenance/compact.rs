//! Rewrites the rows into a fresh directory when the storage engine asks for it. On the off-site node, this moves the changed
//! rows into sled (docs/decisions/storage.md).

use plantao_node_base::work::blocking;
use plantao_node_raft::consensus::{DiskSpace, DiskSpaceTable};
use plantao_node_raft::disk_space_monitor::free_bytes;
use plantao_node_store::storage::disk_usage_bytes;
use plantao_node_store::storage::state::StateStore;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// The delay after a failed rewrite is long, because the attempt may have read all rows.
const RETRY_AFTER: Duration = Duration::from_secs(3_600);
/// If the row count changes by more between two checks, bulk work is running, and another rewrite would be due at once.
const IDLE_ROW_CHANGE_MAX: u64 = 1_000;

#[derive(Clone)]
pub struct RowCompactor {
    pub state: Arc<dyn StateStore>,
    /// The directory that holds the storage engine's files.
    pub directory: PathBuf,
    pub disk_space: DiskSpaceTable,
    pub stopping: CancellationToken,
}

impl RowCompactor {
    pub async fn run(self) {
        let mut rows = self.state.row_count();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let before = std::mem::replace(&mut rows, self.state.row_count());
            if rows.abs_diff(before) > IDLE_ROW_CHANGE_MAX || !self.may_compact() {
                continue;
            }
            let this = self.clone();
            if let Ok(Err(error)) = blocking(move || this.compact_if_due()).await
                && !self.stopping.is_cancelled()
            {
                warn!(error = format!("{error:#}"), "the files of the rows were not rewritten");
                tokio::time::sleep(RETRY_AFTER).await;
            }
        }
    }

    fn may_compact(&self) -> bool {
        !self.stopping.is_cancelled() && self.disk_space.local_space() == DiskSpace::Enough
    }

    /// Rewrites the rows if the engine asks for it. Blocks the thread.
    fn compact_if_due(&self) -> anyhow::Result<()> {
        if !self.state.needs_rewrite() {
            return Ok(());
        }
        let before = disk_usage_bytes(&self.directory);
        let has_room = free_bytes(&self.directory).is_some_and(|free| free > 2 * before);
        anyhow::ensure!(has_room, "the disk has no room for a second copy of the database");
        self.state.rewrite_to_new_directory(&|| self.may_compact())?;
        info!(before, after = disk_usage_bytes(&self.directory), "the files of the rows were rewritten");
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_rules::Changes;
    use plantao_node_store::storage::state::EngineKind;
    use plantao_node_store::storage::testing::{TestStorage, batch};

    #[test]
    fn compaction_moves_changed_rows_into_sled_once_and_keeps_every_row() {
        let root = tempfile::tempdir().unwrap();
        let place = TestStorage::new(root.path(), EngineKind::Sled);
        let (state, _) = place.open();
        let (disk_space, stopping) = (DiskSpaceTable::default(), CancellationToken::new());
        let compactor =
            RowCompactor { state: Arc::clone(&state), directory: place.options.dir.clone(), disk_space, stopping };
        let is_rewritten = || {
            let before = place.generation_dir();
            compactor.compact_if_due().unwrap();
            place.generation_dir() != before
        };
        assert!(!is_rewritten());

        let key = |number: u64| [&[0x50][..], &number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()].concat();
        let rows = |index: u64| (index * 200..(index + 1) * 200).map(key);
        for index in 1..=100 {
            state.apply(batch(index, Changes::from_iter(rows(index).map(|key| (key, Some(vec![7; 400])))))).unwrap();
        }
        let meta = state.checkpoint().unwrap();
        assert_eq!([is_rewritten(), is_rewritten()], [true, false]);
        assert!(disk_usage_bytes(&place.generation_dir().join("db")) > 20_000 * 400);
        assert_eq!(state.meta(), meta);
        assert!((1..=100).flat_map(rows).all(|key| state.get(&key).unwrap() == Some(vec![7; 400])));
    }
}
