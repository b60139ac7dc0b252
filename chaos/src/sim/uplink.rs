//! `chaos-sim --uplink`: measures the leader's outgoing traffic to the other nodes, on slow links and without faults.
//!
//! ```text
//! the cluster forms ─► every link is limited ─► count idle traffic ─► count traffic while one client adds records
//! ```

use super::cluster::{SimCluster, SimOptions, build_simulation};
use anyhow::{Context as _, anyhow};
use plantao_net::identity::ClientRole;
use plantao_net::time::millis;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::median_and_worst;
use serde::Serialize;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, interval, sleep, timeout};

const TICK: Duration = Duration::from_millis(10);
/// Timeout per node, because nodes join one by one.
const JOINING_MAX: Duration = Duration::from_secs(30);
/// The wait before measuring, until the traffic from the last node's start has died down.
const WARM_UP_TIME: Duration = Duration::from_secs(6);
const MEASURED_TIME: Duration = Duration::from_secs(8);
/// The combined write rate of fifty busy units.
const WRITE_EVERY: Duration = Duration::from_millis(500);
const DOCUMENT_BYTES: usize = 500;

#[derive(Debug, Serialize)]
pub(super) struct UplinkReport {
    nodes: u64,
    line_kbit: u64,
    /// The leader's sending rate when idle, and (below) while a client adds records.
    idle_kbit: u64,
    busy_kbit: u64,
    /// The extra bytes that the leader sends per record and per other node.
    bytes_per_write_and_node: u64,
    write_median_ms: u64,
    write_worst_ms: u64,
    /// If the leader changed, the link was too slow and the figures mean little.
    is_same_leader: bool,
}

pub(super) fn run_uplink_measurement(options: &SimOptions, line_kbit: u64) -> anyhow::Result<UplinkReport> {
    let mut sim = build_simulation(options, TICK);
    let cluster = SimCluster::start(&mut sim, options)?;
    let figures = Rc::new(RefCell::new(None));
    let measured = Rc::clone(&figures);
    sim.client("desk", async move {
        measured.replace(Some(Box::pin(measure_uplink(&cluster, line_kbit)).await));
        Ok(())
    });
    sim.run().map_err(|error| anyhow!("{error}"))?;
    figures.take().context("the measurement did not end")?
}

async fn measure_uplink(cluster: &SimCluster, line_kbit: u64) -> anyhow::Result<UplinkReport> {
    let nodes = cluster.options.nodes;
    let joining = async {
        while !cluster.is_fully_formed() {
            sleep(Duration::from_secs(1)).await;
        }
    };
    timeout(JOINING_MAX * u32::try_from(nodes)?, joining).await.context("the network does not make itself")?;
    let leader = cluster.leader_with_majority().context("nobody leads")?;
    // Connect through another node, so that the leader sends nothing to the client.
    let booking_client = BookingClient::register(cluster.connect_as(ClientRole::Integration, leader)?).await?;
    cluster.links.values().for_each(|link| link.limit_rate(line_kbit * 1_000));
    sleep(WARM_UP_TIME).await;

    let link = &cluster.links[&leader];
    let kbit = |bytes: u64, time: Duration| bytes * 8 / millis(time);
    let initial_bytes = link.sent_bytes();
    sleep(MEASURED_TIME).await;
    let idle = link.sent_bytes() - initial_bytes;

    let started_at = Instant::now();
    let mut turns = interval(WRITE_EVERY);
    let mut times = Vec::new();
    while started_at.elapsed() < MEASURED_TIME {
        let sent = turns.tick().await;
        booking_client.add_record(DOCUMENT_BYTES).await?;
        times.push(millis(sent.elapsed()));
    }
    let busy = link.sent_bytes() - initial_bytes - idle;
    let time = started_at.elapsed();
    let write_bytes = busy.saturating_sub(idle * millis(time) / millis(MEASURED_TIME));
    let (write_median_ms, write_worst_ms) = median_and_worst(times.iter().copied());
    Ok(UplinkReport {
        nodes,
        line_kbit,
        idle_kbit: kbit(idle, MEASURED_TIME),
        busy_kbit: kbit(busy, time),
        bytes_per_write_and_node: write_bytes / times.len() as u64 / (nodes - 1),
        write_median_ms,
        write_worst_ms,
        is_same_leader: cluster.leader_with_majority() == Some(leader),
    })
}
