//! Spares learners the heartbeats that only confirm a read.
//!
//! For each round of reads, openraft sends a heartbeat to every member, although only the answers of voters count. Every
//! unit reads, so the leader's uplink would grow with the square of the members.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use crate::locked::Locked as _;

/// Knows when each learner may get its next heartbeat. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct LearnerHeartbeats {
    by_learner: Arc<Mutex<BTreeMap<u64, Instant>>>,
}

impl LearnerHeartbeats {
    /// Replaces the set of learners. A promoted learner misses some heartbeats until the next call of this method. That may delay
    /// a read, but never confirms a read wrongly.
    pub(crate) fn set_learners(&self, learners: impl Iterator<Item = u64>, now: Instant) {
        let mut due = self.by_learner.locked();
        *due = learners.map(|learner| (learner, due.get(&learner).copied().unwrap_or(now))).collect();
    }

    /// Whether to send this heartbeat to `target`. `interval` is the time between regular heartbeats.
    pub(crate) fn should_send(&self, target: u64, interval: Duration, now: Instant) -> bool {
        match self.by_learner.locked().get_mut(&target) {
            Some(due) if now < *due => false,
            Some(due) => {
                // Less than the interval, so that no regular heartbeat of an idle leader is left out.
                *due = now + interval * 3 / 5;
                true
            }
            None => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn learner_gets_only_regular_heartbeats_and_voter_gets_all() {
        let (heartbeats, start, interval) = (LearnerHeartbeats::default(), Instant::now(), Duration::from_millis(250));
        let sent = |target, second: u64, every_ms| {
            let times = (0..1_000).step_by(every_ms).map(|ms| start + Duration::from_millis(second * 1_000 + ms));
            times.filter(|now| heartbeats.should_send(target, interval, *now)).count()
        };
        heartbeats.set_learners([6, 7].into_iter(), start);
        assert_eq!([sent(2, 0, 10), sent(6, 0, 10), sent(7, 0, 250)], [100, 7, 4]);
        heartbeats.set_learners([7].into_iter(), start);
        assert_eq!(sent(6, 1, 10), 100, "it votes now");
    }
}
