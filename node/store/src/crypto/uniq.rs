//! Generates `uniq`, the 32 bytes that give each message its own key.
//!
//! ```text
//! uniq = BLAKE3-keyed(seed, counter u64 LE | length of row key u64 LE | row key | plaintext)
//! seed = 32 random bytes per source, made at its start
//! ```
//!
//! A source is seeded once and then counts. It costs about as much as asking the operating system for random bytes
//! (docs/decisions/security.md), without the system call. It mixes in the plaintext on purpose. If a running virtual
//! machine is rolled back, seed and counter repeat, and a plain counter or stream would seal two plaintexts under one
//! key. Here two `uniq` values are equal only for equal plaintexts, which give the same frame under the same key.

use plantao_node_base::entropy::{Entropy, random};
use std::sync::atomic::{AtomicU64, Ordering};
use zeroize::Zeroizing;

/// Generates the `uniq` of frames. Threads may share a source, which takes no lock.
pub struct UniqSource {
    seed: Zeroizing<[u8; 32]>,
    counter: AtomicU64,
}

impl UniqSource {
    /// Creates a source with a fresh random seed.
    pub fn new(entropy: &dyn Entropy) -> Self {
        Self { seed: Zeroizing::new(random(entropy)), counter: AtomicU64::new(0) }
    }

    /// Returns a new `uniq` for the frame that will hold `plaintext`.
    pub fn next_uniq(&self, plaintext: &[u8]) -> [u8; 32] {
        self.next_uniq_for_row(&[], plaintext)
    }

    /// As [`Self::next_uniq`], but also mixes in `row_key`. Compact rows need that, because their message key does not depend on the row key.
    pub(super) fn next_uniq_for_row(&self, row_key: &[u8], plaintext: &[u8]) -> [u8; 32] {
        let count = self.counter.fetch_add(1, Ordering::Relaxed);
        let mut hasher = blake3::Hasher::new_keyed(&self.seed);
        hasher.update(&count.to_le_bytes());
        hasher.update(&(row_key.len() as u64).to_le_bytes()).update(row_key).update(plaintext);
        hasher.finalize().into()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::entropy::SystemEntropy;
    use std::collections::BTreeSet;

    #[test]
    fn threads_that_share_a_source_never_get_the_same_uniq() {
        let source = UniqSource::new(&SystemEntropy);
        let all: Vec<[u8; 32]> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..4)
                .map(|_| scope.spawn(|| (0..5_000).map(|_| source.next_uniq(b"same")).collect::<Vec<_>>()))
                .collect();
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
        });
        assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), 20_000);
    }

    /// A virtual machine that is rolled back while it runs repeats its random state.
    #[test]
    fn uniq_differs_by_plaintext_even_if_the_random_seed_repeats() {
        struct FixedEntropy;
        impl Entropy for FixedEntropy {
            fn fill(&self, bytes: &mut [u8]) {
                bytes.fill(7);
            }
        }
        let (before, after) = (UniqSource::new(&FixedEntropy), UniqSource::new(&FixedEntropy));
        assert_eq!(before.next_uniq(b"row"), after.next_uniq(b"row"));
        assert_ne!(before.next_uniq(b"row a"), after.next_uniq(b"row b"));
    }
}
