//! `plantao bench` writes patients that nobody can delete, so it runs only if every node reports that the cluster is a trial.

use plantao_client::services::LINEARIZABLE;
use plantao_net::config::{Context, ContextsFile};
use plantao_proto::public::v1::ListUnitsRequest;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE};
use plantao_test_harness::cluster::CLUSTER;
use plantao_test_harness::wait::until;
use std::process::Output;

/// Runs `plantao bench` for one second against `nodes`, with both identities that it needs.
async fn bench(world: &ClinicFixture, nodes: &[&str], language: &str) -> Output {
    let cluster = &world.cluster;
    let ((cert, key), (admin_cert, admin_key)) =
        (cluster.credentials(SOFTWARE), cluster.credentials("rede/operator/plantao"));
    let context = Context {
        cluster: CLUSTER.to_owned(),
        label: String::new(),
        endpoints: vec![cluster.node("centro").public_address()],
        admin_endpoints: nodes.iter().map(|name| cluster.node(name).admin_address()).collect(),
        ca: cluster.roots_file(),
        cert,
        key,
        admin_cert: Some(admin_cert),
        admin_key: Some(admin_key),
        ..Context::default()
    };
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("config.toml");
    let contexts = ContextsFile { current: Some("rede".to_owned()), contexts: [("rede".to_owned(), context)].into() };
    contexts.save(&file).unwrap();
    let settings = ["--config", file.to_str().unwrap(), "--lang", language];
    let bench = ["bench", "write", "--clients", "2", "--seconds", "1", "--warmup", "0", "--quiet"];
    CliRunner::under_test().output(&[&settings[..], &bench].concat()).await
}

async fn unit_count(world: &ClinicFixture) -> usize {
    let request = ListUnitsRequest { read: Some(LINEARIZABLE), page: None };
    world.client_of("centro").list_units(request).await.unwrap().units.len()
}

pub(crate) async fn benchmark_refuses_a_production_cluster(world: &ClinicFixture) {
    let before = unit_count(world).await;
    for (language, why) in [("en", "nodes without chunks.simulated_media"), ("pt-br", "nós sem chunks.simulated_media")]
    {
        let refused = bench(world, &["centro", "jardins", "cofre"], language).await;
        let output = String::from_utf8_lossy(&refused.stderr);
        assert_eq!(refused.status.code(), Some(6), "{output}");
        assert!(output.contains("PLT-9037") && output.contains(why) && output.contains("cofre"), "{output}");
    }
    assert_eq!(unit_count(world).await, before);
}

pub(crate) async fn benchmark_runs_on_a_trial_cluster(world: &ClinicFixture) {
    let before = unit_count(world).await;
    let refused = bench(world, &["centro", "jardins"], "en").await;
    assert_eq!(refused.status.code(), Some(6), "a node that was not asked counts as one with patients");
    assert_eq!(unit_count(world).await, before);
    until("a measurement", async || {
        let done = bench(world, &["centro", "jardins", "cofre"], "en").await;
        if done.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&done.stderr).into_owned()) }
    })
    .await;
    assert!(unit_count(world).await > before);
}
