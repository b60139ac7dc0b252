//! `chaos mutants` proves that the checks can fail. For each planted bug it runs simulated seeds until the check meant for that
//! bug finds a violation. Another check's finding does not count, because it may be an accident. The first few seeds, and every
//! seed that caught a bug, must pass without any bug: a check that always fails proves nothing.

mod detection;

use crate::run::simulated::{SEED_TIME_MAX, SeedReport, node_count_for_seed, run_seed_process};
use anyhow::ensure;
use detection::{FaultScenario, PlantedBugDetectionPlan};
use plantao_node_rules::base::planted::{BINARY_MARKER, Bug};
use plantao_test_harness::command::{CommonOptions, exit_code, find_program, print_line, run_until_signal};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// The options of `chaos mutants`.
#[derive(Debug, clap::Args)]
pub(crate) struct MutantsArgs {
    /// Only these bugs. Default: all.
    #[arg(long = "bug", value_name = "NAME,…", value_delimiter = ',')]
    bugs: Vec<Bug>,
    /// The first seed, after the one that caught the bug last.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// A bug has survived if its check finds nothing in this many seeds.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    seeds: u64,
    /// Voters; of several numbers each seed takes one. With five, two can be behind or cut off, and some mistakes show only then.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "3,5", value_parser = clap::value_parser!(u64).range(3..=5))]
    nodes: Vec<u64>,
    /// Seeds without a bug, which must pass.
    #[arg(long, value_name = "N", default_value_t = 4)]
    controls: u64,
    /// Processes at a time.
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
    /// `table`, or `json` for a program that reads it.
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Table)]
    output: OutputFormat,
    #[command(flatten)]
    common: CommonOptions,
}

/// A seed, and the faults that it chooses from.
type SeedRun = (u64, FaultScenario);

impl MutantsArgs {
    /// The seeds for one bug, in the order in which they run.
    fn seeds_for_bug(&self, detection: PlantedBugDetectionPlan) -> impl Iterator<Item = u64> + use<> {
        let others = (self.seed..).filter(move |seed| *seed != detection.seed);
        [detection.seed].into_iter().chain(others).take(usize::try_from(self.seeds).unwrap_or(usize::MAX))
    }

    /// Prints a progress line, unless the output is JSON.
    fn print_progress(&self, line: &str) {
        if self.output == OutputFormat::Table {
            print_line(line);
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
enum OutputFormat {
    Table,
    Json,
}

/// The result of the search for one planted bug.
#[derive(Clone, Debug, Serialize)]
struct BugResult {
    bug: &'static str,
    place: &'static str,
    what: &'static str,
    /// The check that is meant to catch the bug.
    check: &'static str,
    /// The other checks that found a violation in any seed with this bug.
    other_checks: BTreeSet<String>,
    /// The seed in which `check` caught the bug; `None` if the bug survived.
    seed: Option<u64>,
    /// The number of seeds that ran.
    seeds: u64,
    /// The number of seeds that ended in a harness failure.
    failures: u64,
    /// The first violation that `check` found.
    first: String,
}

#[derive(Serialize)]
struct MutantsReport {
    schema_version: u32,
    controls: usize,
    caught: usize,
    survived: Vec<&'static str>,
    bugs: Vec<BugResult>,
}

/// Exits with code 0 only if every bug was caught and every control run passed.
pub(crate) async fn run(arguments: &MutantsArgs) -> anyhow::Result<ExitCode> {
    run_until_signal(run_all_bugs(arguments)).await
}

async fn run_all_bugs(arguments: &MutantsArgs) -> anyhow::Result<ExitCode> {
    let hint = "cargo build --workspace --features plantao-chaos/planted --bin chaos-planted";
    let program = find_program(None, "chaos-planted", hint)?;
    let is_planted = memchr::memmem::find(&std::fs::read(&program)?, BINARY_MARKER.as_bytes()).is_some();
    ensure!(is_planted, "{} can make no mistake: {hint}", program.display());
    let permits = Arc::new(Semaphore::new(usize::try_from(arguments.jobs)?));
    let first_seeds = (arguments.seed..).take(usize::try_from(arguments.controls)?);
    let controls: BTreeSet<SeedRun> = first_seeds.map(|seed| (seed, FaultScenario::STORM)).collect();
    run_control_seeds(arguments, &program, &permits, &controls).await?;
    let bugs = if arguments.bugs.is_empty() { Bug::ALL } else { &arguments.bugs };
    let mut running = JoinSet::new();
    for (nth, bug) in bugs.iter().copied().enumerate() {
        let detection = PlantedBugDetectionPlan::for_bug(bug);
        let commands = arguments
            .seeds_for_bug(detection)
            .map(|seed| (seed, sim_arguments(arguments, seed, detection.scenario, Some(bug))))
            .collect();
        let (program, permits) = (program.clone(), Arc::clone(&permits));
        running.spawn(async move {
            let _permit = permits.acquire_owned().await?;
            anyhow::Ok((nth, run_until_caught(bug, program, commands).await))
        });
    }
    let mut results = BTreeMap::new();
    while let Some(joined) = running.join_next().await {
        let (nth, bug_result) = joined??;
        arguments.print_progress(&format!("{} of {}: {}", results.len() + 1, bugs.len(), bug_result.progress_line()));
        results.insert(nth, bug_result);
    }
    let bugs: Vec<BugResult> = results.into_values().collect();
    let run_of = |bug_result: &BugResult| {
        Some((bug_result.seed?, PlantedBugDetectionPlan::for_bug(bug_result.bug.parse().ok()?).scenario))
    };
    let catching: BTreeSet<SeedRun> = bugs.iter().filter_map(run_of).collect();
    run_control_seeds(arguments, &program, &permits, &(&catching - &controls)).await?;
    let controls = controls.union(&catching).count();
    let survived: Vec<&str> =
        bugs.iter().filter(|bug_result| bug_result.seed.is_none()).map(|bug_result| bug_result.bug).collect();
    let caught = bugs.len() - survived.len();
    let table = MutantsReport { schema_version: 1, controls, caught, survived, bugs };
    arguments.common.write_json(&table)?;
    match arguments.output {
        OutputFormat::Json => print_line(&serde_json::to_string_pretty(&table)?),
        OutputFormat::Table => table.print(),
    }
    Ok(exit_code(table.survived.is_empty()))
}

/// Fails unless each of these seeds passes without a bug.
async fn run_control_seeds(
    arguments: &MutantsArgs,
    program: &Path,
    permits: &Arc<Semaphore>,
    runs: &BTreeSet<SeedRun>,
) -> anyhow::Result<()> {
    let mut running = JoinSet::new();
    for &(seed, scenario) in runs {
        let sim_arguments = sim_arguments(arguments, seed, scenario, None);
        let program = program.to_owned();
        let permits = Arc::clone(permits);
        running.spawn(async move {
            let _permit = permits.acquire_owned().await?;
            run_seed_process(program, sim_arguments, seed, SEED_TIME_MAX).await
        });
    }
    for result in running.join_all().await {
        let SeedReport { seed, verdict, report, .. } = result?;
        ensure!(verdict == "pass", "seed {seed} without a bug ends as {verdict}, so nothing is shown: {report}");
        arguments.print_progress(&format!("seed {seed} without a bug: pass"));
    }
    Ok(())
}

fn sim_arguments(arguments: &MutantsArgs, seed: u64, scenario: FaultScenario, bug: Option<Bug>) -> Vec<String> {
    let FaultScenario { profile, faults, seconds, abandons_uploads: all_careless } = scenario;
    let [nodes, seed, seconds] =
        [node_count_for_seed(&arguments.nodes, seed), seed, seconds].map(|number| number.to_string());
    let mut sim_arguments =
        ["--seed", &seed, "--nodes", &nodes, "--seconds", &seconds, "--profile", profile].map(str::to_owned).to_vec();
    sim_arguments.extend(["--healing", "8", "--faults"].map(str::to_owned));
    sim_arguments.push(faults.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(","));
    sim_arguments.extend(all_careless.then(|| "--careless".to_owned()));
    sim_arguments.extend(bug.into_iter().flat_map(|bug| {
        ["--bug", bug.name(), "--until", PlantedBugDetectionPlan::for_bug(bug).check].map(str::to_owned)
    }));
    sim_arguments
}

/// Runs one seed after another until the bug's check catches the bug.
async fn run_until_caught(bug: Bug, program: PathBuf, commands: Vec<(u64, Vec<String>)>) -> BugResult {
    let mut bug_result = BugResult::for_bug(bug);
    for (seed, sim_arguments) in commands {
        bug_result.seeds += 1;
        match run_seed_process(program.clone(), sim_arguments, seed, SEED_TIME_MAX).await {
            Ok(report) if report.verdict == "violation" => {
                bug_result.add_violations(seed, &report.report);
                if bug_result.seed.is_some() {
                    return bug_result;
                }
            }
            Ok(report) if report.verdict == "pass" => {}
            // A harness failure neither catches nor clears the bug.
            Ok(_) | Err(_) => bug_result.failures += 1,
        }
    }
    bug_result
}

impl BugResult {
    fn for_bug(bug: Bug) -> Self {
        Self {
            bug: bug.name(),
            place: bug.source_file(),
            what: bug.description(),
            check: PlantedBugDetectionPlan::for_bug(bug).check,
            other_checks: BTreeSet::new(),
            seed: None,
            seeds: 0,
            failures: 0,
            first: String::new(),
        }
    }

    fn add_violations(&mut self, seed: u64, report: &serde_json::Value) {
        for violation in report["findings"]["violations"].as_array().into_iter().flatten() {
            let text = |key: &str| violation[key].as_str().unwrap_or_default().to_owned();
            if text("check") != self.check {
                self.other_checks.insert(text("check"));
            } else if self.seed.is_none() {
                (self.seed, self.first) = (Some(seed), text("what"));
            }
        }
    }

    fn progress_line(&self) -> String {
        let Self { bug, check, other_checks, seeds, failures, first, .. } = self;
        match self.seed {
            Some(seed) => format!("{bug} caught at seed {seed} by {check}: {first}"),
            None => format!(
                "{bug} SURVIVED the check {check} in {seeds} seeds, {failures} of them failures of the harness; \
                 other checks that found something: {other_checks:?}"
            ),
        }
    }
}

impl MutantsReport {
    /// Prints the results as a Markdown table.
    fn print(&self) {
        print_line("| bug | where | what goes wrong | caught by | seed | after |");
        print_line("|---|---|---|---|---|---|");
        for BugResult { bug, place, what, check, seed, seeds, .. } in &self.bugs {
            let seed = seed.map_or_else(|| "**survived**".to_owned(), |seed| seed.to_string());
            print_line(&format!("| {bug} | `{place}` | {what} | {check} | {seed} | {seeds} |"));
        }
        let all = self.bugs.len();
        print_line(&format!("{} of {all} caught; {} seeds without a bug passed", self.caught, self.controls));
        if !self.survived.is_empty() {
            print_line(&format!("survived: {}", self.survived.join(", ")));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn planted_bug_counts_as_caught_only_by_its_intended_check() {
        let report = |checks: &[&str]| {
            let violations = Vec::from_iter(checks.iter().map(|check| json!({ "check": check, "what": check })));
            json!({ "findings": { "violations": violations } })
        };
        let mut bug_result = BugResult::for_bug(Bug::CheckpointUnsynced);
        bug_result.add_violations(1, &report(&["rot"]));
        assert!(
            bug_result.progress_line().contains("SURVIVED") && bug_result.progress_line().contains("rot"),
            "{}",
            bug_result.progress_line()
        );
        bug_result.add_violations(2, &report(&["digest", "durable checkpoint"]));
        assert_eq!((bug_result.seed, bug_result.first.as_str()), (Some(2), "durable checkpoint"));
    }
}
