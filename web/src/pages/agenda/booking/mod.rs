//! The page of one booking: a form for a new one, or its state, its steps and its history. `write` makes the changes.

pub(crate) mod cancel;
pub(super) mod choices;
mod series;
pub(super) mod vacancy;
pub(super) mod write;

use super::odd_day::{self, UnusualDayConfirmation};
use super::silent_units::{self, SilentUnitWarning};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::common::time;
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::{BookingHistory, VersionRow, format_slot_time, read_booking};
use crate::pages::shared::directory::Directory;
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::separation::check_patients_still_merged;
use crate::pages::shared::words::join_parts;
use crate::pages::shared::{booking_history, patient_bookings, patients, words};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use axum::http::Method;
use axum::response::IntoResponse as _;
use choices::BookingChoices;
use jiff::civil::Date;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState::{self, Arrived, Booked, Cancelled, Closed, NoShow};
use plantao_text::code;
use series::BookingSeries;
use vacancy::VacancySubject;

/// The fields that describe a booking. They are dropped after a colleague's change, so that stale values are not resubmitted.
const BOOKING_FIELDS: [&str; 7] = ["dia", "hora", "minutos", "profissional", "sala", "encaixe", "livre"];

#[derive(Template)]
#[template(path = "booking.html")]
struct BookingPage<'a> {
    req: &'a StaffRequest,
    directory: Directory,
    choices: BookingChoices,
    patient: patients::PatientView,
    booking: Option<BookingView>,
    series: Option<BookingSeries>,
    odd_day: Option<UnusualDayConfirmation>,
    silent: Option<SilentUnitWarning>,
    /// The person came here from registering the patient.
    is_new_patient: bool,
    back: String,
}

/// An existing booking, as the page shows it.
struct BookingView {
    now: v1::AppointmentVersion,
    time: String,
    place: String,
    /// "há 12 min"
    waiting: Option<String>,
    is_ahead: bool,
    return_visit: String,
    lines: Vec<VersionRow>,
}

pub(crate) async fn form(req: StaffRequest) -> PageResult {
    show(req, None).await
}

async fn show(mut req: StaffRequest, series: Option<BookingSeries>) -> PageResult {
    let mut history = None;
    if req.http.fields.has("id") {
        let id = req.http.fields.id("id")?;
        if req.can_choose_unit()
            && let Some(slug) = find_owning_unit(&req, &id).await
        {
            return Ok(req.redirect(&format!("/agendamento?id={}&unidade={slug}", id_text(&id))).into_response());
        }
        prefill_from_booking(history.insert(BookingHistory::read(&req, id, LOCAL).await?), &mut req);
    }
    let follows_registration = req.http.fields.has("salvo");
    prefill_defaults(&mut req)?;
    let day: Date = req.http.fields.parsed("dia").unwrap_or_else(|_| req.zone.today());
    let mut directory = Directory::read(&req).await?;
    let patient_id =
        history.as_ref().map_or_else(|| req.http.fields.id("paciente"), |one| Ok(one.patient_id.clone()))?;
    let subject = VacancySubject { patient: patient_id, ignored_booking: req.http.fields.id("id").unwrap_or_default() };
    let choices = BookingChoices::load_and_prefill(&mut req, &directory, day, &subject).await?;
    let silent = SilentUnitWarning::for_form(&req).await;
    let patient = read_patient(&req, subject.patient).await?;
    // The browser's Back button returns here after the booking, so a patient who has a booking no longer counts as new.
    let is_new_patient = follows_registration
        && patient_bookings::list_bookings_in_unit(&req, &req.unit, &patient.stored.id).await?.is_empty();

    let own_day = history.as_ref().map(|one| req.zone.day(one.slot().start_ms));
    let is_sent = req.http.head.method == Method::POST;
    let mut booking = None;
    if let Some(history) = &history {
        // The form offers only what can be booked, but the history names whoever it was.
        let names = Directory::read_with_slots(&req, history.slots()).await?;
        booking = Some(BookingView::new(history, &req, &names));
    }
    directory.professionals.sort_by_key(|entry| entry.resource.id != req.person.practitioner_id);
    let odd_day = odd_day::detect_unusual_day(&req, day).filter(|_| is_sent && own_day != Some(day));
    let back = AgendaView::from_fields(&req.http.fields, own_day.unwrap_or(day)).href();
    let page =
        BookingPage { req: &req, directory, choices, patient, booking, series, odd_day, silent, is_new_patient, back };
    req.page("Agenda", &page)
}

pub(crate) async fn save(mut req: StaffRequest) -> PageResult {
    if let Err(problem) = Box::pin(check_patients_still_merged(&req)).await {
        return form(req.with_problem(problem)).await;
    }
    // The buttons for free times only redisplay the form, and so does a warning about a silent unit.
    if req.http.fields.has("livre") || req.http.fields.has("consultar") || silent_units::must_show_warning(&req).await {
        return form(req).await;
    }
    if let Some(room) = req.http.fields.find("outra_sala").map(str::to_owned) {
        req.http.fields.replace("sala", room);
    }
    let outcome = if req.http.fields.has("id") {
        req.run_change(write::change_booking(&req)).await
    } else {
        match BookingSeries::plan(&req).await {
            Ok(series) if series.needs_preview(&req) => return show(req, Some(series)).await,
            planned => req.run_change(async { write::book_series(&req, &planned?).await }).await,
        }
    };
    match outcome {
        Err(problem) if problem.code == Some(code::ALREADY_EXISTS) => {
            req.http.fields.remove("novo");
            let what = "Este agendamento já tinha sido salvo, com outros dados.";
            let fix = "Para mudá-lo, abra o cartão dele na agenda. Agendar de novo reserva um segundo horário.";
            form(req.with_problem(Problem::new(problem.status, what, fix))).await
        }
        outcome => outcome.or_show(req, form).await,
    }
}

/// Returns the booking's unit, if that is another of this person's units.
async fn find_owning_unit(req: &StaffRequest, id: &Bytes) -> Option<String> {
    let mut answer = read_booking(&req.client, id.clone()).await;
    for unit in &req.units {
        if matches!(answer, Err(Error::Denied(_))) && unit.id != req.unit.id {
            answer = read_booking(&req.client_in_unit(unit).ok()?, id.clone()).await;
        }
    }
    let own = answer.ok()??.slot?.unit_id;
    req.units.iter().find(|unit| unit.id == own && own != req.unit.id).map(|unit| unit.slug.clone())
}

fn prefill_from_booking(history: &BookingHistory, req: &mut StaffRequest) {
    let slot = history.slot();
    let texts = write::editable_text_inputs(&history.now);
    let fields = &mut req.http.fields;
    let is_stale = req.http.problem.as_ref().is_some_and(|problem| problem.code == Some(code::STALE_VERSION));
    // Delivery gives a provisional version another number, although nobody has changed the booking.
    let is_delivered = |seen| is_provisional(seen) && !is_provisional(history.now.version) && !is_stale;
    if fields.parsed::<u32>("versao").is_ok_and(|seen| seen != history.now.version && !is_delivered(seen)) {
        BOOKING_FIELDS.into_iter().chain(texts.map(|(name, _)| name)).for_each(|name| fields.remove(name));
        let what =
            format!("{} mudou este agendamento depois que você abriu", booking_history::author_name(&history.now));
        let fix = "Veja abaixo como ele está agora, e repita a sua mudança se ela ainda fizer sentido.";
        // Do not replace an error with an unknown outcome: the new version may be this person's own write.
        if req.http.problem.as_ref().is_none_or(|problem| problem.status.is_client_error()) {
            let code = req.http.problem.as_ref().and_then(|problem| problem.code);
            req.http.problem = Some(Problem { code, ..Problem::refused(&what, fix) });
        }
    }
    fields.set_if_empty("profissional", id_text(&slot.practitioner_id));
    fields.set_if_empty("sala", id_text(&slot.room_id));
    fields.set_if_empty("dia", req.zone.day(slot.start_ms));
    fields.set_if_empty("hora", req.zone.clock_time(slot.start_ms));
    fields.set_if_empty("minutos", (slot.end_ms - slot.start_ms) / 60_000);
    texts.into_iter().for_each(|(name, text)| fields.set_if_empty(name, text));
}

fn prefill_defaults(req: &mut StaffRequest) -> Result<(), Problem> {
    let fields = &mut req.http.fields;
    // "Dados salvos" would read as if the booking were made.
    fields.remove("salvo");
    fields.adopt_clicked_free_time();
    fields.set_if_empty("dia", req.zone.today());
    fields.set_if_empty("minutos", 30);
    fields.set_if_empty("cada", 1);
    fields.suggest_new_id()
}

impl BookingView {
    fn new(history: &BookingHistory, req: &StaffRequest, names: &Directory) -> Self {
        let slot = history.slot();
        let (patient, professional) = (id_text(&history.patient_id), id_text(&slot.practitioner_id));
        Self {
            now: history.now.clone(),
            time: format_slot_time(req, &slot),
            place: join_parts(&[names.name(&slot.practitioner_id), names.name(&slot.room_id), &req.unit.name]),
            waiting: history.arrived_ms().map(time::format_age),
            is_ahead: req.zone.day(slot.start_ms) > req.zone.today(),
            return_visit: format!("/agendamento?paciente={patient}&profissional={professional}"),
            lines: history.version_rows(req, names),
        }
    }

    const fn is_provisional(&self) -> bool {
        is_provisional(self.now.version)
    }

    fn has_arrived(&self) -> bool {
        self.now.state() == Arrived
    }

    fn is_booked(&self) -> bool {
        self.now.state() == Booked
    }

    /// Returns the possible state changes, the usual one first. Cancelling has its own form, because it needs a reason.
    fn next_states(&self) -> Vec<(i32, &'static str)> {
        match self.now.state() {
            Booked => vec![(Arrived.into(), "Chegou"), (NoShow.into(), "Faltou")],
            Arrived => vec![(Closed.into(), "Atendido")],
            NoShow => vec![(Booked.into(), "Desfazer a falta")],
            _ => Vec::new(),
        }
    }

    fn cancel_state_code(&self) -> Option<i32> {
        is_open(self.now.state()).then_some(Cancelled.into())
    }
}

impl BookingPage<'_> {
    /// Whether to show the form. A form that was submitted while the unit could not write is shown again with its input.
    fn shows_form(&self) -> bool {
        let was_refused = self.req.http.problem.as_ref().is_some_and(|problem| problem.status.is_server_error());
        (self.req.can_book() || was_refused) && self.booking.as_ref().is_none_or(|one| is_open(one.now.state()))
    }

    /// Returns a field's HTML attributes. The first field that still needs input gets the focus.
    fn attributes(&self, name: &str, attributes: &str) -> String {
        let first = if self.req.http.fields.has("hora") { "servico" } else { "hora" };
        let has_focus =
            name == first && self.booking.is_none() && self.series.is_none() && self.req.http.problem.is_none();
        format!("{attributes}{}", if has_focus { " autofocus" } else { "" })
    }
}

const fn is_open(state: AppointmentState) -> bool {
    matches!(state, Booked | Arrived)
}
