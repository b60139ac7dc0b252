//! Fault tests: faults and slow links against real processes, the same workload and checks in a simulation, and faulty disks.
//!
//! `plantao_node_local::local_cluster` creates and drives the real clusters, as in the demo. Measurements show what a client sees
//! through the client library. Each binary of this package only calls [`chaos`], [`chaos_sim`] or [`chaos_disk`].

mod checks;
mod commands;
mod disk;
mod faults;
mod process;
mod run;
mod sim;
mod workload;

pub use commands::main as chaos;
pub use disk::command_line::main as chaos_disk;
pub use sim::command_line::main as chaos_sim;
