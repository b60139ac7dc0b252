//! The values that the replication core and the rules share. The core (`node/base`, `node/store`, `node/raft`) builds on this
//! crate and never on the rules, so a type belongs here only if both sides need it.
//!
//! The crate is as pure as the rules: it reads no clock, random number, file or socket. The CBOR indexes of its types are part of
//! the replicated format.
#![deny(clippy::float_arithmetic, clippy::iter_over_hash_type, clippy::indexing_slicing)]

pub mod cbor;
pub mod digest;
pub mod id;
pub mod keys;
pub mod leadership;
pub mod level;
pub mod limits;
pub mod planted;
pub mod schema;
pub mod time;
pub mod view;

pub use id::*;
pub use time::{ClusterTime, Interval};
pub use view::{Changes, MemView, Overlay, View, ViewFault};
