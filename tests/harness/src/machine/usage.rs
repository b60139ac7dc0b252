//! Reads from the operating system how much memory a node holds, and how much it has read.

use anyhow::Context as _;
use plantao_node_local::local_cluster::Node;
use procfs_core::FromRead as _;
use procfs_core::process::{Io, Status};

/// Returns a node's peak resident memory since its start, in bytes (`VmHWM`).
pub fn peak_resident_bytes(node: &Node) -> anyhow::Result<u64> {
    let pid = node.pid().with_context(|| format!("{} does not run", node.name()))?;
    Ok(Status::from_file(format!("/proc/{pid}/status"))?.vmhwm.context("no VmHWM")? << 10)
}

/// Returns the bytes that a node has read from files so far, from the page cache or the disk (`rchar`).
pub fn bytes_read_so_far(node: &Node) -> anyhow::Result<u64> {
    let pid = node.pid().with_context(|| format!("{} does not run", node.name()))?;
    Ok(Io::from_file(format!("/proc/{pid}/io"))?.rchar)
}
