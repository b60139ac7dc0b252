//! Each node's archive, the copies of it, restore drills and the proof of 3-2-1, with their admin services.

pub mod archive;
mod convert;
pub(crate) mod copies;
pub mod drill;
pub mod outbox_service;
pub mod plugged_disk;
pub mod proof;
pub mod service;
