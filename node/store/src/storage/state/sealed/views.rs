//! Reads rows, from memory where possible. A result that could lack a lost history row waits for the history check.

use super::{LiveState, SealedState};
use crate::storage::state::history::is_history;
use crate::storage::state::rows::{self, view_fault};
use plantao_domain::view::{Order, Row, range_over};
use plantao_domain::{View, ViewFault};
use plantao_node_base::work::may_block;
use std::ops::Range;

impl View for SealedState {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        CheckedView { store: self, held: None }.get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        CheckedView { store: self, held: None }.range(from, to, order, limit)
    }
}

/// Holds back an answer that depends on unchecked history until the check has passed.
pub(super) struct CheckedView<'a> {
    pub(super) store: &'a SealedState,
    /// The caller's lock on `live`, if any. Otherwise each read locks `live` and releases it before waiting for the check, so
    /// applies continue.
    pub(super) held: Option<&'a LiveState>,
}

impl CheckedView<'_> {
    fn read<T>(&self, read: impl FnOnce(GuardedView<'_>) -> T) -> T {
        match self.held {
            Some(live) => read(GuardedView { live, store: self.store }),
            None => read(GuardedView { live: &self.store.read_live(), store: self.store }),
        }
    }
}

impl View for CheckedView<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        let value = self.read(|view| view.get(key))?;
        // An empty value is not authenticated, so it needs the check just as a missing row does.
        if is_history(key) && value.as_ref().is_none_or(Vec::is_empty) {
            self.store.poison.check_history().map_err(view_fault)?;
        }
        Ok(value)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        let rows = self.read(|view| view.range(from, to, order, limit))?;
        let lowest = rows.last().filter(|_| order == Order::Descending && rows.len() == limit);
        if self.store.history().may_lack(lowest.map_or(from, |(key, _)| key), to) {
            self.store.poison.check_history().map_err(view_fault)?;
        }
        Ok(rows)
    }
}

/// The rows at one index, for as long as `live` is held. It serves recently read rows from memory, and a fault poisons
/// the store.
struct GuardedView<'a> {
    live: &'a LiveState,
    store: &'a SealedState,
}

impl View for GuardedView<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        let Self { live, store } = *self;
        store.poison.check().map_err(view_fault)?;
        if let Some(known) = store.value_in_memory(live, key) {
            return Ok(known);
        }
        let value = may_block(|| rows::get(live.instance.engine(), &*store.seal, key));
        let value = store.poison.poison_if_fatal(value).map_err(view_fault)?;
        store.cache.note(key, value.as_deref());
        Ok(value)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        let Self { live, store } = *self;
        store.poison.check().map_err(view_fault)?;
        let read = |range: Range<&[u8]>, order, limit| {
            let bounds = (range.start, range.end);
            range_over(&live.write_buffer.covering(&range), range, order, limit, |limit| {
                may_block(|| rows::range(live.instance.engine(), &*store.seal, bounds, order, limit, usize::MAX))
            })
        };
        let load = |window: Range<&[u8]>, limit| read(window, Order::Ascending, limit);
        let rows = match store.windows.range(from..to, order, limit, load) {
            Some(rows) => rows,
            None => read(from..to, order, limit),
        };
        store.poison.poison_if_fatal(rows).map_err(view_fault)
    }
}
