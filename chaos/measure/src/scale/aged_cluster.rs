//! Measures a cluster that was filled visit by visit, once with a tenth of the visits and once with all. Unlike an import, visits
//! produce random ids, updates and audited reads.

use super::{
    clinic, create_cluster, delete_cluster, disk_usage_mib, four_weeks, wait_for_snapshot, wait_until_applied,
};
use futures_util::future::try_join_all;
use plantao_client::ConnectOptions;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_node_store::storage::fs::DataDir;
use plantao_proto::public::v1::Demographics;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{Workspace, print_line};
use plantao_test_harness::machine::usage::peak_resident_bytes;
use serde_json::{Map, Value, json};
use std::time::{Duration, Instant};
use tokio::time::sleep;

const CLIENTS: u32 = 20;
const VISITS_OF_PATIENT: u32 = 10;
/// The visits represent ten years of work.
const DAYS: u32 = 3_650;
/// A chart has 4.5 notes on average, so a visit has about 20 audited reads.
const CHART_OPENS: usize = 4;
const NOTE_BYTES: usize = 700;
/// The archive runs every 30 s, and the off-site node then moves its rows into sled.
const ARCHIVE_WAIT: Duration = Duration::from_secs(45);

pub(super) async fn measure(workspace: &Workspace, visits: u32) -> anyhow::Result<Value> {
    let (small, tenth) = Box::pin(measure_after_visits(workspace, visits / 10)).await?;
    delete_cluster(small).await?;
    let (mut large, mut all) = Box::pin(measure_after_visits(workspace, visits)).await?;
    let day = async |booking_client: BookingClient| {
        for _ in 0..visits.div_ceil(DAYS) {
            booking_client.run_visit(CHART_OPENS, NOTE_BYTES).await?;
        }
        Ok(())
    };
    all["four_weeks"] = Box::pin(four_weeks::simulate_weeks(&mut large, day)).await?;
    delete_cluster(large).await?;
    Ok(json!([tenth, all]))
}

async fn measure_after_visits(workspace: &Workspace, visits: u32) -> anyhow::Result<(LocalCluster, Value)> {
    let (mut cluster, _) = create_cluster(workspace, "aged").await?;
    let started_at = Instant::now();
    let patients = visits / VISITS_OF_PATIENT;
    try_join_all(
        (0..CLIENTS).map(|booking_client| run_visits(&cluster, (booking_client..patients).step_by(CLIENTS as usize))),
    )
    .await?;
    wait_until_applied(&cluster).await?;
    print_line(&format!(
        "aged: {visits} visits of {patients} patients, made in {:.0} s",
        started_at.elapsed().as_secs_f64()
    ));
    sleep(ARCHIVE_WAIT).await;
    let memory = cluster.nodes().iter().map(peak_resident_bytes).collect::<Result<Vec<_>, _>>()?;

    cluster.kill_all().await?;
    cluster.set_settings(vec!["raft.snapshot_entries=100".to_owned()]);
    let restarted = Instant::now();
    cluster.start_all().await?;
    let restart = restarted.elapsed().as_secs_f64();
    let mut nodes = Map::new();
    for (node, memory) in cluster.nodes().iter().zip(memory) {
        wait_for_snapshot(node).await?;
        let data = DataDir::new(node.data_dir());
        let parts = [data.state_dir(), data.snapshots_dir(), node.data_dir().join("archive")];
        let [rows, snapshot, archive] =
            parts.map(|part| (disk_usage_mib(&part) * f64::from(1 << 20) / f64::from(visits)).round());
        print_line(&format!(
            "  {}: a visit takes {rows} bytes of rows, {snapshot} of a snapshot and {archive} of the archive; memory {} MiB",
            node.name(),
            memory >> 20
        ));
        let of_visit = json!({ "rows": rows, "snapshot": snapshot, "archive": archive });
        nodes.insert(node.name().to_owned(), json!({ "bytes_of_visit": of_visit, "memory_mebibytes": memory >> 20 }));
    }
    print_line(&format!("  all nodes restart: {restart:.1} s"));
    Ok((cluster, json!({ "visits": visits, "nodes": nodes, "restart_seconds": restart })))
}

async fn run_visits(cluster: &LocalCluster, patients: impl Iterator<Item = u32>) -> anyhow::Result<()> {
    let mut booking_client = BookingClient::register(cluster.connect(&ConnectOptions::default())?).await?;
    for number in patients {
        booking_client
            .switch_to_new_patient(Demographics {
                name: clinic::person_name(number),
                phones: vec![clinic::phone(number)],
                ..Default::default()
            })
            .await?;
        for _ in 0..VISITS_OF_PATIENT {
            booking_client.run_visit(CHART_OPENS, NOTE_BYTES).await?;
        }
    }
    Ok(())
}
