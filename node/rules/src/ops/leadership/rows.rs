//! Leadership rows: each leader change, the pending handover, and the policy.
//!
//! ```text
//! 16 term u64                         LeaderChangeRow
//! 17                                  HandoverRow
//! 18                                  LeadershipPolicy
//! ```

use crate::base::id::{ActorId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, prefix, read, read_range, row_keys};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

pub use plantao_node_types::leadership::LeaderChangeCause;

/// A scheduled switchover is still attempted this long after its time. After that, it counts as missed.
pub const SCHEDULE_WINDOW_MS: i64 = 10 * 60 * 1000;

/// How a node became the leader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum LeaderChangeKind {
    /// The previous leader handed over.
    #[n(0)]
    Planned,
    /// The previous leader stopped answering, and a majority elected another.
    #[n(1)]
    Automatic,
    /// An automatic failover during a drill.
    #[n(2)]
    Drill,
    /// An operator made a node start an election.
    #[n(3)]
    Forced,
}

/// A new leader's report of how it became the leader. Durations are measured on the new leader's own clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LeaderChangeReport {
    #[n(0)]
    pub term: u64,
    /// The previous leader, as far as the new leader knew.
    #[n(1)]
    pub from: Option<NodeId>,
    /// The new leader, which sends this report.
    #[n(2)]
    pub to: NodeId,
    #[n(3)]
    pub kind: LeaderChangeKind,
    /// If a handover was announced, the handover's cause replaces this one.
    #[n(4)]
    pub cause: LeaderChangeCause,
    /// The time from the previous leader's last message until this node started an election. `None` if this node was asked to
    /// start it.
    #[n(5)]
    pub detected_ms: Option<u64>,
    /// The time from the previous leader's last message, or from the request to take over, until the term's first entry was
    /// committed. `None` if there was no such message.
    #[n(6)]
    pub gap_ms: Option<u64>,
}

/// The stored form of one leader change.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LeaderChangeRow {
    /// The leader's report, with the cause of the announced handover if there was one.
    #[n(0)]
    pub report: LeaderChangeReport,
    /// When the change was recorded.
    #[n(1)]
    pub at: ClusterTime,
    /// The reason given for the handover; empty if there was none.
    #[n(2)]
    pub reason: String,
    /// The actor who requested the handover.
    #[n(3)]
    pub by: Option<ActorId>,
}

/// An announced handover that has not happened yet. It may never happen.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HandoverRow {
    /// The intended next leader.
    #[n(0)]
    pub to: NodeId,
    /// The term in which the handover was announced.
    #[n(1)]
    pub term: u64,
    #[n(2)]
    pub cause: LeaderChangeCause,
    #[n(3)]
    pub reason: String,
    #[n(4)]
    pub by: ActorId,
    #[n(5)]
    pub at: ClusterTime,
}

/// A period in which automation is paused or the cluster is under maintenance.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PauseWindow {
    #[n(0)]
    pub since: ClusterTime,
    /// The end of the period, exclusive.
    #[n(1)]
    pub until: ClusterTime,
    #[n(2)]
    pub reason: String,
    #[n(3)]
    pub by: ActorId,
}

/// The maintenance of one node. During the window the node is drained, and its absence is expected.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeMaintenance {
    #[n(0)]
    pub node: NodeId,
    #[n(1)]
    pub window: PauseWindow,
}

/// A scheduled switchover.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ScheduledSwitchover {
    #[n(0)]
    pub at: ClusterTime,
    /// The intended next leader. `None` means any voter that is caught up.
    #[n(1)]
    pub to: Option<NodeId>,
    #[n(2)]
    pub reason: String,
    #[n(3)]
    pub by: ActorId,
}

/// The operators' policy for automatic leader changes.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LeadershipPolicy {
    /// The preferred leader. `None` means any node with keys.
    #[n(0)]
    pub preferred: Option<NodeId>,
    /// During this period, the leader does not change automatically.
    #[n(1)]
    pub pause: Option<PauseWindow>,
    /// During maintenance, automation postpones everything that can wait.
    #[n(2)]
    pub maintenance: Option<PauseWindow>,
    #[n(3)]
    pub schedule: Option<ScheduledSwitchover>,
    /// Nodes that do not lead while another node can. Sorted, without duplicates.
    #[n(4)]
    pub drained: Vec<NodeId>,
    /// From level 8. There is only one, so two operators cannot each rely on the node that the other switches off.
    #[n(5)]
    pub node_maintenance: Option<NodeMaintenance>,
}

impl PauseWindow {
    /// Whether the period has not yet ended at `at`.
    pub fn is_active(&self, at: ClusterTime) -> bool {
        at < self.until
    }
}

impl ScheduledSwitchover {
    /// Whether the switchover should be attempted at `at`.
    pub fn is_due(&self, at: ClusterTime) -> bool {
        self.at <= at && !self.is_missed(at)
    }

    /// Whether the window for the switchover has passed.
    pub fn is_missed(&self, at: ClusterTime) -> bool {
        at.millis().saturating_sub(self.at.millis()) > SCHEDULE_WINDOW_MS
    }
}

impl LeadershipPolicy {
    /// Whether automatic leader changes are paused at `at`.
    pub fn is_paused(&self, at: ClusterTime) -> bool {
        self.pause.as_ref().is_some_and(|pause| pause.is_active(at))
    }

    /// Whether the cluster is under maintenance at `at`.
    pub fn is_in_maintenance(&self, at: ClusterTime) -> bool {
        self.maintenance.as_ref().is_some_and(|pause| pause.is_active(at))
    }

    /// Returns the node that is under maintenance at `at`.
    pub fn node_in_maintenance(&self, at: ClusterTime) -> Option<NodeId> {
        self.node_maintenance.as_ref().filter(|it| it.window.is_active(at)).map(|it| it.node)
    }

    /// Returns the nodes that are drained at `at`, including the one under maintenance.
    pub fn drained_nodes(&self, at: ClusterTime) -> BTreeSet<NodeId> {
        self.drained.iter().copied().chain(self.node_in_maintenance(at)).collect()
    }

    pub fn is_drained(&self, node: NodeId, at: ClusterTime) -> bool {
        self.drained_nodes(at).contains(&node)
    }
}

row_keys! {
    pub fn leader_change_row_key(term: u64) = LEADERSHIP;
    pub fn handover_row_key() = HANDOVER;
    pub fn leadership_policy_row_key() = LEADERSHIP_POLICY;
}

/// Returns the leader change that began `term`, if its row is still kept.
pub fn leader_change(view: &dyn View, term: u64) -> ViewResult<Option<LeaderChangeRow>> {
    read(view, &leader_change_row_key(term))
}

/// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) leader changes, latest term first.
pub fn leader_changes(view: &dyn View, limit: usize) -> ViewResult<Vec<LeaderChangeRow>> {
    read_range(view, KeyRange::of_kind(prefix::LEADERSHIP), Order::Descending, limit.min(PAGE_ROWS_MAX))
}

/// Returns the last announced handover, unless the leader of a later term has reported since.
pub fn handover(view: &dyn View) -> ViewResult<Option<HandoverRow>> {
    read(view, &handover_row_key())
}

pub fn leadership_policy(view: &dyn View) -> ViewResult<LeadershipPolicy> {
    Ok(read(view, &leadership_policy_row_key())?.unwrap_or_default())
}
