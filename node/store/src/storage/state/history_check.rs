//! Checks the *history* while the node works: the audit trail, and the versions of records and bookings. After some years these
//! are nine tenths of the rows, and a start does not wait for them (docs/decisions/storage.md).
//!
//! ```text
//! a row that is found          it is authenticated, and history is never overwritten   ─► answer
//! the end of the audit trail   its numbers have no gap                                 ─► answer
//! a missing row, any other list, a deletion                                                ─► finish the check first
//! ```
//! A caller that needs the check runs its steps itself, so it depends on no background task and on no lock outside this module.

use super::checksum::StoredRowsChecksum;
use super::engine::{RawBatch, catch_panic};
use super::instance::EngineInstance;
use super::{Error, rows};
use crate::storage::state::row_cipher::RowCipher;
use plantao_node_rules::base::view::{Order, Row};
use plantao_node_rules::rows::{AuditPosition, PAGE_ROWS_MAX, audit_head, audit_key, audit_newest, prefix, successor};
use plantao_node_rules::{View, ViewFault};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

const AUDIT_TRAIL: u8 = prefix::AUDIT;
/// The row kinds that make up the history, in key order.
const HISTORY_KINDS: [u8; 4] =
    [prefix::APPOINTMENT_VERSION, prefix::RECORD_VERSION, AUDIT_TRAIL, prefix::AUDIT_BY_PATIENT];
/// Bytes checked in one step. A write may wait for one step, which takes about a millisecond on an SSD.
const STEP_BYTES: usize = 256 * 1024;
/// A start checks this many pages at the end of the audit trail. Open agendas and watching programs resume from there.
const RECENT_PAGES: usize = 10;

pub(super) fn is_history(key: &[u8]) -> bool {
    key.first().is_some_and(|kind| HISTORY_KINDS.contains(kind))
}

/// The rows that the check has not reached.
struct UncheckedHistory {
    instance: Arc<EngineInstance>,
    from: Vec<u8>,
    /// The checksum that the history from the key `from` on must have if the engine has lost nothing.
    checksum: StoredRowsChecksum,
}

/// The background check of the history in one directory. The default value has nothing left to check.
#[derive(Default)]
pub(crate) struct HistoryCheck {
    is_pending: AtomicBool,
    /// The audit trail is complete from this key on.
    recent_from: OnceLock<Vec<u8>>,
    /// Held while waiting for `unchecked`. A mutex is not fair, so a loop of steps could otherwise starve a write.
    queue: Mutex<()>,
    unchecked: Mutex<Option<UncheckedHistory>>,
}

impl HistoryCheck {
    /// Call this before anything reads or writes the rows. All other rows of `instance` must be verified.
    pub(crate) fn begin(&self, instance: &Arc<EngineInstance>, cipher: &dyn RowCipher) -> Result<(), Error> {
        let recent =
            recent_audit_trail(&EngineView { instance, cipher }).map_err(|_| Error::Damaged { prefix: AUDIT_TRAIL })?;
        self.recent_from.get_or_init(|| audit_key(recent));
        *self.lock() = Some(UncheckedHistory {
            instance: Arc::clone(instance),
            from: vec![HISTORY_KINDS[0]],
            checksum: *instance.checksum(),
        });
        self.is_pending.store(true, Ordering::Release);
        Ok(())
    }

    pub(super) fn is_pending(&self) -> bool {
        self.is_pending.load(Ordering::Acquire)
    }

    fn lock(&self) -> MutexGuard<'_, Option<UncheckedHistory>> {
        let _next = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        self.unchecked.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Blocks until all history is checked. After an error the check stays pending.
    pub(super) fn finish(&self) -> Result<(), Error> {
        while self.is_pending() {
            self.step()?;
        }
        Ok(())
    }

    fn step(&self) -> Result<(), Error> {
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
                    checksum.remove(key, stored);
                    (*from, bytes) = (successor(key), bytes + key.len() + stored.len());
                }
                is_ordered && bytes < STEP_BYTES
            })
        })?;
        match HISTORY_KINDS.into_iter().find(|next| *next > kind) {
            _ if !is_ordered => return Err(Error::Damaged { prefix: kind }),
            _ if bytes >= STEP_BYTES => {}
            Some(next) => *from = vec![next],
            None if checksum.has_history() => return Err(Error::Damaged { prefix: AUDIT_TRAIL }),
            None => {
                *unchecked = None;
                self.is_pending.store(false, Ordering::Release);
            }
        }
        Ok(())
    }

    /// Writes a batch to the engine between two steps of the check. While the check is pending, the batch must delete no history.
    pub(super) fn write(&self, instance: &EngineInstance, batch: RawBatch) -> Result<(), Error> {
        let mut unchecked = self.lock();
        if let Some(UncheckedHistory { from, checksum, .. }) = &mut *unchecked {
            for (key, stored) in batch.iter().filter(|(key, _)| is_history(key) && key >= from) {
                stored.iter().for_each(|stored| checksum.add(key, stored));
            }
        }
        catch_panic("write", || instance.engine().write(batch))
    }

    /// Whether the engine may have lost a row with `from <= key < to` unnoticed.
    pub(super) fn may_lack_rows(&self, from: &[u8], to: &[u8]) -> bool {
        let overlaps = |kind: u8| {
            let recent = self.recent_from.get().filter(|_| kind == AUDIT_TRAIL);
            [kind].as_slice() < to && recent.map_or(from < [kind + 1].as_slice(), |recent| from < recent.as_slice())
        };
        self.is_pending() && HISTORY_KINDS.into_iter().any(overlaps)
    }
}

/// Returns the position from which the audit trail's sequence numbers are found to run up to its head without a gap.
fn recent_audit_trail(view: &dyn View) -> Result<AuditPosition, ViewFault> {
    let head = audit_head(view)?;
    let mut oldest = AuditPosition { index: head.index + 1, ordinal: 0 };
    let mut wanted = head.sequence;
    for _ in 0..RECENT_PAGES {
        for (position, entry) in audit_newest(view, Some(oldest), PAGE_ROWS_MAX)? {
            if entry.sequence != wanted {
                return Ok(oldest);
            }
            (oldest, wanted) = (position, wanted.saturating_sub(1));
        }
    }
    Ok(oldest)
}

struct EngineView<'a> {
    instance: &'a EngineInstance,
    cipher: &'a dyn RowCipher,
}

impl View for EngineView<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        rows::get(self.instance.engine(), self.cipher, key).map_err(rows::view_fault)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        rows::range(self.instance.engine(), self.cipher, (from, to), order, limit, usize::MAX).map_err(rows::view_fault)
    }
}
