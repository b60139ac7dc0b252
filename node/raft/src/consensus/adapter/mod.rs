//! Implements the local parts that openraft needs from an application: types, settings, log and state machine.

pub(super) mod checkpoints;
pub mod convert;
pub(super) mod heartbeats;
pub(super) mod inbound;
pub mod log_store;
pub mod network;
pub mod offline;
mod own_writes;
pub mod pace;
pub mod profile;
pub mod state_machine;
pub mod types;
