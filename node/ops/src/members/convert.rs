//! Converts membership requests and plans between protobuf messages and the rules' types.

use super::join::token::{NewJoinToken, generate_join_token};
use crate::members::{
    ChangeForecast, MembershipOrder, MembershipReconciler, MembershipRefusal, PendingChange, RemovalUrgency,
    WaitReason, peer_address,
};
use plantao_net::time::millis;
use plantao_node_base::entropy::Entropy;
use plantao_node_clinic::grpc::convert::{ApiResult, error_to_status};
use plantao_node_clinic::pipeline::{Error, WriteResult};
use plantao_node_raft::consensus::RaftStatus as Seen;
use plantao_node_rules::layout::{DesiredRole, MemberChange};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::ops::members::{CreateJoinToken, PlanReplacement};
use plantao_node_rules::{ClusterTime, Command, NodeId, Outcome, View, layout, rows};
use plantao_proto::admin::v1;
use plantao_proto::refusal::{refusal_status, refusal_with_help};
use plantao_text::Phrase;
use tonic::{Code, Status};

/// Counts the files that rely on `node`. Returns `None` if `node` is 0, which names no node.
pub(crate) async fn count_reliant_files(members: &MembershipReconciler, node: u64) -> ApiResult<Option<v1::Reliance>> {
    if node == 0 {
        return Ok(None);
    }
    let counted = members.count_reliant_files([NodeId(node)].into()).await?;
    Ok(Some(v1::Reliance { single_files: counted.single_files, lost_files: counted.lost_files }))
}

/// Whether `node` holds the root key, in which case its replacement will too.
pub(crate) fn has_root_key(view: &dyn View, node: u64) -> ApiResult<bool> {
    Ok(rows::node(view, NodeId(node))?.ok_or(Error::NotFound(ObjectKind::Node))?.description.keyed)
}

fn role_to_wire(value: DesiredRole) -> i32 {
    match value {
        DesiredRole::Voter => v1::Standing::Voter,
        DesiredRole::Learner => v1::Standing::Learner,
        DesiredRole::Leaving => v1::Standing::Leaving,
        DesiredRole::Removed => v1::Standing::Removed,
    }
    .into()
}

/// Parses an operator's request to change the membership.
pub(crate) fn parse_membership_order(value: v1::ChangeMembersRequest) -> ApiResult<MembershipOrder> {
    let change = |change: &v1::MemberChange| {
        let to = match change.to() {
            v1::Standing::Voter => DesiredRole::Voter,
            v1::Standing::Learner => DesiredRole::Learner,
            v1::Standing::Removed | v1::Standing::Leaving => DesiredRole::Removed,
            v1::Standing::Unspecified => {
                return Err(Error::Invalid { field: "changes.to", why: Phrase("request-missing") });
            }
        };
        Ok(MemberChange { node: NodeId(change.node_id), to })
    };
    if value.changes.is_empty() {
        return Err(Error::Invalid { field: "changes", why: Phrase("request-missing") });
    }
    let urgency = match (value.accept_loss, value.at_once) {
        (true, _) => RemovalUrgency::AcceptingLoss,
        (false, true) => RemovalUrgency::AtOnce,
        (false, false) => RemovalUrgency::AfterCopying,
    };
    let changes = value.changes.iter().map(change).collect::<Result<_, _>>()?;
    let v1::ChangeMembersRequest { layout_version: version, reason, allow_fewer_voters, .. } = value;
    Ok(MembershipOrder { changes, version, reason, allow_fewer_voters, urgency })
}

/// Generates a join token, and the command that reserves it for the replacement of one node.
pub(crate) fn new_replacement_token(
    value: &v1::PlanReplacementRequest,
    now: ClusterTime,
    entropy: &dyn Entropy,
) -> Result<NewJoinToken, Status> {
    let any = v1::CreateJoinTokenRequest { keyed: false, voter: false, lifetime_ms: value.lifetime_ms };
    let new = generate_join_token(&any, now, entropy)?;
    let Command::CreateJoinToken(CreateJoinToken { token, not_after, .. }) = new.command else {
        return Err(error_to_status(&Error::Damaged));
    };
    let plan = PlanReplacement { token, not_after, node: NodeId(value.node_id), reason: value.reason.clone() };
    Ok(NewJoinToken { command: Command::PlanReplacement(plan), ..new })
}

/// Returns the layout's version after a membership command, and whether the command changed anything.
pub(crate) fn layout_version_and_changed(written: &WriteResult) -> Result<(u32, bool), Status> {
    match &written.outcome {
        Outcome::Confirmed { version, changed, .. } => Ok((*version, *changed)),
        Outcome::Rejected(rejection) => Err(to_status(&MembershipRefusal::Rules(rejection.clone()))),
        Outcome::ConfirmedWithConflict { .. } | Outcome::Batch(_) => Err(error_to_status(&Error::Unknown)),
    }
}

/// Converts a refusal to a status with its error code and remedy.
pub(crate) fn to_status(refusal: &MembershipRefusal) -> Status {
    match refusal {
        MembershipRefusal::Request(error) => error_to_status(error),
        // The code's own remedy is for a maintenance, which `--force` overrides.
        MembershipRefusal::RelayNeeded { .. } => {
            refusal_with_help(Code::FailedPrecondition, refusal, refusal.code(), Phrase("code-NODE_NEEDED.removal-fix"))
        }
        other => refusal_status(Code::FailedPrecondition, other, other.code()),
    }
}

/// Converts the effect of a membership change that is not made yet.
pub(crate) fn forecast_to_wire(value: &ChangeForecast, may_lose: usize) -> v1::ChangeMembersResponse {
    let count = |value: usize| u32::try_from(value).unwrap_or(u32::MAX);
    v1::ChangeMembersResponse {
        layout_version: value.version,
        changed: false,
        voters: count(value.verdict.voters.len()),
        may_lose: count(may_lose),
        answering: count(value.answering),
        crowded_site: value.verdict.crowded_site.as_ref().map(|(site, _)| site.clone()).unwrap_or_default(),
    }
}

/// Converts a membership step that is still pending.
pub(crate) fn pending_change_to_wire(value: &PendingChange) -> v1::MemberStep {
    let (state, lag_entries, files) = match value.wait {
        WaitReason::Next => (v1::StepState::Next, 0, 0),
        WaitReason::CatchingUp { lag } => (v1::StepState::CatchingUp, lag, 0),
        WaitReason::Silent => (v1::StepState::Silent, 0, 0),
        WaitReason::Unsafe => (v1::StepState::Unsafe, 0, 0),
        WaitReason::Later => (v1::StepState::Later, 0, 0),
        WaitReason::NoSuccessor => (v1::StepState::NoSuccessor, 0, 0),
        WaitReason::Copying { files } => (v1::StepState::Copying, 0, files),
        WaitReason::OnlyCopy { files } => (v1::StepState::OnlyCopy, 0, files),
    };
    // A client that asked for a removal sees `Removed` as the goal, not the intermediate `Leaving`.
    let to = if value.to == DesiredRole::Leaving { DesiredRole::Removed } else { value.to };
    v1::MemberStep { node_id: value.node, to: role_to_wire(to), state: state.into(), lag_entries, files }
}

/// Lists every node that ever joined.
pub(crate) fn list_joined_nodes(
    view: &dyn View,
    seen: &Seen,
    members: &MembershipReconciler,
) -> ApiResult<Vec<v1::NodeStanding>> {
    let standings = layout::effective_roles(view)?;
    let mut nodes = Vec::new();
    for (id, row) in rows::every_node(view)? {
        let decided = rows::desired_role(view, id)?;
        let store = rows::chunk_store(view, id)?.filter(|store| store.retired_at.is_none());
        let member = seen.member(id.get());
        let address = peer_address(seen, id, &row.description);
        let about = row.description;
        nodes.push(v1::NodeStanding {
            closed_ms: crate::lock::removed_node_locked_at(view, id)?.map_or(0, |at| at.millis()),
            node_id: id.get(),
            name: about.name,
            site: about.site,
            country: about.country,
            medium: crate::members::declared_medium(view, id.get())?,
            peer_address: address,
            keyed: about.keyed,
            standing: role_to_wire(standings.get(&id).copied().unwrap_or(DesiredRole::Learner)),
            member: member.is_some(),
            voter: member.is_some_and(|member| member.voter),
            lag_entries: seen.entries_behind(id.get()),
            lag_ms: member.and_then(|member| members.lag_time(member.matched?)).map(millis),
            last_contact_ms: member.and_then(|member| member.silent_for).map(millis),
            joined_ms: row.joined_at.millis(),
            decided_ms: decided.as_ref().map_or(0, |row| row.changed_at.millis()),
            decided_by: decided.as_ref().map(|row| row.by.as_bytes().to_vec().into()).unwrap_or_default(),
            replaces_node_id: decided.as_ref().and_then(|row| row.replaces).map_or(0, |node| node.get()),
            reason: decided.map(|row| row.reason).unwrap_or_default(),
            expected_chunks: store.as_ref().map_or(0, |store| store.expected.chunks),
            received_chunks: store.as_ref().map_or(0, |store| store.received.chunks),
        });
    }
    Ok(nodes)
}
