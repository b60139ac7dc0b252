//! `plantao member`: shows and changes the members and the voters. The cluster decides which changes are safe. This module shows
//! the plan, asks for confirmation, sends the change to the leader, and follows it until it is complete.
//!
//! ```text
//! promote, demote, remove, replace ─► asked as a trial ─► plan, question ─► decided ─► steps, until they are done
//! add NAME, replace --invite or --request ─► an invitation or a request file ─► admission ─► plantaod join
//! add, reinit, replace without --with ─► token ─► plantaod join
//! ```

mod admission;
mod catch_up;
mod change;
mod invite;
mod join;
mod removal;
mod request_file;
#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;
mod view;

pub(crate) use catch_up::token_gets_vote;

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::monitoring::status::{self, ClusterStatus, StatusFormatter};
use crate::session::Session;
use crate::session::members::{find_node, is_reachable, leader_and_members};
use clap::{Args, Subcommand};
use plantao_client::{AdminNode, Cluster};
use plantao_proto::admin::v1::{GetMembersResponse, MemberChange, NodeStanding, Standing};
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use view::MembershipOverview;

#[derive(Debug, Subcommand)]
pub(crate) enum MemberCommand {
    #[command(about = "help-member-list")]
    List(ListArgs),
    #[command(about = "help-member-show")]
    Show(ShowArgs),
    #[command(about = "help-member-add")]
    Add(join::AddArgs),
    #[command(about = "help-member-diff")]
    Diff,
    #[command(about = "help-member-promote")]
    Promote(change::RoleChangeArgs),
    #[command(about = "help-member-demote")]
    Demote(change::RoleChangeArgs),
    #[command(about = "help-member-replace")]
    Replace(join::ReplaceArgs),
    #[command(about = "help-member-remove")]
    Remove(removal::RemoveArgs),
    #[command(about = "help-member-reinit")]
    Reinit(join::ReinitArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[arg(long, help = "help-member-list-all")]
    all: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    #[arg(value_name = "NODE", help = "help-member-join-reinit-node")]
    node: String,
}

pub(crate) async fn run(command: MemberCommand, session: &Session) -> Result<Exit> {
    match command {
        MemberCommand::List(args) => {
            let (overview, label) = fetch_membership(session).await?;
            session.print_list(&overview.list_report(&StatusFormatter::new(session, &label), args.all))
        }
        MemberCommand::Show(args) => {
            let (overview, label) = fetch_membership(session).await?;
            let node = find_node(&overview.members, &args.node)?.node_id;
            session.print_result(&overview.member_report(&StatusFormatter::new(session, &label), node))
        }
        MemberCommand::Add(args) => join::add_member(args, session).await,
        MemberCommand::Diff => {
            let (overview, label) = fetch_membership(session).await?;
            session.print_result(&overview.diff_report(&StatusFormatter::new(session, &label)))
        }
        MemberCommand::Promote(args) => change::change_role(args, Standing::Voter, session).await,
        MemberCommand::Demote(args) => change::change_role(args, Standing::Learner, session).await,
        MemberCommand::Remove(args) => removal::remove(args, session).await,
        MemberCommand::Replace(args) => join::replace_member(args, session).await,
        MemberCommand::Reinit(args) => join::create_reinit_token(args, session).await,
    }
}

/// Returns the leader's members, and the context's label. With `--stale`, the command needs no leader.
async fn fetch_membership(session: &Session) -> Result<(MembershipOverview, String)> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let members = match session.global.stale {
        true => newest_members(&cluster).await?,
        false => leader_and_members(&cluster).await.map(|(_, members)| members)?,
    };
    let statuses = status::poll_status(&cluster).await;
    let steps = Vec::from_iter(members.steps.iter().map(|step| MemberChange { node_id: step.node_id, to: step.to }));
    let spare = |changes: &[MemberChange]| {
        let after = ClusterStatus::merge(&statuses).map(|status| status.with_member_changes(changes));
        after.and_then(|status| status.failure_margin()).unwrap_or(0)
    };
    let (may_lose, may_lose_after) = (spare(&[]), spare(&steps));
    let states = ClusterStatus::merge(&statuses).map(|status| status.node_states()).unwrap_or_default();
    let statuses = statuses.into_iter().filter_map(|probe| probe.answer.ok());
    let versions: BTreeMap<u64, String> = statuses.map(|status| (status.node_id, status.version)).collect();
    Ok((MembershipOverview { members, versions, states, may_lose, may_lose_after }, label))
}

/// The members as the leader has them, or else the node with the latest term and layout.
async fn newest_members(cluster: &Cluster) -> Result<GetMembersResponse> {
    let responses = futures_util::future::join_all(cluster.admin_nodes().iter().map(AdminNode::get_members)).await;
    let why =
        responses.iter().find_map(|answer| answer.as_ref().err().map(|error| error_chain(error))).unwrap_or_default();
    let newest =
        responses.into_iter().flatten().max_by_key(|it| (it.term, it.leader_id == it.node_id, it.layout_version));
    newest.ok_or(Failure::Connect { why })
}

/// As [`find_node`], for a command that removes a node. A repeated command means the node of that name that is leaving, and never its
/// replacement.
fn find_node_to_remove<'a>(members: &'a GetMembersResponse, text: &str) -> Result<&'a NodeStanding> {
    let leaving = members.nodes.iter().find(|node| node.name == text && node.standing() == Standing::Leaving);
    leaving.map_or_else(|| find_node(members, text), Ok)
}

/// Warns that a unit's unreachable node may hold provisional work that no other node has.
fn warn_of_outbox(session: &Session, members: &GetMembersResponse, node: &NodeStanding) {
    if node.keyed && !is_reachable(members, node) {
        session.hint(text!("outbox-keep-the-disk", node = node.name));
    }
}

fn role_word(standing: Standing) -> Phrase {
    match standing {
        Standing::Voter => Phrase("member-voter"),
        Standing::Learner | Standing::Unspecified => Phrase("member-learner"),
        Standing::Leaving => Phrase("member-leaving"),
        Standing::Removed => Phrase("removed"),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn members() -> GetMembersResponse {
        let node = |node_id, name: &str, standing: Standing| NodeStanding {
            node_id,
            name: name.into(),
            standing: standing.into(),
            ..NodeStanding::default()
        };
        let nodes = vec![
            node(1, "centro", Standing::Voter),
            node(2, "jardins", Standing::Removed),
            node(3, "jardins", Standing::Voter),
            node(4, "jardim-2", Standing::Learner),
        ];
        GetMembersResponse { nodes, ..GetMembersResponse::default() }
    }

    #[test]
    fn node_is_found_by_name_id_or_name_prefix() {
        let members = members();
        let number = |text: &str| find_node(&members, text).map(|node| node.node_id);
        assert_eq!(number("centro").unwrap(), 1);
        assert_eq!(number("2").unwrap(), 2, "a number means one node only, removed or not");
        assert_eq!(number("jardins").unwrap(), 3, "the one that was not removed");
        assert_eq!(number("c").unwrap(), 1);
        assert!(matches!(number("jard"), Err(Failure::AmbiguousId { matches, .. }) if matches.len() == 2));
        assert!(matches!(number("moema"), Err(Failure::NotFound { .. })));
        assert!(matches!(number(""), Err(Failure::NotFound { .. })));
    }

    /// When two operators act at once, a script must distinguish "retry later" from a permanent refusal.
    #[test]
    fn each_membership_refusal_has_its_exit_code() {
        for code in [1203, 1721, 1722, 1723, 2621, 2623, 2624, 2626] {
            assert_eq!(Exit::from_error_code(code), Exit::Refused, "{code}");
        }
        assert_eq!(Exit::from_error_code(1724), Exit::Busy);
        assert_eq!(Exit::from_error_code(2622), Exit::Busy);
        assert_eq!(Failure::MembersUnderWay { why: String::new() }.exit(), Exit::Unknown);
        assert_eq!(Failure::WrongNodeName { expected: "a".into(), actual: "b".into() }.exit(), Exit::Refused);
    }
}
