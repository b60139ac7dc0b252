//! The only file that names sled: the base of the off-site node's engine, which is filled once and then only read. It adds three
//! things that sled lacks: a sync that reaches the disk (sled's flush never calls fsync), compact storage of small rows in
//! bundles, and backward iteration that works for every key (docs/decisions/storage.md).
//!
//! ```text
//! SledBase       rows, and a filter that knows most keys which it lacks
//!   └ Bundles       a row is in the last bundle whose key is not above its own
//!       └ sled::Tree   each bundle under the key that its first row had when it was made
//! ```

use crate::storage::state::engine::{EngineError, RawBatch, RawRowView, RowVisitor};
use bundle::{KeyedRowBundle, RowBundler};
use bundle_map::RowBundleMap;
use filter::KeyBloomFilter;
use plantao_node_base::memory;
use plantao_node_types::view::Order;
use seek_hints::SeekHints;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

mod bundle;
mod bundle_map;
mod filter;
mod seek_hints;

const FILTER_FILE: &str = "filter";
/// The name of the tree of bundles. The earlier layout stored rows in sled's default tree.
const TREE: &str = "bundles";
/// The page cache; sled keeps one more page for each of its 256 lists. 20 MiB used as much CPU time and more memory.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
/// An iteration over more bundles than this may be one step of a scan of all rows.
const SHORT_WALK: usize = 4;
/// Garbage is collected after this many inserts. One collection easily frees the pages that they replace
/// (docs/decisions/storage.md).
const BUNDLES_PER_COLLECTION: usize = 32;

type BundleRead = Result<(sled::IVec, sled::IVec), EngineError>;

pub(crate) struct SledBase {
    database: sled::Db,
    tree: sled::Tree,
    seek_hints: SeekHints,
    /// Empty in a directory that an earlier version wrote.
    filter: OnceLock<KeyBloomFilter>,
    dir: PathBuf,
}

impl SledBase {
    /// Opens or creates the engine in `dir`.
    pub(crate) fn open(dir: &Path) -> Result<Self, EngineError> {
        let database = sled::Config::new()
            .path(dir)
            .cache_capacity(memory::scale_to_memory_limit(CACHE_BYTES))
            // No background flush thread, which could fail unnoticed. The checkpoint flushes instead.
            .flush_every_ms(None)
            .open()
            .map_err(|error| match error {
                // sled has no error kind for a lock that is already held.
                sled::Error::Io(ref io) if io.to_string().starts_with("could not acquire lock") => EngineError::Busy,
                other => EngineError::fault(other),
            })?;
        if !database.is_empty() {
            return Err(EngineError::EarlierLayout);
        }
        let tree = database.open_tree(TREE).map_err(EngineError::fault)?;
        let filter = KeyBloomFilter::read(&dir.join(FILTER_FILE)).map_or_else(OnceLock::new, OnceLock::from);
        Ok(Self { database, tree, seek_hints: SeekHints::default(), filter, dir: dir.to_owned() })
    }

    /// Fills a new base, as [`Engine::load`](super::state::engine::Engine::load) describes.
    pub(crate) fn load(&self, batches: &mut dyn Iterator<Item = RawBatch>) -> Result<(), EngineError> {
        let mut bundler = RowBundler::default();
        let mut filter = KeyBloomFilter::with_max_size();
        for batch in batches {
            for (key, value) in batch.iter().filter_map(|(key, value)| Some((key, value.as_ref()?))) {
                filter.insert(key);
                bundler.add_row(key, value)?;
            }
            self.insert_bundles(bundler.take_full_bundles())?;
        }
        self.insert_bundles(bundler.finish())?;
        let filter = filter.shrink_to_fit();
        filter.write(&self.dir.join(FILTER_FILE)).map_err(EngineError::fault)?;
        self.filter.set(filter).map_err(|_| EngineError::fault(std::io::Error::other("the base was filled before")))
    }

    fn insert_bundles(&self, bundles: Vec<KeyedRowBundle>) -> Result<(), EngineError> {
        for group in bundles.chunks(BUNDLES_PER_COLLECTION) {
            for (key, bundle) in group {
                self.tree.insert(key.as_slice(), bundle.as_slice()).map_err(EngineError::fault)?;
            }
            // Replaced pages wait for crossbeam's collector, which by itself frees only a little every 128 pins.
            crossbeam_epoch::pin().flush();
        }
        Ok(())
    }

    /// `false` if the base certainly lacks this key.
    pub(crate) fn may_contain(&self, key: &[u8]) -> bool {
        self.filter.get().is_none_or(|filter| filter.may_contain(key))
    }

    pub(crate) fn sync(&self) -> Result<(), EngineError> {
        self.database.flush().map_err(EngineError::fault)?;
        // sled's flush ends in `sync_file_range`, which flushes neither metadata nor the disk's write cache.
        for name in ["db", "conf"] {
            File::open(self.dir.join(name)).and_then(|file| file.sync_all()).map_err(EngineError::fault)?;
        }
        File::open(&self.dir).and_then(|dir| dir.sync_all()).map_err(EngineError::fault)
    }

    /// Checks only that sled can still read. The next flush reports a fault in sled's threads.
    pub(crate) fn check_health(&self) -> Result<(), EngineError> {
        self.tree.get([]).map(drop).map_err(EngineError::fault)
    }

    /// Iterates over the bundles with `from <= key < to`. The return type hides sled's backward iteration, which panics on some
    /// keys.
    fn bundles_in_range(&self, from: &[u8], to: &[u8]) -> impl Iterator<Item = BundleRead> + use<> {
        self.tree.range(from..to).map(|bundle| bundle.map_err(EngineError::fault))
    }
}

impl RowBundleMap for SledBase {
    fn last_bundle_below(&self, bound: &[u8]) -> Result<Option<KeyedRowBundle>, EngineError> {
        let entry = self.seek_hints.last_entry_below(bound, |from, to| self.bundles_in_range(from, to))?;
        Ok(entry.map(|(key, bundle)| (key.to_vec(), bundle.to_vec())))
    }

    fn visit_bundles(&self, from: &[u8], to: &[u8], visit: RowVisitor<'_>) -> Result<(), EngineError> {
        for (count, bundle) in self.bundles_in_range(from, to).enumerate() {
            let (key, value) = bundle?;
            // sled evicts pages only when one of its 256 access lists reaches 64 reads. A scan reads each page once, so 16,384
            // pages, many times the cache size, would stay in memory until as many reads follow. The extra `get` prevents that.
            if count >= SHORT_WALK {
                self.tree.get(&key).map_err(EngineError::fault)?;
            }
            if !visit(&key, &value) {
                return Ok(());
            }
        }
        Ok(())
    }
}

impl RawRowView for SledBase {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        if self.may_contain(key) { self.get_row(key) } else { Ok(None) }
    }

    /// Also checks each key against the filter, because a damaged filter would hide rows from `get`. A start scans the rows this
    /// way.
    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        let mut is_known = true;
        self.visit_range(from, to, order, &mut |key, value| {
            is_known = self.may_contain(key);
            is_known && visit(key, value)
        })?;
        if is_known { Ok(()) } else { Err(EngineError::fault(std::io::Error::other("the filter of keys is damaged"))) }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// The earlier layout has no bundles. The caller rebuilds its rows from the snapshot and the log.
    #[test]
    fn directory_with_the_earlier_layout_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let database = sled::Config::new().path(dir.path()).open().unwrap();
        database.insert([1], &[2]).unwrap();
        drop(database);
        assert!(matches!(SledBase::open(dir.path()), Err(EngineError::EarlierLayout)));
    }
}
