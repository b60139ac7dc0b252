//! Converts leadership requests and history between protobuf messages and the rules' types.

use crate::leadership::Handover;
use plantao_node_clinic::grpc::convert::{ApiResult, parse_upcoming_time};
use plantao_node_clinic::map_variants;
use plantao_node_clinic::pipeline::Error;
use plantao_node_rules::cluster::NodeRow;
use plantao_node_rules::model::limits::REASON_BYTES_MAX;
use plantao_node_rules::ops::leadership::{
    LEADER_CHANGES_MAX, LeaderChangeCause, LeaderChangeKind, LeaderChangeRow, LeadershipPolicy,
    LeadershipPolicyChange as PolicyChange, PauseWindow,
};
use plantao_node_rules::ops::notices::merge_outages;
use plantao_node_rules::recovery::RecoveryRow;
use plantao_node_rules::rows::AuditPosition;
use plantao_node_rules::{ClusterTime, NodeId, View, rows};
use plantao_node_store::storage::state::StateStore;
use plantao_proto::admin::v1;
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_text::Phrase;

type Nodes = [(NodeId, NodeRow)];

/// Parses an operator's request for a switchover.
pub(crate) fn parse_handover(request: &v1::TransferLeadershipRequest) -> ApiResult<Handover> {
    if request.failback && request.to_node_id != 0 {
        return Err(Error::Invalid { field: "to_node_id", why: Phrase("service-failback-always-goes-to-preferred") });
    }
    let node = |id: u64| (id != 0).then_some(NodeId(id));
    Ok(Handover {
        to: node(request.to_node_id),
        expect_leader: node(request.expect_leader_id),
        cause: if request.failback { LeaderChangeCause::Failback } else { LeaderChangeCause::Switchover },
        reason: request.reason.clone(),
    })
}

/// Lists the changes of leader since `since_ms`, newest first.
pub(super) fn list_changes(
    state: &dyn StateStore,
    nodes: &Nodes,
    limit: u32,
    since_ms: i64,
) -> ApiResult<Vec<v1::LeadershipChange>> {
    let limit = usize::try_from(limit).unwrap_or(LEADER_CHANGES_MAX).min(LEADER_CHANGES_MAX);
    let found = rows::leader_changes(state, limit)?;
    let recent = found.iter().filter(|row| since_ms == 0 || row.at.millis() >= since_ms);
    Ok(recent.map(|row| leader_change_to_wire(row, nodes)).collect())
}

/// Lists the quorum recoveries since `since_ms`, newest first.
pub(super) fn list_recoveries(
    state: &dyn StateStore,
    nodes: &Nodes,
    since_ms: i64,
) -> ApiResult<Vec<v1::QuorumRecovery>> {
    let kept = rows::cluster(state)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    let recent = kept.iter().rev().filter(|row| since_ms == 0 || row.at.millis() >= since_ms);
    recent.map(|row| recovery_to_wire(state, nodes, row)).collect()
}

fn recovery_to_wire(state: &dyn StateStore, nodes: &Nodes, row: &RecoveryRow) -> ApiResult<v1::QuorumRecovery> {
    let recorded = &row.recovery;
    let after = AuditPosition { index: recorded.last_index.saturating_add(1), ordinal: 0 };
    let last_write = rows::newest_audit_entries(state, Some(after), 1)?;
    Ok(v1::QuorumRecovery {
        incarnation: recorded.incarnation,
        at_ms: row.at.millis(),
        kept_node_ids: recorded.kept.iter().map(|node| node.get()).collect(),
        kept_names: recorded.kept.iter().map(|node| node_name(*node, nodes)).collect(),
        last_term: recorded.last_term,
        last_index: recorded.last_index,
        last_write_ms: last_write.first().map(|(_, entry)| entry.at.millis()),
        dropped_voter_ids: recorded.dropped_voters.iter().map(|node| node.get()).collect(),
    })
}

fn node_name(node: NodeId, nodes: &Nodes) -> String {
    let known = nodes.iter().find(|(id, _)| *id == node);
    known.map(|(_, row)| row.description.name.clone()).unwrap_or_default()
}

fn leader_change_to_wire(row: &LeaderChangeRow, nodes: &Nodes) -> v1::LeadershipChange {
    let name = |node| node_name(node, nodes);
    let recorded = &row.report;
    v1::LeadershipChange {
        term: recorded.term,
        at_ms: row.at.millis(),
        kind: change_kind_to_wire(recorded.kind).into(),
        cause: change_cause_to_wire(recorded.cause).into(),
        reason: row.reason.clone(),
        from_node_id: recorded.from.map_or(0, |node| node.get()),
        from_name: recorded.from.map(name).unwrap_or_default(),
        to_node_id: recorded.to.get(),
        to_name: name(recorded.to),
        detected_ms: recorded.detected_ms,
        gap_ms: recorded.gap_ms,
    }
}

fn change_kind_to_wire(kind: LeaderChangeKind) -> v1::LeadKind {
    match kind {
        LeaderChangeKind::Planned => v1::LeadKind::Planned,
        LeaderChangeKind::Automatic => v1::LeadKind::Automatic,
        LeaderChangeKind::Drill => v1::LeadKind::Drill,
        LeaderChangeKind::Forced => v1::LeadKind::Forced,
    }
}

fn change_cause_to_wire(cause: LeaderChangeCause) -> v1::LeadCause {
    map_variants!(cause, LeaderChangeCause => v1::LeadCause {
        Silence, Start, HandedOver, Switchover, Scheduled, Failback, Preferred, Drain, Clock, Failover,
    })
}

/// Checks the reason in advance. It enters the log only once this node leads, and a rejection then would come too late.
pub(super) fn check_reason(reason: &str) -> ApiResult<()> {
    if reason.len() > REASON_BYTES_MAX || reason.chars().any(char::is_control) {
        return Err(Error::Invalid { field: "reason", why: Phrase("service-at-most-200-bytes") });
    }
    Ok(())
}

/// Parses an operator's change of the leadership policy.
pub(super) fn parse_policy_change(change: Option<Change>, now: ClusterTime) -> ApiResult<PolicyChange> {
    let node = |field, id: u64| if id == 0 { Err(missing_field(field)) } else { Ok(NodeId(id)) };
    let time = |field, ms: i64| if ms == 0 { Err(missing_field(field)) } else { parse_upcoming_time(field, ms, now) };
    let some = |id: u64| (id != 0).then_some(NodeId(id));
    Ok(match change.ok_or_else(|| missing_field("change"))? {
        Change::PreferNodeId(id) => PolicyChange::Prefer { node: some(id) },
        Change::PauseUntilMs(ms) => PolicyChange::Pause { until: time("pause_until_ms", ms)? },
        Change::Resume(_) => PolicyChange::Resume,
        Change::MaintenanceUntilMs(ms) => PolicyChange::StartMaintenance { until: time("maintenance_until_ms", ms)? },
        Change::StopMaintenance(_) => PolicyChange::StopMaintenance,
        Change::NodeMaintenance(wanted) => PolicyChange::StartNodeMaintenance {
            node: node("node_maintenance.node_id", wanted.node_id)?,
            until: time("node_maintenance.until_ms", wanted.until_ms)?,
        },
        Change::DrainNodeId(id) => PolicyChange::Drain { node: node("drain_node_id", id)? },
        Change::UndrainNodeId(id) => PolicyChange::Undrain { node: node("undrain_node_id", id)? },
        Change::Schedule(schedule) => {
            PolicyChange::Schedule { at: time("schedule.at_ms", schedule.at_ms)?, to: some(schedule.to_node_id) }
        }
        Change::CancelSchedule(_) => PolicyChange::CancelSchedule,
    })
}

/// Returns the node that the others must be able to do without before this change is accepted.
pub(super) fn node_to_go_offline(request: &v1::SetLeadPolicyRequest) -> Option<u64> {
    match &request.change {
        Some(Change::NodeMaintenance(wanted)) if !wanted.force => Some(wanted.node_id),
        _ => None,
    }
}

fn missing_field(field: &'static str) -> Error {
    Error::Invalid { field, why: Phrase("service-missing-or-out-of-range") }
}

/// The policy in force at `now`, without the parts that have expired.
pub(crate) fn policy_to_wire(policy: &LeadershipPolicy, now: ClusterTime, stands_for_election: bool) -> v1::LeadPolicy {
    let pause = |pause: Option<&PauseWindow>| {
        pause.filter(|pause| pause.is_active(now)).map(|pause| v1::LeadPause {
            since_ms: pause.since.millis(),
            until_ms: pause.until.millis(),
            reason: pause.reason.clone(),
        })
    };
    v1::LeadPolicy {
        preferred_node_id: policy.preferred.map_or(0, |node| node.get()),
        pause: pause(policy.pause.as_ref()),
        maintenance: pause(policy.maintenance.as_ref()),
        maintained_node_id: policy.node_in_maintenance(now).map_or(0, |node| node.get()),
        node_maintenance: pause(policy.node_maintenance.as_ref().map(|it| &it.window)),
        schedule: policy.schedule.as_ref().map(|schedule| v1::LeadSchedule {
            at_ms: schedule.at.millis(),
            to_node_id: schedule.to.map_or(0, |node| node.get()),
            reason: schedule.reason.clone(),
            missed: schedule.is_missed(now),
        }),
        stands_for_election,
        drained_node_ids: policy.drained_nodes(now).iter().map(|node| node.get()).collect(),
    }
}

pub(super) fn list_stoppages(view: &dyn View, nodes: &Nodes, since_ms: i64) -> ApiResult<Vec<v1::Stoppage>> {
    let found = merge_outages(&rows::outages(view, ClusterTime::saturating_from_millis(since_ms))?);
    let wire = found.into_iter().map(|stoppage| v1::Stoppage {
        start_ms: stoppage.during.start.millis(),
        end_ms: stoppage.during.end.millis(),
        node_id: stoppage.node.map_or(0, |node| node.get()),
        node_name: stoppage.node.map(|node| node_name(node, nodes)).unwrap_or_default(),
    });
    Ok(wire.collect())
}
