//! `chaos growth`: alternates the same load between a cluster with a million records and 100,000 bookings and a cluster with a
//! tenth of that, on one machine. The cost of an operation must not grow with the data, and memory must stay within its limit.
//!
//! ```text
//! fill both ─► writes, bookings, reads:  small, large, large, small, …  medians ─► writes while the large one makes a snapshot
//!          └► how long nodes of the large one take to start
//! ```
//! The small cluster is not empty, because a new cluster has no stored responses to expire and no tables to compact. Later every
//! write pays for both, whatever the amount of data. A snapshot reads everything and is rare, so it is measured separately.

use crate::alternation::{RunResult, SystemMedians, TargetedNodes, kind_label, medians, throughput_ratio};
use crate::restarts::RestartReport;
use crate::{alternation, restarts};
use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_node_local::local_cluster::{ClusterOptions, LocalCluster, Timers};
use plantao_node_store::storage::fs::DataDir;
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions, BenchReport};
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use plantao_test_harness::machine::usage::peak_resident_bytes;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs;
use std::process::ExitCode;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const KINDS: [BenchKind; 3] = [BenchKind::Write, BenchKind::Book, BenchKind::Read];
/// The large cluster holds this many times the data of the small cluster.
const SMALL_SHARE: u64 = 10;
/// The large cluster must reach at least this fraction of the small cluster's throughput.
const RATE_MIN: f64 = 0.8;
/// A snapshot may raise the p99 write latency by at most this factor.
const SNAPSHOT_P99_MAX: f64 = 2.0;
/// After this many writes a node of any size has made a snapshot. The number includes a margin.
const SNAPSHOT_WRITES_MAX: u64 = 600_000;
/// How long a snapshot may take.
const SNAPSHOT_TIME_MAX: Duration = Duration::from_secs(600);
/// The memory limit for a node of the large cluster during the measurement.
const MEMORY_MAX: u64 = 300 << 20;
/// The pause after filling. Nodes return unused memory to the system, but not at once.
const PAUSE_AFTER_FILL: Duration = Duration::from_secs(30);
/// The number of clients that fill a cluster.
const FILL_CLIENTS: usize = 256;
/// The longest step of filling; progress is printed after each step.
const FILL_SECONDS_MAX: u64 = 20;
/// The approximate writes per second during filling, used to shorten the last step.
const FILL_RATE: u64 = 3_000;

/// The options of `chaos growth`.
#[derive(Debug, clap::Args)]
pub struct GrowthArgs {
    /// Records of the large cluster; the small one has a tenth.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..=100_000_000))]
    records: u64,
    /// Bookings of the large cluster.
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    bookings: u64,
    /// Programs that wait for each answer.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u16).range(1..=4_096))]
    clients: u16,
    /// How long each turn is measured.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// Turns of each side; the median counts.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..=100))]
    runs: u8,
    /// Only how long nodes of the large cluster take to start.
    #[arg(long)]
    starts_only: bool,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct GrowthRow {
    kind: BenchKind,
    small: SystemMedians,
    large: SystemMedians,
    /// The large cluster's throughput divided by the small cluster's.
    rate_ratio: f64,
}

/// Write performance of the large cluster during a snapshot.
#[derive(Debug, Serialize)]
struct WriteSpeedDuringSnapshot {
    write: SystemMedians,
    /// The p99 latency during a snapshot, divided by the p99 latency without a snapshot.
    p99_ratio: f64,
}

/// Resident bytes of a node.
#[derive(Clone, Copy, Debug, Serialize)]
struct PeakMemory {
    /// The peak during the measurement.
    most: u64,
    /// The peak since the node started, including filling at full speed and snapshots.
    ever: u64,
}

#[derive(Debug, Serialize)]
struct GrowthReport {
    schema_version: u32,
    /// The records in the large cluster before the first run.
    records: u64,
    bookings: u64,
    clients: u16,
    rows: Vec<GrowthRow>,
    /// `None` if no snapshot lasted long enough for a run.
    during_snapshot: Option<WriteSpeedDuringSnapshot>,
    /// The memory of each node of the large cluster.
    memory: BTreeMap<String, PeakMemory>,
    memory_goal_bytes: u64,
    starts: RestartReport,
    held: bool,
}

/// The results with `--starts-only`.
#[derive(Debug, Serialize)]
struct StartupTimeReport {
    schema_version: u32,
    records: u64,
    bookings: u64,
    starts: RestartReport,
    held: bool,
}

pub fn run(arguments: &GrowthArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        match arguments.starts_only {
            true => run_until_signal(measure_starts(arguments, &workspace)).await,
            false => run_until_signal(measure(arguments, &workspace)).await,
        }
    })
}

async fn measure_starts(arguments: &GrowthArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    fs::create_dir_all(&workspace.directory)?;
    let mut large = create_cluster(workspace, "large").await?;
    let records = fill_cluster(&large, BenchKind::Write, arguments.records).await?;
    let bookings = fill_cluster(&large, BenchKind::Book, arguments.bookings).await?;
    let starts = restarts::measure(&mut large).await?;
    arguments.common.write_json(&StartupTimeReport {
        schema_version: 2,
        records,
        bookings,
        starts,
        held: starts.held,
    })?;
    large.stop_all().await?;
    Ok(exit_code(starts.held))
}

async fn measure(arguments: &GrowthArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    fs::create_dir_all(&workspace.directory)?;
    let mut small = create_cluster(workspace, "small").await?;
    let mut large = create_cluster(workspace, "large").await?;
    fill_cluster(&small, BenchKind::Write, arguments.records / SMALL_SHARE).await?;
    fill_cluster(&small, BenchKind::Book, arguments.bookings / SMALL_SHARE).await?;
    let records = fill_cluster(&large, BenchKind::Write, arguments.records).await?;
    let bookings = fill_cluster(&large, BenchKind::Book, arguments.bookings).await?;
    // The memory used for filling at full speed is reported separately, so the nodes get time to release it.
    wait_for_no_snapshot([&small, &large]).await?;
    sleep(PAUSE_AFTER_FILL).await;
    print_line(&format!(
        "{records} records, {bookings} bookings, and a tenth of them; {} programs, {} turns of {} s each, medians",
        arguments.clients, arguments.runs, arguments.seconds
    ));
    print_line("           small                           large");
    print_line("kind       ops/s   p99 ms  CPU s/1000      ops/s   p99 ms  CPU s/1000   ratio");
    let filled = peak_memory_by_node(&large)?;
    let rows = compare_clusters(arguments, [&small, &large]).await?;
    rows.iter().for_each(|row| print_line(&format_row(row)));
    let measured = peak_memory_by_node(&large)?;
    let during_snapshot = during_snapshot(arguments, &large, &rows[0].large).await?;
    match &during_snapshot {
        Some(WriteSpeedDuringSnapshot { write, p99_ratio }) => print_line(&format!(
            "writes while a snapshot is made: {:.0} ops/s, p99 {:.2} ms, {p99_ratio:.2} times the usual",
            write.ops_per_second, write.p99_ms
        )),
        None => print_line("no snapshot took as long as a turn"),
    }
    let memory = combine_memory_peaks(&measured, &[filled, peak_memory_by_node(&large)?]);
    for (node, PeakMemory { most, ever }) in &memory {
        print_line(&format!("{node:<10} at most {:>4} MiB meanwhile, {:>4} MiB ever", most >> 20, ever >> 20));
    }
    let is_fast = rows.iter().all(|row| row.rate_ratio >= RATE_MIN && row.large.errors == 0);
    let is_even = during_snapshot.as_ref().is_none_or(|it| it.p99_ratio <= SNAPSHOT_P99_MAX);
    let is_small = memory.values().all(|memory| memory.most <= MEMORY_MAX);
    print_line(&format!(
        "at least {RATE_MIN} of the small network's rates: {}; p99 during a snapshot at most {SNAPSHOT_P99_MAX} times the usual: {}; at most {} MiB meanwhile: {}",
        pass_or_fail(is_fast),
        pass_or_fail(is_even),
        MEMORY_MAX >> 20,
        pass_or_fail(is_small)
    ));
    small.stop_all().await?;
    let starts = restarts::measure(&mut large).await?;
    let held = is_fast && is_even && is_small && starts.held;
    let (clients, memory_goal_bytes) = (arguments.clients, MEMORY_MAX);
    arguments.common.write_json(&GrowthReport {
        schema_version: 2,
        records,
        bookings,
        clients,
        rows,
        during_snapshot,
        memory,
        memory_goal_bytes,
        starts,
        held,
    })?;
    large.stop_all().await?;
    Ok(exit_code(held))
}

async fn create_cluster(workspace: &Workspace, name: &str) -> anyhow::Result<LocalCluster> {
    let cluster_name = name.parse().map_err(|_| anyhow::anyhow!("the cluster has no valid name"))?;
    let options = ClusterOptions::clinic(workspace.program.clone(), cluster_name, Timers::Lan);
    Ok(LocalCluster::create(&workspace.directory.join(name), &options).await?)
}

/// Runs operations of `kind` until at least `count` succeeded, and returns their number.
async fn fill_cluster(cluster: &LocalCluster, kind: BenchKind, count: u64) -> anyhow::Result<u64> {
    let mut held = 0;
    while held < count {
        let seconds = ((count - held) / FILL_RATE).clamp(1, FILL_SECONDS_MAX);
        let report = run_benchmark(cluster, kind, seconds).await?;
        held += report.ops;
        print_line(&format!("{}: {held:>9} of {count}, {:>6.0} a second", kind_label(kind), report.ops_per_second));
    }
    cluster.wait_until_settled().await?;
    Ok(held)
}

/// Runs operations of `kind` at full speed for `seconds`.
async fn run_benchmark(cluster: &LocalCluster, kind: BenchKind, seconds: u64) -> anyhow::Result<BenchReport> {
    let duration = Duration::from_secs(seconds);
    let options = BenchOptions { clients: FILL_CLIENTS, duration, warmup: Duration::ZERO, ..BenchOptions::new(kind) };
    Ok(bench::run_benchmark(&cluster.connect(&ConnectOptions::default())?, &options).await?)
}

/// Whether any node is writing a snapshot.
fn is_writing_snapshot(cluster: &LocalCluster) -> bool {
    cluster.nodes().iter().any(|node| {
        let files = fs::read_dir(DataDir::new(node.data_dir()).snapshots_dir()).into_iter().flatten().flatten();
        files.into_iter().any(|file| file.file_name().to_string_lossy().contains(".building"))
    })
}

/// Waits until no node is writing a snapshot.
async fn wait_for_no_snapshot(clusters: [&LocalCluster; 2]) -> anyhow::Result<()> {
    let ended = async {
        while clusters.into_iter().any(is_writing_snapshot) {
            sleep(Duration::from_millis(200)).await;
        }
    };
    timeout(SNAPSHOT_TIME_MAX, ended).await.context("a snapshot does not end")
}

/// Writes until a snapshot starts, then repeats the write benchmark while the snapshot lasts.
async fn during_snapshot(
    arguments: &GrowthArgs,
    large: &LocalCluster,
    usual: &SystemMedians,
) -> anyhow::Result<Option<WriteSpeedDuringSnapshot>> {
    let mut written = 0;
    while !is_writing_snapshot(large) && written < SNAPSHOT_WRITES_MAX {
        written += run_benchmark(large, BenchKind::Write, 2).await?.ops;
    }
    let duration = Duration::from_secs(arguments.seconds);
    let clients = usize::from(arguments.clients);
    let mut taken = Vec::new();
    while is_writing_snapshot(large) && taken.len() < usize::from(arguments.runs) {
        let (turn, _) =
            alternation::benchmark_plantao_once(large, TargetedNodes::All, BenchKind::Write, clients, duration).await?;
        taken.push(turn);
    }
    let write = medians(&taken, duration);
    Ok((!taken.is_empty()).then(|| WriteSpeedDuringSnapshot { write, p99_ratio: write.p99_ms / usual.p99_ms }))
}

/// Returns each node's peak resident bytes since the previous call.
fn peak_memory_by_node(cluster: &LocalCluster) -> anyhow::Result<BTreeMap<String, u64>> {
    let nodes = cluster.nodes().iter().map(|node| {
        let peak = peak_resident_bytes(node)?;
        let pid = node.pid().context("a node does not run")?;
        fs::write(format!("/proc/{pid}/clear_refs"), "5").context("the peak cannot be set back")?;
        Ok((node.name().to_owned(), peak))
    });
    nodes.collect()
}

/// Combines each node's peak during the measurement with its peaks before and after.
fn combine_memory_peaks(
    measured: &BTreeMap<String, u64>,
    others: &[BTreeMap<String, u64>],
) -> BTreeMap<String, PeakMemory> {
    let nodes = measured.iter().map(|(name, most)| {
        let ever = others.iter().filter_map(|peaks| peaks.get(name)).fold(*most, |ever, peak| ever.max(*peak));
        (name.clone(), PeakMemory { most: *most, ever })
    });
    nodes.collect()
}

/// Each round runs every kind of operation, so that drift affects all kinds alike. The cluster that goes first alternates.
async fn compare_clusters(arguments: &GrowthArgs, clusters: [&LocalCluster; 2]) -> anyhow::Result<Vec<GrowthRow>> {
    let duration = Duration::from_secs(arguments.seconds);
    let clients = usize::from(arguments.clients);
    let mut taken = KINDS.map(|_| [Vec::new(), Vec::new()]);
    for round in 0..usize::from(arguments.runs) {
        for (kind, taken) in KINDS.into_iter().zip(&mut taken) {
            for at in [round % 2, (round + 1) % 2] {
                wait_for_no_snapshot(clusters).await?;
                let (turn, _) =
                    alternation::benchmark_plantao_once(clusters[at], TargetedNodes::All, kind, clients, duration)
                        .await?;
                taken[at].push(turn);
            }
        }
    }
    let row = |(kind, [small, large]): (BenchKind, [Vec<RunResult>; 2])| {
        let (small, large) = (medians(&small, duration), medians(&large, duration));
        GrowthRow { kind, small, large, rate_ratio: throughput_ratio(&large, &small) }
    };
    Ok(KINDS.into_iter().zip(taken).map(row).collect())
}

fn format_row(row: &GrowthRow) -> String {
    let side = |side: &SystemMedians| {
        format!("{:>8.0} {:>8.2} {:>11.2}", side.ops_per_second, side.p99_ms, side.server_cpu_seconds_per_1000)
    };
    format!("{:<6}  {}   {} {:>7.2}", kind_label(row.kind), side(&row.small), side(&row.large), row.rate_ratio)
}
