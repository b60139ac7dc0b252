//! Disks for a node: a small one that can be filled, and one that can lose unsynced writes. Callers decide which fault to inject and
//! when. Each lossy disk is a `chaos-disk` process, controlled by the line protocol in `chaos/src/disk/control.rs`.

use crate::command::find_program;
use crate::network::namespace::SetupError;
use anyhow::{Context, bail};
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io::{BufRead, BufReader, Seek, SeekFrom, Write};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

/// How long `chaos-disk` may take to write out its files and exit.
const END_MAX: Duration = Duration::from_secs(20);
/// A [`Tmpfs`] holds about one and a half times the data of a node under test.
const TMPFS_BYTES: u64 = 512 << 20;
/// The file that fills a [`Tmpfs`].
const BALLAST: &str = "ballast";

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

/// A small file system in memory, mounted over a directory. Dropping the value unmounts it.
pub struct Tmpfs {
    directory: PathBuf,
}

impl Tmpfs {
    pub fn mount(directory: &Path) -> anyhow::Result<Self> {
        fs::create_dir_all(directory).with_context(|| format!("cannot make {}", directory.display()))?;
        mount(&["-t", "tmpfs", "-o", &format!("size={TMPFS_BYTES},mode=0700"), "plantao-test"], directory)?;
        Ok(Self { directory: directory.to_owned() })
    }

    /// Changes an option of the mount, such as `ro` or `rw`.
    pub fn remount(&self, option: &str) -> anyhow::Result<()> {
        mount(&["-o", &format!("remount,{option}")], &self.directory)
    }

    /// Takes all free space except `left` bytes with one file, and returns its path.
    pub fn fill_free_space(&self, left: u64) -> anyhow::Result<PathBuf> {
        let ballast = self.directory.join(BALLAST);
        let mut file = File::create(&ballast)?;
        let free = rustix::fs::statvfs(&self.directory).context("cannot measure a disk")?;
        // `fallocate` is instant, so the fault begins on time. The writes below take any space that was freed meanwhile.
        let bytes = free.f_bavail.saturating_mul(free.f_frsize).saturating_sub(left);
        let _ = rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, bytes.max(1));
        if left == 0 {
            file.seek(SeekFrom::End(0))?;
            for size in [1 << 16, 1] {
                while file.write(&vec![0x5a_u8; size]).is_ok_and(|written| written > 0) {}
            }
        }
        Ok(ballast)
    }

    /// Frees the space that [`Self::fill_free_space`] took.
    pub fn remove_ballast(&self) -> anyhow::Result<()> {
        fs::remove_file(self.directory.join(BALLAST)).context("cannot remove the ballast")
    }
}

impl Drop for Tmpfs {
    fn drop(&mut self) {
        // `drop` cannot report a failed unmount.
        let _ = Command::new("umount").arg("-l").arg(&self.directory).output();
    }
}

fn mount(arguments: &[&str], directory: &Path) -> anyhow::Result<()> {
    let output = Command::new("mount").args(arguments).arg(directory).output().context("`mount` cannot be started")?;
    if !output.status.success() {
        bail!("cannot mount a disk in memory: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(())
}
