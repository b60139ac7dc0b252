//! Membership changes: each gets a dry run, is shown and confirmed, is committed, and is followed until it is complete.

use super::role_word;
use crate::certificates::leaving_server::LeavingCertificates;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::ClusterStatus;
use crate::output::{Report, Table};
use crate::security::lock::departing_servers::DepartingServers;
use crate::session::Session;
use crate::session::members::{find_node, leader_and_members};
use clap::Args;
use plantao_client::{AdminNode, Cluster, Error};
use plantao_json::object;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{
    ChangeMembersRequest, ChangeMembersResponse, GetMembersResponse, MemberChange, MemberStep, NodeStanding, Standing,
    StepState,
};
use plantao_text::{Phrase, code, text};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The interval for polling a change's progress.
const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// The interval between progress lines while files are copied.
const PROGRESS_EVERY: Duration = Duration::from_secs(2);
/// Long enough for several elections with the slow timers.
const HANDOVER_TIME_MAX: Duration = Duration::from_secs(10);

/// The nodes to promote or demote, and the reason.
#[derive(Debug, Args)]
pub(crate) struct RoleChangeArgs {
    #[arg(value_name = "NODE", required = true, num_args = 1..=50, help = "help-member-change-nodes")]
    nodes: Vec<String>,
    #[arg(long, value_name = "TEXT", help = "help-upgrade-finalize-reason")]
    reason: String,
    #[arg(long, help = "help-member-change-allow-fewer-voters")]
    allow_fewer_voters: bool,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

/// Promotes nodes to voters, or demotes them to learners.
pub(super) async fn change_role(args: RoleChangeArgs, to: Standing, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let (_, members) = leader_and_members(&cluster).await?;
    let nodes = args.nodes.iter().map(|text| find_node(&members, text)).collect::<Result<Vec<_>, _>>()?;
    let request = ChangeMembersRequest {
        changes: nodes.iter().map(|node| MemberChange { node_id: node.node_id, to: to.into() }).collect(),
        reason: args.reason,
        allow_fewer_voters: args.allow_fewer_voters,
        ..ChangeMembersRequest::default()
    };
    nodes.iter().for_each(|node| print_plan(session, node, to));
    preview_change(&cluster, session, &request).await?;
    session.confirm(args.yes, &text!("cli-ask", label))?;
    commit_change(&cluster, session, request, &LeavingCertificates::default()).await
}

pub(super) fn print_plan(session: &Session, node: &NodeStanding, to: Standing) {
    session.note(text!("member-plan", name = node.name, from = role_word(node.standing()), to = role_word(to)));
}

/// Sends the change to the leader as a dry run, and prints its consequences.
pub(super) async fn preview_change(
    cluster: &Cluster,
    session: &Session,
    request: &ChangeMembersRequest,
) -> Result<ChangeMembersResponse> {
    let (leader, _) = cluster.find_leader().await.ok_or(Failure::NoLeader)?;
    // The dry run accepts a loss of files, because the removal asks about them separately.
    let trial = ChangeMembersRequest { dry_run: true, accept_loss: request.at_once, ..request.clone() };
    let preview = send_to_leader(cluster, leader, trial).await?;
    let after = ClusterStatus::poll(cluster).await.map(|status| status.with_member_changes(&request.changes));
    let (may_lose, relays) =
        after.map(|after| (after.failure_margin().unwrap_or(0), after.critical_relays())).unwrap_or_default();
    let (voters, answering) = (preview.voters, preview.answering);
    session.note(text!("member-forecast", voters, answering, may_lose));
    relays.iter().for_each(|relay| session.out.print_translated_note(&relay.describe(session.out.lang)));
    if !preview.crowded_site.is_empty() {
        session.note(text!("member-crowded-site", site = preview.crowded_site));
    }
    if voters % 2 == 0 && voters > 0 {
        session.note(text!("member-even", voters, fewer = voters - 1, may_lose = (voters - 1) / 2));
    }
    Ok(preview)
}

/// Commits the change, and follows its steps until they are done or the timeout expires.
/// Revokes `certificates` last, because a leaving node may have to vote on its own removal.
pub(super) async fn commit_change(
    cluster: &Cluster,
    session: &Session,
    request: ChangeMembersRequest,
    certificates: &LeavingCertificates,
) -> Result<Exit> {
    let (leader, status) = cluster.find_leader().await.ok_or(Failure::NoLeader)?;
    let locks = DepartingServers::block_unlocking(session, &status.members, &certificates.node_ids()).await;
    let decided = locks.undo_if_removal_failed(session, send_to_leader(cluster, leader, request).await).await?;
    session.note(text!("member-accepted", version = decided.layout_version));
    let members = wait_until_complete(cluster, session, decided.layout_version, certificates).await?;
    let may_lose = ClusterStatus::poll(cluster).await.and_then(|status| status.failure_margin()).unwrap_or(0);
    let mut report =
        locks.add_to_report(session, completion_report(session.out.lang, decided.changed, &members, may_lose));
    report.head.extend(object! { closed: Vec<u64> = certificates.revoke(session).await? });
    session.print_result(&report)
}

/// Sends the request, and follows the leader. After a failure, leadership often moves twice: to any voter, then to a preferred
/// one.
pub(super) async fn send_to_leader(
    cluster: &Cluster,
    mut leader: AdminNode,
    request: ChangeMembersRequest,
) -> Result<ChangeMembersResponse> {
    let deadline = Instant::now() + HANDOVER_TIME_MAX;
    loop {
        match leader.change_members(request.clone()).await {
            Err(Error::Unavailable(answer)) if answer.code == Some(code::UNAVAILABLE) && Instant::now() < deadline => {}
            answer => return answer.map_err(Failure::from_membership_error),
        }
        sleep(POLL_INTERVAL).await;
        leader = cluster.find_leader().await.map_or(leader, |(next, _)| next);
    }
}

/// Waits until a leader has this layout version and no steps left. Waits for a node's files to be copied only if `keys` leave
/// with that node. The timeout restarts whenever a step advances.
pub(super) async fn wait_until_complete(
    cluster: &Cluster,
    session: &Session,
    version: u32,
    certificates: &LeavingCertificates,
) -> Result<GetMembersResponse> {
    let mut advanced = Instant::now();
    let mut last_printed = String::new();
    loop {
        // The leader itself may be leaving, so each round looks up the current leader.
        if let Ok((_, mut members)) = leader_and_members(cluster).await
            && members.layout_version >= version
        {
            let is_long = |step: &MemberStep| matches!(step.state(), StepState::Copying | StepState::OnlyCopy);
            members.steps.retain(|step| !is_long(step) || certificates.node_ids().contains(&step.node_id));
            if members.steps.is_empty() {
                return Ok(members);
            }
            let waits_for = super::view::describe_steps(&members, session.out.lang).join("; ");
            if waits_for != last_printed && (advanced.elapsed() >= PROGRESS_EVERY || !members.steps.iter().all(is_long))
            {
                session.out.print_stderr(&waits_for);
                (advanced, last_printed) = (Instant::now(), waits_for);
            }
        }
        if advanced.elapsed() >= session.timeout() {
            certificates.print_revoke_hint(session);
            return Err(Failure::MembersUnderWay { why: last_printed });
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn completion_report(lang: Lang, changed: bool, members: &GetMembersResponse, may_lose: usize) -> Report {
    let voting = members.nodes.iter().filter(|node| node.voter);
    let (voters, names): (Vec<u64>, Vec<&str>) = voting.map(|node| (node.node_id, node.name.as_str())).unzip();
    let say = text!("member-done", version = members.layout_version);
    let item = object! {
        layout_version: u32 = members.layout_version,
        changed: bool = changed,
        voters: &[u64] = &voters,
        may_lose: usize = may_lose,
    };
    let fields = vec![(Phrase("outcome"), lang.say(&say).into()), (Phrase("nodes"), names.join(", ").into())];
    Report::one("member_change", "member_change", item, Table::from_fields(lang, fields))
}
