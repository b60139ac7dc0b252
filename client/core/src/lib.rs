//! The client library: mutual TLS with an identity in the certificate, channels with failover, retries that keep one request id,
//! typed calls, image upload and download, the certificate authority (CA), and archive files.
//!
//! ```text
//! images ─► services (typed calls) ─► retry ─► connect (sticky, failover) ─► transport (mutual TLS)
//! ```
//! The node is built on this crate, so a change here rebuilds all of it. Code that only tools need belongs in `plantao-client`,
//! which re-exports these modules. Nothing here decides a rule of the clinic, opens a data directory, or prints.
#![warn(missing_docs)]

pub mod archive;
pub mod clinical;
pub mod config;
pub mod connect;
pub mod country;
mod detour;
pub mod error;
pub mod essence;
mod files;
pub mod id;
pub mod identity;
pub mod images;
pub mod lock;
pub mod medium;
mod network_clock;
pub mod pki;
pub mod process;
pub mod retry;
pub mod routes;
pub mod services;
pub mod shell;
mod silence;
pub mod time;
pub mod topology;
pub mod transport;
pub mod volume;
pub mod words;
pub mod work;

pub use connect::{AdminNode, Cluster, ConnectOptions};
pub use error::Error;
pub use id::{Id, id_for_label};
pub use plantao_client_formats::text_file;
pub use services::Written;
