//! Where large temporary files go. Debian 13 keeps `/tmp` in memory, and `/var/tmp` on a disk.

use std::path::PathBuf;

/// The type of a `tmpfs` in `statfs(2)`.
const TMPFS_MAGIC: rustix::fs::FsWord = 0x0102_1994;

/// Returns `TMPDIR` if it is set. Otherwise returns `/tmp`, or `/var/tmp` if `/tmp` is in memory.
#[must_use]
pub fn scratch_directory() -> PathBuf {
    // A `/tmp` on a disk is preferred, because the next boot deletes what a killed process left there.
    let avoids_tmp = std::env::var_os("TMPDIR").is_none()
        && rustix::fs::statfs("/tmp").is_ok_and(|found| found.f_type == TMPFS_MAGIC)
        && tempfile::tempfile_in("/var/tmp").is_ok();
    if avoids_tmp { PathBuf::from("/var/tmp") } else { std::env::temp_dir() }
}
