//! `chaos straggler`: stops the off-site node while the units write up to a million entries, then restarts it while writes
//! continue. Measures how long the node takes to catch up through a snapshot, and how much disk space each node needs.
//!
//! ```text
//! off-site node stopped ─► programs write N entries ─► disks looked at ─► started, programs write on ─► caught up, copies equal
//! ```

use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::{LocalCluster, Node, Timers};
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions};
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

const CLIENTS: usize = 64;
/// The clients while the node catches up: an ordinary day's load, not a benchmark.
const PROGRAMS_LATER: usize = 4;
/// The length of one burst of writes, after which progress is checked.
const BURST_LENGTH: Duration = Duration::from_secs(10);
/// A node has caught up when it lags by at most this many entries.
const CAUGHT_UP: u64 = 100;
const CATCH_UP_MAX: Duration = Duration::from_secs(1_800);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A node may use `DISK_FACTOR_MAX` the smallest size of rows plus snapshot on any node, plus `DISK_SLACK_BYTES` for the log between two
/// snapshots and for data that the engine has not compacted yet.
const DISK_FACTOR_MAX: u64 = 2;
const DISK_SLACK_BYTES: u64 = 2 << 30;

/// The options of `chaos straggler`.
#[derive(Debug, clap::Args)]
pub struct CatchUpArgs {
    /// The entries by which the off-site node lags.
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1_000..=10_000_000))]
    entries: u64,
    #[command(flatten)]
    common: CommonOptions,
}

/// The disk usage of a node, in bytes.
#[derive(Clone, Copy, Debug, Default, Serialize)]
struct DiskUsage {
    log: u64,
    state: u64,
    snapshots: u64,
}

impl DiskUsage {
    fn measure(node: &Node) -> Self {
        let bytes = |name: &str| bytes_below(&node.data_dir().join(name));
        Self { log: bytes("log"), state: bytes("state"), snapshots: bytes("snapshots") }
    }

    const fn total_bytes(&self) -> u64 {
        self.log + self.state + self.snapshots
    }

    const fn is_bounded(&self, live: u64) -> bool {
        self.total_bytes() <= DISK_FACTOR_MAX * live + DISK_SLACK_BYTES
    }
}

#[derive(Debug, Serialize)]
struct CatchUpReport {
    schema_version: u32,
    /// The entries by which the off-site node lagged when it restarted.
    behind: u64,
    writes_per_second: f64,
    /// The time from the start of the node's process until it reports ready.
    start_ms: u64,
    catch_up_ms: u64,
    /// The entries committed under the ordinary load while the node caught up.
    writes_meanwhile: u64,
    /// Each node's disk usage when the off-site node restarts; the next field has the usage after it caught up.
    disk_before: BTreeMap<String, DiskUsage>,
    disk_after: BTreeMap<String, DiskUsage>,
    digests_equal: bool,
    held: bool,
}

pub fn run(arguments: &CatchUpArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &CatchUpArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let options = workspace.clinic_options(Timers::Wan)?;
    let mut cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let away =
        cluster.nodes().iter().position(|node| !node.spec().keyed).context("a network without an off-site node")?;
    let begun_at = committed_index(&cluster).await?;
    cluster.stop(away).await?;
    print_line(&format!("{} is away while {CLIENTS} programs write", cluster.nodes()[away].name()));
    let started_at = Instant::now();
    let mut behind = 0;
    while behind < arguments.entries {
        let run = BenchOptions { duration: BURST_LENGTH, warmup: Duration::ZERO, ..bench_options(CLIENTS) };
        let report = bench::run_benchmark(&cluster.connect(&ConnectOptions::default())?, &run).await?;
        behind = committed_index(&cluster).await?.saturating_sub(begun_at);
        print_line(&format!(
            "{behind:>9} of {} entries, {:>6.0} writes a second",
            arguments.entries, report.ops_per_second
        ));
    }
    let writes_per_second = behind as f64 / started_at.elapsed().as_secs_f64();
    let disk_before = disk_usage_by_node(&cluster);
    print_disks("it comes back", &disk_before);
    let start_ms = millis(cluster.start(away).await?);
    let returned = Instant::now();
    let client = cluster.connect(&ConnectOptions::default())?;
    let later = BenchOptions { duration: CATCH_UP_MAX, warmup: Duration::ZERO, ..bench_options(PROGRAMS_LATER) };
    let ordinary = tokio::spawn(async move { bench::run_benchmark(&client, &later).await });
    let written_before = committed_index(&cluster).await?;
    let name = cluster.nodes()[away].name().to_owned();
    let mut last_printed = Instant::now();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let left = cluster.lag_by_node().await?.get(&name).copied();
        if left.is_some_and(|left| left <= CAUGHT_UP) {
            break;
        }
        anyhow::ensure!(returned.elapsed() < CATCH_UP_MAX, "it has not caught up within {CATCH_UP_MAX:?}");
        anyhow::ensure!(cluster.crashed_nodes().is_empty(), "a node ended by itself");
        if last_printed.elapsed() > BURST_LENGTH {
            last_printed = Instant::now();
            print_line(&format!("{:>9} entries behind", left.unwrap_or(behind)));
        }
    }
    let catch_up_ms = millis(returned.elapsed());
    let writes_meanwhile = committed_index(&cluster).await?.saturating_sub(written_before);
    ordinary.abort();
    cluster.wait_until_settled().await?;
    let digests = cluster.digests().await?;
    let digests_equal =
        digests.windows(2).all(|pair| pair[0].content == pair[1].content && pair[0].chain == pair[1].chain);
    let disk_after = disk_usage_by_node(&cluster);
    print_disks("it has caught up", &disk_after);
    // All nodes hold the same rows, in two different engines, so the smallest size is the baseline.
    let live = disk_after.values().map(|disk| disk.state + disk.snapshots).min().unwrap_or(0);
    let is_bounded = |disks: &BTreeMap<String, DiskUsage>| disks.values().all(|disk| disk.is_bounded(live));
    let figures = CatchUpReport {
        schema_version: 1,
        behind,
        writes_per_second,
        start_ms,
        catch_up_ms,
        writes_meanwhile,
        digests_equal,
        held: digests_equal && writes_meanwhile > 0 && is_bounded(&disk_before) && is_bounded(&disk_after),
        disk_before,
        disk_after,
    };
    print_line(&format!(
        "{} entries behind, ready in {} ms, caught up after {:.1} s, {} entries committed meanwhile; copies equal: {}; disks: {}",
        figures.behind,
        figures.start_ms,
        figures.catch_up_ms as f64 / 1e3,
        figures.writes_meanwhile,
        pass_or_fail(figures.digests_equal),
        pass_or_fail(figures.held)
    ));
    arguments.common.write_json(&figures)?;
    cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

fn bench_options(clients: usize) -> BenchOptions {
    BenchOptions { clients, ..BenchOptions::new(BenchKind::Write) }
}

async fn committed_index(cluster: &LocalCluster) -> anyhow::Result<u64> {
    let leader = cluster.wait_for_leader().await?;
    let client = cluster.connect(&ConnectOptions::default())?;
    let admin = client.admin_nodes().get(leader).context("a node without an admin plane")?;
    Ok(admin.get_status().await?.committed_index)
}

fn disk_usage_by_node(cluster: &LocalCluster) -> BTreeMap<String, DiskUsage> {
    cluster.nodes().iter().map(|node| (node.name().to_owned(), DiskUsage::measure(node))).collect()
}

/// Returns the total size of the files below `directory`. Files that vanish during the walk count as 0.
fn bytes_below(directory: &Path) -> u64 {
    let Ok(entries) = fs::read_dir(directory) else { return 0 };
    let sizes = entries.flatten().map(|entry| match entry.file_type() {
        Ok(kind) if kind.is_dir() => bytes_below(&entry.path()),
        Ok(kind) if kind.is_file() => entry.metadata().map_or(0, |metadata| metadata.len()),
        _ => 0,
    });
    sizes.sum()
}

fn print_disks(when: &str, disks: &BTreeMap<String, DiskUsage>) {
    print_line(&format!("{when:<20} MiB of log, rows, snapshots"));
    for (node, disk) in disks {
        print_line(&format!("  {node:<18} {:>6} {:>6} {:>6}", disk.log >> 20, disk.state >> 20, disk.snapshots >> 20));
    }
}
