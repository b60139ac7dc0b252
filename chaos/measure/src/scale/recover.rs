//! Measures how a large cluster recovers: all nodes after a power cut, and one node from a backup disk and the recovery key.

use super::clinic::ClinicSize;
use super::{create_cluster, delete_cluster, disk_usage_mib, median, output_of, wait_until_applied};
use plantao_client::{Cluster, ConnectOptions};
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions};
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{Workspace, print_line};
use serde_json::{Value, json};
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::process::Command;

const WRITE_TIME: Duration = Duration::from_secs(5);
/// A node archives a snapshot after an import that left more than this many MiB of entries.
const FEW_MEBIBYTES: f64 = 64.0;
const SNAPSHOTS_WAIT_MAX: Duration = Duration::from_secs(240);

pub(super) async fn measure(
    workspace: &Workspace,
    records: u32,
    image_bytes: u64,
    runs: usize,
) -> anyhow::Result<Value> {
    let [files, disk] = ["recover-files", "disk"].map(|name| workspace.directory.join(name));
    ClinicSize { patients: records / 10, bookings: records / 10, records }.write_fhir_files(&files)?;
    let (mut cluster, operator) = create_cluster(workspace, "recover").await?;
    let import = operator.run_ok(&[Path::new("import"), &files]).await?.took;
    let imported = Instant::now();
    wait_until_applied(&cluster).await?;
    let lag = imported.elapsed().as_secs_f64();
    print_line(&format!("recover: all nodes have applied the import {lag:.1} s after its end"));
    std::fs::remove_dir_all(&files)?;
    put_images(&cluster, image_bytes).await?;
    wait_until_applied(&cluster).await?;
    wait_for_snapshots(&cluster).await;
    std::fs::create_dir(&disk)?;
    operator.run_ok(&[Path::new("backup"), Path::new("attach"), &disk]).await?;
    let age = SnapshotAge::of_backup_disk(&disk)?;
    print_line(&format!(
        "recover: {records} records, imported in {:.0} s; the disk has {:.0} MiB, and {:.0} MiB of entries after its snapshot",
        import.as_secs_f64(),
        disk_usage_mib(&disk),
        age.entry_mebibytes
    ));

    let mut restarts = Vec::new();
    for _ in 0..runs {
        cluster.kill_all().await?;
        let started_at = Instant::now();
        cluster.start_all().await?;
        book_on_first_node(&cluster).await?;
        restarts.push(started_at.elapsed().as_secs_f64());
        print_line(&format!(
            "  all nodes restart: {:.1} s until the first booking",
            started_at.elapsed().as_secs_f64()
        ));
    }
    cluster.kill_all().await?;
    cluster.nodes().iter().skip(1).try_for_each(|node| std::fs::remove_dir_all(node.data_dir()))?;

    let mut restores = Vec::new();
    for _ in 0..runs {
        cluster.kill_all().await?;
        std::fs::remove_dir_all(cluster.nodes()[0].data_dir())?;
        let started_at = Instant::now();
        let mut restore = Command::new(&workspace.program);
        restore.arg("restore").arg("--config").arg(cluster.nodes()[0].config_file()).arg("--from").arg(&disk);
        restore.arg("--recovery-file").arg(cluster.recovery_file()).args((image_bytes > 0).then_some("--images-later"));
        output_of(&mut restore).await?;
        let restored = started_at.elapsed().as_secs_f64();
        cluster.start(0).await?;
        book_on_first_node(&cluster).await?;
        restores.push(started_at.elapsed().as_secs_f64());
        print_line(&format!(
            "  restore: {restored:.1} s, and {:.1} s until the first booking",
            started_at.elapsed().as_secs_f64()
        ));
    }
    let mut images = None;
    if image_bytes > 0 {
        let took =
            operator.run_ok(&[Path::new("backup"), Path::new("restore-images"), &disk]).await?.took.as_secs_f64();
        print_line(&format!("  the images follow in {took:.1} s"));
        images = Some(took);
    }
    delete_cluster(cluster).await?;
    std::fs::remove_dir_all(disk)?;
    Ok(json!({
        "records": records, "lag_seconds": lag, "image_bytes": image_bytes, "entry_mebibytes_after_snapshot": age.entry_mebibytes,
        "restart_seconds": median(restarts), "restore_seconds": median(restores), "images_seconds": images,
    }))
}

async fn put_images(cluster: &LocalCluster, bytes: u64) -> anyhow::Result<()> {
    let options = BenchOptions {
        clients: 4,
        duration: WRITE_TIME,
        warmup: Duration::ZERO,
        ..BenchOptions::new(BenchKind::ImagePut)
    };
    let client = cluster.connect(&ConnectOptions::default())?;
    let mut stored = 0;
    while stored < bytes {
        stored += bench::run_benchmark(&client, &options).await?.ops * options.image_bytes as u64;
    }
    Ok(())
}

/// Waits for the nodes to archive a snapshot, as they would in the night after an import. After a timeout the restore takes
/// longer, and the printed age shows why.
async fn wait_for_snapshots(cluster: &LocalCluster) {
    let started_at = Instant::now();
    let is_old =
        |node: &Node| SnapshotAge::of_backup_disk(node.data_dir()).is_ok_and(|age| age.entry_mebibytes > FEW_MEBIBYTES);
    while cluster.nodes().iter().any(is_old) && started_at.elapsed() < SNAPSHOTS_WAIT_MAX {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Books through the first node, which is the only node of a restored cluster.
async fn book_on_first_node(cluster: &LocalCluster) -> anyhow::Result<()> {
    let mut context = cluster.context("sistema");
    context.endpoints = vec![cluster.nodes()[0].public_address()];
    BookingClient::register(Cluster::open(&context, &ConnectOptions::default())?).await?.book_next_slot().await
}

/// The age of a disk's newest snapshot, measured as the size of the entries that a restore must replay.
struct SnapshotAge {
    entry_mebibytes: f64,
}

impl SnapshotAge {
    /// Archive file names begin with their time, so comparing names finds the log files after the snapshot.
    fn of_backup_disk(disk: &Path) -> anyhow::Result<Self> {
        let series = Vec::from_iter(std::fs::read_dir(disk.join("archive"))?.flatten().map(|entry| entry.path()));
        let files =
            |kind| series.iter().flat_map(move |one| std::fs::read_dir(one.join(kind)).into_iter().flatten().flatten());
        let snapshot = files("snapshots").map(|entry| entry.file_name()).max();
        let later = files("log").filter(|entry| Some(entry.file_name()) > snapshot);
        Ok(Self { entry_mebibytes: later.map(|entry| disk_usage_mib(&entry.path())).sum() })
    }
}
