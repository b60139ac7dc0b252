//! `plantao endpoint`: prints the address of a node with a given role, as one line for scripts. Each public address is asked for
//! its node id, because a context need not list public and admin addresses in the same order.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::health;
use crate::output::{Report, Table};
use crate::session::Session;
use crate::session::calls::without_read_retries;
use clap::{Args, ValueEnum};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::Cluster;
use plantao_client::services::LOCAL;
use plantao_json::object;
use plantao_proto::admin::v1::{GetHealthResponse, NodeRole};
use plantao_proto::public::v1::{ListUnitsRequest, Page};
use plantao_text::Phrase;
use std::time::Duration;

#[derive(Debug, Args)]
pub(crate) struct EndpointArgs {
    #[arg(long, value_enum, help = "help-endpoint-role")]
    role: EndpointRole,
    #[arg(long, value_enum, default_value = "public", help = "help-endpoint-plane")]
    plane: EndpointPlane,
}

/// The role that the wanted node must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum EndpointRole {
    /// The leader, which takes writes without forwarding them
    Leader,
    /// A node that serves reads; not the leader, if possible
    Reader,
}

/// The API whose address is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum EndpointPlane {
    /// The public API, for programs
    Public,
    /// The admin API, for operators
    Admin,
}

pub(crate) async fn run(args: EndpointArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let probes = health::probe_all(&cluster).await;
    let answers: Vec<_> = probes.iter().filter_map(|probe| Some((&probe.address, probe.answer()?))).collect();
    if answers.is_empty() {
        let why = probes.first().map(|probe| probe.error_text(session.out.lang)).unwrap_or_default();
        return Err(Failure::Connect { why });
    }
    let nodes: Vec<&GetHealthResponse> = answers.iter().map(|(_, answer)| *answer).collect();
    let wanted = rank_nodes_for_role(&nodes, args.role);
    if wanted.is_empty() {
        return Err(match args.role {
            EndpointRole::Leader => Failure::NoLeader,
            EndpointRole::Reader => Failure::Unavailable { why: Phrase("cli-no-node-answers-healthy").to_string() },
        });
    }
    let leader_address = match args.plane {
        EndpointPlane::Admin => wanted
            .iter()
            .find_map(|id| answers.iter().find(|(_, answer)| answer.node_id == *id))
            .map(|(address, _)| (*address).to_owned()),
        EndpointPlane::Public => Some(find_public_address(&cluster, &wanted).await?),
    };
    let address = leader_address.ok_or(Failure::NoLeader)?;
    if session.out.format.is_json() {
        let table = Table::from_fields(session.out.lang, vec![(Phrase("address"), address.as_str().into())]);
        session.out.print_report(&Report::one("endpoint", "endpoint", object! { address: &str = &address }, table))?;
    } else {
        session.out.write_raw(format!("{}\n", crate::output::escape::sanitize(&address)).as_bytes())?;
    }
    Ok(Exit::Done)
}

/// Returns the ids of the nodes that fit `role`, the best first.
fn rank_nodes_for_role(nodes: &[&GetHealthResponse], role: EndpointRole) -> Vec<u64> {
    // A deposed leader may still claim leadership, so the higher term wins.
    let leading = nodes.iter().filter(|node| node.role() == NodeRole::Leader).max_by_key(|node| node.term);
    let leader = leading.map(|node| node.node_id);
    match role {
        EndpointRole::Leader => leader.into_iter().collect(),
        EndpointRole::Reader => {
            let mut fit: Vec<_> = nodes.iter().filter(|node| node.healthy).collect();
            fit.sort_by_key(|node| (Some(node.node_id) == leader, u64::MAX - node.applied_index));
            fit.iter().map(|node| node.node_id).collect()
        }
    }
}

/// Returns the public address of the first node in `wanted` that has one. Each endpoint is asked for its node id.
async fn find_public_address(cluster: &Cluster, wanted: &[u64]) -> Result<String> {
    let mut addresses = Vec::new();
    let mut last = None;
    let once = without_read_retries(cluster);
    let nodes =
        cluster.addresses().into_iter().filter_map(|address| Some((address, once.with_only_endpoint(address)?)));
    let request = || ListUnitsRequest { read: Some(LOCAL), page: Some(Page { size: 1, ..Page::default() }) };
    let mut requests: FuturesUnordered<_> =
        nodes.map(|(address, node)| async move { (address, node.list_units(request()).await) }).collect();
    // Once a wanted node has answered, the wait for a better node is short.
    let mut timeout = cluster.policy().attempt_timeout * 2;
    while let Ok(Some((address, answer))) = tokio::time::timeout(timeout, requests.next()).await {
        match answer.map(|answer| answer.as_of.map_or(0, |at| at.node_id)) {
            Ok(node) if wanted.first() == Some(&node) => return Ok(address.to_owned()),
            Ok(node) if wanted.contains(&node) => {
                addresses.push((node, address.to_owned()));
                timeout = Duration::from_millis(150);
            }
            Ok(_) => {}
            Err(error) => last = Some(error),
        }
    }
    let found = wanted.iter().find_map(|id| addresses.iter().find(|(node, _)| node == id));
    match (found, last) {
        (Some((_, address)), _) => Ok(address.clone()),
        (None, Some(error)) => Err(Failure::from(error)),
        (None, None) => Err(Failure::Unavailable { why: Phrase("cli-no-public-address-of-context").to_string() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn healthy_node(node_id: u64, role: NodeRole, term: u64) -> GetHealthResponse {
        GetHealthResponse { node_id, role: role.into(), term, healthy: true, ..GetHealthResponse::default() }
    }

    #[test]
    fn highest_term_is_chosen_as_leader_and_followers_as_readers() {
        let nodes = [
            healthy_node(1, NodeRole::Leader, 4),
            healthy_node(2, NodeRole::Leader, 5),
            GetHealthResponse { healthy: false, ..healthy_node(3, NodeRole::Voter, 5) },
            healthy_node(4, NodeRole::Voter, 5),
        ];
        let nodes: Vec<_> = nodes.iter().collect();
        assert_eq!(rank_nodes_for_role(&nodes, EndpointRole::Leader), [2]);
        assert_eq!(rank_nodes_for_role(&nodes, EndpointRole::Reader), [1, 4, 2]);
        assert_eq!(rank_nodes_for_role(&nodes[2..], EndpointRole::Leader), Vec::<u64>::new());
        assert_eq!(rank_nodes_for_role(&nodes[1..2], EndpointRole::Reader), [2], "a leader alone serves reads too");
    }
}
