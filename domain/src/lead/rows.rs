//! Rows of the lead: each change of it, a handover on its way, and the policy.
//!
//! ```text
//! 16 term u64                         LeadershipRow
//! 17                                  HandoverRow
//! 18                                  LeadPolicy
//! ```

use crate::id::{ActorId, NodeId};
use crate::row::{KeyRange, PAGE_ROWS_MAX, decode, key, prefix, read};
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// How long after its time a scheduled switchover is still tried: ten minutes. Later it counts as missed.
pub const SCHEDULE_WINDOW_MS: i64 = 10 * 60 * 1000;

/// How a leader came to lead.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum LeadKind {
    /// The leader before handed over.
    #[n(0)]
    Planned,
    /// The leader before was not heard, and a majority elected another.
    #[n(1)]
    Automatic,
    /// As automatic, in a rehearsal.
    #[n(2)]
    Drill,
    /// An operator had a node stand for election.
    #[n(3)]
    Forced,
}

/// Why the lead changed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum LeadCause {
    /// The leader before was not heard any more.
    #[n(0)]
    Silence,
    /// The new leader had heard no other since it started.
    #[n(1)]
    Start,
    /// The leader before handed over by itself: it was stopped, say.
    #[n(2)]
    HandedOver,
    /// An operator's switchover.
    #[n(3)]
    Switchover,
    /// A switchover whose time had come.
    #[n(4)]
    Scheduled,
    /// Back to the preferred node, by an operator.
    #[n(5)]
    Failback,
    /// Back to the preferred node, or from a node without keys, by itself.
    #[n(6)]
    Preferred,
    /// The leader before was drained.
    #[n(7)]
    Drain,
    /// The leader's clock disagreed with a majority.
    #[n(8)]
    Clock,
    /// An operator's failover.
    #[n(9)]
    Failover,
}

/// What a new leader tells of how it came to lead. Durations are by its own clock, from its own point of view.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Leadership {
    /// Its term.
    #[n(0)]
    pub term: u64,
    /// Who led before, as far as the new leader knew.
    #[n(1)]
    pub from: Option<NodeId>,
    /// Who leads; the node that sends this.
    #[n(2)]
    pub to: NodeId,
    /// How.
    #[n(3)]
    pub kind: LeadKind,
    /// Why; a handover that was announced says it better.
    #[n(4)]
    pub cause: LeadCause,
    /// From the last message of the leader before until it stood for election; `None` where it was asked to.
    #[n(5)]
    pub detected_ms: Option<u64>,
    /// From the last message of the leader before, or from the request to take over, until the first entry of the term
    /// was committed; `None` where there was no such message.
    #[n(6)]
    pub gap_ms: Option<u64>,
}

/// One change of leader, as the state keeps it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LeadershipRow {
    /// What the leader told; the cause is that of the handover where there was one.
    #[n(0)]
    pub told: Leadership,
    /// When it was noted, in the cluster's time.
    #[n(1)]
    pub at: ClusterTime,
    /// What the handover gave as its reason; empty where there was none.
    #[n(2)]
    pub reason: String,
    /// Who asked for it.
    #[n(3)]
    pub by: Option<ActorId>,
}

/// A handover that was announced and has not happened yet, or never will.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HandoverRow {
    /// Who is to lead.
    #[n(0)]
    pub to: NodeId,
    /// The term in which it was announced.
    #[n(1)]
    pub term: u64,
    /// Why.
    #[n(2)]
    pub cause: LeadCause,
    /// In words.
    #[n(3)]
    pub reason: String,
    /// By whom.
    #[n(4)]
    pub by: ActorId,
    /// When.
    #[n(5)]
    pub at: ClusterTime,
}

/// From when until when something is so, and why.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Pause {
    /// Since when.
    #[n(0)]
    pub since: ClusterTime,
    /// First instant at which it is not so any more.
    #[n(1)]
    pub until: ClusterTime,
    /// Why, in words.
    #[n(2)]
    pub reason: String,
    /// By whom.
    #[n(3)]
    pub by: ActorId,
}

/// A switchover that is to happen.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Schedule {
    /// When.
    #[n(0)]
    pub at: ClusterTime,
    /// To whom; `None`: to any voter that is caught up.
    #[n(1)]
    pub to: Option<NodeId>,
    /// Why, in words.
    #[n(2)]
    pub reason: String,
    /// By whom.
    #[n(3)]
    pub by: ActorId,
}

/// What automation is to do about the lead.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LeadPolicy {
    /// Where the lead belongs; `None`: on any node with keys.
    #[n(0)]
    pub preferred: Option<NodeId>,
    /// No leader changes by itself.
    #[n(1)]
    pub pause: Option<Pause>,
    /// Somebody works on the network: nothing is done by itself that can wait.
    #[n(2)]
    pub maintenance: Option<Pause>,
    /// The next switchover.
    #[n(3)]
    pub schedule: Option<Schedule>,
    /// Nodes that do not lead while another can, in order, none twice.
    #[n(4)]
    pub drained: Vec<NodeId>,
}

impl Pause {
    /// Whether it holds at that time.
    pub fn holds(&self, at: ClusterTime) -> bool {
        at < self.until
    }
}

impl Schedule {
    /// Whether it is to be tried now.
    pub fn is_due(&self, at: ClusterTime) -> bool {
        self.at <= at && !self.is_missed(at)
    }

    /// Whether its time went by without it.
    pub fn is_missed(&self, at: ClusterTime) -> bool {
        at.millis().saturating_sub(self.at.millis()) > SCHEDULE_WINDOW_MS
    }
}

impl LeadPolicy {
    /// Whether leaders change by themselves at that time.
    pub fn is_paused(&self, at: ClusterTime) -> bool {
        self.pause.as_ref().is_some_and(|pause| pause.holds(at))
    }

    /// Whether somebody works on the network at that time.
    pub fn is_maintained(&self, at: ClusterTime) -> bool {
        self.maintenance.as_ref().is_some_and(|pause| pause.holds(at))
    }

    /// Whether this node should not lead.
    pub fn is_drained(&self, node: NodeId) -> bool {
        self.drained.contains(&node)
    }
}

/// Key of a term's row.
pub fn leadership_key(term: u64) -> Vec<u8> {
    key(prefix::LEADERSHIP, &[&term.to_be_bytes()])
}

/// Who came to lead in a term, if it is kept.
pub fn leadership(view: &dyn View, term: u64) -> Result<Option<LeadershipRow>, ViewFault> {
    read(view, &leadership_key(term))
}

/// Changes of leader, the latest term first, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn leaderships(view: &dyn View, limit: usize) -> Result<Vec<LeadershipRow>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::LEADERSHIP, &[]));
    let found = view.range(&range.from, &range.to, Order::Descending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| decode(key, value)).collect()
}

/// Key of the handover.
pub fn handover_key() -> Vec<u8> {
    key(prefix::HANDOVER, &[])
}

/// The handover that was announced last and that no later leader has spoken after.
pub fn handover(view: &dyn View) -> Result<Option<HandoverRow>, ViewFault> {
    read(view, &handover_key())
}

/// Key of the policy.
pub fn lead_policy_key() -> Vec<u8> {
    key(prefix::LEAD_POLICY, &[])
}

/// What automation is to do about the lead.
pub fn lead_policy(view: &dyn View) -> Result<LeadPolicy, ViewFault> {
    Ok(read(view, &lead_policy_key())?.unwrap_or_default())
}
