//! `chaos run --world sim`: runs one `chaos-sim` process per seed, several at a time, and summarises their reports.

use crate::faults::kinds::SIMULATED_KINDS;
use crate::faults::schedule::FaultProfile;
use crate::run::RunArgs;
use anyhow::{Context, bail, ensure};
use plantao_test_harness::command::{EXIT_CANNOT_RUN, exit_code, find_program, print_line};
use serde_json::Value;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};
use std::time::Duration;
use tokio::process::Command;
use tokio::task::JoinSet;

/// Real-time limit per simulated minute. On an idle machine, three nodes simulate a minute in less than a minute.
pub(crate) const SEED_TIME_MAX: Duration = Duration::from_secs(900);
/// Extra time for each node above ten, because messages and checks grow faster than the number of nodes.
const NODE_TIME_MAX: Duration = Duration::from_secs(180);
/// This many seeds with all kinds of fault cut a unit off many times. If they include no provisional work, no rotation or no
/// erasure, they prove nothing about that feature, which counts as a harness failure.
const FULL_COVERAGE_SEEDS_MIN: u64 = 10;
/// The text summary shows at most this many violations.
const SHOWN_MAX: usize = 8;

/// The options that apply only to `--world sim`.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct SimArgs {
    /// World sim: nodes, of which up to five vote and the others replicate; of several numbers each seed takes one.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "3", value_parser = clap::value_parser!(u64).range(3..=50))]
    nodes: Vec<u64>,
    /// World sim: spreads one second of the clients' work over this many seconds, for runs of hours and days.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pace: u32,
    /// World sim: run so many of the seeds twice, and compare the traces of both.
    #[arg(long, value_name = "N", default_value_t = 0)]
    twice: u64,
    /// World sim: seeds at a time.
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
}

/// The report of one `chaos-sim` process.
pub(crate) struct SeedReport {
    pub(crate) seed: u64,
    /// `pass`, `violation` or `harness-failure`.
    pub(crate) verdict: String,
    trace: String,
    pub(crate) report: Value,
}

/// Runs all seeds.
pub(crate) async fn run_simulated_seeds(arguments: &RunArgs) -> anyhow::Result<ExitCode> {
    if let Some(other) = arguments.faults.iter().find(|kind| !SIMULATED_KINDS.contains(kind)) {
        let supported: Vec<&str> = SIMULATED_KINDS.iter().map(|kind| kind.name()).collect();
        bail!("the simulated world does not make {}; it makes {}", other.name(), supported.join(", "));
    }
    let program = find_program(None, "chaos-sim", "building the whole workspace")?;
    // Only the first run of a seed writes output files.
    let first_seeds = (arguments.seed..).take(usize::try_from(arguments.seeds)?);
    let mut waiting: Vec<_> = first_seeds.map(|seed| (seed, arguments.seed_directory(seed))).collect();
    let again: Vec<_> =
        waiting.iter().take(usize::try_from(arguments.simulated.twice)?).map(|(seed, _)| (*seed, None)).collect();
    waiting.extend(again.iter().cloned());
    waiting.reverse();
    let run_count = waiting.len();
    let mut seconds = 0;
    let (mut running, mut reports): (JoinSet<anyhow::Result<SeedReport>>, Vec<SeedReport>) =
        (JoinSet::new(), Vec::new());
    let mut harness_failures = 0;
    loop {
        while running.len() < usize::try_from(arguments.simulated.jobs)?
            && let Some((seed, out)) = waiting.pop()
        {
            let sim_arguments = sim_arguments(arguments, seed, out.as_deref());
            running.spawn(run_seed_process(program.clone(), sim_arguments, seed, seed_timeout(arguments, seed)));
        }
        match running.join_next().await {
            None => break,
            Some(Ok(Ok(seed))) => {
                seed.print(arguments, reports.len() + 1, run_count);
                seconds += seed.report["simulated_seconds"].as_u64().unwrap_or(0);
                reports.push(seed);
            }
            Some(failed) => {
                harness_failures += 1;
                match failed? {
                    Err(error) => print_line(&format!("harness failure: {error:#}")),
                    Ok(_) => continue,
                }
            }
        }
    }
    let nondeterministic_seeds = nondeterministic_seeds(&reports);
    for seed in &nondeterministic_seeds {
        print_line(&format!("seed {seed}: two runs of it differ"));
    }
    let count = |verdict: &str| reports.iter().filter(|it| it.verdict == verdict).count();
    let (passes, violations) = (count("pass"), count("violation"));
    let provisional: u64 = reports.iter().map(|it| it.provisional_count("requests")).sum();
    let is_broad = arguments.faults.is_empty()
        && arguments.profile != FaultProfile::Members
        && arguments.seeds >= FULL_COVERAGE_SEEDS_MIN;
    let lacks_work = provisional == 0 && is_broad;
    if lacks_work {
        print_line("harness failure: no seed had provisional work; check that the nodes have a home unit");
    }
    let [rotations, erasures] =
        ["rotations", "erasures"].map(|name| reports.iter().filter_map(|it| it.report[name].as_u64()).sum::<u64>());
    let lacks_privacy = rotations.min(erasures) == 0 && is_broad;
    if lacks_privacy {
        print_line(
            "harness failure: no seed rotated the keys, or none erased a patient; run one with `chaos-sim --logs`",
        );
    }
    let lacks = usize::from(lacks_work) + usize::from(lacks_privacy);
    let failures = harness_failures + count("harness-failure") + nondeterministic_seeds.len() + lacks;
    print_line(&format!(
        "{passes} pass, {violations} violations, {failures} harness failures; {} run twice; {} simulated minutes; {provisional} provisional requests; {rotations} key rotations, {erasures} erasures",
        again.len(),
        seconds / 60
    ));
    arguments.common.write_json(&reports.iter().map(|it| &it.report).collect::<Vec<_>>())?;
    Ok(if violations == 0 && failures > 0 { ExitCode::from(EXIT_CANNOT_RUN) } else { exit_code(violations == 0) })
}

/// Picks a seed's number of nodes from `all`. The seed's lowest bit selects the timers, so this uses the other bits.
pub(crate) fn node_count_for_seed(all: &[u64], seed: u64) -> u64 {
    let nth = (seed / 2).checked_rem(all.len() as u64).unwrap_or(0);
    usize::try_from(nth).ok().and_then(|nth| all.get(nth)).copied().unwrap_or(3)
}

fn sim_arguments(arguments: &RunArgs, seed: u64, out: Option<&Path>) -> Vec<OsString> {
    let nodes = node_count_for_seed(&arguments.simulated.nodes, seed).to_string();
    let profile = arguments.profile.name();
    let [seed, seconds, pace] = [seed, arguments.duration, arguments.simulated.pace.into()].map(|it| it.to_string());
    let sim_arguments =
        ["--seed", &seed, "--nodes", &nodes, "--profile", profile, "--seconds", &seconds, "--pace", &pace];
    let mut sim_arguments = sim_arguments.map(OsString::from).to_vec();
    sim_arguments.extend(arguments.faults_option().split_whitespace().map(OsString::from));
    sim_arguments.extend(out.into_iter().flat_map(|out| ["--out".into(), out.into()]));
    sim_arguments
}

/// The real-time limit of a seed: the limit for one simulated minute, times the duration in minutes, rounded up.
fn seed_timeout(arguments: &RunArgs, seed: u64) -> Duration {
    let extra_nodes =
        u32::try_from(node_count_for_seed(&arguments.simulated.nodes, seed).saturating_sub(10)).unwrap_or(0);
    let minutes = u32::try_from(arguments.duration.div_ceil(60)).unwrap_or(u32::MAX);
    (SEED_TIME_MAX + NODE_TIME_MAX * extra_nodes).saturating_mul(minutes.max(1))
}

/// Returns the seeds whose repeated runs gave different traces.
fn nondeterministic_seeds(reports: &[SeedReport]) -> Vec<u64> {
    let first = |seed: u64| reports.iter().find(|it| it.seed == seed);
    let mut seeds: Vec<u64> = reports
        .iter()
        .filter(|it| first(it.seed).is_some_and(|first| first.trace != it.trace))
        .map(|it| it.seed)
        .collect();
    seeds.dedup();
    seeds
}

/// Creates a directory in memory if possible. Nodes sync real files, mainly journals, and a seed runs ten times faster there.
fn in_memory_tempdir() -> std::io::Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    let builder = builder.prefix("plantao-sim-");
    builder.tempdir_in("/dev/shm").or_else(|_| builder.tempdir())
}

/// Runs one seed in its own process.
pub(crate) async fn run_seed_process(
    program: PathBuf,
    sim_arguments: Vec<impl AsRef<OsStr>>,
    seed: u64,
    timeout: Duration,
) -> anyhow::Result<SeedReport> {
    let directory = in_memory_tempdir()?;
    let mut command = Command::new(&program);
    command.args(sim_arguments).arg("--dir").arg(directory.path()).stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(timeout, command.output()).await;
    let output = output.with_context(|| format!("seed {seed} did not end within {timeout:?}"))??;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(!output.stdout.is_empty(), "seed {seed} ended with {}: {}", output.status, errors.trim());
    let report: Value = serde_json::from_slice(&output.stdout).with_context(|| format!("seed {seed} said no JSON"))?;
    let text = |key: &str| report[key].as_str().unwrap_or_default().to_owned();
    Ok(SeedReport { seed, verdict: text("verdict"), trace: text("trace"), report })
}

impl SeedReport {
    /// Reads one counter of provisional work from the report.
    fn provisional_count(&self, name: &str) -> u64 {
        self.report["findings"]["provisional"][name].as_u64().unwrap_or(0)
    }

    fn print(&self, arguments: &RunArgs, nth: usize, run_count: usize) {
        let report = &self.report;
        let faults = report["faults"].as_object().map_or_else(String::new, |faults| {
            faults.iter().map(|(name, count)| format!("{name} {count}")).collect::<Vec<_>>().join(", ")
        });
        let caught_up = report["caught_up_ms"].as_u64().map_or_else(
            || "not caught up while looked for".to_owned(),
            |after| format!("caught up after {:.1} s", Duration::from_millis(after).as_secs_f64()),
        );
        if arguments.profile == FaultProfile::Members {
            let Self { seed, verdict, .. } = self;
            let images = &report["findings"]["images_kept"];
            print_line(&format!(
                "{nth} of {run_count}: seed {seed}: {verdict}; {} s, {images} images; steps: {faults}",
                report["simulated_seconds"]
            ));
        } else {
            print_line(&format!(
                "{nth} of {run_count}: seed {}: {}; {} nodes, {} s, {} calls, {} confirmed, {} leaders; ordered {}, decided {} again; {caught_up}; faults: {faults}; trace {}",
                self.seed,
                self.verdict,
                report["nodes"],
                report["simulated_seconds"],
                report["calls"],
                report["confirmed"],
                report["leaderships"],
                report["findings"]["ordered_calls"],
                report["findings"]["replayed"],
                self.trace,
            ));
            let names = ["requests", "confirmed", "pending", "lost", "decided_before", "imported", "files"];
            let counts = names.map(|name| format!("{} {}", self.provisional_count(name), name.replace('_', " ")));
            print_line(&format!("  provisional: {}", counts.join(", ")));
            print_line(&format!("  privacy: {} key rotations, {} erasures", report["rotations"], report["erasures"]));
        }
        if let Some(why) = report["why"].as_str() {
            print_line(&format!("  {why}"));
        }
        for violation in report["findings"]["violations"].as_array().into_iter().flatten().take(SHOWN_MAX) {
            let text = |key: &str| violation[key].as_str().unwrap_or_default();
            print_line(&format!("  {}: {}", text("check"), text("what")));
        }
        if self.verdict != "pass" {
            print_line(&format!("  again: {}", repeat_command(arguments, self.seed)));
        }
    }
}

fn repeat_command(arguments: &RunArgs, seed: u64) -> String {
    let profile = arguments.profile.name();
    let duration = arguments.duration;
    let nodes = node_count_for_seed(&arguments.simulated.nodes, seed);
    let faults = arguments.faults_option();
    let pace = match arguments.simulated.pace {
        1 => String::new(),
        pace => format!(" --pace {pace}"),
    };
    format!(
        "chaos run --world sim --seed {seed} --nodes {nodes} --profile {profile} --duration {duration}{pace}{faults}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(clap::Parser)]
    struct CommandLine {
        #[command(flatten)]
        run: RunArgs,
    }

    #[test]
    fn seed_process_receives_the_faults_and_the_output_directory() {
        let CommandLine { run } = CommandLine::parse_from(["", "--faults", "kill,pause", "--out", "out"]);
        let sim_arguments = sim_arguments(&run, 7, run.seed_directory(7).as_deref());
        assert_eq!(sim_arguments[sim_arguments.len() - 4..], ["--faults", "kill,pause", "--out", "out/seed-7"]);
    }

    #[test]
    fn seed_with_differing_traces_is_reported_once() {
        let reports = |seed, trace: &str| SeedReport {
            seed,
            verdict: "pass".to_owned(),
            trace: trace.to_owned(),
            report: Value::Null,
        };
        assert_eq!(nondeterministic_seeds(&[reports(1, "a"), reports(2, "b"), reports(1, "a")]), Vec::<u64>::new());
        assert_eq!(
            nondeterministic_seeds(&[
                reports(1, "a"),
                reports(2, "b"),
                reports(2, "c"),
                reports(1, "a"),
                reports(2, "d")
            ]),
            [2]
        );
    }
}
