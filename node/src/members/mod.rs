//! Who is a member: what operators decided is in rows, and the leader makes Raft's membership so, one step at a time.
//!
//! ```text
//! rows (domain::layout) ─┐
//! Raft's membership ─────┴─► plan (pure) ─► one step ─► waited for ─► plan again        a new leader plans from the same rows
//! ```
//! A change that was half done when its leader fell is finished by the next one. What cannot be done safely now waits, and
//! `GetMembers` says for what. Nothing here decides what members should be, but for a voter that is silent for too long.

mod check;
mod plan;
mod reconcile;
mod settings;

pub use crate::consensus::is_removed;
pub use check::{Forecast, Refusal};
pub use plan::{Pending, Plan, Step, Wait};
pub use reconcile::Members;
pub use settings::MemberSettings;

use crate::consensus::Status;
use plantao_domain::NodeId;
use plantao_domain::cluster::NodeDescription;

/// Where a node is called: the membership follows a node that moves, its row keeps what it said when it joined.
pub fn peer_address(status: &Status, node: NodeId, joined: &NodeDescription) -> String {
    let member = status.member(node.0).map(|member| &member.member.peer_address);
    member.unwrap_or(&joined.peer_address).clone()
}
