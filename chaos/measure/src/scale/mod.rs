//! `chaos scale`: measures a large cluster with ten years of data. Each part has its own clusters and prints its own results.
//!
//! ```text
//! import   beside PostgreSQL: time, disk, bookings meanwhile      search   a tenth of the patients, and all of them
//! recover  all nodes restart; from a disk to the first booking    etcd     `chaos compare`      units   the leader's uplink
//! aged     disk, memory and a bucket's upload after visits as staff make them
//! memory   an import, a snapshot, a new member and a restart, with each node under a limit
//! ```
//! No figure has a pass limit, because the figures depend on the machine. `docs/performance.md` lists them.

mod aged_cluster;
mod clinic;
mod four_weeks;
mod import;
mod memory;
mod postgres;
mod recover;
mod search;

use anyhow::{Context as _, ensure};
use plantao_node_local::local_cluster::{ClusterOptions, LocalCluster, Node, Timers};
use plantao_node_store::storage::fs::DataDir;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::command::{
    self, CommandRun, CommonOptions, Workspace, find_program, print_line, run_until_signal,
};
use serde_json::{Map, Value, json};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};
use tokio::process::Command;

const CATCHING_UP_MAX: Duration = Duration::from_secs(3_600);
const SNAPSHOT_TIME_MAX: Duration = Duration::from_secs(600);

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
enum Measurement {
    Aged,
    Import,
    Search,
    Recover,
    Memory,
    Etcd,
    Units,
}

/// The options of `chaos scale`.
#[derive(Debug, clap::Args)]
pub struct ScaleArgs {
    /// The parts to run.
    #[arg(
        long,
        value_enum,
        value_name = "PART,…",
        value_delimiter = ',',
        default_value = "aged,import,search,recover,memory,etcd,units"
    )]
    only: Vec<Measurement>,
    /// Runs of each measurement; the median counts.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..=100))]
    runs: u8,
    /// Aged: visits of the large cluster.
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1_000..=10_000_000))]
    visits: u32,
    /// Import: patients, each with three bookings and three records.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    import_patients: u32,
    /// Search: patients of the large cluster.
    #[arg(long, default_value_t = 500_000, value_parser = clap::value_parser!(u32).range(10..=5_000_000))]
    search_patients: u32,
    /// Recover and memory: records; there are a tenth as many patients and bookings.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(10..=100_000_000))]
    records: u32,
    /// Recover: images. The directory needs four times as much space.
    #[arg(long, value_name = "BYTES", default_value = "20GB", value_parser = command::parse_bytes)]
    images: u64,
    /// Memory: the limit of each node. This part needs root.
    #[arg(long, value_name = "BYTES", default_value = "512MiB", value_parser = command::parse_bytes)]
    memory: u64,
    /// Units: the sizes of the simulated clusters.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "3,10,25,50",
        value_parser = clap::value_parser!(u8).range(3..=50))]
    nodes: Vec<u8>,
    /// Units: the uplink of each node, in kbit/s.
    #[arg(long, value_name = "KBIT", default_value_t = 20_000)]
    line: u64,
    #[command(flatten)]
    common: CommonOptions,
}

pub fn run(arguments: &ScaleArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &ScaleArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    std::fs::create_dir_all(&workspace.directory)?;
    let runs = usize::from(arguments.runs);
    let mut figures = Map::from_iter([("schema_version".to_owned(), json!(1))]);
    for part in &arguments.only {
        let (name, found) = match part {
            Measurement::Aged => ("aged", Box::pin(aged_cluster::measure(workspace, arguments.visits)).await?),
            Measurement::Import => {
                ("import", Box::pin(import::measure(workspace, arguments.import_patients, runs)).await?)
            }
            Measurement::Search => ("search", Box::pin(search::measure(workspace, arguments.search_patients)).await?),
            Measurement::Recover => {
                ("recover", Box::pin(recover::measure(workspace, arguments.records, arguments.images, runs)).await?)
            }
            Measurement::Memory => {
                ("memory", Box::pin(memory::measure(workspace, arguments.records, arguments.memory)).await?)
            }
            Measurement::Etcd => ("etcd", compare_with_etcd(workspace, arguments.runs).await?),
            Measurement::Units => ("units", measure_leader_uplink(&arguments.nodes, arguments.line).await?),
        };
        figures.insert(name.to_owned(), found);
        arguments.common.write_json(&figures)?;
    }
    Ok(ExitCode::SUCCESS)
}

async fn compare_with_etcd(workspace: &Workspace, runs: u8) -> anyhow::Result<Value> {
    let file = workspace.directory.join("etcd.json");
    let mut compare = Command::new(std::env::current_exe()?);
    compare.args(["compare", "--clients", "1,64", "--runs", &runs.to_string(), "--json"]).arg(&file);
    compare.arg("--program").arg(&workspace.program).arg("--dir").arg(workspace.directory.join("etcd"));
    compare.kill_on_drop(true).status().await?;
    Ok(serde_json::from_slice(&std::fs::read(file).context("chaos compare wrote no figures")?)?)
}

async fn measure_leader_uplink(sizes: &[u8], line_kbit: u64) -> anyhow::Result<Value> {
    print_line(&format!("units: the leader's uplink, on simulated lines of {line_kbit} kbit/s"));
    let mut rows = Vec::new();
    for nodes in sizes {
        let (directory, mut sim) =
            (tempfile::tempdir()?, Command::new(find_program(None, "chaos-sim", "its directory")?));
        // An even seed selects internet timers and delays. The pace makes image maintenance as rare as in a real clinic.
        sim.args(["--seed", "0", "--pace", "1000", "--nodes", &nodes.to_string(), "--uplink", &line_kbit.to_string()]);
        let row: Value = serde_json::from_str(&output_of(sim.arg("--dir").arg(directory.path())).await?)?;
        print_line(&format!(
            "  {nodes:>2} nodes: idle {} kbit/s, two writes a second {} kbit/s, {} bytes a write and node, a write takes {} ms",
            row["idle_kbit"], row["busy_kbit"], row["bytes_per_write_and_node"], row["write_median_ms"]
        ));
        ensure!(row["is_same_leader"] == true, "the leader changed: the line is too thin for {nodes} nodes");
        rows.push(row);
    }
    Ok(rows.into())
}

/// Creates a cluster of two units and an off-site node, and returns it with the CLI that is next to the measured `plantaod`.
async fn create_cluster(workspace: &Workspace, name: &str) -> anyhow::Result<(LocalCluster, CliRunner)> {
    let options = ClusterOptions::clinic(workspace.program.clone(), name.parse()?, Timers::Wan);
    let cluster = LocalCluster::create(&workspace.directory.join(name), &options).await?;
    let operator = CliRunner::for_cluster(&cluster, &workspace.program.with_file_name("plantao"));
    Ok((cluster, operator))
}

/// Waits until every node has applied all entries.
async fn wait_until_applied(cluster: &LocalCluster) -> anyhow::Result<()> {
    let started_at = Instant::now();
    while let Err(error) = cluster.wait_until_settled().await {
        ensure!(started_at.elapsed() < CATCHING_UP_MAX, error);
        print_line("  a node is still catching up");
    }
    Ok(())
}

async fn wait_for_snapshot(node: &Node) -> anyhow::Result<()> {
    let started_at = Instant::now();
    while !has_snapshot(node) {
        ensure!(started_at.elapsed() < SNAPSHOT_TIME_MAX, "{} makes no snapshot", node.name());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

fn has_snapshot(node: &Node) -> bool {
    let files = std::fs::read_dir(DataDir::new(node.data_dir()).snapshots_dir()).into_iter().flatten().flatten();
    files.map(|file| file.path()).any(|path| path.extension().is_some_and(|end| end == "snapshot"))
}

/// Kills the cluster's nodes and deletes its directory.
async fn delete_cluster(mut cluster: LocalCluster) -> anyhow::Result<()> {
    cluster.kill_all().await?;
    Ok(std::fs::remove_dir_all(cluster.directory())?)
}

async fn output_of(command: &mut Command) -> anyhow::Result<String> {
    let program = command.as_std().get_program().to_string_lossy().into_owned();
    let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await;
    let output = output.with_context(|| format!("cannot start {program}"))?;
    ensure!(output.status.success(), "{program} failed: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(0.0)
}

/// Returns the disk space that a file or a directory tree occupies.
fn disk_usage_mib(path: &Path) -> f64 {
    let own = path.symlink_metadata().map_or(0, |found| found.blocks() * 512) as f64 / f64::from(1 << 20);
    own + std::fs::read_dir(path)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| disk_usage_mib(&entry.path()))
        .sum::<f64>()
}
