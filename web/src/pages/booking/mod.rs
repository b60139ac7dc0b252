//! The page of one booking: a form for a new one, or its state, its steps and its history. `write` makes the changes.

pub(super) mod cancel;
pub(super) mod choices;
mod series;
pub(super) mod vacancy;
pub(super) mod write;

use super::agenda_view::View;
use super::directory::Directory;
use super::history::{self, History, Line};
use super::odd_day::{self, OddDay};
use super::silent_units::{self, Warning};
use super::{patient_visits, patients, words};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use axum::body::Bytes;
use axum::http::{Method, StatusCode};
use axum::response::IntoResponse as _;
use choices::Choices;
use jiff::civil::Date;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_message::code;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState::{self, Arrived, Booked, Cancelled, Closed, NoShow};
use series::Series;
use vacancy::BookingSubject;

/// The fields that describe a booking. They are dropped after a colleague's change, so that stale values are not resubmitted.
const TYPED: [&str; 8] = ["dia", "hora", "minutos", "profissional", "sala", "servico", "encaixe", "livre"];

#[derive(Template)]
#[template(path = "booking.html")]
struct Page<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    directory: Directory,
    choices: Choices,
    patient: patients::PatientMatch,
    booking: Option<Booking>,
    series: Option<Series>,
    odd_day: Option<OddDay>,
    silent: Option<Warning>,
    /// The person came here from registering the patient.
    is_new_patient: bool,
    back: String,
}

/// An existing booking, as the page shows it.
struct Booking {
    now: v1::AppointmentVersion,
    time: String,
    place: String,
    /// "há 12 min"
    waiting: Option<String>,
    is_ahead: bool,
    return_visit: String,
    lines: Vec<Line>,
}

pub(super) async fn form(visit: StaffRequest) -> Answer {
    show(visit, None).await
}

async fn show(mut visit: StaffRequest, series: Option<Series>) -> Answer {
    let mut found = None;
    if visit.call.fields.has("id") {
        let id = visit.call.fields.id("id")?;
        if visit.chooses_unit()
            && let Some(slug) = other_unit(&visit, &id).await
        {
            return Ok(visit.redirect(&format!("/agendamento?id={}&unidade={slug}", id_text(&id))).into_response());
        }
        suggest_booking(found.insert(History::read(&visit, id, LOCAL).await?), &mut visit);
    }
    let follows_registration = visit.call.fields.has("salvo");
    suggest_rest(&mut visit)?;
    let day: Date = visit.call.fields.parsed("dia").unwrap_or_else(|_| visit.zone.today());
    let mut directory = Directory::of(&visit).await?;
    let patient_id =
        found.as_ref().map_or_else(|| visit.call.fields.id("paciente"), |one| Ok(one.patient_id.clone()))?;
    let whom = BookingSubject { patient: patient_id, moved: visit.call.fields.id("id").unwrap_or_default() };
    let choices = Choices::suggest(&mut visit, &directory, day, &whom).await?;
    let silent = Warning::about_form(&visit).await;
    let patient = patients::get(&visit, whom.patient).await?;
    // The browser's Back button returns here after the booking, so a patient who has a booking no longer counts as new.
    let is_new_patient =
        follows_registration && patient_visits::in_unit(&visit, &visit.unit, &patient.stored.id).await?.is_empty();

    let own_day = found.as_ref().map(|one| visit.zone.day(one.slot().start_ms));
    let is_sent = visit.call.head.method == Method::POST;
    let mut booking = None;
    if let Some(found) = &found {
        // The form offers only what can be booked, but the history names whoever it was.
        let mut names = Directory::of(&visit).await?;
        names.add_guests(&visit, &found.slots()).await?;
        booking = Some(Booking::of(found, &visit, &names));
    }
    directory.professionals.sort_by_key(|entry| entry.resource.id != visit.person.practitioner_id);
    let page = Page {
        visit: &visit,
        fields: &visit.call.fields,
        directory,
        choices,
        patient,
        booking,
        series,
        odd_day: odd_day::of(&visit, day).filter(|_| is_sent && own_day != Some(day)),
        silent,
        is_new_patient,
        back: View::of(&visit.call.fields, own_day.unwrap_or(day)).href(),
    };
    visit.page("Agenda", &page)
}

pub(super) async fn save(mut visit: StaffRequest) -> Answer {
    if let Err(problem) = Box::pin(super::separation::check_form(&visit)).await {
        return form(visit.with(problem)).await;
    }
    // The buttons for free times only redisplay the form, and so does a warning about a silent unit.
    if visit.call.fields.has("livre") || visit.call.fields.has("consultar") || silent_units::must_ask(&visit).await {
        return form(visit).await;
    }
    if let Some(room) = visit.call.fields.find("outra_sala").map(str::to_owned) {
        visit.call.fields.replace("sala", room);
    }
    let done = if visit.call.fields.has("id") {
        visit.change(write::change(&visit)).await
    } else {
        match Series::plan(&visit).await {
            Ok(series) if series.needs_preview(&visit) => return show(visit, Some(series)).await,
            planned => visit.change(async { write::book(&visit, &planned?).await }).await,
        }
    };
    match done {
        Err(problem) if problem.code == Some(code::ALREADY_EXISTS) => {
            visit.call.fields.remove("novo");
            let what = "Este agendamento já tinha sido salvo, com outros dados.";
            let fix = "Para mudá-lo, abra o cartão dele na agenda. Agendar de novo reserva um segundo horário.";
            form(visit.with(Problem::new(problem.status, what, fix))).await
        }
        Err(problem) => form(visit.with(problem)).await,
        done => done,
    }
}

/// Returns the booking's unit, if that is another of this person's units.
async fn other_unit(visit: &StaffRequest, id: &Bytes) -> Option<String> {
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: id.clone(), content: false };
    let mut answer = visit.cluster.get_appointment(request.clone()).await;
    for unit in &visit.units {
        if matches!(answer, Err(Error::Denied(_))) && unit.id != visit.unit.id {
            answer = visit.acting_in(unit).ok()?.get_appointment(request.clone()).await;
        }
    }
    let own = answer.ok()?.appointment?.slot?.unit_id;
    visit.units.iter().find(|unit| unit.id == own && own != visit.unit.id).map(|unit| unit.slug.clone())
}

fn suggest_booking(found: &History, visit: &mut StaffRequest) {
    let (slot, fields) = (found.slot(), &mut visit.call.fields);
    let is_stale = visit.call.problem.as_ref().is_some_and(|problem| problem.code == Some(code::STALE_VERSION));
    // Delivery gives a provisional version another number, although nobody has changed the booking.
    let is_delivered = |seen| is_provisional(seen) && !is_provisional(found.now.version) && !is_stale;
    if fields.parsed::<u32>("versao").is_ok_and(|seen| seen != found.now.version && !is_delivered(seen)) {
        TYPED.iter().for_each(|name| fields.remove(name));
        let what = format!("{} mudou este agendamento depois que você abriu", history::author(&found.now));
        let fix = "Veja abaixo como ele está agora, e repita a sua mudança se ela ainda fizer sentido.";
        // Do not replace an error with an unknown outcome: the new version may be this person's own write.
        if visit.call.problem.as_ref().is_none_or(|problem| problem.status.is_client_error()) {
            let code = visit.call.problem.as_ref().and_then(|problem| problem.code);
            visit.call.problem = Some(Problem { code, ..Problem::new(StatusCode::UNPROCESSABLE_ENTITY, &what, fix) });
        }
    }
    fields.suggest("profissional", id_text(&slot.practitioner_id));
    fields.suggest("sala", id_text(&slot.room_id));
    fields.suggest("dia", visit.zone.day(slot.start_ms));
    fields.suggest("hora", visit.zone.clock(slot.start_ms));
    fields.suggest("minutos", (slot.end_ms - slot.start_ms) / 60_000);
    fields.suggest("servico", &found.now.service);
}

fn suggest_rest(visit: &mut StaffRequest) -> Result<(), Problem> {
    let fields = &mut visit.call.fields;
    // "Dados salvos" would read as if the booking were made.
    fields.remove("salvo");
    if fields.has("livre") {
        let time = fields.get("livre").to_owned();
        fields.replace("hora", time);
    }
    fields.suggest("dia", visit.zone.today());
    fields.suggest("minutos", 30);
    fields.suggest("cada", 1);
    fields.suggest_new_id()
}

impl Booking {
    fn of(found: &History, visit: &StaffRequest, names: &Directory) -> Self {
        let slot = found.slot();
        let (patient, professional) = (id_text(&found.patient_id), id_text(&slot.practitioner_id));
        Self {
            now: found.now.clone(),
            time: history::time(visit, &slot),
            place: history::joined(&[names.name(&slot.practitioner_id), names.name(&slot.room_id), &visit.unit.name]),
            waiting: found.arrived_ms().map(when::ago),
            is_ahead: visit.zone.day(slot.start_ms) > visit.zone.today(),
            return_visit: format!("/agendamento?paciente={patient}&profissional={professional}"),
            lines: found.lines(visit, names),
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
    fn steps(&self) -> Vec<(i32, &'static str)> {
        match self.now.state() {
            Booked => vec![(Arrived.into(), "Chegou"), (NoShow.into(), "Faltou")],
            Arrived => vec![(Closed.into(), "Atendido")],
            NoShow => vec![(Booked.into(), "Desfazer a falta")],
            _ => Vec::new(),
        }
    }

    fn cancel_step(&self) -> Option<i32> {
        is_open(self.now.state()).then_some(Cancelled.into())
    }
}

impl Page<'_> {
    /// Whether to show the form. A form that was submitted while the unit could not write is shown again with its input.
    fn shows_form(&self) -> bool {
        let was_refused = self.visit.call.problem.as_ref().is_some_and(|problem| problem.status.is_server_error());
        (self.visit.can_book() || was_refused) && self.booking.as_ref().is_none_or(|one| is_open(one.now.state()))
    }

    /// Returns a field's HTML attributes. The first field that still needs input gets the focus.
    fn attributes(&self, name: &str, attributes: &str) -> String {
        let first = if self.fields.has("hora") { "servico" } else { "hora" };
        let has_focus =
            name == first && self.booking.is_none() && self.series.is_none() && self.visit.call.problem.is_none();
        format!("{attributes}{}", if has_focus { " autofocus" } else { "" })
    }
}

const fn is_open(state: AppointmentState) -> bool {
    matches!(state, Booked | Arrived)
}
