//! The free space and the latency of the disk that holds the Raft log.

pub mod space;
pub(super) mod timer;
