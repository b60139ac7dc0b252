//! The daemon `plantaod`: its command lines, on top of the crates in the folders beside `src`.
//!
//! ```text
//! cmd ─► app ─► services ─► data ─► raft ─► store ─► base          cmd ─► local (processes of the demo)
//! ```
//! Each crate may use those to its right. This one re-exports their modules, so a path such as `plantao_node::storage` does not
//! depend on the crate that holds the module.

pub mod cmd;
#[doc(hidden)]
pub mod fuzzing;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub use plantao_node_app::{app, config};
pub use plantao_node_base::{clock, entropy, work};
pub use plantao_node_data::{archive, drill, images, proof, requests};
pub use plantao_node_local::local_network;
pub use plantao_node_raft::{consensus, disk_space, transport};
pub use plantao_node_services::monitoring::{health, notices};
pub use plantao_node_services::{admin, api, join, lead, lock, members, survivor, tasks, telemetry, upgrade};
pub use plantao_node_store::{chunks, crypto, journal, storage};

/// The peer plane: what nodes ask of each other.
pub mod peer {
    pub use plantao_node_data::images::chunk_service::{self, PeerChunkService};
    pub use plantao_node_raft::peer::*;
}
