//! `plantao failover`: replaces a degraded or lost leader, also while automation is paused. A leader that still answers is asked
//! to hand over. Otherwise the named node campaigns, and needs a majority, so no acknowledged write is lost.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::{self, ClusterStatus, StatusProbe};
use crate::output::{Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_client::services::TransferError;
use plantao_client::{AdminNode, Cluster};
use plantao_json::object;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{Member, StandForElectionRequest, StandForElectionResponse, TransferLeadershipRequest};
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
    term: u64,
    changed: bool,
    elected: bool,
    leader_silent_ms: Option<u64>,
}

pub(crate) async fn run(args: FailoverArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let reason = args.reason.filter(|reason| !reason.trim().is_empty()).ok_or(Failure::NeedsReason)?;
    let probes = status::poll_status(&cluster).await;
    let status_before = ClusterStatus::merge(&probes).ok_or_else(|| status::connect_failure(&probes))?;
    let Member { node_id: id, name, .. } = status_before.member(&args.to)?.clone();
    let node = find_admin_endpoint(&cluster, &probes, id)
        .ok_or_else(|| Failure::Connect { why: text!("cli-no-answer", name).to_string() })?;
    let from = status_before.leader.as_ref().map(|leader| leader.name.clone());
    session.note(text!("lead-failover-plan", from, to = name));
    session.confirm(args.yes, &text!("cli-ask", label))?;
    let leader = status_before.leader.as_ref().map(|leader| leader.id).filter(|leader| *leader != id);
    if let Some(expect_leader_id) = leader {
        let request =
            TransferLeadershipRequest { to_node_id: id, expect_leader_id, reason: reason.clone(), failback: false };
        if let Some(term) = try_handover(&cluster, request).await? {
            let result = FailoverResult { term, changed: true, elected: false, leader_silent_ms: None };
            return session.print_result(&failover_report(session.out.lang, id, &name, &result));
        }
    }
    let campaign = node.stand_for_election(StandForElectionRequest { node_id: id, reason }).await;
    let StandForElectionResponse { term, changed, leader_silent_ms, .. } =
        campaign.map_err(Failure::from_leadership_error)?;
    let result = FailoverResult { term, changed, elected: changed, leader_silent_ms };
    session.print_result(&failover_report(session.out.lang, id, &name, &result))
}

/// Asks the leader to hand over, and returns the new term. `None` means that only an election remains.
async fn try_handover(cluster: &Cluster, request: TransferLeadershipRequest) -> Result<Option<u64>> {
    match cluster.transfer_leadership(request).await {
        Ok(result) => Ok(Some(result.term)),
        Err(TransferError::NoLeader) => Ok(None),
        Err(TransferError::Call(error)) => match Failure::from_leadership_error(error) {
            Failure::Refused { code, .. } if HANDOVER_FAILED_CODES.contains(&code) => Ok(None),
            Failure::Connect { .. } => Ok(None),
            failure => Err(failure),
        },
    }
}

/// Finds the admin endpoint that answered with node id `id`.
fn find_admin_endpoint(cluster: &Cluster, probes: &[StatusProbe], id: u64) -> Option<AdminNode> {
    let probe = probes.iter().find(|one| one.answer.as_ref().is_ok_and(|answer| answer.node_id == id))?;
    cluster.admin_nodes().iter().find(|node| node.address() == probe.address).cloned()
}

fn failover_report(lang: Lang, node_id: u64, node: &str, result: &FailoverResult) -> Report {
    let say = if result.changed {
        text!("lead-leads", node, term = result.term, elected = result.elected)
    } else {
        text!("lead-leads-already", node)
    };
    let item = object! {
        to_node_id: u64 = node_id,
        to: &str = node,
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
        let result = FailoverResult { term: 20, changed: true, elected: true, leader_silent_ms: Some(8_200) };
        failover_report(lang, 2, "jardins", &result)
    }
}
