//! Registrations of patients: their ids, merges and search, with their gRPC service.

pub(crate) mod consents;
pub(crate) mod convert;
pub(super) mod labels;
pub(super) mod merges;
pub(super) mod phones;
pub(crate) mod search;
mod service;
