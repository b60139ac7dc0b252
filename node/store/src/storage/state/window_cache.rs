//! An in-memory cache for short range searches, organised in windows of keys. Each booking searches three agendas for
//! entries near its time, and so short a range query costs the engine as much as writing many rows.
//!
//! ```text
//! window = all rows whose keys share a prefix; the schema sets the prefix length (RowSchema::window_bytes)
//! ```
//! The cache matches what a reader sees, including rows in the write buffer. Readers fill windows under the shared lock
//! of one index, and each apply changes them under the exclusive lock. The cache never calls an engine itself.

use foldhash::fast::RandomState;
use plantao_node_base::memory;
use plantao_node_types::view::{Order, Row};
use quick_cache::Weighter;
use quick_cache::sync::{Cache, DefaultLifecycle};
use std::ops::Range;
use std::slice::ChunksExact;
use std::sync::Arc;

/// The size of the cache, including keys and the overhead of each entry.
const CACHE_BYTES: u64 = 4 * 1024 * 1024;
/// A window with more rows is not cached.
const KEYS_MAX: usize = 256;
/// A range over more windows is a listing and not a short search, so it bypasses the cache.
const WINDOWS_MAX: usize = 8;
/// The overhead of one entry, estimated from the header sizes of the map and the values.
const ENTRY_BYTES: usize = 128;
/// The estimated number of typical windows that fit in the cache.
const EXPECTED_WINDOWS: usize = 4 * 1024;

/// The keys of one window without their common prefix. They share one allocation, because each booking rebuilds three windows.
#[derive(Clone, PartialEq, Eq)]
struct KeySuffixes {
    /// The length of every suffix, or 0 before the first is added.
    suffix_bytes: usize,
    sorted: Arc<[u8]>,
}

impl KeySuffixes {
    /// Returns `None` if the suffixes are too many or differ in length.
    fn from_sorted<'a>(suffixes: impl IntoIterator<Item = &'a [u8]>) -> Option<Self> {
        let mut suffix_bytes = 0;
        let mut count = 0;
        let mut sorted = Vec::new();
        for suffix in suffixes {
            count += 1;
            if count > KEYS_MAX || suffix.is_empty() || (suffix_bytes != 0 && suffix.len() != suffix_bytes) {
                return None;
            }
            suffix_bytes = suffix.len();
            sorted.extend_from_slice(suffix);
        }
        Some(Self { suffix_bytes, sorted: sorted.into() })
    }

    fn iter(&self) -> ChunksExact<'_, u8> {
        self.sorted.chunks_exact(self.suffix_bytes.max(1))
    }

    /// Returns a copy with `suffix` added or removed, or `None` in the same cases as [`Self::from_sorted`].
    fn with_change(&self, suffix: &[u8], is_put: bool) -> Option<Self> {
        let (head, rest) =
            self.sorted.split_at(self.iter().take_while(|other| *other < suffix).count() * self.suffix_bytes);
        let sorted = [head, if is_put { suffix } else { &[] }, rest.strip_prefix(suffix).unwrap_or(rest)].concat();
        let fits = !suffix.is_empty()
            && [0, suffix.len()].contains(&self.suffix_bytes)
            && sorted.len() <= KEYS_MAX * suffix.len();
        fits.then(|| Self { suffix_bytes: suffix.len(), sorted: sorted.into() })
    }
}

#[derive(Clone)]
struct ByteWeighter;

impl Weighter<Vec<u8>, KeySuffixes> for ByteWeighter {
    fn weight(&self, window: &Vec<u8>, suffixes: &KeySuffixes) -> u64 {
        (window.len() + suffixes.sorted.len() + ENTRY_BYTES) as u64
    }
}

pub(super) struct KeyWindowCache {
    cached: Cache<Vec<u8>, KeySuffixes, ByteWeighter, RandomState>,
    window_bytes: fn(&[u8]) -> Option<usize>,
}

impl KeyWindowCache {
    pub(crate) fn new(window_bytes: fn(&[u8]) -> Option<usize>) -> Self {
        let bytes = memory::scale_to_memory_limit(CACHE_BYTES);
        let cached =
            Cache::with(EXPECTED_WINDOWS, bytes, ByteWeighter, RandomState::default(), DefaultLifecycle::default());
        Self { cached, window_bytes }
    }

    /// Answers a short range search from the cache, and fetches each missing window with `load`. Returns `None` if the cache
    /// cannot serve this range; the caller then asks the engine.
    pub(super) fn search_range<E>(
        &self,
        bounds: Range<&[u8]>,
        order: Order,
        limit: usize,
        mut load: impl FnMut(Range<&[u8]>, usize) -> Result<Vec<Row>, E>,
    ) -> Option<Result<Vec<Row>, E>> {
        let mut rows = Vec::new();
        for window in windows_in_range(&bounds, self.window_bytes)? {
            let suffixes = match self.cached.get(&window) {
                Some(suffixes) => suffixes,
                None => {
                    let window_rows = match load(&window..&next_window(&window)?, KEYS_MAX + 1) {
                        Ok(window_rows) => window_rows,
                        Err(error) => return Some(Err(error)),
                    };
                    if window_rows.iter().any(|(_, value)| !value.is_empty()) {
                        return None;
                    }
                    let suffixes =
                        KeySuffixes::from_sorted(window_rows.iter().filter_map(|(key, _)| key.get(window.len()..)))?;
                    self.cached.insert(window.clone(), suffixes.clone());
                    suffixes
                }
            };
            // Only the first and the last window contain a bound of the range.
            let from = bounds.start.strip_prefix(window.as_slice()).unwrap_or_default();
            let to = bounds.end.strip_prefix(window.as_slice());
            let inside = suffixes.iter().skip_while(|suffix| *suffix < from);
            let inside = inside.take_while(|suffix| to.is_none_or(|to| *suffix < to));
            rows.extend(inside.map(|suffix| ([&window, suffix].concat(), Vec::new())));
        }
        if order == Order::Descending {
            rows.reverse();
        }
        rows.truncate(limit);
        Some(Ok(rows))
    }

    /// Applies `changes` to the windows that are cached.
    pub(super) fn apply_changes<'a>(&self, changes: impl IntoIterator<Item = (&'a Vec<u8>, &'a Option<Vec<u8>>)>) {
        for (key, value) in changes {
            let Some((window, suffix)) = (self.window_bytes)(key).and_then(|bytes| key.split_at_checked(bytes)) else {
                continue;
            };
            let Some(suffixes) = self.cached.peek(window) else { continue };
            match suffixes.with_change(suffix, value.is_some()) {
                Some(suffixes) => self.cached.insert(window.to_vec(), suffixes),
                None => drop(self.cached.remove(window)),
            }
        }
    }

    /// Empties the cache after all rows were replaced.
    pub(super) fn clear(&self) {
        self.cached.clear();
    }
}

/// Returns the windows that a range touches, in order, or `None` if they are too many.
fn windows_in_range(bounds: &Range<&[u8]>, window_bytes: fn(&[u8]) -> Option<usize>) -> Option<Vec<Vec<u8>>> {
    let window_of = |key: &[u8]| key.get(..window_bytes(key)?).map(<[u8]>::to_vec);
    let (mut window, last) = (window_of(bounds.start)?, window_of(bounds.end)?);
    if window.len() != last.len() || window > last {
        return None;
    }
    let mut windows = Vec::new();
    while window != last {
        if windows.len() == WINDOWS_MAX - 1 {
            return None;
        }
        let next = next_window(&window)?;
        windows.push(std::mem::replace(&mut window, next));
    }
    windows.push(last);
    Some(windows)
}

/// Returns the next window prefix of the same length, or `None` after the last.
fn next_window(window: &[u8]) -> Option<Vec<u8>> {
    let raised = window.iter().rposition(|byte| *byte < u8::MAX)?;
    let mut next = window.to_vec();
    next[raised] += 1;
    next[raised + 1..].fill(0);
    Some(next)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_types::view::{Changes, MemView};
    use plantao_node_types::{ClusterTime, View};
    use proptest::prelude::*;
    use std::cell::Cell;
    use std::collections::BTreeSet;

    const MINUTE_MS: i64 = 60_000;

    /// A key is `0x41 | room u32 | start[8] | id u32`. Its window ends with the start's fifth byte, and spans about 4.5 hours.
    fn window_bytes(key: &[u8]) -> Option<usize> {
        (key.len() >= 10).then_some(10)
    }

    fn range_bound_key(room: u32, minute: i64) -> Vec<u8> {
        let start = ClusterTime::saturating_from_millis(minute * MINUTE_MS);
        [&[0x41][..], &room.to_be_bytes(), &start.to_key()].concat()
    }

    fn booking_key(room: u32, start_min: i64, id: u32) -> Vec<u8> {
        [range_bound_key(room, start_min).as_slice(), &id.to_be_bytes()].concat()
    }

    /// Searches the cache, or the engine if the cache declines. Returns the rows and the number of window loads.
    fn search(
        cache: &KeyWindowCache,
        engine: &MemView,
        bounds: Range<&[u8]>,
        order: Order,
        limit: usize,
    ) -> (Vec<Row>, usize) {
        let loads = Cell::new(0);
        let load = |window: Range<&[u8]>, limit| {
            loads.set(loads.get() + 1);
            engine.range(window.start, window.end, Order::Ascending, limit)
        };
        let rows = match cache.search_range(bounds.clone(), order, limit, load) {
            Some(rows) => rows.unwrap(),
            None => engine.range(bounds.start, bounds.end, order, limit).unwrap(),
        };
        (rows, loads.get())
    }

    #[test]
    fn cached_key_window_is_loaded_once_and_then_updated_by_writes() {
        let (cache, mut engine) = (KeyWindowCache::new(window_bytes), MemView::default());
        let near = range_bound_key(1, 540)..range_bound_key(1, 615);
        let bounds = || near.start.as_slice()..near.end.as_slice();
        let (rows, loads) = search(&cache, &engine, bounds(), Order::Ascending, 9);
        assert!(rows.is_empty() && loads > 0);
        let key = booking_key(1, 600, 1);
        for value in [Some(Vec::new()), None] {
            let changes = Changes::from([(key.clone(), value.clone())]);
            engine.write(&changes);
            cache.apply_changes(&changes);
            let (rows, loads) = search(&cache, &engine, bounds(), Order::Ascending, 9);
            assert_eq!((rows.len(), loads), (usize::from(value.is_some()), 0));
        }
        cache.clear();
        assert!(search(&cache, &engine, bounds(), Order::Ascending, 9).1 > 0);
    }

    #[test]
    fn window_cache_declines_large_windows_and_ranges_and_stays_bounded() {
        let (cache, mut engine) = (KeyWindowCache::new(window_bytes), MemView::default());
        let load = |_: Range<&[u8]>, limit| engine.range(&[0x41], &[0x42], Order::Ascending, limit);
        let month = range_bound_key(1, 0)..range_bound_key(1, 30 * 24 * 60);
        assert!(cache.search_range(&month.start..&month.end, Order::Ascending, 9, load).is_none());
        assert!(cache.search_range(&[0x41]..&[0x42], Order::Ascending, 9, load).is_none());
        let crowd: Changes = (0..=KEYS_MAX as u32).map(|id| (booking_key(1, 600, id), Some(Vec::new()))).collect();
        let near = range_bound_key(1, 540)..range_bound_key(1, 615);
        assert!(search(&cache, &engine, &near.start..&near.end, Order::Ascending, 9).0.is_empty());
        engine.write(&crowd);
        cache.apply_changes(&crowd);
        let (rows, loads) = search(&cache, &engine, &near.start..&near.end, Order::Ascending, 1_000);
        assert_eq!((rows.len(), loads), (KEYS_MAX + 1, 1), "it was dropped, asked for, and not kept");
        for room in 0..100_000 {
            let near = range_bound_key(room, 540)..range_bound_key(room, 615);
            drop(search(&cache, &MemView::default(), &near.start..&near.end, Order::Ascending, 9));
        }
        assert!(cache.cached.weight() <= CACHE_BYTES);
    }

    #[derive(Clone, Debug)]
    enum Operation {
        /// One batch that adds the `booked` rows and deletes the `freed` ones.
        Write {
            booked: Vec<(u8, i64, i64, u8)>,
            freed: Vec<prop::sample::Index>,
        },
        Search {
            of: u8,
            start_min: i64,
            length_min: i64,
            limit: usize,
            order: Order,
        },
    }

    fn steps() -> impl Strategy<Value = Operation> {
        // Two rooms and some days, so that several rows of a change are in one window.
        let booking = || (0..2_u8, -2_000..2_000_i64, 1..1_440_i64, 0..6_u8);
        let freed = prop::collection::vec(any::<prop::sample::Index>(), 0..3);
        let write = (prop::collection::vec(booking(), 0..5), freed);
        prop_oneof![
            write.prop_map(|(booked, freed)| Operation::Write { booked, freed }),
            (booking(), any::<bool>()).prop_map(|((of, start_min, length_min, limit), descending)| Operation::Search {
                of,
                start_min,
                length_min,
                limit: usize::from(limit) + 1,
                order: if descending { Order::Descending } else { Order::Ascending },
            }),
        ]
    }

    proptest! {
        /// After any sequence of bookings, cancellations and searches, the cache returns the same rows as the engine.
        #[test]
        fn cached_searches_match_the_engine(steps in prop::collection::vec(steps(), 1..120)) {
            let (cache, mut engine) = (KeyWindowCache::new(window_bytes), MemView::default());
            let mut held: BTreeSet<Vec<u8>> = BTreeSet::new();
            for step in steps {
                match step {
                    Operation::Write { booked: new, freed } => {
                        let all: Vec<_> = held.iter().cloned().collect();
                        let freed = freed.iter().filter(|_| !all.is_empty()).map(|one| (one.get(&all).clone(), None));
                        let mut changes: Changes = freed.collect();
                        changes.extend(new.into_iter().map(|(of, start, _, id)| {
                            (booking_key(of.into(), start, id.into()), Some(Vec::new()))
                        }));
                        for (key, value) in &changes {
                            if value.is_some() { held.insert(key.clone()) } else { held.remove(key) };
                        }
                        engine.write(&changes);
                        cache.apply_changes(&changes);
                    }
                    Operation::Search { of, start_min, length_min, limit, order } => {
                        for lookback_min in [60, 240, 1_440] {
                            let near = range_bound_key(of.into(), start_min - lookback_min)..range_bound_key(of.into(), start_min + length_min);
                            let (rows, _) = search(&cache, &engine, &near.start..&near.end, order, limit);
                            prop_assert_eq!(rows, engine.range(&near.start, &near.end, order, limit).unwrap());
                        }
                    }
                }
            }
        }
    }
}
