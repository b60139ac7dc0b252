//! A rolling upgrade from the real `plantaod` of each released version, under load. `.ci/run upgrade` builds those programs and
//! names them in `PLANTAO_RELEASED_PROGRAMS`. `upgrade.rs` checks the refusals of an upgrade, with today's program alone.

use crate::cluster::members::tool;
use crate::cluster::upgrade::{THREE, a_load, levels, nothing_was_lost, restart};
use crate::support::world::{PROGRAM, World};
use plantao_domain::upgrade::LEVEL_NEWEST;
use plantao_node::local_network::load::Load;
use plantao_proto::admin::v1::TransferLeadershipRequest;
use plantao_test_needs::skip;
use plantao_tests::network::{CLUSTER, Network};
use plantao_tests::wait::until;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// The `plantaod` that a node runs from its next start on: a link that leads to the old or the new program.
struct Installed(PathBuf);

impl Installed {
    fn set(&self, program: &Path) {
        let next = self.0.with_extension("next");
        std::os::unix::fs::symlink(program, &next).unwrap();
        std::fs::rename(next, &self.0).unwrap();
    }

    /// Restarts one node with `program`, and checks that its process really is that program.
    async fn restart(&self, network: &mut Network, name: &str, program: &Path) {
        self.set(program);
        restart(network, name).await;
        let running = std::fs::read_link(format!("/proc/{}/exe", network.node(name).pid().unwrap())).unwrap();
        assert_eq!(running, program.canonicalize().unwrap(), "{name}");
    }
}

/// Gives the lead to a node, and waits for writes that it acknowledges as the leader.
async fn write_under(leader: &str, network: &Network, load: &Load) {
    until(&format!("{leader} to lead"), || async {
        let now = network.leader().await;
        if now == leader {
            return Ok(());
        }
        let to_node_id = network.node(leader).id();
        let request = TransferLeadershipRequest { to_node_id, reason: "teste".into(), ..Default::default() };
        Err(format!("{now} leads: {:?}", network.admin(&now).transfer_leadership(request).await))
    })
    .await;
    load.acknowledged_after(Instant::now(), 10).await.unwrap();
}

async fn upgrade_from(old: &Path) {
    let (directory, new) = (tempfile::tempdir().unwrap(), Path::new(PROGRAM));
    let installed = Installed(directory.path().join("plantaod"));
    installed.set(old);
    let mut world = World::start_program(installed.0.to_str().unwrap(), &["raft.snapshot_entries=100"]).await;
    let load = a_load(&world).await;
    let network = &mut world.network;

    installed.restart(network, "cofre", new).await;
    installed.restart(network, "jardins", new).await;
    write_under("centro", network, &load).await;
    write_under("jardins", network, &load).await;

    // Before the upgrade is final, the old program opens what the new one wrote.
    installed.restart(network, "jardins", old).await;
    installed.restart(network, "cofre", old).await;
    write_under("jardins", network, &load).await;

    installed.restart(network, "cofre", new).await;
    installed.restart(network, "jardins", new).await;
    installed.restart(network, "centro", new).await;
    tool(network, &THREE, 0, "", &["upgrade", "finalize", "--reason", "todos na versão nova", "--confirm", CLUSTER])
        .await;
    levels(network, &THREE, LEVEL_NEWEST).await;
    nothing_was_lost(&world, load).await;
}

#[tokio::test(flavor = "multi_thread")]
#[expect(clippy::print_stdout, reason = "it names each upgrade that it has tried")]
#[ignore = "step upgrade"]
async fn nodes_of_each_released_version_work_beside_new_ones() {
    let Some(programs) = std::env::var_os("PLANTAO_RELEASED_PROGRAMS") else {
        return skip("it needs the programs that `.ci/run upgrade` builds");
    };
    for old in std::env::split_paths(&programs) {
        upgrade_from(&old).await;
        println!("upgraded from {} and lost nothing", old.display());
    }
}
