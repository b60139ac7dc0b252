//! Points a context to a relay's new address, where only a temporary relay runs so far. It has no ports for the CLI, but forwards
//! calls.

use super::known_nodes;
use futures_util::future::join_all;
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::config::{ContextsFile, NodePorts};
use std::path::Path;

/// Saves the relay's address as that of the only member that accepts calls, but only if the units answer through it.
pub(crate) async fn follow_moved_relay(
    relay: &NodePorts,
    name: &str,
    path: &Path,
    options: &ConnectOptions,
) -> Option<()> {
    let mut contexts = ContextsFile::load(path).ok()?;
    let (_, saved) = contexts.get(Some(name), path).ok()?;
    let mut context = known_nodes::add_known_nodes(saved, name, path);
    let mut callable = context.nodes.iter_mut().filter(|node| !node.behind_nat);
    let (Some(lost), None) = (callable.next(), callable.next()) else { return None };
    lost.endpoint = relay.public();
    context.endpoints = context.nodes.iter().map(|node| node.endpoint.clone()).collect();
    context.admin_endpoints = context.nodes.iter().filter_map(|node| Some(node.ports()?.admin())).collect();
    let cluster = Cluster::open(&context, options).ok()?;
    let answers = join_all(cluster.admin_nodes().iter().map(|node| node.get_status())).await;
    // Two answers are needed, because one unit may be this computer, which answers without any relay.
    if answers.iter().flatten().count() < 2 {
        return None;
    }

    let stored = contexts.contexts.get_mut(name)?;
    (stored.endpoints, stored.admin_endpoints) = (context.endpoints, context.admin_endpoints);
    known_nodes::save_known_nodes(context.nodes, name, path).ok()?;
    contexts.save(path).ok()
}
