//! `plantao monthly`: runs the commands of the monthly routine, each as an operator would type it, and continues after a failure.

use super::archive::{self, ArchiveCommand, Archives};
use super::compliance::{self, ComplianceCommand};
use super::drill::{self, DrillCommand};
use super::todo;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Cell, Column, Format, Items, Out, Report, Table, Tone};
use crate::session::Session;
use clap::{Args, Parser};
use plantao_client::shell::shell_word;
use plantao_message::Phrase;
use plantao_proto::admin::v1::{DrillScenario, ListDrillsRequest};
use plantao_text::{Lang, say};
use serde_json::{Map, json};

#[derive(Debug, Args)]
pub(crate) struct MonthlyArgs {
    #[arg(value_name = "DIR", required = true, help = "help-monthly-places")]
    places: Vec<String>,
    #[arg(long, help = "help-monthly-ask-paper")]
    ask_paper: bool,
    #[arg(long, value_name = "FILE", conflicts_with = "ask_paper", help = "help-monthly-recovery-file")]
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
enum Step {
    #[command(subcommand)]
    Keys(super::keys::KeysCommand),
    #[command(subcommand)]
    Backup(ArchiveCommand),
    #[command(subcommand)]
    Drill(DrillCommand),
    #[command(subcommand)]
    Compliance(ComplianceCommand),
}

struct Routine {
    /// With JSON output this session prints no results, so that the summary is the only document.
    session: Session,
    /// Each command line, and how it ended.
    steps: Vec<(String, Exit)>,
}

pub(crate) async fn run(args: MonthlyArgs, session: &Session) -> Result<Exit, Failure> {
    if let Some(place) = args.places.iter().find(|place| !args.folder && archive::is_plain_folder(place)) {
        return Err(Failure::NoDisk { why: say!(session.out.lang, "todo-only-a-folder", place) });
    }
    let mut routine = Routine::new(session);
    for place in &args.places {
        let attach = ["backup", "attach", place].into_iter().chain(args.folder.then_some("--folder"));
        if routine.take(&Vec::from_iter(attach)).await == Exit::Done {
            let verify = ["backup", "verify", place].into_iter().chain(args.ask_paper.then_some("--ask-paper"));
            let verify = verify.chain(args.recovery_file.iter().flat_map(|file| ["--recovery-file", file]));
            routine.take(&Vec::from_iter(verify)).await;
        }
    }
    // The replay never sends the recovery key to the cluster, so it does not count as the half-yearly check.
    if (args.ask_paper || args.recovery_file.is_some())
        && crate::leader_list::ask(session)
            .await
            .is_some_and(|(_, list)| list.items.iter().any(|it| it.remedy.contains("check-paper")))
    {
        let file = args.recovery_file.iter().flat_map(|file| ["--recovery-file", file]);
        routine.take(&Vec::from_iter(["keys", "check-paper"].into_iter().chain(file))).await;
    }
    for scenario in overdue_drills(session).await? {
        routine.take(&["drill", "run", &scenario]).await;
    }
    let flags = [("--report", &args.report), ("--sign", &args.sign)].into_iter();
    let flags = flags.filter_map(|(flag, value)| Some([flag, value.as_deref()?])).flatten();
    routine.take(&Vec::from_iter(["compliance", "321"].into_iter().chain(flags))).await;

    let is_done = routine.has_passed();
    if routine.session.out.format != Format::Nothing {
        session.out.remark("\n$ plantao todo");
        todo::run(todo::TodoArgs::default(), session).await?;
        session.out.remark("");
    }
    session.out.report(&summary(&routine.steps, is_done, session.out.lang))?;
    Ok(if is_done { Exit::Done } else { Exit::GoalNotMet })
}

impl Routine {
    fn new(session: &Session) -> Self {
        let is_for_people = matches!(session.out.format, Format::Table | Format::Wide);
        let out = Out { format: if is_for_people { session.out.format } else { Format::Nothing }, ..session.out };
        let session =
            Session { out, zone: session.zone.clone(), global: session.global.clone(), late: Default::default() };
        Self { session, steps: Vec::new() }
    }

    fn has_passed(&self) -> bool {
        self.steps.iter().all(|(_, exit)| *exit == Exit::Done)
    }

    async fn take(&mut self, words: &[&str]) -> Exit {
        let (session, line) =
            (&self.session, format!("plantao {}", Vec::from_iter(words.iter().map(|word| shell_word(word))).join(" ")));
        session.out.remark(&format!("\n$ {line}"));
        let ended = match Step::try_parse_from(words) {
            Ok(Step::Backup(command)) => Box::pin(archive::run(command, session)).await,
            Ok(Step::Keys(command)) => Box::pin(super::keys::run(command, session)).await,
            Ok(Step::Drill(command)) => Box::pin(drill::run(command, session)).await,
            Ok(Step::Compliance(command)) => Box::pin(compliance::run(command, session)).await,
            Err(error) => Err(Failure::Work { why: error.to_string() }),
        };
        let exit = ended.unwrap_or_else(|failure| {
            session.out.failure(&failure);
            // A closed pipe may have hidden a bad result.
            if failure.exit() == Exit::Done { Exit::Failed } else { failure.exit() }
        });
        self.steps.push((line, exit));
        exit
    }
}

/// Lists the overdue drills; usually none, because nodes run them automatically. The backup step has already run `ransomware`.
async fn overdue_drills(session: &Session) -> Result<Vec<String>, Failure> {
    let (node, _) = Archives::ask(session).await?.best_unit();
    let scenarios = node.list_drills(ListDrillsRequest {}).await?.scenarios.into_iter();
    let is_listed = todo::Collector::find(session).await?.items(Lang::En).await?.iter().any(|item| item.id == "drill");
    let due = scenarios.filter(|due| match due.scenario() {
        DrillScenario::Ransomware => false,
        scenario => due.overdue || (is_listed && scenario == DrillScenario::NetworkLoss),
    });
    Ok(due.map(|due| drill::view::scenario(due.scenario())).collect())
}

fn summary(steps: &[(String, Exit)], is_done: bool, lang: Lang) -> Report {
    let row = |(line, exit): &(String, Exit)| match exit {
        Exit::Done => vec![line.as_str().into(), Cell { text: say!(lang, "todo-step-passed"), tone: Tone::Good }],
        _ => vec![line.as_str().into(), Cell { text: say!(lang, "todo-step-failed"), tone: Tone::Bad }],
    };
    let footer = vec![if is_done { say!(lang, "todo-month-done") } else { say!(lang, "todo-month-failed") }];
    Report {
        kind: "monthly",
        head: Map::from_iter([("done".to_owned(), json!(is_done))]),
        items: Items::Many(
            "steps",
            steps.iter().map(|(line, exit)| json!({"command": line, "exit_code": exit.code()})).collect(),
        ),
        table: Table {
            footer,
            ..Table::new([Phrase("what"), Phrase("outcome")].map(Column::of).into(), steps.iter().map(row).collect())
        },
    }
}
