//! `chaos relayed`: compares the download rate of one image directly from a unit and through the off-site node's relay.
//!
//! ```text
//! direct    centro ── thin, late ──────────────────────► this program
//! relayed   centro ── thin, late ──► cofre ── thin, late ──► this program
//! ```

use crate::process::cuts::Cuts;
use crate::process::nat::HUB;
use crate::process::site::Site;
use crate::relay::Relay;
use anyhow::Context as _;
use plantao_chaos_common::ground::{CommonOptions, Workspace, bytes, exit, pass_or_fail, say, until_signal};
use plantao_client::bench::Gallery;
use plantao_client::config::{Context, KnownNode};
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_node_local::local_network::load::{Stage, Work};
use plantao_proto::public::v1::ReadImageRequest;
use serde::Serialize;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::Instant;

/// The relayed rate must be at least this share of the direct one.
const SHARE_MIN: f64 = 0.5;
/// The port of the delay proxy in front of the unit's public port.
const LATE_PORT: u16 = 7_600;
/// A port on which nothing listens, so that the client can reach the unit only through the relay.
const CLOSED_PORT: u16 = 7_700;

/// The options of `chaos relayed`.
#[derive(Debug, clap::Args)]
pub(crate) struct Relayed {
    /// What each node can send, in Mbit/s.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    mbit: u32,
    /// The delay of each line in each direction, in milliseconds.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(0..=200))]
    delay_ms: u64,
    /// The size of the image.
    #[arg(long, default_value = "30MB", value_parser = bytes)]
    bytes: u64,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct Figures {
    schema_version: u32,
    direct_mbit: f64,
    relayed_mbit: f64,
    /// Raft terms that began while the image passed the relay. Late heartbeats would cause some.
    elections: u64,
    held: bool,
}

pub(crate) async fn run(arguments: &Relayed) -> anyhow::Result<ExitCode> {
    let workspace = arguments.common.workspace()?;
    until_signal(measure(arguments, &workspace)).await
}

async fn measure(arguments: &Relayed, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut site = Site::wired(workspace, "chaos relayed").await?;
    let cluster = site.network.connect(&ConnectOptions::default())?;
    let stage = Stage::prepare(&cluster, Work::Ordinary).await?;
    let patient = *stage.patients().first().context("a stage without patients")?;
    let gallery = Gallery::prepare(&cluster, stage.unit(), patient, usize::try_from(arguments.bytes)?).await?;
    let image = gallery.put(&cluster).await?;

    let late_ms = [arguments.delay_ms; 2];
    site.cut(&Cuts { late_ms, ..Cuts::default() })?;
    let wires = site.wires()?;
    (0..=HUB).try_for_each(|at| wires.limit_rate(at, Some(arguments.mbit * 1_000)))?;
    let of_unit = |port| SocketAddr::from((wires.address(0), port));
    let (late, closed) = (of_unit(LATE_PORT), of_unit(CLOSED_PORT).to_string());
    let mut line = Relay::start(&wires.words(0), late, wires.endpoints(0).public, 0)?;
    line.delay(late_ms)?;
    let known = |at: usize, endpoint: String| KnownNode {
        id: site.network.nodes()[at].id(),
        endpoint,
        peer_address: wires.endpoints(at).called_at.to_string(),
        behind_nat: at != HUB,
    };
    let nodes = vec![known(0, closed.clone()), known(HUB, wires.endpoints(HUB).public.to_string())];

    let context = site.network.context("sistema");
    let direct_mbit = rate(&Context { endpoints: vec![late.to_string()], ..context.clone() }, image).await?;
    site.move_behind_nat().await?;
    let before = term(&cluster).await?;
    let relayed_mbit = rate(&Context { endpoints: vec![closed], nodes, ..context }, image).await?;
    let elections = term(&cluster).await? - before;

    let held = relayed_mbit >= direct_mbit * SHARE_MIN && elections == 0;
    say(&format!("lines of {} Mbit/s with {} ms each way", arguments.mbit, arguments.delay_ms));
    say(&format!(
        "direct: {direct_mbit:.1} Mbit/s; relayed: {relayed_mbit:.1} Mbit/s; elections meanwhile: {elections}"
    ));
    say(&format!("at least half as fast, without an election: {}", pass_or_fail(held)));
    arguments.common.write(&Figures { schema_version: 1, direct_mbit, relayed_mbit, elections, held })?;
    site.network.stop_all().await?;
    Ok(exit(held))
}

/// Downloads the image and returns the rate in Mbit/s, including the time to connect.
async fn rate(context: &Context, image: Id) -> anyhow::Result<f64> {
    let (cluster, began) = (Cluster::open(context, &ConnectOptions::default())?, Instant::now());
    let request = ReadImageRequest { image_id: image.to_wire(), ..ReadImageRequest::default() };
    let header = cluster.read_image(request, |_| Ok(())).await?;
    Ok(header.length as f64 * 8.0 / 1e6 / began.elapsed().as_secs_f64())
}

async fn term(cluster: &Cluster) -> anyhow::Result<u64> {
    Ok(cluster.admin_nodes().get(HUB).context("no off-site node")?.get_status().await?.term)
}
