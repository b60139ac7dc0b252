//! Converts bookings and agenda queries. No other module maps a booking's texts to their Protobuf fields.

use super::days::AgendaDays;
use super::vacancies::{FreeRoom, VacancyQuery};
use crate::grpc::convert::{
    ApiResult, appointment_id, encode_page_token, gaps_to_wire, id_to_wire, invalid, parse_optional, parse_page_token,
    parse_time, parse_time_after_1970, patient_id, practitioner_id, resource_to_wire, room_id, unit_id,
};
use crate::grpc::validate::{REASON_CHARS_MAX, check_document, check_single_line_text};
use crate::map_variants;
use crate::pipeline::booking_details::{TEXT_CHARS_MAX, TEXT_NAMES};
use crate::pipeline::{Draft, Requests};
use bytes::Bytes;
use plantao_node_rules::clinic::agenda::{
    AmendAppointment, Block, BlockTime, BookingAmendment, BookingTexts, Slot, TextKind,
};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::rows::{AgendaCursor, AgendaOwner, AppointmentRow};
use plantao_node_rules::{AppointmentId, ClusterTime, Command, Interval, Sealed, command};
use plantao_proto::limits::APPOINTMENT_DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

pub(crate) fn parse_agenda_cursor(token: &[u8]) -> ApiResult<Option<AgendaCursor>> {
    Ok(parse_page_token(token)?.map(|(start, id)| AgendaCursor { start, appointment: AppointmentId::from_bytes(id) }))
}

pub(crate) fn agenda_page_token((id, row): &(AppointmentId, AppointmentRow)) -> Bytes {
    encode_page_token(row.slot.interval.start, id.as_bytes())
}

pub(crate) fn parse_slot(slot: Option<&v1::Slot>) -> ApiResult<Slot> {
    let Some(slot) = slot else { return invalid("slot", Phrase("request-missing")) };
    Ok(Slot {
        unit: unit_id("slot.unit_id", &slot.unit_id)?,
        practitioner: practitioner_id("slot.practitioner_id", &slot.practitioner_id)?,
        room: room_id("slot.room_id", &slot.room_id)?,
        interval: Interval {
            start: parse_time_after_1970("slot.start_ms", slot.start_ms)?,
            end: parse_time_after_1970("slot.end_ms", slot.end_ms)?,
        },
    })
}

pub(crate) fn parse_encaixe_reason(text: &str) -> ApiResult<Option<String>> {
    (!text.is_empty()).then(|| check_single_line_text("encaixe_reason", text, 1, REASON_CHARS_MAX)).transpose()
}

pub(crate) fn book_draft(request: &v1::BookRequest) -> ApiResult<Draft> {
    Ok(Draft::Book {
        id: appointment_id("appointment_id", &request.appointment_id)?,
        patient: patient_id("patient_id", &request.patient_id)?,
        slot: parse_slot(request.slot.as_ref())?,
        encaixe_reason: parse_encaixe_reason(&request.encaixe_reason)?,
        document: check_document("document", &request.document, 0, APPOINTMENT_DOCUMENT_BYTES_MAX)?,
    })
}

pub(crate) fn move_draft(request: &v1::MoveAppointmentRequest) -> ApiResult<Draft> {
    Ok(Draft::Move {
        id: appointment_id("appointment_id", &request.appointment_id)?,
        seen_version: request.seen_version,
        slot: parse_slot(request.slot.as_ref())?,
        encaixe_reason: parse_encaixe_reason(&request.encaixe_reason)?,
    })
}

pub(crate) fn parse_state(state: i32) -> ApiResult<command::AppointmentState> {
    use plantao_proto::public::v1::AppointmentState as Wire;
    let state = Wire::try_from(state).unwrap_or_default();
    Ok(map_variants!(state, Wire => command::AppointmentState { Booked, Arrived, Closed, Cancelled, NoShow },
        Wire::Unspecified => return invalid("state", Phrase("service-not-state-version-knows"))))
}

pub(crate) fn state_change_draft(request: &v1::ChangeAppointmentStateRequest) -> ApiResult<Draft> {
    let state = parse_state(request.state)?;
    Ok(Draft::ChangeState {
        id: appointment_id("appointment_id", &request.appointment_id)?,
        seen_version: request.seen_version,
        state,
        reason: check_single_line_text("reason", &request.reason, 0, REASON_CHARS_MAX)?,
    })
}

pub(crate) fn amendment_draft(request: &v1::AmendAppointmentRequest) -> ApiResult<Draft> {
    use plantao_proto::public::v1::amend_appointment_request::Amendment as Wire;
    let id = appointment_id("appointment_id", &request.appointment_id)?;
    let seen_version = request.seen_version;
    let text_draft = |kind: TextKind, text: &str| {
        let text = check_single_line_text(TEXT_NAMES[kind], text, 0, TEXT_CHARS_MAX)?;
        Ok(Draft::BookingText { id, seen_version, text, kind })
    };
    match &request.amendment {
        None => invalid("amendment", Phrase("request-missing")),
        Some(Wire::Service(text)) => text_draft(TextKind::Service, text),
        Some(Wire::Document(bytes)) => {
            let document = check_document("document", bytes, 0, APPOINTMENT_DOCUMENT_BYTES_MAX)?;
            Ok(Draft::BookingDocument { id, seen_version, document })
        }
        Some(Wire::Confirmed(is_confirmed)) => {
            let amendment = BookingAmendment::Confirmed(*is_confirmed);
            Ok(Draft::Plain(Command::AmendAppointment(AmendAppointment { appointment: id, seen_version, amendment })))
        }
    }
}

pub(crate) fn imported_texts(booking: &v1::Booking) -> ApiResult<BookingTexts> {
    Ok(BookingTexts([check_single_line_text("booking.service", &booking.service, 0, TEXT_CHARS_MAX)?]))
}

/// A message that has a field for each text of a booking.
pub(crate) trait FromBookingTexts {
    /// Returns a message in which only the texts are set.
    fn from_texts(texts: BookingTexts) -> Self;
}

macro_rules! impl_from_texts {
    ($($message:ty),*) => {$(
        impl FromBookingTexts for $message {
            fn from_texts(BookingTexts([service]): BookingTexts) -> Self {
                Self { service, ..Self::default() }
            }
        }
    )*};
}

impl_from_texts!(v1::Appointment, v1::AgendaItem, v1::AppointmentVersion, v1::EarlierVersion);

pub(crate) fn state_to_wire(state: command::AppointmentState) -> v1::AppointmentState {
    use plantao_node_rules::command::AppointmentState as State;
    map_variants!(state, State => v1::AppointmentState { Booked, Arrived, Closed, Cancelled, NoShow })
}

pub(crate) fn slot_to_wire(slot: &Slot) -> v1::Slot {
    v1::Slot {
        unit_id: id_to_wire(slot.unit.as_bytes()),
        practitioner_id: id_to_wire(slot.practitioner.as_bytes()),
        room_id: id_to_wire(slot.room.as_bytes()),
        start_ms: slot.interval.start.millis(),
        end_ms: slot.interval.end.millis(),
    }
}

/// Converts a booking without its document and its texts.
pub(crate) fn appointment_to_wire(requests: &Requests, id: AppointmentId, row: &AppointmentRow) -> v1::Appointment {
    appointment_with_content(requests, id, row, Vec::new(), BookingTexts::default())
}

pub(crate) fn appointment_with_content(
    requests: &Requests,
    id: AppointmentId,
    row: &AppointmentRow,
    document: Vec<u8>,
    texts: BookingTexts,
) -> v1::Appointment {
    v1::Appointment {
        id: id_to_wire(id.as_bytes()),
        patient_id: id_to_wire(row.patient.as_bytes()),
        slot: Some(slot_to_wire(&row.slot)),
        state: state_to_wire(row.state).into(),
        encaixe: row.encaixe.is_some(),
        version: requests.version_for_client(Object::Appointment(id), row.version),
        document: document.into(),
        confirmed: row.confirmed_at.is_some(),
        ..v1::Appointment::from_texts(texts)
    }
}

pub(crate) fn parse_agenda_owner(of: Option<&v1::list_appointments_request::Of>) -> ApiResult<AgendaOwner> {
    use plantao_proto::public::v1::list_appointments_request::Of;
    match of {
        None => invalid("of", Phrase("service-missing-say-whose-agenda")),
        Some(Of::UnitId(id)) => Ok(AgendaOwner::Unit(unit_id("unit_id", id)?)),
        Some(Of::PractitionerId(id)) => Ok(AgendaOwner::Practitioner(practitioner_id("practitioner_id", id)?)),
        Some(Of::RoomId(id)) => Ok(AgendaOwner::Room(room_id("room_id", id)?)),
        Some(Of::PatientId(id)) => Ok(AgendaOwner::Patient(patient_id("patient_id", id)?)),
    }
}

/// Parses a search for free times.
pub(crate) fn parse_vacancy_query(request: &v1::FindFreeTimesRequest) -> ApiResult<VacancyQuery> {
    // The search ignores the room, so the unit's id serves as a placeholder.
    let wanted = request.slot.clone().map(|slot| v1::Slot { room_id: slot.unit_id.clone(), ..slot });
    Ok(VacancyQuery {
        slot: parse_slot(wanted.as_ref())?,
        patient: parse_optional(&request.patient_id, |id| patient_id("patient_id", id))?,
        moved: parse_optional(&request.appointment_id, |id| appointment_id("appointment_id", id))?,
        hours: Interval { start: parse_time("from_ms", request.from_ms)?, end: parse_time("to_ms", request.to_ms)? },
    })
}

pub(crate) fn free_times_to_wire(rooms: Vec<FreeRoom>, own: Option<Slot>) -> v1::FindFreeTimesResponse {
    let rooms = rooms.into_iter().map(|FreeRoom { room, starts, obstacle }| v1::FreeRoom {
        room_id: id_to_wire(room.as_bytes()),
        starts_ms: starts.into_iter().map(ClusterTime::millis).collect(),
        busy: obstacle.map_or(0, |it| resource_to_wire(it.resource).kind),
        holder_id: obstacle.map(|it| id_to_wire(it.holder.as_bytes())).unwrap_or_default(),
    });
    v1::FindFreeTimesResponse { as_of: None, rooms: rooms.collect(), own: own.as_ref().map(slot_to_wire) }
}

pub(crate) fn parse_block(block: Option<&v1::Block>) -> ApiResult<(Resource, Interval, String)> {
    let v1::Block { resource, start_ms, end_ms, reason, .. } = block.cloned().unwrap_or_default();
    let resource = resource.unwrap_or_default();
    let resource = match resource.kind() {
        v1::ResourceKind::Practitioner => Resource::Practitioner(practitioner_id("block.resource", &resource.id)?),
        v1::ResourceKind::Room => Resource::Room(room_id("block.resource", &resource.id)?),
        _ => return invalid("block.resource", Phrase("request-missing")),
    };
    let during = Interval { start: parse_time("block.start_ms", start_ms)?, end: parse_time("block.end_ms", end_ms)? };
    Ok((resource, during, check_single_line_text("block.reason", &reason, 0, 80)?))
}

pub(crate) fn block_draft(request: &v1::BlockTimeRequest) -> ApiResult<Draft> {
    let (resource, during, reason) = parse_block(request.block.as_ref())?;
    let id = request.block.as_ref().map_or(&[][..], |block| &block.id);
    let block = Block { id: appointment_id("block.id", id)?, during, reason: Sealed::default() };
    let blocking =
        BlockTime { resource, block, remove: request.remove, keep_bookings: request.keep_bookings.then_some(true) };
    Ok(Draft::Block(blocking, reason))
}

pub(crate) fn days_to_wire(requests: &Requests, days: AgendaDays, as_of: Option<v1::AsOf>) -> v1::OpenAgendaResponse {
    let AgendaDays { bookings, imported_encaixes, patients, blocks, has_more, gaps } = days;
    let items = bookings.into_iter().map(|((id, row), texts, arrived_at)| {
        let contact = patients.get(&row.patient).cloned().unwrap_or_default();
        v1::AgendaItem {
            appointment: Some(appointment_to_wire(requests, id, &row)),
            patient_name: contact.name,
            phones: contact.phones,
            patient_has_died: contact.has_died,
            arrived_ms: arrived_at.map_or(0, ClusterTime::millis),
            is_imported_encaixe: imported_encaixes.contains(&id),
            ..v1::AgendaItem::from_texts(texts)
        }
    });
    let blocks = blocks_to_wire(blocks);
    v1::OpenAgendaResponse { as_of, items: items.collect(), blocks, more: has_more, gaps: gaps_to_wire(gaps) }
}

pub(crate) fn blocks_to_wire(blocks: Vec<(Resource, Block, String)>) -> Vec<v1::Block> {
    let blocks = blocks.into_iter().map(|(resource, Block { id, during, .. }, reason)| v1::Block {
        id: id_to_wire(id.as_bytes()),
        resource: Some(resource_to_wire(resource)),
        start_ms: during.start.millis(),
        end_ms: during.end.millis(),
        reason,
    });
    blocks.collect()
}
