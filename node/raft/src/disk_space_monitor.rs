//! Measures the free space on the data disk for as long as the node runs. `consensus::disk` acts on the result.

use crate::consensus::{DiskSpace, DiskSpaceTable};
use rustix::fs::StatVfs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Interval between checks. Even at 100 MB/s, the default reserve lasts longer than this.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A disk with room for fewer new files is full, whatever its free bytes.
const FREE_FILES_MIN: u64 = 64;

/// Monitors the free space on the disk that holds `directory`. Does nothing if the reserve is zero.
pub async fn watch_disk_space(directory: PathBuf, reserve_bytes: u64, table: DiskSpaceTable) {
    if reserve_bytes == 0 {
        return std::future::pending().await;
    }
    let mut tick = tokio::time::interval(POLL_INTERVAL);
    loop {
        tick.tick().await;
        let path = directory.clone();
        let measured = plantao_node_base::work::blocking(move || free_bytes(&path)).await;
        // The code that writes to a failing disk reports the failure.
        let Ok(Some(free_bytes)) = measured else { continue };
        let previous_space = table.local_space();
        let space = DiskSpace::classify(free_bytes, reserve_bytes, previous_space);
        if space == previous_space {
            continue;
        }
        table.set_local_space(space);
        match space {
            DiskSpace::Enough => tracing::info!(free_bytes, "there is space on the disk of this node's data again"),
            DiskSpace::Low => tracing::warn!(free_bytes, reserve_bytes, "the disk of this node's data is nearly full"),
            DiskSpace::Full => tracing::error!(free_bytes, "the disk of this node's data is full: it takes no entries"),
        }
    }
}

/// Returns the usable free bytes on the disk that holds `directory`. Blocks.
pub fn free_bytes(directory: &Path) -> Option<u64> {
    rustix::fs::statvfs(directory).ok().as_ref().map(usable_bytes)
}

/// The free bytes of a disk, or zero if it has no room for further files.
pub fn usable_bytes(disk: &StatVfs) -> u64 {
    // A file system without a limit on files reports zero for both numbers.
    let lacks_files = disk.f_files > 0 && disk.f_favail < FREE_FILES_MIN;
    if lacks_files { 0 } else { disk.f_bavail.saturating_mul(disk.f_frsize) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_without_room_for_new_files_is_full() {
        let usable = |(f_files, f_favail)| {
            usable_bytes(&StatVfs {
                f_files,
                f_favail,
                f_bavail: 10,
                f_frsize: 512,
                ..rustix::fs::statvfs(".").unwrap()
            })
        };
        assert_eq!([(1_000, 64), (1_000, 63), (0, 0)].map(usable), [5_120, 0, 5_120]);
    }
}
