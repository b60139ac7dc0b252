//! Patients: registration, demographics by version, search tokens.
//!
//! Tokens are opaque here. The first of a list stands for the CPF: no two patients hold the same one first, in any
//! unit. Who has no CPF gets [`NO_TOKEN`](crate::bounds::NO_TOKEN) in its place. The others (telephones of a family) are
//! shared freely.

mod apart;
mod commands;
mod merge;
mod rights;
pub(crate) mod rows;

pub(crate) use apart::apart_key;
pub(crate) use commands::{AmendPatient, RegisterPatient, check_active, withdraw};
pub(crate) use merge::check_separable;
pub(crate) use rights::scope;

pub use apart::{TellApart, told_apart};
pub use commands::TOKENS_MAX;
pub use merge::Merge;
