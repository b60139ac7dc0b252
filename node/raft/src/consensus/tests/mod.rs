//! Tests consensus on real clusters: no acknowledged write is lost, replicas are equal on every engine, and invalid requests are
//! refused.
#![allow(clippy::unwrap_used)]

mod cluster;
mod failover;
mod machine;
mod membership;
mod proxy;

use std::sync::Arc;

use super::raft_config::Timers;
use cluster::{TestCluster, deadline, eventually, local_identity};
use machine::{NumberSet, add_number};
use openraft::storage::RaftStateMachine;
use openraft::testing::log::{StoreBuilder, Suite};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::level::{FormatLevels, LEVEL_NEWEST};
use plantao_node_store::storage::testing::{TEST_SCHEMA, TestStorage, batch};
use plantao_node_types::{Changes, ClusterId, NodeId};
use plantao_proto::peer::v1 as wire;
use plantao_proto::peer::v1::raft_service_client::RaftServiceClient;
use tempfile::TempDir;
use tonic::Code;

use super::handle::IN_FLIGHT_MAX;
use super::log_store::LogStore;
use super::state_machine::{Applier, StateMachineAdapter};
use super::types::TypeConfig;
use super::*;
use crate::transport::{Lane, PeerChannels};
use plantao_node_store::storage::state::EngineKind;
use plantao_node_store::storage::wal::testing;

const MIXED_ENGINES: [EngineKind; 3] = [EngineKind::Fjall, EngineKind::Fjall, EngineKind::Sled];

fn levels() -> Arc<FormatLevels> {
    Arc::new(FormatLevels::without_directory(LEVEL_NEWEST))
}

struct TestStoreBuilder(EngineKind);

impl StoreBuilder<TypeConfig, LogStore, StateMachineAdapter, (TempDir, Applier)> for TestStoreBuilder {
    async fn build(
        &self,
    ) -> Result<((TempDir, Applier), LogStore, StateMachineAdapter), openraft::StorageError<TypeConfig>> {
        let directory = tempfile::tempdir().unwrap();
        let place = TestStorage::new(directory.path(), self.0);
        let (store, _) = place.open();
        let (server, applier) =
            StateMachineAdapter::start(&NumberSet, store, Arc::new(place.snapshots()), levels()).unwrap();
        let log = LogStore::new(testing::create(&directory.path().join("raft")));
        Ok(((directory, applier), log, server))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn fjall_state_machine_passes_openrafts_storage_suite() {
    Suite::test_all(TestStoreBuilder(EngineKind::Fjall)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn sled_state_machine_passes_openrafts_storage_suite() {
    Suite::test_all(TestStoreBuilder(EngineKind::Sled)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn acknowledged_writes_survive_leader_failure_and_replicas_match_on_both_engines() {
    let mut cluster = TestCluster::start(&MIXED_ENGINES).await;
    for number in 0..30 {
        // Write through each node in rotation, so that two of three writes are forwarded.
        let at = u64::from(number % 3) + 1;
        let index = cluster.write_number(at, number).await;
        assert!(index > 0);
        assert!(cluster.finds_number(u64::from((number + 1) % 3) + 1, number).await);
    }
    cluster.assert_replicas_equal().await;

    let leader = cluster.wait_for_leader().await;
    cluster.stop(leader).await;
    let survivor = *cluster.nodes.keys().next().unwrap();
    for number in 0..60 {
        if number >= 30 {
            cluster.write_number(survivor, number).await;
        }
        assert!(cluster.finds_number(survivor, number).await, "number {number} was acknowledged");
    }
    cluster.restart(leader).await;
    assert!(cluster.finds_number(leader, 59).await, "the old leader catches up");
    cluster.assert_replicas_equal().await;

    // Restart all nodes, so that they must recover everything from disk.
    for node in 1..=3 {
        cluster.stop(node).await;
    }
    for node in 1..=3 {
        cluster.restart(node).await;
    }
    for number in 0..60 {
        assert!(cluster.finds_number(u64::from(number % 3) + 1, number).await);
    }
    cluster.assert_replicas_equal().await;
    cluster.stop_all().await;
}

// A leader panics when a follower returns with fewer entries than it acknowledged. A process that outlived its Raft would serve
// nothing, and nothing would restart it.
#[tokio::test(flavor = "multi_thread")]
async fn raft_panic_is_a_fatal_error_and_an_orderly_stop_is_not() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let leader = cluster.wait_for_leader().await;
    let follower = leader % 3 + 1;
    let [panicked, stopped] = [leader, follower].map(|node| cluster.nodes[&node].consensus.wait_for_fatal_error());
    let asked = cluster.nodes[&leader].consensus.raft.external_request(|_| panic!("on purpose")).await;
    asked.unwrap();
    let told = tokio::time::timeout_at(deadline(), panicked).await.expect("it would live on without raft");
    assert!(told.to_string().contains("panicked"), "{told}");

    let stopped = tokio::spawn(stopped);
    cluster.nodes[&follower].consensus.shutdown().await;
    // Wait until the sender of the stopped node's metrics has been dropped too.
    tokio::time::sleep(std::time::Duration::from_millis(300)).await;
    assert!(!stopped.is_finished());
    stopped.abort();
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_behind_the_purged_log_gets_a_snapshot() {
    let mut cluster = TestCluster::start(&MIXED_ENGINES).await;
    let leader = cluster.wait_for_leader().await;
    // Prefer the off-site node, so that a sled store installs a snapshot that a fjall store wrote.
    let away = if leader == 3 { 1 } else { 3 };
    cluster.stop(away).await;
    for number in 0..40 {
        cluster.write_number(leader, number).await;
    }
    for node in cluster.nodes.values() {
        let raft = &node.consensus.raft;
        let index = cluster.nodes[&leader].consensus.applied_progress().index;
        node.consensus.wait_until_applied(index, deadline()).await.unwrap();
        raft.trigger().snapshot().await.unwrap();
        eventually("a snapshot", || node.consensus.status().snapshot_index >= index).await;
        // An election in the meantime appends an entry, so the snapshot may be past `index`.
        assert!(node.snapshots.current().unwrap().meta().applied.unwrap().index >= index);
        assert!(node.store.last_checkpoint().unwrap().index >= index, "purging waits for it");
        raft.trigger().purge_log(index).await.unwrap();
        eventually("a purge", || node.consensus.status().purged_index >= index).await;
    }
    for number in 40..50 {
        cluster.write_number(leader, number).await;
    }
    cluster.restart(away).await;
    for number in 0..50 {
        assert!(cluster.finds_number(away, number).await, "number {number}");
    }
    assert!(cluster.nodes[&away].snapshots.current().is_some(), "it came as a snapshot");
    cluster.assert_replicas_equal().await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_snapshot_write_keeps_the_node_running_and_is_retried() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let leader = cluster.wait_for_leader().await;
    let (node, folder) = (&cluster.nodes[&leader], cluster.data_dir(leader).snapshots_dir());
    std::fs::remove_dir(&folder).unwrap();
    node.consensus.trigger_snapshot().await.unwrap();
    for number in 0..40 {
        cluster.write_number(leader, number).await;
    }
    assert!(node.consensus.status().is_running && node.snapshots.current().is_none());
    std::fs::create_dir(&folder).unwrap();
    eventually("a snapshot", || node.consensus.status().snapshot_index > 0).await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_reports_reads_as_possible_only_while_a_majority_responds() {
    let mut cluster = TestCluster::start(&MIXED_ENGINES).await;
    let leader = cluster.wait_for_leader().await;
    let consensus = cluster.nodes[&leader].consensus.clone();
    eventually("assurance", || consensus.could_serve_linearizable_read()).await;
    for node in (1..=3).filter(|node| *node != leader) {
        cluster.stop(node).await;
    }
    eventually("its end", || !consensus.could_serve_linearizable_read()).await;
    drop(consensus);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leadership_is_transferred_only_to_an_eligible_voter() {
    let mut cluster = TestCluster::start(&MIXED_ENGINES).await;
    let [leader, first, second] = [1, 2, 3];
    cluster.make_leader_without_elections(leader).await;
    let handle = |cluster: &TestCluster, node: u64| cluster.nodes[&node].consensus.clone();
    let to_another = handle(&cluster, first).transfer_leader(second, deadline()).await;
    assert_eq!(to_another, Err(TransferError::NotLeader { leader: Some(leader) }));
    assert_eq!(transfer_while_leading(&handle(&cluster, leader), 9).await, Err(TransferError::NotVoter { node: 9 }));

    cluster.make_leader(first).await;
    cluster.write_number(leader, 1).await;

    cluster.stop(second).await;
    eventually("the dead one to be noticed", || {
        let status = handle(&cluster, first).status();
        let silent = status.member(second).and_then(|member| member.silent_for);
        silent.is_none_or(|silent| silent > Timers::Wan.heartbeat() * 4)
    })
    .await;
    let refused = transfer_while_leading(&handle(&cluster, first), second).await;
    assert_eq!(refused, Err(TransferError::Unreachable { node: second }));
    // Retry, because the remaining voter may have been unresponsive for a moment.
    let end = deadline();
    while !handle(&cluster, leader).is_leader() {
        assert!(tokio::time::Instant::now() < end, "not within the deadline: the other one");
        let _ = handle(&cluster, first).step_down(deadline()).await;
        tokio::time::sleep(Timers::Wan.heartbeat()).await;
    }
    cluster.stop_all().await;
}

/// Retries a transfer after `NotLeader`. On a busy host a leader may briefly lose its majority and report that it does not
/// lead.
async fn transfer_while_leading(leader: &Consensus, to: u64) -> Result<(), TransferError> {
    loop {
        eventually("a majority's answer", || leader.is_leader()).await;
        match leader.transfer_leader(to, deadline()).await {
            Err(TransferError::NotLeader { .. }) => tokio::task::yield_now().await,
            result => return result,
        }
    }
}

/// Peers that just stopped still look alive by their last response. A leader that stops after them must not wait for them.
#[tokio::test(flavor = "multi_thread")]
async fn leader_with_unreachable_followers_does_not_attempt_a_handover() {
    let (cluster, links) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2), (1, 3)]).await;
    let alone = cluster.nodes[&1].consensus.clone();
    let mut calm = false;
    for _ in 0..20 {
        cluster.make_leader(1).await;
        let ready = || alone.ranked_successors(&alone.status()).count() == 2;
        eventually("the others to be ready", || ready() || !alone.is_leader()).await;
        let term = alone.status().term;
        links.iter().for_each(proxy::Proxy::cut);
        // The followers still look alive by their last response.
        let are_there = alone.is_leader() && alone.ranked_successors(&alone.status()).next().is_some();
        let ended = alone.step_down(deadline()).await;
        // Retry if the test machine stalled for long enough that the followers held an election.
        calm = are_there && (alone.is_leader(), alone.status().term) == (true, term);
        if calm {
            assert_eq!(ended, Err(TransferError::NoCandidate));
            break;
        }
        links.iter().for_each(proxy::Proxy::restore);
    }
    assert!(calm, "something was tried each time");
    drop(alone);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_without_root_key_hands_over_to_a_node_with_it() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    cluster.make_leader(3).await;
    let keyless = &cluster.nodes[&3].consensus;
    let (tasks, warning) = LeaderTasks::new(keyless.clone(), keyless.clone());
    let mut running = tokio::task::JoinSet::new();
    running.spawn(tasks.run());
    eventually("a keyed leader", || keyless.leader().is_some_and(|leader| leader != 3)).await;
    assert_eq!(*warning.borrow(), None);
    running.shutdown().await;
    cluster.stop_all().await;
}

/// The link between the two units is cut in one direction: the follower still hears the leader, but cannot reach it.
#[tokio::test(flavor = "multi_thread")]
async fn another_voter_forwards_when_the_link_to_the_leader_is_cut() {
    let (leader, follower) = (1, 2);
    let (cluster, [proxy]) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(follower, leader)]).await;
    cluster.make_leader_without_elections(leader).await;
    cluster.write_number(follower, 1).await;
    proxy.cut();
    for number in 2..12 {
        cluster.write_number(follower, number).await;
        assert!(cluster.finds_number(follower, number).await);
    }
    assert_eq!(cluster.nodes[&follower].consensus.leader(), Some(leader));
    cluster.assert_replicas_equal().await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_request_is_applied_once_and_gets_the_same_answer() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let envelope = add_number(1);
    let first = cluster.nodes[&1].forwarder.propose(envelope.clone(), deadline()).await.unwrap();
    // Node 1 may lag if another node leads.
    cluster.nodes[&1].consensus.wait_until_applied(first.index, deadline()).await.unwrap();
    let rows = cluster.nodes[&1].store.row_count();
    for node in 1..=3 {
        let forwarder = &cluster.nodes[&node].forwarder;
        let again = forwarder.propose(envelope.clone(), deadline()).await.unwrap();
        assert_eq!(again.outcome, first.outcome);
        assert!(again.index > first.index);
    }
    cluster.assert_replicas_equal().await;
    assert_eq!(cluster.nodes[&1].store.row_count(), rows, "nothing was added");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn malformed_proposal_is_refused_before_it_enters_the_log() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let mut calm = false;
    for attempt in 0..10 {
        let before = cluster.write_number(1, 2 * attempt).await;
        for bytes in [vec![], vec![1; 40], vec![0xFF; 64 * 1024 + 1]] {
            for node in cluster.nodes.values() {
                let refused = node.forwarder.propose(bytes.clone().into(), deadline()).await;
                // A remote leader refuses with a gRPC status, which also guarantees that nothing was proposed.
                assert!(matches!(refused, Err(ForwardError::Malformed(_))), "{} bytes: {refused:?}", bytes.len());
            }
        }
        // An election in the meantime, as on a stalled machine, appends an entry. Retry in that case.
        calm = cluster.write_number(2, 2 * attempt + 1).await == before + 1;
        if calm {
            break;
        }
    }
    assert!(calm, "each time something entered the log");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn proposals_beyond_the_in_flight_limit_are_refused_at_once() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let room = u32::try_from(IN_FLIGHT_MAX).unwrap();
    let mut calm = false;
    for attempt in 0..10 {
        let leader = cluster.wait_for_leader().await;
        let term = cluster.term();
        let in_flight = cluster.nodes[&leader].consensus.in_flight.clone();
        let before = cluster.write_number(leader, 10 * attempt).await;
        let all = in_flight.acquire_many_owned(room).await.unwrap();
        let mut answers = Vec::new();
        for (nth, node) in (1..).zip(cluster.nodes.values()) {
            let envelope = add_number(10 * attempt + nth);
            answers.push(node.forwarder.propose(envelope, deadline()).await);
        }
        drop(all);
        let after = cluster.write_number(leader, 10 * attempt + 9).await;
        // A leader elected in the meantime, as on a stalled machine, still has free permits. Retry in that case.
        calm = cluster.term() == term;
        if calm {
            assert!(answers.iter().all(|answer| *answer == Err(ForwardError::Busy)), "{answers:?}");
            assert_eq!(after, before + 1, "nothing was proposed");
            break;
        }
    }
    assert!(calm, "each time somebody was elected in between");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn outcome_stays_unknown_if_a_busy_leader_refuses_only_the_second_copy() {
    let (cluster, [to_2, to_3, direct]) =
        TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2), (1, 3), (2, 1)]).await;
    cluster.make_leader_without_elections(1).await;
    cluster.write_number(2, 1).await;
    let in_flight = cluster.nodes[&1].consensus.in_flight.clone();
    let other_permits = in_flight.acquire_many(u32::try_from(IN_FLIGHT_MAX - 1).unwrap()).await.unwrap();

    // The first copy takes the last permit and cannot commit. The second copy then travels through node 3.
    to_2.cut();
    to_3.cut();
    let limit = tokio::time::Instant::now() + std::time::Duration::from_secs(3);
    let mut proposal = cluster.nodes[&2].forwarder.propose(add_number(2), limit);
    let result = tokio::select! {
        result = &mut proposal => result,
        () = eventually("the first copy's arrival", || in_flight.available_permits() == 0) => {
            direct.cut();
            (&mut proposal).await
        }
    };
    drop(proposal);
    // On a stalled machine the leader may step down first, which ends the proposal in another way.
    assert_ne!(result.err(), Some(ForwardError::Busy));
    drop(other_permits);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn calls_of_another_cluster_incarnation_or_node_are_refused() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let channels = PeerChannels::new(cluster.tls(2).client());
    let channel = channels.channel(1, &cluster.address(1), Lane::Heartbeat).unwrap();
    let mut client = RaftServiceClient::new(channel);
    let term = cluster.nodes[&1].consensus.status().term;
    let vote = |node_id| Some(wire::VoteState { term: term + 100, node_id, committed: false });
    let good = local_identity(2).header(1);
    let refused = [
        (None, 2, Code::InvalidArgument),
        (Some(wire::PeerHeader { cluster_id: vec![8; 16].into(), ..good.clone() }), 2, Code::FailedPrecondition),
        (Some(wire::PeerHeader { incarnation: 2, ..good.clone() }), 2, Code::FailedPrecondition),
        (Some(local_identity(2).header(3)), 2, Code::FailedPrecondition),
        (Some(local_identity(3).header(1)), 3, Code::PermissionDenied),
        // The header has the caller's own id, but the vote has another node's.
        (Some(good.clone()), 3, Code::PermissionDenied),
    ];
    for (header, node_id, code) in refused {
        let request = wire::VoteRequest { header, vote: vote(node_id), ..Default::default() };
        for status in [client.vote(request.clone()).await, client.pre_vote(request).await] {
            let status = status.unwrap_err();
            assert_eq!(status.code(), code, "{status:?}");
            assert!(!status.message().is_empty());
        }
    }
    // A well-formed call gets a response. The vote is not granted, because the leader's lease holds or the log is behind.
    let request = wire::VoteRequest { header: Some(good), vote: vote(2), ..Default::default() };
    let answer = client.pre_vote(request).await.unwrap().into_inner();
    assert!(!answer.granted);
    // The refused votes carried `term + 100`. A real election raises the term only by one.
    assert!(cluster.nodes[&1].consensus.status().term < term + 100, "no term was moved");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_state_machine_reports_no_state_and_its_thread_ends_on_drop() {
    let directory = tempfile::tempdir().unwrap();
    let place = TestStorage::new(directory.path(), EngineKind::Fjall);
    let (store, _) = place.open();
    let (mut server, applier) =
        StateMachineAdapter::start(&NumberSet, store, Arc::new(place.snapshots()), levels()).unwrap();
    assert_eq!(server.applied_state().await.unwrap().0, None);
    assert!(server.get_current_snapshot().await.unwrap().is_none());
    assert_eq!(*applier.progress().borrow(), AppliedProgress { index: 0, ..AppliedProgress::default() });
    drop(server);
    tokio::task::spawn_blocking(move || applier.join()).await.unwrap();
}

/// Wherever an installation is interrupted, a program that cannot read the snapshot's format level keeps neither its file nor its
/// rows. A program that can read the level marks its directory before it stores them.
#[tokio::test(flavor = "multi_thread")]
async fn snapshot_of_an_unsupported_format_level_leaves_nothing_behind() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (sender, receiver) =
        (TestStorage::new(from.path(), EngineKind::Fjall), TestStorage::new(to.path(), EngineKind::Fjall));
    let mut changes: Changes = (0..=u8::MAX).map(|last| (vec![0x12, last], Some(vec![1; 64]))).collect();
    changes.insert((TEST_SCHEMA.level_key)(), Some(vec![LEVEL_NEWEST.try_into().unwrap()]));
    let (store, _) = sender.open();
    store.apply(batch(5, changes)).unwrap();
    let snapshot = sender.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
    let meta = super::state_machine::snapshot_meta(snapshot.meta()).unwrap();

    let identity = to.path().join("identity");
    NodeIdentity {
        cluster: ClusterId::from_bytes([7; 16]),
        cluster_name: "rede-teste".to_owned(),
        node: NodeId(1),
        name: "centro".to_owned(),
        incarnation: 1,
        keyed: true,
        level_mark: None,
    }
    .create(&identity)
    .unwrap();
    let levels =
        |max| Arc::new(FormatLevels::for_directory(max, identity.clone(), NodeIdentity::load(&identity).unwrap()));
    let (store, _) = receiver.open();
    let snapshots = Arc::new(receiver.snapshots());
    let before = std::fs::read(&identity).unwrap();
    let (mut older, _) =
        StateMachineAdapter::start(&NumberSet, Arc::clone(&store), Arc::clone(&snapshots), levels(LEVEL_NEWEST - 1))
            .unwrap();
    older.install_snapshot(&meta, Arc::clone(&snapshot)).await.unwrap_err();
    assert_eq!((store.meta().applied, store.row_count()), (None, 0));
    assert!(snapshots.current().is_none(), "the file is there");
    assert_eq!(std::fs::read(&identity).unwrap(), before);

    let (mut newer, _) =
        StateMachineAdapter::start(&NumberSet, Arc::clone(&store), snapshots, levels(LEVEL_NEWEST)).unwrap();
    newer.install_snapshot(&meta, snapshot).await.unwrap();
    assert_eq!(store.row_count(), 257);
    assert_eq!(NodeIdentity::load(&identity).unwrap().level(), LEVEL_NEWEST);
}
