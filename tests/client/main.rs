//! Tests the client against a fake node over real sockets and mutual TLS: retries, failover, import, load.
#![allow(clippy::unwrap_used, unreachable_pub)]

mod bench;
mod fake_images;
mod fake_node;
mod images;
mod import;
mod import_safety;
mod retry;
mod transport;
mod watch;
