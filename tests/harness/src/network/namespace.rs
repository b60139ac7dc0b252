//! Network namespaces, and the commands that set them up. They need Linux, root and iproute2.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The reason why a network could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// A required program could not be started.
    #[error("`{program}` cannot be started: install iproute2")]
    NoProgram {
        program: &'static str,
        #[source]
        source: io::Error,
    },
    /// A command ran and failed.
    #[error(
        "`{command}` failed: {stderr}; namespaces and shaped lines need root (or CAP_NET_ADMIN and CAP_SYS_ADMIN) and a kernel \
         with veth, bridge and sch_tbf"
    )]
    Refused {
        /// The command line, with its arguments.
        command: String,
        /// The command's error output.
        stderr: String,
    },
}

/// A namespace whose loopback device is up. Dropping the value deletes the namespace, and the kernel then removes its links.
pub(super) struct Namespace {
    pub(super) name: String,
}

impl Namespace {
    pub(super) fn create(name: String) -> Result<Self, SetupError> {
        ip(&["netns", "add", &name])?;
        let namespace = Self { name };
        namespace.ip(&["link", "set", "lo", "up"])?;
        Ok(namespace)
    }

    /// Returns the command prefix that runs a program in this namespace.
    pub(super) fn command_prefix(&self) -> Vec<String> {
        ["ip", "netns", "exec", &self.name].map(str::to_owned).into()
    }

    /// Runs a command line in this namespace with a small standard input, and returns its output.
    pub(super) fn run(&self, words: &[&str], input: &str) -> Result<Vec<u8>, SetupError> {
        run("ip", &[&["netns", "exec", &self.name], words].concat(), input)
    }

    pub(super) fn ip(&self, arguments: &[&str]) -> Result<(), SetupError> {
        ip(&[&["-n", &self.name], arguments].concat())
    }

    pub(super) fn tc(&self, arguments: &[&str]) -> Result<(), SetupError> {
        run("tc", &[&["-n", &self.name], arguments].concat(), "").map(drop)
    }

    /// Makes the programs that start from now on use this name server.
    pub(super) fn use_name_server(&self, address: &str) -> io::Result<()> {
        fs::create_dir_all(self.etc_overlay_dir())?;
        fs::write(self.etc_overlay_dir().join("resolv.conf"), format!("nameserver {address}\n"))
    }

    /// `ip netns exec` mounts the files of this folder over those in `/etc`.
    fn etc_overlay_dir(&self) -> PathBuf {
        Path::new("/etc/netns").join(&self.name)
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        // Errors are ignored, because `drop` cannot report them.
        let _ = ip(&["netns", "delete", &self.name]);
        let _ = fs::remove_dir_all(self.etc_overlay_dir());
    }
}

/// Runs `ip` in this process's own namespace.
pub(super) fn ip(arguments: &[&str]) -> Result<(), SetupError> {
    run("ip", arguments, "").map(drop)
}

/// Runs a program to completion with `input`, which must be small, as its standard input.
fn run(program: &'static str, arguments: &[&str], input: &str) -> Result<Vec<u8>, SetupError> {
    let running = || {
        let mut process = Command::new(program);
        process.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = process.spawn()?;
        // A write error is ignored: a program that exits without reading gives the reason on stderr.
        let _ = process.stdin.take().map(|mut stdin| stdin.write_all(input.as_bytes()));
        process.wait_with_output()
    };
    let output = running().map_err(|source| SetupError::NoProgram { program, source })?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let stderr = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
    Err(SetupError::Refused { command: format!("{program} {}", arguments.join(" ")), stderr })
}
