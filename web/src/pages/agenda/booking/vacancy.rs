//! Asks the node for one day's free times and rooms. The node applies the same rule as for booking, across all units.

use crate::common::problem::Problem;
use crate::pages::agenda::grid;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, Slot};
use std::collections::BTreeSet;

/// The patient and the booking for which a free time is sought.
pub(crate) struct VacancySubject {
    pub(crate) patient: Bytes,
    /// The booking that is being moved or resubmitted, and must not conflict with itself. Empty for none.
    pub(crate) ignored_booking: Bytes,
}

pub(crate) struct DayVacancies {
    /// The rooms, best first.
    pub(super) rooms: Vec<v1::FreeRoom>,
    /// The slot of [`VacancySubject::ignored_booking`], if that booking exists.
    pub(super) current_slot: Option<Slot>,
}

impl DayVacancies {
    /// Reads the free times on the day of `wanted`. The room in `wanted` is ignored.
    pub(crate) async fn fetch(req: &StaffRequest, wanted: &Slot, subject: &VacancySubject) -> Result<Self, Problem> {
        let day = req.zone.day(wanted.start_ms);
        let midnight_ms = req.zone.days_range_ms(day, 1)?.start;
        let hours = grid::bookable_minutes(&req.zone, day);
        let [from_ms, to_ms] = [hours.start.min(hours.end), hours.end].map(|minute| midnight_ms + minute * 60_000);
        let request = v1::FindFreeTimesRequest {
            read: Some(LOCAL),
            slot: Some(wanted.clone()),
            patient_id: subject.patient.clone(),
            appointment_id: subject.ignored_booking.clone(),
            from_ms,
            to_ms,
        };
        let v1::FindFreeTimesResponse { rooms, own: current_slot, .. } = req.client.find_free_times(request).await?;
        Ok(Self { rooms, current_slot })
    }

    /// Returns the possible start times in this room, or in any room if the id is empty.
    pub(crate) fn starts_ms(&self, room: &Bytes) -> Vec<i64> {
        let rooms = self.rooms.iter().filter(|one| room.is_empty() || one.room_id == room);
        BTreeSet::from_iter(rooms.flat_map(|one| &one.starts_ms)).into_iter().copied().collect()
    }

    /// The room for the wanted time: `preferred` if it is free or all are taken, and else the best one.
    pub(super) fn choose_room(&self, preferred: &Bytes) -> Result<&v1::FreeRoom, Problem> {
        let best = self.rooms.iter().min_by_key(|room| (!is_free(room), room.room_id != preferred));
        best.ok_or_else(|| Problem::bad_field("sala"))
    }
}

pub(super) fn is_free(room: &v1::FreeRoom) -> bool {
    room.busy() == v1::ResourceKind::Unspecified
}

/// Gives a slot a room if the form has left that open. A booking that is moved keeps its own if it can.
pub(crate) async fn ensure_room(req: &StaffRequest, slot: Slot, subject: &VacancySubject) -> Result<Slot, Problem> {
    if !slot.room_id.is_empty() {
        return Ok(slot);
    }
    let vacancy = DayVacancies::fetch(req, &slot, subject).await?;
    let current_slot = vacancy.current_slot.clone().unwrap_or_default().room_id;
    Ok(Slot { room_id: vacancy.choose_room(&current_slot)?.room_id.clone(), ..slot })
}

/// Returns the `count` start times that are nearest to the wanted time, in time order.
pub(crate) fn nearest_start_times(mut starts_ms: Vec<i64>, wanted_ms: i64, count: usize) -> Vec<i64> {
    starts_ms.sort_by_key(|start| start.abs_diff(wanted_ms));
    starts_ms.truncate(count);
    starts_ms.sort_unstable();
    starts_ms
}

pub(crate) fn slot_from_form(req: &StaffRequest, day: Date) -> Result<Slot, Problem> {
    let fields = &req.http.fields;
    let start_ms = req.zone.to_instant_ms(day, fields.parsed("hora")?)?;
    Ok(Slot {
        unit_id: req.unit.id.clone(),
        practitioner_id: fields.id("profissional")?,
        room_id: if fields.has("sala") { fields.id("sala")? } else { Bytes::new() },
        start_ms,
        end_ms: start_ms + i64::from(fields.parsed::<u16>("minutos")?) * 60_000,
    })
}
