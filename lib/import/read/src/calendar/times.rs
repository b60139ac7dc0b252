//! When an event takes place: zones, lengths and repetitions.

use super::events::{CalendarHeader, Event, Property};
use crate::fault::Fault;
use crate::item::Moment;
use crate::values::{self, DateOrder};
use icalendar::RRuleSet;
use jiff::civil::{Date, DateTime};
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Span, Timestamp};
use std::collections::{BTreeSet, HashSet};

/// A series yields at most this many bookings. The latest occurrences are kept.
const OCCURRENCES_MAX: usize = 1000;
/// Limit on the steps of a recurrence rule: about 50 years of a daily series.
const STEPS_MAX: usize = 20_000;
const DAY: SignedDuration = SignedDuration::from_hours(24);

/// Windows' names for the zones of Brazil, and for the zones that computers are most often set to by mistake.
const WINDOWS_ZONES: [(&str, &str); 16] = [
    ("e south america", "America/Sao_Paulo"),
    ("brasilia", "America/Sao_Paulo"),
    ("bahia", "America/Bahia"),
    ("tocantins", "America/Araguaina"),
    ("sa eastern", "America/Fortaleza"),
    ("central brazilian", "America/Cuiaba"),
    ("sa western", "America/Manaus"),
    ("sa pacific", "America/Rio_Branco"),
    ("argentina", "America/Argentina/Buenos_Aires"),
    ("eastern standard", "America/New_York"),
    ("central standard", "America/Chicago"),
    ("mountain standard", "America/Denver"),
    ("pacific standard", "America/Los_Angeles"),
    ("gmt standard", "Europe/London"),
    ("w europe", "Europe/Berlin"),
    ("romance", "Europe/Paris"),
];

/// Resolves an IANA name (even with a vendor's prefix), a Windows name, the calendar's own definition, or a label with an offset
/// such as `(UTC-04:00) Manaus`. Known names come first, because Outlook's definitions keep obsolete rules.
fn zone_named(name: &str, header: &CalendarHeader) -> Option<TimeZone> {
    let mut endings = std::iter::once(name).chain(name.rmatch_indices('/').take(3).map(|(at, _)| &name[at + 1..]));
    if let Some(zone) = endings.find_map(|ending| TimeZone::get(ending).ok()) {
        return Some(zone);
    }
    let key = values::comparison_key(name);
    let is_named = |words: &str| key.starts_with(words) || key.ends_with(words);
    if let Some((_, iana)) = WINDOWS_ZONES.iter().find(|(words, _)| is_named(words)) {
        return TimeZone::get(iana).ok();
    }
    if let Some(zone) = header.defined_zones.get(name) {
        return Some(zone.clone());
    }
    let label = name.trim_start_matches('(');
    let offset = label.strip_prefix("UTC").or(label.strip_prefix("GMT"))?;
    let hours = offset.get(..3)?.parse::<i32>().ok()?;
    let minutes = offset.get(4..6).and_then(|it| it.parse().ok());
    let seconds = hours * 3600 + hours.signum() * minutes.unwrap_or(0_i32) * 60;
    Offset::from_seconds(seconds).ok().map(TimeZone::fixed)
}

/// A wall-clock time with its time zone.
#[derive(Clone)]
pub(super) struct EventTime {
    pub(super) clock: DateTime,
    /// `None` means the unit's time zone.
    zone: Option<TimeZone>,
    is_date: bool,
}

impl EventTime {
    pub(super) fn parse_from(property: &Property, header: &CalendarHeader) -> Option<Self> {
        Self::parse(&property.value, property.parameter("TZID"), header)
    }

    fn parse(text: &str, zone_name: &str, header: &CalendarHeader) -> Option<Self> {
        let is_date = !text.contains(['T', 't']);
        let zone_name = if zone_name.is_empty() { &header.zone } else { zone_name };
        let (clock, zone) = match values::parse_moment(text, DateOrder::DayFirst)? {
            Moment::Local(clock) if !is_date && !zone_name.is_empty() => (clock, Some(zone_named(zone_name, header)?)),
            Moment::Local(clock) => (clock, None),
            // A series keeps its hour on the calendar's clock when daylight saving time begins.
            Moment::Instant(ms) => {
                let zone = zone_named(&header.zone, header).unwrap_or(TimeZone::UTC);
                (zone.to_datetime(Timestamp::from_millisecond(ms).ok()?), Some(zone))
            }
        };
        Some(Self { clock, zone, is_date })
    }

    pub(super) fn with_clock_time(&self, clock: DateTime) -> Self {
        Self { clock, ..self.clone() }
    }

    pub(super) fn to_moment(&self) -> Option<Moment> {
        let Some(zone) = &self.zone else { return Some(Moment::Local(self.clock)) };
        let instant = Moment::Instant(zone.to_timestamp(self.clock).ok()?.as_millisecond());
        values::add_duration(instant, SignedDuration::ZERO)
    }

    /// Converts this time to the time zone of `other`.
    fn in_zone_of(&self, other: &Self) -> DateTime {
        let instant = self.zone.as_ref().and_then(|zone| zone.to_timestamp(self.clock).ok());
        instant.zip(other.zone.as_ref()).map_or(self.clock, |(instant, zone)| zone.to_datetime(instant))
    }

    /// Converts this time to the time zone of a series. A date without a time gets the series' time of day.
    fn in_series_zone(&self, first: &Self) -> DateTime {
        if self.is_date { self.clock.date().to_datetime(first.clock.time()) } else { self.in_zone_of(first) }
    }
}

/// Names the occurrences of a series by their days, so that their ids stay the same when the series moves to another hour.
pub(super) struct OccurrenceNamer {
    first: EventTime,
    /// Occurrences that `RDATE` adds at another hour. They may share a day with others, so their names include the time.
    added: HashSet<DateTime>,
}

impl OccurrenceNamer {
    pub(super) fn parse_from(event: &Event, first: &EventTime, header: &CalendarHeader) -> Self {
        let added =
            listed_times(event, "RDATE", header).unwrap_or_default().into_iter().map(|when| when.in_series_zone(first));
        Self { first: first.clone(), added: added.filter(|clock| clock.time() != first.clock.time()).collect() }
    }

    /// Returns the name of an occurrence, which does not depend on the zone in which its original start is written.
    pub(super) fn name(&self, original: &EventTime) -> String {
        let clock = original.in_series_zone(&self.first);
        clock.strftime(if self.added.contains(&clock) { "%Y%m%dT%H%M%S" } else { "%Y%m%d" }).to_string()
    }
}

/// The first occurrence of an event.
pub(super) struct EventPeriod {
    pub(super) start: EventTime,
    pub(super) length: SignedDuration,
    pub(super) is_all_day: bool,
}

impl EventPeriod {
    pub(super) fn parse_from(event: &Event, header: &CalendarHeader) -> Result<Self, Fault> {
        let start = event.property("DTSTART").ok_or(Fault::Missing { field: "start" })?;
        let is_time = values::parse_moment(&start.value, DateOrder::DayFirst).is_some();
        let fault = if is_time { Fault::UnknownZone } else { Fault::BadTime { field: "start" } };
        let start = EventTime::parse_from(start, header).ok_or(fault)?;
        let length_until = |end: EventTime| end.in_zone_of(&start).duration_since(start.clock);
        let length = match (event.property("DTEND"), event.property("DURATION")) {
            (Some(end), _) => EventTime::parse_from(end, header).map(length_until),
            (None, Some(duration)) => duration.value.parse::<Span>().and_then(|it| it.to_duration(start.clock)).ok(),
            (None, None) => Some(SignedDuration::ZERO),
        };
        let length = length.filter(|length| !length.is_negative()).ok_or(Fault::BadTime { field: "end" })?;
        let usual = if start.is_date { DAY } else { values::BOOKING_LENGTH };
        let is_all_day = start.is_date || event.has_value("X-MICROSOFT-CDO-ALLDAYEVENT", "TRUE");
        Ok(Self { start, length: if length.is_zero() { usual } else { length }, is_all_day })
    }
}

/// The start times of a series up to the day `horizon`, in the time zone of its first occurrence.
pub(super) struct Series {
    pub(super) starts: Vec<DateTime>,
    /// The start times that `EXDATE` deletes.
    pub(super) deleted: HashSet<DateTime>,
    /// The search for the rule's next day found none. Such a search is slow.
    pub(super) is_exhausted: bool,
    /// The series is incomplete: it has a second rule, an `RDATE` with its own duration, or too many occurrences.
    pub(super) is_incomplete: bool,
}

impl Series {
    pub(super) fn new(event: &Event, first: &EventTime, header: &CalendarHeader, horizon: Date) -> Result<Self, Fault> {
        let mut starts = BTreeSet::from([first.clock]);
        let mut is_exhausted = false;
        if let Some(rule) = event.property("RRULE") {
            let rule = RecurrenceRule::parse(&rule.value, first, header).ok_or(Fault::BadTime { field: "RRULE" })?;
            is_exhausted = rule.add_occurrence_starts(&mut starts, horizon);
        }
        let on_clock = |when: &EventTime| when.in_series_zone(first);
        starts.extend(listed_times(event, "RDATE", header)?.iter().map(on_clock));
        let deleted = listed_times(event, "EXDATE", header)?.iter().map(on_clock).collect();
        let mut starts: Vec<DateTime> = starts.into_iter().collect();
        let is_incomplete = starts.len() > OCCURRENCES_MAX
            || event.properties_named("RRULE").count() > 1
            || event.properties_named("RDATE").any(|it| it.value.contains('/'));
        starts.drain(..starts.len().saturating_sub(OCCURRENCES_MAX));
        Ok(Self { starts, deleted, is_exhausted, is_incomplete })
    }
}

fn listed_times(event: &Event, field: &'static str, header: &CalendarHeader) -> Result<Vec<EventTime>, Fault> {
    let mut all = Vec::new();
    for property in event.properties_named(field) {
        for text in property.value.split(',').filter(|text| !text.is_empty()) {
            let start = text.split_once('/').map_or(text, |(start, _)| start);
            all.push(EventTime::parse(start, property.parameter("TZID"), header).ok_or(Fault::BadTime { field })?);
        }
    }
    Ok(all)
}

/// An `RRULE`. The library gets wall-clock times as if they were UTC, and knows nothing of zones or of the series' end.
struct RecurrenceRule {
    unbounded: RRuleSet,
    count: usize,
    until: DateTime,
}

impl RecurrenceRule {
    fn parse(text: &str, first: &EventTime, header: &CalendarHeader) -> Option<Self> {
        // The library slices weekday names at fixed byte offsets, and panics inside a multi-byte character.
        let text = text.is_ascii().then(|| text.to_ascii_uppercase())?;
        let mut kept = Vec::new();
        let mut count = STEPS_MAX;
        let mut until = DateTime::MAX;
        for part in text.split(';').filter(|part| !part.is_empty()) {
            match part.split_once('=')? {
                ("COUNT", number) => count = count.min(number.parse().ok()?),
                ("UNTIL", last) => {
                    let last = EventTime::parse(last, "", header)?;
                    until = if last.is_date { last.clock.end_of_day() } else { last.in_zone_of(first) };
                }
                // No agenda repeats within a day, and such a rule can yield millions of occurrences.
                ("FREQ", "HOURLY" | "MINUTELY" | "SECONDLY") => return None,
                ("BYHOUR" | "BYMINUTE" | "BYSECOND", list) if list.contains(',') => return None,
                _ => kept.push(part),
            }
        }
        let unbounded = format!("DTSTART:{}Z\nRRULE:{}", first.clock.strftime("%Y%m%dT%H%M%S"), kept.join(";"));
        Some(Self { unbounded: unbounded.parse::<RRuleSet>().ok()?.limit(), count, until })
    }

    /// Returns whether the rule ran out of days before its end.
    fn add_occurrence_starts(&self, starts: &mut BTreeSet<DateTime>, horizon: Date) -> bool {
        let seconds = self.unbounded.into_iter().map(|start| start.timestamp());
        for start in seconds.filter_map(|second| Timestamp::from_second(second).ok()) {
            let start = TimeZone::UTC.to_datetime(start);
            if starts.len() >= self.count || start > self.until || start.date() > horizon {
                return false;
            }
            starts.insert(start);
        }
        true
    }
}
