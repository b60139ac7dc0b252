//! The data that one node stores on its disk, and the keys that encrypt it.
//!
//! ```text
//! outbox ─► chunks ─► crypto ─► storage (log, rows, snapshots)
//! ```
//! Nothing here opens a socket, knows another node or interprets a row. A `RowSchema` describes the rows to the store.

pub mod chunks;
pub mod crypto;
pub mod outbox;
pub mod storage;
