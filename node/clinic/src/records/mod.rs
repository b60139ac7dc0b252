//! Patient records and charts, with their gRPC service.

pub(super) mod allergies;
pub(super) mod chart;
pub(crate) mod convert;
pub(super) mod gaps;
pub(crate) mod held;
mod read;
mod service;

use crate::pipeline::handle;

handle! {
    /// Reads records and charts.
    pub(crate) struct Records;
}
