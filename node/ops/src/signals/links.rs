//! The links between nodes as this node knows them, for status, diagnosis, e-mail and the page *Proteção*.

use plantao_client::topology::Topology;
use plantao_net::time::signed_millis;
use plantao_node_raft::consensus::{Consensus, Link, RaftStatus};
use plantao_node_raft::transport::RouteKind;
use plantao_proto::admin::v1 as admin;
use std::collections::BTreeSet;
use std::time::Instant;

/// Each direction of each link that some node reports.
pub(crate) fn known_links(consensus: &Consensus, status: &RaftStatus) -> Vec<Link> {
    consensus.reachability().links(&Vec::from_iter(voters(status)), Instant::now())
}

/// The cut links, one for each pair of nodes, and whether the other direction is cut too.
pub(crate) fn cut_link_pairs(links: &[Link]) -> impl Iterator<Item = (&Link, bool)> {
    let is_cut = |from, to| links.iter().any(|link| link.is_cut && (link.from, link.to) == (from, to));
    let cut = links.iter().filter(|link| link.is_cut).map(move |link| (link, is_cut(link.to, link.from)));
    cut.filter(|(link, both)| !both || link.from < link.to)
}

/// A node counts as running if this one reaches it, or knows that only the link to it is cut.
pub(crate) fn topology(consensus: &Consensus, status: &RaftStatus, links: &[Link]) -> Topology {
    let own = links.iter().filter(|link| link.from == status.node && (link.reachable || link.is_cut));
    let running = own.map(|link| link.to).chain([status.node]).collect();
    Topology::new(voters(status), &running, &links.iter().map(|link| link_to_wire(link, 0)).collect::<Vec<_>>())
        .with_storage_faults(voters(status).into_iter().filter(|voter| consensus.cannot_store_entries(*voter)))
}

/// Whether this node's own link leads to a node that is down. A node counts as down while a temporary relay answers for it.
pub(crate) fn leads_to_down_node(consensus: &Consensus, link: &Link) -> bool {
    link.from == consensus.node() && ((!link.reachable && !link.is_cut) || consensus.is_temporary_relay(link.to))
}

/// Whether a node is this one, or this one reaches it.
pub(crate) fn is_reachable(consensus: &Consensus, node: u64) -> bool {
    let is_reached = |link: &Link| (link.from, link.to, link.reachable) == (consensus.node(), node, true);
    node == consensus.node() || known_links(consensus, &consensus.status()).iter().any(is_reached)
}

/// Whether a node has stopped answering this one.
pub(crate) fn is_silent(consensus: &Consensus, node: u64) -> bool {
    consensus.reachability().silent_for(node).is_some()
}

/// A member's name, or its number if it has left.
pub(crate) fn member_name(status: &RaftStatus, node: u64) -> String {
    status.member(node).map_or_else(|| node.to_string(), |member| member.member.name.clone())
}

/// Converts a link to its protobuf message, with times on this node's clock.
pub(crate) fn link_to_wire(link: &Link, now_ms: i64) -> admin::Link {
    let lasting_ms = signed_millis(link.state_age);
    admin::Link {
        from_node_id: link.from,
        to_node_id: link.to,
        // The admin API promises that a cut link is never reachable.
        reachable: link.reachable && !link.is_cut,
        since_ms: now_ms.saturating_sub(lasting_ms),
        cut: link.is_cut,
        reverse: link.route == RouteKind::Reverse,
        relay_node_id: link.route.relay().unwrap_or(0),
    }
}

pub(crate) fn voters(status: &RaftStatus) -> BTreeSet<u64> {
    status.members.iter().filter(|member| member.voter).map(|member| member.id).collect()
}

/// Returns the cause that a cut-off unit shows its staff. A silent peer alone does not show whose internet link has failed.
pub(crate) fn cause_of_outage(consensus: &Consensus, has_internet: Option<bool>) -> String {
    let status = consensus.status();
    let reachability = consensus.reachability();
    let mut silent = Vec::from_iter(status.members.iter().filter(|one| reachability.silent_for(one.id).is_some()));
    silent.sort_by_key(|one| one.member.keyed);
    let is_alone = silent.len() + 1 == status.members.len();
    let relay = reachability.lost_relay();
    silent.retain(|one| relay.is_none_or(|relay| relay == one.id) && !consensus.are_writes_stalled());
    let silent = Vec::from_iter(silent.iter().map(|one| (one.member.name.as_str(), one.member.keyed)));
    plantao_messages::deadlines::cut_off_cause(&silent, if is_alone { has_internet } else { Some(true) })
}
