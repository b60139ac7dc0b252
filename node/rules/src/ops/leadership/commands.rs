//! Commands about leadership: leaders record changes of leader, and operators set the policy for transfers.

use super::rows::{
    self, HandoverRow, LeaderChangeCause, LeaderChangeKind, LeaderChangeReport, LeaderChangeRow, LeadershipPolicy,
    NodeMaintenance, PauseWindow, ScheduledSwitchover,
};
use crate::base::id::{ActorId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_8, LEVEL_FIRST};
use crate::model::limits::{check_reason, check_time_range, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, ViewResult, delete, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::ops::members;
use crate::ops::members::cluster::load_node;
use minicbor::{Decode, Encode};

/// Only this many of the newest leader changes are kept.
pub const LEADER_CHANGES_MAX: usize = 1_000;
/// The longest pause or maintenance window: 24 hours. An operator who needs longer repeats the command.
pub const PAUSE_MS_MAX: i64 = 24 * 3_600_000;
/// How far ahead a switchover may be scheduled: 30 days.
pub const SCHEDULE_MS_MAX: i64 = 30 * 24 * 3_600_000;
/// The most nodes that can be drained at once, far more than any cluster has voters.
pub const DRAINED_MAX: usize = 64;

/// One change to the leadership policy.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum LeadershipPolicyChange {
    /// Sets or clears the preferred leader.
    #[n(0)]
    Prefer {
        /// `None` means no preference.
        #[n(0)]
        node: Option<NodeId>,
    },
    /// Pauses automatic leadership transfers, for at most [`PAUSE_MS_MAX`]. Replaces any earlier pause.
    #[n(1)]
    Pause {
        /// The exclusive end of the pause.
        #[n(0)]
        until: ClusterTime,
    },
    /// Ends the pause.
    #[n(2)]
    Resume,
    /// Starts a maintenance window for work on the cluster, of at most [`PAUSE_MS_MAX`].
    #[n(3)]
    StartMaintenance {
        /// The exclusive end of the window.
        #[n(0)]
        until: ClusterTime,
    },
    #[n(4)]
    StopMaintenance,
    /// Keeps a node from being the leader.
    #[n(5)]
    Drain {
        #[n(0)]
        node: NodeId,
    },
    /// Lets a drained node be the leader again, and ends its maintenance.
    #[n(6)]
    Undrain {
        #[n(0)]
        node: NodeId,
    },
    /// Schedules a switchover at most [`SCHEDULE_MS_MAX`] ahead. Rejected while another switchover is scheduled.
    #[n(7)]
    Schedule {
        #[n(0)]
        at: ClusterTime,
        /// The next leader. `None` means any voter that is caught up.
        #[n(1)]
        to: Option<NodeId>,
    },
    /// Cancels the scheduled switchover.
    #[n(8)]
    CancelSchedule,
    /// Starts or extends the maintenance of one node, for at most [`PAUSE_MS_MAX`]. Rejected during that of another member.
    #[n(9)]
    StartNodeMaintenance {
        #[n(0)]
        node: NodeId,
        /// The exclusive end of the window.
        #[n(1)]
        until: ClusterTime,
    },
}

impl LeadershipPolicyChange {
    /// Returns the node that the change concerns, if any.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Prefer { node } => *node,
            Self::Schedule { to, .. } => *to,
            Self::Drain { node } | Self::Undrain { node } | Self::StartNodeMaintenance { node, .. } => Some(*node),
            Self::Pause { .. }
            | Self::Resume
            | Self::StartMaintenance { .. }
            | Self::StopMaintenance
            | Self::CancelSchedule => None,
        }
    }
}

/// Records how a leader came to lead. Only the first report of each term is stored.
impl Rule for LeaderChangeReport {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Node(self.to));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        require(self.to == context.via, Field::Node)?;
        if let Some(row) = rows::leader_change(context.view, self.term)? {
            require(row.report.to == self.to, Field::Node)?;
            return Ok(Effects::unchanged(0));
        }
        let history = rows::leader_changes(context.view, LEADER_CHANGES_MAX)?;
        let is_full = history.len() >= LEADER_CHANGES_MAX;
        if is_full && history.last().is_some_and(|oldest| self.term < oldest.report.term) {
            return Ok(Effects::unchanged(0));
        }
        let mut changes = Changes::new();
        if let Some(oldest) = history.last().filter(|_| is_full) {
            delete(&mut changes, rows::leader_change_row_key(oldest.report.term));
        }
        let mut row = LeaderChangeRow { report: *self, at: context.now, reason: String::new(), by: None };
        if let Some(handover) = rows::handover(context.view)?.filter(|handover| handover.term < self.term) {
            // The handover's term is over, so its row is deleted even if the handover failed or named another node.
            delete(&mut changes, rows::handover_row_key());
            if handover.to == self.to && matches!(self.kind, LeaderChangeKind::Planned | LeaderChangeKind::Forced) {
                row.report.cause = handover.cause;
                row.reason = handover.reason;
                row.by = Some(handover.by);
            }
        }
        if row.report.cause == LeaderChangeCause::Scheduled {
            let policy = rows::leadership_policy(context.view)?;
            if policy.schedule.is_some() {
                put(&mut changes, rows::leadership_policy_row_key(), &LeadershipPolicy { schedule: None, ..policy });
            }
        }
        put(&mut changes, rows::leader_change_row_key(self.term), &row);
        Ok(Effects::changed(0, changes))
    }
}

/// Announces a leadership transfer, so that the audit trail shows who asked for it and the next leader knows why.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BeginHandover {
    /// The next leader, which must be a known node that is not drained.
    #[n(0)]
    pub to: NodeId,
    /// The term of the leader that hands over.
    #[n(1)]
    pub term: u64,
    #[n(2)]
    pub cause: LeaderChangeCause,
    /// Free text of at most 200 bytes, without control characters or a person's name. May be empty.
    #[n(3)]
    pub reason: String,
}

impl Rule for BeginHandover {
    requires_right!(Module::Cluster, Action::Move, Object::Node(self.to));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.reason)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { to, term, cause, .. } = *self;
        check_may_lead(context.view, to, context.now)?;
        let row = HandoverRow { to, term, cause, reason: self.reason.clone(), by: context.actor.id, at: context.now };
        Ok(Effects::row(0, rows::handover_row_key(), &row))
    }
}

/// An operator changes the policy for automatic leadership transfers.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetLeadershipPolicy {
    #[n(0)]
    pub change: LeadershipPolicyChange,
    /// As in [`BeginHandover`].
    #[n(1)]
    pub reason: String,
}

impl Rule for SetLeadershipPolicy {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let object = self.change.node().map_or(Object::Cluster, Object::Node);
        Ok(Right::new(Module::Cluster, Action::Amend, object))
    }

    fn required_level(&self) -> u32 {
        if matches!(self.change, LeadershipPolicyChange::StartNodeMaintenance { .. }) { LEVEL_8 } else { LEVEL_FIRST }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.reason)?;
        match &self.change {
            LeadershipPolicyChange::Pause { until }
            | LeadershipPolicyChange::StartMaintenance { until }
            | LeadershipPolicyChange::StartNodeMaintenance { until, .. } => check_time_range(&[*until]),
            LeadershipPolicyChange::Schedule { at, .. } => check_time_range(&[*at]),
            _ => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let before = rows::leadership_policy(context.view)?;
        let after = policy_after_change(context, &before, self)?;
        if after == before {
            return Ok(Effects::unchanged(0));
        }
        Ok(Effects::row(0, rows::leadership_policy_row_key(), &after))
    }
}

/// Cancels the author's schedule, pause and maintenance windows. Drains and the preferred leader stay: they have no author and no
/// end.
pub(crate) fn cancel_policy_changes_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    let before = rows::leadership_policy(edit)?;
    let mut policy = before.clone();
    policy.schedule.take_if(|schedule| schedule.by == author);
    policy.pause.take_if(|pause| pause.by == author);
    policy.maintenance.take_if(|maintenance| maintenance.by == author);
    policy.node_maintenance.take_if(|maintenance| maintenance.window.by == author);
    if policy != before {
        edit.put(rows::leadership_policy_row_key(), &policy);
    }
    Ok(())
}

/// Rejects a node that is unknown or drained.
fn check_may_lead(view: &dyn View, node: NodeId, at: ClusterTime) -> Result<(), RuleError> {
    load_node(view, node)?;
    Ok(reject_if(rows::leadership_policy(view)?.is_drained(node, at), Rejection::Drained { node })?)
}

fn policy_after_change(
    context: &RuleContext<'_>,
    before: &LeadershipPolicy,
    SetLeadershipPolicy { change, reason }: &SetLeadershipPolicy,
) -> Result<LeadershipPolicy, RuleError> {
    let RuleContext { view, now: at, actor, .. } = *context;
    let mut policy = before.clone();
    let pause = |until: ClusterTime| {
        check_future_within(at, until, PAUSE_MS_MAX)?;
        Ok::<_, Rejection>(PauseWindow { since: at, until, reason: reason.clone(), by: actor.id })
    };
    match change {
        LeadershipPolicyChange::Prefer { node: None } => policy.preferred = None,
        LeadershipPolicyChange::Prefer { node: Some(node) } => {
            reject_if(!load_node(view, *node)?.description.keyed, Rejection::Keyless { node: *node })?;
            check_may_lead(view, *node, at)?;
            policy.preferred = Some(*node);
        }
        LeadershipPolicyChange::Pause { until } => policy.pause = Some(pause(*until)?),
        LeadershipPolicyChange::Resume => policy.pause = None,
        LeadershipPolicyChange::StartMaintenance { until } => policy.maintenance = Some(pause(*until)?),
        LeadershipPolicyChange::StopMaintenance => policy.maintenance = None,
        LeadershipPolicyChange::Drain { node } => {
            load_node(view, *node)?;
            if let Err(place) = policy.drained.binary_search(node) {
                require(policy.drained.len() < DRAINED_MAX, Field::Node)?;
                policy.drained.insert(place, *node);
            }
        }
        LeadershipPolicyChange::Undrain { node } => {
            policy.drained.retain(|drained| drained != node);
            policy.node_maintenance.take_if(|maintenance| maintenance.node == *node);
        }
        LeadershipPolicyChange::StartNodeMaintenance { node, until } => {
            load_node(view, *node)?;
            if let Some(other) = before.node_in_maintenance(at).filter(|other| other != node)
                && !members::layout::is_removed(view, other)?
            {
                return Err(Rejection::OtherMaintenance { node: other }.into());
            }
            policy.node_maintenance = Some(NodeMaintenance { node: *node, window: pause(*until)? });
        }
        LeadershipPolicyChange::Schedule { at: time, to } => {
            if let Some(to) = to {
                check_may_lead(view, *to, at)?;
            }
            check_future_within(at, *time, SCHEDULE_MS_MAX)?;
            let is_scheduled = before.schedule.as_ref().is_some_and(|waiting| !waiting.is_missed(at));
            reject_if(is_scheduled, Rejection::AlreadyScheduled)?;
            policy.schedule = Some(ScheduledSwitchover { at: *time, to: *to, reason: reason.clone(), by: actor.id });
        }
        LeadershipPolicyChange::CancelSchedule => policy.schedule = None,
    }
    Ok(policy)
}

/// Rejects a time that is not in the future, or is more than `ms_max` ahead.
fn check_future_within(now: ClusterTime, time: ClusterTime, ms_max: i64) -> Result<(), Rejection> {
    let ahead_ms = time.millis().saturating_sub(now.millis());
    if (1..=ms_max).contains(&ahead_ms) { Ok(()) } else { Err(Rejection::TooFarAhead) }
}
