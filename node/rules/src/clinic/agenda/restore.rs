//! Restores bookings to earlier versions (docs/decisions/storage.md).
//!
//! ```text
//! A: 9 h, was 10 h      both present slots are freed first, then the old ones are taken in the order of the list:
//! B: 10 h, was 9 h      one after the other, neither could go first
//! ```
//!
//! A booking's original document is never rewritten, so the bytes that a client stored stay intact. Corrections are stored beside
//! it. Each version holds those corrections and the patient's confirmation, and a restore brings both back.
//!
//! The caller needs the right to change each booking in both its current and its former unit. The reason is stored
//! once, under a unit's key, because the bookings belong to many patients. An existing encaixe of another patient does
//! not block a returning booking, because it was allowed to share that time.

use super::commands::load_at_version;
use super::rights::scope;
use super::rows::{self, AppointmentRow, AppointmentVersionRow, Occupancy, RestoreRow};
use super::slot::{self, Overlap, Slot};
use super::texts::BookingTexts;
use super::vacancy::{booking_restore_conflicts, check_directory_entries};
use crate::base::id::{AppointmentId, RestoreId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Overlay, View};
use crate::clinic::effects::affected_in_unit;
use crate::clinic::{directory, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_content_sizes, check_not_nil, check_time_range, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{AffectedObject, Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// The most bookings that one command can restore.
pub const RESTORE_BOOKINGS_MAX: usize = 512;

/// One booking to restore.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BookingToRestore {
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    #[n(2)]
    pub to: RestoreTarget,
}

/// The earlier state to which a booking is restored.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum RestoreTarget {
    /// A version that is stored as a row.
    #[n(0)]
    Version(#[n(0)] u32),
    /// As in a version that has no row, because it was replaced below format level 3.
    #[n(1)]
    Archived(#[n(0)] Box<ArchivedBookingVersion>),
    /// The booking did not exist yet, so the restore cancels it.
    #[n(2)]
    Cancelled,
}

/// The content of a booking version that has no row. A node reads it from its archive.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ArchivedBookingVersion {
    #[n(0)]
    pub version: u32,
    #[n(1)]
    pub slot: Slot,
    #[n(2)]
    pub state: AppointmentState,
    /// The overbooking reason, if the booking was an *encaixe*.
    #[n(3)]
    pub encaixe: Option<Sealed>,
    /// The reason for the last state change up to this version.
    #[n(4)]
    pub reason: Option<Sealed>,
}

/// Restores bookings to earlier versions, all or none. A booking may leave a final state, and an *encaixe* is restored as one.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReturnAppointments {
    /// Identifies the restore, which may span several log entries.
    #[n(0)]
    pub restore: RestoreId,
    /// The unit whose key encrypts the reason.
    #[n(1)]
    pub unit: UnitId,
    /// Must not be empty. Only the reason in a restore's first entry is stored.
    #[n(2)]
    pub reason: Sealed,
    /// The point in time that the bookings are restored to.
    #[n(3)]
    pub at: ClusterTime,
    /// 1 to [`RESTORE_BOOKINGS_MAX`], each booking once.
    #[n(4)]
    pub items: Vec<BookingToRestore>,
}

/// A booking whose current slot has been freed, with the version that it will be restored to.
struct FreedBooking {
    id: AppointmentId,
    before: AppointmentRow,
    target: AppointmentVersionRow,
}

impl Rule for ReturnAppointments {
    /// Checks only the command's unit. [`Self::decide`] checks the right in each booking's units.
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { unit: Some(self.unit), ..Right::new(Module::Agenda, Action::Restore, Object::Many) })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let distinct: BTreeSet<_> = self.items.iter().map(|item| item.appointment).collect();
        check_not_nil(&[self.restore.is_nil(), distinct.len() != self.items.len()])?;
        require((1..=RESTORE_BOOKINGS_MAX).contains(&self.items.len()), Field::Size)?;
        check_time_range(&[self.at])?;
        check_content_sizes(&[&self.reason])?;
        reject_if(self.reason.as_bytes().is_empty(), Rejection::ReasonMissing)?;
        self.items.iter().try_for_each(|item| match &item.to {
            RestoreTarget::Archived(archived) => {
                slot::check_slot_limits(&archived.slot, &Overlap::from_reason(archived.encaixe.clone()))
            }
            RestoreTarget::Version(_) | RestoreTarget::Cancelled => Ok(()),
        })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let restore = self.new_restore_row(context)?;
        let mut overlay = Overlay::new(context.view);
        let mut freed = Vec::new();
        for item in &self.items {
            let id = item.appointment;
            let before = load_at_version(context.view, id, item.seen_version)?;
            let target = target_version(context.view, id, &before, &item.to)?;
            let scope_of_role = scope(context.actor.role, Action::Restore);
            let is_allowed = |unit| scope_of_role.covers(&context.actor, Some(unit));
            reject_if(!is_allowed(before.slot.unit) || !is_allowed(target.slot.unit), Rejection::Denied)?;
            let is_unchanged = (before.slot, before.state, &before.encaixe, &before.state_reason)
                == (target.slot, target.state, &target.encaixe, &target.reason)
                && (&before.corrections, &before.document, before.confirmed_at)
                    == (&target.corrections, &target.document, target.confirmed_at);
            if !is_unchanged {
                overlay.write(rows::free_slot(&overlay, id, &before)?);
                freed.push(FreedBooking { id, before, target });
            }
        }
        if freed.is_empty() {
            return Ok(Effects::unchanged(0));
        }
        let mut affected = Vec::new();
        for FreedBooking { id, before, target } in freed {
            let row = AppointmentRow {
                slot: target.slot,
                encaixe: target.encaixe.clone(),
                state: target.state,
                state_reason: target.reason.clone(),
                corrections: target.corrections.clone(),
                document: target.document.clone(),
                confirmed_at: target.confirmed_at,
                ..before.next_version(context)
            };
            if Occupancy::for_state(row.state) == Occupancy::Held {
                check_directory_entries(&overlay, &row.slot)?;
                patients::check_patient_active(context.view, row.patient)?;
                let conflicts = booking_restore_conflicts(&overlay, id, row.patient, &target)?;
                if let Some(&(resource, holder)) = conflicts.first() {
                    return Err(Rejection::SlotTaken { resource, holder }.into());
                }
            }
            overlay.write(rows::take_slot(&overlay, id, &row)?);
            let mut versions = Changes::new();
            rows::ensure_version_row(context.view, &mut versions, id, &before)?;
            let version =
                AppointmentVersionRow { at: context.now, by: context.actor.id, restore: Some(self.restore), ..target };
            put(&mut versions, rows::appointment_version_key(id, row.version), &version);
            overlay.write(versions);
            // When a booking moves between units, the screens of both units must be notified.
            for unit in BTreeSet::from([before.slot.unit, row.slot.unit]) {
                let booking = affected_in_unit(Object::Appointment(id), Some(row.patient), unit);
                affected.push(AffectedObject { version: Some(row.version), ..booking });
            }
        }
        let mut changes = overlay.into_changes();
        if let Some(restore) = restore {
            put(&mut changes, rows::restore_row_key(self.restore), &restore);
        }
        Ok(Effects { affected, ..Effects::changed(0, changes) })
    }
}

impl ReturnAppointments {
    /// Returns the row to store for a new restore, or `None` if this command continues one. Only the actor who began a restore
    /// can continue it.
    fn new_restore_row(&self, context: &RuleContext<'_>) -> Result<Option<RestoreRow>, RuleError> {
        let by = context.actor.id;
        if let Some(row) = rows::booking_restore(context.view, self.restore)? {
            require(row.by == by && row.to == self.at, Field::Id)?;
            return Ok(None);
        }
        directory::check_unit_exists(context.view, self.unit)?;
        Ok(Some(RestoreRow { at: context.now, by, to: self.at, unit: self.unit, reason: self.reason.clone() }))
    }
}

/// Builds the version to restore, and records in `from_version` which version it copies.
fn target_version(
    view: &dyn View,
    id: AppointmentId,
    current: &AppointmentRow,
    to: &RestoreTarget,
) -> Result<AppointmentVersionRow, RuleError> {
    let (row, from_version) = match to {
        RestoreTarget::Version(version) => {
            let row = rows::appointment_version(view, id, *version)?;
            (row.ok_or(Rejection::Unknown { what: ObjectKind::Appointment })?, Some(*version))
        }
        RestoreTarget::Archived(archived) => {
            let ArchivedBookingVersion { version, slot, state, encaixe, reason } = (**archived).clone();
            let row = AppointmentRow { version, slot, state, encaixe, state_reason: reason, ..current.clone() };
            let row =
                AppointmentRow { corrections: BookingTexts::default(), document: None, confirmed_at: None, ..row };
            (AppointmentVersionRow::from_booking(&row), Some(version))
        }
        RestoreTarget::Cancelled => {
            let row = AppointmentRow { state: AppointmentState::Cancelled, state_reason: None, ..current.clone() };
            (AppointmentVersionRow::from_booking(&row), None)
        }
    };
    Ok(AppointmentVersionRow { from_version, ..row })
}
