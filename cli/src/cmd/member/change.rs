//! Changes of members: tried first, shown, asked about, decided, and followed until they are so.

use super::{find, leader, rank};
use crate::cmd::lock::Leaving;
use crate::cmd::status::{self, Status};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::machine_keys::MachineKeys;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_client::{AdminNode, Cluster, Error};
use plantao_message::{Phrase, code, text};
use plantao_proto::admin::v1::{
    ChangeMembersRequest, ChangeMembersResponse, GetMembersResponse, MemberChange, MemberStep, NodeStanding, Standing,
    StepState,
};
use plantao_text::links::Hub;
use plantao_text::say;
use serde_json::{Map, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Between two looks at what is done.
const PAUSE: Duration = Duration::from_millis(300);
/// Between two lines about the copying of files.
const PROGRESS_EVERY: Duration = Duration::from_secs(2);
/// Several elections with the slow timers.
const HANDOVER_TIME_MAX: Duration = Duration::from_secs(10);

/// Some nodes and a reason.
#[derive(Debug, Args)]
pub(crate) struct ChangeArgs {
    #[arg(value_name = "NODE", required = true, num_args = 1..=50, help = "help-member-change-nodes")]
    nodes: Vec<String>,
    #[arg(long, value_name = "TEXT", help = "help-upgrade-finalize-reason")]
    reason: String,
    #[arg(long, help = "help-member-change-allow-fewer-voters")]
    allow_fewer_voters: bool,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

/// Gives nodes a vote, or takes it.
pub(super) async fn to(args: ChangeArgs, to: Standing, session: &Session) -> Result<Exit, Failure> {
    let (cluster, label) = session.admin()?;
    let (_, members) = leader(&cluster).await?;
    let nodes = args.nodes.iter().map(|text| find(&members, text)).collect::<Result<Vec<_>, _>>()?;
    let request = ChangeMembersRequest {
        changes: nodes.iter().map(|node| MemberChange { node_id: node.node_id, to: to.into() }).collect(),
        reason: args.reason,
        allow_fewer_voters: args.allow_fewer_voters,
        ..ChangeMembersRequest::default()
    };
    nodes.iter().for_each(|node| tell_plan(session, node, to));
    forecast(&cluster, session, &request).await?;
    session.confirm(args.yes, &text!("cli-ask", label))?;
    decide(&cluster, session, request, &MachineKeys::default()).await
}

pub(super) fn tell_plan(session: &Session, node: &NodeStanding, to: Standing) {
    let plan = text!("member-plan", name = node.name, from = rank(node.standing()), to = rank(to));
    session.out.note(&plan);
}

/// Asks the leader as if it were done, and tells what would come of it.
pub(super) async fn forecast(
    cluster: &Cluster,
    session: &Session,
    request: &ChangeMembersRequest,
) -> Result<ChangeMembersResponse, Failure> {
    let (leader, _) = cluster.leader().await.ok_or(Failure::NoLeader)?;
    // The removal itself asks about the files.
    let trial = ChangeMembersRequest { dry_run: true, accept_loss: request.at_once, ..request.clone() };
    let would = send(cluster, leader, trial).await?;
    let removed = request.changes.iter().filter(|change| change.to() == Standing::Removed);
    let hubs = hubs(cluster, &removed.map(|change| change.node_id).collect::<Vec<_>>()).await;
    let may_lose = if hubs.iter().any(|hub| hub.strands.is_none()) { 0 } else { would.may_lose };
    let (voters, answering) = (would.voters, would.answering);
    session.out.note(&text!("member-forecast", voters, answering, may_lose));
    hubs.iter().for_each(|hub| session.out.remark(&hub.told(session.out.lang)));
    if !would.crowded_site.is_empty() {
        session.out.remark(&say!(session.out.lang, "member-crowded-site", site = would.crowded_site));
    }
    if voters % 2 == 0 && voters > 0 {
        session.out.note(&text!("member-even", voters, fewer = voters - 1, may_lose = (voters - 1) / 2));
    }
    Ok(would)
}

/// The nodes on which others depend, once the members `removed` have left.
pub(super) async fn hubs(cluster: &Cluster, removed: &[u64]) -> Vec<Hub> {
    Status::merge(&status::ask(cluster).await).map(|status| status.hubs(removed)).unwrap_or_default()
}

/// Decides, and follows the steps until they are done or the patience is over.
/// It revokes `keys` last, because a node that leaves may have to vote on its own removal.
pub(super) async fn decide(
    cluster: &Cluster,
    session: &Session,
    request: ChangeMembersRequest,
    keys: &MachineKeys,
) -> Result<Exit, Failure> {
    let (leader, status) = cluster.leader().await.ok_or(Failure::NoLeader)?;
    let locks = Leaving::block(session, &status.members, &keys.node_ids()).await;
    let decided = locks.settle(session, send(cluster, leader, request).await).await?;
    session.out.note(&text!("member-accepted", version = decided.layout_version));
    let members = follow(cluster, session, decided.layout_version, keys).await?;
    let mut report = locks.added_to(session, done(session, &decided, &members));
    report.head.insert("closed".to_owned(), json!(keys.revoke(session).await?));
    session.out.report(&report)?;
    Ok(Exit::Done)
}

/// After a failure, the lead often moves twice: to any voter, and then to a preferred one. The request follows it.
pub(super) async fn send(
    cluster: &Cluster,
    mut leader: AdminNode,
    request: ChangeMembersRequest,
) -> Result<ChangeMembersResponse, Failure> {
    let deadline = Instant::now() + HANDOVER_TIME_MAX;
    loop {
        match leader.change_members(request.clone()).await {
            Err(Error::Unavailable(answer)) if answer.code == Some(code::UNAVAILABLE) && Instant::now() < deadline => {}
            answer => return answer.map_err(Failure::of_order),
        }
        sleep(PAUSE).await;
        leader = cluster.leader().await.map_or(leader, |(next, _)| next);
    }
}

/// Waits until a leader knows this version and has no step left. It waits for the copying of files only if `keys` leave with that
/// node. The timeout begins anew whenever a step advances.
pub(super) async fn follow(
    cluster: &Cluster,
    session: &Session,
    version: u32,
    keys: &MachineKeys,
) -> Result<GetMembersResponse, Failure> {
    let (mut advanced, mut told) = (Instant::now(), String::new());
    loop {
        // The leader may be the one that goes: whoever leads next is asked then.
        if let Ok((_, mut members)) = leader(cluster).await
            && members.layout_version >= version
        {
            let is_long = |step: &MemberStep| matches!(step.state(), StepState::Copying | StepState::OnlyCopy);
            members.steps.retain(|step| !is_long(step) || keys.node_ids().contains(&step.node_id));
            if members.steps.is_empty() {
                return Ok(members);
            }
            let waits_for = super::view::steps(&members, session.out.lang).join("; ");
            if waits_for != told && (advanced.elapsed() >= PROGRESS_EVERY || !members.steps.iter().all(is_long)) {
                session.out.line(&waits_for);
                (advanced, told) = (Instant::now(), waits_for);
            }
        }
        if advanced.elapsed() >= Duration::from_secs(session.global.timeout) {
            keys.advise(session);
            return Err(Failure::MembersUnderWay { why: told });
        }
        sleep(PAUSE).await;
    }
}

fn done(session: &Session, decided: &ChangeMembersResponse, members: &GetMembersResponse) -> Report {
    let lang = session.out.lang;
    let voters: Vec<u64> = members.nodes.iter().filter(|node| node.voter).map(|node| node.node_id).collect();
    let names = members.nodes.iter().filter(|node| node.voter).map(|node| node.name.as_str());
    let names: Vec<&str> = names.collect();
    let say = text!("member-done", version = members.layout_version);
    Report {
        kind: "member_change",
        head: Map::new(),
        items: Items::One(
            "member_change",
            json!({
                "layout_version": members.layout_version,
                "changed": decided.changed,
                "voters": voters,
                "may_lose": decided.may_lose,
            }),
        ),
        table: Table::pairs(
            lang,
            vec![(Phrase("outcome"), lang.say(&say).into()), (Phrase("nodes"), names.join(", ").into())],
        ),
    }
}
