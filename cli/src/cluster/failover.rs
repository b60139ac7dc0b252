//! `plantao failover`: replaces a degraded or lost leader, also while automation is paused. A leader that still answers is asked
//! to hand over. Otherwise the named node campaigns, and needs a majority, so no acknowledged write is lost.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::monitoring::status;
use crate::monitoring::status::{Status, StatusProbe};
use crate::output::{Items, Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_client::AdminNode;
use plantao_client::Cluster;
use plantao_client::services::TransferError;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_proto::admin::v1::{StandForElectionRequest, TransferLeadershipRequest};
use plantao_text::{Phrase, code, text};

/// Error codes after which only an election remains: the leader did not hand over in time, or its Raft has stopped.
const HANDOVER_FAILED_CODES: [u32; 2] = [code::TIMED_OUT, code::REPLICATION_STOPPED];

#[derive(Debug, Args)]
pub(crate) struct FailoverArgs {
    #[arg(long, value_name = "NODE", help = "help-failover-to")]
    to: String,
    #[arg(long, value_name = "TEXT", help = "help-failover-reason")]
    reason: Option<String>,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

struct FailoverResult {
    to: u64,
    name: String,
    term: u64,
    changed: bool,
    elected: bool,
    leader_silent_ms: Option<u64>,
}

pub(crate) async fn run(args: FailoverArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, label) = session.admin()?;
    let reason = args.reason.filter(|reason| !reason.trim().is_empty()).ok_or(Failure::NeedsReason)?;
    let asked = status::poll_status(&cluster).await;
    let before = Status::merge(&asked).ok_or_else(|| Failure::Connect {
        why: asked.iter().find_map(|one| one.answer.as_ref().err()).cloned().unwrap_or_default(),
    })?;
    let member = before.find(&args.to);
    let member = member.ok_or_else(|| Failure::NotFound { what: Phrase("node"), text: args.to.clone() })?;
    let id = member.node_id;
    let name = member.name.clone();
    let node = find_admin_endpoint(&cluster, &asked, id)
        .ok_or_else(|| Failure::Connect { why: text!("cli-no-answer", name).to_string() })?;
    let from = before.leader.as_ref().map(|leader| leader.name.clone());
    session.out.print_note(&text!("lead-failover-plan", from, to = name));
    session.confirm(args.yes, &text!("cli-ask", label))?;
    let leader = before.leader.as_ref().map(|leader| leader.id).filter(|leader| *leader != id);
    let handed = match leader {
        Some(expect_leader_id) => {
            let request =
                TransferLeadershipRequest { to_node_id: id, expect_leader_id, reason: reason.clone(), failback: false };
            match cluster.transfer_leadership(request).await {
                Ok(done) => Some(FailoverResult {
                    to: id,
                    name: name.clone(),
                    term: done.term,
                    changed: true,
                    elected: false,
                    leader_silent_ms: None,
                }),
                Err(TransferError::NoLeader) => None,
                Err(TransferError::Call(error)) => match Failure::from_leadership_error(error) {
                    Failure::Refused { code, .. } if HANDOVER_FAILED_CODES.contains(&code) => None,
                    Failure::Connect { .. } => None,
                    failure => return Err(failure),
                },
            }
        }
        None => None,
    };
    let done = match handed {
        Some(done) => done,
        None => {
            let campaign = node.stand_for_election(StandForElectionRequest { node_id: id, reason }).await;
            let campaign = campaign.map_err(Failure::from_leadership_error)?;
            let leader_silent_ms = campaign.leader_silent_ms;
            FailoverResult {
                to: id,
                name,
                term: campaign.term,
                changed: campaign.changed,
                elected: campaign.changed,
                leader_silent_ms,
            }
        }
    };
    session.out.print_report(&view(session.out.lang, &done))?;
    Ok(Exit::Done)
}

/// Finds the admin endpoint that answered with node id `id`.
fn find_admin_endpoint(cluster: &Cluster, asked: &[StatusProbe], id: u64) -> Option<AdminNode> {
    let found = asked.iter().find(|one| one.answer.as_ref().is_ok_and(|answer| answer.node_id == id))?;
    Session::admin_nodes(cluster).into_iter().find(|node| node.address() == found.address)
}

fn view(lang: Lang, done: &FailoverResult) -> Report {
    let say = if done.changed {
        text!("lead-leads", node = done.name, term = done.term, elected = done.elected)
    } else {
        text!("lead-leads-already", node = done.name)
    };
    Report {
        kind: "failover",
        head: Object::default(),
        items: Items::One(
            "failover",
            object! {
                to_node_id: u64 = done.to,
                to: &str = &done.name,
                term: u64 = done.term,
                changed: bool = done.changed,
                elected: bool = done.elected,
                leader_silent_ms: Option<u64> = done.leader_silent_ms,
            },
        ),
        table: Table::pairs(lang, vec![(Phrase("outcome"), lang.say(&say).into())]),
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! A fixed failover for golden files.
    use super::*;

    pub(crate) fn elected(lang: Lang) -> Report {
        let done = FailoverResult {
            to: 2,
            name: "jardins".into(),
            term: 20,
            changed: true,
            elected: true,
            leader_silent_ms: Some(8_200),
        };
        view(lang, &done)
    }
}
