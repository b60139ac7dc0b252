//! What a node does with the data of a clinic: reads and writes, images, the proof of their copies, the archive and its drills.
//!
//! ```text
//! drill ─► archive, proof ─► images ─► requests ─► deadline          metrics: named here, recorded by all
//! ```
//! Functions here take values of the domain. `plantao-node-services` translates the public and the admin plane into them.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

pub mod archive;
pub mod deadline;
pub mod drill;
pub mod images;
pub mod metrics;
pub mod proof;
pub mod requests;

#[cfg(test)]
mod samples;
