//! `chaos failover`: repeatedly kills (SIGKILL) or freezes (SIGSTOP) the leader of two units and an off-site node, while a write
//! starts every 5 ms through both units. The interruption is measured as a client sees it: the longest gap between two
//! acknowledged writes around the fault. At the end the command looks for every acknowledged write and compares the replicas. If
//! etcd is installed, its leader gets the same fault after each round.

use crate::etcd::{Etcd, NoEtcd};
use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad};
use plantao_node_local::local_cluster::{LocalCluster, Timers};
use plantao_test_harness::clinic::final_checks::FinalChecks;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, median_and_worst, pass_or_fail, print_line, run_until_signal,
};
use rustix::process::{Pid, Signal, kill_process};
use serde::Serialize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Acknowledged writes between two faults: a second of the load.
const WRITES_BETWEEN_FAULTS: usize = 200;
const CHECKED_EVERY: Duration = Duration::from_millis(20);
/// A voter suspects a leader only after it has heard that leader for two seconds, and campaigns only once in that time.
const SETTLE_TIME: Duration = Duration::from_millis(2_500);

/// The limit for the median interruption with any timers: voters detect a dead leader process without waiting for its lease.
const MEDIAN_MAX: Duration = Duration::from_millis(300);
/// A frozen leader closes no connection, so voters wait for a late heartbeat and a probe.
const FROZEN_MEDIAN_MAX: Duration = Duration::from_millis(900);

/// The options of the command.
#[derive(Debug, clap::Args)]
pub struct FailoverArgs {
    /// How often the leader is killed.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    times: u32,
    /// Raft timers.
    #[arg(long, value_enum, default_value_t = Timers::Wan)]
    timers: Timers,
    /// Freeze the leader, which the others cannot tell from a loss of power. It is killed once writes flow again.
    #[arg(long)]
    freeze: bool,
    /// `etcd`; default: the one that is installed, if any.
    #[arg(long, value_name = "FILE", default_value = "etcd")]
    etcd: PathBuf,
    #[command(flatten)]
    common: CommonOptions,
}

/// The result of one fault of the leader.
#[derive(Debug, Serialize)]
struct FailoverRound {
    killed: String,
    took_over: String,
    /// The time from the last acknowledged write before the fault to the first one after it.
    writes_failed_ms: u64,
    /// The time from restarting the killed node until it prints its ready line.
    restart_ms: u64,
}

#[derive(Debug, Serialize)]
struct FailoverReport {
    schema_version: u32,
    timers: &'static str,
    rounds: Vec<FailoverRound>,
    median_ms: u64,
    worst_ms: u64,
    median_max_ms: u64,
    etcd_median_ms: Option<u64>,
    #[serde(flatten)]
    aftermath: FinalChecks,
    held: bool,
}

pub fn run(arguments: &FailoverArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &FailoverArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let options = workspace.clinic_options(arguments.timers)?;
    let mut local_cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let cluster = local_cluster.connect(&ConnectOptions::default())?;
    let mut etcd = match Etcd::start(&arguments.etcd, &workspace.directory.join("etcd"), &local_cluster).await {
        Err(error) if error.is::<NoEtcd>() => None,
        started => Some(started?),
    };
    // The final check looks for the writes of this load.
    let load = WriteLoad::start(&cluster, &LoadOptions { every: CHECKED_EVERY, ..LoadOptions::default() }).await?;
    let signal = if arguments.freeze { Signal::STOP } else { Signal::KILL };
    let (fault, median_max) = if arguments.freeze { ("freeze", FROZEN_MEDIAN_MAX) } else { ("kill -9", MEDIAN_MAX) };
    print_line(&format!("{} times {fault} of the leader, {} timers", arguments.times, arguments.timers.as_str()));
    print_line(" nth  killed    took over  writes failed    restart       etcd");
    let (mut rounds, mut theirs) = (Vec::new(), Vec::new());
    for nth in 1..=arguments.times {
        tokio::time::sleep(SETTLE_TIME).await;
        // A client stays with the node that answered last, so with a frozen node it would measure its own timeout. New clients
        // start out spread over both units.
        let fresh = WriteLoad::start(&cluster, &LoadOptions::default()).await?;
        let round = run_round(&mut local_cluster, &fresh, arguments.freeze).await?;
        fresh.stop().await?;
        if let Some(etcd) = &mut etcd {
            theirs.push(millis(etcd.time_failover_after_signal(signal, LoadOptions::default().every).await?));
        }
        print_line(&format!(
            "{nth:>4}  {:<8}  {:<9}  {:>10} ms  {:>6} ms  {:>6} ms",
            round.killed,
            round.took_over,
            round.writes_failed_ms,
            round.restart_ms,
            theirs.last().map_or("-".to_owned(), u64::to_string)
        ));
        rounds.push(round);
    }
    let (fixture, ledger) = load.stop().await?;
    let aftermath = FinalChecks::run(&local_cluster, &cluster, &fixture, ledger).await?;
    let (median_ms, worst_ms) = median_and_worst(rounds.iter().map(|round| round.writes_failed_ms));
    let etcd_pauses = etcd.map(|_| median_and_worst(theirs.into_iter()));
    let median_max_ms = millis(median_max);
    let figures = FailoverReport {
        schema_version: 1,
        timers: arguments.timers.as_str(),
        held: median_ms <= median_max_ms && aftermath.passed(),
        rounds,
        median_ms,
        worst_ms,
        median_max_ms,
        etcd_median_ms: etcd_pauses.map(|(median, _)| median),
        aftermath,
    };
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    local_cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

/// Runs one round: kills or freezes the leader under load, waits for writes to resume, restarts the node and lets it catch up.
async fn run_round(cluster: &mut LocalCluster, load: &WriteLoad, freeze: bool) -> anyhow::Result<FailoverRound> {
    load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_FAULTS).await?;
    let leader = cluster.wait_for_leader().await?;
    let killed_at = Instant::now();
    if freeze {
        let pid = cluster.nodes()[leader].pid().and_then(|pid| Pid::from_raw(pid.cast_signed()));
        kill_process(pid.context("the leader does not run")?, Signal::STOP)?;
        load.wait_for_acknowledged(killed_at, WRITES_BETWEEN_FAULTS).await?;
    }
    cluster.kill(leader).await?;
    load.wait_for_acknowledged(killed_at, WRITES_BETWEEN_FAULTS).await?;
    let gap = load.ledger().longest_interruption(killed_at).context("no writes around the kill")?;
    let next = cluster.wait_for_leader().await?;
    let restart = cluster.start(leader).await?;
    cluster.wait_until_settled().await?;
    Ok(FailoverRound {
        killed: cluster.nodes()[leader].name().to_owned(),
        took_over: cluster.nodes()[next].name().to_owned(),
        writes_failed_ms: millis(gap.length()),
        restart_ms: millis(restart),
    })
}

fn print_summary(figures: &FailoverReport) {
    print_line(&format!(
        "median {} ms (at most {}: {}), worst {} ms",
        figures.median_ms,
        figures.median_max_ms,
        pass_or_fail(figures.median_ms <= figures.median_max_ms),
        figures.worst_ms
    ));
    print_line(&figures.etcd_median_ms.map_or("etcd is not installed, so nothing was compared".to_owned(), |theirs| {
        format!("etcd's median {theirs} ms; ours is {:.2} of that", figures.median_ms as f64 / theirs as f64)
    }));
    figures.aftermath.print();
}
