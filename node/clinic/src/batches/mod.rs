//! Many writes in one call, with their gRPC service. `pipeline::batch` proposes them as one entry.

mod convert;
mod service;
pub(crate) mod write;

use crate::pipeline::handle;

handle! {
    /// Writes batches.
    pub(crate) struct Batches;
}
