//! Locked computers: which units have a box, who keeps their secrets, and which are blocked (docs/decisions/security.md).
//!
//! Opening a box needs no majority, so the keepers decide by files of their own. These rows hold no secret. They let every node
//! report a unit that is gone, and carry a block to its browsers and to a keeper that was away.

mod commands;
pub mod rows;

pub use commands::{NoteLock, OrderLock};
pub use rows::{Lock, LockRow, Order};
