//! Restarts a process by `exec` of the program that is installed at its path. The process keeps its pid, its arguments and its
//! sandbox, so this works with or without a supervisor.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Timeout of the `--check` run, which reads a few files and may derive a key from a passphrase.
pub const REHEARSAL_TIME_MAX: Duration = Duration::from_secs(30);
const OBSTACLE_CHARS_MAX: usize = 600;
const CHECK_EVERY: Duration = Duration::from_secs(60);
/// An operator who has removed the obstacle waits for the alarm to end.
const RECHECK_EVERY: Duration = Duration::from_secs(5);

/// Returns a random id for this run of the program. The id is never 0.
pub fn run_id() -> u64 {
    static ID: LazyLock<u64> = LazyLock::new(|| getrandom::u64().unwrap_or_default().max(1));
    *ID
}

/// Whether another file has been installed at the program's path.
pub fn is_binary_replaced() -> bool {
    let identity = |path: PathBuf| path.metadata().map(|file| (file.dev(), file.ino()));
    matches!((identity(installed_path()), identity("/proc/self/exe".into())), (Ok(installed), Ok(own)) if installed != own)
}

/// Reads the variables of a service's `EnvironmentFile`. Of two lines for one variable, the last one counts.
pub fn read_environment_file(file: &Path) -> io::Result<BTreeMap<String, String>> {
    let text = std::fs::read_to_string(file)?;
    let lines = text.lines().filter(|line| !line.trim_start().starts_with(['#', ';']));
    let variable = |(name, value): (&str, &str)| (name.trim().into(), value.trim().trim_matches(['"', '\'']).into());
    Ok(lines.filter_map(|line| line.split_once('=')).map(variable).collect())
}

/// Runs the installed program with this one's arguments, `--check` and these changes of its variables. `None` removes one.
///
/// # Errors
/// The installed program would not start. The text gives the reason.
pub async fn check_program_would_start(changes: &BTreeMap<String, Option<String>>) -> Result<(), String> {
    let mut command = tokio::process::Command::from(command());
    for (name, value) in changes {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    let running = command.arg("--check").stdin(Stdio::null()).kill_on_drop(true).output();
    let ended = tokio::time::timeout(REHEARSAL_TIME_MAX, running).await.unwrap_or_else(|late| Err(late.into()));
    let why = match ended {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) if output.stderr.is_empty() => output.status.to_string(),
        Ok(output) => Vec::from_iter(String::from_utf8_lossy(&output.stderr).split_whitespace()).join(" "),
        Err(error) => error.to_string(),
    };
    Err(format!("{}: {why:.OBSTACLE_CHARS_MAX$}", installed_path().display()))
}

/// Remembers whether the last `--check` run (a *rehearsal*) found that this process would start again.
#[derive(Default, Debug)]
pub struct StartCheckStatus {
    has_failed: AtomicBool,
}

impl StartCheckStatus {
    /// Whether the last rehearsal has failed.
    pub fn has_failed(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
    }

    /// Returns how long the next rehearsal may wait.
    pub fn check_interval(&self) -> Duration {
        if self.has_failed() { RECHECK_EVERY } else { CHECK_EVERY }
    }

    /// Keeps the result of a rehearsal. Returns its obstacle if the last one had none, so that the caller logs it once.
    pub fn record_result<'a>(&self, result: &'a Result<(), String>) -> Option<&'a str> {
        let had_failed = self.has_failed.swap(result.is_err(), Ordering::Relaxed);
        result.as_ref().err().filter(|_| !had_failed).map(String::as_str)
    }
}

/// Disables core dumps, for a program that holds passwords. A size limit is not enough, because a crash handler may ignore it.
pub fn disable_core_dumps() {
    // The call fails only for an unknown value.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable);
}

/// Replaces this process with the installed program. Returns only if that fails.
pub fn exec_installed_program() -> io::Error {
    command().exec()
}

fn command() -> Command {
    let mut command = Command::new(installed_path());
    command.args(std::env::args_os().skip(1));
    command
}

/// Returns the path by which this process was started. Linux appends " (deleted)" to its own path for a replaced binary.
fn installed_path() -> PathBuf {
    let named = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    let folders = std::env::var_os("PATH").filter(|_| named.components().count() == 1).unwrap_or_default();
    // Search `PATH` again, because its folder may be a symlink that an upgrade changes.
    let found =
        std::env::split_paths(&folders).map(|folder| folder.join(&named)).find(|it| it.is_absolute() && it.is_file());
    let named = found.unwrap_or(named);
    match std::env::current_exe() {
        Ok(own) if named.is_relative() => own.to_string_lossy().trim_end_matches(" (deleted)").into(),
        _ => named,
    }
}
