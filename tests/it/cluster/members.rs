//! Membership changes while the cluster works. It grows from three to five nodes and shrinks back under load, with a kill during
//! each change. A change applies only to the version that the operator saw. A destroyed unit is replaced by its runbook, and
//! every removed node is refused.

use crate::cluster::quorum::OperatorTerminal;
use bytes::Bytes;
use plantao_client::{AdminNode, Error, Id};
use plantao_node_local::local_cluster::NodeSpec;
use plantao_node_local::local_cluster::checks::{check_acknowledged_writes, find_overlaps};
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad, WriteMix};
use plantao_proto::admin::v1::{ChangeMembersRequest, GetMembersResponse, MemberChange, NodeStanding, Standing};
use plantao_proto::peer::v1 as peer;
use plantao_proto::public::v1::MediaType;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::clinic::gallery::{
    assert_reads_back, get_image, new_image, record_image_consent, sample_dicom, upload_image,
};
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE};
use plantao_test_harness::cluster::{TestCluster, output_text};
use plantao_test_harness::manual::parse_commands;
use plantao_test_harness::probes::raw;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until, until_within};
use prost::Message as _;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

const THREE: [&str; 3] = ["centro", "jardins", "cofre"];
const FIVE: [&str; 5] = ["centro", "jardins", "cofre", "jardim-sul", "moema"];
const RUNBOOK: &str = include_str!("../scripts/replace-unit.md");

/// Exit codes after which a script should retry: no leader, a lost response, or steps still in progress.
const RETRY_EXIT_CODES: [i32; 3] = [5, 12, 124];
/// Transient refusals on a slow machine, where nodes look silent or behind.
const TRANSIENT_CODES: [&str; 6] = ["PLT-2621", "PLT-2622", "PLT-2623", "PLT-2624", "PLT-2631", "PLT-2641"];

/// Retries a CLI command until it exits with `code` and prints `expected_text`. Returns its JSON document.
pub(crate) async fn run_cli(
    cluster: &TestCluster,
    nodes: &[&str],
    code: i32,
    expected_text: &str,
    arguments: &[&str],
) -> Value {
    run_cli_until(&operator_cli(cluster, nodes), arguments, code, expected_text).await
}

fn operator_cli(cluster: &TestCluster, nodes: &[&str]) -> CliRunner {
    cluster.cli("rede/operator/plantonista", nodes, nodes)
}

async fn run_cli_until(cli: &CliRunner, arguments: &[&str], code: i32, expected_text: &str) -> Value {
    let arguments = [arguments, &["-o", "json", "--no-input", "--timeout", "40"]].concat();
    let output = until(&format!("{arguments:?}"), || async {
        let output = cli.output(&arguments).await;
        let all = output_text(&output);
        let exit = output.status.code().unwrap();
        if exit == code && all.contains(expected_text) {
            return Ok(output);
        }
        let later = RETRY_EXIT_CODES.contains(&exit) || TRANSIENT_CODES.iter().any(|code| all.contains(code));
        assert!(later, "{arguments:?}: {exit} instead of {code} {expected_text}: {all}");
        Err(all)
    })
    .await;
    plantao_tests::json_tables::checked_json(&output)
}

/// Returns the leader among `nodes`, and its view of the members.
async fn leader_and_members(cluster: &TestCluster, nodes: &[&str]) -> Result<(AdminNode, GetMembersResponse), String> {
    let mut newest: Option<(AdminNode, GetMembersResponse)> = None;
    for name in nodes {
        let admin = cluster.admin(name);
        let Ok(members) = admin.get_members().await else { continue };
        let is_newer = newest.as_ref().is_none_or(|(_, known)| members.term > known.term);
        if members.leader_id == members.node_id && is_newer {
            newest = Some((admin, members));
        }
    }
    newest.ok_or_else(|| format!("none of {nodes:?} leads"))
}

pub(crate) async fn wait_for_leader_name(cluster: &TestCluster, nodes: &[&str]) -> String {
    let (_, members) = until("a leader", || leader_and_members(cluster, nodes)).await;
    members.nodes.into_iter().find(|node| node.node_id == members.leader_id).unwrap().name
}

pub(crate) fn member_named<'a>(members: &'a GetMembersResponse, name: &str) -> &'a NodeStanding {
    members.nodes.iter().find(|node| node.name == name).unwrap()
}

/// Waits until exactly the `wanted` nodes are voters, and no step of a change is left.
pub(crate) async fn wait_for_voters(cluster: &TestCluster, nodes: &[&str], wanted: &[&str]) -> GetMembersResponse {
    // Allow extra time, because a new leader restarts both the steps and the measurement of a node's silence.
    until_within(DEFAULT_TIMEOUT * 4, &format!("{wanted:?} to vote"), || async {
        let (_, members) = leader_and_members(cluster, nodes).await?;
        let voting = members.nodes.iter().filter(|node| node.voter);
        let mut voting: Vec<&str> = voting.map(|node| node.name.as_str()).collect();
        voting.sort_unstable();
        let mut wanted = wanted.to_vec();
        wanted.sort_unstable();
        if voting == wanted && members.steps.is_empty() { Ok(members) } else { Err(format!("{members:?}")) }
    })
    .await
}

/// Builds a request that gives these nodes these roles. A node's id is its position in `FIVE`, plus one.
fn change_request(all: &[(&str, Standing)]) -> ChangeMembersRequest {
    let number = |name: &str| 1 + u64::try_from(FIVE.iter().position(|node| *node == name).unwrap()).unwrap();
    let change = |(name, to): &(&str, Standing)| MemberChange { node_id: number(name), to: (*to).into() };
    let reason = "muda a rede".to_owned();
    ChangeMembersRequest { changes: all.iter().map(change).collect(), reason, ..ChangeMembersRequest::default() }
}

/// Commits a membership change through the leader's admin plane, without waiting for its steps. A version conflict means that an
/// earlier attempt succeeded and its response was lost.
async fn commit_change(cluster: &TestCluster, nodes: &[&str], request: &ChangeMembersRequest) {
    until("a leader that takes the change", || async {
        let (admin, _) = leader_and_members(cluster, nodes).await?;
        match admin.change_members(request.clone()).await {
            Err(error) if error.code() != Some(1203) => Err(format!("{error:?}")),
            _ => Ok(()),
        }
    })
    .await;
}

/// Asserts that the current leader refuses the request with this code.
async fn assert_change_refused(cluster: &TestCluster, nodes: &[&str], code: u32, request: &ChangeMembersRequest) {
    until(&format!("PLT-{code}"), || async {
        let (admin, _) = leader_and_members(cluster, nodes).await?;
        match admin.change_members(request.clone()).await {
            Err(error) if error.code() == Some(code) => Ok(()),
            Err(error) => Err(format!("{error:?}")),
            Ok(done) => panic!("not refused: {done:?}"),
        }
    })
    .await;
}

/// The leader is killed as soon as the change is committed. The next leader finishes it without a new request.
pub(crate) async fn cluster_grows_to_five_despite_a_leader_crash(
    world: &mut ClinicFixture,
) -> (WriteLoad, Vec<(Id, Bytes)>) {
    let programs = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    let options = LoadOptions { work: WriteMix::Contended, every: Duration::from_millis(100), in_flight_max: 256 };
    let load = WriteLoad::start(&programs, &options).await.unwrap();
    for name in ["jardim-sul", "moema"] {
        join_during_leader_crash(&mut world.cluster, name).await;
    }
    let cluster = &world.cluster;
    let seen = run_cli(cluster, &FIVE, 0, "", &["member", "diff"]).await;
    assert_eq!((&seen["now"]["voters"], &seen["after"]["voters"]), (&3.into(), &3.into()), "{seen}");
    let both = change_request(&[("jardim-sul", Standing::Voter), ("moema", Standing::Voter)]);
    assert_change_refused(cluster, &FIVE, 1203, &ChangeMembersRequest { layout_version: 99, ..both.clone() }).await;
    commit_change(cluster, &FIVE, &both).await;
    let fallen = wait_for_leader_name(cluster, &FIVE).await;
    world.cluster.kill(&fallen).await;
    let rest: Vec<&str> = FIVE.into_iter().filter(|name| *name != fallen).collect();
    wait_for_voters(&world.cluster, &rest, &FIVE).await;
    world.cluster.start_node(&fallen).await;
    let (patient, mut images) = (world.patients[0], Vec::new());
    let agreed = record_image_consent(world, patient).await;
    for seed in 0..4 {
        let (new, bytes) = (new_image(world, patient, agreed, MediaType::Dicom), sample_dicom(seed, 50_000));
        upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
        images.push((new.image_id, bytes));
    }
    (load, images)
}

/// The token is spent and the node has its id, so the next leader makes it a member.
async fn join_during_leader_crash(cluster: &mut TestCluster, name: &str) {
    let names: Vec<String> = cluster.nodes().iter().map(|node| node.name().to_owned()).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let at = cluster.prepare_node(NodeSpec { voter: false, ..NodeSpec::unit(name) });
    let added = run_cli(cluster, &names, 0, "", &["member", "add", "--yes"]).await;
    let joined = cluster.join(at, added["join_token"]["token"].as_str().unwrap()).await;
    joined.unwrap_or_else(|error| panic!("{name} does not join: {error}"));
    let fallen = wait_for_leader_name(cluster, &names).await;
    cluster.kill(&fallen).await;
    cluster.start_node(name).await;
    let up: Vec<&str> = names.iter().copied().filter(|other| *other != fallen).collect();
    until_within(DEFAULT_TIMEOUT * 4, &format!("{name} to be a member"), || async {
        let (_, members) = leader_and_members(cluster, &up).await?;
        let here = members.nodes.iter().any(|node| node.name == name && node.member);
        if here && members.steps.is_empty() { Ok(()) } else { Err(format!("{members:?}")) }
    })
    .await;
    cluster.start_node(&fallen).await;
}

pub(crate) async fn unsafe_or_stale_membership_change_is_refused(world: &ClinicFixture) {
    let cluster = &world.cluster;
    // These fail: no terminal for the confirmation, a confirmation with the wrong name, and an ambiguous name prefix.
    run_cli(cluster, &FIVE, 2, "--yes", &["member", "demote", "moema", "--reason", "x"]).await;
    let remove = ["member", "remove", "moema", "--reason", "x", "--confirm", "outro"];
    run_cli(cluster, &FIVE, 6, "PLT-9051", &remove).await;
    run_cli(cluster, &FIVE, 7, "jardim-sul", &["member", "show", "jardi"]).await;
    run_cli(cluster, &FIVE, 7, "", &["member", "show", "ninguem"]).await;
    let shown = run_cli(cluster, &FIVE, 0, "", &["member", "show", "jardim"]).await;
    assert_eq!(shown["member"]["name"], "jardim-sul", "{shown}");
    let few = [("moema", Standing::Learner), ("jardim-sul", Standing::Learner), ("cofre", Standing::Learner)];
    assert_change_refused(cluster, &FIVE, 1721, &change_request(&few)).await;
    let nobody = MemberChange { node_id: 99, to: Standing::Voter.into() };
    assert_change_refused(cluster, &FIVE, 1201, &ChangeMembersRequest { changes: vec![nobody], ..change_request(&[]) })
        .await;
    let silent = change_request(&[("moema", Standing::Learner)]);
    assert_change_refused(cluster, &FIVE, 1208, &ChangeMembersRequest { reason: " ".to_owned(), ..silent.clone() })
        .await;
    // A caller who is not an operator cannot change members through any node.
    let auditor = cluster.client("rede/auditor/conselho", &["centro"]).admin_nodes()[0].clone();
    let denied: Error = auditor.change_members(silent).await.unwrap_err();
    assert_eq!(denied.code(), Some(1001), "{denied:?}");
}

/// The leader is demoted, and hands over leadership first. One change then promotes it again and removes another node, while a
/// follower is killed.
pub(crate) async fn cluster_shrinks_to_three_despite_a_follower_crash(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let leaving = leading_unit(cluster, &FIVE).await;
    let rest: Vec<&str> = FIVE.into_iter().filter(|name| *name != leaving).collect();
    let fallen = rest.iter().copied().find(|name| THREE.contains(name)).unwrap();
    let demote = ["member", "demote", &leaving, "--reason", "enlace ruim", "--yes"];
    change_members_during_crash(cluster, &FIVE, fallen, &demote).await;
    let members = wait_for_voters(cluster, &rest, &rest).await;
    assert_eq!(
        (member_named(&members, &leaving).member, member_named(&members, &leaving).reason.as_str()),
        (true, "enlace ruim")
    );

    let mut both = vec![("moema", Standing::Removed)];
    if leaving != "moema" {
        both.push((&leaving, Standing::Voter));
    }
    commit_change(cluster, &FIVE, &change_request(&both)).await;
    let leads = leading_unit(cluster, &FIVE).await;
    let fallen = *THREE.iter().find(|name| **name != leads && **name != leaving).unwrap();
    cluster.kill(fallen).await;
    let up: Vec<&str> = FIVE.into_iter().filter(|name| *name != fallen).collect();
    wait_for_voters(cluster, &up, &["centro", "jardins", "cofre", "jardim-sul"]).await;
    cluster.start_node(fallen).await;

    let four = ["centro", "jardins", "cofre", "jardim-sul"];
    let leads = leading_unit(cluster, &four).await;
    let fallen = *THREE.iter().find(|name| **name != leads).unwrap();
    let remove = ["member", "remove", "jardim-sul", "--reason", "unidade fechou", "--confirm", "jardim-sul"];
    change_members_during_crash(cluster, &four, fallen, &remove).await;
    let members = wait_for_voters(cluster, &THREE, &THREE).await;
    assert_eq!(members.nodes.iter().filter(|node| node.member).count(), 3, "{members:?}");
    for name in ["moema", "jardim-sul"] {
        assert_eq!(member_named(&members, name).standing(), Standing::Removed);
    }
    for name in ["moema", "jardim-sul"] {
        cluster.kill(name).await;
    }
}

/// Waits until a unit leads. The off-site node hands leadership on by itself, perhaps to the node that the CLI must not call.
async fn leading_unit(cluster: &TestCluster, nodes: &[&str]) -> String {
    until("a unit to lead", || async {
        let leads = wait_for_leader_name(cluster, nodes).await;
        if leads == "cofre" { Err(leads) } else { Ok(leads) }
    })
    .await
}

/// Changes members with the CLI, kills a node as soon as the change is committed, and restarts it when the CLI is done.
async fn change_members_during_crash(cluster: &mut TestCluster, nodes: &[&str], fallen: &str, arguments: &[&str]) {
    let (_, before) = until("a leader", || leader_and_members(cluster, nodes)).await;
    let up: Vec<&str> = nodes.iter().copied().filter(|name| *name != fallen).collect();
    let cli = operator_cli(cluster, &up);
    let typed = Vec::from_iter(arguments.iter().map(ToString::to_string));
    let at_work = tokio::spawn(async move {
        let arguments: Vec<&str> = typed.iter().map(String::as_str).collect();
        run_cli_until(&cli, &arguments, 0, "").await
    });
    until("the change to be decided", || async {
        let (_, members) = leader_and_members(cluster, nodes).await?;
        let decided = members.layout_version > before.layout_version;
        if decided || at_work.is_finished() { Ok(()) } else { Err("not yet".to_owned()) }
    })
    .await;
    cluster.kill(fallen).await;
    at_work.await.unwrap();
    cluster.start_node(fallen).await;
}

/// Each leader logs its term once an entry of that term is committed. Asserts that no term has two leaders, despite all kills.
pub(crate) fn never_two_leaders_in_a_term(world: &ClinicFixture) {
    let mut led: BTreeMap<u64, BTreeSet<&str>> = BTreeMap::new();
    for node in world.cluster.nodes() {
        for line in world.cluster.log(node.name()).lines() {
            let Ok(line) = serde_json::from_str::<Value>(line) else { continue };
            if line["message"] == "this node leads" {
                led.entry(line["term"].as_u64().unwrap()).or_default().insert(node.name());
            }
        }
    }
    assert!(led.len() >= 4, "leaders fell at three steps: {led:?}");
    assert!(led.values().all(|nodes| nodes.len() == 1), "{led:?}");
}

/// Sends `Hello` to a member, posing as the node with this id and certificate.
pub(crate) async fn hello_as(
    cluster: &TestCluster,
    from_node_id: u64,
    certificate: &Path,
    key: &Path,
    to: &str,
) -> Result<(), tonic::Status> {
    let channel = raw::channel_with_certificate(cluster, certificate, key, &cluster.node(to).peer_address());
    let status = cluster.status(to).await.map_err(|error| tonic::Status::unavailable(error.to_string()))?;
    let header = peer::PeerHeader {
        cluster_id: status.cluster_id,
        incarnation: status.incarnation,
        from_node_id,
        to_node_id: status.node_id,
        ..Default::default()
    };
    let hello = peer::HelloRequest { header: Some(header), format_min: 1, format_max: 1, ..Default::default() };
    raw::call_with_raw_bytes(channel, "/plantao.peer.v1.ForwardService/Hello", hello.encode_to_vec().into())
        .await
        .map(drop)
}

/// Asserts that every remaining node refuses the removed one, even a node that started later and never saw it as a member.
async fn assert_peer_refused(cluster: &TestCluster, from: &str, by: &[&str]) {
    let (node, directory) = (cluster.node(from), cluster.node(from).tls_dir());
    let (certificate, key) = (directory.join("node.crt"), directory.join("node.key"));
    for to in by {
        until(&format!("{to} to refuse {from}"), || async {
            match hello_as(cluster, node.id(), &certificate, &key, to).await {
                Err(status) if status.code() == tonic::Code::PermissionDenied => Ok(()),
                other => Err(other),
            }
        })
        .await;
    }
}

pub(crate) async fn removed_node_is_refused_by_all_members(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    cluster.kill("cofre").await;
    cluster.start_node("cofre").await;
    for from in ["moema", "jardim-sul"] {
        assert_peer_refused(cluster, from, &THREE).await;
    }
    assert_change_refused(cluster, &THREE, 1722, &change_request(&[("moema", Standing::Voter)])).await;
}

/// Runs the manual's commands under load, each until it has its expected result. Returns when the new server was started.
pub(crate) async fn runbook_replaces_a_destroyed_unit_with_a_join_token(
    world: &mut ClinicFixture,
    load: &WriteLoad,
) -> Instant {
    world.cluster.kill("jardins").await;
    fs::remove_dir_all(world.cluster.node("jardins").data_dir()).unwrap();
    world.cluster.prepare_node(NodeSpec::unit("jardins2"));
    let mut terminal = OperatorTerminal::new(world);
    for name in ["centro", "cofre", "jardins2"] {
        terminal.place_node_files(world, name);
    }
    let called_at = fs::read_to_string(world.cluster.node("centro").config_file()).unwrap();
    let called_at = called_at.split("peer_address = \"").nth(1).unwrap().split('"').next().unwrap().to_owned();
    let written = parse_commands(RUNBOOK);
    assert!(written.len() >= 10, "{written:?}");
    let mut number = "?".to_owned();
    let mut started = Instant::now();
    let now = ["centro", "cofre", "jardins2"];
    for command in &written {
        let command = command.replace("centro.example:7402", &called_at);
        let command =
            command.replace("--node 4", &format!("--node {number}")).replace("node-4", &format!("node-{number}"));
        if command == "plantaod run --config jardins2/plantaod.toml" {
            world.cluster.record_joined("jardins2", number.parse().unwrap());
            started = Instant::now();
            world.cluster.start_node("jardins2").await;
            wait_for_voters(&world.cluster, &now, &now).await;
            print_duration("the new machine has caught up and votes, the old one is removed", started);
            load.set_paused(true);
            continue;
        }
        let output = terminal.run_with_retries(world, &command).await;
        let text = output_text(&output);
        assert!(output.status.success(), "{command}: {text}");
        if command.starts_with("plantaod join") {
            number = text.split("node ").nth(1).unwrap().split(' ').next().unwrap().to_owned();
            assert!(text.contains(&format!("node {number} (jardins2)")), "{text}");
        }
    }
    load.set_paused(false);
    let members = wait_for_voters(&world.cluster, &now, &now).await;
    let (old, new) = (member_named(&members, "jardins"), member_named(&members, "jardins2"));
    assert_eq!((old.standing(), old.member, new.replaces_node_id), (Standing::Removed, false, old.node_id));
    assert_peer_refused(&world.cluster, "jardins", &now).await;
    started
}

/// Prints a duration for `--nocapture`. Machines differ, so nothing is asserted about it.
#[allow(clippy::print_stderr, reason = "a figure, not a promise")]
fn print_duration(what: &str, since: Instant) {
    eprintln!("burned unit: {what}: {:.1} s after it was started", since.elapsed().as_secs_f64());
}

/// Asserts that every acknowledged write exists exactly once, and every image has three copies on the remaining nodes.
pub(crate) async fn assert_no_write_or_image_lost(
    world: &ClinicFixture,
    load: WriteLoad,
    images: &[(Id, Bytes)],
    started: Instant,
) {
    let since = Instant::now();
    load.wait_for_acknowledged(since, 10).await.unwrap();
    let (stage, ledger) = load.stop().await.unwrap();
    assert_eq!(ledger.failed, 0, "{:?}", ledger.first_failure);
    for name in ["centro", "jardins2"] {
        let one = world.client_of(name);
        let report = check_acknowledged_writes(&one, &stage, &ledger).await.unwrap();
        assert!(report.passed(), "{name}: {report:?}");
    }
    let overlaps = find_overlaps(&world.client_of("jardins2")).await.unwrap();
    assert!(overlaps.passed(), "{overlaps:?}");
    world.cluster.assert_digests_agree().await;
    until("the directories of those that are left to count, and no other", || async {
        let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
        let nodes = status.images.map_or(Vec::new(), |images| images.nodes);
        let whole = nodes.len() == 3 && nodes.iter().all(|node| node.backlog_chunks == 0 && node.expected_chunks >= 4);
        if whole { Ok(()) } else { Err(format!("{nodes:?}")) }
    })
    .await;
    print_duration("every image has all its copies, so redundancy is full at the latest", started);
    for (id, bytes) in images {
        let now = get_image(&world.client_of("centro"), *id).await;
        assert_eq!((now.copies, now.off_site), (3, true));
        assert_reads_back(world, *id, bytes, &["jardins2"]).await;
    }
}

/// The node posts its farewell key about a second after it has caught up, so this removal usually comes first.
pub(crate) async fn a_node_that_is_removed_right_after_joining_stops(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    cluster.add_node(NodeSpec { voter: false, ..NodeSpec::unit("lapa") }).await;
    let node_id = cluster.status("lapa").await.unwrap().node_id;
    let changes = vec![MemberChange { node_id, to: Standing::Removed.into() }];
    let request = ChangeMembersRequest { changes, reason: "engano".into(), accept_loss: true, ..Default::default() };
    commit_change(cluster, &THREE, &request).await;
    let mark = cluster.node("lapa").data_dir().join("removed");
    until("the removed node to stop", || async {
        if mark.exists() && cluster.status("lapa").await.is_err() { Ok(()) } else { Err(cluster.log("lapa")) }
    })
    .await;
}
