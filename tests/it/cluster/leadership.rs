//! Leadership moves without losing writes, each change is recorded, and an unsafe move is refused.

use plantao_client::{Cluster, Error};
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_proto::admin::v1::{
    GetHistoryRequest, LeadCause, LeadKind, LeadPolicy, LeadershipChange, NodeRole, Nothing, ScheduledSwitchover,
    SetLeadPolicyRequest, StandForElectionRequest, TransferLeadershipRequest, TransferLeadershipResponse,
};
use plantao_test_harness::clinic::world::{ClinicFixture, UnitFixture, book_request};
use plantao_test_harness::cluster::TestCluster;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until, until_within};
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

fn operator_client(cluster: &TestCluster) -> Cluster {
    cluster.client("rede/operator/plantao", &NODES)
}

/// Returns a node's history of leadership changes, latest term first.
async fn leader_changes(cluster: &TestCluster, node: &str) -> Result<Vec<LeadershipChange>, Error> {
    let found = cluster.admin(node).get_history(GetHistoryRequest::default()).await?;
    Ok(found.changes)
}

/// Waits until a node's history begins with this term.
async fn wait_for_leadership_change(cluster: &TestCluster, node: &str, term: u64) -> LeadershipChange {
    until("the change in the history", || async {
        let found = leader_changes(cluster, node).await.map_err(|error| error.to_string())?;
        found.iter().find(|change| change.term == term).cloned().ok_or_else(|| format!("{found:?}"))
    })
    .await
}

async fn node_id(cluster: &TestCluster, node: &str) -> u64 {
    cluster.status(node).await.unwrap().node_id
}

/// Transfers leadership to `to`, and retries while a node is not ready.
async fn transfer_leadership(cluster: &TestCluster, to: &str, reason: &str) -> TransferLeadershipResponse {
    let operator = operator_client(cluster);
    let to_node_id = node_id(cluster, to).await;
    until("a switchover", || async {
        let request = TransferLeadershipRequest { to_node_id, reason: reason.to_owned(), ..Default::default() };
        operator.transfer_leadership(request).await.map_err(|error| format!("{error:?}"))
    })
    .await
}

/// Makes bookings one after another until it is stopped, and counts acknowledgements and failures.
struct BookingLoad {
    stop: Arc<AtomicBool>,
    acknowledged: Arc<AtomicU64>,
    task: tokio::task::JoinHandle<Result<u64, Error>>,
}

impl BookingLoad {
    fn start(world: &ClinicFixture, place: UnitFixture, first_day_ms: i64) -> Self {
        let (stop, acknowledged) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let cluster = world.cluster.client(plantao_test_harness::clinic::world::SOFTWARE, &["centro", "jardins"]);
        let (stopping, count, patient) = (Arc::clone(&stop), Arc::clone(&acknowledged), world.patients[2]);
        let task = tokio::spawn(async move {
            let mut booked_count = 0;
            while !stopping.load(Ordering::SeqCst) {
                let start = first_day_ms
                    + i64::try_from(booked_count).unwrap() * 10 * plantao_test_harness::clinic::world::MINUTE;
                cluster.book(book_request(patient, place.slot(1, start, 10))).await?;
                booked_count += 1;
                count.store(booked_count, Ordering::SeqCst);
            }
            Ok(booked_count)
        });
        Self { stop, acknowledged, task }
    }

    /// Waits until `count` more bookings are acknowledged.
    async fn wait_for_more_writes(&self, count: u64) {
        let from = self.acknowledged.load(Ordering::SeqCst);
        until("acknowledged writes", || async {
            let now = self.acknowledged.load(Ordering::SeqCst);
            if now >= from + count { Ok(()) } else { Err(now) }
        })
        .await;
    }

    /// Stops the writer, asserts that no booking failed, and returns the number acknowledged.
    async fn finish(self) -> u64 {
        self.stop.store(true, Ordering::SeqCst);
        self.task.await.unwrap().unwrap_or_else(|error| panic!("a write failed: {error}"))
    }
}

pub(crate) async fn switchover_under_load_fails_no_write(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let before =
        plantao_test_harness::clinic::world::appointments(&world.client_of("centro"), world.jardins.unit).await.len();
    let writer = BookingLoad::start(
        world,
        world.jardins,
        plantao_test_harness::clinic::world::NOON + 90 * plantao_test_harness::clinic::world::DAY,
    );
    let mut terms = BTreeSet::new();
    for to in ["jardins", "centro", "jardins"] {
        // If the target already leads, move leadership away first, because there would be no handover.
        let other = other_unit(to);
        if cluster.wait_for_leader().await == to {
            transfer_leadership(cluster, other, "antes do teste").await;
        }
        writer.wait_for_more_writes(5).await;
        let transfer = transfer_leadership(cluster, to, "troca de nobreak").await;
        assert_ne!(transfer.from_node_id, transfer.to_node_id);
        writer.wait_for_more_writes(5).await;
        let change = wait_for_leadership_change(cluster, "cofre", transfer.term).await;
        assert_eq!((change.kind(), change.cause()), (LeadKind::Planned, LeadCause::Switchover), "{change:?}");
        assert_eq!((change.from_node_id, change.to_node_id), (transfer.from_node_id, transfer.to_node_id));
        assert_eq!((change.to_name.as_str(), change.reason.as_str()), (to, "troca de nobreak"));
        assert!(change.gap_ms.is_some() && change.detected_ms.is_none(), "{change:?}");
        assert!(terms.insert(transfer.term), "a term of its own");
    }
    let written = writer.finish().await;
    let after =
        plantao_test_harness::clinic::world::appointments(&world.client_of("jardins"), world.jardins.unit).await.len();
    assert_eq!(after - before, usize::try_from(written).unwrap(), "each acknowledged write once");
    // The history has one row for each term, and is the same on every node.
    for node in NODES {
        let found = leader_changes(cluster, node).await.unwrap();
        let recorded_terms: BTreeSet<u64> = found.iter().map(|change| change.term).collect();
        assert_eq!(recorded_terms.len(), found.len(), "{node}: {found:?}");
        assert!(terms.is_subset(&recorded_terms), "{node}: {found:?}");
    }
}

/// Returns the leader's name and id, the other unit's id, and the term.
async fn leader_and_term(cluster: &TestCluster) -> (String, u64, u64, u64) {
    let leader = cluster.wait_for_leader().await;
    let status = cluster.status(&leader).await.unwrap();
    let other = node_id(cluster, other_unit(&leader)).await;
    (leader, status.node_id, other, status.term)
}

fn other_unit(node: &str) -> &'static str {
    if node == "centro" { "jardins" } else { "centro" }
}

/// Whether the nodes have elected a leader by themselves after this term. A plan made in that term then proves nothing.
async fn has_elected_since(cluster: &TestCluster, term: u64) -> bool {
    let (leader, .., now) = leader_and_term(cluster).await;
    wait_for_leadership_change(cluster, &leader, now).await;
    let changes = leader_changes(cluster, &leader).await.unwrap();
    changes.iter().any(|change| change.term > term && change.kind() == LeadKind::Automatic)
}

fn transfer_request(to_node_id: u64, expect_leader_id: u64) -> TransferLeadershipRequest {
    TransferLeadershipRequest { to_node_id, expect_leader_id, reason: "dois operadores".to_owned(), failback: false }
}

pub(crate) async fn switchover_that_expects_another_leader_is_refused(world: &ClinicFixture) {
    let cluster = &world.cluster;
    until("three plans without an election in between", || async {
        let (leader, leader_id, follower_id, term) = leader_and_term(cluster).await;
        // The three cases: the expected leader is wrong, the request goes to a follower, and node 9 does not exist.
        let plans = [
            (&*leader, transfer_request(leader_id, follower_id)),
            (other_unit(&leader), transfer_request(follower_id, 0)),
            (&*leader, transfer_request(9, leader_id)),
        ];
        let mut codes = Vec::new();
        for (node, plan) in plans {
            codes.push(cluster.admin(node).transfer_leadership(plan).await.err().and_then(|error| error.code()));
        }
        let leader_after = cluster.wait_for_leader().await;
        if has_elected_since(cluster, term).await {
            return Err("an election");
        }
        assert_eq!((codes, leader_after), (vec![Some(2608), Some(2601), Some(2602)], leader));
        Ok(())
    })
    .await;
}

pub(crate) async fn only_one_of_two_concurrent_switchovers_succeeds(world: &ClinicFixture) {
    let cluster = &world.cluster;
    until("a follower that is ready, and no election", || async {
        let (leader, leader_id, follower_id, term) = leader_and_term(cluster).await;
        let (one, two) = (cluster.admin(&leader), cluster.admin(&leader));
        let (first, second) = tokio::join!(
            one.transfer_leadership(transfer_request(follower_id, leader_id)),
            two.transfer_leadership(transfer_request(follower_id, leader_id))
        );
        let both = [first, second]
            .map(|result| result.map(|done| (done.from_node_id, done.to_node_id)).map_err(|error| error.code()));
        let leader_after = cluster.wait_for_leader().await;
        // The follower was silent, behind, or too slow to take over.
        let was_not_ready = both.iter().any(|result| matches!(result, Err(Some(2603 | 2604 | 2606))));
        if was_not_ready || has_elected_since(cluster, term).await {
            return Err(both);
        }
        let moved = Ok((leader_id, follower_id));
        let is_as_planned = |result| result == moved || matches!(result, Err(Some(2601 | 2608)));
        assert!(both.contains(&moved) && both.into_iter().all(is_as_planned), "{both:?}");
        assert_eq!(leader_after, other_unit(&leader));
        Ok(())
    })
    .await;
}

pub(crate) async fn failover_is_recorded_and_a_missing_leader_is_reported(world: &mut ClinicFixture) {
    if world.cluster.wait_for_leader().await == "cofre" {
        transfer_leadership(&world.cluster, "centro", "antes do teste").await;
    }
    let died = world.cluster.wait_for_leader().await;
    let term = world.cluster.status(&died).await.unwrap().term;
    let dead = node_id(&world.cluster, &died).await;
    world.cluster.kill(&died).await;
    let cluster = &world.cluster;
    let (change, by) = until("an automatic change", || async {
        let mut latest_changes = Vec::new();
        for node in NODES.iter().filter(|node| **node != died) {
            let found = leader_changes(cluster, node).await.map_err(|error| error.to_string())?;
            if let Some(change) = found.iter().find(|change| change.term > term && change.from_node_id == dead) {
                return Ok((change.clone(), *node));
            }
            latest_changes.push(found.first().cloned());
        }
        Err(format!("{latest_changes:?}"))
    })
    .await;
    assert_eq!((change.kind(), change.cause()), (LeadKind::Automatic, LeadCause::Silence), "{by}: {change:?}");
    let (detected, gap) = (change.detected_ms.unwrap(), change.gap_ms.unwrap());
    assert!(detected <= gap, "{change:?}");

    // A lone voter is no leader, whatever it believes: the former leader learns that nobody follows it. Its rows are still
    // readable, but the CLI reports an error unless stale data is requested.
    let last = world.cluster.wait_for_leader().await;
    let second = NODES.into_iter().find(|node| *node != died && *node != last).unwrap();
    world.cluster.kill(second).await;
    let cluster = &world.cluster;
    until("the end of the last lead", || async {
        let (code, output) = run_cli(cluster, &["history"]).await;
        if (code, output.contains("PLT-9023")) == (5, true) { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;
    let status = cluster.status(&last).await.unwrap();
    assert_eq!((status.role(), status.leader_id), (NodeRole::Candidate, 0), "{status:?}");
    assert!(status.warnings.iter().any(|warning| warning.code == 2101), "{:?}", status.warnings);
    let (code, output) = run_cli(cluster, &["history", "--stale"]).await;
    assert!(code == 0 && output.contains("automatic"), "{code}: {output}");
    assert!(leader_changes(cluster, &last).await.unwrap().iter().any(|one| one.term == change.term));
    let request = TransferLeadershipRequest { reason: "ninguém".to_owned(), ..Default::default() };
    let refused = cluster.admin(&last).transfer_leadership(request).await;
    assert_eq!(refused.unwrap_err().code(), Some(2601));
    for node in [second, died.as_str()] {
        world.cluster.start_node(node).await;
    }
    world.cluster.assert_digests_agree().await;
}

/// Runs the CLI as an operator, and returns its exit code and output.
pub(crate) async fn run_cli(cluster: &TestCluster, arguments: &[&str]) -> (i32, String) {
    let cli = cluster.cli("rede/operator/plantao", &["centro"], &NODES);
    let output = cli.output(&[arguments, &["--lang", "en", "--no-input", "-o", "json"]].concat()).await;
    plantao_tests::json_tables::checked_json(&output);
    (output.status.code().unwrap_or(-1), plantao_test_harness::cluster::output_text(&output))
}

pub(crate) async fn cli_switches_over_and_shows_it(world: &ClinicFixture) {
    let cluster = &world.cluster;
    until("the voters to be ready", || async {
        let (code, output) = run_cli(cluster, &["switchover", "--reason", "ensaio", "--yes"]).await;
        if code == 0 && output.contains("write_gap_ms") { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;
    let (code, output) = run_cli(cluster, &["switchover", "--yes"]).await;
    assert_eq!((code, output.contains("PLT-9040")), (2, true), "{output}");
    let (code, output) = run_cli(cluster, &["switchover", "--reason", "ensaio"]).await;
    assert_eq!((code, output.contains("--yes")), (2, true), "{output}");
    let leader = cluster.wait_for_leader().await;
    let other = NODES.into_iter().find(|node| *node != leader).unwrap();
    let (code, output) =
        run_cli(cluster, &["switchover", "--expect-leader", other, "--reason", "ensaio", "--yes"]).await;
    assert_eq!((code, output.contains("PLT-9022")), (6, true), "{output}");
    until("the switchover in the history", || async {
        let (code, output) = run_cli(cluster, &["history", "-n", "5"]).await;
        if code == 0 && output.contains("ensaio") { Ok(()) } else { Err(format!("{code}: {output}")) }
    })
    .await;
}

/// Returns the operators' leadership policy as one node reports it.
async fn leadership_policy(cluster: &TestCluster, node: &str) -> Result<LeadPolicy, String> {
    let status = cluster.status(node).await.map_err(|error| error.to_string())?;
    status.lead.ok_or_else(|| "no policy".to_owned())
}

pub(crate) async fn set_policy(cluster: &TestCluster, change: Change) -> Result<bool, Error> {
    let leader = cluster.wait_for_leader().await;
    let request = SetLeadPolicyRequest { reason: "obra".to_owned(), change: Some(change) };
    cluster.admin(&leader).set_lead_policy(request).await.map(|done| done.changed)
}

async fn wait_until_leader(cluster: &TestCluster, node: &str) {
    // Leadership moves to a node automatically only after it has responded for ten seconds without a break.
    until_within(DEFAULT_TIMEOUT * 4, "the lead of that node", || async {
        let now = cluster.wait_for_leader().await;
        if now == node { Ok(()) } else { Err(now) }
    })
    .await;
}

async fn wait_for_health_status(cluster: &TestCluster, node: &str, answer: [u8; 2]) {
    let (certificate, key) = cluster.credentials(plantao_test_harness::clinic::world::SOFTWARE);
    until("health to follow", || async {
        let channel = plantao_test_harness::probes::raw::channel_with_certificate(
            cluster,
            &certificate,
            &key,
            &cluster.node(node).public_address(),
        );
        let response = plantao_test_harness::probes::raw::call_with_raw_bytes(
            channel,
            "/grpc.health.v1.Health/Check",
            Vec::new().into(),
        )
        .await;
        let response = response.map_err(|error| format!("{error:?}"))?;
        if response[..] == answer { Ok(()) } else { Err(format!("{response:?}")) }
    })
    .await;
}

pub(crate) async fn leadership_follows_the_operators_policy(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let drained = cluster.wait_for_leader().await;
    let id = node_id(cluster, &drained).await;
    assert!(set_policy(cluster, Change::DrainNodeId(id)).await.unwrap());
    wait_for_health_status(cluster, &drained, [8, 2]).await;
    until("another leader", || async {
        let now = cluster.wait_for_leader().await;
        if now == drained { Err(now) } else { Ok(()) }
    })
    .await;
    let successor = other_unit(&drained);
    let change = until("the drain in the history", || async {
        let found = leader_changes(cluster, successor).await.map_err(|error| error.to_string())?;
        let found = found.into_iter().find(|change| change.cause() == LeadCause::Drain);
        found.ok_or_else(|| "not yet".to_owned())
    })
    .await;
    assert_eq!((change.kind(), change.from_node_id), (LeadKind::Planned, id), "{change:?}");
    until("a drained node gets no lead", || async {
        let plan = TransferLeadershipRequest { to_node_id: id, reason: "x".to_owned(), ..Default::default() };
        match cluster.admin(&cluster.wait_for_leader().await).transfer_leadership(plan).await {
            Err(error) if error.code() == Some(1701) => Ok(()),
            result => Err(format!("{result:?}")),
        }
    })
    .await;
    assert!(set_policy(cluster, Change::UndrainNodeId(id)).await.unwrap());
    wait_for_health_status(cluster, &drained, [8, 1]).await;

    // Leadership moves to the preferred node automatically, and at once on an operator's failback.
    assert!(set_policy(cluster, Change::PreferNodeId(id)).await.unwrap());
    wait_until_leader(cluster, &drained).await;
    let cofre = node_id(cluster, "cofre").await;
    assert_eq!(set_policy(cluster, Change::PreferNodeId(cofre)).await.unwrap_err().code(), Some(1704));
    assert!(set_policy(cluster, Change::PreferNodeId(0)).await.unwrap());
    assert!(!set_policy(cluster, Change::PreferNodeId(0)).await.unwrap(), "so already");

    // A scheduled switchover runs when its time comes. One too far ahead is refused, and so is a second one.
    let now_ms = cluster.status("centro").await.unwrap().now_ms;
    let day = plantao_test_harness::clinic::world::DAY;
    let to_node_id = node_id(cluster, successor).await;
    let at = |at_ms| Change::Schedule(ScheduledSwitchover { at_ms, to_node_id });
    assert_eq!(set_policy(cluster, at(now_ms + 31 * day)).await.unwrap_err().code(), Some(1702));
    assert!(set_policy(cluster, at(now_ms + day)).await.unwrap());
    assert_eq!(set_policy(cluster, at(now_ms + 2 * day)).await.unwrap_err().code(), Some(1703));
    for node in NODES {
        until("the schedule on each node", || async {
            let schedule = leadership_policy(cluster, node).await?.schedule.ok_or_else(|| "none".to_owned())?;
            if schedule.at_ms == now_ms + day { Ok(()) } else { Err(format!("{schedule:?}")) }
        })
        .await;
    }
    assert!(set_policy(cluster, Change::CancelSchedule(Nothing {})).await.unwrap());
    let soon = cluster.status("centro").await.unwrap().now_ms + 10_000;
    assert!(set_policy(cluster, at(soon)).await.unwrap());
    wait_until_leader(cluster, successor).await;
    until("the schedule to be done with", || async {
        let schedule = leadership_policy(cluster, successor).await?.schedule;
        if schedule.is_none() { Ok(()) } else { Err(format!("{schedule:?}")) }
    })
    .await;
    let changes = leader_changes(cluster, successor).await.unwrap();
    assert!(changes.iter().any(|one| one.cause() == LeadCause::Scheduled && one.reason == "obra"), "{changes:?}");
}

pub(crate) async fn pause_blocks_elections_until_an_operator_acts(world: &mut ClinicFixture) {
    let cluster = &world.cluster;
    if cluster.wait_for_leader().await == "cofre" {
        transfer_leadership(cluster, "centro", "antes do teste").await;
    }
    let died = cluster.wait_for_leader().await;
    let next = other_unit(&died);
    let now_ms = cluster.status(next).await.unwrap().now_ms;
    let too_long = set_policy(cluster, Change::PauseUntilMs(now_ms + 25 * 3_600_000)).await;
    assert_eq!(too_long.unwrap_err().code(), Some(1702));
    assert!(set_policy(cluster, Change::PauseUntilMs(now_ms + 3_600_000)).await.unwrap());
    assert!(set_policy(cluster, Change::MaintenanceUntilMs(now_ms + 3_600_000)).await.unwrap());
    for node in NODES {
        until("the pause on each node", || async {
            let policy = leadership_policy(cluster, node).await?;
            let so = policy.pause.is_some() && policy.maintenance.is_some() && !policy.stands_for_election;
            if so { Ok(()) } else { Err(format!("{policy:?}")) }
        })
        .await;
    }
    // A forced election is refused while the leader is reachable.
    let id = node_id(cluster, next).await;
    let stand = |node_id| StandForElectionRequest { node_id, reason: "sem resposta".to_owned() };
    assert_eq!(cluster.admin(next).stand_for_election(stand(id)).await.unwrap_err().code(), Some(2610));
    assert_eq!(cluster.admin(next).stand_for_election(stand(77)).await.unwrap_err().code(), Some(2613));
    let term = cluster.status(next).await.unwrap().term;

    world.cluster.kill(&died).await;
    let cluster = &world.cluster;
    // Wait for much longer than any election takes.
    until("a long silence", || async {
        for node in NODES.into_iter().filter(|node| *node != died) {
            let status = cluster.status(node).await.map_err(|error| error.to_string())?;
            assert_eq!(status.term, term, "{node} stood for election in a pause");
            if status.leader_contact_ms < 6_000 {
                return Err(format!("{node}: {} ms", status.leader_contact_ms));
            }
        }
        Ok(())
    })
    .await;
    let (code, output) = run_cli(cluster, &["failover", "--to", next, "--reason", "sem resposta", "--yes"]).await;
    assert_eq!((code, output.contains("\"elected\": true")), (0, true), "{output}");
    wait_until_leader(cluster, next).await;
    let change = until("the failover in the history", || async {
        let found = leader_changes(cluster, next).await.map_err(|error| error.to_string())?;
        found.into_iter().find(|change| change.cause() == LeadCause::Failover).ok_or_else(|| "not yet".to_owned())
    })
    .await;
    assert_eq!((change.kind(), change.reason.as_str()), (LeadKind::Forced, "sem resposta"), "{change:?}");
    let (code, output) = run_cli(cluster, &["status"]).await;
    assert!(code == 0 && output.contains("\"pause\": {") && output.contains("\"maintenance\": {"), "{output}");
    for command in [["resume", "--yes"].as_slice(), &["maintenance", "stop", "--yes"]] {
        let (code, output) = run_cli(cluster, command).await;
        assert_eq!((code, output.contains("\"changed\": true")), (0, true), "{output}");
    }
    world.cluster.start_node(&died).await;
    world.cluster.assert_digests_agree().await;
}

/// A fault that strikes during a handover of leadership.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum HandoverFault {
    /// The successor stalls for this many milliseconds.
    Stalls(u64),
    /// The successor stalls, and the old leader is stopped meanwhile.
    StallsForOneThatStops,
    /// The successor stalls, and the old leader dies.
    StallsAndLeaderDies,
    /// The successor dies.
    Dies,
}

pub(super) fn send_signal(cluster: &TestCluster, node: &str, signal: Signal) {
    let pid = cluster.node(node).pid().and_then(|pid| Pid::from_raw(pid.try_into().unwrap())).unwrap();
    kill_process(pid, signal).unwrap();
}

/// A pause keeps leadership where it is, but must never leave the cluster without a leader after a failed handover.
pub(crate) async fn failed_handover_leaves_a_leader_while_failover_is_paused(world: &mut ClinicFixture) {
    let now_ms = world.cluster.status("cofre").await.unwrap().now_ms;
    assert!(set_policy(&world.cluster, Change::PauseUntilMs(now_ms + 3_600_000)).await.unwrap());
    let mishaps = [
        HandoverFault::Stalls(700),
        HandoverFault::Stalls(4_000),
        HandoverFault::StallsForOneThatStops,
        HandoverFault::StallsAndLeaderDies,
        HandoverFault::Dies,
    ];
    for mishap in mishaps {
        if world.cluster.wait_for_leader().await != "centro" {
            transfer_leadership(&world.cluster, "centro", "antes do teste").await;
        }
        for node in NODES {
            until("the pause on each node", || async {
                let policy = leadership_policy(&world.cluster, node).await?;
                if policy.pause.is_some() && !policy.stands_for_election { Ok(()) } else { Err(format!("{policy:?}")) }
            })
            .await;
        }
        let to_node_id = node_id(&world.cluster, "jardins").await;
        let ready = || async {
            let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
            let heard = status
                .members
                .iter()
                .any(|one| one.node_id == to_node_id && one.last_contact_ms.is_some_and(|ms| ms < 300));
            if heard { Ok(()) } else { Err(format!("{:?}", status.members)) }
        };
        until("the node that is to take over", ready).await;
        send_signal(&world.cluster, "jardins", Signal::STOP);
        let leader = world.cluster.admin("centro");
        let request = TransferLeadershipRequest { to_node_id, reason: "obra".to_owned(), ..Default::default() };
        let asked = tokio::spawn(async move { leader.transfer_leadership(request).await });
        match mishap {
            HandoverFault::Stalls(ms) => tokio::time::sleep(Duration::from_millis(ms)).await,
            HandoverFault::StallsForOneThatStops => world.cluster.stop("centro").await,
            HandoverFault::StallsAndLeaderDies => {
                // Wait until the leader has sent its handover request to the other nodes.
                tokio::time::sleep(Duration::from_millis(300)).await;
                world.cluster.kill("centro").await;
            }
            HandoverFault::Dies => world.cluster.kill("jardins").await,
        }
        if mishap != HandoverFault::Dies {
            send_signal(&world.cluster, "jardins", Signal::CONT);
        }
        let who = world.cluster.wait_for_leader().await;
        let place = if world.cluster.node("centro").pid().is_some() { "centro" } else { "jardins" };
        let booked =
            plantao_test_harness::clinic::world::appointments(&world.client_of(place), world.jardins.unit).await;
        assert!(!booked.is_empty(), "{mishap:?}: {who} answers");
        let _ = asked.await.unwrap();
        for node in ["centro", "jardins"] {
            if world.cluster.node(node).pid().is_none() {
                world.cluster.start_node(node).await;
            }
        }
        let policy = leadership_policy(&world.cluster, "cofre").await.unwrap();
        assert!(policy.pause.is_some(), "{mishap:?}: the pause still holds");
    }
    assert!(set_policy(&world.cluster, Change::Resume(Nothing {})).await.unwrap());
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn leader_is_elected_after_a_power_cut_while_failover_is_paused(world: &mut ClinicFixture) {
    let now_ms = world.cluster.status("cofre").await.unwrap().now_ms;
    // The commit index reaches the disks with later entries. Without them the nodes would start before the pause.
    for hours in 1..=8 {
        assert!(set_policy(&world.cluster, Change::PauseUntilMs(now_ms + hours * 3_600_000)).await.unwrap());
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    world.cluster.kill_all().await;
    for node in NODES {
        world.cluster.start_node(node).await;
    }
    world.cluster.wait_for_leader().await;
    assert!(set_policy(&world.cluster, Change::Resume(Nothing {})).await.unwrap(), "the pause still held");
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn failover_pause_holds_if_the_leader_freezes_after_confirming_it(world: &mut ClinicFixture) {
    let cluster = &world.cluster;
    let leader = cluster.wait_for_leader().await;
    let status = cluster.status(&leader).await.unwrap();
    let request = SetLeadPolicyRequest {
        change: Some(Change::PauseUntilMs(status.now_ms + 3_600_000)),
        reason: "obra".to_owned(),
    };
    cluster.admin(&leader).set_lead_policy(request).await.unwrap();
    send_signal(cluster, &leader, Signal::STOP);
    let other = other_unit(&leader);
    until("a long silence", || async {
        let found = cluster.status(other).await.map_err(|error| error.to_string())?;
        assert_eq!(found.term, status.term, "{other} stood for election in a pause");
        if found.leader_contact_ms < 4_000 { Err(format!("{} ms", found.leader_contact_ms)) } else { Ok(()) }
    })
    .await;
    send_signal(cluster, &leader, Signal::CONT);
    cluster.wait_for_leader().await;
    assert!(set_policy(cluster, Change::Resume(Nothing {})).await.unwrap());
}

pub(crate) async fn the_client_waits_for_an_election_before_it_reports_no_leader(world: &mut ClinicFixture) {
    let (former, operator) = (world.cluster.wait_for_leader().await, operator_client(&world.cluster));
    world.cluster.kill(&former).await;
    let (_, status) = operator.find_leader().await.expect("the other two voters elect a leader");
    assert_ne!(status.node_name, former);
    world.cluster.start_node(&former).await;
    world.cluster.assert_digests_agree().await;
}
