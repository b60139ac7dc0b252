//! What staff and their programs do with agendas and records.

pub(crate) mod access;
pub(crate) mod agenda;
pub(crate) mod audit_trail;
pub(crate) mod bad_input;
pub(crate) mod batches;
pub(crate) mod fhir;
mod free_times;
pub(crate) mod import;
pub(crate) mod import_service;
pub(crate) mod people;
pub(crate) mod requests;
pub(crate) mod secrecy;
pub(crate) mod undo;
pub(crate) mod unknown_fields;
pub(crate) mod web_app;
