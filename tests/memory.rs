//! What the daemon's allocator gives back, with the daemon's own file, in a process where nothing else asks for memory.

#[path = "../node/src/allocator.rs"]
#[expect(dead_code, reason = "the thread that does it every so often is the daemon's")]
mod allocator;

use plantao_node_local::local_network::resident_bytes;
use std::collections::BTreeMap;

fn resident_mib() -> u64 {
    resident_bytes(std::process::id()).expect("this process runs") >> 20
}

/// As the index of a log is dropped when a snapshot is there: at once, and then nobody asks for much.
#[test]
fn what_was_freed_in_small_pieces_goes_back_to_the_system() {
    let index: BTreeMap<u64, [u8; 48]> = (0..1_000_000).map(|entry| (entry, [1; 48])).collect();
    let held = resident_mib();
    drop(index);
    // The daemon calls it from a thread that has allocated nothing.
    std::thread::spawn(allocator::give_back).join().expect("it does not panic");
    let left = resident_mib();
    assert!(held > 48 && left < held / 2, "{held} MiB held, {left} left");
}
