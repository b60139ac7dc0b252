//! The sessions that a new booking's form asks for, each with a room. A person sees a series before it is booked.

use super::vacancy::{Around, Vacancy};
use super::write::typed_slot;
use crate::pages::directory::{Directory, Entry};
use crate::pages::{occupancy, odd_day};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::when;
use axum::body::Bytes;
use data_encoding::HEXLOWER;
use jiff::Span;
use jiff::civil::Date;
use plantao_client::images::sha256_of;
use plantao_proto::public::v1::{self, ResourceKind};
use std::ops::Range;

/// A year of weekly sessions.
const SESSIONS_MAX: u8 = 52;
const WEEKS_APART_MAX: u8 = 26;

pub(super) struct Series {
    pub(super) sessions: Vec<Session>,
    /// Stands for what the preview shows. Its form sends it back, so a change by anybody brings a new preview.
    pub(super) digest: String,
}

pub(super) struct Session {
    pub(super) id: Bytes,
    pub(super) day: Date,
    pub(super) slot: v1::Slot,
    pub(super) room: String,
    /// Why the form's time is taken on this day; empty if it is free.
    pub(super) conflict: String,
    pub(super) substitutes: Vec<String>,
    /// It has a conflict, and the person has chosen no substitute.
    pub(super) stays_out: bool,
    /// This form has booked it before.
    pub(super) exists: bool,
    pub(super) is_encaixe: bool,
}

impl Series {
    pub(super) async fn plan(visit: &Visit) -> Result<Self, Problem> {
        let (fields, days, directory) = (&visit.call.fields, session_days(visit)?, Directory::of(visit).await?);
        let mut shown = ["hora", "minutos", "profissional"].map(|name| fields.get(name)).join(" ");
        let mut sessions = Vec::new();
        for (nth, day) in (0..=u8::MAX).zip(days.iter().copied()) {
            let (id, slot) = (fields.nth_new_id(nth)?, typed_slot(visit, day)?);
            let (room, conflict, substitutes) = Default::default();
            let mut session = Session {
                id,
                day,
                slot,
                room,
                conflict,
                substitutes,
                stays_out: false,
                exists: false,
                is_encaixe: nth == 0 && fields.has("encaixe"),
            };
            if days.len() > 1 || !fields.has("sala") {
                let vacancy = Vacancy::of(visit, day, &Around { moved: session.id.clone(), elsewhere: None }).await?;
                if days.len() > 1 {
                    session.look_for_conflict(visit, &vacancy, &directory.rooms).await?;
                }
                // The first session shows whether the form was changed since. The others stay as they were booked.
                if let Some(own) = vacancy.own.clone().filter(|_| nth > 0) {
                    (session.slot, session.stays_out) = (own, false);
                }
                session.exists = vacancy.own.is_some();
                session.choose_room(visit, &vacancy, &directory.rooms)?;
            }
            shown += &format!(" {day} {}", if session.conflict.is_empty() { &session.room } else { "" });
            sessions.push(session);
        }
        Ok(Self { sessions, digest: HEXLOWER.encode(&sha256_of(shown.as_bytes())) })
    }

    pub(super) fn needs_preview(&self, visit: &Visit) -> bool {
        self.sessions.len() > 1 && visit.call.fields.get("datas") != self.digest
    }

    pub(super) fn has_begun(&self) -> bool {
        self.sessions.iter().any(|session| session.exists)
    }

    pub(super) fn free_count(&self) -> usize {
        self.sessions.iter().filter(|session| session.conflict.is_empty()).count()
    }
}

impl Session {
    /// The name of the field in which the person chooses a substitute.
    pub(super) fn field(&self) -> String {
        format!("hora-{}", self.day)
    }

    fn minutes(&self, visit: &Visit) -> Range<i64> {
        visit.zone.minute(self.day, self.slot.start_ms)..visit.zone.minute(self.day, self.slot.end_ms)
    }

    async fn look_for_conflict(&mut self, visit: &Visit, vacancy: &Vacancy, rooms: &[Entry]) -> Result<(), Problem> {
        let (fields, minutes) = (&visit.call.fields, self.minutes(visit));
        let people = [fields.get("profissional"), fields.get("paciente")];
        let rooms = Vec::from_iter(vacancy.ranked(rooms, people[0], &minutes).into_iter().map(|room| room.id.as_str()));
        let mut needed = [ResourceKind::Practitioner, ResourceKind::Patient, ResourceKind::Room]
            .into_iter()
            .zip(people.iter().chain(&rooms));
        let Some((kind, holder)) = needed.find_map(|(kind, id)| Some((kind, vacancy.holder(id, &minutes)?.clone())))
        else {
            return Ok(());
        };
        let length_ms = self.slot.end_ms - self.slot.start_ms;
        self.conflict = occupancy::conflict(visit, kind, holder, self.slot.start_ms..self.slot.end_ms).await;
        self.substitutes = vacancy.starts(&people, &rooms, length_ms / 60_000).into_iter().map(when::clock).collect();
        match fields.find(&self.field()).and_then(|time| time.parse().ok()) {
            Some(time) => self.slot.start_ms = visit.zone.instant(self.day, time)?,
            None => self.stays_out = !self.is_encaixe,
        }
        self.slot.end_ms = self.slot.start_ms + length_ms;
        Ok(())
    }

    /// A session that is sent again keeps its room, or it would count as another booking.
    fn choose_room(&mut self, visit: &Visit, vacancy: &Vacancy, rooms: &[Entry]) -> Result<(), Problem> {
        let (fields, minutes) = (&visit.call.fields, self.minutes(visit));
        let rank = |room: &&Entry| {
            let is_own = vacancy.own.as_ref().is_some_and(|own| own.room_id == room.resource.id);
            (!is_own, vacancy.holder(&room.id, &minutes).is_some(), !room.has_id(fields.get("sala")))
        };
        let room = vacancy.ranked(rooms, fields.get("profissional"), &minutes).into_iter().min_by_key(rank);
        let room = room.ok_or_else(|| Problem::field("sala"))?;
        (self.slot.room_id, self.room) = (room.resource.id.clone(), room.name.clone());
        Ok(())
    }
}

fn session_days(visit: &Visit) -> Result<Vec<Date>, Problem> {
    let fields = &visit.call.fields;
    let first: Date = fields.parsed("dia")?;
    odd_day::check(visit, first)?;
    if !fields.has("vezes") {
        return Ok(vec![first]);
    }
    let within =
        |name: &'static str, most: u8| fields.parsed::<u8>(name).ok().filter(|number| (1..=most).contains(number));
    let (Some(sessions), Some(weeks)) = (within("vezes", SESSIONS_MAX), within("cada", WEEKS_APART_MAX)) else {
        let limits = format!("Repita até {SESSIONS_MAX} sessões, a cada 1 a {WEEKS_APART_MAX} semanas");
        return Err(Problem::invalid(&limits));
    };
    Ok((0..i64::from(sessions)).map(|nth| first.saturating_add(Span::new().weeks(nth * i64::from(weeks)))).collect())
}
