//! Days and times as people say them, in a unit's time zone.

use crate::common::fields::{FieldName, FormFields};
use crate::common::problem::Problem;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use plantao_net::time::{ZONE_DEFAULT, find_zone, unix_ms};
use plantao_net::transport::TimeFloor;
use std::ops::{Deref, Range};
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

/// The last time that the cluster agreed on. The monitor keeps it up to date.
pub(crate) static TIME_FLOOR: LazyLock<TimeFloor> = LazyLock::new(TimeFloor::default);
/// A clock that lags by less than this is not reported, because it shows the wrong day's agenda only briefly.
const BEHIND_MIN: Duration = Duration::from_secs(3_600);

const WEEKDAYS: [&str; 7] = ["segunda", "terça", "quarta", "quinta", "sexta", "sábado", "domingo"];
const MONTHS: [&str; 12] = [
    "janeiro",
    "fevereiro",
    "março",
    "abril",
    "maio",
    "junho",
    "julho",
    "agosto",
    "setembro",
    "outubro",
    "novembro",
    "dezembro",
];
pub(crate) const DAY_MINUTES: i64 = 24 * 60;

pub(crate) struct Zone(TimeZone);

impl Deref for Zone {
    type Target = TimeZone;

    fn deref(&self) -> &TimeZone {
        &self.0
    }
}

impl Zone {
    pub(crate) fn from_name(name: &str) -> Self {
        Self(find_zone(name).or_else(|_| find_zone(ZONE_DEFAULT)).unwrap_or(TimeZone::UTC))
    }

    fn civil_time(&self, ms: i64) -> DateTime {
        self.0.to_datetime(Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX))
    }

    pub(crate) fn day(&self, ms: i64) -> Date {
        self.civil_time(ms).date()
    }

    pub(crate) fn today(&self) -> Date {
        self.day(now_ms())
    }

    pub(crate) fn clock_time(&self, ms: i64) -> String {
        self.civil_time(ms).strftime("%H:%M").to_string()
    }

    pub(crate) fn date(&self, ms: i64) -> String {
        self.civil_time(ms).strftime("%d/%m/%Y").to_string()
    }

    pub(crate) fn date_time(&self, ms: i64) -> String {
        plantao_fhir::readable::format_time(ms, self)
    }

    /// The value of an `<input type="datetime-local">`.
    pub(crate) fn datetime_local_value(&self, ms: i64) -> String {
        self.civil_time(ms).strftime("%Y-%m-%dT%H:%M").to_string()
    }

    /// "4 dez", or "4 dez 2024" in another year.
    pub(crate) fn format_short_day(&self, ms: i64) -> String {
        let day = self.day(ms);
        let month = MONTHS[usize::from(day.month().unsigned_abs()) - 1];
        let year = if day.year() == self.today().year() { String::new() } else { format!(" {}", day.year()) };
        format!("{} {month:.3}{year}", day.day())
    }

    /// "4 dez, 10:00"
    pub(crate) fn format_short_datetime(&self, ms: i64) -> String {
        format!("{}, {}", self.format_short_day(ms), self.clock_time(ms))
    }

    /// "sexta, 15 jan, 09:00"
    pub(crate) fn format_weekday_datetime(&self, ms: i64) -> String {
        let weekday = WEEKDAYS[usize::from(self.day(ms).weekday().to_monday_zero_offset().unsigned_abs())];
        format!("{weekday}, {}", self.format_short_datetime(ms))
    }

    /// "09:12", or "sexta, 15 jan, 19:00" for another day than today.
    pub(crate) fn format_time_or_datetime(&self, ms: i64) -> String {
        if self.day(ms) == self.today() { self.clock_time(ms) } else { self.format_weekday_datetime(ms) }
    }

    pub(crate) fn time_range(&self, start_ms: i64, end_ms: i64) -> String {
        format!("{}–{}", self.clock_time(start_ms), self.clock_time(end_ms))
    }

    /// Returns the wall-clock minute of `ms` within `day`. Times on other days are clamped to the day's start or end.
    pub(crate) fn minute_of_day(&self, day: Date, ms: i64) -> i64 {
        self.civil_time(ms).duration_since(day.into()).as_mins().clamp(0, DAY_MINUTES)
    }

    pub(crate) fn to_instant_ms(&self, day: Date, time: Time) -> Result<i64, Problem> {
        self.0.to_timestamp(day.to_datetime(time)).map(Timestamp::as_millisecond).map_err(|_| Problem::bad_field("dia"))
    }

    /// `count` whole days from `first` on.
    pub(crate) fn days_range_ms(&self, first: Date, count: i8) -> Result<Range<i64>, Problem> {
        Ok(self.to_instant_ms(first, Time::MIN)?..self.to_instant_ms(add_days(first, count), Time::MIN)?)
    }

    /// "terça, 22 de dezembro", with the year unless it is this one.
    pub(crate) fn long_date(&self, day: Date) -> String {
        if day.year() == self.today().year() { weekday_and_date(day) } else { date_with_year(day) }
    }

    pub(crate) fn parse_fields_ms(&self, form: &FormFields, day: FieldName, time: FieldName) -> Result<i64, Problem> {
        self.to_instant_ms(form.parsed(day)?, form.parsed(time)?)
    }
}

pub(crate) fn now_ms() -> i64 {
    unix_ms(now())
}

/// Returns the later of this server's clock and the last time that the cluster agreed on.
pub(crate) fn now() -> SystemTime {
    TIME_FLOOR.raise_to_floor(SystemTime::now())
}

/// Whether this server's clock is clearly behind, as after its battery has failed.
pub(crate) fn is_clock_behind() -> bool {
    now().duration_since(SystemTime::now()).is_ok_and(|behind| behind >= BEHIND_MIN)
}

pub(crate) fn add_days(day: Date, days: i8) -> Date {
    day.saturating_add(Span::new().days(days))
}

/// "08:30" for a minute of the day.
pub(crate) fn format_minute(minute: i64) -> String {
    format!("{:02}:{:02}", minute / 60, minute % 60)
}

/// "terça, 22 de dezembro"
pub(crate) fn weekday_and_date(day: Date) -> String {
    format!("{} de {}", format_weekday_and_day(day), MONTHS[usize::from(day.month().unsigned_abs()) - 1])
}

/// "terça, 22 de dezembro de 2026"
pub(crate) fn date_with_year(day: Date) -> String {
    format!("{} de {}", weekday_and_date(day), day.year())
}

/// "terça, 22"
pub(crate) fn format_weekday_and_day(day: Date) -> String {
    format!("{}, {}", WEEKDAYS[usize::from(day.weekday().to_monday_zero_offset().unsigned_abs())], day.day())
}

/// Formats an age to the minute, because open pages are refreshed each minute.
pub(crate) fn format_age(ms: i64) -> String {
    match (now_ms() - ms) / 60_000 {
        ..1 => "há menos de 1 min".to_owned(),
        minutes => format!("há {}", plantao_messages::protection::format_duration(minutes * 60_000)),
    }
}
