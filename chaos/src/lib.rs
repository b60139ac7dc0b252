//! Fault tests: faults and slow links against real processes, the same workload and checks in a simulation, and faulty disks.
//!
//! `plantao_node_local::local_network` creates and drives the real clusters, as in the demo. Measurements show what a client sees
//! through the client library. Each binary of this package only calls [`chaos`], [`chaos_sim`] or [`chaos_disk`].

mod checks;
mod commands;
mod directories;
mod disk;
mod faults;
mod half_dead;
mod history;
mod links;
mod model;
mod mutants;
mod plot;
mod printed;
mod process;
mod races;
mod relay;
mod relayed;
mod report;
mod rot;
mod run;
mod sim;
mod simulated;
mod workload;

pub use commands::main as chaos;
pub use disk::program::main as chaos_disk;
pub use sim::program::main as chaos_sim;
