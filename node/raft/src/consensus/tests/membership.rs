//! Tests changes of voters on a real cluster: a demoted voter keeps replicating, and a swap keeps the number of voters.

use super::cluster::{TestCluster, deadline, eventually};
use super::{Consensus, MIXED_ENGINES, MembershipChangeError};
use crate::consensus::types::{Member, TypeConfig};
use openraft::async_runtime::WatchReceiver;
use openraft::{ChangeMembers, RaftState};
use plantao_node_store::storage::state::EngineKind;
use plantao_proto::peer::v1::HelloResponse;
use std::collections::BTreeSet;
use std::future::{Future, poll_fn};
use std::task::Poll;
use std::time::Duration;
use tokio::time::{Instant, sleep};

fn voters(consensus: &Consensus) -> Vec<u64> {
    consensus.status().members.iter().filter(|member| member.voter).map(|member| member.id).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_voter_with_a_slow_disk_is_the_last_choice_for_a_handover() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let [leader, keyed, offsite] = [1, 2, 3];
    cluster.make_leader_without_elections(leader).await;
    let consensus = &cluster.nodes[&leader].consensus;
    for (votes_late, order) in [(false, [keyed, offsite]), (true, [offsite, keyed])] {
        eventually("the order of the candidates", || {
            consensus.record_fitness_report(keyed, &HelloResponse { votes_late, ..Default::default() });
            consensus.ranked_successors(&consensus.status()).eq(order)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn demoted_or_swapped_voter_stays_a_member() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    let [leader, first, second] = [1, 2, 3];
    cluster.make_leader_without_elections(leader).await;
    let consensus = cluster.nodes[&leader].consensus.clone();
    let refused = cluster.nodes[&first].consensus.demote_voter(second, deadline()).await;
    assert_eq!(refused, Err(MembershipChangeError::NotLeader { leader: Some(leader) }));
    assert_eq!(consensus.demote_voter(leader, deadline()).await, Err(MembershipChangeError::IsLeader { node: leader }));
    assert_eq!(consensus.demote_voter(9, deadline()).await, Err(MembershipChangeError::NotMember { node: 9 }));
    assert_eq!(consensus.swap_voter(9, first, deadline()).await, Err(MembershipChangeError::NotMember { node: 9 }));

    eventually("a membership that stands", || !consensus.status().is_membership_changing).await;
    consensus.demote_voter(first, deadline()).await.unwrap();
    eventually("the vote to be gone", || voters(&consensus).len() == 2 && !consensus.status().is_membership_changing)
        .await;
    assert!(consensus.status().member(first).is_some(), "it stays");
    assert_eq!(consensus.demote_voter(first, deadline()).await, Ok(()), "it has none");
    cluster.write_number(first, 1).await;
    cluster.assert_replicas_equal().await;

    eventually("the learner to have caught up", || consensus.status().entries_behind(first) == Some(0)).await;
    consensus.swap_voter(first, second, deadline()).await.unwrap();
    let mut wanted = vec![leader, first];
    wanted.sort_unstable();
    eventually("the vote to have changed hands", || {
        voters(&consensus) == wanted && !consensus.status().is_membership_changing
    })
    .await;
    assert!(consensus.status().member(second).is_some(), "it stays");
    cluster.write_number(second, 2).await;
    cluster.assert_replicas_equal().await;

    consensus.demote_voter(first, deadline()).await.unwrap();
    eventually("one vote", || voters(&consensus) == [leader] && !consensus.status().is_membership_changing).await;
    assert_eq!(
        consensus.swap_voter(first, leader, deadline()).await,
        Err(MembershipChangeError::IsLeader { node: leader })
    );
    cluster.stop_all().await;
}

/// An election during a membership change can produce a leader that is not a voter, and openraft lets it stay.
#[tokio::test(flavor = "multi_thread")]
async fn leader_that_is_not_a_voter_can_transfer_leadership() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    cluster.make_leader_without_elections(1).await;
    let consensus = cluster.nodes[&1].consensus.clone();
    eventually("a membership that stands", || !consensus.status().is_membership_changing).await;
    consensus.raft.change_membership(ChangeMembers::RemoveVoters(BTreeSet::from([1])), true).await.unwrap();
    cluster.write_number(1, 1).await;
    assert_eq!((voters(&consensus), consensus.is_leader()), (vec![2, 3], true));
    let end = deadline();
    while consensus.is_leader() {
        assert!(Instant::now() < end, "not within the deadline: {:?}", consensus.status());
        // A voter is a candidate only while its last answer is fresh.
        let _ = consensus.transfer_to_best_of(&BTreeSet::from([2, 3]), end).await;
        sleep(Duration::from_millis(10)).await;
    }
    cluster.nodes.values().for_each(|node| node.consensus.set_elections_enabled(true));
    cluster.write_number(2, 2).await;
    assert_ne!(cluster.wait_for_leader().await, 1);
    cluster.stop_all().await;
}

const DEMOTED_NODE: u64 = 4;

/// Whether a joint membership is committed while the second entry of the change has not been proposed.
fn is_joint_committed(consensus: &Consensus) -> bool {
    let metrics = consensus.raft.metrics();
    let metrics = metrics.borrow_watched();
    let (last, committed) = (&metrics.membership_config, &metrics.committed_membership_config);
    last.membership().get_joint_config().len() > 1 && last.log_id() == committed.log_id()
}

/// Sends the first entry of a change through the current leader, and never the second one. Returns that leader.
async fn begin_joint_change(cluster: &TestCluster, change: &ChangeMembers<u64, Member>) -> u64 {
    let end = deadline();
    loop {
        let leader = cluster.wait_for_leader().await;
        if leader >= DEMOTED_NODE {
            cluster.make_leader(1).await;
            continue;
        }
        let consensus = &cluster.nodes[&leader].consensus;
        let mut changing = Box::pin(consensus.raft.change_membership(change.clone(), true));
        // The first poll proposes the first entry. Block Raft meanwhile, or its response could let the same poll propose the
        // second.
        let (release, released) = std::sync::mpsc::channel::<()>();
        let hold = move |_: &RaftState<TypeConfig>| _ = tokio::task::block_in_place(|| released.recv());
        consensus.raft.external_request(hold).await.unwrap();
        poll_fn(|context| {
            assert!(changing.as_mut().poll(context).is_pending(), "an answer without a question");
            Poll::Ready(())
        })
        .await;
        drop(release);
        // Raft responds in order, so this shows whether it accepted the change. A new leader refuses changes before its first
        // commit.
        let is_joint = |state: &RaftState<TypeConfig>| state.membership_state.effective().get_joint_config().len() > 1;
        let is_taken = consensus.raft.with_raft_state(is_joint).await.unwrap();
        drop(changing);
        while is_taken && consensus.is_leader() && !is_joint_committed(consensus) {
            assert!(Instant::now() < end, "not within the deadline: a joint membership");
            sleep(Duration::from_millis(10)).await;
        }
        if is_joint_committed(consensus) {
            return leader;
        }
        assert!(Instant::now() < end, "not within the deadline: a leader that stays");
    }
}

/// Asks the current leader to finish the change, as each node's background task does, until the voters are `wanted`.
async fn finish_joint_change(cluster: &TestCluster, wanted: &[u64]) {
    let end = deadline();
    loop {
        let leader = cluster.wait_for_leader().await;
        let consensus = &cluster.nodes[&leader].consensus;
        if !consensus.status().is_membership_changing && voters(consensus) == wanted {
            return;
        }
        // Retry after a refusal, because a new leader does not know yet which peers respond.
        let _ = consensus.finish_joint_change(Instant::now() + Duration::from_secs(5)).await;
        assert!(Instant::now() < end, "not within the deadline: {:?}", consensus.status());
        sleep(Duration::from_millis(10)).await;
    }
}

/// openraft never leaves an abandoned joint membership by itself, and accepts no other change meanwhile.
#[tokio::test(flavor = "multi_thread")]
async fn joint_membership_abandoned_by_a_failed_leader_is_finished_by_the_next() {
    let mut cluster = TestCluster::start(&[EngineKind::Fjall; 5]).await;
    // A change of one voter takes a single entry, so two change here.
    let going = BTreeSet::from([DEMOTED_NODE, 5]);
    let fallen = begin_joint_change(&cluster, &ChangeMembers::RemoveVoters(going.clone())).await;
    cluster.stop(fallen).await;
    // In the worst case the next leader is about to lose its vote, so it must transfer leadership first.
    cluster.make_leader(DEMOTED_NODE).await;
    let consensus = cluster.nodes[&DEMOTED_NODE].consensus.clone();
    eventually("the joint membership on the next leader", || is_joint_committed(&consensus)).await;
    let refused = consensus.demote_voter(1, deadline()).await;
    assert!(refused.is_err(), "one change at a time");
    finish_joint_change(&cluster, &[1, 2, 3]).await;
    let leader = cluster.wait_for_leader().await;
    assert!(!going.contains(&leader));
    assert!(cluster.nodes[&leader].consensus.status().member(DEMOTED_NODE).is_some(), "it stays, without a vote");
    cluster.write_number(DEMOTED_NODE, 1).await;
    cluster.restart(fallen).await;
    cluster.assert_replicas_equal().await;

    // A leader that gave up waiting for its own change finishes it as well.
    begin_joint_change(&cluster, &ChangeMembers::AddVoterIds(going.clone())).await;
    finish_joint_change(&cluster, &[1, 2, 3, 4, 5]).await;
    cluster.write_number(fallen, 2).await;
    cluster.assert_replicas_equal().await;

    // An unfinished change also survives a stop of all nodes, and is finished after the restart.
    begin_joint_change(&cluster, &ChangeMembers::RemoveVoters(going)).await;
    for node in 1..=5 {
        cluster.stop(node).await;
    }
    for node in 1..=5 {
        cluster.restart(node).await;
    }
    finish_joint_change(&cluster, &[1, 2, 3]).await;
    cluster.write_number(1, 3).await;
    cluster.assert_replicas_equal().await;
    cluster.stop_all().await;
}

/// Six of nine voters are demoted and then promoted, one at a time, while writes go through them.
#[tokio::test(flavor = "multi_thread")]
async fn nine_voters_shrink_to_three_and_grow_back() {
    let cluster = TestCluster::start(&[EngineKind::Fjall; 9]).await;
    let end = deadline();
    let changes = (4..=9).map(|node| (node, false)).chain((4..=9).map(|node| (node, true)));
    for (nth, (node, votes)) in (0..).zip(changes) {
        loop {
            let leader = cluster.wait_for_leader().await;
            let consensus = &cluster.nodes[&leader].consensus;
            let status = consensus.status();
            let until = Instant::now() + Duration::from_secs(5);
            // Retry after a refusal, because the leader may change or a node may appear to lag.
            match status.member(node).unwrap().voter {
                _ if status.is_membership_changing => drop(consensus.finish_joint_change(until).await),
                is if is == votes => break,
                true if leader == node => cluster.make_leader(1).await,
                true => drop(consensus.demote_voter(node, until).await),
                false => drop(consensus.promote_learner(node, until).await),
            }
            assert!(Instant::now() < end, "not within the deadline: {status:?}");
            sleep(Duration::from_millis(10)).await;
        }
        cluster.write_number(node, nth).await;
    }
    cluster.assert_replicas_equal().await;
    cluster.stop_all().await;
}
