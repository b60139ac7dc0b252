//! A rolling upgrade and downgrade under load, and its finalisation. The format level rises only when every node supports the new
//! one, and older programs are then refused at start and at join. A build has only one program, so `upgrade.level_max` makes it
//! report, refuse and stop as the older one would.

use crate::cluster::members::run_cli;
use plantao_node_local::local_cluster::NodeSpec;
use plantao_node_local::local_cluster::checks::{check_acknowledged_writes, find_overlaps};
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad, WriteMix};
use plantao_proto::admin::v1 as admin;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE};
use plantao_test_harness::cluster::{CLUSTER, TestCluster, output_text};
use plantao_test_harness::wait::until;
use serde_json::json;
use std::fs;
use std::time::{Duration, Instant};

pub(crate) const THREE: [&str; 3] = ["centro", "jardins", "cofre"];
const OLD: &str = "\n[upgrade]\nlevel_max = 7\n";
const WHY: &str = "todos na versão nova";

/// Starts a cluster at the old program's format level. Each node's configuration selects the program for its next start.
pub(crate) async fn start_at_old_level() -> ClinicFixture {
    let often = "raft.snapshot_entries=100";
    let mut world = ClinicFixture::start(&[often, "upgrade.level_max=7"]).await;
    world.cluster.set_settings(&[often]);
    world
}

/// A new cluster needs no operator to raise its level, and older programs refuse its directories from the start.
pub(crate) async fn a_new_cluster_begins_at_the_newest_level(world: &ClinicFixture) {
    for name in THREE {
        let status = world.cluster.status(name).await.unwrap();
        assert!(status.format_level == 8 && status.format_level_max == 8, "{name}: {status:?}");
        let identity = fs::read_to_string(world.cluster.node(name).data_dir().join("identity")).unwrap();
        assert!(identity.contains("\"format\":2"), "{name}: {identity}");
    }
}

#[derive(PartialEq)]
enum Program {
    Old,
    New,
}

/// Selects the old or the new program for the node's next start.
fn select_program(cluster: &TestCluster, name: &str, program: Program) {
    let path = cluster.node(name).config_file();
    let config = fs::read_to_string(path).unwrap().replace(OLD, "");
    fs::write(path, if program == Program::Old { config + OLD } else { config }).unwrap();
}

/// Restarts one node with the old or the new program.
async fn restart_with_program(cluster: &mut TestCluster, name: &str, program: Program) {
    select_program(cluster, name, program);
    restart(cluster, name).await;
}

/// Stops a node, starts it, and waits until it has caught up, as the runbook says.
pub(crate) async fn restart(cluster: &mut TestCluster, name: &str) {
    cluster.stop(name).await;
    cluster.start_node(name).await;
    let others = THREE.into_iter().filter(|other| *other != name);
    let mut wanted = 0;
    for other in others {
        wanted = wanted.max(cluster.status(other).await.unwrap().applied_index);
    }
    until(&format!("{name} to catch up"), || async {
        let status = cluster.status(name).await.map_err(|error| error.to_string())?;
        let there = status.leader_id != 0 && status.applied_index >= wanted;
        if there { Ok(()) } else { Err(format!("{} of {wanted}", status.applied_index)) }
    })
    .await;
}

pub(crate) async fn wait_for_format_level(cluster: &TestCluster, nodes: &[&str], level: u32) {
    for name in nodes {
        until(&format!("level {level} on {name}"), || async {
            let status = cluster.status(name).await.map_err(|error| error.to_string())?;
            if status.format_level == level { Ok(()) } else { Err(status.format_level.to_string()) }
        })
        .await;
    }
}

pub(crate) async fn start_load(world: &ClinicFixture) -> WriteLoad {
    let programs = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    let options = LoadOptions { work: WriteMix::Contended, every: Duration::from_millis(100), in_flight_max: 256 };
    WriteLoad::start(&programs, &options).await.unwrap()
}

/// Until the upgrade is finalised, the old program can continue with data that the new one wrote.
pub(crate) async fn every_node_can_downgrade_before_finalization(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    for name in THREE {
        restart_with_program(cluster, name, Program::Old).await;
    }
    let status = run_cli(cluster, &THREE, 0, "", &["upgrade", "status"]).await;
    assert_eq!((&status["level"], &status["can_finalize_to"]), (&7.into(), &json!(null)), "{status}");
    let finalize = ["upgrade", "finalize", "--to", "8", "--reason", WHY, "--confirm", CLUSTER];
    run_cli(cluster, &THREE, 6, "PLT-2632", &finalize).await;
    for (nth, name) in ["cofre", "jardins"].into_iter().enumerate() {
        restart_with_program(cluster, name, Program::New).await;
        let waits: Vec<&str> = ["centro", "jardins"].into_iter().take(2 - nth).collect();
        until("the tool to say what is missing", || async {
            let status = run_cli(cluster, &THREE, 0, "", &["upgrade", "status"]).await;
            if status["waits_for"] == json!(waits) { Ok(()) } else { Err(status.to_string()) }
        })
        .await;
    }
    // Finalising is refused, because one node still runs the old program, which would stop at the first entry of the new level.
    run_cli(cluster, &THREE, 6, "PLT-2632", &finalize).await;
    wait_for_format_level(cluster, &THREE, 7).await;
}

pub(crate) async fn finalization_needs_every_node_to_support_the_level(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    restart_with_program(cluster, "centro", Program::New).await;
    cluster.kill("cofre").await;
    let finalize = ["upgrade", "finalize", "--reason", WHY, "--to", "8", "--confirm", CLUSTER];
    run_cli(cluster, &["centro", "jardins"], 6, "PLT-2631", &finalize).await;
    cluster.start_node("cofre").await;
    run_cli(cluster, &THREE, 2, "--confirm", &finalize[..6]).await;
    run_cli(cluster, &THREE, 6, "PLT-9052", &[&finalize[..6], &["--confirm", "outra-rede"]].concat()).await;
    let trial = run_cli(cluster, &THREE, 0, "", &[&finalize[..6], &["--dry-run"]].concat()).await;
    assert_eq!(trial["upgrade_finalize"]["changed"], false, "{trial}");
    wait_for_format_level(cluster, &THREE, 7).await;
    let auditor = cluster.client("rede/auditor/conselho", &["centro"]).admin_nodes()[0].clone();
    let request = admin::FinalizeUpgradeRequest { seen_level: 7, to_level: 8, reason: WHY.into(), dry_run: false };
    assert_eq!(auditor.finalize_upgrade(request).await.unwrap_err().code(), Some(1001));

    run_cli(cluster, &THREE, 0, "", &finalize).await;
    wait_for_format_level(cluster, &THREE, 8).await;
    let shown = run_cli(cluster, &THREE, 0, "", &["upgrade", "status"]).await;
    assert_eq!((&shown["level"], &shown["reason"]), (&8.into(), &WHY.into()), "{shown}");
    let auditor = cluster.client("rede/auditor/auditoria", &["jardins"]);
    let mut from_sequence = 0;
    let raised = loop {
        let request = wire::ListEntriesRequest { from_sequence, page_size: 500, ..Default::default() };
        let page = auditor.list_entries(request).await.unwrap();
        let of_level = |entry: &&wire::AuditEntry| {
            entry.module() == wire::Module::Cluster && entry.action == "amend" && entry.version == 8
        };
        if let Some(entry) = page.entries.iter().find(of_level) {
            break entry.clone();
        }
        assert!(page.next_sequence > from_sequence, "the end of the upgrade is not in the trail");
        from_sequence = page.next_sequence;
    };
    assert_eq!(raised.refusal, 0);
}

pub(crate) async fn old_program_is_refused_after_finalization(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    cluster.stop("jardins").await;
    select_program(cluster, "jardins", Program::Old);
    let identity = cluster.node("jardins").data_dir().join("identity");
    let before = fs::read(&identity).unwrap();
    let output = cluster.run_subcommand("run", cluster.node("jardins"), &[]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("PLT-3209") && text.contains("format level 8"), "{text}");
    assert!(!text.contains("ready node"), "{text}");
    assert_eq!(fs::read(&identity).unwrap(), before);
    select_program(cluster, "jardins", Program::New);
    cluster.start_node("jardins").await;
}

/// A node with the old program is refused before its token is spent, and joins with the same token after an upgrade.
pub(crate) async fn joining_node_must_support_the_format_level(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let at = cluster.prepare_node(NodeSpec { voter: false, ..NodeSpec::unit("moema") });
    select_program(cluster, "moema", Program::Old);
    let keyed = true;
    let token = cluster.create_join_token(keyed).await;
    let refused = cluster.join(at, &token).await.unwrap_err().to_string();
    assert!(refused.contains("PLT-1733") || cluster.log("moema").contains("PLT-1733"), "{refused}");
    select_program(cluster, "moema", Program::New);
    // The certificate for joining is issued once more.
    for file in ["new.crt", "new.key"] {
        fs::remove_file(cluster.node("moema").tls_dir().join(file)).unwrap();
    }
    cluster.join(at, &token).await.unwrap_or_else(|error| panic!("the token was spent: {error}"));
    cluster.start_node("moema").await;
    wait_for_format_level(cluster, &["moema"], 8).await;
    until("the new node's directory to be marked", || async {
        let identity = fs::read_to_string(cluster.node("moema").data_dir().join("identity")).unwrap();
        if identity.contains("\"format\":2") { Ok(()) } else { Err(identity) }
    })
    .await;
}

/// Asserts that every acknowledged write exists exactly once on each node.
pub(crate) async fn assert_no_write_lost(world: &ClinicFixture, load: WriteLoad) {
    load.wait_for_acknowledged(Instant::now(), 10).await.unwrap();
    let (stage, ledger) = load.stop().await.unwrap();
    assert_eq!(ledger.failed, 0, "{:?}", ledger.first_failure);
    for name in ["centro", "jardins"] {
        let report = check_acknowledged_writes(&world.client_of(name), &stage, &ledger).await.unwrap();
        assert!(report.passed(), "{name}: {report:?}");
    }
    let overlaps = find_overlaps(&world.client_of("jardins")).await.unwrap();
    assert!(overlaps.passed(), "{overlaps:?}");
    world.cluster.assert_digests_agree().await;
}
