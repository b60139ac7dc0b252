//! How rules read rows, and how they describe writes: ordered bytes, so that any engine can hold them.

use crate::cbor::encode_row;
use minicbor::Encode;
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use std::ops::{Bound, Range};

/// The rows could not be read. No rule handles this fault, and it is never a command's outcome.
#[derive(Debug, thiserror::Error)]
pub enum ViewFault {
    /// The engine failed.
    #[error("{}", Phrase("startup-database-unreadable"))]
    Engine(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// A row does not decode: the state cannot be trusted.
    #[error("{}", text!("store-row-undecodable", prefix = format!("{prefix:#04x}")))]
    Row {
        /// The first byte of the row's key.
        prefix: u8,
    },
}

/// One row: key and value.
pub type Row = (Vec<u8>, Vec<u8>);

/// The rows at one log index.
pub trait View {
    /// The value of one row.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault>;

    /// Returns at most `limit` rows with `from <= key < to`, in ascending or descending order of keys.
    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault>;
}

impl<V: View + ?Sized> View for &V {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        (**self).get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        (**self).range(from, to, order, limit)
    }
}

impl<V: View + ?Sized> View for std::sync::Arc<V> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        (**self).get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        (**self).range(from, to, order, limit)
    }
}

/// Direction of a range.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Order {
    /// Smallest key first.
    Ascending,
    /// Largest key first.
    Descending,
}

/// Rows to write: `Some` puts, `None` deletes. Ordered, so that every replica writes the same bytes in the same order.
pub type Changes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// Puts `later` on top of `changes`. Usually `changes` is empty, and then no key needs to be inserted again.
pub fn merge_changes(changes: &mut Changes, later: Changes) {
    if changes.is_empty() { *changes = later } else { changes.extend(later) }
}

/// Rows in memory: for tests and models.
#[derive(Clone, Default, Debug, PartialEq, Eq)]
pub struct MemView {
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl MemView {
    /// Writes a batch.
    pub fn write(&mut self, changes: &Changes) {
        for (key, value) in changes {
            match value {
                Some(value) => drop(self.rows.insert(key.clone(), value.clone())),
                None => drop(self.rows.remove(key)),
            }
        }
    }

    /// All rows in order.
    pub fn rows(&self) -> &BTreeMap<Vec<u8>, Vec<u8>> {
        &self.rows
    }
}

impl FromIterator<Row> for MemView {
    fn from_iter<I: IntoIterator<Item = Row>>(rows: I) -> Self {
        Self { rows: rows.into_iter().collect() }
    }
}

impl View for MemView {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        Ok(self.rows.get(key).cloned())
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        if from >= to {
            return Ok(Vec::new());
        }
        let bounds = (Bound::Included(from), Bound::Excluded(to));
        let rows = self.rows.range::<[u8], _>(bounds).map(|(k, v)| (k.clone(), v.clone()));
        Ok(match order {
            Order::Ascending => rows.take(limit).collect(),
            Order::Descending => rows.rev().take(limit).collect(),
        })
    }
}

/// Changes on top of a view, through which a rule sees commands that are applied but not yet written.
pub struct Overlay<'a, V: ?Sized> {
    below: &'a V,
    changes: Changes,
    /// The [`row_kind_bit`] of each key in `changes`. Most reads are of other kinds, and need no search.
    kinds: u128,
}

/// Two kinds may share a bit, which only costs a search.
#[inline]
fn row_kind_bit(key: &[u8]) -> u128 {
    1 << (key.first().copied().unwrap_or_default() % 128)
}

impl<'a, V: View + ?Sized> Overlay<'a, V> {
    pub fn new(below: &'a V) -> Self {
        Self { below, changes: Changes::new(), kinds: 0 }
    }

    /// Adds the changes of one more command.
    pub fn write(&mut self, changes: Changes) {
        changes.keys().for_each(|key| self.kinds |= row_kind_bit(key));
        merge_changes(&mut self.changes, changes);
    }

    /// Encodes `value`, and puts it as one row.
    pub fn put<T: Encode<()>>(&mut self, key: Vec<u8>, value: &T) {
        self.write(Changes::from([(key, Some(encode_row(value)))]));
    }

    pub fn delete(&mut self, key: Vec<u8>) {
        self.write(Changes::from([(key, None)]));
    }

    /// Returns all changes written so far.
    pub fn into_changes(self) -> Changes {
        self.changes
    }
}

impl<V: View + ?Sized> View for Overlay<'_, V> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        let may_have = self.kinds & row_kind_bit(key) != 0;
        match may_have.then(|| self.changes.get(key)).flatten() {
            Some(value) => Ok(value.clone()),
            None => self.below.get(key),
        }
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        range_with_changes(&self.changes, from..to, order, limit, |limit| self.below.range(from, to, order, limit))
    }
}

/// Returns at most `limit` rows of a range, with `changes` applied on top of the stored rows. `below` returns the stored rows of
/// that range in that order, up to the limit that it is given.
///
/// # Errors
/// `below` fails.
pub fn range_with_changes<E>(
    changes: &Changes,
    range: Range<&[u8]>,
    order: Order,
    limit: usize,
    below: impl FnOnce(usize) -> Result<Vec<Row>, E>,
) -> Result<Vec<Row>, E> {
    if range.start >= range.end {
        return Ok(Vec::new());
    }
    let within = changes.range::<[u8], _>((Bound::Included(range.start), Bound::Excluded(range.end)));
    // Changes after the first `limit` puts cannot affect the result, and only a deletion makes room for another row from below.
    let mut puts = 0;
    let affects_result = |(_, value): &(&Vec<u8>, &Option<Vec<u8>>)| {
        let affects_result = puts < limit;
        puts += usize::from(value.is_some());
        affects_result
    };
    let changed: Vec<_> = match order {
        Order::Ascending => within.take_while(affects_result).collect(),
        Order::Descending => within.rev().take_while(affects_result).collect(),
    };
    let below = below(limit.saturating_add(changed.iter().filter(|(_, value)| value.is_none()).count()))?;
    if changed.is_empty() {
        return Ok(below);
    }
    let mut rows: BTreeMap<Vec<u8>, Vec<u8>> = below.into_iter().collect();
    for (key, value) in changed {
        match value {
            Some(value) => drop(rows.insert(key.clone(), value.clone())),
            None => drop(rows.remove(key)),
        }
    }
    Ok(match order {
        Order::Ascending => rows.into_iter().take(limit).collect(),
        Order::Descending => rows.into_iter().rev().take(limit).collect(),
    })
}
