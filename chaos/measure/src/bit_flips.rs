//! `chaos flips`: repeatedly flips one random bit in a random file of a stopped node, across every kind of file in a data
//! directory. Each time the node must either refuse and name the damage, or recover completely. It must never change silently or
//! panic.
//!
//! ```text
//! a cluster under load, killed ─► its directories, kept
//!   every flip        a copy ─► flip ─► `plantaod verify`: what it says of the copy that nobody touched, or what is wrong
//!   every nth flip    a node of the running cluster: killed ─► flip ─► started again ─► rows, digests, images as before;
//!                     a node that refuses gets its directory back, as before the flip, and must start with it
//! ```

use anyhow::{Context, bail, ensure};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::checks::check_acknowledged_writes;
use plantao_node_local::local_cluster::load::{LoadFixture, LoadOptions, WriteLedger, WriteLoad, WriteMix};
use plantao_node_local::local_cluster::{Error, LocalCluster, Timers};
use plantao_proto::public::v1;
use plantao_synthetic::bench::ImageGenerator;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use plantao_test_harness::seed::SeededRng;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Writes before the cluster is killed, enough for several log files, checkpoints and snapshots.
const WRITES: usize = 1_500;
/// The number of stored images, and the size of each.
const IMAGES: usize = 4;
const IMAGE_BYTES: usize = 1_300_000;
/// How long a node may take to repair its copy of an image.
const HEALED_MAX: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The options of `chaos flips`.
#[derive(Debug, clap::Args)]
pub struct BitFlipsArgs {
    /// The number of bits to flip, one at a time.
    #[arg(long, default_value_t = 2_000)]
    count: u64,
    /// One flip in this many is also made on a node of the running cluster. 0 turns this off.
    #[arg(long, default_value_t = 40)]
    network_every: u64,
    /// The seed that chooses the bits.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    common: CommonOptions,
}

/// Counts the outcomes of the flips in one kind of file.
#[derive(Clone, Copy, Debug, Default, Serialize)]
struct FlipCounts {
    flips: u64,
    /// The node refused to start or reported damage, and gave a reason.
    told: u64,
    /// The flip had no effect: a redundant copy was used, or nothing reads that bit.
    same: u64,
    /// The rows fell back by some entries, and `plantaod verify` reports how many. The intact log replays those entries.
    older: u64,
    /// The data changed, and nothing reported it.
    silent: u64,
    panics: u64,
}

#[derive(Debug, Default, Serialize)]
struct BitFlipReport {
    schema_version: u32,
    seed: u64,
    /// Outcomes judged by `plantaod verify`, by kind of file.
    stopped: BTreeMap<String, FlipCounts>,
    /// Outcomes judged by the running cluster, by kind of file.
    running: BTreeMap<String, FlipCounts>,
    /// Every distinct refusal message, without paths and numbers.
    refusals: BTreeSet<String>,
    /// Descriptions of the flips that caused silent damage or a panic.
    bad: Vec<String>,
    took_ms: u64,
    held: bool,
}

pub fn run(arguments: &BitFlipsArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

/// A cluster whose disks hold every kind of file, and the writes that it acknowledged.
struct PopulatedCluster {
    cluster: LocalCluster,
    client: Cluster,
    fixture: LoadFixture,
    ledger: WriteLedger,
    images: Vec<Id>,
}

async fn create_populated_cluster(workspace: &Workspace) -> anyhow::Result<PopulatedCluster> {
    let mut options = workspace.clinic_options(Timers::Lan)?;
    // Makes nodes take small snapshots early, and scrub every copy during the run.
    options.settings = ["raft.snapshot_entries=300", "chunks.scrub_interval=5s", "chunks.simulated_media=true"]
        .map(ToOwned::to_owned)
        .to_vec();
    let cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let client = cluster.connect(&ConnectOptions::default())?;
    let load = LoadOptions { work: WriteMix::Ordinary, every: Duration::from_millis(4), in_flight_max: 64 };
    let load = WriteLoad::start(&client, &load).await?;
    load.wait_for_acknowledged(Instant::now(), WRITES).await?;
    let (fixture, ledger) = load.stop().await?;
    ensure!(ledger.failed == 0, "writes failed without any fault: {:?}", ledger.first_failure);
    let patient = *fixture.patients().first().context("a stage without patients")?;
    let gallery = ImageGenerator::prepare(&client, fixture.unit(), patient, IMAGE_BYTES).await?;
    let mut images = Vec::new();
    for _ in 0..IMAGES {
        images.push(gallery.put_image(&client).await?);
    }
    // Reads fill the nodes' read journals.
    for node in cluster.nodes().iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        ensure!(
            check_acknowledged_writes(&only, &fixture, &ledger).await?.passed(),
            "a write is lost without any fault"
        );
    }
    Ok(PopulatedCluster { cluster, client, fixture, ledger, images })
}

async fn measure(arguments: &BitFlipsArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let started = Instant::now();
    let mut populated = create_populated_cluster(workspace).await?;
    let before = digests(&populated.cluster).await?;
    populated.check_intact(&before).await?;
    populated.cluster.kill_all().await?;
    let kept = workspace.directory.with_extension("kept");
    copy_directory(&workspace.directory.join("nodes"), &kept.join("nodes"))?;
    print_line(&format!(
        "a network of {} nodes, {} writes, {} images, killed and kept",
        3,
        populated.ledger.acknowledged.len(),
        IMAGES
    ));

    let mut rng = SeededRng::new(arguments.seed, 31);
    let mut figures = BitFlipReport { schema_version: 1, seed: arguments.seed, ..BitFlipReport::default() };
    let mut untouched = BTreeMap::new();
    for at in 0..populated.cluster.nodes().len() {
        let output = run_verify(&populated, workspace, at).await?;
        let VerifyVerdict::Intact(report) = output else { bail!("a directory that nobody touched: {output:?}") };
        untouched.insert(at, report);
        restore_data_dir(&populated, &kept, at)?;
    }
    for nth in 0..arguments.count {
        let at = usize::try_from(rng.next_below(3))?;
        let Some(flip) = random_bit_flip(&mut rng, populated.cluster.nodes()[at].data_dir())? else {
            bail!("a directory without files")
        };
        flip.apply()?;
        let verdicts = figures.stopped.entry(flip.kind.to_owned()).or_default();
        verdicts.flips += 1;
        match run_verify(&populated, workspace, at).await? {
            VerifyVerdict::Intact(report) if report == untouched[&at] => verdicts.same += 1,
            // The damage was truncated like a tail torn by a crash, and reported.
            VerifyVerdict::Intact(report) if report.contains("as a crash leaves them") => verdicts.told += 1,
            VerifyVerdict::Intact(report) if differs_only_in_row_lag(&report, &untouched[&at]) => verdicts.older += 1,
            VerifyVerdict::Intact(report) => {
                verdicts.silent += 1;
                figures.bad.push(format!("flip {nth}, {flip:?}: {report} and not {}", untouched[&at]));
            }
            VerifyVerdict::Damage(text) => {
                verdicts.told += 1;
                figures.refusals.insert(text);
            }
            VerifyVerdict::Panic(text) => {
                verdicts.panics += 1;
                figures.bad.push(format!("flip {nth}, {flip:?}: {text}"));
            }
        }
        restore_data_dir(&populated, &kept, at)?;
        if nth % 200 == 199 {
            print_line(&format!("{} flips in stopped directories", nth + 1));
        }
    }
    if arguments.network_every > 0 {
        populated.cluster.start_all().await?;
        for nth in 0..arguments.count.div_ceil(arguments.network_every) {
            flip_on_running_cluster(&mut populated, &mut rng, nth, &mut figures, workspace).await?;
        }
        populated.cluster.stop_all().await?;
    }
    figures.took_ms = millis(started.elapsed());
    let all = || figures.stopped.values().chain(figures.running.values());
    figures.held = all().all(|verdicts| verdicts.silent + verdicts.panics == 0);
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    Ok(exit_code(figures.held))
}

/// Kills one node of the running cluster, flips one bit on its disk, restarts it and records the outcome.
async fn flip_on_running_cluster(
    populated: &mut PopulatedCluster,
    rng: &mut SeededRng,
    nth: u64,
    figures: &mut BitFlipReport,
    workspace: &Workspace,
) -> anyhow::Result<()> {
    let at = usize::try_from(rng.next_below(3))?;
    populated.cluster.kill(at).await?;
    let data_dir = populated.cluster.nodes()[at].data_dir().to_owned();
    let log = populated.cluster.nodes()[at].log_file().to_owned();
    let aside = workspace.directory.with_extension("aside");
    copy_directory(&data_dir, &aside)?;
    let log_offset = fs::read_to_string(&log)?.len();
    let Some(flip) = random_bit_flip(rng, &data_dir)? else { bail!("a directory without files") };
    flip.apply()?;
    let started = populated.cluster.start(at).await;
    let refused = match started {
        Ok(_) => None,
        Err(Error::Exited { tail, .. }) => Some(tail),
        Err(other) => return Err(other.into()),
    };
    if refused.is_some() {
        // A node that refused to start sent nothing to its peers, so its directory from before the flip is still current.
        fs::remove_dir_all(&data_dir)?;
        copy_directory(&aside, &data_dir)?;
        populated.cluster.start(at).await?;
    }
    fs::remove_dir_all(&aside)?;
    populated.cluster.wait_until_settled().await?;
    let digests = digests(&populated.cluster).await?;
    let intact = populated.check_intact(&digests).await;
    let output = fs::read_to_string(&log)?.split_off(log_offset);
    let verdicts = figures.running.entry(flip.kind.to_owned()).or_default();
    verdicts.flips += 1;
    if output.contains("panicked") {
        verdicts.panics += 1;
        figures.bad.push(format!("running flip {nth}, {flip:?}: a panic"));
    } else if let Err(error) = intact {
        verdicts.silent += 1;
        figures.bad.push(format!("running flip {nth}, {flip:?}: {error:#}"));
    } else if let Some(tail) = refused {
        verdicts.told += 1;
        figures.refusals.insert(normalize_message(
            tail.lines()
                .filter(|line| line.contains("plantaod:") || line.contains("because"))
                .collect::<Vec<_>>()
                .join(" ")
                .as_str(),
        ));
    } else {
        verdicts.same += 1;
    }
    print_line(&format!("running flip {nth}: {} of node {}", flip.kind, at + 1));
    Ok(())
}

async fn digests(cluster: &LocalCluster) -> anyhow::Result<Vec<(u64, Vec<u8>, Vec<u8>)>> {
    cluster.wait_until_settled().await?;
    Ok(cluster.digests().await?.into_iter().map(|of| (of.rows, of.content, of.chain)).collect())
}

impl PopulatedCluster {
    /// Checks that all nodes have the same rows, every unit has every write, and every node has a good copy of every image.
    async fn check_intact(&self, digests: &[(u64, Vec<u8>, Vec<u8>)]) -> anyhow::Result<()> {
        ensure!(digests.len() == 3 && digests.windows(2).all(|pair| pair[0] == pair[1]), "the nodes' rows differ");
        for node in self.cluster.nodes().iter().filter(|node| node.spec().keyed) {
            let only =
                self.client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
            let found = check_acknowledged_writes(&only, &self.fixture, &self.ledger).await?;
            ensure!(found.passed(), "through {}: {found:?}", node.name());
        }
        let deadline = Instant::now() + HEALED_MAX;
        for image in &self.images {
            loop {
                let request = v1::VerifyImageRequest { read: Some(LINEARIZABLE), image_id: image.to_wire() };
                let answer = self.client.verify_image(request).await?;
                let placed = || answer.copies.iter().filter(|copy| copy.placed);
                if placed().count() == 3 && placed().all(|copy| copy.chunks > 0 && copy.good == copy.chunks) {
                    break;
                }
                ensure!(Instant::now() < deadline, "an image has no three good copies: {:?}", answer.copies);
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }
}

/// The position of a bit to flip.
#[derive(Debug)]
struct BitFlip {
    kind: &'static str,
    path: PathBuf,
    byte: u64,
    bit: u32,
}

impl BitFlip {
    fn apply(&self) -> anyhow::Result<()> {
        let failure = || format!("cannot change {}", self.path.display());
        let file = fs::OpenOptions::new().read(true).write(true).open(&self.path).with_context(failure)?;
        let mut byte = [0];
        file.read_exact_at(&mut byte, self.byte).with_context(failure)?;
        byte[0] ^= 1 << self.bit;
        file.write_all_at(&byte, self.byte).with_context(failure)?;
        Ok(())
    }
}

/// Classifies a file by its path inside the data directory. `None` means that the file is not flipped.
fn file_kind(place: &Path) -> Option<&'static str> {
    let text = place.to_str()?;
    let first = place.components().next()?.as_os_str().to_str()?;
    Some(match first {
        "identity" => "identity",
        "watermark" => "watermark",
        "log" => "log",
        "state" if text.ends_with("CHECKPOINT") => "checkpoint",
        "state" => "state",
        "archive" => "archive",
        "snapshots" => "snapshot",
        "journal" if text.ends_with("/id") => "journal id",
        "journal" => "journal of reads",
        "chunks" if text.ends_with("incarnation") => "chunk incarnation",
        "chunks" if text.starts_with("chunks/checks") => "chunk checks",
        "chunks" => "chunk",
        _ if text.ends_with(".slot") || text.ends_with(".slot2") => "key slot",
        _ => "other",
    })
}

/// Picks a random kind of file, then a file of that kind, then a bit in that file.
fn random_bit_flip(rng: &mut SeededRng, data: &Path) -> anyhow::Result<Option<BitFlip>> {
    let mut kinds: BTreeMap<&'static str, Vec<(PathBuf, u64)>> = BTreeMap::new();
    for path in files_below(data)? {
        let length = fs::metadata(&path)?.len();
        if let (Some(kind), 1..) = (file_kind(path.strip_prefix(data)?), length) {
            kinds.entry(kind).or_default().push((path, length));
        }
    }
    let names: Vec<_> = kinds.keys().copied().collect();
    let Some(kind) = rng.one_of(&names).copied() else { return Ok(None) };
    let Some((path, length)) = kinds.get(kind).and_then(|files| rng.one_of(files)).cloned() else { return Ok(None) };
    // Some files are mostly unwritten space, so four of five flips target only the written part.
    let bytes = fs::read(&path)?;
    let used = bytes.iter().rposition(|byte| *byte != 0).map_or(length, |last| last as u64 + 1);
    let within = if rng.with_probability(80) { used } else { length };
    let byte = rng.next_below(within);
    Ok(Some(BitFlip { kind, path, byte, bit: u32::try_from(rng.next_below(8))? }))
}

fn files_below(directory: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).with_context(|| format!("cannot read {}", directory.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

fn copy_directory(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    fs::set_permissions(to, fs::metadata(from)?.permissions())?;
    for entry in fs::read_dir(from).with_context(|| format!("cannot read {}", from.display()))? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_directory(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

fn restore_data_dir(populated: &PopulatedCluster, kept: &Path, position: usize) -> anyhow::Result<()> {
    let node = &populated.cluster.nodes()[position];
    fs::remove_dir_all(node.data_dir())?;
    let below = node.data_dir().strip_prefix(populated.cluster.directory())?;
    copy_directory(&kept.join(below), node.data_dir())
}

/// The verdict of `plantaod verify` on a data directory.
#[derive(Debug)]
enum VerifyVerdict {
    /// No damage was found. Holds the report.
    Intact(String),
    /// Damage was found. Holds its description.
    Damage(String),
    /// `plantaod verify` panicked or died from a signal.
    Panic(String),
}

async fn run_verify(
    populated: &PopulatedCluster,
    workspace: &Workspace,
    position: usize,
) -> anyhow::Result<VerifyVerdict> {
    let node = &populated.cluster.nodes()[position];
    let mut command = tokio::process::Command::new(&workspace.program);
    command.arg("verify").arg("-o").arg("json").arg("--config").arg(node.config_file()).kill_on_drop(true);
    let output = tokio::time::timeout(HEALED_MAX, command.output()).await.context("verify does not end")??;
    let (out, error) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    Ok(match output.status.code() {
        // A panic inside a storage engine is not counted here: `plantaod verify` catches it, sets the state aside and reports damage.
        None | Some(101) => VerifyVerdict::Panic(error.into_owned()),
        Some(0) => VerifyVerdict::Intact(out.into_owned()),
        Some(9) => {
            let report: serde_json::Value = serde_json::from_str(&out).context("a report that is no JSON")?;
            let checks = report["checks"].as_array().cloned().unwrap_or_default();
            let bad = checks.iter().filter(|check| check["ok"] == false);
            let bad: Vec<_> = bad.filter_map(|check| check["found"].as_str()).collect();
            ensure!(!bad.is_empty() && bad.iter().all(|text| !text.is_empty()), "damage that is not named: {out}");
            VerifyVerdict::Damage(normalize_message(&bad.join("; ")))
        }
        _ if error.trim().is_empty() => bail!("verify ended with {} and said nothing", output.status),
        _ => VerifyVerdict::Damage(normalize_message(&error)),
    })
}

/// Returns how many log entries the rows lag behind in `report`, and the report without its finding about the rows.
fn extract_row_lag_from_report(report: &str) -> Option<(u64, serde_json::Value)> {
    let mut report: serde_json::Value = serde_json::from_str(report).ok()?;
    let rows = report["checks"].as_array_mut()?.iter_mut().find(|check| check["part"] == "state")?;
    let found = rows["found"].take();
    let lag = match found.as_str()?.split_once("; the log has ") {
        Some((_, rest)) => rest.split_once(' ').and_then(|(count, _)| count.parse().ok())?,
        None => 0,
    };
    Some((lag, report))
}

/// Whether the reports differ only in that the rows lag further behind the log.
fn differs_only_in_row_lag(report: &str, untouched: &str) -> bool {
    match (extract_row_lag_from_report(report), extract_row_lag_from_report(untouched)) {
        (Some((more, rest)), Some((less, rest_of_untouched))) => more > less && rest == rest_of_untouched,
        _ => false,
    }
}

/// Masks the paths and numbers in a message, which differ from flip to flip.
fn normalize_message(text: &str) -> String {
    let word = |word: &str| match word {
        word if word.contains('/') && word.len() > 8 => "PATH".to_owned(),
        word => word.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect(),
    };
    let mut words: Vec<String> = text.split_whitespace().map(word).collect();
    words.dedup();
    words.join(" ")
}

fn print_summary(figures: &BitFlipReport) {
    for (where_, verdicts) in [("stopped", &figures.stopped), ("running", &figures.running)] {
        for (kind, of) in verdicts {
            let FlipCounts { flips, told, same, older, silent, panics } = of;
            print_line(&format!(
                "{where_:<8} {kind:<18} {flips:>5} flips {told:>5} told {same:>5} as before {older:>3} older {silent:>3} silent \
                 {panics:>3} panics"
            ));
        }
    }
    for bad in &figures.bad {
        print_line(bad);
    }
    let count = figures.stopped.values().chain(figures.running.values()).map(|of| of.flips).sum::<u64>();
    print_line(&format!(
        "{count} flips in {} s, none silent and no panic: {}",
        figures.took_ms / 1_000,
        pass_or_fail(figures.held)
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verify_report_counts_as_older_state_only_if_just_the_rows_log_lag_differs() {
        let report = |log: &str, rows: &str| {
            serde_json::json!({ "checks": [{ "part": "log", "found": log }, { "part": "state", "found": rows }] })
                .to_string()
        };
        let behind = |more: u64| report("entries 1 to 9", &format!("5 rows; the log has {more} more entries, which"));
        assert!(
            differs_only_in_row_lag(&behind(4), &behind(1))
                && differs_only_in_row_lag(&behind(4), &report("entries 1 to 9", "6 rows"))
        );
        assert!(!differs_only_in_row_lag(&behind(1), &behind(1)) && !differs_only_in_row_lag(&behind(1), &behind(4)));
        assert!(!differs_only_in_row_lag(&behind(4), &report("entries 1 to 7", "6 rows")));
        assert!(
            !differs_only_in_row_lag(&report("entries 1 to 9", "5 rows"), &behind(1)),
            "rows that are other and say nothing"
        );
        assert!(!differs_only_in_row_lag("", &behind(1)));
    }

    #[test]
    fn files_are_classified_by_path_and_refusals_are_normalized() {
        let kind_of = |text: &str| file_kind(Path::new(text)).unwrap_or("none");
        assert_eq!(kind_of("log/r-00_000.wal"), "log");
        assert_eq!(kind_of("state/CHECKPOINT"), "checkpoint");
        assert_eq!(kind_of("state/gen-0000000000000000/0.jnl"), "state");
        assert_eq!((kind_of("journal/id"), kind_of("journal/0001.seg")), ("journal id", "journal of reads"));
        assert_eq!(
            (kind_of("chunks/checks/0f"), kind_of("chunks/0f/abc"), kind_of("chunks/incarnation")),
            ("chunk checks", "chunk", "chunk incarnation")
        );
        assert_eq!(kind_of("slots/root.slot2"), "key slot");
        assert_eq!(normalize_message("entries 5 of 17 in /a/long/path  are lost"), "entries 0 of 00 in PATH are lost");
    }
}
