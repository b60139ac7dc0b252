//! Tracks the offsets of the other nodes' clocks, measured from the timestamps in heartbeats. This module decides
//! nothing.

use crate::locked::Locked as _;
use plantao_net::time::signed_millis;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use super::steady::SteadyClock;
use plantao_node_base::clock::SharedClock;
use plantao_node_types::limits::MEMBERS_MAX;
use plantao_node_types::planted::{Bug, planted};

/// Older measurements are ignored.
pub const SAMPLE_TTL: Duration = Duration::from_secs(60);

/// One measurement of a peer's clock offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PeerClock {
    /// The peer's clock minus this node's, in milliseconds.
    pub offset_ms: i64,
    /// The possible error of the offset, usually half of the round trip.
    pub uncertainty: Duration,
    pub measured_at: Instant,
}

impl PeerClock {
    /// Returns the part of the offset that the measurement's uncertainty cannot explain.
    pub fn offset_beyond_uncertainty_ms(&self) -> i64 {
        let uncertainty_ms = signed_millis(self.uncertainty);
        let certain_ms = self.offset_ms.saturating_abs().saturating_sub(uncertainty_ms).max(0);
        if self.offset_ms < 0 { -certain_ms } else { certain_ms }
    }
}

/// A node's two clocks as an append or its response carries them, in milliseconds UTC.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ClockReadings {
    pub(crate) wall_ms: i64,
    /// The [`SteadyClock`], or 0 if the node has no steady time yet.
    pub(crate) steady_ms: i64,
}

/// One reading of a peer's clock, and when this node received it.
#[derive(Clone, Copy)]
struct ClockSample {
    peer_ms: i64,
    /// This node's clock when the reading arrived.
    local_ms: i64,
    uncertainty: Duration,
    received_at: Instant,
}

/// The latest clock reading of each peer. Cheap to clone.
///
/// The table stores readings and computes the offset on each query, because this node's own clock may be the one that
/// moves. A leader whose clock jumps therefore notices at once, not after the next heartbeats.
#[derive(Clone)]
pub struct PeerClocks {
    clock: SharedClock,
    table: Arc<Mutex<BTreeMap<u64, ClockSample>>>,
    steady_clock: SteadyClock,
}

impl PeerClocks {
    pub fn new(clock: SharedClock) -> Self {
        Self { clock, table: Arc::default(), steady_clock: SteadyClock::default() }
    }

    /// This node's time, as it is sent to others, in milliseconds UTC.
    pub fn now_ms(&self) -> i64 {
        self.clock.now().millis()
    }

    /// Reads this node's own clocks, to send them to a peer.
    pub(crate) fn readings(&self) -> ClockReadings {
        ClockReadings { wall_ms: self.now_ms(), steady_ms: self.steady_clock.to_wire(tokio::time::Instant::now()) }
    }

    /// Returns the steady clock, which ignores jumps of the wall clocks.
    pub(crate) fn steady_clock(&self) -> &SteadyClock {
        &self.steady_clock
    }

    /// Records the time in a peer's response. The peer read its clock at some point between `sent` and now.
    pub fn record_response_time(&self, peer: u64, peer_ms: i64, sent_at: Instant) {
        let uncertainty = sent_at.elapsed() / 2;
        let halfway = signed_millis(uncertainty);
        self.record_sample(peer, peer_ms.saturating_add(halfway), uncertainty);
    }

    /// Records the time in a peer's request. The transit time is unknown, so the reading is used only if there is no recent one.
    pub fn record_request_time(&self, peer: u64, peer_ms: i64) {
        let is_fresh = self.table.locked().get(&peer).is_some_and(|known| known.received_at.elapsed() < SAMPLE_TTL / 6);

        if !is_fresh {
            self.record_sample(peer, peer_ms, Duration::from_secs(1));
        }
    }

    fn record_sample(&self, peer: u64, peer_ms: i64, uncertainty: Duration) {
        let mut table = self.table.locked();
        if table.len() < MEMBERS_MAX || table.contains_key(&peer) {
            let local_ms = self.now_ms();
            table.insert(peer, ClockSample { peer_ms, local_ms, uncertainty, received_at: Instant::now() });
        }
    }

    /// Returns the current offset of a peer's clock, computed from its last reading, unless that reading has expired.
    pub fn get(&self, peer: u64) -> Option<PeerClock> {
        let sample = *self.table.locked().get(&peer)?;
        let age = sample.received_at.elapsed();
        let elapsed_ms = signed_millis(age);
        let local_ms =
            if planted(Bug::OwnJumpIgnored) { sample.local_ms.saturating_add(elapsed_ms) } else { self.now_ms() };
        (age <= SAMPLE_TTL).then(|| PeerClock {
            offset_ms: sample.peer_ms.saturating_add(elapsed_ms).saturating_sub(local_ms),
            uncertainty: sample.uncertainty,
            measured_at: sample.received_at,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::clock::ScriptedClock;

    /// Checks an offset with a tolerance. The scripted clock stands still while the peer's time advances, so an offset may grow
    /// by the time since `started_at`, and by half as much again where half of the round trip is added.
    fn is_offset_near(offset_ms: i64, from_ms: i64, started_at: Instant) -> bool {
        let passed = i64::try_from(started_at.elapsed().as_millis()).unwrap() + 1;
        (from_ms..=from_ms + 2 * passed).contains(&offset_ms)
    }

    #[test]
    fn offset_is_the_peers_clock_minus_the_local_clock() {
        let started_at = Instant::now();
        let clock = Arc::new(ScriptedClock::new(1_000_000));
        let clocks = PeerClocks::new(clock.clone());
        let offset = |peer| clocks.get(peer).unwrap().offset_ms;
        let certain = |peer| clocks.get(peer).unwrap().offset_beyond_uncertainty_ms();
        assert_eq!(clocks.get(2), None);
        clocks.record_response_time(2, 1_007_000, Instant::now());
        assert!(is_offset_near(offset(2), 7_000, started_at), "{}", offset(2));
        // A message of unknown age does not replace a measurement.
        clocks.record_request_time(2, 5);
        assert!(is_offset_near(offset(2), 7_000, started_at), "{}", offset(2));
        clocks.record_request_time(3, 998_000);
        assert!(is_offset_near(offset(3), -2_000, started_at), "{}", offset(3));
        assert!(
            is_offset_near(certain(3), -1_000, started_at),
            "it may have been under way for a second: {}",
            certain(3)
        );
        clocks.record_request_time(4, 1_000_500);
        assert!(is_offset_near(certain(4), 0, started_at), "{}", certain(4));
    }

    // Otherwise a leader would stamp entries by its wrong clock until the next heartbeat responses, and cluster time never goes
    // back.
    #[test]
    fn jump_of_the_local_clock_changes_the_offsets_at_once() {
        let started_at = Instant::now();
        let clock = Arc::new(ScriptedClock::new(1_000_000));
        let clocks = PeerClocks::new(clock.clone());
        clocks.record_response_time(2, 1_000_000, Instant::now());
        for jump in [3_600_000, -3_600_000] {
            clock.set(1_000_000 + jump);
            let offset = clocks.get(2).unwrap().offset_ms;
            assert!(is_offset_near(offset, -jump, started_at), "{offset}");
        }
    }

    #[test]
    fn peer_clock_table_is_bounded() {
        let clocks = PeerClocks::new(Arc::new(ScriptedClock::new(0)));
        for peer in 0..1_000 {
            clocks.record_response_time(peer, 0, Instant::now());
        }
        assert!(clocks.get(0).is_some());
        assert!(clocks.get(999).is_none());
    }
}
