//! `plantaod relay`: replaces a lost relay. Units behind NAT have no majority without a relay, and only a majority can admit a
//! member. So the new server first relays under a certificate with the lost relay's node id, and joins through itself.
//!
//! ```text
//! relay ─► the units find each other ─► the operator: member replace ─► paste the invitation ─► join ─► the node takes the port
//! ```

use super::installation::InstallationArguments;
use super::join_by_invitation::join_with_invitation;
use super::service::credentials_beside;
use crate::common::ConfigArguments;
use crate::common::console::Console;
use anyhow::{Context as _, ensure};
use plantao_net::pki::NodeInvitation;
use plantao_net::transport::TlsVersions;
use plantao_node_base::clock::{SharedClock, SystemClock};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_raft::peer::TemporaryRelay;
use plantao_node_raft::transport::TlsReloader;
use plantao_text::{Phrase, text};
use std::collections::BTreeSet;
use std::io::{BufRead as _, Read as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::{self, Receiver};
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const REMIND_EVERY: Duration = Duration::from_secs(60);
const LINE_BYTES_MAX: u64 = 4_096;

/// Runs a temporary relay for a lost relay, and then joins in its place.
#[derive(Debug, clap::Args)]
pub(crate) struct RelayArguments {
    #[arg(value_name = "FILE", help = "help-server-install-relay-certificate")]
    certificate: PathBuf,
    #[command(flatten)]
    installation: InstallationArguments,
    #[command(flatten)]
    config: ConfigArguments,
}

pub(crate) async fn run_temporary_relay(arguments: &RelayArguments, console: Console) -> anyhow::Result<()> {
    ensure!(!arguments.installation.host.is_empty(), Phrase("server-add-host-with-name-units"));
    let inspect = || arguments.installation.inspect_server(&arguments.config, console);
    let address = inspect()
        .and_then(|mut installation| installation.clear_interrupted_install().map(|()| installation.peer_listener()))?;
    let clock: SharedClock = Arc::new(SystemClock);
    let tls = TlsReloader::start(credentials_beside(arguments.certificate.clone()), TlsVersions::Only13, clock.clone())
        .context(Phrase("server-certificates-cannot-used"))?;
    ensure!(tls.identity().node_id().is_some(), Phrase("server-certificate-no-node-number"));
    let mut temporary_relay =
        Some(TemporaryRelay::start(&tls, address, clock, u64::from_be_bytes(random(&SystemEntropy))).await?);
    let mut lines = spawn_stdin_reader();
    while let Some(relaying) = &temporary_relay {
        console.print_line(text!("relay-relaying", number = relaying.node(), address));
        let invitation = tokio::select! {
            invitation = wait_for_invitation(relaying, &mut lines, console) => invitation,
            _ = tokio::signal::ctrl_c() => anyhow::bail!("interrupted"),
        };
        match join_with_invitation(&mut temporary_relay, &invitation, inspect()?, None).await {
            // Keep relaying after a failed join, because the next attempt needs the units' majority.
            Err(error) if temporary_relay.is_some() => {
                console.print_line(text!("relay-not-joined", why = format!("{error:#}")))
            }
            ended => return ended,
        }
    }
    Ok(())
}

/// Waits for a pasted invitation, and meanwhile reports which nodes are relayed. Without input, it relays until it is stopped.
async fn wait_for_invitation(relay: &TemporaryRelay, lines: &mut Receiver<String>, console: Console) -> NodeInvitation {
    let mut reported = BTreeSet::new();
    let mut reminded = Instant::now();
    loop {
        sleep(POLL_INTERVAL).await;
        let relayed = relay.relayed_nodes();
        if relayed.is_empty() && (!reported.is_empty() || reminded.elapsed() >= REMIND_EVERY) {
            console.print_line(text!("relay-nobody-calls", number = relay.node()));
            reminded = Instant::now();
        } else if relayed != reported {
            let numbers = Vec::from_iter(relayed.iter().map(u64::to_string)).join(", ");
            console.print_line(text!("relay-relayed", nodes = numbers, number = relay.node()));
        }
        reported = relayed;
        let Ok(line) = lines.try_recv() else { continue };
        // People paste the whole printed command.
        match line.split_whitespace().find(|word| word.contains('@')).map(str::parse) {
            Some(Ok(invitation)) => return invitation,
            None if line.trim().is_empty() => {}
            _ => console.print_line(text!("relay-no-invitation")),
        }
    }
}

/// Reads standard input on a plain thread, because the runtime's shutdown would wait for a blocked read of the terminal.
fn spawn_stdin_reader() -> Receiver<String> {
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
