//! A unit's server misbehaves: its disk is full or read-only, or its clock is an hour off. The other nodes continue, the node
//! reports the problem, and it is a normal member again after the repair.

use crate::cluster::leadership::{run_cli, set_policy};
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_proto::admin::v1::{GetHistoryRequest, LeadCause, LeadKind, LeadershipChange};
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::cluster::TestCluster;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::machine::disks::Tmpfs;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until};
use plantao_test_needs::skip;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// Copies a directory's content, with subdirectories and modes, into an empty directory.
fn copy_directory(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-a").arg(from.join(".")).arg(to).output().unwrap();
    assert!(copied.status.success(), "{copied:?}");
}

/// Moves leadership to `node`, and waits until it leads.
pub(crate) async fn move_leadership_to(cluster: &TestCluster, node: &str) {
    until("the lead", || async {
        if cluster.wait_for_leader().await == node {
            return Ok(());
        }
        let (code, output) = run_cli(cluster, &["switchover", "--to", node, "--reason", "ensaio", "--yes"]).await;
        Err(format!("{code}: {output}"))
    })
    .await;
}

/// Adds a record through a unit, and retries until it succeeds.
async fn add_record_through(world: &ClinicFixture, node: &str) {
    let (record, through) = (random_id(), world.client_of(node));
    until("a record", || async {
        through
            .add_record(world.record_request(record, world.patients[0]))
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    })
    .await;
}

/// Waits until a leader with a full disk has exited or stepped down. Returns whether it exited.
async fn wait_for_exit_or_step_down(world: &mut ClinicFixture, node: &str) -> bool {
    let deadline = Instant::now() + DEFAULT_TIMEOUT;
    while !world.cluster.has_crashed(node) {
        if world.cluster.wait_for_leader().await != node {
            return world.cluster.has_crashed(node);
        }
        assert!(Instant::now() < deadline, "{node} leads without room");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    true
}

pub(crate) async fn full_or_read_only_disk_stops_only_its_own_node(world: &mut ClinicFixture) {
    let data_dir = world.cluster.node("jardins").data_dir().to_owned();
    world.cluster.stop("jardins").await;
    let kept = data_dir.with_extension("antes");
    fs::rename(&data_dir, &kept).unwrap();
    fs::create_dir(&data_dir).unwrap();
    let disk = match Tmpfs::mount(&data_dir) {
        Ok(disk) => disk,
        Err(why) => {
            skip(&format!("no file system can be mounted here: {why}"));
            fs::remove_dir(&data_dir).unwrap();
            fs::rename(&kept, &data_dir).unwrap();
            world.cluster.start_node("jardins").await;
            return;
        }
    };
    copy_directory(&kept, &data_dir);
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
    move_leadership_to(&world.cluster, "jardins").await;

    // The leader cannot write another entry. Either a write fails first, and it exits so as not to acknowledge what it cannot
    // store, or its disk check runs first, and it hands over and stays up. The other nodes continue.
    let filler = disk.fill_free_space(0).unwrap();
    add_record_through(world, "centro").await;
    let fell = wait_for_exit_or_step_down(world, "jardins").await;
    if fell {
        let log = world.cluster.log("jardins");
        let last = log.lines().rev().find(|line| line.contains("\"ERROR\"")).unwrap_or_default();
        assert!(log.contains("No space left on device"), "{last}");
        assert!(
            log.contains("disk of a directory of this node is full") && log.contains("make room on that disk"),
            "{last}"
        );
    }
    add_record_through(world, "centro").await;

    // With free space again, the node is a normal member.
    fs::remove_file(filler).unwrap();
    if fell || world.cluster.has_crashed("jardins") {
        world.cluster.start_node("jardins").await;
    }
    add_record_through(world, "jardins").await;
    world.cluster.assert_digests_agree().await;

    // The system makes a disk read-only after errors. The node then refuses to start, says why, and changes nothing.
    world.cluster.stop("jardins").await;
    disk.remount("ro").unwrap();
    let output = world.cluster.run_subcommand("run", world.cluster.node("jardins"), &[]);
    let words = plantao_test_harness::cluster::output_text(&output);
    assert!(!output.status.success() && words.contains("Read-only file system"), "{words}");
    assert!(words.contains("is mounted read-only") && words.contains("look for errors of the disk"), "{words}");
    add_record_through(world, "centro").await;
    disk.remount("rw").unwrap();
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;

    world.cluster.stop("jardins").await;
    let after = data_dir.with_extension("depois");
    fs::create_dir(&after).unwrap();
    copy_directory(&data_dir, &after);
    drop(disk);
    fs::remove_dir(&data_dir).unwrap();
    fs::rename(&after, &data_dir).unwrap();
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn leader_with_a_wrong_clock_steps_down_and_is_reported(world: &mut ClinicFixture) {
    if !has_faketime() {
        return;
    }
    world.cluster.stop("jardins").await;
    let words = ["env", &format!("LD_PRELOAD={FAKETIME}"), "FAKETIME=+1h", "FAKETIME_DONT_FAKE_MONOTONIC=1"];
    world.cluster.set_wrapper("jardins", &words);
    world.cluster.start_node("jardins").await;
    let cluster = &world.cluster;
    let off = cluster.status("jardins").await.unwrap().now_ms - cluster.status("centro").await.unwrap().now_ms;
    assert!((3_500_000..3_700_000).contains(&off), "{off} ms");
    until("the doctor to find the clock", || async {
        let (code, output) = run_cli(cluster, &["doctor"]).await;
        let found = output.contains("the clock of jardins differs by 3");
        if found { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;

    // A switchover to the node with the wrong clock is refused.
    move_leadership_to(cluster, "centro").await;
    until("the refusal of a clock that is off", || async {
        let (code, output) = run_cli(cluster, &["switchover", "--to", "jardins", "--reason", "ensaio", "--yes"]).await;
        if (code, output.contains("PLT-2614")) == (6, true) { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;

    // If that node must lead anyway, it stamps nothing with its own time, or all requests would expire for an hour.
    let until_ms = cluster.status("centro").await.unwrap().now_ms + 3_600_000;
    until("the pause", || set_policy(cluster, Change::PauseUntilMs(until_ms))).await;
    until("the pause on each node", || async {
        for node in ["jardins", "cofre"] {
            let lead = cluster.status(node).await.map_err(|error| error.to_string())?.lead;
            if lead.as_ref().is_none_or(|lead| lead.pause.is_none() || lead.stands_for_election) {
                return Err(format!("{lead:?}"));
            }
        }
        Ok(())
    })
    .await;
    world.cluster.kill("centro").await;
    let cluster = &world.cluster;
    until("the failover", || async {
        let (code, output) = run_cli(cluster, &["failover", "--to", "jardins", "--reason", "ensaio", "--yes"]).await;
        if code == 0 { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;
    add_record_through(world, "jardins").await;
    world.cluster.start_node("centro").await;
    add_record_through(world, "centro").await;

    // The node hands over as soon as it may, because a majority agrees on a different time.
    let cluster = &world.cluster;
    until("the end of the pause", || async {
        let (code, output) = run_cli(cluster, &["resume", "--yes"]).await;
        if code == 0 { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;
    until("another leader", || async {
        let leader = cluster.wait_for_leader().await;
        if leader == "jardins" { Err(leader) } else { Ok(()) }
    })
    .await;
    let off = cluster.status("jardins").await.unwrap().node_id;
    let (now_ms, changes) = until("the change in the history", || async {
        let now_ms = cluster.status("centro").await.map_err(|error| error.to_string())?.now_ms;
        let changes = cluster.admin("centro").get_history(GetHistoryRequest::default()).await;
        let changes = changes.map_err(|error| error.to_string())?.changes;
        if last_leadership_loss(&changes, off).is_some() { Ok((now_ms, changes)) } else { Err(format!("{changes:?}")) }
    })
    .await;
    // On a stalled machine, the node may instead lose leadership through a timeout.
    let left = last_leadership_loss(&changes, off).unwrap();
    assert!(left.kind() == LeadKind::Automatic || left.cause() == LeadCause::Clock, "{left:?}");
    assert!(changes.iter().all(|change| change.at_ms < now_ms + 60_000), "{changes:?}");

    world.cluster.stop("jardins").await;
    world.cluster.set_wrapper("jardins", &[]);
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}

/// Returns the change that ended the node's last leadership. `changes` has the latest change first.
fn last_leadership_loss(changes: &[LeadershipChange], node: u64) -> Option<&LeadershipChange> {
    changes.iter().take_while(|change| change.to_node_id != node).find(|change| change.from_node_id == node)
}
