//! Nearly full disks: leadership moves to a node with space, writes stop before anything breaks, reads continue, and the cluster
//! recovers by itself. The tests use this machine's disk, and vary how much space a node reserves.

use plantao_client::Error;
use plantao_proto::admin::v1::{GetHistoryRequest, LeadCause, TransferLeadershipRequest};
use plantao_proto::public::v1::GetRecordRequest;
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE, random_id, refusal_code};
use plantao_test_harness::wait::until;
use std::fs;

/// A node's disk space, simulated by setting its reserve relative to the real free space.
#[derive(Clone, Copy)]
enum DiskSpace {
    Enough,
    Low,
    Full,
}

/// Restarts a node with this simulated disk space.
async fn restart(world: &mut ClinicFixture, name: &str, space: DiskSpace) {
    const SECTION: &str = "[storage]\n";
    world.cluster.stop(name).await;
    let node = world.cluster.node(name);
    let figures = rustix::fs::statvfs(node.data_dir()).unwrap();
    let free = figures.f_bavail * figures.f_frsize;
    let reserve = match space {
        DiskSpace::Enough => 0,
        DiskSpace::Low => 2 * free,
        DiskSpace::Full => 16 * free,
    };
    let text = fs::read_to_string(node.config_file()).unwrap();
    let (before, after) = text.split_once(SECTION).unwrap();
    let after = match after.split_once('\n') {
        Some((line, rest)) if line.starts_with("reserve = ") => rest,
        _ => after,
    };
    fs::write(node.config_file(), format!("{before}{SECTION}reserve = \"{reserve} B\"\n{after}")).unwrap();
    world.cluster.start_node(name).await;
}

/// Waits until a node reports exactly these warnings about disk space.
async fn wait_for_warnings(world: &ClinicFixture, name: &str, expected: &[(u32, &str)]) {
    until("the warnings about room", || async {
        let status = world.cluster.status(name).await.map_err(|error| error.to_string())?;
        let warnings: Vec<_> =
            status.warnings.into_iter().filter(|warning| matches!(warning.code, 2105 | 2306)).collect();
        let is_so = warnings.len() == expected.len()
            && expected
                .iter()
                .all(|(code, word)| warnings.iter().any(|one| one.code == *code && one.message.contains(word)));
        if is_so { Ok(()) } else { Err(format!("{warnings:?}")) }
    })
    .await;
}

async fn wait_until_follower(world: &ClinicFixture, name: &str) {
    until("another leader", || async {
        let leader = world.cluster.wait_for_leader().await;
        if leader == name { Err(leader) } else { Ok(()) }
    })
    .await;
}

pub(crate) async fn leadership_moves_to_a_node_with_disk_space(world: &mut ClinicFixture) {
    restart(world, "centro", DiskSpace::Low).await;
    wait_for_warnings(world, "jardins", &[(2306, "centro")]).await;
    let operator = world.cluster.client("rede/operator/plantao", &["centro", "jardins", "cofre"]);
    let to_node_id = world.cluster.status("centro").await.unwrap().node_id;
    let term = until("a switchover", || async {
        let request = TransferLeadershipRequest { to_node_id, reason: "teste".to_owned(), ..Default::default() };
        operator.transfer_leadership(request).await.map(|done| done.term).map_err(|error| format!("{error:?}"))
    })
    .await;
    wait_until_follower(world, "centro").await;
    until("the change in the history", || async {
        let found = world.cluster.admin("jardins").get_history(GetHistoryRequest::default()).await;
        let changes = found.map_err(|error| error.to_string())?.changes;
        let next = changes.iter().find(|change| change.from_node_id == to_node_id && change.term > term);
        match next.map(|change| change.cause()) {
            Some(LeadCause::HandedOver) => Ok(()),
            _ => Err(format!("{changes:?}")),
        }
    })
    .await;
    // One of three nodes is low on space. Writes continue, also through that node.
    let patient = world.patients[0];
    world.client_of("centro").add_record(world.record_request(random_id(), patient)).await.unwrap();
}

pub(crate) async fn full_disks_stop_writes_but_not_reads(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let kept = random_id();
    world.client_of("jardins").add_record(world.record_request(kept, patient)).await.unwrap();
    restart(world, "jardins", DiskSpace::Low).await;
    for node in ["centro", "jardins", "cofre"] {
        wait_for_warnings(world, node, &[(2306, "centro"), (2306, "jardins"), (2105, "2 of 3")]).await;
    }
    for node in ["centro", "jardins"] {
        assert_eq!(
            refusal_code(world.client_of(node).add_record(world.record_request(random_id(), patient)).await),
            2105,
            "{node}"
        );
    }
    let both = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    let refused = both.add_record(world.record_request(random_id(), patient)).await;
    assert!(matches!(refused, Err(Error::Unavailable(_))), "{refused:?}");
    // A linearizable read still works, although it writes a note for the audit trail.
    for node in ["centro", "jardins"] {
        let read = GetRecordRequest { read: None, record_id: kept.to_wire(), version: 0 };
        assert!(!world.client_of(node).get_record(read).await.unwrap().document.is_empty());
    }
    restart(world, "jardins", DiskSpace::Enough).await;
    for node in ["centro", "cofre"] {
        wait_for_warnings(world, node, &[(2306, "centro")]).await;
    }
    world.client_of("centro").add_record(world.record_request(random_id(), patient)).await.unwrap();
}

pub(crate) async fn follower_with_a_full_disk_pauses_and_catches_up(world: &mut ClinicFixture) {
    restart(world, "centro", DiskSpace::Enough).await;
    restart(world, "cofre", DiskSpace::Full).await;
    wait_for_warnings(world, "jardins", &[(2306, "cofre")]).await;
    let patient = world.patients[0];
    // The full node accepts no entries from the moment its process starts.
    let before = world.cluster.status("cofre").await.unwrap().applied_index;
    for node in ["centro", "jardins", "centro", "jardins"] {
        world.client_of(node).add_record(world.record_request(random_id(), patient)).await.unwrap();
    }
    let now = world.cluster.status("cofre").await.unwrap();
    let leader = world.cluster.wait_for_leader().await;
    let applied = world.cluster.status(&leader).await.unwrap().applied_index;
    assert!(leader != "cofre" && now.leader_id != 0, "{now:?}");
    assert!(now.applied_index - before < applied - before, "{} of {applied}", now.applied_index);
    restart(world, "cofre", DiskSpace::Enough).await;
    world.cluster.assert_digests_agree().await;
}
