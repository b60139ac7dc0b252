//! Bookings and blocks as the agenda shows them.

use crate::common::fields::{id_text, visible_char};
use crate::common::time;
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::directory::{Directory, DirectoryEntry};
use crate::pages::shared::words;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use jiff::civil::Date;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::AppointmentState::{Arrived, Booked, Cancelled, Closed, NoShow};
use plantao_proto::public::v1::{self, OpenAgendaResponse};
use std::collections::BTreeSet;
use std::ops::Range;

#[derive(Default)]
pub(super) struct AgendaCard {
    pub(super) id: String,
    pub(super) href: String,
    pub(super) during: Range<i64>,
    pub(super) time: String,
    pub(super) day: String,
    pub(super) title: String,
    pub(super) service: String,
    /// Each phone number in its dialled form and its displayed form.
    pub(super) phones: Vec<(String, String)>,
    /// The names of the professional and the room.
    pub(super) place: String,
    pub(super) room: Bytes,
    pub(super) patient: Bytes,
    /// The booking's state in words. Empty for a booking that simply waits for its day.
    pub(super) state: &'static str,
    /// When the patient checked in, while they are in the clinic.
    pub(super) arrival: Option<String>,
    pub(super) tone: &'static str,
    pub(super) is_block: bool,
    pub(super) is_cancelled: bool,
    pub(super) is_held: bool,
    pub(super) is_provisional: bool,
    /// The booking version that the check-in button submits. `None` if the card has no such button.
    pub(super) check_in: Option<u32>,
    /// The signed-in professional attends this patient next.
    pub(super) is_next: bool,
    /// The booking's state, if the signed-in professional attends it today.
    own_state: Option<v1::AppointmentState>,
    professional: Bytes,
    is_of_whole_unit: bool,
}

pub(super) struct CardContext<'a> {
    pub(super) req: &'a StaffRequest,
    pub(super) directory: &'a Directory,
    pub(super) view: AgendaView,
}

/// Returns the cards by start time. `closures` are the ids of the blocks of the whole unit, which get one card each.
pub(super) fn build(open: OpenAgendaResponse, closures: &BTreeSet<Bytes>, context: &CardContext) -> Vec<AgendaCard> {
    let mut cards: Vec<AgendaCard> = open.items.into_iter().map(|item| AgendaCard::of_booking(item, context)).collect();
    let mut shown = BTreeSet::new();
    for block in open.blocks {
        if !closures.contains(&block.id) {
            cards.push(AgendaCard::of_block(block, context));
        } else if shown.insert(block.id.clone()) {
            let place = "Toda a unidade".to_owned();
            cards.push(AgendaCard { is_of_whole_unit: true, place, ..AgendaCard::of_block(block, context) });
        }
    }
    cards.sort_by_key(|card| card.during.start);
    if let Some(at) = next_patient_index(&cards, time::now_ms()) {
        cards[at].is_next = true;
    }
    cards
}

/// The first patient who waits in the clinic, or else the first whose time is not over.
fn next_patient_index(cards: &[AgendaCard], now_ms: i64) -> Option<usize> {
    let is_coming = |card: &AgendaCard| card.own_state == Some(Booked) && card.during.end > now_ms;
    cards.iter().position(|card| card.own_state == Some(Arrived)).or_else(|| cards.iter().position(is_coming))
}

impl AgendaCard {
    pub(super) fn belongs_to(&self, entry: &DirectoryEntry) -> bool {
        self.is_of_whole_unit || [&self.professional, &self.room].contains(&&entry.resource.id)
    }

    /// Returns the minutes of `day` that the card covers.
    pub(super) fn minute_range(&self, day: Date, req: &StaffRequest) -> Range<i64> {
        req.zone.minute_of_day(day, self.during.start)..req.zone.minute_of_day(day, self.during.end)
    }

    fn of_booking(item: v1::AgendaItem, CardContext { req, directory, view }: &CardContext<'_>) -> Self {
        let booking = item.appointment.unwrap_or_default();
        let id = id_text(&booking.id);
        let slot = booking.slot.clone().unwrap_or_default();
        let (state, tone) = match booking.state() {
            Booked if booking.encaixe => (words::encaixe(item.is_imported_encaixe), "warn"),
            Booked if booking.confirmed => ("Confirmou", "confirmed"),
            Booked => ("", "booked"),
            state => words::state_badge(state),
        };
        let has_name = !item.patient_name.is_empty();
        let is_today = has_name && req.zone.day(slot.start_ms) == req.zone.today();
        let own_state = (is_today && req.may_attend_patients_of(&slot.practitioner_id)).then(|| booking.state());
        let is_awaited = is_today && booking.state() == Booked && req.can_book() && req.does_reception_work();
        let marked_name = words::with_deceased_mark(&item.patient_name, item.patient_has_died);
        let page = match own_state {
            Some(Booked | Arrived | Closed) => {
                format!("/prontuario?paciente={}&agendamento={id}", id_text(&booking.patient_id))
            }
            _ => format!("/agendamento?id={id}"),
        };
        Self {
            patient: booking.patient_id.clone(),
            href: if has_name { format!("{page}&vista={}", view.token()) } else { String::new() },
            check_in: is_awaited.then_some(booking.version),
            own_state,
            title: if has_name { marked_name } else { "Paciente".to_owned() },
            service: item.service.chars().filter_map(visible_char).collect(),
            phones: item.phones.iter().map(|phone| (phone.clone(), words::format_phone(phone))).collect(),
            place: [directory.name(&slot.practitioner_id), directory.name(&slot.room_id)].join(" · "),
            professional: slot.practitioner_id,
            room: slot.room_id,
            state,
            tone,
            arrival: (item.arrived_ms > 0).then(|| req.zone.clock_time(item.arrived_ms)),
            is_cancelled: booking.state() == Cancelled,
            is_held: !matches!(booking.state(), Cancelled | NoShow),
            is_provisional: is_provisional(booking.version),
            ..Self::with_time_range(id, slot.start_ms..slot.end_ms, req)
        }
    }

    fn of_block(block: v1::Block, CardContext { req, directory, view }: &CardContext<'_>) -> Self {
        let id = id_text(&block.id);
        let resource = block.resource.unwrap_or_default();
        let href = format!("/bloqueio?id={id}&dia={}&vista={}", view.day, view.token());
        let place = directory.name(&resource.id).to_owned();
        let is_room = resource.kind() == v1::ResourceKind::Room;
        let (professional, room) = if is_room { (Bytes::new(), resource.id) } else { (resource.id, Bytes::new()) };
        Self {
            href: if req.can_block_time_and_undo() { href } else { String::new() },
            title: if block.reason.is_empty() { "Bloqueio".to_owned() } else { block.reason },
            place,
            professional,
            room,
            state: "Bloqueado",
            tone: "blocked",
            is_block: true,
            is_held: true,
            ..Self::with_time_range(id, block.start_ms..block.end_ms, req)
        }
    }

    fn with_time_range(id: String, during: Range<i64>, req: &StaffRequest) -> Self {
        let day = |ms| req.zone.day(ms).strftime("%d/%m").to_string();
        let time = match (during.end - during.start) / 60_000 {
            ..time::DAY_MINUTES => req.zone.time_range(during.start, during.end),
            time::DAY_MINUTES if day(during.start) == day(during.end - 1) => "Dia inteiro".to_owned(),
            _ => format!("Até {}", day(during.end - 1)),
        };
        Self { id, time, day: day(during.start), during, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_patient_is_the_first_checked_in_or_else_the_first_upcoming() {
        let cards = [(None, 9), (Some(Closed), 9), (Some(Booked), 4), (Some(Booked), 9), (Some(Arrived), 12)]
            .map(|(own_state, end)| AgendaCard { own_state, during: 0..end, ..AgendaCard::default() });
        assert_eq!([5, 4, 3].map(|count| next_patient_index(&cards[..count], 5)), [Some(4), Some(3), None]);
    }
}
