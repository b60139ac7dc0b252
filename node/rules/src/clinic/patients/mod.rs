//! Patients: registration, demographics by version, search tokens.
//!
//! Search tokens are opaque here. A patient's first token stands for the CPF, and no two patients in any unit have the same first
//! token. A patient without a CPF gets [`NO_TOKEN`](crate::model::limits::NO_TOKEN) in its place. Patients may share the other tokens,
//! such as a family's telephone number.

mod commands;
mod distinct;
mod merge;
mod rights;
pub(crate) mod rows;

pub(crate) use commands::{check_patient_active, withdraw_patient};
pub(crate) use distinct::distinct_registrations_row_key;
pub(crate) use merge::check_separable;
pub(crate) use rights::scope;

pub use commands::{AmendPatient, RegisterPatient, TOKENS_MAX};
pub use distinct::{TellApart, distinct_registrations};
pub use merge::MergePatients;
