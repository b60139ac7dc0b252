//! The choices that a booking's form offers beyond the unit's directory: guest professionals, a room, and free times.

use super::vacancy::{DayVacancies, VacancySubject, is_free, nearest_start_times};
use crate::common::fields::id_text;
use crate::common::problem::Problem;
use crate::pages::agenda::occupancy;
use crate::pages::shared::directory::{Directory, DirectoryEntry, entry, list_professionals};
use crate::pages::shared::units::UnitDirectory;
use crate::pages::shared::words::join_parts;
use crate::session::staff_request::StaffRequest;
use jiff::civil::{Date, Time};
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::public::v1;

const NEAREST_MAX: usize = 3;

#[derive(Default)]
pub(crate) struct BookingChoices {
    /// The professionals of other units, each with that unit's name.
    pub(crate) guests: Vec<DirectoryEntry>,
    /// "Eduardo Rocha, terça, 22 de dezembro"; empty until a professional is chosen.
    pub(crate) free_of: String,
    pub(crate) free: Vec<String>,
    /// After a conflict: the id and the name of each other room that is free at the typed time.
    pub(crate) other_rooms: Vec<(String, String)>,
}

impl BookingChoices {
    /// Computes the choices, and prefills the fields `profissional` and `sala`. Never picks one of several professionals.
    pub(crate) async fn load_and_prefill(
        req: &mut StaffRequest,
        directory: &Directory,
        day: Date,
        subject: &VacancySubject,
    ) -> Result<Self, Problem> {
        let mut choices = Self { guests: guest_practitioners(req).await?, ..Self::default() };
        if let [only] = directory.professionals.as_slice()
            && !req.http.fields.has("profissional")
        {
            req.http.fields.replace("profissional", &only.id);
        }
        let fields = &req.http.fields;
        let mut everybody = directory.professionals.iter().chain(&choices.guests);
        let professional = everybody.find(|one| one.has_id(fields.get("profissional")));
        // An invalid year must not fail the page, or the person would lose the form.
        let start_ms = req.zone.to_instant_ms(day, fields.parsed("hora").unwrap_or(Time::MIN));
        let (Some(professional), Ok(start_ms)) = (professional, start_ms) else {
            return Ok(choices);
        };
        let room = directory.rooms.iter().find(|room| room.has_id(fields.get("sala")));
        let mut wanted = v1::Slot {
            unit_id: req.unit.id.clone(),
            practitioner_id: professional.resource.id.clone(),
            room_id: room.map(|room| room.resource.id.clone()).unwrap_or_default(),
            start_ms,
            end_ms: start_ms + i64::from(fields.parsed::<u16>("minutos").unwrap_or(30)) * 60_000,
        };
        let Ok(vacancy) = DayVacancies::fetch(req, &wanted, subject).await else { return Ok(choices) };
        let is_taken = vacancy.rooms.iter().any(|room| room.room_id == wanted.room_id && !is_free(room));
        // When a booking is moved, nobody has chosen its room, so a fully booked room must not hide the other rooms' free times.
        if fields.has("id") && vacancy.starts_ms(&wanted.room_id).is_empty() {
            wanted.room_id.clear();
            req.http.fields.replace("sala", "");
        }
        let room_name = room.filter(|_| !wanted.room_id.is_empty()).map_or("", |room| &room.name);
        choices.free_of = join_parts(&[&format!("{}, {}", professional.name, req.zone.long_date(day)), room_name]);
        let starts_ms = vacancy.starts_ms(&wanted.room_id);
        let clocks = |starts_ms: Vec<i64>| Vec::from_iter(starts_ms.into_iter().map(|ms| req.zone.clock_time(ms)));
        if let Some(problem) = req.http.problem.as_mut().filter(|problem| problem.fix == occupancy::OTHER_TIME) {
            let others = vacancy.rooms.iter().filter(|room| is_taken && is_free(room));
            choices.other_rooms =
                others.map(|room| (id_text(&room.room_id), directory.name(&room.room_id).to_owned())).collect();
            let nearest = clocks(nearest_start_times(starts_ms.clone(), start_ms, NEAREST_MAX));
            problem.fix = conflict_advice(&choices.other_rooms, &nearest);
        }
        choices.free = clocks(starts_ms);
        Ok(choices)
    }
}

fn conflict_advice(rooms: &[(String, String)], times: &[String]) -> String {
    match (rooms.first(), times) {
        (Some((_, room)), _) => format!("Nada foi alterado. {room} está livre neste horário."),
        (None, []) => "Nada foi alterado. Escolha outro dia ou outro profissional.".to_owned(),
        (None, _) => format!("Nada foi alterado. Horários livres mais próximos: {}.", times.join(", ")),
    }
}

async fn guest_practitioners(req: &StaffRequest) -> Result<Vec<DirectoryEntry>, Problem> {
    let places = UnitDirectory::read(req).await?;
    let all = list_professionals(req).await?;
    let mut guests = Vec::new();
    for one in all.into_iter().filter(|one| one.unit_id != req.unit.id && one.retired_ms == 0) {
        let name = format!("{} ({})", one.name, places.name(&one.unit_id));
        guests.push(entry(v1::ResourceKind::Practitioner, one.id, name));
    }
    guests.sort_by_cached_key(|guest| fold_case_and_accents(&guest.name));
    Ok(guests)
}
