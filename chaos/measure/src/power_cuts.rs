//! `chaos power`: repeatedly cuts the power of all nodes at once under load. The two units and the off-site node run on disks
//! that lose unsynced writes. A cut kills every process, and each disk keeps nothing, a prefix, or random sectors of its unsynced
//! writes. After each cut all nodes must start unaided and accept writes, and no node may lose an acknowledged write.
//!
//! With `--lie`, every disk fakes its syncs. That run must fail, which shows that the checks detect lost writes.

use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad, WriteMix};
use plantao_node_local::local_cluster::{LocalCluster, Timers};
use plantao_node_ops::backup::archive::{ArchiveSecret, ArchiveSources, LostFilePolicy, create_scratch_store, replay};
use plantao_node_store::crypto::RecoveryKey;
use plantao_test_harness::clinic::final_checks::{self, FinalChecks};
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, median_and_worst, print_line, run_until_signal,
};
use plantao_test_harness::machine::disks::{LossyDisk, missing_prerequisite};
use plantao_test_harness::network::namespace::SetupError;
use plantao_test_harness::seed::SeededRng;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// The minimum number of acknowledged writes between two cuts.
const WRITES_BETWEEN_FAULTS: usize = 40;
/// The limit of a random extra delay before a cut, so that cuts hit any point of the work.
const CUT_DELAY_MAX: Duration = Duration::from_millis(600);
/// All acknowledged writes are checked after this many cuts.
const CHECK_EVERY: u32 = 25;
/// Progress is printed after this many cuts.
const PROGRESS_EVERY: u32 = 10;
/// A node logs this text when its rows did not survive.
const SET_ASIDE: &str = "the state was set aside";

/// The options of the command.
#[derive(Debug, clap::Args)]
pub struct PowerCutsArgs {
    /// How often the power is cut.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    times: u32,
    /// Raft timers.
    #[arg(long, value_enum, default_value_t = Timers::Lan)]
    timers: Timers,
    /// The seed that chooses the moments of the cuts and the surviving writes.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Milliseconds that a sync takes, at most. Only a sync that takes time can be interrupted.
    #[arg(long, value_name = "MS", default_value_t = 4, value_parser = clap::value_parser!(u64).range(0..=1_000))]
    sync_ms: u64,
    /// Milliseconds between two writes. More writes make every start longer.
    #[arg(long, value_name = "MS", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    every_ms: u64,
    /// What was appended may have holes after a cut, as on file systems that let a file grow before its bytes are there.
    #[arg(long)]
    holes: bool,
    /// Disks say that they synced and do not: acknowledged writes must be missed.
    #[arg(long)]
    lie: bool,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Default, Serialize)]
struct PowerCutReport {
    schema_version: u32,
    seed: u64,
    lie: bool,
    cuts: u64,
    /// What happened to unsynced changes, over all cuts and disks.
    unsynced: BTreeMap<String, u64>,
    /// The median and the worst time from starting the processes until the last node is ready.
    restart_ms: (u64, u64),
    /// The median and the worst time from all nodes being ready to the first acknowledged write.
    first_write_ms: (u64, u64),
    /// How often each node distrusted its own rows at a start. Replaying the log restores the rows, but takes time.
    set_aside: BTreeMap<String, u64>,
    #[serde(flatten)]
    aftermath: FinalChecks,
    /// Why a node did not start after a cut.
    not_started: Option<String>,
    /// Why a node's archive does not rebuild the rows.
    archive_faults: Vec<String>,
    took_ms: u64,
    held: bool,
}

pub fn run(arguments: &PowerCutsArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

/// Fields drop in declaration order, so the nodes stop before their disks are unmounted.
struct LossyDiskCluster {
    cluster: LocalCluster,
    disks: Vec<LossyDisk>,
}

impl LossyDiskCluster {
    async fn create(arguments: &PowerCutsArgs, workspace: &Workspace) -> anyhow::Result<Self> {
        if let Some(lack) = missing_prerequisite() {
            return Err(
                SetupError::Refused { command: "chaos power".to_owned(), stderr: format!("it needs {lack}") }.into()
            );
        }
        let mut options = workspace.clinic_options(arguments.timers)?;
        // Makes snapshots and archive runs small and frequent, so that cuts interrupt them too.
        options.settings = vec!["raft.snapshot_entries=700".to_owned(), "archive.interval=1s".to_owned()];
        let cluster = LocalCluster::create_empty(&workspace.directory, &options)?;
        let mut testbed = Self { cluster, disks: Vec::new() };
        for spec in options.nodes {
            let at = testbed.cluster.prepare_on_loopback(spec)?;
            let data = testbed.cluster.nodes()[at].data_dir().to_owned();
            let mut disk = LossyDisk::mount(&data, arguments.seed.wrapping_mul(31).wrapping_add(at as u64))?;
            disk.send_command(&format!("sync-ms 0 {}", arguments.sync_ms))?;
            testbed.disks.push(disk);
            testbed.cluster.admit_node(at).await?;
            testbed.cluster.start(at).await?;
            testbed.cluster.wait_until_settled().await?;
        }
        testbed.cluster.write_node_list()?;
        Ok(testbed)
    }

    /// Kills every process, then makes every disk lose power.
    async fn cut_power(
        &mut self,
        arguments: &PowerCutsArgs,
        rng: &mut SeededRng,
        unsynced: &mut BTreeMap<String, u64>,
    ) -> anyhow::Result<()> {
        self.cluster.kill_all().await?;
        for disk in &mut self.disks {
            let keep = match rng.next_below(3) {
                _ if arguments.lie => "nothing",
                0 => "nothing",
                1 => "first",
                _ if arguments.holes => "holes",
                _ => "any",
            };
            for (name, count) in disk.send_command(&format!("lose-power {keep}"))? {
                *unsynced.entry(name).or_default() += count;
            }
            disk.send_command("heal")?;
        }
        Ok(())
    }

    fn set_aside(&self) -> anyhow::Result<BTreeMap<String, u64>> {
        let nodes = self.cluster.nodes().iter();
        let counted = nodes.map(|node| {
            let log =
                fs::read(node.log_file()).with_context(|| format!("cannot read {}", node.log_file().display()))?;
            let count = String::from_utf8_lossy(&log).lines().filter(|line| line.contains(SET_ASIDE)).count();
            Ok((node.name().to_owned(), count as u64))
        });
        counted.collect()
    }
}

async fn measure(arguments: &PowerCutsArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let started_at = Instant::now();
    let mut testbed = LossyDiskCluster::create(arguments, workspace).await?;
    let client = testbed.cluster.connect(&ConnectOptions::default())?;
    let load =
        LoadOptions { work: WriteMix::Contended, every: Duration::from_millis(arguments.every_ms), in_flight_max: 64 };
    let load = WriteLoad::start(&client, &load).await?;
    let (seed, lie) = (arguments.seed, arguments.lie);
    print_line(&format!(
        "{} times no power on any node, {} timers, seed {seed}{}",
        arguments.times,
        arguments.timers.as_str(),
        if lie { ", disks that lie" } else { "" }
    ));
    let mut figures = PowerCutReport { schema_version: 1, seed, lie, ..PowerCutReport::default() };
    let mut rng = SeededRng::new(seed, 0x00_90_3e_12);
    let (mut restarts, mut firsts) = (Vec::new(), Vec::new());
    for nth in 1..=arguments.times {
        if lie {
            testbed.disks.iter_mut().try_for_each(|disk| disk.send_command("lie").map(drop))?;
        }
        load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_FAULTS).await?;
        tokio::time::sleep(rng.duration_between(Duration::ZERO, CUT_DELAY_MAX)).await;
        testbed.cut_power(arguments, &mut rng, &mut figures.unsynced).await?;
        figures.cuts += 1;
        match testbed.cluster.start_all().await {
            Ok(took) => restarts.extend(took.into_iter().max().map(millis)),
            Err(error) => {
                figures.not_started = Some(error.to_string());
                break;
            }
        }
        let started = Instant::now();
        load.wait_for_acknowledged(started, 1).await?;
        firsts.push(millis(started.elapsed()));
        if nth % PROGRESS_EVERY == 0 {
            let ledger = load.ledger();
            let seconds = started_at.elapsed().as_secs();
            let (restart, first) = (restarts.last().unwrap_or(&0), firsts.last().unwrap_or(&0));
            let acknowledged = ledger.acknowledged.len();
            print_line(&format!(
                "{nth:>4}  {acknowledged} acknowledged, ready in {restart} ms, writes {first} ms later, {seconds} s"
            ));
        }
        if (lie || nth % CHECK_EVERY == 0) && nth != arguments.times {
            let ledger = load.ledger();
            load.set_paused(true);
            let reports =
                final_checks::check_writes_on_each_node(&testbed.cluster, &client, load.fixture(), &ledger).await?;
            load.set_paused(false);
            if reports.values().any(|report| report.missing + report.different > 0) {
                print_line(&format!("{nth:>4}  writes are lost: no further cut"));
                break;
            }
        }
    }
    (figures.restart_ms, figures.first_write_ms) =
        (median_and_worst(restarts.into_iter()), median_and_worst(firsts.into_iter()));
    if figures.not_started.is_none() {
        let (fixture, ledger) = load.stop().await?;
        figures.aftermath = FinalChecks::run(&testbed.cluster, &client, &fixture, ledger).await?;
        let index = testbed.cluster.digests().await?.iter().map(|one| one.applied_index).min().unwrap_or(0);
        testbed.cluster.stop_all().await?;
        for node in testbed.cluster.nodes() {
            let data = node.data_dir().to_owned();
            let key_file = testbed.cluster.recovery_file();
            let scratch = workspace.directory.join(format!("replay-{}", node.name()));
            let replayed =
                tokio::task::spawn_blocking(move || replay_archive(&data, &key_file, &scratch, index)).await?;
            figures.archive_faults.extend(replayed.err().map(|error| format!("{}: {error:#}", node.name())));
        }
    }
    figures.set_aside = testbed.set_aside()?;
    figures.took_ms = millis(started_at.elapsed());
    figures.held = figures.not_started.is_none() && figures.aftermath.passed() && figures.archive_faults.is_empty();
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    Ok(exit_code(figures.held))
}

/// Replays a node's archive, and compares the rows with the digest that the node recorded at each archive run. Blocks.
fn replay_archive(data: &Path, key_file: &Path, scratch: &Path, index: u64) -> anyhow::Result<()> {
    let secret = ArchiveSecret::RecoveryKey(RecoveryKey::parse(fs::read_to_string(key_file)?.trim())?);
    let sources = ArchiveSources::open(
        tokio::runtime::Handle::current(),
        &[data.display().to_string()],
        secret,
        LostFilePolicy::Refuse,
    )?;
    let state = create_scratch_store(scratch, sources.cluster()).map_err(anyhow::Error::from_boxed)?;
    let replayed = replay(&sources, None, &*state, &|_| ())?;
    sources.check_loss()?;
    anyhow::ensure!(
        replayed.last.index >= index && replayed.erased_patients == 0,
        "{replayed:?} where the node had entry {index}"
    );
    Ok(())
}

fn print_summary(figures: &PowerCutReport) {
    let unsynced: Vec<String> = figures.unsynced.iter().map(|(name, count)| format!("{name} {count}")).collect();
    print_line(&format!(
        "{} cuts in {} s; unsynced changes: {}",
        figures.cuts,
        figures.took_ms / 1_000,
        unsynced.join(", ")
    ));
    let ((restart, restart_worst), (first, first_worst)) = (figures.restart_ms, figures.first_write_ms);
    print_line(&format!(
        "all ready after {restart} ms in the median, {restart_worst} ms at worst; the first write {first} ms and {first_worst} \
         ms later"
    ));
    let aside: Vec<String> = figures.set_aside.iter().map(|(node, count)| format!("{node} {count}")).collect();
    print_line(&format!("starts that did not trust their own rows: {}", aside.join(", ")));
    if let Some(why) = &figures.not_started {
        print_line(&format!("a node did not start after a cut: FAILED: {why}"));
        return;
    }
    figures.aftermath.print();
    print_line(&format!("archives that do not rebuild the rows: {}", figures.archive_faults.len()));
    figures.archive_faults.iter().for_each(|fault| print_line(fault));
    if !figures.held {
        print_line("VIOLATION");
    }
}
