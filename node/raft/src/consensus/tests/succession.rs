//! Who leads after a leader that has gone, or has given its lead away: soon, and in any case.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::super::profile::Timers;
use super::super::*;
use super::MIXED;
use super::cluster::{Cluster, deadline, eventually};
use super::proxy::Proxy;

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_process_ended_is_replaced_before_its_lease_is_over() {
    let mut attempts = Vec::new();
    // A machine that stands still delays the node with keys; a lease is never over sooner.
    for _ in 0..10 {
        // A new cluster each time: unlike a process, a stopped node keeps its own calls open while an earlier leader's call holds it.
        let mut cluster = Cluster::start(&MIXED).await;
        cluster.settle_on(1).await;
        // A longer log counts before keys do.
        let last = |node: u64| cluster.nodes[&node].consensus.status().last_index;
        eventually("equal logs", || last(2) == last(1) && last(3) == last(1)).await;
        let died = Instant::now();
        cluster.stop(1).await;
        let (next, took) = (cluster.leader().await, died.elapsed());
        cluster.stop_all().await;
        if next == 2 && took < Timers::Wan.election_min() {
            return;
        }
        attempts.push((next, took));
    }
    panic!("node 2, which has keys, never took over in time: {attempts:?}");
}

/// Its calls end and begin anew, or its port is closed for a while: it is there, and leads on.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_is_there_is_not_replaced() {
    let (mut cluster, links) = Cluster::start_with_proxies(&MIXED, [(1, 2), (1, 3)]).await;
    let mut calm = [false; 2];
    for _ in 0..20 {
        cluster.settle_on(1).await;
        let term = cluster.term();
        if !calm[0] {
            links.iter().for_each(Proxy::cut);
            sleep(Duration::from_millis(20)).await;
            links.iter().for_each(Proxy::mend);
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

/// As in a pause. The node that is to take over is cut off just then.
#[tokio::test(flavor = "multi_thread")]
async fn a_handover_that_nobody_takes_ends_with_a_leader_though_nobody_stands_by_itself() {
    let (cluster, [link]) = Cluster::start_with_proxies(&MIXED, [(1, 2)]).await;
    for attempt in 1.. {
        assert!(attempt <= 20, "an election came in between each time");
        cluster.lead_without_elections(1).await;
        let term = cluster.term();
        link.cut();
        let leader = &cluster.nodes[&1].consensus;
        let deadline = deadline();
        let ended = leader.transfer_leader(2, deadline).await;
        if let Err(TransferError::TimedOut { .. }) = ended {
            assert!(Instant::now() < deadline, "only the caller's deadline ended the handover");
            break;
        }
        // The machine stood still, and they were elected in between.
        assert!(cluster.term() > term || matches!(ended, Err(TransferError::Unreachable { .. })), "{ended:?}");
        link.mend();
        cluster.nodes.values().for_each(|node| node.consensus.set_elections(true));
    }
    cluster.write(3, 1).await;
    link.mend();
    cluster.equal().await;
    cluster.stop_all().await;
}

/// Were it elected again, it would stop as a leader whom nobody replaces in a pause.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_stops_leaves_its_stalled_handover_to_the_others() {
    let (cluster, [link]) = Cluster::start_with_proxies(&MIXED, [(1, 2)]).await;
    cluster.lead_without_elections(1).await;
    let leader = cluster.nodes[&1].consensus.clone();
    leader.stand_no_more();
    // As its leadership policy does, once the lead is open.
    leader.set_elections(true);
    link.cut();
    let patience = leader.timers().election_max() * 4;
    let ended = leader.transfer_lead(2, leader.status().term, Instant::now() + patience).await;
    assert!(matches!(ended, Err(TransferError::TimedOut { node: 2 })), "{ended:?}");
    eventually("a leader that has given way", || !leader.leads()).await;
    eventually("a lead that the third node may take", || cluster.nodes[&3].consensus.is_lead_open()).await;
    sleep(patience).await;
    assert!(!leader.leads(), "it stood again");
    drop(leader);
    link.mend();
    cluster.stop_all().await;
}
