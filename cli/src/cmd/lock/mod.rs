//! `plantao lock status|block|allow`: the units that keep their keys in memory only. Nothing here needs a leader.

mod ask;
mod leaving;
#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;
mod view;

pub(super) use leaving::DepartingServers;
pub(super) use view::{member_state, states_line};

use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use ask::{Messengers, Order, silent_keepers};
use clap::Subcommand;
use plantao_message::{Phrase, text};
use plantao_proto::public::v1::{ComputerLock, LockState};
use view::View;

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

pub(crate) async fn run(command: LockCommand, session: &Session) -> Result<Exit, Failure> {
    match command {
        LockCommand::Status { since } => status(since.as_deref(), session).await,
        LockCommand::Block { node } => order(&node, Order::Block, session).await,
        LockCommand::Allow { node } => order(&node, Order::Allow, session).await,
    }
}

async fn status(since: Option<&str>, session: &Session) -> Result<Exit, Failure> {
    let since_ms = since.map(|text| session.zone.ago(text)).transpose()?;
    let computers = Messengers::find(session).await?.list(since_ms).await?;
    session.out.report(&View::of(session).list(&computers, since_ms))?;
    // Removed servers do not affect the exit code, because their unlock servers may be gone for good.
    Ok(exit(computers.iter().filter(|computer| !computer.is_removed)))
}

async fn order(node: &str, order: Order, session: &Session) -> Result<Exit, Failure> {
    let messengers = Messengers::find(session).await?;
    let node_id = find(&messengers.names().await?, node, order)?;
    let ordered = messengers.order(node_id, order).await?;
    session.out.report(&View::of(session).ordered(&ordered, order))?;
    Ok(exit([&ordered.computer]))
}

fn exit<'a>(computers: impl IntoIterator<Item = &'a ComputerLock>) -> Exit {
    if computers.into_iter().all(|computer| silent_keepers(computer).is_empty()) { Exit::Done } else { Exit::Partial }
}

/// Returns the id of the node that an order is for. A name means a removed node only if no current node has that name.
fn find(computers: &[ComputerLock], text: &str, order: Order) -> Result<u64, Failure> {
    let is_named = |computer: &&ComputerLock| computer.name == text || text.parse() == Ok(computer.node_id);
    let mut found: Vec<&ComputerLock> = computers.iter().filter(is_named).collect();
    if found.iter().any(|computer| !computer.is_removed) {
        found.retain(|computer| !computer.is_removed);
    }
    match found.as_slice() {
        [] => Err(Failure::NotFound { what: Phrase("node"), text: text.to_owned() }),
        [computer] if computer.state() == LockState::NotLocked => {
            let why = text!("cli-server-not-locked", text).to_string();
            Err(Failure::BadValue { field: "NODE", why })
        }
        [computer] if computer.is_removed && order == Order::Allow => {
            let why = Phrase("cli-server-removed").to_string();
            Err(Failure::BadValue { field: "NODE", why })
        }
        [computer] => Ok(computer.node_id),
        many => Err(Failure::AmbiguousId {
            what: Phrase("node"),
            text: text.to_owned(),
            matches: many.iter().map(|computer| format!("{} ({})", computer.name, computer.node_id)).collect(),
        }),
    }
}
