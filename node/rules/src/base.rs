//! The types that the rules share with the replication core.

pub use plantao_node_types::{cbor, digest, id, planted, time, view};
