//! Copies the rows into the next directory without stopping applies for long.
//!
//! ```text
//! note changed keys ─► fill from a frozen view ─► copy the changed rows, round by round ─► stop applies: the last round, swap
//! ```

use super::EncryptedState;
use crate::storage::state::engine::RawBatch;
use crate::storage::state::instance::EngineInstance;
use crate::storage::state::throttled_scan::ThrottledScan;
use crate::storage::state::{Error, FrozenView as _, StateStore as _, instance, rows};
use crate::storage::threads::Parallelism;
use std::collections::BTreeSet;
use std::path::PathBuf;

const PART_BYTES: usize = 256 * 1024;
/// The last round blocks applies, so it should copy at most about this many rows. That takes some milliseconds.
const LAST_ROUND_ROWS: usize = 2_000;
/// After this many rounds, the last round runs whatever its size, and applies wait longer.
const ROUNDS_MAX: usize = 8;

impl EncryptedState {
    pub(super) fn rewrite_rows(&self, should_continue: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        let _generation_guard = self.generation_lock.lock();
        self.swap_keys_to_recopy(Some(BTreeSet::new()));
        let result = self.fill_and_switch_generation(should_continue);
        self.swap_keys_to_recopy(None);
        instance::remove_set_aside_directories(&self.options.dir)?;
        result
    }

    fn fill_and_switch_generation(&self, should_continue: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        let generation = self.next_generation();
        let instance = {
            let mut scan = ThrottledScan::new(self.freeze()?, plantao_node_base::work::sleep_blocking);
            let meta = scan.meta().clone();
            let mut source = || if should_continue() { scan.next_part(PART_BYTES) } else { Err(Error::FreezeOverflow) };
            let empty = EngineInstance::create(&self.engines, &self.options, generation)?;
            empty.fill(&meta, &mut source, Parallelism::One)?
        };
        // After an error here, the next rewrite or the next start removes the new directory.
        for _ in 0..ROUNDS_MAX {
            if self.copy_changed_rows(&instance)? <= LAST_ROUND_ROWS {
                break;
            }
        }
        instance.sync()?;

        // Closing the old engine and deleting its files takes long, so this handle outlives the lock.
        let old = self.current_engine_instance();
        let apply_guard = self.apply_lock.lock();
        // Frozen views of the old directory expect their rows in its engine.
        self.flush_write_buffer()?;
        self.copy_changed_rows(&instance)?;
        let meta = self.meta();
        instance.write_meta_and_sync(&meta)?;
        self.switch_generation(generation, instance, &meta)?;
        drop(apply_guard);
        Ok(old.dir.clone())
    }

    /// Copies the rows that changed since the last round, and returns their number. Concurrent changes go into the next round.
    fn copy_changed_rows(&self, instance: &EngineInstance) -> Result<usize, Error> {
        let keys = Vec::from_iter(self.swap_keys_to_recopy(Some(BTreeSet::new())));
        for key_batch in keys.chunks(LAST_ROUND_ROWS) {
            let mut batch = RawBatch::new();
            for key in key_batch {
                let value = self.health.poison_if_fatal(self.read_current_value(&self.live.read(), key))?;
                let old = instance.rows().get_row(key)?;
                if old != value {
                    let old_length = old.map(|old| old.len());
                    if let Some(length) = old_length {
                        instance.checksum.lock().remove_row(instance.engine(), key, length)?;
                    }
                    rows::put_row(&mut batch, &*self.options.cipher, key, value.as_deref(), old_length);
                }
            }
            instance.checksum.lock().add_batch(&batch);
            instance.write(batch)?;
        }
        Ok(keys.len())
    }

    fn swap_keys_to_recopy(&self, next: Option<BTreeSet<Vec<u8>>>) -> BTreeSet<Vec<u8>> {
        std::mem::replace(&mut self.live.write().keys_to_recopy, next).unwrap_or_default()
    }
}
