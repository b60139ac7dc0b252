//! Every node reports a cut link between two nodes, in both directions, and only while it is cut.

use plantao_proto::admin::v1::{GetStatusResponse, Link};
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::cluster::TestCluster;
use plantao_test_harness::wait::until;

const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

/// Finds the link from `from` to `to` in a node's status.
fn find_link(cluster: &TestCluster, status: &GetStatusResponse, from: &str, to: &str) -> Option<Link> {
    let (from, to) = (cluster.node(from).id(), cluster.node(to).id());
    status.links.iter().copied().find(|link| (link.from_node_id, link.to_node_id) == (from, to))
}

fn has_warning(status: &GetStatusResponse, code: u32, words: &[&str]) -> bool {
    status.warnings.iter().any(|one| one.code == code && words.iter().all(|word| one.message.contains(word)))
}

async fn wait_for_every_node(cluster: &TestCluster, what: &str, holds: impl Fn(&GetStatusResponse) -> bool) {
    until(what, || async {
        for node in NODES {
            let status = cluster.status(node).await.map_err(|error| error.to_string())?;
            if !holds(&status) {
                return Err(format!("{node}: {:?} {:?}", status.links, status.warnings));
            }
        }
        Ok(())
    })
    .await;
}

pub(crate) async fn every_node_reports_a_cut_link_until_it_is_restored(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let whole = |status: &GetStatusResponse| {
        status.links.len() == 6 && status.links.iter().all(|link| link.reachable && !link.cut)
    };
    wait_for_every_node(cluster, "all links to work", whole).await;
    cluster.links().cut("centro", "jardins");
    wait_for_every_node(cluster, "the cut to be named", |status| {
        let is_cut = |from, to| find_link(cluster, status, from, to).is_some_and(|link| link.cut && !link.reachable);
        let works = |from, to| find_link(cluster, status, from, to).is_some_and(|link| link.reachable);
        is_cut("centro", "jardins")
            && is_cut("jardins", "centro")
            && works("centro", "cofre")
            && works("cofre", "jardins")
            && has_warning(status, 2305, &["centro", "jardins"])
            // The warning blames the link, not the node.
            && !has_warning(status, 2303, &[])
    })
    .await;
    cluster.links().restore_all();
    wait_for_every_node(cluster, "the mended link to be no news", |status| {
        whole(status) && !has_warning(status, 2305, &[])
    })
    .await;
}

pub(crate) async fn stopped_node_is_not_reported_as_a_cut_link(world: &mut ClinicFixture) {
    world.cluster.kill("cofre").await;
    let cluster = &world.cluster;
    until("the silence to be told", || async {
        let mut views = Vec::new();
        for node in ["centro", "jardins"] {
            let status = cluster.status(node).await.map_err(|error| error.to_string())?;
            assert!(!status.links.iter().any(|link| link.cut), "{node}: {:?}", status.links);
            assert!(!has_warning(&status, 2305, &[]), "{node}: {:?}", status.warnings);
            // Wait until long after a cut link would have been reported.
            let silent = find_link(cluster, &status, node, "cofre")
                .is_some_and(|link| !link.reachable && status.now_ms - link.since_ms > 7_000);
            views.push((silent, has_warning(&status, 2303, &["cofre"])));
        }
        let is_reported = views.iter().all(|(silent, _)| *silent) && views.iter().any(|(_, warned)| *warned);
        if is_reported { Ok(()) } else { Err(format!("{views:?}")) }
    })
    .await;
    world.cluster.start_node("cofre").await;
    world.cluster.assert_digests_agree().await;
}
