//! Receives an image from a client, replicates its chunks and commits it.

mod copies;
mod resume;
pub(super) mod session;
pub(super) mod single_call;
mod sites;
pub(super) mod steps;
pub(super) mod thumbnails;
