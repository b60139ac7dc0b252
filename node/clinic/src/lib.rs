//! A node's handling of clinic data: reads and writes, images, the proof of their copies, the archive and its drills.
//!
//! ```text
//! drill ─► archive, proof ─► images ─► requests ─► deadline          metrics: named here, recorded by all
//! ```
//! Functions here take domain values. `plantao-node-ops` translates the public and admin APIs into them.

pub mod agenda;
pub mod audit;
mod batches;
pub mod board;
pub mod computers;
pub mod directory;
mod fuzzing;
pub mod grpc;
pub mod images;
pub mod imports;
pub mod journal;
pub mod metrics;
pub mod outbox;
mod patients;
pub mod people;
pub mod pipeline;
pub mod privacy;
pub mod programs;
mod records;
pub mod scan;
pub mod state_machine;
pub mod undo;

#[cfg(test)]
pub mod samples;
