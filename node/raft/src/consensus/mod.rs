//! Raft: the storage, network and state machine that openraft needs, and the interface for the rest of the node.
//!
//! Only this folder names openraft. Other modules get our own types, byte strings and indexes.
//!
//! ```text
//! write: forward ─► proposal_batch ─► the leader's handle ─► adapter: log ─► peers ─► StateMachine::apply
//! read:  forward ─► read_index ─► wait until that index is applied
//! ```
//! `leadership`, `hello`, `links`, `disk`, `time` and `identity` keep that path working on real servers.

mod adapter;
pub mod convert;
pub mod disk;
pub mod forward;
pub mod handle;
mod hello;
mod identity;
mod leadership;
mod links;
pub mod network;
mod read_index;
mod settings;
pub(super) mod snapshot_tasks;
pub mod status;
mod time;

pub use adapter::pacer::ReplicationPacer;
pub use adapter::types::ProposeError;
pub use adapter::{log_store, offline, pacer, raft_config, state_machine, types};
pub use convert::{HeaderError, LocalIdentity};
pub use disk::space;
pub use disk::space::{DiskSpace, DiskSpaceTable};
pub use disk::timer::{DiskTimer, TimedWrite};
pub use handle::cluster_time::ClusterTimeAhead;
pub use handle::fitness::DiskFault;
pub use handle::inbound::InboundError;
pub use handle::membership::{LeaderPreference, MembershipChangeError, TransferError};
pub use handle::{ApplyTimeout, Consensus, ConsensusParts, RaftStopped, StartError, membership};
pub use hello::announcement::{HelloAnnouncer, announce_stop};
pub use hello::link_probe::{ConfiguredAddresses, monitor_peer_links};
pub use hello::versions::{NodeVersion, fetch_versions};
pub use identity::digest_comparison::DigestComparer;
pub use identity::rollback_detector::{ResumableState, RollbackDetector};
pub use identity::{incarnations, peer_memory, rollback_detector};
pub use leadership::fast_failover::FastFailover;
pub use leadership::leader_tasks;
pub use leadership::stalled_leader::watch_for_stalled_leader;
pub use links::reachability;
pub use network::PeerNetwork;
pub use snapshot_tasks::{run_checkpoints, run_snapshots};
pub use time::{clock_skew as agreement, clocks, steady};

pub use adapter::state_machine::AppliedProgress;
pub(crate) use disk::timer::SLOW_PROBES_MIN;
pub use forward::{ForwardError, Forwarder};
pub use identity::peer_memory::{CallerConnection, Objection};
pub use identity::suspension::Suspension;
pub use leadership::leader_tasks::{ClockWarning, DueSwitchover, HandoverDriver, HandoverPlan, LeaderTasks};
pub use leadership::tenure::{Tenure, TenureWatcher};
pub(crate) use links::abridge;
pub use links::reachability::{Link, Reachability};
pub use read_index::ReadIndexError;
pub use settings::RaftSettings;
pub use status::{MemberStatus, RaftRole, RaftStatus};

#[cfg(test)]
mod tests;
