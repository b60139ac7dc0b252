//! Runs the CLI `plantao` against a test cluster as an operator does: in its own process, timed from start to exit. Also reads a
//! node's resident memory from the operating system.

use anyhow::{Context, bail};
use plantao_node_local::local_cluster::{LocalCluster, Node};
use procfs_core::FromRead as _;
use procfs_core::process::{Io, Status};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::Command;

/// The CLI, configured with the contexts of one cluster.
pub struct OperatorCli {
    program: PathBuf,
    contexts: PathBuf,
    /// A command prefix that runs the CLI on another simulated server, such as `ip netns exec NAME`.
    prefix: Vec<String>,
}

/// The result of one CLI command.
pub struct CliOutput {
    /// `None` if a signal ended the command.
    pub code: Option<i32>,
    pub took: Duration,
    pub stdout: String,
    pub stderr: String,
}

impl OperatorCli {
    /// Returns the CLI for a cluster that [`LocalCluster::create`] made.
    pub fn of(cluster: &LocalCluster, program: &Path) -> Self {
        Self { program: program.to_owned(), contexts: cluster.contexts_file(), prefix: Vec::new() }
    }

    /// Makes the CLI run behind the command prefix `prefix`.
    #[must_use]
    pub fn with_prefix(self, prefix: Vec<String>) -> Self {
        Self { prefix, ..self }
    }

    /// Runs one command to its end.
    pub async fn run<A: AsRef<OsStr>>(&self, arguments: &[A]) -> anyhow::Result<CliOutput> {
        let mut process = command(&self.prefix, &self.program);
        // The caller's own `PLANTAO_` variables are not meant for the test cluster.
        for (name, _) in
            std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(|it| it.starts_with("PLANTAO_")))
        {
            process.env_remove(name);
        }
        process.arg("--config").arg(&self.contexts).args(["--lang", "en"]).args(arguments);
        process.stdin(Stdio::null()).kill_on_drop(true);
        let started = Instant::now();
        let output = process.output().await.with_context(|| format!("cannot start {}", self.program.display()))?;
        Ok(CliOutput {
            code: output.status.code(),
            took: started.elapsed(),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        })
    }

    /// Runs one command, and fails unless its exit code is 0.
    pub async fn run_ok<A: AsRef<OsStr>>(&self, arguments: &[A]) -> anyhow::Result<CliOutput> {
        let output = self.run(arguments).await?;
        if output.code != Some(0) {
            let command: Vec<_> = arguments.iter().map(|word| word.as_ref().to_string_lossy()).collect();
            bail!("`plantao {}` ended with {:?}: {}{}", command.join(" "), output.code, output.stdout, output.stderr);
        }
        Ok(output)
    }
}

/// Builds a command that runs `program` behind the command prefix `prefix`.
pub fn command(prefix: &[String], program: &Path) -> Command {
    let Some((first, rest)) = prefix.split_first() else { return Command::new(program) };
    let mut command = Command::new(first);
    command.args(rest).arg(program);
    command
}

/// Returns a node's peak resident memory since its start, in bytes (`VmHWM`).
pub fn resident_peak(node: &Node) -> anyhow::Result<u64> {
    let pid = node.pid().with_context(|| format!("{} does not run", node.name()))?;
    Ok(Status::from_file(format!("/proc/{pid}/status"))?.vmhwm.context("no VmHWM")? << 10)
}

/// Returns the bytes that a node has read from files so far, from the page cache or the disk (`rchar`).
pub fn read_bytes(node: &Node) -> anyhow::Result<u64> {
    let pid = node.pid().with_context(|| format!("{} does not run", node.name()))?;
    Ok(Io::from_file(format!("/proc/{pid}/io"))?.rchar)
}
