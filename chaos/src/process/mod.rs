//! Runs a seed against real `plantaod` processes, with clients in this process and faults made by the operating system. As root,
//! each node gets a network namespace, an in-memory disk and an adjustable clock; with `/dev/fuse`, the disk can lose unsynced
//! data. Without root, only faults such as signals and switchovers are available.

pub(crate) mod cuts;
mod driver;
mod gather;
mod mending;
mod mishaps;
pub(crate) mod nat;
pub(crate) mod site;

use crate::checks::watch::WatchedChanges;
use crate::checks::{self, Findings};
use crate::faults::{Kind, schedule};
use crate::history::Recorder;
use crate::report;
use crate::run::{Run, RunTimeline, SeedResult};
use crate::workload::{Clinic, ImageLedger, Photographer, Program, WorkloadShape, World};
use driver::{Driver, DriverResults};
use plantao_chaos_common::ground::{Workspace, nanos, say};
use plantao_chaos_common::seed::SeededRng;
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions};
use site::Site;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};
use tokio::task::JoinSet;

/// Confirmed writes that the liveness phase waits for.
const WRITES_AFTER_HEALING: usize = 40;
/// Timeout of the liveness phase. It allows for a slow machine and is not the product's promise; the report has the actual time.
const LIVENESS_MAX: Duration = Duration::from_secs(90);
/// The number of clients that store images.
const PHOTOGRAPHERS: u32 = 2;
/// The random stream that chooses which bits flip.
const ROT: u64 = 1 << 35;
const PROGRESS_EVERY: Duration = Duration::from_secs(15);

/// The workload's environment with real time and real sockets.
#[derive(Clone)]
struct RealWorld {
    began: Instant,
    cluster: Cluster,
}

impl World for RealWorld {
    fn now_ns(&self) -> u64 {
        nanos(self.began.elapsed())
    }

    fn unix_ms(&self) -> i64 {
        plantao_client::time::unix_ms(SystemTime::now())
    }

    fn cluster(&self, number: u32) -> Cluster {
        self.cluster.spread(usize::try_from(number).unwrap_or(0))
    }
}

/// Runs one seed.
pub(crate) async fn run(arguments: &Run, seed: u64, workspace: &Workspace) -> anyhow::Result<SeedResult> {
    let means = site::FaultCapabilities::find(&arguments.faults, arguments.layout)?;
    let mut site = Site::make(workspace, &means, seed).await?;
    let story = Box::pin(unfold(arguments, seed, &means, &mut site)).await;
    // Save the nodes' logs: dropping the site deletes them, and nothing else explains the failure.
    if story.is_err()
        && let Some(directory) = arguments.directory(seed)
        && let Err(error) = gather::logs(&site).and_then(|logs| report::write_logs(&directory, &logs))
    {
        say(&format!("seed {seed}: the logs of its nodes are lost: {error:#}"));
    }
    story
}

async fn unfold(
    arguments: &Run,
    seed: u64,
    means: &site::FaultCapabilities,
    site: &mut Site,
) -> anyhow::Result<SeedResult> {
    let mut connect = ConnectOptions::default();
    connect.retry =
        RetryPolicy { read_deadline: Duration::from_secs(4), attempt_timeout: Duration::from_secs(2), ..connect.retry };
    let cluster = site.network.connect(&connect)?;
    let place = RealWorld { began: Instant::now(), cluster };
    let (recorder, clinic, shape) =
        (Recorder::default(), Arc::new(Clinic::of(seed)), WorkloadShape::of(arguments.programs));
    clinic.prepare(&place, &recorder).await?;
    Photographer::prepare(&place, &clinic).await?;

    let began_ns = place.now_ns();
    let stop = Arc::new(AtomicBool::new(false));
    let mut programs = JoinSet::new();
    for number in 1..=shape.programs {
        let program = Program::new(&place, number, seed, &shape, &clinic, &recorder);
        programs.spawn(Box::pin(program.run(Arc::clone(&stop))));
    }
    let image_ledger = ImageLedger::default();
    for number in 1..=PHOTOGRAPHERS {
        let photographer = Photographer::new(&place, number, seed, &clinic, &image_ledger);
        programs.spawn(Box::pin(photographer.run(Arc::clone(&stop))));
    }
    let screen = WatchedChanges::default();
    let (seen, cluster) = (screen.clone(), place.cluster.clone());
    // Dropping the set aborts these tasks, however this function returns.
    let mut beside = JoinSet::new();
    let following = beside.spawn(async move { seen.follow(&cluster).await });
    let progress = beside.spawn(progress(place.clone(), recorder.clone(), seed));
    let kinds: Vec<Kind> = means.kinds();
    let length = Duration::from_secs(arguments.duration);
    let planned = schedule(seed, arguments.profile, &kinds, site.network.nodes().len(), length);
    let mut findings = Findings::default();
    let mut driver = Driver::new(site, &place, planned, SeededRng::of(seed, ROT));
    driver.run_schedule(&mut findings).await?;
    driver.heal(&mut findings).await?;
    let healed_ns = place.now_ns();
    alive(&place, &recorder, healed_ns, &mut findings).await;
    let DriverResults { spans, faked_syncs, memory_bytes, disks } = driver.conclude();
    stop.store(true, Ordering::Relaxed);
    while let Some(ended) = programs.join_next().await {
        ended?;
    }
    progress.abort();
    let ended_ns = place.now_ns();

    let calls = recorder.calls();
    checks::histories(&calls, &mut findings);
    checks::fresh(&calls, healed_ns, &mut findings);
    let whole = Clinic::whole(shape.day, ended_ns);
    let gathered =
        gather::ClientRecords { clinic: &clinic, calls: &calls, seed, image_ledger, screen, whole, faked_syncs };
    gather::compare(site, gathered, shape.write_life, &mut findings).await?;
    following.abort();
    site.network.stop_all().await?;
    gather::search(site, &mut findings)?;
    gather::measure_logs(site, place.now_ns() / 1_000_000_000, &mut findings)?;
    let memory_max = site::MEMORY_BYTES_MAX;
    findings.require(memory_bytes <= memory_max, "memory", || format!("a node took {memory_bytes} bytes"));
    let (without, logs) = (means.without(), gather::logs(site)?);
    let timeline = RunTimeline { calls, spans, began_ns, healed_ns, ended_ns };
    Ok(SeedResult { timeline, findings, memory_bytes, disks, without, logs })
}

/// Checks that writes resume after the last fault.
async fn alive(place: &RealWorld, recorder: &Recorder, healed_ns: u64, findings: &mut Findings) {
    let deadline = Instant::now() + LIVENESS_MAX;
    while recorder.confirmed_since(healed_ns) < WRITES_AFTER_HEALING {
        if Instant::now() > deadline {
            let count = recorder.confirmed_since(healed_ns);
            let waited = (place.now_ns() - healed_ns) / 1_000_000_000;
            findings.add("liveness", format!("{count} writes in {waited} s after everything was healed"));
            return;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn progress(place: RealWorld, recorder: Recorder, seed: u64) {
    loop {
        tokio::time::sleep(PROGRESS_EVERY).await;
        let (calls, confirmed) = recorder.progress();
        let seconds = place.now_ns() / 1_000_000_000;
        say(&format!("seed {seed}: {seconds} s, {calls} calls, {confirmed} writes confirmed"));
    }
}
