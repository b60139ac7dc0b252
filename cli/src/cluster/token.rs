//! `plantao token create`: a single-use token with which a node joins. It is shown once, and only on standard output.

use super::member::token_gets_vote;
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Report, Table};
use crate::session::Session;
use crate::session::members::leader_and_members;
use crate::time;
use clap::{Args, Subcommand};
use plantao_json::object;
use plantao_proto::admin::v1::CreateJoinTokenRequest;
use plantao_text::{Phrase, text};

const HOUR_MS: u64 = 3_600_000;

/// Tokens with which nodes join.
#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    #[command(about = "help-token-create")]
    Create(CreateArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    #[arg(long, help = "help-token-create-off-site")]
    off_site: bool,
    #[arg(long, help = "help-token-create-learner")]
    learner: bool,
    #[arg(long, value_name = "HOURS", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=168), help = "help-token-create-hours")]
    hours: u64,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

pub(crate) async fn run(command: TokenCommand, session: &Session) -> Result<Exit> {
    let TokenCommand::Create(args) = command;
    let (cluster, label) = session.admin_cluster_and_label()?;
    session.confirm(args.yes, &text!("cli-ask", label))?;
    let (leader, members) = leader_and_members(&cluster).await?;
    let voter = !args.learner && token_gets_vote(&members);
    let lifetime_ms = args.hours.saturating_mul(HOUR_MS);
    let request = CreateJoinTokenRequest { keyed: !args.off_site, voter, lifetime_ms };
    let created = leader.create_join_token(request).await?;
    let item =
        object! { token: &str = &created.token, not_after: Option<String> = time::rfc3339(created.not_after_ms) };
    let fields = vec![
        (Phrase("token"), created.token.as_str().into()),
        (Phrase("not-after"), session.zone.format_minute(created.not_after_ms, session.out.lang).into()),
    ];
    let table = Table::from_fields(session.out.lang, fields);
    session.out.print_report(&Report::one("join_token", "join_token", item, table))?;
    session.note(text!("cli-token-once"));
    if !voter && !args.learner {
        session.note(text!("cli-token-learner"));
    }
    Ok(Exit::Done)
}
