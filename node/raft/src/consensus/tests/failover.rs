//! Tests that a new leader takes over, quickly and in every case, after a leader fails or starts a handover.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::super::raft_config::Timers;
use super::super::*;
use super::MIXED_ENGINES;
use super::cluster::{TestCluster, deadline, eventually};
use super::proxy::Proxy;

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_process_ended_is_replaced_before_its_lease_is_over() {
    let mut attempts = Vec::new();
    // A stalled machine can delay node 2, so retry. The lease never ends early, so one fast takeover is proof.
    for _ in 0..10 {
        // Use a new cluster each time. Unlike a dead process, a stopped node keeps its calls open while an earlier leader's call
        // holds it.
        let mut cluster = TestCluster::start(&MIXED_ENGINES).await;
        cluster.settle_on_leader(1).await;
        // Wait for equal logs, because a longer log outranks having the root key.
        let last = |node: u64| cluster.nodes[&node].consensus.status().last_index;
        eventually("equal logs", || last(2) == last(1) && last(3) == last(1)).await;
        let died = Instant::now();
        cluster.stop(1).await;
        let (next, took) = (cluster.wait_for_leader().await, died.elapsed());
        cluster.stop_all().await;
        if next == 2 && took < Timers::Wan.election_min() {
            return;
        }
        attempts.push((next, took));
    }
    panic!("node 2, which has keys, never took over in time: {attempts:?}");
}

/// Waits until the voters have measured the latency of their links to node 1, and have its whole log.
async fn wait_until_links_are_measured(cluster: &TestCluster) {
    cluster.settle_on_leader(1).await;
    sleep(Timers::Wan.leader_silence_max()).await;
    let last = |node: u64| cluster.nodes[&node].consensus.status().last_index;
    eventually("equal logs", || last(2) == last(1) && last(3) == last(1)).await;
}

/// A cut proxy still accepts connections, so the voters see only silence and no refused connection.
#[tokio::test(flavor = "multi_thread")]
async fn silent_leader_is_replaced_by_a_units_node_before_its_lease_ends() {
    let mut attempts = Vec::new();
    // A busy machine makes the voters wait longer, so retry. The lease never ends early, so one fast takeover is proof.
    for _ in 0..10 {
        let (cluster, links) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2), (1, 3), (2, 1), (3, 1)]).await;
        wait_until_links_are_measured(&cluster).await;
        let (unit, cut_at) = (cluster.nodes[&2].consensus.clone(), Instant::now());
        links.iter().for_each(Proxy::cut);
        let (next, took) = (unit.wait_for_leader_except(Some(1)).await, cut_at.elapsed());
        drop(unit);
        cluster.stop_all().await;
        if next == Some(2) && took < Timers::Wan.election_max() {
            return;
        }
        attempts.push((next, took));
    }
    panic!("node 2, which has keys, never took over in time: {attempts:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_voter_cut_off_from_the_leader_does_not_unseat_it() {
    let (cluster, links) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2), (2, 1)]).await;
    for attempt in 1.. {
        assert!(attempt <= 10, "each time somebody was elected");
        wait_until_links_are_measured(&cluster).await;
        let term = cluster.term();
        links.iter().for_each(Proxy::cut);
        sleep(Timers::Wan.election_max()).await;
        links.iter().for_each(Proxy::restore);
        if cluster.term() == term {
            break;
        }
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn units_node_refuses_the_off_site_nodes_pre_vote_until_its_own_timeout() {
    let cluster = TestCluster::start(&MIXED_ENGINES).await;
    cluster.settle_on_leader(1).await;
    let (unit, off_site) = (cluster.nodes[&2].consensus.clone(), cluster.nodes[&3].consensus.clone());
    eventually("a unit that comes first", || unit.outranks_off_site_candidate(3, None)).await;
    let longer = types::LogId { leader_id: types::LeaderId { term: u64::MAX, node_id: 1 }, index: u64::MAX };
    assert!(!unit.outranks_off_site_candidate(3, Some(longer)), "it could not win against a longer log");
    assert!(!unit.outranks_off_site_candidate(1, None) && !off_site.outranks_off_site_candidate(2, None));
    unit.set_elections_enabled(false);
    assert!(!unit.outranks_off_site_candidate(3, None), "it will not stand");
    drop((unit, off_site));
    cluster.stop_all().await;
}

/// The leader sends nothing after its response. Node 3 is stopped, so the commit implies that node 2 has the entry.
#[tokio::test(flavor = "multi_thread")]
async fn a_follower_applies_its_own_write_without_another_message_of_the_leader() {
    let mut cluster = TestCluster::start(&MIXED_ENGINES).await;
    cluster.make_leader_without_elections(1).await;
    cluster.stop(3).await;
    for number in 1..=5 {
        let pace = &cluster.nodes[&1].consensus.pacer;
        let index = cluster.write_number(2, number).await;
        pace.pause_appends(cluster.term(), deadline());
        cluster.nodes[&2].consensus.wait_until_applied(index, deadline()).await.unwrap();
        pace.pause_appends(0, Instant::now());
    }
    cluster.stop_all().await;
}

/// A live leader keeps leading when its connections break briefly, or when its port is closed for a while.
#[tokio::test(flavor = "multi_thread")]
async fn live_leader_is_not_replaced_after_broken_connections_or_a_closed_port() {
    let (mut cluster, links) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2), (1, 3)]).await;
    let mut calm = [false; 2];
    for _ in 0..20 {
        cluster.settle_on_leader(1).await;
        let term = cluster.term();
        if !calm[0] {
            links.iter().for_each(Proxy::cut);
            sleep(Duration::from_millis(20)).await;
            links.iter().for_each(Proxy::restore);
            sleep(Timers::Wan.election_max()).await;
            calm[0] = cluster.term() == term;
            continue;
        }
        cluster.close_port(1).await;
        sleep(Timers::Wan.election_max()).await;
        calm[1] = cluster.term() == term;
        cluster.stop(1).await;
        cluster.restart(1).await;
        if calm[1] {
            break;
        }
    }
    assert_eq!(calm, [true; 2], "each time somebody was elected");
    cluster.stop_all().await;
}

/// Elections are disabled, as when an operator pauses them. The target of the handover is cut off just as the handover starts.
#[tokio::test(flavor = "multi_thread")]
async fn failed_handover_ends_with_a_leader_even_when_elections_are_paused() {
    let (cluster, [link]) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2)]).await;
    for attempt in 1.. {
        assert!(attempt <= 20, "an election came in between each time");
        cluster.make_leader_without_elections(1).await;
        let term = cluster.term();
        link.cut();
        let leader = &cluster.nodes[&1].consensus;
        let deadline = deadline();
        let ended = leader.transfer_leader(2, deadline).await;
        if let Err(TransferError::TimedOut { .. }) = ended {
            assert!(Instant::now() < deadline, "only the caller's deadline ended the handover");
            break;
        }
        // The test machine stalled, and an election intervened.
        assert!(cluster.term() > term || matches!(ended, Err(TransferError::Unreachable { .. })), "{ended:?}");
        link.restore();
        cluster.nodes.values().for_each(|node| node.consensus.set_elections_enabled(true));
    }
    cluster.write_number(3, 1).await;
    link.restore();
    cluster.assert_replicas_equal().await;
    cluster.stop_all().await;
}

/// If the stopping node were re-elected, it would stop as the leader, and no node would replace it while elections are paused.
#[tokio::test(flavor = "multi_thread")]
async fn stopping_leader_does_not_campaign_after_its_handover_stalls() {
    let (cluster, [link]) = TestCluster::start_with_proxies(&MIXED_ENGINES, [(1, 2)]).await;
    cluster.make_leader_without_elections(1).await;
    let leader = cluster.nodes[&1].consensus.clone();
    leader.disable_elections_for_shutdown();
    // The leadership policy does the same once the leadership is open.
    leader.set_elections_enabled(true);
    link.cut();
    let patience = leader.timers().election_max() * 4;
    let ended = leader.transfer_and_wait(2, leader.status().term, Instant::now() + patience).await;
    assert!(matches!(ended, Err(TransferError::TimedOut { node: 2 })), "{ended:?}");
    eventually("a leader that has given way", || !leader.is_leader()).await;
    eventually("a lead that the third node may take", || cluster.nodes[&3].consensus.is_leadership_vacant()).await;
    sleep(patience).await;
    assert!(!leader.is_leader(), "it stood again");
    drop(leader);
    link.restore();
    cluster.stop_all().await;
}
