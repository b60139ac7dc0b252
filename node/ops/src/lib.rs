//! The gRPC services for programs (`api`) and operators (`admin`), and the background work of running a cluster.
//!
//! ```text
//! admin ─► join ─► api ─► monitoring, with about and door ─► tasks ◄─ telemetry
//!       └► keys, privacy, oversight, lead, leases, members, survivor, upgrade
//! ```
//! No service knows the whole configuration or starts another one. `plantao-node-app` does that.

pub mod backup;
pub mod certificates;
pub mod cluster;
pub mod computers;
pub mod erasure;
pub mod gateway;
pub mod health;
pub mod keys;
pub mod leadership;
pub mod lock;
pub mod maintenance;
pub mod members;
pub mod notices;
pub mod privacy;
pub mod processes;
pub mod signals;
pub mod tasks;
pub mod telemetry;

#[cfg(test)]
#[path = "../../clinic/src/samples.rs"]
mod samples;
pub mod upgrade;
