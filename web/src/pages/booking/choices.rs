//! What the form of a booking offers beyond the unit's own directory: visiting professionals, a room, and free times.

use crate::fields::id_text;
use crate::pages::directory::{Directory, Entry};
use crate::pages::places::Places;
use crate::pages::{grid, occupancy};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::when;
use futures_util::TryStreamExt as _;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_client::words::fold;
use plantao_proto::public::v1;
use std::ops::Range;

/// Free times are offered on the half hour, and wherever a gap begins.
const STEP_MINUTES: i64 = 30;

#[derive(Default)]
pub(super) struct Choices {
    /// The professionals of other units, each with that unit's name.
    pub(super) guests: Vec<Entry>,
    /// "Eduardo Rocha, terça, 22 de dezembro"; empty until a professional is chosen.
    pub(super) free_of: String,
    pub(super) free: Vec<String>,
}

/// Minutes of the day in which a professional or a room is taken.
struct Busy {
    professional: String,
    room: String,
    minutes: Range<i64>,
}

impl Choices {
    /// Also suggests the fields `profissional` and `sala`. It never picks one of several professionals.
    pub(super) async fn suggest(visit: &mut Visit, directory: &Directory, day: Date) -> Result<Self, Problem> {
        let mut choices = Self { guests: guests(visit).await?, ..Self::default() };
        // A year that the node refuses must not cost the person the form.
        let busy = busy(visit, day).await.unwrap_or_default();
        let fields = &mut visit.call.fields;
        if let [only] = directory.professionals.as_slice()
            && !fields.has("profissional")
        {
            fields.replace("profissional", &only.id);
        }
        let professional = fields.get("profissional").to_owned();
        if !directory.rooms.iter().any(|room| room.has_id(fields.get("sala"))) {
            fields.replace("sala", likely_room(&directory.rooms, &professional, &busy));
        }
        let Some(entry) = directory.professionals.iter().chain(&choices.guests).find(|one| one.id == professional)
        else {
            return Ok(choices);
        };
        choices.free_of = format!("{}, {}", entry.name, visit.zone.spoken(day));
        let taken = busy.into_iter().filter(|one| one.professional == professional || one.room == fields.get("sala"));
        let gaps = grid::gaps(grid::hours_left(&visit.zone, day), taken.map(|one| one.minutes).collect());
        let length = i64::from(fields.parsed::<u16>("minutos").unwrap_or(30));
        choices.free = gaps.into_iter().flat_map(|gap| starts(gap, length)).map(when::clock).collect();
        Ok(choices)
    }
}

async fn guests(visit: &Visit) -> Result<Vec<Entry>, Problem> {
    let places = Places::of(visit).await?;
    let request = v1::ListPractitionersRequest { read: Some(LOCAL), ..Default::default() };
    let all: Vec<v1::Practitioner> = visit.cluster.practitioners(request).try_collect().await?;
    let mut guests = Vec::new();
    for one in all.into_iter().filter(|one| one.unit_id != visit.unit.id && one.retired_ms == 0) {
        let (id, name) = (id_text(&one.id), format!("{} ({})", one.name, places.name(&one.unit_id)));
        guests.push(Entry {
            id,
            name,
            resource: v1::Resource { kind: v1::ResourceKind::Practitioner.into(), id: one.id },
        });
    }
    guests.sort_by_cached_key(|entry| fold(&entry.name));
    Ok(guests)
}

/// A booking that is being moved does not stand in its own way.
async fn busy(visit: &Visit, day: Date) -> Result<Vec<Busy>, Problem> {
    let during = visit.zone.days(day, 1)?;
    let minutes = |start_ms, end_ms| visit.zone.minute(day, start_ms)..visit.zone.minute(day, end_ms);
    let mut busy = Vec::new();
    for booking in occupancy::bookings(visit, during.clone()).await? {
        if let Some(slot) = booking.slot.filter(|_| id_text(&booking.id) != visit.call.fields.get("id")) {
            let (professional, room) = (id_text(&slot.practitioner_id), id_text(&slot.room_id));
            busy.push(Busy { professional, room, minutes: minutes(slot.start_ms, slot.end_ms) });
        }
    }
    for block in occupancy::blocks(visit, during).await? {
        let (resource, minutes) = (block.resource.unwrap_or_default(), minutes(block.start_ms, block.end_ms));
        let id = id_text(&resource.id);
        busy.push(match resource.kind() {
            v1::ResourceKind::Room => Busy { professional: String::new(), room: id, minutes },
            _ => Busy { professional: id, room: String::new(), minutes },
        });
    }
    Ok(busy)
}

/// The room in which the professional works that day, else the one that is taken least.
fn likely_room(rooms: &[Entry], professional: &str, busy: &[Busy]) -> String {
    let rank = |room: &&Entry| {
        let uses: Vec<&Busy> = busy.iter().filter(|one| one.room == room.id).collect();
        let is_usual = !professional.is_empty() && uses.iter().any(|one| one.professional == professional);
        (!is_usual, uses.iter().map(|one| one.minutes.end - one.minutes.start).sum::<i64>())
    };
    rooms.iter().min_by_key(rank).map(|room| room.id.clone()).unwrap_or_default()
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
