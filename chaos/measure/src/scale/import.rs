//! Compares an import with the same load into PostgreSQL, in time and disk space, and measures its effect on booking latency.

use super::clinic::ClinicSize;
use super::{create_cluster, delete_cluster, disk_usage_mib, median, postgres};
use plantao_client::ConnectOptions;
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_node_store::storage::fs::DataDir;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{Workspace, micros, percentile, print_line};
use serde_json::{Value, json};
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::time::sleep;

const BOOKING_PAUSE: Duration = Duration::from_millis(20);
const BASELINE_TIME: Duration = Duration::from_secs(5);
/// A node checks its rows twice before it compacts grown files, and compaction then takes some seconds.
const COMPACTION_WAIT: Duration = Duration::from_secs(45);

pub(super) async fn measure(workspace: &Workspace, patients: u32, runs: usize) -> anyhow::Result<Value> {
    let files = workspace.directory.join("import-files");
    ClinicSize { patients, bookings: 3 * patients, records: 3 * patients }.write_fhir_files(&files)?;
    print_line(&format!("import: {} rows, {:.0} MiB", 7 * patients, disk_usage_mib(&files)));
    let mut theirs = Vec::new();
    let mut ours = Vec::new();
    let mut disk = Value::Null;
    for run in 1..=runs {
        let loaded = postgres::load_clinic(&files).await?;
        let (cluster, operator) = create_cluster(workspace, "import").await?;
        let took = operator.run_ok(&[Path::new("import"), &files]).await?.took.as_secs_f64();
        print_line(&format!("  run {run}: PostgreSQL {:.1} s, Plantão {took:.1} s", loaded.seconds));
        if run == runs {
            let at_once = disk_space(&cluster);
            sleep(COMPACTION_WAIT).await;
            disk = json!({ "postgres": loaded.mebibytes.round(), "at_once": at_once, "at_rest": disk_space(&cluster) });
            print_line(&format!("  rows and indexes in MiB: {disk}"));
        }
        theirs.push(loaded.seconds);
        ours.push(took);
        delete_cluster(cluster).await?;
    }
    let (theirs, ours) = (median(theirs), median(ours));
    print_line(&format!(
        "  medians: PostgreSQL {theirs:.1} s, Plantão {ours:.1} s, {:.1} times as long",
        ours / theirs
    ));

    let (cluster, operator) = create_cluster(workspace, "import").await?;
    let booking_client = BookingClient::register(cluster.connect(&ConnectOptions::default())?).await?;
    let alone = booking_p99_ms(&booking_client, async {
        sleep(BASELINE_TIME).await;
        Ok(())
    })
    .await?;
    let meanwhile =
        booking_p99_ms(&booking_client, async { operator.run_ok(&[Path::new("import"), &files]).await.map(drop) })
            .await?;
    print_line(&format!("  slowest 1 % of bookings: {alone:.1} ms alone, {meanwhile:.1} ms during an import"));
    delete_cluster(cluster).await?;
    Ok(json!({
        "rows": 7 * patients, "postgres_seconds": theirs, "seconds": ours, "mebibytes": disk,
        "booking_p99_ms": { "alone": alone, "during_import": meanwhile },
    }))
}

fn disk_space(cluster: &LocalCluster) -> Value {
    let rows = |node: &Node| {
        (node.name().to_owned(), json!(disk_usage_mib(&DataDir::new(node.data_dir()).state_dir()).round()))
    };
    Value::Object(cluster.nodes().iter().map(rows).collect())
}

/// Books repeatedly until `work` ends, and returns the p99 latency in milliseconds.
async fn booking_p99_ms(
    booking_client: &BookingClient,
    work: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<f64> {
    let mut times = Vec::new();
    let booking = async {
        loop {
            let started_at = Instant::now();
            booking_client.book_next_slot().await?;
            times.push(micros(started_at.elapsed()));
            sleep(BOOKING_PAUSE).await;
        }
    };
    let ended: anyhow::Result<()> = tokio::select! {
        ended = work => ended,
        failed = booking => failed,
    };
    times.sort_unstable();
    ended.map(|()| percentile(&times, 99) as f64 / 1_000.0)
}
