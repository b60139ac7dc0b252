//! Checks that a node is the member that it claims to be, and not a clone or a rolled-back node.
//!
//! A *start* is one run of a node's process, and has a random id. An *objection* is a peer's reason to refuse a start.

mod convert;
pub(super) mod digest_comparison;
pub mod incarnations;
mod local_digests;
pub(super) mod log_conflict;
pub mod peer_memory;
pub(super) mod peer_progress;
pub mod rollback_detector;
pub(super) mod suspension;
