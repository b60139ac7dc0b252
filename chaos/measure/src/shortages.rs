//! `chaos scarce`: starves a node of file descriptors, threads or memory under an ordinary load, first the leader and then
//! another unit. The node may exit, but must then start unaided once resources return. No acknowledged write may be lost, and the
//! other nodes must be unaffected.
//!
//! ```text
//! writes flow ─► nothing left for one node, and callers that want more of it ─► given back ─► started again if it ended
//! ```

pub use crate::cgroup::CgroupsUnavailable;

use crate::cgroup::Cgroup;
use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad};
use plantao_node_local::local_cluster::{LocalCluster, Node, Timers};
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions};
use plantao_test_harness::clinic::final_checks::FinalChecks;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use serde::Serialize;
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The headroom above the node's current use. Memory already in use stays charged to the old cgroup, so the memory limit covers
/// only new allocations.
const DESCRIPTORS_LEFT: u64 = 4;
const THREADS_LEFT: u64 = 1;
const MEMORY_LEFT: u64 = 4 << 20;
/// During the shortage, these silent connections and writing clients make the node need more resources.
const SILENT_CONNECTIONS: usize = 256;
const EXTRA_CLIENTS: usize = 128;
/// The longest allowed pause in writes, whichever node is starved: one failover together with a node's restart.
const SILENCE_MAX: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Acknowledged writes between two phases.
const WRITES_BETWEEN_FAULTS: usize = 200;

/// The options of the command.
#[derive(Debug, clap::Args)]
pub struct ShortagesArgs {
    /// Seconds of each phase.
    #[arg(long, value_name = "S", default_value_t = 15, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    #[command(flatten)]
    common: CommonOptions,
}

/// The resource that runs out.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
enum Shortage {
    Descriptors,
    Threads,
    Memory,
}

impl Shortage {
    const ALL: [Self; 3] = [Self::Descriptors, Self::Threads, Self::Memory];

    const fn label(self) -> &'static str {
        match self {
            Self::Descriptors => "descriptors",
            Self::Threads => "threads",
            Self::Memory => "memory",
        }
    }
}

/// The results of one shortage on one node.
#[derive(Debug, Serialize)]
struct ShortageResult {
    shortage: Shortage,
    node: String,
    led: bool,
    /// Whether the node's process exited during the shortage.
    ended: bool,
    /// The node's last error line, if it exited. `None` if the operating system killed it.
    said: Option<String>,
    /// The time from the restart to the ready line, if the node exited.
    restart_ms: Option<u64>,
    /// The acknowledged writes of the ordinary load.
    acknowledged: u64,
    silence_ms: u64,
    /// The number of other nodes that exited.
    others_ended: usize,
    held: bool,
}

#[derive(Debug, Serialize)]
struct ShortageReport {
    schema_version: u32,
    seconds: u64,
    phases: Vec<ShortageResult>,
    #[serde(flatten)]
    aftermath: FinalChecks,
    held: bool,
}

pub fn run(arguments: &ShortagesArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &ShortagesArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    // Fails early, before a cluster is created, if control groups are unavailable.
    drop((Cgroup::for_threads()?, Cgroup::for_memory("scarce")?));
    let options = workspace.clinic_options(Timers::Wan)?;
    let mut local_cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let cluster = local_cluster.connect(&ConnectOptions::default())?;
    let load = WriteLoad::start(&cluster, &LoadOptions::default()).await?;
    print_line(&format!("phases of {} s, wan timers", arguments.seconds));
    print_line("nothing left of   node       role      acknowledged  longest silence  the node");
    let mut phases = Vec::new();
    for shortage in Shortage::ALL {
        for leads in [true, false] {
            let phase =
                run_phase(&mut local_cluster, &load, shortage, leads, Duration::from_secs(arguments.seconds)).await?;
            print_line(&format_phase(&phase));
            phases.push(phase);
        }
    }
    let (fixture, ledger) = load.stop().await?;
    let aftermath = FinalChecks::run(&local_cluster, &cluster, &fixture, ledger).await?;
    let figures = ShortageReport {
        schema_version: 1,
        seconds: arguments.seconds,
        held: phases.iter().all(|phase| phase.held) && aftermath.passed(),
        phases,
        aftermath,
    };
    figures.aftermath.print();
    print_line(&format!("the others went on, and it came back by itself: {}", pass_or_fail(figures.held)));
    arguments.common.write_json(&figures)?;
    local_cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

async fn run_phase(
    cluster: &mut LocalCluster,
    load: &WriteLoad,
    shortage: Shortage,
    leads: bool,
    length: Duration,
) -> anyhow::Result<ShortageResult> {
    load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_FAULTS).await?;
    let leader = cluster.wait_for_leader().await?;
    let units = cluster.nodes().iter().enumerate().filter(|(_, node)| node.spec().keyed);
    let other = units.map(|(at, _)| at).find(|at| *at != leader).context("a network of one unit")?;
    let at = if leads { leader } else { other };
    let node = &cluster.nodes()[at];
    let name = node.name().to_owned();
    let pid = pid_of(node)?;
    let log = node.log_file().to_owned();
    let log_offset = fs::metadata(&log)?.len();
    let started_at = Instant::now();
    let resource_limit = ResourceLimit::impose(shortage, pid)?;
    let mut extra_load = start_load(cluster, node)?;
    let mut crashed = Vec::new();
    while started_at.elapsed() < length {
        tokio::time::sleep(POLL_INTERVAL).await;
        crashed.extend(cluster.crashed_nodes());
    }
    extra_load.shutdown().await;
    resource_limit.lift()?;
    crashed.extend(cluster.crashed_nodes());
    let ended = crashed.contains(&at);
    let others_ended = crashed.iter().filter(|it| **it != at).count();
    let last_error = if ended { last_error_line(&log, log_offset)? } else { None };
    let restart_ms = if ended { Some(millis(cluster.start(at).await?)) } else { None };
    let over = Instant::now();
    load.wait_for_acknowledged(over, WRITES_BETWEEN_FAULTS).await?;
    cluster.wait_until_settled().await?;
    let ledger = load.ledger();
    let silence = ledger.longest_interruption(started_at).context("no writes around the phase")?.length();
    let acknowledged = ledger.acknowledged.iter().filter(|done| done.at > started_at && done.at <= over).count() as u64;
    Ok(ShortageResult {
        shortage,
        node: name,
        led: leads,
        ended,
        said: last_error,
        restart_ms,
        acknowledged,
        silence_ms: millis(silence),
        others_ended,
        held: acknowledged > 0 && others_ended == 0 && silence <= SILENCE_MAX,
    })
}

/// Starts clients that load the node, so that it needs more resources.
fn start_load(cluster: &LocalCluster, node: &Node) -> anyhow::Result<JoinSet<()>> {
    let mut extra_load = JoinSet::new();
    for _ in 0..SILENT_CONNECTIONS {
        let address = node.public_address();
        extra_load.spawn(async move {
            loop {
                if let Ok(mut stream) = TcpStream::connect(&address).await {
                    let mut nothing = [0];
                    while stream.read(&mut nothing).await.is_ok_and(|read| read > 0) {}
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
    }
    let client = cluster.connect(&ConnectOptions::default())?;
    let client = client.with_only_endpoint(&node.public_address()).context("the node is none that programs call")?;
    let options = BenchOptions {
        clients: EXTRA_CLIENTS,
        duration: Duration::from_secs(600),
        warmup: Duration::ZERO,
        ..BenchOptions::new(BenchKind::Write)
    };
    extra_load.spawn(async move {
        // The benchmark runs until it fails or the phase ends.
        let _ = bench::run_benchmark(&client, &options).await;
    });
    Ok(extra_load)
}

/// Returns the last error line in a node's log after byte offset `after`.
fn last_error_line(log: &Path, after: u64) -> anyhow::Result<Option<String>> {
    let text = fs::read_to_string(log)?;
    let new = usize::try_from(after).ok().and_then(|after| text.get(after..)).unwrap_or(&text);
    Ok(new
        .lines()
        .rfind(|format_phase| format_phase.contains("plantaod:") || format_phase.contains("ERROR"))
        .map(ToOwned::to_owned))
}

fn pid_of(node: &Node) -> anyhow::Result<u32> {
    node.pid().with_context(|| format!("{} does not run", node.name()))
}

/// A resource limit on a node, in force until `lift` lifts it.
enum ResourceLimit {
    Descriptors { pid: Pid, before: Rlimit },
    Group(Cgroup),
}

impl ResourceLimit {
    fn impose(shortage: Shortage, pid: u32) -> anyhow::Result<Self> {
        let entries = |what: &str| anyhow::Ok(fs::read_dir(format!("/proc/{pid}/{what}"))?.count() as u64);
        if shortage == Shortage::Descriptors {
            let number = Pid::from_raw(i32::try_from(pid)?).context("no process has the number 0")?;
            // This process opens the directory, so reading it adds no descriptor to the node's count.
            let current = Some(entries("fd")?.saturating_add(DESCRIPTORS_LEFT));
            let maximum = getrlimit(Resource::Nofile).maximum;
            let before = prlimit(Some(number), Resource::Nofile, Rlimit { current, maximum })?;
            return Ok(Self::Descriptors { pid: number, before });
        }
        let group =
            if matches!(shortage, Shortage::Memory) { Cgroup::for_memory("scarce") } else { Cgroup::for_threads() }?;
        group.add_process(pid)?;
        let threads = entries("task")?.saturating_add(THREADS_LEFT);
        group.set_limit(if shortage == Shortage::Threads { threads } else { MEMORY_LEFT })?;
        Ok(Self::Group(group))
    }

    fn lift(self) -> anyhow::Result<()> {
        match self {
            Self::Descriptors { pid, before } => match prlimit(Some(pid), Resource::Nofile, before) {
                // `SRCH` means that the process has exited, so no limit is left to restore.
                Ok(_) | Err(rustix::io::Errno::SRCH) => Ok(()),
                Err(error) => Err(error.into()),
            },
            Self::Group(group) => group.release(),
        }
    }
}

fn format_phase(phase: &ShortageResult) -> String {
    let ended = match phase.restart_ms {
        Some(restart_ms) => {
            let why = phase.said.as_deref().unwrap_or("without a word");
            format!("ended ({why}), ready again {restart_ms} ms after its start")
        }
        None => "went on".to_owned(),
    };
    format!(
        "{:<17} {:<10} {:<9} {:>12} {:>13} ms  {ended}{}",
        phase.shortage.label(),
        phase.node,
        if phase.led { "leader" } else { "follower" },
        phase.acknowledged,
        phase.silence_ms,
        if phase.held { "" } else { "  FAILED" }
    )
}
