//! The sessions that a new booking's form asks for, each with a room. A person sees a series before it is booked.
//!
//! The ids of a series follow from the form's id, so a form that is sent again creates nothing twice. The form carries
//! a digest of its preview, and the web app books only if it finds the same dates and rooms again.

use super::vacancy::{DayVacancies, VacancySubject, is_free, slot_from_form};
use crate::common::problem::Problem;
use crate::pages::agenda::{occupancy, odd_day};
use crate::pages::shared::directory::Directory;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use data_encoding::HEXLOWER;
use jiff::Span;
use jiff::civil::Date;
use plantao_client::images::sha256_of;
use plantao_proto::public::v1;

/// A year of weekly sessions.
const SESSIONS_MAX: u8 = 52;
const WEEKS_APART_MAX: u8 = 26;

pub(super) struct BookingSeries {
    pub(super) sessions: Vec<SeriesSession>,
    /// A digest of the preview. The form sends it back, so a change by anybody leads to a new preview.
    pub(super) digest: String,
}

#[derive(Default)]
pub(super) struct SeriesSession {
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
    pub(super) is_skipped: bool,
    /// An earlier submission of this form has already booked the session.
    pub(super) exists: bool,
    pub(super) is_encaixe: bool,
}

impl BookingSeries {
    pub(super) async fn plan(req: &StaffRequest) -> Result<Self, Problem> {
        let fields = &req.http.fields;
        let days = session_days(req)?;
        let directory = Directory::read(req).await?;
        let mut preview_text = ["hora", "minutos", "profissional"].map(|name| fields.get(name)).join(" ");
        let mut sessions = Vec::new();
        for (nth, day) in (0..=u8::MAX).zip(days.iter().copied()) {
            let id = fields.nth_new_id(nth)?;
            let slot = slot_from_form(req, day)?;
            let is_encaixe = nth == 0 && fields.has("encaixe");
            let mut session = SeriesSession { id, day, slot, is_encaixe, ..SeriesSession::default() };
            if days.len() > 1 || !fields.has("sala") {
                session.assign_room(req, nth, days.len() > 1).await?;
                directory.name(&session.slot.room_id).clone_into(&mut session.room);
            }
            preview_text += &format!(" {day} {}", if session.conflict.is_empty() { &session.room } else { "" });
            sessions.push(session);
        }
        Ok(Self { sessions, digest: HEXLOWER.encode(&sha256_of(preview_text.as_bytes())) })
    }

    pub(super) fn needs_preview(&self, req: &StaffRequest) -> bool {
        self.sessions.len() > 1 && req.http.fields.get("datas") != self.digest
    }

    pub(super) fn has_begun(&self) -> bool {
        self.sessions.iter().any(|session| session.exists)
    }

    pub(super) fn free_count(&self) -> usize {
        self.sessions.iter().filter(|session| session.conflict.is_empty()).count()
    }
}

impl SeriesSession {
    /// The name of the field in which the person chooses a substitute.
    pub(super) fn substitute_field(&self) -> String {
        format!("hora-{}", self.day)
    }

    /// Finds the room, and for a series the conflict and its substitutes.
    async fn assign_room(&mut self, req: &StaffRequest, nth: u8, is_series: bool) -> Result<(), Problem> {
        let chosen = self.slot.room_id.clone();
        let subject = VacancySubject { patient: req.http.fields.id("paciente")?, ignored_booking: self.id.clone() };
        let mut vacancy = DayVacancies::fetch(req, &self.slot, &subject).await?;
        let best = vacancy.choose_room(&chosen)?;
        if is_series && !is_free(best) {
            let during = self.slot.start_ms..self.slot.end_ms;
            self.conflict = occupancy::describe_conflict(req, best.busy(), best.holder_id.clone(), during).await;
            self.substitutes = vacancy.starts_ms(&Bytes::new()).into_iter().map(|ms| req.zone.clock_time(ms)).collect();
            self.is_skipped = !self.is_encaixe;
            if let Some(time) = req.http.fields.find(&self.substitute_field()).and_then(|time| time.parse().ok()) {
                let start_ms = req.zone.to_instant_ms(self.day, time)?;
                (self.slot.start_ms, self.slot.end_ms) = (start_ms, start_ms + self.slot.end_ms - self.slot.start_ms);
                (vacancy, self.is_skipped) = (DayVacancies::fetch(req, &self.slot, &subject).await?, false);
            }
        }
        self.slot.room_id = vacancy.choose_room(&chosen)?.room_id.clone();
        self.exists = vacancy.current_slot.is_some();
        // On a resubmission, a session stays as it was booked. Only the first session reveals whether the form was changed since.
        match vacancy.current_slot {
            Some(own) if nth > 0 => (self.slot, self.is_skipped) = (own, false),
            Some(own) => self.slot.room_id = own.room_id,
            None => {}
        }
        self.has_other_room = !chosen.is_empty() && chosen != self.slot.room_id;
        Ok(())
    }
}

fn session_days(req: &StaffRequest) -> Result<Vec<Date>, Problem> {
    let fields = &req.http.fields;
    let first: Date = fields.parsed("dia")?;
    odd_day::check_day_confirmed(req, first)?;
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
