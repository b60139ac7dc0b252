//! `plantao switchover` and `plantao failback`: a planned change of leader. The CLI shows the plan first. The cluster checks that
//! the change is safe, and hands over only to a voter that has caught up.

use crate::cluster::leadership::{self, ConfirmationArgs};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::history;
use crate::monitoring::status::{ClusterStatus, StatusFormatter};
use crate::output::{Report, Table};
use crate::session::Session;
use clap::{Args, Subcommand};
use plantao_client::Cluster;
use plantao_client::services::TransferError;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::{GetHistoryRequest, TransferLeadershipRequest, TransferLeadershipResponse};
use plantao_text::{Phrase, Text, text};

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct SwitchoverArgs {
    #[command(subcommand)]
    command: Option<SwitchoverCommand>,
    #[arg(long, value_name = "NODE", help = "help-switchover-to")]
    to: Option<String>,
    #[arg(long, value_name = "NODE", help = "help-switchover-failback-expect-leader")]
    expect_leader: Option<String>,
    #[arg(long, value_name = "TIME", conflicts_with = "expect_leader", help = "help-switchover-at")]
    at: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-failover-reason")]
    reason: Option<String>,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

/// The commands about the scheduled switchover.
#[derive(Debug, Subcommand)]
enum SwitchoverCommand {
    #[command(about = "help-switchover-cancel")]
    Cancel(ConfirmationArgs),
}

#[derive(Debug, Args)]
pub(crate) struct FailbackArgs {
    #[arg(long, value_name = "NODE", help = "help-switchover-failback-expect-leader")]
    expect_leader: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-failover-reason")]
    reason: Option<String>,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

pub(crate) async fn run(mut args: SwitchoverArgs, session: &Session) -> Result<Exit> {
    if let Some(SwitchoverCommand::Cancel(consent)) = args.command.take() {
        return leadership::cancel_scheduled_switchover(consent, session).await;
    }
    if let Some(at) = &args.at {
        let reason = args.reason.filter(|reason| !reason.trim().is_empty()).ok_or(Failure::NeedsReason)?;
        return leadership::schedule(at, args.to.as_deref(), ConfirmationArgs { reason, yes: args.yes }, session).await;
    }
    let is_failback = false;
    transfer_leadership(args, is_failback, session).await
}

/// Runs a failback: a switchover to the node that the cluster prefers as its leader.
pub(crate) async fn failback(args: FailbackArgs, session: &Session) -> Result<Exit> {
    let FailbackArgs { expect_leader, reason, yes } = args;
    let args = SwitchoverArgs { command: None, to: None, expect_leader, at: None, reason, yes };
    let is_failback = true;
    transfer_leadership(args, is_failback, session).await
}

async fn transfer_leadership(args: SwitchoverArgs, failback: bool, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let reason = args.reason.filter(|reason| !reason.trim().is_empty()).ok_or(Failure::NeedsReason)?;
    let status_before = print_status(&cluster, session, &label, &text!("cli-before")).await?;
    let leader = status_before.leader.clone().ok_or(Failure::NoLeader)?;
    let to = args.to.as_deref().map(|text| status_before.member(text)).transpose()?;
    if let Some(expected) = &args.expect_leader
        && status_before.find_member(expected).map(|member| member.node_id) != Some(leader.id)
    {
        return Err(Failure::UnexpectedLeader { expected: expected.clone(), actual: leader.name });
    }
    session.note(text!(
        "cli-plan",
        from = leader.name,
        to = to.as_ref().map_or_else(|| say!(session.out.lang, "cli-any-voter"), |member| member.name.clone()),
        behind = to.as_ref().and_then(|member| status_before.lag_entries(member.node_id))
    ));
    session.note(estimate_interruption(&cluster).await);
    session.confirm(args.yes, &text!("cli-ask", label))?;
    let request = TransferLeadershipRequest {
        to_node_id: to.map_or(0, |member| member.node_id),
        // The user confirmed the plan for this leader, so the request must fail if the leader has changed.
        expect_leader_id: leader.id,
        reason,
        failback,
    };
    let transfer = cluster.transfer_leadership(request).await.map_err(|error| match error {
        TransferError::NoLeader => Failure::NoLeader,
        TransferError::Call(error) => Failure::from_leadership_error(error),
    })?;
    let after = print_status(&cluster, session, &label, &text!("cli-after")).await;
    let name = |id: u64| {
        let known = status_before.find_member(&id.to_string());
        known.map_or_else(|| id.to_string(), |member| member.name.clone())
    };
    let (from, to) = (name(transfer.from_node_id), name(transfer.to_node_id));
    session.out.print_report(&switchover_report(session.out.lang, &transfer, &from, &to))?;
    if transfer.from_node_id != transfer.to_node_id {
        session.note(text!("lead-undo"));
    }
    // The switchover is done even if the status after it is unavailable.
    if let Err(failure) = after {
        session.out.print_failure(&failure);
    }
    Ok(Exit::Done)
}

/// Estimates the interruption from this cluster's earlier switchovers. Nothing depends on the estimate, so errors are ignored.
async fn estimate_interruption(cluster: &Cluster) -> Text {
    let history = history::fetch_newest_history(cluster, GetHistoryRequest::default()).await.ok();
    match history.as_ref().and_then(|(history, _)| history::median_switchover_gap(history)) {
        Some((count, median_ms)) => text!("lead-expected", count, median_ms),
        None => text!("lead-nothing-measured"),
    }
}

/// Prints the cluster's status on standard error, before or after the switchover.
async fn print_status(cluster: &Cluster, session: &Session, label: &str, moment: &Text) -> Result<ClusterStatus> {
    let status = ClusterStatus::fetch(cluster).await?;
    if !session.out.format.is_json() && !session.out.quiet {
        let report = status.report(&StatusFormatter::new(session, label));
        session.out.print_note(moment);
        let style = crate::output::Style { coloured: false, ..session.out.style };
        session.out.print_stderr(report.table.render_narrow(session.out.lang, style).trim_end());
    }
    Ok(status)
}

fn switchover_report(lang: Lang, done: &TransferLeadershipResponse, from: &str, to: &str) -> Report {
    let moved = done.from_node_id != done.to_node_id;
    let say = if moved {
        text!("lead-gap", from, to, term = done.term, gap_ms = done.gap_ms)
    } else {
        text!("lead-leads-already", node = to)
    };
    let item = object! {
        from_node_id: u64 = done.from_node_id,
        from: &str = from,
        to_node_id: u64 = done.to_node_id,
        to: &str = to,
        changed: bool = moved,
        term: u64 = done.term,
        took_ms: u64 = done.took_ms,
        write_gap_ms: u64 = done.gap_ms,
    };
    let table = Table::from_fields(lang, vec![(Phrase("outcome"), lang.say(&say).into())]);
    Report::one("switchover", "switchover", item, table)
}

#[cfg(test)]
pub(crate) mod samples {
    //! A fixed switchover for golden files.
    use super::*;

    pub(crate) fn sample_report(lang: Lang) -> Report {
        let done = TransferLeadershipResponse { from_node_id: 1, to_node_id: 2, took_ms: 52, gap_ms: 37, term: 19 };
        switchover_report(lang, &done, "centro", "jardins")
    }
}
