//! Finds the last key below a bound by walking forwards only.
//!
//! sled cannot walk backwards over every key: it guesses where the previous page begins, and panics if that page begins
//! with a run of `0xff` bytes (docs/decisions/storage.md). So a search starts at a *hint*, a key that an earlier search
//! found, and walks up to the bound. If that is far, it halves the distance first.
//!
//! Hints only save time. Any bytes below the bound are a correct starting point.

use crate::storage::state::engine::EngineError;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};

/// About 5 MiB with keys of the usual length.
const HINTS_MAX: usize = 64 * 1024;
/// A walk of up to this many keys stays within a page or two, and leaves no hint.
const STEPS_NEAR: usize = 3;
/// After this many keys, about two of sled's pages, halving is cheaper than walking on.
const STEPS_MAX: usize = 24;

#[derive(Default)]
pub(super) struct SeekHints {
    keys: Mutex<BTreeSet<Box<[u8]>>>,
}

impl SeekHints {
    /// The last entry whose key is below `bound`. `walk(from, to)` gives the entries with `from <= key < to`, in order.
    pub(super) fn last_entry_below<K: AsRef<[u8]>, V, Walk: Iterator<Item = Result<(K, V), EngineError>>>(
        &self,
        bound: &[u8],
        walk: impl Fn(&[u8], &[u8]) -> Walk,
    ) -> Result<Option<(K, V)>, EngineError> {
        // No key lies between `to` and `bound`, and `found` is the highest entry seen below them.
        let mut from = self.nearest_hint_below(bound);
        let mut to = bound.to_vec();
        let mut best = None;
        let mut is_near = true;
        loop {
            let mut steps = 0;
            for entry in walk(&from, &to).take(STEPS_MAX) {
                best = Some(entry?);
                steps += 1;
            }
            let Some((key, _)) = &best else {
                if from.is_empty() {
                    return Ok(None);
                }
                // The hint's key was deleted.
                self.keys.lock().remove(from.as_slice());
                (from, to) = (self.nearest_hint_below(&from), from);
                continue;
            };
            is_near &= steps <= STEPS_NEAR;
            if !is_near {
                self.add_hint(key.as_ref());
            }
            match steps {
                0 => to = from,
                STEPS_MAX => {}
                _ => return Ok(best),
            }
            // One step more in each round ends the search at the last key, which halving alone would only approach.
            let Some(next) = walk(&[key.as_ref(), &[0]].concat(), &to).next().transpose()? else { return Ok(best) };
            let (next_key, _) = &next;
            from = midpoint_key(next_key.as_ref(), &to);
            best = Some(next);
        }
    }

    /// The nearest hint below `bound`, or the empty key.
    fn nearest_hint_below(&self, bound: &[u8]) -> Vec<u8> {
        let keys = self.keys.lock();
        keys.range::<[u8], _>((Unbounded, Excluded(bound))).next_back().map_or_else(Vec::new, |key| key.to_vec())
    }

    fn add_hint(&self, key: &[u8]) {
        let mut keys = self.keys.lock();
        if keys.len() >= HINTS_MAX {
            *keys = std::mem::take(&mut *keys).into_iter().step_by(2).collect();
        }
        keys.insert(key.into());
    }
}

/// A key with `low <= key < high`, given `low < high`. It is their mean when both are read as fractions in base 256.
fn midpoint_key(low: &[u8], high: &[u8]) -> Vec<u8> {
    let digit = |key: &[u8], index: usize| u16::from(key.get(index).copied().unwrap_or(0));
    let mut mean = vec![0; low.len().max(high.len()) + 1];
    let mut carry = 0;
    for index in (0..mean.len()).rev() {
        [carry, mean[index]] = (digit(low, index) + digit(high, index) + u16::from(carry)).to_be_bytes();
    }
    for byte in &mut mean {
        (*byte, carry) = (carry << 7 | *byte >> 1, *byte & 1);
    }
    // Keys that differ only in trailing zeros are the same fraction, and then this leaves `low`.
    while mean.len() > low.len() && mean.last() == Some(&0) {
        mean.pop();
    }
    mean
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::cell::Cell;

    /// The last key below `bound`, and how many keys the search read.
    fn last_key_below(hints: &SeekHints, keys: &BTreeSet<Vec<u8>>, bound: &[u8]) -> (Option<Vec<u8>>, usize) {
        let read = Cell::new(0);
        let walk = |from: &[u8], to: &[u8]| {
            keys.range(from.to_vec()..to.to_vec()).inspect(|_| read.set(read.get() + 1)).map(|key| Ok((key, ())))
        };
        (hints.last_entry_below(bound, walk).unwrap().map(|(key, ())| key.clone()), read.get())
    }

    #[test]
    fn backward_search_reads_few_keys_and_only_one_when_repeated() {
        let key = |number: u64| [&[0xC3, 1][..], &(!number).to_be_bytes()].concat();
        let (hints, keys) = (SeekHints::default(), (0..100_000).map(key).collect());
        for (bound, last) in [(vec![0xF0], key(0)), (key(31_415), key(31_416))] {
            let (best, read) = last_key_below(&hints, &keys, &bound);
            assert!(best.as_ref() == Some(&last) && read < 500, "{best:?} after {read} keys");
            assert_eq!(last_key_below(&hints, &keys, &bound), (Some(last), 1));
        }
    }

    #[test]
    fn search_distinguishes_keys_that_differ_only_in_trailing_zeros() {
        let keys = (1..200).map(|length| vec![0; length]).collect();
        assert_eq!(last_key_below(&SeekHints::default(), &keys, &[0; 150]).0, Some(vec![0; 149]));
        assert_eq!(last_key_below(&SeekHints::default(), &keys, &[1]).0, Some(vec![0; 199]));
        assert_eq!(last_key_below(&SeekHints::default(), &keys, &[0]).0, None);
    }

    #[test]
    fn seek_hints_are_bounded() {
        let hints = SeekHints::default();
        (0..=HINTS_MAX).for_each(|number| hints.add_hint(&number.to_be_bytes()));
        assert_eq!(hints.keys.lock().len(), HINTS_MAX / 2 + 1);
    }
}
