//! Rows of imports.
//!
//! ```text
//! c0 import[16]                               ImportRow
//! c1 begun[8] | import[16]                    marker
//! c2 stage u8 | object[16]                    ImportMark
//! c3 import[16] | stage u8 | !number u64      ImportItem: in the order of an undo
//! c4 name                                     StoredSource
//! c5 label[16] | patient[16]                  ImportId: the import that led the label to this registration
//! ```
//! `held` and `source_state` have the rows from `c6` on.

use crate::base::id::{AppointmentId, ConsentId, ImageId, ImportId, PatientId, RecordId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::clinic::agenda::BlockTime;
use crate::clinic::scan::row_readers;
use crate::model::outcome::Rejection;
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, key, prefix, read_range, row_keys};
use crate::model::rule::{RuleContext, RuleError};
use crate::model::values::{Actor, Tag};
use minicbor::{Decode, Encode};

/// One run of an importer.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImportRow {
    /// The source's name, in plaintext. May be empty.
    #[n(0)]
    pub source: String,
    /// Whether the import applies corrections.
    #[n(1)]
    pub is_update: bool,
    /// The actor who announced the import. Nobody else may write in it, except to approve an item that it holds.
    #[n(2)]
    pub author: Actor,
    /// When the import was announced.
    #[n(3)]
    pub started_at: ClusterTime,
    /// When the newest of the source's files was written.
    #[n(4)]
    pub exported_at: Option<ClusterTime>,
    /// The importer has read all its files to the end.
    #[n(5)]
    pub is_finished: bool,
    /// Rows and files that needed attention.
    #[n(6)]
    pub problems: u64,
    /// The number of objects that the import created.
    #[n(7)]
    pub created: u64,
    /// The number of objects that the import changed.
    #[n(8)]
    pub changed: u64,
    /// The number of the import's newest item.
    #[n(9)]
    pub items: u64,
    /// The units in which the import wrote.
    #[n(10)]
    pub units: Vec<UnitId>,
    /// When the undo began. The import accepts no writes from then on.
    #[n(11)]
    pub undone_at: Option<ClusterTime>,
}

impl ImportRow {
    /// An actor who is bound to a unit sees only the imports that were started in that unit or wrote to it.
    pub fn is_visible_to(&self, actor: &Actor) -> bool {
        actor.unit.is_none_or(|own| self.author.unit == Some(own) || self.units.contains(&own))
    }
}

/// An object that an import can write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum ImportSubject {
    /// An image or a document.
    #[n(0)]
    File(#[n(0)] ImageId),
    #[n(1)]
    Booking(#[n(0)] AppointmentId),
    /// Blocked time of one professional or room.
    #[n(2)]
    Block(#[n(0)] AppointmentId),
    #[n(3)]
    Record(#[n(0)] RecordId),
    #[n(4)]
    Consent(#[n(0)] ConsentId),
    /// The merge of this registration into another.
    #[n(5)]
    Merge(#[n(0)] PatientId),
    /// A patient's registration.
    #[n(6)]
    Patient(#[n(0)] PatientId),
}

impl ImportSubject {
    pub const fn id(self) -> [u8; 16] {
        match self {
            Self::File(id) => *id.as_bytes(),
            Self::Booking(id) | Self::Block(id) => *id.as_bytes(),
            Self::Record(id) => *id.as_bytes(),
            Self::Consent(id) => *id.as_bytes(),
            Self::Merge(id) | Self::Patient(id) => *id.as_bytes(),
        }
    }

    /// Returns the subject's rank in an undo. An undo goes stage by stage, so that no object is withdrawn before its dependants.
    pub const fn undo_stage(self) -> u8 {
        match self {
            Self::File(_) => 0,
            Self::Booking(_) => 1,
            Self::Block(_) => 2,
            Self::Record(_) => 3,
            Self::Consent(_) => 4,
            Self::Merge(_) => 5,
            Self::Patient(_) => 6,
        }
    }
}

/// Records the last write of an import to one object.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImportMark {
    /// `None` for an object whose only import was undone, or that no import wrote.
    #[n(0)]
    pub import: Option<ImportId>,
    /// The number of the object's item in that import. 0 once staff have changed the object since, so that no undo reaches it.
    #[n(1)]
    pub item: u64,
    /// The object's version after that write, or after the undo that restored it.
    #[n(2)]
    pub version: u32,
    /// Set if `version` contains the staff's work. It holds the earlier version that came from the source.
    #[n(3)]
    pub overridden_version: Option<u32>,
    /// The id is retired, and imports write to its successor.
    #[n(4)]
    pub is_superseded: bool,
    /// Set for objects that have no versions.
    #[n(5)]
    pub detail: Option<UnversionedMarkDetail>,
    /// Set if the import took the object from another cluster's extract. Needs format level 6.
    #[n(6)]
    pub origin: Option<ImportOrigin>,
}

/// Describes the source from which another cluster had imported an object.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImportOrigin {
    /// The name of the source, if it is known.
    #[n(0)]
    pub source: Option<String>,
    /// Masked digests of the source's last version of the object. The stored version differs, because the extract rewrote it.
    #[n(1)]
    pub source_digests: Vec<Tag>,
    /// For a patient, the id that the source's label has in this cluster.
    #[n(2)]
    pub label: Option<PatientId>,
    /// The other cluster's staff had withdrawn the object. It does not exist here, and no import may bring it.
    #[n(3)]
    pub is_withdrawn: bool,
}

impl ImportMark {
    /// Version 1 counts as imported, because imports below format level 5 left no marks.
    pub(super) const NONE: Self = Self {
        import: None,
        item: 0,
        version: 1,
        overridden_version: None,
        is_superseded: false,
        detail: None,
        origin: None,
    };

    /// Returns the name of the object's source, or `None` if no import wrote the object.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn source(&self, view: &dyn View) -> ViewResult<Option<String>> {
        if let Some(origin) = &self.origin {
            return Ok(origin.source.clone());
        }
        Ok(self.import.map(|id| import(view, id)).transpose()?.flatten().map(|row| row.source))
    }
}

/// Extra data with which a mark can tell whether an unversioned object is still as the import wrote it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum UnversionedMarkDetail {
    /// The command that set or removed a block.
    #[n(0)]
    Block(#[n(0)] BlockTime),
    /// The main registration of a merge.
    #[n(1)]
    Main(#[n(0)] PatientId),
    /// When the import opened the file's upload. A file whose upload began later was sent by somebody else.
    #[n(2)]
    Intent(#[n(0)] ClusterTime),
}

/// Records one import's change to one object, made by one write or by several consecutive writes. An undo deletes the row.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImportItem {
    /// Items are numbered from 1, in log order.
    #[n(0)]
    pub number: u64,
    #[n(1)]
    pub subject: ImportSubject,
    /// The object's mark and version before the import's change. `None` for a new object.
    #[n(2)]
    pub before: Option<ImportMark>,
    /// The version after the import's last write.
    #[n(3)]
    pub after: u32,
    /// False for the merge of a patient whom the same import wrote, so that the import's totals count that patient once.
    #[n(4)]
    pub is_counted: bool,
}

impl ImportItem {
    /// Returns the item's position among the items of its import.
    pub const fn cursor(&self) -> ItemCursor {
        ItemCursor { undo_stage: self.subject.undo_stage(), number: self.number }
    }
}

/// A pagination cursor for an import's items: the last item of the previous page.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ItemCursor {
    /// See [`ImportSubject::undo_stage`].
    pub undo_stage: u8,
    pub number: u64,
}

row_keys! {
    pub(super) fn import_row_key(id: ImportId) = IMPORT;
    pub(super) fn import_by_time_key(started_at: ClusterTime, id: ImportId) = IMPORT_BY_TIME;
}

row_readers! {
    pub fn import(id: ImportId) -> Option<ImportRow> = import_row_key;
    /// Returns an object's stored mark. [`version_and_mark`](crate::clinic::imports::version_and_mark) compares it with the object's current state.
    pub fn import_mark(subject: ImportSubject) -> Option<ImportMark> = import_mark_row_key;
    /// Returns an item, unless it has been undone.
    pub fn import_item(import: ImportId, cursor: ItemCursor) -> Option<ImportItem> = import_item_row_key;
}

/// Loads an import that accepts writes, and rejects every actor but its author.
pub(crate) fn load_own_import(context: &RuleContext<'_>, id: ImportId) -> Result<ImportRow, RuleError> {
    let row = import(context.view, id)?.filter(|row| row.undone_at.is_none()).ok_or(Rejection::ImportClosed)?;
    if row.author.id == context.actor.id { Ok(row) } else { Err(Rejection::Denied.into()) }
}

/// Imports, the newest first, beyond `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn imports(
    view: &dyn View,
    after: Option<(ClusterTime, ImportId)>,
    limit: usize,
) -> ViewResult<Vec<(ImportId, ImportRow)>> {
    let cursor = after.map(|(started_at, id)| import_by_time_key(started_at, id));
    KeyRange::of_kind(prefix::IMPORT_BY_TIME).before_cursor(cursor).indexed_rows(view, Order::Descending, limit, import)
}

pub(crate) fn import_mark_row_key(subject: ImportSubject) -> Vec<u8> {
    key(prefix::IMPORT_MARK, &[&[subject.undo_stage()], &subject.id()])
}

pub(super) fn import_item_row_key(import: ImportId, cursor: ItemCursor) -> Vec<u8> {
    key(prefix::IMPORT_ITEM, &[import.as_bytes(), &[cursor.undo_stage], &(!cursor.number).to_be_bytes()])
}

/// The items that are not undone, by stage and the newest first, beyond `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn import_items(
    view: &dyn View,
    import: ImportId,
    after: Option<ItemCursor>,
    limit: usize,
) -> ViewResult<Vec<ImportItem>> {
    let cursor = after.map(|after| import_item_row_key(import, after));
    let range = KeyRange::of_owner(prefix::IMPORT_ITEM, import).after_cursor(cursor);
    read_range(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX))
}
