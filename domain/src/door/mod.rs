//! The door, through which staff and programs reach another unit, and the browsers that it admits (`docs/decisions/replication.md`).
//!
//! The rules keep the rows. Whether a unit is out of service is known only to the running nodes, so they decide each admission.

mod commands;
pub mod devices;
pub mod rows;

pub use commands::{JudgeBrowsers, NoteBrowser, NoteDoorUse, RenewDoor};
pub use rows::{Browser, BrowserStanding, Door, Ports};
