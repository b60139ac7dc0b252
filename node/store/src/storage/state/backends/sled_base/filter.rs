//! A Bloom filter over the keys of a base, so that the lookup of a new id reads no page of sled.
//!
//! ```text
//! file: word u64 LE, a power of two of them      a key's SipHash-1-3 chooses one word, and four bits in it
//! ```

use crate::storage::fs::{FsError, read_bounded, write_durably};
use siphasher::sip::SipHasher13;
use std::path::Path;

/// 16 MiB. Beyond ten million rows, ever more lookups reach sled.
const WORDS_MAX: usize = 2 << 20;
/// With this many of a word's 64 bits set, about one absent key in fifty is a false positive.
const BITS_SET_MAX: u64 = 24;

pub(super) struct KeyBloomFilter {
    words: Vec<u64>,
}

impl KeyBloomFilter {
    /// Returns a filter of the maximum size, for an unknown number of keys. [`Self::shrink_to_fit`] frees the excess later.
    pub(super) fn with_max_size() -> Self {
        Self { words: vec![0; WORDS_MAX] }
    }

    /// `None` if the file is missing or has the wrong length.
    pub(super) fn read(path: &Path) -> Option<Self> {
        let bytes = read_bounded(path, 8 * WORDS_MAX as u64).ok()?;
        let (words, []) = bytes.as_chunks() else { return None };
        words.len().is_power_of_two().then(|| Self { words: words.iter().copied().map(u64::from_le_bytes).collect() })
    }

    pub(super) fn write(&self, path: &Path) -> Result<(), FsError> {
        write_durably(path, &Vec::from_iter(self.words.iter().flat_map(|word| word.to_le_bytes())))
    }

    fn word_index_and_bit_mask(&self, key: &[u8]) -> (usize, u64) {
        let hash = SipHasher13::new().hash(key);
        let bits = [40, 46, 52, 58].into_iter().fold(0, |bits, shift| bits | 1 << (hash >> shift & 63));
        (hash as usize & (self.words.len() - 1), bits)
    }

    pub(super) fn insert(&mut self, key: &[u8]) {
        let (word, bits) = self.word_index_and_bit_mask(key);
        self.words[word] |= bits;
    }

    pub(super) fn may_contain(&self, key: &[u8]) -> bool {
        let (word, bits) = self.word_index_and_bit_mask(key);
        self.words[word] & bits == bits
    }

    /// Shrinks the filter by folding its upper words onto the lower ones, as far as the result stays sparse.
    pub(super) fn shrink_to_fit(self) -> Self {
        let bits_set: u64 = self.words.iter().map(|word| u64::from(word.count_ones())).sum();
        let mut words = vec![0; (bits_set.div_ceil(BITS_SET_MAX) as usize).next_power_of_two().min(WORDS_MAX)];
        for (index, word) in (0..words.len()).cycle().zip(self.words) {
            words[index] |= word;
        }
        Self { words }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn stored_key_filter_has_no_false_negatives_and_few_false_positives() {
        let (dir, mut filter) = (tempfile::tempdir().unwrap(), KeyBloomFilter::with_max_size());
        (0..10_000_u32).for_each(|key| filter.insert(&key.to_be_bytes()));
        filter.shrink_to_fit().write(&dir.path().join("filter")).unwrap();
        let filter = KeyBloomFilter::read(&dir.path().join("filter")).unwrap();
        let passing = |keys: std::ops::Range<u32>| keys.filter(|key| filter.may_contain(&key.to_be_bytes())).count();
        assert_eq!((passing(0..10_000), filter.words.len()), (10_000, 2_048));
        assert!(passing(10_000..20_000) < 300);
    }
}
