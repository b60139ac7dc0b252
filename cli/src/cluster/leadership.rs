//! Commands that control automatic changes of leadership: `pause_automation`, `resume_automation`, `run_maintenance_command`, `node drain|undrain|prefer`, and the
//! scheduled switchover. The cluster checks whether each change is allowed.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::ClusterStatus;
use crate::output::{Cell, Report, Table};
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
    pub(super) reason: String,
    #[arg(long, help = "help-door-close-yes")]
    pub(super) yes: bool,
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
    let policy = PolicyClient::open(session)?;
    let status = ClusterStatus::fetch(&policy.cluster).await?;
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
    policy.change(change, message, consent).await
}

/// Pauses automatic changes of leader.
pub(crate) async fn pause_automation(args: TimedChangeArgs, session: &Session) -> Result<Exit> {
    let policy = PolicyClient::open(session)?;
    let at = session.zone.parse_future(&args.until)?;
    let message = text!("lead-paused", until = session.zone.format_minute(at, session.out.lang));
    policy.change(Change::PauseUntilMs(at), message, args.consent).await
}

/// Ends a pause.
pub(crate) async fn resume_automation(consent: ConfirmationArgs, session: &Session) -> Result<Exit> {
    PolicyClient::open(session)?.change(Change::Resume(Nothing {}), text!("lead-resumed"), consent).await
}

/// Begins or ends the maintenance of one node, or of the whole cluster.
pub(crate) async fn run_maintenance_command(command: MaintenanceCommand, session: &Session) -> Result<Exit> {
    match command {
        MaintenanceCommand::Start(args) => start_maintenance(args, session).await,
        MaintenanceCommand::Stop(args) => stop_maintenance(args, session).await,
    }
}

async fn start_maintenance(args: MaintenanceStartArgs, session: &Session) -> Result<Exit> {
    let policy = PolicyClient::open(session)?;
    let TimedChangeArgs { until, consent } = args.window;
    let until_ms = session.zone.parse_future(&until)?;
    let until = session.zone.format_minute(until_ms, session.out.lang);
    let Some(node) = args.node else {
        return policy.change(Change::MaintenanceUntilMs(until_ms), text!("lead-maintained", until), consent).await;
    };
    let status = ClusterStatus::fetch(&policy.cluster).await?;
    let (node_id, node) = find_member(&status, &node)?;
    if status.would_not_start(node_id) && !args.force {
        let why = text!("lead-would-not-start", node).to_string();
        let help = Some(text!("lead-see-why-it-would-not-start", node));
        return Err(Failure::Refused { code: code::NODE_NEEDED, why, help });
    }
    let change = Change::NodeMaintenance(NodeMaintenance { node_id, until_ms, force: args.force });
    policy.confirm(text!("lead-node-maintained", node, until), &consent)?;
    let (summary, changed) = policy.send(change, consent).await?;
    let has_moved = |now: &ClusterStatus| now.leader.as_ref().is_some_and(|leader| leader.id != node_id);
    if !wait_for_status(&policy.cluster, session.timeout(), has_moved).await {
        let why = text!("lead-not-moved", node).to_string();
        return Err(Failure::Refused { code: code::NO_CANDIDATE, why, help: None });
    }
    session.out.print_report(&summary.report(session.out.lang, changed))?;
    session.note(text!("lead-may-switch-off", node));
    Ok(Exit::Done)
}

async fn stop_maintenance(args: MaintenanceStopArgs, session: &Session) -> Result<Exit> {
    let MaintenanceStopArgs { node, wait, consent } = args;
    let policy = PolicyClient::open(session)?;
    let fetch_status = || ClusterStatus::fetch(&policy.cluster);
    let Some(node) = node else {
        let exit = policy.change(Change::StopMaintenance(Nothing {}), text!("lead-maintenance-over"), consent).await?;
        let moment = |at| session.zone.format_minute(at, session.out.lang);
        if let Some(left) = fetch_status().await.ok().and_then(|now| now.describe_node_maintenance(&moment)) {
            session.note(left);
        }
        return Ok(exit);
    };
    let (node_id, node) = find_member(&fetch_status().await?, &node)?;
    policy.confirm(text!("lead-node-returns", node), &consent)?;
    // The window ends after the wait, so that a server that is still starting causes no e-mail.
    let works = |now: &ClusterStatus| now.counts_as_spare(node_id) && now.is_web_app_reachable(node_id);
    let is_back = wait_for_status(&policy.cluster, Duration::from_secs(wait), works).await;
    let (summary, changed) = policy.send(Change::UndrainNodeId(node_id), consent).await?;
    if !is_back {
        let why = match fetch_status().await {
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
    while !ClusterStatus::fetch(cluster).await.is_ok_and(|now| condition(&now)) {
        if Instant::now() >= until {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    true
}

/// Schedules a switchover. The cluster checks its safety at the scheduled time.
pub(crate) async fn schedule(at: &str, to: Option<&str>, consent: ConfirmationArgs, session: &Session) -> Result<Exit> {
    let policy = PolicyClient::open(session)?;
    let at_ms = session.zone.parse_future(at)?;
    let (to_node_id, to) = match to {
        Some(text) => find_member(&ClusterStatus::fetch(&policy.cluster).await?, text)?,
        None => (0, say!(session.out.lang, "cli-any-voter")),
    };
    let message = text!("lead-scheduled-line", to, at = session.zone.format_minute(at_ms, session.out.lang));
    policy.change(Change::Schedule(ScheduledSwitchover { at_ms, to_node_id }), message, consent).await
}

/// Cancels the scheduled switchover.
pub(crate) async fn cancel_scheduled_switchover(consent: ConfirmationArgs, session: &Session) -> Result<Exit> {
    let change = Change::CancelSchedule(Nothing {});
    PolicyClient::open(session)?.change(change, text!("lead-schedule-cancelled"), consent).await
}

/// Changes a cluster's policy for automatic changes of leadership.
struct PolicyClient<'a> {
    session: &'a Session,
    cluster: Cluster,
    label: String,
}

impl<'a> PolicyClient<'a> {
    fn open(session: &'a Session) -> Result<Self> {
        session.admin_cluster_and_label().map(|(cluster, label)| Self { session, cluster, label })
    }

    /// Confirms, sends and reports a change, which `message` describes.
    async fn change(&self, change: Change, message: Text, consent: ConfirmationArgs) -> Result<Exit> {
        self.confirm(message, &consent)?;
        let (summary, changed) = self.send(change, consent).await?;
        self.session.print_result(&summary.report(self.session.out.lang, changed))
    }

    fn confirm(&self, message: Text, consent: &ConfirmationArgs) -> Result<()> {
        self.session.note(text!("cli-planned", say = message));
        self.session.confirm(consent.yes, &text!("cli-ask", label = self.label))
    }

    /// Sends the change to the leader. Also returns whether it changed anything.
    async fn send(&self, change: Change, consent: ConfirmationArgs) -> Result<(PolicyChangeSummary, bool)> {
        let (leader, _) = self.cluster.find_leader().await.ok_or(Failure::NoLeader)?;
        let summary = PolicyChangeSummary::new(&change);
        let request = SetLeadPolicyRequest { reason: consent.reason, change: Some(change) };
        Ok((summary, leader.set_lead_policy(request).await.map_err(Failure::from_leadership_error)?.changed))
    }
}

fn find_member(status: &ClusterStatus, text: &str) -> Result<(u64, String)> {
    status.member(text).map(|member| (member.node_id, member.name.clone()))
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
        let value = object! {
            action: &str = self.action,
            changed: bool = changed,
            node_id: Option<u64> = self.node_id,
            at: Option<String> = self.at_ms.and_then(time::rfc3339),
        };
        let table = Table::from_fields(lang, vec![(Phrase("outcome"), Cell::outcome(lang, changed))]);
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
