//! Encrypted chunks on this node and on its peers: where they are placed, and how they travel. Nothing here has a key.

pub mod bandwidth;
pub mod convert;
pub mod local;
pub mod peers;
pub(crate) mod placement;
pub(super) mod registration;
pub mod service;
pub mod upload_notes;
