//! Replication: Raft, and the mutual TLS that it runs over.
//!
//! ```text
//! peer (calls of other nodes), disk_probe, disk_space_monitor ─► consensus (openraft) ─► transport, machine
//! ```
//! Entries are opaque bytes here, which a `machine::StateMachine` interprets.
//! Nothing in this crate checks a caller's rights or decrypts content.

pub mod consensus;
pub mod disk_probe;
pub mod disk_space_monitor;
mod locked;
pub mod machine;
pub mod peer;
pub mod transport;
