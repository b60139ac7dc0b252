//! Replication: Raft, and the mutual TLS that it runs over.
//!
//! ```text
//! peer (calls of other nodes), disk_probe, disk_space ─► consensus (openraft) ─► transport ─► refusal
//! ```
//! Entries are sealed bytes here. Nothing in this crate checks a caller's rights or opens content.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

pub mod consensus;
pub mod disk_probe;
pub mod disk_space;
pub mod peer;
pub mod transport;
