//! Times the writes to this node's disk, to detect a disk that hangs or is very slow while the process keeps running.
//!
//! A write of five seconds counts as hanging: that is far above the sync of a busy disk, and leaves time for a failover
//! within 15 s. A voter whose syncs are often slow counts as no spare either, because a vote needs two syncs within the
//! shortest election timeout.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use crate::locked::Locked as _;

/// A write that takes this long is a hang. That is far above any busy disk's sync, and short enough for a failover within 15 s.
const HANGS_AFTER: Duration = Duration::from_secs(5);
/// A hang is reported for this long after it ends, so that a stuttering disk does not count as healthy between two stalls.
const HEALTHY_AFTER: Duration = Duration::from_secs(5);
const PROBES_KEPT: usize = 12;
/// A disk counts as slow if this many of the recent probes were slow. A rare slow sync is harmless, because elections are
/// retried. Frequent slow syncs are not, because an election needs several syncs in a row.
pub(crate) const SLOW_PROBES_MIN: usize = 4;

#[derive(Default, Debug)]
pub(crate) struct TimerState {
    next: u64,
    /// When each write that is under way began, the oldest first.
    writes_in_flight: BTreeMap<u64, Instant>,
    hung_at: Option<Instant>,
    has_probe_failed: bool,
    /// How long each of the last probes took, the newest first.
    probes: VecDeque<Duration>,
}

/// Times the writes and probes of one disk. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct DiskTimer {
    state: Arc<Mutex<TimerState>>,
}

/// A write that is under way until this is dropped.
#[derive(Debug)]
pub struct TimedWrite {
    timer: DiskTimer,
    number: u64,
}

impl DiskTimer {
    pub fn begin_write(&self) -> TimedWrite {
        let mut state = self.state.locked();
        state.next += 1;
        let number = state.next;
        state.writes_in_flight.insert(number, Instant::now());
        TimedWrite { timer: self.clone(), number }
    }

    /// Records whether the last probe of the disk failed.
    pub fn set_probe_failed(&self, has_probe_failed: bool) {
        self.state.locked().has_probe_failed = has_probe_failed;
    }

    pub(crate) fn record_probe_duration(&self, duration: Duration) {
        let mut state = self.state.locked();
        state.probes.push_front(duration);
        state.probes.truncate(PROBES_KEPT);
    }

    /// Returns the duration that the slowest third of the recent probes reached. With few probes, returns the shortest duration.
    pub(crate) fn slow_sync_duration(&self) -> Duration {
        let mut probes = Vec::from(self.state.locked().probes.clone());
        probes.sort_unstable();
        probes.get(probes.len().saturating_sub(SLOW_PROBES_MIN)).copied().unwrap_or_default()
    }

    pub(crate) fn has_probe_failed(&self) -> bool {
        self.state.locked().has_probe_failed
    }

    pub(crate) fn is_hanging(&self, now: Instant) -> bool {
        let mut state = self.state.locked();
        if state.writes_in_flight.first_key_value().is_some_and(|(_, started_at)| now >= *started_at + HANGS_AFTER) {
            state.hung_at = Some(now);
        }
        state.hung_at.is_some_and(|at| now < at + HEALTHY_AFTER)
    }
}

impl Drop for TimedWrite {
    fn drop(&mut self) {
        self.timer.state.locked().writes_in_flight.remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_counts_as_slow_until_under_a_third_of_recent_probes_are_slow() {
        let timer = DiskTimer::default();
        let after = |ms| {
            timer.record_probe_duration(Duration::from_millis(ms));
            timer.slow_sync_duration().as_millis()
        };
        assert_eq!([900, 0, 700, 0, 800, 0, 600].map(after), [900, 0, 0, 0, 0, 0, 600]);
        assert_eq!([3; 6].map(after), [600, 600, 600, 600, 600, 3]);
    }

    #[test]
    fn disk_hang_is_reported_after_five_seconds_and_until_after_the_write_ends() {
        let timer = DiskTimer::default();
        let (write, started_at) = (timer.begin_write(), Instant::now());
        let hangs = |seconds| timer.is_hanging(started_at + Duration::from_secs(seconds));
        drop(timer.begin_write());
        assert_eq!([hangs(1), hangs(6)], [false, true]);
        drop(write);
        assert_eq!([hangs(10), hangs(11)], [true, false]);
    }
}
