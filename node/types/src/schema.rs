//! The facts about rows that the store needs from the state machine. The store interprets no key or value by itself.

use crate::view::{MemView, View, ViewFault};

/// Describes the rows of a state machine. A row's *kind* is the first byte of its key.
pub struct RowSchema {
    /// Whether the row with this key is never overwritten, so that a write need not read its previous value.
    pub is_never_overwritten: fn(&[u8]) -> bool,
    /// Returns the key of a row that must exist for this row to exist.
    pub owner_key: fn(&[u8]) -> Option<Vec<u8>>,
    /// Returns the length of the prefix that names the key's *window*: a group of rows without values that short searches read
    /// repeatedly, and that the store may cache.
    pub window_prefix_len: fn(&[u8]) -> Option<usize>,
    /// The kinds that make up the *history*, in key order. Their rows are never overwritten, and a start does not wait for their
    /// check. The stored checksum sums them apart, so a change of this list makes the next start decrypt every row.
    pub history_kinds: &'static [u8],
    /// The kind of the audit trail, which is part of the history.
    pub audit_trail_kind: u8,
    /// Returns a key from which the audit trail is found to have no gap up to its end.
    pub gapless_audit_start: fn(&dyn View) -> Result<Vec<u8>, ViewFault>,
    /// Returns the key of the row that holds the format level.
    pub level_key: fn() -> Vec<u8>,
    /// Reads the format level, from the row at `level_key` alone.
    pub level: fn(&dyn View) -> Result<u32, ViewFault>,
}

impl RowSchema {
    #[inline]
    pub fn is_history(&self, key: &[u8]) -> bool {
        key.first().is_some_and(|kind| self.history_kinds.contains(kind))
    }

    /// Returns the format level of a state that has `value` at `level_key`.
    ///
    /// # Errors
    /// The value does not decode.
    pub fn decode_format_level(&self, value: Option<Vec<u8>>) -> Result<u32, ViewFault> {
        let row = value.map(|value| ((self.level_key)(), value));
        (self.level)(&MemView::from_iter(row))
    }
}
