//! The daemon `plantaod`: its command lines, on top of the crates in the folders beside `src`.
//!
//! ```text
//! program ─► setup, run, restore, extract, inspect, quorum, lock, drill ─► archive, key_store, bootstrap ─► common
//! ```
//! `program` parses the command line. Each command's folder may use the shared folders to its right.

mod archive;
pub mod bootstrap;
pub mod common;
mod drill;
pub mod extract;
#[doc(hidden)]
pub mod fuzzing;
pub mod inspect;
mod key_store;
mod lock;
pub mod man_pages;
mod program;
pub mod quorum;
pub mod restore;
pub mod run;
pub mod setup;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod unlock;

pub use program::main;
