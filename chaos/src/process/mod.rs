//! Runs a seed against real `plantaod` processes, with clients in this process and faults made by the operating system. As root,
//! each node gets a network namespace, an in-memory disk and an adjustable clock; with `/dev/fuse`, the disk can lose unsynced
//! data. Without root, only faults such as signals and switchovers are available.

mod final_checks;
mod injector;
pub(crate) mod link_faults;
pub(crate) mod nat;
mod repair;
mod server_faults;
pub(crate) mod testbed;

use crate::checks::watch::WatchedChanges;
use crate::checks::{self, Findings};
use crate::faults::kinds::FaultKind;
use crate::faults::schedule::draw_schedule;
use crate::run::{RunArgs, RunTimeline, SeedResult, report};
use crate::workload::history::HistoryRecorder;
use crate::workload::{ImageClient, ImageLedger, WorkloadClient, WorkloadClinic, WorkloadShape, WorkloadWorld};
use anyhow::Context;
use injector::{FaultInjector, InjectorResults};
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions};
use plantao_test_harness::command::{Workspace, nanos, print_line};
use plantao_test_harness::seed::SeededRng;
use rustix::process::{Pid, Signal, kill_process};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};
use testbed::Testbed;
use tokio::task::JoinSet;

/// Confirmed writes that the liveness phase waits for.
const WRITES_AFTER_HEALING: usize = 40;
/// Timeout of the liveness phase. It allows for a slow machine and is not the product's promise; the report has the actual time.
const LIVENESS_MAX: Duration = Duration::from_secs(90);
/// The number of clients that store images.
const IMAGE_CLIENTS: u32 = 2;
/// The random stream that chooses which bits flip.
const BIT_ROT_STREAM: u64 = 1 << 35;
/// Timeout of a status request that looks for the leader.
const STATUS_TIMEOUT: Duration = Duration::from_millis(400);
const PROGRESS_EVERY: Duration = Duration::from_secs(15);

/// The workload's environment with real time and real sockets.
#[derive(Clone)]
struct RealWorkloadEnvironment {
    started_at: Instant,
    client: Cluster,
}

impl WorkloadWorld for RealWorkloadEnvironment {
    fn now_ns(&self) -> u64 {
        nanos(self.started_at.elapsed())
    }

    fn unix_ms(&self) -> i64 {
        plantao_net::time::unix_ms(SystemTime::now())
    }

    fn cluster(&self, number: u32) -> Cluster {
        self.client.for_nth_caller(usize::try_from(number).unwrap_or(0))
    }
}

/// Runs one seed.
pub(crate) async fn run_seed(arguments: &RunArgs, seed: u64, workspace: &Workspace) -> anyhow::Result<SeedResult> {
    let capabilities = testbed::FaultCapabilities::detect(&arguments.faults, arguments.layout)?;
    let mut testbed = Testbed::create(workspace, &capabilities, seed).await?;
    let result = Box::pin(run_phases(arguments, seed, &capabilities, &mut testbed)).await;
    // Save the nodes' logs: dropping the testbed deletes them, and nothing else explains the failure.
    if result.is_err()
        && let Some(directory) = arguments.seed_directory(seed)
        && let Err(error) =
            final_checks::read_log_tails(&testbed).and_then(|logs| report::write_logs(&directory, &logs))
    {
        print_line(&format!("seed {seed}: the logs of its nodes are lost: {error:#}"));
    }
    result
}

async fn run_phases(
    arguments: &RunArgs,
    seed: u64,
    capabilities: &testbed::FaultCapabilities,
    testbed: &mut Testbed,
) -> anyhow::Result<SeedResult> {
    let mut connect = ConnectOptions::default();
    connect.retry =
        RetryPolicy { read_deadline: Duration::from_secs(4), attempt_timeout: Duration::from_secs(2), ..connect.retry };
    let client = testbed.cluster.connect(&connect)?;
    let world = RealWorkloadEnvironment { started_at: Instant::now(), client };
    let recorder = HistoryRecorder::default();
    let clinic = Arc::new(WorkloadClinic::from_seed(seed));
    let shape = WorkloadShape::for_clients(arguments.programs);
    clinic.register_all(&world, &recorder).await?;
    ImageClient::grant_consents(&world, &clinic).await?;

    let began_ns = world.now_ns();
    let stop = Arc::new(AtomicBool::new(false));
    let mut programs = JoinSet::new();
    for number in 1..=shape.client_count {
        let program = WorkloadClient::new(&world, number, seed, &shape, &clinic, &recorder);
        programs.spawn(Box::pin(program.run(Arc::clone(&stop))));
    }
    let image_ledger = ImageLedger::default();
    for number in 1..=IMAGE_CLIENTS {
        let image_client = ImageClient::new(&world, number, seed, &clinic, &image_ledger);
        programs.spawn(Box::pin(image_client.run(Arc::clone(&stop))));
    }
    let watcher = WatchedChanges::default();
    let (task_watcher, client) = (watcher.clone(), world.client.clone());
    // Dropping the set aborts these tasks, however this function returns.
    let mut background = JoinSet::new();
    let watch_task = background.spawn(async move { task_watcher.watch_forever(&client).await });
    let progress_task = background.spawn(print_progress(world.clone(), recorder.clone(), seed));
    let kinds: Vec<FaultKind> = capabilities.usable_kinds();
    let length = Duration::from_secs(arguments.duration);
    let planned = draw_schedule(seed, arguments.profile, &kinds, testbed.cluster.nodes().len(), length);
    let mut findings = Findings::default();
    let mut injector = FaultInjector::new(testbed, &world, planned, SeededRng::new(seed, BIT_ROT_STREAM));
    injector.run_schedule(&mut findings).await?;
    injector.heal_all(&mut findings).await?;
    let healed_ns = world.now_ns();
    check_liveness(&world, &recorder, healed_ns, &mut findings).await;
    let InjectorResults { spans, faked_syncs, peak_memory_bytes: memory_bytes, disk_counters: disks } =
        injector.into_results();
    stop.store(true, Ordering::Relaxed);
    while let Some(result) = programs.join_next().await {
        result?;
    }
    progress_task.abort();
    let ended_ns = world.now_ns();

    let calls = recorder.calls();
    checks::check_linearizability(&calls, &mut findings);
    checks::check_no_false_expiry(&calls, healed_ns, &mut findings);
    let booking_period = WorkloadClinic::booking_period(shape.day, ended_ns);
    let observations = final_checks::ClientObservations {
        clinic: &clinic,
        calls: &calls,
        seed,
        image_ledger,
        watcher,
        booking_period,
        faked_syncs,
    };
    final_checks::check_final_state(testbed, observations, shape.write_lifetime, &mut findings).await?;
    watch_task.abort();
    testbed.cluster.stop_all().await?;
    final_checks::search_plaintext(testbed, &mut findings)?;
    final_checks::check_log_sizes(testbed, world.now_ns() / 1_000_000_000, &mut findings)?;
    let memory_max = testbed::MEMORY_BYTES_MAX;
    findings.require(memory_bytes <= memory_max, "memory", || format!("a node took {memory_bytes} bytes"));
    let unavailable = capabilities.unavailable_faults();
    let logs = final_checks::read_log_tails(testbed)?;
    let timeline = RunTimeline { calls, spans, began_ns, healed_ns, ended_ns };
    Ok(SeedResult { timeline, findings, memory_bytes, disks, unavailable_faults: unavailable, logs })
}

/// Checks that writes resume after the last fault.
async fn check_liveness(
    world: &RealWorkloadEnvironment,
    recorder: &HistoryRecorder,
    healed_ns: u64,
    findings: &mut Findings,
) {
    let deadline = Instant::now() + LIVENESS_MAX;
    while recorder.count_confirmed_since(healed_ns) < WRITES_AFTER_HEALING {
        if Instant::now() > deadline {
            let count = recorder.count_confirmed_since(healed_ns);
            let waited = (world.now_ns() - healed_ns) / 1_000_000_000;
            findings.add_violation("liveness", format!("{count} writes in {waited} s after everything was healed"));
            return;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn print_progress(world: RealWorkloadEnvironment, recorder: HistoryRecorder, seed: u64) {
    loop {
        tokio::time::sleep(PROGRESS_EVERY).await;
        let (calls, confirmed) = recorder.started_and_confirmed_counts();
        let seconds = world.now_ns() / 1_000_000_000;
        print_line(&format!("seed {seed}: {seconds} s, {calls} calls, {confirmed} writes confirmed"));
    }
}

/// Connection options with a short timeout, for status and admin requests.
fn short_timeout_options() -> ConnectOptions {
    let mut options = ConnectOptions::default();
    options.retry.attempt_timeout = STATUS_TIMEOUT;
    options
}

/// Sends a signal to this one process only.
fn signal_process(pid: Option<u32>, signal: Signal) -> anyhow::Result<()> {
    let pid = pid.and_then(|pid| Pid::from_raw(i32::try_from(pid).ok()?));
    // A node that has just exited has no process id.
    let Some(pid) = pid else { return Ok(()) };
    kill_process(pid, signal).context("cannot signal a node")
}
