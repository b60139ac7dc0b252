//! A rolling upgrade from the real `plantaod` of 0.4.0, under load and with faults. `.ci/run upgrade` builds that program and
//! names it in `PLANTAO_RELEASED_PROGRAM`. `upgrade.rs` checks the refusals of an upgrade, with today's program alone.

use crate::cluster::members::run_cli;
use crate::cluster::upgrade::{THREE, assert_no_write_lost, restart, start_load, wait_for_format_level};
use plantao_node_local::local_cluster::load::WriteLoad;
use plantao_node_rules::ops::upgrade::{LEVEL_NEWEST, LEVEL_SERVED};
use plantao_proto::admin::v1::TransferLeadershipRequest;
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::cluster::{CLUSTER, TestCluster};
use plantao_test_harness::programs;
use plantao_test_harness::wait::until;
use plantao_test_needs::skip;
use rustix::process::{Pid, Signal, kill_process};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// A handover that falls back on an election takes longer than this: the lease and the shortest election timeout.
const ELECTION_TIME_MIN: Duration = Duration::from_secs(2);

/// A symlink to the old or the new `plantaod`, which a node runs from its next start on.
struct ProgramSymlink {
    path: PathBuf,
}

impl ProgramSymlink {
    fn point_to(&self, program: &Path) {
        let next = self.path.with_extension("next");
        std::os::unix::fs::symlink(program, &next).unwrap();
        std::fs::rename(next, &self.path).unwrap();
    }

    /// Restarts one node with `program`, and checks that its process really is that program.
    async fn restart(&self, cluster: &mut TestCluster, name: &str, program: &Path) {
        self.point_to(program);
        restart(cluster, name).await;
        assert_eq!(running_program(cluster, name), program.canonicalize().unwrap(), "{name}");
    }
}

fn running_program(cluster: &TestCluster, name: &str) -> PathBuf {
    std::fs::read_link(format!("/proc/{}/exe", cluster.node(name).pid().unwrap())).unwrap()
}

/// Moves leadership to a node, and waits for writes that it acknowledges as the leader.
async fn write_under_leader(leader: &str, cluster: &TestCluster, load: &WriteLoad) {
    until(&format!("{leader} to lead"), || async {
        let now = cluster.wait_for_leader().await;
        if now == leader {
            return Ok(());
        }
        let to_node_id = cluster.node(leader).id();
        let request = TransferLeadershipRequest { to_node_id, reason: "teste".into(), ..Default::default() };
        let (began, answer) = (Instant::now(), cluster.admin(&now).transfer_leadership(request).await);
        assert!(answer.is_err() || began.elapsed() < ELECTION_TIME_MIN, "{now} to {leader} took {:?}", began.elapsed());
        Err(format!("{now} leads: {answer:?}"))
    })
    .await;
    load.wait_for_acknowledged(Instant::now(), 10).await.unwrap();
}

/// Each unit leads in turn. It is frozen, then killed and kept down until it needs a snapshot from the other unit.
async fn freeze_and_kill_each_unit(world: &mut ClinicFixture, installed: &ProgramSymlink, load: &WriteLoad) {
    for (unit, other) in [("centro", "jardins"), ("jardins", "centro")] {
        let cluster = &mut world.cluster;
        write_under_leader(unit, cluster, load).await;
        let pid = Pid::from_raw(cluster.node(unit).pid().unwrap().cast_signed()).unwrap();
        kill_process(pid, Signal::STOP).unwrap();
        load.wait_for_acknowledged(Instant::now(), 10).await.unwrap();
        kill_process(pid, Signal::CONT).unwrap();

        write_under_leader(unit, cluster, load).await;
        let away_since = cluster.status(unit).await.unwrap().applied_index;
        installed.point_to(&running_program(cluster, unit));
        cluster.kill(unit).await;
        write_under_leader(other, cluster, load).await;
        let purged = until("the log to be purged past the killed unit", || async {
            for _ in 0..100 {
                let record = world.record_request(random_id(), world.patients[0]);
                world.client_of(other).add_record(record).await.map_err(|error| error.to_string())?;
            }
            let purged = world.cluster.status(other).await.map_err(|error| error.to_string())?.purged_index;
            if purged > away_since + 100 {
                Ok(purged)
            } else {
                Err(format!("purged {purged}, away since {away_since}"))
            }
        })
        .await;
        world.cluster.start_node(unit).await;
        write_under_leader(unit, &world.cluster, load).await;
        let snapshot = world.cluster.status(unit).await.unwrap().snapshot_index;
        assert!(snapshot >= purged, "no snapshot came to {unit}: {snapshot} < {purged}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "step upgrade"]
async fn rolling_upgrade_from_the_last_release_survives_faults() {
    let Some(old) = std::env::var_os("PLANTAO_RELEASED_PROGRAM") else {
        return skip("it needs the program that `.ci/run upgrade` builds");
    };
    let (directory, old, new) = (tempfile::tempdir().unwrap(), Path::new(&old), Path::new(programs::daemon_path()));
    let installed = ProgramSymlink { path: directory.path().join("plantaod") };
    installed.point_to(old);
    let mut world =
        ClinicFixture::start_program(installed.path.to_str().unwrap(), &["raft.snapshot_entries=100"]).await;
    let load = start_load(&world).await;

    // Two of three nodes are old, and then one.
    for name in ["jardins", "cofre"] {
        installed.restart(&mut world.cluster, name, new).await;
        freeze_and_kill_each_unit(&mut world, &installed, &load).await;
    }

    // Before the upgrade is final, the old program opens what the new one wrote.
    let cluster = &mut world.cluster;
    installed.restart(cluster, "jardins", old).await;
    installed.restart(cluster, "cofre", old).await;
    write_under_leader("jardins", cluster, &load).await;

    for name in ["cofre", "jardins", "centro"] {
        installed.restart(cluster, name, new).await;
    }
    write_under_leader("centro", cluster, &load).await;
    wait_for_format_level(cluster, &THREE, LEVEL_SERVED).await;
    run_cli(cluster, &THREE, 0, "", &["upgrade", "finalize", "--reason", "todos na versão nova", "--confirm", CLUSTER])
        .await;
    wait_for_format_level(cluster, &THREE, LEVEL_NEWEST).await;
    assert_no_write_lost(&world, load).await;
}
