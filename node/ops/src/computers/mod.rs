//! Judges the backups of the clinic's other computers, and serves their accounts.

mod convert;
pub mod service;
pub(crate) mod status;
mod time_left;
