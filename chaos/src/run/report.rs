//! The outputs of one seed: a text summary, a JSON report, the history and a plot.

use crate::checks::Findings;
use crate::run::{FaultSpan, RunArgs, RunTimeline, SeedResult, SeedVerdict, injected_faults, plot, repeat_command};
use crate::workload::history;
use crate::workload::history::{Call, Outcome};
use anyhow::Context;
use plantao_test_harness::command::print_line;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The text summary shows at most this many violations.
const SHOWN_MAX: usize = 8;

/// The number of calls with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct OutcomeCounts {
    pub(crate) calls: u64,
    pub(crate) confirmed: u64,
    pub(crate) refused: u64,
    pub(crate) reads: u64,
    pub(crate) not_done: u64,
    pub(crate) unknown: u64,
}

/// The result of one seed.
#[derive(Debug, Serialize)]
pub(crate) struct ProcessReport {
    pub(crate) schema_version: u32,
    pub(crate) seed: u64,
    pub(crate) verdict: SeedVerdict,
    /// Why the harness failed.
    failure: Option<String>,
    /// The command that repeats this seed.
    again: String,
    outcomes: OutcomeCounts,
    /// How often each kind of fault was injected.
    faults: BTreeMap<&'static str, u64>,
    /// The rows of the fault matrix that the injected faults cover.
    rows: Vec<u8>,
    /// The number of planned faults that were skipped.
    left_out: u64,
    /// The longest time without a confirmed write during the faults, and (below) after healing.
    silence_ms: u64,
    silence_healed_ms: u64,
    memory_bytes: u64,
    /// Counters: the fate of unsynced changes at power cuts, disk calls that hit a fault, and starts that failed because of one.
    disks: BTreeMap<String, u64>,
    without: Vec<String>,
    findings: Findings,
}

impl ProcessReport {
    /// Builds the report of a seed that ran to its end.
    pub(crate) fn from_result(arguments: &RunArgs, seed: u64, result: &SeedResult) -> Self {
        let RunTimeline { spans, began_ns, healed_ns, ended_ns, .. } = &result.timeline;
        let mut rows: Vec<u8> =
            injected_faults(spans).flat_map(|span| span.fault.kind().fault_matrix_rows()).copied().collect();
        rows.sort_unstable();
        rows.dedup();
        let ms = |ns: u64| ns / 1_000_000;
        Self {
            schema_version: 1,
            seed,
            verdict: if result.findings.count == 0 { SeedVerdict::Pass } else { SeedVerdict::Violation },
            failure: None,
            again: repeat_command(arguments, seed),
            outcomes: count_outcomes(&result.timeline.calls),
            faults: count_faults(spans),
            rows,
            left_out: spans.iter().filter(|span| span.left_out.is_some()).count() as u64,
            silence_ms: ms(longest_write_gap_ns(&result.timeline.calls, *began_ns, *healed_ns)),
            silence_healed_ms: ms(longest_write_gap_ns(&result.timeline.calls, *healed_ns, *ended_ns)),
            memory_bytes: result.memory_bytes,
            disks: result.disks.clone(),
            without: result.unavailable_faults.clone(),
            findings: result.findings.clone(),
        }
    }

    /// Builds the report of a seed in which the harness failed.
    pub(crate) fn from_harness_failure(arguments: &RunArgs, seed: u64, failure: String) -> Self {
        Self {
            schema_version: 1,
            seed,
            verdict: SeedVerdict::HarnessFailure,
            failure: Some(failure),
            again: repeat_command(arguments, seed),
            outcomes: OutcomeCounts::default(),
            faults: BTreeMap::new(),
            rows: Vec::new(),
            left_out: 0,
            silence_ms: 0,
            silence_healed_ms: 0,
            memory_bytes: 0,
            disks: BTreeMap::new(),
            without: Vec::new(),
            findings: Findings::default(),
        }
    }

    /// Prints the text summary.
    pub(crate) fn print(&self) {
        if let Some(failure) = &self.failure {
            print_line(&format!("seed {}: {}: {failure}", self.seed, self.verdict.label()));
            print_line(&format!("  again: {}", self.again));
            return;
        }
        let OutcomeCounts { calls, confirmed, refused, reads, not_done, unknown } = self.outcomes;
        let faults: Vec<String> = self.faults.iter().map(|(name, count)| format!("{name} {count}")).collect();
        let findings = &self.findings;
        print_line(&format!(
            "seed {}: {}; {calls} calls: {confirmed} confirmed, {refused} refused, {reads} reads, {not_done} not done, \
             {unknown} unknown; faults: {}",
            self.seed,
            self.verdict.label(),
            faults.join(", "),
        ));
        print_line(&format!(
            "  ordered {} calls of {} objects, {} undecided; decided {} again; found {} reads; compared {} nodes; \
             searched {} MB; longest silence {:.1} s, healed {:.1} s; {} MiB at most",
            findings.ordered_calls,
            findings.linearizable,
            findings.undecided.len(),
            findings.replayed,
            findings.reads_found,
            findings.compared,
            findings.searched_bytes / 1_000_000,
            self.silence_ms as f64 / 1e3,
            self.silence_healed_ms as f64 / 1e3,
            self.memory_bytes >> 20,
        ));
        if !self.disks.is_empty() {
            let counters: Vec<String> = self.disks.iter().map(|(name, count)| format!("{name} {count}")).collect();
            print_line(&format!("  disks: {}", counters.join(", ")));
        }
        for fault in &self.without {
            print_line(&format!("  left out: {fault}"));
        }
        for violation in findings.violations.iter().take(SHOWN_MAX) {
            print_line(&format!("  {}: {}", violation.check, violation.what));
        }
        if findings.count > 0 {
            print_line(&format!("  {} violations; again: {}", findings.count, self.again));
        }
    }
}

/// Counts the injected faults by the name of their kind.
pub(crate) fn count_faults(spans: &[FaultSpan]) -> BTreeMap<&'static str, u64> {
    let mut counts = BTreeMap::new();
    injected_faults(spans).for_each(|span| *counts.entry(span.fault.kind().name()).or_default() += 1);
    counts
}

fn count_outcomes(calls: &[Call]) -> OutcomeCounts {
    let mut counts = OutcomeCounts { calls: calls.len() as u64, ..OutcomeCounts::default() };
    for call in calls {
        match call.outcome {
            Outcome::Confirmed { .. } => counts.confirmed += 1,
            Outcome::Refused { .. } => counts.refused += 1,
            Outcome::Record { .. } | Outcome::Absent | Outcome::Agenda { .. } => counts.reads += 1,
            Outcome::NotDone { .. } => counts.not_done += 1,
            Outcome::Unknown => counts.unknown += 1,
            // Only the simulated world has provisional work, and its findings count it.
            Outcome::Unfit { .. }
            | Outcome::Provisional { .. }
            | Outcome::Forecast(_)
            | Outcome::Delivered { .. }
            | Outcome::WithoutEffect => {}
        }
    }
    counts
}

/// The longest time without a confirmed write between two instants, in nanoseconds.
fn longest_write_gap_ns(calls: &[Call], from_ns: u64, to_ns: u64) -> u64 {
    let confirmed = calls.iter().filter(|call| call.confirmed_index().is_some());
    let mut times: Vec<u64> =
        confirmed.filter_map(|call| call.returned_ns).filter(|at| (from_ns..to_ns).contains(at)).collect();
    times.extend([from_ns, to_ns]);
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0)
}

/// Writes `report.json`, `history.jsonl`, `faults.json` and `plot.svg` into a directory, and creates it if necessary.
pub(crate) fn write_seed_files(
    directory: &Path,
    seed: u64,
    report: &impl Serialize,
    timeline: &RunTimeline,
) -> anyhow::Result<()> {
    write_file(directory, "report.json", &serde_json::to_vec_pretty(report)?)?;
    write_file(directory, "faults.json", &serde_json::to_vec_pretty(&timeline.spans)?)?;
    write_file(directory, "plot.svg", plot::draw_svg(seed, timeline).as_bytes())?;
    let mut history = Vec::new();
    history::write_history(&timeline.calls, &mut history)?;
    write_file(directory, "history.jsonl", &history)
}

/// Writes each node's log file into the directory.
pub(crate) fn write_logs(directory: &Path, logs: &[(String, Vec<u8>)]) -> anyhow::Result<()> {
    logs.iter().try_for_each(|(node, log)| write_file(directory, &format!("{node}.log"), log))
}

fn write_file(directory: &Path, name: &str, bytes: &[u8]) -> anyhow::Result<()> {
    let path = directory.join(name);
    fs::create_dir_all(directory)
        .and_then(|()| fs::write(&path, bytes))
        .with_context(|| format!("cannot write {}", path.display()))
}
