//! The audit trail: one entry per applied command and per reported read, hash-chained.
//!
//! ```text
//! entry n+1 . previous = BLAKE3(encode_row(entry n))
//! ```
//! Entries are keyed by (log index, ordinal), so a watcher can resume exactly where it stopped. `sequence` proves that no entry
//! is missing. A retried request that gets its stored outcome leaves no entry.

mod by_patient;
pub(crate) mod chain;
mod commands;
mod rights;
pub(crate) mod rows;
mod run;

pub(crate) use chain::AuditAppender;
pub(crate) use rights::scope;

pub use crate::model::audit_entry::{Action, AuditEntry, Module, Object};
pub use by_patient::{OPENED_AGENDA_MS_MAX, visit_patient_audit};
pub use chain::{ChainFault, verify_chain};
pub use commands::{NoteReads, READS_MAX, ReadNote};
pub use run::{AuditRun, entry_digest};
