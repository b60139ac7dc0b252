//! Copies the rows into the next directory without stopping applies for long.
//!
//! ```text
//! note changed keys ─► fill from a frozen view ─► copy the changed rows, round by round ─► stop applies: the last round, swap
//! ```

use super::{FrozenRows, SealedState};
use crate::storage::state::engine::{RawBatch, catch_panic};
use crate::storage::state::fill::{self, EngineInstance};
use crate::storage::state::{Error, RowSource, StateStore as _, rows};
use crate::storage::threads::Threads;
use crate::storage::throttled_scan::ThrottledScan;
use plantao_domain::view::Row;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::PoisonError;

const PART_BYTES: usize = 256 * 1024;
/// The last round blocks applies, so it should copy at most about this many rows. That takes some milliseconds.
const LAST_ROUND_ROWS: usize = 2_000;
/// After this many rounds, the last round runs whatever its size, and applies wait longer.
const ROUNDS_MAX: usize = 8;

impl SealedState {
    pub(super) fn rewrite_rows(&self, is_wanted: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        let _generations = self.generations.lock().unwrap_or_else(PoisonError::into_inner);
        self.replace_changed(Some(BTreeSet::new()));
        let rewritten = self.fill_and_swap(is_wanted);
        self.replace_changed(None);
        fill::remove_set_aside(&self.dir)?;
        rewritten
    }

    fn fill_and_swap(&self, is_wanted: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        let (generation, dir) = self.next_generation();
        let instance = {
            let frozen = self.freeze()?;
            let meta = frozen.meta().clone();
            let mut scan = ThrottledScan::new(frozen, plantao_node_base::work::rest);
            let mut source = CancellableRows { rows: FrozenRows::new(&mut scan, PART_BYTES), is_wanted };
            fill::fill(&self.open, self.kind, dir, &*self.seal, &meta, &mut source, Threads::One)?
        };
        // After an error here, the next rewrite or the next start removes the new directory.
        for _ in 0..ROUNDS_MAX {
            if self.copy_changed(&instance)? <= LAST_ROUND_ROWS {
                break;
            }
        }
        catch_panic("sync", || instance.engine().sync())?;

        // Closing the old engine and deleting its files takes long, so this handle outlives the lock.
        let (old, _) = self.live();
        let applies = self.applies.lock().unwrap_or_else(PoisonError::into_inner);
        // Frozen views of the old directory expect their rows in its engine.
        self.flush_write_buffer()?;
        self.copy_changed(&instance)?;
        let meta = self.meta();
        let mut batch = RawBatch::new();
        fill::put_meta(&mut batch, &*self.seal, (&meta, &instance.checksum()), true);
        catch_panic("write", || instance.engine().write(batch))?;
        catch_panic("sync", || instance.engine().sync())?;
        self.swap(generation, instance, &meta)?;
        drop(applies);
        Ok(old.dir().to_owned())
    }

    /// Copies the rows that changed since the last round, and returns their number. Concurrent changes go into the next round.
    fn copy_changed(&self, instance: &EngineInstance) -> Result<usize, Error> {
        let keys = Vec::from_iter(self.replace_changed(Some(BTreeSet::new())));
        for some in keys.chunks(LAST_ROUND_ROWS) {
            let mut batch = RawBatch::new();
            for key in some {
                let value = self.poison.poison_if_fatal(self.current_value(&self.live.read(), key))?;
                let old = rows::get(instance.engine(), &*self.seal, key)?;
                if old != value {
                    let old_length = old.map(|old| old.len());
                    old_length
                        .map(|length| instance.checksum().remove_row(instance.engine(), key, length))
                        .transpose()?;
                    rows::put(&mut batch, &*self.seal, key, value.as_deref(), old_length);
                }
            }
            instance.checksum().add_batch(&batch);
            catch_panic("write", || instance.engine().write(batch))?;
        }
        Ok(keys.len())
    }

    fn replace_changed(&self, next: Option<BTreeSet<Vec<u8>>>) -> BTreeSet<Vec<u8>> {
        let mut live = self.live.write();
        std::mem::replace(&mut live.changed, next).unwrap_or_default()
    }
}

struct CancellableRows<'a> {
    rows: FrozenRows<'a>,
    is_wanted: &'a dyn Fn() -> bool,
}

impl RowSource for CancellableRows<'_> {
    fn next_rows(&mut self) -> Result<Vec<Row>, Error> {
        if (self.is_wanted)() { self.rows.next_rows() } else { Err(Error::FreezeOverflow) }
    }
}
