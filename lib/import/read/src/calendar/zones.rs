//! The time zones that a calendar defines itself, as Exchange does under names such as "Customized Time Zone".

use jiff::tz::{Offset, TimeZone};

const WEEKDAYS: [&str; 7] = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"];

/// A `VTIMEZONE` that is being parsed.
#[derive(Default)]
pub(super) struct ZoneDefinition {
    pub(super) name: String,
    standard: Vec<Observance>,
    daylight: Vec<Observance>,
    is_in_daylight: bool,
}

#[derive(Default)]
struct Observance {
    start: String,
    offset: String,
    rule: String,
}

impl ZoneDefinition {
    /// Adds one line. Keeps at most two observances of each kind, because more would not change the result of [`Self::to_time_zone`].
    pub(super) fn add_property(&mut self, name: &str, value: String) {
        if name == "BEGIN" {
            self.is_in_daylight = value.eq_ignore_ascii_case("DAYLIGHT");
        }
        let all = if self.is_in_daylight { &mut self.daylight } else { &mut self.standard };
        let has_room = all.len() < 2;
        match (name, all.last_mut()) {
            ("TZID", _) => self.name = value.replace('\\', ""),
            ("BEGIN", _) if has_room => all.push(Observance::default()),
            ("DTSTART", Some(last)) => last.start = value,
            ("TZOFFSETTO", Some(last)) => last.offset = value,
            ("RRULE", Some(last)) => last.rule = value.to_ascii_uppercase(),
            _ => {}
        }
    }

    /// Supports one offset, or two that alternate by a yearly rule. A zone with more rules has a name in the zone database.
    pub(super) fn to_time_zone(&self) -> Option<TimeZone> {
        match (&self.standard[..], &self.daylight[..]) {
            ([standard], [daylight]) if standard.offset != daylight.offset => {
                // POSIX counts the hours west of Greenwich.
                let west = |it: &Observance| {
                    Some(-it.offset_seconds()?)
                        .map(|s| format!("{}{}:{:02}", if s < 0 { "-" } else { "" }, s.abs() / 3600, s.abs() / 60 % 60))
                };
                let (begins, ends) = (daylight.posix_rule()?, standard.posix_rule()?);
                TimeZone::posix(&format!("STD{}DST{},{begins},{ends}", west(standard)?, west(daylight)?)).ok()
            }
            ([only], [] | [_]) => Offset::from_seconds(only.offset_seconds()?).ok().map(TimeZone::fixed),
            _ => None,
        }
    }
}

impl Observance {
    /// Converts an offset such as `-0300` to seconds.
    fn offset_seconds(&self) -> Option<i32> {
        let number: i32 = self.offset.get(..5)?.parse().ok()?;
        Some(number / 100 * 3600 + number % 100 * 60)
    }

    /// Returns the rule in POSIX form: `FREQ=YEARLY;BYDAY=3SU;BYMONTH=10` at two o'clock is `M10.3.0/02:00`.
    fn posix_rule(&self) -> Option<String> {
        let part = |name: &str| self.rule.split(';').find_map(|part| part.strip_prefix(name));
        let day = part("BYDAY=").filter(|_| part("UNTIL=").is_none())?;
        let (week, weekday) = day.split_at_checked(day.len().checked_sub(2)?)?;
        let week = if week == "-1" { 5 } else { week.parse::<u8>().ok()? };
        let month = part("BYMONTH=")?.parse::<u8>().ok()?;
        let weekday = WEEKDAYS.iter().position(|it| *it == weekday)?;
        Some(format!("M{month}.{week}.{weekday}/{}:{}", self.start.get(9..11)?, self.start.get(11..13)?))
    }
}
