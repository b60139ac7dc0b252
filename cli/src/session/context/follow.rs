//! Keeps the addresses of a context in sync with the members of its cluster.
//!
//! ```text
//! one status ─► same members, addresses and NATs? ─► done
//!            └► call every old and every new address ─► each member keeps an address that works from this computer
//! ```

use super::{contexts_path, known_nodes};
use crate::session::options::GlobalOptions;
use futures_util::future::{join_all, select_ok};
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::config::{Context, ContextsFile, KnownNode, NodePorts};
use plantao_proto::admin::v1::{GetStatusResponse, Member};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::timeout;

/// If the cluster answers more slowly than this, the context keeps its addresses.
const REFRESH_TIME_MAX: Duration = Duration::from_millis(700);

/// Writes the members' addresses into a context that follows them. Returns `None` if the context is unchanged, for any reason.
pub(crate) async fn sync_context_with_members(global: &GlobalOptions) -> Option<()> {
    let path = contexts_path(global).ok().filter(|_| global.admin_endpoint.is_empty())?;
    let (name, context) = ContextsFile::load(&path).ok()?.get(global.context.as_deref(), &path).ok()?;
    if !context.follow_members || context.admin_endpoints.is_empty() {
        return None;
    }
    let context = known_nodes::add_known_nodes(context, &name, &path);
    let status = fetch_up_to_date_status(&context).await?;
    let members = members_with_addresses(&status, &context.nodes);
    if matches_members(&context, &members) {
        return None;
    }
    let answers = probe_addresses(&context, &members).await?;
    let nodes = choose_endpoints(&status, members, &answers, &context.nodes);

    let mut contexts = ContextsFile::load(&path).ok()?;
    let stored = contexts.contexts.get_mut(&name)?;
    stored.endpoints = nodes.iter().map(|node| node.endpoint.clone()).collect();
    stored.admin_endpoints = nodes.iter().filter_map(|node| Some(node.ports()?.admin())).collect();
    let is_plain = |node: &KnownNode| {
        let is_up = status.links.iter().any(|link| link.to_node_id == node.id && link.reachable);
        !node.behind_nat
            && node.ports() == NodePorts::from_peer_address(&node.peer_address)
            && (answers.get(&node.endpoint) == Some(&node.id) || !is_up)
    };
    let nodes = if nodes.iter().all(is_plain) { Vec::new() } else { nodes };
    known_nodes::save_known_nodes(nodes, &name, &path).ok()?;
    contexts.save(&path).ok()
}

async fn fetch_up_to_date_status(context: &Context) -> Option<GetStatusResponse> {
    let cluster = Cluster::open(context, &ConnectOptions::default()).ok()?;
    let requests = cluster.admin_nodes().iter().map(|node| {
        Box::pin(async move {
            let status = node.get_status().await.map_err(drop)?;
            // A node without a leader may have been replaced, so its membership is not trusted.
            if status.leader_id == 0 || status.applied_index < status.committed_index { Err(()) } else { Ok(status) }
        })
    });
    timeout(REFRESH_TIME_MAX, select_ok(requests)).await.ok()?.ok().map(|(status, _)| status)
}

/// Returns the members with the addresses that the cluster has for them, units first.
fn members_with_addresses(status: &GetStatusResponse, known: &[KnownNode]) -> Vec<KnownNode> {
    let mut members: Vec<&Member> = status.members.iter().collect();
    members.sort_by_key(|member| !member.keyed);
    let node = |member: &Member| {
        let calls = status.links.iter().filter(|link| link.to_node_id == member.node_id);
        let calls = calls.filter(|link| link.reachable || link.cut);
        let detours = calls.map(|link| link.cut || link.reverse || link.relay_node_id != 0);
        // While a node is down, nothing shows whether it is behind NAT, so the previous value is kept.
        let was_behind_nat = || known.iter().any(|node| node.id == member.node_id && node.behind_nat);
        Some(KnownNode {
            id: member.node_id,
            endpoint: NodePorts::from_peer_address(&member.peer_address)?.public(),
            peer_address: member.peer_address.clone(),
            behind_nat: detours.max().unwrap_or_else(was_behind_nat),
        })
    };
    members.into_iter().filter_map(node).collect()
}

fn matches_members(context: &Context, members: &[KnownNode]) -> bool {
    if context.nodes.is_empty() {
        return members.iter().all(|node| !node.behind_nat)
            && members.iter().map(|node| &node.endpoint).eq(&context.endpoints);
    }
    let facts = |node: &KnownNode| (node.id, node.peer_address.clone(), node.behind_nat);
    context.nodes.iter().map(facts).eq(members.iter().map(facts))
}

/// Calls each address of the context and of the members directly, and maps each public address to the node that answers.
async fn probe_addresses(context: &Context, members: &[KnownNode]) -> Option<BTreeMap<String, u64>> {
    let addresses = context.endpoints.iter().chain(members.iter().map(|node| &node.endpoint));
    let places = addresses.filter_map(|address| NodePorts::from_public_address(address));
    let places = places.filter(|ports| !ports.host.ends_with(KnownNode::RELAY_SUFFIX));
    let requests = places.map(|ports| async move {
        let alone = Context { admin_endpoints: vec![ports.admin()], nodes: Vec::new(), ..context.clone() };
        let cluster = Cluster::open(&alone, &ConnectOptions::default()).ok()?;
        let status = timeout(REFRESH_TIME_MAX, cluster.admin_nodes()[0].get_status()).await.ok()?.ok()?;
        Some((ports.public(), status.node_id))
    });
    let answers: BTreeMap<String, u64> = join_all(requests).await.into_iter().flatten().collect();
    // The context worked a moment ago, and must not be replaced by a context that is not known to work.
    Some(answers).filter(|answers| !answers.is_empty() || !context.nodes.is_empty())
}

/// Chooses a working address for each member. Without NAT loopback, a node's recorded address fails from inside its own unit.
fn choose_endpoints(
    status: &GetStatusResponse,
    mut nodes: Vec<KnownNode>,
    answers: &BTreeMap<String, u64>,
    known: &[KnownNode],
) -> Vec<KnownNode> {
    let mut taken: Vec<String> = Vec::new();
    for node in &mut nodes {
        if answers.get(&node.endpoint) != Some(&node.id) {
            let works = answers.iter().find(|(_, id)| **id == node.id).map(|(address, _)| address);
            let previous = known.iter().find(|known| (known.id, &known.peer_address) == (node.id, &node.peer_address));
            if let Some(address) = works.or(previous.map(|known| &known.endpoint)) {
                node.endpoint.clone_from(address);
            }
        }
        if taken.contains(&node.endpoint) || answers.get(&node.endpoint).is_some_and(|id| *id != node.id) {
            let name = status.members.iter().find(|member| member.node_id == node.id).map_or("", |member| &member.name);
            node.endpoint = format!("{name}-{}{}:{}", node.id, KnownNode::RELAY_SUFFIX, NodePorts::FIRST);
        }
        taken.push(node.endpoint.clone());
    }
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn followed_endpoints(addresses: [&str; 3], answers: &[(&str, u64)]) -> Vec<String> {
        let member = |(node_id, (name, host)): (u64, (&str, &str))| Member {
            node_id,
            name: name.to_owned(),
            peer_address: format!("{host}:7402"),
            ..Member::default()
        };
        let named = (1..).zip(["centro", "jardins", "cofre"].into_iter().zip(addresses));
        let status = GetStatusResponse { members: named.map(member).collect(), ..GetStatusResponse::default() };
        let answers = answers.iter().map(|(host, id)| (format!("{host}:7400"), *id)).collect();
        let nodes = choose_endpoints(&status, members_with_addresses(&status, &[]), &answers, &[]);
        nodes.into_iter().map(|node| node.endpoint.replace(":7400", "")).collect()
    }

    #[test]
    fn context_keeps_a_working_address_for_each_member() {
        let public = ["centro.example", "jardins.example", "cofre.example"];
        assert_eq!(followed_endpoints(public, &[("127.0.0.1", 1), ("centro.example", 1)]), public);
        assert_eq!(followed_endpoints(public, &[("127.0.0.1", 1)])[0], "127.0.0.1", "no NAT loopback");
        let same = ["192.168.0.10", "192.168.0.10", "cofre.example"];
        assert_eq!(followed_endpoints(same, &[])[..2], ["192.168.0.10", "jardins-2.relay"]);
        assert_eq!(followed_endpoints(same, &[("192.168.0.10", 2)])[..2], ["centro-1.relay", "192.168.0.10"]);
    }
}
