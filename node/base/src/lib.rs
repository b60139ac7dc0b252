//! The lowest layer of the node: clock, entropy, tasks and threads, and the means by which components declare their settings.
//!
//! Nothing here knows about the log, networking or patients.

pub mod clock;
pub mod config;
pub mod entropy;
pub mod memory;
pub mod procfs;
pub mod work;
