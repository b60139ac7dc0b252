//! Compares two systems by loading them alternately, for a few seconds (a turn) each. A machine's speed drifts by more than most
//! of the measured differences, so the systems alternate and each is judged by the median of its turns.

use plantao_client::{Cluster, ConnectOptions};
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions};
use procfs_core::FromRead as _;
use procfs_core::process::Stat;
use serde::Serialize;
use std::time::Duration;

/// The connection count with which the published reference figures were measured.
pub(crate) const CONNECTIONS: usize = 16;
pub(crate) const WARMUP: Duration = Duration::from_secs(1);
/// The unit of CPU time in `/proc/<pid>/stat`, which is the same on every Linux machine.
const TICKS_PER_SECOND: f64 = 100.0;

/// The nodes that benchmark clients connect to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum TargetedNodes {
    /// All nodes, round-robin.
    All,
    Leader,
    Follower,
}

impl TargetedNodes {
    /// Whether clients connect to a node with this role.
    pub(crate) const fn includes_node(self, is_leader: bool) -> bool {
        match self {
            Self::All => true,
            Self::Leader => is_leader,
            Self::Follower => !is_leader,
        }
    }
}

/// The results of one turn.
pub(crate) struct RunResult {
    pub(crate) ops_per_second: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    pub(crate) ops: u64,
    pub(crate) errors: u64,
    /// The CPU time of all servers, from before the turn until they finished the turn's work.
    pub(crate) server_seconds: f64,
}

/// The medians over the turns of one compared system.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct SystemMedians {
    pub(crate) ops_per_second: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    /// The CPU time of the three servers per 1,000 operations, without the clients' CPU time.
    pub(crate) server_cpu_seconds_per_1000: f64,
    pub(crate) errors: u64,
}

/// Runs one turn on a Plantão cluster. Also returns how many entries the slowest node had not applied when the clients stopped.
pub(crate) async fn benchmark_plantao_once(
    cluster: &LocalCluster,
    target: TargetedNodes,
    kind: BenchKind,
    clients: usize,
    duration: Duration,
) -> anyhow::Result<(RunResult, u64)> {
    let options =
        BenchOptions { clients, duration, warmup: WARMUP, connections_max: CONNECTIONS, ..BenchOptions::new(kind) };
    let leader = cluster.wait_for_leader().await?;
    let mut context = cluster.context("sistema");
    let nodes = cluster.nodes().iter().enumerate();
    let places = nodes.filter(|(at, node)| node.spec().keyed && target.includes_node(*at == leader));
    context.endpoints = places.map(|(_, node)| node.public_address()).collect();
    let connections = options.connections_per_endpoint(context.endpoints.len());
    let client = Cluster::open(&context, &ConnectOptions { connections, ..ConnectOptions::default() })?;
    let servers: Vec<u32> = cluster.nodes().iter().filter_map(Node::pid).collect();
    let before = cpu_seconds(&servers)?;
    let report = bench::run_benchmark(&client, &options).await?;
    let behind = cluster.lag_by_node().await?.into_values().max().unwrap_or(0);
    // Waits for the nodes to catch up, because that CPU time belongs to this turn's operations.
    cluster.wait_until_settled().await?;
    let turn = RunResult {
        ops_per_second: report.ops_per_second,
        p50_ms: report.p50,
        p99_ms: report.p99,
        ops: report.ops,
        errors: report.errors,
        server_seconds: cpu_seconds(&servers)? - before,
    };
    Ok((turn, behind))
}

/// Returns the medians of `turns`. CPU time includes warm-up and setup, but the operation count does not. The warm-up is
/// discounted at the measured rate; the setup (at most 1,200 operations) is not discounted.
pub(crate) fn medians(turns: &[RunResult], duration: Duration) -> SystemMedians {
    let stretch = (duration + WARMUP).as_secs_f64() / duration.as_secs_f64();
    let middle = |value: fn(&RunResult) -> f64| {
        let mut values: Vec<f64> = turns.iter().map(value).collect();
        values.sort_by(f64::total_cmp);
        values.get(values.len() / 2).copied().unwrap_or(0.0)
    };
    let per_thousand = middle(|turn| turn.server_seconds * 1_000.0 / (turn.ops.max(1) as f64));
    SystemMedians {
        ops_per_second: middle(|turn| turn.ops_per_second),
        p50_ms: middle(|turn| turn.p50_ms),
        p99_ms: middle(|turn| turn.p99_ms),
        server_cpu_seconds_per_1000: per_thousand / stretch,
        errors: turns.iter().map(|turn| turn.errors).sum(),
    }
}

/// Returns the throughput of `medians` divided by that of `than`, or 0 if `than` has no throughput.
pub(crate) fn throughput_ratio(side: &SystemMedians, than: &SystemMedians) -> f64 {
    if than.ops_per_second > 0.0 { side.ops_per_second / than.ops_per_second } else { 0.0 }
}

/// Returns the label of a benchmark kind in printed tables.
pub(crate) const fn kind_label(kind: BenchKind) -> &'static str {
    match kind {
        BenchKind::Write => "write",
        BenchKind::Book => "book",
        _ => "read",
    }
}

/// Returns the total user and system CPU time of `processes`, in seconds.
pub(crate) fn cpu_seconds(processes: &[u32]) -> anyhow::Result<f64> {
    let mut ticks = 0;
    for process in processes {
        let stat = Stat::from_file(format!("/proc/{process}/stat"))?;
        ticks += stat.utime + stat.stime;
    }
    Ok(ticks as f64 / TICKS_PER_SECOND)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn benchmark_result_is_the_median_of_its_turns() {
        let turn = |ops: u64, server_seconds: f64| RunResult {
            ops_per_second: ops as f64,
            p50_ms: 1.0,
            p99_ms: 2.0,
            ops,
            errors: 1,
            server_seconds,
        };
        let side = medians(&[turn(1_000, 2.0), turn(3_000, 3.0), turn(2_000, 8.0)], Duration::from_secs(1));
        assert_eq!((side.ops_per_second, side.errors), (2_000.0, 3));
        // Half of the CPU time belongs to the warm-up.
        assert_eq!(side.server_cpu_seconds_per_1000, 1.0);
    }
}
