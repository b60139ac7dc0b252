//! Tracks which peers this node reaches, at which address and over which route.

pub(crate) mod abridge;
pub(super) mod addresses;
pub(super) mod delays;
pub(super) mod detours;
pub(super) mod hello;
pub(super) mod link_probe;
pub(super) mod open_call;
pub(super) mod programs;
pub mod reachability;
