//! `chaos compare`: benchmarks a Plantão cluster and three etcd members alternately, with the same machine, disk, certificates
//! and client load. Plantão does more per operation: it encrypts, audits, checks the clinic's rules and keeps digests. A lagging
//! node fails the run, because throughput that leaves the off-site replica behind does not count. A single client's speed depends
//! on whether its node is the leader, so a single client is measured at both the leader and a follower.
//!
//! ```text
//! for each kind and number of programs:   etcd, ours, etcd, ours, …   medians of the rates, CPU of the three servers
//! ```

use crate::alternation;
use crate::alternation::{
    CONNECTIONS, RunResult, SystemMedians, TargetedNodes, WARMUP, cpu_seconds, kind_label, medians, throughput_ratio,
};
use crate::etcd::{BenchOperation, Etcd};
use plantao_node_local::local_cluster::{LocalCluster, Timers};
use plantao_synthetic::bench::{BenchKind, BenchOptions};
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use serde::Serialize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// When the clients stop, a node may lag by at most the entries written in this time.
const BEHIND_MAX: Duration = Duration::from_millis(500);

/// The options of `chaos compare`.
#[derive(Debug, clap::Args)]
pub struct CompareArgs {
    /// Programs that wait for each answer, one run for each number.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "1,64,256",
        value_parser = clap::value_parser!(u16).range(1..=4_096))]
    clients: Vec<u16>,
    /// How long each run is measured.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// Runs of each side; the median counts.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=100))]
    runs: u8,
    /// Raft timers of ours.
    #[arg(long, value_enum, default_value_t = Timers::Lan)]
    timers: Timers,
    /// `etcd`; default: the one that is installed.
    #[arg(long, value_name = "FILE", default_value = "etcd")]
    etcd: PathBuf,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct ComparisonRow {
    kind: BenchKind,
    clients: u16,
    place: TargetedNodes,
    etcd: SystemMedians,
    plantao: SystemMedians,
    /// Plantão's throughput divided by etcd's.
    rate_ratio: f64,
    /// Entries that Plantão's slowest node had not applied when the clients stopped, in the worst run.
    behind: u64,
}

#[derive(Debug, Serialize)]
struct ComparisonReport {
    schema_version: u32,
    seconds: u64,
    runs: u8,
    value_bytes: usize,
    rows: Vec<ComparisonRow>,
    /// Whether no node was further behind than [`BEHIND_MAX`].
    held: bool,
}

pub fn run(arguments: &CompareArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &CompareArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let options = workspace.clinic_options(arguments.timers)?;
    let mut cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let etcd = Etcd::start(&arguments.etcd, &workspace.directory.join("etcd"), &cluster).await?;
    etcd.populate_benchmark_keys().await?;
    let theirs = etcd.process_ids();
    let duration = Duration::from_secs(arguments.seconds);
    print_line(&format!(
        "three nodes each, mutual TLS, fsync, {} runs of {} s in turn, medians",
        arguments.runs, arguments.seconds
    ));
    print_line("                                 etcd                                plantao");
    print_line(
        "kind   clients at           ops/s  p50 ms  p99 ms  CPU s/1000     ops/s  p50 ms  p99 ms  CPU s/1000   ratio",
    );
    let mut rows = Vec::new();
    let mut held = true;
    for (kind, deed) in [
        (BenchKind::Write, BenchOperation::Put),
        (BenchKind::Book, BenchOperation::Book),
        (BenchKind::Read, BenchOperation::Get),
    ] {
        for (clients, place) in client_targets(&arguments.clients) {
            let programs = usize::from(clients);
            let mut of_etcd = Vec::new();
            let mut of_ours = Vec::new();
            let mut behind = 0;
            for _ in 0..arguments.runs {
                let before = cpu_seconds(&theirs)?;
                let answers = etcd.run_benchmark(place, deed, programs, CONNECTIONS, WARMUP, duration).await?;
                of_etcd.push(RunResult {
                    ops_per_second: answers.ops_per_second,
                    p50_ms: answers.p50_us as f64 / 1_000.0,
                    p99_ms: answers.p99_us as f64 / 1_000.0,
                    ops: answers.ops,
                    errors: answers.errors,
                    server_seconds: cpu_seconds(&theirs)? - before,
                });
                let (turn, left) =
                    alternation::benchmark_plantao_once(&cluster, place, kind, programs, duration).await?;
                behind = behind.max(left);
                of_ours.push(turn);
            }
            let (etcd, plantao) = (medians(&of_etcd, duration), medians(&of_ours, duration));
            let row = ComparisonRow {
                kind,
                clients,
                place,
                etcd,
                plantao,
                rate_ratio: throughput_ratio(&plantao, &etcd),
                behind,
            };
            print_line(&format_row(&row));
            held &= row.replicas_keep_up();
            rows.push(row);
        }
    }
    arguments.common.write_json(&ComparisonReport {
        schema_version: 1,
        seconds: arguments.seconds,
        runs: arguments.runs,
        value_bytes: BenchOptions::new(BenchKind::Write).value_bytes,
        rows,
        held,
    })?;
    print_line(&format!("every node kept up: {}", pass_or_fail(held)));
    drop(etcd);
    cluster.stop_all().await?;
    Ok(exit_code(held))
}

impl ComparisonRow {
    fn replicas_keep_up(&self) -> bool {
        self.behind as f64 <= self.plantao.ops_per_second * BEHIND_MAX.as_secs_f64()
    }
}

/// A single client talks to one node, so it is measured at the leader and at a follower. Several clients talk to all nodes.
fn client_targets(clients: &[u16]) -> Vec<(u16, TargetedNodes)> {
    let of = |clients: &u16| match clients {
        1 => vec![(1, TargetedNodes::Leader), (1, TargetedNodes::Follower)],
        more => vec![(*more, TargetedNodes::All)],
    };
    clients.iter().flat_map(of).collect()
}

fn format_row(row: &ComparisonRow) -> String {
    let side = |side: &SystemMedians| {
        format!(
            "{:>8.0} {:>7.2} {:>7.2} {:>11.2}",
            side.ops_per_second, side.p50_ms, side.p99_ms, side.server_cpu_seconds_per_1000
        )
    };
    let kind = kind_label(row.kind);
    let failed = row.etcd.errors + row.plantao.errors;
    let failed = if failed == 0 { String::new() } else { format!("   {failed} errors") };
    let behind = if row.replicas_keep_up() { String::new() } else { format!("   {} entries behind", row.behind) };
    let place = match row.place {
        TargetedNodes::All => "all",
        TargetedNodes::Leader => "leader",
        TargetedNodes::Follower => "follower",
    };
    format!(
        "{kind:<6} {:>7} {place:<8}  {}  {} {:>7.2}{failed}{behind}",
        row.clients,
        side(&row.etcd),
        side(&row.plantao),
        row.rate_ratio
    )
}
