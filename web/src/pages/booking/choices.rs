//! What the form of a booking offers beyond the unit's own directory: visiting professionals, a room, and free times.

pub(in crate::pages) use super::vacancy::Around;
use super::vacancy::Vacancy;
use crate::fields::id_text;
use crate::pages::directory::{Directory, Entry};
use crate::pages::occupancy;
use crate::pages::places::Places;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::when;
use futures_util::TryStreamExt as _;
use jiff::civil::{Date, Time};
use plantao_client::services::LOCAL;
use plantao_client::words::fold;
use plantao_proto::public::v1;

const NEAREST_MAX: usize = 3;

#[derive(Default)]
pub(in crate::pages) struct Choices {
    /// The professionals of other units, each with that unit's name.
    pub(in crate::pages) guests: Vec<Entry>,
    /// "Eduardo Rocha, terça, 22 de dezembro"; empty until a professional is chosen.
    pub(in crate::pages) free_of: String,
    pub(in crate::pages) free: Vec<String>,
    /// The form may leave the room open.
    pub(in crate::pages) finds_room: bool,
    /// After a conflict: the id and the name of each other room that is free at the typed time.
    pub(in crate::pages) other_rooms: Vec<(String, String)>,
}

impl Choices {
    /// Also suggests the fields `profissional` and `sala`. It never picks one of several professionals.
    pub(in crate::pages) async fn suggest(
        visit: &mut Visit,
        directory: &Directory,
        day: Date,
        around: &Around,
    ) -> Result<Self, Problem> {
        let finds_room = !visit.call.fields.has("id");
        let mut choices = Self { guests: guests(visit).await?, finds_room, ..Self::default() };
        // A year that the node refuses must not cost the person the form.
        let Ok(vacancy) = Vacancy::of(visit, day, around).await else { return Ok(choices) };
        let fields = &mut visit.call.fields;
        if let [only] = directory.professionals.as_slice()
            && !fields.has("profissional")
        {
            fields.replace("profissional", &only.id);
        }
        let professional = fields.get("profissional").to_owned();
        let length = i64::from(fields.parsed::<u16>("minutos").unwrap_or(30));
        let start =
            fields.parsed("hora").map_or(0, |time: Time| i64::from(time.hour()) * 60 + i64::from(time.minute()));
        let typed = start..start + length;
        let rooms = vacancy.ranked(&directory.rooms, &professional, &typed);
        if !directory.rooms.iter().any(|room| room.has_id(fields.get("sala"))) {
            fields.replace("sala", rooms.first().filter(|_| !finds_room).map_or("", |room| &room.id));
        }
        let Some(entry) = directory.professionals.iter().chain(&choices.guests).find(|one| one.id == professional)
        else {
            return Ok(choices);
        };
        choices.free_of = format!("{}, {}", entry.name, visit.zone.spoken(day));
        let (people, room) = ([professional.as_str(), fields.get("paciente")], fields.get("sala"));
        let allowed =
            Vec::from_iter(rooms.iter().map(|one| one.id.as_str()).filter(|id| room.is_empty() || *id == room));
        let mut starts = vacancy.starts(&people, &allowed, length);
        if let Some(problem) = visit.call.problem.as_mut().filter(|problem| problem.fix == occupancy::OTHER_TIME) {
            let is_free = |id: &str| vacancy.holder(id, &typed).is_none();
            let others =
                rooms.iter().filter(|other| !is_free(room) && people.into_iter().all(is_free) && is_free(&other.id));
            choices.other_rooms = others.map(|other| (other.id.clone(), other.name.clone())).collect();
            starts.retain(|other| *other != start);
            problem.fix = remedy(&choices.other_rooms, starts.clone(), start);
        }
        choices.free = starts.into_iter().map(when::clock).collect();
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
    Ok(Vacancy::of(visit, day, around).await?.starts(
        &[&professional],
        &[&room],
        (like.end_ms - like.start_ms) / 60_000,
    ))
}

fn remedy(rooms: &[(String, String)], mut starts: Vec<i64>, wanted: i64) -> String {
    starts.sort_by_key(|start| start.abs_diff(wanted));
    starts.truncate(NEAREST_MAX);
    starts.sort_unstable();
    match (rooms.first(), Vec::from_iter(starts.into_iter().map(when::clock)).join(", ")) {
        (Some((_, room)), _) => format!("Nada foi alterado. {room} está livre neste horário."),
        (None, times) if times.is_empty() => "Nada foi alterado. Escolha outro dia ou outro profissional.".to_owned(),
        (None, times) => format!("Nada foi alterado. Horários livres mais próximos: {times}."),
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
