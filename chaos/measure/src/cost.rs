//! `chaos cost`: what a fixed amount of work costs a node, in figures that do not depend on the machine's load. Valgrind counts
//! the instructions. The gate compares the test build with `chaos/cost.json`.

use anyhow::{Context as _, ensure};
use futures_util::future::try_join_all;
use plantao_client::ConnectOptions;
use plantao_node_local::local_cluster::{ClusterOptions, LocalCluster, Timers};
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use plantao_test_harness::machine::usage::peak_resident_bytes;
use plantao_test_harness::programs::prefixed_command;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const GROWTH_PERCENT_MAX: u64 = 10;
const APPLY_FUNCTION: &str = "chaos_apply::apply_log";
/// The task that serves one RPC, from its headers to its response. Raft and the connection run in other tasks.
const RPC_FUNCTION: &str = "<hyper::proto::h2::server::H2Stream<*> as core::future::future::Future>::poll";
const CALLS: u64 = 400;
const NOTE_BYTES: usize = 700;
/// The clients together write enough to fill the caches of the log and the storage engine.
const CLIENTS: usize = 8;
const VISITS_PER_CLIENT: usize = 150;
const REPORT_BYTES: usize = 30_000;

/// The options of `chaos cost`.
#[derive(Debug, clap::Args)]
pub struct CostArgs {
    /// Figures that --json has written. The command fails if one has grown by a tenth.
    #[arg(long, value_name = "FILE")]
    against: Option<PathBuf>,
    #[command(flatten)]
    common: CommonOptions,
}

pub fn run(arguments: &CostArgs) -> CommandRun<'_> {
    Box::pin(async move { run_until_signal(measure(arguments, &arguments.common.workspace()?)).await })
}

async fn measure(arguments: &CostArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    fs::create_dir_all(&workspace.directory)?;
    let figures = BTreeMap::from([
        ("instructions_of_entry", instructions_per_entry(workspace).await?),
        ("instructions_of_call", Box::pin(instructions_per_call(workspace)).await?),
        ("peak_mebibytes", Box::pin(peak_memory_bytes(workspace)).await? >> 20),
    ]);
    figures.iter().for_each(|(name, value)| print_line(&format!("{name}: {value}")));
    let held = arguments.against.as_deref().map_or(Ok(true), |path| is_within_budget(&figures, path))?;
    arguments.common.write_json(&figures)?;
    Ok(exit_code(held))
}

fn is_within_budget(figures: &BTreeMap<&str, u64>, path: &Path) -> anyhow::Result<bool> {
    let text = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    let recorded = serde_json::from_slice::<BTreeMap<String, u64>>(&text)?;
    let mut held = true;
    for (name, value) in figures {
        let before = recorded.get(*name).with_context(|| format!("{} lacks {name}", path.display()))?;
        let is_within = value * 100 < before * (100 + GROWTH_PERCENT_MAX);
        print_line(&format!("{name} has grown by less than a tenth from {before}: {}", pass_or_fail(is_within)));
        held &= is_within;
    }
    Ok(held)
}

async fn instructions_per_entry(workspace: &Workspace) -> anyhow::Result<u64> {
    let profile = workspace.directory.join("entry.callgrind");
    let output =
        prefixed_command(&callgrind_prefix(APPLY_FUNCTION, &profile), workspace.program.with_file_name("chaos-apply"))
            .output()
            .await;
    let output = output.context("cannot start valgrind; install it")?;
    ensure!(output.status.success(), "chaos-apply failed: {}", String::from_utf8_lossy(&output.stderr));
    let entries: u64 = String::from_utf8(output.stdout)?.split(' ').next().unwrap_or_default().parse()?;
    Ok(instructions_in_profile(&profile)? / entries)
}

async fn instructions_per_call(workspace: &Workspace) -> anyhow::Result<u64> {
    let profile = workspace.directory.join("call.callgrind");
    let mut cluster = start_single_node(workspace, "calls", callgrind_prefix(RPC_FUNCTION, &profile)).await?;
    let booking_client = BookingClient::register(cluster.connect(&ConnectOptions::default())?).await?;
    for _ in 0..CALLS / 2 {
        booking_client.book_next_slot().await?;
        booking_client.add_record(NOTE_BYTES).await?;
    }
    cluster.stop_all().await?;
    Ok(instructions_in_profile(&profile)? / CALLS)
}

async fn peak_memory_bytes(workspace: &Workspace) -> anyhow::Result<u64> {
    // Pins the node to one CPU: the CPU count sets the number of threads, and each thread has its own heap.
    let one_processor = ["taskset", "--cpu-list", &rustix::thread::sched_getcpu().to_string()].map(String::from);
    let cluster = start_single_node(workspace, "memory", one_processor.into()).await?;
    let work = async |_| {
        let booking_client = BookingClient::register(cluster.connect(&ConnectOptions::default())?).await?;
        for _ in 0..VISITS_PER_CLIENT {
            booking_client.run_visit(0, REPORT_BYTES).await?;
        }
        anyhow::Ok(())
    };
    try_join_all((0..CLIENTS).map(work)).await?;
    peak_resident_bytes(&cluster.nodes()[0])
}

async fn start_single_node(workspace: &Workspace, name: &str, launcher: Vec<String>) -> anyhow::Result<LocalCluster> {
    let mut options = ClusterOptions::clinic(workspace.program.clone(), name.parse()?, Timers::Wan);
    options.nodes.truncate(1);
    let mut cluster = LocalCluster::create(&workspace.directory.join(name), &options).await?;
    cluster.stop_all().await?;
    cluster.set_wrapper(0, launcher)?;
    cluster.start(0).await?;
    Ok(cluster)
}

/// Returns the command prefix that counts a program's instructions inside `function`.
fn callgrind_prefix(function: &str, profile: &Path) -> Vec<String> {
    let only = format!("--toggle-collect={function}");
    let to = format!("--callgrind-out-file={}", profile.display());
    ["valgrind", "--quiet", "--tool=callgrind", &only, &to].map(String::from).into()
}

fn instructions_in_profile(profile: &Path) -> anyhow::Result<u64> {
    let text = fs::read_to_string(profile).with_context(|| format!("cannot read {}", profile.display()))?;
    let total = text.lines().find_map(|line| line.strip_prefix("totals: ")?.parse().ok());
    total.filter(|total| *total > 0).context("valgrind counted nothing: the measured function has another name now")
}
