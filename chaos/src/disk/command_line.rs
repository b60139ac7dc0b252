//! `chaos-disk`: mounts one disk, prints `ready`, and executes command lines from standard input until it closes.

use super::mount::FuseDisk;
use super::{Disk, control};
use anyhow::{Context, bail};
use clap::Parser;
use rustix::mount::{UnmountFlags, unmount};
use std::io::{BufRead, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The threads that serve FUSE requests. Each stalled call occupies one thread.
const THREADS: usize = 12;
/// How long requests in flight may take to finish after the unmount.
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(5);

/// A disk for one node, steered by lines from its input.
#[derive(Debug, Parser)]
#[command(name = "chaos-disk", version, after_help = control::COMMANDS_HELP)]
struct Arguments {
    /// The mount point. On exit, the disk's contents are left there as plain files.
    mount: PathBuf,
    /// A new directory for the synced data, on the file system of MOUNT.
    objects: PathBuf,
    /// The seed that chooses which unsynced changes survive a power cut.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// Parses the command line and serves one disk.
pub fn main() -> ExitCode {
    match serve_disk(&Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The parent process reads this line in place of `ready`.
            let _ = writeln!(std::io::stdout(), "no {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn serve_disk(arguments: &Arguments) -> anyhow::Result<()> {
    std::fs::create_dir(&arguments.objects).with_context(|| format!("cannot make {}", arguments.objects.display()))?;
    let disk = Arc::new(Disk::new(&arguments.objects, arguments.seed));
    let mut config = fuser::Config::default();
    config.mount_options = vec![fuser::MountOption::FSName("chaos-disk".to_owned())];
    config.n_threads = Some(THREADS);
    let session = fuser::Session::new(FuseDisk { disk: Arc::clone(&disk) }, &arguments.mount, &config)
        .with_context(|| format!("cannot mount at {}", arguments.mount.display()))?;
    let serving = std::thread::Builder::new().name("serve".to_owned()).spawn(move || session.run())?;
    print_line("ready")?;
    for line in std::io::stdin().lock().lines() {
        let Ok(line) = line else { break };
        if print_line(&disk.execute_line(&line)).is_err() {
            break;
        }
    }
    disk.execute_line("heal");
    unmount(&arguments.mount, UnmountFlags::DETACH).context("cannot unmount")?;
    let deadline = Instant::now() + UNMOUNT_TIMEOUT;
    while !serving.is_finished() {
        if Instant::now() > deadline {
            bail!("somebody still uses the disk");
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    let _ = serving.join();
    let Some(disk) = Arc::into_inner(disk) else { bail!("the disk is still in use") };
    disk.into_file_tree().export_to(&arguments.mount).context("cannot leave what it held")
}

fn print_line(line: &str) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    writeln!(out, "{line}").and_then(|()| out.flush())
}
