//! Corrections of a booking that change neither its slot nor its state: the service, and whether the patient has confirmed.

use super::commands::seen;
use super::rows::{self, AppointmentRow, Service};
use crate::bounds::hold;
use crate::id::AppointmentId;
use crate::level::LEVEL_HISTORIES;
use crate::outcome::{Field, Rejection};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::terms::{AppointmentState, Sealed};
use crate::trail::{Action, Module, Object};
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};

/// Eighty characters of four bytes, padded and sealed.
pub(super) const SERVICE_BYTES_MAX: usize = 1_024;

/// Gives a booking a new version that differs in one detail.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AmendAppointment {
    /// The booking.
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    /// What changes.
    #[n(2)]
    pub amendment: Amendment,
}

/// The detail that changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Amendment {
    /// What the patient comes for, sealed for the new version; empty for none. A booking that is over can be corrected too.
    #[n(0)]
    Service(#[n(0)] Sealed),
    /// Whether the patient has promised to come. Only a booking that still waits for its patient takes it.
    #[n(1)]
    Confirmed(#[n(0)] bool),
}

impl Rule for AmendAppointment {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        let row = rows::appointment(view, self.appointment)?;
        Ok(Right {
            unit: row.as_ref().map(|row| row.slot.unit),
            patient: row.map(|row| row.patient),
            ..Right::new(Module::Agenda, Action::Amend, Object::Appointment(self.appointment))
        })
    }

    fn level(&self) -> u32 {
        LEVEL_HISTORIES
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        match &self.amendment {
            Amendment::Service(text) => hold(text.0.len() <= SERVICE_BYTES_MAX, Field::Content),
            Amendment::Confirmed(_) => Ok(()),
        }
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let before = seen(case.view, self.appointment, self.seen_version)?;
        let version = before.version.saturating_add(1);
        let mut after = AppointmentRow { version, changed_at: case.at, changed_by: case.actor.id, ..before.clone() };
        match &self.amendment {
            Amendment::Service(text) => after.service = Some(Service { version, text: text.clone() }),
            Amendment::Confirmed(is_confirmed) if *is_confirmed == before.confirmed_at.is_some() => {
                return Ok(Done::unchanged(before.version));
            }
            Amendment::Confirmed(_) if before.state != AppointmentState::Booked => {
                return Err(Rejection::NotAStep { from: before.state, to: AppointmentState::Booked }.into());
            }
            Amendment::Confirmed(is_confirmed) => after.confirmed_at = is_confirmed.then_some(case.at),
        }
        Ok(Done::changed(version, rows::write(case, self.appointment, Some(&before), &after)?))
    }
}
