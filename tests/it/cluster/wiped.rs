//! One command brings back a member whose disk is lost, under load, whether or not it was the leader. If the operator allows it,
//! a learner replaces a voter that stays silent.

use crate::cluster::members::{hello_as, member_named, run_cli, wait_for_leader_name, wait_for_voters};
use crate::cluster::upgrade::{assert_no_write_lost, start_load};
use plantao_node_local::local_cluster::NodeSpec;
use plantao_proto::admin::v1::Standing;
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use std::fs;
use std::path::PathBuf;

const THREE: [&str; 3] = ["centro", "jardins", "cofre"];

/// Kills the node and deletes its disk. Returns the path of its old certificate, and its old id.
async fn wipe_node(world: &mut ClinicFixture, name: &str) -> (PathBuf, u64) {
    let cluster = &mut world.cluster;
    cluster.kill(name).await;
    let node = cluster.node(name);
    fs::remove_dir_all(node.data_dir()).unwrap();
    let old = cluster.directory().join(format!("{name}-{}", node.id()));
    fs::create_dir(&old).unwrap();
    for file in ["node.crt", "node.key", "new.crt", "new.key"] {
        let from = node.tls_dir().join(file);
        if from.exists() {
            fs::rename(from, old.join(file)).unwrap();
        }
    }
    (old, node.id())
}

/// Runs the operator's command, and uses the token that it prints on the server with the empty disk.
async fn rejoin_wiped_node(world: &mut ClinicFixture, name: &str) {
    let rest: Vec<&str> = THREE.into_iter().filter(|other| *other != name).collect();
    let (old, number) = wipe_node(world, name).await;
    // The old certificate alone is not enough: the node does not start under its old identity.
    let tls = world.cluster.node(name).tls_dir().to_owned();
    for file in ["node.crt", "node.key"] {
        fs::copy(old.join(file), tls.join(file)).unwrap();
    }
    let output = world.cluster.run_subcommand("run", world.cluster.node(name), &[]);
    assert!(!output.status.success() && !output_text(&output).contains("ready node"), "{}", output_text(&output));
    for file in ["node.crt", "node.key"] {
        fs::remove_file(tls.join(file)).unwrap();
    }

    let cluster = &mut world.cluster;
    let reinit = ["member", "reinit", name, "--reason", "disco perdido", "--confirm", name];
    let planned = run_cli(cluster, &rest, 0, "", &reinit).await;
    let token = planned["join_token"]["token"].as_str().unwrap().to_owned();
    let at = cluster.nodes().iter().position(|node| node.name() == name).unwrap();
    let joined = cluster.join(at, &token).await;
    joined.unwrap_or_else(|error| panic!("{name} does not join: {error}"));
    cluster.start_node(name).await;
    let members = wait_for_voters(&world.cluster, &THREE, &THREE).await;
    let before = members.nodes.iter().find(|node| node.node_id == number).unwrap();
    assert_eq!((before.standing(), before.member), (Standing::Removed, false), "{members:?}");

    let (certificate, key) = (old.join("node.crt"), old.join("node.key"));
    for to in THREE {
        until(&format!("{to} to refuse number {number}"), || async {
            match hello_as(&world.cluster, number, &certificate, &key, to).await {
                Err(status) if status.code() == tonic::Code::PermissionDenied => Ok(()),
                other => Err(other),
            }
        })
        .await;
    }
}

pub(crate) async fn leader_and_follower_rejoin_after_losing_their_disks(world: &mut ClinicFixture) {
    let load = start_load(world).await;
    let leads = wait_for_leader_name(&world.cluster, &THREE).await;
    rejoin_wiped_node(world, &leads).await;
    let leads = wait_for_leader_name(&world.cluster, &THREE).await;
    let follows = THREE.into_iter().find(|name| **name != leads).unwrap();
    rejoin_wiped_node(world, follows).await;
    assert_no_write_lost(world, load).await;
    for name in THREE {
        let log = world.cluster.log(name);
        assert!(!log.contains("panicked"), "{name} panicked: {log}");
    }
}

/// Without an operator, a learner replaces the silent voter. The former voter stays a member, and catches up when it returns.
pub(crate) async fn learner_automatically_replaces_a_silent_voter(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    cluster.add_node(NodeSpec { voter: false, ..NodeSpec::unit("moema") }).await;
    let up = ["centro", "cofre", "moema"];
    cluster.kill("jardins").await;
    let members = wait_for_voters(cluster, &up, &up).await;
    assert_eq!(member_named(&members, "jardins").standing(), Standing::Learner);
    cluster.start_node("jardins").await;
    until("the one that was silent to be a learner that has everything", || async {
        let status = cluster.status("jardins").await.map_err(|error| error.to_string())?;
        let leads = cluster.status("centro").await.map_err(|error| error.to_string())?;
        if status.leader_id != 0 && status.applied_index >= leads.applied_index {
            Ok(())
        } else {
            Err(format!("{status:?}"))
        }
    })
    .await;
    cluster.assert_digests_agree().await;
}
