//! `plantao agenda list|get|history|book|move|amend|arrive|close|cancel|no-show|reopen`.

mod amend;
pub(crate) mod history;

use crate::cluster::ClusterCalls;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::ids;
use crate::input;
use crate::names::Names;
use crate::options::Write;
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::{Change, Session};
use crate::when::{self, Zone};
use clap::{Args, Subcommand};
use plantao_client::id::{Id, LabelKind};
use plantao_message::Phrase;
use plantao_proto::public::v1::list_appointments_request::Of;
use plantao_proto::public::v1::{
    Appointment, AppointmentState, AsOf, BookRequest, ChangeAppointmentStateRequest, MoveAppointmentRequest, Slot,
};
use plantao_text::Lang;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The largest appointment document that the cluster accepts.
const DOCUMENT_BYTES_MAX: u64 = plantao_proto::limits::APPOINTMENT_DOCUMENT_BYTES_MAX as u64;

/// Appointments.
#[derive(Debug, Subcommand)]
pub(crate) enum AgendaCommand {
    #[command(about = "help-agenda-list")]
    List(ListArgs),
    #[command(about = "help-agenda-get")]
    Get(GetArgs),
    #[command(about = "help-agenda-history")]
    History(history::HistoryArgs),
    #[command(about = "help-agenda-book")]
    Book(BookArgs),
    #[command(about = "help-agenda-move")]
    Move(MoveArgs),
    #[command(about = "help-agenda-amend")]
    Amend(amend::AmendArgs),
    #[command(about = "help-agenda-arrive")]
    Arrive(StepArgs),
    #[command(about = "help-agenda-close")]
    Close(StepArgs),
    #[command(about = "help-agenda-cancel")]
    Cancel(StepArgs),
    #[command(about = "help-agenda-no-show")]
    NoShow(StepArgs),
    #[command(about = "help-agenda-reopen")]
    Reopen(StepArgs),
}

/// Whose, and when.
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    of: OfWhom,
    #[arg(long, value_name = "DATE", conflicts_with_all = ["from", "to"], help = "help-agenda-list-day")]
    day: Option<String>,
    #[arg(long, value_name = "TIME", help = "help-agenda-list-from")]
    from: Option<String>,
    #[arg(long, value_name = "TIME", requires = "from", help = "help-agenda-list-to")]
    to: Option<String>,
}

impl ListArgs {
    /// A date given as `--to` is inclusive. Without `--to`, the list ends with the day of `--from`.
    fn interval(&self, zone: &Zone) -> Result<(i64, i64), Failure> {
        let Some(from) = &self.from else {
            return zone.day(&self.day.clone().unwrap_or_else(|| zone.day_of(when::now_ms())));
        };
        let from_ms = zone.parse(from)?;
        let to = self.to.clone().unwrap_or_else(|| zone.day_of(from_ms));
        let to_ms = zone.day(&to).map(|(_, end_ms)| end_ms).or_else(|_| zone.parse(&to))?;
        if to_ms <= from_ms {
            return Err(Failure::BadValue { field: "--to", why: Phrase("cli-not-after").to_string() });
        }
        Ok((from_ms, to_ms))
    }
}

#[derive(Clone, Debug, Args)]
#[group(required = true, multiple = false)]
struct OfWhom {
    #[arg(long, value_name = "UNIT", help = "help-agenda-of-whom-unit")]
    unit: Option<String>,
    #[arg(long, value_name = "PRACTITIONER", help = "help-agenda-of-whom-practitioner")]
    practitioner: Option<String>,
    #[arg(long, value_name = "ROOM", help = "help-agenda-of-whom-room")]
    room: Option<String>,
    #[arg(long, value_name = "PATIENT", help = "help-agenda-of-whom-patient")]
    patient: Option<String>,
}

/// Which.
#[derive(Debug, Args)]
pub(crate) struct GetArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, help = "help-agenda-get-content")]
    content: bool,
    #[arg(long, help = "help-agenda-get-raw")]
    raw: bool,
}

/// Where and when.
#[derive(Debug, Args)]
struct SlotArgs {
    #[arg(long, value_name = "UNIT", help = "help-agenda-slot-unit")]
    unit: String,
    #[arg(long, value_name = "PRACTITIONER", help = "help-agenda-slot-practitioner")]
    practitioner: String,
    #[arg(long, value_name = "ROOM", help = "help-agenda-slot-room")]
    room: String,
    #[arg(long, value_name = "TIME", help = "help-agenda-slot-start")]
    start: String,
    #[arg(long, value_name = "TIME", help = "help-agenda-slot-end")]
    end: String,
    #[arg(long, value_name = "REASON", help = "help-agenda-slot-encaixe")]
    encaixe: Option<String>,
}

impl SlotArgs {
    async fn slot(&self, cluster: &ClusterCalls, session: &Session) -> Result<Slot, Failure> {
        // Reports a mistyped time before contacting the cluster.
        session.zone.parse(&self.start).and(session.zone.parse(&self.end))?;
        let unit_id = ids::unit(cluster, &self.unit).await?.to_wire();
        let zone = session.unit_zones(cluster).await?.of_unit(&unit_id);
        let (start_ms, end_ms) = (zone.parse(&self.start)?, zone.parse(&self.end)?);
        Ok(Slot {
            unit_id,
            practitioner_id: ids::practitioner(cluster, &self.practitioner).await?.to_wire(),
            room_id: ids::room(cluster, &self.room).await?.to_wire(),
            start_ms,
            end_ms,
        })
    }
}

/// Whom, where and when.
#[derive(Debug, Args)]
pub(crate) struct BookArgs {
    #[arg(long, value_name = "PATIENT", help = "help-of-patient")]
    patient: String,
    #[command(flatten)]
    slot: SlotArgs,
    #[arg(long, value_name = "ID", help = "help-agenda-book-id")]
    id: Option<String>,
    #[arg(long, value_name = "FILE", help = "help-agenda-book-document")]
    document: Option<PathBuf>,
    #[command(flatten)]
    write: Write,
}

/// Which, and where to.
#[derive(Debug, Args)]
pub(crate) struct MoveArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[command(flatten)]
    slot: SlotArgs,
    #[command(flatten)]
    write: Write,
}

/// Which.
#[derive(Debug, Args)]
pub(crate) struct StepArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[arg(long, default_value = "", hide_default_value = true, help = "help-agenda-step-reason")]
    reason: String,
    #[command(flatten)]
    write: Write,
}

pub(crate) async fn run(command: AgendaCommand, session: &Session) -> Result<Exit, Failure> {
    match command {
        AgendaCommand::List(args) => list(args, session).await,
        AgendaCommand::Get(args) => get(args, session).await,
        AgendaCommand::History(args) => history::run(args, session).await,
        AgendaCommand::Book(args) => book(args, session).await,
        AgendaCommand::Move(args) => shift(args, session).await,
        AgendaCommand::Amend(args) => amend::run(args, session).await,
        AgendaCommand::Arrive(args) => step(args, AppointmentState::Arrived, "agenda.arrive", session).await,
        AgendaCommand::Close(args) => step(args, AppointmentState::Closed, "agenda.close", session).await,
        AgendaCommand::Cancel(args) => step(args, AppointmentState::Cancelled, "agenda.cancel", session).await,
        AgendaCommand::Reopen(args) => step(args, AppointmentState::Booked, "agenda.reopen", session).await,
        AgendaCommand::NoShow(args) => step(args, AppointmentState::NoShow, "agenda.no_show", session).await,
    }
}

async fn list(args: ListArgs, session: &Session) -> Result<Exit, Failure> {
    args.interval(&session.zone)?;
    let cluster = session.cluster()?;
    let OfWhom { unit, practitioner, room, patient } = args.of.clone();
    let of = match (unit, practitioner, room, patient) {
        (Some(unit), ..) => Of::UnitId(ids::unit(&cluster, &unit).await?.to_wire()),
        (_, Some(one), ..) => Of::PractitionerId(ids::practitioner(&cluster, &one).await?.to_wire()),
        (.., Some(room), _) => Of::RoomId(ids::room(&cluster, &room).await?.to_wire()),
        (.., patient) => Of::PatientId(ids::patient(&cluster, &patient.unwrap_or_default()).await?.to_wire()),
    };
    let zone = &session.unit_zones(&cluster).await?;
    let unit = match &of {
        Of::UnitId(unit) => Some(unit.clone()),
        Of::PractitionerId(id) => cluster
            .practitioners(None)
            .await
            .unwrap_or_default()
            .1
            .into_iter()
            .find(|one| one.id == id)
            .map(|one| one.unit_id),
        Of::RoomId(id) => {
            cluster.rooms(None).await.unwrap_or_default().1.into_iter().find(|one| one.id == id).map(|one| one.unit_id)
        }
        Of::PatientId(_) => None,
    };
    let (from_ms, to_ms) = args.interval(&zone.of_unit(&unit.unwrap_or_default()))?;
    let (at, appointments) = cluster.appointments(&of, from_ms, to_ms).await?;
    let names = directory(session, &cluster).await;
    let names = names.and_patients(session, &cluster, appointments.iter().map(|one| &*one.patient_id)).await;
    let people = People { lang: session.out.lang, zone, names: &names };
    session.list(&list_view(&people, at.as_ref(), &appointments))
}

/// Returns how to show professionals and rooms: by name for people, by label for programs that read a table.
pub(super) async fn directory(session: &Session, cluster: &ClusterCalls) -> Names {
    let names = Names::of_directory(session, cluster).await;
    if names.are_for_people() || session.out.format.is_json() {
        return names;
    }
    Names::labels(labels(cluster).await)
}

/// Returns the labels of professionals and rooms by id. Errors are ignored, because the table is usable without labels.
async fn labels(cluster: &ClusterCalls) -> BTreeMap<Vec<u8>, String> {
    let mut labels = BTreeMap::new();
    if let Ok((_, all)) = cluster.practitioners(None).await {
        labels.extend(all.into_iter().map(|one| (one.id.to_vec(), one.label)));
    }
    if let Ok((_, all)) = cluster.rooms(None).await {
        labels.extend(all.into_iter().map(|one| (one.id.to_vec(), one.label)));
    }
    labels.retain(|_, label| !label.is_empty());
    labels
}

async fn get(args: GetArgs, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.cluster()?;
    let id = appointment(&args.appointment)?;
    let (at, found) = cluster.appointment(id, args.content || args.raw).await?;
    if args.raw {
        return session.raw(at.as_ref(), &found.document);
    }
    let names = Names::of_directory(session, &cluster).await;
    let names = names.and_patients(session, &cluster, std::iter::once(&*found.patient_id)).await;
    let people = People { lang: session.out.lang, zone: &session.unit_zones(&cluster).await?, names: &names };
    session.list(&one_view(&people, at.as_ref(), &found, args.content))
}

fn appointment(text: &str) -> Result<Id, Failure> {
    ids::direct(Phrase("appointment"), LabelKind::Appointment, text)
}

async fn book(args: BookArgs, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.cluster()?;
    let document = match &args.document {
        Some(path) => input::file(path, DOCUMENT_BYTES_MAX)?,
        None => Vec::new(),
    };
    let slot = args.slot.slot(&cluster, session).await?;
    let patient = ids::patient(&cluster, &args.patient).await?;
    let header = session.header(&args.write)?;
    let object = header.new_object(Phrase("appointment"), LabelKind::Appointment, args.id.as_deref())?;
    let request = BookRequest {
        header: None,
        appointment_id: object.to_wire(),
        patient_id: patient.to_wire(),
        slot: Some(slot),
        encaixe_reason: args.slot.encaixe.unwrap_or_default(),
        document: document.into(),
    };
    let written = cluster.book(&header, request).await;
    session.written(Change { action: "agenda.book", object }, &header, written)
}

async fn shift(args: MoveArgs, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.cluster()?;
    let object = appointment(&args.appointment)?;
    let slot = args.slot.slot(&cluster, session).await?;
    let header = session.header(&args.write)?;
    let request = MoveAppointmentRequest {
        header: None,
        appointment_id: object.to_wire(),
        seen_version: args.seen_version,
        slot: Some(slot),
        encaixe_reason: args.slot.encaixe.unwrap_or_default(),
    };
    let written = cluster.move_appointment(&header, request).await;
    session.written(Change { action: "agenda.move", object }, &header, written)
}

async fn step(
    args: StepArgs,
    state: AppointmentState,
    action: &'static str,
    session: &Session,
) -> Result<Exit, Failure> {
    let cluster = session.cluster()?;
    let object = appointment(&args.appointment)?;
    let header = session.header(&args.write)?;
    let request = ChangeAppointmentStateRequest {
        header: None,
        appointment_id: object.to_wire(),
        seen_version: args.seen_version,
        state: state.into(),
        reason: args.reason,
    };
    let written = cluster.change_appointment_state(&header, request).await;
    session.written(Change { action, object }, &header, written)
}

/// How appointments are shown to people.
pub(super) struct People<'a> {
    pub(super) lang: Lang,
    pub(super) zone: &'a Zone,
    pub(super) names: &'a Names,
}

impl People<'_> {
    pub(super) fn state(&self, appointment: &Appointment) -> Cell {
        let (word, tone) = match appointment.state() {
            AppointmentState::Unspecified => return "?".into(),
            AppointmentState::Booked => (Phrase("booked"), Tone::Plain),
            AppointmentState::Arrived => (Phrase("arrived"), Tone::Good),
            AppointmentState::Closed => (Phrase("closed"), Tone::Plain),
            AppointmentState::Cancelled => (Phrase("cancelled"), Tone::Plain),
            AppointmentState::NoShow => (Phrase("no-show"), Tone::Warn),
        };
        Cell { text: self.lang.word(word).to_owned(), tone }
    }

    fn yes_or_no(&self, yes: bool) -> Cell {
        self.lang.word(if yes { Phrase("yes") } else { Phrase("no") }).into()
    }
}

/// Returns the login or certificate name that made a change, or its id if the cluster has no name for it.
pub(super) fn author(name: &str, id: &[u8]) -> String {
    if name.is_empty() { ids::text(id) } else { name.to_owned() }
}

/// The states' names in JSON.
pub(super) fn state_name(state: AppointmentState) -> &'static str {
    match state {
        AppointmentState::Unspecified => "unknown",
        AppointmentState::Booked => "booked",
        AppointmentState::Arrived => "arrived",
        AppointmentState::Closed => "closed",
        AppointmentState::Cancelled => "cancelled",
        AppointmentState::NoShow => "no_show",
    }
}

fn value(one: &Appointment) -> Value {
    let mut value = slot_value(one);
    value["id"] = ids::text(&one.id).into();
    value["patient_id"] = ids::text(&one.patient_id).into();
    value["version"] = one.version.into();
    value
}

/// Returns a booking's slot and state as JSON.
pub(super) fn slot_value(one: &Appointment) -> Value {
    let slot = one.slot.clone().unwrap_or_default();
    json!({
        "unit_id": ids::text(&slot.unit_id),
        "practitioner_id": ids::text(&slot.practitioner_id),
        "room_id": ids::text(&slot.room_id),
        "start": when::rfc3339(slot.start_ms),
        "end": when::rfc3339(slot.end_ms),
        "state": state_name(one.state()),
        "encaixe": one.encaixe,
    })
}

fn list_view(people: &People<'_>, at: Option<&AsOf>, appointments: &[Appointment]) -> Report {
    let mut sorted: Vec<&Appointment> = appointments.iter().collect();
    sorted.sort_by_cached_key(|one| {
        one.slot.as_ref().map(|slot| (slot.start_ms, people.names.of(&slot.practitioner_id)))
    });
    let rows = sorted.into_iter().map(|one| {
        let slot = one.slot.clone().unwrap_or_default();
        vec![
            people.zone.of_unit(&slot.unit_id).minute(slot.start_ms, people.lang).into(),
            people.zone.of_unit(&slot.unit_id).minute(slot.end_ms, people.lang).into(),
            people.names.of(&slot.practitioner_id).into(),
            people.names.of(&slot.room_id).into(),
            people.names.of(&one.patient_id).into(),
            people.state(one),
            people.yes_or_no(one.encaixe),
            ids::text(&one.id).into(),
            Cell::version(one.version),
        ]
    });
    Report {
        kind: "appointment_list",
        head: list_head(at),
        items: Items::Many("appointments", appointments.iter().map(value).collect()),
        table: Table::new(
            vec![
                Column::of(Phrase("start")),
                Column::of(Phrase("end")),
                Column::of(Phrase("practitioner")),
                Column::of(Phrase("room")),
                // An id of 36 characters is for wide tables only.
                Column { wide: !people.names.are_for_people(), ..Column::of(Phrase("patient")) },
                Column::of(Phrase("state")),
                Column::of(Phrase("encaixe")).wide(),
                Column::of(Phrase("id")),
                Column::number(Phrase("version")),
            ],
            rows.collect(),
        ),
    }
}

fn one_view(people: &People<'_>, at: Option<&AsOf>, one: &Appointment, content: bool) -> Report {
    let slot = one.slot.clone().unwrap_or_default();
    let mut item = value(one);
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("id"), ids::text(&one.id).into()),
        (Phrase("patient"), people.names.of(&one.patient_id).into()),
        (Phrase("unit"), people.names.of(&slot.unit_id).into()),
        (Phrase("practitioner"), people.names.of(&slot.practitioner_id).into()),
        (Phrase("room"), people.names.of(&slot.room_id).into()),
        (Phrase("start"), people.zone.of_unit(&slot.unit_id).minute(slot.start_ms, people.lang).into()),
        (Phrase("end"), people.zone.of_unit(&slot.unit_id).minute(slot.end_ms, people.lang).into()),
        (Phrase("state"), people.state(one)),
        (Phrase("encaixe"), people.yes_or_no(one.encaixe)),
        (Phrase("confirmed"), people.yes_or_no(one.confirmed)),
        (Phrase("version"), Cell::version(one.version)),
    ];
    item["confirmed"] = one.confirmed.into();
    if content {
        let document = String::from_utf8_lossy(&one.document);
        fields.push((Phrase("service"), one.service.as_str().into()));
        item["service"] = one.service.as_str().into();
        fields.push((Phrase("document"), document.as_ref().into()));
        item["document"] = document.into();
    }
    Report {
        kind: "appointment",
        head: list_head(at),
        items: Items::One("appointment", item),
        table: Table::pairs(people.lang, fields),
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{MOMENT, at, id, zone};

    /// The list as a program gets it.
    pub(crate) fn list(lang: Lang) -> Report {
        let labels = BTreeMap::from([(vec![5; 16], "centro-prof-1".to_owned())]);
        with(lang, &Names::labels(labels))
    }

    /// The list at a terminal, for a user who may not read every patient.
    pub(crate) fn named(lang: Lang) -> Report {
        with(lang, &Names::fixed([(5, "Dra. Ana Lima"), (6, "Sala 1")]))
    }

    /// The list with a provisional booking of a unit that is cut off.
    pub(crate) fn forecast(lang: Lang) -> Report {
        let slot = Slot {
            unit_id: id(1),
            practitioner_id: id(5),
            room_id: id(6),
            start_ms: MOMENT,
            end_ms: MOMENT + 1_800_000,
        };
        let booking = Appointment {
            id: id(2),
            patient_id: id(9),
            slot: Some(slot),
            state: AppointmentState::Booked.into(),
            version: plantao_proto::provisional::VERSION_MIN + 3,
            ..Appointment::default()
        };
        let people = People { lang, zone: &zone(), names: &Names::fixed([(5, "Dra. Ana Lima"), (6, "Sala 1")]) };
        let at = AsOf { provisional: true, consistency: plantao_proto::public::v1::Consistency::Local.into(), ..at() };
        list_view(&people, Some(&at), &[booking])
    }

    fn with(lang: Lang, names: &Names) -> Report {
        let one = |byte, state: AppointmentState, encaixe| Appointment {
            id: id(byte),
            patient_id: id(9),
            slot: Some(Slot {
                unit_id: id(1),
                practitioner_id: id(5),
                room_id: id(6),
                start_ms: MOMENT + i64::from(byte) * 1_800_000,
                end_ms: MOMENT + (i64::from(byte) + 1) * 1_800_000,
            }),
            state: state.into(),
            encaixe,
            version: u32::from(byte),
            ..Appointment::default()
        };
        let zone = zone();
        let people = People { lang, zone: &zone, names };
        let all = [
            one(1, AppointmentState::Booked, false),
            one(2, AppointmentState::Arrived, true),
            one(3, AppointmentState::NoShow, false),
        ];
        list_view(&people, Some(&at()), &all)
    }
}
