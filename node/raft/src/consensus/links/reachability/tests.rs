//! Tests of the link reports, with nodes that exchange Hellos in simulated time.

use super::*;

const REACHED: bool = true;
const UNREACHED: bool = false;

const VOTERS: [u64; 3] = [1, 2, 3];

impl Reachability {
    fn record_direct_call(&self, peer: u64, reachable: bool, now: Instant) {
        self.record_route(peer, reachable.then_some(RouteKind::Direct), now);
    }

    /// Returns this node's own report and all unexpired reports of other nodes.
    fn all_reports(&self, now: Instant) -> Vec<LinkReport> {
        Self::to_link_reports(self.fresh_reports(now), now)
    }
}

/// Returns an instant far enough ahead that tests can subtract durations from it.
fn start() -> Instant {
    Instant::now() + Duration::from_secs(3600)
}

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

fn link_report(node: u64, age: Duration, peers: Vec<(u64, bool, Duration)>) -> LinkReport {
    LinkReport {
        node,
        age,
        address: None,
        peers,
        detours: BTreeMap::new(),
        moved_addresses: Vec::new(),
        offer_flags: 0,
        has_undelivered: false,
    }
}

/// Simulates three nodes that call each other every second from second `from` to `to`, except over links that are down.
fn exchange_hellos(nodes: &[Reachability], start: Instant, from: u64, to: u64, down: &dyn Fn(u64, u64) -> bool) {
    for second in from..to {
        let now = start + seconds(second);
        for caller in nodes {
            for callee in nodes.iter().filter(|callee| callee.node != caller.node) {
                let answers = !down(caller.node, callee.node);
                if answers {
                    callee.merge_reports(caller.all_reports(now), now);
                    caller.merge_reports(callee.all_reports(now), now);
                }
                // A node that is down records no failed calls either.
                if !(1..=3).all(|other| other == caller.node || down(caller.node, other)) {
                    caller.record_direct_call(callee.node, answers, now);
                }
            }
        }
    }
}

fn three_nodes() -> Vec<Reachability> {
    VOTERS.iter().map(|node| Reachability::new(*node)).collect()
}

fn cut_links(links: &Reachability, now: Instant) -> Vec<(u64, u64)> {
    links.links(&VOTERS, now).iter().filter(|link| link.is_cut).map(|link| (link.from, link.to)).collect()
}

#[test]
fn hello_in_a_large_cluster_carries_few_reports_yet_every_node_learns_all() {
    let (nodes, start) = (Vec::from_iter((1..=30).map(Reachability::new)), start());
    let cut_at = 40;
    for second in 0..cut_at + 7 {
        let (now, mut largest) = (start + seconds(second), 0);
        for caller in &nodes {
            for callee in nodes.iter().filter(|it| it.node != caller.node && it.node.min(caller.node) <= 3) {
                let answers = second < cut_at || ![(1, 20), (20, 1)].contains(&(caller.node, callee.node));
                for (from, to) in [(caller, callee), (callee, caller)].into_iter().filter(|_| answers) {
                    let link_report = from.reports_for_peer(to.node, now);
                    largest = largest.max(link_report.len());
                    to.merge_reports(link_report, now);
                }
                caller.record_direct_call(callee.node, answers, now);
            }
        }
        if (5..cut_at).contains(&second) {
            assert!(largest <= 5, "{largest} reports in second {second}");
            assert!(nodes.iter().all(|node| node.all_reports(now).len() == 30), "second {second}");
        }
    }
    assert_eq!(cut_links(&nodes[28], start + seconds(cut_at + 7)), [(1, 20), (20, 1)]);
}

#[test]
fn every_node_reports_a_cut_link_after_five_seconds_until_it_recovers() {
    let (nodes, start) = (three_nodes(), start());
    let between = |a: u64, b: u64| (a, b) == (1, 2) || (a, b) == (2, 1);
    exchange_hellos(&nodes, start, 0, 10, &|_, _| false);
    exchange_hellos(&nodes, start, 10, 15, &between);
    for node in &nodes {
        assert_eq!(cut_links(node, start + seconds(14)), [], "node {}", node.node);
    }
    exchange_hellos(&nodes, start, 15, 60, &between);
    for node in &nodes {
        assert_eq!(cut_links(node, start + seconds(59)), [(1, 2), (2, 1)], "node {}", node.node);
        let links = node.links(&VOTERS, start + seconds(59));
        assert_eq!(links.len(), 6);
        let age = links.iter().find(|link| (link.from, link.to) == (2, 1)).map(|link| link.state_age.as_secs());
        assert_eq!(age, Some(49), "the same time on every node");
    }
    exchange_hellos(&nodes, start, 60, 63, &|_, _| false);
    for node in &nodes {
        assert_eq!(cut_links(node, start + seconds(63)), [], "node {}", node.node);
        assert!(node.links(&VOTERS, start + seconds(63)).iter().all(|link| link.reachable));
    }
}

// Models a lost port forwarding: no peer reaches the node, but the node reaches every peer.
#[test]
fn link_that_fails_in_one_direction_counts_as_cut() {
    let (nodes, start) = (three_nodes(), start());
    exchange_hellos(&nodes, start, 0, 5, &|_, _| false);
    exchange_hellos(&nodes, start, 5, 30, &|_, to| to == 2);
    for node in &nodes {
        assert_eq!(cut_links(node, start + seconds(29)), [(1, 2), (3, 2)], "node {}", node.node);
    }
}

#[test]
fn relayed_link_counts_as_cut_only_if_one_end_accepts_direct_calls() {
    for (from_relay, expected) in [(RouteKind::Reverse, vec![]), (RouteKind::Direct, vec![(1, 2), (2, 1)])] {
        let (nodes, start) = (three_nodes(), start());
        nodes[0].record_route(2, Some(RouteKind::Relayed(3)), start);
        nodes[1].record_route(1, Some(RouteKind::Relayed(3)), start);
        nodes[2].record_route(1, Some(RouteKind::Reverse), start);
        nodes[2].record_route(2, Some(from_relay), start);
        let now = start + CUT_AFTER;
        nodes[..2].iter().for_each(|unit| nodes[2].merge_reports(unit.all_reports(now), now));
        assert_eq!(cut_links(&nodes[2], now), expected);
        assert!(nodes[2].links(&VOTERS, now).iter().all(|link| link.reachable));
    }
}

#[test]
fn node_that_is_down_never_counts_as_a_cut_link() {
    let (nodes, start) = (three_nodes(), start());
    exchange_hellos(&nodes, start, 0, 10, &|_, _| false);
    for second in 10..60 {
        exchange_hellos(&nodes, start, second, second + 1, &|from, to| from == 3 || to == 3);
        for node in &nodes[..2] {
            assert_eq!(cut_links(node, start + seconds(second)), [], "node {} at {second}", node.node);
        }
    }
    assert!(nodes[0].links(&VOTERS, start + seconds(59)).iter().any(|link| link.to == 3 && !link.reachable));
}

#[test]
fn a_node_that_has_just_come_back_has_no_cut_link_yet() {
    let (links, failed) = (Reachability::new(1), start());
    links.record_direct_call(2, UNREACHED, failed);
    for (running, expected) in [(0, None), (4, None), (5, Some(5))] {
        let now = failed + seconds(80 + running);
        links.merge_reports(vec![link_report(2, seconds(0), vec![(3, true, seconds(running))])], now);
        let is_cut = links.links(&VOTERS, now).into_iter().find(|link| link.is_cut);
        assert_eq!(is_cut.map(|link| link.state_age.as_secs()), expected);
    }
}

// A node that is cut off from both peers knows that it reaches neither, but not why.
#[test]
fn isolated_node_reports_no_cut_link() {
    let (nodes, start) = (three_nodes(), start());
    exchange_hellos(&nodes, start, 0, 10, &|_, _| false);
    for second in 10..60 {
        let now = start + seconds(second);
        nodes[2].record_direct_call(1, UNREACHED, now);
        nodes[2].record_direct_call(2, UNREACHED, now);
        assert_eq!(cut_links(&nodes[2], now), [], "at {second}");
    }
}

#[test]
fn link_counts_as_cut_only_with_a_majority_and_a_later_report_from_the_peer() {
    let (links, failed) = (Reachability::new(1), start());
    let now = failed + seconds(6);
    links.record_direct_call(2, UNREACHED, failed);
    let report = |age| vec![link_report(2, seconds(age), vec![(3, true, seconds(60))])];
    // The report's age may be too low by the duration of a call, so the report may predate the failure.
    links.merge_reports(report(5), now);
    assert_eq!(cut_links(&links, now), []);
    links.merge_reports(report(4), now);
    assert_eq!(cut_links(&links, now), [(1, 2)]);
    assert!(links.links(&[1, 2, 3, 4, 5], now).iter().all(|link| !link.is_cut), "two of five");
}

#[test]
fn newest_report_wins_and_own_report_is_never_replaced() {
    let (links, now) = (Reachability::new(1), start());
    let report = |age: u64, reachable| link_report(2, seconds(age), vec![(3, reachable, seconds(9))]);
    links.merge_reports(vec![report(2, false)], now);
    links.merge_reports(vec![report(5, true), link_report(1, seconds(0), vec![(2, false, seconds(9))])], now);
    let expected =
        Link { from: 2, to: 3, reachable: false, route: RouteKind::Direct, state_age: seconds(11), is_cut: false };
    assert_eq!(links.links(&VOTERS, now), [expected]);
    links.merge_reports(vec![report(1, true)], now);
    assert!(links.links(&VOTERS, now)[0].reachable);
    assert_eq!(links.all_reports(now), [report(1, true)]);
    assert_eq!(links.all_reports(now + REPORT_AGE_MAX), [], "it is too old now");
    links.merge_reports(vec![report(16, true)], now);
    links.retain_members(&BTreeSet::from([1, 2]));
    assert_eq!(links.links(&VOTERS, now), [], "3 was removed");
}

#[test]
fn moved_node_is_reported_with_the_address_where_peers_reach_it() {
    let (links, start) = (Reachability::new(1), start());
    let known = [(1, "a:1"), (2, "b:1"), (3, "c:1")];
    let moved_members = |now| links.moved_members(known.into_iter(), now);
    let of_two = |reachable, moved_addresses: &[(u64, &str)]| LinkReport {
        address: Some("x:1".to_owned()),
        moved_addresses: moved_addresses.iter().map(|(node, at)| (*node, (*at).to_owned())).collect(),
        ..link_report(2, seconds(0), vec![(1, reachable, seconds(0))])
    };
    links.record_addresses("a:1", BTreeMap::new(), start);
    links.record_direct_call(2, REACHED, start);
    links.merge_reports(vec![of_two(true, &[])], start);
    assert!(moved_members(start).is_empty(), "it is reached where the membership says");
    links.record_addresses("y:1", BTreeMap::from([(2, "x:1".to_owned())]), start);
    assert_eq!(moved_members(start), BTreeMap::from([(2, "x:1".to_owned())]), "and 2 reaches this node as it was");
    links.merge_reports(vec![of_two(true, &[(1, "y:1")])], start + seconds(1));
    assert_eq!(moved_members(start + seconds(1)).get(&1).map(String::as_str), Some("y:1"));
    let forged = LinkReport { address: Some("no address".to_owned()), ..link_report(2, seconds(0), Vec::new()) };
    links.merge_reports(vec![forged], start + seconds(2));
    assert!(moved_members(start + seconds(2)).is_empty());
    assert_eq!(links.moved_members([(1, "a:1")].into_iter(), start).len(), 1, "alone");
}

#[test]
fn peer_is_overdue_only_after_twice_its_usual_delay_and_without_a_newer_report() {
    let (links, start) = (Reachability::new(1), start());
    let at = |ms| start + Duration::from_millis(ms);
    let ask = |ms| links.response_times().record_hello_sent(2, at(ms).into());
    let answer = |ms| links.response_times().record_hello_answered(2, at(ms).into());
    let overdue = |times: [u64; 2]| times.map(|ms| links.is_hello_overdue(2, at(ms)));
    ask(0);
    assert_eq!(overdue([200, 900]), [false, false], "the first call has to connect");
    answer(900);
    ask(1_000);
    assert_eq!(overdue([1_500, 1_501]), [false, true]);
    answer(1_600);
    ask(2_000);
    assert_eq!(overdue([3_600, 3_601]), [false, true], "the false suspicion made it patient");
    answer(60_000);
    ask(61_000);
    assert_eq!(overdue([62_600, 62_601]), [false, true], "an outage teaches nothing");
    links.merge_reports(vec![link_report(2, seconds(0), Vec::new())], at(61_500));
    assert_eq!(overdue([62_601, 70_000]), [false, false], "another node has heard it since");
}

#[test]
fn forged_reports_cannot_exhaust_memory() {
    let (links, now) = (Reachability::new(1), start());
    let peers: Vec<_> = (0..200).map(|peer| (peer, true, seconds(1))).collect();
    links.merge_reports(vec![link_report(7, seconds(0), vec![(8, true, Duration::MAX)])], now);
    assert_eq!(links.links(&VOTERS, now), [], "no link is older than the machine's clock");
    for round in 0..10 {
        let link_report = (0..100).map(|node| link_report(round * 100 + node, seconds(0), peers.clone()));
        links.merge_reports(link_report.collect(), now);
    }
    for peer in 0..200 {
        links.record_direct_call(peer, REACHED, now);
    }
    let link_report = links.all_reports(now);
    assert!(link_report.len() <= NODES_MAX + 1, "{} reports", link_report.len());
    assert!(link_report.iter().all(|report| report.peers.len() <= NODES_MAX));
}
