//! Mounts a backup disk for `plantao backup auto`. The mount options disable executables, device files and symlinks.

use crate::failure::{Failure, Result};
use plantao_net::archive::COPY_ID_FILE;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use tokio::process::Command;

const SAFE_MOUNT_OPTIONS: &str = "nodev,nosuid,noexec,nosymfollow";

#[derive(Clone, Copy)]
pub(crate) enum MountMode {
    /// No file of the disk changes.
    Read,
    Write,
}

/// Whether a file system of this type can be inspected without writing to it.
pub(crate) fn is_file_system_supported(file_system: &str) -> bool {
    matches!(file_system, "ext4" | "ext3" | "exfat" | "vfat")
}

pub(crate) async fn mount(device: &Path, file_system: &str, mount_point: &Path, access: MountMode) -> Result<()> {
    let access = match access {
        // `ro` still replays the journal. Without the replay, a disk that was pulled out would show none of its last files.
        MountMode::Read => "ro",
        MountMode::Write => "rw",
    };
    let options = format!("{access},{SAFE_MOUNT_OPTIONS}");
    let flags = ["--no-mtab", "--internal-only", "-t", file_system, "-o", &options];
    run_command(Command::new("mount").args(flags).arg(device).arg(mount_point)).await
}

/// Returns after all data has been flushed to the disk.
pub(super) async fn unmount(mount_point: &Path) -> Result<()> {
    run_command(Command::new("umount").arg("--no-mtab").arg(mount_point)).await
}

/// Returns the user and group that created the copy in `folder`, unless that was root.
pub(super) fn folder_owner(folder: &Path) -> Option<String> {
    let metadata = folder.join(COPY_ID_FILE).metadata().ok().filter(|metadata| metadata.uid() != 0)?;
    Some(format!("+{}:+{}", metadata.uid(), metadata.gid()))
}

/// Gives root's new files to `folder_owner`, who could not continue the copy otherwise.
pub(super) async fn chown_to_owner(folder: &Path, owner: &str) -> Result<()> {
    let paths =
        ["archive", "chunks", "outbox", "sums", "label.json", "reads.json", COPY_ID_FILE].map(|name| folder.join(name));
    run_command(Command::new("chown").args(["-R", "--from=+0", owner]).args(paths.iter().filter(|path| path.exists())))
        .await
}

async fn run_command(command: &mut Command) -> Result<()> {
    let why = match command.output().await {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => format!("{}: {error}", command.as_std().get_program().display()),
    };
    Err(Failure::Other { why })
}
