//! Rows of an agenda: bookings and blocks.

use super::fields::{RowFields, single_line};
use super::records::ChartEntry;
use super::{consent, fields, times};
use crate::calendar::{EventSubject, without_calendar_words};
use crate::fault::{Fault, SourceProblem};
use crate::item::{Booking, BookingStatus, DirectoryRef, Item, Phase, VisitUnit};
use crate::outline::ColumnMeaning::{Block, Id, Phone, Remarks, Room, Service, Status, Title, Unit};
use crate::table::columns::statuses::{FREE_SLOT_WORDS, is_block_word, status_of};
use crate::table::rich_text::packed;
use crate::values::{self, SERVICE_CHARS_MAX, comparison_key};
use crate::{APPOINTMENT_DOCUMENT_BYTES_MAX, document};
use plantao_import_words::titles::ColumnDetail;
use serde_json::{Value, json};

/// First words in the block column that mean "not blocked".
const UNBLOCKED_WORDS: [&str; 9] =
    ["nao", "n", "sem", "nenhum", "null", "normal", "aberto", "liberado", "desbloqueado"];

pub(crate) fn read_agenda_row(fields: &mut RowFields) -> Result<(), SourceProblem> {
    let mut id = fields.take_id(Id)?;
    let mut legacy_id = String::new();
    if fields.table.ids_are_patient_numbers {
        std::mem::swap(&mut id, &mut legacy_id);
    }
    let event = take_event_subject(fields);
    let mut who = fields.take_patient_ref()?.or_else(|| event.as_ref()?.patient.clone());
    let status = fields.take(Status);
    let lacks_status = status.is_none();
    let status_words = status.as_ref().map(|field| values::comparison_key_or_symbols(&field.text)).unwrap_or_default();
    // A row with an id, a CPF or a birth date is about a person, whatever their name.
    let bare_name = who.as_ref().filter(|who| who.id.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty());
    let name_words = bare_name.map(|who| comparison_key(&who.name)).unwrap_or_default();
    let is_free = |words: &str| FREE_SLOT_WORDS.contains(&words);
    if is_free(&name_words) || (who.is_none() && is_free(&status_words)) {
        return Ok(());
    }
    let (is_flagged, reason) = take_block_flag(fields, ColumnDetail::Plain);
    let is_marked = is_flagged || is_block_word(&status_words) || is_block_word(&name_words);
    let mut service = event.as_ref().map_or_else(|| take_service(fields), |event| event.service.clone());
    if let Some(named) = who.take_if(|_| is_marked).filter(|_| service.is_empty() && is_block_word(&name_words)) {
        service = single_line(&named.name, SERVICE_CHARS_MAX);
    }
    let status = match status.filter(|_| !is_block_word(&status_words)) {
        _ if fields.take_is_deleted() => BookingStatus::Cancelled,
        Some(field) => status_of(fields.table, &field.text).unwrap_or_else(|| {
            fields.doubt = Some(field.problem(Fault::Status));
            BookingStatus::Booked
        }),
        None => event.as_ref().and_then(|event| event.status).unwrap_or(BookingStatus::Booked),
    };
    if status == BookingStatus::Cancelled {
        fields.doubt.take_if(|doubt| matches!(doubt.fault, Fault::MayBeCancelled | Fault::DoubtfulColumn));
    }
    let (is_marked_all_day, _) = take_block_flag(fields, ColumnDetail::AllDay);
    let is_all_day = is_marked_all_day && who.is_none();
    let (start, end) = times::take_interval(fields, is_all_day)?;
    match &mut who {
        Some(who) if who.phone.is_empty() => who.phone = take_first_phone(fields),
        None if service.is_empty() => service = fields.take_single_line(Remarks, SERVICE_CHARS_MAX),
        _ => {}
    }
    if who.is_none() && service.is_empty() {
        service = reason;
    }
    // A sheet may list every hour, and leave the free ones empty.
    if who.is_none() && service.is_empty() && !is_marked && !is_all_day {
        return Ok(());
    }
    let is_corrected = || fields.table.corrections.status_for_word(&status_words).is_some();
    if who.is_some() && !is_corrected() && values::is_outcome_in_future(status, start) {
        fields.doubt.get_or_insert(SourceProblem { fault: Fault::FutureStatus, ..fields.missing(&[Status], "status") });
    }
    let mut booking = Booking {
        id,
        legacy_id,
        title: event.as_ref().map(|event| Box::new(event.title.clone())),
        practitioner: fields.take_practitioner()?.or_else(|| fields.table.default_practitioner.clone()),
        room: fields.take_directory_ref(Room),
        unit: fields.take_directory_ref(Unit),
        patient: who.clone(),
        start,
        end,
        status,
        lacks_status,
        service,
        document: Default::default(),
    };
    fields.who = who.clone().filter(|_| event.is_none());
    fields.visit = Some(VisitUnit { unit: booking.unit.clone() });
    // Reception reads bookings, so a clinical text goes into the chart instead.
    let mut visit = if who.is_some() { ChartEntry::take_text(fields)? } else { ChartEntry::default() };
    let has_text = visit.has_content();
    (visit.authored, visit.author, visit.title) = (Some(start), booking.practitioner.clone(), booking.service.clone());
    let objection = who.as_ref().and_then(|who| consent::take_photo_consent(fields, who));
    let overflow = write_booking_document(fields, &mut booking)?;
    fields.emit(Phase::Appointments, Ok(Item::Booking(booking)));
    objection.into_iter().for_each(|item| fields.emit(Phase::Records, Ok(item)));
    if let Some((who, text)) = who.as_ref().zip(overflow) {
        fields::attach_text(fields, who, "Agendamento", Some(start), text);
    }
    if let Some(who) = who.filter(|_| has_text) {
        visit.emit_record(fields, who, String::new());
    }
    Ok(())
}

/// Reads the subject from the title and description of a calendar that was exported as a table. Both cells stay for the document.
fn take_event_subject(fields: &mut RowFields) -> Option<EventSubject> {
    let title = fields.take(Title)?;
    let description = fields.take(Remarks);
    let subject = EventSubject::from_texts(&title.text, description.as_ref().map_or("", |field| &field.text), "", None);
    description.into_iter().chain([title]).for_each(|field| fields.put_back(field));
    Some(subject)
}

/// Returns the professional after whom a sheet or a file is named, for an agenda without a column for the professional.
pub(crate) fn default_practitioner(part_name: &str, is_calendar: bool) -> Option<DirectoryRef> {
    let own = part_name.rsplit(['/', '#']).next()?;
    let is_sheet = part_name.contains('#');
    let name = without_calendar_words(own.rsplit_once('.').filter(|_| !is_sheet).map_or(own, |(stem, _)| stem));
    let is_person =
        values::has_doctor_title(&name) || name.split(' ').next().is_some_and(crate::folders::is_common_name);
    (is_person && (is_sheet || is_calendar)).then(|| DirectoryRef::Named { code: String::new(), name })
}

/// Returns whether the cell marks a block, and the reason if the cell has one instead of a yes or a no.
fn take_block_flag(fields: &mut RowFields, detail: ColumnDetail) -> (bool, String) {
    let Some(field) = fields.take_exact(Block, detail) else { return (false, String::new()) };
    if let Some(flag) = values::parse_flag(&field.text) {
        return (flag, String::new());
    }
    let words = comparison_key(&field.text);
    let is_free = FREE_SLOT_WORDS.contains(&words.as_str())
        || UNBLOCKED_WORDS.contains(&words.split(' ').next().unwrap_or_default());
    let is_reason = !is_free && words.contains(char::is_alphabetic);
    let reason = if is_reason { single_line(&field.text, SERVICE_CHARS_MAX) } else { String::new() };
    fields.put_back(field);
    (is_block_word(&words), reason)
}

/// Returns the first telephone number. The cells stay in the document, with any further numbers.
fn take_first_phone(fields: &mut RowFields) -> String {
    let all = fields.take_all(Phone);
    let first = all.iter().map(|field| fields.phones_of(field)).find_map(|(phones, _)| phones.into_iter().next());
    all.into_iter().for_each(|field| fields.put_back(field));
    first.unwrap_or_default()
}

/// Returns the service as one line. A cell with more than that is also kept in the document.
fn take_service(fields: &mut RowFields) -> String {
    for detail in [ColumnDetail::Plain, ColumnDetail::Weak] {
        let Some(field) = fields.take_exact(Service, detail) else { continue };
        let service = single_line(&packed::names_in_json_cell(&field.text), SERVICE_CHARS_MAX);
        if service != field.text {
            fields.put_back(field);
        }
        if !service.is_empty() {
            return service;
        }
    }
    String::new()
}

/// Writes the booking's document, and returns the text that did not fit into it.
fn write_booking_document(fields: &mut RowFields, booking: &mut Booking) -> Result<Option<String>, SourceProblem> {
    let mut extras = fields.take_rest(|_| true);
    let patient = booking.patient.as_ref();
    // The times are kept as text, because FHIR's `start` and `end` need a UTC offset.
    extras.add("Início", document::moment_text(booking.start));
    extras.add("Fim", document::moment_text(booking.end));
    let others =
        [&booking.practitioner, &booking.room, &booking.unit].map(|it| document::directory_reference(it.as_ref()));
    let actors = patient.map(document::patient_reference).into_iter().chain(others);
    let resource = json!({
        "resourceType": "Appointment",
        "status": match booking.status {
            BookingStatus::Booked | BookingStatus::Confirmed => "booked",
            BookingStatus::Arrived => "arrived",
            BookingStatus::Closed => "fulfilled",
            BookingStatus::Cancelled => "cancelled",
            BookingStatus::NoShow => "noshow",
        },
        "description": booking.service,
        "participant": actors.map(|actor| json!({ "actor": actor })).collect::<Value>(),
    });
    if booking.status == BookingStatus::Confirmed {
        extras.add("Confirmado", "sim".to_owned());
    }
    let (document, overflow) = extras.fit_into(resource, APPOINTMENT_DOCUMENT_BYTES_MAX)?;
    booking.document = document;
    Ok(overflow)
}
