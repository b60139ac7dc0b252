//! The parts that every command of `chaos` shares: finding programs, the directory for clusters, signals, printed output and the JSON results
//! file. The measurements themselves are elsewhere.

use anyhow::{Context, bail};
use plantao_node_local::local_cluster::{ClusterOptions, Timers};
use serde::Serialize;
use std::future::Future;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::process::ExitCode;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

/// Exit code: this machine or this user cannot run the measurement.
pub const EXIT_CANNOT_RUN: u8 = 3;
/// Exit code: a checked guarantee was violated.
const EXIT_VIOLATION: u8 = 10;
/// Exit code: a signal interrupted the run.
const EXIT_INTERRUPTED: u8 = 130;

/// A running command, which resolves to its exit code.
pub type CommandRun<'a> = Pin<Box<dyn Future<Output = anyhow::Result<ExitCode>> + 'a>>;

/// The options that all commands share.
#[derive(Debug, clap::Args)]
pub struct CommonOptions {
    /// A file for all figures.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// `plantaod`; default: the one beside this program.
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// The directory for clusters, which is kept. It must be absent or empty. Default: a temporary directory, removed at the end.
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

/// The program and the working directory of a run, resolved from the `CommonOptions`.
pub struct Workspace {
    /// The path of `plantaod`.
    pub program: PathBuf,
    /// The directory for the cluster; it is absent or empty at first.
    pub directory: PathBuf,
    /// Dropping this value removes the temporary directory.
    _temporary: Option<tempfile::TempDir>,
}

impl Workspace {
    /// Returns a copy that uses the subdirectory `name`, for a run with several clusters.
    #[must_use]
    pub fn subdirectory(&self, name: &str) -> Self {
        Self { program: self.program.clone(), directory: self.directory.join(name), _temporary: None }
    }

    /// Returns the options of a cluster named `chaos`, with two units and an off-site node.
    pub fn clinic_options(&self, timers: Timers) -> anyhow::Result<ClusterOptions> {
        let name = "chaos".parse().map_err(|_| anyhow::anyhow!("the cluster has no valid name"))?;
        Ok(ClusterOptions::clinic(self.program.clone(), name, timers))
    }
}

impl CommonOptions {
    /// Finds `plantaod`, and creates a temporary directory unless `--dir` was given.
    pub fn workspace(&self) -> anyhow::Result<Workspace> {
        let program = find_program(self.program.as_deref(), "plantaod", "--program")?;
        let (directory, temporary) = match &self.dir {
            Some(directory) => (directory.clone(), None),
            None => {
                let temporary = tempfile::Builder::new().prefix("plantao-chaos-").tempdir()?;
                (temporary.path().join("network"), Some(temporary))
            }
        };
        Ok(Workspace { program, directory, _temporary: temporary })
    }

    /// Writes the results to the `--json` file, if one was given.
    pub fn write_json(&self, figures: &impl Serialize) -> anyhow::Result<()> {
        let Some(path) = &self.json else { return Ok(()) };
        let text = serde_json::to_vec_pretty(figures)?;
        std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
    }
}

/// Returns the path in `named`, or else the program `name` in this executable's directory.
pub fn find_program(named: Option<&Path>, name: &str, option: &str) -> anyhow::Result<PathBuf> {
    let program = match named {
        Some(program) => program.to_owned(),
        None => std::env::current_exe().context("cannot find this program's own file")?.with_file_name(name),
    };
    if !program.is_file() {
        bail!("{} is not there: build it, or name it with {option}", program.display());
    }
    // The path must be absolute, because programs are also started from other directories.
    std::fs::canonicalize(&program).with_context(|| format!("cannot find {}", program.display()))
}

/// Runs a measurement until it ends or a signal arrives. A signal also stops the processes that the measurement started.
pub async fn run_until_signal(measuring: impl Future<Output = anyhow::Result<ExitCode>>) -> anyhow::Result<ExitCode> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        measured = Box::pin(measuring) => measured,
        _ = interrupt.recv() => Ok(ExitCode::from(EXIT_INTERRUPTED)),
        _ = terminate.recv() => Ok(ExitCode::from(EXIT_INTERRUPTED)),
    }
}

/// Returns the exit code for a check that passed or failed.
pub fn exit_code(passed: bool) -> ExitCode {
    if passed { ExitCode::SUCCESS } else { ExitCode::from(EXIT_VIOLATION) }
}

/// Returns the printed word for a check that passed or failed.
pub fn pass_or_fail(passed: bool) -> &'static str {
    if passed { "ok" } else { "FAILED" }
}

/// Returns the median and the maximum, or zeros for no values. An even count takes the mean of the middle two, rounded up.
pub fn median_and_worst(values: impl Iterator<Item = u64>) -> (u64, u64) {
    let mut values: Vec<u64> = values.collect();
    values.sort_unstable();
    let Some(worst) = values.last().copied() else { return (0, 0) };
    let (lower, upper) = (values[(values.len() - 1) / 2], values[values.len() / 2]);
    (lower.saturating_add(upper).div_ceil(2), worst)
}

/// Returns the smallest value that `percent` of the sorted values do not exceed, or 0 for no values.
pub fn percentile(sorted: &[u64], percent: usize) -> u64 {
    let at = (sorted.len() * percent).div_ceil(100).max(1) - 1;
    sorted.get(at).copied().unwrap_or(0)
}

/// Saturates at `u64::MAX`, which is more than five centuries.
pub fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

pub fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

/// Parses a size such as `64KiB`, `200MB` or a plain number of bytes.
pub fn parse_bytes(text: &str) -> Result<u64, String> {
    text.parse().map(|size: bytesize::ByteSize| size.as_u64())
}

/// Prints a line to standard output.
pub fn print_line(line: &str) {
    // A closed pipe does not end the run: the exit code and the JSON file carry the same result.
    let mut out = std::io::stdout().lock();
    let _ = writeln!(out, "{line}").and_then(|()| out.flush());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn median_is_the_middle_value_and_worst_is_the_maximum() {
        assert_eq!(median_and_worst([5, 1, 3].into_iter()), (3, 5));
        assert_eq!(median_and_worst([4, 1, 3, 2].into_iter()), (3, 4));
        assert_eq!(median_and_worst([].into_iter()), (0, 0));
    }

    #[test]
    fn percentile_rank_is_rounded_up() {
        let values: Vec<u64> = (1..=200).collect();
        assert_eq!((percentile(&values, 50), percentile(&values, 99), percentile(&values, 100)), (100, 198, 200));
        assert_eq!((percentile(&[7], 99), percentile(&[], 99)), (7, 0));
    }

    #[test]
    fn sizes_parse_only_with_known_units() {
        for (text, expected) in [("140", 140), ("64KiB", 65_536), ("200MB", 200_000_000), ("2GiB", 2 << 30)] {
            assert_eq!(parse_bytes(text), Ok(expected));
        }
        for text in ["", "MB", "1 MB x", "2xb", "-1"] {
            assert!(parse_bytes(text).is_err(), "{text}");
        }
    }
}
