//! A simulated storage engine with rows in memory. A power cut keeps the synced rows and a random prefix of the later batches.
//! Encryption, counters, digests, CHECKPOINT and rebuilding are the product's real code, above this engine.

use plantao_node_rules::base::view::Order;
use plantao_node_store::storage::state::EngineOpener;
use plantao_node_store::storage::state::engine::{Engine, EngineError, RawBatch, RawRowView, RowVisitor};
use rand::RngExt;
use rand::rngs::StdRng;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A marker file in each opened directory. If the directory is deleted, its simulated rows are discarded like real files.
const MARKER_FILE: &str = "SIMULATED";

pub(crate) type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

#[derive(Debug, Default)]
struct EngineContents {
    rows: Arc<Rows>,
    synced: Arc<Rows>,
    /// The batches written since the last sync.
    unsynced: Vec<RawBatch>,
}

#[derive(Debug, Default)]
struct EngineDiskState {
    directories: Mutex<BTreeMap<PathBuf, SharedContents>>,
    syncs: AtomicU64,
}

fn apply_raw_batch(rows: &mut Rows, batch: &RawBatch) {
    for (key, value) in batch {
        match value {
            Some(value) => drop(rows.insert(key.clone(), value.clone())),
            None => drop(rows.remove(key)),
        }
    }
}

type SharedContents = Arc<Mutex<EngineContents>>;

fn lock(shared: &SharedContents) -> MutexGuard<'_, EngineContents> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The engine directories of one node. They survive the node's restarts.
#[derive(Clone, Debug, Default)]
pub(crate) struct EngineDisk {
    state: Arc<EngineDiskState>,
}

impl EngineDisk {
    fn directories(&self) -> MutexGuard<'_, BTreeMap<PathBuf, SharedContents>> {
        self.state.directories.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// How often the node has synced any of its engines.
    pub(crate) fn sync_count(&self) -> u64 {
        self.state.syncs.load(Ordering::Relaxed)
    }

    pub(crate) fn lose_power(&self, random: &mut StdRng) {
        for shared in self.directories().values() {
            let mut contents = lock(shared);
            let surviving_count = random.random_range(0..=contents.unsynced.len());
            let mut rows = (*contents.synced).clone();
            contents.unsynced.iter().take(surviving_count).for_each(|batch| apply_raw_batch(&mut rows, batch));
            contents.rows = Arc::new(rows);
            contents.synced = Arc::clone(&contents.rows);
            contents.unsynced.clear();
        }
    }

    /// Returns the synced rows of each engine, by the engine's path within `data`.
    pub(crate) fn synced_rows_by_engine(&self, data: &Path) -> BTreeMap<PathBuf, Arc<Rows>> {
        let within = |path: &Path| path.strip_prefix(data).ok().map(Path::to_owned);
        let directories = self.directories();
        directories
            .iter()
            .filter_map(|(path, shared)| Some((within(path)?, Arc::clone(&lock(shared).synced))))
            .collect()
    }

    /// Replaces all engines with these, at their paths within `data`.
    pub(crate) fn roll_back(&self, data: &Path, engines: &BTreeMap<PathBuf, Arc<Rows>>) {
        let contents_of = |rows: &Arc<Rows>| EngineContents {
            rows: Arc::clone(rows),
            synced: Arc::clone(rows),
            unsynced: Vec::new(),
        };
        let engines = engines.iter().map(|(path, rows)| (data.join(path), Arc::new(Mutex::new(contents_of(rows)))));
        *self.directories() = engines.collect();
    }

    /// Calls `visit` with every stored key and value.
    pub(crate) fn for_each_key_and_value(&self, mut visit: impl FnMut(&[u8])) {
        for shared in self.directories().values() {
            lock(shared).rows.iter().for_each(|(key, value)| {
                visit(key);
                visit(value);
            });
        }
    }

    pub(crate) fn engine_opener(&self) -> EngineOpener {
        let disk = self.clone();
        Arc::new(move |_, directory| Ok(Box::new(disk.open(directory)?) as Box<dyn Engine>))
    }

    fn open(&self, directory: &Path) -> Result<SimulatedEngine, EngineError> {
        let mark = directory.join(MARKER_FILE);
        let mut directories = self.directories();
        // Each purge deletes a directory. Drop its rows, which would otherwise stay in memory.
        directories.retain(|directory, _| directory.exists());
        if !mark.exists() {
            std::fs::write(&mark, b"").map_err(EngineError::fault)?;
            directories.insert(directory.to_owned(), SharedContents::default());
        }
        let contents = Arc::clone(directories.entry(directory.to_owned()).or_default());
        Ok(SimulatedEngine { contents, disk: Arc::clone(&self.state) })
    }
}

struct SimulatedEngine {
    contents: SharedContents,
    disk: Arc<EngineDiskState>,
}

struct RowsView {
    rows: Arc<Rows>,
}

impl RawRowView for RowsView {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        Ok(self.rows.get(key).cloned())
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        let range = self.rows.range(from.to_vec()..to.to_vec());
        let mut see = |(key, value): (&Vec<u8>, &Vec<u8>)| visit(key, value);
        match order {
            Order::Ascending => drop(range.map(&mut see).take_while(|proceed| *proceed).count()),
            Order::Descending => drop(range.rev().map(&mut see).take_while(|proceed| *proceed).count()),
        }
        Ok(())
    }
}

impl SimulatedEngine {
    fn view(&self) -> RowsView {
        RowsView { rows: Arc::clone(&lock(&self.contents).rows) }
    }
}

impl RawRowView for SimulatedEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        self.view().get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        self.view().range(from, to, order, visit)
    }
}

impl Engine for SimulatedEngine {
    fn write(&self, batch: RawBatch) -> Result<(), EngineError> {
        let mut contents = lock(&self.contents);
        apply_raw_batch(Arc::make_mut(&mut contents.rows), &batch);
        contents.unsynced.push(batch);
        Ok(())
    }

    fn sync(&self) -> Result<(), EngineError> {
        let mut contents = lock(&self.contents);
        contents.synced = Arc::clone(&contents.rows);
        contents.unsynced.clear();
        self.disk.syncs.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    fn check_health(&self) -> Result<(), EngineError> {
        Ok(())
    }
}
