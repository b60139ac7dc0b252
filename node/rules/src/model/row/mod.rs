//! Helpers that build row keys and read row values, for the `rows` module of every area. `table` declares the kinds of rows.

mod keys;
mod table;

use crate::base::cbor;
use crate::base::id::{NodeId, PatientId};
use crate::base::view::{Changes, Order, Overlay, View, ViewFault};
use minicbor::{Decode, Encode};
use std::ops::RangeInclusive;

pub(crate) use keys::{KeyPart, row_keys};
pub(crate) use table::with_table;

macro_rules! prefixes {
    ($($name:ident = $byte:literal: $($($second:literal)? ($($declared:tt)*)),+;)*) => {
        /// The first byte of a key. Only the table defines prefixes, and the compiler rejects two with the same byte.
        #[derive(Clone, Copy)]
        #[repr(u8)]
        #[expect(non_camel_case_types, clippy::upper_case_acronyms, reason = "the names of the public constants")]
        pub(crate) enum Prefix {
            $($name = $byte,)*
        }
    };
}
with_table!(prefixes);

/// Each [`Prefix`] by its name. Other crates get the plain bytes from `rows::prefix`.
pub(crate) mod prefix {
    pub(crate) use super::Prefix::*;
}

impl Prefix {
    pub(crate) const fn byte(self) -> u8 {
        self as u8
    }
}

/// A page holds at most this many rows, whatever limit the caller asks for.
pub const PAGE_ROWS_MAX: usize = 1_000;

/// The result of reading rows.
pub type ViewResult<T = ()> = Result<T, ViewFault>;

/// Keys with `from <= key < to`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeyRange {
    /// Inclusive.
    pub from: Vec<u8>,
    /// Exclusive.
    pub to: Vec<u8>,
}

impl KeyRange {
    /// All keys that begin with `start`.
    pub fn with_prefix(start: Vec<u8>) -> Self {
        Self { to: after_prefix(&start), from: start }
    }

    /// Narrows the range to the keys after `key`, which need not exist.
    pub fn after(mut self, key: &[u8]) -> Self {
        self.from = self.from.max(next_key(key));
        self
    }

    /// All keys of one kind of row.
    pub(crate) fn of_kind(kind: Prefix) -> Self {
        Self::with_prefix(vec![kind.byte()])
    }

    /// Like [`Self::after`], if there is a cursor.
    pub(crate) fn after_cursor(self, cursor: Option<Vec<u8>>) -> Self {
        if let Some(key) = cursor { self.after(&key) } else { self }
    }

    /// Like [`Self::before`], if there is a cursor.
    pub(crate) fn before_cursor(self, cursor: Option<Vec<u8>>) -> Self {
        if let Some(key) = cursor { self.before(key) } else { self }
    }

    /// Narrows the range to the keys that follow `position` when rows are read in `order`. `position` need not exist.
    pub(crate) fn after_in_order(self, position: Vec<u8>, order: Order) -> Self {
        match order {
            Order::Ascending => self.after(&position),
            Order::Descending => self.before(position),
        }
    }

    /// Narrows the range to the keys after all those that begin with `start`.
    pub(crate) fn after_prefix(mut self, start: &[u8]) -> Self {
        self.from = self.from.max(after_prefix(start));
        self
    }

    /// Narrows the range to the keys before `key`, which need not exist.
    pub fn before(mut self, key: Vec<u8>) -> Self {
        self.to = self.to.min(key);
        self
    }
}

/// The smallest key after `key`.
pub fn next_key(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}

/// The smallest key that is larger than every key beginning with `start`; prefixes end at 0xEF, so there always is one.
fn after_prefix(start: &[u8]) -> Vec<u8> {
    let mut end = start.to_vec();
    while let Some(last) = end.pop() {
        if let Some(next) = last.checked_add(1) {
            end.push(next);
            break;
        }
    }
    end
}

pub(crate) fn key(prefix: Prefix, parts: &[&[u8]]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(1 + parts.iter().map(|part| part.len()).sum::<usize>());
    bytes.push(prefix.byte());
    for part in parts {
        bytes.extend_from_slice(part);
    }
    bytes
}

pub(crate) fn prefix_of(key: &[u8]) -> u8 {
    key.first().copied().unwrap_or_default()
}

/// Reads one row; `None` if there is none.
pub(crate) fn read<T: for<'b> Decode<'b, ()>>(view: &dyn View, key: &[u8]) -> ViewResult<Option<T>> {
    view.get(key)?.map(|value| decode(key, &value)).transpose()
}

pub(crate) fn decode<T: for<'b> Decode<'b, ()>>(key: &[u8], value: &[u8]) -> ViewResult<T> {
    cbor::decode_row(value).map_err(|_| ViewFault::Row { prefix: prefix_of(key) })
}

/// Returns the node id at the end of a key.
pub(crate) fn trailing_node_id(key: &[u8]) -> ViewResult<NodeId> {
    let id = key.last_chunk::<8>().ok_or(ViewFault::Row { prefix: prefix_of(key) })?;
    Ok(NodeId(u64::from_be_bytes(*id)))
}

/// The 16 bytes of an id at the end of a key.
pub(crate) fn trailing_id(key: &[u8]) -> ViewResult<[u8; 16]> {
    key.last_chunk::<16>().copied().ok_or(ViewFault::Row { prefix: prefix_of(key) })
}

/// Ids, keys and values of rows.
pub(crate) type RowsWithIds = Vec<([u8; 16], Vec<u8>, Vec<u8>)>;

/// Returns a page of the rows with keys `prefix | id[16]`, starting after the id `after`.
pub(crate) fn page_by_id(
    view: &dyn View,
    prefix: Prefix,
    after: Option<[u8; 16]>,
    limit: usize,
) -> ViewResult<RowsWithIds> {
    let range = KeyRange::of_kind(prefix).after_cursor(after.map(|after| key(prefix, &[&after])));
    let rows = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    rows.into_iter().map(|(key, value)| Ok((trailing_id(&key)?, key, value))).collect()
}

pub(crate) fn put<T: Encode<()>>(changes: &mut Changes, key: Vec<u8>, value: &T) {
    changes.insert(key, Some(cbor::encode_row(value)));
}

/// Puts a marker row, which has only a key. Its value is empty, so a store has nothing to encrypt or decrypt.
pub(crate) fn put_marker(changes: &mut Changes, key: Vec<u8>) {
    changes.insert(key, Some(Vec::new()));
}

pub(crate) fn delete(changes: &mut Changes, key: Vec<u8>) {
    changes.insert(key, None);
}

/// The rows as a rule has changed them so far, for rules whose steps read what earlier steps wrote.
pub(crate) type Edit<'a> = Overlay<'a, dyn View + 'a>;

/// A callback that receives the key and the value of a row.
pub(crate) type RowVisitor<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ViewResult;

/// Calls `visit` for each row of a range, page by page.
pub(crate) fn for_each_row(view: &dyn View, mut range: KeyRange, visit: RowVisitor<'_>) -> ViewResult {
    loop {
        let page = view.range(&range.from, &range.to, Order::Ascending, PAGE_ROWS_MAX)?;
        page.iter().try_for_each(|(key, value)| visit(key, value))?;
        match page.last() {
            Some((last, _)) if page.len() == PAGE_ROWS_MAX => range = range.after(last),
            _ => return Ok(()),
        }
    }
}

/// Calls `visit` for each key that consists of `start`, the id of one of these patients, and more.
pub(crate) fn for_each_patient_key(
    view: &dyn View,
    start: &[u8],
    patients: &RangeInclusive<PatientId>,
    mut visit: impl FnMut(PatientId, &[u8]) -> ViewResult,
) -> ViewResult {
    let [from, last] = [patients.start(), patients.end()].map(|id| [start, id.as_bytes()].concat());
    for_each_row(view, KeyRange { from, to: after_prefix(&last) }, &mut |key, _| {
        visit(PatientId::from_bytes(trailing_id(key.get(..last.len()).unwrap_or_default())?), key)
    })
}

/// Returns the decoded values of at most `limit` rows of a range.
pub(crate) fn read_range<T: for<'b> Decode<'b, ()>>(
    view: &dyn View,
    range: KeyRange,
    order: Order,
    limit: usize,
) -> ViewResult<Vec<T>> {
    view.range(&range.from, &range.to, order, limit)?.iter().map(|(key, value)| decode(key, value)).collect()
}

/// Returns the decoded values of the first `limit` rows of one kind.
pub(crate) fn read_all<T: for<'b> Decode<'b, ()>>(view: &dyn View, kind: Prefix, limit: usize) -> ViewResult<Vec<T>> {
    read_range(view, KeyRange::of_kind(kind), Order::Ascending, limit)
}

/// Like [`read_range`], but pairs each value with the id that `id_of` finds in the row's key.
pub(crate) fn read_entries<I, T: for<'b> Decode<'b, ()>>(
    view: &dyn View,
    range: KeyRange,
    order: Order,
    limit: usize,
    id_of: impl Fn(&[u8]) -> ViewResult<I>,
) -> ViewResult<Vec<(I, T)>> {
    let rows = view.range(&range.from, &range.to, order, limit)?;
    rows.iter().map(|(key, value)| Ok((id_of(key)?, decode(key, value)?))).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn prefix_range_holds_exactly_the_keys_with_that_prefix() {
        let range = KeyRange::with_prefix(vec![0x20, 0xff, 0xff]);
        assert_eq!(range.to, vec![0x21]);
        let range = KeyRange::with_prefix(vec![0x20, 7]);
        assert!(range.from <= vec![0x20, 7] && vec![0x20, 7, 0xff, 0xff] < range.to && vec![0x20, 8] >= range.to);
        assert_eq!(range.clone().after(&[0x20, 7, 1]).from, vec![0x20, 7, 1, 0]);
        assert_eq!(range.clone().after(&[0x10]).from, vec![0x20, 7]);
        assert_eq!(range.before(vec![0x20, 7, 9]).to, vec![0x20, 7, 9]);
    }
}
