//! Versions of bookings, and the restores that brought some of them back. These rows are written only from format level 3 on,
//! because below that level old and new releases must write identical rows.
//!
//! ```text
//! 43 appointment[16] | version u32    AppointmentVersionRow
//! 44 restore[16]                      RestoreRow
//! ```
//! The original document is stored only in the booking's row.

use super::{AppointmentRow, Correction};
use crate::base::id::{ActorId, AppointmentId, RestoreId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::agenda::{BookingTexts, Slot};
use crate::model::level;
use crate::model::row::{ViewResult, put, read, row_keys};
use crate::model::rule::RuleContext;
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};

/// One version of a booking. The row is immutable.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AppointmentVersionRow {
    /// When the version was written.
    #[n(0)]
    pub at: ClusterTime,
    #[n(1)]
    pub by: ActorId,
    #[n(2)]
    pub slot: Slot,
    #[n(3)]
    pub state: AppointmentState,
    /// The overbooking reason, if the booking is an *encaixe*. Encrypted under the unit's key.
    #[n(4)]
    pub encaixe: Option<Sealed>,
    /// The reason for the last state change up to this version, encrypted under the patient's key.
    #[n(5)]
    pub reason: Option<Sealed>,
    /// The version that wrote `reason`, to which its ciphertext is bound. 0 if there is no reason, or if the reason was written
    /// below format level 3 and may belong to any version up to this one.
    #[n(6)]
    pub reason_version: u32,
    /// The restore that wrote this version.
    #[n(7)]
    pub restore: Option<RestoreId>,
    /// The earlier version that the restore brought back.
    #[n(8)]
    pub from_version: Option<u32>,
    /// The texts that were corrected up to this version.
    #[n(9)]
    pub corrections: BookingTexts<Option<Correction>>,
    /// When the patient confirmed the booking.
    #[n(10)]
    pub confirmed_at: Option<ClusterTime>,
    /// When a cut-off unit accepted the change. `at` is then the time at which the change reached the cluster.
    #[n(11)]
    pub made_at: Option<ClusterTime>,
    /// The document, if it was corrected up to this version.
    #[n(12)]
    pub document: Option<Correction>,
}

impl AppointmentVersionRow {
    /// Derives the current version from a booking's row, for example when an earlier format stored no version row.
    pub fn from_booking(row: &AppointmentRow) -> Self {
        use AppointmentState::{Cancelled, Closed, NoShow};
        // A finished booking is not moved any more, so its last change is the one that gave the reason.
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
            corrections: row.corrections.clone(),
            confirmed_at: row.confirmed_at,
            made_at: None,
            document: row.document.clone(),
        }
    }
}

/// The reason and target time of a restore. All bookings of the restore share this row.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RestoreRow {
    /// When the restore began.
    #[n(0)]
    pub at: ClusterTime,
    #[n(1)]
    pub by: ActorId,
    /// The point in time that the bookings were restored to.
    #[n(2)]
    pub to: ClusterTime,
    /// The unit whose key encrypts the reason.
    #[n(3)]
    pub unit: UnitId,
    #[n(4)]
    pub reason: Sealed,
}

row_keys! {
    pub fn appointment_version_key(id: AppointmentId, version: u32) = APPOINTMENT_VERSION;
    pub fn restore_row_key(id: RestoreId) = RESTORE;
}

/// Returns one version of a booking, counted from 1. `None` for a version that was replaced below format level 3. The current
/// version is always available.
pub fn appointment_version(
    view: &dyn View,
    id: AppointmentId,
    version: u32,
) -> ViewResult<Option<AppointmentVersionRow>> {
    if let Some(row) = read(view, &appointment_version_key(id, version))? {
        return Ok(Some(row));
    }
    let current = super::appointment(view, id)?.filter(|row| row.version == version);
    Ok(current.as_ref().map(AppointmentVersionRow::from_booking))
}

pub fn booking_restore(view: &dyn View, id: RestoreId) -> ViewResult<Option<RestoreRow>> {
    read(view, &restore_row_key(id))
}

/// Adds the row of a booking's new version, if the cluster's format level stores versions.
pub(super) fn put_version_row(
    context: &RuleContext<'_>,
    changes: &mut Changes,
    id: AppointmentId,
    before: Option<&AppointmentRow>,
    after: &AppointmentRow,
) -> ViewResult {
    let view = context.view;
    if level::level(view)? < level::LEVEL_3 {
        return Ok(());
    }
    let before = before.map(|before| ensure_version_row(view, changes, id, before)).transpose()?;
    let reason_version = match before {
        _ if after.state_reason.is_none() => 0,
        Some(before) if before.state == after.state => before.reason_version,
        _ => after.version,
    };
    let version = AppointmentVersionRow::from_booking(after);
    let version = AppointmentVersionRow { reason_version, made_at: context.made_at, ..version };
    put(changes, appointment_version_key(id, after.version), &version);
    Ok(())
}

/// Returns the booking's current version, and stores its row if that is missing. Otherwise the first mistake after the format
/// level was raised could not be undone.
pub(in crate::clinic::agenda) fn ensure_version_row(
    view: &dyn View,
    changes: &mut Changes,
    id: AppointmentId,
    row: &AppointmentRow,
) -> ViewResult<AppointmentVersionRow> {
    let key = appointment_version_key(id, row.version);
    if let Some(version) = read(view, &key)? {
        return Ok(version);
    }
    let version = AppointmentVersionRow::from_booking(row);
    put(changes, key, &version);
    Ok(version)
}
