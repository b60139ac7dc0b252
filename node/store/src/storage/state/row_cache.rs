//! An in-memory cache of the rows that the rules read. Applies read the same few rows (cluster, unit, patient, head of
//! the audit trail) repeatedly, and ask the engine twice for each row that they add. The cache holds only rows that were
//! read. It also remembers absent keys, such as those of an agenda without blocks. It never calls an engine itself.
//!
//! The cache always matches the engine. Readers fill it under the shared lock of one index, and writers change it under
//! the exclusive lock, in the same step as the engine.
//!
//! The caches hash with `foldhash`, which needs fewer instructions than SipHash.

use foldhash::fast::RandomState;
use plantao_node_base::memory;
use quick_cache::Weighter;
use quick_cache::sync::{Cache, DefaultLifecycle};
use std::sync::Arc;

/// The size of the cache, including keys, values and the overhead of each entry.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
/// Longer rows are not cached. They are documents that are seldom read, and a few would evict everything else.
const ROW_BYTES_MAX: usize = 2 * 1024;
/// The overhead of one entry, estimated from the header sizes of the map and the value.
const ENTRY_BYTES: usize = 96;
/// The estimated number of typical rows that fit in the cache.
const EXPECTED_ROWS: usize = 32 * 1024;

/// `None` for a key that the engine lacks.
type CachedValue = Option<Arc<[u8]>>;

#[derive(Clone)]
struct ByteWeighter;

impl Weighter<Vec<u8>, CachedValue> for ByteWeighter {
    fn weight(&self, key: &Vec<u8>, value: &CachedValue) -> u64 {
        (key.len() + value.as_ref().map_or(0, |value| value.len()) + ENTRY_BYTES) as u64
    }
}

pub(super) struct RowCache {
    rows: Cache<Vec<u8>, CachedValue, ByteWeighter, RandomState>,
}

/// The result of looking for a row without reading the engine.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum MemoryLookup {
    /// The row's current value, or `None` if the row does not exist.
    Hit(Option<Vec<u8>>),
    /// Only the engine knows.
    Miss,
}

impl RowCache {
    pub(crate) fn new() -> Self {
        let bytes = memory::scale_to_memory_limit(CACHE_BYTES);
        let rows = Cache::with(EXPECTED_ROWS, bytes, ByteWeighter, RandomState::default(), DefaultLifecycle::default());
        Self { rows }
    }

    pub(super) fn get(&self, key: &[u8]) -> MemoryLookup {
        self.rows.get(key).map_or(MemoryLookup::Miss, |value| MemoryLookup::Hit(value.as_deref().map(<[u8]>::to_vec)))
    }

    /// Caches the result of a read from the engine.
    pub(super) fn insert(&self, key: &[u8], value: Option<&[u8]>) {
        if value.is_none_or(|value| value.len() <= ROW_BYTES_MAX) {
            self.rows.insert(key.to_vec(), value.map(Arc::from));
        }
    }

    /// Updates the cached rows that a write to the engine changes. New rows are not cached, because most are never read.
    pub(super) fn apply_changes<'a>(&self, changes: impl IntoIterator<Item = (&'a Vec<u8>, &'a Option<Vec<u8>>)>) {
        for (key, value) in changes {
            if let (Some((_, Some(_))), Some(value)) = (self.rows.remove(key), value) {
                self.insert(key, Some(value));
            }
        }
    }

    /// Empties the cache after all rows were replaced.
    pub(super) fn clear(&self) {
        self.rows.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::MemoryLookup::{Hit, Miss};
    use super::*;

    #[test]
    fn writes_update_cached_rows_and_add_no_new_ones() {
        let cache = RowCache::new();
        assert_eq!(cache.get(b"a"), Miss);
        cache.insert(b"a", Some(b"1"));
        cache.insert(b"b", None);
        cache.insert(b"long", Some(&[0; ROW_BYTES_MAX + 1]));
        assert_eq!(cache.get(b"a"), Hit(Some(b"1".to_vec())));
        assert_eq!(cache.get(b"b"), Hit(None));
        assert_eq!(cache.get(b"long"), Miss);
        let changes =
            [(b"a".to_vec(), None), (b"b".to_vec(), Some(b"2".to_vec())), (b"c".to_vec(), Some(b"3".to_vec()))];
        cache.apply_changes(changes.iter().map(|(key, value)| (key, value)));
        assert_eq!([&b"a"[..], b"b"].map(|key| cache.get(key)), [Miss, Miss], "what was there, and what was not");
        assert_eq!(cache.get(b"c"), Miss, "it was never read");
        cache.insert(b"b", Some(b"2"));
        let changed = [(b"b".to_vec(), Some(b"3".to_vec()))];
        cache.apply_changes(changed.iter().map(|(key, value)| (key, value)));
        assert_eq!(cache.get(b"b"), Hit(Some(b"3".to_vec())));
        let grown = [(b"b".to_vec(), Some(vec![0; ROW_BYTES_MAX + 1]))];
        cache.apply_changes(grown.iter().map(|(key, value)| (key, value)));
        assert_eq!(cache.get(b"b"), Miss, "an older value must not stay");
        cache.insert(b"a", None);
        cache.insert(b"b", Some(b"4"));
        cache.clear();
        assert_eq!([&b"a"[..], b"b"].map(|key| cache.get(key)), [Miss, Miss]);
    }

    #[test]
    fn row_cache_memory_is_bounded() {
        let cache = RowCache::new();
        for number in 0..100_000_u32 {
            cache.insert(&number.to_be_bytes(), Some(&[0; 1024]));
        }
        assert!(cache.rows.weight() <= CACHE_BYTES);
    }
}
