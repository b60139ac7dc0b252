//! The deterministic simulation: whole nodes of `plantao_node` in one thread, with a simulated network, simulated time, and disks
//! that lose unflushed data. One seed decides everything that happens, so the same seed repeats the run.
//!
//! ```text
//!  programs ── client, mutual TLS ──► [ node: api, requests, sealing, consensus, state ] ── mutual TLS ──► other nodes
//!                                          │ log: log.rs        │ rows: engine.rs      sockets: sockets.rs
//!                                          └ flushed later, lost at a power cut ┘   files of chunks and outbox: chunks.rs
//!  each tick: injector.rs begins and ends faults, invariants.rs checks every node, trace.rs hashes the status
//! ```
//! docs/testing.md lists which parts of the product run in the simulation.

mod chunks;
pub(crate) mod cluster;
mod cluster_time;
pub(crate) mod command_line;
mod engine;
mod injector;
mod invariants;
mod link;
mod log;
mod members;
mod operator;
mod outboxes;
mod privacy;
pub(crate) mod run;
mod server_faults;
mod sockets;
mod trace;
mod two_sites;
mod uplink;
