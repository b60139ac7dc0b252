//! A node comes back as an old copy of its directory, or runs on two machines: the others notice, nothing that was acknowledged
//! disappears without a word, and no good node ends.

use crate::clinic::secrecy::copy;
use crate::cluster::members::{leader, tool, voters};
use crate::support::world::{PROGRAM, World, id};
use plantao_client::Id;
use plantao_client::retry::RetryPolicy;
use plantao_proto::admin::v1::GetStatusResponse;
use plantao_proto::public::v1 as wire;
use plantao_tests::wait::until;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const THREE: [&str; 3] = ["centro", "jardins", "cofre"];
const OLD_COPY: u32 = 2321;
const TWICE: u32 = 2322;
const KEEP_DISK: u32 = 2323;

/// Writes records through `node` and gives their ids.
async fn records(world: &World, node: &str, count: usize) -> Vec<Id> {
    let software = world.through(node);
    let mut written = Vec::new();
    for _ in 0..count {
        let record = id();
        software.add_record(world.record(record, world.patients[0])).await.unwrap();
        written.push(record);
    }
    written
}

/// Each of them is read through `node`, as the newest that a majority has.
async fn all_there(world: &World, node: &str, written: &[Id]) {
    for record in written {
        let request = wire::GetRecordRequest { read: None, record_id: record.to_wire(), version: 0 };
        world.through(node).get_record(request).await.unwrap_or_else(|error| panic!("lost on {node}: {error}"));
    }
}

/// The warning of this number that `node` gives, once it does.
pub(crate) async fn warning(world: &World, node: &str, code: u32) -> (String, String) {
    until(&format!("{node} to warn with PLT-{code}"), || async {
        let status = world.network.status(node).await.map_err(|error| error.to_string())?;
        let GetStatusResponse { warnings, .. } = status;
        let found = warnings.iter().find(|warning| warning.code == code);
        found.map(|found| (found.message.clone(), found.help.clone())).ok_or_else(|| format!("{warnings:?}"))
    })
    .await
}

/// The directory of a node as it is now, aside.
fn photograph(world: &World, name: &str, to: &str) -> PathBuf {
    let aside = world.network.directory().join(to);
    copy(world.network.node(name).data_dir(), &aside);
    aside
}

/// Puts a node, which does not run, back to what it was.
fn put_back(world: &World, name: &str, photograph: &Path) {
    let data = world.network.node(name).data_dir();
    fs::remove_dir_all(data).unwrap();
    copy(photograph, data);
}

/// What the refused node says to do, done: it comes back under its name with a fresh number.
async fn come_back(world: &mut World, name: &str) {
    let network = &mut world.network;
    let rest: Vec<&str> = THREE.into_iter().filter(|other| *other != name).collect();
    let reinit = ["member", "reinit", name, "--reason", "old copy", "--confirm", name];
    let planned = tool(network, &rest, 0, "", &reinit).await;
    let token = planned["join_token"]["token"].as_str().unwrap().to_owned();
    if network.node(name).pid().is_some() {
        network.kill(name).await;
    }
    let node = network.node(name);
    fs::remove_dir_all(node.data_dir()).unwrap();
    for file in ["node.crt", "node.key"] {
        fs::remove_file(node.tls_dir().join(file)).unwrap();
    }
    let at = network.nodes().iter().position(|node| node.name() == name).unwrap();
    network.join(at, &token).await.unwrap_or_else(|error| panic!("{name} does not join: {error}"));
    network.run_node(name).await;
    voters(network, &THREE, &THREE).await;
}

fn nobody_fell(world: &mut World) {
    for name in THREE {
        assert!(!world.network.fell(name), "{name} ended: {}", world.network.log(name));
        assert!(!world.network.log(name).contains("panicked"), "{name} panicked");
    }
}

/// A restart, however quick, is neither an old copy nor a second machine, and holds nobody up.
pub(crate) async fn quick_restarts_are_not_refused(world: &mut World) {
    for _ in 0..4 {
        for name in THREE {
            world.network.kill(name).await;
            world.network.run_node(name).await;
        }
    }
    leader(&world.network, &THREE).await;
    world.network.digests_agree().await;
    for name in THREE {
        let log = world.network.log(name);
        for code in [OLD_COPY, TWICE, KEEP_DISK] {
            assert!(!log.contains(&format!("PLT-{code}")), "{name}: {log}");
        }
    }
}

pub(crate) async fn an_old_copy_beside_a_healthy_network_is_refused_and_returns(world: &mut World) {
    world.network.stop("jardins").await;
    let old = photograph(world, "jardins", "old");
    world.network.run_node("jardins").await;
    let written = records(world, "centro", 50).await;
    world.network.digests_agree().await;
    world.network.kill("jardins").await;
    put_back(world, "jardins", &old);
    world.network.run_node("jardins").await;
    let (what, help) = warning(world, "jardins", OLD_COPY).await;
    assert!(what.contains("rolled back"), "{what}");
    assert!(help.contains("plantao member reinit jardins") && help.contains("--confirm jardins"), "{help}");
    let more = records(world, "centro", 5).await;
    // It knows it without being told again.
    world.network.kill("jardins").await;
    world.network.run_node("jardins").await;
    warning(world, "jardins", OLD_COPY).await;
    nobody_fell(world);
    come_back(world, "jardins").await;
    all_there(world, "jardins", &[written, more].concat()).await;
}

/// `cofre` is gone. The units acknowledge writes and lose their power, and `jardins` returns as `old`. Only `cofre` can
/// keep it from a majority that lacks those writes.
async fn cofre_alone_refuses(world: &mut World, old: &Path) {
    let written = records(world, "centro", 20).await;
    world.network.kill("centro").await;
    world.network.kill("jardins").await;
    put_back(world, "jardins", old);
    world.network.run_node("cofre").await;
    world.network.run_node("jardins").await;
    warning(world, "jardins", OLD_COPY).await;
    let hasty = world.through("jardins").with_policy(RetryPolicy { ..crate::support::world::unhurried() });
    let refused = tokio::time::timeout(Duration::from_secs(5), hasty.add_record(world.record(id(), world.patients[0])));
    assert!(!matches!(refused.await, Ok(Ok(_))), "two nodes without the newest entries took a write");
    world.network.run_node("centro").await;
    all_there(world, "centro", &written).await;
    nobody_fell(world);
    come_back(world, "jardins").await;
    all_there(world, "jardins", &written).await;
}

/// A snapshot shows one moment. A copy file by file would get a log that is behind its own watermark.
fn snapshot_of_running_jardins(world: &World, label: &str) -> PathBuf {
    let pid = world.network.node("jardins").pid().unwrap().to_string();
    let signal = |name: &str| assert!(Command::new("kill").arg(name).arg(&pid).status().unwrap().success());
    signal("-STOP");
    let old = photograph(world, "jardins", label);
    signal("-CONT");
    old
}

/// As a snapshot of a virtual machine is taken: its starts then count on by right, and only what it lacks shows what it is.
pub(crate) async fn a_copy_that_was_taken_while_the_node_ran_is_noticed_too(world: &mut World) {
    let old = snapshot_of_running_jardins(world, "running");
    records(world, "centro", 5).await;
    world.network.digests_agree().await;
    world.network.stop("cofre").await;
    cofre_alone_refuses(world, &old).await;
}

/// `cofre` is killed at the moment when `jardins` is ready again. It has itself just started, so it has no connection from
/// `jardins` whose end would show that the new start is no second machine.
pub(crate) async fn an_old_copy_makes_no_majority(world: &mut World) {
    world.network.kill("cofre").await;
    world.network.run_node("cofre").await;
    world.network.kill("jardins").await;
    let old = photograph(world, "jardins", "majority");
    world.network.run_node("jardins").await;
    world.network.kill("cofre").await;
    cofre_alone_refuses(world, &old).await;
}

/// Nobody who remembers more is there: `cofre` was away for all of it. Then the two go on without what `centro` has.
pub(crate) async fn a_node_with_what_the_others_lost_runs_on_and_says_so(world: &mut World) {
    let mut attempt = 0;
    let (old, lost) = loop {
        attempt += 1;
        crate::cluster::machine::lead_to(&world.network, "centro").await;
        world.network.stop("cofre").await;
        let term = world.network.status("centro").await.unwrap().term;
        // A restart would leave centro alone for longer than it keeps the lead.
        let old = snapshot_of_running_jardins(world, &format!("forgotten-{attempt}"));
        let lost = records(world, "centro", 20).await;
        if world.network.status("centro").await.unwrap().term == term {
            break (old, lost);
        }
        // On a busy machine jardins may be elected. This test is about entries with other ids.
        assert!(attempt < 10, "centro never kept the lead");
        world.network.run_node("cofre").await;
        world.network.digests_agree().await;
    };
    world.network.kill("centro").await;
    world.network.kill("jardins").await;
    put_back(world, "jardins", &old);
    world.network.run_node("jardins").await;
    world.network.run_node("cofre").await;
    let written = records(world, "jardins", 5).await;
    for _ in 0..2 {
        world.network.run_node("centro").await;
        warning(world, "centro", KEEP_DISK).await;
        records(world, "jardins", 2).await;
        assert!(!world.network.fell("centro"), "it ended: {}", world.network.log("centro"));
        world.network.kill("centro").await;
    }
    all_there(world, "jardins", &written).await;
    // Its rows still have them; the last ones may be in its log alone.
    world.network.run_node("centro").await;
    let stale = wire::ReadOptions { consistency: wire::Consistency::Local.into(), ..Default::default() };
    let request = wire::GetRecordRequest { read: Some(stale), record_id: lost[15].to_wire(), version: 0 };
    world.through("centro").get_record(request).await.unwrap();
}

/// A second machine with the identity of `jardins`, on ports of its own.
struct Machine(Child);

impl Drop for Machine {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Machine {
    fn start(world: &World, data: &Path) -> Self {
        let node = world.network.node("jardins");
        let ip = node.public().rsplit_once(':').unwrap().0.to_owned();
        let ports = [("public", 7500), ("admin", 7501), ("peer", 7502), ("metrics", 7503)];
        let settings = ports.map(|(key, port)| format!("listen.{key}={ip}:{port}"));
        let others = [format!("node.data_dir={}", data.display()), format!("node.peer_address={ip}:7502")];
        let mut clone = Command::new(PROGRAM);
        clone.env("LC_ALL", "C").arg("run").arg("--config").arg(node.config());
        for setting in settings.iter().chain(&others) {
            clone.arg("--set").arg(setting);
        }
        Self(clone.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
    }
}

pub(crate) async fn of_two_machines_with_one_identity_the_connected_one_stays(world: &mut World) {
    world.network.stop("jardins").await;
    let copy = photograph(world, "jardins", "clone");
    world.network.run_node("jardins").await;
    voters(&world.network, &THREE, &THREE).await;
    let mut clone = Machine::start(world, &copy);
    let (what, _) = warning(world, "centro", TWICE).await;
    assert!(what.contains("two servers run as jardins") && what.contains(":7502"), "{what}");
    tool(&world.network, &THREE, 4, "", &["status", "--check"]).await;
    let written = records(world, "jardins", 10).await;
    world.network.kill("centro").await;
    let more = records(world, "jardins", 10).await;
    // It may hear the clone before the original.
    world.network.run_node("centro").await;
    all_there(world, "jardins", &[written, more].concat()).await;
    warning(world, "centro", TWICE).await;
    let log = world.network.log("jardins");
    assert!(
        ![OLD_COPY, TWICE].iter().any(|code| log.contains(&format!("PLT-{code}"))),
        "the original is refused: {log}"
    );
    assert!(clone.0.try_wait().unwrap().is_none(), "the clone ended");
    drop(clone);
    until("the warning to go", || async {
        let status = world.network.status("centro").await.map_err(|error| error.to_string())?;
        let warned = status.warnings.iter().any(|warning| warning.code == TWICE);
        if warned { Err(format!("{:?}", status.warnings)) } else { Ok(()) }
    })
    .await;
    nobody_fell(world);
    world.network.digests_agree().await;
}
