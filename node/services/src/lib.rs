//! The gRPC services for programs (`api`) and operators (`admin`), and the background work of running a network.
//!
//! ```text
//! admin ─► health, join ─► api ─► todo ─► outages, protection ─► backups, plugged_disk, about ─► door ─► pages, tasks ◄─ telemetry
//!       └► notices, keys, privacy, oversight, lead, leases, members, survivor, upgrade
//! ```
//! No service knows the whole configuration or starts another one. `plantao-node-app` does that.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

pub mod about;
pub mod admin;
pub mod api;
mod backups;
pub mod compact;
mod computers;
pub mod door;
pub mod health;
pub mod join;
pub mod keys;
pub mod lead;
pub mod leases;
mod links;
pub mod lock;
pub mod members;
pub mod names;
pub mod notices;
pub mod outages;
pub mod oversight;
pub mod pages;
pub mod plugged_disk;
pub mod privacy;
pub mod processes;
pub mod protection;
mod sources;
pub mod survivor;
pub mod tasks;
pub mod telemetry;
pub mod time_floor;
pub mod time_of_day;
pub mod todo;
mod units;
pub mod upgrade;
mod warnings;
