//! Units, professionals and rooms, with their gRPC service.

pub(crate) mod convert;
pub(super) mod entries;
mod service;
pub mod units;
