//! The rules of the clinic, as one pure function over values.
//!
//! ```text
//! Envelope ──► apply(&View, LogId, &Envelope) ──► Applied { outcome, changes, audit }
//!                    reads rows                    the shell writes the changes in one batch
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
//! command    the list of commands: number, fields, rule
//! security   key rotation, erasure, the data protection officer's work, backups of other computers
//! clinic     patients, agenda, records, consents, images, staff, imports, provisional work, the audit trail
//! ops        members, leadership, keys, certificates, backups, the gateway, the lock, notices
//! model      the `Rule` trait, row helpers, outcomes, limits, format levels
//! base       ids, cluster time, `View`, encodings
//! ```
//! How a command is added: `docs/contributing.md`.
#![deny(clippy::float_arithmetic, clippy::iter_over_hash_type, clippy::indexing_slicing)]

pub mod access;
pub mod agenda;
mod answers;
mod apply;
pub mod archive;
pub mod audit;
pub mod bounds;
mod cbor;
pub mod certificates;
pub mod clock_ahead;
pub mod codec;
pub mod command;
pub mod computers;
pub mod consents;
pub mod digest;
pub mod directory;
pub mod door;
mod erasures;
pub mod id;
pub mod identifiers;
pub mod images;
pub mod imports;
mod keys;
mod lapse;
pub mod lead;
mod level;
pub mod lock;
mod members;
pub mod notices;
pub mod outcome;
pub mod oversight;
pub mod patients;
pub mod people;
pub mod planted;
pub mod privacy;
pub mod provisional;
pub mod purge;
pub mod records;
pub mod retirement;
pub mod rotation;
mod row;
pub mod rows;
mod rule;
pub mod separation;
mod terms;
pub mod time;
pub mod time_of_day;
pub mod todo;
mod trail;
pub mod upgrade;
pub mod view;
pub mod waits;

pub use apply::{Applied, apply, is_allowed, outcome_before_rule, predict, stays_in_unit};
pub use audit::chain::chain_at;
pub use command::{Actor, Command, Envelope, Role, Sealed};
pub use id::*;
pub use members::{cluster, layout, recovery};
pub use outcome::{Outcome, Rejection};
pub use time::{ClusterTime, Interval};
pub use view::{Changes, MemView, Overlay, View, ViewFault};
