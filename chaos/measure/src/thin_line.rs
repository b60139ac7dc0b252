//! `chaos thin-line`: runs two clusters side by side, each with two units and an off-site node behind a 1 Mbit/s link (`tc tbf`
//! on both ends). In one cluster a backlog of images waits for the off-site node; the other has none. An ordinary load of
//! bookings and records alternates between them, so that noise on the machine affects both alike. The command compares booking
//! latency, and the lag until the off-site node has applied each acknowledged write. It polls that node over a separate, unshaped
//! link.
//!
//! ```text
//! pair      1                                  2 ...
//! without   ▇▇  ▇▇    ▇▇▇▇    ▇▇  ...          a turn is half a second; who goes first alternates
//! with        ▇▇  ▇▇▇▇    ▇▇▇▇    ...
//! ```

use anyhow::{Context, bail};
use plantao_client::{AdminNode, Cluster, ConnectOptions};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{
    AcknowledgedWrite, LoadFixture, LoadOptions, ObjectKind, WriteLedger, WriteLoad, WriteMix,
};
use plantao_node_local::local_cluster::{LocalCluster, Timers};
use plantao_synthetic::bench::ImageGenerator;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, median_and_worst, micros, parse_bytes, pass_or_fail, percentile,
    print_line, run_until_signal,
};
use plantao_test_harness::network::virtual_network::{LinkShape, VirtualNetwork};
use serde::Serialize;
use std::fs::OpenOptions;
use std::io::Write;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::task::{JoinHandle, JoinSet};

/// Position of the off-site node.
const OFF_SITE: usize = 2;
/// Each image of the backlog is one chunk, because the backlog shrinks by whole images.
const IMAGE_BYTES: u64 = 1_000_000;
/// The number of concurrent image uploads.
const CONCURRENT_UPLOADS: usize = 4;
/// Measuring starts after each cluster has had the load for this long.
const WARM_UP: Duration = Duration::from_secs(1);
/// How long one cluster has the load before the other gets it. A turn is short compared with other activity on the machine.
const TURN_LENGTH: Duration = Duration::from_millis(500);
/// The pause between turns, long enough for the response to a turn's last write to arrive.
const TURN_GAP: Duration = Duration::from_millis(50);
/// The interval of polling the off-site node, which is also the resolution of each measured lag.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Goal: the backlog raises the p99 latency by less than this percentage.
const CHANGE_MAX_PERCENT: f64 = 10.0;
/// Goal: an acknowledged write reaches the off-site node within this time.
const LAG_MAX: Duration = Duration::from_secs(60);
/// The run stops waiting for the off-site node after this time.
const LAG_WAIT_MAX: Duration = Duration::from_secs(120);
/// Repair begins ten seconds after an image was committed.
const BULK_WAIT_MAX: Duration = Duration::from_secs(120);

/// The options of `chaos thin-line`.
#[derive(Debug, clap::Args)]
pub struct ThinLineArgs {
    /// The off-site link's bandwidth, as `tc` takes it.
    #[arg(long, default_value = "1mbit")]
    rate: String,
    /// The burst size of the link, as `tc` takes it.
    #[arg(long, default_value = "16kb")]
    burst: String,
    /// How long a packet may wait in the link's queue, as `tc` takes it.
    #[arg(long, default_value = "400ms")]
    latency: String,
    /// The bandwidth that images may use, as in `links.bulk`.
    #[arg(long, default_value = "1 Mbit/s")]
    bulk: String,
    /// Bytes of images that wait during every run with a backlog, as 200MB.
    #[arg(long, default_value = "200MB", value_parser = parse_bytes)]
    backlog: u64,
    /// Pairs of runs.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100))]
    pairs: u32,
    /// How long each cluster has the load in a pair.
    #[arg(long, value_name = "S", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
    /// Writes a second while it has the load; three of four are bookings. More than the line can take as log would measure the line.
    #[arg(long, value_name = "N", default_value_t = 80, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    writes: u32,
    #[command(flatten)]
    common: CommonOptions,
}

/// The results of one run on one cluster.
#[derive(Debug, Serialize)]
struct RunResult {
    pair: u32,
    with_backlog: bool,
    /// The number of bookings after the warm-up.
    bookings: usize,
    p50_us: u64,
    p99_us: u64,
    max_us: u64,
    /// The number of writes after the warm-up. A write's lag runs from its acknowledgement until the off-site node applies it.
    writes: usize,
    lag_median_ms: u64,
    lag_max_ms: u64,
    /// The bytes of waiting images before the run; the next field has those after the run.
    backlog_before: u64,
    backlog_after: u64,
    /// Writes that failed, were refused or stayed undecided. None is expected, because no slot is booked twice here.
    failed: u64,
    /// The Raft term before and after the run. A different term means that the leader changed.
    terms: (u64, u64),
}

#[derive(Debug, Serialize)]
struct ThinLineReport {
    schema_version: u32,
    rate: String,
    bulk: String,
    backlog: u64,
    writes_per_second: u32,
    seconds: u64,
    runs: Vec<RunResult>,
    /// The median of the runs' p99 latencies without a backlog; the next field has the median with a backlog.
    p99_without_us: u64,
    p99_with_us: u64,
    change_percent: f64,
    change_max_percent: f64,
    /// The spread between the best and the worst run without a backlog, as a percentage of their median.
    spread_without_percent: f64,
    lag_max_ms: u64,
    lag_goal_ms: u64,
    /// Whether the backlog lasted through every run that had one, and some images were transferred.
    waited: bool,
    held: bool,
}

/// A cluster and its virtual network. The cluster drops first, because its processes run in the namespaces of `VirtualNetwork`.
struct BandwidthLimitedCluster {
    cluster: LocalCluster,
    client: Cluster,
    _virtual_network: VirtualNetwork,
}

pub fn run(arguments: &ThinLineArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &ThinLineArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut without = BandwidthLimitedCluster::create(arguments, workspace, 0, "without").await?;
    let mut with = BandwidthLimitedCluster::create(arguments, workspace, 1, "with").await?;
    // Adds the most that the link can transfer during all runs, so that the last run still has the full backlog.
    let whole = (WARM_UP + Duration::from_secs(arguments.seconds)) * 4 * arguments.pairs;
    let stored = with.store_images(arguments.backlog + whole.as_secs() * 125_000).await?;
    print_line(&format!(
        "{stored} images of {IMAGE_BYTES} bytes are on both units and wait for a line of {}",
        arguments.rate
    ));
    with.wait_for_image_transfer().await?;
    print_line("pair  backlog  bookings      p50      p99      max   off-site has it after      waiting");
    let mut runs = Vec::new();
    for pair in 1..=arguments.pairs {
        let (a, b) =
            (RunningWriteLoad::start(&without, arguments).await?, RunningWriteLoad::start(&with, arguments).await?);
        alternate_load(&a.load, &b.load, WARM_UP).await;
        let begin = Instant::now();
        alternate_load(&a.load, &b.load, Duration::from_secs(arguments.seconds)).await;
        for (running, with_backlog) in [(a, false), (b, true)] {
            let run = running.finish(pair, with_backlog, begin).await?;
            print_run(&run);
            runs.push(run);
        }
    }
    let figures = ThinLineReport::from_runs(arguments, runs);
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    with.cluster.stop_all().await?;
    without.cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

/// Alternates the load between the two clusters until each has had it for `each`.
async fn alternate_load(a: &WriteLoad, b: &WriteLoad, each: Duration) {
    let turns = each.as_millis().div_ceil(TURN_LENGTH.as_millis());
    for turn in 0..turns {
        let order = if turn % 2 == 0 { [a, b] } else { [b, a] };
        for load in order {
            load.set_paused(false);
            tokio::time::sleep(TURN_LENGTH).await;
            load.set_paused(true);
            tokio::time::sleep(TURN_GAP).await;
        }
    }
}

impl BandwidthLimitedCluster {
    async fn create(arguments: &ThinLineArgs, workspace: &Workspace, nth: u8, name: &str) -> anyhow::Result<Self> {
        let line = LinkShape {
            rate: arguments.rate.clone(),
            burst: arguments.burst.clone(),
            latency: arguments.latency.clone(),
        };
        let options = workspace.clinic_options(Timers::Wan)?;
        let virtual_network = VirtualNetwork::create(nth, 3, Some(&line))?;
        let mut local_cluster = LocalCluster::create_empty(&workspace.directory.join(name), &options)?;
        for (at, spec) in options.nodes.into_iter().enumerate() {
            local_cluster.prepare_node(spec, virtual_network.endpoints(at))?;
            local_cluster.set_wrapper(at, virtual_network.command_prefix(at))?;
            // The nodes at both ends of the slow link need its bandwidth cap.
            let whom = if at == OFF_SITE { "*" } else { "cofre" };
            let caps = format!("\n[links]\nbulk = \"{whom} = else {}\"\n", arguments.bulk);
            let config = local_cluster.nodes()[at].config_file();
            let written =
                OpenOptions::new().append(true).open(config).and_then(|mut file| file.write_all(caps.as_bytes()));
            written.with_context(|| format!("cannot write {}", config.display()))?;
            local_cluster.admit_node(at).await?;
            local_cluster.start(at).await?;
            local_cluster.wait_until_settled().await?;
        }
        let cluster = local_cluster.connect(&ConnectOptions::default())?;
        Ok(Self { cluster: local_cluster, client: cluster, _virtual_network: virtual_network })
    }

    /// Stores images that total at least `bytes`, and returns their number.
    async fn store_images(&self, bytes: u64) -> anyhow::Result<u64> {
        let fixture = LoadFixture::register(&self.client, WriteMix::Ordinary).await?;
        let patient = *fixture.patients().first().context("a stage without patients")?;
        let size = usize::try_from(IMAGE_BYTES)?;
        let gallery = Arc::new(ImageGenerator::prepare(&self.client, fixture.unit(), patient, size).await?);
        let count = bytes.div_ceil(IMAGE_BYTES);
        let mut storing = JoinSet::new();
        for nth in 0..count {
            if storing.len() == CONCURRENT_UPLOADS {
                storing.join_next().await.context("nothing was being stored")???;
            }
            let endpoint = usize::try_from(nth % 2)?;
            let client = self.client.for_nth_caller(endpoint);
            let gallery = Arc::clone(&gallery);
            storing.spawn(async move { gallery.put_image(&client).await.map(drop) });
        }
        while let Some(stored) = storing.join_next().await {
            stored??;
        }
        Ok(count)
    }

    /// Waits until images cross the slow link. Before that, no transfer could affect the bookings.
    async fn wait_for_image_transfer(&self) -> anyhow::Result<()> {
        let start = self.backlog_bytes().await?;
        let deadline = Instant::now() + BULK_WAIT_MAX;
        while self.backlog_bytes().await? >= start {
            if Instant::now() > deadline {
                bail!("no image reached the off-site node within {} s", BULK_WAIT_MAX.as_secs());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Asks a unit for the bytes of images for which the off-site node has no receipt.
    async fn backlog_bytes(&self) -> anyhow::Result<u64> {
        let status = self.admin(0)?.get_status().await?;
        let off_site = self.cluster.nodes()[OFF_SITE].id();
        let copies =
            status.images.as_ref().and_then(|images| images.nodes.iter().find(|node| node.node_id == off_site));
        Ok(copies.context("a unit knows nothing of the off-site node's copies")?.backlog_bytes)
    }

    async fn term(&self) -> anyhow::Result<u64> {
        Ok(self.admin(0)?.get_status().await?.term)
    }

    fn admin(&self, at: usize) -> anyhow::Result<&AdminNode> {
        self.client.admin_nodes().get(at).context("a node without an admin plane")
    }
}

/// A load on one cluster, and the progress that its off-site node reports during the load.
struct RunningWriteLoad<'a> {
    site: &'a BandwidthLimitedCluster,
    load: WriteLoad,
    applied: AppliedIndexPoller,
    backlog_before: u64,
    term: u64,
}

impl<'a> RunningWriteLoad<'a> {
    /// Starts the load in the paused state.
    async fn start(site: &'a BandwidthLimitedCluster, arguments: &ThinLineArgs) -> anyhow::Result<Self> {
        let options = LoadOptions {
            work: WriteMix::Ordinary,
            every: Duration::from_secs(1) / arguments.writes,
            ..LoadOptions::default()
        };
        let backlog_before = site.backlog_bytes().await?;
        let term = site.term().await?;
        let applied = AppliedIndexPoller::start(site.admin(OFF_SITE)?.clone());
        let load = WriteLoad::start(&site.client, &options).await?;
        load.set_paused(true);
        Ok(Self { site, load, applied, backlog_before, term })
    }

    /// Stops the load and waits for the off-site node. Only writes sent from `begin` on are measured.
    async fn finish(self, pair: u32, with_backlog: bool, begin: Instant) -> anyhow::Result<RunResult> {
        let (_, ledger) = self.load.stop().await?;
        let last = ledger.acknowledged.iter().map(|write| write.index).max().context("nothing was acknowledged")?;
        self.applied.wait_for_index(last).await;
        let backlog_after = self.site.backlog_bytes().await?;
        let term = self.site.term().await?;
        let samples = self.applied.stop();
        let counted: Vec<&AcknowledgedWrite> = ledger.acknowledged.iter().filter(|write| write.sent >= begin).collect();
        let bookings = counted.iter().filter(|write| write.object_kind == ObjectKind::Booking);
        let mut times: Vec<u64> = bookings.map(|write| micros(write.at.duration_since(write.sent))).collect();
        times.sort_unstable();
        let lags = counted.iter().map(|write| millis(apply_lag(&samples, write.index, write.at)));
        let (lag_median_ms, lag_max_ms) = median_and_worst(lags);
        Ok(RunResult {
            pair,
            with_backlog,
            bookings: times.len(),
            p50_us: percentile(&times, 50),
            p99_us: percentile(&times, 99),
            max_us: percentile(&times, 100),
            writes: counted.len(),
            lag_median_ms,
            lag_max_ms,
            backlog_before: self.backlog_before,
            backlog_after,
            failed: failed_write_count(&ledger),
            terms: (self.term, term),
        })
    }
}

fn failed_write_count(ledger: &WriteLedger) -> u64 {
    ledger.failed + ledger.refused + ledger.undecided.len() as u64
}

/// The off-site node's applied indexes, each with the time when it was first seen, in increasing order.
type AppliedSamples = Vec<(Instant, u64)>;

/// Polls the off-site node for its applied index.
struct AppliedIndexPoller {
    samples: Arc<Mutex<AppliedSamples>>,
    task: JoinHandle<()>,
}

impl Drop for AppliedIndexPoller {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl AppliedIndexPoller {
    fn start(node: AdminNode) -> Self {
        let samples: Arc<Mutex<AppliedSamples>> = Arc::default();
        let into = Arc::clone(&samples);
        let task = tokio::spawn(async move {
            let mut ticks = tokio::time::interval(POLL_INTERVAL);
            ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
            loop {
                ticks.tick().await;
                if let Ok(status) = node.get_status().await {
                    let mut samples = into.lock().unwrap_or_else(PoisonError::into_inner);
                    // Records only increases, so that the list stays short.
                    if samples.last().is_none_or(|(_, index)| *index < status.applied_index) {
                        samples.push((Instant::now(), status.applied_index));
                    }
                }
            }
        });
        Self { samples, task }
    }

    /// Waits until the node has applied `index`, for at most `LAG_WAIT_MAX`.
    async fn wait_for_index(&self, index: u64) {
        let deadline = Instant::now() + LAG_WAIT_MAX;
        while Instant::now() < deadline {
            let reached = self.samples.lock().unwrap_or_else(PoisonError::into_inner).last().map(|(_, index)| *index);
            if reached >= Some(index) {
                return;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn stop(self) -> AppliedSamples {
        self.samples.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// Returns the time from a write's acknowledgement until a poll showed it applied, or [`LAG_WAIT_MAX`] if none did.
fn apply_lag(samples: &AppliedSamples, index: u64, acknowledged: Instant) -> Duration {
    let at = samples.partition_point(|(_, applied)| *applied < index);
    samples.get(at).map_or(LAG_WAIT_MAX, |(at, _)| at.saturating_duration_since(acknowledged))
}

impl ThinLineReport {
    fn from_runs(arguments: &ThinLineArgs, runs: Vec<RunResult>) -> Self {
        let p99 = |with: bool| {
            let of: Vec<u64> = runs.iter().filter(|run| run.with_backlog == with).map(|run| run.p99_us).collect();
            (median_and_worst(of.iter().copied()), of.iter().copied().min().unwrap_or(0))
        };
        let ((p99_without_us, worst), best) = p99(false);
        let ((p99_with_us, _), _) = p99(true);
        let percent = |part: f64| part / p99_without_us.max(1) as f64 * 100.0;
        let change_percent = percent(p99_with_us as f64 - p99_without_us as f64);
        let of_backlog = || runs.iter().filter(|run| run.with_backlog);
        let lag_max_ms = of_backlog().map(|run| run.lag_max_ms).max().unwrap_or(0);
        // The comparison means nothing unless the backlog lasted through every run and some images were transferred.
        let first = of_backlog().next();
        let last = of_backlog().next_back();
        let moved = first.map(|run| run.backlog_before) > last.map(|run| run.backlog_after);
        let waited = moved && of_backlog().all(|run| run.backlog_after >= arguments.backlog);
        let held = change_percent < CHANGE_MAX_PERCENT
            && lag_max_ms <= millis(LAG_MAX)
            && waited
            && runs.iter().all(|run| run.failed == 0 && run.bookings > 0);
        Self {
            schema_version: 1,
            rate: arguments.rate.clone(),
            bulk: arguments.bulk.clone(),
            backlog: arguments.backlog,
            writes_per_second: arguments.writes,
            seconds: arguments.seconds,
            runs,
            p99_without_us,
            p99_with_us,
            change_percent,
            change_max_percent: CHANGE_MAX_PERCENT,
            spread_without_percent: percent(worst.saturating_sub(best) as f64),
            lag_max_ms,
            lag_goal_ms: millis(LAG_MAX),
            waited,
            held,
        }
    }
}

fn micros_to_ms(us: u64) -> f64 {
    us as f64 / 1_000.0
}

fn print_run(run: &RunResult) {
    let (term_before, term_after) = run.terms;
    let moved = term_before != term_after;
    print_line(&format!(
        "{:>4}  {:<7}  {:>8}  {:>7.2}  {:>7.2}  {:>7.2}  {:>7} ms, worst {:>6} ms  {:>8.1} MB{}{}",
        run.pair,
        if run.with_backlog { "with" } else { "without" },
        run.bookings,
        micros_to_ms(run.p50_us),
        micros_to_ms(run.p99_us),
        micros_to_ms(run.max_us),
        run.lag_median_ms,
        run.lag_max_ms,
        run.backlog_after as f64 / 1e6,
        if moved { "  (the leader changed)" } else { "" },
        if run.failed > 0 { format!("  ({} failed)", run.failed) } else { String::new() },
    ));
}

fn print_summary(figures: &ThinLineReport) {
    print_line(&format!(
        "p99 of bookings, median of the runs: {:.2} ms without, {:.2} ms with a backlog: {:+.1} % (below {:.0} %: {})",
        micros_to_ms(figures.p99_without_us),
        micros_to_ms(figures.p99_with_us),
        figures.change_percent,
        figures.change_max_percent,
        pass_or_fail(figures.change_percent < figures.change_max_percent),
    ));
    let spread = figures.spread_without_percent;
    let hint = if spread > CHANGE_MAX_PERCENT && figures.change_percent >= CHANGE_MAX_PERCENT {
        ": more than the goal, so a quieter machine or longer runs (--seconds) tell more"
    } else {
        ""
    };
    print_line(&format!("spread of the runs without: {spread:.1} %{hint}"));
    print_line(&format!(
        "acknowledged writes on the off-site node, with a backlog: after {} ms at the latest (at most {}: {})",
        figures.lag_max_ms,
        figures.lag_goal_ms,
        pass_or_fail(figures.lag_max_ms <= figures.lag_goal_ms)
    ));
    print_line(&format!("images waited in each of these runs, and some left: {}", pass_or_fail(figures.waited)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apply_lag_runs_until_the_first_poll_that_shows_the_write() {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let samples: AppliedSamples = [(at(100), 10), (at(200), 20)].to_vec();
        assert_eq!(apply_lag(&samples, 10, at(50)), Duration::from_millis(50));
        assert_eq!(apply_lag(&samples, 11, at(50)), Duration::from_millis(150));
        assert_eq!(apply_lag(&samples, 5, at(150)), Duration::ZERO);
        assert_eq!(apply_lag(&samples, 21, at(150)), LAG_WAIT_MAX);
    }
}
