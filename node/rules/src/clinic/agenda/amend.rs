//! Corrections of a booking that change neither its slot nor its state: the service, the document, and whether the patient has confirmed.

use super::commands::load_at_version;
use super::rows::{self, AppointmentRow, Correction};
use crate::base::id::AppointmentId;
use crate::base::view::{View, ViewFault};
use crate::clinic::identifiers;
use crate::clinic::identifiers::IdentifierTokens;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_7};
use crate::model::limits::{check_contents, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};

/// Fits 80 four-byte characters after padding and encryption.
pub(super) const SERVICE_BYTES_MAX: usize = 1_024;

/// Gives a booking a new version that differs in one detail.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AmendAppointment {
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    #[n(2)]
    pub amendment: BookingAmendment,
}

/// The detail that changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum BookingAmendment {
    /// The service that the patient is booked for, encrypted for the new version; empty for none. A finished booking can be
    /// corrected too.
    #[n(0)]
    Service(#[n(0)] Sealed),
    /// Whether the patient has confirmed the booking. This can change only in the state `Booked`.
    #[n(1)]
    Confirmed(#[n(0)] bool),
    /// The sender's document, encrypted for the new version, and the search tokens of its identifiers.
    #[n(2)]
    Document(#[n(0)] Sealed, #[n(1)] IdentifierTokens),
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
        if matches!(self.amendment, BookingAmendment::Document(..)) { LEVEL_7 } else { LEVEL_5 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        match &self.amendment {
            BookingAmendment::Service(text) => require(text.0.len() <= SERVICE_BYTES_MAX, Field::Content),
            BookingAmendment::Confirmed(_) => Ok(()),
            BookingAmendment::Document(text, _) => check_contents(&[text]),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let before = load_at_version(context.view, self.appointment, self.seen_version)?;
        let version = before.version.saturating_add(1);
        let mut after =
            AppointmentRow { version, changed_at: context.at, changed_by: context.actor.id, ..before.clone() };
        match &self.amendment {
            BookingAmendment::Service(text) => after.service = Some(Correction { version, text: text.clone() }),
            BookingAmendment::Document(text, _) => after.document = Some(Correction { version, text: text.clone() }),
            BookingAmendment::Confirmed(is_confirmed) if *is_confirmed == before.confirmed_at.is_some() => {
                return Ok(Effects::unchanged(before.version));
            }
            BookingAmendment::Confirmed(_) if before.state != AppointmentState::Booked => {
                return Err(Rejection::InvalidTransition { from: before.state, to: AppointmentState::Booked }.into());
            }
            BookingAmendment::Confirmed(is_confirmed) => after.confirmed_at = is_confirmed.then_some(context.at),
        }
        let mut changes = rows::write_booking(context, self.appointment, Some(&before), &after)?;
        if let BookingAmendment::Document(_, tokens) = &self.amendment {
            crate::clinic::patients::check_active(context.view, after.patient)?;
            identifiers::add(&mut changes, after.patient, self.appointment.as_bytes(), tokens)?;
        }
        Ok(Effects::changed(version, changes))
    }
}
