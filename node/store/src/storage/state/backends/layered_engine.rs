//! The engine of the off-site node: a *base* in sled that is written once, in order, and a small *layer* in fjall that takes
//! all later changes. sled is slow and large under writes in random order (docs/decisions/storage.md).
//!
//! ```text
//! load ─► base (gen-<n>/)      write ─► layer (gen-<n>/layer/)      read ─► the layer, else the base
//! a value in the layer:  the row's value | 0x01,  or empty for a row that is deleted from the base
//! ```
//! Only the layer is ever changed, so a batch stays atomic. A rewrite of the rows makes the next base.
//!
//! When the layer reaches a quarter of the base, the node copies all rows into the next base while writes go on. So
//! sled normally holds four fifths of the rows or more, but less during an import, in a tiny cluster, or while the disk
//! has no room for the copy.

use super::fjall_engine::FjallEngine;
use super::sled_base::SledBase;
use crate::storage::state::engine::{Engine, EngineError, RawBatch, RawRowView, RowVisitor};
use plantao_node_types::view::Order;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

const LAYER_DIRECTORY: &str = "layer";
const PRESENT_TAG: u8 = 1;
/// A rewrite is due when the layer reaches the size of the base divided by this number. Each row is then copied about five times.
const REWRITE_RATIO: u64 = 4;
/// A smaller layer is not worth a rewrite.
const LAYER_BYTES_MIN: u64 = 4 << 20;

pub(crate) struct LayeredEngine {
    layer: FjallEngine,
    base: SledBase,
    dir: PathBuf,
}

impl LayeredEngine {
    /// Opens or creates the engine in `dir`. A directory of an earlier version is a base without a layer.
    pub(crate) fn open(dir: &Path) -> Result<Self, EngineError> {
        let base = SledBase::open(dir)?;
        Ok(Self { layer: FjallEngine::open(&dir.join(LAYER_DIRECTORY))?, base, dir: dir.to_owned() })
    }
}

/// Decodes a value of the layer. `None` means that the row is deleted.
fn decode_layer_value(layered: &[u8]) -> Option<&[u8]> {
    layered.split_last().map(|(_, value)| value)
}

impl RawRowView for LayeredEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        match self.layer.get(key)? {
            Some(mut layered) => Ok(layered.pop().map(|_| layered)),
            None => self.base.get(key),
        }
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        let is_after = |key: &[u8], other: &[u8]| match order {
            Order::Ascending => key > other,
            Order::Descending => key < other,
        };
        let mut changes = self.layer.rows_in_range(from, to, order).peekable();
        let mut should_continue = true;
        self.base.range(from, to, order, &mut |key, value| {
            let mut is_replaced = false;
            while should_continue
                && let Some(Ok((changed, layered))) =
                    changes.next_if(|change| change.as_ref().is_ok_and(|(changed, _)| !is_after(changed, key)))
            {
                is_replaced = *changed == *key;
                should_continue = decode_layer_value(&layered).is_none_or(|value| visit(&changed, value));
            }
            if should_continue && matches!(changes.peek(), Some(Err(_))) {
                return false;
            }
            should_continue = should_continue && (is_replaced || visit(key, value));
            should_continue
        })?;
        while should_continue && let Some((changed, layered)) = changes.next().transpose()? {
            should_continue = decode_layer_value(&layered).is_none_or(|value| visit(&changed, value));
        }
        Ok(())
    }
}

impl Engine for LayeredEngine {
    fn write(&self, mut batch: RawBatch) -> Result<(), EngineError> {
        for (key, value) in &mut batch {
            match value {
                Some(value) => value.push(PRESENT_TAG),
                None if self.base.may_contain(key) => *value = Some(Vec::new()),
                None => {}
            }
        }
        self.layer.write(batch)
    }

    fn bulk_load(&self, batches: &mut dyn Iterator<Item = RawBatch>) -> Result<(), EngineError> {
        self.base.load(batches)
    }

    fn wait_for_back_pressure(&self) {
        self.layer.wait_for_back_pressure();
    }

    fn needs_rewrite(&self) -> bool {
        let layer = disk_usage_bytes(&self.dir.join(LAYER_DIRECTORY));
        layer >= LAYER_BYTES_MIN.max(disk_usage_bytes(&self.dir).saturating_sub(layer) / REWRITE_RATIO)
    }

    /// Syncs the base too, because sled moves pages even while it is only read.
    fn sync(&self) -> Result<(), EngineError> {
        self.base.sync()?;
        self.layer.sync()
    }

    fn check_health(&self) -> Result<(), EngineError> {
        self.base.check_health()?;
        self.layer.check_health()
    }
}

/// Returns the disk space that a file or a whole directory tree uses.
pub fn disk_usage_bytes(path: &Path) -> u64 {
    let entry_bytes = path.symlink_metadata().map_or(0, |metadata| metadata.blocks() * 512);
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    entry_bytes + entries.map(|entry| disk_usage_bytes(&entry.path())).sum::<u64>()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::collection::{btree_map, vec as vec_of};
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

    /// Reopens the engine. sled's threads release the directory only a moment after the engine is dropped.
    fn reopened(dir: &Path) -> LayeredEngine {
        for _ in 0..2_000 {
            match LayeredEngine::open(dir) {
                Err(EngineError::Busy) => std::thread::sleep(std::time::Duration::from_millis(5)),
                opened => return opened.unwrap(),
            }
        }
        panic!("the directory stays in use");
    }

    fn assert_matches_model(view: &dyn RawRowView, rows: &Rows, from: &[u8], to: &[u8], limit: usize) {
        assert_eq!(view.get(to).unwrap().as_ref(), rows.get(to));
        if from >= to {
            return;
        }
        let mut expected =
            Vec::from_iter(rows.range(from.to_vec()..to.to_vec()).map(|(key, value)| (key.clone(), value.clone())));
        for order in [Order::Ascending, Order::Descending] {
            let mut visited = Vec::new();
            let mut visit = |key: &[u8], value: &[u8]| {
                visited.push((key.to_vec(), value.to_vec()));
                visited.len() < limit
            };
            view.range(from, to, order, &mut visit).unwrap();
            assert_eq!(visited, expected[..expected.len().min(limit)], "{order:?}");
            expected.reverse();
        }
    }

    fn key() -> impl Strategy<Value = Vec<u8>> {
        vec_of(0x3e_u8..0x42, 1..5)
    }

    fn value() -> impl Strategy<Value = Vec<u8>> {
        (any::<u8>(), prop_oneof![Just(0), 0_usize..900]).prop_map(|(fill, length)| vec![fill; length])
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 24, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn base_and_layer_together_match_the_model(
            mut rows in btree_map(key(), value(), 0..200),
            batches in vec_of(btree_map(key(), proptest::option::of(value()), 1..80), 1..8),
            ranges in vec_of((key(), key(), 1_usize..60), 1..24),
        ) {
            let dir = tempfile::tempdir().unwrap();
            let mut engine = LayeredEngine::open(dir.path()).unwrap();
            let loaded = Vec::from_iter(rows.clone().into_iter().map(|(key, value)| (key, Some(value))));
            engine.bulk_load(&mut loaded.chunks(50).map(<[_]>::to_vec)).unwrap();
            for batch in batches {
                ranges.iter().for_each(|(from, to, limit)| assert_matches_model(&engine, &rows, from, to, *limit));
                for (key, value) in &batch {
                    match value {
                        Some(value) => drop(rows.insert(key.clone(), value.clone())),
                        None => drop(rows.remove(key)),
                    }
                }
                engine.write(batch.into_iter().rev().collect()).unwrap();
            }
            engine.sync().unwrap();
            drop(engine);
            engine = reopened(dir.path());
            ranges.iter().for_each(|(from, to, limit)| assert_matches_model(&engine, &rows, from, to, *limit));
            assert_matches_model(&engine, &rows, &[0], &[0xF0], usize::MAX);
            assert!(rows.iter().all(|(key, value)| engine.get(key).unwrap().as_ref() == Some(value)));
        }
    }
}
