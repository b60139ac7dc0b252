//! Whether a slot is there and free.

use super::rows::{self, AgendaCursor, AppointmentVersionRow, Occupancy};
use super::slot::{Overlap, Slot};
use crate::directory::{Entry, EntryId};
use crate::id::{AppointmentId, PatientId};
use crate::outcome::{Rejection, Resource};
use crate::patients;
use crate::planted::{Bug, planted};
use crate::rule::Stop;
use crate::time::{ClusterTime, Interval};
use crate::view::{View, ViewFault};

/// The earliest held booking of a resource that overlaps an interval, other than `except`. Of two that start together,
/// that with the smaller id.
pub fn first_overlap(
    view: &dyn View,
    resource: Resource,
    interval: Interval,
    except: Option<AppointmentId>,
) -> Result<Option<AppointmentId>, ViewFault> {
    let interval = match planted(Bug::ClosedInterval) {
        true => Interval { end: ClusterTime::saturating_from_millis(interval.end.millis() + 1), ..interval },
        false => interval,
    };
    // `except` may be the first of them.
    let first = rows::agenda_entries(view, resource.into(), Occupancy::Held, interval, None, 2)?;
    Ok(first.iter().map(|entry| entry.appointment).find(|id| Some(*id) != except))
}

/// Whether the unit, the professional or the room of a slot was retired before the slot's end.
pub fn is_retired(view: &dyn View, slot: &Slot) -> Result<bool, ViewFault> {
    let entries = places(view, slot)?.map(|(_, entry)| entry);
    Ok(entries.iter().flatten().any(|entry| is_retired_during(entry, slot)))
}

/// Refuses a unit, professional or room that is not known or retired, and a room of another unit.
pub(super) fn check_places(view: &dyn View, slot: &Slot) -> Result<(), Stop> {
    for (place, entry) in places(view, slot)? {
        let entry = entry.ok_or(Rejection::Unknown { what: place.what() })?;
        if matches!(place, EntryId::Room(_)) && entry.unit != slot.unit {
            return Err(Rejection::WrongUnit.into());
        }
        if is_retired_during(&entry, slot) {
            return Err(Rejection::Retired { what: place.what() }.into());
        }
    }
    Ok(())
}

/// Earlier slots stay possible, so that the past can still be imported and corrected.
fn is_retired_during(entry: &Entry, slot: &Slot) -> bool {
    entry.retired_at.is_some_and(|at| at < slot.interval.end)
}

fn places(view: &dyn View, slot: &Slot) -> Result<[(EntryId, Option<Entry>); 3], ViewFault> {
    let read = |place: EntryId| place.read(view).map(|entry| (place, entry));
    Ok([
        read(EntryId::Unit(slot.unit))?,
        read(EntryId::Practitioner(slot.practitioner))?,
        read(EntryId::Room(slot.room))?,
    ])
}

/// The professional is asked first, then the room, then the patient, so that every replica names the same holder.
pub(super) fn check_vacancy(
    view: &dyn View,
    slot: &Slot,
    patient: PatientId,
    overlap: &Overlap,
    except: Option<AppointmentId>,
) -> Result<(), Stop> {
    let shared = [Resource::Practitioner(slot.practitioner), Resource::Room(slot.room)];
    let shared = shared.into_iter().filter(|_| *overlap == Overlap::Refuse);
    for resource in shared.chain(patients::rows::same_person(view, patient)?.into_iter().map(Resource::Patient)) {
        let is_spared = match resource {
            Resource::Room(_) => planted(Bug::OverlapRoom),
            Resource::Practitioner(_) => planted(Bug::OverlapProfessional),
            Resource::Patient(_) => planted(Bug::OverlapPatient),
        };
        if is_spared {
            continue;
        }
        let block = super::blocks(view, resource, slot.interval)?.first().map(|block| block.id);
        if let Some(holder) = first_overlap(view, resource, slot.interval, except)?.or(block) {
            return Err(Rejection::SlotTaken { resource, holder }.into());
        }
    }
    Ok(())
}

/// Bookings that one search for holders reads at a time.
const HOLDERS_PAGE: usize = 64;

/// The bookings that stand in the way of an earlier version of booking `id`: none of them may hold its slot when it comes
/// back. Professional first, then room, then patient, each by start.
///
/// An *encaixe* stands in the way of its patient alone. It was allowed to share that time, perhaps with this very booking.
///
/// # Errors
/// The rows cannot be read.
pub fn holders(
    view: &dyn View,
    id: AppointmentId,
    patient: PatientId,
    then: &AppointmentVersionRow,
) -> Result<Vec<(Resource, AppointmentId)>, ViewFault> {
    let Slot { practitioner, room, interval, .. } = then.slot;
    let mut found = Vec::new();
    for resource in [Resource::Practitioner(practitioner), Resource::Room(room), Resource::Patient(patient)] {
        let is_shared = !matches!(resource, Resource::Patient(_));
        if is_shared && then.encaixe.is_some() {
            continue;
        }
        let mut after = None;
        loop {
            let page = rows::agenda_entries(view, resource.into(), Occupancy::Held, interval, after, HOLDERS_PAGE)?;
            for entry in page.iter().filter(|entry| entry.appointment != id) {
                let is_encaixe =
                    || Ok(rows::appointment(view, entry.appointment)?.is_some_and(|row| row.encaixe.is_some()));
                if !(is_shared && is_encaixe()?) {
                    found.push((resource, entry.appointment));
                }
            }
            match page.last() {
                Some(last) if page.len() == HOLDERS_PAGE => {
                    after = Some(AgendaCursor { start: last.start, appointment: last.appointment });
                }
                _ => break,
            }
        }
    }
    Ok(found)
}
