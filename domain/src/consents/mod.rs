//! Consents: given once, taken back at most once, never undone; each step stays as it was written.

mod commands;
mod objection;
mod rights;
pub(crate) mod rows;

pub(crate) use commands::{GrantConsent, RevokeConsent};
pub(crate) use rights::scope;
pub use rights::takes_revocations;

pub use commands::{PURPOSES_MAX, covers, covers_now};
pub use objection::NoteObjection;
