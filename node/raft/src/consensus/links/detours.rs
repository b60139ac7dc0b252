//! Decides from the link reports which detours this node needs and may take, and leaves them when a better way works.
//! `transport::tunnels` makes the connections.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};

use super::reachability::Link;
use crate::transport::{PeerChannels, RouteKind, TunnelMap};

/// How long a node keeps its control connections after the last sign that it needs them.
const CONTROL_CONNECTION_TTL: Duration = Duration::from_secs(60);
/// First pause between attempts at a direct connection. It doubles with each failure, because behind NAT no attempt succeeds.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(16);
/// Direct calls that must succeed in a row before a working detour is given up.
const SUCCESSES_MIN: u32 = 3;

/// Computes this node's [`TunnelMap`] of relays and control connections from the link reports.
pub(crate) struct DetourPlanner {
    node: u64,
    /// When another node last failed to call this node directly.
    needed_at: Option<Instant>,
}

impl DetourPlanner {
    pub(crate) const fn new(node: u64) -> Self {
        Self { node, needed_at: None }
    }

    pub(crate) fn plan_tunnels(&mut self, members: &BTreeMap<u64, String>, links: &[Link], now: Instant) -> TunnelMap {
        let node = self.node;
        // A suspended node reports nothing, so it may be unable to call this one without saying so.
        let may_fail = |link: &Link| link.from == node && link.reachable && has_no_link_reports(link.to, links);
        if links.iter().any(|link| (link.to == node && !link.is_direct()) || may_fail(link)) {
            self.needed_at = Some(now);
        }
        let own_links: Vec<&Link> = links.iter().filter(|link| link.from == node).collect();
        let others = members.keys().copied().filter(|member| *member != node);
        let control_targets = if !own_links.is_empty() && own_links.iter().all(|link| !link.is_direct()) {
            // This node calls no peer directly, so it has few link reports or none. Any member may be the one that it can call.
            others.collect()
        } else if self.needed_at.is_some_and(|needed_at| now.duration_since(needed_at) < CONTROL_CONNECTION_TTL) {
            others.filter(|member| links.iter().any(|link| link.to == *member && link.is_direct())).collect()
        } else {
            BTreeSet::new()
        };
        let relays = relays_by_member(node, members, links);
        TunnelMap { members: members.clone(), relays, control_targets, ..TunnelMap::default() }
    }
}

/// Returns, for each member, the relays through which `node` can reach it. Relays that `node` calls directly come first.
fn relays_by_member(node: u64, members: &BTreeMap<u64, String>, links: &[Link]) -> BTreeMap<u64, Vec<u64>> {
    let hops = || links.iter().filter(|link| link.reachable && link.route.relay().is_none());
    let mut first_hops: Vec<&Link> = hops().filter(|link| link.from == node).collect();
    first_hops.sort_by_key(|link| link.route);
    let mut relays: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for relay in first_hops.into_iter().map(|link| link.to) {
        // A relay that was restored from a snapshot is suspended and reports no links. It must still relay, or no majority could
        // replace it.
        let reached: Vec<u64> = match has_no_link_reports(relay, links) {
            true => members.keys().copied().filter(|member| *member != relay).collect(),
            false => hops().filter(|link| link.from == relay).map(|link| link.to).collect(),
        };
        for member in reached.into_iter().filter(|member| *member != node) {
            relays.entry(member).or_default().push(relay);
        }
    }
    relays
}

fn has_no_link_reports(node: u64, links: &[Link]) -> bool {
    links.iter().all(|link| link.from != node)
}

/// The state of the search for a better route to one node.
struct RouteSearch {
    due: Instant,
    pause: Duration,
    successes: u32,
}

/// Keeps moving connections from detours to better routes, until the future is dropped.
pub(crate) async fn keep_improving_routes(channels: &PeerChannels) {
    let mut searches: BTreeMap<u64, RouteSearch> = BTreeMap::new();
    loop {
        sleep(PAUSE_MIN).await;
        let detoured = channels.detoured_nodes();
        let now = Instant::now();
        searches.retain(|node, _| detoured.contains_key(node));
        for node in detoured.keys() {
            searches.entry(*node).or_insert(RouteSearch { due: now, pause: PAUSE_MIN, successes: 0 });
        }
        let due = searches.iter_mut().filter(|(_, search)| search.due <= now);
        join_all(due.map(|(node, search)| search.try_better_route(channels, *node, &detoured[node]))).await;
    }
}

impl RouteSearch {
    async fn try_better_route(&mut self, channels: &PeerChannels, node: u64, address: &str) {
        if channels.answers_directly(node, address).await {
            self.successes += 1;
            if self.successes >= SUCCESSES_MIN {
                channels.switch_route(node, RouteKind::Direct);
            }
            return;
        }
        *self = Self { due: Instant::now() + self.pause, pause: (self.pause * 2).min(PAUSE_MAX), successes: 0 };
        if channels.tunnels().control_connected_nodes().contains(&node) {
            channels.switch_route(node, RouteKind::Reverse);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `1>3` is a direct call, `3<1` one that node 1 makes in reverse for node 3, `1~2` is relayed, and `1x2` fails.
    fn links(text: &str) -> Vec<Link> {
        let link = |word: &str| {
            let [from, how, to] = word.as_bytes() else { panic!("{word}") };
            let route = match how {
                b'<' => RouteKind::Reverse,
                b'~' => RouteKind::Relayed(3),
                _ => RouteKind::Direct,
            };
            let (from, to) = ((from - b'0').into(), (to - b'0').into());
            Link { from, to, reachable: *how != b'x', route, state_age: Duration::ZERO, is_cut: false }
        };
        text.split(' ').map(link).collect()
    }

    fn members() -> BTreeMap<u64, String> {
        (1..=4).map(|node| (node, format!("node{node}:7402"))).collect()
    }

    #[test]
    fn control_connections_go_only_to_callable_peers_and_only_while_needed() {
        let (mut planner, start) = (DetourPlanner::new(1), Instant::now());
        let mut control_targets = |text, seconds| {
            Vec::from_iter(
                planner.plan_tunnels(&members(), &links(text), start + Duration::from_secs(seconds)).control_targets,
            )
        };
        assert_eq!(control_targets("1>2 1>3 2>1 3>1", 0), [0_u64; 0]);
        assert_eq!(control_targets("1x2 1>3 3x1 3<2 3>4", 1), [3, 4]);
        assert_eq!(control_targets("1>2 1>3 2>1 3>1", 60), [2, 3], "the direct way may fail again");
        assert_eq!(control_targets("1>2 1>3 2>1 3>1", 61), [0_u64; 0]);
        assert_eq!(control_targets("1x2 1x3", 62), [2, 3, 4], "it is cut off");
    }

    #[test]
    fn only_a_node_that_reaches_both_ends_without_a_relay_is_chosen_as_relay() {
        let relays_to_two = |text| relays_by_member(1, &members(), &links(text)).remove(&2).unwrap_or_default();
        assert_eq!(relays_to_two("1>3 3<2 1x2"), [3]);
        assert_eq!(relays_to_two("1<3 3>2 1>4 4<2"), [4, 3]);
        assert_eq!(relays_to_two("1>3 3x2 1~4 4>2"), [0_u64; 0], "node 2 is down for 3, and 4 is behind a relay");
        assert_eq!(relays_to_two("1>4 4~2"), [0_u64; 0]);
        assert_eq!(relays_to_two("1>3 1x2"), [3], "node 3 answers and reports nothing");
    }
}
