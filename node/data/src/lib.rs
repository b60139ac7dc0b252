//! A node's handling of clinic data: reads and writes, images, the proof of their copies, the archive and its drills.
//!
//! ```text
//! drill ─► archive, proof ─► images ─► requests ─► deadline          metrics: named here, recorded by all
//! ```
//! Functions here take domain values. `plantao-node-services` translates the public and admin APIs into them.

pub mod archive;
pub mod deadline;
pub mod drill;
pub mod images;
pub mod metrics;
pub mod proof;
pub mod requests;

#[cfg(test)]
mod samples;
