//! Raft: what openraft needs from us, and what the rest of the node may know of it.
//!
//! Only this folder names openraft. What it hands to the others are our own types, byte strings and indexes.

mod addresses;
pub mod agreement;
mod checkpoints;
pub mod clocks;
mod cluster_time;
mod contradiction;
pub mod convert;
pub mod convoy;
pub mod disk_space;
pub mod forward;
mod greetings;
pub mod handle;
mod hello;
mod inbound;
pub mod incarnations;
pub mod leader_tasks;
pub mod log_store;
pub mod membership;
pub mod network;
pub mod offline;
mod open_call;
pub mod pace;
pub mod peer_memory;
pub mod profile;
mod programs;
pub mod reachability;
mod read_index;
pub mod recognition;
mod removed;
mod settings;
mod standing;
mod starts;
pub mod state_machine;
pub mod status;
pub(crate) mod steady;
mod succession;
mod suspension;
mod tenure;
pub mod types;
mod vacancy;

pub use checkpoints::{checkpoints, snapshots};
pub use cluster_time::Ahead;
pub use convert::{Affiliation, HeaderError};
pub use disk_space::{DiskSpace, DiskSpaceTable};
pub use forward::{ForwardError, Forwarder, LinearizeError};
pub use greetings::{Whereabouts, watch_links};
pub use handle::{Consensus, NotApplied, Parts, ProposeError, StartError, Stopped};
pub use inbound::InboundError;
pub use leader_tasks::{ClockWarning, LeaderTasks, Orders, Steering};
pub use membership::{ChangeError, TransferError, Wishes};
pub use network::Network;
pub use pace::Pace;
pub use peer_memory::{Connection, Objection};
use plantao_domain::planted::{Bug, planted};
pub use programs::{Program, ask_programs};
pub use reachability::{Link, Reachability};
pub use read_index::ReadError;
pub use recognition::{Begun, Recognition};
pub use removed::is_removed;
pub use settings::RaftSettings;
pub use state_machine::Progress;
pub use status::{MemberStatus, Role, Status};
pub use succession::Succession;
pub use suspension::Suspension;
pub use tenure::{Tenure, Tenures};

#[cfg(test)]
mod tests;
