//! Checks that follow every measurement under load: each node with the root key has every acknowledged write, all replicas are
//! equal, and nobody is double-booked.

use crate::command::{pass_or_fail, print_line};
use anyhow::Context;
use plantao_client::Cluster;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_node_local::local_cluster::checks::{
    AcknowledgedWritesReport, OverlapReport, check_acknowledged_writes, find_overlaps,
};
use plantao_node_local::local_cluster::load::{LoadFixture, WriteLedger};
use serde::Serialize;
use std::collections::BTreeMap;

/// The results of the checks after a load.
#[derive(Debug, Default, Serialize)]
pub struct FinalChecks {
    /// Keyed by node name.
    pub acknowledged: BTreeMap<String, AcknowledgedWritesReport>,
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
    pub async fn run(
        cluster: &LocalCluster,
        client: &Cluster,
        fixture: &LoadFixture,
        ledger: WriteLedger,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            acknowledged: check_writes_on_each_node(cluster, client, fixture, &ledger).await?,
            undecided: ledger.undecided.len() as u64,
            failed: ledger.failed,
            first_failure: ledger.first_failure,
            digests_equal: replicas_are_equal(cluster).await?,
            overlaps: find_overlaps(client).await?,
        })
    }

    /// Whether no write is lost, undecided or failed, all replicas are equal, and nobody is double-booked.
    pub fn passed(&self) -> bool {
        self.acknowledged.values().all(AcknowledgedWritesReport::passed)
            && (self.undecided, self.failed) == (0, 0)
            && self.digests_equal
            && self.overlaps.passed()
    }

    /// Prints the results.
    pub fn print(&self) {
        for (node, report) in &self.acknowledged {
            let all = report.bookings + report.records;
            print_line(&format!(
                "{node}: {} of {all} acknowledged writes there, {} lost, {} different, {} unexpected: {}",
                report.found,
                report.missing,
                report.different,
                report.unexpected,
                pass_or_fail(report.passed())
            ));
        }
        let first = self.first_failure.as_deref().map(|first| format!(", first: {first}")).unwrap_or_default();
        print_line(&format!("undecided {}, failed {}{first}", self.undecided, self.failed));
        print_replica_checks(self.digests_equal, &self.overlaps);
    }
}

/// Looks for every acknowledged write on each node that has the root key.
pub async fn check_writes_on_each_node(
    cluster: &LocalCluster,
    client: &Cluster,
    fixture: &LoadFixture,
    ledger: &WriteLedger,
) -> anyhow::Result<BTreeMap<String, AcknowledgedWritesReport>> {
    cluster.wait_until_settled().await?;
    let mut found = BTreeMap::new();
    for node in cluster.nodes().iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        found.insert(node.name().to_owned(), check_acknowledged_writes(&only, fixture, ledger).await?);
    }
    Ok(found)
}

/// Whether all nodes have the same rows and the same audit trail at the same applied index.
pub async fn replicas_are_equal(cluster: &LocalCluster) -> anyhow::Result<bool> {
    let digests = cluster.digests().await?;
    let of_all = digests.len() == cluster.nodes().len();
    Ok(of_all
        && digests.windows(2).all(|pair| {
            (pair[0].applied_index, &pair[0].content, &pair[0].chain)
                == (pair[1].applied_index, &pair[1].content, &pair[1].chain)
        }))
}

/// Prints whether the replicas are equal and whether anybody is double-booked.
pub fn print_replica_checks(are_equal: bool, overlaps: &OverlapReport) {
    print_line(&format!("copies equal: {}", pass_or_fail(are_equal)));
    print_line(&format!(
        "nobody booked twice in {} bookings: {}",
        overlaps.appointments,
        pass_or_fail(overlaps.passed())
    ));
}
