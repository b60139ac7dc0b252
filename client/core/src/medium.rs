//! A check must read the medium. Linux answers a read from memory if it can, also when the disk has lost the data.

use std::fs::File;

/// Makes the next read of `file` come from its medium. A file system that ignores this, such as `tmpfs`, has no other medium.
pub fn forget_cached(file: &File) {
    // Linux drops only pages that it has written. A read-only file system has none, and may refuse the call.
    let _ = file.sync_data();
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}
