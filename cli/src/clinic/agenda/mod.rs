//! `plantao agenda list|get|history|book|move|amend|arrive|close|cancel|no-show|reopen`.

mod amend;
pub(crate) mod history;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::input;
use crate::output::{Cell, Report, Table, Tone};
use crate::session::calls::ClusterCalls;
use crate::session::names::Names;
use crate::session::options::WriteOptions;
use crate::session::{Session, WriteTarget, ids};
use crate::time::{self, Zone};
use clap::{Args, Subcommand};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_net::id::{Id, LabelKind};
use plantao_proto::public::v1::list_appointments_request::Of;
use plantao_proto::public::v1::{
    Appointment, AppointmentState, AsOf, BookRequest, ChangeAppointmentStateRequest, MoveAppointmentRequest, Slot,
};
use plantao_text::Phrase;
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
    Arrive(StateChangeArgs),
    #[command(about = "help-agenda-close")]
    Close(StateChangeArgs),
    #[command(about = "help-agenda-cancel")]
    Cancel(StateChangeArgs),
    #[command(about = "help-agenda-no-show")]
    NoShow(StateChangeArgs),
    #[command(about = "help-agenda-reopen")]
    Reopen(StateChangeArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    of: AgendaFilter,
    #[arg(long, value_name = "DATE", conflicts_with_all = ["from", "to"], help = "help-agenda-list-day")]
    day: Option<String>,
    #[arg(long, value_name = "TIME", help = "help-agenda-list-from")]
    from: Option<String>,
    #[arg(long, value_name = "TIME", requires = "from", help = "help-agenda-list-to")]
    to: Option<String>,
}

impl ListArgs {
    /// A date given as `--to` is inclusive. Without `--to`, the list ends with the day of `--from`.
    fn time_range_ms(&self, zone: &Zone) -> Result<(i64, i64)> {
        let Some(from) = &self.from else {
            return zone.parse_day_range(&self.day.clone().unwrap_or_else(|| zone.format_day(time::now_ms())));
        };
        let from_ms = zone.parse(from)?;
        let to = self.to.clone().unwrap_or_else(|| zone.format_day(from_ms));
        let to_ms = zone.parse_day_range(&to).map(|(_, end_ms)| end_ms).or_else(|_| zone.parse(&to))?;
        if to_ms <= from_ms {
            return Err(Failure::bad_value("--to", Phrase("cli-not-after")));
        }
        Ok((from_ms, to_ms))
    }
}

#[derive(Clone, Debug, Args)]
#[group(required = true, multiple = false)]
struct AgendaFilter {
    #[arg(long, value_name = "UNIT", help = "help-agenda-of-whom-unit")]
    unit: Option<String>,
    #[arg(long, value_name = "PRACTITIONER", help = "help-agenda-of-whom-practitioner")]
    practitioner: Option<String>,
    #[arg(long, value_name = "ROOM", help = "help-agenda-of-whom-room")]
    room: Option<String>,
    #[arg(long, value_name = "PATIENT", help = "help-agenda-of-whom-patient")]
    patient: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct GetArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, help = "help-agenda-get-content")]
    content: bool,
    #[arg(long, help = "help-agenda-get-raw")]
    raw: bool,
}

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
    async fn resolve_slot(&self, cluster: &ClusterCalls, session: &Session) -> Result<Slot> {
        // Reports a mistyped time before contacting the cluster.
        session.zone.parse(&self.start).and(session.zone.parse(&self.end))?;
        let unit_id = ids::resolve_unit(cluster, &self.unit).await?.to_wire();
        let zone = session.unit_zones(cluster).await?.unit_zone(&unit_id);
        let (start_ms, end_ms) = (zone.parse(&self.start)?, zone.parse(&self.end)?);
        Ok(Slot {
            unit_id,
            practitioner_id: ids::resolve_practitioner(cluster, &self.practitioner).await?.to_wire(),
            room_id: ids::resolve_room(cluster, &self.room).await?.to_wire(),
            start_ms,
            end_ms,
        })
    }
}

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
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct MoveArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[command(flatten)]
    slot: SlotArgs,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct StateChangeArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[arg(long, default_value = "", hide_default_value = true, help = "help-agenda-step-reason")]
    reason: String,
    #[command(flatten)]
    write: WriteOptions,
}

pub(crate) async fn run(command: AgendaCommand, session: &Session) -> Result<Exit> {
    match command {
        AgendaCommand::List(args) => list(args, session).await,
        AgendaCommand::Get(args) => get(args, session).await,
        AgendaCommand::History(args) => history::run(args, session).await,
        AgendaCommand::Book(args) => book(args, session).await,
        AgendaCommand::Move(args) => move_booking(args, session).await,
        AgendaCommand::Amend(args) => amend::run(args, session).await,
        AgendaCommand::Arrive(args) => change_state(args, AppointmentState::Arrived, "agenda.arrive", session).await,
        AgendaCommand::Close(args) => change_state(args, AppointmentState::Closed, "agenda.close", session).await,
        AgendaCommand::Cancel(args) => change_state(args, AppointmentState::Cancelled, "agenda.cancel", session).await,
        AgendaCommand::Reopen(args) => change_state(args, AppointmentState::Booked, "agenda.reopen", session).await,
        AgendaCommand::NoShow(args) => change_state(args, AppointmentState::NoShow, "agenda.no_show", session).await,
    }
}

async fn list(args: ListArgs, session: &Session) -> Result<Exit> {
    args.time_range_ms(&session.zone)?;
    let cluster = session.cluster()?;
    let AgendaFilter { unit, practitioner, room, patient } = args.of.clone();
    let agenda_owner = match (unit, practitioner, room, patient) {
        (Some(unit), ..) => Of::UnitId(ids::resolve_unit(&cluster, &unit).await?.to_wire()),
        (_, Some(entry), ..) => Of::PractitionerId(ids::resolve_practitioner(&cluster, &entry).await?.to_wire()),
        (.., Some(room), _) => Of::RoomId(ids::resolve_room(&cluster, &room).await?.to_wire()),
        (.., patient) => Of::PatientId(ids::resolve_patient(&cluster, &patient.unwrap_or_default()).await?.to_wire()),
    };
    let zone = &session.unit_zones(&cluster).await?;
    let unit = match &agenda_owner {
        Of::UnitId(unit) => Some(unit.clone()),
        Of::PractitionerId(id) => {
            let (_, practitioners) = cluster.practitioners(None).await.unwrap_or_default();
            practitioners.into_iter().find(|entry| entry.id == id).map(|entry| entry.unit_id)
        }
        Of::RoomId(id) => {
            let (_, rooms) = cluster.rooms(None).await.unwrap_or_default();
            rooms.into_iter().find(|entry| entry.id == id).map(|entry| entry.unit_id)
        }
        Of::PatientId(_) => None,
    };
    let (from_ms, to_ms) = args.time_range_ms(&zone.unit_zone(&unit.unwrap_or_default()))?;
    let (as_of, appointments) = cluster.appointments(&agenda_owner, from_ms, to_ms).await?;
    let names = load_directory_names(session, &cluster, appointments.iter().map(|entry| &*entry.patient_id)).await;
    let formatter = BookingFormatter { lang: session.out.lang, zone, names: &names };
    session.print_list(&list_view(&formatter, as_of.as_ref(), &appointments))
}

/// Returns how to show professionals and rooms: by name for people, by label for programs that read a table.
pub(super) async fn load_directory_names<'a>(
    session: &Session,
    cluster: &ClusterCalls,
    patients: impl IntoIterator<Item = &'a [u8]>,
) -> Names {
    let names = Names::load(session, cluster, patients).await;
    if names.are_shown_at_terminal() || session.out.format.is_json() {
        return names;
    }
    // An error only leaves labels out, because the table is usable without them.
    let mut labels = BTreeMap::new();
    if let Ok((_, all)) = cluster.practitioners(None).await {
        labels.extend(all.into_iter().map(|entry| (entry.id.to_vec(), entry.label)));
    }
    if let Ok((_, all)) = cluster.rooms(None).await {
        labels.extend(all.into_iter().map(|entry| (entry.id.to_vec(), entry.label)));
    }
    labels.retain(|_, label| !label.is_empty());
    Names::from_labels(labels)
}

async fn get(args: GetArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let id = parse_appointment_id(&args.appointment)?;
    let (as_of, booking) = cluster.appointment(id, args.content || args.raw).await?;
    if args.raw {
        return session.print_document(as_of.as_ref(), &booking.document);
    }
    let names = &Names::load(session, &cluster, [&*booking.patient_id]).await;
    let formatter = BookingFormatter { lang: session.out.lang, zone: &session.unit_zones(&cluster).await?, names };
    session.print_list(&booking_view(&formatter, as_of.as_ref(), &booking, args.content))
}

fn parse_appointment_id(text: &str) -> Result<Id> {
    ids::parse_id(Phrase("appointment"), LabelKind::Appointment, text)
}

async fn book(args: BookArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let document = args.document.map(|path| input::read_file(&path, DOCUMENT_BYTES_MAX)).transpose()?;
    let slot = args.slot.resolve_slot(&cluster, session).await?;
    let patient = ids::resolve_patient(&cluster, &args.patient).await?;
    let header = session.write_header(&args.write)?;
    let object = header.new_object_id(Phrase("appointment"), LabelKind::Appointment, args.id.as_deref())?;
    let request = BookRequest {
        header: None,
        appointment_id: object.to_wire(),
        patient_id: patient.to_wire(),
        slot: Some(slot),
        encaixe_reason: args.slot.encaixe.unwrap_or_default(),
        document: document.unwrap_or_default().into(),
    };
    let written = cluster.book(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "agenda.book", object }, &header, written)
}

async fn move_booking(args: MoveArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let object = parse_appointment_id(&args.appointment)?;
    let slot = args.slot.resolve_slot(&cluster, session).await?;
    let header = session.write_header(&args.write)?;
    let request = MoveAppointmentRequest {
        header: None,
        appointment_id: object.to_wire(),
        seen_version: args.seen_version,
        slot: Some(slot),
        encaixe_reason: args.slot.encaixe.unwrap_or_default(),
    };
    let written = cluster.move_appointment(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "agenda.move", object }, &header, written)
}

async fn change_state(
    args: StateChangeArgs,
    to: AppointmentState,
    action: &'static str,
    session: &Session,
) -> Result<Exit> {
    let cluster = session.cluster()?;
    let object = parse_appointment_id(&args.appointment)?;
    let header = session.write_header(&args.write)?;
    let request = ChangeAppointmentStateRequest {
        header: None,
        appointment_id: object.to_wire(),
        seen_version: args.seen_version,
        state: to.into(),
        reason: args.reason,
    };
    let written = cluster.change_appointment_state(&header, request).await;
    session.print_write_outcome(WriteTarget { action, object }, &header, written)
}

/// How appointments are shown to people.
pub(super) struct BookingFormatter<'a> {
    pub(crate) lang: Lang,
    pub(crate) zone: &'a Zone,
    pub(crate) names: &'a Names,
}

impl BookingFormatter<'_> {
    /// Formats a time in the time zone of `unit`, with the zone's short name.
    pub(crate) fn unit_time(&self, unit: &[u8], ms: i64) -> String {
        self.zone.unit_zone(unit).format_minute_with_zone(ms, self.lang)
    }

    pub(crate) fn state_cell(&self, appointment: &Appointment) -> Cell {
        let (word, tone) = match appointment.state() {
            AppointmentState::Unspecified => return "?".into(),
            AppointmentState::Booked => (Phrase("booked"), Tone::Plain),
            AppointmentState::Arrived => (Phrase("arrived"), Tone::Good),
            AppointmentState::Closed => (Phrase("closed"), Tone::Plain),
            AppointmentState::Cancelled => (Phrase("cancelled"), Tone::Plain),
            AppointmentState::NoShow => (Phrase("no-show"), Tone::Warn),
        };
        Cell::phrase(self.lang, word, tone)
    }
}

/// Returns the login or certificate name that made a change, or its id if the cluster has no name for it.
pub(crate) fn author_name(name: &str, id: &[u8]) -> String {
    if name.is_empty() { ids::format_id(id) } else { name.to_owned() }
}

/// The states' names in JSON.
pub(crate) fn state_name(state: AppointmentState) -> &'static str {
    match state {
        AppointmentState::Unspecified => "unknown",
        AppointmentState::Booked => "booked",
        AppointmentState::Arrived => "arrived",
        AppointmentState::Closed => "closed",
        AppointmentState::Cancelled => "cancelled",
        AppointmentState::NoShow => "no_show",
    }
}

fn to_json(booking: &Appointment) -> Object {
    object! {
        id: String = ids::format_id(&booking.id),
        patient_id: String = ids::format_id(&booking.patient_id),
        version: u32 = booking.version,
        ..slot_json(booking),
    }
}

/// Returns a booking's slot and state as JSON.
pub(super) fn slot_json(booking: &Appointment) -> Object {
    let slot = booking.slot.clone().unwrap_or_default();
    object! {
        unit_id: String = ids::format_id(&slot.unit_id),
        practitioner_id: String = ids::format_id(&slot.practitioner_id),
        room_id: String = ids::format_id(&slot.room_id),
        start: Option<String> = time::rfc3339(slot.start_ms),
        end: Option<String> = time::rfc3339(slot.end_ms),
        state: &str = state_name(booking.state()),
        encaixe: bool = booking.encaixe,
    }
}

fn list_view(formatter: &BookingFormatter<'_>, as_of: Option<&AsOf>, appointments: &[Appointment]) -> Report {
    let BookingFormatter { lang, zone, names } = *formatter;
    let mut sorted: Vec<&Appointment> = appointments.iter().collect();
    sorted.sort_by_cached_key(|one| {
        one.slot.as_ref().map(|slot| (slot.start_ms, names.name_or_id(&slot.practitioner_id)))
    });
    let slot = |booking: &Appointment| booking.slot.clone().unwrap_or_default();
    let time = |booking: &Appointment, ms| zone.unit_zone(&slot(booking).unit_id).format_minute(ms, lang);
    let table = Table::of(&sorted)
        .left(Phrase("start"), |booking| time(booking, slot(booking).start_ms))
        .left(Phrase("end"), |booking| time(booking, slot(booking).end_ms))
        .left(Phrase("practitioner"), |booking| names.name_or_id(&slot(booking).practitioner_id))
        .left(Phrase("room"), |booking| names.name_or_id(&slot(booking).room_id))
        .left(Phrase("patient"), |booking| names.name_or_id(&booking.patient_id))
        // An id of 36 characters is for wide tables only.
        .wide_if(!names.are_shown_at_terminal())
        .left(Phrase("state"), |booking| formatter.state_cell(booking))
        .wide(Phrase("encaixe"), |booking| Cell::yes_or_no(lang, booking.encaixe))
        .left(Phrase("id"), |booking| ids::format_id(&booking.id))
        .number(Phrase("version"), |booking| Cell::version(booking.version));
    Report::many("appointment_list", "appointments", appointments.iter().map(to_json), table).read_at(as_of)
}

fn booking_view(formatter: &BookingFormatter, as_of: Option<&AsOf>, booking: &Appointment, content: bool) -> Report {
    let slot = booking.slot.clone().unwrap_or_default();
    let mut item = object! { confirmed: bool = booking.confirmed, ..to_json(booking) };
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("id"), ids::format_id(&booking.id).into()),
        (Phrase("patient"), formatter.names.name_or_id(&booking.patient_id).into()),
        (Phrase("unit"), formatter.names.name_or_id(&slot.unit_id).into()),
        (Phrase("practitioner"), formatter.names.name_or_id(&slot.practitioner_id).into()),
        (Phrase("room"), formatter.names.name_or_id(&slot.room_id).into()),
        (Phrase("start"), formatter.zone.unit_zone(&slot.unit_id).format_minute(slot.start_ms, formatter.lang).into()),
        (Phrase("end"), formatter.zone.unit_zone(&slot.unit_id).format_minute(slot.end_ms, formatter.lang).into()),
        (Phrase("state"), formatter.state_cell(booking)),
        (Phrase("encaixe"), Cell::yes_or_no(formatter.lang, booking.encaixe)),
        (Phrase("confirmed"), Cell::yes_or_no(formatter.lang, booking.confirmed)),
        (Phrase("version"), Cell::version(booking.version)),
    ];
    if content {
        let document = String::from_utf8_lossy(&booking.document);
        fields.push((Phrase("service"), booking.service.as_str().into()));
        fields.push((Phrase("document"), document.as_ref().into()));
        item.extend(object! { service: &str = &booking.service, document: &str = &document });
    }
    Report::one("appointment", "appointment", item, Table::from_fields(formatter.lang, fields)).read_at(as_of)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};

    /// The list as a program gets it.
    pub(crate) fn sample_list_report(lang: Lang) -> Report {
        let labels = BTreeMap::from([(vec![5; 16], "centro-prof-1".to_owned())]);
        list_with_names(lang, &Names::from_labels(labels))
    }

    /// The list at a terminal, for a user who may not read every patient.
    pub(crate) fn named_list_report(lang: Lang) -> Report {
        list_with_names(lang, &Names::sample([(5, "Dra. Ana Lima"), (6, "Sala 1")]))
    }

    /// The list with a provisional booking of a unit that is cut off.
    pub(crate) fn forecast_list_report(lang: Lang) -> Report {
        let slot = Slot {
            unit_id: id(1),
            practitioner_id: id(5),
            room_id: id(6),
            start_ms: SAMPLE_TIME_MS,
            end_ms: SAMPLE_TIME_MS + 1_800_000,
        };
        let booking = Appointment {
            id: id(2),
            patient_id: id(9),
            slot: Some(slot),
            state: AppointmentState::Booked.into(),
            version: plantao_proto::provisional::VERSION_MIN + 3,
            ..Appointment::default()
        };
        let formatter =
            BookingFormatter { lang, zone: &zone(), names: &Names::sample([(5, "Dra. Ana Lima"), (6, "Sala 1")]) };
        let as_of = AsOf {
            provisional: true,
            consistency: plantao_proto::public::v1::Consistency::Local.into(),
            ..sample_as_of()
        };
        list_view(&formatter, Some(&as_of), &[booking])
    }

    fn list_with_names(lang: Lang, names: &Names) -> Report {
        let booking = |byte, state: AppointmentState, encaixe| Appointment {
            id: id(byte),
            patient_id: id(9),
            slot: Some(Slot {
                unit_id: id(1),
                practitioner_id: id(5),
                room_id: id(6),
                start_ms: SAMPLE_TIME_MS + i64::from(byte) * 1_800_000,
                end_ms: SAMPLE_TIME_MS + (i64::from(byte) + 1) * 1_800_000,
            }),
            state: state.into(),
            encaixe,
            version: u32::from(byte),
            ..Appointment::default()
        };
        let zone = zone();
        let formatter = BookingFormatter { lang, zone: &zone, names };
        let all = [
            booking(1, AppointmentState::Booked, false),
            booking(2, AppointmentState::Arrived, true),
            booking(3, AppointmentState::NoShow, false),
        ];
        list_view(&formatter, Some(&sample_as_of()), &all)
    }
}
