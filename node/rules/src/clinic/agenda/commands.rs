//! Rules that create a booking, move it and change its state.

use super::rows::{self, AppointmentRow, Occupancy};
use super::slot::{self, Overlap, Slot};
use super::texts::BookingTexts;
use super::vacancy::{check_directory_entries, check_slot_is_free};
use crate::base::id::{AppointmentId, PatientId};
use crate::base::planted::{Bug, planted};
use crate::base::view::View;
use crate::clinic::effects::unchanged_or_exists;
use crate::clinic::identifiers::IdentifierTokens;
use crate::clinic::{identifiers, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_4, LEVEL_7, LEVEL_8, level};
use crate::model::limits::{check_content_sizes, check_not_nil, reject_if};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};

/// Creates a booking. Repeating the command with the same patient, slot and overlap kind changes nothing while the booking holds
/// its slot. Contents are not compared, because their ciphertext differs each time.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Book {
    #[n(0)]
    pub appointment: AppointmentId,
    #[n(1)]
    pub patient: PatientId,
    #[n(2)]
    pub slot: Slot,
    #[n(3)]
    pub overlap: Overlap,
    /// The service and remarks, encrypted under the patient's key.
    #[n(4)]
    pub content: Sealed,
    /// Search tokens of the identifiers in `content`.
    #[n(5)]
    pub tokens: IdentifierTokens,
}

impl Rule for Book {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let action = action_needed_for_overlap(&self.overlap, Action::Create);
        let right = Right::new(Module::Agenda, action, Object::Appointment(self.appointment));
        Ok(Right { unit: Some(self.slot.unit), patient: Some(self.patient), ..right })
    }

    fn required_level(&self) -> u32 {
        identifiers::level_for_tokens(&self.tokens)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.appointment.is_nil()])?;
        check_content_sizes(&[&self.content])?;
        slot::check_slot_limits(&self.slot, &self.overlap)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (id, patient) = (self.appointment, self.patient);
        if let Some(row) = rows::appointment(context.view, id)? {
            let is_same = row.patient == patient
                && row.slot == self.slot
                && row.encaixe.is_some() == self.overlap.reason().is_some()
                && Occupancy::for_state(row.state) == Occupancy::Held;
            return unchanged_or_exists(is_same, row.version, ObjectKind::Appointment);
        }
        check_directory_entries(context.view, &self.slot)?;
        patients::check_patient_active(context.view, patient)?;
        check_slot_is_free(context.view, &self.slot, patient, &self.overlap, None)?;
        let row = AppointmentRow {
            patient,
            slot: self.slot,
            encaixe: self.overlap.reason().cloned(),
            state: AppointmentState::Booked,
            version: 1,
            booked_at: context.now,
            booked_by: context.actor.id,
            changed_at: context.now,
            changed_by: context.actor.id,
            content: self.content.clone(),
            state_reason: None,
            corrections: BookingTexts::default(),
            confirmed_at: None,
            document: None,
        };
        let mut changes = rows::write_booking(context, id, None, &row)?;
        identifiers::index_tokens(&mut changes, patient, id.as_bytes(), &self.tokens)?;
        Ok(Effects::changed(row.version, changes))
    }
}

/// Moves an unfinished booking to another place or time. The booking never conflicts with its own former slot.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MoveAppointment {
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    #[n(2)]
    pub slot: Slot,
    #[n(3)]
    pub overlap: Overlap,
}

impl Rule for MoveAppointment {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let right = right_on_booking(view, self.appointment, action_needed_for_overlap(&self.overlap, Action::Move))?;
        Ok(Right { unit: right.unit.or(Some(self.slot.unit)), second_unit: Some(self.slot.unit), ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        slot::check_slot_limits(&self.slot, &self.overlap)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.appointment;
        let before = load_at_version(context.view, id, self.seen_version)?;
        if !matches!(before.state, AppointmentState::Booked | AppointmentState::Arrived) {
            return Err(Rejection::InvalidTransition { from: before.state, to: AppointmentState::Booked }.into());
        }
        if before.slot == self.slot && before.encaixe.is_some() == self.overlap.reason().is_some() {
            return Ok(Effects::unchanged(before.version));
        }
        check_directory_entries(context.view, &self.slot)?;
        check_slot_is_free(context.view, &self.slot, before.patient, &self.overlap, Some(id))?;
        // From format level 8 on, a move to another visit undoes the check-in.
        let is_other_visit = level(context.view)? >= LEVEL_8
            && !super::is_same_visit(before.slot.interval.start, self.slot.interval.start);
        // The patient confirmed a time, so a move to another time drops the confirmation.
        let keeps_time = before.slot.interval.start == self.slot.interval.start;
        let after = AppointmentRow {
            slot: self.slot,
            state: if is_other_visit { AppointmentState::Booked } else { before.state },
            encaixe: self.overlap.reason().cloned(),
            confirmed_at: if keeps_time { before.confirmed_at } else { None },
            ..before.next_version(context)
        };
        Ok(Effects::changed(after.version, rows::write_booking(context, id, Some(&before), &after)?))
    }
}

/// Moves a booking through its life cycle, for example to `Arrived` or `Cancelled`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeAppointmentState {
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    /// The new state.
    #[n(2)]
    pub state: AppointmentState,
    /// Encrypted under the patient's key. May be empty.
    #[n(3)]
    pub reason: Sealed,
}

impl Rule for ChangeAppointmentState {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_booking(view, self.appointment, Action::ChangeState)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.reason])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (id, state) = (self.appointment, self.state);
        let before = load_at_version(context.view, id, self.seen_version)?;
        if before.state == state {
            return Ok(Effects::unchanged(before.version));
        }
        // Format level 4 added the return from a no-show, and level 7 the return from a cancellation.
        let takes_slot_again = match (before.state, state) {
            (AppointmentState::NoShow, AppointmentState::Booked) => level(context.view)? >= LEVEL_4,
            (AppointmentState::Cancelled, AppointmentState::Booked) if level(context.view)? >= LEVEL_7 => {
                patients::check_patient_active(context.view, before.patient)?;
                true
            }
            _ => false,
        };
        // A cancelled encaixe loses its reason, which justified an overlap only with the bookings of that time.
        let encaixe = before.encaixe.clone().filter(|_| before.state != AppointmentState::Cancelled);
        if takes_slot_again {
            check_directory_entries(context.view, &before.slot)?;
            let overlap = Overlap::from_reason(encaixe.clone());
            check_slot_is_free(context.view, &before.slot, before.patient, &overlap, Some(id))?;
        } else if !is_allowed_transition(before.state, state) {
            return Err(Rejection::InvalidTransition { from: before.state, to: state }.into());
        }
        let state_reason = (!self.reason.as_bytes().is_empty()).then(|| self.reason.clone());
        let after = AppointmentRow { state, encaixe, state_reason, ..before.next_version(context) };
        Ok(Effects::changed(after.version, rows::write_booking(context, id, Some(&before), &after)?))
    }
}

/// Whether the life cycle allows this step forward. The rule of [`ChangeAppointmentState`] also lets a no-show or a cancelled
/// booking return to `Booked`, if its slot is free.
pub const fn is_allowed_transition(from: AppointmentState, to: AppointmentState) -> bool {
    use AppointmentState::{Arrived, Booked, Cancelled, Closed, NoShow};
    matches!((from, to), (Booked, Arrived) | (Arrived, Closed) | (Booked | Arrived, Cancelled | NoShow))
}

pub(super) fn right_on_booking(view: &dyn View, id: AppointmentId, action: Action) -> ViewResult<Right> {
    let (unit, patient) = rows::appointment(view, id)?.map(|row| (row.slot.unit, row.patient)).unzip();
    Ok(Right { unit, patient, ..Right::new(Module::Agenda, action, Object::Appointment(id)) })
}

fn action_needed_for_overlap(overlap: &Overlap, action: Action) -> Action {
    if overlap.reason().is_some() { Action::Encaixe } else { action }
}

/// Loads the booking, and rejects the command if the version differs from the one that the caller saw.
pub(super) fn load_at_version(view: &dyn View, id: AppointmentId, seen: u32) -> Result<AppointmentRow, RuleError> {
    let row = rows::appointment(view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Appointment })?;
    reject_if(row.version != seen && !planted(Bug::StaleBooking), Rejection::StaleVersion { current: row.version })?;
    Ok(row)
}
