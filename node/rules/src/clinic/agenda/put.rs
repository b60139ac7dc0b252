//! Sets a booking to match the source of an import: slot, state, confirmation, texts and document, all in one version. The life
//! cycle is not enforced, because the source system already went through its steps.

use super::rows::{self, AppointmentRow, Correction};
use super::slot::{self, Overlap, Slot};
use super::texts::{BookingTexts, check_text};
use super::vacancy::{check_directory_entries, check_slot_is_free, needs_free_slot};
use crate::base::id::{AppointmentId, PatientId};
use crate::base::view::View;
use crate::clinic::identifiers::IdentifierTokens;
use crate::clinic::{identifiers, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_7};
use crate::model::limits::{check_content_sizes, check_not_nil, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{AppointmentState, Sealed};
use minicbor::{Decode, Encode};

/// Creates a booking or adds a version to it. Only imports send this command.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PutAppointment {
    #[n(0)]
    pub appointment: AppointmentId,
    /// The version that the caller saw; 0 for a new booking.
    #[n(1)]
    pub seen_version: u32,
    /// The patient of a booking never changes.
    #[n(2)]
    pub patient: PatientId,
    #[n(3)]
    pub slot: Slot,
    #[n(4)]
    pub state: AppointmentState,
    /// The patient has confirmed the booking.
    #[n(5)]
    pub is_confirmed: bool,
    /// Encrypted for the new version. `None` keeps the text of the booking or of its document.
    #[n(6)]
    pub texts: BookingTexts<Option<Sealed>>,
    /// Whether the booking may overlap others. An *encaixe* that keeps its slot remains an *encaixe*.
    #[n(7)]
    pub overlap: Overlap,
    /// The document of a new booking.
    #[n(8)]
    pub content: Sealed,
    /// Search tokens of the identifiers in `content` or `document`.
    #[n(9)]
    pub tokens: IdentifierTokens,
    /// Encrypted for the new version. `None` keeps the booking's current document.
    #[n(10)]
    pub document: Option<Sealed>,
}

impl Rule for PutAppointment {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let row = rows::appointment(view, self.appointment)?;
        let is_new_encaixe = self.overlap != Overlap::Refuse && self.retained_encaixe_reason(row.as_ref()).is_none();
        let action = match &row {
            _ if is_new_encaixe => Action::Encaixe,
            Some(_) => Action::Restore,
            None => Action::Create,
        };
        Ok(Right {
            unit: Some(row.as_ref().map_or(self.slot.unit, |row| row.slot.unit)),
            second_unit: Some(self.slot.unit),
            patient: Some(row.map_or(self.patient, |row| row.patient)),
            ..Right::new(Module::Agenda, action, Object::Appointment(self.appointment))
        })
    }

    fn required_level(&self) -> u32 {
        let document_level = if self.document.is_some() { LEVEL_7 } else { LEVEL_5 };
        let content_level = self.texts.present().map(|(kind, _)| kind.level()).fold(document_level, u32::max);
        content_level.max(identifiers::level_for_tokens(&self.tokens))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.appointment.is_nil()])?;
        check_content_sizes(&Vec::from_iter([&self.content].into_iter().chain(&self.document)))?;
        self.texts.present().try_for_each(|(_, text)| check_text(text))?;
        slot::check_slot_limits(&self.slot, &self.overlap)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        require(context.import.is_some(), Field::Kind)?;
        let id = self.appointment;
        let before = rows::appointment(context.view, id)?;
        let after = self.next_row(context, before.as_ref());
        match &before {
            None => reject_if(self.seen_version != 0, Rejection::Unknown { what: ObjectKind::Appointment })?,
            Some(row) if self.changes_nothing(row, &after) => return Ok(Effects::unchanged(row.version)),
            Some(row) => {
                let is_other_booking = self.seen_version == 0 || row.patient != self.patient;
                reject_if(is_other_booking, Rejection::Exists { what: ObjectKind::Appointment })?;
                reject_if(row.version != self.seen_version, Rejection::StaleVersion { current: row.version })?;
            }
        }
        let takes_slot = needs_free_slot(before.as_ref(), &self.slot, self.state);
        if takes_slot || before.as_ref().is_none_or(|row| row.slot != self.slot) {
            check_directory_entries(context.view, &self.slot)?;
        }
        patients::check_patient_active(context.view, self.patient)?;
        if takes_slot {
            let overlap = Overlap::from_reason(after.encaixe.clone());
            check_slot_is_free(context.view, &self.slot, self.patient, &overlap, Some(id))?;
        }
        let mut changes = rows::write_booking(context, id, before.as_ref(), &after)?;
        identifiers::index_tokens(&mut changes, self.patient, id.as_bytes(), &self.tokens)?;
        Ok(Effects::changed(after.version, changes))
    }
}

impl PutAppointment {
    fn retained_encaixe_reason<'a>(&self, before: Option<&'a AppointmentRow>) -> Option<&'a Sealed> {
        before.filter(|row| row.slot == self.slot)?.encaixe.as_ref()
    }

    /// Ciphertexts cannot be compared, so a repeated creation counts as unchanged whatever its texts are.
    fn changes_nothing(&self, before: &AppointmentRow, after: &AppointmentRow) -> bool {
        let shape = |row: &AppointmentRow| (row.patient, row.slot, row.state, row.confirmed_at, row.encaixe.is_some());
        let has_no_text = self.texts.present().next().is_none() && self.document.is_none();
        let keeps_texts = self.seen_version == 0 || (self.seen_version == before.version && has_no_text);
        keeps_texts && shape(before) == shape(after)
    }

    fn next_row(&self, context: &RuleContext<'_>, before: Option<&AppointmentRow>) -> AppointmentRow {
        let version = before.map_or(0, |row| row.version).saturating_add(1);
        let correction = |text: &Option<Sealed>| text.clone().map(|text| Correction { version, text });
        let same_start_row = before.filter(|row| row.slot.interval.start == self.slot.interval.start);
        let confirmed_at = same_start_row.and_then(|row| row.confirmed_at).unwrap_or(context.now);
        AppointmentRow {
            patient: self.patient,
            slot: self.slot,
            encaixe: self.retained_encaixe_reason(before).or(self.overlap.reason()).cloned(),
            state: self.state,
            version,
            booked_at: before.map_or(context.now, |row| row.booked_at),
            booked_by: before.map_or(context.actor.id, |row| row.booked_by),
            changed_at: context.now,
            changed_by: context.actor.id,
            content: before.map_or(&self.content, |row| &row.content).clone(),
            document: correction(&self.document).or_else(|| before?.document.clone()),
            state_reason: before.filter(|row| row.state == self.state).and_then(|row| row.state_reason.clone()),
            corrections: BookingTexts::from_fn(|kind| {
                correction(&self.texts[kind]).or_else(|| before?.corrections[kind].clone())
            }),
            confirmed_at: self.is_confirmed.then_some(confirmed_at),
        }
    }
}
