//! The calls about the clinic's data, with retries and failover.

mod batches;
mod computers;
mod dpo;
mod labels;
pub(super) mod people;
mod privacy;
mod programs;
pub(super) mod rpcs;
pub(super) mod undo;
pub(super) mod watch;
