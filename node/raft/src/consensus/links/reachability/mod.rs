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
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use super::addresses::{AddressObservation, should_store_new_address};
use super::delays::ResponseTimes;
use crate::locked::Locked as _;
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
pub(crate) const CALL_TIME_MAX: Duration = Duration::from_secs(2);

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
#[derive(Clone, Default)]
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
        Self { node, ..Self::default() }
    }

    /// Records the route over which `peer` responded to this node, or `None` if the call failed.
    pub(crate) fn record_route(&self, peer: u64, route: Option<RouteKind>, now: Instant) {
        let mut reports = self.reports.locked();
        let own_report = reports.entry(self.node).or_insert_with(|| StoredReport::new(now));
        let known = own_report.peers.get(&peer);
        if known.is_none_or(|known| known.route != route) && (known.is_some() || own_report.peers.len() < NODES_MAX) {
            own_report.peers.insert(peer, PeerReachability { route, since: now });
            match route {
                Some(RouteKind::Relayed(relay)) => drop(own_report.last_relays.insert(peer, relay)),
                Some(RouteKind::Direct | RouteKind::Reverse) => drop(own_report.last_relays.remove(&peer)),
                None => {}
            }
        }
    }

    /// Records this node's advertised address, and the peers that it reaches at an address other than the one in the membership.
    pub(crate) fn record_addresses(&self, own_address: &str, moved_addresses: BTreeMap<u64, String>, now: Instant) {
        let mut reports = self.reports.locked();
        let report = reports.entry(self.node).or_insert_with(|| StoredReport::new(now));
        report.address = Some(own_address.to_owned());
        report.moved_addresses = moved_addresses;
    }

    /// Records whether this node's outbox holds work that has not been delivered to the cluster.
    pub fn set_has_undelivered_work(&self, has_undelivered: bool, now: Instant) {
        self.reports.locked().entry(self.node).or_insert_with(|| StoredReport::new(now)).has_undelivered =
            has_undelivered;
    }

    /// Returns the nodes whose latest report says that their outbox holds undelivered work.
    pub fn nodes_with_undelivered_work(&self) -> Vec<u64> {
        self.reports.locked().iter().filter(|(_, report)| report.has_undelivered).map(|(node, _)| *node).collect()
    }

    /// Sets or renews the offer flags in this node's report.
    pub fn set_offer_flags(&self, offer_flags: u32, now: Instant) {
        let mut reports = self.reports.locked();
        let own_report = reports.entry(self.node).or_insert_with(|| StoredReport::new(now));
        (own_report.offer_flags, own_report.offered_at) = (offer_flags, now);
    }

    /// Returns a node's latest offer flags and their age.
    pub fn offer_flags(&self, node: u64, now: Instant) -> Option<(u32, Duration)> {
        let reports = self.reports.locked();
        let age = |report: &StoredReport| {
            now.saturating_duration_since(if node == self.node { report.offered_at } else { report.made_at })
        };
        reports.get(&node).map(|report| (report.offer_flags, age(report)))
    }

    pub(crate) fn record_caller_ip(&self, peer: u64, source: IpAddr) {
        self.caller_ips.locked().insert(peer, source);
    }

    /// The peers that call this node's address, each with the IP address from which its calls arrive.
    pub fn caller_ips(&self) -> BTreeMap<u64, IpAddr> {
        let mut caller_ips = self.caller_ips.locked().clone();
        let reports = self.reports.locked();
        let route = |peer: &u64| reports.get(peer)?.peers.get(&self.node)?.route;
        caller_ips.retain(|peer, _| route(peer) == Some(RouteKind::Direct));
        caller_ips
    }

    /// Returns the address that `node` advertises, unless its report has expired.
    pub(crate) fn advertised_address(&self, node: u64, now: Instant) -> Option<String> {
        let reports = self.reports.locked();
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
                let moved_addresses = report.moved_addresses.get(&node).map(String::as_str).filter(|at| *at != known);
                // A detour says nothing about an address.
                let reachable = reach.route == Some(RouteKind::Direct);
                Some(AddressObservation { reachable, state_age, moved_addresses })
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
        let mut reports = self.reports.locked();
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
                let is_valid = |at: &String| address::check_peer_address(at).is_ok();
                let moved_addresses =
                    moved_addresses.into_iter().take(NODES_MAX).filter(|(_, at)| is_valid(at)).collect();
                let peers = peers.collect();
                let address = address.filter(is_valid);
                let empty = StoredReport::new(made_at);
                let report = StoredReport { address, peers, moved_addresses, has_undelivered, offer_flags, ..empty };
                reports.insert(node, report);
            }
        }
    }

    /// Returns the reports for the next Hello to `peer`. Sending all of them each time would make a voter's traffic quadratic in
    /// the members.
    pub fn reports_for_peer(&self, peer: u64, now: Instant) -> Vec<LinkReport> {
        let mut reports = self.fresh_reports(now);
        if reports.len() as u64 > REPORT_ROTATION_HELLOS {
            let mut hello_counts = self.hello_counts.locked();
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
        let convert = |(node, report): (u64, StoredReport)| {
            let detour = |reach: &PeerReachability| reach.route.filter(|route| *route != RouteKind::Direct);
            let detours = report.peers.iter().filter_map(|(peer, reach)| Some((*peer, detour(reach)?))).collect();
            let age_of = |since| report.made_at.saturating_duration_since(since);
            let peers = report.peers.iter().map(|(peer, reach)| (*peer, reach.route.is_some(), age_of(reach.since)));
            LinkReport {
                node,
                age: now.saturating_duration_since(report.made_at),
                address: report.address,
                detours,
                peers: peers.collect(),
                moved_addresses: report.moved_addresses.into_iter().collect(),
                has_undelivered: report.has_undelivered,
                offer_flags: report.offer_flags,
            }
        };
        reports.into_iter().map(convert).collect()
    }

    /// Forgets every node that is not in `members`.
    pub fn retain_members(&self, members: &BTreeSet<u64>) {
        self.caller_ips.locked().retain(|node, _| members.contains(node));
        let mut reports = self.reports.locked();
        reports.retain(|node, _| members.contains(node));
        for report in reports.values_mut() {
            report.peers.retain(|peer, _| members.contains(peer));
            report.moved_addresses.retain(|peer, _| members.contains(peer));
            report.last_relays.retain(|peer, _| members.contains(peer));
        }
    }

    /// Removes the peers outside `targets` from this node's own report, because this node no longer calls them.
    pub(crate) fn retain_called_peers(&self, targets: &BTreeSet<u64>) {
        self.response_times().retain(targets);
        if let Some(own_report) = self.reports.locked().get_mut(&self.node) {
            own_report.peers.retain(|peer, _| targets.contains(peer));
        }
    }

    pub(crate) fn response_times(&self) -> MutexGuard<'_, ResponseTimes> {
        self.response_times.locked()
    }

    /// Whether the answer of `peer` to a Hello is later than the link explains, and no node has passed on a newer report of it.
    /// This is the earliest sign that a node has stopped, but a server that stalls for a second looks the same.
    #[must_use]
    pub fn is_hello_overdue(&self, peer: u64, now: Instant) -> bool {
        let Some(since) = self.response_times().overdue_since(peer, now.into()) else { return false };
        self.reports.locked().get(&peer).is_none_or(|report| report.made_at <= since.into_std())
    }

    /// Returns how long this node's own calls to `peer` have been failing.
    #[must_use]
    pub fn silent_for(&self, peer: u64) -> Option<Duration> {
        let reach = *self.fresh_reports(Instant::now()).get(&self.node)?.peers.get(&peer)?;
        reach.route.is_none().then(|| reach.since.elapsed())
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
                let route = reach.route.unwrap_or_default();
                links.push(Link { from: *from, to: *to, reachable, route, state_age, is_cut });
            }
        }
        links
    }

    /// Returns the unexpired reports. This node's own report is dated `now`.
    fn fresh_reports(&self, now: Instant) -> BTreeMap<u64, StoredReport> {
        let mut fresh_by_node = self.reports.locked().clone();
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
mod tests;
