//! Raft: the storage, network and state machine that openraft needs, and the interface for the rest of the node.
//!
//! Only this folder names openraft. Other modules get our own types, byte strings and indexes.

mod addresses;
pub mod agreement;
mod announcement;
mod checkpoints;
pub mod clocks;
mod cluster_time;
pub mod convert;
mod detours;
pub mod disk_space;
pub mod forward;
mod greetings;
pub mod handle;
mod heartbeats;
mod hello;
mod inbound;
pub mod incarnations;
mod leader_reach;
pub mod leader_tasks;
mod log_conflict;
pub mod log_store;
pub mod membership;
pub mod network;
pub mod offline;
mod open_call;
pub mod pace;
pub mod peer_memory;
mod peer_progress;
pub mod profile;
mod programs;
pub mod proposal_batch;
pub mod reachability;
mod read_index;
pub mod recognition;
mod removed;
mod row_verification;
mod settings;
mod stalled_transfer;
pub mod state_machine;
pub mod status;
pub mod steady;
mod succession;
mod suspension;
mod tenure;
pub mod types;

pub use announcement::{Announcement, take_leave};
pub use checkpoints::{checkpoints, snapshots};
pub use cluster_time::Ahead;
pub use convert::{Affiliation, HeaderError};
pub use disk_space::{DiskSpace, DiskSpaceTable};
pub use forward::{ForwardError, Forwarder, LinearizeError};
pub use greetings::{PeerAddresses, watch_links};
pub use handle::{Consensus, NotApplied, Parts, ProposeError, StartError, Stopped};
pub use inbound::InboundError;
pub use leader_tasks::{ClockWarning, HandoverDriver, HandoverPlan, LeaderTasks};
pub use membership::{ChangeError, LeaderPreference, TransferError};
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

/// The released name of [`proposal_batch`].
#[doc(hidden)]
pub use self::proposal_batch as convoy;

/// The released name of [`PeerAddresses`].
#[doc(hidden)]
pub use greetings::PeerAddresses as Whereabouts;

/// The released name of [`HandoverPlan`].
#[doc(hidden)]
pub use leader_tasks::HandoverPlan as Orders;

/// The released name of [`HandoverDriver`].
#[doc(hidden)]
pub use leader_tasks::HandoverDriver as Steering;

/// The released name of [`LeaderPreference`].
#[doc(hidden)]
pub use membership::LeaderPreference as Wishes;

#[cfg(test)]
mod tests;
