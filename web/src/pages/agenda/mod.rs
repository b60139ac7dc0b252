//! The agenda: a day of all professionals or rooms, or a day or week of one. Screens show a grid; phones and printouts a list.

mod cards;
mod sheet;

use super::agenda_view::{self, View};
use super::directory::{Directory, Entry};
use super::grid::{self, HOURS, Place};
use super::undo;
use crate::call::Answer;
use crate::fields::id_text;
use crate::problem::Problem;
use crate::receipts::{Receipt, Undo};
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use axum::http::StatusCode;
use cards::Card;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::ops::Range;
use std::sync::Arc;

struct Column<'a> {
    title: String,
    /// The URL of an agenda that shows only this column.
    href: String,
    /// The form fields for a new booking in this column, except its time.
    slot: [(&'static str, String); 4],
    cards: Vec<(&'a Card, Place)>,
    /// The present minute, if the column shows today.
    now: Option<i64>,
}

/// A row of the list.
enum Row<'a> {
    Card(&'a Card),
    Free { from: String, to: String, href: String },
}

#[derive(Template)]
#[template(path = "agenda.html")]
struct Agenda<'a> {
    visit: &'a StaffRequest,
    view: View,
    entries: &'a [Entry],
    chosen: Option<&'a Entry>,
    cards: &'a [Card],
    columns: Vec<Column<'a>>,
    hours: Range<i64>,
    has_more: bool,
    undecided: Vec<super::pending::PendingBooking>,
    receipt: Option<Arc<Receipt>>,
    /// The id and the patient of the booking that the receipt is about.
    changed: (String, String),
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    if visit.units.is_empty() {
        return Err(Problem::new(
            StatusCode::NOT_FOUND,
            "A rede ainda não tem unidades.",
            "O gestor cria a primeira na página Unidade.",
        ));
    }
    let app = Arc::clone(&visit.call.app);
    let _turn = app.agendas.acquire().await;
    let fields = &visit.call.fields;
    let day = if fields.has("dia") { fields.parsed("dia")? } else { visit.zone.today() };
    let mut view = View::of_agenda(fields, day);
    // The menu opens a professional's own day. Every link of the agenda itself has the field `dia`.
    if visit.is_clinician() && !visit.works_at_the_desk() && fields.find("dia").is_none() && view.only.is_none() {
        view = view.narrowed(&id_text(&visit.person.practitioner_id));
    }
    if visit.call.sight.is_overdue() {
        view = View { day: visit.zone.today(), is_week: false, ..view };
    }
    let mut open = open(&visit, view).await?;
    // The banner already says that the unit is cut off, and a printout shows the age of the data.
    open.gaps.retain(|gap| gap.kind() != v1::GapKind::CutOff);
    visit.agenda_gaps = crate::gaps::for_staff(&visit, &open.gaps);
    let days = visit.zone.days(view.first(), view.length())?;
    let undecided = super::pending::bookings(&visit, |_, slot| days.contains(&slot.start_ms)).await;
    visit.agenda_days = Some(days);
    let mut directory = Directory::of(&visit).await?;
    let closures = super::blocks::of_whole_unit(&open.blocks, &directory);
    let slots: Vec<_> = open.items.iter().filter_map(|item| item.appointment.as_ref()?.slot.as_ref()).collect();
    directory.add_guests(&visit, &slots).await?;
    // A professional's own column comes first.
    directory.professionals.sort_by_key(|entry| entry.resource.id != visit.person.practitioner_id);

    let entries = if view.by_room { &directory.rooms } else { &directory.professionals };
    let chosen = entries.iter().find(|entry| entry.id == view.only_text()).or(entries.first().filter(|_| view.is_week));
    view = view.narrowed(chosen.map_or("", |entry| &entry.id));
    let has_more = open.more;
    let mut cards = cards::of(open, &closures, &cards::Context { visit: &visit, directory: &directory, view });
    if visit.call.sight.is_overdue() {
        return Box::pin(sheet::show(&visit, cards)).await;
    }
    let receipt = agenda_view::receipt(&visit).filter(|_| visit.call.problem.is_none());
    let changed_id = receipt.as_ref().map(|receipt| id_text(&receipt.booking)).unwrap_or_default();
    let changed = cards.iter().find(|card| card.id == changed_id).map(|card| (card.id.clone(), card.title.clone()));
    cards.retain(|card| chosen.is_none_or(|entry| card.is_of(entry)));

    let column = |entry, day| Column::of(entry, View { day, ..view }, &cards, &visit);
    let columns: Vec<Column<'_>> = match chosen {
        Some(entry) if view.is_week => (0..7).map(|nth| column(entry, when::add_days(view.first(), nth))).collect(),
        Some(entry) => vec![column(entry, day)],
        None => entries.iter().map(|entry| column(entry, day)).collect(),
    };
    let (hours, changed) = (hours_of(&columns), changed.unwrap_or_default());
    let agenda = Agenda {
        visit: &visit,
        view,
        entries,
        chosen,
        cards: &cards,
        columns,
        hours,
        has_more,
        undecided,
        receipt,
        changed,
    };
    visit.page("Agenda", &agenda)
}

/// Handles the button *Desfazer* of a receipt.
pub(super) async fn take_back(visit: StaffRequest) -> Answer {
    match visit.change(undo::last_change(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

/// Reads the view's days from the node in one audited read.
async fn open(visit: &StaffRequest, view: View) -> Result<v1::OpenAgendaResponse, Problem> {
    let Range { start: from_ms, end: to_ms } = visit.zone.days(view.first(), view.length())?;
    let request = v1::OpenAgendaRequest { read: Some(LOCAL), unit_id: visit.unit.id.clone(), from_ms, to_ms };
    Ok(visit.cluster.open_agenda(request).await?)
}

fn hours_of(columns: &[Column<'_>]) -> Range<i64> {
    // A holiday must not stretch the grid over the night.
    let shown = columns.iter().flat_map(|column| &column.cards).filter(|(card, Place { minutes, .. })| {
        !card.is_block || minutes.end <= HOURS.start * 60 || minutes.start >= HOURS.end * 60
    });
    shown.fold(HOURS, |hours, (_, place)| {
        hours.start.min(place.minutes.start / 60)..hours.end.max((place.minutes.end + 59) / 60).min(24)
    })
}

impl<'a> Agenda<'a> {
    fn title(&self) -> String {
        let day = self.visit.zone.spoken(self.view.first());
        match day.split_once(", ") {
            Some((_, date)) if self.view.is_week => format!("Semana de {date}"),
            _ => day,
        }
    }

    /// Returns the year for a printout. The title omits the current year, but a printout outlives that year.
    fn year_for_paper(&self) -> Option<i16> {
        Some(self.view.first().year()).filter(|year| *year == self.visit.zone.today().year())
    }

    const fn arrival_step() -> i32 {
        v1::AppointmentState::Arrived as i32
    }

    fn chosen_id(&self) -> &'a str {
        self.chosen.map_or("", |entry| &entry.id)
    }

    fn count(&self) -> usize {
        self.cards.iter().filter(|card| !card.is_block && !card.is_cancelled).count()
    }

    fn cancelled(&self) -> Vec<&'a Card> {
        self.cards.iter().filter(|card| card.is_cancelled).collect()
    }

    /// Returns the URL of the patient search that starts a new booking.
    fn new_booking(&self) -> String {
        match self.columns.as_slice() {
            [column] => column.href_of_slot(),
            _ => format!("/pacientes?dia={}&vista={}", self.view.day, self.view.token()),
        }
    }

    fn chip(&self, entry: &'a Entry) -> &'a str {
        if entry.resource.id == self.visit.person.practitioner_id { "Meus pacientes" } else { &entry.name }
    }

    fn can_undo(&self, receipt: &Receipt) -> bool {
        let can_restore = self.visit.works_fully() && !receipt.is_provisional;
        self.visit.can_book() && receipt.undo.as_ref().is_some_and(|undo| can_restore || undo.only_cancels())
    }

    /// The day's undo has a page of its own, because the person must read its plan.
    fn undo_href(&self) -> Option<String> {
        match self.receipt.as_ref()?.undo {
            Some(Undo::Day { at_ms }) => Some(format!("/desfazer?dia={}&instante={at_ms}", self.view.day)),
            _ => None,
        }
    }

    /// Returns the list's rows: the cards and, if the list shows one professional or room, the free times between them.
    fn rows(&self) -> Vec<Row<'a>> {
        let minute = |card: &Card| self.visit.zone.minute(self.view.day, card.during.start);
        let mut rows: Vec<(i64, Row<'a>)> = self.cards.iter().map(|card| (minute(card), Row::Card(card))).collect();
        if let [column] = self.columns.as_slice()
            && self.visit.can_book()
        {
            let busy = column
                .cards
                .iter()
                .filter(|(card, _)| card.is_held)
                .map(|(card, _)| card.minutes(self.view.day, self.visit));
            for gap in grid::gaps(grid::hours_left(&self.visit.zone, self.view.day), busy.collect()) {
                let (from, to) = (when::clock(gap.start), when::clock(gap.end));
                let href = format!("{}&hora={from}", column.href_of_slot());
                rows.push((gap.start, Row::Free { from, to, href }));
            }
            rows.sort_by_key(|(minute, _)| *minute);
        }
        rows.into_iter().map(|(_, row)| row).collect()
    }

    fn class(&self, card: &Card, place: &Place) -> String {
        let is_short = place.minutes.end - place.minutes.start < grid::TWO_LINES_MINUTES;
        let marks = [
            (true, card.tone),
            (is_short, "short"),
            (card.is_provisional, "provisional"),
            (card.check_in.is_some(), "awaited"),
            (card.is_next, "next"),
            (card.id == self.changed.0, "changed"),
        ];
        marks.iter().filter(|(holds, _)| *holds).map(|(_, class)| *class).collect::<Vec<_>>().join(" ")
    }

    fn style(&self, Place { minutes, lane, lanes }: &Place) -> String {
        let (start, end) = (minutes.start.max(self.hours.start * 60), minutes.end.min(self.hours.end * 60));
        format!("--at:{};--long:{};--lane:{lane};--lanes:{lanes}", start - self.hours.start * 60, end - start)
    }
}

impl<'a> Column<'a> {
    fn of(entry: &Entry, view: View, all: &'a [Card], visit: &StaffRequest) -> Self {
        let day: Date = view.day;
        let is_shown = |card: &&Card| card.is_of(entry) && !card.is_cancelled && !card.minutes(day, visit).is_empty();
        let cards: Vec<&Card> = all.iter().filter(is_shown).collect();
        // In a professional's column, a room is chosen automatically. In a room's column, the form asks for the professional.
        let (professional, room) =
            if view.by_room { (String::new(), entry.id.clone()) } else { (entry.id.clone(), String::new()) };
        Self {
            title: if view.is_week { when::in_week(day) } else { entry.name.clone() },
            href: view.as_day().narrowed(&entry.id).href(),
            slot: [("dia", day.to_string()), ("profissional", professional), ("sala", room), ("vista", view.token())],
            cards: cards.iter().copied().zip(grid::places(cards.iter().map(|card| card.minutes(day, visit)))).collect(),
            now: (day == visit.zone.today()).then(|| visit.zone.minute(day, when::now_ms())),
        }
    }

    fn href_of_slot(&self) -> String {
        format!("/pacientes?{}", form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.slot).finish())
    }
}
