//! A node is rolled back to an earlier state of its directory, or runs on two servers. The other nodes detect it, no acknowledged
//! write is lost silently, and no healthy node exits.

use crate::clinic::secrecy::copy_directory;
use crate::cluster::members::{run_cli, wait_for_leader_name, wait_for_voters};
use plantao_client::Id;
use plantao_client::retry::RetryPolicy;
use plantao_proto::admin::v1::GetStatusResponse;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::programs;
use plantao_test_harness::wait::until;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const THREE: [&str; 3] = ["centro", "jardins", "cofre"];
const ROLLED_BACK: u32 = 2321;
const TWICE: u32 = 2322;
const KEEP_DISK: u32 = 2323;

/// Writes records through `node` and gives their ids.
async fn write_records(world: &ClinicFixture, node: &str, count: usize) -> Vec<Id> {
    let software = world.client_of(node);
    let mut written = Vec::new();
    for _ in 0..count {
        let record = random_id();
        software.add_record(world.record_request(record, world.patients[0])).await.unwrap();
        written.push(record);
    }
    written
}

/// Reads each written record through `node` with a linearizable read.
async fn assert_all_readable(world: &ClinicFixture, node: &str, written: &[Id]) {
    for record in written {
        let request = wire::GetRecordRequest { read: None, record_id: record.to_wire(), version: 0 };
        world.client_of(node).get_record(request).await.unwrap_or_else(|error| panic!("lost on {node}: {error}"));
    }
}

/// Waits until `node` reports the warning with this code, and returns it.
pub(crate) async fn wait_for_warning(world: &ClinicFixture, node: &str, code: u32) -> (String, String) {
    until(&format!("{node} to warn with PLT-{code}"), || async {
        let status = world.cluster.status(node).await.map_err(|error| error.to_string())?;
        let GetStatusResponse { warnings, .. } = status;
        let found = warnings.iter().find(|warning| warning.code == code);
        found.map(|found| (found.message.clone(), found.help.clone())).ok_or_else(|| format!("{warnings:?}"))
    })
    .await
}

/// Copies a node's current directory aside.
fn save_directory(world: &ClinicFixture, name: &str, to: &str) -> PathBuf {
    let aside = world.cluster.directory().join(to);
    copy_directory(world.cluster.node(name).data_dir(), &aside);
    aside
}

/// Rolls a stopped node back to a saved copy of its directory.
fn roll_back(world: &ClinicFixture, name: &str, saved: &Path) {
    let data = world.cluster.node(name).data_dir();
    fs::remove_dir_all(data).unwrap();
    copy_directory(saved, data);
}

/// Follows the refused node's advice: it rejoins under its old name with a new id.
async fn rejoin(world: &mut ClinicFixture, name: &str) {
    let cluster = &mut world.cluster;
    let rest: Vec<&str> = THREE.into_iter().filter(|other| *other != name).collect();
    let reinit = ["member", "reinit", name, "--reason", "old copy", "--confirm", name];
    let planned = run_cli(cluster, &rest, 0, "", &reinit).await;
    let token = planned["join_token"]["token"].as_str().unwrap().to_owned();
    if cluster.node(name).pid().is_some() {
        cluster.kill(name).await;
    }
    let node = cluster.node(name);
    fs::remove_dir_all(node.data_dir()).unwrap();
    for file in ["node.crt", "node.key"] {
        fs::remove_file(node.tls_dir().join(file)).unwrap();
    }
    let at = cluster.nodes().iter().position(|node| node.name() == name).unwrap();
    cluster.join(at, &token).await.unwrap_or_else(|error| panic!("{name} does not join: {error}"));
    cluster.start_node(name).await;
    wait_for_voters(cluster, &THREE, &THREE).await;
}

fn assert_no_node_crashed(world: &mut ClinicFixture) {
    for name in THREE {
        assert!(!world.cluster.has_crashed(name), "{name} ended: {}", world.cluster.log(name));
        assert!(!world.cluster.log(name).contains("panicked"), "{name} panicked");
    }
}

/// A restart, however quick, is not mistaken for a rollback or a second server, and delays no other node.
pub(crate) async fn quick_restarts_are_not_refused(world: &mut ClinicFixture) {
    for _ in 0..4 {
        for name in THREE {
            world.cluster.kill(name).await;
            world.cluster.start_node(name).await;
        }
    }
    wait_for_leader_name(&world.cluster, &THREE).await;
    world.cluster.assert_digests_agree().await;
    for name in THREE {
        let log = world.cluster.log(name);
        for code in [ROLLED_BACK, TWICE, KEEP_DISK] {
            assert!(!log.contains(&format!("PLT-{code}")), "{name}: {log}");
        }
    }
}

pub(crate) async fn rolled_back_node_is_refused_and_rejoins(world: &mut ClinicFixture) {
    world.cluster.stop("jardins").await;
    let old = save_directory(world, "jardins", "old");
    world.cluster.start_node("jardins").await;
    let written = write_records(world, "centro", 50).await;
    world.cluster.assert_digests_agree().await;
    world.cluster.kill("jardins").await;
    roll_back(world, "jardins", &old);
    world.cluster.start_node("jardins").await;
    let (what, help) = wait_for_warning(world, "jardins", ROLLED_BACK).await;
    assert!(what.contains("rolled back"), "{what}");
    assert!(help.contains("plantao member reinit jardins") && help.contains("--confirm jardins"), "{help}");
    let more = write_records(world, "centro", 5).await;
    // The node remembers the refusal across a restart.
    world.cluster.kill("jardins").await;
    world.cluster.start_node("jardins").await;
    wait_for_warning(world, "jardins", ROLLED_BACK).await;
    assert_no_node_crashed(world);
    rejoin(world, "jardins").await;
    assert_all_readable(world, "jardins", &[written, more].concat()).await;
}

/// `cofre` is down. The units acknowledge writes and lose power, and `jardins` returns rolled back to `old`. Only `cofre` can
/// prevent `jardins` from forming a majority that lacks those writes.
async fn third_node_refuses_the_rolled_back_one(world: &mut ClinicFixture, old: &Path) {
    let written = write_records(world, "centro", 20).await;
    world.cluster.kill("centro").await;
    world.cluster.kill("jardins").await;
    roll_back(world, "jardins", old);
    world.cluster.start_node("cofre").await;
    world.cluster.start_node("jardins").await;
    wait_for_warning(world, "jardins", ROLLED_BACK).await;
    let hasty = world
        .client_of("jardins")
        .with_policy(RetryPolicy { ..plantao_test_harness::clinic::world::long_deadline_retry_policy() });
    let refused = tokio::time::timeout(
        Duration::from_secs(5),
        hasty.add_record(world.record_request(random_id(), world.patients[0])),
    );
    assert!(!matches!(refused.await, Ok(Ok(_))), "two nodes without the newest entries took a write");
    world.cluster.start_node("centro").await;
    assert_all_readable(world, "centro", &written).await;
    assert_no_node_crashed(world);
    rejoin(world, "jardins").await;
    assert_all_readable(world, "jardins", &written).await;
}

/// Takes an atomic snapshot of the directory. A copy file by file could get a log that is behind its own watermark.
fn snapshot_of_running_jardins(world: &ClinicFixture, label: &str) -> PathBuf {
    let pid = world.cluster.node("jardins").pid().unwrap().to_string();
    let signal = |name: &str| assert!(Command::new("kill").arg(name).arg(&pid).status().unwrap().success());
    signal("-STOP");
    let old = save_directory(world, "jardins", label);
    signal("-CONT");
    old
}

/// Simulates a snapshot of a running VM. Its start counter stays valid, so only its missing entries reveal the rollback.
pub(crate) async fn rollback_to_a_live_snapshot_is_detected(world: &mut ClinicFixture) {
    let old = snapshot_of_running_jardins(world, "running");
    write_records(world, "centro", 5).await;
    world.cluster.assert_digests_agree().await;
    world.cluster.stop("cofre").await;
    third_node_refuses_the_rolled_back_one(world, &old).await;
}

/// `cofre` is killed as soon as `jardins` is ready again. `cofre` has just restarted, so it has no old connection from `jardins`
/// whose closing would show that the new start is not a second server.
pub(crate) async fn rolled_back_node_forms_no_majority(world: &mut ClinicFixture) {
    world.cluster.kill("cofre").await;
    world.cluster.start_node("cofre").await;
    world.cluster.kill("jardins").await;
    let old = save_directory(world, "jardins", "majority");
    world.cluster.start_node("jardins").await;
    world.cluster.kill("cofre").await;
    third_node_refuses_the_rolled_back_one(world, &old).await;
}

/// No running node can detect the rollback, because `cofre` was down the whole time. `jardins` and `cofre` then continue without
/// the entries that `centro` has.
pub(crate) async fn node_with_entries_that_the_majority_lost_keeps_running_and_warns(world: &mut ClinicFixture) {
    let mut attempt = 0;
    let (old, lost) = loop {
        attempt += 1;
        crate::cluster::server::move_leadership_to(&world.cluster, "centro").await;
        world.cluster.stop("cofre").await;
        let term = world.cluster.status("centro").await.unwrap().term;
        // Snapshot the running node, because a restart would leave centro alone long enough to lose leadership.
        let old = snapshot_of_running_jardins(world, &format!("forgotten-{attempt}"));
        let lost = write_records(world, "centro", 20).await;
        if world.cluster.status("centro").await.unwrap().term == term {
            break (old, lost);
        }
        // On a busy machine jardins may be elected, so retry. This test needs the lost entries to get different entry ids.
        assert!(attempt < 10, "centro never kept the lead");
        world.cluster.start_node("cofre").await;
        world.cluster.assert_digests_agree().await;
    };
    world.cluster.kill("centro").await;
    world.cluster.kill("jardins").await;
    roll_back(world, "jardins", &old);
    world.cluster.start_node("jardins").await;
    world.cluster.start_node("cofre").await;
    let written = write_records(world, "jardins", 5).await;
    for _ in 0..2 {
        world.cluster.start_node("centro").await;
        wait_for_warning(world, "centro", KEEP_DISK).await;
        write_records(world, "jardins", 2).await;
        assert!(!world.cluster.has_crashed("centro"), "it ended: {}", world.cluster.log("centro"));
        world.cluster.kill("centro").await;
    }
    assert_all_readable(world, "jardins", &written).await;
    // The rows of centro still have the lost records. The last ones may be only in its log.
    world.cluster.start_node("centro").await;
    let stale = wire::ReadOptions { consistency: wire::Consistency::Local.into(), ..Default::default() };
    let request = wire::GetRecordRequest { read: Some(stale), record_id: lost[15].to_wire(), version: 0 };
    world.client_of("centro").get_record(request).await.unwrap();
}

/// A second server with the identity of `jardins`, on its own ports.
struct ClonedNode {
    child: Child,
}

impl Drop for ClonedNode {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl ClonedNode {
    fn start(world: &ClinicFixture, data: &Path) -> Self {
        let node = world.cluster.node("jardins");
        let ip = node.public_address().rsplit_once(':').map(|(ip, _)| ip.to_owned()).unwrap();
        let ports = [("public", 7500), ("admin", 7501), ("peer", 7502), ("metrics", 7503)];
        let settings = ports.map(|(key, port)| format!("listen.{key}={ip}:{port}"));
        let others = [format!("node.data_dir={}", data.display()), format!("node.peer_address={ip}:7502")];
        let mut clone = Command::new(programs::daemon_path());
        clone.env("LC_ALL", "C").arg("run").arg("--config").arg(node.config_file());
        for setting in settings.iter().chain(&others) {
            clone.arg("--set").arg(setting);
        }
        Self { child: clone.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap() }
    }
}

pub(crate) async fn clone_is_refused_while_the_original_node_is_connected(world: &mut ClinicFixture) {
    world.cluster.stop("jardins").await;
    let copy = save_directory(world, "jardins", "clone");
    world.cluster.start_node("jardins").await;
    wait_for_voters(&world.cluster, &THREE, &THREE).await;
    let mut clone = ClonedNode::start(world, &copy);
    let (what, _) = wait_for_warning(world, "centro", TWICE).await;
    assert!(what.contains("two servers run as jardins") && what.contains(":7502"), "{what}");
    run_cli(&world.cluster, &THREE, 4, "", &["status", "--check"]).await;
    let written = write_records(world, "jardins", 10).await;
    world.cluster.kill("centro").await;
    let more = write_records(world, "jardins", 10).await;
    // After its restart, centro may hear from the clone before the original.
    world.cluster.start_node("centro").await;
    assert_all_readable(world, "jardins", &[written, more].concat()).await;
    wait_for_warning(world, "centro", TWICE).await;
    let log = world.cluster.log("jardins");
    assert!(
        ![ROLLED_BACK, TWICE].iter().any(|code| log.contains(&format!("PLT-{code}"))),
        "the original is refused: {log}"
    );
    assert!(clone.child.try_wait().unwrap().is_none(), "the clone ended");
    drop(clone);
    until("the warning to go", || async {
        let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
        let warned = status.warnings.iter().any(|warning| warning.code == TWICE);
        if warned { Err(format!("{:?}", status.warnings)) } else { Ok(()) }
    })
    .await;
    assert_no_node_crashed(world);
    world.cluster.assert_digests_agree().await;
}
