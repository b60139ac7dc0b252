//! Applies one log entry: detects a retry, checks access, runs the rule of the command and writes the audit entry.

pub mod access;
pub mod apply;
mod lost_rights;
pub(crate) mod stored_outcomes;
