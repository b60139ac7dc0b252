//! The outputs of one seed: a text summary, a JSON report, the history and a plot.

use crate::checks::Findings;
use crate::history::{self, Call, Outcome};
use crate::plot;
use crate::run::{Run, RunTimeline, SeedResult, Span, Verdict, repeat_command};
use anyhow::Context;
use plantao_chaos_common::ground::say;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The text summary shows at most this many violations.
const SHOWN_MAX: usize = 8;

/// The number of calls with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Outcomes {
    pub(crate) calls: u64,
    pub(crate) confirmed: u64,
    pub(crate) refused: u64,
    pub(crate) reads: u64,
    pub(crate) not_done: u64,
    pub(crate) unknown: u64,
}

/// The result of one seed.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    pub(crate) schema_version: u32,
    pub(crate) seed: u64,
    pub(crate) verdict: Verdict,
    /// Why the harness failed.
    failure: Option<String>,
    /// The command that repeats this seed.
    again: String,
    outcomes: Outcomes,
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

impl Report {
    /// Builds the report of a seed that ran to its end.
    pub(crate) fn of(arguments: &Run, seed: u64, story: &SeedResult) -> Self {
        let RunTimeline { spans, began_ns, healed_ns, ended_ns, .. } = &story.timeline;
        let mut rows: Vec<u8> = injected(spans).flat_map(|span| span.fault.kind().rows()).copied().collect();
        rows.sort_unstable();
        rows.dedup();
        let ms = |ns: u64| ns / 1_000_000;
        Self {
            schema_version: 1,
            seed,
            verdict: if story.findings.count == 0 { Verdict::Pass } else { Verdict::Violation },
            failure: None,
            again: repeat_command(arguments, seed),
            outcomes: outcomes(&story.timeline.calls),
            faults: counted(spans),
            rows,
            left_out: spans.iter().filter(|span| span.left_out.is_some()).count() as u64,
            silence_ms: ms(silence(&story.timeline.calls, *began_ns, *healed_ns)),
            silence_healed_ms: ms(silence(&story.timeline.calls, *healed_ns, *ended_ns)),
            memory_bytes: story.memory_bytes,
            disks: story.disks.clone(),
            without: story.without.clone(),
            findings: story.findings.clone(),
        }
    }

    /// Builds the report of a seed in which the harness failed.
    pub(crate) fn failed(arguments: &Run, seed: u64, failure: String) -> Self {
        Self {
            schema_version: 1,
            seed,
            verdict: Verdict::HarnessFailure,
            failure: Some(failure),
            again: repeat_command(arguments, seed),
            outcomes: Outcomes::default(),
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
    pub(crate) fn say(&self) {
        if let Some(failure) = &self.failure {
            say(&format!("seed {}: {}: {failure}", self.seed, self.verdict.words()));
            say(&format!("  again: {}", self.again));
            return;
        }
        let Outcomes { calls, confirmed, refused, reads, not_done, unknown } = self.outcomes;
        let faults: Vec<String> = self.faults.iter().map(|(name, count)| format!("{name} {count}")).collect();
        let findings = &self.findings;
        say(&format!(
            "seed {}: {}; {calls} calls: {confirmed} confirmed, {refused} refused, {reads} reads, {not_done} not done, \
             {unknown} unknown; faults: {}",
            self.seed,
            self.verdict.words(),
            faults.join(", "),
        ));
        say(&format!(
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
            let told: Vec<String> = self.disks.iter().map(|(name, count)| format!("{name} {count}")).collect();
            say(&format!("  disks: {}", told.join(", ")));
        }
        for fault in &self.without {
            say(&format!("  left out: {fault}"));
        }
        for violation in findings.violations.iter().take(SHOWN_MAX) {
            say(&format!("  {}: {}", violation.check, violation.what));
        }
        if findings.count > 0 {
            say(&format!("  {} violations; again: {}", findings.count, self.again));
        }
    }
}

/// Returns the faults that were injected, without the skipped ones.
pub(crate) fn injected(spans: &[Span]) -> impl Iterator<Item = &Span> {
    spans.iter().filter(|span| span.left_out.is_none())
}

/// Counts the injected faults by the name of their kind.
pub(crate) fn counted(spans: &[Span]) -> BTreeMap<&'static str, u64> {
    let mut counts = BTreeMap::new();
    injected(spans).for_each(|span| *counts.entry(span.fault.kind().name()).or_default() += 1);
    counts
}

fn outcomes(calls: &[Call]) -> Outcomes {
    let mut counted = Outcomes { calls: calls.len() as u64, ..Outcomes::default() };
    for call in calls {
        match call.outcome {
            Outcome::Confirmed { .. } => counted.confirmed += 1,
            Outcome::Refused { .. } => counted.refused += 1,
            Outcome::Record { .. } | Outcome::Absent | Outcome::Agenda { .. } => counted.reads += 1,
            Outcome::NotDone { .. } => counted.not_done += 1,
            Outcome::Unknown => counted.unknown += 1,
            // Only the simulated world has provisional work, and its findings count it.
            Outcome::Unfit { .. }
            | Outcome::Provisional { .. }
            | Outcome::Forecast(_)
            | Outcome::Delivered { .. }
            | Outcome::WithoutEffect => {}
        }
    }
    counted
}

/// The longest time without a confirmed write between two instants, in nanoseconds.
fn silence(calls: &[Call], from_ns: u64, to_ns: u64) -> u64 {
    let confirmed = calls.iter().filter(|call| call.confirmed_at().is_some());
    let mut times: Vec<u64> =
        confirmed.filter_map(|call| call.returned_ns).filter(|at| (from_ns..to_ns).contains(at)).collect();
    times.extend([from_ns, to_ns]);
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0)
}

/// Writes `report.json`, `history.jsonl`, `faults.json` and `plot.svg` into a directory, and creates it if necessary.
pub(crate) fn write(
    directory: &Path,
    seed: u64,
    report: &impl Serialize,
    timeline: &RunTimeline,
) -> anyhow::Result<()> {
    put(directory, "report.json", &serde_json::to_vec_pretty(report)?)?;
    put(directory, "faults.json", &serde_json::to_vec_pretty(&timeline.spans)?)?;
    put(directory, "plot.svg", plot::draw(seed, timeline).as_bytes())?;
    let mut history = Vec::new();
    history::write(&timeline.calls, &mut history)?;
    put(directory, "history.jsonl", &history)
}

/// Writes each node's log file into the directory.
pub(crate) fn write_logs(directory: &Path, logs: &[(String, Vec<u8>)]) -> anyhow::Result<()> {
    logs.iter().try_for_each(|(node, log)| put(directory, &format!("{node}.log"), log))
}

fn put(directory: &Path, name: &str, bytes: &[u8]) -> anyhow::Result<()> {
    let path = directory.join(name);
    fs::create_dir_all(directory)
        .and_then(|()| fs::write(&path, bytes))
        .with_context(|| format!("cannot write {}", path.display()))
}
