//! `chaos large-image`: uploads and downloads a 2 GiB image with `plantao image put` and `get`, compares the SHA-256, and reports
//! each node's peak resident memory.

use anyhow::{Context, bail};
use plantao_client::images::{FileSource, ImageSource, digest};
use plantao_client::{ConnectOptions, Id};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{LoadFixture, WriteMix};
use plantao_node_local::local_cluster::{LocalCluster, Timers};
use plantao_synthetic::bench::ImageGenerator;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, find_program, parse_bytes, pass_or_fail, print_line,
    run_until_signal,
};
use plantao_test_harness::machine::usage::peak_resident_bytes;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

/// The goal for a node's peak resident memory.
const MEMORY_MAX: u64 = 256 << 20;
/// The test image is generated in pieces of this size.
const PIECE_BYTES: usize = 1 << 20;
/// The smallest image size of a `ImageGenerator`. The gallery is created only for its consent.
const IMAGE_BYTES_MIN: usize = 140;

/// The options of `chaos large-image`.
#[derive(Debug, clap::Args)]
pub struct LargeImageArgs {
    /// Bytes of the image, as 2GiB; the disk needs five times as much.
    #[arg(long, default_value = "2GiB", value_parser = parse_bytes)]
    bytes: u64,
    /// `plantao`; default: the one beside this program.
    #[arg(long, value_name = "FILE")]
    cli: Option<PathBuf>,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct LargeImageReport {
    schema_version: u32,
    image_bytes: u64,
    put_ms: u64,
    get_ms: u64,
    put_mb_per_second: f64,
    get_mb_per_second: f64,
    same_sha256: bool,
    /// Each node's peak memory before the upload; the next field has the peak after the download.
    resident_before_bytes: BTreeMap<String, u64>,
    resident_peak_bytes: BTreeMap<String, u64>,
    memory_goal_bytes: u64,
    held: bool,
}

pub fn run(arguments: &LargeImageArgs) -> CommandRun<'_> {
    Box::pin(async move {
        if arguments.bytes < PIECE_BYTES as u64 || arguments.bytes > plantao_client::images::IMAGE_BYTES_MAX {
            bail!("--bytes is from 1MiB to 2GiB");
        }
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &LargeImageArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let program = find_program(arguments.cli.as_deref(), "plantao", "--cli")?;
    let options = workspace.clinic_options(Timers::Wan)?;
    let mut local_cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let cluster = local_cluster.connect(&ConnectOptions::default())?;
    let fixture = LoadFixture::register(&cluster, WriteMix::Ordinary).await?;
    let patient = *fixture.patients().first().context("a stage without patients")?;
    let consent = ImageGenerator::prepare(&cluster, fixture.unit(), patient, IMAGE_BYTES_MIN).await?.consent();
    let before = peak_memory_by_node(&local_cluster)?;

    let (sent, received) = (workspace.directory.join("sent.dcm"), workspace.directory.join("received"));
    write_test_image(&sent, arguments.bytes).with_context(|| format!("cannot make {}", sent.display()))?;
    std::fs::create_dir(&received)?;
    let operator = CliRunner::for_cluster(&local_cluster, &program);
    let id = Id::random()?.to_string();
    let (patient, consent) = (patient.to_string(), consent.to_string());
    let path = |path: &Path| path.to_str().map(ToOwned::to_owned).context("a path that is not UTF-8");
    let put = ["image", "put", &path(&sent)?, "--patient", &patient, "--consent", &consent, "--id", &id];
    let put = operator.run_ok(&put).await?;
    let get = operator.run_ok(&["image", "get", &id, "--out", &path(&received)?]).await?;
    let found = std::fs::read_dir(&received)?.next().context("nothing was written")??.path();
    let same_sha256 = sha256(&sent).await? == sha256(&found).await?;
    let after = peak_memory_by_node(&local_cluster)?;

    let rate = |took: Duration| arguments.bytes as f64 / took.as_secs_f64() / 1e6;
    let figures = LargeImageReport {
        schema_version: 1,
        image_bytes: arguments.bytes,
        put_ms: millis(put.took),
        get_ms: millis(get.took),
        put_mb_per_second: rate(put.took),
        get_mb_per_second: rate(get.took),
        same_sha256,
        held: same_sha256 && after.values().all(|peak| *peak <= MEMORY_MAX),
        resident_before_bytes: before,
        resident_peak_bytes: after,
        memory_goal_bytes: MEMORY_MAX,
    };
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    local_cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

fn peak_memory_by_node(cluster: &LocalCluster) -> anyhow::Result<BTreeMap<String, u64>> {
    cluster.nodes().iter().map(|node| Ok((node.name().to_owned(), peak_resident_bytes(node)?))).collect()
}

/// Writes a file with a DICOM header and pseudo-random, incompressible content.
fn write_test_image(path: &Path, bytes: u64) -> anyhow::Result<()> {
    let mut file = File::create_new(path)?;
    let mut state = u64::from_le_bytes(Id::random()?.as_bytes()[..8].try_into()?) | 1;
    let mut left = bytes;
    let mut piece = vec![0; PIECE_BYTES];
    while left > 0 {
        for word in piece.as_chunks_mut::<8>().0 {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            word.copy_from_slice(&state.to_le_bytes());
        }
        if left == bytes {
            piece[..128].fill(0);
            piece[128..132].copy_from_slice(b"DICM");
        }
        let count = left.min(PIECE_BYTES as u64);
        file.write_all(&piece[..usize::try_from(count)?])?;
        left -= count;
    }
    Ok(())
}

async fn sha256(path: &Path) -> anyhow::Result<[u8; 32]> {
    let source: Arc<dyn ImageSource> = Arc::new(FileSource::new(File::open(path)?)?);
    Ok(digest(&source).await?)
}

fn print_summary(figures: &LargeImageReport) {
    print_line(&format!(
        "put of {} bytes: {:.1} s, {:.0} MB/s; get: {:.1} s, {:.0} MB/s",
        figures.image_bytes,
        figures.put_ms as f64 / 1e3,
        figures.put_mb_per_second,
        figures.get_ms as f64 / 1e3,
        figures.get_mb_per_second
    ));
    print_line(&format!("the same SHA-256: {}", pass_or_fail(figures.same_sha256)));
    for (node, peak) in &figures.resident_peak_bytes {
        let before = figures.resident_before_bytes.get(node).copied().unwrap_or(0) >> 20;
        let holds = pass_or_fail(*peak <= figures.memory_goal_bytes);
        print_line(&format!(
            "{node}: {} MiB resident at most, {before} before (at most {}: {holds})",
            peak >> 20,
            MEMORY_MAX >> 20
        ));
    }
}
