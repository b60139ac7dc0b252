//! The client library: connections with failover, retries that keep one request id, typed calls, and the upload and download of
//! images.
//!
//! ```text
//! images ─► services (typed calls) ─► attempts ─► watchdog ─► connect (sticky, failover) ─► plantao-net (mutual TLS)
//! ```
//! Nothing here decides a rule of the clinic, opens a data directory, or prints: callers get values and errors.
#![warn(missing_docs)]

mod attempts;
pub mod clinical;
mod cluster_clock;
pub mod connect;
pub mod country;
pub mod election;
pub mod error;
pub mod images;
pub mod operator_access;
pub mod patients;
pub mod record_fingerprint;
pub mod retry;
pub mod services;
pub mod topology;
mod tunnel_routes;
mod watchdog;

pub use connect::{AdminNode, Cluster, ConnectOptions};
pub use error::Error;
pub use plantao_net::id::{Id, id_for_label};
pub use services::WriteConfirmation;
