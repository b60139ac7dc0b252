//! Finds peers that answer at another address than the one in the membership, for example because a provider gave a
//! unit a new address, or because two units swapped theirs.
//!
//! ```text
//! every Hello: "I am to be called at …" ─► others ask there ─► the certificate is that node's ─► their calls go there
//! a member is silent ─► it is looked for where the operator says and where other members were, one address after the other
//! leader: nobody reaches the node where the membership says ─► the membership says what the node says (`members`)
//! ```
//! An address only says where to try. The certificate proves which node answers there.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// How long a member must be silent before this node searches addresses that the member did not advertise.
const SILENT: Duration = Duration::from_secs(2);
/// First pause between two attempts. The pause doubles after each round over all candidate addresses.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The address at which this node calls one peer, and the state of the search for another one.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Route {
    /// The peer's address in the membership.
    member: String,
    /// The address at which this node calls the peer.
    at: String,
    /// The previous value of `at`.
    before: Option<String>,
    /// The advertised address that the peer had at the last attempt.
    last_advertised: Option<String>,
    silent_since: Option<Instant>,
    tries: u32,
    not_before: Option<Instant>,
}

impl Route {
    fn new(member: String) -> Self {
        let at = member.clone();
        Self { member, at, before: None, last_advertised: None, silent_since: None, tries: 0, not_before: None }
    }

    fn switch_address(&mut self, address: String) {
        let before = std::mem::replace(&mut self.at, address);
        self.before = Some(before);
        self.silent_since = None;
        self.tries = 0;
        self.not_before = None;
    }
}

/// The routes to all peers. The task that sends Hello owns them.
#[derive(Default, Debug)]
pub(in crate::consensus) struct Routes {
    known: BTreeMap<u64, Route>,
    /// Further addresses, from the operator or from joining.
    pub(super) hints: Vec<String>,
}

impl Routes {
    /// Updates the routes from the membership. A peer whose address has changed there is called at the new address.
    pub(in crate::consensus) fn follow(&mut self, members: &BTreeMap<u64, String>) {
        self.known.retain(|node, _| members.contains_key(node));
        for (node, address) in members {
            let route = self.known.entry(*node).or_insert_with(|| Route::new(address.clone()));
            if route.member != *address {
                route.member.clone_from(address);
                if route.at != *address {
                    route.switch_address(address.clone());
                }
            }
        }
    }

    /// Returns the address at which this node calls `peer`.
    pub(in crate::consensus) fn at(&self, peer: u64) -> Option<&str> {
        self.known.get(&peer).map(|route| route.at.as_str())
    }

    /// The peers that answer at another address than the membership has.
    pub(in crate::consensus) fn elsewhere(&self) -> BTreeMap<u64, String> {
        let elsewhere = self.known.iter().filter(|(_, route)| route.at != route.member && route.silent_since.is_none());
        elsewhere.map(|(peer, route)| (*peer, route.at.clone())).collect()
    }

    /// Returns another address to try for `peer`, if an attempt is due. `last_advertised` is the address that the peer advertises.
    pub(in crate::consensus) fn other(
        &mut self,
        peer: u64,
        last_advertised: Option<String>,
        now: Instant,
    ) -> Option<String> {
        let others: Vec<String> = self.known.values().map(|route| route.member.clone()).collect();
        let route = self.known.get_mut(&peer)?;
        if last_advertised.is_some() && last_advertised != route.last_advertised {
            // Try a newly advertised address at once.
            (route.tries, route.not_before) = (0, None);
            route.last_advertised.clone_from(&last_advertised);
        }
        if route.not_before.is_some_and(|not_before| now < not_before) {
            return None;
        }
        let mut places = Vec::from_iter(last_advertised);
        if route.silent_since.is_some_and(|since| now.saturating_duration_since(since) >= SILENT) {
            places.extend(self.hints.iter().cloned());
            places.push(route.member.clone());
            places.extend(route.before.clone());
            places.extend(others);
        }
        let mut seen = std::collections::BTreeSet::from([route.at.clone()]);
        places.retain(|place| seen.insert(place.clone()));
        let count = u32::try_from(places.len()).unwrap_or(u32::MAX);
        let place = places.into_iter().nth(usize::try_from(route.tries.checked_rem(count)?).ok()?);
        let rounds = route.tries / count;
        route.not_before = Some(now + PAUSE.saturating_mul(1 << rounds.min(8)).min(PAUSE_MAX));
        route.tries = route.tries.saturating_add(1);
        place
    }

    /// Records whether `peer` responded at its current address.
    pub(in crate::consensus) fn note(&mut self, peer: u64, answered: bool, now: Instant) {
        if let Some(route) = self.known.get_mut(&peer) {
            route.silent_since = if answered { None } else { route.silent_since.or(Some(now)) };
        }
    }

    /// Switches the calls to `peer` to the address where it was found.
    pub(in crate::consensus) fn found(&mut self, peer: u64, address: String) {
        if let Some(route) = self.known.get_mut(&peer).filter(|route| route.at != address) {
            route.switch_address(address);
        }
    }
}

/// One node's report on its connection to a member that may have moved.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(in crate::consensus) struct RouteReport<'a> {
    /// Whether the reporting node reaches the member.
    pub(in crate::consensus) reachable: bool,
    /// How long `reachable` has had its current value.
    pub(in crate::consensus) lasting: Duration,
    /// The address at which the member is reached, if it differs from the membership's address.
    pub(in crate::consensus) elsewhere: Option<&'a str>,
}

/// How long a node must be unreachable for all peers before its advertised address is stored without proof.
const LOST_AFTER: Duration = Duration::from_secs(10);

/// Whether the membership should store `last_advertised` as a node's address. It should if the node is reached there, or if the
/// change cuts nobody off. While any node still reaches it at the stored address, nothing changes: an address that only
/// some nodes can call, such as one on the local network, would cut off the rest.
pub(in crate::consensus) fn has_moved(
    last_advertised: &str,
    calls_get_through: bool,
    sights: &[RouteReport<'_>],
) -> bool {
    let there = |sight: &RouteReport<'_>| sight.reachable && sight.elsewhere == Some(last_advertised);
    if sights.iter().any(|sight| sight.reachable && !there(sight)) {
        return false;
    }
    let lost = |sight: &RouteReport<'_>| !sight.reachable && sight.lasting >= LOST_AFTER;
    // A node behind NAT is never reached at its advertised address, and versions that try no other addresses never report one.
    sights.iter().any(there) || (calls_get_through && !sights.is_empty() && sights.iter().all(lost))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members(addresses: [&str; 3]) -> BTreeMap<u64, String> {
        (1..).zip(addresses.map(str::to_owned)).collect()
    }

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    #[test]
    fn advertised_address_is_tried_at_once_and_then_with_backoff() {
        let (mut routes, start) = (Routes::default(), Instant::now());
        routes.follow(&members(["a:1", "b:1", "c:1"]));
        assert_eq!(routes.other(2, Some("b:1".to_owned()), start), None, "it is called there");
        let last_advertised = Some("x:1".to_owned());
        let tries: Vec<u64> = (0..100)
            .filter(|second| routes.other(2, last_advertised.clone(), start + seconds(*second)).is_some())
            .collect();
        assert_eq!(tries, [0, 1, 3, 7, 15, 31, 61, 91]);
        assert_eq!(routes.other(2, Some("y:1".to_owned()), start + seconds(92)).as_deref(), Some("y:1"), "news");
        assert_eq!(routes.at(2), Some("b:1"), "nothing was found yet");
        routes.found(2, "y:1".to_owned());
        assert_eq!((routes.at(2), routes.elsewhere()), (Some("y:1"), BTreeMap::from([(2, "y:1".to_owned())])));
        routes.follow(&members(["a:1", "y:1", "c:1"]));
        assert_eq!((routes.at(2), routes.elsewhere().len()), (Some("y:1"), 0), "the membership says it, too");
        routes.follow(&members(["a:1", "z:1", "c:1"]));
        assert_eq!(routes.at(2), Some("z:1"), "the membership has news");
    }

    // All three nodes have rotated their addresses, so no node can tell another its new address.
    #[test]
    fn silent_node_is_searched_for_at_every_known_address() {
        let (mut routes, start) = (Routes::default(), Instant::now());
        routes.follow(&members(["a:1", "b:1", "c:1"]));
        routes.note(2, false, start);
        assert_eq!(routes.other(2, None, start + seconds(1)), None, "it may only be restarting");
        let places: Vec<_> = (2..5).filter_map(|second| routes.other(2, None, start + seconds(second))).collect();
        assert_eq!(places, ["a:1", "c:1", "a:1"]);
        routes.note(2, true, start + seconds(5));
        assert_eq!(routes.other(2, None, start + seconds(90)), None, "it answers");
        routes.found(2, "c:1".to_owned());
        routes.note(2, false, start + seconds(90));
        let places: Vec<_> = (92..95).filter_map(|second| routes.other(2, None, start + seconds(second))).collect();
        assert_eq!(places, ["b:1", "a:1", "b:1"], "where it was comes first");
        assert!(routes.elsewhere().is_empty(), "it is reached nowhere");
    }

    #[test]
    fn stored_address_changes_only_if_no_peer_would_lose_the_node() {
        let seen = |reachable, lasting, elsewhere| RouteReport { reachable, lasting: seconds(lasting), elsewhere };
        let (here, there, gone) = (seen(true, 9, None), seen(true, 1, Some("x:1")), seen(false, 3, None));
        for (sights, expected) in [
            (vec![], false),
            (vec![gone.clone()], false),
            (vec![there.clone()], true),
            (vec![there.clone(), gone.clone()], true),
            (vec![there.clone(), here.clone()], false),
            (vec![here], false),
            (vec![there.clone(), seen(true, 9, Some("y:1"))], false),
        ] {
            assert_eq!(has_moved("x:1", false, &sights), expected, "{sights:?}");
            assert_eq!(has_moved("x:1", true, &sights), expected, "{sights:?}");
        }
        let lost = seen(false, 10, None);
        assert!(has_moved("x:1", true, &[lost.clone(), lost.clone()]), "a leader that nobody can call");
        assert!(!has_moved("x:1", true, &[lost.clone(), gone]));
        assert!(!has_moved("x:1", false, &[lost]), "another node may be down");
    }
}
