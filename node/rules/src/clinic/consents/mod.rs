//! Consents. Each is granted once and revoked at most once. A revocation is final, and stored versions never change.

mod commands;
mod objection;
mod rights;
pub(crate) mod rows;

pub use rights::may_record_revocation;
pub(crate) use rights::scope;

pub use commands::{GrantConsent, PURPOSES_MAX, RevokeConsent, covers_purpose_at, covers_purpose_now};
pub use objection::NoteObjection;
