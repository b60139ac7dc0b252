//! Runs the CLI `plantao` against a cluster as a person does: in its own process, and without this process's settings.

use crate::programs::{self, prefixed_command};
use crate::wait::DEFAULT_TIMEOUT;
use anyhow::{Context, bail};
use plantao_node_local::local_cluster::LocalCluster;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::{Duration, Instant};
use tokio::process::Command;

/// The CLI, with the settings that lead it to one cluster.
pub struct CliRunner {
    program: PathBuf,
    /// A command prefix that runs the CLI on another simulated server, such as `ip netns exec NAME`.
    prefix: Vec<String>,
    /// The CLI sees no other variable.
    environment: Vec<(OsString, OsString)>,
    /// These flags precede the arguments of every command.
    flags: Vec<OsString>,
}

/// The result of one CLI command.
pub struct CliOutput {
    /// `None` if a signal ended the command.
    pub code: Option<i32>,
    pub took: Duration,
    pub stdout: String,
    pub stderr: String,
}

impl CliRunner {
    /// Returns the CLI under test, with an empty environment.
    pub fn under_test() -> Self {
        Self { program: programs::cli_path().into(), prefix: Vec::new(), environment: Vec::new(), flags: Vec::new() }
    }

    /// Returns an operator's CLI, in English, for a cluster that [`LocalCluster::create`] made.
    pub fn for_cluster(cluster: &LocalCluster, program: &Path) -> Self {
        // A prefix needs `PATH`, but this process's `PLANTAO_` variables are not meant for the cluster.
        let inherited = std::env::vars_os().filter(|(name, _)| !name.as_encoded_bytes().starts_with(b"PLANTAO_"));
        let flags = vec!["--config".into(), cluster.contexts_file().into(), "--lang".into(), "en".into()];
        Self { program: program.to_owned(), prefix: Vec::new(), environment: inherited.collect(), flags }
    }

    /// Makes the CLI run behind the command prefix `prefix`.
    #[must_use]
    pub fn with_prefix(self, prefix: Vec<String>) -> Self {
        Self { prefix, ..self }
    }

    #[must_use]
    pub fn with_variable(mut self, name: &str, value: impl Into<OsString>) -> Self {
        self.environment.push((name.into(), value.into()));
        self
    }

    /// Builds one command, which has no input and is killed when it is dropped.
    pub fn command<A: AsRef<OsStr>>(&self, arguments: &[A]) -> Command {
        let mut command = prefixed_command(&self.prefix, &self.program);
        command.env_clear().envs(self.environment.clone()).args(&self.flags).args(arguments);
        command.stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    /// Runs one command for a test, and panics if it hangs. The timeout is long, because the CLI may wait for several nodes in turn.
    pub async fn output<A: AsRef<OsStr>>(&self, arguments: &[A]) -> Output {
        tokio::time::timeout(2 * DEFAULT_TIMEOUT, self.command(arguments).output()).await.unwrap().unwrap()
    }

    /// Runs one command to its end, and times it from start to exit.
    pub async fn run<A: AsRef<OsStr>>(&self, arguments: &[A]) -> anyhow::Result<CliOutput> {
        let mut command = self.command(arguments);
        let started = Instant::now();
        let output = command.output().await.with_context(|| format!("cannot start {}", self.program.display()))?;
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
