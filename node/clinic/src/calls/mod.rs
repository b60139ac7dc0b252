//! A call on the public port: who makes it, what a program may reach, and whether a write goes to the log or to the outbox.

mod actor;
mod merges;
pub(crate) mod reach;
mod write;

use crate::pipeline::handle;

handle! {
    /// Identifies callers, and begins their reads and writes.
    pub struct Calls;
}
