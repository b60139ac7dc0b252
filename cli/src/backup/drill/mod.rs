//! `plantao drill`: starts a drill, waits for it and shows the result. In a drill, a unit times a restore in a sandbox.

pub(crate) mod view;

use super::NodeArchives;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::files::write_report;
use crate::session::Session;
use clap::{Args, Subcommand, ValueEnum};
use plantao_net::archive::is_bucket_url;
use plantao_proto::admin::v1::{self, DrillScenario, DrillVerdict};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Recovery drills.
#[derive(Debug, Subcommand)]
pub(crate) enum DrillCommand {
    #[command(about = "help-drill-run")]
    Run(RunArgs),
    #[command(about = "help-drill-list")]
    List {
        #[arg(long, help = "help-drill-list-overdue")]
        overdue: bool,
    },
    #[command(about = "help-drill-report")]
    Report {
        #[arg(help = "help-drill-report-number")]
        number: u32,
        #[arg(long, value_name = "FILE", help = "help-drill-report-out")]
        out: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    #[arg(value_enum, help = "help-drill-run-scenario")]
    scenario: Scenario,
    #[arg(long, value_name = "NODE", help = "help-drill-run-node")]
    node: Option<String>,
    #[arg(long, value_name = "DIR", help = "help-drill-run-from")]
    from: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Scenario {
    Deletion = DrillScenario::Deletion as isize,
    Corruption = DrillScenario::Corruption as isize,
    Ransomware = DrillScenario::Ransomware as isize,
    NetworkLoss = DrillScenario::NetworkLoss as isize,
    StorageFailure = DrillScenario::StorageFailure as isize,
}

pub(crate) async fn run(command: DrillCommand, session: &Session) -> Result<Exit> {
    match command {
        DrillCommand::Run(args) => run_drill(args, session).await,
        DrillCommand::List { overdue } => {
            let (node, _) = NodeArchives::fetch(session).await?.most_up_to_date_unit();
            let mut response = node.list_drills(v1::ListDrillsRequest {}).await?;
            if !overdue {
                return session.print_list(&view::list_report(&session.formatter(), &response.drills));
            }
            response.scenarios.retain(|scenario| scenario.overdue);
            session.out.print_report(&view::overdue_drills_report(&session.formatter(), &response.scenarios))?;
            Ok(if response.scenarios.is_empty() { Exit::Done } else { Exit::GoalNotMet })
        }
        DrillCommand::Report { number, out } => save_signed_report(number, &out, session).await,
    }
}

async fn run_drill(args: RunArgs, session: &Session) -> Result<Exit> {
    if args.from.is_some() && args.scenario != Scenario::Ransomware {
        return Err(Failure::bad_value("--from", Phrase("cli-only-scenario-ransomware-reads-copy")));
    }
    // Paths are made absolute, because the node has another working directory.
    let absolute =
        |from: &String| Some(std::path::absolute(from).ok().filter(|_| !is_bucket_url(from))?.display().to_string());
    let copy = args.from.as_ref().and_then(absolute).or(args.from).unwrap_or_default();
    let (node, about) = NodeArchives::fetch(session).await?.retain_node(args.node.as_deref())?.most_up_to_date_unit();
    let request = v1::StartDrillRequest { scenario: args.scenario as i32, copy };
    let number = node.start_drill(request).await.map_err(Failure::from_admin_error)?.number;
    session.note(text!("backup-drill-begun", number, node = about.node_name));
    let clock = session.out.progress_bar(0, "{spinner} {elapsed}");
    clock.enable_steady_tick(Duration::from_millis(200));
    let drill = node.wait_for_drill(number).await;
    clock.finish_and_clear();
    let drill = drill?;
    session.out.print_report(&view::drill_report(session.out.lang, &drill))?;
    Ok(match drill.verdict() {
        DrillVerdict::Passed => Exit::Done,
        DrillVerdict::GoalMissed => Exit::GoalNotMet,
        DrillVerdict::Failed => Exit::Integrity,
        DrillVerdict::Stopped | DrillVerdict::Unspecified => Exit::Failed,
    })
}

async fn save_signed_report(number: u32, out: &Path, session: &Session) -> Result<Exit> {
    let (node, _) = NodeArchives::fetch(session).await?.most_up_to_date_unit();
    let signed = node.get_drill_report(v1::GetDrillReportRequest { number }).await?;
    let paths = write_report("--out", out, &[&signed.report[..], &signed.signature[..], signed.public_key.as_bytes()])?;
    session.print_list(&view::saved_files_report(session.out.lang, &paths))
}
