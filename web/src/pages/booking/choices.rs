//! What the form of a booking offers beyond the unit's own directory: visiting professionals, a room, and free times.

use crate::fields::id_text;
use crate::pages::directory::{Directory, Entry};
use crate::pages::places::Places;
use crate::pages::{grid, occupancy};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::when;
use axum::body::Bytes;
use futures_util::TryStreamExt as _;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_client::words::fold;
use plantao_proto::public::v1;
use std::ops::Range;

/// Free times are offered on the half hour, and wherever a gap begins.
const STEP_MINUTES: i64 = 30;

#[derive(Default)]
pub(in crate::pages) struct Choices {
    /// The professionals of other units, each with that unit's name.
    pub(in crate::pages) guests: Vec<Entry>,
    /// "Eduardo Rocha, terça, 22 de dezembro"; empty until a professional is chosen.
    pub(in crate::pages) free_of: String,
    pub(in crate::pages) free: Vec<String>,
}

/// What the unit's own agenda does not tell about free times.
pub(in crate::pages) struct Around {
    /// A booking that is being moved does not stand in its own way. Empty for none.
    pub(in crate::pages) moved: Bytes,
    /// A booking that is known to stand in the way, perhaps in another unit.
    pub(in crate::pages) elsewhere: Option<v1::Slot>,
}

/// Minutes of the day in which a professional or a room is taken.
struct Busy {
    professional: String,
    room: String,
    minutes: Range<i64>,
}

impl Choices {
    /// Also suggests the fields `profissional` and `sala`. It never picks one of several professionals.
    pub(in crate::pages) async fn suggest(
        visit: &mut Visit,
        directory: &Directory,
        day: Date,
        around: &Around,
    ) -> Result<Self, Problem> {
        let mut choices = Self { guests: guests(visit).await?, ..Self::default() };
        // A year that the node refuses must not cost the person the form.
        let busy = busy(visit, day, around).await.unwrap_or_default();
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
        let length = i64::from(fields.parsed::<u16>("minutos").unwrap_or(30));
        let open = grid::hours_left(&visit.zone, day);
        choices.free =
            free(open, busy, [&professional, fields.get("sala")], length).into_iter().map(when::clock).collect();
        Ok(choices)
    }
}

/// The minutes of `day` at which a booking can begin that has the professional, the room and the length of `like`.
pub(in crate::pages) async fn free_starts(
    visit: &Visit,
    like: &v1::Slot,
    day: Date,
    around: &Around,
) -> Result<Vec<i64>, Problem> {
    let (professional, room) = (id_text(&like.practitioner_id), id_text(&like.room_id));
    let (busy, length) = (busy(visit, day, around).await?, (like.end_ms - like.start_ms) / 60_000);
    Ok(free(grid::hours_left(&visit.zone, day), busy, [&professional, &room], length))
}

fn free(open: Range<i64>, busy: Vec<Busy>, [professional, room]: [&str; 2], length: i64) -> Vec<i64> {
    let taken = busy.into_iter().filter(|one| one.professional == professional || one.room == room);
    grid::gaps(open, taken.map(|one| one.minutes).collect()).into_iter().flat_map(|gap| starts(gap, length)).collect()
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

async fn busy(visit: &Visit, day: Date, around: &Around) -> Result<Vec<Busy>, Problem> {
    let during = visit.zone.days(day, 1)?;
    let minutes = |start_ms, end_ms| visit.zone.minute(day, start_ms)..visit.zone.minute(day, end_ms);
    let mut busy = Vec::new();
    let bookings = occupancy::bookings(visit, during.clone()).await?;
    let staying = bookings.into_iter().filter(|booking| booking.id != around.moved).filter_map(|booking| booking.slot);
    for slot in staying.chain(around.elsewhere.clone()) {
        let (professional, room) = (id_text(&slot.practitioner_id), id_text(&slot.room_id));
        busy.push(Busy { professional, room, minutes: minutes(slot.start_ms, slot.end_ms) });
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
