//! Versions of bookings, and the restores that brought some of them back. They are written from format level 3 on:
//! below it old and new programs write the same rows.
//!
//! ```text
//! 43 appointment[16] | version u32    AppointmentVersionRow
//! 44 restore[16]                      RestoreRow
//! ```
//! The first document is in the booking alone.

use super::{AppointmentRow, Correction};
use crate::agenda::Slot;
use crate::id::{ActorId, AppointmentId, RestoreId, UnitId};
use crate::level;
use crate::row::{key, prefix, put, read};
use crate::rule::Case;
use crate::terms::{AppointmentState, Sealed};
use crate::time::ClusterTime;
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// One version of a booking; never written again.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AppointmentVersionRow {
    /// When it was written.
    #[n(0)]
    pub at: ClusterTime,
    /// By whom.
    #[n(1)]
    pub by: ActorId,
    /// Where and when the booking takes place.
    #[n(2)]
    pub slot: Slot,
    /// Where it is in its life.
    #[n(3)]
    pub state: AppointmentState,
    /// The reason, if it is an *encaixe*; sealed under the unit's key.
    #[n(4)]
    pub encaixe: Option<Sealed>,
    /// Reason of the last change of state up to this version, sealed under the patient's key.
    #[n(5)]
    pub reason: Option<Sealed>,
    /// The version that wrote `reason`: its frame is bound to that version. 0 if there is no reason, or if it was written
    /// below format level 3 and may be of any version up to this one.
    #[n(6)]
    pub reason_version: u32,
    /// The restore that wrote this version.
    #[n(7)]
    pub restore: Option<RestoreId>,
    /// The version that it brought back.
    #[n(8)]
    pub from_version: Option<u32>,
    /// The service, if it was corrected up to this version.
    #[n(9)]
    pub service: Option<Correction>,
    /// When the patient promised to come.
    #[n(10)]
    pub confirmed_at: Option<ClusterTime>,
    /// When a unit that was cut off took the change; `at` is the time of its delivery.
    #[n(11)]
    pub made_at: Option<ClusterTime>,
    /// The document, if it was corrected up to this version.
    #[n(12)]
    pub document: Option<Correction>,
}

impl AppointmentVersionRow {
    /// The current version of a booking that has no row of it, because an earlier format wrote it.
    pub fn of(row: &AppointmentRow) -> Self {
        use AppointmentState::{Cancelled, Closed, NoShow};
        // A booking that is over is not moved any more, so its last change gave the reason.
        let is_last = row.state_reason.is_some() && matches!(row.state, Closed | Cancelled | NoShow);
        Self {
            at: row.changed_at,
            by: row.changed_by,
            slot: row.slot,
            state: row.state,
            encaixe: row.encaixe.clone(),
            reason: row.state_reason.clone(),
            reason_version: if is_last { row.version } else { 0 },
            restore: None,
            from_version: None,
            service: row.service.clone(),
            confirmed_at: row.confirmed_at,
            made_at: None,
            document: row.document.clone(),
        }
    }
}

/// Why and to which time bookings were restored: one row for all of them.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RestoreRow {
    /// When it began.
    #[n(0)]
    pub at: ClusterTime,
    /// Who restored.
    #[n(1)]
    pub by: ActorId,
    /// The time that was restored.
    #[n(2)]
    pub to: ClusterTime,
    /// The unit whose key seals the reason.
    #[n(3)]
    pub unit: UnitId,
    /// Why.
    #[n(4)]
    pub reason: Sealed,
}

/// Key of one version of a booking.
pub fn appointment_version_key(id: AppointmentId, version: u32) -> Vec<u8> {
    key(prefix::APPOINTMENT_VERSION, &[id.as_bytes(), &version.to_be_bytes()])
}

/// One version of a booking, from 1. `None` for one that was replaced below format level 3; the current version is
/// always there.
pub fn appointment_version(
    view: &dyn View,
    id: AppointmentId,
    version: u32,
) -> Result<Option<AppointmentVersionRow>, ViewFault> {
    if let Some(row) = read(view, &appointment_version_key(id, version))? {
        return Ok(Some(row));
    }
    let current = super::appointment(view, id)?.filter(|row| row.version == version);
    Ok(current.as_ref().map(AppointmentVersionRow::of))
}

/// Key of a restore.
pub fn restore_key(id: RestoreId) -> Vec<u8> {
    key(prefix::RESTORE, &[id.as_bytes()])
}

/// A restore of bookings.
pub fn restore(view: &dyn View, id: RestoreId) -> Result<Option<RestoreRow>, ViewFault> {
    read(view, &restore_key(id))
}

/// Adds the version that a booking comes to, if the network keeps versions.
pub(super) fn add(
    case: &Case<'_>,
    changes: &mut Changes,
    id: AppointmentId,
    before: Option<&AppointmentRow>,
    after: &AppointmentRow,
) -> Result<(), ViewFault> {
    let view = case.view;
    if level::level(view)? < level::LEVEL_3 {
        return Ok(());
    }
    let before = before.map(|before| keep(view, changes, id, before)).transpose()?;
    let reason_version = match before {
        _ if after.state_reason.is_none() => 0,
        Some(before) if before.state == after.state => before.reason_version,
        _ => after.version,
    };
    put(
        changes,
        appointment_version_key(id, after.version),
        &AppointmentVersionRow { reason_version, made_at: case.made_at, ..AppointmentVersionRow::of(after) },
    );
    Ok(())
}

/// The version that a booking is about to leave. Adds its row if there is none yet: otherwise the first mistake after the
/// level rose could not be undone.
pub(in crate::agenda) fn keep(
    view: &dyn View,
    changes: &mut Changes,
    id: AppointmentId,
    row: &AppointmentRow,
) -> Result<AppointmentVersionRow, ViewFault> {
    let key = appointment_version_key(id, row.version);
    if let Some(version) = read(view, &key)? {
        return Ok(version);
    }
    let version = AppointmentVersionRow::of(row);
    put(changes, key, &version);
    Ok(version)
}
