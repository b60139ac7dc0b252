//! This computer's clock, corrected by the network's. The network judges the time limit of each write, so a client
//! whose clock is ten minutes off could never write. The refusal carries the network's time, and the client retries
//! with a corrected limit.

use crate::connect::Cluster;
use crate::error::{Error, Refusal};
use crate::retry::WRITE_LIFETIME_MAX;
use crate::time::unix_ms;
use crate::transport::TimeFloor;
use plantao_message::code;
use plantao_proto::public::v1::RequestHeader;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::SystemTime;

/// The corrected clock. It equals the computer's clock until a refusal shows an offset. Clones share their state.
#[derive(Clone, Default, Debug)]
pub(crate) struct NetworkClock {
    behind_ms: Arc<AtomicI64>,
    floor: TimeFloor,
}

impl NetworkClock {
    /// This computer's clock counts as at least `floor`.
    pub(crate) fn above(floor: TimeFloor) -> Self {
        Self { floor, ..Self::default() }
    }

    fn own_ms(&self) -> i64 {
        unix_ms(self.floor.raise(SystemTime::now()))
    }

    /// Milliseconds UTC now.
    pub(crate) fn now_ms(&self) -> i64 {
        self.own_ms().saturating_add(self.behind_ms.load(Ordering::Relaxed))
    }

    fn learn(&self, network_ms: i64) {
        let behind_ms = network_ms.saturating_sub(self.own_ms());
        self.behind_ms.store(behind_ms, Ordering::Relaxed);
        tracing::warn!(behind_ms, "this computer's clock differs from the cluster's; retrying with the cluster's time");
    }

    fn redated(&self, header: &RequestHeader, refusal: &Refusal) -> Option<RequestHeader> {
        // The node tells its clock only where no copy of the request was done.
        let network_ms = refusal.clock_ms?;
        let left_ms = header.not_after_ms.saturating_sub(self.now_ms());
        let max_ms = i64::try_from(WRITE_LIFETIME_MAX.as_millis()).unwrap_or(i64::MAX);
        if !(1..=max_ms).contains(&left_ms) {
            // By this clock too, the limit is no good.
            return None;
        }
        self.learn(network_ms);
        // A limit that was too far ahead becomes valid by itself later: the answer must be kept for as long as can be.
        let left_ms = if refusal.code == code::LIFETIME_TOO_LONG { max_ms } else { left_ms };
        Some(RequestHeader { not_after_ms: network_ms.saturating_add(left_ms), ..header.clone() })
    }
}

impl Cluster {
    /// The header for another try of a request that was refused for nothing but this computer's clock; from then on new requests
    /// are dated by the network's. Only for a request that was made for this call: one that somebody repeats may have been done
    /// before, and keeps its limit.
    pub fn redated(&self, header: &RequestHeader, refusal: &Refusal) -> Option<RequestHeader> {
        self.clock().redated(header, refusal)
    }

    /// [`Self::redated`], if that is how the request ended.
    pub(crate) fn redated_after<T>(&self, header: &RequestHeader, written: &Result<T, Error>) -> Option<RequestHeader> {
        let Err(Error::Refused(refusal)) = written else { return None };
        self.redated(header, refusal)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::id::Id;

    const MINUTE: i64 = 60_000;

    fn refusal(code: u32, clock_ms: Option<i64>) -> Refusal {
        let (message, help) = (String::new(), String::new());
        let request_id = Id::from_bytes([1; 16]);
        Refusal {
            text: Default::default(),
            code,
            message,
            help,
            held: None,
            current_version: None,
            existing_patient: None,
            index: 1,
            request_id,
            clock_ms,
            is_provisional: false,
        }
    }

    /// What another try is dated, less this computer's time; and what it then takes for now.
    fn tried_again(code: u32, behind_ms: i64, left_ms: i64) -> Option<(i64, i64)> {
        let (clock, now_ms) = (NetworkClock::default(), unix_ms(SystemTime::now()));
        let header = RequestHeader { request_id: vec![1; 16].into(), not_after_ms: now_ms + left_ms };
        let next = clock.redated(&header, &refusal(code, Some(now_ms + behind_ms)))?;
        assert_eq!(next.request_id, header.request_id);
        // Whole minutes: the test takes a moment.
        let minutes = |ms: i64| (ms - now_ms + MINUTE / 2).div_euclid(MINUTE);
        Some((minutes(next.not_after_ms), minutes(clock.now_ms())))
    }

    #[test]
    fn a_request_is_dated_again_by_the_networks_clock() {
        assert_eq!(tried_again(code::REQUEST_EXPIRED, 10 * MINUTE, MINUTE), Some((11, 10)), "ten minutes slow");
        assert_eq!(tried_again(code::LIFETIME_TOO_LONG, -11 * MINUTE, MINUTE), Some((-1, -11)), "eleven minutes fast");
    }

    #[test]
    fn a_limit_that_is_no_good_by_this_clock_either_stays() {
        assert_eq!(tried_again(code::REQUEST_EXPIRED, 10 * MINUTE, -1), None);
        assert_eq!(tried_again(code::LIFETIME_TOO_LONG, 0, 11 * MINUTE), None);
        let header = RequestHeader { request_id: vec![1; 16].into(), not_after_ms: i64::MAX };
        assert_eq!(
            NetworkClock::default().redated(&header, &refusal(code::REQUEST_EXPIRED, None)),
            None,
            "it may have been done"
        );
    }
}
