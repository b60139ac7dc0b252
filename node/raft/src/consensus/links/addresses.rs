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
const SEARCH_AFTER_SILENCE: Duration = Duration::from_secs(2);
/// First pause between two attempts. The pause doubles after each round over all candidate addresses.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The address at which this node calls one peer, and the state of the search for another one.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct PeerAddress {
    /// The peer's address in the membership.
    member: String,
    /// The address at which this node calls the peer.
    address_in_use: String,
    /// The previous value of `address_in_use`.
    previous_address: Option<String>,
    /// The advertised address that the peer had at the last attempt.
    last_advertised: Option<String>,
    silent_since: Option<Instant>,
    attempts: u32,
    not_before: Option<Instant>,
}

impl PeerAddress {
    fn new(member: String) -> Self {
        Self { address_in_use: member.clone(), member, ..Self::default() }
    }

    fn switch_address(&mut self, address: String) {
        self.previous_address = Some(std::mem::replace(&mut self.address_in_use, address));
        self.silent_since = None;
        self.attempts = 0;
        self.not_before = None;
    }
}

/// The routes to all peers. The task that sends Hello owns them.
#[derive(Default, Debug)]
pub(crate) struct AddressBook {
    peers: BTreeMap<u64, PeerAddress>,
    /// Further addresses, from the operator or from joining.
    pub(crate) hints: Vec<String>,
}

impl AddressBook {
    /// Updates the routes from the membership. A peer whose address has changed there is called at the new address.
    pub(crate) fn set_members(&mut self, members: &BTreeMap<u64, String>) {
        self.peers.retain(|node, _| members.contains_key(node));
        for (node, address) in members {
            let route = self.peers.entry(*node).or_insert_with(|| PeerAddress::new(address.clone()));
            if route.member != *address {
                route.member.clone_from(address);
                if route.address_in_use != *address {
                    route.switch_address(address.clone());
                }
            }
        }
    }

    /// Returns the address at which this node calls `peer`.
    pub(crate) fn address_in_use(&self, peer: u64) -> Option<&str> {
        self.peers.get(&peer).map(|route| route.address_in_use.as_str())
    }

    /// The peers that answer at another address than the membership has.
    pub(crate) fn moved_addresses(&self) -> BTreeMap<u64, String> {
        let moved_addresses =
            self.peers.iter().filter(|(_, route)| route.address_in_use != route.member && route.silent_since.is_none());
        moved_addresses.map(|(peer, route)| (*peer, route.address_in_use.clone())).collect()
    }

    /// Returns another address to try for `peer`, if an attempt is due. `last_advertised` is the address that the peer advertises.
    pub(crate) fn next_address_to_try(
        &mut self,
        peer: u64,
        last_advertised: Option<String>,
        now: Instant,
    ) -> Option<String> {
        let others: Vec<String> = self.peers.values().map(|route| route.member.clone()).collect();
        let route = self.peers.get_mut(&peer)?;
        if last_advertised.is_some() && last_advertised != route.last_advertised {
            // Try a newly advertised address at once.
            (route.attempts, route.not_before) = (0, None);
            route.last_advertised.clone_from(&last_advertised);
        }
        if route.not_before.is_some_and(|not_before| now < not_before) {
            return None;
        }
        let mut candidates = Vec::from_iter(last_advertised);
        if route.silent_since.is_some_and(|since| now.saturating_duration_since(since) >= SEARCH_AFTER_SILENCE) {
            candidates.extend(self.hints.iter().cloned());
            candidates.push(route.member.clone());
            candidates.extend(route.previous_address.clone());
            candidates.extend(others);
        }
        let mut seen = std::collections::BTreeSet::from([route.address_in_use.clone()]);
        candidates.retain(|candidate| seen.insert(candidate.clone()));
        let count = u32::try_from(candidates.len()).unwrap_or(u32::MAX);
        let candidate = candidates.into_iter().nth(usize::try_from(route.attempts.checked_rem(count)?).ok()?);
        let rounds = route.attempts / count;
        route.not_before = Some(now + PAUSE_MIN.saturating_mul(1 << rounds.min(8)).min(PAUSE_MAX));
        route.attempts = route.attempts.saturating_add(1);
        candidate
    }

    /// Records whether `peer` responded at its current address.
    pub(crate) fn record_response(&mut self, peer: u64, has_answered: bool, now: Instant) {
        if let Some(route) = self.peers.get_mut(&peer) {
            route.silent_since = if has_answered { None } else { route.silent_since.or(Some(now)) };
        }
    }

    /// Switches the calls to `peer` to the address where it was found.
    pub(crate) fn record_found_address(&mut self, peer: u64, address: String) {
        if let Some(route) = self.peers.get_mut(&peer).filter(|route| route.address_in_use != address) {
            route.switch_address(address);
        }
    }
}

/// One node's report on its connection to a member that may have moved.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AddressObservation<'a> {
    /// Whether the reporting node reaches the member.
    pub(crate) reachable: bool,
    /// How long `reachable` has had its current value.
    pub(crate) state_age: Duration,
    /// The address at which the member is reached, if it differs from the membership's address.
    pub(crate) moved_addresses: Option<&'a str>,
}

/// How long a node must be unreachable for all peers before its advertised address is stored without proof.
const LOST_AFTER: Duration = Duration::from_secs(10);

/// Whether the membership should store `last_advertised` as a node's address. It should if the node is reached there, or if the
/// change cuts nobody off. While any node still reaches it at the stored address, nothing changes: an address that only
/// some nodes can call, such as one on the local network, would cut off the rest.
pub(crate) fn should_store_new_address(
    last_advertised: &str,
    calls_get_through: bool,
    reports: &[AddressObservation<'_>],
) -> bool {
    let is_reached_there =
        |report: &AddressObservation<'_>| report.reachable && report.moved_addresses == Some(last_advertised);
    if reports.iter().any(|report| report.reachable && !is_reached_there(report)) {
        return false;
    }
    let lost = |report: &AddressObservation<'_>| !report.reachable && report.state_age >= LOST_AFTER;
    // A node behind NAT is never reached at its advertised address, and versions that try no other addresses never report one.
    reports.iter().any(is_reached_there) || (calls_get_through && !reports.is_empty() && reports.iter().all(lost))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CALLS_SUCCEED: bool = true;
    const CALLS_FAIL: bool = false;

    const ANSWERED: bool = true;
    const SILENT: bool = false;

    fn members(addresses: [&str; 3]) -> BTreeMap<u64, String> {
        (1..).zip(addresses.map(str::to_owned)).collect()
    }

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    #[test]
    fn advertised_address_is_tried_at_once_and_then_with_backoff() {
        let (mut routes, start) = (AddressBook::default(), Instant::now());
        routes.set_members(&members(["a:1", "b:1", "c:1"]));
        assert_eq!(routes.next_address_to_try(2, Some("b:1".to_owned()), start), None, "it is called there");
        let last_advertised = Some("x:1".to_owned());
        let attempts: Vec<u64> = (0..100)
            .filter(|second| routes.next_address_to_try(2, last_advertised.clone(), start + seconds(*second)).is_some())
            .collect();
        assert_eq!(attempts, [0, 1, 3, 7, 15, 31, 61, 91]);
        assert_eq!(
            routes.next_address_to_try(2, Some("y:1".to_owned()), start + seconds(92)).as_deref(),
            Some("y:1"),
            "news"
        );
        assert_eq!(routes.address_in_use(2), Some("b:1"), "nothing was found yet");
        routes.record_found_address(2, "y:1".to_owned());
        assert_eq!(
            (routes.address_in_use(2), routes.moved_addresses()),
            (Some("y:1"), BTreeMap::from([(2, "y:1".to_owned())]))
        );
        routes.set_members(&members(["a:1", "y:1", "c:1"]));
        assert_eq!(
            (routes.address_in_use(2), routes.moved_addresses().len()),
            (Some("y:1"), 0),
            "the membership says it, too"
        );
        routes.set_members(&members(["a:1", "z:1", "c:1"]));
        assert_eq!(routes.address_in_use(2), Some("z:1"), "the membership has news");
    }

    // All three nodes have rotated their addresses, so no node can tell another its new address.
    #[test]
    fn silent_node_is_searched_for_at_every_known_address() {
        let (mut routes, start) = (AddressBook::default(), Instant::now());
        routes.set_members(&members(["a:1", "b:1", "c:1"]));
        routes.record_response(2, SILENT, start);
        assert_eq!(routes.next_address_to_try(2, None, start + seconds(1)), None, "it may only be restarting");
        let candidates: Vec<_> =
            (2..5).filter_map(|second| routes.next_address_to_try(2, None, start + seconds(second))).collect();
        assert_eq!(candidates, ["a:1", "c:1", "a:1"]);
        routes.record_response(2, ANSWERED, start + seconds(5));
        assert_eq!(routes.next_address_to_try(2, None, start + seconds(90)), None, "it answers");
        routes.record_found_address(2, "c:1".to_owned());
        routes.record_response(2, SILENT, start + seconds(90));
        let candidates: Vec<_> =
            (92..95).filter_map(|second| routes.next_address_to_try(2, None, start + seconds(second))).collect();
        assert_eq!(candidates, ["b:1", "a:1", "b:1"], "where it was comes first");
        assert!(routes.moved_addresses().is_empty(), "it is reached nowhere");
    }

    #[test]
    fn stored_address_changes_only_if_no_peer_would_lose_the_node() {
        let observation = |reachable, state_age, moved_addresses| AddressObservation {
            reachable,
            state_age: seconds(state_age),
            moved_addresses,
        };
        let (here, is_reached_there, gone) =
            (observation(true, 9, None), observation(true, 1, Some("x:1")), observation(false, 3, None));
        for (reports, expected) in [
            (vec![], false),
            (vec![gone.clone()], false),
            (vec![is_reached_there.clone()], true),
            (vec![is_reached_there.clone(), gone.clone()], true),
            (vec![is_reached_there.clone(), here.clone()], false),
            (vec![here], false),
            (vec![is_reached_there.clone(), observation(true, 9, Some("y:1"))], false),
        ] {
            assert_eq!(should_store_new_address("x:1", CALLS_FAIL, &reports), expected, "{reports:?}");
            assert_eq!(should_store_new_address("x:1", CALLS_SUCCEED, &reports), expected, "{reports:?}");
        }
        let lost = observation(false, 10, None);
        assert!(
            should_store_new_address("x:1", CALLS_SUCCEED, &[lost.clone(), lost.clone()]),
            "a leader that nobody can call"
        );
        assert!(!should_store_new_address("x:1", CALLS_SUCCEED, &[lost.clone(), gone]));
        assert!(!should_store_new_address("x:1", CALLS_FAIL, &[lost]), "another node may be down");
    }
}
