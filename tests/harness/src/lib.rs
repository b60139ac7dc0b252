//! The harness of the tests in `tests/it` and of `chaos`: clusters of real processes, and the world around them.
//!
//! ```text
//! browser        plays a scenario of tests/browser on a site
//! site, manual   servers that were installed with the commands of the manual
//! clinic         units, patients, bookings and images on a cluster, and the checks after a load
//! probes, scan   calls that our client would never make, and the search for leaked plaintext
//! cluster, cli   a `LocalCluster` with links that can be cut, and the CLI against a cluster
//! machine        clocks, disks and the memory of a process
//! network        namespaces, NAT, slow links, and servers for names and mail
//! benchmark, command, programs, seed, wait
//! ```
//! A module imports only from its own line and those below. `plantao-node-local` starts the nodes, as it does for the demo.
//! The simulation in `chaos/src/sim` starts no process, and has its own network, clocks and disks.
//!
//! Code that only tests call panics on a failure. Code that `chaos` calls returns the error, which decides the exit code.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on says where")]

pub mod benchmark;
pub mod browser;
pub mod cli;
pub mod clinic;
pub mod cluster;
pub mod command;
pub mod machine;
pub mod manual;
pub mod network;
pub mod probes;
pub mod programs;
pub mod scan;
pub mod seed;
pub mod site;
pub mod wait;
