//! The round trips to other nodes, by which time limits grow on long lines. The Hellos of `consensus` measure them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Time limits grow no further than for this round trip.
pub const ROUND_TRIP_MAX: Duration = Duration::from_secs(2);
/// The usual time limits have room for this much.
const SHORT: Duration = Duration::from_millis(100);
/// A long line stays long during an outage, and connecting again needs the longer limits.
const KEPT_FOR: Duration = Duration::from_secs(600);

#[derive(Clone, Copy, Default, Debug)]
struct Trips {
    /// From this node to the peer: the shorter of the last two calls, because one may have had to connect first.
    own: Duration,
    latest: Duration,
    /// The longest that the peer has measured to any node.
    told: Duration,
}

/// The latest measurements by peer. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct RoundTrips(Arc<Mutex<BTreeMap<u64, (Trips, Instant)>>>);

impl RoundTrips {
    /// A call to `peer` took this long.
    pub fn note(&self, peer: u64, took: Duration) {
        self.change(peer, |trips| (trips.own, trips.latest) = (took.min(trips.latest), took.min(ROUND_TRIP_MAX)));
    }

    /// `peer` has told its [`Self::longest_own_ms`].
    pub fn note_told(&self, peer: u64, longest_ms: u32) {
        self.change(peer, |trips| trips.told = Duration::from_millis(longest_ms.into()).min(ROUND_TRIP_MAX));
    }

    /// The longest round trip that this node has measured itself.
    pub fn longest_own_ms(&self) -> u32 {
        let longest = self.table().values().map(|(trips, _)| trips.own).max().unwrap_or_default();
        u32::try_from(longest.as_millis()).unwrap_or(u32::MAX)
    }

    /// The round trip to `peer`; zero on a short line.
    pub fn to(&self, peer: u64) -> Duration {
        long(self.table().get(&peer).map(|(trips, _)| trips.own))
    }

    /// The earliest time at which `peer` may have sent what arrives `now`. Without it, two nodes would keep the report of a dead
    /// one young by telling it to each other.
    pub fn sent_at(&self, peer: u64, now: std::time::Instant) -> std::time::Instant {
        now.checked_sub(self.to(peer)).unwrap_or(now)
    }

    /// The longest round trip between any two nodes; zero if all lines are short.
    pub fn longest(&self) -> Duration {
        long(self.table().values().map(|(trips, _)| trips.own.max(trips.told)).max())
    }

    fn change(&self, peer: u64, change: impl FnOnce(&mut Trips)) {
        let (mut table, now) = (self.table(), Instant::now());
        table.retain(|_, (_, at)| now < *at + KEPT_FOR);
        if table.len() < plantao_domain::bounds::MEMBERS_MAX || table.contains_key(&peer) {
            let (trips, at) = table.entry(peer).or_insert((Trips::default(), now));
            change(trips);
            *at = now;
        }
    }

    fn table(&self) -> MutexGuard<'_, BTreeMap<u64, (Trips, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn long(round_trip: Option<Duration>) -> Duration {
    round_trip.filter(|trip| *trip > SHORT).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_lines_change_no_limit_and_a_long_one_is_known_by_hearsay() {
        let (trips, ms) = (RoundTrips::default(), Duration::from_millis);
        trips.note(2, ms(40));
        trips.note(2, ms(1_900));
        assert_eq!([trips.to(2), trips.to(3), trips.longest()], [Duration::ZERO; 3]);
        trips.note_told(2, 800);
        assert_eq!((trips.to(2), trips.longest(), trips.longest_own_ms()), (Duration::ZERO, ms(800), 40));
        trips.note(3, ms(60_000));
        trips.note(3, ms(60_000));
        assert_eq!([trips.to(3), trips.longest()], [ROUND_TRIP_MAX; 2]);
    }
}
