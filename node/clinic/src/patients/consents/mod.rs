//! The gRPC service for patients' consents.

pub(crate) mod convert;
mod service;
