//! Patients' consents, with their gRPC service.

pub(crate) mod convert;
mod read;
mod service;

use crate::pipeline::handle;

handle! {
    /// Reads consents.
    pub(crate) struct Consents;
}
