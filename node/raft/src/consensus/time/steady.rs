//! A clock that does not jump. It advances with the monotonic clock and follows the wall clocks slowly. The leader
//! sends it with its heartbeats, so the next leader continues from the same time.
//!
//! ```text
//! clocks   ──────────┐ jump           ┌───── and back          a leader stamps at most `steady + skew`: entries in a row
//!                    └────────────────┘                        do not add up skews, and neither do leaders
//! steady   ──────────────────────────────────
//! ```
//! `handle::cluster_time` describes the other inputs of a stamp.

use crate::locked::Locked as _;
use plantao_net::time::signed_millis;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::machine::RequestDeadline;
use plantao_node_types::planted::{Bug, planted};
use tokio::time::Instant;

/// The steady time moves towards the wall clocks by 1 ms in this many. That is twice the fastest correction of time services (500
/// ppm), and lets wrong clocks move the steady time by only 4 s an hour.
const SLEW_RATE_DIVISOR: i64 = 1_000;
/// How old a reading must be before a new one replaces it, so that parts of a millisecond do not get lost.
const READING_AGE_MS_MIN: i64 = 10_000;

/// A steady time, and the monotonic instant at which it was read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct SteadyReading {
    ms: i64,
    read_at: Instant,
}

impl SteadyReading {
    fn age_ms(self, now: Instant) -> i64 {
        signed_millis(now.saturating_duration_since(self.read_at))
    }

    fn read(self, now: Instant, clock_ms: i64) -> i64 {
        let elapsed_ms = self.age_ms(now);
        let advanced_ms = self.ms.saturating_add(elapsed_ms);
        let step = elapsed_ms / SLEW_RATE_DIVISOR;
        advanced_ms.saturating_add(clock_ms.saturating_sub(advanced_ms).clamp(-step, step))
    }
}

/// The inputs from which a leader stamps an entry. Times are in milliseconds UTC.
#[derive(Clone, Copy, Debug)]
pub struct TimestampInputs {
    /// The wall clocks of a majority.
    pub clock_ms: i64,
    /// The last stamp.
    pub last_ms: i64,
    /// How far a stamp may be ahead of the steady time.
    pub skew_max: Duration,
}

impl RequestDeadline {
    fn remaining_ms(self, now_ms: i64) -> i64 {
        self.not_after_ms.saturating_sub(now_ms)
    }

    /// Whether a client whose clock shows `now_ms` could have set this deadline.
    fn is_plausible_at(self, now_ms: i64) -> bool {
        self.is_set_by_client && (0..=self.ahead_ms_max).contains(&self.remaining_ms(now_ms))
    }

    /// If the deadline is too far ahead of `usual` to be accepted, returns the earliest of `clocks` after `usual` by which a
    /// client could have set it.
    fn clock_explaining_deadline(self, usual_ms: i64, clocks: [i64; 2]) -> Option<i64> {
        let is_too_far = self.remaining_ms(usual_ms) > self.ahead_ms_max;
        clocks.into_iter().filter(|now| is_too_far && *now > usual_ms && self.is_plausible_at(*now)).min()
    }
}

/// The steady time of one node. Cheap to clone; all clones share their state.
#[derive(Clone, Default)]
pub struct SteadyClock {
    reading: Arc<Mutex<Option<SteadyReading>>>,
}

impl SteadyClock {
    /// Returns the steady time, given the wall clocks' `clock_ms`. Returns `None` if, since its start, this node has neither led
    /// nor received a steady time.
    pub(crate) fn read(&self, now: Instant, clock_ms: i64) -> Option<i64> {
        let mut reading = self.reading.locked();
        let known = (*reading)?;
        let ms = known.read(now, clock_ms);
        if known.age_ms(now) >= READING_AGE_MS_MIN {
            *reading = Some(SteadyReading { ms, read_at: now });
        }
        Some(ms)
    }

    /// The value that nodes send each other; 0 for `None`.
    pub(crate) fn to_wire(&self, now: Instant) -> i64 {
        let reading = *self.reading.locked();
        reading.map_or(0, |reading| reading.ms.saturating_add(reading.age_ms(now)))
    }

    /// Takes the leader's steady time. `ms` is 0 until the leader has one.
    ///
    /// A message can arrive late, and each change of leader would then set cluster time further back. So this node keeps a later
    /// steady time of its own, as far as its wall clock confirms it.
    pub(crate) fn adopt_from_leader(&self, now: Instant, ms: i64, clock_ms: i64) {
        if ms != 0 {
            self.set(now, ms.max(self.to_wire(now).min(clock_ms)));
        }
    }

    /// Adopts the steady time in a follower's response if this node has none, as when it leads right after its own start.
    pub(crate) fn adopt_if_unset(&self, now: Instant, ms: i64) {
        let mut reading = self.reading.locked();
        if ms != 0 {
            reading.get_or_insert(SteadyReading { ms, read_at: now });
        }
    }

    pub(crate) fn set(&self, now: Instant, ms: i64) {
        *self.reading.locked() = Some(SteadyReading { ms, read_at: now });
    }

    /// Returns `clock_ms`, capped at the steady time plus `skew_max`.
    pub(crate) fn cap_wall_time(&self, now: Instant, clock_ms: i64, skew_max: Duration) -> i64 {
        // This cap would mask the bug that is planted in the comparison of clocks, so the bug is planted here too.
        if planted(Bug::OwnJumpIgnored) {
            return clock_ms;
        }
        let skew_ms = signed_millis(skew_max);
        self.read(now, clock_ms).map_or(clock_ms, |steady_ms| clock_ms.min(steady_ms.saturating_add(skew_ms)))
    }

    /// Returns the timestamp that the leader gives the next entry.
    pub fn next_timestamp(&self, now: Instant, clocks: TimestampInputs, deadline: RequestDeadline) -> i64 {
        let TimestampInputs { clock_ms, last_ms, skew_max } = clocks;
        let steady_ms = self.read(now, clock_ms).unwrap_or_else(|| {
            let initial_ms = clock_ms.max(last_ms);
            self.set(now, initial_ms);
            initial_ms
        });
        // Cluster time was ahead, the clocks have caught up, and a client's deadline agrees with them.
        if clock_ms >= last_ms && deadline.remaining_ms(steady_ms) < 0 && deadline.is_plausible_at(clock_ms) {
            self.set(now, clock_ms);
        }
        let usual_ms = self.cap_wall_time(now, clock_ms, skew_max).max(last_ms);
        let Some(explaining_ms) = deadline.clock_explaining_deadline(usual_ms, [steady_ms, clock_ms]) else {
            return usual_ms;
        };
        tracing::warn!(
            by_ms = explaining_ms - usual_ms,
            "cluster time was behind: a program's clock and this cluster's agree"
        );
        self.set(now, explaining_ms);
        explaining_ms
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;
    const SKEW: Duration = Duration::from_secs(5);

    fn until(not_after_ms: i64) -> RequestDeadline {
        RequestDeadline { not_after_ms, ahead_ms_max: 660_000, is_set_by_client: true }
    }

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    #[test]
    fn steady_time_follows_a_clock_jump_by_at_most_one_ms_per_second() {
        for jump_ms in [3 * HOUR_MS, -24 * HOUR_MS] {
            let (steady, initial_ms) = (SteadyClock::default(), Instant::now());
            assert_eq!(steady.read(initial_ms, 7), None);
            steady.set(initial_ms, 0);
            // Read so often that a thousandth of each interval is less than a millisecond.
            for step in 1..=1_000 {
                steady.read(initial_ms + Duration::from_millis(10 * step), jump_ms);
            }
            assert_eq!(steady.read(initial_ms + seconds(10), jump_ms), Some(10_000 + 10 * jump_ms.signum()));
        }
    }

    #[test]
    fn steady_time_converges_on_the_wall_clocks_and_stays_with_them() {
        let (steady, initial_ms) = (SteadyClock::default(), Instant::now());
        steady.set(initial_ms, -1_000);
        let read = |count: u64| {
            let clock_ms = i64::try_from(count * 1_000).unwrap_or(0);
            steady.read(initial_ms + seconds(count), clock_ms).map(|ms| ms - clock_ms)
        };
        assert_eq!([read(500), read(1_000), read(5_000)], [Some(-500), Some(0), Some(0)]);
    }

    /// Three leader changes occur during 10,000 entries, while the clocks of a majority stay three hours ahead.
    #[test]
    fn skew_does_not_accumulate_over_entries_or_leaders() {
        let initial_ms = Instant::now();
        let (mut steady, mut last_ms) = (SteadyClock::default(), 0);
        steady.set(initial_ms, 0);
        for entry in 1..=10_000_u64 {
            let now = initial_ms + Duration::from_millis(entry);
            let elapsed_ms = i64::try_from(entry).unwrap_or(0);
            if entry.is_multiple_of(3_000) {
                let next = SteadyClock::default();
                // A newly started leader takes the steady time from a follower's response.
                next.adopt_if_unset(now, steady.to_wire(now));
                steady = next;
            }
            let clocks = TimestampInputs { clock_ms: elapsed_ms + 3 * HOUR_MS, last_ms, skew_max: SKEW };
            let next_timestamp = steady.next_timestamp(now, clocks, until(elapsed_ms + 60_000));
            assert!(
                next_timestamp >= last_ms && next_timestamp <= elapsed_ms + 5_000 + elapsed_ms / 1_000,
                "{next_timestamp} at {elapsed_ms}"
            );
            last_ms = next_timestamp;
        }
        assert!(last_ms >= 15_000);
    }

    #[test]
    fn leaders_steady_time_wins_unless_the_leader_has_none() {
        let (steady, initial_ms) = (SteadyClock::default(), Instant::now());
        steady.adopt_from_leader(initial_ms, 0, 0);
        steady.adopt_if_unset(initial_ms, 0);
        assert_eq!(steady.to_wire(initial_ms), 0, "older programs tell nothing");
        steady.adopt_if_unset(initial_ms, 1_000);
        steady.adopt_if_unset(initial_ms, 9_000);
        assert_eq!(steady.to_wire(initial_ms + seconds(1)), 2_000);
        steady.adopt_from_leader(initial_ms, 9_000, 0);
        assert_eq!(steady.to_wire(initial_ms), 9_000);
    }

    #[test]
    fn late_heartbeat_sets_the_steady_time_back_only_as_far_as_the_wall_clock() {
        let after_late_heartbeat = |clock_ms| {
            let (steady, start) = (SteadyClock::default(), Instant::now());
            steady.adopt_from_leader(start, 1_000, 1_000);
            steady.adopt_from_leader(start + seconds(60), 1_100, clock_ms);
            steady.to_wire(start + seconds(60))
        };
        assert_eq!([61_000, HOUR_MS, 30_000, 0].map(after_late_heartbeat), [61_000, 61_000, 30_000, 1_100]);
    }

    #[test]
    fn stamp_after_a_full_restart_follows_the_clocks_but_never_goes_back() {
        let initial_ms = Instant::now();
        let next_timestamp = |clock_ms| {
            let clocks = TimestampInputs { clock_ms, last_ms: HOUR_MS, skew_max: SKEW };
            SteadyClock::default().next_timestamp(initial_ms, clocks, until(clock_ms + 60_000))
        };
        assert_eq!(next_timestamp(9 * HOUR_MS), 9 * HOUR_MS);
        assert_eq!(next_timestamp(0), HOUR_MS);
    }

    /// All servers were suspended for two hours. Only a client's clock can distinguish that from two wrong clocks.
    #[test]
    fn time_jumps_forward_only_if_a_client_and_the_clocks_agree() {
        let next_timestamp = |clock_ms: i64, deadline: RequestDeadline| {
            let (steady, now) = (SteadyClock::default(), Instant::now());
            steady.set(now, 0);
            steady.next_timestamp(now, TimestampInputs { clock_ms, last_ms: 0, skew_max: SKEW }, deadline)
        };
        assert_eq!(next_timestamp(2 * HOUR_MS, until(2 * HOUR_MS + 60_000)), 2 * HOUR_MS);
        assert_eq!(next_timestamp(2 * HOUR_MS, until(60_000)), 5_000, "the clocks alone");
        assert_eq!(next_timestamp(0, until(2 * HOUR_MS)), 0, "a program alone");
        assert_eq!(next_timestamp(2 * HOUR_MS, until(5 * HOUR_MS)), 5_000, "each on its own");
        let node = RequestDeadline { is_set_by_client: false, ..until(2 * HOUR_MS + 60_000) };
        assert_eq!(next_timestamp(2 * HOUR_MS, node), 5_000, "nodes have no clocks of their own to offer");
    }

    /// After a start with cluster time eight hours ahead, the next jump of the clocks must still be capped.
    #[test]
    fn steady_time_resets_to_the_clocks_once_they_have_caught_up() {
        let (steady, initial_ms) = (SteadyClock::default(), Instant::now());
        let next_timestamp = |after: i64, jump_ms: i64| {
            let now = initial_ms + Duration::from_millis(after.unsigned_abs());
            let clocks = TimestampInputs { clock_ms: after + jump_ms, last_ms: 8 * HOUR_MS, skew_max: SKEW };
            steady.next_timestamp(now, clocks, until(after.max(8 * HOUR_MS) + 60_000))
        };
        assert_eq!(next_timestamp(0, 0), 8 * HOUR_MS);
        assert_eq!(next_timestamp(9 * HOUR_MS, 0), 9 * HOUR_MS);
        assert_eq!(next_timestamp(9 * HOUR_MS, 3 * HOUR_MS), 9 * HOUR_MS + 5_000);
    }
}
