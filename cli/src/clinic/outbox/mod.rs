//! `plantao outbox`: the provisional work that waits on each node, its results, and the import of a rescued outbox.

mod import;
mod results;
#[cfg(test)]
pub(crate) mod samples;
mod view;

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::session::Session;
use crate::session::reachability::RequiredPorts;
use clap::{Args, Subcommand};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::{AdminNode, Id};
use plantao_proto::admin::v1::GetOutboxResponse;
use plantao_text::Phrase;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct OutboxArgs {
    #[command(subcommand)]
    command: Option<OutboxCommand>,
    #[arg(long, value_name = "NODE", help = "help-outbox-node")]
    node: Option<String>,
    #[arg(long, help = "help-outbox-entries")]
    entries: bool,
}

#[derive(Debug, Subcommand)]
enum OutboxCommand {
    #[command(about = "help-outbox-result")]
    Result {
        #[arg(required = true, value_name = "ID", num_args = 1..=500, help = "help-outbox-result-requests")]
        requests: Vec<Id>,
    },
    #[command(about = "help-outbox-import")]
    Import(import::ImportArgs),
}

impl OutboxArgs {
    pub(crate) fn required_ports(&self) -> RequiredPorts {
        let is_public = matches!(self.command, Some(OutboxCommand::Result { .. }));
        if is_public { RequiredPorts::PublicPort } else { RequiredPorts::AdminPorts }
    }
}

pub(crate) async fn run(args: OutboxArgs, session: &Session) -> Result<Exit> {
    match args.command {
        Some(OutboxCommand::Result { requests }) => results::run(&requests, session).await,
        Some(OutboxCommand::Import(args)) => import::run(args, session).await,
        None => {
            let NodeResponses { answers, silent } = fetch_outboxes(session, args.node.as_deref()).await?;
            let outboxes: Vec<_> = answers.into_iter().map(|(_, outbox)| outbox).collect();
            let shown = view::OutboxFormatter { lang: session.out.lang, zone: &session.zone, entries: args.entries };
            session.print_list(&shown.report(&outboxes, &silent))?;
            // The node that does not answer is the one most likely to hold work.
            Ok(if silent.is_empty() { Exit::Done } else { Exit::Partial })
        }
    }
}

/// The nodes' responses.
pub(super) struct NodeResponses {
    /// Sorted by node id, and never empty.
    pub(crate) answers: Vec<(AdminNode, GetOutboxResponse)>,
    /// Each address without an answer, and why.
    silent: Vec<(String, String)>,
}

/// Asks all nodes concurrently. With `only`, returns as soon as that node has answered.
pub(super) async fn fetch_outboxes(session: &Session, only: Option<&str>) -> Result<NodeResponses> {
    let cluster = session.admin_cluster()?;
    let mut requests: FuturesUnordered<_> =
        cluster.admin_nodes().iter().map(|node| async move { (node, node.outbox().await) }).collect();
    let (mut answers, mut errors) = (Vec::new(), Vec::new());
    while let Some((node, answer)) = requests.next().await {
        match (answer, only) {
            (Ok(outbox), None) => answers.push((node.clone(), outbox)),
            (Ok(outbox), Some(name)) if outbox.node_name == name || outbox.node_id.to_string() == name => {
                return Ok(NodeResponses { answers: vec![(node.clone(), outbox)], silent: Vec::new() });
            }
            (Ok(_), Some(_)) => {}
            (Err(error), _) => errors.push((node.address().to_owned(), error)),
        }
    }
    if answers.is_empty() {
        return Err(match errors.into_iter().next() {
            Some((_, error)) => error.into(),
            None => Failure::NotFound { what: Phrase("node"), text: only.unwrap_or_default().to_owned() },
        });
    }
    answers.sort_by_key(|(_, outbox)| outbox.node_id);
    errors.sort_by(|(address, _), (other_address, _)| address.cmp(other_address));
    let silent = errors.into_iter().map(|(address, error)| (address, error_chain(&error))).collect();
    Ok(NodeResponses { answers, silent })
}
