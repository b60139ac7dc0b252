//! A calendar (ICS) of one professional, as Google Calendar and Outlook export it. Each occurrence of an event becomes a booking or
//! a block.
//!
//! A booking's id is its event's `UID`, plus its original day in a series, so a moved occurrence stays the same booking. The
//! event that moves it may be anywhere in the file, so such events are buffered until the end, and series are expanded last.

mod events;
mod known_patients;
mod subject;
#[cfg(test)]
mod tests;
mod times;
mod zones;

pub use known_patients::{TitleMatch, find_patient_in_title};
pub(crate) use subject::{CANCELLING_WORDS, EventSubject};

use crate::fault::{Fault, SourceProblem};
use crate::item::{Booking, BookingStatus, DirectoryRef, ExportEntry, ExportPosition, Item, ItemDoubt, Phase};
use crate::values::{self, NAME_CHARS_MAX};
use crate::{APPOINTMENT_DOCUMENT_BYTES_MAX, EntrySink};
use bytes::Bytes;
use events::{CalendarHeader, Event, EventReader};
use jiff::civil::Date;
use jiff::{SignedDuration, ToSpan};
use serde::Serialize;
use std::collections::{HashMap, HashSet};
use std::io::{self, BufRead};
use std::ops::{ControlFlow, Range};
use times::{EventPeriod, EventTime, OccurrenceNamer, Series};

/// A series without an end is expanded this far ahead.
const YEARS_AHEAD: i16 = 2;
/// Memory limit per file for buffered series and for the events that change their occurrences.
const BUFFERED_BYTES_MAX: usize = 64 << 20;
/// Limit on bookings per file. A few lines of a calendar can expand to thousands.
const ENTRIES_MAX: u32 = 1_000_000;
/// Limit per file on recurrence rules that run out of matching days, because searching such a rule is slow.
const EXHAUSTED_RULES_MAX: u32 = 16;
/// A node rejects longer blocks, so a vacation becomes one block per day.
const BLOCK_LENGTH_MAX: SignedDuration = SignedDuration::from_hours(24);
const BLOCK_DAYS_MAX: i32 = 400;

/// Reads a calendar. The inner error is a fault of the whole file, with its line number.
pub(crate) fn read_calendar(
    part: u32,
    file_stem: &str,
    text: &mut dyn BufRead,
    sink: EntrySink<'_>,
) -> io::Result<Result<(), (Fault, u32)>> {
    let horizon = values::today().saturating_add(YEARS_AHEAD.years());
    let (namings, overridden) = Default::default();
    let mut reader =
        CalendarReader { part, file_stem, sink, horizon, namings, overridden, entries: 0, exhausted_rules: 0 };
    match reader.read_events(EventReader::new(text))? {
        ControlFlow::Continue(()) | ControlFlow::Break(Stop::SinkStopped) => Ok(Ok(())),
        ControlFlow::Break(Stop::TooLarge { line }) => Ok(Err((Fault::TooLarge, line))),
    }
}

enum Stop {
    SinkStopped,
    TooLarge { line: u32 },
}

struct CalendarReader<'a, 'b> {
    part: u32,
    file_stem: &'a str,
    sink: EntrySink<'b>,
    horizon: Date,
    /// The naming scheme of each series, by `UID`.
    namings: HashMap<String, OccurrenceNamer>,
    /// The ids of the occurrences that a separate event overrides.
    overridden: HashSet<String>,
    entries: u32,
    exhausted_rules: u32,
}

impl CalendarReader<'_, '_> {
    fn read_events(&mut self, mut events: EventReader<'_>) -> io::Result<ControlFlow<Stop>> {
        let mut waiting = Vec::new();
        let mut waiting_bytes = 0;
        while let Some(event) = events.next()? {
            let (line, header) = (event.line, &events.header);
            if is_series(&event)
                && let Some(first) = event.property("DTSTART").and_then(|start| EventTime::parse_from(start, header))
            {
                let naming = OccurrenceNamer::parse_from(&event, &first, header);
                self.namings.insert(event.property_text("UID").to_owned(), naming);
            }
            if is_series(&event) || event.property("RECURRENCE-ID").is_some() {
                waiting_bytes += event.bytes + header.name.len() + header.zone.len() + 2 * values::ID_BYTES_MAX;
                waiting.push((event, header.clone()));
            } else if let stop @ ControlFlow::Break(_) = self.emit_entries(&event, header) {
                return Ok(stop);
            }
            if waiting_bytes > BUFFERED_BYTES_MAX {
                return Ok(ControlFlow::Break(Stop::TooLarge { line }));
            }
        }
        waiting.sort_by_key(|(event, _)| is_series(event));
        let flow = waiting.iter().try_for_each(|(event, header)| self.emit_entries(event, header));
        let is_cut_short = events.is_open && flow.is_continue();
        Ok(if is_cut_short { self.emit(events.line, Err(Fault::Truncated), &[]) } else { flow })
    }

    fn emit_entries(&mut self, event: &Event, header: &CalendarHeader) -> ControlFlow<Stop> {
        let (draft, occurrences) = match self.expand_occurrences(event, header) {
            Ok(Some(found)) => found,
            Ok(None) => return ControlFlow::Continue(()),
            Err(fault) => return self.emit(event.line, Err(fault), &[]),
        };
        if draft.is_incomplete {
            self.emit(event.line, Err(Fault::SeriesInPart), &[])?;
        }
        // A value that is set aside is listed once for the whole series.
        let mut set_aside = draft.subject.set_aside.as_slice();
        for Occurrence { id, start, status } in occurrences {
            for booking in draft.build_bookings(&id, &start) {
                let booking = booking.map(|booking| Booking { status, ..booking });
                self.emit(event.line, booking, std::mem::take(&mut set_aside))?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Expands an event into its occurrences. Returns `None` for an event that takes nobody's time, such as a birthday.
    fn expand_occurrences(&mut self, event: &Event, header: &CalendarHeader) -> Result<Option<ExpandedEvent>, Fault> {
        let uid = event.property_text("UID");
        let id_at = |naming: &OccurrenceNamer, start: &EventTime| match uid {
            "" => String::new(),
            uid => values::id_or_hash(&format!("{uid}-{}", naming.name(start))),
        };
        let mut id = values::id_or_hash(uid);
        if let Some(original) = event.property("RECURRENCE-ID") {
            let original = EventTime::parse_from(original, header).ok_or(Fault::BadTime { field: "RECURRENCE-ID" })?;
            let without_series = OccurrenceNamer::parse_from(event, &original, header);
            id = id_at(self.namings.get(uid).unwrap_or(&without_series), &original);
            self.overridden.extend(Some(id.clone()).filter(|id| !id.is_empty()));
        }
        event.fault.map_or(Ok(()), Err)?;
        let Some(mut draft) = EventTemplate::from_event(event, header, self.file_stem)? else { return Ok(None) };
        let first = draft.period.start.clone();
        let status = draft.status;
        if !is_series(event) {
            return Ok(Some((draft, vec![Occurrence { id, start: first, status }])));
        }
        let series = Series::new(event, &first, header, self.horizon)?;
        self.exhausted_rules += u32::from(series.is_exhausted);
        draft.is_incomplete |= series.is_incomplete;
        let naming = OccurrenceNamer::parse_from(event, &first, header);
        let all = series.starts.iter().map(|clock| {
            let start = first.with_clock_time(*clock);
            let status = if series.deleted.contains(clock) { BookingStatus::Cancelled } else { status };
            Occurrence { id: id_at(&naming, &start), start, status }
        });
        Ok(Some((draft, all.filter(|occurrence| !self.overridden.contains(&occurrence.id)).collect())))
    }

    fn emit(&mut self, line: u32, booking: Result<Booking, Fault>, set_aside: &[SourceProblem]) -> ControlFlow<Stop> {
        self.entries += 1;
        if self.entries > ENTRIES_MAX || self.exhausted_rules > EXHAUSTED_RULES_MAX {
            return ControlFlow::Break(Stop::TooLarge { line });
        }
        let is_premature =
            booking.as_ref().is_ok_and(|it| it.patient.is_some() && values::is_outcome_in_future(it.status, it.start));
        let position = ExportPosition { part: self.part, line };
        let entry = ExportEntry::new(position, booking.map(Item::Booking).map_err(SourceProblem::from));
        let doubt = is_premature.then(|| ItemDoubt::Meaning(Fault::FutureStatus.into()));
        let entry = ExportEntry { set_aside: set_aside.to_vec(), doubt, ..entry };
        (self.sink)(Phase::Appointments, entry).map_break(|()| Stop::SinkStopped)
    }
}

type ExpandedEvent = (EventTemplate, Vec<Occurrence>);

/// The values that differ between the bookings of one event.
struct Occurrence {
    id: String,
    start: EventTime,
    status: BookingStatus,
}

fn is_series(event: &Event) -> bool {
    let has = |name| event.property(name).is_some();
    !has("RECURRENCE-ID") && (has("RRULE") || has("RDATE"))
}

/// The values that all occurrences of an event share.
struct EventTemplate {
    period: EventPeriod,
    subject: EventSubject,
    practitioner_name: String,
    room: Option<DirectoryRef>,
    status: BookingStatus,
    document: Bytes,
    /// This reader expands only a part of the event's series.
    is_incomplete: bool,
}

impl EventTemplate {
    fn from_event(event: &Event, header: &CalendarHeader, file_stem: &str) -> Result<Option<Self>, Fault> {
        let period = EventPeriod::parse_from(event, header)?;
        let practitioner_name = practitioner_name(event, header, file_stem);
        let mut subject = EventSubject::from_event(event, &practitioner_name);
        if period.is_all_day {
            // Google Calendar marks every all-day event as free by default, even a vacation.
            let is_free =
                event.has_value("TRANSP", "TRANSPARENT") || event.has_value("X-MICROSOFT-CDO-BUSYSTATUS", "FREE");
            if is_free && !subject.is_absence {
                return Ok(None);
            }
            subject = EventSubject::for_block(event.property_text("SUMMARY"));
        }
        // Calendars mark every event `CONFIRMED`, so that status does not mean that the patient has confirmed.
        let is_cancelled = event.has_value("STATUS", "CANCELLED");
        let status =
            if is_cancelled { BookingStatus::Cancelled } else { subject.status.unwrap_or(BookingStatus::Booked) };
        let place = values::single_line(event.property_text("LOCATION"), NAME_CHARS_MAX);
        let document = appointment_document(event, &place, &mut subject);
        let room = values::is_room_name(&place).then(|| directory_ref_by_name(place));
        let is_incomplete = event.property("RECURRENCE-ID").is_some_and(|it| !it.parameter("RANGE").is_empty());
        Ok(Some(Self { period, subject, practitioner_name, room, status, document, is_incomplete }))
    }

    /// Returns one booking, or one block per day.
    fn build_bookings(&self, id: &str, start: &EventTime) -> Vec<Result<Booking, Fault>> {
        if self.subject.patient.is_some() {
            return vec![self.build_booking(id.to_owned(), start, SignedDuration::ZERO..self.period.length)];
        }
        if self.period.length > BLOCK_LENGTH_MAX * BLOCK_DAYS_MAX {
            return vec![Err(Fault::BadTime { field: "end" })];
        }
        let days = (0..BLOCK_DAYS_MAX).map(|day| (day, BLOCK_LENGTH_MAX * day));
        let blocks = days.take_while(|(_, from)| *from < self.period.length).map(|(day, from)| {
            // A meeting has the same `UID` in every participant's calendar.
            let own = values::id_or_hash(&format!("{id}-{day}-{}", values::comparison_key(&self.practitioner_name)));
            let id = if id.is_empty() { String::new() } else { own };
            self.build_booking(id, start, from..self.period.length.min(from + BLOCK_LENGTH_MAX))
        });
        blocks.collect()
    }

    fn build_booking(&self, id: String, start: &EventTime, offsets: Range<SignedDuration>) -> Result<Booking, Fault> {
        let after = |length| start.with_clock_time(start.clock.checked_add(length).ok()?).to_moment();
        Ok(Booking {
            id,
            patient: self.subject.patient.clone(),
            practitioner: (!self.practitioner_name.is_empty())
                .then(|| directory_ref_by_name(self.practitioner_name.clone())),
            room: self.room.clone(),
            unit: None,
            start: after(offsets.start).ok_or(Fault::BadTime { field: "start" })?,
            end: after(offsets.end).ok_or(Fault::BadTime { field: "end" })?,
            status: self.status,
            lacks_status: false,
            service: self.subject.service.clone(),
            document: self.document.clone(),
            legacy_id: String::new(),
            title: Some(Box::new(self.subject.title.clone())),
        })
    }
}

fn directory_ref_by_name(name: String) -> DirectoryRef {
    DirectoryRef::Named { code: String::new(), name }
}

/// Picks the professional's name: the calendar's name, else the organiser's, else the file's. An e-mail address, which Google
/// uses as a calendar's name, is the last resort.
fn practitioner_name(event: &Event, header: &CalendarHeader, file_stem: &str) -> String {
    let organiser = event.property("ORGANIZER").map_or("", |organiser| organiser.parameter("CN"));
    let names = [header.name.as_str(), organiser, file_stem].map(without_calendar_words);
    let best = names.into_iter().filter(|name| !name.is_empty()).min_by_key(|name| name.contains('@'));
    best.unwrap_or_else(|| values::single_line(file_stem, NAME_CHARS_MAX))
}

/// Reduces a calendar's name such as "Agenda da Dra. Ana" to "Dra. Ana".
pub(crate) fn without_calendar_words(name: &str) -> String {
    let name = values::single_line(name, NAME_CHARS_MAX);
    let is_noun =
        |word: &&str| matches!(values::comparison_key(word).as_str(), "" | "agenda" | "calendario" | "calendar");
    let is_link = |word: &&str| matches!(*word, "da" | "do" | "de");
    let mut words: Vec<&str> = name.split(' ').skip_while(|word| is_noun(word) || is_link(word)).collect();
    while words.pop_if(|word| is_noun(word)).is_some() {}
    words.join(" ")
}

/// Builds a FHIR `Appointment` from the event's texts. It has no time and no `DTSTAMP`, so it is the same in every export.
fn appointment_document(event: &Event, place: &str, subject: &mut EventSubject) -> Bytes {
    #[derive(Serialize)]
    #[serde(rename_all = "camelCase")]
    struct Appointment<'a> {
        resource_type: &'a str,
        /// A node shows this text as the service, even if empty. Otherwise it would show the description, which names the
        /// patient.
        service_type: [serde_json::Value; 1],
        #[serde(skip_serializing_if = "str::is_empty")]
        description: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        comment: &'a str,
        #[serde(skip_serializing_if = "Option::is_none")]
        supporting_information: Option<[serde_json::Value; 1]>,
    }
    let mut appointment = Appointment {
        resource_type: "Appointment",
        service_type: [serde_json::json!({ "text": subject.service })],
        description: event.property_text("SUMMARY"),
        comment: event.property_text("DESCRIPTION"),
        supporting_information: (!place.is_empty()).then(|| [serde_json::json!({ "display": place })]),
    };
    let write = |appointment: &Appointment<'_>| serde_json::to_vec(appointment).unwrap_or_default();
    let mut appointment_document = write(&appointment);
    let bytes = appointment_document.len();
    let max = APPOINTMENT_DOCUMENT_BYTES_MAX;
    subject.set_aside.extend((bytes > max).then(|| SourceProblem::from(Fault::DocumentTooLarge { bytes, max })));
    while appointment_document.len() > max {
        let texts = [&mut appointment.description, &mut appointment.comment];
        if let Some(longer) = texts.into_iter().max_by_key(|text| text.len()) {
            let end = longer.char_indices().map(|(at, _)| at).rfind(|at| *at <= longer.len() * 3 / 4);
            *longer = &longer[..end.unwrap_or(0)];
        }
        appointment_document = write(&appointment);
    }
    appointment_document.into()
}
