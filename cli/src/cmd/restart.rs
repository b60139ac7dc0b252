//! `plantao restart`: restarts processes one at a time, and stops at the first process that does not recover.
//!
//! ```text
//! nodes without a vote ─► the off-site node ─► units ─► the leader; each node's web apps follow it
//! for each: can the others carry on? ─► restart ─► a new process answers ─► it has caught up, and has its key ─► it stays up
//! ```

use super::processes::{Machine, Machines};
use super::status::{self, Status};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::Session;
use clap::Args;
use plantao_client::topology::Topology;
use plantao_client::{Cluster, Error};
use plantao_message::{Phrase, Text};
use plantao_proto::admin::v1::{GetStatusResponse, Member, NodeRole, Process, RestartProcessRequest};
use plantao_text::{Lang, say};
use serde_json::{Map, json};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const LOOK_EVERY: Duration = Duration::from_millis(300);
/// How long the other nodes may take to reconnect after the previous step.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(20);
/// A node must stay up this long, so that a program that fails right after its start does not reach the next node.
const NODE_STAYS_UP: Duration = Duration::from_secs(3);
/// A node considers a web app running until ten seconds after its last report.
const PAGE_STAYS_UP: Duration = Duration::from_secs(13);
/// A web app reports to its node once a second whether a new program is installed. A script may have just installed one.
const PAGES_REPORT_WITHIN: Duration = Duration::from_secs(3);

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
    #[arg(long, value_name = "SEC", default_value_t = 300, value_parser = crate::when::seconds(5..=86_400), help = "help-restart-wait")]
    wait: u64,
    #[arg(long, help = "help-restart-dry-run")]
    dry_run: bool,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

struct Step<'a> {
    machine: &'a Machine,
    /// The process as it was before the restart.
    process: Process,
    had_worked: bool,
    outcome: Outcome,
}

enum Outcome {
    Planned,
    /// The process is running again, with this version.
    Back(String),
    /// The process was not restarted, for this reason.
    Refused(String),
    Missing,
    /// An earlier step failed.
    Untouched,
}

struct Run<'a> {
    args: &'a RestartArgs,
    cluster: &'a Cluster,
    /// The language of the sentences in the report.
    lang: Lang,
}

pub(crate) async fn run(args: RestartArgs, session: &Session) -> Result<Exit, Failure> {
    let ((cluster, label), lang) = (session.admin()?, session.out.lang);
    let run = Run { args: &args, cluster: &cluster, lang: if session.out.format.is_json() { Lang::En } else { lang } };
    if args.outdated {
        sleep(PAGES_REPORT_WITHIN).await;
    }
    let machines = Machines::ask(&cluster, session).await?;
    let mut steps = run.plan(&machines).await?;
    if !steps.is_empty() {
        announce(&steps, &machines, session);
        session.confirm_text(args.yes || args.dry_run, &say!(lang, "process-ask", label))?;
    }
    let mut exit = Exit::Done;
    for step in steps.iter_mut().filter(|_| !args.dry_run) {
        if exit != Exit::Done {
            step.outcome = Outcome::Untouched;
            continue;
        }
        session.advise(&say!(lang, "process-restarting", name = step.label(lang)));
        step.outcome = run.take(step).await?;
        exit = match step.outcome {
            Outcome::Refused(_) => Exit::Refused,
            Outcome::Missing => Exit::GoalNotMet,
            _ => Exit::Done,
        };
    }
    session.out.report(&run.report(&steps))?;
    Ok(exit)
}

fn announce(steps: &[Step<'_>], machines: &Machines, session: &Session) {
    let lang = session.out.lang;
    session.advise(&say!(
        lang,
        "process-plan",
        names = Vec::from_iter(steps.iter().map(|step| step.label(lang))).join(" → ")
    ));
    for member in steps.iter().filter(|step| step.is_node()).map(|step| &step.machine.member) {
        let answers = machines.all.iter().filter_map(|machine| Some(&machine.answer.as_ref()?.1));
        if is_needed(member.node_id, &machines.status, answers) {
            session.advise(&say!(lang, "process-pauses", name = member.name));
        }
    }
}

/// Whether the others cannot carry on without `node`. The CLI applies the rule of a maintenance itself, because the leader still
/// runs the former version during an upgrade.
fn is_needed<'a>(node: u64, status: &Status, answers: impl Iterator<Item = &'a GetStatusResponse>) -> bool {
    let ids = |is_meant: &dyn Fn(&Member) -> bool| {
        BTreeSet::from_iter(status.members().filter(|it| is_meant(it)).map(|it| it.node_id))
    };
    let running = ids(&|it| it.node_id == node || status.is_working(it.node_id));
    let links = answers.filter(|own| own.leader_id == own.node_id).flat_map(|leader| &leader.links);
    let topology = Topology::new(ids(&|it| it.role() != NodeRole::Learner), &running, links);
    let units = ids(&|it| it.keyed && status.can_rely_on(it.node_id));
    topology.with_unfit(ids(&|it| !status.can_rely_on(it.node_id))).need_of(node, &units).is_some()
}

impl Step<'_> {
    fn is_node(&self) -> bool {
        self.process.page.is_empty()
    }

    fn stays_up(&self) -> Duration {
        if self.is_node() { NODE_STAYS_UP } else { PAGE_STAYS_UP }
    }

    fn label(&self, lang: Lang) -> String {
        self.machine.label(&self.process, lang)
    }
}

impl Run<'_> {
    /// Fails unless every chosen node is reachable, so that no restart begins that cannot finish.
    async fn plan<'a>(&self, machines: &'a Machines) -> Result<Vec<Step<'a>>, Failure> {
        let mut chosen = match &self.args.node {
            Some(name) => vec![machines.find(name)?],
            None => Vec::from_iter(&machines.all),
        };
        chosen.sort_by_key(|it| {
            (it.member.role() == NodeRole::Leader, it.member.role() != NodeRole::Learner, it.member.keyed)
        });
        let mut steps = Vec::new();
        for machine in chosen {
            let processes = machine.processes(0, self.lang).await?.into_iter();
            let had_worked = machine
                .answer
                .as_ref()
                .is_some_and(|(_, own)| own.leader_id != 0 && (own.unsealed || !machine.member.keyed));
            steps.extend(processes.map(|process| Step { machine, process, had_worked, outcome: Outcome::Planned }));
        }
        steps.retain(|step| !(self.args.page && step.is_node()));
        if steps.is_empty() {
            return Err(Failure::NotThere {
                why: say!(self.lang, "process-no-page", node = self.args.node.as_deref().unwrap_or("*")),
            });
        }
        // An unresponsive web app is included, because its version is unknown.
        steps.retain(|step| !self.args.outdated || step.process.outdated || !step.process.answers);
        // Unresponsive web apps go first: if the new program broke them, the run must stop before another unit loses its web app.
        if self.args.node.is_none() {
            steps.sort_by_key(|step| step.process.answers);
        }
        Ok(steps)
    }

    async fn take(&self, step: &Step<'_>) -> Result<Outcome, Failure> {
        let until = Instant::now() + SETTLE_TIME_MAX;
        let run = loop {
            match self.ready_run(step).await {
                Ok(run) => break run,
                Err(why) if Instant::now() >= until => return Ok(Outcome::Refused(why)),
                Err(_) => sleep(LOOK_EVERY).await,
            }
        };
        let restarting = async {
            loop {
                match step.machine.node(self.lang)?.restart_process(RestartProcessRequest { run }).await {
                    Ok(answer) if answer.obstacle.is_empty() => return Ok(self.wait_for_restart(step, run).await),
                    Ok(answer) => return Ok(self.refusal(step, Text::Literal(answer.obstacle))),
                    // The request or its response was lost. Safety is checked again, because another voter may fail before the
                    // link returns.
                    Err(Error::Unavailable(_)) => self.wait_until_ready(step).await,
                    Err(error) => return Err(Failure::from(error)),
                }
            }
        };
        timeout(Duration::from_secs(self.args.wait) + step.stays_up(), restarting).await.unwrap_or(Ok(Outcome::Missing))
    }

    async fn wait_until_ready(&self, step: &Step<'_>) {
        sleep(LOOK_EVERY).await;
        while self.ready_run(step).await.is_err() {
            sleep(LOOK_EVERY).await;
        }
    }

    /// Returns the id of the process run to end, or the reason why a restart is unsafe at the moment.
    async fn ready_run(&self, step: &Step<'_>) -> Result<u64, String> {
        let (lang, own) = (self.lang, &step.machine.member);
        if step.is_node() && !self.args.force {
            let asked = status::ask(self.cluster).await;
            let now = Status::merge(&asked).ok_or_else(|| say!(lang, "process-silent", node = own.name))?;
            if now.is_paused() {
                return Err(say!(lang, "process-in-pause"));
            }
            let others = now.members().filter(|it| it.node_id != own.node_id && it.role() != NodeRole::Learner);
            let unwell = Vec::from_iter(others.filter(|it| !now.is_working(it.node_id)).map(|it| it.name.as_str()));
            // With all voters well, waiting cannot help: the cluster always needs this node, and the plan has said so.
            if !unwell.is_empty() && is_needed(own.node_id, &now, asked.iter().flat_map(|one| &one.answer)) {
                return Err(say!(lang, "process-unsafe-now", names = unwell.join(", ")));
            }
        }
        match self.process_now(step).await {
            Some(process) => Ok(process.run),
            None if step.is_node() => Err(say!(lang, "process-silent", node = own.name)),
            None => Err(say!(lang, "process-page-silent", page = step.label(lang), node = own.name)),
        }
    }

    async fn wait_for_restart(&self, step: &Step<'_>, ended: u64) -> Outcome {
        let mut working: Option<(u64, Instant)> = None;
        loop {
            sleep(LOOK_EVERY).await;
            match self.process_now(step).await {
                Some(process) if process.run == ended && !process.obstacle.is_empty() => {
                    return self.refusal(
                        step,
                        plantao_proto::refusal::received(process.obstacle_text.as_ref(), process.obstacle),
                    );
                }
                Some(process) if process.run != ended && self.works(step).await => {
                    let since =
                        working.filter(|(run, _)| *run == process.run).map_or_else(Instant::now, |(_, since)| since);
                    if since.elapsed() >= step.stays_up() {
                        return Outcome::Back(process.version);
                    }
                    working = Some((process.run, since));
                }
                _ => working = None,
            }
        }
    }

    /// A web app works if it reports. A node that did not work before the restart only has to answer.
    async fn works(&self, step: &Step<'_>) -> bool {
        !step.is_node()
            || !step.had_worked
            || Status::merge(&status::ask(self.cluster).await)
                .is_some_and(|now| now.is_working(step.machine.member.node_id))
    }

    async fn process_now(&self, step: &Step<'_>) -> Option<Process> {
        let all = step.machine.processes(0, self.lang).await.ok()?;
        all.into_iter().find(|process| process.page == step.process.page && process.answers)
    }

    fn refusal(&self, step: &Step<'_>, why: Text) -> Outcome {
        Outcome::Refused(say!(self.lang, "process-obstacle", name = step.label(self.lang), why))
    }

    fn report(&self, steps: &[Step<'_>]) -> Report {
        let (lang, mut values) = (self.lang, Vec::new());
        let mut table =
            Table::new([Phrase("what"), Phrase("outcome"), Phrase("version")].map(Column::of).into(), Vec::new());
        for step in steps {
            let (key, text, tone, why) = match &step.outcome {
                Outcome::Planned => ("planned", say!(lang, "process-planned"), Tone::Plain, None),
                Outcome::Back(_) => ("back", say!(lang, "process-back"), Tone::Good, None),
                Outcome::Refused(why) => ("refused", say!(lang, "process-refused"), Tone::Warn, Some(why.clone())),
                Outcome::Missing => (
                    "missing",
                    say!(lang, "process-missing"),
                    Tone::Bad,
                    Some(say!(lang, "process-not-back", name = step.label(lang), seconds = self.args.wait)),
                ),
                Outcome::Untouched => ("untouched", say!(lang, "process-untouched"), Tone::Plain, None),
            };
            let version = if let Outcome::Back(version) = &step.outcome { version } else { &step.process.version };
            let page = (!step.is_node()).then_some(&step.process.page);
            values.push(
                json!({"node": step.machine.member.name, "page": page, "outcome": key, "version": version, "why": why}),
            );
            table.rows.push(vec![step.label(lang).into(), Cell { text, tone }, version.as_str().into()]);
            table.footer.extend(why);
        }
        table.footer.extend(steps.is_empty().then(|| say!(lang, "process-nothing-outdated")));
        Report { kind: "restart", head: Map::new(), items: Items::Many("steps", values), table }
    }
}
