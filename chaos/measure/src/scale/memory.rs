//! Runs the most memory-hungry work with each node in a control group. Linux kills a node that exceeds its limit, which ends the
//! measurement with an error.

use super::clinic::Clinic;
use super::{discard, network, settle, wait_for_snapshot};
use crate::group::Group;
use anyhow::bail;
use plantao_chaos_common::desk::BookingClient;
use plantao_chaos_common::ground::{Workspace, say};
use plantao_chaos_common::operator::resident_peak;
use plantao_client::ConnectOptions;
use plantao_node_local::local_network::{LocalNetwork, NodeSpec};
use serde_json::{Map, Value, json};
use std::path::Path;
use std::time::Instant;

pub(super) async fn measure(workspace: &Workspace, records: u32, limit_bytes: u64) -> anyhow::Result<Value> {
    let files = workspace.directory.join("memory-files");
    Clinic { patients: records / 10, bookings: records / 10, records }.write(&files)?;
    let (mut network, operator) = network(workspace, "memory").await?;
    let groups = (0..network.nodes().len()).map(|at| confine(&mut network, at, limit_bytes));
    let _groups = groups.collect::<anyhow::Result<Vec<_>>>()?;
    restart(&mut network).await?;
    say(&format!("memory: {records} records, {} MiB for each node", limit_bytes >> 20));

    let import = phase("import", &mut network, async |_| operator.done(&[Path::new("import"), &files]).await.map(drop));
    let import = import.await?;
    let snapshot = phase("snapshot", &mut network, async |network| {
        network.set(vec!["raft.snapshot_entries=100".to_owned()]);
        restart(network).await?;
        futures_util::future::try_join_all(network.nodes().iter().map(wait_for_snapshot)).await.map(drop)
    });
    let snapshot = snapshot.await?;
    network.set(Vec::new());
    let new = network.place(NodeSpec { voter: false, ..NodeSpec::unit("lapa") })?;
    let _group = confine(&mut network, new, limit_bytes)?;
    let member = phase("new member", &mut network, async |network| {
        network.admit(new).await?;
        Ok(network.start(new).await.map(drop)?)
    });
    let member = member.await?;
    let restarted = phase("restart", &mut network, restart).await?;
    discard(network).await?;
    Ok(json!({ "import": import, "snapshot": snapshot, "new_member": member, "restart": restarted }))
}

/// Limits the memory of the node at position `at`, from its next start on.
fn confine(network: &mut LocalNetwork, at: usize, limit_bytes: u64) -> anyhow::Result<Group> {
    let group = Group::for_memory(network.nodes()[at].name())?;
    group.limit(limit_bytes)?;
    network.start_through(at, group.launcher())?;
    Ok(group)
}

async fn restart(network: &mut LocalNetwork) -> anyhow::Result<()> {
    network.kill_all().await?;
    network.start_all().await?;
    settle(network).await?;
    BookingClient::open(network.connect(&ConnectOptions::default())?).await?.book().await
}

/// Runs `work`, and returns its duration and each node's peak memory since the node started.
async fn phase(
    name: &str,
    network: &mut LocalNetwork,
    work: impl AsyncFnOnce(&mut LocalNetwork) -> anyhow::Result<()>,
) -> anyhow::Result<Value> {
    let (began, fall) = (Instant::now(), network.next_crash());
    let working = Box::pin(async {
        work(network).await?;
        settle(network).await
    });
    tokio::select! {
        done = working => done?,
        at = fall => bail!("{name}: node {} has ended", at + 1),
    }
    let peaks = network.nodes().iter().map(|node| Ok((node.name().to_owned(), json!(resident_peak(node)? >> 20))));
    let (peaks, seconds) = (Value::from(peaks.collect::<anyhow::Result<Map<_, _>>>()?), began.elapsed().as_secs());
    say(&format!("  {name}: {seconds} s; peaks in MiB: {peaks}"));
    Ok(json!({ "seconds": seconds, "peak_mebibytes": peaks }))
}
