//! The gRPC services for programs (`api`) and operators (`admin`), and the background work of running a cluster.
//!
//! ```text
//! admin ─► join ─► api ─► monitoring, with about and door ─► tasks ◄─ telemetry
//!       └► keys, privacy, oversight, lead, leases, members, survivor, upgrade
//! ```
//! No service knows the whole configuration or starts another one. `plantao-node-app` does that.

pub mod about;
pub mod admin;
pub mod api;
pub mod compact;
pub mod door;
pub mod join;
pub mod keys;
pub mod lead;
pub mod leases;
pub mod lock;
pub mod members;
pub mod monitoring;
pub mod names;
pub mod oversight;
pub mod privacy;
pub mod processes;
pub mod survivor;
pub mod tasks;
pub mod telemetry;
pub mod time_floor;
pub mod time_of_day;
pub mod upgrade;
