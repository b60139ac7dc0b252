//! `plantaod relay`: replaces a lost relay. Units behind NAT have no majority without a relay, and only a majority can admit a
//! member. So the new server first relays under a certificate with the lost relay's node id, and joins through itself.
//!
//! ```text
//! relay ─► the units find each other ─► the operator: member replace ─► paste the invitation ─► join ─► the node takes the port
//! ```

use super::invited;
use super::machine::MachineArguments;
use crate::cmd::ConfigArguments;
use crate::cmd::console::Console;
use anyhow::{Context as _, ensure};
use plantao_client::pki::Invitation;
use plantao_client::transport::{CredentialsPaths, TlsVersions};
use plantao_message::{Phrase, text};
use plantao_node_base::clock::{SharedClock, SystemClock};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_raft::peer::StandIn;
use plantao_node_raft::transport::TlsReloader;
use std::collections::BTreeSet;
use std::io::{BufRead as _, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};

const LOOK_EVERY: Duration = Duration::from_millis(500);
const REMIND_EVERY: Duration = Duration::from_secs(60);
const LINE_BYTES_MAX: u64 = 4_096;

/// Runs a temporary relay for a lost relay, and then joins in its place.
#[derive(Debug, clap::Args)]
pub(in crate::cmd) struct Relay {
    #[arg(value_name = "FILE", help = "help-server-install-relay-certificate")]
    certificate: PathBuf,
    #[command(flatten)]
    machine: MachineArguments,
    #[command(flatten)]
    config: ConfigArguments,
}

pub(in crate::cmd) async fn relay(arguments: &Relay, console: Console) -> anyhow::Result<()> {
    ensure!(arguments.machine.has_host(), Phrase("server-add-host-with-name-units"));
    let inspect = || arguments.machine.inspect(&arguments.config, console);
    let address = inspect().and_then(|mut machine| machine.clear().map(|()| machine.peer_listener()))?;
    let clock: SharedClock = Arc::new(SystemClock);
    let tls = TlsReloader::start(paths(&arguments.certificate), TlsVersions::Only13, clock.clone())
        .context(Phrase("server-certificates-cannot-used"))?;
    ensure!(tls.identity().node_id().is_some(), Phrase("server-certificate-no-node-number"));
    let mut stand_in = Some(StandIn::start(&tls, address, clock, u64::from_be_bytes(random(&SystemEntropy))).await?);
    let mut lines = typed_lines();
    while let Some(relaying) = &stand_in {
        console.say(text!("relay-relaying", number = relaying.node(), address));
        let invitation = tokio::select! {
            invitation = wait_for_invitation(relaying, &mut lines, console) => invitation,
            _ = tokio::signal::ctrl_c() => anyhow::bail!("interrupted"),
        };
        match invited::join_through(&mut stand_in, &invitation, inspect()?, None, console).await {
            // Keep relaying after a failed join, because the next attempt needs the units' majority.
            Err(error) if stand_in.is_some() => console.say(text!("relay-not-joined", why = format!("{error:#}"))),
            ended => return ended,
        }
    }
    Ok(())
}

fn paths(certificate: &Path) -> CredentialsPaths {
    CredentialsPaths {
        certificate: certificate.to_owned(),
        key: certificate.with_extension("key"),
        roots: certificate.with_file_name("ca.crt"),
    }
}

/// Waits for a pasted invitation, and meanwhile reports which nodes are relayed. Without input, it relays until it is stopped.
async fn wait_for_invitation(stand_in: &StandIn, lines: &mut mpsc::Receiver<String>, console: Console) -> Invitation {
    let (mut told, mut reminded) = (BTreeSet::new(), Instant::now());
    loop {
        sleep(LOOK_EVERY).await;
        let relayed = stand_in.relayed();
        if relayed.is_empty() && (!told.is_empty() || reminded.elapsed() >= REMIND_EVERY) {
            console.say(text!("relay-nobody-calls", number = stand_in.node()));
            reminded = Instant::now();
        } else if relayed != told {
            let numbers = Vec::from_iter(relayed.iter().map(u64::to_string)).join(", ");
            console.say(text!("relay-relayed", nodes = numbers, number = stand_in.node()));
        }
        told = relayed;
        let Ok(line) = lines.try_recv() else { continue };
        // People paste the whole printed command.
        match line.split_whitespace().find(|word| word.contains('@')).map(str::parse) {
            Some(Ok(invitation)) => return invitation,
            None if line.trim().is_empty() => {}
            _ => console.say(text!("relay-no-invitation")),
        }
    }
}

/// Reads standard input on a plain thread, because the runtime's shutdown would wait for a blocked read of the terminal.
fn typed_lines() -> mpsc::Receiver<String> {
    let (typed, lines) = mpsc::channel(1);
    std::thread::spawn(move || {
        loop {
            let mut line = String::new();
            let read = std::io::stdin().lock().take(LINE_BYTES_MAX).read_line(&mut line);
            if !read.is_ok_and(|bytes| bytes > 0) || typed.blocking_send(line).is_err() {
                return;
            }
        }
    });
    lines
}
