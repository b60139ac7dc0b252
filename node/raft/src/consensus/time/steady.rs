//! A clock that does not jump. It advances with the monotonic clock and follows the wall clocks slowly. The leader
//! sends it with its heartbeats, so the next leader continues from the same time.
//!
//! ```text
//! clocks   ──────────┐ jump           ┌───── and back          a leader stamps at most `steady + skew`: entries in a row
//!                    └────────────────┘                        do not add up skews, and neither do leaders
//! steady   ──────────────────────────────────
//! ```
//! `handle::cluster_time` describes the other inputs of a stamp.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use plantao_domain::planted::{Bug, planted};
use plantao_domain::{Envelope, Role};
use tokio::time::Instant;

/// The steady time moves towards the wall clocks by 1 ms in this many. That is twice the fastest correction of time services (500
/// ppm), and lets wrong clocks move the steady time by only 4 s an hour.
const SLEW_RATE_DIVISOR: i64 = 1_000;
/// How old a reading must be before a new one replaces it, so that parts of a millisecond do not get lost.
const MARK_MS_MIN: i64 = 10_000;

/// A steady time, and the monotonic instant at which it was read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct SteadyReading {
    ms: i64,
    at: Instant,
}

impl SteadyReading {
    fn age_ms(self, now: Instant) -> i64 {
        i64::try_from(now.saturating_duration_since(self.at).as_millis()).unwrap_or(i64::MAX)
    }

    fn read(self, now: Instant, clock_ms: i64) -> i64 {
        let gone = self.age_ms(now);
        let on = self.ms.saturating_add(gone);
        let step = gone / SLEW_RATE_DIVISOR;
        on.saturating_add(clock_ms.saturating_sub(on).clamp(-step, step))
    }
}

/// The inputs from which a leader stamps an entry. Times are in milliseconds UTC.
#[derive(Clone, Copy, Debug)]
pub struct Clocks {
    /// The wall clocks of a majority.
    pub clock_ms: i64,
    /// The last stamp.
    pub last_ms: i64,
    /// How far a stamp may be ahead of the steady time.
    pub skew_max: Duration,
}

/// The deadline of a request, and whether a client's clock set it.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    not_after_ms: i64,
    /// Nodes date their own and operators' requests by cluster time, so only clients' deadlines are evidence of another time.
    by_program: bool,
}

impl Deadline {
    pub fn of(envelope: &Envelope) -> Self {
        let by_program = !matches!(envelope.actor.role, Role::Node | Role::Operator);
        Self { not_after_ms: envelope.not_after.millis(), by_program }
    }

    fn left_ms(self, now_ms: i64) -> i64 {
        self.not_after_ms.saturating_sub(now_ms)
    }

    /// Whether a client whose clock shows `now_ms` could have set this deadline.
    fn is_of(self, now_ms: i64) -> bool {
        self.by_program && (0..=Envelope::AHEAD_MS_MAX).contains(&self.left_ms(now_ms))
    }

    /// If the deadline is too far ahead of `usual` to be accepted, returns the earliest of `clocks` after `usual` by which a
    /// client could have set it.
    fn explained_by(self, usual: i64, clocks: [i64; 2]) -> Option<i64> {
        let is_too_far = self.left_ms(usual) > Envelope::AHEAD_MS_MAX;
        clocks.into_iter().filter(|now| is_too_far && *now > usual && self.is_of(*now)).min()
    }
}

/// The steady time of one node. Cheap to clone; all clones share their state.
#[derive(Clone, Default)]
pub struct SteadyClock(Arc<Mutex<Option<SteadyReading>>>);

impl SteadyClock {
    /// Returns the steady time, given the wall clocks' `clock_ms`. Returns `None` if, since its start, this node has neither led
    /// nor received a steady time.
    pub(crate) fn read(&self, now: Instant, clock_ms: i64) -> Option<i64> {
        let mut mark = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = (*mark)?;
        let ms = known.read(now, clock_ms);
        if known.age_ms(now) >= MARK_MS_MIN {
            *mark = Some(SteadyReading { ms, at: now });
        }
        Some(ms)
    }

    /// The value that nodes send each other; 0 for `None`.
    pub(in crate::consensus) fn to_wire(&self, now: Instant) -> i64 {
        let mark = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        mark.map_or(0, |mark| mark.ms.saturating_add(mark.age_ms(now)))
    }

    /// Takes the leader's steady time. `ms` is 0 until the leader has one.
    pub(in crate::consensus) fn follow(&self, now: Instant, ms: i64) {
        if ms != 0 {
            self.set(now, ms);
        }
    }

    /// Adopts the steady time in a follower's response if this node has none, as when it leads right after its own start.
    pub(in crate::consensus) fn adopt_if_unset(&self, now: Instant, ms: i64) {
        let mut mark = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if ms != 0 {
            mark.get_or_insert(SteadyReading { ms, at: now });
        }
    }

    pub(crate) fn set(&self, now: Instant, ms: i64) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(SteadyReading { ms, at: now });
    }

    /// Returns `clock_ms`, capped at the steady time plus `skew_max`.
    pub(crate) fn cap(&self, now: Instant, clock_ms: i64, skew_max: Duration) -> i64 {
        // This cap would mask the bug that is planted in the comparison of clocks, so the bug is planted here too.
        if planted(Bug::OwnJumpIgnored) {
            return clock_ms;
        }
        let skew_ms = i64::try_from(skew_max.as_millis()).unwrap_or(i64::MAX);
        self.read(now, clock_ms).map_or(clock_ms, |steady_ms| clock_ms.min(steady_ms.saturating_add(skew_ms)))
    }

    /// Returns the timestamp that the leader gives the next entry.
    pub fn stamp(&self, now: Instant, clocks: Clocks, deadline: Deadline) -> i64 {
        let Clocks { clock_ms, last_ms, skew_max } = clocks;
        let steady_ms = self.read(now, clock_ms).unwrap_or_else(|| {
            let begun = clock_ms.max(last_ms);
            self.set(now, begun);
            begun
        });
        // Cluster time was ahead, the clocks have caught up, and a client's deadline agrees with them.
        if clock_ms >= last_ms && deadline.left_ms(steady_ms) < 0 && deadline.is_of(clock_ms) {
            self.set(now, clock_ms);
        }
        let usual = self.cap(now, clock_ms, skew_max).max(last_ms);
        let Some(explained) = deadline.explained_by(usual, [steady_ms, clock_ms]) else { return usual };
        tracing::warn!(
            by_ms = explained - usual,
            "cluster time was behind: a program's clock and this cluster's agree"
        );
        self.set(now, explained);
        explained
    }
}

#[cfg(test)]
mod tests {
    use plantao_domain::{ActorId, ClusterTime};

    use super::*;

    const HOUR_MS: i64 = 3_600_000;
    const SKEW: Duration = Duration::from_secs(5);

    fn until(not_after_ms: i64) -> Deadline {
        Deadline { not_after_ms, by_program: true }
    }

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    #[test]
    fn clock_jump_moves_steady_time_by_a_thousandth_of_the_elapsed_time() {
        for jump_ms in [3 * HOUR_MS, -24 * HOUR_MS] {
            let (steady, begun) = (SteadyClock::default(), Instant::now());
            assert_eq!(steady.read(begun, 7), None);
            steady.set(begun, 0);
            // Read so often that a thousandth of each interval is less than a millisecond.
            for step in 1..=1_000 {
                steady.read(begun + Duration::from_millis(10 * step), jump_ms);
            }
            assert_eq!(steady.read(begun + seconds(10), jump_ms), Some(10_000 + 10 * jump_ms.signum()));
        }
    }

    #[test]
    fn steady_time_converges_on_the_wall_clocks_and_stays_with_them() {
        let (steady, begun) = (SteadyClock::default(), Instant::now());
        steady.set(begun, -1_000);
        let read = |count: u64| {
            let clock_ms = i64::try_from(count * 1_000).unwrap_or(0);
            steady.read(begun + seconds(count), clock_ms).map(|ms| ms - clock_ms)
        };
        assert_eq!([read(500), read(1_000), read(5_000)], [Some(-500), Some(0), Some(0)]);
    }

    /// Three leader changes occur during 10,000 entries, while the clocks of a majority stay three hours ahead.
    #[test]
    fn skew_does_not_accumulate_over_entries_or_leaders() {
        let begun = Instant::now();
        let (mut steady, mut last_ms) = (SteadyClock::default(), 0);
        steady.set(begun, 0);
        for entry in 1..=10_000_u64 {
            let now = begun + Duration::from_millis(entry);
            let gone = i64::try_from(entry).unwrap_or(0);
            if entry.is_multiple_of(3_000) {
                let next = SteadyClock::default();
                // A newly started leader takes the steady time from a follower's response.
                next.adopt_if_unset(now, steady.to_wire(now));
                steady = next;
            }
            let clocks = Clocks { clock_ms: gone + 3 * HOUR_MS, last_ms, skew_max: SKEW };
            let stamp = steady.stamp(now, clocks, until(gone + 60_000));
            assert!(stamp >= last_ms && stamp <= gone + 5_000 + gone / 1_000, "{stamp} at {gone}");
            last_ms = stamp;
        }
        assert!(last_ms >= 15_000);
    }

    #[test]
    fn follower_adopts_the_leaders_steady_time_and_a_leader_a_followers_only_if_unset() {
        let (steady, begun) = (SteadyClock::default(), Instant::now());
        steady.follow(begun, 0);
        steady.adopt_if_unset(begun, 0);
        assert_eq!(steady.to_wire(begun), 0, "older programs tell nothing");
        steady.adopt_if_unset(begun, 1_000);
        steady.adopt_if_unset(begun, 9_000);
        assert_eq!(steady.to_wire(begun + seconds(1)), 2_000);
        steady.follow(begun, 9_000);
        assert_eq!(steady.to_wire(begun), 9_000);
    }

    #[test]
    fn stamp_after_a_full_restart_follows_the_clocks_but_never_goes_back() {
        let begun = Instant::now();
        let stamp = |clock_ms| {
            let clocks = Clocks { clock_ms, last_ms: HOUR_MS, skew_max: SKEW };
            SteadyClock::default().stamp(begun, clocks, until(clock_ms + 60_000))
        };
        assert_eq!(stamp(9 * HOUR_MS), 9 * HOUR_MS);
        assert_eq!(stamp(0), HOUR_MS);
    }

    /// All servers were suspended for two hours. Only a client's clock can distinguish that from two wrong clocks.
    #[test]
    fn time_jumps_forward_only_if_a_client_and_the_clocks_agree() {
        let stamp = |clock_ms: i64, deadline: Deadline| {
            let (steady, now) = (SteadyClock::default(), Instant::now());
            steady.set(now, 0);
            steady.stamp(now, Clocks { clock_ms, last_ms: 0, skew_max: SKEW }, deadline)
        };
        assert_eq!(stamp(2 * HOUR_MS, until(2 * HOUR_MS + 60_000)), 2 * HOUR_MS);
        assert_eq!(stamp(2 * HOUR_MS, until(60_000)), 5_000, "the clocks alone");
        assert_eq!(stamp(0, until(2 * HOUR_MS)), 0, "a program alone");
        assert_eq!(stamp(2 * HOUR_MS, until(5 * HOUR_MS)), 5_000, "each on its own");
        let node = Deadline { not_after_ms: 2 * HOUR_MS + 60_000, by_program: false };
        assert_eq!(stamp(2 * HOUR_MS, node), 5_000, "nodes have no clocks of their own to offer");
    }

    /// After a start with cluster time eight hours ahead, the next jump of the clocks must still be capped.
    #[test]
    fn steady_time_resets_to_the_clocks_once_they_have_caught_up() {
        let (steady, begun) = (SteadyClock::default(), Instant::now());
        let stamp = |after: i64, jump_ms: i64| {
            let now = begun + Duration::from_millis(after.unsigned_abs());
            let clocks = Clocks { clock_ms: after + jump_ms, last_ms: 8 * HOUR_MS, skew_max: SKEW };
            steady.stamp(now, clocks, until(after.max(8 * HOUR_MS) + 60_000))
        };
        assert_eq!(stamp(0, 0), 8 * HOUR_MS);
        assert_eq!(stamp(9 * HOUR_MS, 0), 9 * HOUR_MS);
        assert_eq!(stamp(9 * HOUR_MS, 3 * HOUR_MS), 9 * HOUR_MS + 5_000);
    }

    #[test]
    fn deadlines_of_nodes_and_operators_are_no_evidence_of_the_time() {
        let role = |role| {
            let actor = plantao_domain::Actor { id: ActorId::from_bytes([1; 16]), role, unit: None, through: None };
            let envelope = Envelope {
                request_id: plantao_domain::RequestId::from_bytes([1; 16]),
                content_tag: plantao_domain::command::Tag([0; 32]),
                actor,
                via: plantao_domain::NodeId(1),
                not_after: ClusterTime::default(),
                proposed_at: ClusterTime::default(),
                command: plantao_domain::Command::ExpireIntents,
            };
            Deadline::of(&envelope).by_program
        };
        assert_eq!(
            [Role::Reception, Role::Integration, Role::Node, Role::Operator].map(role),
            [true, true, false, false]
        );
    }
}
