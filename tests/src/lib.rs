//! A cluster of real nodes on loopback for the tests: processes of the daemon, a fresh CA, clients of every identity, and faults
//! on demand.
//!
//! ```text
//! test ─► clients ─► 127.a.b.n:7400 public ┐
//!                    127.a.b.n:7401 admin  ├ plantaod (a process)
//! other nodes ─► proxy 127.a.b.n:7412 ─► 127.a.b.n:7402 peer ┘
//! ```
//! Each node has its own address in 127/8, derived from this process's id, so no free port is ever searched for and a restarted
//! node keeps its address. Every connection between nodes passes through a test proxy, which can cut the link between two of
//! them. However a test ends, dropping the [`cluster::TestCluster`] kills its processes, and only those.
#![allow(clippy::unwrap_used, reason = "what a test cannot go on from, it says where")]
#![allow(clippy::missing_panics_doc, reason = "the same")]

pub mod benchmark;
pub mod cluster;
pub mod fuzz;
pub mod json_tables;
pub mod links;
pub mod scan;
pub mod transport;
pub mod wait;
