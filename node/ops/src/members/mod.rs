//! Membership. The rows hold what operators decided, and the leader changes Raft's membership to match, one step at a
//! time.
//!
//! ```text
//! rows (rules::layout) ─┐
//! Raft's membership ─────┴─► plan (pure) ─► one step ─► waited for ─► plan again        a new leader plans from the same rows
//! ```
//! If a leader fails during a change, the next leader finishes it. A step that is not safe yet waits, and `GetMembers`
//! gives the reason. The leader moves a vote by itself when a voter is silent for too long, or when one site has a majority.
//! `safety_checks` decides whether a change or an absence is safe, whoever asks. `departures` counts the files that rely on a node that leaves.
//! `lost_outboxes` tells people when a node leaves while it is silent.

pub(crate) mod convert;
mod departures;
pub mod join;
mod lost_outboxes;
mod plan;
pub mod quorum;
mod reconcile;
mod safety_checks;
mod settings;

pub use plan::{MembershipPlan, MembershipStep, PendingChange};
pub use reconcile::{ChangeForecast, MembershipOrder, MembershipReconciler};
pub use safety_checks::{MembershipRefusal, RemovalUrgency, WaitReason};
pub use settings::MemberSettings;

use plantao_node_raft::consensus::RaftStatus;
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::{NodeId, View, ViewFault, rows};

/// Returns a node's current peer address. Raft's membership follows a node that moves; its row keeps the original address.
pub fn peer_address(status: &RaftStatus, node: NodeId, joined: &NodeDescription) -> String {
    let member = status.member(node.get()).map(|member| &member.member.peer_address);
    member.unwrap_or(&joined.peer_address).clone()
}

/// Returns the kind of disk that a node has declared last. It declares one when it joins, and again with its image directory.
pub(crate) fn declared_medium(view: &dyn View, node: u64) -> Result<String, ViewFault> {
    let registered = rows::chunk_store(view, NodeId(node))?.map(|store| store.medium);
    Ok(registered.or(rows::node(view, NodeId(node))?.map(|row| row.description.medium)).unwrap_or_default())
}
