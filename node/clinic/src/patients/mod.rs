//! Registrations of patients: their ids, merges and search, with their gRPC service.

pub(crate) mod consents;
pub(crate) mod convert;
pub mod erasure_tokens;
pub(super) mod labels;
mod read;
pub mod search;
mod service;

use crate::pipeline::handle;

handle! {
    /// Reads and searches patients.
    pub struct PatientRegistry;
}
