//! The memory allocator of `plantaod`, and the thread that returns free memory to the system.

use std::time::Duration;

/// The system's allocator used a tenth of the CPU under load, because rows and messages are only a few hundred bytes each.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Free memory is returned to the system at this interval.
const RELEASE_INTERVAL: Duration = Duration::from_secs(10);

/// Turns off huge pages, and starts a thread that returns free memory for as long as the process runs.
pub(crate) fn limit_resident_memory() {
    // Some systems give huge pages to every program. A node uses a third more memory with them, and is no faster. The node runs
    // on even if this call fails or the thread cannot start.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let _ = std::thread::Builder::new().name("memory".to_owned()).spawn(|| {
        loop {
            std::thread::sleep(RELEASE_INTERVAL);
            release_free_memory();
        }
    });
}

/// Returns all free memory to the system. The allocator does that only while it works, and a node that has just made a snapshot may
/// be idle for hours.
pub(crate) fn release_free_memory() {
    mimalloc::collect(true);
}
