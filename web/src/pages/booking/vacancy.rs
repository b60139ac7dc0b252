//! What one day of the unit has free, as far as this person may see. The node decides each booking, and also knows other units.

use crate::fields::id_text;
use crate::pages::directory::Entry;
use crate::pages::{grid, occupancy};
use crate::problem::Problem;
use crate::visit::Visit;
use axum::body::Bytes;
use jiff::civil::Date;
use plantao_proto::public::v1;
use std::collections::BTreeSet;
use std::ops::Range;

/// Free times are offered on the half hour, and wherever a gap begins.
const STEP_MINUTES: i64 = 30;

/// What the unit's own agenda does not tell about free times.
pub(in crate::pages) struct Around {
    /// A booking that is being moved, or sent again, does not stand in its own way. Empty for none.
    pub(in crate::pages) moved: Bytes,
    /// A booking that is known to stand in the way, perhaps in another unit.
    pub(in crate::pages) elsewhere: Option<v1::Slot>,
}

pub(super) struct Vacancy {
    /// Minutes of the day, as all times here.
    open: Range<i64>,
    busy: Vec<Busy>,
    /// The slot of [`Around::moved`], if that booking exists.
    pub(super) own: Option<v1::Slot>,
}

/// A booking or a block.
struct Busy {
    id: Bytes,
    /// The ids of its professional, its room and its patient.
    holds: Vec<String>,
    minutes: Range<i64>,
}

impl Vacancy {
    pub(super) async fn of(visit: &Visit, day: Date, around: &Around) -> Result<Self, Problem> {
        let during = visit.zone.days(day, 1)?;
        let minutes = |start_ms, end_ms| visit.zone.minute(day, start_ms)..visit.zone.minute(day, end_ms);
        let mut bookings = occupancy::bookings_in_all_units(visit, during.clone()).await?;
        let own = bookings.extract_if(.., |one| one.id == around.moved).find_map(|own| own.slot);
        bookings.push(v1::Appointment { slot: around.elsewhere.clone(), ..Default::default() });
        let mut busy = Vec::from_iter(bookings.into_iter().filter_map(|booking| {
            let slot = booking.slot?;
            let holds = [slot.practitioner_id, slot.room_id, booking.patient_id].map(|id| id_text(&id)).into();
            Some(Busy { id: booking.id, holds, minutes: minutes(slot.start_ms, slot.end_ms) })
        }));
        for block in occupancy::blocks(visit, during).await? {
            let holds = vec![id_text(&block.resource.unwrap_or_default().id)];
            busy.push(Busy { id: block.id, holds, minutes: minutes(block.start_ms, block.end_ms) });
        }
        Ok(Self { open: grid::hours_left(&visit.zone, day), busy, own })
    }

    /// The booking or the block that holds a person or a room in these minutes.
    pub(super) fn holder(&self, id: &str, minutes: &Range<i64>) -> Option<&Bytes> {
        self.uses(id).find(|one| one.minutes.start < minutes.end && minutes.start < one.minutes.end).map(|one| &one.id)
    }

    /// The free ones first. Of those, the room in which the professional works that day, and else the one that is taken least.
    pub(super) fn ranked<'a>(&self, rooms: &'a [Entry], professional: &str, minutes: &Range<i64>) -> Vec<&'a Entry> {
        let mut rooms = Vec::from_iter(rooms);
        rooms.sort_by_cached_key(|room| {
            let is_usual = self.uses(professional).any(|one| one.holds.contains(&room.id));
            let taken: i64 = self.uses(&room.id).map(|one| one.minutes.end - one.minutes.start).sum();
            (self.holder(&room.id, minutes).is_some(), !is_usual, taken)
        });
        rooms
    }

    /// When a booking of this length can begin, with all these people and in any of these rooms.
    pub(super) fn starts(&self, people: &[&str], rooms: &[&str], length: i64) -> Vec<i64> {
        let gaps = rooms.iter().flat_map(|room| {
            let taken = people.iter().chain([room]).flat_map(|id| self.uses(id));
            grid::gaps(self.open.clone(), taken.map(|one| one.minutes.clone()).collect())
        });
        BTreeSet::from_iter(gaps.flat_map(|gap| starts(gap, length))).into_iter().collect()
    }

    fn uses(&self, id: &str) -> impl Iterator<Item = &Busy> {
        self.busy.iter().filter(move |one| !id.is_empty() && one.holds.iter().any(|held| held == id))
    }
}

/// The minutes at which a booking of this length can begin in the gap.
fn starts(gap: Range<i64>, length: i64) -> impl Iterator<Item = i64> {
    let next = |start: &i64| Some(start + STEP_MINUTES - start % STEP_MINUTES);
    std::iter::successors(Some(gap.start), next).take_while(move |start| start + length.max(1) <= gap.end)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_free_time_is_offered_only_if_the_booking_fits() {
        assert_eq!(super::starts(495..600, 45).collect::<Vec<_>>(), [495, 510, 540]);
    }
}
