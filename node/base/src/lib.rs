//! The lowest layer of the node: clock, entropy, tasks and threads, and the forms in which components declare their settings.
//!
//! Nothing here knows the log, the network or a patient.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

pub mod clock;
pub mod config;
pub mod entropy;
pub mod machine;
pub mod memory;
pub mod work;
