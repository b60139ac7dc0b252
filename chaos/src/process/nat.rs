//! The layout in which both units are behind a provider's NAT, and only the off-site node accepts incoming connections.
//!
//! Each unit's namespace is its own NAT: it gives outgoing connections random ports, and drops packets of unknown connections.
//! Addresses do not change, so the rules of other faults still work. Clients reach every node, as if inside its unit.

use super::testbed::Testbed;
use crate::faults::kinds::Fault;
use anyhow::Context;
use plantao_proto::admin::v1::Link;
use plantao_test_harness::network::virtual_network::VirtualNetwork;
use std::time::{Duration, Instant};

/// The position of the off-site node.
pub(crate) const RELAY_NODE: usize = 2;
/// Timeout for the nodes to establish their reverse and relayed connections.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(60);

impl Testbed {
    /// Moves both units and the spare server behind NAT, and waits until the units reach each other again.
    pub(crate) async fn move_behind_nat(&mut self) -> anyhow::Result<()> {
        let hosts = self.cluster.nodes().len() + 1;
        let virtual_network = self.virtual_network()?;
        for node in (0..hosts).filter(|node| *node != RELAY_NODE) {
            virtual_network.set_filter_rules(node, &nat_rules(virtual_network, node, hosts))?;
        }
        self.flush_nat()?;
        self.cluster.set_relay_node(RELAY_NODE);
        let client = self.cluster.connect(&super::short_timeout_options())?;
        let deadline = Instant::now() + RECONNECT_TIMEOUT;
        let relay = client.admin_nodes().get(RELAY_NODE).context("no off-site node")?;
        let is_settled = |links: &[Link]| {
            let count = |fits: fn(&&Link) -> bool| links.iter().filter(|link| link.reachable).filter(fits).count();
            (count(|link| link.reverse), count(|link| link.relay_node_id != 0)) == (2, 2)
        };
        while !relay.get_status().await.is_ok_and(|status| is_settled(&status.links)) {
            anyhow::ensure!(Instant::now() < deadline, "behind NAT, the units do not find each other");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Ok(())
    }

    /// Both NATs forget every connection.
    pub(super) fn flush_nat(&self) -> anyhow::Result<()> {
        let virtual_network = self.virtual_network()?;
        Ok((0..RELAY_NODE).try_for_each(|node| virtual_network.forget_connections(node))?)
    }
}

/// Whether the fault permanently removes the only reachable node. No software could reconnect the units after that.
pub(super) fn removes_relay_for_good(fault: &Fault, nodes: &[usize]) -> bool {
    fault.must_run_alone() && !matches!(fault, Fault::Clone(_)) && nodes.contains(&RELAY_NODE)
}

fn nat_rules(virtual_network: &VirtualNetwork, node: usize, hosts: usize) -> String {
    let others: Vec<String> =
        (0..hosts).filter(|other| *other != node).map(|other| virtual_network.address(other).to_string()).collect();
    let others = others.join(", ");
    format!(
        "table ip provider {{
            chain leaving {{ type nat hook postrouting priority srcnat; ip daddr {{ {others} }} masquerade fully-random; }}
            chain arriving {{ type filter hook input priority -1; ip saddr {{ {others} }} ct state != established drop; }}
        }}"
    )
}
