//! Lists pending items. A caller who may decide an item sees its content, as an audited read. Others see only that it exists.
//!
//! A professional may decide about a note or a file only if they wrote it or may read that chart.

use super::PendingItems;
use crate::agenda::Agenda;
use crate::drafts::hidden_fields::hide_columns;
use crate::outbox::OutboxRequests;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::provisional::entry::{OutboxEntry, OutboxWork};
use crate::pipeline::provisional::requested_booking::RequestedBooking;
use crate::pipeline::{DemographicsContent, Draft, Error, ImageContent, Result, is_allowed};
use plantao_node_rules::clinic::agenda;
use plantao_node_rules::clinic::agenda::{BookingTexts, Slot};
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::provisional::PendingItemTopic;
use plantao_node_rules::command::ViaProgram;
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::rows::{AppointmentRow, PAGE_ROWS_MAX, PendingRow, PersonRow};
use plantao_node_rules::{Actor, ActorId, ClusterTime, PatientId, RequestId, Role, UnitId, rows};

const OPENED_MAX: usize = 20;
/// With one more item of the largest size, a response stays below the message limit of 4 MiB.
const OPENED_BYTES_MAX: usize = 2 << 20;

#[derive(Clone, Copy)]
pub(crate) struct PendingQuery {
    pub unit: Option<UnitId>,
    pub only: Option<RequestId>,
    pub with_content: bool,
    pub after: Option<RequestId>,
    pub limit: usize,
}

pub(crate) struct PendingItem {
    pub row: PendingRow,
    pub may_apply: bool,
    pub may_discard: bool,
    pub content: Option<PendingContent>,
}

#[derive(Default)]
pub(crate) struct PendingContent {
    pub author_name: String,
    pub contact: crate::agenda::days::PatientContact,
    pub steps: Vec<OutboxEntry>,
    pub wanted: Option<RequestedBooking>,
    /// The cluster's current booking, with its texts.
    pub current: Option<(AppointmentRow, BookingTexts)>,
    pub holder: Option<SlotHolder>,
    pub existing_patient: Option<PatientId>,
    pub wanted_patient: Option<DemographicsContent>,
}

/// The booking or block that occupies a wanted slot.
pub(crate) struct SlotHolder {
    pub resource: Resource,
    /// The occupying booking's slot, and when it was booked; `None` for a block.
    pub booking: Option<(Slot, ClusterTime)>,
    pub unit_name: String,
    /// The occupying booking's patient, if that booking is in the item's own unit.
    pub patient: Option<(PatientId, String)>,
}

impl PendingItems<'_> {
    /// A page of open items, and where the next one begins.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn list_pending(
        &self,
        actor: &Actor,
        query: PendingQuery,
    ) -> Result<(Vec<PendingItem>, Option<RequestId>)> {
        let actor = &self.actor_permitted_to(actor, Module::Pending, Action::Confirm)?;
        let view = &**self.state();
        let unit = query.unit.or(actor.unit);
        if !is_allowed(actor, Module::Pending, Action::Confirm, unit) {
            return Err(Error::Denied);
        }
        let limit = if query.with_content { query.limit.min(OPENED_MAX) } else { query.limit };
        let pending_rows = match query.only {
            Some(id) => {
                Vec::from_iter(rows::pending_item(view, id)?.filter(|row| unit.is_none_or(|unit| unit == row.unit)))
            }
            None => rows::pending_items(view, unit, query.after, limit)?,
        };
        let mut next =
            pending_rows.last().filter(|_| query.only.is_none() && pending_rows.len() == limit).map(|row| row.id);
        let mut items = Vec::new();
        let mut bytes = 0;
        for row in pending_rows {
            let applier = self.deciding_actor(actor, &row, PendingRow::may_apply)?;
            let discarder = self.deciding_actor(actor, &row, PendingRow::may_discard)?;
            let (may_apply, may_discard) = (applier.is_some(), discarder.is_some());
            let mut content = None;
            if let Some(reader) = applier.or(discarder).filter(|_| query.with_content) {
                let steps = rows::pending_requests(view, row.id)?;
                bytes += steps.iter().map(|step| step.content.as_bytes().len()).sum::<usize>();
                content = Some(self.decrypt_item(&reader, &row, &steps).await?);
            }
            let id = row.id;
            items.push(PendingItem { row, may_apply, may_discard, content });
            if bytes > OPENED_BYTES_MAX {
                next = Some(id);
                break;
            }
        }
        Ok((items, next))
    }

    /// How many open items of a unit a person may decide about.
    ///
    /// # Errors
    /// The state cannot be read.
    pub(crate) fn decidable_item_count(&self, unit: UnitId, person: &PersonRow) -> Result<u32> {
        let through = Some(ViaProgram { program: ActorId::default(), is_asserted: false });
        let actor = Actor { id: person.id, role: person.role, unit: Some(unit), via_program: through };
        let mut count = 0;
        for item in rows::pending_items(&**self.state(), Some(unit), None, PAGE_ROWS_MAX)? {
            let may = |decide| self.deciding_actor(&actor, &item, decide).map(|decider| decider.is_some());
            count += u32::from(may(PendingRow::may_apply)? || may(PendingRow::may_discard)?);
        }
        Ok(count)
    }

    /// Returns the actor in a role that may apply the item, or discard it. Chart content may be decided by its author, and by the
    /// professionals with access to that chart. Nobody treats an erased patient, so any professional may decide then.
    pub(crate) fn deciding_actor(
        &self,
        actor: &Actor,
        item: &PendingRow,
        may_decide: fn(&PendingRow, Role) -> bool,
    ) -> Result<Option<Actor>> {
        let may = |role| may_decide(item, role);
        let actor = self.actor_in_role(actor, may)?;
        let is_colleague = actor.via_program.is_some() && actor.role == Role::Clinician && actor.id != item.author.id;
        let is_chart = matches!(item.topic, PendingItemTopic::Chart | PendingItemTopic::File);
        if let Some(patient) = item.patient.filter(|_| is_colleague && is_chart)
            && rows::patient(self.view(), patient)?.is_some_and(|row| row.erased_at.is_none())
            && !self.has_chart_access(&actor, OutboxRequests::new(self).current_registration(patient)?)?
        {
            return Ok(None);
        }
        Ok(may(actor.role).then_some(actor))
    }

    async fn decrypt_item(
        &self,
        reader: &Actor,
        row: &PendingRow,
        steps: &[rows::PendingRequestRow],
    ) -> Result<PendingContent> {
        let author_name = self.profiles().author_name(row.author.id)?;
        let mut content =
            PendingContent { author_name, existing_patient: row.other_patient, ..PendingContent::default() };
        if row.patient.is_some() || !steps.is_empty() {
            self.audit_read(reader, Object::Pending(row.id), row.patient, Some(row.count)).await?;
        }
        content.steps = default_if_erased(steps.iter().map(|step| self.decrypt_pending_step(step)).collect())?;
        if let Some(patient) = row.patient
            && rows::patient(self.view(), patient)?.is_some()
        {
            content.contact = default_if_erased(Agenda::new(self).contact_of(patient))?;
        }
        for step in &mut content.steps {
            match &mut step.work {
                // The data protection officer decides about the copy of a photograph, but may not read its metadata.
                OutboxWork::File(file) if reader.role == Role::Dpo => file.content = ImageContent::default(),
                OutboxWork::File(_) => {}
                OutboxWork::Request(draft) => {
                    if let Draft::Patient { id, content: who, .. } | Draft::AmendPatient { id, content: who, .. } =
                        &**draft
                    {
                        content.existing_patient = OutboxRequests::new(self).other_patient_with_cpf(*id, &who.cpf)?;
                    }
                }
            }
        }
        content.wanted_patient = default_if_erased(self.requested_demographics(&content.steps))?;
        let of_steps = content.steps.iter_mut().filter_map(|step| match &mut step.work {
            OutboxWork::Request(draft) => draft.demographics_mut(),
            OutboxWork::File(_) => None,
        });
        of_steps.chain(&mut content.wanted_patient).for_each(|who| hide_columns(reader, &mut who.document));
        if let Object::Appointment(id) = row.object {
            content.wanted = self.requested_booking(id, &content.steps)?;
            content.holder =
                content.wanted.as_ref().map(|wanted| self.find_slot_holder(row, wanted)).transpose()?.flatten();
            // If the booking has moved to another unit, the item shows its time there, but not its texts.
            if let Some(current) =
                rows::appointment(self.view(), id)?.filter(|current| Some(current.patient) == row.patient)
            {
                let is_own = current.slot.unit == row.unit;
                let texts = is_own.then(|| self.booking_texts(id, &current, &current.corrections)).transpose()?;
                content.current = Some((current, texts.unwrap_or_default()));
            }
        }
        if let Some((patient, _)) = content.holder.as_ref().and_then(|holder| holder.patient.as_ref()) {
            self.audit_read(reader, Object::Pending(row.id), Some(*patient), Some(row.count)).await?;
        }
        Ok(content)
    }

    /// Finds the booking or block that occupies the wanted slot. It checks the patient first, because the unit and the cluster
    /// may have made the same booking.
    pub(crate) fn find_slot_holder(&self, item: &PendingRow, wanted: &RequestedBooking) -> Result<Option<SlotHolder>> {
        let view = self.view();
        let slot = wanted.slot;
        let patients = rows::merged_registrations(view, wanted.patient)?.into_iter().map(Resource::Patient);
        let resources = patients.chain([Resource::Practitioner(slot.practitioner), Resource::Room(slot.room)]);
        for resource in resources.filter(|_| wanted.holds_slot()) {
            let other = agenda::first_overlapping_booking(view, resource, slot.interval, Some(wanted.id))?;
            if let Some(row) = other.map(|entry| rows::appointment(view, entry.appointment)).transpose()?.flatten() {
                let is_own = row.slot.unit == item.unit;
                let name = is_own.then(|| default_if_erased(Agenda::new(self).contact_of(row.patient))).transpose()?;
                return Ok(Some(SlotHolder {
                    resource,
                    booking: Some((row.slot, row.booked_at)),
                    unit_name: self.unit_name(row.slot.unit)?,
                    patient: name.map(|contact| (row.patient, contact.name)),
                }));
            }
            if !agenda::overlapping_blocks(view, resource, slot.interval)?.is_empty() {
                return Ok(Some(SlotHolder { resource, booking: None, unit_name: String::new(), patient: None }));
            }
        }
        Ok(None)
    }
}
