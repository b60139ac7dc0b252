//! Disks that can lose unsynced writes. Each disk is a `chaos-disk` process, controlled by the line protocol in `disk/control.rs`.
//! Callers decide which fault to inject and when.

use crate::command::find_program;
use crate::virtual_network::SetupError;
use anyhow::{Context, bail};
use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

/// How long `chaos-disk` may take to write out its files and exit.
const END_MAX: Duration = Duration::from_secs(20);

/// Returns the missing prerequisite for mounting a lossy disk on this machine, if any.
pub fn missing_prerequisite() -> Option<&'static str> {
    if !rustix::process::geteuid().is_root() {
        Some("root, to mount disks that lose what was not synced")
    } else if !Path::new("/dev/fuse").exists() {
        Some("/dev/fuse, for disks that lose what was not synced")
    } else if find_program(None, "chaos-disk", "").is_err() {
        Some("`chaos-disk` beside this program")
    } else {
        None
    }
}

/// The disk of one node. Dropping the value unmounts the disk and leaves its files in the directory of the mount point.
#[derive(Debug)]
pub struct LossyDisk {
    at: PathBuf,
    child: Child,
    commands: Option<ChildStdin>,
    responses: BufReader<ChildStdout>,
}

impl LossyDisk {
    /// Creates the directory `at` and mounts an empty disk on it. Synced data is stored on the file system that contains `at`.
    pub fn mount(at: &Path, seed: u64) -> anyhow::Result<Self> {
        let program = find_program(None, "chaos-disk", "nothing: it stands beside this program")?;
        let made = DirBuilder::new().recursive(true).mode(0o700).create(at);
        made.with_context(|| format!("cannot make {}", at.display()))?;
        let mut command = Command::new(&program);
        command.arg(at).arg(at.with_extension("objects")).args(["--seed", &seed.to_string()]);
        // A separate process group keeps Ctrl-C away from the disk, which must outlive the nodes that use it.
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).process_group(0);
        let mut child = command.spawn().with_context(|| format!("cannot start {}", program.display()))?;
        let commands = child.stdin.take();
        let responses = BufReader::new(child.stdout.take().context("a disk without answers")?);
        let mut disk = Self { at: at.to_owned(), child, commands, responses };
        match disk.read_response()?.as_str() {
            "ready" => Ok(disk),
            response => {
                Err(SetupError::Refused { command: "chaos-disk".to_owned(), stderr: response.to_owned() }.into())
            }
        }
    }

    /// Sends one command line to the disk, and returns the `name=number` pairs of the response.
    pub fn send_command(&mut self, line: &str) -> anyhow::Result<BTreeMap<String, u64>> {
        let commands = self.commands.as_mut().context("a disk that takes no orders")?;
        writeln!(commands, "{line}").and_then(|()| commands.flush()).context("a disk that takes no orders")?;
        let response = self.read_response()?;
        let Some(counters) = response.strip_prefix("ok") else {
            bail!("{line:?} to the disk at {}: {response}", self.at.display())
        };
        let words = counters.split_ascii_whitespace().filter_map(|word| word.split_once('='));
        words.map(|(name, number)| Ok((name.to_owned(), number.parse()?))).collect()
    }

    fn read_response(&mut self) -> anyhow::Result<String> {
        let mut line = String::new();
        self.responses.read_line(&mut line).context("a disk that does not answer")?;
        Ok(line.trim_end().to_owned())
    }
}

impl Drop for LossyDisk {
    fn drop(&mut self) {
        // `chaos-disk` exits when its standard input closes.
        self.commands = None;
        let until = Instant::now() + END_MAX;
        while matches!(self.child.try_wait(), Ok(None)) {
            if Instant::now() > until {
                // A process is stuck on the disk. Killing `chaos-disk` makes that process's call fail.
                let _ = self.child.kill();
                let _ = self.child.wait();
                let _ = rustix::mount::unmount(&self.at, rustix::mount::UnmountFlags::DETACH);
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}
