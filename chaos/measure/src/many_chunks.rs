//! `chaos many-chunks`: fills two units and an off-site node with many image chunks. It then measures the time of `plantao
//! status` and `plantao compliance 321`, each node's scrub rate against its budget, and each node's memory. With `--dir` the
//! cluster is kept, and a later run adds only the missing chunks.

use anyhow::{Context, bail};
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{LoadFixture, WriteMix};
use plantao_node_local::local_cluster::{ClusterOptions, LocalCluster, Timers};
use plantao_synthetic::bench::ImageGenerator;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, find_program, median_and_worst, parse_bytes, pass_or_fail,
    print_line, run_until_signal,
};
use plantao_test_harness::machine::usage::{bytes_read_so_far, peak_resident_bytes};
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The next three limits are the goals that the run checks.
const STATUS_MAX: Duration = Duration::from_secs(1);
const PROOF_MAX: Duration = Duration::from_secs(5);
const MEMORY_MAX: u64 = 256 << 20;
/// How many times `status` and `compliance 321` are run.
const STATUS_RUNS: usize = 5;
const PROOF_RUNS: usize = 3;
/// The length of one measurement of the scrub rate.
const SCRUB_TIME: Duration = Duration::from_secs(20);
/// After a start, a node also reads to compare its expected chunks with its stored ones. The scrub rate is measured again until
/// that ends, at most this many times.
const SCRUB_SAMPLES_MAX: usize = 6;
/// The factor by which reads may exceed the scrub budget. It covers a node's other reads and one second of saved-up budget.
const SCRUB_TOLERANCE: f64 = 1.15;
/// How long copies may take to be everywhere once all images are acknowledged.
const COPIES_MAX: Duration = Duration::from_secs(900);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Progress is printed after this many images.
const PROGRESS_EVERY: u64 = 10_000;

/// The options of `chaos many-chunks`.
#[derive(Debug, clap::Args)]
pub struct ManyChunksArgs {
    /// Chunks that each node is to hold; each is an image of its own.
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    chunks: u64,
    /// Bytes of each, as 64KiB; at most a chunk.
    #[arg(long, default_value = "16KiB", value_parser = parse_bytes)]
    bytes: u64,
    /// Programs that store at once.
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=1_024))]
    clients: u32,
    /// Budget of the scrub in bytes a second, as 4MiB.
    #[arg(long, default_value = "4MiB", value_parser = parse_bytes)]
    scrub_rate: u64,
    /// `plantao`; default: the one beside this program.
    #[arg(long, value_name = "FILE")]
    cli: Option<PathBuf>,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct NodeChunkMeasurements {
    /// The chunks that the node should hold; each has a receipt.
    chunks: u64,
    /// The time from process start until the node is ready, with all chunks stored.
    start_ms: u64,
    /// The bytes per second that the node read while no client sent requests.
    scrub_bytes_per_second: u64,
    /// The peak memory while images were stored; the next field has the peak since the restart that followed.
    resident_storing_bytes: u64,
    resident_peak_bytes: u64,
}

#[derive(Debug, Serialize)]
struct ManyChunksReport {
    schema_version: u32,
    chunks: u64,
    image_bytes: u64,
    stored: u64,
    /// The time from the first upload to the last acknowledgement.
    storing_ms: u64,
    /// The time from the last acknowledgement until every node had its copies.
    copying_ms: u64,
    status_ms: Vec<u64>,
    status_goal_ms: u64,
    proof_ms: Vec<u64>,
    proof_goal_ms: u64,
    /// The exit codes of `plantao compliance 321`; 0 means that the rule holds.
    proof_codes: Vec<Option<i32>>,
    scrub_budget: u64,
    /// The time from the nodes' start until only the scrub was reading.
    calm_after_ms: u64,
    memory_goal_bytes: u64,
    nodes: BTreeMap<String, NodeChunkMeasurements>,
    held: bool,
}

pub fn run(arguments: &ManyChunksArgs) -> CommandRun<'_> {
    Box::pin(async move {
        if !(140..=1 << 20).contains(&arguments.bytes) {
            bail!("--bytes is from 140 to 1MiB: an image is to be one chunk");
        }
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &ManyChunksArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let program = find_program(arguments.cli.as_deref(), "plantao", "--cli")?;
    let simulated = || "chunks.simulated_media=true".to_owned();
    let mut local_cluster = if LocalCluster::exists(&workspace.directory) {
        let mut local_cluster = LocalCluster::open(&workspace.directory, workspace.program.clone(), vec![simulated()])?;
        local_cluster.start_all().await?;
        local_cluster.wait_until_settled().await?;
        local_cluster
    } else {
        let options = ClusterOptions { settings: vec![simulated()], ..workspace.clinic_options(Timers::Wan)? };
        LocalCluster::create(&workspace.directory, &options).await?
    };
    let connections = usize::try_from(arguments.clients)?.div_ceil(8);
    let cluster = local_cluster.connect(&ConnectOptions { connections, ..ConnectOptions::default() })?;
    let (there, _) = chunk_and_backlog_counts(&cluster).await?;
    let lacking = arguments.chunks.saturating_sub(there);
    let started = Instant::now();
    if lacking > 0 {
        upload_images(&cluster, arguments, lacking).await?;
    }
    let storing = started.elapsed();
    let copying = Instant::now();
    wait_for_empty_backlog(&cluster, copying + COPIES_MAX).await?;
    let copying = copying.elapsed();
    let (held, _) = chunk_and_backlog_counts(&cluster).await?;
    print_line(&format!(
        "{held} chunks on every node; {lacking} stored in {:.1} s, copied {:.1} s later",
        storing.as_secs_f64(),
        copying.as_secs_f64()
    ));
    let while_storing: Vec<u64> =
        local_cluster.nodes().iter().map(peak_resident_bytes).collect::<anyhow::Result<_>>()?;
    // After the restart a scrubbed copy is due again at once, so that the scrub always has work.
    let rate = format!("chunks.scrub_rate={} B", arguments.scrub_rate);
    local_cluster.stop_all().await?;
    local_cluster.set_settings(vec![simulated(), rate, "chunks.scrub_interval=1s".to_owned()]);
    let starts = local_cluster.start_all().await?;
    local_cluster.wait_until_settled().await?;
    let (scrub, calm_after) = measure_scrub_rates(&local_cluster, arguments.scrub_rate).await?;
    print_line(&format!("reads are those of the scrub alone {} s after the start", calm_after.as_secs()));
    let operator = CliRunner::for_cluster(&local_cluster, &program);
    let (mut status_ms, mut proof_ms, mut proof_codes) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..STATUS_RUNS {
        status_ms.push(millis(operator.run_ok(&["-o", "json", "status"]).await?.took));
    }
    for _ in 0..PROOF_RUNS {
        let output = operator.run(&["compliance", "321"]).await?;
        if proof_ms.is_empty() {
            print_line(output.stdout.trim_end());
            print_line(output.stderr.trim_end());
        }
        proof_ms.push(millis(output.took));
        proof_codes.push(output.code);
    }
    let mut nodes = BTreeMap::new();
    let of_nodes = local_cluster.nodes().iter().zip(scrub).zip(while_storing).zip(starts);
    for (((node, scrub_bytes_per_second), while_storing), start) in of_nodes {
        let figures = NodeChunkMeasurements {
            chunks: held,
            start_ms: millis(start),
            scrub_bytes_per_second,
            resident_storing_bytes: while_storing,
            resident_peak_bytes: peak_resident_bytes(node)?,
        };
        nodes.insert(node.name().to_owned(), figures);
    }
    let mut figures = ManyChunksReport {
        schema_version: 1,
        chunks: held,
        image_bytes: arguments.bytes,
        stored: lacking,
        storing_ms: millis(storing),
        copying_ms: millis(copying),
        status_ms,
        status_goal_ms: millis(STATUS_MAX),
        proof_ms,
        proof_goal_ms: millis(PROOF_MAX),
        proof_codes,
        scrub_budget: arguments.scrub_rate,
        calm_after_ms: millis(calm_after),
        memory_goal_bytes: MEMORY_MAX,
        nodes,
        held: false,
    };
    figures.held = print_summary(&figures);
    arguments.common.write_json(&figures)?;
    local_cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

async fn wait_for_empty_backlog(client: &Cluster, deadline: Instant) -> anyhow::Result<()> {
    loop {
        let (_, backlog) = chunk_and_backlog_counts(client).await?;
        if backlog == 0 {
            return Ok(());
        }
        if Instant::now() > deadline {
            bail!("{backlog} copies are still missing after {} s", COPIES_MAX.as_secs());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Asks a unit for the smallest number of chunks that any node should hold, and for the missing receipts summed over all nodes.
async fn chunk_and_backlog_counts(client: &Cluster) -> anyhow::Result<(u64, u64)> {
    let status = client.admin_nodes().first().context("no admin plane")?.get_status().await?;
    let images = status.images.as_ref().context("a unit knows nothing of images")?;
    let expected = images.nodes.iter().map(|node| node.expected_chunks).min().unwrap_or(0);
    Ok((expected, images.nodes.iter().map(|node| node.backlog_chunks).sum()))
}

/// Uploads `count` images through both units, as clients do.
async fn upload_images(cluster: &Cluster, arguments: &ManyChunksArgs, count: u64) -> anyhow::Result<()> {
    let fixture = LoadFixture::register(cluster, WriteMix::Ordinary).await?;
    let size = usize::try_from(arguments.bytes)?;
    let mut galleries = Vec::new();
    for patient in fixture.patients() {
        galleries.push(ImageGenerator::prepare(cluster, fixture.unit(), *patient, size).await?);
    }
    let galleries = Arc::new(galleries);
    let next = Arc::new(AtomicU64::new(0));
    let started = Instant::now();
    let mut clients = JoinSet::new();
    for nth in 0..usize::try_from(arguments.clients)? {
        let cluster = cluster.for_nth_caller(nth);
        let (galleries, next) = (Arc::clone(&galleries), Arc::clone(&next));
        clients.spawn(async move {
            let gallery = &galleries[nth % galleries.len()];
            loop {
                let at = next.fetch_add(1, Ordering::Relaxed);
                if at >= count {
                    return Ok(());
                }
                gallery.put_image(&cluster).await?;
                if (at + 1).is_multiple_of(PROGRESS_EVERY) {
                    let per_second = (at + 1) as f64 / started.elapsed().as_secs_f64();
                    print_line(&format!("{} of {count} images, {per_second:.0} a second", at + 1));
                }
            }
        });
    }
    while let Some(client) = clients.join_next().await {
        let stored: Result<(), plantao_client::Error> = client?;
        stored?;
    }
    Ok(())
}

/// Returns each idle node's read rate in bytes per second, and the time until the extra reads after a start had ended.
async fn measure_scrub_rates(cluster: &LocalCluster, budget: u64) -> anyhow::Result<(Vec<u64>, Duration)> {
    let read = || cluster.nodes().iter().map(bytes_read_so_far).collect::<anyhow::Result<Vec<u64>>>();
    let mut rates = Vec::new();
    let started_at = Instant::now();
    for _ in 0..SCRUB_SAMPLES_MAX {
        let before = read()?;
        let started = Instant::now();
        tokio::time::sleep(SCRUB_TIME).await;
        let after = read()?;
        let took = started.elapsed();
        let rate = |(after, before): (u64, u64)| (after.saturating_sub(before) as f64 / took.as_secs_f64()) as u64;
        rates = after.into_iter().zip(before).map(rate).collect();
        if rates.iter().all(|rate| is_within_budget(*rate, budget)) {
            return Ok((rates, started.duration_since(started_at)));
        }
    }
    Ok((rates, started_at.elapsed()))
}

/// Whether the scrub is reading, and stays within its budget.
fn is_within_budget(rate: u64, budget: u64) -> bool {
    rate > 0 && (rate as f64) < budget as f64 * SCRUB_TOLERANCE
}

fn print_summary(figures: &ManyChunksReport) -> bool {
    let mut held = true;
    let mut goal = |line: String, holds: bool| {
        held &= holds;
        print_line(&format!("{line}: {}", pass_or_fail(holds)));
    };
    let (median, worst) = median_and_worst(figures.status_ms.iter().copied());
    let line = format!("plantao status: median {median} ms, worst {worst} ms (below {})", figures.status_goal_ms);
    goal(line, worst < figures.status_goal_ms);
    let (median, worst) = median_and_worst(figures.proof_ms.iter().copied());
    let line =
        format!("plantao compliance 321: median {median} ms, worst {worst} ms (below {})", figures.proof_goal_ms);
    goal(line, worst < figures.proof_goal_ms);
    goal(
        format!("its verdict: exit {:?}", figures.proof_codes),
        figures.proof_codes.iter().all(|code| *code == Some(0)),
    );
    for (name, node) in &figures.nodes {
        let (rate, budget) = (node.scrub_bytes_per_second, figures.scrub_budget);
        let line = format!("{name}: scrub reads {rate} bytes a second of {budget}");
        goal(line, is_within_budget(rate, budget));
        let peak = node.resident_peak_bytes;
        let most = figures.memory_goal_bytes;
        let storing = node.resident_storing_bytes >> 20;
        let line = format!("{name}: at most {} MiB resident since its start (at most {})", peak >> 20, most >> 20);
        goal(line, peak <= most);
        print_line(&format!(
            "{name}: ready {} ms after its start; {storing} MiB resident while storing",
            node.start_ms
        ));
    }
    held
}
