//! A mail server without TLS, on port 2525. It is a Python script, so that it also runs inside a namespace.
//!
//! The server appends `RECIPIENT SUBJECT` to the file `mails` in its directory. While the file `full` exists there, it defers the
//! recipient `ti` at once, and `rh` after the data. The tests of TLS and passwords use aiosmtpd instead, as a foreign server.

use anyhow::{Context as _, ensure};
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

pub(crate) const SCRIPT: &str = include_str!("mail_server.py");
const PORT: u16 = 2_525;
const MESSAGE_IDS: &str = "message-ids";

/// A mail server in this process's own namespace. Dropping the value stops the server.
pub struct MailServer {
    pub address: SocketAddr,
    _process: Child,
    directory: tempfile::TempDir,
}

impl MailServer {
    /// Starts the server, and waits until it listens.
    pub async fn start(address: Ipv4Addr) -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        let mut python = Command::new("python3");
        python.args(["-c", SCRIPT, &address.to_string(), MESSAGE_IDS]).current_dir(&directory);
        // Python would report every connection that a fault breaks.
        python.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
        let mut process = python.spawn().context("cannot start python3 for the mail server")?;
        let output = process.stdout.as_mut().context("the mail server has no output")?;
        let first_line = BufReader::new(output).lines().next_line().await?;
        ensure!(first_line.as_deref() == Some("ready"), "the mail server cannot listen on {address}:{PORT}");
        Ok(Self { address: (address, PORT).into(), _process: process, directory })
    }

    /// The message ids of the e-mails about incidents that have arrived, such as `silent-2.TIME.began`.
    pub fn incident_message_ids(&self) -> BTreeSet<String> {
        let ids = std::fs::read_to_string(self.directory.path().join(MESSAGE_IDS)).unwrap_or_default();
        ids.lines().filter(|id| id.ends_with(".began") || id.ends_with(".ended")).map(str::to_owned).collect()
    }
}
