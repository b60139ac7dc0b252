//! The data that one node stores on its disk, and the keys that encrypt it.
//!
//! ```text
//! outbox ─► chunks, journal ─► crypto ─► storage (log, rows, snapshots)
//! ```
//! Nothing here opens a socket or knows another node.

pub mod chunks;
pub mod crypto;
pub mod journal;
pub mod outbox;
pub mod storage;
