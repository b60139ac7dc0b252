//! Sizes an import's batches, so that a booking at reception does not wait long behind them.
//!
//! ```text
//! a batch came back in time ─► the next may be larger        it came late ─► the next is a quarter smaller
//! in time: twice the fastest call, or 100 ms while nobody else writes
//! ```
//! The import sees the writes of others as gaps between the log indexes of its own batches.

use plantao_proto::limits::BATCH_BYTES_MAX;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// A person does not notice a wait of this length.
const LATENCY_UNNOTICED_MAX: Duration = Duration::from_millis(100);
/// The minimum growth of a batch.
const STEP_BYTES: usize = 512;
/// The minimum batch size while nobody else writes. On a busy server all calls are late, and batches would become tiny.
const QUIET_BYTES_MIN: usize = 16 << 10;
/// The cluster counts as busy after this many log index gaps within [`BUSY_FOR`]. The nodes' own entries are rarer than that.
const BUSY_GAPS: usize = 10;
const BUSY_FOR: Duration = Duration::from_secs(2);
/// One batch is in transit while the nodes apply the other. A booking would have to wait behind each further batch.
const CALLS_MAX: usize = 2;

pub(super) struct BatchSizer {
    pub(super) bytes_max: usize,
    fastest: Duration,
    /// The highest log index of any batch so far.
    index: u64,
    /// When the last gaps were seen.
    gaps: VecDeque<Instant>,
}

/// A batch that the cluster has answered.
pub(super) struct BatchResult {
    pub(crate) bytes: usize,
    pub(super) latency: Duration,
    pub(crate) index: u64,
}

impl BatchSizer {
    /// The first batch has a single write, which measures the fastest call.
    pub(crate) fn new() -> Self {
        Self { bytes_max: 0, fastest: Duration::MAX, index: 0, gaps: VecDeque::new() }
    }

    pub(super) fn calls_max(&self, now: Instant) -> usize {
        if self.is_busy(now) { 1 } else { CALLS_MAX }
    }

    /// Adjusts the batch size to a response. `other_batches` counts the other batches in flight, which may hold earlier indexes.
    pub(super) fn adjust(&mut self, batch: &BatchResult, other_batches: usize, now: Instant) {
        if batch.index > self.index + 1 + other_batches as u64 {
            self.gaps.push_back(now);
            self.gaps.drain(..self.gaps.len().saturating_sub(BUSY_GAPS));
        }
        self.index = self.index.max(batch.index);
        self.fastest = self.fastest.min(batch.latency);
        let in_time = (self.fastest * 2).max(if self.is_busy(now) { Duration::ZERO } else { LATENCY_UNNOTICED_MAX });
        if batch.latency > in_time {
            let floor = if self.is_busy(now) { 0 } else { QUIET_BYTES_MIN };
            self.bytes_max = (self.bytes_max.min(batch.bytes) * 3 / 4).max(floor);
        } else if batch.bytes * 2 >= self.bytes_max {
            // A batch that was nearly empty says nothing about a larger one.
            self.bytes_max = (self.bytes_max.max(batch.bytes) * 5 / 4 + STEP_BYTES).min(BATCH_BYTES_MAX);
        }
    }

    fn is_busy(&self, now: Instant) -> bool {
        self.gaps.len() == BUSY_GAPS && self.gaps.front().is_some_and(|first| now < *first + BUSY_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WRITE_BYTES: usize = 900;

    /// Returns the slowest recent call on a link with this round trip and speed. Others write `foreign` entries between batches.
    fn simulate_steady_state(round_trip_ms: u64, bytes_per_ms: u64, foreign: u64) -> (Duration, BatchSizer, Instant) {
        let (mut pace, mut now, mut times) = (BatchSizer::new(), Instant::now(), Vec::new());
        for call in 1..200 {
            let bytes = (pace.bytes_max / WRITE_BYTES).max(1) * WRITE_BYTES;
            let latency = Duration::from_millis(round_trip_ms + bytes as u64 / bytes_per_ms);
            now += latency;
            pace.adjust(&BatchResult { bytes, latency, index: call * (1 + foreign) }, 0, now);
            times.push(latency);
        }
        (times[100..].iter().copied().max().unwrap_or_default(), pace, now)
    }

    #[test]
    fn batches_reach_full_size_in_a_fast_and_idle_cluster() {
        let (_, pace, now) = simulate_steady_state(2, 4_000, 0);
        assert_eq!((pace.bytes_max, pace.calls_max(now)), (BATCH_BYTES_MAX, 2));
    }

    #[test]
    fn a_batch_on_a_slow_link_takes_two_or_three_round_trips() {
        let (longest, ..) = simulate_steady_state(80, 400, 0);
        assert!((160..240).contains(&longest.as_millis()), "{longest:?}");
    }

    #[test]
    fn late_answers_shrink_a_batch_only_to_its_floor_while_nobody_else_writes() {
        let (_, pace, _) = simulate_steady_state(2, 10, 0);
        assert_eq!(pace.bytes_max, QUIET_BYTES_MIN);
    }

    #[test]
    fn an_import_backs_off_while_others_write() {
        let (longest, pace, now) = simulate_steady_state(2, 4_000, 1);
        assert!(longest <= Duration::from_millis(6), "{longest:?}");
        assert_eq!([pace.calls_max(now), pace.calls_max(now + BUSY_FOR)], [1, 2]);
    }
}
