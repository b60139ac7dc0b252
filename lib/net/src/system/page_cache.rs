//! Bypasses the page cache for verification. Linux serves a read from the cache even if the disk has lost the data.

use std::fs::File;

/// Makes the next read of `file` come from its medium. A file system that ignores this, such as `tmpfs`, has no other medium.
pub fn drop_page_cache(file: &File) {
    // Linux drops only clean pages, so sync first. A read-only file system has no dirty pages, and may refuse the sync.
    let _ = file.sync_data();
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}
