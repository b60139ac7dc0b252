//! Commands that control automatic changes of leadership: `pause_automation`, `resume_automation`, `run_maintenance_command`, `node drain|undrain|prefer`, and the
//! scheduled switchover. The cluster checks whether each change is allowed.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status;
use crate::monitoring::status::ClusterStatus;
use crate::output::{Report, Table};
use crate::session::Session;
use crate::time;
use clap::{Args, Subcommand};
use plantao_client::Cluster;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_proto::admin::v1::{NodeMaintenance, Nothing, ScheduledSwitchover, SetLeadPolicyRequest};
use plantao_text::{Phrase, Text, code, text};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(300);

#[derive(Debug, Args)]
pub(crate) struct NodeChangeArgs {
    #[arg(value_name = "NODE", help = "help-lead-prefer-node")]
    node: String,
    #[command(flatten)]
    consent: ConfirmationArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmationArgs {
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true, help = "help-lead-consent-reason")]
    reason: String,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

/// The end time, the reason and the confirmation of a pause or a maintenance.
#[derive(Debug, Args)]
pub(crate) struct TimedChangeArgs {
    #[arg(long, value_name = "TIME", help = "help-lead-until")]
    until: String,
    #[command(flatten)]
    consent: ConfirmationArgs,
}

#[derive(Debug, Args)]
pub(crate) struct MaintenanceStartArgs {
    #[arg(value_name = "NODE", help = "help-lead-maintenance-node")]
    node: Option<String>,
    #[arg(long, requires = "node", help = "help-lead-maintenance-force")]
    force: bool,
    #[command(flatten)]
    window: TimedChangeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct MaintenanceStopArgs {
    #[arg(value_name = "NODE", help = "help-lead-maintenance-node")]
    node: Option<String>,
    #[arg(long, value_name = "SEC", default_value_t = 300, value_parser = time::seconds_parser(0..=86_400), requires = "node", help = "help-lead-maintenance-wait")]
    wait: u64,
    #[command(flatten)]
    consent: ConfirmationArgs,
}

#[derive(Debug, Args)]
#[group(id = "home", required = true, multiple = false, args = ["node", "none"])]
pub(crate) struct PreferNodeArgs {
    #[arg(value_name = "NODE", help = "help-lead-prefer-node")]
    node: Option<String>,
    #[arg(long, help = "help-lead-prefer-none")]
    none: bool,
    #[command(flatten)]
    consent: ConfirmationArgs,
}

/// The commands that control whether one node becomes the leader.
#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    #[command(about = "help-lead-drain")]
    Drain(NodeChangeArgs),
    #[command(about = "help-lead-undrain")]
    Undrain(NodeChangeArgs),
    #[command(about = "help-lead-prefer")]
    Prefer(PreferNodeArgs),
}

/// Start or end a maintenance window.
#[derive(Debug, Subcommand)]
pub(crate) enum MaintenanceCommand {
    #[command(about = "help-lead-start")]
    Start(MaintenanceStartArgs),
    #[command(about = "help-lead-stop")]
    Stop(MaintenanceStopArgs),
}

/// Runs a command about one node.
pub(crate) async fn run_node_command(command: NodeCommand, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let status = fetch_status(&cluster).await?;
    let (change, message, consent) = match command {
        NodeCommand::Drain(args) => {
            let (id, node) = find_member(&status, &args.node)?;
            (Change::DrainNodeId(id), text!("lead-drained-line", node), args.consent)
        }
        NodeCommand::Undrain(args) => {
            let (id, node) = find_member(&status, &args.node)?;
            (Change::UndrainNodeId(id), text!("lead-undrained", node), args.consent)
        }
        NodeCommand::Prefer(args) => match &args.node {
            Some(text) => {
                let (id, node) = find_member(&status, text)?;
                (Change::PreferNodeId(id), text!("lead-preferred-line", node = Some(node)), args.consent)
            }
            None => (Change::PreferNodeId(0), text!("lead-preferred-line", node = ""), args.consent),
        },
    };
    change_policy(&cluster, session, &label, PolicyChange { change, message, consent }).await
}

/// Pauses automatic changes of leader.
pub(crate) async fn pause_automation(args: TimedChangeArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let at = session.zone.parse_future(&args.until)?;
    let message = text!("lead-paused", until = session.zone.format_minute(at, session.out.lang));
    change_policy(
        &cluster,
        session,
        &label,
        PolicyChange { change: Change::PauseUntilMs(at), message, consent: args.consent },
    )
    .await
}

/// Ends a pause.
pub(crate) async fn resume_automation(consent: ConfirmationArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let wanted = PolicyChange { change: Change::Resume(Nothing {}), message: text!("lead-resumed"), consent };
    change_policy(&cluster, session, &label, wanted).await
}

/// Begins or ends the maintenance of one node, or of the whole cluster.
pub(crate) async fn run_maintenance_command(command: MaintenanceCommand, session: &Session) -> Result<Exit> {
    match command {
        MaintenanceCommand::Start(args) => start_maintenance(args, session).await,
        MaintenanceCommand::Stop(args) => stop_maintenance(args, session).await,
    }
}

async fn start_maintenance(args: MaintenanceStartArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let TimedChangeArgs { until, consent } = args.window;
    let until_ms = session.zone.parse_future(&until)?;
    let until = session.zone.format_minute(until_ms, session.out.lang);
    let Some(node) = args.node else {
        let change = Change::MaintenanceUntilMs(until_ms);
        let message = text!("lead-maintained", until);
        return change_policy(&cluster, session, &label, PolicyChange { change, message, consent }).await;
    };
    let (node_id, node) = find_member(&fetch_status(&cluster).await?, &node)?;
    let change = Change::NodeMaintenance(NodeMaintenance { node_id, until_ms, force: args.force });
    let wanted = PolicyChange { change, message: text!("lead-node-maintained", node, until), consent };
    wanted.confirm(session, &label)?;
    let (summary, changed) = wanted.send(&cluster).await?;
    let has_moved = |now: &ClusterStatus| now.leader.as_ref().is_some_and(|leader| leader.id != node_id);
    if !wait_for_status(&cluster, session.timeout(), has_moved).await {
        let why = text!("lead-not-moved", node).to_string();
        return Err(Failure::Refused { code: code::NO_CANDIDATE, why, help: None });
    }
    session.out.print_report(&summary.report(session.out.lang, changed))?;
    session.note(text!("lead-may-switch-off", node));
    Ok(Exit::Done)
}

async fn stop_maintenance(
    MaintenanceStopArgs { node, wait, consent }: MaintenanceStopArgs,
    session: &Session,
) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let Some(node) = node else {
        let wanted = PolicyChange {
            change: Change::StopMaintenance(Nothing {}),
            message: text!("lead-maintenance-over"),
            consent,
        };
        let exit = change_policy(&cluster, session, &label, wanted).await?;
        let moment = |at| session.zone.format_minute(at, session.out.lang);
        if let Some(left) = fetch_status(&cluster).await.ok().and_then(|now| now.describe_node_maintenance(&moment)) {
            session.out.print_note(&left);
        }
        return Ok(exit);
    };
    let (node_id, node) = find_member(&fetch_status(&cluster).await?, &node)?;
    let wanted =
        PolicyChange { change: Change::UndrainNodeId(node_id), message: text!("lead-node-returns", node), consent };
    wanted.confirm(session, &label)?;
    // The window ends after the wait, so that a server that is still starting causes no e-mail.
    let works = |now: &ClusterStatus| now.counts_as_spare(node_id) && now.is_web_app_reachable(node_id);
    let is_back = wait_for_status(&cluster, Duration::from_secs(wait), works).await;
    let (summary, changed) = wanted.send(&cluster).await?;
    if !is_back {
        let why = match fetch_status(&cluster).await {
            Ok(now) if now.counts_as_spare(node_id) => text!("lead-web-app-not-back", node, seconds = wait),
            _ => text!("lead-not-back", node, seconds = wait),
        };
        return Err(Failure::Refused { code: code::NOT_BACK, why: why.to_string(), help: None });
    }
    let summary = PolicyChangeSummary { action: "maintenance_stop", ..summary };
    session.print_result(&summary.report(session.out.lang, changed))
}

/// Whether the status meets `condition` within `limit`.
async fn wait_for_status(cluster: &Cluster, limit: Duration, condition: impl Fn(&ClusterStatus) -> bool) -> bool {
    let until = Instant::now() + limit;
    while !fetch_status(cluster).await.is_ok_and(|now| condition(&now)) {
        if Instant::now() >= until {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    true
}

/// Schedules a switchover. The cluster checks its safety at the scheduled time.
pub(crate) async fn schedule_switchover(
    at: &str,
    to: Option<&str>,
    reason: String,
    yes: bool,
    session: &Session,
) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let at_ms = session.zone.parse_future(at)?;
    let (to_node_id, to) = match to {
        Some(text) => find_member(&fetch_status(&cluster).await?, text)?,
        None => (0, say!(session.out.lang, "cli-any-voter")),
    };
    let message = text!("lead-scheduled-line", to, at = session.zone.format_minute(at_ms, session.out.lang));
    let change = Change::Schedule(ScheduledSwitchover { at_ms, to_node_id });
    change_policy(
        &cluster,
        session,
        &label,
        PolicyChange { change, message, consent: ConfirmationArgs { reason, yes } },
    )
    .await
}

/// Cancels the scheduled switchover.
pub(crate) async fn cancel_scheduled_switchover(consent: ConfirmationArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let wanted =
        PolicyChange { change: Change::CancelSchedule(Nothing {}), message: text!("lead-schedule-cancelled"), consent };
    change_policy(&cluster, session, &label, wanted).await
}

struct PolicyChange {
    change: Change,
    message: Text,
    consent: ConfirmationArgs,
}

impl PolicyChange {
    fn confirm(&self, session: &Session, label: &str) -> Result<()> {
        session.note(text!("cli-planned", say = self.message));
        session.confirm(self.consent.yes, &text!("cli-ask", label))
    }

    /// Sends the change to the leader. Also returns whether it changed anything.
    async fn send(self, cluster: &Cluster) -> Result<(PolicyChangeSummary, bool)> {
        let (leader, _) = cluster.find_leader().await.ok_or(Failure::NoLeader)?;
        let summary = PolicyChangeSummary::new(&self.change);
        let request = SetLeadPolicyRequest { reason: self.consent.reason, change: Some(self.change) };
        Ok((summary, leader.set_lead_policy(request).await.map_err(Failure::from_leadership_error)?.changed))
    }
}

async fn fetch_status(cluster: &Cluster) -> Result<ClusterStatus> {
    let probes = status::poll_status(cluster).await;
    ClusterStatus::merge(&probes).ok_or_else(|| Failure::Connect { why: status::first_error(&probes) })
}

fn find_member(status: &ClusterStatus, text: &str) -> Result<(u64, String)> {
    let member = status.find_member(text);
    let member = member.ok_or_else(|| Failure::NotFound { what: Phrase("node"), text: text.to_owned() })?;
    Ok((member.node_id, member.name.clone()))
}

async fn change_policy(cluster: &Cluster, session: &Session, label: &str, wanted: PolicyChange) -> Result<Exit> {
    wanted.confirm(session, label)?;
    let (summary, changed) = wanted.send(cluster).await?;
    session.print_result(&summary.report(session.out.lang, changed))
}

/// The fields of a change in JSON.
struct PolicyChangeSummary {
    action: &'static str,
    node_id: Option<u64>,
    at_ms: Option<i64>,
}

impl PolicyChangeSummary {
    fn new(change: &Change) -> Self {
        let plain = |action| Self { action, node_id: None, at_ms: None };
        let node = |action, id: u64| Self { action, node_id: (id != 0).then_some(id), at_ms: None };
        match change {
            Change::PreferNodeId(id) => node("prefer", *id),
            Change::DrainNodeId(id) => node("drain", *id),
            Change::UndrainNodeId(id) => node("undrain", *id),
            Change::PauseUntilMs(ms) => Self { at_ms: Some(*ms), ..plain("pause") },
            Change::MaintenanceUntilMs(ms) => Self { at_ms: Some(*ms), ..plain("maintenance_start") },
            Change::NodeMaintenance(it) => Self { at_ms: Some(it.until_ms), ..node("maintenance_start", it.node_id) },
            Change::Schedule(wanted) => Self { at_ms: Some(wanted.at_ms), ..node("schedule", wanted.to_node_id) },
            Change::Resume(_) => plain("resume"),
            Change::StopMaintenance(_) => plain("maintenance_stop"),
            Change::CancelSchedule(_) => plain("cancel_schedule"),
        }
    }

    fn report(&self, lang: Lang, changed: bool) -> Report {
        let word = if changed { Phrase("confirmed") } else { Phrase("already-so") };
        let value = object! {
            action: &str = self.action,
            changed: bool = changed,
            node_id: Option<u64> = self.node_id,
            at: Option<String> = self.at_ms.and_then(time::rfc3339),
        };
        let table = Table::from_fields(lang, vec![(Phrase("outcome"), lang.localize(word).into())]);
        Report::one("lead_policy", "lead_policy", value, table)
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed changes for golden files.
    use super::*;
    use crate::golden::SAMPLE_TIME_MS;
    use crate::session::idempotence::CHANGED;

    pub(crate) fn paused_report(lang: Lang) -> Report {
        PolicyChangeSummary::new(&Change::PauseUntilMs(SAMPLE_TIME_MS)).report(lang, CHANGED)
    }
}
