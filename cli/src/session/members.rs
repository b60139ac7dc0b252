//! Reads the cluster's members from the leader, and finds the node that a person names.

use crate::failure::{Failure, Result};
use crate::session::Session;
use plantao_client::{AdminNode, Cluster};
use plantao_proto::admin::v1::{GetMembersResponse, NodeStanding, Standing};
use plantao_text::{Phrase, text};

/// A node counts as reachable if the leader heard from it within this time.
pub(crate) const REACHABLE_WITHIN_MS: u64 = 2_000;

/// Returns the leader and its view of the members.
pub(crate) async fn leader_and_members(cluster: &Cluster) -> Result<(AdminNode, GetMembersResponse)> {
    let (leader, _) = cluster.find_leader().await.ok_or(Failure::NoLeader)?;
    let members = leader.get_members().await?;
    Ok((leader, members))
}

/// Finds a node by name, id or name prefix. Among nodes with the same name, the node that was not removed wins.
pub(crate) fn find_node<'a>(members: &'a GetMembersResponse, text: &str) -> Result<&'a NodeStanding> {
    let number = text.parse::<u64>().ok();
    if let Some(node) = members.nodes.iter().find(|node| Some(node.node_id) == number) {
        return Ok(node);
    }
    let of = |fits: &dyn Fn(&NodeStanding) -> bool| -> Vec<&'a NodeStanding> {
        let all: Vec<_> = members.nodes.iter().filter(|node| fits(node)).collect();
        let here: Vec<_> = all.iter().copied().filter(|node| node.standing() != Standing::Removed).collect();
        if here.is_empty() { all } else { here }
    };
    let mut matches = of(&|node| node.name == text);
    if matches.is_empty() && !text.is_empty() {
        matches = of(&|node| node.name.starts_with(text));
    }
    match matches.as_slice() {
        [node] => Ok(node),
        [] => Err(Failure::NotFound { what: Phrase("node"), text: text.to_owned() }),
        many => Err(Failure::AmbiguousId {
            what: Phrase("node"),
            text: text.to_owned(),
            matches: many.iter().take(5).map(|node| format!("{} ({})", node.name, node.node_id)).collect(),
        }),
    }
}

/// Whether the leader has recently heard from this node.
pub(crate) fn is_reachable(members: &GetMembersResponse, node: &NodeStanding) -> bool {
    node.node_id == members.leader_id || node.last_contact_ms.is_some_and(|silent| silent <= REACHABLE_WITHIN_MS)
}

/// Returns the nodes with this name or id whose servers are gone: removed or unreachable.
pub(crate) async fn find_gone_nodes(session: &Session, text: &str) -> Result<Vec<NodeStanding>> {
    let (_, members) = leader_and_members(&session.admin_cluster()?).await?;
    let found = find_node(&members, text)
        .or_else(|failure| members.nodes.iter().find(|node| node.name == text).ok_or(failure))?;
    let is_match = |node: &&NodeStanding| match text.parse::<u64>() {
        Ok(_) => node.node_id == found.node_id,
        Err(_) => node.name == found.name,
    };
    let is_gone = |node: &&NodeStanding| !(node.member && is_reachable(&members, node));
    let gone: Vec<NodeStanding> = members.nodes.iter().filter(is_match).filter(is_gone).cloned().collect();
    if gone.is_empty() {
        return Err(Failure::bad_value("--machine", text!("cli-node-works", text)));
    }
    Ok(gone)
}
