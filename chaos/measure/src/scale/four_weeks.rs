//! Simulates four weeks on an aged cluster, one day per restart. Measures the upload to a bucket and a unit's disk usage.

use super::{disk_usage_mib, wait_until_applied};
use anyhow::{Context as _, ensure};
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::transport::{ClientTls, Credentials, CredentialsPaths, TimeFloor};
use plantao_node_local::local_cluster::LocalCluster;
use plantao_node_store::storage::fs::DataDir;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::print_line;
use plantao_test_harness::machine::clocks;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::time::sleep;

const DAY_MS: i64 = 86_400_000;
/// One interval between the archive's snapshots, which is shorter than the lifetime of the cluster's certificates.
const DAYS: i64 = 28;
/// This pause is longer than the archive's interval.
const QUIET_PERIOD: Duration = Duration::from_millis(1_500);
const ARCHIVING_MAX: Duration = Duration::from_secs(600);

/// File sizes in bytes, by path.
type FileSizes = BTreeMap<PathBuf, u64>;

/// Runs the four weeks, and calls `work` once per day.
pub(super) async fn simulate_weeks(
    cluster: &mut LocalCluster,
    work: impl AsyncFn(BookingClient) -> anyhow::Result<()>,
) -> anyhow::Result<Value> {
    let library = clocks::faketime_library().context("the four weeks need Debian's libfaketime")?;
    let clock = cluster.directory().join("clock");
    let unit = cluster.nodes()[0].data_dir().to_owned();
    for at in 0..cluster.nodes().len() {
        cluster.set_wrapper(at, clocks::command_prefix(library, &clock))?;
    }
    // Restores the default interval of Raft snapshots. Drills are off, because a drill keeps a second copy on disk for a while.
    cluster.set_settings(vec!["archive.interval=1s".to_owned(), "drills.monthly=false".to_owned()]);
    let archive = unit.join("archive");
    let mut uploaded = file_sizes(&archive);
    let mut uploaded_bytes = 0;
    // These files are left out of the disk usage: a ten-year-old cluster would have pruned the entries that filled it.
    let is_entries = |path: &Path| path.parent().is_some_and(|folder| folder.ends_with("log"));
    let filling = Vec::from_iter(uploaded.keys().filter(|path| is_entries(path)).cloned());
    for day in 1..=DAYS {
        // A running cluster does not follow a clock jump, so the nodes are stopped first.
        cluster.stop_all().await?;
        clocks::set_offset(&clock, day * DAY_MS)?;
        cluster.start_all().await?;
        work(BookingClient::register(connect_with_simulated_date(day, cluster)?).await?).await?;
        wait_until_applied(cluster).await?;
        let files = wait_for_archive(&archive, &uploaded).await?;
        uploaded_bytes +=
            files.iter().filter_map(|(path, size)| (!uploaded.contains_key(path)).then_some(size)).sum::<u64>();
        uploaded = files;
    }
    let data = DataDir::new(&unit);
    let upload = uploaded_bytes as f64 / f64::from(1 << 20);
    let disk = [data.state_dir(), data.snapshots_dir(), archive].iter().map(|part| disk_usage_mib(part)).sum::<f64>()
        - filling.iter().map(|path| disk_usage_mib(path)).sum::<f64>();
    print_line(&format!("  in four weeks, the archive gets {upload:.1} MiB of new files"));
    print_line(&format!("  a unit then has {disk:.0} MiB of rows, snapshots and archive"));
    Ok(json!({ "upload_mebibytes": upload, "disk_mebibytes": disk }))
}

/// Returns a client that dates its requests with the simulated `day`.
fn connect_with_simulated_date(day: i64, cluster: &LocalCluster) -> anyhow::Result<Cluster> {
    let context = cluster.context("sistema");
    let options = ConnectOptions::default();
    let floor = TimeFloor::default();
    floor.set(Some(SystemTime::now() + Duration::from_millis((day * DAY_MS).unsigned_abs())));
    let paths = CredentialsPaths { certificate: context.cert, key: context.key, roots: context.ca };
    let tls = ClientTls::new(Arc::new(Credentials::load(&paths, SystemTime::now())?), options.versions)
        .with_time_floor(floor);
    Ok(Cluster::with_tls(&tls, &context.endpoints, &tls, &[], &options)?)
}

/// Waits until the archive has changed and then stopped changing.
async fn wait_for_archive(archive: &Path, before: &FileSizes) -> anyhow::Result<FileSizes> {
    let started_at = Instant::now();
    let mut last = before.clone();
    loop {
        sleep(QUIET_PERIOD).await;
        let now = file_sizes(archive);
        if now == last && now != *before {
            return Ok(now);
        }
        ensure!(started_at.elapsed() < ARCHIVING_MAX, "the archive does not come to rest");
        last = now;
    }
}

fn file_sizes(directory: &Path) -> FileSizes {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let of = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(found) if found.is_file() => FileSizes::from([(entry.path(), found.len())]),
        _ => file_sizes(&entry.path()),
    };
    entries.flat_map(of).collect()
}
