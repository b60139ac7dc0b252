//! Checks that follow every measurement under load: each node with the root key has every acknowledged write, all replicas are
//! equal, and nobody is double-booked.

use crate::ground::{pass_or_fail, say};
use anyhow::Context;
use plantao_client_core::Cluster;
use plantao_node_local::local_network::LocalNetwork;
use plantao_node_local::local_network::checks::{AcknowledgedReport, OverlapReport, look_for, overlaps};
use plantao_node_local::local_network::load::{Ledger, Stage};
use serde::Serialize;
use std::collections::BTreeMap;

/// The results of the checks after a load.
#[derive(Debug, Default, Serialize)]
pub struct FinalChecks {
    /// Keyed by node name.
    pub acknowledged: BTreeMap<String, AcknowledgedReport>,
    /// Writes whose outcome was still unknown when their request expired.
    undecided: u64,
    /// Writes that failed for a reason that the load does not expect.
    failed: u64,
    first_failure: Option<String>,
    digests_equal: bool,
    overlaps: OverlapReport,
}

impl FinalChecks {
    /// Waits for the cluster to settle, then runs the checks. The load must have ended.
    pub async fn of(network: &LocalNetwork, cluster: &Cluster, stage: &Stage, ledger: Ledger) -> anyhow::Result<Self> {
        Ok(Self {
            acknowledged: acknowledged(network, cluster, stage, &ledger).await?,
            undecided: ledger.undecided.len() as u64,
            failed: ledger.failed,
            first_failure: ledger.first_failure,
            digests_equal: copies_are_equal(network).await?,
            overlaps: overlaps(cluster).await?,
        })
    }

    /// Whether no write is lost, undecided or failed, all replicas are equal, and nobody is double-booked.
    pub fn holds(&self) -> bool {
        self.acknowledged.values().all(AcknowledgedReport::holds)
            && (self.undecided, self.failed) == (0, 0)
            && self.digests_equal
            && self.overlaps.holds()
    }

    /// Prints the results.
    pub fn say(&self) {
        for (node, report) in &self.acknowledged {
            let all = report.bookings + report.records;
            say(&format!(
                "{node}: {} of {all} acknowledged writes there, {} lost, {} different, {} unexpected: {}",
                report.found,
                report.missing,
                report.different,
                report.unexpected,
                pass_or_fail(report.holds())
            ));
        }
        let first = self.first_failure.as_deref().map(|first| format!(", first: {first}")).unwrap_or_default();
        say(&format!("undecided {}, failed {}{first}", self.undecided, self.failed));
        say_copies(self.digests_equal, &self.overlaps);
    }
}

/// Looks for every acknowledged write on each node that has the root key.
pub async fn acknowledged(
    network: &LocalNetwork,
    cluster: &Cluster,
    stage: &Stage,
    ledger: &Ledger,
) -> anyhow::Result<BTreeMap<String, AcknowledgedReport>> {
    network.settle().await?;
    let mut found = BTreeMap::new();
    for node in network.nodes().iter().filter(|node| node.spec().keyed) {
        let only = cluster.only(&node.public()).context("a unit is not among the endpoints")?;
        found.insert(node.name().to_owned(), look_for(&only, stage, ledger).await?);
    }
    Ok(found)
}

/// Whether all nodes have the same rows and the same audit trail at the same applied index.
pub async fn copies_are_equal(network: &LocalNetwork) -> anyhow::Result<bool> {
    let digests = network.digests().await?;
    let of_all = digests.len() == network.nodes().len();
    Ok(of_all
        && digests.windows(2).all(|pair| {
            (pair[0].applied_index, &pair[0].content, &pair[0].chain)
                == (pair[1].applied_index, &pair[1].content, &pair[1].chain)
        }))
}

/// Prints whether the replicas are equal and whether anybody is double-booked.
pub fn say_copies(are_equal: bool, overlaps: &OverlapReport) {
    say(&format!("copies equal: {}", pass_or_fail(are_equal)));
    say(&format!("nobody booked twice in {} bookings: {}", overlaps.appointments, pass_or_fail(overlaps.holds())));
}
