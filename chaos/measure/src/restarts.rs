//! Measures the restart of a large cluster: of one node that is needed for a majority, and of all nodes at once. After a start a
//! node verifies every row, but it votes, accepts entries and forwards requests before the verification ends.

use anyhow::Context;
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::public::v1::{RegisterUnitRequest, Unit};
use plantao_test_harness::command::{pass_or_fail, print_line};
use serde::Serialize;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// How long a write may wait for a restarting node.
const WRITE_TIME_MAX: Duration = Duration::from_secs(3);
/// The measurement fails if no write succeeds within this time.
const START_TIME_MAX: Duration = Duration::from_secs(600);
const PAUSE: Duration = Duration::from_millis(20);

/// The times of one restart, measured from the start of the processes.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct RestartTimes {
    /// The time until a write was acknowledged through each restarted unit.
    write_ms: u64,
    /// The time until all rows were verified.
    ready_ms: u64,
}

/// The times for restarting one node and for restarting all nodes.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct RestartReport {
    /// A unit restarts while the third node is down, so no write can commit without that unit.
    one: RestartTimes,
    /// All nodes restart, as after a power cut.
    all: RestartTimes,
    write_max_ms: u64,
    pub(crate) held: bool,
}

/// Kills and restarts nodes to measure both cases. All nodes are running again at the end.
pub(crate) async fn measure(cluster: &mut LocalCluster) -> anyhow::Result<RestartReport> {
    let leader = cluster.wait_for_leader().await?;
    let others: Vec<usize> = (0..cluster.nodes().len()).filter(|at| *at != leader).collect();
    let is_unit = |at: &usize| cluster.nodes()[*at].spec().keyed;
    let back = others.iter().copied().find(is_unit).context("no unit follows")?;
    for at in &others {
        cluster.kill(*at).await?;
    }
    let single = time_start(cluster, &[back]).await?;
    for at in others {
        cluster.start(at).await?;
    }
    cluster.wait_until_settled().await?;
    cluster.kill_all().await?;
    let every: Vec<usize> = (0..cluster.nodes().len()).collect();
    let all = time_start(cluster, &every).await?;
    let held = single.write_ms <= millis(WRITE_TIME_MAX);
    print_line(&format!("one node starts: a write after {} ms, ready after {} ms", single.write_ms, single.ready_ms));
    print_line(&format!("all nodes start: a write after {} ms, ready after {} ms", all.write_ms, all.ready_ms));
    print_line(&format!("a write through one that starts within {WRITE_TIME_MAX:?}: {}", pass_or_fail(held)));
    Ok(RestartReport { one: single, all, write_max_ms: millis(WRITE_TIME_MAX), held })
}

async fn time_start(cluster: &mut LocalCluster, which: &[usize]) -> anyhow::Result<RestartTimes> {
    let started = Instant::now();
    let mut writes = JoinSet::new();
    for at in which {
        cluster.spawn(*at)?;
        let node = &cluster.nodes()[*at];
        if !node.spec().keyed {
            continue;
        }
        let mut context = cluster.context("sistema");
        context.endpoints = vec![node.public_address()];
        let retry = RetryPolicy { attempt_timeout: Duration::from_secs(1), pause_max: PAUSE, ..RetryPolicy::default() };
        let through = Cluster::open(&context, &ConnectOptions { retry, ..ConnectOptions::default() })?;
        writes.spawn(async move {
            let written = timeout(START_TIME_MAX, write_until_acknowledged(through)).await;
            written.context("nothing can be written through a node that was started")??;
            anyhow::Ok(started.elapsed())
        });
    }
    for at in which {
        cluster.wait_until_ready(*at).await?;
    }
    let ready_ms = millis(started.elapsed());
    let mut write_ms = 0;
    while let Some(written) = writes.join_next().await {
        write_ms = write_ms.max(millis(written??));
    }
    Ok(RestartTimes { write_ms, ready_ms })
}

/// Retries a write until it is acknowledged.
async fn write_until_acknowledged(through: Cluster) -> anyhow::Result<()> {
    loop {
        let id = Id::random()?;
        let unit = Unit {
            id: id.to_wire(),
            slug: format!("start-{}", &id.to_string()[..8]),
            name: "Start".to_owned(),
            ..Unit::default()
        };
        if through.register_unit(RegisterUnitRequest { header: None, unit: Some(unit) }).await.is_ok() {
            return Ok(());
        }
        sleep(PAUSE).await;
    }
}
