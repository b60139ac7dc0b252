//! Patient records and charts, with their gRPC service.

pub(super) mod allergies;
pub(super) mod chart;
pub(crate) mod convert;
pub(super) mod gaps;
mod service;
