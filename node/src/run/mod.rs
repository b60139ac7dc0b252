//! Runs the node, and checks that it runs or would start: `plantaod run`, `probe` and `check-config`.

pub mod check_config;
pub mod daemon;
mod late_resources;
pub mod probe;
mod restart;
