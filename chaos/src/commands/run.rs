//! `chaos run`: for each seed, runs the workload under random faults, heals, runs every check and gives a verdict. The two
//! worlds, real processes and the simulation, are in `process` and `sim`.
//!
//! ```text
//! for each seed   make a cluster ─► programs and faults (safety) ─► heal ─► programs alone (liveness) ─► stop ─► checks ─► verdict
//! ```
//! A harness failure proves nothing. The output and the exit code distinguish it from both a pass and a violation.

use crate::faults::schedule::FaultProfile;
use crate::process;
use crate::run::{RealOrSimulated, RunArgs, SeedResult, SeedVerdict, report, simulated};
use plantao_test_harness::command::{EXIT_CANNOT_RUN, exit_code, print_line, run_until_signal};
use std::process::ExitCode;

pub(super) async fn run(arguments: &RunArgs) -> anyhow::Result<ExitCode> {
    match arguments.world {
        RealOrSimulated::Process if arguments.profile == FaultProfile::Members => {
            anyhow::bail!("the profile members needs --world sim")
        }
        RealOrSimulated::Process => run_until_signal(run_process_seeds(arguments)).await,
        RealOrSimulated::Sim => run_until_signal(simulated::run_simulated_seeds(arguments)).await,
    }
}

async fn run_process_seeds(arguments: &RunArgs) -> anyhow::Result<ExitCode> {
    let mut reports = Vec::new();
    for seed in (arguments.seed..).take(usize::try_from(arguments.seeds)?) {
        let seed_report = match run_seed(arguments, seed).await {
            Ok(result) => report::ProcessReport::from_result(arguments, seed, &result),
            Err(error) => report::ProcessReport::from_harness_failure(arguments, seed, format!("{error:#}")),
        };
        seed_report.print();
        reports.push(seed_report);
    }
    let count = |verdict| reports.iter().filter(|report| report.verdict == verdict).count();
    let (violations, failures) = (count(SeedVerdict::Violation), count(SeedVerdict::HarnessFailure));
    let all = reports.len();
    print_line(&format!(
        "{all} seeds: {} pass, {violations} violations, {failures} harness failures",
        count(SeedVerdict::Pass)
    ));
    arguments.common.write_json(&reports)?;
    // For the exit code, a violation takes precedence over a harness failure in another seed.
    Ok(if violations == 0 && failures > 0 { ExitCode::from(EXIT_CANNOT_RUN) } else { exit_code(violations == 0) })
}

async fn run_seed(arguments: &RunArgs, seed: u64) -> anyhow::Result<SeedResult> {
    let workspace = arguments.common.workspace()?;
    let result = Box::pin(process::run_seed(arguments, seed, &workspace)).await?;
    if let Some(directory) = arguments.seed_directory(seed) {
        report::write_seed_files(
            &directory,
            seed,
            &report::ProcessReport::from_result(arguments, seed, &result),
            &result.timeline,
        )?;
        report::write_logs(&directory, &result.logs)?;
    }
    Ok(result)
}
