//! A pending booking: the state that the unit wanted, and the requests that reach it.

use crate::pipeline::booking_details::{BookingDetails, ChangedDetails};
use crate::pipeline::error::default_if_erased;
use crate::pipeline::provisional::derived_id;
use crate::pipeline::provisional::entry::OutboxEntry;
use crate::pipeline::{Draft, Requests, Result};
use plantao_node_rules::clinic::agenda;
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::{AppointmentRow, Occupancy, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, AppointmentId, ClusterTime, PatientId, RequestId, rows};

/// The state of a booking after all requests of its pending item.
#[derive(Clone)]
pub(crate) struct RequestedBooking {
    pub id: AppointmentId,
    pub patient: PatientId,
    pub slot: Slot,
    pub state: AppointmentState,
    pub encaixe_reason: Option<String>,
    pub details: BookingDetails,
    document: Vec<u8>,
    state_reason: String,
    /// The fields that the requests have set. The other fields stay as the cluster has them.
    changed: ChangedFields,
}

#[derive(Clone, Copy, Default)]
struct ChangedFields {
    slot: bool,
    state: bool,
    details: ChangedDetails,
}

impl RequestedBooking {
    fn apply_draft(&mut self, draft: &Draft) {
        match draft {
            Draft::Book { slot, encaixe_reason, .. } | Draft::Move { slot, encaixe_reason, .. } => {
                if self.state == AppointmentState::Arrived
                    && !agenda::is_same_visit(self.slot.interval.start, slot.interval.start)
                {
                    (self.state, self.changed.state) = (AppointmentState::Booked, false);
                }
                self.details.is_confirmed &= self.slot.interval.start == slot.interval.start;
                (self.slot, self.encaixe_reason, self.changed.slot) = (*slot, encaixe_reason.clone(), true);
            }
            Draft::ChangeState { state, reason, .. } => {
                (self.state, self.state_reason, self.changed.state) = (*state, reason.clone(), true)
            }
            Draft::BookingText { .. } | Draft::Plain(..) => self.details.apply(draft, &mut self.changed.details),
            Draft::Unit { .. }
            | Draft::Practitioner { .. }
            | Draft::Room { .. }
            | Draft::Patient { .. }
            | Draft::AmendPatient { .. }
            | Draft::Record { .. }
            | Draft::AmendRecord { .. }
            | Draft::WithdrawRecord { .. }
            | Draft::Consent { .. }
            | Draft::RevokeConsent { .. }
            | Draft::WithdrawFile(..)
            | Draft::Invite(..)
            | Draft::AmendPerson(..)
            | Draft::Rename(..)
            | Draft::BreakGlass(..)
            | Draft::BookingDocument { .. }
            | Draft::Hold(..)
            | Draft::Block(..) => {}
        }
    }

    pub(crate) fn holds_slot(&self) -> bool {
        Occupancy::for_state(self.state) == Occupancy::Held
    }

    /// Whether the wanted state is tied to its slot. An arrival, a no-show and a confirmation refer to one time, so they never
    /// follow a move that the cluster made meanwhile.
    fn is_state_tied_to_slot(&self) -> bool {
        (self.changed.slot || self.changed.state || self.changed.details.confirmation)
            && self.state != AppointmentState::Cancelled
    }

    /// Applies the deciding person's choice of another slot or an encaixe. A patient who is to come at another time has neither
    /// arrived nor confirmed, unless they are waiting in the unit for a later turn.
    pub(crate) fn rebook(&mut self, slot: Option<Slot>, encaixe_reason: Option<String>, now: ClusterTime) {
        if let Some(slot) = slot.filter(|slot| *slot != self.slot) {
            let is_near = |slot: Slot| agenda::is_same_visit(slot.interval.start, now);
            let is_waiting = self.state == AppointmentState::Arrived && is_near(slot) && is_near(self.slot);
            if slot.interval.start != self.slot.interval.start && !is_waiting {
                (self.state, self.details.is_confirmed, self.changed.state) = (AppointmentState::Booked, false, false);
            }
            (self.slot, self.encaixe_reason, self.changed.slot) = (slot, None, true);
        }
        if encaixe_reason.is_some() {
            (self.encaixe_reason, self.changed.slot) = (encaixe_reason, true);
        }
    }

    /// Returns the requests that turn the cluster's booking into this one. Their versions are filled in as they are sent.
    pub(crate) fn into_drafts(self, item: RequestId, current: Option<&AppointmentRow>) -> Vec<Draft> {
        let is_live = current
            .is_some_and(|row| row.patient == self.patient && Occupancy::for_state(row.state) == Occupancy::Held);
        if !is_live && !self.holds_slot() {
            return Vec::new();
        }
        // A cancelled booking never comes back, so the patient gets a new one.
        let is_replaced = !is_live && current.is_some();
        let id =
            if is_replaced { AppointmentId::from_bytes(derived_id("rebooked", &[item.as_bytes()])) } else { self.id };
        let Self { patient, slot, .. } = self;
        let encaixe_reason = self.encaixe_reason.clone();
        let seen_version = 0;
        let mut drafts = Vec::new();
        if !is_live {
            drafts.push(Draft::Book { id, patient, slot, encaixe_reason, document: self.document.clone() });
        } else if self.is_state_tied_to_slot() {
            drafts.push(Draft::Move { id, seen_version, slot, encaixe_reason });
        }
        let mut changed = self.changed.details;
        if is_replaced {
            changed = changed.union(self.details.diff(&BookingDetails::of_new_booking(&self.document)));
        }
        // A confirmation is sent only if the unit recorded it, and only while the patient is still expected.
        changed.confirmation = self.changed.details.confirmation && self.state == AppointmentState::Booked;
        drafts.extend(self.details.into_drafts(id, seen_version, changed));
        if self.changed.state && self.state == AppointmentState::Closed {
            let state = AppointmentState::Arrived;
            drafts.push(Draft::ChangeState { id, seen_version, state, reason: String::new() });
        }
        if self.changed.state {
            drafts.push(Draft::ChangeState { id, seen_version, state: self.state, reason: self.state_reason });
        }
        drafts
    }
}

impl Requests {
    /// Returns the booking that the steps lead to, or `None` while the booking's creation waits in another pending item.
    pub(crate) fn requested_booking(
        &self,
        id: AppointmentId,
        steps: &[OutboxEntry],
    ) -> Result<Option<RequestedBooking>> {
        let new = |patient, slot, document: Vec<u8>| RequestedBooking {
            id,
            patient,
            slot,
            state: AppointmentState::Booked,
            encaixe_reason: None,
            details: BookingDetails::of_new_booking(&document),
            document,
            state_reason: String::new(),
            changed: ChangedFields::default(),
        };
        let first = steps.first().and_then(OutboxEntry::draft);
        let mut wanted = match (first, rows::appointment(self.view(), id)?) {
            (Some(Draft::Book { patient, slot, document, .. }), _) => new(*patient, *slot, document.clone()),
            (Some(first), Some(row)) => {
                let seen_row = rows::appointment_version(self.view(), id, first.seen_version().unwrap_or(row.version))?;
                let seen_row = seen_row.unwrap_or_else(|| rows::AppointmentVersionRow::from_booking(&row));
                let document = default_if_erased(self.booking_document(id, &row))?;
                let details = self.booking_details(id, &row, &seen_row)?;
                RequestedBooking { state: seen_row.state, details, ..new(row.patient, seen_row.slot, document) }
            }
            _ => return Ok(None),
        };
        steps.iter().filter_map(OutboxEntry::draft).for_each(|draft| wanted.apply_draft(draft));
        Ok(Some(wanted))
    }

    /// Whether a colleague's booking in the reader's unit waits in a pending item. Such a booking grants access to the chart, as
    /// it did while the unit was cut off, because the patient may be in the room when the link returns.
    pub(crate) fn has_pending_booking(&self, reader: &Actor, patient: PatientId, reach_ms: i64) -> Result<bool> {
        let own = rows::merged_registrations(self.view(), patient)?;
        let now = self.time_of_day()?.millis();
        for item in rows::pending_items(self.view(), reader.unit, None, PAGE_ROWS_MAX)? {
            let Object::Appointment(id) = item.object else { continue };
            if item.author.id == reader.id || !item.patient.is_some_and(|patient| own.contains(&patient)) {
                continue;
            }
            let steps = rows::pending_requests(self.view(), item.id)?;
            let steps: Vec<OutboxEntry> =
                default_if_erased(steps.iter().map(|step| self.decrypt_pending_step(step)).collect())?;
            if let Some(Draft::Book { slot, .. }) = steps.first().and_then(OutboxEntry::draft)
                && slot.interval.start.millis().abs_diff(now) < reach_ms.unsigned_abs()
                && self.requested_booking(id, &steps)?.is_some_and(|wanted| wanted.state != AppointmentState::Cancelled)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
