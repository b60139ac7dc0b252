//! What one node keeps on its disk, and the keys that seal it.
//!
//! ```text
//! outbox ─► chunks, journal ─► crypto ─► storage (log, rows, snapshots)
//! ```
//! Nothing here opens a socket or knows another node.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

pub mod chunks;
pub mod crypto;
pub mod journal;
pub mod outbox;
pub mod storage;
