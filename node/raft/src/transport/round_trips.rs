//! Round-trip times to other nodes, which extend timeouts on high-latency links. The Hellos of `consensus` measure them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

use crate::locked::Locked as _;

/// Round trips are capped at this value, so that timeouts cannot grow without bound.
pub const ROUND_TRIP_MAX: Duration = Duration::from_secs(2);
/// The default timeouts already allow for a round trip of this length.
const NEGLIGIBLE_ROUND_TRIP: Duration = Duration::from_millis(100);
/// Measurements are kept this long, because reconnecting after an outage of a high-latency link needs the longer timeouts.
const MEASUREMENT_TTL: Duration = Duration::from_secs(600);

#[derive(Clone, Copy, Default, Debug)]
struct PeerRoundTrips {
    /// The round trip to the peer. It is the shorter of the last two calls, because one call may have had to connect first.
    own: Duration,
    latest: Duration,
    /// The longest round trip that the peer has measured to any node.
    reported: Duration,
}

/// The latest measurements by peer. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct RoundTrips {
    by_peer: Arc<Mutex<BTreeMap<u64, (PeerRoundTrips, Instant)>>>,
}

impl RoundTrips {
    /// Records the duration of a call to `peer`.
    pub fn record_round_trip(&self, peer: u64, duration: Duration) {
        self.update_peer(peer, |trips| {
            (trips.own, trips.latest) = (duration.min(trips.latest), duration.min(ROUND_TRIP_MAX))
        });
    }

    /// Records the [`Self::longest_measured_ms`] that `peer` reported.
    pub fn record_reported_longest(&self, peer: u64, longest_ms: u32) {
        self.update_peer(peer, |trips| trips.reported = Duration::from_millis(longest_ms.into()).min(ROUND_TRIP_MAX));
    }

    /// The longest round trip that this node has measured itself.
    pub fn longest_measured_ms(&self) -> u32 {
        let longest = self.by_peer.locked().values().map(|(trips, _)| trips.own).max().unwrap_or_default();
        u32::try_from(longest.as_millis()).unwrap_or(u32::MAX)
    }

    /// Returns the round trip to `peer`, or zero on a low-latency link.
    pub fn to_peer(&self, peer: u64) -> Duration {
        zero_if_negligible(self.by_peer.locked().get(&peer).map(|(trips, _)| trips.own))
    }

    /// Returns the earliest time at which `peer` may have sent a message that arrives `now`. Without this correction, two nodes
    /// would keep a dead node's report fresh by passing it back and forth.
    pub fn earliest_send_time(&self, peer: u64, now: std::time::Instant) -> std::time::Instant {
        now.checked_sub(self.to_peer(peer)).unwrap_or(now)
    }

    /// Returns the longest round trip between any two nodes, or zero if all links have low latency.
    pub fn longest(&self) -> Duration {
        zero_if_negligible(self.by_peer.locked().values().map(|(trips, _)| trips.own.max(trips.reported)).max())
    }

    fn update_peer(&self, peer: u64, change: impl FnOnce(&mut PeerRoundTrips)) {
        let mut table = self.by_peer.locked();
        let now = Instant::now();
        table.retain(|_, (_, at)| now < *at + MEASUREMENT_TTL);
        if table.len() < plantao_node_types::limits::MEMBERS_MAX || table.contains_key(&peer) {
            let (trips, at) = table.entry(peer).or_insert((PeerRoundTrips::default(), now));
            change(trips);
            *at = now;
        }
    }
}

fn zero_if_negligible(round_trip: Option<Duration>) -> Duration {
    round_trip.filter(|trip| *trip > NEGLIGIBLE_ROUND_TRIP).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_round_trip_is_ignored_and_longest_includes_peers_reports() {
        let (trips, ms) = (RoundTrips::default(), Duration::from_millis);
        trips.record_round_trip(2, ms(40));
        trips.record_round_trip(2, ms(1_900));
        assert_eq!([trips.to_peer(2), trips.to_peer(3), trips.longest()], [Duration::ZERO; 3]);
        trips.record_reported_longest(2, 800);
        assert_eq!((trips.to_peer(2), trips.longest(), trips.longest_measured_ms()), (Duration::ZERO, ms(800), 40));
        trips.record_round_trip(3, ms(60_000));
        trips.record_round_trip(3, ms(60_000));
        assert_eq!([trips.to_peer(3), trips.longest()], [ROUND_TRIP_MAX; 2]);
    }
}
