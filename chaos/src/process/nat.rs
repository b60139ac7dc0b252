//! The layout in which both units are behind a provider's NAT, and only the off-site node accepts incoming connections.
//!
//! Each unit's namespace is its own NAT: it gives outgoing connections random ports, and drops packets of unknown connections.
//! Addresses do not change, so the rules of other faults still work. Clients reach every node, as if inside its unit.

use super::site::Site;
use crate::faults::Fault;
use anyhow::Context;
use plantao_chaos_common::wires::VirtualNetwork;
use plantao_proto::admin::v1::Link;
use std::time::{Duration, Instant};

/// The position of the off-site node.
pub(crate) const HUB: usize = 2;
/// Timeout for the nodes to establish their reverse and relayed connections.
const SETTLED_MAX: Duration = Duration::from_secs(60);

/// The set of nodes that accept incoming connections.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub(crate) enum Layout {
    /// Every node accepts connections.
    #[default]
    Direct,
    /// Only the off-site node; the units are behind NAT.
    Nat,
}

impl Site {
    /// Moves both units and the spare server behind NAT, and waits until the units reach each other again.
    pub(crate) async fn move_behind_nat(&mut self) -> anyhow::Result<()> {
        let computers = self.network.nodes().len() + 1;
        let wires = self.wires()?;
        for at in (0..computers).filter(|at| *at != HUB) {
            wires.filter(at, &rules(wires, at, computers))?;
        }
        self.flush_nat()?;
        self.network.join_through(HUB);
        let (cluster, until) =
            (self.network.connect(&super::driver::short_timeout_options())?, Instant::now() + SETTLED_MAX);
        let hub = cluster.admin_nodes().get(HUB).context("no off-site node")?;
        let is_settled = |links: &[Link]| {
            let count = |fits: fn(&&Link) -> bool| links.iter().filter(|link| link.reachable).filter(fits).count();
            (count(|link| link.reverse), count(|link| link.relay_node_id != 0)) == (2, 2)
        };
        while !hub.get_status().await.is_ok_and(|status| is_settled(&status.links)) {
            anyhow::ensure!(Instant::now() < until, "behind NAT, the units do not find each other");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Ok(())
    }

    /// Both NATs forget every connection.
    pub(super) fn flush_nat(&self) -> anyhow::Result<()> {
        let wires = self.wires()?;
        Ok((0..HUB).try_for_each(|at| wires.forget_connections(at))?)
    }
}

/// Whether the fault permanently removes the only reachable node. No software could reconnect the units after that.
pub(super) fn ends_the_hub(fault: &Fault, nodes: &[usize]) -> bool {
    fault.must_run_alone() && !matches!(fault, Fault::Clone(_)) && nodes.contains(&HUB)
}

fn rules(wires: &VirtualNetwork, at: usize, computers: usize) -> String {
    let others: Vec<String> =
        (0..computers).filter(|other| *other != at).map(|other| wires.address(other).to_string()).collect();
    let others = others.join(", ");
    format!(
        "table ip provider {{
            chain leaving {{ type nat hook postrouting priority srcnat; ip daddr {{ {others} }} masquerade fully-random; }}
            chain arriving {{ type filter hook input priority -1; ip saddr {{ {others} }} ct state != established drop; }}
        }}"
    )
}
