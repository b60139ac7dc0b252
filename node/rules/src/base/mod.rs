//! Generic building blocks: the encodings of envelopes and outcomes, and the types that the rules share with the replication core.

pub mod codec;

pub use plantao_node_types::{cbor, digest, id, planted, time, view};
