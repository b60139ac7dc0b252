//! Rows of the directory: units, professionals, rooms.
//!
//! ```text
//! 20 unit[16]                         UnitRow
//! 21 slug                             UnitId
//! 22 practitioner[16]                 PractitionerRow
//! 23 unit[16] | practitioner[16]      mark
//! 24 room[16]                         RoomRow
//! 25 unit[16] | room[16]              mark
//! 26 unit[16]                         name of its time zone
//! ```
//! A unit's slug is public (it stands in certificates) and is the one text in a key.

use crate::id::{ActorId, PractitionerId, RoomId, UnitId};
use crate::row::{Found, KeyRange, PAGE_ROWS_MAX, Prefix, by_id, decode, key, last_id, prefix, read};
use crate::terms::Sealed;
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// A clinic.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct UnitRow {
    /// Its unique short name.
    #[n(0)]
    pub slug: String,
    /// When it was registered.
    #[n(1)]
    pub registered_at: ClusterTime,
    /// By whom.
    #[n(2)]
    pub registered_by: ActorId,
    /// Name, address; sealed under the unit's key.
    #[n(3)]
    pub content: Sealed,
    /// Since when it takes no bookings; from format level 5 on.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
}

/// A professional.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PractitionerRow {
    /// Where they mainly work; they may be booked anywhere.
    #[n(0)]
    pub unit: UnitId,
    /// When they were registered.
    #[n(1)]
    pub registered_at: ClusterTime,
    /// By whom.
    #[n(2)]
    pub registered_by: ActorId,
    /// Name, council number; sealed under the unit's key.
    #[n(3)]
    pub content: Sealed,
    /// Since when they take no bookings; from format level 5 on.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
}

/// A room.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RoomRow {
    /// Where it is: only appointments of that unit may use it.
    #[n(0)]
    pub unit: UnitId,
    /// When it was registered.
    #[n(1)]
    pub registered_at: ClusterTime,
    /// By whom.
    #[n(2)]
    pub registered_by: ActorId,
    /// Its name; sealed under the unit's key.
    #[n(3)]
    pub content: Sealed,
    /// Since when it takes no bookings; from format level 5 on.
    #[n(4)]
    pub retired_at: Option<ClusterTime>,
}

/// Key of a unit's row.
pub fn unit_key(id: UnitId) -> Vec<u8> {
    key(prefix::UNIT, &[id.as_bytes()])
}

/// A unit.
pub fn unit(view: &dyn View, id: UnitId) -> Result<Option<UnitRow>, ViewFault> {
    read(view, &unit_key(id))
}

pub(super) fn unit_zone_key(id: UnitId) -> Vec<u8> {
    key(prefix::UNIT_ZONE, &[id.as_bytes()])
}

/// The name of a unit's time zone, if one was set. No rule reads it.
pub fn unit_zone(view: &dyn View, id: UnitId) -> Result<Option<String>, ViewFault> {
    read(view, &unit_zone_key(id))
}

/// Key of the row that leads from a slug to its unit.
pub fn unit_slug_key(slug: &str) -> Vec<u8> {
    key(prefix::UNIT_SLUG, &[slug.as_bytes()])
}

/// The unit with this short name.
pub fn unit_by_slug(view: &dyn View, slug: &str) -> Result<Option<UnitId>, ViewFault> {
    read(view, &unit_slug_key(slug))
}

/// Units in order of their id, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn units(view: &dyn View, after: Option<UnitId>, limit: usize) -> Result<Vec<(UnitId, UnitRow)>, ViewFault> {
    let found = by_id(view, prefix::UNIT, after.map(|id| *id.as_bytes()), limit)?;
    found.into_iter().map(|(id, key, value)| Ok((UnitId::from_bytes(id), decode(&key, &value)?))).collect()
}

/// Key of a professional's row.
pub fn practitioner_key(id: PractitionerId) -> Vec<u8> {
    key(prefix::PRACTITIONER, &[id.as_bytes()])
}

/// A professional.
pub fn practitioner(view: &dyn View, id: PractitionerId) -> Result<Option<PractitionerRow>, ViewFault> {
    read(view, &practitioner_key(id))
}

/// Key of the mark of a professional in their unit.
pub fn practitioner_by_unit_key(unit: UnitId, id: PractitionerId) -> Vec<u8> {
    key(prefix::PRACTITIONER_BY_UNIT, &[unit.as_bytes(), id.as_bytes()])
}

/// Professionals in order of their id, of one unit or of all, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn practitioners(
    view: &dyn View,
    of: Option<UnitId>,
    after: Option<PractitionerId>,
    limit: usize,
) -> Result<Vec<(PractitionerId, PractitionerRow)>, ViewFault> {
    let after = after.map(|id| *id.as_bytes());
    let found = PRACTITIONERS.page(view, of, after, limit)?;
    found.into_iter().map(|(id, key, value)| Ok((PractitionerId::from_bytes(id), decode(&key, &value)?))).collect()
}

/// Key of a room's row.
pub fn room_key(id: RoomId) -> Vec<u8> {
    key(prefix::ROOM, &[id.as_bytes()])
}

/// A room.
pub fn room(view: &dyn View, id: RoomId) -> Result<Option<RoomRow>, ViewFault> {
    read(view, &room_key(id))
}

/// Key of the mark of a room in its unit.
pub fn room_by_unit_key(unit: UnitId, id: RoomId) -> Vec<u8> {
    key(prefix::ROOM_BY_UNIT, &[unit.as_bytes(), id.as_bytes()])
}

/// Rooms in order of their id, of one unit or of all, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn rooms(
    view: &dyn View,
    of: Option<UnitId>,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Vec<(RoomId, RoomRow)>, ViewFault> {
    let after = after.map(|id| *id.as_bytes());
    let found = ROOMS.page(view, of, after, limit)?;
    found.into_iter().map(|(id, key, value)| Ok((RoomId::from_bytes(id), decode(&key, &value)?))).collect()
}

/// Rows `rows | id[16]`, each with one mark `marks | unit[16] | id[16]`.
struct OfUnits {
    rows: Prefix,
    marks: Prefix,
}

const PRACTITIONERS: OfUnits = OfUnits { rows: prefix::PRACTITIONER, marks: prefix::PRACTITIONER_BY_UNIT };
const ROOMS: OfUnits = OfUnits { rows: prefix::ROOM, marks: prefix::ROOM_BY_UNIT };

impl OfUnits {
    /// Those of one unit or of all, in order of their id, after one of them.
    fn page(
        &self,
        view: &dyn View,
        of: Option<UnitId>,
        after: Option<[u8; 16]>,
        limit: usize,
    ) -> Result<Found, ViewFault> {
        let Some(unit) = of else { return by_id(view, self.rows, after, limit) };
        let mut range = KeyRange::with_start(key(self.marks, &[unit.as_bytes()]));
        if let Some(after) = after {
            range = range.after(&key(self.marks, &[unit.as_bytes(), &after]));
        }
        let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
        found
            .into_iter()
            .map(|(mark, _)| {
                let id = last_id(&mark)?;
                let row = key(self.rows, &[&id]);
                let value = view.get(&row)?.ok_or(ViewFault::Row { prefix: self.marks.byte() })?;
                Ok((id, row, value))
            })
            .collect()
    }
}
