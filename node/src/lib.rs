//! The daemon: replication, storage, sealing, and the services of one node.
//!
//! Layers, each may use those below it: `cmd` → `app` → `api`, `admin` → `notices` → `protection`, `outages`, `leases` → `drill` → `archive` → `health`, `join`, `peer` → `images`,
//! `members`, `survivor`, `upgrade` → `requests` → `consensus` → `chunks`, `journal`, `storage`, `transport`, `crypto` →
//! `telemetry`, `clock`, `entropy`, `work`. Only `app` wires components. Each component names its settings, with the words of
//! `config`, which lists them all.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

mod about;
pub mod admin;
pub mod api;
pub mod app;
pub mod archive;
pub mod chunks;
pub mod clock;
pub mod cmd;
pub mod config;
pub mod consensus;
pub mod crypto;
mod deadline;
pub mod disk_space;
pub mod drill;
pub mod entropy;
#[doc(hidden)]
pub mod fuzzing;
pub mod health;
pub mod images;
pub mod join;
pub mod journal;
pub mod lead;
mod leases;
pub mod local_network;
mod machine;
pub mod members;
mod metrics;
pub mod notices;
mod outages;
pub mod peer;
pub mod proof;
mod protection;
mod refusal;
pub mod requests;
pub mod storage;
pub mod survivor;
pub mod tasks;
pub mod telemetry;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
pub mod transport;
pub mod upgrade;
pub mod work;
