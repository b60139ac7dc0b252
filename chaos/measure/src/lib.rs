//! The commands of `chaos` that measure real processes, one module for each.
//!
//! The test build does not optimise this crate. Each `run` returns a boxed future, so that its code is compiled here and not in
//! the optimised crate that awaits it. Take figures from a release build.

mod alternation;
pub mod bit_flips;
pub mod catch_up;
mod cgroup;
pub mod compare;
pub mod cost;
pub mod etcd;
pub mod failover;
pub mod growth;
pub mod large_image;
pub mod many_chunks;
pub mod nine_nodes;
pub mod overload;
pub mod power_cuts;
mod restarts;
pub mod scale;
pub mod shortages;
pub mod thin_line;
