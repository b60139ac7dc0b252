//! Leadership moves without losing writes, each change is recorded, and an unsafe move is refused.

use crate::support::world::{Place, TOOL, World, booking};
use plantao_client::{Cluster, Error};
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_proto::admin::v1::{
    GetHistoryRequest, LeadCause, LeadKind, LeadPolicy, LeadershipChange, NodeRole, Nothing, ScheduledSwitchover,
    SetLeadPolicyRequest, StandForElectionRequest, TransferLeadershipRequest, TransferLeadershipResponse,
};
use plantao_tests::network::{CLUSTER, Network};
use plantao_tests::wait::{PATIENCE, until, until_within};
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

fn operator(network: &Network) -> Cluster {
    network.client("rede/operator/plantao", &NODES)
}

/// Returns a node's history of leadership changes, latest term first.
async fn history(network: &Network, node: &str) -> Result<Vec<LeadershipChange>, Error> {
    let found = network.admin(node).get_history(GetHistoryRequest::default()).await?;
    Ok(found.changes)
}

/// Waits until a node's history begins with this term.
async fn noted(network: &Network, node: &str, term: u64) -> LeadershipChange {
    until("the change in the history", || async {
        let found = history(network, node).await.map_err(|error| error.to_string())?;
        found.iter().find(|change| change.term == term).cloned().ok_or_else(|| format!("{found:?}"))
    })
    .await
}

async fn number(network: &Network, node: &str) -> u64 {
    network.status(node).await.unwrap().node_id
}

/// Transfers leadership to `to`, and retries while a node is not ready.
async fn switch(network: &Network, to: &str, reason: &str) -> TransferLeadershipResponse {
    let operator = operator(network);
    let to_node_id = number(network, to).await;
    until("a switchover", || async {
        let request = TransferLeadershipRequest { to_node_id, reason: reason.to_owned(), ..Default::default() };
        operator.transfer_leadership(request).await.map_err(|error| format!("{error:?}"))
    })
    .await
}

/// Makes bookings one after another until it is stopped, and counts acknowledgements and failures.
struct Writer {
    stop: Arc<AtomicBool>,
    acknowledged: Arc<AtomicU64>,
    task: tokio::task::JoinHandle<Result<u64, Error>>,
}

impl Writer {
    fn start(world: &World, place: Place, first_day_ms: i64) -> Self {
        let (stop, acknowledged) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let cluster = world.network.client(crate::support::world::SOFTWARE, &["centro", "jardins"]);
        let (stopping, count, patient) = (Arc::clone(&stop), Arc::clone(&acknowledged), world.patients[2]);
        let task = tokio::spawn(async move {
            let mut done = 0;
            while !stopping.load(Ordering::SeqCst) {
                let start = first_day_ms + i64::try_from(done).unwrap() * 10 * crate::support::world::MINUTE;
                cluster.book(booking(patient, place.slot(1, start, 10))).await?;
                done += 1;
                count.store(done, Ordering::SeqCst);
            }
            Ok(done)
        });
        Self { stop, acknowledged, task }
    }

    /// Waits until `count` more bookings are acknowledged.
    async fn more(&self, count: u64) {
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

pub(crate) async fn the_lead_moves_under_load_and_no_write_fails(world: &World) {
    let network = &world.network;
    let before = crate::support::world::appointments(&world.through("centro"), world.jardins.unit).await.len();
    let writer = Writer::start(world, world.jardins, crate::support::world::NOON + 90 * crate::support::world::DAY);
    let mut terms = BTreeSet::new();
    for to in ["jardins", "centro", "jardins"] {
        // If the target already leads, move leadership away first, because there would be no handover.
        let other = other_unit(to);
        if network.leader().await == to {
            switch(network, other, "antes do teste").await;
        }
        writer.more(5).await;
        let done = switch(network, to, "troca de nobreak").await;
        assert_ne!(done.from_node_id, done.to_node_id);
        writer.more(5).await;
        let change = noted(network, "cofre", done.term).await;
        assert_eq!((change.kind(), change.cause()), (LeadKind::Planned, LeadCause::Switchover), "{change:?}");
        assert_eq!((change.from_node_id, change.to_node_id), (done.from_node_id, done.to_node_id));
        assert_eq!((change.to_name.as_str(), change.reason.as_str()), (to, "troca de nobreak"));
        assert!(change.gap_ms.is_some() && change.detected_ms.is_none(), "{change:?}");
        assert!(terms.insert(done.term), "a term of its own");
    }
    let written = writer.finish().await;
    let after = crate::support::world::appointments(&world.through("jardins"), world.jardins.unit).await.len();
    assert_eq!(after - before, usize::try_from(written).unwrap(), "each acknowledged write once");
    // The history has one row for each term, and is the same on every node.
    for node in NODES {
        let found = history(network, node).await.unwrap();
        let told: BTreeSet<u64> = found.iter().map(|change| change.term).collect();
        assert_eq!(told.len(), found.len(), "{node}: {found:?}");
        assert!(terms.is_subset(&told), "{node}: {found:?}");
    }
}

/// Returns the leader's name and id, the other unit's id, and the term.
async fn roles(network: &Network) -> (String, u64, u64, u64) {
    let leader = network.leader().await;
    let status = network.status(&leader).await.unwrap();
    let other = number(network, other_unit(&leader)).await;
    (leader, status.node_id, other, status.term)
}

fn other_unit(node: &str) -> &'static str {
    if node == "centro" { "jardins" } else { "centro" }
}

/// Whether the nodes have elected a leader by themselves after this term. A plan made in that term then proves nothing.
async fn has_elected_since(network: &Network, term: u64) -> bool {
    let (leader, .., now) = roles(network).await;
    noted(network, &leader, now).await;
    let changes = history(network, &leader).await.unwrap();
    changes.iter().any(|change| change.term > term && change.kind() == LeadKind::Automatic)
}

fn plan(to_node_id: u64, expect_leader_id: u64) -> TransferLeadershipRequest {
    TransferLeadershipRequest { to_node_id, expect_leader_id, reason: "dois operadores".to_owned(), failback: false }
}

pub(crate) async fn a_plan_for_another_leader_is_refused(world: &World) {
    let network = &world.network;
    until("three plans without an election in between", || async {
        let (leader, leads, follows, term) = roles(network).await;
        // The three cases: the expected leader is wrong, the request goes to a follower, and node 9 does not exist.
        let plans =
            [(&*leader, plan(leads, follows)), (other_unit(&leader), plan(follows, 0)), (&*leader, plan(9, leads))];
        let mut codes = Vec::new();
        for (node, plan) in plans {
            codes.push(network.admin(node).transfer_leadership(plan).await.err().and_then(|error| error.code()));
        }
        let leader_after = network.leader().await;
        if has_elected_since(network, term).await {
            return Err("an election");
        }
        assert_eq!((codes, leader_after), (vec![Some(2608), Some(2601), Some(2602)], leader));
        Ok(())
    })
    .await;
}

pub(crate) async fn of_two_operators_with_one_plan_one_moves_the_lead(world: &World) {
    let network = &world.network;
    until("a follower that is ready, and no election", || async {
        let (leader, leads, follows, term) = roles(network).await;
        let (one, two) = (network.admin(&leader), network.admin(&leader));
        let both =
            tokio::join!(one.transfer_leadership(plan(follows, leads)), two.transfer_leadership(plan(follows, leads)));
        let both = [both.0, both.1]
            .map(|result| result.map(|done| (done.from_node_id, done.to_node_id)).map_err(|error| error.code()));
        let leader_after = network.leader().await;
        // The follower was silent, behind, or too slow to take over.
        let was_not_ready = both.iter().any(|result| matches!(result, Err(Some(2603 | 2604 | 2606))));
        if was_not_ready || has_elected_since(network, term).await {
            return Err(both);
        }
        let moved = Ok((leads, follows));
        let is_as_planned = |result| result == moved || matches!(result, Err(Some(2601 | 2608)));
        assert!(both.contains(&moved) && both.into_iter().all(is_as_planned), "{both:?}");
        assert_eq!(leader_after, other_unit(&leader));
        Ok(())
    })
    .await;
}

pub(crate) async fn a_leader_that_dies_is_in_the_history_and_no_leader_is_told(world: &mut World) {
    if world.network.leader().await == "cofre" {
        switch(&world.network, "centro", "antes do teste").await;
    }
    let died = world.network.leader().await;
    let term = world.network.status(&died).await.unwrap().term;
    let dead = number(&world.network, &died).await;
    world.network.kill(&died).await;
    let network = &world.network;
    let (change, by) = until("an automatic change", || async {
        let mut seen = Vec::new();
        for node in NODES.iter().filter(|node| **node != died) {
            let found = history(network, node).await.map_err(|error| error.to_string())?;
            if let Some(change) = found.iter().find(|change| change.term > term && change.from_node_id == dead) {
                return Ok((change.clone(), *node));
            }
            seen.push(found.first().cloned());
        }
        Err(format!("{seen:?}"))
    })
    .await;
    assert_eq!((change.kind(), change.cause()), (LeadKind::Automatic, LeadCause::Silence), "{by}: {change:?}");
    let (detected, gap) = (change.detected_ms.unwrap(), change.gap_ms.unwrap());
    assert!(detected <= gap, "{change:?}");

    // A lone voter is no leader, whatever it believes: the former leader learns that nobody follows it. Its rows are still
    // readable, but the CLI reports an error unless stale data is requested.
    let last = world.network.leader().await;
    let second = NODES.into_iter().find(|node| *node != died && *node != last).unwrap();
    world.network.kill(second).await;
    let network = &world.network;
    until("the end of the last lead", || async {
        let (code, said) = tool(network, &["history"]).await;
        if (code, said.contains("PLT-9023")) == (5, true) { Ok(()) } else { Err(format!("{code}: {said}")) }
    })
    .await;
    let status = network.status(&last).await.unwrap();
    assert_eq!((status.role(), status.leader_id), (NodeRole::Candidate, 0), "{status:?}");
    assert!(status.warnings.iter().any(|warning| warning.code == 2101), "{:?}", status.warnings);
    let (code, said) = tool(network, &["history", "--stale"]).await;
    assert!(code == 0 && said.contains("automatic"), "{code}: {said}");
    assert!(history(network, &last).await.unwrap().iter().any(|one| one.term == change.term));
    let request = TransferLeadershipRequest { reason: "ninguém".to_owned(), ..Default::default() };
    let refused = network.admin(&last).transfer_leadership(request).await;
    assert_eq!(refused.unwrap_err().code(), Some(2601));
    for node in [second, died.as_str()] {
        world.network.run_node(node).await;
    }
    world.network.digests_agree().await;
}

/// Runs the CLI as an operator, and returns its exit code and output.
pub(crate) async fn tool(network: &Network, arguments: &[&str]) -> (i32, String) {
    let (certificate, key) = network.credentials("rede/operator/plantao");
    let admins: Vec<String> = NODES.iter().map(|node| network.node(node).admin()).collect();
    let mut tool = tokio::process::Command::new(TOOL);
    tool.env_clear().args(arguments).args(["--cluster", CLUSTER, "--lang", "en", "--no-input", "-o", "json"]);
    tool.args(["--endpoint", &network.node("centro").public(), "--admin-endpoint", &admins.join(",")]);
    tool.arg("--ca").arg(network.roots()).arg("--cert").arg(certificate).arg("--key").arg(key);
    tool.stdin(std::process::Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(PATIENCE, tool.output()).await.unwrap().unwrap();
    plantao_tests::json_tables::told(&output);
    (output.status.code().unwrap_or(-1), plantao_tests::network::text(&output))
}

pub(crate) async fn the_tool_moves_the_lead_and_shows_it(world: &World) {
    let network = &world.network;
    until("the voters to be ready", || async {
        let (code, said) = tool(network, &["switchover", "--reason", "ensaio", "--yes"]).await;
        if code == 0 && said.contains("write_gap_ms") { Ok(()) } else { Err(format!("{code}: {said}")) }
    })
    .await;
    let (code, said) = tool(network, &["switchover", "--yes"]).await;
    assert_eq!((code, said.contains("PLT-9040")), (2, true), "{said}");
    let (code, said) = tool(network, &["switchover", "--reason", "ensaio"]).await;
    assert_eq!((code, said.contains("--yes")), (2, true), "{said}");
    let leader = network.leader().await;
    let other = NODES.into_iter().find(|node| *node != leader).unwrap();
    let (code, said) = tool(network, &["switchover", "--expect-leader", other, "--reason", "ensaio", "--yes"]).await;
    assert_eq!((code, said.contains("PLT-9022")), (6, true), "{said}");
    until("the switchover in the history", || async {
        let (code, said) = tool(network, &["history", "-n", "5"]).await;
        if code == 0 && said.contains("ensaio") { Ok(()) } else { Err(format!("{code}: {said}")) }
    })
    .await;
}

/// Returns the operators' leadership policy as one node reports it.
async fn policy(network: &Network, node: &str) -> Result<LeadPolicy, String> {
    let status = network.status(node).await.map_err(|error| error.to_string())?;
    status.lead.ok_or_else(|| "no policy".to_owned())
}

pub(crate) async fn set(network: &Network, change: Change) -> Result<bool, Error> {
    let leader = network.leader().await;
    let request = SetLeadPolicyRequest { reason: "obra".to_owned(), change: Some(change) };
    network.admin(&leader).set_lead_policy(request).await.map(|done| done.changed)
}

async fn leads(network: &Network, node: &str) {
    // Leadership moves to a node automatically only after it has responded for ten seconds without a break.
    until_within(PATIENCE * 4, "the lead of that node", || async {
        let now = network.leader().await;
        if now == node { Ok(()) } else { Err(now) }
    })
    .await;
}

async fn serves(network: &Network, node: &str, answer: [u8; 2]) {
    let (certificate, key) = network.credentials(crate::support::world::SOFTWARE);
    until("health to follow", || async {
        let channel = crate::support::raw::with_files(network, &certificate, &key, &network.node(node).public());
        let said = crate::support::raw::call(channel, "/grpc.health.v1.Health/Check", Vec::new().into()).await;
        let said = said.map_err(|error| format!("{error:?}"))?;
        if said[..] == answer { Ok(()) } else { Err(format!("{said:?}")) }
    })
    .await;
}

pub(crate) async fn the_lead_goes_where_operators_want_it(world: &World) {
    let network = &world.network;
    let drained = network.leader().await;
    let id = number(network, &drained).await;
    assert!(set(network, Change::DrainNodeId(id)).await.unwrap());
    serves(network, &drained, [8, 2]).await;
    until("another leader", || async {
        let now = network.leader().await;
        if now == drained { Err(now) } else { Ok(()) }
    })
    .await;
    let other = other_unit(&drained);
    let change = until("the drain in the history", || async {
        let found = history(network, other).await.map_err(|error| error.to_string())?;
        let found = found.into_iter().find(|change| change.cause() == LeadCause::Drain);
        found.ok_or_else(|| "not yet".to_owned())
    })
    .await;
    assert_eq!((change.kind(), change.from_node_id), (LeadKind::Planned, id), "{change:?}");
    until("a drained node gets no lead", || async {
        let plan = TransferLeadershipRequest { to_node_id: id, reason: "x".to_owned(), ..Default::default() };
        match network.admin(&network.leader().await).transfer_leadership(plan).await {
            Err(error) if error.code() == Some(1701) => Ok(()),
            result => Err(format!("{result:?}")),
        }
    })
    .await;
    assert!(set(network, Change::UndrainNodeId(id)).await.unwrap());
    serves(network, &drained, [8, 1]).await;

    // Leadership moves to the preferred node automatically, and at once on an operator's failback.
    assert!(set(network, Change::PreferNodeId(id)).await.unwrap());
    leads(network, &drained).await;
    let cofre = number(network, "cofre").await;
    assert_eq!(set(network, Change::PreferNodeId(cofre)).await.unwrap_err().code(), Some(1704));
    assert!(set(network, Change::PreferNodeId(0)).await.unwrap());
    assert!(!set(network, Change::PreferNodeId(0)).await.unwrap(), "so already");

    // A scheduled switchover runs when its time comes. One too far ahead is refused, and so is a second one.
    let now_ms = network.status("centro").await.unwrap().now_ms;
    let day = crate::support::world::DAY;
    let to_node_id = number(network, other).await;
    let at = |at_ms| Change::Schedule(ScheduledSwitchover { at_ms, to_node_id });
    assert_eq!(set(network, at(now_ms + 31 * day)).await.unwrap_err().code(), Some(1702));
    assert!(set(network, at(now_ms + day)).await.unwrap());
    assert_eq!(set(network, at(now_ms + 2 * day)).await.unwrap_err().code(), Some(1703));
    for node in NODES {
        until("the schedule on each node", || async {
            let schedule = policy(network, node).await?.schedule.ok_or_else(|| "none".to_owned())?;
            if schedule.at_ms == now_ms + day { Ok(()) } else { Err(format!("{schedule:?}")) }
        })
        .await;
    }
    assert!(set(network, Change::CancelSchedule(Nothing {})).await.unwrap());
    let soon = network.status("centro").await.unwrap().now_ms + 10_000;
    assert!(set(network, at(soon)).await.unwrap());
    leads(network, other).await;
    until("the schedule to be done with", || async {
        let schedule = policy(network, other).await?.schedule;
        if schedule.is_none() { Ok(()) } else { Err(format!("{schedule:?}")) }
    })
    .await;
    let told = history(network, other).await.unwrap();
    assert!(told.iter().any(|one| one.cause() == LeadCause::Scheduled && one.reason == "obra"), "{told:?}");
}

pub(crate) async fn in_a_pause_nobody_leads_before_an_operator_says_so(world: &mut World) {
    let network = &world.network;
    if network.leader().await == "cofre" {
        switch(network, "centro", "antes do teste").await;
    }
    let died = network.leader().await;
    let next = other_unit(&died);
    let now_ms = network.status(next).await.unwrap().now_ms;
    let too_long = set(network, Change::PauseUntilMs(now_ms + 25 * 3_600_000)).await;
    assert_eq!(too_long.unwrap_err().code(), Some(1702));
    assert!(set(network, Change::PauseUntilMs(now_ms + 3_600_000)).await.unwrap());
    assert!(set(network, Change::MaintenanceUntilMs(now_ms + 3_600_000)).await.unwrap());
    for node in NODES {
        until("the pause on each node", || async {
            let policy = policy(network, node).await?;
            let so = policy.pause.is_some() && policy.maintenance.is_some() && !policy.stands_for_election;
            if so { Ok(()) } else { Err(format!("{policy:?}")) }
        })
        .await;
    }
    // A forced election is refused while the leader is reachable.
    let id = number(network, next).await;
    let stand = |node_id| StandForElectionRequest { node_id, reason: "sem resposta".to_owned() };
    assert_eq!(network.admin(next).stand_for_election(stand(id)).await.unwrap_err().code(), Some(2610));
    assert_eq!(network.admin(next).stand_for_election(stand(77)).await.unwrap_err().code(), Some(2613));
    let term = network.status(next).await.unwrap().term;

    world.network.kill(&died).await;
    let network = &world.network;
    // Wait for much longer than any election takes.
    until("a long silence", || async {
        for node in NODES.into_iter().filter(|node| *node != died) {
            let status = network.status(node).await.map_err(|error| error.to_string())?;
            assert_eq!(status.term, term, "{node} stood for election in a pause");
            if status.leader_contact_ms < 6_000 {
                return Err(format!("{node}: {} ms", status.leader_contact_ms));
            }
        }
        Ok(())
    })
    .await;
    let (code, said) = tool(network, &["failover", "--to", next, "--reason", "sem resposta", "--yes"]).await;
    assert_eq!((code, said.contains("\"elected\": true")), (0, true), "{said}");
    leads(network, next).await;
    let change = until("the failover in the history", || async {
        let found = history(network, next).await.map_err(|error| error.to_string())?;
        found.into_iter().find(|change| change.cause() == LeadCause::Failover).ok_or_else(|| "not yet".to_owned())
    })
    .await;
    assert_eq!((change.kind(), change.reason.as_str()), (LeadKind::Forced, "sem resposta"), "{change:?}");
    let (code, said) = tool(network, &["status"]).await;
    assert!(code == 0 && said.contains("\"pause\": {") && said.contains("\"maintenance\": {"), "{said}");
    for command in [["resume", "--yes"].as_slice(), &["maintenance", "stop", "--yes"]] {
        let (code, said) = tool(network, command).await;
        assert_eq!((code, said.contains("\"changed\": true")), (0, true), "{said}");
    }
    world.network.run_node(&died).await;
    world.network.digests_agree().await;
}

/// A fault that strikes during a handover of leadership.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Mishap {
    /// The successor stalls for this many milliseconds.
    Stalls(u64),
    /// The successor stalls, and the old leader is stopped meanwhile.
    StallsForOneThatStops,
    /// The successor stalls, and the old leader dies.
    StallsAndLeaderDies,
    /// The successor dies.
    Dies,
}

pub(super) fn signal(network: &Network, node: &str, signal: Signal) {
    let pid = network.node(node).pid().and_then(|pid| Pid::from_raw(pid.try_into().unwrap())).unwrap();
    kill_process(pid, signal).unwrap();
}

/// A pause keeps leadership where it is, but must never leave the cluster without a leader after a failed handover.
pub(crate) async fn in_a_pause_a_handover_that_fails_ends_with_a_leader(world: &mut World) {
    let now_ms = world.network.status("cofre").await.unwrap().now_ms;
    assert!(set(&world.network, Change::PauseUntilMs(now_ms + 3_600_000)).await.unwrap());
    let mishaps = [
        Mishap::Stalls(700),
        Mishap::Stalls(4_000),
        Mishap::StallsForOneThatStops,
        Mishap::StallsAndLeaderDies,
        Mishap::Dies,
    ];
    for mishap in mishaps {
        if world.network.leader().await != "centro" {
            switch(&world.network, "centro", "antes do teste").await;
        }
        for node in NODES {
            until("the pause on each node", || async {
                let policy = policy(&world.network, node).await?;
                if policy.pause.is_some() && !policy.stands_for_election { Ok(()) } else { Err(format!("{policy:?}")) }
            })
            .await;
        }
        let to_node_id = number(&world.network, "jardins").await;
        let ready = || async {
            let status = world.network.status("centro").await.map_err(|error| error.to_string())?;
            let heard = status
                .members
                .iter()
                .any(|one| one.node_id == to_node_id && one.last_contact_ms.is_some_and(|ms| ms < 300));
            if heard { Ok(()) } else { Err(format!("{:?}", status.members)) }
        };
        until("the node that is to take over", ready).await;
        signal(&world.network, "jardins", Signal::STOP);
        let leader = world.network.admin("centro");
        let request = TransferLeadershipRequest { to_node_id, reason: "obra".to_owned(), ..Default::default() };
        let asked = tokio::spawn(async move { leader.transfer_leadership(request).await });
        match mishap {
            Mishap::Stalls(ms) => tokio::time::sleep(Duration::from_millis(ms)).await,
            Mishap::StallsForOneThatStops => world.network.stop("centro").await,
            Mishap::StallsAndLeaderDies => {
                // Wait until the leader has sent its handover request to the other nodes.
                tokio::time::sleep(Duration::from_millis(300)).await;
                world.network.kill("centro").await;
            }
            Mishap::Dies => world.network.kill("jardins").await,
        }
        if mishap != Mishap::Dies {
            signal(&world.network, "jardins", Signal::CONT);
        }
        let who = world.network.leader().await;
        let place = if world.network.node("centro").pid().is_some() { "centro" } else { "jardins" };
        let booked = crate::support::world::appointments(&world.through(place), world.jardins.unit).await;
        assert!(!booked.is_empty(), "{mishap:?}: {who} answers");
        let _ = asked.await.unwrap();
        for node in ["centro", "jardins"] {
            if world.network.node(node).pid().is_none() {
                world.network.run_node(node).await;
            }
        }
        let policy = policy(&world.network, "cofre").await.unwrap();
        assert!(policy.pause.is_some(), "{mishap:?}: the pause still holds");
    }
    assert!(set(&world.network, Change::Resume(Nothing {})).await.unwrap());
    world.network.digests_agree().await;
}

pub(crate) async fn in_a_pause_a_power_cut_ends_with_a_leader(world: &mut World) {
    let now_ms = world.network.status("cofre").await.unwrap().now_ms;
    // The commit index reaches the disks with later entries. Without them the nodes would start before the pause.
    for hours in 1..=8 {
        assert!(set(&world.network, Change::PauseUntilMs(now_ms + hours * 3_600_000)).await.unwrap());
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    world.network.kill_all().await;
    for node in NODES {
        world.network.run_node(node).await;
    }
    world.network.leader().await;
    assert!(set(&world.network, Change::Resume(Nothing {})).await.unwrap(), "the pause still held");
    world.network.digests_agree().await;
}

pub(crate) async fn a_pause_holds_if_the_leader_freezes_right_after_its_answer(world: &mut World) {
    let network = &world.network;
    let leader = network.leader().await;
    let status = network.status(&leader).await.unwrap();
    let request = SetLeadPolicyRequest {
        change: Some(Change::PauseUntilMs(status.now_ms + 3_600_000)),
        reason: "obra".to_owned(),
    };
    network.admin(&leader).set_lead_policy(request).await.unwrap();
    signal(network, &leader, Signal::STOP);
    let other = other_unit(&leader);
    until("a long silence", || async {
        let found = network.status(other).await.map_err(|error| error.to_string())?;
        assert_eq!(found.term, status.term, "{other} stood for election in a pause");
        if found.leader_contact_ms < 4_000 { Err(format!("{} ms", found.leader_contact_ms)) } else { Ok(()) }
    })
    .await;
    signal(network, &leader, Signal::CONT);
    network.leader().await;
    assert!(set(network, Change::Resume(Nothing {})).await.unwrap());
}

pub(crate) async fn the_client_waits_for_an_election_before_it_reports_no_leader(world: &mut World) {
    let (former, operator) = (world.network.leader().await, operator(&world.network));
    world.network.kill(&former).await;
    let (_, status) = operator.leader().await.expect("the other two voters elect a leader");
    assert_ne!(status.node_name, former);
    world.network.run_node(&former).await;
    world.network.digests_agree().await;
}
