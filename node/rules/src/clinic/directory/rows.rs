//! Rows of the directory: units, professionals, rooms.
//!
//! ```text
//! 20 unit[16]                         UnitRow
//! 21 slug                             UnitId
//! 22 practitioner[16]                 PractitionerRow
//! 23 unit[16] | practitioner[16]      marker
//! 24 room[16]                         RoomRow
//! 25 unit[16] | room[16]              marker
//! 26 unit[16]                         name of its time zone
//! ```
//! A unit's slug is public (it appears in certificates), and is the only text in these keys.

use crate::base::id::{ActorId, PractitionerId, RoomId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View, ViewFault};
use crate::model::row::{
    KeyRange, PAGE_ROWS_MAX, Prefix, RowsWithIds, ViewResult, decode, key, page_by_id, prefix, read, row_keys,
    trailing_id,
};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// A unit: one site of the clinic.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct UnitRow {
    /// The unit's unique short name.
    #[n(0)]
    pub slug: String,
    #[n(1)]
    pub registered_at: ClusterTime,
    #[n(2)]
    pub registered_by: ActorId,
    /// The name and address, encrypted under the unit's key.
    #[n(3)]
    pub content: Sealed,
    /// The unit takes no bookings after this time. Set from format level 5 on.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PractitionerRow {
    /// The unit in which the professional mainly works. They may be booked in any unit.
    #[n(0)]
    pub unit: UnitId,
    #[n(1)]
    pub registered_at: ClusterTime,
    #[n(2)]
    pub registered_by: ActorId,
    /// The name and council number, encrypted under the unit's key.
    #[n(3)]
    pub content: Sealed,
    /// The professional takes no bookings after this time. Set from format level 5 on.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RoomRow {
    /// Only bookings of this unit may use the room.
    #[n(0)]
    pub unit: UnitId,
    #[n(1)]
    pub registered_at: ClusterTime,
    #[n(2)]
    pub registered_by: ActorId,
    /// The room's name, encrypted under the unit's key.
    #[n(3)]
    pub content: Sealed,
    /// The room takes no bookings after this time. Set from format level 5 on.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
}

row_keys! {
    pub fn unit_row_key(id: UnitId) = UNIT;
    pub(super) fn unit_zone_row_key(id: UnitId) = UNIT_ZONE;
    /// Key of the row that maps a slug to its unit.
    pub fn unit_slug_row_key(slug: &str) = UNIT_SLUG;
    pub fn practitioner_row_key(id: PractitionerId) = PRACTITIONER;
    /// Key of a professional's row in the index by unit.
    pub fn practitioner_by_unit_key(unit: UnitId, id: PractitionerId) = PRACTITIONER_BY_UNIT;
    pub fn room_row_key(id: RoomId) = ROOM;
    /// Key of a room's row in the index by unit.
    pub fn room_by_unit_key(unit: UnitId, id: RoomId) = ROOM_BY_UNIT;
}

pub fn unit(view: &dyn View, id: UnitId) -> ViewResult<Option<UnitRow>> {
    read(view, &unit_row_key(id))
}

/// The name of a unit's time zone, if one was set. No rule reads it.
pub fn unit_zone(view: &dyn View, id: UnitId) -> ViewResult<Option<String>> {
    read(view, &unit_zone_row_key(id))
}

pub fn unit_by_slug(view: &dyn View, slug: &str) -> ViewResult<Option<UnitId>> {
    read(view, &unit_slug_row_key(slug))
}

/// Units in order of their id, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn units(view: &dyn View, after: Option<UnitId>, limit: usize) -> ViewResult<Vec<(UnitId, UnitRow)>> {
    let rows = page_by_id(view, prefix::UNIT, after.map(|id| *id.as_bytes()), limit)?;
    rows.into_iter().map(|(id, key, value)| Ok((UnitId::from_bytes(id), decode(&key, &value)?))).collect()
}

pub fn practitioner(view: &dyn View, id: PractitionerId) -> ViewResult<Option<PractitionerRow>> {
    read(view, &practitioner_row_key(id))
}

/// Professionals in order of their id, of one unit or of all, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn practitioners(
    view: &dyn View,
    unit_filter: Option<UnitId>,
    after: Option<PractitionerId>,
    limit: usize,
) -> ViewResult<Vec<(PractitionerId, PractitionerRow)>> {
    let after = after.map(|id| *id.as_bytes());
    let rows = PRACTITIONERS.page(view, unit_filter, after, limit)?;
    rows.into_iter().map(|(id, key, value)| Ok((PractitionerId::from_bytes(id), decode(&key, &value)?))).collect()
}

pub fn room(view: &dyn View, id: RoomId) -> ViewResult<Option<RoomRow>> {
    read(view, &room_row_key(id))
}

/// Rooms in order of their id, of one unit or of all, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn rooms(
    view: &dyn View,
    unit_filter: Option<UnitId>,
    after: Option<RoomId>,
    limit: usize,
) -> ViewResult<Vec<(RoomId, RoomRow)>> {
    let after = after.map(|id| *id.as_bytes());
    let rows = ROOMS.page(view, unit_filter, after, limit)?;
    rows.into_iter().map(|(id, key, value)| Ok((RoomId::from_bytes(id), decode(&key, &value)?))).collect()
}

/// A table with keys `rows | id[16]`, and its index by unit with keys `marks | unit[16] | id[16]`.
struct UnitIndexedTable {
    rows: Prefix,
    marks: Prefix,
}

const PRACTITIONERS: UnitIndexedTable =
    UnitIndexedTable { rows: prefix::PRACTITIONER, marks: prefix::PRACTITIONER_BY_UNIT };
const ROOMS: UnitIndexedTable = UnitIndexedTable { rows: prefix::ROOM, marks: prefix::ROOM_BY_UNIT };

impl UnitIndexedTable {
    /// Returns a page of rows in id order after `after`, for one unit or for all units.
    fn page(
        &self,
        view: &dyn View,
        unit_filter: Option<UnitId>,
        after: Option<[u8; 16]>,
        limit: usize,
    ) -> ViewResult<RowsWithIds> {
        let Some(unit) = unit_filter else { return page_by_id(view, self.rows, after, limit) };
        let cursor = after.map(|after| key(self.marks, &[unit.as_bytes(), &after]));
        let range = KeyRange::with_prefix(key(self.marks, &[unit.as_bytes()])).after_cursor(cursor);
        let rows = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
        rows.into_iter()
            .map(|(mark, _)| {
                let id = trailing_id(&mark)?;
                let row = key(self.rows, &[&id]);
                let value = view.get(&row)?.ok_or(ViewFault::Row { prefix: self.marks.byte() })?;
                Ok((id, row, value))
            })
            .collect()
    }
}
