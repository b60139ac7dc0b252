//! Restores bookings to earlier versions (docs/decisions/storage.md).
//!
//! ```text
//! A: 9 h, was 10 h      both present slots are freed first, then the old ones are taken in the order of the list:
//! B: 10 h, was 9 h      one after the other, neither could go first
//! ```
//!
//! A booking's original document is never rewritten, so the bytes that a client stored stay intact. Corrections are stored beside
//! it. Each version holds those corrections and the patient's confirmation, and a restore brings both back.

use super::commands::seen;
use super::rights::scope;
use super::rows::{self, AppointmentRow, AppointmentVersionRow, Occupancy, RestoreRow};
use super::slot::{self, Overlap, Slot};
use super::vacancy::{check_places, holders};
use crate::bounds::{contents, hold, ids, times};
use crate::directory;
use crate::id::{AppointmentId, RestoreId, UnitId};
use crate::level::LEVEL_3;
use crate::outcome::{Field, Rejection, What};
use crate::patients;
use crate::row::put;
use crate::rule::{About, Case, Done, Right, Rule, Ruling, Stop};
use crate::terms::{AppointmentState, Sealed};
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, Overlay, View, ViewFault};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// The most bookings that one command can restore.
pub const RESTORE_BOOKINGS_MAX: usize = 512;

/// One booking to restore.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Returned {
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    #[n(2)]
    pub to: Earlier,
}

/// The earlier state to which a booking is restored.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Earlier {
    /// A version that is stored as a row.
    #[n(0)]
    Version(#[n(0)] u32),
    /// As in a version that has no row, because it was replaced below format level 3.
    #[n(1)]
    Given(#[n(0)] Box<ArchivedBookingVersion>),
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

/// Restores a list of bookings to earlier versions, all or none.
pub(crate) struct ReturnAppointments<'a> {
    pub(crate) restore: &'a RestoreId,
    pub(crate) unit: &'a UnitId,
    pub(crate) reason: &'a Sealed,
    pub(crate) at: &'a ClusterTime,
    pub(crate) items: &'a [Returned],
}

/// A booking whose current slot has been freed, with the version that it will be restored to.
struct Leaving {
    id: AppointmentId,
    before: AppointmentRow,
    then: AppointmentVersionRow,
}

impl Rule for ReturnAppointments<'_> {
    /// Checks only the command's unit. [`Self::decide`] checks the right in each booking's units.
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right { unit: Some(*self.unit), ..Right::new(Module::Agenda, Action::Restore, Object::Many) })
    }

    fn level(&self) -> u32 {
        LEVEL_3
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let distinct: BTreeSet<_> = self.items.iter().map(|item| item.appointment).collect();
        ids(&[self.restore.is_nil(), distinct.len() != self.items.len()])?;
        hold((1..=RESTORE_BOOKINGS_MAX).contains(&self.items.len()), Field::Size)?;
        times(&[*self.at])?;
        contents(&[self.reason])?;
        if self.reason.0.is_empty() {
            return Err(Rejection::ReasonMissing);
        }
        self.items.iter().try_for_each(|item| match &item.to {
            Earlier::Given(given) => slot::check(&given.slot, &Overlap::with(given.encaixe.clone())),
            Earlier::Version(_) | Earlier::Cancelled => Ok(()),
        })
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let restore = self.check_restore(case)?;
        let mut after = Overlay::new(case.view);
        let mut leaving = Vec::new();
        for item in self.items {
            let id = item.appointment;
            let before = seen(case.view, id, item.seen_version)?;
            let then = earlier(case.view, id, &before, &item.to)?;
            let reach = scope(case.actor.role, Action::Restore);
            if [before.slot.unit, then.slot.unit].iter().any(|unit| !reach.covers(&case.actor, Some(*unit))) {
                return Err(Rejection::Denied.into());
            }
            let is_as_it_was = (before.slot, before.state, &before.encaixe, &before.state_reason)
                == (then.slot, then.state, &then.encaixe, &then.reason)
                && (&before.service, &before.document, before.confirmed_at)
                    == (&then.service, &then.document, then.confirmed_at);
            if !is_as_it_was {
                after.write(rows::free(&after, id, &before)?);
                leaving.push(Leaving { id, before, then });
            }
        }
        if leaving.is_empty() {
            return Ok(Done::unchanged(0));
        }
        let mut about = Vec::new();
        for Leaving { id, before, then } in leaving {
            let row = AppointmentRow {
                slot: then.slot,
                encaixe: then.encaixe.clone(),
                state: then.state,
                state_reason: then.reason.clone(),
                service: then.service.clone(),
                document: then.document.clone(),
                confirmed_at: then.confirmed_at,
                version: before.version.saturating_add(1),
                changed_at: case.at,
                changed_by: case.actor.id,
                ..before.clone()
            };
            if Occupancy::of(row.state) == Occupancy::Held {
                check_places(&after, &row.slot)?;
                patients::check_active(case.view, row.patient)?;
                if let Some((resource, holder)) = holders(&after, id, row.patient, &then)?.first().copied() {
                    return Err(Rejection::SlotTaken { resource, holder }.into());
                }
            }
            after.write(rows::take(&after, id, &row)?);
            let mut versions = Changes::new();
            rows::keep(case.view, &mut versions, id, &before)?;
            let version =
                AppointmentVersionRow { at: case.at, by: case.actor.id, restore: Some(*self.restore), ..then };
            put(&mut versions, rows::appointment_version_key(id, row.version), &version);
            after.write(versions);
            // When a booking moves between units, the screens of both units must be notified.
            for unit in BTreeSet::from([before.slot.unit, row.slot.unit]) {
                let (object, patient) = (Object::Appointment(id), Some(row.patient));
                about.push(About { object, patient, unit: Some(unit), version: Some(row.version) });
            }
        }
        let mut changes = after.into_changes();
        if let Some(restore) = restore {
            put(&mut changes, rows::restore_key(*self.restore), &restore);
        }
        Ok(Done { about, ..Done::changed(0, changes) })
    }
}

impl ReturnAppointments<'_> {
    /// Returns the row to store for a new restore, or `None` if this command continues one. Only the actor who began a restore
    /// can continue it.
    fn check_restore(&self, case: &Case<'_>) -> Result<Option<RestoreRow>, Stop> {
        let (by, to, unit) = (case.actor.id, *self.at, *self.unit);
        match rows::restore(case.view, *self.restore)? {
            Some(row) if row.by == by && row.to == to => Ok(None),
            Some(_) => Err(Rejection::Invalid { field: Field::Id }.into()),
            None if directory::rows::unit(case.view, unit)?.is_none() => {
                Err(Rejection::Unknown { what: What::Unit }.into())
            }
            None => Ok(Some(RestoreRow { at: case.at, by, to, unit, reason: self.reason.clone() })),
        }
    }
}

/// Builds the version to restore, and records in `from_version` which version it copies.
fn earlier(
    view: &dyn View,
    id: AppointmentId,
    now: &AppointmentRow,
    to: &Earlier,
) -> Result<AppointmentVersionRow, Stop> {
    let (row, from_version) = match to {
        Earlier::Version(version) => {
            let row = rows::appointment_version(view, id, *version)?;
            (row.ok_or(Rejection::Unknown { what: What::Appointment })?, Some(*version))
        }
        Earlier::Given(given) => {
            let ArchivedBookingVersion { version, slot, state, encaixe, reason } = (**given).clone();
            let unamended = AppointmentRow { service: None, document: None, confirmed_at: None, ..now.clone() };
            let row = AppointmentRow { version, slot, state, encaixe, state_reason: reason, ..unamended };
            (AppointmentVersionRow::of(&row), Some(version))
        }
        Earlier::Cancelled => {
            let row = AppointmentRow { state: AppointmentState::Cancelled, state_reason: None, ..now.clone() };
            (AppointmentVersionRow::of(&row), None)
        }
    };
    Ok(AppointmentVersionRow { from_version, ..row })
}
