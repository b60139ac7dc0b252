//! An engine's raw rows in memory, for the tests of the buffers.

use crate::storage::state::engine::{EngineError, RawBatch, RawRowView, RowVisitor};
use plantao_node_types::view::Order;
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct MemoryRows {
    pub(crate) rows: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl MemoryRows {
    pub(crate) fn write(&mut self, batch: RawBatch) {
        for (key, value) in batch {
            match value {
                Some(value) => drop(self.rows.insert(key, value)),
                None => drop(self.rows.remove(&key)),
            }
        }
    }
}

impl RawRowView for MemoryRows {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        Ok(self.rows.get(key).cloned())
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        let mut inside = self.rows.range(from.to_vec()..to.to_vec());
        let _ = match order {
            Order::Ascending => inside.all(|(key, value)| visit(key, value)),
            Order::Descending => inside.rev().all(|(key, value)| visit(key, value)),
        };
        Ok(())
    }
}
