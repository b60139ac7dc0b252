//! Rate-limits a computer's requests that its quota does not count, because each leaves an entry in the log or the audit trail.

use plantao_node_rules::ComputerId;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Each kind has its own allowance, so that refused deletions do not stop the next backup.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LimitedRequest {
    /// A list of keys, a new lock, or a script's report. A run of restic takes two or three.
    Run,
    /// A deletion that the rules will reject. The audit trail needs some of these attempts, but not all.
    RefusedDeletion,
}

impl LimitedRequest {
    /// Returns the burst size, and the time in which one request is replenished.
    const fn burst_and_refill(self) -> (u32, Duration) {
        match self {
            Self::Run => (1_000, Duration::from_secs(10)),
            Self::RefusedDeletion => (10, Duration::from_secs(60)),
        }
    }
}

/// For each computer and kind of request, the time at which the allowance is full again.
#[derive(Default)]
pub(super) struct RateLimits {
    full_at: Mutex<BTreeMap<(ComputerId, LimitedRequest), Instant>>,
}

impl RateLimits {
    /// Uses up one request of the allowance. Returns `false` if none is left.
    pub(super) fn try_take(&self, computer: ComputerId, kind: LimitedRequest, now: Instant) -> bool {
        let (burst, each) = kind.burst_and_refill();
        let mut all = self.full_at.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, full_at| *full_at > now);
        let full_at = all.entry((computer, kind)).or_insert(now);
        let is_left = *full_at - now + each <= each * burst;
        if is_left {
            *full_at += each;
        }
        is_left
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_limit_is_per_computer_and_request_kind_and_refills() {
        let (allowances, now) = (RateLimits::default(), Instant::now());
        let [flooding, other] = [1, 2].map(|nth| ComputerId::from_bytes([nth; 16]));
        let taken =
            |at| (0..100).filter(|_| allowances.try_take(flooding, LimitedRequest::RefusedDeletion, at)).count();
        assert_eq!(taken(now), 10);
        assert!(
            allowances.try_take(flooding, LimitedRequest::Run, now)
                && allowances.try_take(other, LimitedRequest::RefusedDeletion, now)
        );
        assert_eq!(taken(now + Duration::from_secs(150)), 2);
    }
}
