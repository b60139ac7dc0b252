//! Parses and formats times. The cluster uses milliseconds in UTC, and time zones are for display and input only.

use crate::failure::{Failure, Result};
use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use plantao_messages::Lang;
use plantao_net::time::find_zone;
use plantao_proto::public::v1::UnitZone;
use plantao_text::text;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

pub(crate) use plantao_net::time::ZONE_DEFAULT;

/// The earliest year that the cluster accepts.
const YEAR_MIN: i16 = 1900;

/// The user's time zone, and the units' own zones if they were loaded.
#[derive(Clone, Debug)]
pub(crate) struct Zone {
    own: TimeZone,
    units: BTreeMap<Vec<u8>, TimeZone>,
}

/// A booking's day and times, formatted for the user.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FormattedSlot {
    pub(crate) day: String,
    pub(crate) from: String,
    pub(crate) to: String,
}

impl Zone {
    /// An IANA name, such as `America/Manaus`.
    pub(crate) fn from_name(name: &str) -> Result<Self> {
        let own = find_zone(name).map_err(|_| Failure::BadZone { text: name.to_owned() })?;
        Ok(Self { own, units: BTreeMap::new() })
    }

    /// Makes the catalogue show the times in the nodes' messages in this zone.
    pub(crate) fn use_in_messages(&self) {
        plantao_messages::show_times_in(self.own.clone());
    }

    pub(crate) fn with_units(&self, zones: &[UnitZone]) -> Self {
        let units = zones.iter().filter_map(|zone| Some((zone.unit_id.to_vec(), find_zone(&zone.name).ok()?)));
        Self { own: self.own.clone(), units: units.collect() }
    }

    /// Returns a unit's own zone, or this zone if the unit has none.
    pub(crate) fn unit_zone(&self, unit: &[u8]) -> Self {
        Self { own: self.units.get(unit).unwrap_or(&self.own).clone(), units: BTreeMap::new() }
    }

    /// Returns the zone that all of these units share, or this zone if they differ.
    pub(crate) fn common_zone_of(&self, units: &[impl AsRef<[u8]>]) -> Self {
        let mut zones = units.iter().map(|unit| self.unit_zone(unit.as_ref()));
        let shared = zones.next().filter(|first| zones.all(|other| other.name() == first.name()));
        shared.unwrap_or_else(|| self.unit_zone(&[]))
    }

    pub(crate) fn name(&self) -> &str {
        self.own.iana_name().unwrap_or_default()
    }

    /// Formats a time as `21/11/2026 14:32` or `2026-11-21 14:32`. A time outside the calendar is shown as its number.
    pub(crate) fn format_minute(&self, ms: i64, lang: Lang) -> String {
        self.format_with(ms, if lang == Lang::PtBr { "%d/%m/%Y %H:%M" } else { "%Y-%m-%d %H:%M" })
    }

    /// As [`Self::format_minute`], for a field in which 0 means no time.
    pub(crate) fn format_minute_if_set(&self, ms: i64, lang: Lang) -> String {
        if ms == 0 { String::new() } else { self.format_minute(ms, lang) }
    }

    /// As [`Zone::format_minute`], with the zone's short name: `21/11/2026 14:32 (-04)`.
    pub(crate) fn format_minute_with_zone(&self, ms: i64, lang: Lang) -> String {
        format!("{} ({})", self.format_minute(ms, lang), self.format_with(ms, "%Z"))
    }

    /// The zone's name and its short name at that time: `America/Manaus (-04)`.
    pub(crate) fn name_with_abbreviation(&self, ms: i64) -> String {
        format!("{} ({})", self.name(), self.format_with(ms, "%Z"))
    }

    /// As [`Zone::format_minute`], with seconds and the zone's short name.
    pub(crate) fn format_second(&self, ms: i64, lang: Lang) -> String {
        let format = if lang == Lang::PtBr { "%d/%m/%Y %H:%M:%S (%Z)" } else { "%Y-%m-%d %H:%M:%S (%Z)" };
        self.format_with(ms, format)
    }

    pub(crate) fn format_slot(&self, start_ms: i64, end_ms: i64, lang: Lang) -> FormattedSlot {
        let pattern = if lang == Lang::PtBr { "%d/%m/%Y" } else { "%Y-%m-%d" };
        FormattedSlot {
            day: self.format_with(start_ms, pattern),
            from: self.format_with(start_ms, "%H:%M"),
            to: self.format_with(end_ms, "%H:%M"),
        }
    }

    fn format_with(&self, ms: i64, format: &str) -> String {
        match Timestamp::from_millisecond(ms) {
            Ok(at) => at.to_zoned_datetime(self.own.clone()).strftime(format).to_string(),
            Err(_) => format!("{ms} ms"),
        }
    }

    /// Parses RFC 3339 with an offset, or `2026-11-24 14:45`, `2026-11-24T14:45` or `24/11/2026 14:45` in this zone.
    pub(crate) fn parse(&self, text: &str) -> Result<i64> {
        plantao_net::time::parse_in_zone(text, &self.own).ok_or_else(|| Failure::BadTime { text: text.to_owned() })
    }

    /// Converts a wall-clock time in this zone to an instant. In a repeated hour, the first occurrence wins.
    pub(crate) fn to_instant_ms(&self, shown: jiff::civil::DateTime) -> Option<i64> {
        self.own.to_timestamp(shown).ok().map(Timestamp::as_millisecond)
    }

    /// As [`Zone::parse`], or a span from now on: `2h`.
    pub(crate) fn parse_future(&self, text: &str) -> Result<i64> {
        parse_span_ms(text).map_or_else(|| self.parse(text), |span| Ok(now_ms().saturating_add(span)))
    }

    /// As [`Zone::parse`], or a span back from now: `3d`.
    pub(crate) fn parse_past(&self, text: &str) -> Result<i64> {
        parse_span_ms(text).map_or_else(|| self.parse(text), |span| Ok(now_ms().saturating_sub(span)))
    }

    /// Parses `2026-11-24` or `24/11/2026` into that whole day in this zone, `[from, to)`.
    pub(crate) fn parse_day_range(&self, text: &str) -> Result<(i64, i64)> {
        let bad = || Failure::BadTime { text: text.to_owned() };
        let date = ["%Y-%m-%d", "%d/%m/%Y"].iter().find_map(|format| Date::strptime(format, text).ok());
        // `22/12/26` would be in the year 26.
        let date = date.filter(|date| date.year() >= YEAR_MIN).ok_or_else(bad)?;
        let start = |date: Date| Some(date.to_zoned_datetime(self.own.clone()).ok()?.timestamp().as_millisecond());
        start(date).zip(date.checked_add(1.day()).ok().and_then(start)).ok_or_else(bad)
    }

    /// The day that contains `ms`, as [`Zone::parse_day_range`] takes it.
    pub(crate) fn format_day(&self, ms: i64) -> String {
        self.format_with(ms, "%Y-%m-%d")
    }
}

/// `90s`, `30min`, `2h` or `3d`, in milliseconds.
pub(crate) fn parse_span_ms(text: &str) -> Option<i64> {
    plantao_net::time::parse_duration(text)?.as_millis().try_into().ok()
}

/// Returns the parser of a flag that takes seconds within `range`, as a bare number or as a span such as `5min`.
pub(crate) fn seconds_parser(range: RangeInclusive<u64>) -> impl Fn(&str) -> Result<u64, String> + Clone {
    move |text| {
        let seconds = text.parse().ok().or_else(|| u64::try_from(parse_span_ms(text)? / 1_000).ok());
        let [min, max] = [range.start(), range.end()].map(u64::to_string);
        seconds.filter(|it| range.contains(it)).ok_or_else(|| text!("cli-seconds-within", min, max).to_string())
    }
}

/// Converts a date of birth such as `29/02/1980` to the cluster's format, `1980-02-29`. Any other text is passed on unchanged,
/// for the cluster to validate.
pub(crate) fn parse_birth_date(text: &str) -> String {
    Date::strptime("%d/%m/%Y", text).map_or_else(|_| text.to_owned(), |date| date.to_string())
}

/// Formats a date of birth in the user's language.
pub(crate) fn format_birth_date(text: &str, lang: Lang) -> String {
    match Date::strptime("%Y-%m-%d", text) {
        Ok(date) if lang == Lang::PtBr => date.strftime("%d/%m/%Y").to_string(),
        _ => text.to_owned(),
    }
}

/// Formats a time for JSON: RFC 3339 in UTC with three decimals, so that text order is time order. A time outside the calendar
/// gives `null`.
pub(crate) fn rfc3339(ms: i64) -> Option<String> {
    Timestamp::from_millisecond(ms).ok().map(|at| format!("{at:.3}"))
}

/// As [`rfc3339`], for a field in which 0 means no time.
pub(crate) fn rfc3339_if_set(ms: i64) -> Option<String> {
    if ms == 0 { None } else { rfc3339(ms) }
}

/// Returns the current time in milliseconds UTC, by this computer's clock.
pub(crate) fn now_ms() -> i64 {
    Timestamp::now().as_millisecond()
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn time_without_offset_is_parsed_in_the_units_zone() {
        let zone = Zone::from_name(ZONE_DEFAULT).unwrap();
        let at = zone.parse("2026-11-24 14:45").unwrap();
        assert_eq!(at, zone.parse("2026-11-24T14:45-03:00").unwrap());
        assert_eq!(at, zone.parse("2026-11-24T17:45:00Z").unwrap());
        assert_eq!(at, zone.parse("24/11/2026 14:45").unwrap());
        assert_eq!(rfc3339(at).unwrap(), "2026-11-24T17:45:00.000Z");
        assert_eq!(zone.format_minute(at, Lang::PtBr), "24/11/2026 14:45");
        assert_eq!(zone.format_minute(at, Lang::En), "2026-11-24 14:45");
        assert_eq!(Zone::from_name("America/Manaus").unwrap().format_minute(at, Lang::PtBr), "24/11/2026 13:45");
    }

    #[test]
    fn invalid_or_nonexistent_times_are_refused() {
        let zone = Zone::from_name(ZONE_DEFAULT).unwrap();
        for text in ["", "amanhã", "2026-02-30 10:00", "2026-11-31", "14:45", "2026-11-24 25:00"] {
            assert!(zone.parse(text).is_err(), "{text}");
        }
        // The clocks went forward at midnight of 4 November 2018: 00:30 did not exist.
        assert!(zone.parse("2018-11-04 00:30").is_err());
        assert!(Zone::from_name("Brasil/Centro").is_err());
    }

    #[test]
    fn a_flag_in_seconds_takes_a_bare_number_or_a_span() {
        let parse = |text| seconds_parser(5..=300)(text).ok();
        assert_eq!(["20", "20s", "5min"].map(parse), [Some(20), Some(20), Some(300)]);
        assert_eq!(["4", "6min", "-20", "20x", ""].map(parse), [None; 5]);
    }

    #[test]
    fn day_length_follows_the_time_zone() {
        let zone = Zone::from_name(ZONE_DEFAULT).unwrap();
        let (from, to) = zone.parse_day_range("2026-11-24").unwrap();
        assert_eq!(to - from, 24 * 3_600_000);
        assert_eq!(zone.format_day(from), "2026-11-24");
        assert_eq!(zone.parse_day_range("24/11/2026").unwrap(), (from, to));
        let (from, to) = zone.parse_day_range("2018-11-04").unwrap();
        assert_eq!(to - from, 23 * 3_600_000);
        assert!(zone.parse_day_range("2026-13-01").is_err() && zone.parse_day_range("24/11/26").is_err());
    }

    #[test]
    fn common_zone_falls_back_to_the_default_if_units_differ() {
        let manaus = |unit: u8| UnitZone { unit_id: vec![unit].into(), name: "America/Manaus".into() };
        let zone = Zone::from_name(ZONE_DEFAULT).unwrap().with_units(&[manaus(1), manaus(2)]);
        let shared = |units: &[[u8; 1]]| zone.common_zone_of(units).name().to_owned();
        assert_eq!(
            [shared(&[[1], [2]]), shared(&[[1], [3]]), shared(&[])],
            ["America/Manaus", ZONE_DEFAULT, ZONE_DEFAULT]
        );
    }

    #[test]
    fn relative_time_is_parsed_as_an_offset_from_now() {
        let zone = Zone::from_name(ZONE_DEFAULT).unwrap();
        for (text, ms) in [("90s", 90_000), ("30min", 1_800_000), ("2h", 7_200_000), ("3d", 259_200_000)] {
            let (ahead, ago) = (zone.parse_future(text).unwrap() - now_ms(), now_ms() - zone.parse_past(text).unwrap());
            assert!((ms - ahead).abs() < 5_000 && (ms - ago).abs() < 5_000, "{text}");
        }
        assert_eq!(zone.parse_future("2026-11-24 14:45").unwrap(), zone.parse("2026-11-24 14:45").unwrap());
        for text in ["", "h", "2", "-2h", "14:30:00", "99999999999999999999h", "9999999999999999d"] {
            assert!(zone.parse_future(text).is_err(), "{text}");
        }
    }

    #[test]
    fn date_of_birth_is_formatted_in_the_users_language() {
        assert_eq!(
            (parse_birth_date("29/02/1980").as_str(), parse_birth_date("1980-02-29").as_str()),
            ("1980-02-29", "1980-02-29")
        );
        assert_eq!(parse_birth_date("30/02/1980"), "30/02/1980");
        assert_eq!(format_birth_date("1980-02-29", Lang::PtBr), "29/02/1980");
        assert_eq!(
            (format_birth_date("1980-02-29", Lang::En), format_birth_date("", Lang::PtBr)),
            ("1980-02-29".into(), "".into())
        );
    }

    #[test]
    fn out_of_range_times_are_formatted_without_panic() {
        let zone = Zone::from_name(ZONE_DEFAULT).unwrap();
        assert_eq!(zone.format_minute(i64::MAX, Lang::PtBr), format!("{} ms", i64::MAX));
        assert_eq!(rfc3339(i64::MIN), None);
    }
}
