//! `plantao monthly`: runs the commands of the monthly routine, each as an operator would type it, and continues after a failure.

use super::backup;
use super::backup::compliance::ComplianceCommand;
use super::backup::drill::DrillCommand;
use super::backup::{BackupCommand, NodeArchives, compliance, drill};
use super::monitoring::todo;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Format, Output, Report, Table, Tone};
use crate::session::Session;
use clap::{Args, Parser};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_net::system::shell::shell_word;
use plantao_proto::admin::v1::{DrillScenario, ListDrillsRequest};
use plantao_text::Phrase;

#[derive(Debug, Args)]
pub(crate) struct MonthlyArgs {
    #[arg(value_name = "DIR", required = true, help = "help-monthly-places")]
    places: Vec<String>,
    #[arg(long = "ask-paper", help = "help-monthly-ask-paper")]
    ask_recovery_key: bool,
    #[arg(long, value_name = "FILE", conflicts_with = "ask_recovery_key", help = "help-monthly-recovery-file")]
    recovery_file: Option<String>,
    #[arg(long, help = "help-monthly-folder")]
    folder: bool,
    #[arg(long, value_name = "FILE", help = "help-compliance-proof-report")]
    report: Option<String>,
    #[arg(long, value_name = "KEY", requires = "report", help = "help-compliance-proof-sign")]
    sign: Option<String>,
}

#[derive(Parser)]
#[command(no_binary_name = true)]
enum MonthlyStep {
    #[command(subcommand)]
    Keys(super::security::keys::KeysCommand),
    #[command(subcommand)]
    Backup(BackupCommand),
    #[command(subcommand)]
    Drill(DrillCommand),
    #[command(subcommand)]
    Compliance(ComplianceCommand),
}

struct MonthlyRoutine {
    /// With JSON output this session prints no results, so that the summary is the only document.
    session: Session,
    /// Each command line, and how it ended.
    steps: Vec<(String, Exit)>,
}

pub(crate) async fn run(args: MonthlyArgs, session: &Session) -> Result<Exit> {
    if let Some(place) = args.places.iter().find(|place| !args.folder && backup::is_plain_folder(place)) {
        return Err(Failure::DiskNotMounted { why: say!(session.out.lang, "todo-only-a-folder", place) });
    }
    let mut routine = MonthlyRoutine::new(session);
    for place in &args.places {
        let backup_args = ["backup", "attach", place].into_iter().chain(args.folder.then_some("--folder"));
        if routine.run_step(&Vec::from_iter(backup_args)).await == Exit::Done {
            let verify = ["backup", "verify", place].into_iter().chain(args.ask_recovery_key.then_some("--ask-paper"));
            let verify = verify.chain(args.recovery_file.iter().flat_map(|file| ["--recovery-file", file]));
            routine.run_step(&Vec::from_iter(verify)).await;
        }
    }
    // The replay never sends the recovery key to the cluster, so it does not count as the half-yearly check.
    if (args.ask_recovery_key || args.recovery_file.is_some())
        && crate::session::leader_todo::fetch_leader_todo(session)
            .await
            .is_some_and(|(_, list)| list.items.iter().any(|it| it.remedy.contains("check-paper")))
    {
        let file = args.recovery_file.iter().flat_map(|file| ["--recovery-file", file]);
        routine.run_step(&Vec::from_iter(["keys", "check-paper"].into_iter().chain(file))).await;
    }
    for scenario in overdue_drills(session).await? {
        routine.run_step(&["drill", "run", &scenario]).await;
    }
    let flags = [("--report", &args.report), ("--sign", &args.sign)].into_iter();
    let flags = flags.filter_map(|(flag, value)| Some([flag, value.as_deref()?])).flatten();
    routine.run_step(&Vec::from_iter(["compliance", "321"].into_iter().chain(flags))).await;

    let is_done = routine.has_passed();
    if routine.session.out.format != Format::Nothing {
        session.out.print_translated_note("\n$ plantao todo");
        todo::run(todo::TodoArgs::default(), session).await?;
        session.out.print_translated_note("");
    }
    session.out.print_report(&summary_report(&routine.steps, is_done, session.out.lang))?;
    Ok(if is_done { Exit::Done } else { Exit::GoalNotMet })
}

impl MonthlyRoutine {
    fn new(session: &Session) -> Self {
        let is_for_people = matches!(session.out.format, Format::Table | Format::Wide);
        let out = Output { format: if is_for_people { session.out.format } else { Format::Nothing }, ..session.out };
        let session =
            Session { out, zone: session.zone.clone(), global: session.global.clone(), slow_nodes: Default::default() };
        Self { session, steps: Vec::new() }
    }

    fn has_passed(&self) -> bool {
        self.steps.iter().all(|(_, exit)| *exit == Exit::Done)
    }

    async fn run_step(&mut self, words: &[&str]) -> Exit {
        let session = &self.session;
        let line = format!("plantao {}", Vec::from_iter(words.iter().map(|word| shell_word(word))).join(" "));
        session.out.print_translated_note(&format!("\n$ {line}"));
        let result = match MonthlyStep::try_parse_from(words) {
            Ok(MonthlyStep::Backup(command)) => Box::pin(backup::run(command, session)).await,
            Ok(MonthlyStep::Keys(command)) => Box::pin(super::security::keys::run(command, session)).await,
            Ok(MonthlyStep::Drill(command)) => Box::pin(drill::run(command, session)).await,
            Ok(MonthlyStep::Compliance(command)) => Box::pin(compliance::run(command, session)).await,
            Err(error) => Err(Failure::Other { why: error.to_string() }),
        };
        let exit = result.unwrap_or_else(|failure| {
            session.out.print_failure(&failure);
            // A closed pipe may have hidden a bad result.
            if failure.exit() == Exit::Done { Exit::Failed } else { failure.exit() }
        });
        self.steps.push((line, exit));
        exit
    }
}

/// Lists the overdue drills; usually none, because nodes run them automatically. The backup step has already run `ransomware`.
async fn overdue_drills(session: &Session) -> Result<Vec<String>> {
    let (node, _) = NodeArchives::fetch(session).await?.most_up_to_date_unit();
    let scenarios = node.list_drills(ListDrillsRequest {}).await?.scenarios.into_iter();
    let is_listed =
        todo::TodoClient::find(session).await?.fetch_items(Lang::En).await?.iter().any(|item| item.id == "drill");
    let due = scenarios.filter(|due| match due.scenario() {
        DrillScenario::Ransomware => false,
        scenario => due.overdue || (is_listed && scenario == DrillScenario::NetworkLoss),
    });
    Ok(due.map(|due| drill::view::scenario_name(due.scenario())).collect())
}

fn summary_report(steps: &[(String, Exit)], is_done: bool, lang: Lang) -> Report {
    let table =
        Table::of(steps).left(Phrase("what"), |(line, _)| line).left(Phrase("outcome"), |(_, exit)| match exit {
            Exit::Done => Cell::new(say!(lang, "todo-step-passed"), Tone::Good),
            _ => Cell::new(say!(lang, "todo-step-failed"), Tone::Bad),
        });
    let footer = [if is_done { say!(lang, "todo-month-done") } else { say!(lang, "todo-month-failed") }];
    let items = steps.iter().map(|(line, exit)| object! { command: &str = line, exit_code: u8 = exit.code() });
    Report::many("monthly", "steps", items, table.with_footer(footer)).with_head(object! { done: bool = is_done })
}
