//! Remembers when this node's log reached each index. That gives the age of an entry, and so how much time would be
//! lost if only a lagging member survived.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The number of samples kept, one a second. An older entry gets the age of the oldest sample.
const SAMPLES_MAX: usize = 3_600;

/// When this node's log had reached which index. Cheap to clone.
#[derive(Clone, Default)]
pub struct LogAges {
    moments: Arc<Mutex<VecDeque<(Instant, u64)>>>,
}

impl LogAges {
    /// Records that the log ends at `last_index` at the time `now`.
    pub fn record_last_index(&self, now: Instant, last_index: u64) {
        let mut moments = self.moments.lock().unwrap_or_else(PoisonError::into_inner);
        // An index that stays the same says nothing new, and an uncommitted tail may be taken back.
        while moments.back().is_some_and(|(_, index)| *index > last_index) {
            moments.pop_back();
        }
        if moments.back().is_some_and(|(_, index)| *index == last_index) {
            return;
        }
        if moments.len() >= SAMPLES_MAX {
            moments.pop_front();
        }
        moments.push_back((now, last_index));
    }

    /// How long ago the first entry after `index` was seen in the log; zero when there is none, or none was seen yet.
    pub fn age_of_entry_after(&self, index: u64, now: Instant) -> Duration {
        let moments = self.moments.lock().unwrap_or_else(PoisonError::into_inner);
        let at = moments.partition_point(|(_, known)| *known <= index);
        moments.get(at).map_or(Duration::ZERO, |(seen, _)| now.saturating_duration_since(*seen))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entry_age_counts_from_first_sample_that_includes_it() {
        let (log_ages, start) = (LogAges::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        assert_eq!(log_ages.age_of_entry_after(0, at(9)), Duration::ZERO);
        for (second, index) in [(0, 10), (1, 20), (2, 20), (3, 35)] {
            log_ages.record_last_index(at(second), index);
        }
        assert_eq!(log_ages.age_of_entry_after(35, at(60)), Duration::ZERO);
        assert_eq!(log_ages.age_of_entry_after(34, at(60)), Duration::from_secs(57));
        assert_eq!(log_ages.age_of_entry_after(10, at(60)), Duration::from_secs(59));
        assert_eq!(log_ages.age_of_entry_after(0, at(60)), Duration::from_secs(60), "at least");
        // A tail that a new leader took back is no entry.
        log_ages.record_last_index(at(4), 30);
        assert_eq!(log_ages.age_of_entry_after(30, at(60)), Duration::ZERO);
    }

    #[test]
    fn log_age_samples_are_limited_to_one_hour() {
        let (log_ages, start) = (LogAges::default(), Instant::now());
        for second in 0..10_000_u64 {
            log_ages.record_last_index(start + Duration::from_secs(second), second);
        }
        let now = start + Duration::from_secs(10_000);
        assert_eq!(log_ages.age_of_entry_after(0, now), Duration::from_secs(3_600));
    }
}
