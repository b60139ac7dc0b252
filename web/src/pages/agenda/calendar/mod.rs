//! The agenda: a day of all professionals or rooms, or a day or week of one. Screens show a grid; phones and printouts a list.

mod cards;
mod sheet;

use super::grid::{self, CardPosition, HOURS};
use super::undo;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::common::time;
use crate::pages::shared::agenda_view;
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::directory::{Directory, DirectoryEntry};
use crate::pages::shared::pending_bookings::{PendingBooking, list_pending_bookings};
use crate::session::receipts::{Receipt, Undo};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::http::StatusCode;
use cards::AgendaCard;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::ops::Range;
use std::sync::Arc;

struct AgendaColumn<'a> {
    title: String,
    /// The URL of an agenda that shows only this column.
    href: String,
    /// The form fields for a new booking in this column, except its time.
    slot: [(&'static str, String); 4],
    cards: Vec<(&'a AgendaCard, CardPosition)>,
    /// The present minute, if the column shows today.
    now: Option<i64>,
}

/// A row of the list.
enum AgendaRow<'a> {
    Card(&'a AgendaCard),
    Free { from: String, to: String, href: String },
}

#[derive(Template)]
#[template(path = "agenda.html")]
struct Agenda<'a> {
    req: &'a StaffRequest,
    view: AgendaView,
    entries: &'a [DirectoryEntry],
    chosen: Option<&'a DirectoryEntry>,
    cards: &'a [AgendaCard],
    columns: Vec<AgendaColumn<'a>>,
    hours: Range<i64>,
    has_more: bool,
    undecided: Vec<PendingBooking>,
    receipt: Option<Arc<Receipt>>,
    /// The id and the patient of the booking that the receipt is about.
    changed_id: String,
    changed_title: String,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    if req.units.is_empty() {
        let fix = "O gestor cria a primeira na página Unidade.";
        return Err(Problem::new(StatusCode::NOT_FOUND, "A rede ainda não tem unidades.", fix));
    }
    let app = Arc::clone(&req.http.app);
    let _permit = app.agenda_permits.acquire().await;
    let fields = &req.http.fields;
    let day = fields.optional("dia")?.unwrap_or_else(|| req.zone.today());
    let mut view = AgendaView::from_agenda_query(fields, day);
    // The menu opens a professional's own day. Every link of the agenda itself has the field `dia`.
    if req.is_clinician() && !req.does_reception_work() && fields.find("dia").is_none() && view.only.is_none() {
        view = view.filtered_to(&id_text(&req.person.practitioner_id));
    }
    if req.http.cluster_view.is_provisional_deadline_past() {
        view = AgendaView { day: req.zone.today(), is_week: false, ..view };
    }
    let mut read_agenda = read_agenda(&req, view).await?;
    // The banner already says that the unit is cut off, and a printout shows the age of the data.
    read_agenda.gaps.retain(|gap| gap.kind() != v1::GapKind::CutOff);
    req.agenda_gaps = crate::session::gaps::describe_gaps_for_staff(&req, &read_agenda.gaps);
    let days = req.zone.days_range_ms(view.first_day(), view.length_days())?;
    let undecided = list_pending_bookings(&req, |_, slot| days.contains(&slot.start_ms)).await;
    req.agenda_days = Some(days);
    let mut directory = Directory::read(&req).await?;
    let closures = crate::pages::agenda::occupancy::whole_unit_block_ids(&read_agenda.blocks, &directory);
    let slots: Vec<_> = read_agenda.items.iter().filter_map(|item| item.appointment.as_ref()?.slot.as_ref()).collect();
    directory.add_guests_and_retired(&req, &slots).await?;
    // A professional's own column comes first.
    directory.professionals.sort_by_key(|entry| entry.resource.id != req.person.practitioner_id);

    let entries = if view.by_room { &directory.rooms } else { &directory.professionals };
    let chosen =
        entries.iter().find(|entry| entry.id == view.filter_id_text()).or(entries.first().filter(|_| view.is_week));
    view = view.filtered_to(chosen.map_or("", |entry| &entry.id));
    let has_more = read_agenda.more;
    let context = cards::CardContext { req: &req, directory: &directory, view };
    let mut cards = cards::build(read_agenda, &closures, &context);
    if req.http.cluster_view.is_provisional_deadline_past() {
        return Box::pin(sheet::show(&req, cards)).await;
    }
    let receipt = agenda_view::requested_receipt(&req).filter(|_| req.http.problem.is_none());
    let receipt_id = receipt.as_ref().map(|receipt| id_text(&receipt.booking)).unwrap_or_default();
    let changed = cards.iter().find(|card| card.id == receipt_id);
    let (changed_id, changed_title) = changed.map(|card| (card.id.clone(), card.title.clone())).unwrap_or_default();
    cards.retain(|card| chosen.is_none_or(|entry| card.belongs_to(entry)));

    let column = |entry, day| AgendaColumn::new(entry, AgendaView { day, ..view }, &cards, &req);
    let columns: Vec<AgendaColumn<'_>> = match chosen {
        Some(entry) if view.is_week => (0..7).map(|nth| column(entry, time::add_days(view.first_day(), nth))).collect(),
        Some(entry) => vec![column(entry, day)],
        None => entries.iter().map(|entry| column(entry, day)).collect(),
    };
    let agenda = Agenda {
        req: &req,
        view,
        entries,
        chosen,
        cards: &cards,
        hours: grid_hours(&columns),
        columns,
        has_more,
        undecided,
        receipt,
        changed_id,
        changed_title,
    };
    req.page("Agenda", &agenda)
}

/// Handles the button *Desfazer* of a receipt.
pub(crate) async fn undo_last_change(req: StaffRequest) -> PageResult {
    req.run_change(undo::undo_last_change(&req)).await.or_show(req, show).await
}

/// Reads the view's days from the node in one audited read.
async fn read_agenda(req: &StaffRequest, view: AgendaView) -> Result<v1::OpenAgendaResponse, Problem> {
    let Range { start: from_ms, end: to_ms } = req.zone.days_range_ms(view.first_day(), view.length_days())?;
    let request = v1::OpenAgendaRequest { read: Some(LOCAL), unit_id: req.unit.id.clone(), from_ms, to_ms };
    Ok(req.client.open_agenda(request).await?)
}

fn grid_hours(columns: &[AgendaColumn<'_>]) -> Range<i64> {
    // A holiday must not stretch the grid over the night.
    let shown = columns.iter().flat_map(|column| &column.cards).filter(|(card, CardPosition { minutes, .. })| {
        !card.is_block || minutes.end <= HOURS.start * 60 || minutes.start >= HOURS.end * 60
    });
    shown.fold(HOURS, |hours, (_, place)| {
        hours.start.min(place.minutes.start / 60)..hours.end.max((place.minutes.end + 59) / 60).min(24)
    })
}

impl<'a> Agenda<'a> {
    fn title(&self) -> String {
        let day = self.req.zone.long_date(self.view.first_day());
        match day.split_once(", ") {
            Some((_, date)) if self.view.is_week => format!("Semana de {date}"),
            _ => day,
        }
    }

    /// Returns the year for a printout. The title omits the current year, but a printout outlives that year.
    fn year_for_printout(&self) -> Option<i16> {
        Some(self.view.first_day().year()).filter(|year| *year == self.req.zone.today().year())
    }

    const fn arrived_state_code() -> i32 {
        v1::AppointmentState::Arrived as i32
    }

    fn chosen_id(&self) -> &'a str {
        self.chosen.map_or("", |entry| &entry.id)
    }

    fn booking_count(&self) -> usize {
        self.cards.iter().filter(|card| !card.is_block && !card.is_cancelled).count()
    }

    fn cancelled(&self) -> Vec<&'a AgendaCard> {
        self.cards.iter().filter(|card| card.is_cancelled).collect()
    }

    /// Returns the URL of the patient search that starts a new booking.
    fn new_booking(&self) -> String {
        match self.columns.as_slice() {
            [column] => column.href_of_slot(),
            _ => format!("/pacientes?dia={}&vista={}", self.view.day, self.view.token()),
        }
    }

    fn filter_label(&self, entry: &'a DirectoryEntry) -> &'a str {
        if entry.resource.id == self.req.person.practitioner_id { "Meus pacientes" } else { &entry.name }
    }

    fn can_undo(&self, receipt: &Receipt) -> bool {
        let can_restore = self.req.works_fully() && !receipt.is_provisional;
        self.req.can_book() && receipt.undo.as_ref().is_some_and(|undo| can_restore || undo.only_cancels())
    }

    /// The day's undo has a page of its own, because the person must read its plan.
    fn undo_href(&self) -> Option<String> {
        match self.receipt.as_ref()?.undo {
            Some(Undo::Day { at_ms }) => Some(format!("/desfazer?dia={}&instante={at_ms}", self.view.day)),
            _ => None,
        }
    }

    /// Returns the list's rows: the cards and, if the list shows one professional or room, the free times between them.
    fn list_rows(&self) -> Vec<AgendaRow<'a>> {
        let minute = |card: &AgendaCard| self.req.zone.minute_of_day(self.view.day, card.during.start);
        let mut rows: Vec<(i64, AgendaRow<'a>)> =
            self.cards.iter().map(|card| (minute(card), AgendaRow::Card(card))).collect();
        if let [column] = self.columns.as_slice()
            && self.req.can_book()
        {
            let held = column.cards.iter().filter(|(card, _)| card.is_held);
            let busy = held.map(|(card, _)| card.minute_range(self.view.day, self.req));
            for gap in grid::free_ranges(grid::bookable_minutes(&self.req.zone, self.view.day), busy.collect()) {
                let (from, to) = (time::format_minute(gap.start), time::format_minute(gap.end));
                let href = format!("{}&hora={from}", column.href_of_slot());
                rows.push((gap.start, AgendaRow::Free { from, to, href }));
            }
            rows.sort_by_key(|(minute, _)| *minute);
        }
        rows.into_iter().map(|(_, row)| row).collect()
    }

    fn class(&self, card: &AgendaCard, place: &CardPosition) -> String {
        let is_short = place.minutes.end - place.minutes.start < grid::TWO_LINES_MINUTES;
        let marks = [
            (true, card.tone),
            (is_short, "short"),
            (card.is_provisional, "provisional"),
            (card.check_in.is_some(), "awaited"),
            (card.is_next, "next"),
            (card.id == self.changed_id, "changed"),
        ];
        marks.iter().filter(|(holds, _)| *holds).map(|(_, class)| *class).collect::<Vec<_>>().join(" ")
    }

    fn style(&self, CardPosition { minutes, lane, lanes }: &CardPosition) -> String {
        let start = minutes.start.max(self.hours.start * 60);
        let end = minutes.end.min(self.hours.end * 60);
        format!("--at:{};--long:{};--lane:{lane};--lanes:{lanes}", start - self.hours.start * 60, end - start)
    }
}

impl<'a> AgendaColumn<'a> {
    fn new(entry: &DirectoryEntry, view: AgendaView, all: &'a [AgendaCard], req: &StaffRequest) -> Self {
        let day: Date = view.day;
        let own = all.iter().filter(|card| card.belongs_to(entry) && !card.is_cancelled);
        let cards: Vec<&AgendaCard> = own.filter(|card| !card.minute_range(day, req).is_empty()).collect();
        let positions = grid::lay_out_cards(cards.iter().map(|card| card.minute_range(day, req)));
        // In a professional's column, a room is chosen automatically. In a room's column, the form asks for the professional.
        let (professional, room) =
            if view.by_room { (String::new(), entry.id.clone()) } else { (entry.id.clone(), String::new()) };
        Self {
            title: if view.is_week { time::format_weekday_and_day(day) } else { entry.name.clone() },
            href: view.as_day().filtered_to(&entry.id).href(),
            slot: [("dia", day.to_string()), ("profissional", professional), ("sala", room), ("vista", view.token())],
            cards: cards.into_iter().zip(positions).collect(),
            now: (day == req.zone.today()).then(|| req.zone.minute_of_day(day, time::now_ms())),
        }
    }

    fn href_of_slot(&self) -> String {
        format!("/pacientes?{}", form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.slot).finish())
    }
}
