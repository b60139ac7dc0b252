//! Units, professionals and rooms, with their gRPC service.

pub(crate) mod convert;
pub(super) mod entries;
mod service;
pub mod units;

use crate::pipeline::handle;

handle! {
    /// Lists units, professionals and rooms.
    pub(crate) struct Directory;
}
