//! Changes that are looked at before they are applied: staged, shown, applied by the version that was shown, or taken back.

use super::{change, find, leader, picture, view};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use clap::{Args, Subcommand};
use plantao_proto::admin::v1::{ChangeMembersRequest, MemberChange, StageMembersRequest, Standing};
use plantao_text::Say;
use plantao_text::members::MembersSay;

/// What to stage.
#[derive(Debug, Subcommand)]
pub(crate) enum StageCommand {
    /// Stage the promotion of learners to voters
    Promote(NodesArgs),
    /// Stage the demotion of voters to learners
    Demote(NodesArgs),
    /// Stage the permanent removal of nodes
    Remove(NodesArgs),
}

/// Which nodes.
#[derive(Debug, Args)]
pub(crate) struct NodesArgs {
    /// Nodes: names, numbers, or the beginnings of their names
    #[arg(value_name = "NODE", required = true, num_args = 1..=50)]
    nodes: Vec<String>,
}

/// Which version, and why.
#[derive(Debug, Args)]
pub(crate) struct ApplyArgs {
    /// The version that `member diff` showed; another one is refused
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    version: u32,
    /// The reason, which the cluster keeps for its operators
    #[arg(long, value_name = "TEXT")]
    reason: String,
    /// Allow fewer than three voters to remain
    #[arg(long)]
    allow_fewer_voters: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

/// Whether to ask.
#[derive(Debug, Args)]
pub(crate) struct RevertArgs {
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

/// Puts changes down, and shows what would come of them.
pub(super) async fn stage(command: StageCommand, session: &Session) -> Result<Exit, Failure> {
    let (args, to) = match command {
        StageCommand::Promote(args) => (args, Standing::Voter),
        StageCommand::Demote(args) => (args, Standing::Learner),
        StageCommand::Remove(args) => (args, Standing::Removed),
    };
    let (cluster, _) = session.admin()?;
    let (leader, members) = leader(&cluster).await?;
    let changes: Result<Vec<_>, Failure> = args
        .nodes
        .iter()
        .map(|text| Ok(MemberChange { node_id: find(&members, text)?.node_id, to: to.into() }))
        .collect();
    let request = StageMembersRequest { seen_version: members.layout_version, changes: changes? };
    leader.stage_members(request).await.map_err(Failure::of_order)?;
    diff(session).await
}

/// Shows now, staged, and the result.
pub(super) async fn diff(session: &Session) -> Result<Exit, Failure> {
    let (cluster, label) = session.admin()?;
    let picture = picture(&cluster, session).await?;
    session.out.report(&picture.diff(&view(session, &label)))?;
    Ok(Exit::Done)
}

/// Applies what is staged.
pub(super) async fn apply(args: ApplyArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, label) = session.admin()?;
    let request = ChangeMembersRequest {
        changes: Vec::new(),
        layout_version: args.version,
        reason: args.reason,
        allow_fewer_voters: args.allow_fewer_voters,
        dry_run: false,
    };
    change::forecast(&cluster, session, &request).await?;
    let (_, members) = leader(&cluster).await?;
    let removed = members.staged.iter().filter(|change| change.to() == Standing::Removed);
    let removed = removed.filter_map(|change| members.nodes.iter().find(|node| node.node_id == change.node_id));
    let keys = change::leaving(session, removed.cloned().collect()).await?;
    session.confirm(args.yes, &Say::Ask { label })?;
    change::decide(&cluster, session, request, &keys).await
}

/// Takes everything back.
pub(super) async fn revert(args: RevertArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, label) = session.admin()?;
    let (leader, members) = leader(&cluster).await?;
    if members.staged.is_empty() {
        session.out.note(&Say::Members(MembersSay::NothingStaged));
        return diff(session).await;
    }
    session.confirm(args.yes, &Say::Ask { label })?;
    let request = StageMembersRequest { seen_version: members.layout_version, changes: Vec::new() };
    leader.stage_members(request).await.map_err(Failure::of_order)?;
    diff(session).await
}
