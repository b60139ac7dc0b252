//! Checks the *history* while the node works: the audit trail, and the other kinds of rows that the schema names. After some years
//! these are nine tenths of the rows, and a start does not wait for them (docs/decisions/storage.md).
//!
//! ```text
//! a row that is found          it is authenticated, and history is never overwritten   ─► answer
//! the end of the audit trail   its numbers have no gap                                 ─► answer
//! a missing row, any other list, a deletion                                                ─► finish the check first
//! ```
//! A caller that needs the check runs its steps itself, so it depends on no background task and on no lock outside this module.
//!
//! The start checks the numbers of the last 10,000 entries of the audit trail. An erasure and a snapshot also wait for
//! the check, and if one log entry waits, so do those after it. If the check finds damage, the node stops, and rebuilds
//! its rows at the next start.

use super::Error;
use super::checksum::StoredRowsChecksum;
use super::engine::{RawBatch, catch_panic};
use super::instance::EngineInstance;
use crate::storage::keyspaces::next_key;
use parking_lot::{Mutex, MutexGuard};
use plantao_node_types::schema::RowSchema;
use plantao_node_types::view::Order;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// Bytes checked in one step. A write may wait for one step, which takes about a millisecond on an SSD.
const STEP_BYTES: usize = 256 * 1024;

/// The history rows that the check has not reached.
struct UncheckedHistory {
    instance: Arc<EngineInstance>,
    from: Vec<u8>,
    /// The checksum that the history from the key `from` on must have if the engine has lost nothing.
    checksum: StoredRowsChecksum,
}

/// The background check of the history in one directory.
pub(crate) struct HistoryCheck {
    schema: &'static RowSchema,
    is_pending: AtomicBool,
    /// The audit trail is complete from this key on.
    recent_from: OnceLock<Vec<u8>>,
    /// Held while waiting for `unchecked`. A mutex is not fair, so a loop of steps could otherwise starve a write.
    queue: Mutex<()>,
    unchecked: Mutex<Option<UncheckedHistory>>,
}

impl HistoryCheck {
    /// Returns a check that has nothing left to do until [`Self::begin`] is called.
    pub(super) fn new(schema: &'static RowSchema) -> Self {
        let is_pending = AtomicBool::new(false);
        Self { schema, is_pending, recent_from: OnceLock::new(), queue: Mutex::default(), unchecked: Mutex::default() }
    }

    /// Starts the check. Call this before anything reads or writes the rows. All rows outside the history must be verified.
    pub(crate) fn begin(&self, instance: &Arc<EngineInstance>) -> Result<(), Error> {
        let recent = (self.schema.gapless_audit_start)(&instance.rows())
            .map_err(|_| Error::Damaged { prefix: self.schema.audit_trail_kind })?;
        self.recent_from.get_or_init(|| recent);
        let from = vec![self.schema.history_kinds[0]];
        let checksum = *instance.checksum.lock();
        *self.lock() = Some(UncheckedHistory { instance: Arc::clone(instance), from, checksum });
        self.is_pending.store(true, Ordering::Release);
        Ok(())
    }

    pub(super) fn is_pending(&self) -> bool {
        self.is_pending.load(Ordering::Acquire)
    }

    fn lock(&self) -> MutexGuard<'_, Option<UncheckedHistory>> {
        let _next = self.queue.lock();
        self.unchecked.lock()
    }

    /// Blocks until all history is checked. After an error the check stays pending.
    pub(super) fn run_to_end(&self) -> Result<(), Error> {
        while self.is_pending() {
            self.check_next_rows()?;
        }
        Ok(())
    }

    fn check_next_rows(&self) -> Result<(), Error> {
        let mut unchecked = self.lock();
        let Some(UncheckedHistory { instance, from, checksum }) = &mut *unchecked else { return Ok(()) };
        let kind = from[0];
        let start = from.clone();
        let mut bytes = 0;
        let mut is_ordered = true;
        catch_panic("read", || {
            instance.engine().range(&start, &[kind + 1], Order::Ascending, &mut |key, stored| {
                is_ordered = key >= from.as_slice() && key[0] == kind;
                if is_ordered {
                    checksum.remove_stored_row(key, stored);
                    *from = next_key(key);
                    bytes += key.len() + stored.len();
                }
                is_ordered && bytes < STEP_BYTES
            })
        })?;
        match self.schema.history_kinds.iter().copied().find(|next| *next > kind) {
            _ if !is_ordered => return Err(Error::Damaged { prefix: kind }),
            _ if bytes >= STEP_BYTES => {}
            Some(next) => *from = vec![next],
            None if checksum.has_history() => return Err(Error::Damaged { prefix: self.schema.audit_trail_kind }),
            None => {
                *unchecked = None;
                self.is_pending.store(false, Ordering::Release);
            }
        }
        Ok(())
    }

    /// Writes a batch to the engine between two steps of the check. While the check is pending, the batch must delete no history.
    pub(super) fn write_batch_during_check(&self, instance: &EngineInstance, batch: RawBatch) -> Result<(), Error> {
        let mut unchecked = self.lock();
        if let Some(UncheckedHistory { from, checksum, .. }) = &mut *unchecked {
            for (key, stored) in batch.iter().filter(|(key, _)| self.schema.is_history(key) && key >= from) {
                stored.iter().for_each(|stored| checksum.add_stored_row(key, stored));
            }
        }
        instance.write(batch)
    }

    /// Whether the engine may have lost a row with `from <= key < to` unnoticed.
    pub(super) fn may_lack_rows_in(&self, from: &[u8], to: &[u8]) -> bool {
        let overlaps = |kind: u8| {
            let recent = self.recent_from.get().filter(|_| kind == self.schema.audit_trail_kind);
            [kind].as_slice() < to && recent.map_or(from < [kind + 1].as_slice(), |recent| from < recent.as_slice())
        };
        self.is_pending() && self.schema.history_kinds.iter().copied().any(overlaps)
    }
}
