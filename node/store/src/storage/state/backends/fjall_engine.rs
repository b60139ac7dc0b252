//! The only file that names fjall: the engine of units, and the off-site node's layer. It does not encrypt, count or verify rows.
//!
//! The keys are split into ranges with one tree each (docs/decisions/storage.md). Within each kind, most rows arrive in
//! key order. A table of one kind therefore follows the earlier tables, and compaction moves it down unchanged. A table
//! of all kinds would overlap every other table and be merged repeatedly.

use crate::storage::fs::sync_dir;
use crate::storage::keyspaces::TREE_RANGE_STARTS;
use crate::storage::state::engine::{Engine, EngineError, RawBatch, RawRowView, RowVisitor};
use fjall::compaction::Leveled;
use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use plantao_node_base::memory;
use plantao_node_types::view::Order;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// Block cache; with the memtables it bounds what the engine keeps in memory.
const CACHE_BYTES: u64 = 16 * 1024 * 1024;
/// The memtable size of one tree. A tree may have two memtables at once: one takes writes while the other is flushed.
const MEMTABLE_BYTES: u64 = 2 * 1024 * 1024;
/// The target size of a table. With fjall's default of 64 MiB, compactions keep its only thread from flushing memtables. Also,
/// consecutive tables overlap slightly after concurrent writes, and each overlap rewrites a whole table.
const TABLE_BYTES: u64 = 4 * 1024 * 1024;
/// The number of level-0 tables that triggers a compaction.
const LEVEL0_TABLES_MAX: u8 = 8;
/// The limit for all memtables together. Above it, the next write waits for the engine's thread, for at most `BACK_PRESSURE_STEPS_MAX` steps.
const MEMTABLES_BYTES_MAX: u64 = 32 * 1024 * 1024;
const BACK_PRESSURE_STEP: Duration = Duration::from_millis(10);
const BACK_PRESSURE_STEPS_MAX: usize = 100;
/// The smallest journal limit that fjall accepts.
const JOURNAL_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// The maximum number of open table files.
const FILES_MAX: usize = 256;

/// The name of the single tree in the earlier layout, which had no key ranges.
const OLD_LAYOUT_TREE: &str = "rows";

pub(crate) struct FjallEngine {
    /// The trees in key order, each with the lowest first byte of its keys.
    trees: Vec<(u8, Keyspace)>,
    database: Database,
}

impl FjallEngine {
    /// Opens or creates the engine in `dir`.
    pub(crate) fn open(dir: &Path) -> Result<Self, EngineError> {
        Self::open_with_memtable_size(dir, MEMTABLE_BYTES)
    }

    /// As [`FjallEngine::open`], with another memtable size, so that tests get table files from few rows.
    pub(crate) fn open_with_memtable_size(dir: &Path, memtable_bytes: u64) -> Result<Self, EngineError> {
        let database = Database::builder(dir)
            .cache_size(memory::scale_to_memory_limit(CACHE_BYTES))
            .max_journaling_size(JOURNAL_BYTES_MAX)
            .max_cached_files(Some(FILES_MAX))
            .worker_threads(1)
            .open()
            .map_err(|error| match error {
                fjall::Error::Locked => EngineError::Busy,
                other => EngineError::fault(other),
            })?;
        if database.keyspace_exists(OLD_LAYOUT_TREE) {
            return Err(EngineError::EarlierLayout);
        }
        let strategy =
            Arc::new(Leveled::default().with_table_target_size(TABLE_BYTES).with_l0_threshold(LEVEL0_TABLES_MAX));
        let options =
            || KeyspaceCreateOptions::default().max_memtable_size(memtable_bytes).compaction_strategy(strategy.clone());
        let tree = |from: &u8| Ok((*from, database.keyspace(&format!("rows-{from:02x}"), options)?));
        let trees = TREE_RANGE_STARTS.iter().map(tree).collect::<fjall::Result<_>>().map_err(EngineError::fault)?;
        sync_tree_directories(dir)?;
        Ok(Self { trees, database })
    }

    /// The rows with `from <= key < to`.
    pub(crate) fn rows_in_range<'a>(
        &'a self,
        from: &'a [u8],
        to: &'a [u8],
        order: Order,
    ) -> impl Iterator<Item = Result<fjall::KvPair, EngineError>> + 'a {
        let mut rows = self.trees_in_range(from, to).iter().flat_map(move |(_, tree)| tree.range(from..to));
        let ordered = std::iter::from_fn(move || match order {
            Order::Ascending => rows.next(),
            Order::Descending => rows.next_back(),
        });
        ordered.map(|guard| guard.into_inner().map_err(EngineError::fault))
    }

    /// The tree of a key.
    fn tree_for(&self, key: &[u8]) -> &Keyspace {
        let first = key.first().copied().unwrap_or_default();
        let end = self.trees.partition_point(|(from, _)| *from <= first);
        let (_, tree) = &self.trees[end.saturating_sub(1)];
        tree
    }

    /// The trees that a range touches.
    fn trees_in_range(&self, from: &[u8], to: &[u8]) -> &[(u8, Keyspace)] {
        let first = self.trees.partition_point(|(start, _)| [*start].as_slice() <= from).saturating_sub(1);
        let end = self.trees.partition_point(|(start, _)| [*start].as_slice() < to).max(first);
        &self.trees[first..end]
    }

    /// Makes one durable table in each tree that the rows belong to.
    fn write_tables(&self, mut rows: RawBatch) -> fjall::Result<()> {
        rows.sort_by(|(left, _), (right, _)| left.cmp(right));
        for tree_rows in rows.chunk_by(|(left, _), (right, _)| std::ptr::eq(self.tree_for(left), self.tree_for(right)))
        {
            let (first_key, _) = &tree_rows[0];
            let mut table = self.tree_for(first_key).start_ingestion()?;
            for (key, value) in tree_rows {
                if let Some(value) = value {
                    table.write(key, value)?;
                }
            }
            table.finish()?;
        }
        Ok(())
    }
}

/// Syncs the parent directories of the trees. fjall syncs only a tree's own directory, so a power cut could lose a whole tree.
fn sync_tree_directories(dir: &Path) -> Result<(), EngineError> {
    for entry in fs::read_dir(dir).map_err(EngineError::fault)? {
        let path = entry.map_err(EngineError::fault)?.path();
        if path.is_dir() {
            sync_dir(&path).map_err(EngineError::fault)?;
        }
    }
    sync_dir(dir).map_err(EngineError::fault)
}

impl RawRowView for FjallEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        Ok(self.tree_for(key).get(key).map_err(EngineError::fault)?.map(|value| value.to_vec()))
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        for row in self.rows_in_range(from, to, order) {
            let (key, value) = row?;
            if !visit(&key, &value) {
                break;
            }
        }
        Ok(())
    }
}

impl Engine for FjallEngine {
    fn write(&self, batch: RawBatch) -> Result<(), EngineError> {
        let mut write = self.database.batch();
        for (key, value) in batch {
            let tree = self.tree_for(&key);
            match value {
                Some(value) => write.insert(tree, key, value),
                None => write.remove(tree, key),
            }
        }
        write.commit().map_err(EngineError::fault)
    }

    /// Writes tables directly. Through the journal and the memtables, each row would reach the disk twice.
    fn bulk_load(&self, batches: &mut dyn Iterator<Item = RawBatch>) -> Result<(), EngineError> {
        let mut rows = RawBatch::new();
        let mut bytes = 0;
        for batch in batches {
            bytes += batch.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Vec::len)).sum::<usize>();
            rows.extend(batch);
            if bytes as u64 >= TABLE_BYTES {
                self.write_tables(std::mem::take(&mut rows)).map_err(EngineError::fault)?;
                bytes = 0;
            }
        }
        self.write(rows)
    }

    /// fjall throttles writes by its compaction backlog and not by its memory use, so this call bounds the memtables.
    fn wait_for_back_pressure(&self) {
        for _ in 0..BACK_PRESSURE_STEPS_MAX {
            if self.database.write_buffer_size() <= MEMTABLES_BYTES_MAX {
                break;
            }
            thread::sleep(BACK_PRESSURE_STEP);
        }
    }

    fn sync(&self) -> Result<(), EngineError> {
        self.database.persist(PersistMode::SyncAll).map_err(EngineError::fault)
    }

    fn check_health(&self) -> Result<(), EngineError> {
        // This is the only call that fails on a poisoned database and otherwise costs no disk write.
        self.database.persist(PersistMode::Buffer).map_err(EngineError::fault)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn visited_keys(view: &dyn RawRowView, from: &[u8], to: &[u8], order: Order, limit: usize) -> Vec<Vec<u8>> {
        let mut keys = Vec::new();
        let mut visit = |key: &[u8], _: &[u8]| {
            keys.push(key.to_vec());
            keys.len() < limit
        };
        view.range(from, to, order, &mut visit).unwrap();
        keys
    }

    /// A range that spans several trees must behave as one range in both orders, wherever it begins, ends or is stopped.
    #[test]
    fn range_across_trees_is_complete_in_both_directions() {
        let dir = tempfile::tempdir().unwrap();
        let engine = FjallEngine::open(dir.path()).unwrap();
        let keys: Vec<Vec<u8>> = (0..=0xF0_u8).flat_map(|first| [vec![first], vec![first, 7]]).collect();
        engine.write(keys.iter().map(|key| (key.clone(), Some(vec![1]))).collect()).unwrap();
        engine.write(keys.iter().step_by(3).map(|key| (key.clone(), None)).collect()).unwrap();
        let left: Vec<_> = (0..keys.len()).filter(|at| at % 3 != 0).map(|at| keys[at].clone()).collect();
        let edges: Vec<Vec<u8>> = TREE_RANGE_STARTS
            .iter()
            .flat_map(|from| [vec![*from], vec![*from, 7], vec![from.saturating_sub(1), 8]])
            .collect();
        for (from, to) in edges.iter().flat_map(|from| edges.iter().map(move |to| (from, to))) {
            if from >= to {
                continue;
            }
            for limit in [1, 5, usize::MAX] {
                let inside = left.iter().filter(|key| *key >= from && *key < to).cloned();
                let ascending: Vec<_> = inside.clone().take(limit).collect();
                assert_eq!(visited_keys(&engine, from, to, Order::Ascending, limit), ascending, "{from:?} {to:?}");
                let descending: Vec<_> = inside.rev().take(limit).collect();
                assert_eq!(visited_keys(&engine, from, to, Order::Descending, limit), descending, "{from:?} {to:?}");
            }
        }
    }

    /// The engine's only thread both compacts and flushes. Memory must not grow without limit while it compacts.
    #[test]
    fn writes_wait_until_memtables_are_flushed() {
        let dir = tempfile::tempdir().unwrap();
        let engine = FjallEngine::open(dir.path()).unwrap();
        for round in 0..64_u64 {
            let row = |n: u64| ([&[0x51][..], &round.to_be_bytes(), &n.to_be_bytes()].concat(), Some(vec![1; 4096]));
            engine.write((0..1024).map(row).collect()).unwrap();
            engine.wait_for_back_pressure();
            assert!(engine.database.write_buffer_size() <= MEMTABLES_BYTES_MAX);
        }
    }

    /// Later writes override loaded rows, also when a start replays the journal.
    #[test]
    fn bulk_loaded_rows_are_readable_and_later_writes_replace_them() {
        let dir = tempfile::tempdir().unwrap();
        let key = |kind: u8, n: u32| [&[kind][..], &n.to_be_bytes()].concat();
        // Each batch has two rows: one with ascending keys across three trees, and one out of order, like the parts of long rows.
        let rows = |n: u32| [key(0x30 + (n / 100) as u8, n), key(0x01, !n)].map(|key| (key, Some(vec![1; 2_000])));
        let engine = FjallEngine::open(dir.path()).unwrap();
        engine.bulk_load(&mut (0..3_300).map(|n| rows(n).to_vec())).unwrap();
        engine.write(vec![(key(0x30, 0), Some(vec![2])), (key(0x30, 1), None)]).unwrap();
        engine.sync().unwrap();
        drop(engine);
        let engine = FjallEngine::open(dir.path()).unwrap();
        assert_eq!(visited_keys(&engine, &[0], &[0xF0], Order::Ascending, usize::MAX).len(), 6_599);
        assert_eq!([0, 1].map(|n| engine.get(&key(0x30, n)).unwrap()), [Some(vec![2]), None]);
        assert!((2..3_300).flat_map(rows).all(|(key, value)| engine.get(&key).unwrap() == value));
    }

    /// The earlier layout has all rows in one tree. The caller rebuilds them from its snapshot and log.
    #[test]
    fn directory_with_the_earlier_layout_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let database = Database::builder(dir.path()).open().unwrap();
        database.keyspace(OLD_LAYOUT_TREE, KeyspaceCreateOptions::default).unwrap().insert([1], [2]).unwrap();
        drop(database);
        assert!(matches!(FjallEngine::open(dir.path()), Err(EngineError::EarlierLayout)));
    }
}
