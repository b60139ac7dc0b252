//! The background work of running a cluster, and the gRPC services for operators. Imports run down and along the arrows.
//!
//! ```text
//! cluster   notices
//! leadership   privacy
//! health                                  judges what the features below report
//! upgrade ─► members ─► keys, lock ─► erasure ─► backup        computers ─► erasure
//! certificates   gateway   maintenance   processes   telemetry ─► tasks
//! signals   operator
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
mod operator;
pub mod privacy;
pub mod processes;
pub mod signals;
pub mod tasks;
pub mod telemetry;

#[cfg(test)]
#[path = "../../clinic/src/samples.rs"]
mod samples;
pub mod upgrade;
