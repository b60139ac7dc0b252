//! Checks that a node is the member that it claims to be, and not a clone or a rolled-back node.

mod convert;
pub(super) mod digest_comparison;
pub mod incarnations;
mod local_digests;
pub(super) mod log_conflict;
pub mod peer_memory;
pub(super) mod peer_progress;
pub mod rollback_detector;
pub(super) mod suspension;
