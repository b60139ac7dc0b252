//! Faults and thin lines against real processes, the same workload and checks against a simulated network, and disks that lie.
//!
//! Real networks are made and driven by `plantao_node_local::local_network`, as in the demonstration; what is measured is what a
//! program sees through the client. The programs of this package are one line each: [`chaos`], [`chaos_sim`] and [`chaos_disk`].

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
