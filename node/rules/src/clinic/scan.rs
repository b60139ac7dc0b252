//! Reads rows for the clinic's areas: one row by its key, a page of a table or an index, and a whole list page by page.

use crate::base::id;
use crate::base::view::{Order, Row, View, ViewFault};
use crate::model::row::{KeyPart, KeyRange, PAGE_ROWS_MAX, Prefix, ViewResult, key, prefix_of, read_entries};
use minicbor::Decode;

/// Defines a function `name(view, arguments)` for each line `pub fn name(arguments) -> Option<Row> = key_function;`. A line that ends
/// with `, unwrap_or_default;` returns the row's default in place of `None`.
macro_rules! row_readers {
    ($($(#[$doc:meta])* pub fn $name:ident($($part:ident: $type:ty),*) -> $row:ty = $key:ident $(, $or:ident)?;)*) => {
        $($(#[$doc])* pub fn $name(view: &dyn $crate::View, $($part: $type),*) -> $crate::model::row::ViewResult<$row> {
            $crate::model::row::read(view, &$key($($part),*))$(.map(Option::$or))?
        })*
    };
}
pub(super) use row_readers;

/// A page of rows, each with its id.
pub(super) type PageResult<I, T> = ViewResult<Vec<(I, T)>>;

/// An id with which a key ends.
pub(super) trait RowId: Copy {
    fn from_key(key: &[u8]) -> ViewResult<Self>;
}

macro_rules! row_ids {
    ($($type:ident),*) => {
        $(impl RowId for id::$type {
            fn from_key(key: &[u8]) -> ViewResult<Self> {
                key.last_chunk().map(|id| Self::from_bytes(*id)).ok_or(ViewFault::Row { prefix: prefix_of(key) })
            }
        })*
    };
}
row_ids!(ChunkId, ConsentId, ImageId, ImportId, PatientId, PractitionerId, RecordId, RoomId, UnitId, UploadId);

impl KeyRange {
    /// All keys of one kind that continue with `owner`, such as a patient's part of an index.
    pub(super) fn of_owner(kind: Prefix, owner: impl KeyPart) -> Self {
        Self::with_prefix(key(kind, &[owner.key_bytes().as_ref()]))
    }

    /// Narrows a range from [`Self::of_kind`] or [`Self::of_owner`] to the keys after the one that continues with `cursor`.
    pub(super) fn after_id(self, cursor: Option<impl KeyPart>) -> Self {
        let last = cursor.map(|id| [self.from.as_slice(), id.key_bytes().as_ref()].concat());
        self.after_cursor(last)
    }

    /// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) rows.
    pub(super) fn page(&self, view: &dyn View, order: Order, limit: usize) -> ViewResult<Vec<Row>> {
        view.range(&self.from, &self.to, order, limit.min(PAGE_ROWS_MAX))
    }

    /// Like [`Self::page`] in ascending order, but decodes each row and the id at the end of its key.
    pub(super) fn entries<I: RowId, T: for<'b> Decode<'b, ()>>(
        self,
        view: &dyn View,
        limit: usize,
    ) -> PageResult<I, T> {
        read_entries(view, self, Order::Ascending, limit.min(PAGE_ROWS_MAX), I::from_key)
    }

    /// Like [`Self::page`] for an index, but loads the row of the id at the end of each key.
    pub(super) fn indexed_rows<I: RowId, T>(
        &self,
        view: &dyn View,
        order: Order,
        limit: usize,
        read: fn(&dyn View, I) -> ViewResult<Option<T>>,
    ) -> PageResult<I, T> {
        let with_row = |(mark, _): &Row| {
            let id = I::from_key(mark)?;
            Ok((id, read(view, id)?.ok_or(ViewFault::Row { prefix: prefix_of(mark) })?))
        };
        self.page(view, order, limit)?.iter().map(with_row).collect()
    }
}

/// Iterates over a whole list. `read_page` gets the cursor of the last entry so far, and `page_rows` as its limit. The iterator
/// reads a page only when it needs the page's first entry, and ends after a short page or a fault.
pub(super) fn paged<T, C>(
    page_rows: usize,
    read_page: impl Fn(Option<C>, usize) -> ViewResult<Vec<T>>,
    cursor_of: impl Fn(&T) -> C,
) -> impl Iterator<Item = ViewResult<T>> {
    let mut next_page = Some(None);
    let mut entries = Vec::<T>::new().into_iter();
    std::iter::from_fn(move || {
        if entries.as_slice().is_empty() {
            entries = match read_page(next_page.take()?, page_rows) {
                Ok(page) => page.into_iter(),
                Err(fault) => return Some(Err(fault)),
            };
            next_page = entries.as_slice().get(page_rows - 1).map(|last| Some(cursor_of(last)));
        }
        entries.next().map(Ok)
    })
}
