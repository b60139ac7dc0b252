//! `plantao lock status|block|allow`: the units that keep their keys in memory only. Nothing here needs a leader.

mod client;
pub(crate) mod departing_servers;
#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;
pub(crate) mod view;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::{Session, ids};
use clap::Subcommand;
use client::{LockAction, LockClient, silent_unlock_servers};
use itertools::Itertools;
use plantao_proto::public::v1::{ComputerLock, LockState};
use plantao_text::{Phrase, text};
use view::LockFormatter;

#[derive(Debug, Subcommand)]
pub(crate) enum LockCommand {
    #[command(about = "help-lock-status")]
    Status {
        #[arg(long, value_name = "WHEN", help = "help-lock-status-since")]
        since: Option<String>,
    },
    #[command(about = "help-lock-block")]
    Block {
        #[arg(value_name = "NODE", help = "help-lead-prefer-node")]
        node: String,
    },
    #[command(about = "help-lock-allow")]
    Allow {
        #[arg(value_name = "NODE", help = "help-lead-prefer-node")]
        node: String,
    },
}

pub(crate) async fn run(command: LockCommand, session: &Session) -> Result<Exit> {
    match command {
        LockCommand::Status { since } => status(since.as_deref(), session).await,
        LockCommand::Block { node } => run_action(&node, LockAction::Block, session).await,
        LockCommand::Allow { node } => run_action(&node, LockAction::Allow, session).await,
    }
}

async fn status(since: Option<&str>, session: &Session) -> Result<Exit> {
    let since_ms = since.map(|text| session.zone.parse_past(text)).transpose()?;
    let lock_client = LockClient::connect(session).await?;
    let servers = lock_client.list_lock_states(since_ms).await?;
    session.out.print_report(&LockFormatter::new(session).list_report(&servers, &lock_client.faults, since_ms))?;
    // Removed servers do not affect the exit code, because their unlock servers may be gone for good.
    Ok(exit_code(servers.iter().filter(|server| !server.is_removed)))
}

async fn run_action(node: &str, action: LockAction, session: &Session) -> Result<Exit> {
    let lock_client = LockClient::connect(session).await?;
    let node_id = find_node_id(&lock_client.list_servers().await?, node, action)?;
    let ordered = lock_client.send_action(node_id, action).await?;
    session.out.print_report(&LockFormatter::new(session).action_report(&ordered, &lock_client.faults, action))?;
    Ok(exit_code([&ordered.server]))
}

fn exit_code<'a>(servers: impl IntoIterator<Item = &'a ComputerLock>) -> Exit {
    if servers.into_iter().all(|server| silent_unlock_servers(server).is_empty()) { Exit::Done } else { Exit::Partial }
}

/// Returns the id of the node that an order is for. A name means a removed node only if no current node has that name.
fn find_node_id(servers: &[ComputerLock], text: &str, action: LockAction) -> Result<u64> {
    let is_named = |server: &&ComputerLock| server.name == text || text.parse() == Ok(server.node_id);
    let matches = servers.iter().filter(is_named).min_set_by_key(|server| server.is_removed);
    match ids::only_match(Phrase("node"), text, &matches, |server| format!("{} ({})", server.name, server.node_id))? {
        server if server.state() == LockState::NotLocked => {
            Err(Failure::bad_value("NODE", text!("cli-server-not-locked", text)))
        }
        server if server.is_removed && action == LockAction::Allow => {
            Err(Failure::bad_value("NODE", Phrase("cli-server-removed")))
        }
        server => Ok(server.node_id),
    }
}
