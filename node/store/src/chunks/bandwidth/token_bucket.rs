//! A token bucket for bytes. It never sleeps and reads no clock: the caller passes the time.

use std::time::{Duration, Instant};

/// Limits throughput to `rate` bytes per second, with bursts of `burst` bytes. One transfer may overdraw the bucket, so that a
/// transfer larger than the burst can pass. The next transfer waits until the debt is repaid.
#[derive(Clone, Debug)]
pub struct TokenBucket {
    /// Bytes a second; `None` is unlimited, 0 stops everything.
    rate: Option<u64>,
    burst: u64,
    /// Tokens in millionths of a byte, so that a microsecond counts even at one byte per second. Negative when overdrawn.
    tokens: i128,
    refilled_at: Instant,
}

const TOKENS_PER_BYTE: i128 = 1_000_000;
/// Longest wait that the bucket returns at once, because the rate may change during the wait.
const WAIT_MAX: Duration = Duration::from_secs(60);

impl TokenBucket {
    /// Creates a full bucket.
    pub fn new(rate: Option<u64>, burst: u64, now: Instant) -> Self {
        let burst = burst.max(1);
        Self { rate, burst, tokens: i128::from(burst) * TOKENS_PER_BYTE, refilled_at: now }
    }

    /// Changes the rate. The bucket keeps its tokens, up to the burst.
    pub fn set_rate(&mut self, rate: Option<u64>, now: Instant) {
        self.refill(now);
        self.rate = rate;
    }

    /// Returns how long to wait before asking again, at most a minute. `None` means that the caller may send, and must then call
    /// [`Self::spend_bytes`].
    pub fn wait_time(&mut self, now: Instant) -> Option<Duration> {
        self.refill(now);
        let rate = self.rate?;
        if self.tokens > 0 {
            return None;
        }
        if rate == 0 {
            return Some(WAIT_MAX);
        }
        // Wait until one whole byte is available. Round up, so that a caller that waits exactly this long does not wait
        // twice.
        let micros = (TOKENS_PER_BYTE - self.tokens).div_euclid(i128::from(rate)) + 1;
        Some(Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX)).min(WAIT_MAX))
    }

    /// Charges a transfer to the bucket, whether or not the caller waited.
    pub fn spend_bytes(&mut self, bytes: u64) {
        if self.rate.is_some() {
            self.tokens -= i128::from(bytes) * TOKENS_PER_BYTE;
        }
    }

    fn refill(&mut self, now: Instant) {
        let elapsed = now.saturating_duration_since(self.refilled_at);
        self.refilled_at = self.refilled_at.max(now);
        let full = i128::from(self.burst) * TOKENS_PER_BYTE;
        self.tokens = match self.rate {
            Some(rate) => {
                let gained = i128::from(rate) * i128::try_from(elapsed.as_micros()).unwrap_or(i128::MAX >> 64);
                self.tokens.saturating_add(gained).min(full)
            }
            // Lifting the cap cancels any debt from the capped hours.
            None => full,
        };
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        /// A caller that always waits for the returned time achieves the rate: never faster, and not much slower.
        #[test]
        fn long_run_throughput_matches_the_rate(
            rate in 1_000..10_000_000_u64,
            burst in 1..2_000_000_u64,
            sizes in proptest::collection::vec(1..1_100_000_u64, 20..60),
        ) {
            let start = Instant::now();
            let (mut now, mut passed) = (start, 0_u64);
            let mut bucket = TokenBucket::new(Some(rate), burst, start);
            for size in &sizes {
                while let Some(wait_time) = bucket.wait_time(now) {
                    prop_assert!(wait_time > Duration::ZERO && wait_time <= WAIT_MAX);
                    now += wait_time;
                }
                // The bytes sent so far fit into the burst, the refill since the start, and one overdraft.
                let allowed = burst as f64 + (now - start).as_secs_f64() * rate as f64 + 1_100_001.0;
                prop_assert!((passed as f64) <= allowed, "{passed} > {allowed}");
                bucket.spend_bytes(*size);
                passed += size;
            }
            let needed = passed.saturating_sub(burst) as f64 / rate as f64;
            prop_assert!((now - start).as_secs_f64() <= needed + 0.1, "waited {:?} for {needed}", now - start);
        }
    }

    #[test]
    fn rate_zero_blocks_and_no_rate_is_unlimited() {
        let start = Instant::now();
        let mut bucket = TokenBucket::new(Some(0), 1, start);
        bucket.spend_bytes(1);
        let later = start + Duration::from_secs(86_400);
        assert_eq!(bucket.wait_time(later), Some(WAIT_MAX));
        bucket.set_rate(None, later);
        bucket.spend_bytes(u64::MAX);
        assert_eq!(bucket.wait_time(later), None);
        bucket.set_rate(Some(1_000), later);
        bucket.spend_bytes(1_001);
        assert_eq!(bucket.wait_time(later), Some(Duration::from_millis(1_001) + Duration::from_micros(1)));
    }

    #[test]
    fn a_stopped_or_backward_clock_adds_no_tokens() {
        let start = Instant::now();
        let mut bucket = TokenBucket::new(Some(100), 100, start + Duration::from_secs(10));
        bucket.spend_bytes(200);
        let wait_time = bucket.wait_time(start + Duration::from_secs(10)).unwrap();
        assert_eq!(bucket.wait_time(start), Some(wait_time));
        assert_eq!(bucket.wait_time(start + Duration::from_secs(10)), Some(wait_time));
    }
}
