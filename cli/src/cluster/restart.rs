//! `plantao restart`: restarts processes one at a time, and stops at the first process that does not recover.
//!
//! ```text
//! nodes without a vote ─► the off-site node ─► units ─► the leader; each node's web apps follow it
//! for each: can the others carry on? ─► restart ─► a new process answers ─► it has caught up, and has its key ─► it stays up
//! ```
//! A node restarts under a short maintenance. The cluster allows one at a time, so two commands never restart two nodes at once.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::servers::{PolledServers, Server};
use crate::monitoring::status::{self, ClusterStatus};
use crate::output::{Cell, Report, Table, Tone};
use crate::session::Session;
use clap::Args;
use plantao_client::topology::Topology;
use plantao_client::{AdminNode, Cluster, Error};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_proto::admin::v1::{
    GetStatusResponse, Member, NodeMaintenance, NodeRole, Process, RestartProcessRequest, SetLeadPolicyRequest,
};
use plantao_proto::refusal::received_text;
use plantao_text::{Phrase, Text, code, text};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// How long the other nodes may take to reconnect after the previous step.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(20);
/// A node must stay up this long, so that a program that fails right after its start does not reach the next node.
const NODE_UPTIME_MIN: Duration = Duration::from_secs(3);
/// A node considers a web app running until ten seconds after its last report.
const WEB_APP_UPTIME_MIN: Duration = Duration::from_secs(13);
/// A web app reports to its node once a second whether a new program is installed. A script may have just installed one.
const WEB_APP_REPORT_DELAY_MAX: Duration = Duration::from_secs(3);
/// The first format level that has the maintenance of one node.
const MAINTENANCE_LEVEL: u32 = 8;
/// The reason tells a restart's maintenance from an operator's.
const MAINTENANCE_REASON: &str = "plantao restart";
/// The maintenance only has to last until the leader misses the node, because the leader then refuses the next one anyway.
const MAINTENANCE_MS: u32 = 60_000;
/// The rules accept only an end in the future, so the request that ends a maintenance needs this long to reach the log.
const MAINTENANCE_END_MS: u32 = 2_000;

#[derive(Debug, Args)]
pub(crate) struct RestartArgs {
    #[arg(value_name = "NODE", help = "help-restart-node")]
    node: Option<String>,
    #[arg(long, help = "help-restart-page")]
    page: bool,
    #[arg(long, help = "help-restart-outdated")]
    outdated: bool,
    #[arg(long, requires = "node", help = "help-restart-force")]
    force: bool,
    #[arg(long, value_name = "SEC", default_value_t = 300, value_parser = crate::time::seconds_parser(5..=86_400), help = "help-restart-wait")]
    wait: u64,
    #[arg(long, help = "help-restart-dry-run")]
    dry_run: bool,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

struct RestartStep<'a> {
    server: &'a Server,
    /// The process as it was before the restart.
    process: Process,
    was_working: bool,
    outcome: RestartOutcome,
}

enum RestartOutcome {
    Planned,
    /// The process is running again, with this version.
    Restarted(String),
    /// The process was not restarted, for this reason.
    Refused(String),
    Missing,
    /// An earlier step failed.
    Skipped,
}

struct RollingRestart<'a> {
    args: &'a RestartArgs,
    cluster: &'a Cluster,
    /// The language of the sentences in the report.
    lang: Lang,
}

pub(crate) async fn run(args: RestartArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let lang = session.out.lang;
    let report_lang = if session.out.format.is_json() { Lang::En } else { lang };
    let run = RollingRestart { args: &args, cluster: &cluster, lang: report_lang };
    if args.outdated {
        sleep(WEB_APP_REPORT_DELAY_MAX).await;
    }
    let servers = PolledServers::fetch(&cluster, session).await?;
    let mut steps = run.plan_steps(&servers).await?;
    if !steps.is_empty() {
        print_plan(&steps, &servers, session);
        session.confirm_yes_or_no(args.yes || args.dry_run, &say!(lang, "process-ask", label))?;
    }
    let mut exit = Exit::Done;
    for step in steps.iter_mut().filter(|_| !args.dry_run) {
        if exit != Exit::Done {
            step.outcome = RestartOutcome::Skipped;
            continue;
        }
        session.hint(text!("process-restarting", name = step.label(lang)));
        let outcome = run.run_step(step).await;
        if step.is_node() {
            end_maintenance(&cluster, step.server.member.node_id).await;
        }
        step.outcome = outcome?;
        exit = match step.outcome {
            RestartOutcome::Refused(_) => Exit::Refused,
            RestartOutcome::Missing => Exit::GoalNotMet,
            _ => Exit::Done,
        };
    }
    session.out.print_report(&run.report(&steps))?;
    Ok(exit)
}

fn print_plan(steps: &[RestartStep<'_>], servers: &PolledServers, session: &Session) {
    let lang = session.out.lang;
    session.hint(text!("process-plan", names = Vec::from_iter(steps.iter().map(|step| step.label(lang))).join(" → ")));
    for member in steps.iter().filter(|step| step.is_node()).map(|step| &step.server.member) {
        let answers = servers.all.iter().filter_map(|server| server.answer.as_ref()).map(|(_, status)| status);
        if is_node_indispensable(member.node_id, &servers.status, answers) {
            session.hint(text!("process-pauses", name = member.name));
        }
    }
}

/// Starts or renews the maintenance for a restart. Returns `false` if the restart has to do without one: the format level is too
/// low, an operator has put the node under maintenance, or no other voter may lead.
async fn start_maintenance(leader: &AdminNode, wanted: NodeMaintenance) -> Result<bool, Error> {
    let status = leader.get_status().await?;
    let is_by_operator = maintenance_reason(&status, wanted.node_id).is_some_and(|reason| reason != MAINTENANCE_REASON);
    if status.format_level < MAINTENANCE_LEVEL || is_by_operator {
        return Ok(false);
    }
    let until_ms = status.now_ms.saturating_add(MAINTENANCE_MS.into());
    match leader.set_lead_policy(maintenance_request(NodeMaintenance { until_ms, ..wanted })).await {
        Ok(_) => Ok(true),
        Err(error) if error.code() == Some(code::LAST_VOTER) => {
            // The other voter may be drained only because its own restart has just begun.
            let policy = leader.get_status().await?.lead.unwrap_or_default();
            if policy.maintained_node_id == 0 { Ok(false) } else { Err(error) }
        }
        Err(error) => Err(error),
    }
}

/// Ends a restart's maintenance by shortening it, because undraining would also undo an operator's `node drain`. After a failure
/// the maintenance ends by itself.
async fn end_maintenance(cluster: &Cluster, node_id: u64) {
    let Some((leader, _)) = cluster.find_leader().await else { return };
    // The search may have waited for a silent node, so its status has an old time.
    let Ok(status) = leader.get_status().await else { return };
    if maintenance_reason(&status, node_id) != Some(MAINTENANCE_REASON) {
        return;
    }
    let until_ms = status.now_ms.saturating_add(MAINTENANCE_END_MS.into());
    if leader.set_lead_policy(maintenance_request(NodeMaintenance { node_id, until_ms, force: true })).await.is_ok() {
        sleep(Duration::from_millis(MAINTENANCE_END_MS.into())).await;
    }
}

/// Returns the reason for the maintenance of `node`, if that node is under maintenance.
fn maintenance_reason(status: &GetStatusResponse, node: u64) -> Option<&str> {
    let policy = status.lead.as_ref().filter(|policy| policy.maintained_node_id == node)?;
    policy.node_maintenance.as_ref().map(|window| window.reason.as_str())
}

fn maintenance_request(maintenance: NodeMaintenance) -> SetLeadPolicyRequest {
    SetLeadPolicyRequest { reason: MAINTENANCE_REASON.to_owned(), change: Some(Change::NodeMaintenance(maintenance)) }
}

/// Whether the others cannot carry on without `node`. The answer serves the plan, and a restart that holds no maintenance, such as
/// one below format level 8. For any other restart the leader decides.
fn is_node_indispensable<'a>(
    node: u64,
    status: &ClusterStatus,
    answers: impl Iterator<Item = &'a GetStatusResponse>,
) -> bool {
    let ids = |is_meant: &dyn Fn(&Member) -> bool| {
        BTreeSet::from_iter(status.members().filter(|it| is_meant(it)).map(|it| it.node_id))
    };
    let running = ids(&|it| it.node_id == node || status.is_node_working(it.node_id));
    let links = answers.filter(|own| own.leader_id == own.node_id).flat_map(|leader| &leader.links);
    let topology = Topology::new(ids(&|it| it.role() != NodeRole::Learner), &running, links);
    let units = ids(&|it| it.keyed && status.counts_as_spare(it.node_id));
    topology.with_storage_faults(ids(&|it| !status.counts_as_spare(it.node_id))).outage_obstacle(node, &units).is_some()
}

impl RestartStep<'_> {
    fn is_node(&self) -> bool {
        self.process.page.is_empty()
    }

    /// Returns the version that the process runs after this step.
    fn version(&self) -> &str {
        if let RestartOutcome::Restarted(version) = &self.outcome { version } else { &self.process.version }
    }

    fn uptime_min(&self) -> Duration {
        if self.is_node() { NODE_UPTIME_MIN } else { WEB_APP_UPTIME_MIN }
    }

    fn label(&self, lang: Lang) -> String {
        self.server.process_label(&self.process, lang)
    }
}

impl RollingRestart<'_> {
    /// Fails unless every chosen node is reachable, so that no restart begins that cannot finish.
    async fn plan_steps<'a>(&self, servers: &'a PolledServers) -> Result<Vec<RestartStep<'a>>> {
        let mut chosen = match &self.args.node {
            Some(name) => vec![servers.find(name)?],
            None => Vec::from_iter(&servers.all),
        };
        chosen.sort_by_key(|it| {
            (it.member.role() == NodeRole::Leader, it.member.role() != NodeRole::Learner, it.member.keyed)
        });
        let mut steps = Vec::new();
        for server in chosen {
            let processes = server.fetch_processes(0, self.lang).await?.into_iter();
            let works = |own: &GetStatusResponse| own.leader_id != 0 && (own.unsealed || !server.member.keyed);
            let was_working = server.answer.as_ref().is_some_and(|(_, own)| works(own));
            let plan = |process| RestartStep { server, process, was_working, outcome: RestartOutcome::Planned };
            steps.extend(processes.map(plan));
        }
        steps.retain(|step| !(self.args.page && step.is_node()));
        if steps.is_empty() {
            let why = say!(self.lang, "process-no-page", node = self.args.node.as_deref().unwrap_or("*"));
            return Err(Failure::NotFoundOnNode { why });
        }
        // An unresponsive web app is included, because its version is unknown.
        steps.retain(|step| !self.args.outdated || step.process.outdated || !step.process.answers);
        // Unresponsive web apps go first: if the new program broke them, the run must stop before another unit loses its web app.
        if self.args.node.is_none() {
            steps.sort_by_key(|step| step.process.answers);
        }
        Ok(steps)
    }

    async fn run_step(&self, step: &RestartStep<'_>) -> Result<RestartOutcome> {
        let until = Instant::now() + SETTLE_TIME_MAX;
        let run = loop {
            match self.run_id_if_safe_to_restart(step).await {
                Ok(run) => break run,
                Err(why) if Instant::now() >= until => return Ok(RestartOutcome::Refused(why)),
                Err(_) => sleep(POLL_INTERVAL).await,
            }
        };
        let restarting = async {
            loop {
                match step.server.admin_node(self.lang)?.restart_process(RestartProcessRequest { run }).await {
                    Ok(answer) if answer.obstacle.is_empty() => return Ok(self.wait_for_restart(step, run).await),
                    Ok(answer) => return Ok(self.refusal(step, Text::Literal(answer.obstacle))),
                    // The request or its response was lost. Safety is checked again, because another voter may fail before the
                    // link returns.
                    Err(Error::Unavailable(_)) => self.wait_until_ready(step).await,
                    Err(error) => return Err(Failure::from(error)),
                }
            }
        };
        let time_max = Duration::from_secs(self.args.wait) + step.uptime_min();
        timeout(time_max, restarting).await.unwrap_or(Ok(RestartOutcome::Missing))
    }

    async fn wait_until_ready(&self, step: &RestartStep<'_>) {
        sleep(POLL_INTERVAL).await;
        while self.run_id_if_safe_to_restart(step).await.is_err() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the id of the process run to end, or the reason why a restart is unsafe at the moment.
    async fn run_id_if_safe_to_restart(&self, step: &RestartStep<'_>) -> Result<u64, String> {
        let (lang, own) = (self.lang, &step.server.member);
        match self.fetch_process(step).await {
            Some(process) if step.is_node() => match self.prepare_node_restart(own).await {
                Err(why) if !self.args.force => Err(why),
                _ => Ok(process.run),
            },
            Some(process) => Ok(process.run),
            None if step.is_node() => Err(say!(lang, "process-silent", node = own.name)),
            None => Err(say!(lang, "process-page-silent", page = step.label(lang), node = own.name)),
        }
    }

    /// Puts the node under maintenance if the cluster offers that, or returns the reason why the node must keep running.
    async fn prepare_node_restart(&self, own: &Member) -> Result<(), String> {
        let (lang, node_id) = (self.lang, own.node_id);
        let probes = status::poll_status(self.cluster).await;
        let now = ClusterStatus::merge(&probes).ok_or_else(|| say!(lang, "process-silent", node = own.name))?;
        if now.is_paused() {
            return Err(say!(lang, "process-in-pause"));
        }
        // The rules would refuse too, but each attempt would cost a log entry.
        if let Some(other) = now.member_in_maintenance().filter(|it| it.node_id != node_id) {
            return Err(say!(lang, "process-in-maintenance", node = other.name));
        }
        let unwell: Vec<&str> = now
            .members()
            .filter(|it| it.node_id != node_id && it.role() != NodeRole::Learner && !now.is_node_working(it.node_id))
            .map(|it| it.name.as_str())
            .collect();
        // With all voters well, waiting cannot help: the cluster always needs this node, and the plan has said so.
        let force = self.args.force || unwell.is_empty();
        let leader_id = now.leader.as_ref().map(|leader| leader.id);
        let leader = status::answering_nodes(self.cluster, &probes).find(|(_, it)| Some(it.node_id) == leader_id);
        let started = match leader {
            Some((leader, _)) => start_maintenance(leader, NodeMaintenance { node_id, until_ms: 0, force }).await,
            None => Ok(false),
        };
        let is_safe = match started {
            Ok(true) => true,
            Ok(false) => force || !is_node_indispensable(node_id, &now, probes.iter().flat_map(|one| &one.answer)),
            Err(error) if error.code() == Some(code::NODE_NEEDED) => false,
            Err(error) => {
                let why = match error {
                    Error::Unavailable(answer) => answer.text,
                    error => Text::Literal(error.to_string()),
                };
                return Err(say!(lang, "process-obstacle", name = own.name, why));
            }
        };
        if is_safe { Ok(()) } else { Err(say!(lang, "process-unsafe-now", names = unwell.join(", "))) }
    }

    async fn wait_for_restart(&self, step: &RestartStep<'_>, old_run_id: u64) -> RestartOutcome {
        let mut working: Option<(u64, Instant)> = None;
        loop {
            sleep(POLL_INTERVAL).await;
            match self.fetch_process(step).await {
                Some(process) if process.run == old_run_id && !process.obstacle.is_empty() => {
                    return self.refusal(step, received_text(process.obstacle_text.as_ref(), process.obstacle));
                }
                Some(process) if process.run != old_run_id && self.is_working(step).await => {
                    let since =
                        working.filter(|(run, _)| *run == process.run).map_or_else(Instant::now, |(_, since)| since);
                    if since.elapsed() >= step.uptime_min() {
                        return RestartOutcome::Restarted(process.version);
                    }
                    working = Some((process.run, since));
                }
                _ => working = None,
            }
        }
    }

    /// A web app works if it reports. A node that did not work before the restart only has to answer.
    async fn is_working(&self, step: &RestartStep<'_>) -> bool {
        let id = step.server.member.node_id;
        !step.is_node()
            || !step.was_working
            || ClusterStatus::poll(self.cluster).await.is_some_and(|now| now.is_node_working(id))
    }

    async fn fetch_process(&self, step: &RestartStep<'_>) -> Option<Process> {
        let all = step.server.fetch_processes(0, self.lang).await.ok()?;
        all.into_iter().find(|process| process.page == step.process.page && process.answers)
    }

    fn refusal(&self, step: &RestartStep<'_>, why: Text) -> RestartOutcome {
        RestartOutcome::Refused(say!(self.lang, "process-obstacle", name = step.label(self.lang), why))
    }

    fn report(&self, steps: &[RestartStep<'_>]) -> Report {
        let lang = self.lang;
        let labels = |step: &RestartStep<'_>| match step.outcome {
            RestartOutcome::Planned => ("planned", say!(lang, "process-planned").into()),
            RestartOutcome::Restarted(_) => ("back", Cell::new(say!(lang, "process-back"), Tone::Good)),
            RestartOutcome::Refused(_) => ("refused", Cell::new(say!(lang, "process-refused"), Tone::Warn)),
            RestartOutcome::Missing => ("missing", Cell::new(say!(lang, "process-missing"), Tone::Bad)),
            RestartOutcome::Skipped => ("untouched", say!(lang, "process-untouched").into()),
        };
        let seconds = self.args.wait;
        let why = |step: &RestartStep<'_>| match &step.outcome {
            RestartOutcome::Refused(why) => Some(why.clone()),
            RestartOutcome::Missing => Some(say!(lang, "process-not-back", name = step.label(lang), seconds)),
            _ => None,
        };
        let values = steps.iter().map(|step| {
            let (outcome, _) = labels(step);
            object! {
                node: &str = &step.server.member.name,
                page: Option<&String> = (!step.is_node()).then_some(&step.process.page),
                outcome: &str = outcome,
                version: &str = step.version(),
                why: Option<String> = why(step),
            }
        });
        let nothing = steps.is_empty().then(|| say!(lang, "process-nothing-outdated"));
        let table = Table::of(steps)
            .left(Phrase("what"), |step| step.label(lang))
            .left(Phrase("outcome"), |step| {
                let (_, cell) = labels(step);
                cell
            })
            .left(Phrase("version"), RestartStep::version)
            .with_footer(steps.iter().filter_map(why).chain(nothing));
        Report::many("restart", "steps", values, table)
    }
}
