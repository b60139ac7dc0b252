//! Tracks which links between nodes work, from this node's own calls and from the others' reports. It repairs nothing.
//! `link_probe` makes the calls.
//!
//! ```text
//! every second: Hello, from a voter to every member, from a learner to every voter
//!     request and response carry what either side knows: its own report, and those of others with their age
//! cut:          one end has not reached the other for 5 s, the other has reported since and has reached some node
//!               for as long, and this node has reports from a majority of the voters
//! also cut:     a relay has carried both directions for 5 s, although it can call one of the two ends
//! ```
//! So a node that is down does not count as a cut link, and a node that is itself cut off blames no other. Two units that accept
//! no incoming connections never had a link to lose. The reports also carry the nodes' addresses, which `addresses` uses, and
//! whether a node has provisional work to deliver, what it offers to the gateway, and its evidence about itself.
//!
//! Reports give ages instead of timestamps, because clocks differ. Above eight nodes, a Hello carries only the changed
//! reports and an eighth of the others, or their load would grow with the square of the nodes.
//!
//! The rule for relayed links keeps no history, so it also reports a link between a unit with only IPv6 and one with
//! only IPv4.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::addresses::{AddressObservation, should_store_new_address};
use super::delays::ResponseTimes;
use crate::transport::RouteKind;
use plantao_node_base::config::address;

/// How long a link must have been down to be called cut.
pub const CUT_AFTER: Duration = Duration::from_secs(5);
/// Older reports are ignored, because their node may have gone down since.
pub const REPORT_AGE_MAX: Duration = Duration::from_secs(15);
/// Limit on the reports, and the peers per report, that are stored or read from a message, so that forged reports cannot fill
/// memory.
pub(super) const NODES_MAX: usize = plantao_node_types::limits::MEMBERS_MAX;
/// Timeout of one call. A report's age omits the transit time, so the age may be too low by this much.
pub(in crate::consensus) const CALL_TIME_MAX: Duration = Duration::from_secs(2);

/// With up to this many reports, each Hello carries all of them. With more, an unchanged report is sent to a peer once in this
/// many Hellos. Two Hellos pass each way per second, so the report is still renewed long before [`REPORT_AGE_MAX`].
const REPORT_ROTATION_HELLOS: u64 = 8;
/// A report is included in every Hello for this long after one of its links changes.
const RECENT_CHANGE_WINDOW: Duration = Duration::from_secs(3);

/// Whether and how one node reaches another, and since when.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct PeerReachability {
    /// `None` while calls to the peer fail.
    route: Option<RouteKind>,
    since: Instant,
}

/// One node's report on its own calls.
#[derive(Clone, Debug)]
struct StoredReport {
    made_at: Instant,
    /// The address that the reporting node advertises.
    address: Option<String>,
    peers: BTreeMap<u64, PeerReachability>,
    /// Peers that the reporting node reaches at an address other than the one in the membership.
    moved_addresses: BTreeMap<u64, String>,
    /// Only in this node's own report: the peers whose last answer came through a relay, and that relay.
    last_relays: BTreeMap<u64, u64>,
    has_undelivered: bool,
    offer_flags: u32,
    /// Only in this node's own report. Offers expire unless they are renewed, so a hung task cannot keep them alive.
    offered_at: Instant,
}

impl StoredReport {
    /// Returns the age of the reporting node's oldest working link.
    fn connected_for(&self, now: Instant) -> Duration {
        let working = self.peers.values().filter(|reach| reach.route.is_some());
        working.map(|reach| now.saturating_duration_since(reach.since)).max().unwrap_or_default()
    }

    fn new(made_at: Instant) -> Self {
        Self {
            made_at,
            address: None,
            peers: BTreeMap::new(),
            moved_addresses: BTreeMap::new(),
            last_relays: BTreeMap::new(),
            has_undelivered: false,
            offer_flags: 0,
            offered_at: made_at,
        }
    }
}

/// A link report as nodes exchange it. It holds durations instead of times, because clocks differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LinkReport {
    /// The node that made the report.
    pub node: u64,
    pub age: Duration,
    /// The address that the node advertises. Versions that send none are called at their address in the membership.
    pub address: Option<String>,
    /// For each peer: its id, whether calls to it succeed, and how long that had been so when the report was made.
    pub peers: Vec<(u64, bool, Duration)>,
    /// The route to each peer that is reachable, but not directly.
    pub detours: BTreeMap<u64, RouteKind>,
    /// Peers that the node reaches at an address other than the one in the membership, each with that address.
    pub moved_addresses: Vec<(u64, String)>,
    /// The node's outbox holds work that has not been delivered to the cluster.
    pub has_undelivered: bool,
    /// Flags whose meaning the services above this crate define.
    pub offer_flags: u32,
}

/// One direction of a link, as the calling node reports it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Link {
    pub from: u64,
    pub to: u64,
    /// Whether `to` responds over any route.
    pub reachable: bool,
    /// The route over which `to` responds.
    pub route: RouteKind,
    /// How long the link has been in this state.
    pub state_age: Duration,
    /// The two nodes have lost the link between them, although neither is down. The module comment has the exact rule.
    pub is_cut: bool,
}

impl Link {
    /// Whether `to` responds to calls to its own address.
    pub fn is_direct(&self) -> bool {
        self.reachable && self.route == RouteKind::Direct
    }
}

/// One node's view of all links in the cluster. Cheap to clone.
#[derive(Clone)]
pub struct Reachability {
    node: u64,
    reports: Arc<Mutex<BTreeMap<u64, StoredReport>>>,
    /// Counts the Hellos to each peer.
    hello_counts: Arc<Mutex<BTreeMap<u64, u64>>>,
    /// The IP address from which each peer's last Hello came.
    caller_ips: Arc<Mutex<BTreeMap<u64, IpAddr>>>,
    response_times: Arc<Mutex<ResponseTimes>>,
}

impl Reachability {
    /// Creates the empty view of `node`.
    pub fn new(node: u64) -> Self {
        Self {
            node,
            reports: Arc::default(),
            hello_counts: Arc::default(),
            caller_ips: Arc::default(),
            response_times: Arc::default(),
        }
    }

    /// Records whether `peer` responded to a direct call from this node.
    pub fn record_direct_call(&self, peer: u64, reachable: bool, now: Instant) {
        self.record_route(peer, reachable.then_some(RouteKind::Direct), now);
    }

    /// Records the route over which `peer` responded to this node, or `None` if the call failed.
    pub(in crate::consensus) fn record_route(&self, peer: u64, route: Option<RouteKind>, now: Instant) {
        let mut reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        let own_report = reports.entry(self.node).or_insert_with(|| StoredReport::new(now));
        let known = own_report.peers.get(&peer);
        if known.is_none_or(|known| known.route != route) && (known.is_some() || own_report.peers.len() < NODES_MAX) {
            own_report.peers.insert(peer, PeerReachability { route, since: now });
            match route.map(RouteKind::relay) {
                Some(Some(relay)) => drop(own_report.last_relays.insert(peer, relay)),
                Some(None) => drop(own_report.last_relays.remove(&peer)),
                None => {}
            }
        }
    }

    /// Records this node's advertised address, and the peers that it reaches at an address other than the one in the membership.
    pub(in crate::consensus) fn record_addresses(
        &self,
        own_address: &str,
        moved_addresses: BTreeMap<u64, String>,
        now: Instant,
    ) {
        let mut reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        let report = reports.entry(self.node).or_insert_with(|| StoredReport::new(now));
        report.address = Some(own_address.to_owned());
        report.moved_addresses = moved_addresses;
    }

    /// Records whether this node's outbox holds work that has not been delivered to the cluster.
    pub fn set_has_undelivered_work(&self, has_undelivered: bool, now: Instant) {
        let mut reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        reports.entry(self.node).or_insert_with(|| StoredReport::new(now)).has_undelivered = has_undelivered;
    }

    /// Returns the nodes whose latest report says that their outbox holds undelivered work.
    pub fn nodes_with_undelivered_work(&self) -> Vec<u64> {
        let reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        reports.iter().filter(|(_, report)| report.has_undelivered).map(|(node, _)| *node).collect()
    }

    /// Sets or renews the offer flags in this node's report.
    pub fn set_offer_flags(&self, offer_flags: u32, now: Instant) {
        let mut reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        let own_report = reports.entry(self.node).or_insert_with(|| StoredReport::new(now));
        (own_report.offer_flags, own_report.offered_at) = (offer_flags, now);
    }

    /// Returns a node's latest offer flags and their age.
    pub fn offer_flags(&self, node: u64, now: Instant) -> Option<(u32, Duration)> {
        let reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        let age = |report: &StoredReport| {
            now.saturating_duration_since(if node == self.node { report.offered_at } else { report.made_at })
        };
        reports.get(&node).map(|report| (report.offer_flags, age(report)))
    }

    pub(crate) fn record_caller_ip(&self, peer: u64, source: IpAddr) {
        self.caller_ips.lock().unwrap_or_else(PoisonError::into_inner).insert(peer, source);
    }

    /// The peers that call this node's address, each with the IP address from which its calls arrive.
    pub fn caller_ips(&self) -> BTreeMap<u64, IpAddr> {
        let mut caller_ips = self.caller_ips.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        let route = |peer: &u64| reports.get(peer)?.peers.get(&self.node)?.route;
        caller_ips.retain(|peer, _| route(peer) == Some(RouteKind::Direct));
        caller_ips
    }

    /// Returns the address that `node` advertises, unless its report has expired.
    pub(in crate::consensus) fn advertised_address(&self, node: u64, now: Instant) -> Option<String> {
        let reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        let is_fresh = |report: &&StoredReport| node == self.node || now <= report.made_at + REPORT_AGE_MAX;
        reports.get(&node).filter(is_fresh)?.address.clone()
    }

    /// Returns the members whose address has changed, each with the new address that a leader may commit. See `addresses`.
    pub fn moved_members<'a>(
        &self,
        members: impl Iterator<Item = (u64, &'a str)>,
        now: Instant,
    ) -> BTreeMap<u64, String> {
        let fresh_by_node = self.fresh_reports(now);
        let fresh = |report: &StoredReport| now.saturating_duration_since(report.made_at) <= CUT_AFTER;
        let members: Vec<_> = members.collect();
        let is_alone = members.len() == 1;
        let moved = members.into_iter().filter_map(|(node, known)| {
            let advertised = fresh_by_node.get(&node)?.address.as_deref().filter(|advertised| *advertised != known)?;
            let others = fresh_by_node.iter().filter(|(from, report)| **from != node && fresh(report));
            let observations = others.filter_map(|(_, report)| {
                let reach = report.peers.get(&node)?;
                let state_age = now.saturating_duration_since(reach.since);
                let moved_address = report.moved_addresses.get(&node).map(String::as_str).filter(|at| *at != known);
                // A detour says nothing about an address.
                Some(AddressObservation {
                    reachable: reach.route == Some(RouteKind::Direct),
                    state_age,
                    moved_addresses: moved_address,
                })
            });
            let is_us = node == self.node;
            let is_detoured = fresh_by_node
                .values()
                .any(|report| fresh(report) && report.peers.get(&node).is_some_and(|it| it.route.is_some()));
            let moved = (is_us && is_alone)
                || should_store_new_address(advertised, is_us || is_detoured, &observations.collect::<Vec<_>>());
            moved.then(|| (node, advertised.to_owned()))
        });
        moved.collect()
    }

    /// Merges reports received from a peer. The newest report of each node wins, and this node's own report is never replaced.
    pub fn merge_reports(&self, link_report: Vec<LinkReport>, now: Instant) {
        let mut reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        for LinkReport { node, age, address, peers, detours, moved_addresses, has_undelivered, offer_flags } in
            link_report.into_iter().take(NODES_MAX)
        {
            let Some(made_at) = now.checked_sub(age).filter(|_| node != self.node && age <= REPORT_AGE_MAX) else {
                continue;
            };
            let is_newer = match reports.get(&node) {
                Some(known) => known.made_at < made_at,
                None => reports.len() < NODES_MAX,
            };
            if is_newer {
                let peers = peers.into_iter().take(NODES_MAX).filter_map(|(peer, reachable, state_age)| {
                    let route = reachable.then(|| detours.get(&peer).copied().unwrap_or_default());
                    Some((peer, PeerReachability { route, since: made_at.checked_sub(state_age)? }))
                });
                let moved_addresses = moved_addresses
                    .into_iter()
                    .take(NODES_MAX)
                    .filter(|(_, at)| address::check_peer_address(at).is_ok());
                let (peers, moved_addresses) = (peers.collect(), moved_addresses.collect());
                let address = address.filter(|at| address::check_peer_address(at).is_ok());
                reports.insert(
                    node,
                    StoredReport {
                        address,
                        peers,
                        moved_addresses,
                        has_undelivered,
                        offer_flags,
                        ..StoredReport::new(made_at)
                    },
                );
            }
        }
    }

    /// Returns this node's own report and all unexpired reports of other nodes.
    pub fn all_reports(&self, now: Instant) -> Vec<LinkReport> {
        Self::to_link_reports(self.fresh_reports(now), now)
    }

    /// Returns the reports for the next Hello to `peer`. Sending all of them each time would make a voter's traffic quadratic in
    /// the members.
    pub fn reports_for_peer(&self, peer: u64, now: Instant) -> Vec<LinkReport> {
        let mut reports = self.fresh_reports(now);
        if reports.len() as u64 > REPORT_ROTATION_HELLOS {
            let mut hello_counts = self.hello_counts.lock().unwrap_or_else(PoisonError::into_inner);
            hello_counts.retain(|peer, _| reports.contains_key(peer));
            // A peer without a report has just appeared and knows nothing yet, so it gets all reports.
            if reports.contains_key(&peer) {
                let turn = *hello_counts.entry(peer).and_modify(|turn| *turn += 1).or_insert(self.node);
                reports.retain(|node, report| {
                    let is_news = report.peers.values().any(|reach| now < reach.since + RECENT_CHANGE_WINDOW);
                    *node == self.node
                        || (*node != peer
                            && (is_news || node % REPORT_ROTATION_HELLOS == turn % REPORT_ROTATION_HELLOS))
                });
            }
        }
        Self::to_link_reports(reports, now)
    }

    fn to_link_reports(reports: BTreeMap<u64, StoredReport>, now: Instant) -> Vec<LinkReport> {
        reports
            .into_iter()
            .map(|(node, report)| LinkReport {
                node,
                age: now.saturating_duration_since(report.made_at),
                address: report.address,
                detours: (report.peers.iter())
                    .filter_map(|(peer, reach)| Some((*peer, reach.route.filter(|route| *route != RouteKind::Direct)?)))
                    .collect(),
                peers: report
                    .peers
                    .into_iter()
                    .map(|(peer, reach)| {
                        (peer, reach.route.is_some(), report.made_at.saturating_duration_since(reach.since))
                    })
                    .collect(),
                moved_addresses: report.moved_addresses.into_iter().collect(),
                has_undelivered: report.has_undelivered,
                offer_flags: report.offer_flags,
            })
            .collect()
    }

    /// Forgets every node that is not in `members`.
    pub fn retain_members(&self, members: &BTreeSet<u64>) {
        self.caller_ips.lock().unwrap_or_else(PoisonError::into_inner).retain(|node, _| members.contains(node));
        let mut reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        reports.retain(|node, _| members.contains(node));
        for report in reports.values_mut() {
            report.peers.retain(|peer, _| members.contains(peer));
            report.moved_addresses.retain(|peer, _| members.contains(peer));
            report.last_relays.retain(|peer, _| members.contains(peer));
        }
    }

    /// Removes the peers outside `targets` from this node's own report, because this node no longer calls them.
    pub(in crate::consensus) fn retain_called_peers(&self, targets: &BTreeSet<u64>) {
        self.response_times().retain(targets);
        if let Some(own_report) = self.reports.lock().unwrap_or_else(PoisonError::into_inner).get_mut(&self.node) {
            own_report.peers.retain(|peer, _| targets.contains(peer));
        }
    }

    pub(crate) fn response_times(&self) -> MutexGuard<'_, ResponseTimes> {
        self.response_times.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the answer of `peer` to a Hello is later than the link explains, and no node has passed on a newer report of it.
    /// This is the earliest sign that a node has stopped, but a server that stalls for a second looks the same.
    #[must_use]
    pub fn is_hello_overdue(&self, peer: u64, now: Instant) -> bool {
        let Some(since) = self.response_times().overdue_since(peer, now.into()) else { return false };
        let reports = self.reports.lock().unwrap_or_else(PoisonError::into_inner);
        reports.get(&peer).is_none_or(|report| report.made_at <= since.into_std())
    }

    /// Returns how long this node's own calls to `peer` have been failing.
    #[must_use]
    pub fn silent_for(&self, peer: u64) -> Option<Duration> {
        let fresh_by_node = self.fresh_reports(Instant::now());
        fresh_by_node
            .get(&self.node)?
            .peers
            .get(&peer)
            .filter(|reach| reach.route.is_none())
            .map(|reach| reach.since.elapsed())
    }

    /// Returns an unreachable relay through which this node last reached a peer that is also unreachable.
    #[must_use]
    pub fn lost_relay(&self) -> Option<u64> {
        let own_report = self.fresh_reports(Instant::now()).remove(&self.node)?;
        let is_silent = |node: &u64| own_report.peers.get(node).is_some_and(|reach| reach.route.is_none());
        own_report.last_relays.iter().find(|(peer, relay)| is_silent(peer) && is_silent(relay)).map(|(_, relay)| *relay)
    }

    /// Returns every reported link, ordered by node id, and marks the cut ones. `voters` must list all voters.
    pub fn links(&self, voters: &[u64], now: Instant) -> Vec<Link> {
        let fresh_by_node = self.fresh_reports(now);
        let majority = voters.iter().filter(|voter| fresh_by_node.contains_key(voter)).count() * 2 > voters.len();
        let route = |from: u64, to: u64| fresh_by_node.get(&from)?.peers.get(&to)?.route;
        let mut links = Vec::new();
        for (from, report) in &fresh_by_node {
            for (to, reach) in &report.peers {
                let state_age = now.saturating_duration_since(reach.since);
                // A report's age may be too low by the duration of a call, so only a report that much newer than the failure
                // proves life.
                let is_peer_alive =
                    || fresh_by_node.get(to).is_some_and(|theirs| theirs.made_at >= reach.since + CALL_TIME_MAX);
                let is_lost = match reach.route {
                    None => majority && is_peer_alive(),
                    Some(RouteKind::Direct | RouteKind::Reverse) => false,
                    Some(RouteKind::Relayed(relay)) => {
                        route(*to, *from).is_none_or(|back| back.relay().is_some())
                            && [*from, *to].into_iter().any(|end| route(relay, end) == Some(RouteKind::Direct))
                    }
                };
                // The time during which the peer itself was down does not count towards a cut.
                let lost_for =
                    state_age.min(fresh_by_node.get(to).map_or(Duration::ZERO, |theirs| theirs.connected_for(now)));
                let reachable = reach.route.is_some();
                let is_cut = is_lost && lost_for >= CUT_AFTER;
                let state_age = if is_cut { lost_for } else { state_age };
                links.push(Link {
                    from: *from,
                    to: *to,
                    reachable,
                    route: reach.route.unwrap_or_default(),
                    state_age,
                    is_cut,
                });
            }
        }
        links
    }

    /// Returns the unexpired reports. This node's own report is dated `now`.
    fn fresh_reports(&self, now: Instant) -> BTreeMap<u64, StoredReport> {
        let mut fresh_by_node = self.reports.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(own_report) = fresh_by_node.get_mut(&self.node) {
            own_report.made_at = now;
            if now > own_report.offered_at + REPORT_AGE_MAX {
                own_report.offer_flags = 0;
            }
        }
        fresh_by_node.retain(|_, report| now.saturating_duration_since(report.made_at) <= REPORT_AGE_MAX);
        fresh_by_node
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VOTERS: [u64; 3] = [1, 2, 3];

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

    fn is_cut(links: &Reachability, now: Instant) -> Vec<(u64, u64)> {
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
        assert_eq!(is_cut(&nodes[28], start + seconds(cut_at + 7)), [(1, 20), (20, 1)]);
    }

    #[test]
    fn every_node_reports_a_cut_link_after_five_seconds_until_it_recovers() {
        let (nodes, start) = (three_nodes(), start());
        let between = |a: u64, b: u64| (a, b) == (1, 2) || (a, b) == (2, 1);
        exchange_hellos(&nodes, start, 0, 10, &|_, _| false);
        exchange_hellos(&nodes, start, 10, 15, &between);
        for node in &nodes {
            assert_eq!(is_cut(node, start + seconds(14)), [], "node {}", node.node);
        }
        exchange_hellos(&nodes, start, 15, 60, &between);
        for node in &nodes {
            assert_eq!(is_cut(node, start + seconds(59)), [(1, 2), (2, 1)], "node {}", node.node);
            let links = node.links(&VOTERS, start + seconds(59));
            assert_eq!(links.len(), 6);
            let one = links.iter().find(|link| (link.from, link.to) == (2, 1)).map(|link| link.state_age.as_secs());
            assert_eq!(one, Some(49), "the same time on every node");
        }
        exchange_hellos(&nodes, start, 60, 63, &|_, _| false);
        for node in &nodes {
            assert_eq!(is_cut(node, start + seconds(63)), [], "node {}", node.node);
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
            assert_eq!(is_cut(node, start + seconds(29)), [(1, 2), (3, 2)], "node {}", node.node);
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
            assert_eq!(is_cut(&nodes[2], now), expected);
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
                assert_eq!(is_cut(node, start + seconds(second)), [], "node {} at {second}", node.node);
            }
        }
        assert!(nodes[0].links(&VOTERS, start + seconds(59)).iter().any(|link| link.to == 3 && !link.reachable));
    }

    #[test]
    fn a_node_that_has_just_come_back_has_no_cut_link_yet() {
        let (links, failed) = (Reachability::new(1), start());
        links.record_direct_call(2, false, failed);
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
            nodes[2].record_direct_call(1, false, now);
            nodes[2].record_direct_call(2, false, now);
            assert_eq!(is_cut(&nodes[2], now), [], "at {second}");
        }
    }

    #[test]
    fn link_counts_as_cut_only_with_a_majority_and_a_later_report_from_the_peer() {
        let (links, failed) = (Reachability::new(1), start());
        let now = failed + seconds(6);
        links.record_direct_call(2, false, failed);
        let report = |age| vec![link_report(2, seconds(age), vec![(3, true, seconds(60))])];
        // The report's age may be too low by the duration of a call, so the report may predate the failure.
        links.merge_reports(report(5), now);
        assert_eq!(is_cut(&links, now), []);
        links.merge_reports(report(4), now);
        assert_eq!(is_cut(&links, now), [(1, 2)]);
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
        links.record_direct_call(2, true, start);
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
            links.record_direct_call(peer, true, now);
        }
        let link_report = links.all_reports(now);
        assert!(link_report.len() <= NODES_MAX + 1, "{} reports", link_report.len());
        assert!(link_report.iter().all(|report| report.peers.len() <= NODES_MAX));
    }
}
