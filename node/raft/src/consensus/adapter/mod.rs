//! Implements the local parts that openraft needs from an application: types, settings, log and state machine.

pub(super) mod learner_heartbeats;
pub mod log_store;
pub mod offline;
pub mod pacer;
pub mod raft_config;
pub mod state_machine;
pub mod types;
