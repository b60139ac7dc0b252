//! The events of an iCalendar file, one at a time. This module unfolds lines and follows `BEGIN` and `END`; the crate `icalendar`
//! parses each property.

use super::zones::ZoneDefinition;
use crate::LINE_BYTES_MAX;
use crate::fault::Fault;
use crate::values::{self, NAME_CHARS_MAX};
use icalendar::parser;
use jiff::tz::TimeZone;
use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::sync::Arc;

/// The properties that are read. Others, such as an attachment or Outlook's copy of the description in HTML, may be large.
#[rustfmt::skip]
const PROPERTIES_READ: [&str; 19] = [
    "UID", "SUMMARY", "DESCRIPTION", "LOCATION", "STATUS", "TRANSP", "ORGANIZER", "ATTENDEE", "DTSTART", "DTEND", "DURATION",
    "RRULE", "RDATE", "EXDATE", "RECURRENCE-ID", "X-MICROSOFT-CDO-ALLDAYEVENT", "X-MICROSOFT-CDO-BUSYSTATUS", "X-WR-CALNAME",
    "X-WR-TIMEZONE",
];
/// Memory overhead of a parsed property or parameter, on top of its text.
const OVERHEAD_BYTES: usize = 128;
/// Limit on time zone definitions in a calendar. Windows has fewer zones than this.
const ZONES_MAX: usize = 200;

pub(super) struct Property {
    /// The name is in upper case.
    name: String,
    pub(super) value: String,
    parameters: Vec<(String, String)>,
}

impl Property {
    fn parse(name: &str, rest: &[u8]) -> Result<Self, Fault> {
        let rest =
            std::str::from_utf8(rest).map_err(|error| Fault::NotUtf8 { at: name.len() + error.valid_up_to() })?;
        let line = format!("{name}{rest}");
        let parsed = parser::Property::try_from(line.as_str()).map_err(|_| Fault::Damaged)?;
        // `icalendar` unescapes the text of standard properties, but not of `X-` extensions.
        let value = if name.starts_with("X-") { parsed.val.unescape_text() } else { parsed.val };
        let parameter = |it: &parser::Parameter<'_>| {
            let value = it.val.as_ref().map_or("", |value| value.as_str().trim_matches('"'));
            (it.key.as_str().to_ascii_uppercase(), value.to_owned())
        };
        let parameters = parsed.params.iter().map(parameter).collect();
        Ok(Self { name: name.to_owned(), value: value.as_str().trim().to_owned(), parameters })
    }

    /// Returns the empty string if the parameter is missing.
    pub(super) fn parameter(&self, name: &str) -> &str {
        self.parameters.iter().find(|(found, _)| found == name).map_or("", |(_, value)| value)
    }
}

/// A `VEVENT`, without its alarms.
#[derive(Default)]
pub(super) struct Event {
    pub(super) line: u32,
    /// Approximate memory use of the event.
    pub(super) bytes: usize,
    /// Set if some of the event's properties could not be read.
    pub(super) fault: Option<Fault>,
    properties: Vec<Property>,
}

impl Event {
    pub(super) fn properties_named(&self, name: &'static str) -> impl Iterator<Item = &Property> {
        self.properties.iter().filter(move |property| property.name == name)
    }

    pub(super) fn property(&self, name: &'static str) -> Option<&Property> {
        self.properties_named(name).next()
    }

    /// Returns the empty string if the property is missing.
    pub(super) fn property_text(&self, name: &'static str) -> &str {
        self.property(name).map_or("", |property| &property.value)
    }

    pub(super) fn has_value(&self, name: &'static str, value: &str) -> bool {
        self.property_text(name).eq_ignore_ascii_case(value)
    }

    fn add_property(&mut self, property: Result<Property, Fault>, bytes: usize) {
        let parts = property.as_ref().map_or(0, |property| 1 + property.parameters.len());
        self.bytes = self.bytes.saturating_add(bytes + parts * OVERHEAD_BYTES);
        match property {
            _ if self.bytes > LINE_BYTES_MAX => self.fault = Some(Fault::TooLong),
            Ok(property) => self.properties.push(property),
            Err(fault) => self.fault = Some(fault),
        }
    }
}

/// The properties of a `VCALENDAR` that apply to all its events. Missing values are empty.
#[derive(Clone, Default)]
pub(super) struct CalendarHeader {
    pub(super) name: String,
    pub(super) zone: String,
    /// The time zones that the calendar defines, by name.
    pub(super) defined_zones: Arc<BTreeMap<String, TimeZone>>,
}

pub(super) struct EventReader<'a> {
    text: &'a mut dyn BufRead,
    /// The header of the calendar that contains the last event.
    pub(super) header: CalendarHeader,
    /// The number of lines read so far.
    pub(super) line: u32,
    /// A calendar has begun, and has not ended.
    pub(super) is_open: bool,
    /// The next event, if it began before the previous event's `END`.
    next_event: Option<Event>,
}

impl<'a> EventReader<'a> {
    pub(super) fn new(text: &'a mut dyn BufRead) -> Self {
        Self { text, header: CalendarHeader::default(), line: 0, is_open: false, next_event: None }
    }

    pub(super) fn next(&mut self) -> io::Result<Option<Event>> {
        let mut event = self.next_event.take();
        // Nesting depth inside alarms, time zones or tasks.
        let mut depth = 0_u32;
        let mut bytes = Vec::new();
        let mut zone = None::<ZoneDefinition>;
        while let Some(line) = self.read_unfolded_line(&mut bytes)? {
            let (name, rest) = bytes.split_at(bytes.iter().position(|byte| b":;".contains(byte)).unwrap_or(0));
            let is = |word: &str| name.eq_ignore_ascii_case(word.as_bytes());
            let is_of =
                |word: &str| rest.get(1..).is_some_and(|it| it.trim_ascii().eq_ignore_ascii_case(word.as_bytes()));
            if is("BEGIN") && is_of("VEVENT") {
                depth = 0;
                if let Some(unended) = event.replace(Event { line, ..Event::default() }) {
                    self.next_event = event;
                    return Ok(Some(Event { fault: Some(Fault::Damaged), ..unended }));
                }
            } else if is("END") && is_of("VEVENT") && event.is_some() {
                return Ok(event);
            } else if is("BEGIN") && is_of("VCALENDAR") {
                (self.header, self.is_open, depth) = (CalendarHeader::default(), true, 0);
            } else if is("END") && is_of("VCALENDAR") {
                self.is_open = false;
            } else if is("BEGIN") && is_of("VTIMEZONE") {
                zone = Some(ZoneDefinition::default());
            } else if let Some(ended) = zone.take_if(|_| is("END") && is_of("VTIMEZONE")) {
                let found = ended.to_time_zone().filter(|_| self.header.defined_zones.len() < ZONES_MAX);
                Arc::make_mut(&mut self.header.defined_zones).extend(found.map(|found| (ended.name, found)));
            } else if let Some(zone) = zone.as_mut().filter(|_| event.is_none()) {
                let value = String::from_utf8_lossy(rest.splitn(2, |byte| *byte == b':').last().unwrap_or_default());
                let name = String::from_utf8_lossy(name).to_ascii_uppercase();
                zone.add_property(&name, values::single_line(&value, NAME_CHARS_MAX));
            } else if is("BEGIN") {
                depth = depth.saturating_add(1);
            } else if is("END") {
                depth = depth.saturating_sub(1);
            } else if let Some(name) = PROPERTIES_READ.iter().find(|name| depth == 0 && is(name)) {
                match &mut event {
                    Some(event) => event.add_property(Property::parse(name, rest), bytes.len()),
                    None => self.add_to_header(Property::parse(name, rest).ok()),
                }
            }
        }
        // The event reports the missing `END`, so the file need not report it again.
        self.is_open &= event.is_none();
        Ok(event.map(|event| Event { fault: Some(Fault::Truncated), ..event }))
    }

    fn add_to_header(&mut self, property: Option<Property>) {
        let Some(Property { name, value, .. }) = property else { return };
        match name.as_str() {
            "X-WR-CALNAME" => self.header.name = values::single_line(&value, NAME_CHARS_MAX),
            "X-WR-TIMEZONE" => self.header.zone = values::single_line(&value, NAME_CHARS_MAX),
            _ => {}
        }
    }

    /// Reads a line and its continuation lines, and returns its number. Works on bytes, as a fold may split a character.
    fn read_unfolded_line(&mut self, bytes: &mut Vec<u8>) -> io::Result<Option<u32>> {
        bytes.clear();
        if self.text.fill_buf()?.is_empty() {
            return Ok(None);
        }
        let first = self.line.saturating_add(1);
        loop {
            self.append_next_line(bytes)?;
            self.line = self.line.saturating_add(1);
            if !matches!(self.text.fill_buf()?.first(), Some(b' ' | b'\t')) {
                return Ok(Some(first));
            }
            self.text.consume(1);
        }
    }

    /// Appends the next line, which may end in LF, CRLF or CR. Drops the bytes beyond the line length limit.
    fn append_next_line(&mut self, bytes: &mut Vec<u8>) -> io::Result<()> {
        loop {
            let buffer = self.text.fill_buf()?;
            let length = buffer.iter().position(|byte| matches!(byte, b'\r' | b'\n')).unwrap_or(buffer.len());
            let end = buffer.get(length).copied();
            let is_over = buffer.is_empty();
            bytes.extend(&buffer[..length.min((LINE_BYTES_MAX + 1).saturating_sub(bytes.len()))]);
            self.text.consume(length + usize::from(end.is_some()));
            // A program that writes CRLF as text on Windows gives CR CR LF.
            while end == Some(b'\r')
                && let Some(next @ (b'\r' | b'\n')) = self.text.fill_buf()?.first().copied()
            {
                self.text.consume(1);
                if next == b'\n' {
                    break;
                }
            }
            if end.is_some() || is_over {
                return Ok(());
            }
        }
    }
}
