//! Tests the client against a fake node over real sockets and mutual TLS: retries, failover, import, load.
#![allow(clippy::unwrap_used, unreachable_pub)]

mod clinic;
mod gallery;
mod images;
mod import;
mod load;
mod retry;
mod sources;
mod transport;
mod watch;
