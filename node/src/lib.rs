//! The daemon `plantaod`: its command lines, on top of the crates in the folders beside `src`.
//!
//! ```text
//! cmd ─► app ─► services ─► data ─► raft ─► store ─► base          cmd ─► local (processes of the demo)
//! ```
//! Each crate may use those to its right.

pub mod cmd;
#[doc(hidden)]
pub mod fuzzing;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
