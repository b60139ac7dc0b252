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
use crate::base::view::{Order, View};
use crate::clinic::scan::row_readers;
use crate::model::row::{KeyRange, ViewResult, prefix, row_keys};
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

row_readers! {
    pub fn unit(id: UnitId) -> Option<UnitRow> = unit_row_key;
    /// The name of a unit's time zone, if one was set. No rule reads it.
    pub fn unit_zone(id: UnitId) -> Option<String> = unit_zone_row_key;
    pub fn unit_by_slug(slug: &str) -> Option<UnitId> = unit_slug_row_key;
    pub fn practitioner(id: PractitionerId) -> Option<PractitionerRow> = practitioner_row_key;
    pub fn room(id: RoomId) -> Option<RoomRow> = room_row_key;
}

/// Units in order of their id, after `after`, at most `limit` (and `PAGE_ROWS_MAX`).
pub fn units(view: &dyn View, after: Option<UnitId>, limit: usize) -> ViewResult<Vec<(UnitId, UnitRow)>> {
    KeyRange::of_kind(prefix::UNIT).after_id(after).entries(view, limit)
}

/// Professionals in order of their id, of one unit or of all, after `after`, at most `limit` (and `PAGE_ROWS_MAX`).
pub fn practitioners(
    view: &dyn View,
    unit_filter: Option<UnitId>,
    after: Option<PractitionerId>,
    limit: usize,
) -> ViewResult<Vec<(PractitionerId, PractitionerRow)>> {
    let Some(unit) = unit_filter else {
        return KeyRange::of_kind(prefix::PRACTITIONER).after_id(after).entries(view, limit);
    };
    let range = KeyRange::of_owner(prefix::PRACTITIONER_BY_UNIT, unit).after_id(after);
    range.indexed_rows(view, Order::Ascending, limit, practitioner)
}

/// Rooms in order of their id, of one unit or of all, after `after`, at most `limit` (and `PAGE_ROWS_MAX`).
pub fn rooms(
    view: &dyn View,
    unit_filter: Option<UnitId>,
    after: Option<RoomId>,
    limit: usize,
) -> ViewResult<Vec<(RoomId, RoomRow)>> {
    let Some(unit) = unit_filter else { return KeyRange::of_kind(prefix::ROOM).after_id(after).entries(view, limit) };
    let range = KeyRange::of_owner(prefix::ROOM_BY_UNIT, unit).after_id(after);
    range.indexed_rows(view, Order::Ascending, limit, room)
}
