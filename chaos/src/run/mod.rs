//! The options, the results and the reports of `chaos run`, which both worlds share. `commands/run.rs` runs the seeds.

mod plot;
pub(crate) mod report;
pub(crate) mod simulated;

use crate::checks::Findings;
use crate::faults::kinds::{Fault, FaultKind};
use crate::faults::schedule::FaultProfile;
use crate::workload::history::Call;
use plantao_test_harness::command::CommonOptions;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Whether the cluster is real or simulated.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum RealOrSimulated {
    /// Real processes; with the rights of root in network namespaces of their own.
    Process,
    /// Simulated network, time and disks: the seed decides everything.
    Sim,
}

/// The set of nodes that accept incoming connections.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub(crate) enum NetworkLayout {
    /// Every node accepts connections.
    #[default]
    Direct,
    /// Only the off-site node; the units are behind NAT.
    Nat,
}

/// The options of `chaos run`.
#[derive(Debug, clap::Args)]
pub(crate) struct RunArgs {
    /// Whether the cluster is real or simulated.
    #[arg(long, value_enum, default_value_t = RealOrSimulated::Process)]
    pub(crate) world: RealOrSimulated,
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
    pub(crate) fn seed_directory(&self, seed: u64) -> Option<PathBuf> {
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

/// The command that runs one seed again.
pub(crate) fn repeat_command(arguments: &RunArgs, seed: u64) -> String {
    let faults = arguments.faults_option() + if arguments.layout == NetworkLayout::Nat { " --layout nat" } else { "" };
    let profile = arguments.profile.name();
    let duration = arguments.duration;
    let programs = arguments.programs;
    format!(
        "chaos run --world process --seed {seed} --profile {profile} --duration {duration} --programs {programs}{faults}"
    )
}

/// Returns the faults that were injected, without the skipped ones.
fn injected_faults(spans: &[FaultSpan]) -> impl Iterator<Item = &FaultSpan> {
    spans.iter().filter(|span| span.left_out.is_none())
}
