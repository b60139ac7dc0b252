//! `chaos-sim --uplink`: measures the leader's outgoing traffic to the other nodes, on slow links and without faults.
//!
//! ```text
//! the cluster forms ─► every link is limited ─► count idle traffic ─► count traffic while one client adds records
//! ```

use super::cluster::{SimCluster, SimOptions, simulation};
use anyhow::{Context as _, anyhow};
use plantao_net::identity::Kind;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{median_and_worst, millis};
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
pub(super) struct Figures {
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

pub(super) fn run(options: &SimOptions, line_kbit: u64) -> anyhow::Result<Figures> {
    let mut sim = simulation(options, TICK);
    let cluster = SimCluster::start(&mut sim, options)?;
    let figures = Rc::new(RefCell::new(None));
    let measured = Rc::clone(&figures);
    sim.client("desk", async move {
        measured.replace(Some(Box::pin(measure(&cluster, line_kbit)).await));
        Ok(())
    });
    sim.run().map_err(|error| anyhow!("{error}"))?;
    figures.take().context("the measurement did not end")?
}

async fn measure(cluster: &SimCluster, line_kbit: u64) -> anyhow::Result<Figures> {
    let nodes = cluster.options.nodes;
    let joining = async {
        while !cluster.is_fully_formed() {
            sleep(Duration::from_secs(1)).await;
        }
    };
    timeout(JOINING_MAX * u32::try_from(nodes)?, joining).await.context("the network does not make itself")?;
    let leader = cluster.leader_now().context("nobody leads")?;
    // Connect through another node, so that the leader sends nothing to the client.
    let booking_client = BookingClient::open(cluster.client(Kind::Integration, leader)?).await?;
    cluster.links.values().for_each(|link| link.limit(line_kbit * 1_000));
    sleep(WARM_UP_TIME).await;

    let link = &cluster.links[&leader];
    let kbit = |bytes: u64, time: Duration| bytes * 8 / millis(time);
    let before = link.sent_bytes();
    sleep(MEASURED_TIME).await;
    let idle = link.sent_bytes() - before;

    let began = Instant::now();
    let mut turns = interval(WRITE_EVERY);
    let mut times = Vec::new();
    while began.elapsed() < MEASURED_TIME {
        let sent = turns.tick().await;
        booking_client.add_record(DOCUMENT_BYTES).await?;
        times.push(millis(sent.elapsed()));
    }
    let busy = link.sent_bytes() - before - idle;
    let time = began.elapsed();
    let of_writes = busy.saturating_sub(idle * millis(time) / millis(MEASURED_TIME));
    let (write_median_ms, write_worst_ms) = median_and_worst(times.iter().copied());
    Ok(Figures {
        nodes,
        line_kbit,
        idle_kbit: kbit(idle, MEASURED_TIME),
        busy_kbit: kbit(busy, time),
        bytes_per_write_and_node: of_writes / times.len() as u64 / (nodes - 1),
        write_median_ms,
        write_worst_ms,
        is_same_leader: cluster.leader_now() == Some(leader),
    })
}
