//! The sessions that a new booking's form asks for, each with a room. A person sees a series before it is booked.

use super::vacancy::{BookingSubject, Vacancy, is_free};
use super::write::typed_slot;
use crate::pages::directory::Directory;
use crate::pages::{occupancy, odd_day};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use axum::body::Bytes;
use data_encoding::HEXLOWER;
use jiff::Span;
use jiff::civil::Date;
use plantao_client::images::sha256_of;
use plantao_proto::public::v1;

/// A year of weekly sessions.
const SESSIONS_MAX: u8 = 52;
const WEEKS_APART_MAX: u8 = 26;

pub(super) struct Series {
    pub(super) sessions: Vec<Session>,
    /// A digest of the preview. The form sends it back, so a change by anybody leads to a new preview.
    pub(super) digest: String,
}

pub(super) struct Session {
    pub(super) id: Bytes,
    pub(super) day: Date,
    pub(super) slot: v1::Slot,
    pub(super) room: String,
    /// The room that the person has chosen is taken.
    pub(super) has_other_room: bool,
    /// Why the form's time is taken on this day; empty if it is free.
    pub(super) conflict: String,
    pub(super) substitutes: Vec<String>,
    /// The session is skipped, because it has a conflict and the person has chosen no substitute time.
    pub(super) stays_out: bool,
    /// An earlier submission of this form has already booked the session.
    pub(super) exists: bool,
    pub(super) is_encaixe: bool,
}

impl Series {
    pub(super) async fn plan(visit: &StaffRequest) -> Result<Self, Problem> {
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
                has_other_room: false,
                stays_out: false,
                exists: false,
                is_encaixe: nth == 0 && fields.has("encaixe"),
            };
            if days.len() > 1 || !fields.has("sala") {
                session.place(visit, &directory, nth, days.len() > 1).await?;
            }
            shown += &format!(" {day} {}", if session.conflict.is_empty() { &session.room } else { "" });
            sessions.push(session);
        }
        Ok(Self { sessions, digest: HEXLOWER.encode(&sha256_of(shown.as_bytes())) })
    }

    pub(super) fn needs_preview(&self, visit: &StaffRequest) -> bool {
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

    /// Finds the room, and for a series the conflict and its substitutes.
    async fn place(
        &mut self,
        visit: &StaffRequest,
        directory: &Directory,
        nth: u8,
        is_series: bool,
    ) -> Result<(), Problem> {
        let (fields, chosen) = (&visit.call.fields, self.slot.room_id.clone());
        let whom = BookingSubject { patient: fields.id("paciente")?, moved: self.id.clone() };
        let mut vacancy = Vacancy::of(visit, &self.slot, &whom).await?;
        let best = vacancy.room(&chosen)?;
        if is_series && !is_free(best) {
            let during = self.slot.start_ms..self.slot.end_ms;
            self.conflict = occupancy::conflict(visit, best.busy(), best.holder_id.clone(), during).await;
            self.substitutes = vacancy.starts_ms(&Bytes::new()).into_iter().map(|ms| visit.zone.clock(ms)).collect();
            self.stays_out = !self.is_encaixe;
            if let Some(time) = fields.find(&self.field()).and_then(|time| time.parse().ok()) {
                let start_ms = visit.zone.instant(self.day, time)?;
                (self.slot.start_ms, self.slot.end_ms) = (start_ms, start_ms + self.slot.end_ms - self.slot.start_ms);
                (vacancy, self.stays_out) = (Vacancy::of(visit, &self.slot, &whom).await?, false);
            }
        }
        self.slot.room_id = vacancy.room(&chosen)?.room_id.clone();
        self.exists = vacancy.own.is_some();
        // On a resubmission, a session stays as it was booked. Only the first session reveals whether the form was changed since.
        match vacancy.own {
            Some(own) if nth > 0 => (self.slot, self.stays_out) = (own, false),
            Some(own) => self.slot.room_id = own.room_id,
            None => {}
        }
        self.has_other_room = !chosen.is_empty() && chosen != self.slot.room_id;
        directory.name(&self.slot.room_id).clone_into(&mut self.room);
        Ok(())
    }
}

fn session_days(visit: &StaffRequest) -> Result<Vec<Date>, Problem> {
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
