//! `chaos run`: for each seed, runs the workload under random faults, heals, runs every check and gives a verdict. The two
//! worlds, real processes and the simulation, are in `process` and `sim`.
//!
//! ```text
//! for each seed   make a cluster ─► programs and faults (safety) ─► heal ─► programs alone (liveness) ─► stop ─► checks ─► verdict
//! ```
//! A harness failure proves nothing. The output and the exit code distinguish it from both a pass and a violation.

mod plot;
pub(crate) mod report;
pub(crate) mod simulated;

use crate::checks::Findings;
use crate::faults::schedule::{Fault, FaultKind, FaultProfile};
use crate::process;
use crate::process::nat::NetworkLayout;
use crate::workload::history::Call;
use plantao_test_harness::command::{CommonOptions, EXIT_CANNOT_RUN, exit_code, print_line, until_signal};
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

/// Whether the cluster is real or simulated.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum WorldName {
    /// Real processes; with the rights of root in network namespaces of their own.
    Process,
    /// Simulated network, time and disks: the seed decides everything.
    Sim,
}

/// The options of `chaos run`.
#[derive(Debug, clap::Args)]
pub(crate) struct RunArgs {
    /// Whether the cluster is real or simulated.
    #[arg(long, value_enum, default_value_t = WorldName::Process)]
    world: WorldName,
    /// The first seed; it decides faults and workload.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// How many seeds, one after another.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub(crate) seeds: u64,
    /// The frequency and overlap of faults.
    #[arg(long, value_enum, default_value_t = FaultProfile::Standard)]
    pub(crate) profile: FaultProfile,
    /// Which nodes can be called; with real processes only.
    #[arg(long, value_enum, default_value_t)]
    pub(crate) layout: NetworkLayout,
    /// Only these kinds of fault. Default: all that this computer can make.
    #[arg(long, value_enum, value_name = "KIND,…", value_delimiter = ',')]
    pub(crate) faults: Vec<FaultKind>,
    /// Seconds with faults, for each seed.
    #[arg(long, value_name = "S", default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    pub(crate) duration: u64,
    /// Programs that are at work at once; many of them hardly pause.
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=256))]
    pub(crate) programs: u32,
    /// A directory for histories, reports and plots; each seed has its own in it.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) simulated: simulated::SimArgs,
    #[command(flatten)]
    pub(crate) common: CommonOptions,
}

impl RunArgs {
    /// The directory for a seed's output files, if `--out` was given.
    pub(crate) fn directory(&self, seed: u64) -> Option<PathBuf> {
        self.out.as_ref().map(|out| out.join(format!("seed-{seed}")))
    }

    /// The `--faults` option that repeats the chosen kinds, or an empty string if none were chosen.
    pub(crate) fn faults_option(&self) -> String {
        let names: Vec<&str> = self.faults.iter().map(|kind| kind.name()).collect();
        if names.is_empty() { String::new() } else { format!(" --faults {}", names.join(",")) }
    }
}

/// A planned fault, with the times at which it actually began and ended.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct FaultSpan {
    pub(crate) from_ns: u64,
    pub(crate) to_ns: u64,
    pub(crate) fault: Fault,
    /// Positions of the affected nodes.
    pub(crate) nodes: Vec<usize>,
    /// The reason for skipping the fault; `None` if it was injected.
    pub(crate) left_out: Option<&'static str>,
}

/// The timeline of a run: the clients' calls and the faults.
#[derive(Debug)]
pub(crate) struct RunTimeline {
    pub(crate) calls: Vec<Call>,
    pub(crate) spans: Vec<FaultSpan>,
    /// The three times are the start of the clients, the end of the last fault, and the stop of the clients.
    pub(crate) began_ns: u64,
    pub(crate) healed_ns: u64,
    pub(crate) ended_ns: u64,
}

/// Everything that the run of one seed produced.
#[derive(Debug)]
pub(crate) struct SeedResult {
    pub(crate) timeline: RunTimeline,
    pub(crate) findings: Findings,
    /// The peak resident memory of any node.
    pub(crate) memory_bytes: u64,
    /// Counters: the fate of unsynced changes at power cuts, disk calls that hit a fault, and starts that failed because of one.
    pub(crate) disks: BTreeMap<String, u64>,
    /// The kinds of fault that are unavailable on this machine, each with its reason.
    pub(crate) unavailable_faults: Vec<String>,
    /// Each node's name and the tail of its log file.
    pub(crate) logs: Vec<(String, Vec<u8>)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SeedVerdict {
    /// Every check had data to examine, and found no violation.
    Pass,
    /// At least one check failed.
    Violation,
    /// The harness did not finish, so the run proves nothing.
    HarnessFailure,
}

impl SeedVerdict {
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Violation => "VIOLATION",
            Self::HarnessFailure => "harness failure",
        }
    }
}

pub(crate) async fn run(arguments: &RunArgs) -> anyhow::Result<ExitCode> {
    match arguments.world {
        WorldName::Process if arguments.profile == FaultProfile::Members => {
            anyhow::bail!("the profile members needs --world sim")
        }
        WorldName::Process => until_signal(seeds(arguments)).await,
        WorldName::Sim => until_signal(simulated::run(arguments)).await,
    }
}

async fn seeds(arguments: &RunArgs) -> anyhow::Result<ExitCode> {
    let mut reports = Vec::new();
    for seed in (arguments.seed..).take(usize::try_from(arguments.seeds)?) {
        let seed_report = match run_seed(arguments, seed).await {
            Ok(result) => report::ProcessReport::of(arguments, seed, &result),
            Err(error) => report::ProcessReport::failed(arguments, seed, format!("{error:#}")),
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
    arguments.common.write(&reports)?;
    // For the exit code, a violation takes precedence over a harness failure in another seed.
    Ok(if violations == 0 && failures > 0 { ExitCode::from(EXIT_CANNOT_RUN) } else { exit_code(violations == 0) })
}

async fn run_seed(arguments: &RunArgs, seed: u64) -> anyhow::Result<SeedResult> {
    let workspace = arguments.common.workspace()?;
    let result = Box::pin(process::run(arguments, seed, &workspace)).await?;
    if let Some(directory) = arguments.directory(seed) {
        report::write(&directory, seed, &report::ProcessReport::of(arguments, seed, &result), &result.timeline)?;
        report::write_logs(&directory, &result.logs)?;
    }
    Ok(result)
}

/// The command that runs one seed again.
pub(crate) fn repeat_command(arguments: &RunArgs, seed: u64) -> String {
    let faults = arguments.faults_option() + if arguments.layout == NetworkLayout::Nat { " --layout nat" } else { "" };
    let (profile, duration, programs) = (arguments.profile.name(), arguments.duration, arguments.programs);
    format!(
        "chaos run --world process --seed {seed} --profile {profile} --duration {duration} --programs {programs}{faults}"
    )
}
