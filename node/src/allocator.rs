//! Where `plantaod` gets its memory from, and how it gives it back.

use std::time::Duration;

/// The system's allocator took a tenth of the processor under load, with rows and messages of a few hundred bytes.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How long what nobody needs may stay.
const EVERY: Duration = Duration::from_secs(10);

/// For as long as the process runs.
pub(crate) fn keep_small() {
    // Some systems give huge pages to every program. A node takes a third more memory with them, and is no faster. A kernel that
    // cannot be told is no reason not to run, nor is a system that gives no thread.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let _ = std::thread::Builder::new().name("memory".to_owned()).spawn(|| {
        loop {
            std::thread::sleep(EVERY);
            give_back();
        }
    });
}

/// Returns all free memory to the system. The allocator does that only while it works, and a node that has just made a snapshot may
/// be idle for hours.
pub(crate) fn give_back() {
    mimalloc::collect(true);
}
