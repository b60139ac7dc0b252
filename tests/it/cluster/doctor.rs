//! An operator's view of a real cluster through the CLI: health, doctor, events and status.

use plantao_client::services::{EventFollower, EventItem};
use plantao_proto::admin::v1::{Check, CheckVerdict, Event, EventKind};
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::cluster::TestCluster;
use plantao_test_harness::wait::until;
use std::collections::BTreeSet;
use std::process::Output;
use std::time::Duration;
use tokio::time::timeout;

const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

/// Runs the CLI as an operator, against every node.
async fn run_cli(cluster: &TestCluster, arguments: &[&str]) -> Output {
    let cli = cluster.cli("rede/operator/plantao", &NODES, &NODES).with_variable("HOME", cluster.directory());
    cli.output(arguments).await
}

fn exit_code(output: &Output) -> i32 {
    output.status.code().unwrap()
}

fn parse_document(output: &Output) -> serde_json::Value {
    let document = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    plantao_tests::json_tables::assert_matches_schema(&document);
    document
}

fn check_name(check: &Check) -> String {
    format!("{} {}: {}", check.id, check.case, check.seen)
}

pub(crate) async fn the_doctor_finds_nothing_bad_in_a_healthy_cluster(world: &ClinicFixture) {
    let cluster = &world.cluster;
    until("a network without a bad finding", || async {
        for name in NODES {
            let found = cluster.admin(name).diagnose().await.map_err(|error| error.to_string())?;
            let ids: BTreeSet<_> = found.checks.iter().map(|check| check.id.as_str()).collect();
            assert_eq!(ids.len(), 30, "{name}: {ids:?}");
            let reached = found.checks.iter().any(|check| (check.id.as_str(), check.case.as_str()) == ("D11", "ok"));
            let bad: Vec<_> =
                found.checks.iter().filter(|check| check.verdict() == CheckVerdict::Bad).map(check_name).collect();
            // The test machine's disk may be full or in memory, which is not the cluster's fault. Without root, a test's nodes
            // stay dumpable for the test's proxies.
            let is_excused = |one: &str| {
                ["D02", "D03", "D05"].iter().any(|id| one.starts_with(id))
                    || one.starts_with("D23 dumps") && !rustix::process::geteuid().is_root()
            };
            let bad: Vec<_> = bad.into_iter().filter(|one| !is_excused(one)).collect();
            if !bad.is_empty() || !reached {
                return Err(format!("{name}: {bad:?}"));
            }
        }
        Ok(())
    })
    .await;
    // A voter counts as a spare only once the leader has seen it store entries.
    until("a voter to spare", || async {
        let output = run_cli(cluster, &["doctor", "-o", "json"]).await;
        assert!(matches!(exit_code(&output), 0 | 4), "{output:?}");
        let checks = parse_document(&output)["checks"].as_array().unwrap().clone();
        let is = |id: &str, case: &str| checks.iter().any(|check| check["id"] == id && check["case"] == case);
        // On a single machine, the keys are on the same disk as the data.
        if is("D15", "with-data") && is("D36", "ok") { Ok(()) } else { Err(format!("{checks:?}")) }
    })
    .await;
}

pub(crate) async fn health_and_endpoint_report_working_nodes_and_the_leader(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let leader = cluster.wait_for_leader().await;
    let well = until("every node to be well", || async {
        let printed = run_cli(cluster, &["health", "-o", "json"]).await;
        if exit_code(&printed) == 0 { Ok(printed) } else { Err(format!("{printed:?}")) }
    })
    .await;
    let endpoints = parse_document(&well)["endpoints"].as_array().unwrap().clone();
    assert!(endpoints.len() == 3 && endpoints.iter().all(|one| one["healthy"] == true), "{endpoints:?}");
    until("the leader's address", || async {
        let admin = run_cli(cluster, &["endpoint", "--role", "leader", "--plane", "admin"]).await;
        let public = run_cli(cluster, &["endpoint", "--role", "leader"]).await;
        let leader = cluster.wait_for_leader().await;
        let expected = (cluster.node(&leader).admin_address(), cluster.node(&leader).public_address());
        let text = |output: &Output| String::from_utf8_lossy(&output.stdout).trim().to_owned();
        if (text(&admin), text(&public)) == expected { Ok(()) } else { Err(format!("{admin:?} {public:?}")) }
    })
    .await;
    let before = cluster.admin(&leader).get_health().await.unwrap().admin_requests_total;
    let after = cluster.admin(&leader).get_health().await.unwrap().admin_requests_total;
    assert!(after > before, "requests are counted: {before} {after}");
}

pub(crate) async fn status_reports_ages_and_the_answering_node(world: &ClinicFixture) {
    until("a status with the age of each node's lag", || async {
        let output = run_cli(&world.cluster, &["status", "--stale", "-o", "json"]).await;
        // If no node responds there is no document, and the check is retried.
        let status: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let nodes = status["nodes"].as_array().cloned().unwrap_or_default();
        let ages = nodes.len() == 3 && nodes.iter().all(|node| node["observed_rpo_ms"].is_u64());
        let clocks = nodes.iter().filter(|node| node["clock_offset_ms"].is_i64()).count();
        let view = NODES.iter().any(|name| status["view"]["node"] == *name);
        if exit_code(&output) == 0 && ages && clocks == 2 && view { Ok(()) } else { Err(format!("{output:?}")) }
    })
    .await;
}

/// Waits for the next start event of the followed node.
async fn wait_for_start_event(follower: &mut EventFollower) -> Event {
    let coming = async {
        loop {
            match follower.next().await {
                Some(EventItem::Event(event)) if event.kind() == EventKind::Started => return *event,
                Some(_) => {}
                None => panic!("what is followed has no end"),
            }
        }
    };
    timeout(Duration::from_secs(120), coming).await.unwrap_or_else(|_| panic!("no start was told"))
}

pub(crate) async fn stopped_node_is_detected_and_reported(world: &mut ClinicFixture) {
    let follow = true;
    let mut followed = world.cluster.admin("cofre").stream_events(follow);
    let first = wait_for_start_event(&mut followed).await;
    world.cluster.kill("cofre").await;
    let cluster = &world.cluster;
    until("the silence to be told as an event", || async {
        let events = read_events(cluster, "centro").await?;
        let has_event = |kind, name: &str| events.iter().any(|event| event.kind() == kind && event.node_name == name);
        let silent = has_event(EventKind::NodeSilent, "cofre") && has_event(EventKind::Started, "centro");
        if silent { Ok(()) } else { Err(format!("{events:?}")) }
    })
    .await;
    until("the doctor to find it", || async {
        let output = run_cli(cluster, &["doctor", "-o", "json"]).await;
        let found = parse_document(&output)["checks"].as_array().unwrap().clone();
        let is = |id: &str, case: &str| found.iter().any(|check| check["id"] == id && check["case"] == case);
        let all = exit_code(&output) == 4 && is("D33", "admin-silent") && is("D12", "edge");
        if all { Ok(()) } else { Err(format!("{output:?}")) }
    })
    .await;
    until("two that are well and one that is not", || async {
        let output = run_cli(cluster, &["health"]).await;
        if exit_code(&output) == 4 { Ok(()) } else { Err(format!("{output:?}")) }
    })
    .await;
    world.cluster.start_node("cofre").await;
    let cluster = &world.cluster;
    until("its return to be told, by the tool", || async {
        let output = run_cli(cluster, &["events", "-o", "jsonl"]).await;
        let lines = String::from_utf8_lossy(&output.stdout).into_owned();
        let events: Vec<serde_json::Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let back = |event: &serde_json::Value| event["event"] == "node_back" && event["node"] == "cofre";
        // Compare the times as text, as a script would: they must sort chronologically.
        let sorted = events.is_sorted_by_key(|event| event["at"].as_str().unwrap_or_default().to_owned());
        assert!(sorted, "{lines}");
        if exit_code(&output) == 0 && events.iter().any(back) { Ok(()) } else { Err(lines) }
    })
    .await;
    // The same follower survives the node's death, and reports the restarted node's events from the first one on.
    let again = wait_for_start_event(&mut followed).await;
    assert!(again.sequence == 1 && again.at_ms > first.at_ms, "{first:?} {again:?}");
    world.cluster.assert_digests_agree().await;
}

async fn read_events(cluster: &TestCluster, name: &str) -> Result<Vec<Event>, String> {
    let follow = false;
    let mut follower = cluster.admin(name).stream_events(follow);
    let mut events = Vec::new();
    while let Some(next) = follower.next().await {
        match next {
            EventItem::Event(event) => events.push(*event),
            EventItem::Source(_) => {}
            EventItem::Lost(error) => return Err(error.to_string()),
        }
    }
    let numbers: Vec<u64> = events.iter().map(|event| event.sequence).collect();
    assert!(numbers.windows(2).all(|pair| pair[1] == pair[0] + 1), "{numbers:?}");
    Ok(events)
}
