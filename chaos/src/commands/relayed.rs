//! `chaos relayed`: compares the download rate of one image directly from a unit and through the off-site node's relay.
//!
//! ```text
//! direct    centro ── thin, late ──────────────────────► this program
//! relayed   centro ── thin, late ──► cofre ── thin, late ──► this program
//! ```

use crate::process::link_faults::LinkFaults;
use crate::process::nat::RELAY_NODE;
use crate::process::testbed::Testbed;
use anyhow::Context as _;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_net::config::{Context, KnownNode};
use plantao_node_local::local_cluster::load::{LoadFixture, WriteMix};
use plantao_proto::public::v1::ReadImageRequest;
use plantao_synthetic::bench::ImageGenerator;
use plantao_test_harness::command::{
    CommonOptions, Workspace, exit_code, parse_bytes, pass_or_fail, print_line, run_until_signal,
};
use plantao_test_harness::network::delay_proxy::DelayProxy;
use serde::Serialize;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::Instant;

/// The relayed rate must be at least this share of the direct one.
const RELAYED_SHARE_MIN: f64 = 0.5;
/// The port of the delay proxy in front of the unit's public port.
const PROXY_PORT: u16 = 7_600;
/// A port on which nothing listens, so that the client can reach the unit only through the relay.
const CLOSED_PORT: u16 = 7_700;

/// The options of `chaos relayed`.
#[derive(Debug, clap::Args)]
pub(crate) struct RelayedArgs {
    /// What each node can send, in Mbit/s.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    mbit: u32,
    /// The delay of each line in each direction, in milliseconds.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(0..=200))]
    delay_ms: u64,
    /// The size of the image.
    #[arg(long, default_value = "30MB", value_parser = parse_bytes)]
    bytes: u64,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct RelayedReport {
    schema_version: u32,
    direct_mbit: f64,
    relayed_mbit: f64,
    /// Raft terms that began while the image passed the relay. Late heartbeats would cause some.
    elections: u64,
    held: bool,
}

pub(crate) async fn run(arguments: &RelayedArgs) -> anyhow::Result<ExitCode> {
    let workspace = arguments.common.workspace()?;
    run_until_signal(compare_download_rates(arguments, &workspace)).await
}

async fn compare_download_rates(arguments: &RelayedArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut testbed = Testbed::start_with_link_faults(workspace, "chaos relayed").await?;
    let client = testbed.cluster.connect(&ConnectOptions::default())?;
    let fixture = LoadFixture::register(&client, WriteMix::Ordinary).await?;
    let patient = *fixture.patients().first().context("a stage without patients")?;
    let images = ImageGenerator::prepare(&client, fixture.unit(), patient, usize::try_from(arguments.bytes)?).await?;
    let image = images.put_image(&client).await?;

    let delay_ms = [arguments.delay_ms; 2];
    testbed.set_link_faults(&LinkFaults { delay_ms, ..LinkFaults::default() })?;
    let virtual_network = testbed.virtual_network()?;
    (0..=RELAY_NODE).try_for_each(|node| virtual_network.limit_rate(node, Some(arguments.mbit * 1_000)))?;
    let of_unit = |port| SocketAddr::from((virtual_network.address(0), port));
    let proxy_address = of_unit(PROXY_PORT);
    let closed_address = of_unit(CLOSED_PORT).to_string();
    let mut proxy =
        DelayProxy::start(&virtual_network.command_prefix(0), proxy_address, virtual_network.endpoints(0).public, 0)?;
    proxy.set_delay(delay_ms)?;
    let known_node = |node: usize, endpoint: String| KnownNode {
        id: testbed.cluster.nodes()[node].id(),
        endpoint,
        peer_address: virtual_network.endpoints(node).called_at.to_string(),
        behind_nat: node != RELAY_NODE,
    };
    let nodes = vec![
        known_node(0, closed_address.clone()),
        known_node(RELAY_NODE, virtual_network.endpoints(RELAY_NODE).public.to_string()),
    ];

    let context = testbed.cluster.context("sistema");
    let direct_mbit =
        measure_download_mbit(&Context { endpoints: vec![proxy_address.to_string()], ..context.clone() }, image)
            .await?;
    testbed.move_behind_nat().await?;
    let first_term = current_term(&client).await?;
    let relayed_mbit =
        measure_download_mbit(&Context { endpoints: vec![closed_address], nodes, ..context }, image).await?;
    let elections = current_term(&client).await? - first_term;

    let held = relayed_mbit >= direct_mbit * RELAYED_SHARE_MIN && elections == 0;
    print_line(&format!("lines of {} Mbit/s with {} ms each way", arguments.mbit, arguments.delay_ms));
    print_line(&format!(
        "direct: {direct_mbit:.1} Mbit/s; relayed: {relayed_mbit:.1} Mbit/s; elections meanwhile: {elections}"
    ));
    print_line(&format!("at least half as fast, without an election: {}", pass_or_fail(held)));
    arguments.common.write_json(&RelayedReport { schema_version: 1, direct_mbit, relayed_mbit, elections, held })?;
    testbed.cluster.stop_all().await?;
    Ok(exit_code(held))
}

/// Downloads the image and returns the rate in Mbit/s, including the time to connect.
async fn measure_download_mbit(context: &Context, image: Id) -> anyhow::Result<f64> {
    let client = Cluster::open(context, &ConnectOptions::default())?;
    let started_at = Instant::now();
    let request = ReadImageRequest { image_id: image.to_wire(), ..ReadImageRequest::default() };
    let header = client.read_image(request, |_| Ok(())).await?;
    Ok(header.length as f64 * 8.0 / 1e6 / started_at.elapsed().as_secs_f64())
}

async fn current_term(client: &Cluster) -> anyhow::Result<u64> {
    Ok(client.admin_nodes().get(RELAY_NODE).context("no off-site node")?.get_status().await?.term)
}
