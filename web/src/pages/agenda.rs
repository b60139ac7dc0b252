//! A day of all professionals or rooms, or a week of one. Screens show a grid; phones and paper show the same as a list.

use super::directory::{Directory, Entry};
use super::grid::{Place, places};
use super::words;
use crate::call::Answer;
use crate::fields::id_text;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::when;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use jiff::civil::{Date, Time};
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::ops::Range;

/// The grid shows at least these hours.
const HOURS: Range<i64> = 8..19;

/// What the address asks for.
#[derive(Clone, Copy)]
struct View {
    day: Date,
    is_week: bool,
    by_room: bool,
}

/// A booking or a block.
#[derive(Default)]
struct Card {
    id: String,
    href: String,
    during: Range<i64>,
    time: String,
    day: String,
    title: String,
    service: String,
    phones: String,
    professional: Bytes,
    room: Bytes,
    state: &'static str,
    tone: &'static str,
    is_block: bool,
    is_cancelled: bool,
}

struct Column<'a> {
    title: String,
    /// The fields of a new booking here, without its time.
    slot: [(&'static str, String); 3],
    cards: Vec<(&'a Card, Place)>,
    /// The present minute, if the column shows today.
    now: Option<i64>,
}

#[derive(Template)]
#[template(path = "agenda.html")]
struct Agenda<'a> {
    visit: &'a Visit,
    view: View,
    directory: &'a Directory,
    entries: &'a [Entry],
    chosen: &'a str,
    cards: &'a [Card],
    columns: Vec<Column<'a>>,
    hours: Range<i64>,
    has_more: bool,
}

pub(super) async fn show(visit: Visit) -> Answer {
    if visit.units.is_empty() {
        return Err(Problem::new(
            StatusCode::NOT_FOUND,
            "A rede ainda não tem unidades.",
            "Peça à TI: plantao unit add.",
        ));
    }
    let _turn = visit.call.app.agendas.acquire().await;
    let fields = &visit.call.fields;
    let day = if fields.has("dia") { fields.parsed("dia")? } else { visit.zone.today() };
    let view = View { day, is_week: fields.get("ver") == "semana", by_room: fields.get("por") == "sala" };
    let open = open(&visit, view.first(), view.length()).await?;
    let mut directory = Directory::of(&visit).await?;
    let slots: Vec<_> = open.items.iter().filter_map(|item| item.appointment.as_ref()?.slot.as_ref()).collect();
    directory.add_guests(&visit, &slots).await?;

    let entries = if view.by_room { &directory.rooms } else { &directory.professionals };
    let chosen = entries.iter().find(|entry| entry.id == fields.get("de")).or(entries.first()).filter(|_| view.is_week);
    let bookings = open.items.into_iter().map(|item| Card::of_booking(item, &visit));
    let mut cards: Vec<Card> =
        bookings.chain(open.blocks.into_iter().map(|block| Card::of_block(block, &visit))).collect();
    cards.retain(|card| chosen.is_none_or(|entry| card.is_of(entry)));
    cards.sort_by_key(|card| card.during.start);
    let columns: Vec<Column<'_>> = match chosen {
        Some(entry) => (0..7)
            .map(|nth| when::add_days(view.first(), nth))
            .map(|day| Column { title: when::in_week(day), ..Column::of(entry, day, &cards, &visit) })
            .collect(),
        None => entries.iter().map(|entry| Column::of(entry, day, &cards, &visit)).collect(),
    };
    // A holiday must not stretch the grid over the night.
    let shown = columns.iter().flat_map(|column| &column.cards).filter(|(card, Place { minutes, .. })| {
        !card.is_block || minutes.end <= HOURS.start * 60 || minutes.start >= HOURS.end * 60
    });
    let hours = shown.fold(HOURS, |hours, (_, place)| {
        hours.start.min(place.minutes.start / 60)..hours.end.max((place.minutes.end + 59) / 60).min(24)
    });
    let chosen = chosen.map_or("", |entry| &entry.id);
    visit.page(
        "Agenda",
        &Agenda {
            visit: &visit,
            view,
            directory: &directory,
            entries,
            chosen,
            cards: &cards,
            columns,
            hours,
            has_more: open.more,
        },
    )
}

/// One audited read.
pub(super) async fn open(visit: &Visit, first: Date, days: i8) -> Result<v1::OpenAgendaResponse, Problem> {
    let (from_ms, to_ms) =
        (visit.zone.instant(first, Time::MIN)?, visit.zone.instant(when::add_days(first, days), Time::MIN)?);
    Ok(visit
        .cluster
        .open_agenda(v1::OpenAgendaRequest { read: Some(LOCAL), unit_id: visit.unit.id.clone(), from_ms, to_ms })
        .await?)
}

impl View {
    const fn length(self) -> i8 {
        if self.is_week { 7 } else { 1 }
    }

    fn first(self) -> Date {
        when::add_days(self.day, if self.is_week { -self.day.weekday().to_monday_zero_offset() } else { 0 })
    }

    fn step(self, steps: i8) -> Date {
        when::add_days(self.day, steps * self.length())
    }

    const fn span(self) -> &'static str {
        if self.is_week { "semana" } else { "dia" }
    }

    const fn by(self) -> &'static str {
        if self.by_room { "sala" } else { "profissional" }
    }
}

impl Agenda<'_> {
    fn href(&self, day: impl std::fmt::Display, span: &str, by: &str) -> String {
        format!("/agenda?dia={day}&ver={span}&por={by}&de={}", self.chosen)
    }

    fn count(&self) -> usize {
        self.cards.iter().filter(|card| !card.is_block && !card.is_cancelled).count()
    }

    fn style(&self, Place { minutes, lane, lanes }: &Place) -> String {
        let (start, end) = (minutes.start.max(self.hours.start * 60), minutes.end.min(self.hours.end * 60));
        format!("--at:{};--long:{};--lane:{lane};--lanes:{lanes}", start - self.hours.start * 60, end - start)
    }
}

impl<'a> Column<'a> {
    fn of(entry: &Entry, day: Date, all: &'a [Card], visit: &Visit) -> Self {
        let minutes = |card: &&Card| visit.zone.minute(day, card.during.start)..visit.zone.minute(day, card.during.end);
        let cards: Vec<&Card> =
            all.iter().filter(|card| card.is_of(entry) && !card.is_cancelled && !minutes(card).is_empty()).collect();
        // A professional tends to stay in one room.
        let pair = cards
            .iter()
            .find(|card| !card.is_block)
            .map_or([&entry.resource.id; 2], |card| [&card.professional, &card.room]);
        let slot = [("dia", day.to_string()), ("profissional", id_text(pair[0])), ("sala", id_text(pair[1]))];
        Self {
            title: entry.name.clone(),
            slot,
            cards: cards.iter().copied().zip(places(cards.iter().map(minutes))).collect(),
            now: (day == visit.zone.today()).then(|| visit.zone.minute(day, when::now_ms())),
        }
    }
}

impl Card {
    fn of_booking(item: v1::AgendaItem, visit: &Visit) -> Self {
        let booking = item.appointment.unwrap_or_default();
        let (id, slot) = (id_text(&booking.id), booking.slot.clone().unwrap_or_default());
        let (state, tone) = match booking.state() {
            v1::AppointmentState::Booked if booking.encaixe => ("Encaixe", "warn"),
            state => words::state(state),
        };
        let has_name = !item.patient_name.is_empty();
        Self {
            href: if has_name { format!("/agendamento?id={id}") } else { String::new() },
            title: if has_name { item.patient_name } else { "Paciente".to_owned() },
            service: item.service.chars().filter_map(crate::fields::visible).collect(),
            phones: words::phones(&item.phones),
            professional: slot.practitioner_id,
            room: slot.room_id,
            state,
            tone,
            is_cancelled: booking.state() == v1::AppointmentState::Cancelled,
            ..Self::at(id, slot.start_ms..slot.end_ms, visit)
        }
    }

    fn of_block(block: v1::Block, visit: &Visit) -> Self {
        let (id, resource) = (id_text(&block.id), block.resource.unwrap_or_default());
        let (professional, room) = if resource.kind() == v1::ResourceKind::Room {
            (Bytes::new(), resource.id)
        } else {
            (resource.id, Bytes::new())
        };
        Self {
            href: if visit.can_book() {
                format!("/bloqueio?id={id}&dia={}", visit.zone.day(block.start_ms))
            } else {
                String::new()
            },
            title: if block.reason.is_empty() { "Bloqueio".to_owned() } else { block.reason },
            professional,
            room,
            state: "Bloqueado",
            tone: "mute",
            is_block: true,
            ..Self::at(id, block.start_ms..block.end_ms, visit)
        }
    }

    fn at(id: String, during: Range<i64>, visit: &Visit) -> Self {
        let day = |ms| visit.zone.day(ms).strftime("%d/%m").to_string();
        let time = if during.end - during.start > when::DAY_MINUTES * 60_000 {
            format!("até {}", day(during.end))
        } else {
            visit.zone.span(during.start, during.end)
        };
        Self { id, time, day: day(during.start), during, ..Self::default() }
    }

    fn is_of(&self, entry: &Entry) -> bool {
        [&self.professional, &self.room].contains(&&entry.resource.id)
    }
}
