//! Locked servers: which units have a key store, which unlock servers hold their secrets, and which are blocked
//! (docs/decisions/security.md).
//!
//! Unlocking needs no majority, so the unlock servers decide from their own files. These rows hold no secret. They let every node
//! report a missing unit, and carry a block to that unit's browsers and to an unlock server that was offline.

mod commands;
pub mod rows;

pub use commands::{NoteLock, OrderLock};
pub use rows::{LockReport, LockRow, UnlockOrder};
