//! Where large temporary files go. Debian 13 keeps `/tmp` in memory, and `/var/tmp` on a disk.

use std::path::PathBuf;

/// Returns `TMPDIR` if it is set. Otherwise returns `/tmp`, or `/var/tmp` if `/tmp` is in memory.
#[must_use]
pub fn scratch_directory() -> PathBuf {
    // A `/tmp` on a disk is preferred, because the next boot deletes what a killed process left there.
    let avoids_tmp = std::env::var_os("TMPDIR").is_none()
        && std::fs::read_to_string("/proc/self/mounts").is_ok_and(|mounts| is_tmp_in_memory(&mounts))
        && tempfile::tempfile_in("/var/tmp").is_ok();
    if avoids_tmp { PathBuf::from("/var/tmp") } else { std::env::temp_dir() }
}

fn is_tmp_in_memory(mounts: &str) -> bool {
    mounts.rsplit_once(" /tmp ").is_some_and(|(_, rest)| rest.starts_with("tmpfs "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_mount_on_tmp_decides_whether_it_is_in_memory() {
        assert!(is_tmp_in_memory("/dev/sda1 / ext4 rw 0 0\ntmpfs /tmp tmpfs rw 0 0\n"));
        assert!(!is_tmp_in_memory("tmpfs /tmp tmpfs rw 0 0\n/dev/sda2 /tmp ext4 rw 0 0\n"));
        assert!(!is_tmp_in_memory("tmpfs /tmp/other tmpfs rw 0 0\n"));
    }
}
