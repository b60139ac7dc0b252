//! Measures the free space on the data disk for as long as the node runs. `consensus::disk_space` acts on the result.

use crate::consensus::{DiskSpace, DiskSpaceTable};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Between two looks: at a hundred megabytes a second the default reserve lasts longer.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Looks at the disk below `directory`; without a reserve there is nothing to look for.
pub async fn watch_disk_space(directory: PathBuf, reserve_bytes: u64, table: DiskSpaceTable) {
    if reserve_bytes == 0 {
        return std::future::pending().await;
    }
    let mut tick = tokio::time::interval(LOOK_EVERY);
    loop {
        tick.tick().await;
        let at = directory.clone();
        let asked = plantao_node_base::work::blocking(move || free_bytes(&at)).await;
        // The code that writes to a failing disk reports the failure.
        let Ok(Some(free_bytes)) = asked else { continue };
        let before = table.own();
        let space = DiskSpace::of(free_bytes, reserve_bytes, before);
        if space == before {
            continue;
        }
        table.set_own(space);
        match space {
            DiskSpace::Enough => tracing::info!(free_bytes, "there is space on the disk of this node's data again"),
            DiskSpace::Low => tracing::warn!(free_bytes, reserve_bytes, "the disk of this node's data is nearly full"),
            DiskSpace::Full => tracing::error!(free_bytes, "the disk of this node's data is full: it takes no entries"),
        }
    }
}

/// What the disk below `directory` can still take. Blocks.
pub fn free_bytes(directory: &Path) -> Option<u64> {
    rustix::fs::statvfs(directory).ok().map(|figures| figures.f_bavail.saturating_mul(figures.f_frsize))
}
