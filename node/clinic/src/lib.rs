//! A node's handling of a clinic's data: the pipeline that all requests share, and each feature with its gRPC service.
//!
//! ```text
//! plaintext, programs, people, batches, fuzzing
//! imports, privacy, pending, computers                  the features: each imports only from the rows below it
//! undo, records, images
//! agenda
//! patients, audit, directory
//! grpc        parses calls, and converts ids, pages, errors and outcomes
//! calls       identifies the caller, and sends a write to the log or to the outbox
//! outbox      accepts and delivers writes while the node has no majority
//! drafts      encrypts every kind of write into its command
//! pipeline    `Requests`: rows, keys, rights, the audited read and the proposal
//! journal, scan, state_machine, metrics    the journal of reads, scans of the rows, and the rules as Raft sees them
//! ```
//! `Requests` has only what all features share. A feature's methods are on its own handle, which borrows a `Requests`:
//! `Agenda::new(&requests).free_times(…)`.

pub mod agenda;
pub mod audit;
mod batches;
pub mod calls;
pub mod computers;
pub mod directory;
mod drafts;
pub mod fuzzing;
pub mod grpc;
pub mod images;
pub mod imports;
pub mod journal;
pub mod metrics;
pub mod outbox;
pub mod patients;
pub mod pending;
pub mod people;
pub mod pipeline;
pub mod plaintext;
pub mod privacy;
pub mod programs;
mod records;
pub mod scan;
pub mod state_machine;
pub mod undo;

#[cfg(test)]
pub mod samples;
