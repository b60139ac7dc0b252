//! Checks that a slot's unit, professional and room exist and are free.

use super::blocks::overlapping_blocks;
use super::overlap::first_overlapping_booking;
use super::rows::{self, AgendaCursor, AgendaEntry, AppointmentRow, AppointmentVersionRow, Occupancy};
use super::slot::{Overlap, Slot};
use crate::base::id::{AppointmentId, PatientId};
use crate::base::planted::{Bug, planted};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::View;
use crate::clinic::directory::{DirectoryEntry, DirectoryEntryId};
use crate::clinic::patients;
use crate::clinic::scan::paged;
use crate::model::level::{LEVEL_8, level};
use crate::model::limits::reject_if;
use crate::model::outcome::{Rejection, Resource};
use crate::model::row::ViewResult;
use crate::model::rule::RuleError;
use crate::model::values::AppointmentState;

/// Free times are offered on the half hour, and wherever a gap begins.
const STEP_MS: i64 = 30 * MINUTE_MS;
const MINUTE_MS: i64 = 60_000;

/// The booking or block that conflicts with a slot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SlotConflict {
    /// The professional, room or patient that is busy.
    pub resource: Resource,
    /// The id of the booking or block.
    pub holder: AppointmentId,
    pub until: ClusterTime,
}

/// Whether the unit, the professional or the room of a slot was retired before the slot's end.
pub fn is_slot_retired(view: &dyn View, slot: &Slot) -> ViewResult<bool> {
    let entries = directory_entries(view, slot)?.map(|(_, entry)| entry);
    Ok(entries.iter().flatten().any(|entry| is_retired_before_end(entry, slot)))
}

/// Rejects an unknown or retired unit, professional or room, and a room of another unit.
pub(super) fn check_directory_entries(view: &dyn View, slot: &Slot) -> Result<(), RuleError> {
    for (place, entry) in directory_entries(view, slot)? {
        let entry = entry.ok_or(Rejection::Unknown { what: place.kind() })?;
        reject_if(matches!(place, DirectoryEntryId::Room(_)) && entry.unit != slot.unit, Rejection::WrongUnit)?;
        reject_if(is_retired_before_end(&entry, slot), Rejection::Retired { what: place.kind() })?;
    }
    Ok(())
}

/// Slots that end before the retirement stay valid, so that the past can still be imported and corrected.
fn is_retired_before_end(entry: &DirectoryEntry, slot: &Slot) -> bool {
    entry.retired_at.is_some_and(|at| at < slot.interval.end)
}

fn directory_entries(view: &dyn View, slot: &Slot) -> ViewResult<[(DirectoryEntryId, Option<DirectoryEntry>); 3]> {
    use DirectoryEntryId::{Practitioner, Room, Unit};
    let read = |place: DirectoryEntryId| place.load_entry(view).map(|entry| (place, entry));
    Ok([read(Unit(slot.unit))?, read(Practitioner(slot.practitioner))?, read(Room(slot.room))?])
}

/// Rejects the command if another booking or a block occupies the slot. `except` is the booking that is being changed.
pub(super) fn check_slot_is_free(
    view: &dyn View,
    slot: &Slot,
    patient: PatientId,
    overlap: &Overlap,
    except: Option<AppointmentId>,
) -> Result<(), RuleError> {
    match first_conflict(view, slot, Some(patient), overlap, except)? {
        Some(SlotConflict { resource, holder, .. }) => Err(Rejection::SlotTaken { resource, holder }.into()),
        None => Ok(()),
    }
}

/// Finds the first conflict with `slot`. The order is fixed (professional, room, patient), so every replica reports the same
/// holder.
///
/// # Errors
/// The rows cannot be read.
pub fn first_conflict(
    view: &dyn View,
    slot: &Slot,
    patient: Option<PatientId>,
    overlap: &Overlap,
    except: Option<AppointmentId>,
) -> ViewResult<Option<SlotConflict>> {
    let shared = [Resource::Practitioner(slot.practitioner), Resource::Room(slot.room)];
    let shared = shared.into_iter().filter(|_| *overlap == Overlap::Refuse);
    let registrations = patient.map(|patient| patients::rows::merged_registrations(view, patient)).transpose()?;
    for resource in shared.chain(registrations.into_iter().flatten().map(Resource::Patient)) {
        let is_skipped = match resource {
            Resource::Room(_) => planted(Bug::OverlapRoom),
            Resource::Practitioner(_) => planted(Bug::OverlapProfessional),
            Resource::Patient(_) => planted(Bug::OverlapPatient),
        };
        if is_skipped {
            continue;
        }
        let block =
            overlapping_blocks(view, resource, slot.interval)?.first().map(|block| (block.id, block.during.end));
        let booking = first_overlapping_booking(view, resource, slot.interval, except)?
            .map(|entry| (entry.appointment, entry.end));
        if let Some((holder, until)) = booking.or(block) {
            return Ok(Some(SlotConflict { resource, holder, until }));
        }
    }
    Ok(None)
}

/// Lists the free start times within `hours` for a booking with the professional, room and length of `slot`.
///
/// # Errors
/// The rows cannot be read.
pub fn free_start_times(
    view: &dyn View,
    slot: &Slot,
    hours: Interval,
    patient: Option<PatientId>,
    except: Option<AppointmentId>,
) -> ViewResult<Vec<ClusterTime>> {
    let multiple_from = |ms: i64, step: i64| (ms + step - 1).div_euclid(step) * step;
    let length_ms = slot.interval.length_ms();
    let mut start_ms = hours.start.millis();
    let mut free = Vec::new();
    while start_ms + length_ms <= hours.end.millis() {
        let [start, end] = [start_ms, start_ms + length_ms].map(ClusterTime::saturating_from_millis);
        let candidate = Slot { interval: Interval { start, end }, ..*slot };
        if is_slot_retired(view, &candidate)? {
            break;
        }
        start_ms = match first_conflict(view, &candidate, patient, &Overlap::Refuse, except)? {
            Some(SlotConflict { until, .. }) => multiple_from(until.millis().max(start_ms + 1), MINUTE_MS),
            None => {
                free.push(start);
                multiple_from(start_ms + 1, STEP_MS)
            }
        };
    }
    Ok(free)
}

/// Bookings read per page while searching for conflicts.
const CONFLICTS_PAGE: usize = 64;

/// Lists the bookings that prevent restoring booking `id` to the version `target`. The order is professional, room, patient, and by
/// start time within each.
///
/// An *encaixe* conflicts only for its patient: it was allowed to overlap, perhaps with this very booking. From format level 8
/// on, blocks and the patient's other registrations count too, unless the booking already holds that slot.
///
/// # Errors
/// The rows cannot be read.
pub fn booking_restore_conflicts(
    view: &dyn View,
    id: AppointmentId,
    patient: PatientId,
    target: &AppointmentVersionRow,
) -> ViewResult<Vec<(Resource, AppointmentId)>> {
    let Slot { practitioner, room, interval, .. } = target.slot;
    let mut conflicts = Vec::new();
    let is_new_slot =
        level(view)? >= LEVEL_8 && needs_free_slot(rows::appointment(view, id)?.as_ref(), &target.slot, target.state);
    let registrations = if is_new_slot { patients::rows::merged_registrations(view, patient)? } else { vec![patient] };
    let shared = [Resource::Practitioner(practitioner), Resource::Room(room)];
    for resource in shared.into_iter().chain(registrations.into_iter().map(Resource::Patient)) {
        let is_shared = !matches!(resource, Resource::Patient(_));
        if is_shared && target.encaixe.is_some() {
            continue;
        }
        if is_new_slot {
            conflicts.extend(overlapping_blocks(view, resource, interval)?.iter().map(|block| (resource, block.id)));
        }
        let read_page =
            |after, limit| rows::agenda_index_entries(view, resource.into(), Occupancy::Held, interval, after, limit);
        let cursor_of = |last: &AgendaEntry| AgendaCursor { start: last.start, appointment: last.appointment };
        for entry in paged(CONFLICTS_PAGE, read_page, cursor_of) {
            let holder = entry?.appointment;
            let is_encaixe = || Ok(rows::appointment(view, holder)?.is_some_and(|row| row.encaixe.is_some()));
            if holder != id && !(is_shared && is_encaixe()?) {
                conflicts.push((resource, holder));
            }
        }
    }
    Ok(conflicts)
}

/// Whether the change makes the booking hold a slot that it does not hold yet. Only then must the slot be free.
pub fn needs_free_slot(before: Option<&AppointmentRow>, slot: &Slot, state: AppointmentState) -> bool {
    let holds_it = before.is_some_and(|row| row.slot == *slot && Occupancy::for_state(row.state) == Occupancy::Held);
    Occupancy::for_state(state) == Occupancy::Held && !holds_it
}
