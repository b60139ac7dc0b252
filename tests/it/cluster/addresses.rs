//! Addresses change, and people mistype them. The cluster finds a node that starts with a new address, even when two nodes swap
//! addresses and one of them was the leader. A new node learns that its address is wrong before its token is spent.

use plantao_node_local::local_cluster::NodeSpec;
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::cluster::{TestCluster, loopback_address, output_text};
use plantao_test_harness::programs;
use plantao_test_harness::wait::until;
use plantao_test_needs::require;
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The first address number that is safe to use, because the harness assigns numbers upwards from 1.
const FREE: u8 = 251;

/// The value of a key in a node's configuration.
fn config_value(cluster: &TestCluster, node: &str, key: &str) -> String {
    let config = fs::read_to_string(cluster.node(node).config_file()).unwrap();
    let line = config.lines().find_map(|line| line.strip_prefix(&format!("{key} = \""))).unwrap();
    line.strip_suffix('"').unwrap().to_owned()
}

fn set_config_value(cluster: &TestCluster, node: &str, key: &str, new: &str) {
    let (path, old) = (cluster.node(node).config_file(), config_value(cluster, node, key));
    let config = fs::read_to_string(path).unwrap();
    fs::write(path, config.replace(&format!("{key} = \"{old}\""), &format!("{key} = \"{new}\""))).unwrap();
}

/// Waits until every running node reports these member addresses, and all nodes have the same content.
async fn wait_for_addresses(cluster: &TestCluster, expected: &BTreeMap<&str, String>) {
    for node in cluster.nodes().iter().filter(|node| node.pid().is_some()) {
        until("the new addresses", || async {
            let status = cluster.status(node.name()).await.map_err(|error| error.to_string())?;
            let found: BTreeMap<&str, String> =
                status.members.iter().map(|member| (member.name.as_str(), member.peer_address.clone())).collect();
            if found == *expected && status.leader_id != 0 { Ok(()) } else { Err(format!("{found:?}")) }
        })
        .await;
    }
    cluster.assert_digests_agree().await;
}

async fn write_through(world: &ClinicFixture, through: &str) {
    let record = world.record_request(random_id(), world.patients[0]);
    until("a write", || async { world.client_of(through).add_record(record.clone()).await.map(drop) }).await;
}

pub(crate) async fn node_with_a_new_address_is_found_automatically(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let names = ["centro", "jardins", "cofre"];
    let mut expected: BTreeMap<&str, String> =
        names.iter().map(|name| (*name, config_value(cluster, name, "peer_address"))).collect();
    wait_for_addresses(cluster, &expected).await;
    cluster.stop("jardins").await;
    let new = loopback_address(FREE, 7402).to_string();
    set_config_value(cluster, "jardins", "peer_address", &new);
    set_config_value(cluster, "jardins", "peer", &new);
    cluster.start_node("jardins").await;
    expected.insert("jardins", new);
    wait_for_addresses(cluster, &expected).await;
    write_through(world, "jardins").await;
}

pub(crate) async fn leader_and_follower_that_swap_addresses_reconnect(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let leader = cluster.wait_for_leader().await;
    let follower = if leader == "cofre" { "centro" } else { "cofre" };
    cluster.stop(&leader).await;
    cluster.stop(follower).await;
    for key in ["peer_address", "peer"] {
        let (a, b) = (config_value(cluster, &leader, key), config_value(cluster, follower, key));
        set_config_value(cluster, &leader, key, &b);
        set_config_value(cluster, follower, key, &a);
    }
    cluster.start_node(&leader).await;
    cluster.start_node(follower).await;
    let names = ["centro", "jardins", "cofre"];
    let expected = names.iter().map(|name| (*name, config_value(cluster, name, "peer_address"))).collect();
    wait_for_addresses(cluster, &expected).await;
    write_through(world, "centro").await;
}

/// Each node takes the next node's address, so no node is left at its known address.
pub(crate) async fn nodes_reconnect_after_all_addresses_change(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let names = ["centro", "jardins", "cofre"];
    cluster.kill_all().await;
    for key in ["peer_address", "peer"] {
        let old = names.map(|name| config_value(cluster, name, key));
        for (nth, name) in names.iter().enumerate() {
            set_config_value(cluster, name, key, &old[(nth + 1) % names.len()]);
        }
    }
    for name in names {
        cluster.start_node(name).await;
    }
    let expected = names.iter().map(|name| (*name, config_value(cluster, name, "peer_address"))).collect();
    wait_for_addresses(cluster, &expected).await;
    write_through(world, "jardins").await;
}

pub(crate) async fn join_with_a_wrong_address_is_refused_and_keeps_its_token(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let at = cluster.prepare_node(NodeSpec::unit("moema"));
    let right = config_value(cluster, "moema", "peer_address");
    let keyed = true;
    let token = cluster.create_join_token(keyed).await;
    for (wrong, words) in [
        ("0.0.0.0:7402", ["node.peer_address", "every interface"]),
        ("::1:7402", ["\"::1:7402\"", "\"[::1]:7402\""]),
        (&loopback_address(FREE + 1, 7402).to_string(), ["does not reach this node", "The token is still valid"]),
    ] {
        set_config_value(cluster, "moema", "peer_address", wrong);
        let refused = format!("{:?}", cluster.join(at, &token).await.unwrap_err());
        for word in words {
            assert!(refused.replace("\\", "").contains(word), "{wrong}: {refused}");
        }
    }
    set_config_value(cluster, "moema", "peer_address", &right);
    set_config_value(cluster, "moema", "name", "jardins");
    let (certificate, key) =
        cluster.issue_certificate("node/new/jardins", &cluster.directory().join("namesake"), "new");
    let file = cluster.directory().join("namesake/token");
    fs::write(&file, &token).unwrap();
    let peer = config_value(cluster, "centro", "peer_address");
    let arguments = ["--peer", &peer, "--token-file", file.to_str().unwrap()];
    let identity = ["--certificate", certificate.to_str().unwrap(), "--key", key.to_str().unwrap()];
    let refused = cluster.run_subcommand("join", cluster.node("moema"), &[arguments, identity].concat());
    assert!(!refused.status.success() && output_text(&refused).contains("PLT-2625"), "{}", output_text(&refused));
    // Outside a trial, a unit with its keys on the disk reaches the address check only with `--no-lock`.
    let real = ["--call-later", "--set", "listen.peer=0.0.0.0:7402"];
    for (flag, words) in [(&[][..], "where a thief finds them"), (&["--no-lock"], "PLT-2625")] {
        let refused =
            cluster.run_subcommand("join", cluster.node("moema"), &[&arguments[..], &identity, &real, flag].concat());
        assert!(!refused.status.success() && output_text(&refused).contains(words), "{}", output_text(&refused));
    }
    set_config_value(cluster, "moema", "name", "moema");
    cluster.join(at, &token).await.unwrap();
    // Only the token that the node has joined with repeats that join.
    for (token, is_done, words) in [(&*token, true, "\"changed\": false"), ("plt-other", false, "another token")] {
        fs::write(&file, token).unwrap();
        let again = cluster.run_subcommand("join", cluster.node("moema"), &[&arguments[..], &["-o", "json"]].concat());
        let text = output_text(&again) + &String::from_utf8_lossy(&again.stdout);
        assert!(again.status.success() == is_done && text.contains(words), "{text}");
    }
    // The node joined at one address, and starts at another.
    let new = loopback_address(FREE + 2, 7402).to_string();
    set_config_value(cluster, "moema", "peer_address", &new);
    set_config_value(cluster, "moema", "peer", &new);
    cluster.start_node("moema").await;
    let names = ["centro", "jardins", "cofre", "moema"];
    let expected = names.iter().map(|name| (*name, config_value(cluster, name, "peer_address"))).collect();
    wait_for_addresses(cluster, &expected).await;
}

/// Starts a node and reads its output until a line contains `words`.
fn start_until_output(config: &Path, setting: &str, words: &str) -> std::process::Child {
    let mut child = Command::new(programs::daemon_path())
        .args(["run", "--config", config.to_str().unwrap(), "--set", setting])
        .env("LC_ALL", "C")
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let found = lines.by_ref().map_while(Result::ok).find(|line| line.contains(words));
    assert!(found.is_some(), "it ended without {words:?}");
    // The pipe must not close before the node ends.
    std::thread::spawn(move || lines.for_each(drop));
    child
}

pub(crate) async fn node_waits_for_late_start_dependencies(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    cluster.stop("jardins").await;
    let (config, keys) =
        (cluster.node("jardins").config_file().to_owned(), cluster.node("jardins").directory().join("keys"));
    let away = keys.with_file_name("not-mounted");
    // This address is reserved for documentation, so no computer has it.
    let mut waiting = start_until_output(&config, "listen.public=192.0.2.1:7400", "plantaod waits: listen.public");
    let probe = cluster.run_subcommand("probe", cluster.node("jardins"), &[]);
    assert_eq!(probe.status.code(), Some(1), "{}", output_text(&probe));
    let pid = waiting.id().to_string();
    assert!(Command::new("kill").arg(&pid).status().unwrap().success());
    let asked = Instant::now();
    assert!(waiting.wait().unwrap().success());
    assert_benchmark_time("the end of a waiting node", asked.elapsed(), Duration::from_secs(5));

    fs::rename(&keys, &away).unwrap();
    let mut waiting = start_until_output(&config, "log.level=info", "plantaod waits: slots.storage");
    fs::rename(&away, &keys).unwrap();
    until("the node to start", || async {
        let probe = cluster.run_subcommand("probe", cluster.node("jardins"), &["--leader"]);
        if probe.status.success() { Ok(()) } else { Err(output_text(&probe)) }
    })
    .await;
    assert!(Command::new("kill").arg(waiting.id().to_string()).status().unwrap().success());
    assert!(waiting.wait().unwrap().success());
    cluster.start_node("jardins").await;
}

fn chown_tree(directory: &Path, user: u32) {
    assert!(Command::new("chown").args(["-R", &format!("{user}:{user}")]).arg(directory).status().unwrap().success());
}

/// Somebody starts the node as root to see what is wrong.
pub(crate) async fn a_start_as_root_leaves_no_files_that_the_service_cannot_open(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let directory = cluster.node("cofre").directory().to_owned();
    if !require("root", fs::metadata(&directory).unwrap().uid() == 0) {
        return;
    }
    cluster.stop("cofre").await;
    chown_tree(&directory, 65_534);
    let refused = cluster.run_subcommand("run", cluster.node("cofre"), &[]);
    let text = output_text(&refused);
    assert!(!refused.status.success() && text.contains("setpriv --reuid=65534"), "{text}");
    assert!(text.contains("chown -R root: "), "{text}");
    // A command run as root on the stopped node succeeds, and leaves no files owned by root.
    let shown = cluster.run_subcommand("inspect", cluster.node("cofre"), &[]);
    assert!(shown.status.success(), "{}", output_text(&shown));
    let data = cluster.node("cofre").data_dir().to_owned();
    let of_root = Command::new("find").arg(&data).args(["-uid", "0"]).output().unwrap();
    assert_eq!(output_text(&of_root), "");

    // Simulate a root-owned directory that an older version left behind.
    chown(data.join("log"), Some(0), Some(0)).unwrap();
    let parent = cluster.directory().to_owned();
    for path in parent
        .ancestors()
        .take_while(|path| path.starts_with(std::env::temp_dir()))
        .chain([&*parent.join("network"), &*parent.join("network/nodes")])
    {
        if path != std::env::temp_dir() {
            let open = <fs::Permissions as std::os::unix::fs::PermissionsExt>::from_mode(0o755);
            fs::set_permissions(path, open).unwrap();
        }
    }
    let program = parent.join("plantaod");
    fs::copy(programs::daemon_path(), &program).unwrap();
    let user = ["--reuid=65534", "--regid=65534", "--clear-groups"];
    let config = cluster.node("cofre").config_file().to_owned();
    let refused =
        Command::new("setpriv").args(user).arg(&program).args(["run", "--lang=en", "--config"]).arg(&config).output();
    let text = output_text(&refused.unwrap());
    assert!(text.contains("permission denied") && text.contains("sudo chown -R "), "{text}");
    assert!(!text.contains("cannot be trusted"), "{text}");
    chown_tree(&directory, 0);
    cluster.start_node("cofre").await;
}
