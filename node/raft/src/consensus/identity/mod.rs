//! Checks that a node is the member that it claims to be, and not a clone, a rolled-back node or a removed member.

pub(super) mod announcement;
pub(super) mod chains;
pub mod incarnations;
pub(super) mod log_conflict;
mod own_chain;
pub mod peer_memory;
pub(super) mod peer_progress;
pub mod recognition;
pub(super) mod removed;
pub(super) mod suspension;
