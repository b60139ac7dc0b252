//! Resolves a pending booking: the state that the unit wanted, the conflict that prevents it, and the requests that reach it.

use super::derived_id;
use super::entry::Entry;
use crate::requests::clinic::booking_service::named_in;
use crate::requests::people::or_erased;
use crate::requests::{Draft, Error, Requests};
use plantao_domain::agenda::{self, AmendAppointment, Amendment, Slot};
use plantao_domain::command::AppointmentState;
use plantao_domain::outcome::Resource;
use plantao_domain::rows::{self, AppointmentRow, Occupancy, PendingRow};
use plantao_domain::{AppointmentId, ClusterTime, Command, PatientId, RequestId};

/// The state of a booking after all requests of its pending item.
#[derive(Clone)]
pub struct RequestedBooking {
    pub id: AppointmentId,
    pub patient: PatientId,
    pub slot: Slot,
    pub state: AppointmentState,
    pub encaixe_reason: Option<String>,
    pub service: String,
    pub is_confirmed: bool,
    document: Vec<u8>,
    state_reason: String,
    /// The fields that the requests have set. The other fields stay as the cluster has them.
    sets: Sets,
}

#[derive(Clone, Copy, Default)]
struct Sets {
    slot: bool,
    state: bool,
    service: bool,
    confirmation: bool,
}

/// The booking or block that occupies a wanted slot.
pub struct Holder {
    pub resource: Resource,
    /// The occupying booking's slot, and when it was booked; `None` for a block.
    pub booking: Option<(Slot, ClusterTime)>,
    pub unit_name: String,
    /// The occupying booking's patient, if that booking is in the item's own unit.
    pub patient: Option<(PatientId, String)>,
}

impl RequestedBooking {
    fn step(&mut self, draft: &Draft) {
        match draft {
            Draft::Book { slot, encaixe_reason, .. } | Draft::Move { slot, encaixe_reason, .. } => {
                if self.state == AppointmentState::Arrived
                    && !agenda::is_same_visit(self.slot.interval.start, slot.interval.start)
                {
                    (self.state, self.sets.state) = (AppointmentState::Booked, false);
                }
                self.is_confirmed &= self.slot.interval.start == slot.interval.start;
                (self.slot, self.encaixe_reason, self.sets.slot) = (*slot, encaixe_reason.clone(), true);
            }
            Draft::State { state, reason, .. } => {
                (self.state, self.state_reason, self.sets.state) = (*state, reason.clone(), true)
            }
            Draft::Service { service, .. } => (self.service, self.sets.service) = (service.clone(), true),
            Draft::Plain(Command::AmendAppointment(AmendAppointment {
                amendment: Amendment::Confirmed(is), ..
            })) => {
                (self.is_confirmed, self.sets.confirmation) = (*is, true);
            }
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
            | Draft::Plain(..)
            | Draft::Invite(..)
            | Draft::AmendPerson(..)
            | Draft::Rename(..)
            | Draft::BreakGlass(..)
            | Draft::BookingDocument { .. }
            | Draft::Hold(..)
            | Draft::Block(..) => {}
        }
    }

    fn holds_slot(&self) -> bool {
        Occupancy::of(self.state) == Occupancy::Held
    }

    /// Whether the wanted state is tied to its slot. An arrival, a no-show and a confirmation refer to one time, so they never
    /// follow a move that the cluster made meanwhile.
    fn concerns_its_slot(&self) -> bool {
        (self.sets.slot || self.sets.state || self.sets.confirmation) && self.state != AppointmentState::Cancelled
    }

    /// Applies the deciding person's choice of another slot or an encaixe. A patient who is to come at another time has neither
    /// arrived nor confirmed, unless they are waiting in the unit for a later turn.
    pub(super) fn rebook(&mut self, slot: Option<Slot>, encaixe_reason: Option<String>, now: ClusterTime) {
        if let Some(slot) = slot.filter(|slot| *slot != self.slot) {
            let is_near = |slot: Slot| agenda::is_same_visit(slot.interval.start, now);
            let is_waiting = self.state == AppointmentState::Arrived && is_near(slot) && is_near(self.slot);
            if slot.interval.start != self.slot.interval.start && !is_waiting {
                (self.state, self.is_confirmed, self.sets.state) = (AppointmentState::Booked, false, false);
            }
            (self.slot, self.encaixe_reason, self.sets.slot) = (slot, None, true);
        }
        if encaixe_reason.is_some() {
            (self.encaixe_reason, self.sets.slot) = (encaixe_reason, true);
        }
    }

    /// Returns the requests that turn the cluster's booking into this one. Their versions are filled in as they are sent.
    pub(super) fn drafts(self, item: RequestId, current: Option<&AppointmentRow>) -> Vec<Draft> {
        let is_live =
            current.is_some_and(|row| row.patient == self.patient && Occupancy::of(row.state) == Occupancy::Held);
        if !is_live && !self.holds_slot() {
            return Vec::new();
        }
        // A cancelled booking never comes back, so the patient gets a new one.
        let is_replaced = !is_live && current.is_some();
        let id =
            if is_replaced { AppointmentId::from_bytes(derived_id("rebooked", &[item.as_bytes()])) } else { self.id };
        let (slot, encaixe_reason, seen_version) = (self.slot, self.encaixe_reason.clone(), 0);
        let mut drafts = Vec::new();
        if !is_live {
            drafts.push(Draft::Book {
                id,
                patient: self.patient,
                slot,
                encaixe_reason,
                document: self.document.clone(),
            });
        } else if self.concerns_its_slot() {
            drafts.push(Draft::Move { id, seen_version, slot, encaixe_reason });
        }
        if self.sets.service || (is_replaced && self.service != named_in(&self.document)) {
            drafts.push(Draft::Service { id, seen_version, service: self.service.clone() });
        }
        if self.sets.confirmation && self.state == AppointmentState::Booked {
            let amendment = Amendment::Confirmed(self.is_confirmed);
            drafts.push(Draft::Plain(Command::AmendAppointment(AmendAppointment {
                appointment: id,
                seen_version,
                amendment,
            })));
        }
        if self.sets.state && self.state == AppointmentState::Closed {
            drafts.push(Draft::State { id, seen_version, state: AppointmentState::Arrived, reason: String::new() });
        }
        if self.sets.state {
            drafts.push(Draft::State { id, seen_version, state: self.state, reason: self.state_reason });
        }
        drafts
    }
}

impl Requests {
    /// Returns the booking that the steps lead to, or `None` while the booking's creation waits in another pending item.
    pub(super) fn wanted(&self, id: AppointmentId, steps: &[Entry]) -> Result<Option<RequestedBooking>, Error> {
        let new = |patient, slot, document: Vec<u8>| RequestedBooking {
            id,
            patient,
            slot,
            state: AppointmentState::Booked,
            encaixe_reason: None,
            service: named_in(&document),
            is_confirmed: false,
            document,
            state_reason: String::new(),
            sets: Sets::default(),
        };
        let mut wanted = match (steps.first().and_then(Entry::draft), rows::appointment(self.view(), id)?) {
            (Some(Draft::Book { patient, slot, document, .. }), _) => new(*patient, *slot, document.clone()),
            (Some(first), Some(row)) => {
                let seen = rows::appointment_version(self.view(), id, first.seen_version().unwrap_or(row.version))?;
                let seen = seen.unwrap_or_else(|| rows::AppointmentVersionRow::of(&row));
                let document = or_erased(self.document_of(id, &row))?;
                RequestedBooking {
                    state: seen.state,
                    service: self.service_of(id, &row, seen.service.as_ref())?,
                    is_confirmed: seen.confirmed_at.is_some(),
                    ..new(row.patient, seen.slot, document)
                }
            }
            _ => return Ok(None),
        };
        steps.iter().filter_map(Entry::draft).for_each(|draft| wanted.step(draft));
        Ok(Some(wanted))
    }

    /// Finds the booking or block that occupies the wanted slot. It checks the patient first, because the unit and the cluster
    /// may have made the same booking.
    pub(super) fn holder_of(&self, item: &PendingRow, wanted: &RequestedBooking) -> Result<Option<Holder>, Error> {
        let (view, slot) = (self.view(), wanted.slot);
        let patients = rows::same_person(view, wanted.patient)?.into_iter().map(Resource::Patient);
        let resources = patients.chain([Resource::Practitioner(slot.practitioner), Resource::Room(slot.room)]);
        for resource in resources.filter(|_| wanted.holds_slot()) {
            let other = agenda::first_overlap(view, resource, slot.interval, Some(wanted.id))?;
            if let Some(row) = other.map(|entry| rows::appointment(view, entry.appointment)).transpose()?.flatten() {
                let is_own = row.slot.unit == item.unit;
                let name = is_own.then(|| or_erased(self.contact_of(row.patient))).transpose()?;
                return Ok(Some(Holder {
                    resource,
                    booking: Some((row.slot, row.booked_at)),
                    unit_name: self.unit_name(row.slot.unit)?,
                    patient: name.map(|contact| (row.patient, contact.name)),
                }));
            }
            if !agenda::blocks(view, resource, slot.interval)?.is_empty() {
                return Ok(Some(Holder { resource, booking: None, unit_name: String::new(), patient: None }));
            }
        }
        Ok(None)
    }
}
