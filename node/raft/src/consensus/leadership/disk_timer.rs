//! Times the writes to this node's disk, to notice one that hangs or crawls while the process lives on.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// Far above the sync of any busy disk, and short enough for a failover within 15 s.
const HANGS_AFTER: Duration = Duration::from_secs(5);
/// A disk that stutters must not count as sound between two stalls.
const SOUND_AFTER: Duration = Duration::from_secs(5);
/// An election is repeated until it succeeds, so a disk is slow only if all of its last probes were.
const PROBES: usize = 4;

#[derive(Default, Debug)]
struct State {
    next: u64,
    /// When each write that is under way began, the oldest first.
    under_way: BTreeMap<u64, Instant>,
    hung_at: Option<Instant>,
    refuses: bool,
    /// How long each of the last probes took, the oldest first.
    probes: [Duration; PROBES],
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

    /// A probe of the disk has taken this long, or has ended with an error.
    pub fn note_probe(&self, took: &io::Result<Duration>) {
        let mut state = self.state();
        state.refuses = took.is_err();
        state.probes.rotate_left(1);
        state.probes[PROBES - 1] = took.as_ref().copied().unwrap_or_default();
    }

    pub(super) fn fastest_probe(&self) -> Duration {
        self.state().probes.into_iter().min().unwrap_or_default()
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
    fn a_disk_is_slow_only_while_all_of_its_last_probes_were() {
        let timer = DiskTimer::default();
        let after = |ms| {
            timer.note_probe(&Ok(Duration::from_millis(ms)));
            timer.fastest_probe().as_millis()
        };
        assert_eq!([500, 400, 600, 500, 3].map(after), [0, 0, 0, 400, 3]);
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
