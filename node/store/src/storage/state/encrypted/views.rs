//! Reads rows, from memory where possible. A result that could lack a lost history row waits for the history check.

use super::{EncryptedState, LiveState, MemoryLookup};
use crate::storage::state::Error;
use crate::storage::state::rows::to_view_fault;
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
    fn with_live_state<T>(&self, read_rows: impl FnOnce(&LiveState) -> T) -> T {
        match self.held_lock {
            Some(live) => read_rows(live),
            None => read_rows(&self.store.read_lock_live_state()),
        }
    }
}

impl View for HistoryCheckedView<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        let value = self.with_live_state(|live| self.store.read_row(live, key)).map_err(to_view_fault)?;
        // An empty value is not authenticated, so it needs the check just as a missing row does.
        if self.store.options.schema.is_history(key) && value.as_ref().is_none_or(Vec::is_empty) {
            self.store.health.check_history().map_err(to_view_fault)?;
        }
        Ok(value)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        let rows = self.with_live_state(|live| self.store.read_range(live, from..to, order, limit));
        let rows = rows.map_err(to_view_fault)?;
        let lowest = rows.last().filter(|_| order == Order::Descending && rows.len() == limit);
        if self.store.history_check().may_lack_rows_in(lowest.map_or(from, |(key, _)| key), to) {
            self.store.health.check_history().map_err(to_view_fault)?;
        }
        Ok(rows)
    }
}

/// Reads the rows at one index, for as long as `live` is held. Recently read rows come from memory, and a fault poisons the store.
impl EncryptedState {
    fn read_row(&self, live: &LiveState, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        self.health.check_usable()?;
        if let MemoryLookup::Hit(value) = self.look_up_in_memory(live, key) {
            return Ok(value);
        }
        let value = self.health.poison_if_fatal(run_possibly_blocking(|| live.instance.rows().get_row(key)))?;
        self.cache.insert(key, value.as_deref());
        Ok(value)
    }

    fn read_range(&self, live: &LiveState, keys: Range<&[u8]>, order: Order, limit: usize) -> Result<Vec<Row>, Error> {
        self.health.check_usable()?;
        let read_range = |keys: Range<&[u8]>, order, limit| {
            range_with_changes(&live.write_buffer.changes_covering(&keys), keys.clone(), order, limit, |limit| {
                run_possibly_blocking(|| live.instance.rows().read_range(keys.clone(), order, limit, usize::MAX))
            })
        };
        let load = |window: Range<&[u8]>, limit| read_range(window, Order::Ascending, limit);
        let cached = self.windows.search_range(keys.clone(), order, limit, load);
        self.health.poison_if_fatal(cached.unwrap_or_else(|| read_range(keys, order, limit)))
    }
}
