//! Runs a whole node inside the test process, and makes its background tasks fail.

use crate::bootstrap::init::create_cluster;
use plantao_net::identity::{Identity, Slug};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec};
use plantao_node_app::app::{App, Platform};
use plantao_node_app::config::{self, Config, ConfigSources};
use plantao_node_base::entropy::random;
use plantao_node_clinic::pipeline::propose_as_node;
use plantao_node_ops::tasks::{FailurePolicy, PanicSwitch, Task, TaskFailures};
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::members::{CreateJoinToken, RedeemJoinToken};
use plantao_node_rules::ops::upgrade::LEVEL_NEWEST;
use plantao_node_rules::{ClusterTime, Command, NodeId, Outcome};
use plantao_node_store::storage::fs::DataDir;
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::time::{Duration, SystemTime};
use tokio::time::timeout;

fn write_private(path: &Path, bytes: &[u8]) {
    use std::io::Write;
    let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).unwrap();
    file.write_all(bytes).unwrap();
}

/// The configuration of a node on loopback, with its keys and certificate beside it.
fn config(directory: &Path) -> Config {
    let cluster: Slug = "sozinho".parse().unwrap();
    let now = SystemTime::now();
    let ca = CertificateAuthority::create(&cluster, &directory.join("authority"), now).unwrap();
    let request =
        LeafSpec { identity: Identity::Node { cluster, id: 1 }, names: Vec::new(), terms: CertificateTerms::default() };
    ca.issue(&request, directory, &"node".parse().unwrap(), now).unwrap();
    for key in ["storage.key", "root.key"] {
        write_private(&directory.join(key), &random::<32>(&plantao_node_base::entropy::SystemEntropy));
    }
    let at = |file: &str| directory.join(file).display().to_string();
    let text = format!(
        "[node]\ndata_dir = {:?}\nname = \"n1\"\nsite = \"s1\"\ncountry = \"BR\"\nmedium = \"ssd\"\n\
         peer_address = \"127.0.0.1:1\"\n[listen]\npublic = \"127.0.0.1:0\"\nadmin = \"127.0.0.1:0\"\n\
         peer = \"127.0.0.1:0\"\n[tls]\ncertificate = {:?}\nkey = {:?}\nroots = {:?}\n\
         [slots]\nstorage = {{ key_file = {:?} }}\nroot = {{ key_file = {:?} }}\n\
         [storage]\nreserve = \"0 B\"\n[raft]\ntimers = \"lan\"\n",
        at("data"),
        at("node.crt"),
        at("node.key"),
        at("ca.crt"),
        at("storage.key"),
        at("root.key"),
    );
    write_private(&directory.join("config.toml"), text.as_bytes());
    let sources = ConfigSources { file: &directory.join("config.toml"), environment: &BTreeMap::new(), flags: &[] };
    config::load_config(&sources).unwrap()
}

async fn wait_until(what: &str, is_so: impl Fn() -> bool) {
    for _ in 0..600 {
        if is_so() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("a minute later: {what}");
}

/// Starts a node that leads a cluster of one.
async fn start_single_node(config: &Config, report: TaskFailures) -> App {
    let app = App::start_with_task_failures(config, &Platform::default(), report).await.unwrap();
    wait_until("the node does not lead", || app.consensus().is_leader()).await;
    app
}

/// Node ids are never reused, so the list of nodes that may receive the root key must be able to hold all of them.
#[tokio::test(flavor = "multi_thread")]
async fn node_list_holds_more_than_two_hundred_nodes() {
    let directory = tempfile::tempdir().unwrap();
    let config = config(directory.path());
    create_cluster(&config, "sozinho", &directory.path().join("recovery.txt"), &Platform::default()).await.unwrap();
    let app = start_single_node(&config, TaskFailures::default()).await;
    let identity = Identity::Node { cluster: "sozinho".parse().unwrap(), id: 1 };
    let operator =
        app.requests().authorize_operator(&"spiffe://sozinho/unit/rede/operator/plantao".parse().unwrap()).unwrap();
    let (_, founder) = app.requests().all_nodes().unwrap().remove(0);
    let node = founder.description;
    for n in 2..=201_u64 {
        let token = Tag(*blake3::hash(&n.to_be_bytes()).as_bytes());
        let not_after = ClusterTime::saturating_from_millis(app.consensus().cluster_time().millis() + 60_000);
        let invited = Command::CreateJoinToken(CreateJoinToken { token, not_after, keyed: true, voter: false });
        app.requests().propose_once(operator, invited).await.unwrap();
        let joins = Command::RedeemJoinToken(RedeemJoinToken { token, node: node.clone(), level: Some(LEVEL_NEWEST) });
        let joined = propose_as_node(app.requests(), &identity, joins).await.unwrap();
        assert!(matches!(joined.outcome, Outcome::Confirmed { node: Some(NodeId(id)), .. } if id == n), "{joined:?}");
    }
    let nodes = app.requests().all_nodes().unwrap();
    assert_eq!(nodes.last().map(|(id, row)| (id.get(), row.description.keyed)), Some((201, true)));
    app.stop().await;
}

/// Every task of the list is made to panic once, on a node that runs.
#[tokio::test(flavor = "multi_thread")]
async fn a_task_that_panics_is_reported_and_restarts_or_stops_the_node() {
    let directory = tempfile::tempdir().unwrap();
    let (config, platform) = (config(directory.path()), Platform::default());
    create_cluster(&config, "sozinho", &directory.path().join("recovery.txt"), &platform).await.unwrap();
    // Without its slot the node has to ask for the root key, which is a task too.
    for copy in ["root.slot", "root.slot2"] {
        std::fs::remove_file(DataDir::new(&config.node.data_dir).slots_dir().join(copy)).unwrap();
    }
    let switch = PanicSwitch::default();
    let report = switch.task_failures();
    let app = start_single_node(&config, report.clone()).await;

    for task in Task::ALL {
        wait_until(task.name(), || switch.start_count(*task) == 1).await;
    }

    let tasks = |policy| Task::ALL.iter().copied().filter(move |task| task.policy() == policy);
    for task in tasks(FailurePolicy::Restart).chain(tasks(FailurePolicy::RunWithout)) {
        switch.panic_task(task);
    }
    let failed = || report.recent_failures().into_iter().map(|(task, _)| task).collect::<BTreeSet<Task>>();
    let expected: BTreeSet<Task> = tasks(FailurePolicy::Restart).chain(tasks(FailurePolicy::RunWithout)).collect();
    wait_until("a failure was not noticed", || failed() == expected).await;
    for task in tasks(FailurePolicy::Restart) {
        wait_until(task.name(), || switch.start_count(task) == 2).await;
    }
    assert!(timeout(Duration::from_millis(200), app.wait_for_fatal_error()).await.is_err(), "the node can go on");
    let done = app.requests().catch_up().await;
    assert!(done.is_ok(), "{done:?}");

    for task in tasks(FailurePolicy::StopNode) {
        switch.panic_task(task);
        let stopped = timeout(Duration::from_secs(60), app.wait_for_fatal_error()).await.unwrap();
        assert!(stopped.reason.english().contains("failed"), "{stopped}");
        wait_until(task.name(), || failed().contains(&task)).await;
    }
    app.stop().await;
}
