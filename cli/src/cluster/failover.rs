//! `plantao failover`: replaces a degraded or lost leader, also while automation is paused. A leader that still answers is asked
//! to hand over. Otherwise the named node campaigns, and needs a majority, so no acknowledged write is lost.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status;
use crate::monitoring::status::{ClusterStatus, StatusProbe};
use crate::output::{Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_client::AdminNode;
use plantao_client::Cluster;
use plantao_client::services::TransferError;
use plantao_json::object;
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

pub(crate) async fn run(args: FailoverArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let reason = args.reason.filter(|reason| !reason.trim().is_empty()).ok_or(Failure::NeedsReason)?;
    let probes = status::poll_status(&cluster).await;
    let status_before =
        ClusterStatus::merge(&probes).ok_or_else(|| Failure::Connect { why: status::first_error(&probes) })?;
    let member = status_before.find_member(&args.to);
    let member = member.ok_or_else(|| Failure::NotFound { what: Phrase("node"), text: args.to.clone() })?;
    let id = member.node_id;
    let name = member.name.clone();
    let node = find_admin_endpoint(&cluster, &probes, id)
        .ok_or_else(|| Failure::Connect { why: text!("cli-no-answer", name).to_string() })?;
    let from = status_before.leader.as_ref().map(|leader| leader.name.clone());
    session.note(text!("lead-failover-plan", from, to = name));
    session.confirm(args.yes, &text!("cli-ask", label))?;
    let leader = status_before.leader.as_ref().map(|leader| leader.id).filter(|leader| *leader != id);
    let handed = match leader {
        Some(expect_leader_id) => {
            let request =
                TransferLeadershipRequest { to_node_id: id, expect_leader_id, reason: reason.clone(), failback: false };
            match cluster.transfer_leadership(request).await {
                Ok(result) => Some(FailoverResult {
                    to: id,
                    name: name.clone(),
                    term: result.term,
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
    let result = match handed {
        Some(result) => result,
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
    session.print_result(&failover_report(session.out.lang, &result))
}

/// Finds the admin endpoint that answered with node id `id`.
fn find_admin_endpoint(cluster: &Cluster, probes: &[StatusProbe], id: u64) -> Option<AdminNode> {
    let probe = probes.iter().find(|one| one.answer.as_ref().is_ok_and(|answer| answer.node_id == id))?;
    cluster.admin_nodes().iter().find(|node| node.address() == probe.address).cloned()
}

fn failover_report(lang: Lang, result: &FailoverResult) -> Report {
    let say = if result.changed {
        text!("lead-leads", node = result.name, term = result.term, elected = result.elected)
    } else {
        text!("lead-leads-already", node = result.name)
    };
    let item = object! {
        to_node_id: u64 = result.to,
        to: &str = &result.name,
        term: u64 = result.term,
        changed: bool = result.changed,
        elected: bool = result.elected,
        leader_silent_ms: Option<u64> = result.leader_silent_ms,
    };
    let table = Table::from_fields(lang, vec![(Phrase("outcome"), lang.say(&say).into())]);
    Report::one("failover", "failover", item, table)
}

#[cfg(test)]
pub(crate) mod samples {
    //! A fixed failover for golden files.
    use super::*;

    pub(crate) fn sample_report(lang: Lang) -> Report {
        let result = FailoverResult {
            to: 2,
            name: "jardins".into(),
            term: 20,
            changed: true,
            elected: true,
            leader_silent_ms: Some(8_200),
        };
        failover_report(lang, &result)
    }
}
