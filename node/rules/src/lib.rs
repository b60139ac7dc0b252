//! The rules of the clinic, as one pure function over values.
//!
//! ```text
//! Envelope ──► apply(&View, LogId, &Envelope) ──► Applied { outcome, changes, audit }
//!                    reads rows                    the node writes the changes in one batch
//! ```
//! Nothing here reads a clock, a random number, a file or a socket, and nothing iterates in hash order: every replica that
//! applies the same log holds the same rows, byte for byte. Content that names or describes a person arrives encrypted and is
//! never decrypted here.
//!
//! Each folder inside `ops`, `clinic` and `security` is one area, with its commands, rights, limits and rows. A module imports
//! only from modules below it:
//! ```text
//! rows       the rows of all areas, for readers of the state
//! engine     applies one log entry: retries, access, the command's rule, the audit entry
//! codec      the stored bytes of envelopes and outcomes
//! command    the list of commands: number, fields, rule
//! security   key rotation, erasure, the data protection officer's work, backups of other computers
//! clinic     patients, agenda, records, consents, images, staff, imports, provisional work, the audit trail
//! ops        members, leadership, keys, certificates, backups, the gateway, the lock, notices
//! model      the `Rule` trait, row helpers, outcomes, limits, format levels
//! base       ids, cluster time, `View`, the encoding of rows
//! ```
//! How a command is added: `docs/contributing.md`.
#![deny(clippy::float_arithmetic, clippy::iter_over_hash_type, clippy::indexing_slicing)]

pub mod base;
pub mod clinic;
pub mod codec;
pub mod command;
pub mod engine;
pub mod model;
pub mod ops;
pub mod rows;
pub mod security;

pub use base::id::*;
pub use base::time::{ClusterTime, Interval};
pub use base::view::{Changes, MemView, Overlay, View, ViewFault};
pub use clinic::audit::chain::chain_digest_at;
pub use command::{Actor, Command, Envelope, Role, Sealed};
pub use engine::apply::{
    ApplyOutput, actor_has_right, apply, predict_outcome, retry_or_admission_refusal, stays_in_unit,
};
pub use model::outcome::{Outcome, Rejection};
pub use ops::members::{cluster, layout, recovery};
