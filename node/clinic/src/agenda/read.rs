//! Reads one booking, or a page of an agenda.

use super::Agenda;
use crate::drafts::hidden_fields::HiddenFields;
use crate::pipeline::lists::Booking;
use crate::pipeline::read::page_across_registrations;
use crate::pipeline::{Error, Result, is_allowed};
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::agenda::BookingTexts;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::imports::ImportSubject;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{AgendaCursor, AgendaFilter, AgendaOwner};
use plantao_node_rules::{rows, *};

impl Agenda<'_> {
    /// Reads a booking. If `content` is set, includes its document and texts, which need the permission to read patients.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_appointment(
        &self,
        actor: &Actor,
        id: AppointmentId,
        content: bool,
    ) -> Result<(rows::AppointmentRow, Vec<u8>, BookingTexts)> {
        let row = rows::appointment(self.view(), id)?;
        let unit = row.as_ref().map(|row| row.slot.unit);
        self.authorize_read(actor, Module::Agenda, unit, Object::Appointment(id), None).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Appointment))?;
        if !content {
            return Ok((row, Vec::new(), BookingTexts::default()));
        }
        // The document names the treatment, and often the patient.
        self.authorize_read(actor, Module::Patients, unit, Object::Appointment(id), Some(row.patient)).await?;
        self.audit_read(actor, Object::Appointment(id), Some(row.patient), Some(row.version)).await?;
        let document = HiddenFields::new(self).visible_document(actor, id, &row)?;
        let texts = self.booking_texts(id, &row, &row.corrections)?;
        Ok((row, document, texts))
    }

    /// Returns a page of an agenda without content, and its last booking if there may be more. A caller of one unit does not get
    /// other units' bookings, so a page may be shorter than requested.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_agenda(
        &self,
        actor: &Actor,
        owner: AgendaOwner,
        interval: Interval,
        after: Option<AgendaCursor>,
        limit: usize,
    ) -> Result<(Vec<Booking>, Option<Booking>)> {
        let view = self.view();
        let unit = match owner {
            AgendaOwner::Unit(unit) => Some(unit),
            AgendaOwner::Practitioner(id) => rows::practitioner(view, id)?.map(|row| row.unit),
            AgendaOwner::Room(id) => rows::room(view, id)?.map(|row| row.unit),
            // A patient's bookings may be in several units, so each booking is checked below.
            AgendaOwner::Patient(_) => actor.unit,
        };
        self.authorize_list(actor, Module::Agenda, unit).await?;
        if let (AgendaOwner::Patient(patient), None) = (owner, after) {
            self.audit_listing_by_program(actor, Object::Patient(patient), patient).await?;
        }
        // The page is read at one log index. It takes many reads, and a booking that is moved or cancelled between them could
        // appear twice, or in a state that never coexisted with the others.
        let mut page = Ok(Vec::new());
        self.read_consistently(&mut |view| {
            let list = |owner| rows::agenda_bookings(view, owner, interval, AgendaFilter::All, after, limit);
            page = match owner {
                AgendaOwner::Patient(patient) => {
                    let place = |(id, row): &Booking| (row.slot.interval.start, *id);
                    let list = |id| list(AgendaOwner::Patient(id));
                    page_across_registrations(view, patient, Order::Ascending, limit, list, place)
                }
                other => list(other),
            };
        });
        if planted(Bug::AgendaOfTwoTimes) {
            let held = rows::agenda_bookings(view, owner, interval, AgendaFilter::Held, after, limit)?;
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
            page = rows::agenda_bookings(view, owner, interval, AgendaFilter::All, after, limit).map(|mut all| {
                all.retain(|(_, row)| rows::Occupancy::for_state(row.state) == rows::Occupancy::Freed);
                all.extend(held);
                all
            });
        }
        let mut bookings = page?;
        let last = bookings.last().filter(|_| bookings.len() == limit).cloned();
        if actor.unit.is_some() {
            // A professional may work in two units, and this caller may not see the other unit's bookings.
            bookings.retain(|(_, row)| is_allowed(actor, Module::Agenda, Action::Read, Some(row.slot.unit)));
        }
        let mut listed = Vec::new();
        for (id, row) in bookings {
            if !self.is_from_undone_import(id, &row)? {
                listed.push((id, row));
            }
        }
        Ok((listed, last))
    }

    /// Whether the undo of an import has cancelled the booking that the import brought. The patient's agenda keeps such a booking
    /// for the audit trail only, because a list would suggest that the patient had cancelled.
    fn is_from_undone_import(&self, id: AppointmentId, row: &rows::AppointmentRow) -> Result<bool> {
        if row.state != AppointmentState::Cancelled {
            return Ok(false);
        }
        let mark = rows::import_mark(self.view(), ImportSubject::Booking(id))?;
        let retired = mark.filter(|mark| mark.is_superseded && mark.version == row.version);
        let Some(import) = retired.and_then(|mark| mark.import) else { return Ok(false) };
        Ok(rows::import(self.view(), import)?.is_some_and(|import| import.undone_at.is_some()))
    }
}
