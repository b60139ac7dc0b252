//! Reads rows, from memory where possible. A result that could lack a lost history row waits for the history check.

use super::{EncryptedState, LiveState, MemoryLookup};
use crate::storage::state::rows::{self, to_view_fault};
use plantao_node_base::work::run_possibly_blocking;
use plantao_node_types::view::{Order, Row, range_with_changes};
use plantao_node_types::{View, ViewFault};
use std::ops::Range;

impl View for EncryptedState {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        HistoryCheckedView { store: self, held_lock: None }.get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        HistoryCheckedView { store: self, held_lock: None }.range(from, to, order, limit)
    }
}

/// Holds back an answer that depends on unchecked history until the check has passed.
pub(super) struct HistoryCheckedView<'a> {
    pub(super) store: &'a EncryptedState,
    /// The caller's lock on `live`, if any. Otherwise each read locks `live` and releases it before waiting for the check, so
    /// applies continue.
    pub(super) held_lock: Option<&'a LiveState>,
}

impl HistoryCheckedView<'_> {
    fn with_locked_view<T>(&self, read_rows: impl FnOnce(LockedView<'_>) -> T) -> T {
        match self.held_lock {
            Some(live) => read_rows(LockedView { live, store: self.store }),
            None => read_rows(LockedView { live: &self.store.read_lock_live_state(), store: self.store }),
        }
    }
}

impl View for HistoryCheckedView<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        let value = self.with_locked_view(|view| view.get(key))?;
        // An empty value is not authenticated, so it needs the check just as a missing row does.
        if self.store.schema.is_history(key) && value.as_ref().is_none_or(Vec::is_empty) {
            self.store.health.check_history().map_err(to_view_fault)?;
        }
        Ok(value)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        let rows = self.with_locked_view(|view| view.range(from, to, order, limit))?;
        let lowest = rows.last().filter(|_| order == Order::Descending && rows.len() == limit);
        if self.store.history_check().may_lack_rows_in(lowest.map_or(from, |(key, _)| key), to) {
            self.store.health.check_history().map_err(to_view_fault)?;
        }
        Ok(rows)
    }
}

/// The rows at one index, for as long as `live` is held. It serves recently read rows from memory, and a fault poisons
/// the store.
struct LockedView<'a> {
    live: &'a LiveState,
    store: &'a EncryptedState,
}

impl View for LockedView<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        let Self { live, store } = *self;
        store.health.check_usable().map_err(to_view_fault)?;
        if let MemoryLookup::Hit(value) = store.look_up_in_memory(live, key) {
            return Ok(value);
        }
        let value = run_possibly_blocking(|| rows::get_row(live.instance.engine(), &*store.cipher, key));
        let value = store.health.poison_if_fatal(value).map_err(to_view_fault)?;
        store.cache.insert(key, value.as_deref());
        Ok(value)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        let Self { live, store } = *self;
        store.health.check_usable().map_err(to_view_fault)?;
        let read_range = |range: Range<&[u8]>, order, limit| {
            let bounds = (range.start, range.end);
            range_with_changes(&live.write_buffer.changes_covering(&range), range, order, limit, |limit| {
                run_possibly_blocking(|| {
                    rows::read_range(live.instance.engine(), &*store.cipher, bounds, order, limit, usize::MAX)
                })
            })
        };
        let load = |window: Range<&[u8]>, limit| read_range(window, Order::Ascending, limit);
        let rows = match store.windows.search_range(from..to, order, limit, load) {
            Some(rows) => rows,
            None => read_range(from..to, order, limit),
        };
        store.health.poison_if_fatal(rows).map_err(to_view_fault)
    }
}
