//! Seeded random numbers: a seed gives the same numbers on every machine and in every version. Do not use them for keys.

use plantao_client::Id;
use plantao_net::time::millis;
use std::time::Duration;

/// SplitMix64 (Steele, Lea, Flood 2014): one word of state, and every seed is a good one.
#[derive(Clone, Debug)]
pub struct SeededRng {
    state: u64,
}

impl SeededRng {
    /// Returns the generator for stream `stream` of a seed. The streams of a seed are independent.
    pub fn new(seed: u64, stream: u64) -> Self {
        let mut rng = Self { state: seed };
        let mixed = rng.next_u64() ^ stream.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        Self { state: mixed }
    }

    /// Returns 64 random bits.
    pub fn next_u64(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut next_u64 = self.state;
        next_u64 = (next_u64 ^ next_u64 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        next_u64 = (next_u64 ^ next_u64 >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        next_u64 ^ next_u64 >> 31
    }

    /// Returns a number in `0..below`, or 0 if `below` is 0.
    pub fn next_below(&mut self, below: u64) -> u64 {
        // The modulo bias is 2^-50 for the small bounds that callers use.
        self.next_u64().checked_rem(below).unwrap_or(0)
    }

    /// Picks a random element; returns `None` if `all` is empty.
    pub fn one_of<'a, T>(&mut self, all: &'a [T]) -> Option<&'a T> {
        let at = self.next_below(all.len() as u64);
        all.get(usize::try_from(at).unwrap_or(0))
    }

    /// Returns true with the given probability in percent.
    pub fn with_probability(&mut self, percent: u64) -> bool {
        self.next_below(100) < percent
    }

    /// Returns a duration from `least` to `most` inclusive, in whole milliseconds.
    pub fn duration_between(&mut self, least: Duration, most: Duration) -> Duration {
        let span = millis(most.saturating_sub(least));
        least + Duration::from_millis(self.next_below(span.saturating_add(1)))
    }

    /// Returns a random id, which is never all zeros.
    pub fn next_id(&mut self) -> Id {
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&self.next_u64().to_be_bytes());
        bytes[8..].copy_from_slice(&(self.next_u64() | 1).to_be_bytes());
        Id::from_bytes(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // A seed quoted in a commit message must reproduce the same run years later.
    #[test]
    fn seeded_rng_output_is_stable_and_differs_by_seed_and_stream() {
        let mut rng = SeededRng { state: 0 };
        assert_eq!([rng.next_u64(), rng.next_u64()], [0xe220_a839_7b1d_cdaf, 0x6e78_9e6a_a1b9_65f4]);
        let first = |seed, stream| SeededRng::new(seed, stream).next_u64();
        assert_eq!(first(7, 1), first(7, 1));
        assert!(first(7, 1) != first(7, 2) && first(7, 1) != first(8, 1));
    }

    #[test]
    fn random_numbers_stay_within_their_bounds() {
        let mut rng = SeededRng::new(1, 1);
        let (least, most) = (Duration::from_millis(5), Duration::from_millis(7));
        let mut seen = std::collections::BTreeSet::new();
        for _ in 0..200 {
            seen.insert(rng.duration_between(least, most).as_millis());
            assert!(rng.next_below(3) < 3);
        }
        assert_eq!(seen.into_iter().collect::<Vec<_>>(), [5, 6, 7]);
        assert_eq!((rng.next_below(0), rng.one_of::<u8>(&[])), (0, None));
    }
}
