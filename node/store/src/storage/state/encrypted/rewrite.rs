//! Copies the rows into the next directory without stopping applies for long.
//!
//! ```text
//! note changed keys ─► fill from a frozen view ─► copy the changed rows, round by round ─► stop applies: the last round, swap
//! ```

use super::{EncryptedState, FrozenRows};
use crate::storage::state::engine::{RawBatch, catch_panic};
use crate::storage::state::instance::EngineInstance;
use crate::storage::state::throttled_scan::ThrottledScan;
use crate::storage::state::{Error, RowSource, StateStore as _, instance, rows};
use crate::storage::threads::Parallelism;
use plantao_node_types::view::Row;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::PoisonError;

const PART_BYTES: usize = 256 * 1024;
/// The last round blocks applies, so it should copy at most about this many rows. That takes some milliseconds.
const LAST_ROUND_ROWS: usize = 2_000;
/// After this many rounds, the last round runs whatever its size, and applies wait longer.
const ROUNDS_MAX: usize = 8;

impl EncryptedState {
    pub(super) fn rewrite_rows(&self, should_continue: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        let _generation_guard = self.generation_lock.lock().unwrap_or_else(PoisonError::into_inner);
        self.swap_keys_to_recopy(Some(BTreeSet::new()));
        let result = self.fill_and_switch_generation(should_continue);
        self.swap_keys_to_recopy(None);
        instance::remove_set_aside_directories(&self.dir)?;
        result
    }

    fn fill_and_switch_generation(&self, should_continue: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        let (generation, dir) = self.next_generation();
        let instance = {
            let frozen = self.freeze()?;
            let meta = frozen.meta().clone();
            let mut scan = ThrottledScan::new(frozen, plantao_node_base::work::sleep_blocking);
            let mut source = CancellableRows { rows: FrozenRows::new(&mut scan, PART_BYTES), should_continue };
            self.create_engine(dir)?.fill_from_rows(&*self.cipher, &meta, &mut source, Parallelism::One)?
        };
        // After an error here, the next rewrite or the next start removes the new directory.
        for _ in 0..ROUNDS_MAX {
            if self.copy_changed_rows(&instance)? <= LAST_ROUND_ROWS {
                break;
            }
        }
        catch_panic("sync", || instance.engine().sync())?;

        // Closing the old engine and deleting its files takes long, so this handle outlives the lock.
        let old = self.current_engine_instance();
        let apply_guard = self.apply_lock.lock().unwrap_or_else(PoisonError::into_inner);
        // Frozen views of the old directory expect their rows in its engine.
        self.flush_write_buffer()?;
        self.copy_changed_rows(&instance)?;
        let meta = self.meta();
        let mut batch = RawBatch::new();
        let with_membership = true;
        instance::add_meta_rows(&mut batch, &*self.cipher, &meta, &instance.checksum(), with_membership);
        catch_panic("write", || instance.engine().write(batch))?;
        catch_panic("sync", || instance.engine().sync())?;
        self.switch_generation(generation, instance, &meta)?;
        drop(apply_guard);
        Ok(old.dir().to_owned())
    }

    /// Copies the rows that changed since the last round, and returns their number. Concurrent changes go into the next round.
    fn copy_changed_rows(&self, instance: &EngineInstance) -> Result<usize, Error> {
        let keys = Vec::from_iter(self.swap_keys_to_recopy(Some(BTreeSet::new())));
        for key_batch in keys.chunks(LAST_ROUND_ROWS) {
            let mut batch = RawBatch::new();
            for key in key_batch {
                let value = self.health.poison_if_fatal(self.read_current_value(&self.live.read(), key))?;
                let old = rows::get_row(instance.engine(), &*self.cipher, key)?;
                if old != value {
                    let old_length = old.map(|old| old.len());
                    old_length
                        .map(|length| instance.checksum().remove_row_and_parts(instance.engine(), key, length))
                        .transpose()?;
                    rows::put_row(&mut batch, &*self.cipher, key, value.as_deref(), old_length);
                }
            }
            instance.checksum().add_batch(&batch);
            catch_panic("write", || instance.engine().write(batch))?;
        }
        Ok(keys.len())
    }

    fn swap_keys_to_recopy(&self, next: Option<BTreeSet<Vec<u8>>>) -> BTreeSet<Vec<u8>> {
        let mut live = self.live.write();
        std::mem::replace(&mut live.keys_to_recopy, next).unwrap_or_default()
    }
}

struct CancellableRows<'a> {
    rows: FrozenRows<'a>,
    should_continue: &'a dyn Fn() -> bool,
}

impl RowSource for CancellableRows<'_> {
    fn next_rows(&mut self) -> Result<Vec<Row>, Error> {
        if (self.should_continue)() { self.rows.next_rows() } else { Err(Error::FreezeOverflow) }
    }
}
