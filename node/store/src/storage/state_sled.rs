//! The only file that names sled: the base of the off-site node's engine, which is filled once and then only read. Three things
//! that sled lacks are added here: a sync that reaches the disk (its flush never calls fsync), room for small rows, which lie
//! in bundles, and a way backwards that works for every key (docs/decisions/storage.md).
//!
//! ```text
//! SledBase       rows, and a filter that knows most keys which it lacks
//!   └ Bundles       a row is in the last bundle whose key is not above its own
//!       └ sled::Tree   each bundle under the key that its first row had when it was made
//! ```

use super::state::engine::{EngineError, RawBatch, RawView, Visit};
use bundle::{Bundler, Keyed};
use bundles::Bundles;
use filter::KeyFilter;
use plantao_domain::view::Order;
use plantao_node_base::memory;
use signposts::Signposts;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

mod bundle;
mod bundles;
mod filter;
mod signposts;

const FILTER: &str = "filter";
/// Name of the tree. Before there were bundles, rows lay in sled's own tree, which has no name.
const TREE: &str = "bundles";
/// Page cache, beside one page for each of its 256 lists. Twenty took as much processor time and more memory.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
/// A walk that goes beyond so many bundles may be a step of one over all rows.
const SHORT_WALK: usize = 4;
/// Bundles whose replaced pages one collection frees with room to spare (docs/decisions/storage.md).
const BUNDLES_PER_COLLECTION: usize = 32;

pub(crate) struct SledBase {
    database: sled::Db,
    tree: sled::Tree,
    signposts: Signposts,
    /// The directory of an earlier version has none.
    filter: OnceLock<KeyFilter>,
    dir: PathBuf,
}

impl SledBase {
    /// Opens or creates the engine in `dir`.
    pub(crate) fn open(dir: &Path) -> Result<Self, EngineError> {
        let database = sled::Config::new()
            .path(dir)
            .cache_capacity(memory::scaled(CACHE_BYTES))
            // No thread of its own that could fail unseen: the checkpoint flushes.
            .flush_every_ms(None)
            .open()
            .map_err(|error| match error {
                // It has no kind of its own for a lock that is held.
                sled::Error::Io(ref io) if io.to_string().starts_with("could not acquire lock") => EngineError::Busy,
                other => EngineError::fault(other),
            })?;
        if !database.is_empty() {
            return Err(EngineError::EarlierLayout);
        }
        let tree = database.open_tree(TREE).map_err(EngineError::fault)?;
        let filter = KeyFilter::read(&dir.join(FILTER)).map_or_else(OnceLock::new, OnceLock::from);
        Ok(Self { database, tree, signposts: Signposts::default(), filter, dir: dir.to_owned() })
    }

    /// Fills a new base, as [`Engine::load`](super::state::engine::Engine::load) describes.
    pub(crate) fn load(&self, batches: &mut dyn Iterator<Item = RawBatch>) -> Result<(), EngineError> {
        let (mut bundler, mut filter) = (Bundler::default(), KeyFilter::largest());
        for batch in batches {
            for (key, value) in batch.iter().filter_map(|(key, value)| Some((key, value.as_ref()?))) {
                filter.insert(key);
                bundler.add(key, value)?;
            }
            self.insert(bundler.take_closed())?;
        }
        self.insert(bundler.finish())?;
        let filter = filter.shrunk();
        filter.write(&self.dir.join(FILTER)).map_err(EngineError::fault)?;
        self.filter.set(filter).map_err(|_| EngineError::fault(std::io::Error::other("the base was filled before")))
    }

    fn insert(&self, bundles: Vec<Keyed>) -> Result<(), EngineError> {
        for some in bundles.chunks(BUNDLES_PER_COLLECTION) {
            for (key, bundle) in some {
                self.tree.insert(key.as_slice(), bundle.as_slice()).map_err(EngineError::fault)?;
            }
            // Replaced pages wait for crossbeam's collector, which by itself works only a little every 128 pins.
            crossbeam_epoch::pin().flush();
        }
        Ok(())
    }

    /// `false` if the base certainly lacks this key.
    pub(crate) fn may_have(&self, key: &[u8]) -> bool {
        self.filter.get().is_none_or(|filter| filter.may_have(key))
    }

    pub(crate) fn sync(&self) -> Result<(), EngineError> {
        self.database.flush().map_err(EngineError::fault)?;
        // Its flush ends in sync_file_range, which writes neither metadata nor the disk's own cache.
        for name in ["db", "conf"] {
            File::open(self.dir.join(name)).and_then(|file| file.sync_all()).map_err(EngineError::fault)?;
        }
        File::open(&self.dir).and_then(|dir| dir.sync_all()).map_err(EngineError::fault)
    }

    /// A fault in one of its threads comes back from the next flush; this shows that it still reads.
    pub(crate) fn health(&self) -> Result<(), EngineError> {
        self.tree.get([]).map(drop).map_err(EngineError::fault)
    }

    /// The bundles with `from <= key < to`. The type hides sled's backward walk, which panics on some keys.
    fn walk(
        &self,
        from: &[u8],
        to: &[u8],
    ) -> impl Iterator<Item = Result<(sled::IVec, sled::IVec), EngineError>> + use<> {
        self.tree.range(from..to).map(|bundle| bundle.map_err(EngineError::fault))
    }
}

impl Bundles for SledBase {
    fn last_below(&self, bound: &[u8]) -> Result<Option<Keyed>, EngineError> {
        let found = self.signposts.last_below(bound, |from, to| self.walk(from, to))?;
        Ok(found.map(|(key, bundle)| (key.to_vec(), bundle.to_vec())))
    }

    fn visit(&self, from: &[u8], to: &[u8], visit: Visit<'_>) -> Result<(), EngineError> {
        for (walked, bundle) in self.walk(from, to).enumerate() {
            let (key, value) = bundle?;
            // Pages leave the cache when one of its 256 lists of reads is full, which takes 64. A walk reads each page once, so that
            // 16,384 would stay, many times the cache, until somebody reads as much again.
            if walked >= SHORT_WALK {
                self.tree.get(&key).map_err(EngineError::fault)?;
            }
            if !visit(&key, &value) {
                return Ok(());
            }
        }
        Ok(())
    }
}

impl RawView for SledBase {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        if self.may_have(key) { self.row(key) } else { Ok(None) }
    }

    /// A damaged filter would hide rows from `get`. A start reads all rows through here, and so checks it.
    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: Visit<'_>) -> Result<(), EngineError> {
        let mut is_known = true;
        self.rows(from, to, order, &mut |key, value| {
            is_known = self.may_have(key);
            is_known && visit(key, value)
        })?;
        if is_known { Ok(()) } else { Err(EngineError::fault(std::io::Error::other("the filter of keys is damaged"))) }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Rows as they lay before there were bundles: the caller rebuilds them from its snapshot and log.
    #[test]
    fn a_directory_of_the_earlier_layout_is_told_apart() {
        let dir = tempfile::tempdir().unwrap();
        let database = sled::Config::new().path(dir.path()).open().unwrap();
        database.insert([1], &[2]).unwrap();
        drop(database);
        assert!(matches!(SledBase::open(dir.path()), Err(EngineError::EarlierLayout)));
    }
}
