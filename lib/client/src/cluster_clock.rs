//! This computer's clock, corrected by the cluster's clock. The cluster checks the deadline of each write, so a client whose
//! clock is ten minutes off could never write. The refusal carries the cluster time, and the client retries with a corrected
//! deadline.

use crate::error::Refusal;
use crate::retry::WRITE_LIFETIME_MAX;
use plantao_net::time::{signed_millis, unix_ms};
use plantao_net::transport::TimeFloor;
use plantao_proto::public::v1::RequestHeader;
use plantao_text::code;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::SystemTime;

/// The corrected clock. It equals the computer's clock until a refusal shows an offset. Clones share their state.
#[derive(Clone, Default, Debug)]
pub(crate) struct ClusterClock {
    behind_ms: Arc<AtomicI64>,
    floor: TimeFloor,
}

impl ClusterClock {
    /// Creates a clock that treats this computer's time as at least `floor`.
    pub(crate) fn with_floor(floor: TimeFloor) -> Self {
        Self { floor, ..Self::default() }
    }

    fn local_clock_ms(&self) -> i64 {
        unix_ms(self.floor.raise_to_floor(SystemTime::now()))
    }

    /// Returns the corrected time in milliseconds UTC.
    pub(crate) fn now_ms(&self) -> i64 {
        self.local_clock_ms().saturating_add(self.behind_ms.load(Ordering::Relaxed))
    }

    fn set_offset_from(&self, cluster_ms: i64) {
        let behind_ms = cluster_ms.saturating_sub(self.local_clock_ms());
        self.behind_ms.store(behind_ms, Ordering::Relaxed);
        tracing::warn!(behind_ms, "this computer's clock differs from the cluster's; retrying with the cluster's time");
    }

    pub(crate) fn corrected_header(&self, header: &RequestHeader, refusal: &Refusal) -> Option<RequestHeader> {
        // The node sends its clock only if no attempt of the request was applied.
        let cluster_ms = refusal.clock_ms?;
        let left_ms = header.not_after_ms.saturating_sub(self.now_ms());
        let max_ms = signed_millis(WRITE_LIFETIME_MAX);
        if !(1..=max_ms).contains(&left_ms) {
            // The deadline is invalid by the local clock too, so clock skew is not the cause.
            return None;
        }
        self.set_offset_from(cluster_ms);
        // A deadline too far ahead becomes valid later, so the cluster must keep the outcome for as long as possible.
        let left_ms = if refusal.code == code::LIFETIME_TOO_LONG { max_ms } else { left_ms };
        Some(RequestHeader { not_after_ms: cluster_ms.saturating_add(left_ms), ..header.clone() })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_net::id::Id;

    const MINUTE: i64 = 60_000;

    fn refusal(code: u32, clock_ms: Option<i64>) -> Refusal {
        let (message, help) = (String::new(), String::new());
        let request_id = Id::from_bytes([1; 16]);
        Refusal {
            text: Default::default(),
            code,
            message,
            help,
            slot_conflict: None,
            current_version: None,
            existing_patient: None,
            index: 1,
            request_id,
            clock_ms,
            is_provisional: false,
        }
    }

    /// Returns the retry's deadline and the corrected clock, both in minutes relative to this computer's time.
    fn corrected_retry(code: u32, behind_ms: i64, left_ms: i64) -> Option<(i64, i64)> {
        let (clock, now_ms) = (ClusterClock::default(), unix_ms(SystemTime::now()));
        let header = RequestHeader { request_id: vec![1; 16].into(), not_after_ms: now_ms + left_ms };
        let next = clock.corrected_header(&header, &refusal(code, Some(now_ms + behind_ms)))?;
        assert_eq!(next.request_id, header.request_id);
        // Rounds to whole minutes, because time passes during the test.
        let minutes = |ms: i64| (ms - now_ms + MINUTE / 2).div_euclid(MINUTE);
        Some((minutes(next.not_after_ms), minutes(clock.now_ms())))
    }

    #[test]
    fn retry_gets_a_deadline_by_the_cluster_clock() {
        assert_eq!(corrected_retry(code::REQUEST_EXPIRED, 10 * MINUTE, MINUTE), Some((11, 10)), "ten minutes slow");
        assert_eq!(
            corrected_retry(code::LIFETIME_TOO_LONG, -11 * MINUTE, MINUTE),
            Some((-1, -11)),
            "eleven minutes fast"
        );
    }

    #[test]
    fn deadline_that_is_also_invalid_by_the_local_clock_is_not_corrected() {
        assert_eq!(corrected_retry(code::REQUEST_EXPIRED, 10 * MINUTE, -1), None);
        assert_eq!(corrected_retry(code::LIFETIME_TOO_LONG, 0, 11 * MINUTE), None);
        let header = RequestHeader { request_id: vec![1; 16].into(), not_after_ms: i64::MAX };
        assert_eq!(
            ClusterClock::default().corrected_header(&header, &refusal(code::REQUEST_EXPIRED, None)),
            None,
            "it may have been done"
        );
    }
}
