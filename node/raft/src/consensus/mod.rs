//! Raft: the storage, network and state machine that openraft needs, and the interface for the rest of the node.
//!
//! Only this folder names openraft. Other modules get our own types, byte strings and indexes.
//!
//! ```text
//! write: forward ─► proposal_batch ─► the leader's handle ─► adapter: log ─► peers ─► state machine ─► domain::apply
//! read:  forward ─► read_index ─► wait until that index is applied
//! ```
//! `leadership`, `hello`, `links`, `disk`, `time` and `identity` keep that path working on real servers.

mod adapter;
mod assurance;
pub mod forward;
pub mod handle;
mod identity;
mod leadership;
mod links;
pub mod proposal_batch;
mod read_index;
mod settings;
pub mod status;
mod time;

pub use adapter::{convert, log_store, network, offline, pace, profile, state_machine, types};
pub use identity::{incarnations, peer_memory, recognition};
pub use leadership::{disk_space, leader_tasks, membership};
pub use links::reachability;
pub use time::{clock_skew as agreement, clocks, steady};

pub use adapter::checkpoints::{checkpoints, snapshots};
pub use adapter::convert::{ClusterIdentity, HeaderError};
pub use adapter::inbound::InboundError;
pub use adapter::network::Network;
pub use adapter::pace::ReplicationPacer;
pub use adapter::state_machine::Progress;
pub use forward::{ForwardError, Forwarder, LinearizeError};
pub use handle::{Consensus, NotApplied, Parts, ProposeError, StartError, Stopped};
pub use identity::announcement::{Announcement, announce_stop};
pub use identity::chains::DigestComparer;
pub use identity::peer_memory::{Connection, Objection};
pub use identity::recognition::{RollbackDetector, StartState};
pub use identity::removed::is_removed;
pub use identity::suspension::Suspension;
pub use leadership::disk_space::{DiskSpace, DiskSpaceTable};
pub(crate) use leadership::disk_timer::SLOW_PROBES_MIN;
pub use leadership::disk_timer::{DiskTimer, TimedWrite};
pub use leadership::fitness::DiskFault;
pub use leadership::leader_tasks::{ClockWarning, HandoverDriver, HandoverPlan, LeaderTasks};
pub use leadership::membership::{ChangeError, LeaderPreference, TransferError};
pub use leadership::stalled_lead::watch_for_stalled_leader;
pub use leadership::succession::FastFailover;
pub use leadership::tenure::{Tenure, Tenures};
pub(crate) use links::abridge;
pub use links::link_probe::{PeerAddresses, watch_links};
pub use links::programs::{NodeVersion, fetch_versions};
pub use links::reachability::{Link, Reachability};
use plantao_domain::planted::{Bug, planted};
pub use read_index::ReadError;
pub use settings::RaftSettings;
pub use status::{MemberStatus, Role, Status};
pub use time::cluster_time::TimeAhead;

#[cfg(test)]
mod tests;
