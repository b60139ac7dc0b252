//! Runs the most memory-hungry work with each node in a control group. Linux kills a node that exceeds its limit, which ends the
//! measurement with an error.

use super::clinic::ClinicSize;
use super::{create_cluster, delete_cluster, wait_for_snapshot, wait_until_applied};
use crate::cgroup::Cgroup;
use anyhow::bail;
use plantao_client::ConnectOptions;
use plantao_node_local::local_cluster::{LocalCluster, NodeSpec};
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{Workspace, print_line};
use plantao_test_harness::machine::usage::peak_resident_bytes;
use serde_json::{Map, Value, json};
use std::path::Path;
use std::time::Instant;

pub(super) async fn measure(workspace: &Workspace, records: u32, limit_bytes: u64) -> anyhow::Result<Value> {
    let files = workspace.directory.join("memory-files");
    ClinicSize { patients: records / 10, bookings: records / 10, records }.write_fhir_files(&files)?;
    let (mut cluster, operator) = create_cluster(workspace, "memory").await?;
    let groups = (0..cluster.nodes().len()).map(|at| limit_node_memory(&mut cluster, at, limit_bytes));
    let _groups = groups.collect::<anyhow::Result<Vec<_>>>()?;
    restart_cluster(&mut cluster).await?;
    print_line(&format!("memory: {records} records, {} MiB for each node", limit_bytes >> 20));

    let import = measure_time_and_peak_memory("import", &mut cluster, async |_| {
        operator.run_ok(&[Path::new("import"), &files]).await.map(drop)
    });
    let import = import.await?;
    let snapshot = measure_time_and_peak_memory("snapshot", &mut cluster, async |cluster| {
        cluster.set_settings(vec!["raft.snapshot_entries=100".to_owned()]);
        restart_cluster(cluster).await?;
        futures_util::future::try_join_all(cluster.nodes().iter().map(wait_for_snapshot)).await.map(drop)
    });
    let snapshot = snapshot.await?;
    cluster.set_settings(Vec::new());
    let new = cluster.prepare_on_loopback(NodeSpec { voter: false, ..NodeSpec::unit("lapa") })?;
    let _group = limit_node_memory(&mut cluster, new, limit_bytes)?;
    let member = measure_time_and_peak_memory("new member", &mut cluster, async |cluster| {
        cluster.admit_node(new).await?;
        Ok(cluster.start(new).await.map(drop)?)
    });
    let member = member.await?;
    let restarted = measure_time_and_peak_memory("restart", &mut cluster, restart_cluster).await?;
    delete_cluster(cluster).await?;
    Ok(json!({ "import": import, "snapshot": snapshot, "new_member": member, "restart": restarted }))
}

/// Limits the memory of the node at position `at`, from its next start on.
fn limit_node_memory(cluster: &mut LocalCluster, at: usize, limit_bytes: u64) -> anyhow::Result<Cgroup> {
    let group = Cgroup::for_memory(cluster.nodes()[at].name())?;
    group.set_limit(limit_bytes)?;
    cluster.set_wrapper(at, group.launch_prefix())?;
    Ok(group)
}

async fn restart_cluster(cluster: &mut LocalCluster) -> anyhow::Result<()> {
    cluster.kill_all().await?;
    cluster.start_all().await?;
    wait_until_applied(cluster).await?;
    BookingClient::register(cluster.connect(&ConnectOptions::default())?).await?.book_next_slot().await
}

/// Runs `work`, and returns its duration and each node's peak memory since the node started.
async fn measure_time_and_peak_memory(
    name: &str,
    cluster: &mut LocalCluster,
    work: impl AsyncFnOnce(&mut LocalCluster) -> anyhow::Result<()>,
) -> anyhow::Result<Value> {
    let started_at = Instant::now();
    let fall = cluster.next_crash();
    let working = Box::pin(async {
        work(cluster).await?;
        wait_until_applied(cluster).await
    });
    tokio::select! {
        done = working => done?,
        at = fall => bail!("{name}: node {} has ended", at + 1),
    }
    let peaks =
        cluster.nodes().iter().map(|node| Ok((node.name().to_owned(), json!(peak_resident_bytes(node)? >> 20))));
    let peaks = Value::from(peaks.collect::<anyhow::Result<Map<_, _>>>()?);
    let seconds = started_at.elapsed().as_secs();
    print_line(&format!("  {name}: {seconds} s; peaks in MiB: {peaks}"));
    Ok(json!({ "seconds": seconds, "peak_mebibytes": peaks }))
}
