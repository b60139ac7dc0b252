//! Checks that the daemon's allocator returns free memory, using its own source file in a process that allocates nothing else.

#[path = "../node/src/allocator.rs"]
#[expect(dead_code, reason = "the thread that does it every so often is the daemon's")]
mod allocator;

use plantao_node_local::local_cluster::resident_bytes;
use std::collections::BTreeMap;

fn resident_mib() -> u64 {
    resident_bytes(std::process::id()).expect("this process runs") >> 20
}

/// Simulates the log's index being dropped after a snapshot: much memory is freed at once, and little is allocated afterwards.
#[test]
fn allocator_returns_small_freed_blocks_to_the_system() {
    let index: BTreeMap<u64, [u8; 48]> = (0..1_000_000).map(|entry| (entry, [1; 48])).collect();
    let held = resident_mib();
    drop(index);
    // The daemon calls it from a thread that has allocated nothing.
    std::thread::spawn(allocator::release_free_memory).join().expect("it does not panic");
    let left = resident_mib();
    assert!(held > 48 && left < held / 2, "{held} MiB held, {left} left");
}
