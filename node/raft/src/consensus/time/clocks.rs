//! Tracks the offsets of the other nodes' clocks, measured from the timestamps in heartbeats. This module decides
//! nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::steady::SteadyClock;
use plantao_domain::bounds::MEMBERS_MAX;
use plantao_domain::planted::{Bug, planted};
use plantao_node_base::clock::SharedClock;

/// Older measurements are ignored.
pub const AGE_MAX: Duration = Duration::from_secs(60);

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
    pub fn certain_offset_ms(&self) -> i64 {
        let doubt = i64::try_from(self.uncertainty.as_millis()).unwrap_or(i64::MAX);
        let sure = self.offset_ms.saturating_abs().saturating_sub(doubt).max(0);
        if self.offset_ms < 0 { -sure } else { sure }
    }
}

/// One reading of a peer's clock, and when this node received it.
#[derive(Clone, Copy)]
struct ClockSample {
    theirs_ms: i64,
    /// This node's clock when the reading arrived.
    ours_ms: i64,
    uncertainty: Duration,
    at: Instant,
}

/// The latest clock reading of each peer. Cheap to clone.
///
/// The table stores readings and computes the offset on each query, because this node's own clock may be the one that
/// moves. A leader whose clock jumps therefore notices at once, not after the next heartbeats.
#[derive(Clone)]
pub struct PeerClocks {
    clock: SharedClock,
    table: Arc<Mutex<BTreeMap<u64, ClockSample>>>,
    steady: SteadyClock,
}

impl PeerClocks {
    pub fn new(clock: SharedClock) -> Self {
        Self { clock, table: Arc::default(), steady: SteadyClock::default() }
    }

    /// This node's time, as it is sent to others, in milliseconds UTC.
    pub fn now_ms(&self) -> i64 {
        self.clock.now().millis()
    }

    /// Returns the steady clock, which ignores jumps of the wall clocks.
    pub(in crate::consensus) fn steady(&self) -> &SteadyClock {
        &self.steady
    }

    /// Records the time in a peer's response. The peer read its clock at some point between `sent` and now.
    pub fn note_answer(&self, peer: u64, theirs_ms: i64, sent: Instant) {
        let uncertainty = sent.elapsed() / 2;
        let halfway = i64::try_from(uncertainty.as_millis()).unwrap_or(i64::MAX);
        self.note(peer, theirs_ms.saturating_add(halfway), uncertainty);
    }

    /// Records the time in a peer's request. The transit time is unknown, so the reading is used only if there is no recent one.
    pub fn note_message(&self, peer: u64, theirs_ms: i64) {
        let table = self.table.lock().unwrap_or_else(PoisonError::into_inner);
        let fresh = table.get(&peer).is_some_and(|known| known.at.elapsed() < AGE_MAX / 6);
        drop(table);
        if !fresh {
            self.note(peer, theirs_ms, Duration::from_secs(1));
        }
    }

    fn note(&self, peer: u64, theirs_ms: i64, uncertainty: Duration) {
        let mut table = self.table.lock().unwrap_or_else(PoisonError::into_inner);
        if table.len() < MEMBERS_MAX || table.contains_key(&peer) {
            let ours_ms = self.now_ms();
            table.insert(peer, ClockSample { theirs_ms, ours_ms, uncertainty, at: Instant::now() });
        }
    }

    /// Returns the current offset of a peer's clock, computed from its last reading, unless that reading has expired.
    pub fn get(&self, peer: u64) -> Option<PeerClock> {
        let heard = *self.table.lock().unwrap_or_else(PoisonError::into_inner).get(&peer)?;
        let age = heard.at.elapsed();
        let gone = i64::try_from(age.as_millis()).unwrap_or(i64::MAX);
        let ours_ms = if planted(Bug::OwnJumpIgnored) { heard.ours_ms.saturating_add(gone) } else { self.now_ms() };
        (age <= AGE_MAX).then(|| PeerClock {
            offset_ms: heard.theirs_ms.saturating_add(gone).saturating_sub(ours_ms),
            uncertainty: heard.uncertainty,
            measured_at: heard.at,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::clock::ScriptedClock;

    /// Checks an offset with a tolerance. The scripted clock stands still while the peer's time advances, so an offset may grow
    /// by the time since `begun`, and by half as much again where half of the round trip is added.
    fn grown(offset_ms: i64, from_ms: i64, begun: Instant) -> bool {
        let passed = i64::try_from(begun.elapsed().as_millis()).unwrap() + 1;
        (from_ms..=from_ms + 2 * passed).contains(&offset_ms)
    }

    #[test]
    fn offset_is_the_peers_clock_minus_the_local_clock() {
        let begun = Instant::now();
        let clock = Arc::new(ScriptedClock::new(1_000_000));
        let clocks = PeerClocks::new(clock.clone());
        let offset = |peer| clocks.get(peer).unwrap().offset_ms;
        let certain = |peer| clocks.get(peer).unwrap().certain_offset_ms();
        assert_eq!(clocks.get(2), None);
        clocks.note_answer(2, 1_007_000, Instant::now());
        assert!(grown(offset(2), 7_000, begun), "{}", offset(2));
        // A message of unknown age does not replace a measurement.
        clocks.note_message(2, 5);
        assert!(grown(offset(2), 7_000, begun), "{}", offset(2));
        clocks.note_message(3, 998_000);
        assert!(grown(offset(3), -2_000, begun), "{}", offset(3));
        assert!(grown(certain(3), -1_000, begun), "it may have been under way for a second: {}", certain(3));
        clocks.note_message(4, 1_000_500);
        assert!(grown(certain(4), 0, begun), "{}", certain(4));
    }

    // Otherwise a leader would stamp entries by its wrong clock until the next heartbeat responses, and cluster time never goes
    // back.
    #[test]
    fn jump_of_the_local_clock_changes_the_offsets_at_once() {
        let begun = Instant::now();
        let clock = Arc::new(ScriptedClock::new(1_000_000));
        let clocks = PeerClocks::new(clock.clone());
        clocks.note_answer(2, 1_000_000, Instant::now());
        for jump in [3_600_000, -3_600_000] {
            clock.set(1_000_000 + jump);
            let offset = clocks.get(2).unwrap().offset_ms;
            assert!(grown(offset, -jump, begun), "{offset}");
        }
    }

    #[test]
    fn peer_clock_table_is_bounded() {
        let clocks = PeerClocks::new(Arc::new(ScriptedClock::new(0)));
        for peer in 0..1_000 {
            clocks.note_answer(peer, 0, Instant::now());
        }
        assert!(clocks.get(0).is_some());
        assert!(clocks.get(999).is_none());
    }
}
