//! Tracks which peers this node reaches, at which address and over which route.

pub(crate) mod abridge;
pub(super) mod addresses;
pub(super) mod call_pool;
pub(super) mod delays;
pub(super) mod detours;
pub(super) mod heartbeat_delays;
pub mod reachability;
