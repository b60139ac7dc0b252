//! Corrections of a booking that change neither its slot nor its state: a text, the document, and whether the patient has confirmed.

use super::commands::{load_at_version, right_on_booking};
use super::rows::{self, Correction};
use super::texts::{TextKind, check_text};
use crate::base::id::AppointmentId;
use crate::base::view::View;
use crate::clinic::identifiers;
use crate::clinic::identifiers::IdentifierTokens;
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_5, LEVEL_7};
use crate::model::limits::check_content_sizes;
use crate::model::outcome::Rejection;
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};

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
    /// A text, encrypted for the new version; empty for none. A finished booking can be corrected too.
    #[n(0)]
    Text(#[n(0)] Sealed, #[n(1)] TextKind),
    /// Whether the patient has confirmed the booking. This can change only in the state `Booked`.
    #[n(1)]
    Confirmed(#[n(0)] bool),
    /// The sender's document, encrypted for the new version, and the search tokens of its identifiers.
    #[n(2)]
    Document(#[n(0)] Sealed, #[n(1)] IdentifierTokens),
}

impl Rule for AmendAppointment {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_booking(view, self.appointment, Action::Amend)
    }

    fn required_level(&self) -> u32 {
        match self.amendment {
            BookingAmendment::Text(_, kind) => kind.level(),
            BookingAmendment::Confirmed(_) => LEVEL_5,
            BookingAmendment::Document(..) => LEVEL_7,
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        match &self.amendment {
            BookingAmendment::Text(text, _) => check_text(text),
            BookingAmendment::Confirmed(_) => Ok(()),
            BookingAmendment::Document(text, _) => check_content_sizes(&[text]),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let before = load_at_version(context.view, self.appointment, self.seen_version)?;
        let mut after = before.next_version(context);
        let version = after.version;
        let correction = |text: &Sealed| Correction { version, text: text.clone() };
        match &self.amendment {
            BookingAmendment::Text(text, kind) => after.corrections[*kind] = Some(correction(text)),
            BookingAmendment::Document(text, _) => after.document = Some(correction(text)),
            BookingAmendment::Confirmed(is_confirmed) if *is_confirmed == before.confirmed_at.is_some() => {
                return Ok(Effects::unchanged(before.version));
            }
            BookingAmendment::Confirmed(_) if before.state != AppointmentState::Booked => {
                return Err(Rejection::InvalidTransition { from: before.state, to: AppointmentState::Booked }.into());
            }
            BookingAmendment::Confirmed(is_confirmed) => after.confirmed_at = is_confirmed.then_some(context.now),
        }
        let mut changes = rows::write_booking(context, self.appointment, Some(&before), &after)?;
        if let BookingAmendment::Document(_, tokens) = &self.amendment {
            crate::clinic::patients::check_patient_active(context.view, after.patient)?;
            identifiers::index_tokens(&mut changes, after.patient, self.appointment.as_bytes(), tokens)?;
        }
        Ok(Effects::changed(version, changes))
    }
}
