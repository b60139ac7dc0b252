//! Generic building blocks: ids, cluster time, read access to rows, encodings, digests and the planted bugs.

pub mod cbor;
pub mod codec;
pub mod digest;
pub mod id;
pub mod planted;
pub mod time;
pub mod view;
