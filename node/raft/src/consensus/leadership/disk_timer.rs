//! Times the writes to this node's disk, to notice one that hangs or crawls while the process lives on.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// Far above the sync of any busy disk, and short enough for a failover within 15 s.
const HANGS_AFTER: Duration = Duration::from_secs(5);
/// A disk that stutters must not count as sound between two stalls.
const SOUND_AFTER: Duration = Duration::from_secs(5);
const PROBES: usize = 12;
/// An election is repeated, so a rare slow sync does no harm. This many among the last probes do, because it needs several in a row.
pub(crate) const FREQUENT: usize = 4;

#[derive(Default, Debug)]
struct State {
    next: u64,
    /// When each write that is under way began, the oldest first.
    under_way: BTreeMap<u64, Instant>,
    hung_at: Option<Instant>,
    refuses: bool,
    /// How long each of the last probes took, the newest first.
    probes: VecDeque<Duration>,
}

/// Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct DiskTimer(Arc<Mutex<State>>);

/// A write that is under way until this is dropped.
#[derive(Debug)]
pub struct TimedWrite {
    timer: DiskTimer,
    number: u64,
}

impl DiskTimer {
    pub fn begin(&self) -> TimedWrite {
        let mut state = self.state();
        state.next += 1;
        let number = state.next;
        state.under_way.insert(number, Instant::now());
        TimedWrite { timer: self.clone(), number }
    }

    /// Whether the last probe of the disk ended with an error.
    pub fn set_refuses(&self, refuses: bool) {
        self.state().refuses = refuses;
    }

    pub(crate) fn note_probe(&self, took: Duration) {
        let mut state = self.state();
        state.probes.push_front(took);
        state.probes.truncate(PROBES);
    }

    /// The time that a third of the last probes took at least, or all of the first few.
    pub(super) fn frequent_sync(&self) -> Duration {
        let mut probes = Vec::from(self.state().probes.clone());
        probes.sort_unstable();
        probes.get(probes.len().saturating_sub(FREQUENT)).copied().unwrap_or_default()
    }

    pub(super) fn refuses(&self) -> bool {
        self.state().refuses
    }

    pub(super) fn hangs(&self, now: Instant) -> bool {
        let mut state = self.state();
        if state.under_way.first_key_value().is_some_and(|(_, began)| now >= *began + HANGS_AFTER) {
            state.hung_at = Some(now);
        }
        state.hung_at.is_some_and(|at| now < at + SOUND_AFTER)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for TimedWrite {
    fn drop(&mut self) {
        self.timer.state().under_way.remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_uneven_disk_is_slow_until_fewer_than_a_third_of_its_last_probes_were() {
        let timer = DiskTimer::default();
        let after = |ms| {
            timer.note_probe(Duration::from_millis(ms));
            timer.frequent_sync().as_millis()
        };
        assert_eq!([900, 0, 700, 0, 800, 0, 600].map(after), [900, 0, 0, 0, 0, 0, 600]);
        assert_eq!([3; 6].map(after), [600, 600, 600, 600, 600, 3]);
    }

    #[test]
    fn a_slow_write_is_no_hang_and_a_hang_outlasts_its_write() {
        let timer = DiskTimer::default();
        let (write, began) = (timer.begin(), Instant::now());
        let hangs = |seconds| timer.hangs(began + Duration::from_secs(seconds));
        drop(timer.begin());
        assert_eq!([hangs(1), hangs(6)], [false, true]);
        drop(write);
        assert_eq!([hangs(10), hangs(11)], [true, false]);
    }
}
