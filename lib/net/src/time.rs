//! Times as people and files write them, to and from milliseconds since 1970 UTC. The years are 1900 to 9999, as in the
//! cluster.

use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use plantao_text::Phrase;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// 1900-01-01T00:00:00Z.
pub const TIME_MS_MIN: i64 = -2_208_988_800_000;
/// 9999-12-31T23:59:59.999Z.
pub const TIME_MS_MAX: i64 = 253_402_300_799_999;

/// The zone in which people write times unless they name another.
pub const ZONE_DEFAULT: &str = "America/Sao_Paulo";

/// Where the system keeps its time zones, unless `TZDIR` names another directory.
const ZONES_DIRECTORY: &str = "/usr/share/zoneinfo";
/// The largest file of the IANA database has 4 KiB.
const ZONE_BYTES_MAX: u64 = 64 << 10;

/// Finds a time zone by its IANA name, such as `America/Manaus`, in any case.
///
/// The system's data comes first, because its updates bring a change of daylight saving time without a new release.
/// The data inside the program serves where the system has no readable file for the zone.
/// Two computers may thus answer differently, so no replicated rule may call this.
pub fn find_zone(name: &str) -> Result<TimeZone, jiff::Error> {
    let directory = std::env::var_os("TZDIR").filter(|directory| !directory.is_empty());
    find_zone_in(&directory.map_or_else(|| ZONES_DIRECTORY.into(), PathBuf::from), name)
}

fn find_zone_in(directory: &Path, name: &str) -> Result<TimeZone, jiff::Error> {
    let bundled = TimeZone::get(name);
    // File names are case-sensitive, and the bundled zone knows the right spelling.
    let name = bundled.as_ref().ok().and_then(TimeZone::iana_name).unwrap_or(name);
    read_zone(directory, name).map_or(bundled, Ok)
}

fn read_zone(directory: &Path, name: &str) -> Option<TimeZone> {
    // This keeps out `..`, and also `localtime` and `right/`, which lie in the directory and are no zones of IANA.
    let is_part = |part: &str| {
        part.starts_with(|c: char| c.is_ascii_uppercase())
            && part.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '+'))
    };
    if !name.split('/').all(is_part) {
        return None;
    }
    let mut bytes = Vec::new();
    std::fs::File::open(directory.join(name)).ok()?.take(ZONE_BYTES_MAX).read_to_end(&mut bytes).ok()?;
    TimeZone::tzif(name, &bytes).ok()
}

/// Why a text is not a valid time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ParseTimeError {
    /// Not RFC 3339, or without an offset from UTC.
    #[error("{}", Phrase("client-parse-time-format"))]
    Format,
    /// The year is outside 1900 to 9999.
    #[error("{}", Phrase("client-parse-time-out-of-range"))]
    OutOfRange,
}

fn check_year_range(ms: i64) -> Result<i64, ParseTimeError> {
    if (TIME_MS_MIN..=TIME_MS_MAX).contains(&ms) { Ok(ms) } else { Err(ParseTimeError::OutOfRange) }
}

/// Parses RFC 3339 with an offset, and rounds down to whole milliseconds. The last day of the year 9999 is not supported.
pub fn parse_rfc3339(text: &str) -> Result<i64, ParseTimeError> {
    // jiff also takes an annotation in brackets, which could contradict the offset.
    if text.len() > 64 || text.contains('[') {
        return Err(ParseTimeError::Format);
    }
    let time: Timestamp = text.parse().map_err(|_| ParseTimeError::Format)?;
    check_year_range(time.as_nanosecond().div_euclid(1_000_000).try_into().unwrap_or(i64::MAX))
}

/// Reads a time as a person types it: with an offset, or as the clocks of `zone` show it, with or without seconds.
pub fn parse_in_zone(text: &str, zone: &TimeZone) -> Option<i64> {
    if let Ok(at) = text.parse::<Timestamp>() {
        return Some(at.as_millisecond());
    }
    if let Some(day) = ["%Y-%m-%d", "%d/%m/%Y"].iter().find_map(|format| Date::strptime(format, text).ok()) {
        return check_year_range(day.to_zoned_datetime(zone.clone()).ok()?.timestamp().as_millisecond()).ok();
    }
    let formats = ["%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%d/%m/%Y %H:%M"].into_iter();
    let mut formats = formats.flat_map(|format| [format.to_owned(), format!("{format}:%S")]);
    let civil = formats.find_map(|format| jiff::civil::DateTime::strptime(format, text).ok())?;
    // A local time that a daylight saving change skips or repeats is refused, and needs an offset. The range check refuses
    // `22/12/26`, which would be in the year 26.
    check_year_range(zone.to_ambiguous_zoned_datetime(civil).unambiguous().ok()?.timestamp().as_millisecond()).ok()
}

/// RFC 3339 in UTC, with milliseconds where there are any; `None` outside the years 1900 to 9999.
pub fn format_rfc3339(ms: i64) -> Option<String> {
    check_year_range(ms).ok()?;
    // Uses civil date arithmetic, because jiff's timestamps end a day before the year 9999 does.
    let time = jiff::civil::date(1970, 1, 1).at(0, 0, 0, 0).checked_add(SignedDuration::from_millis(ms)).ok()?;
    Some(format!("{time}Z"))
}

/// Returns the whole milliseconds of `duration`, or `u64::MAX` if there are more.
pub fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Like [`millis`], for arithmetic with timestamps.
pub fn signed_millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

/// Milliseconds since 1970 UTC at `at`, kept within the years 1900 to 9999.
pub fn unix_ms(at: SystemTime) -> i64 {
    let ms = at.duration_since(UNIX_EPOCH).map_or_else(|before| -signed_millis(before.duration()), signed_millis);
    ms.clamp(TIME_MS_MIN, TIME_MS_MAX)
}

/// Parses a duration with its units, such as `250ms`, `30s`, `5min`, `1h30min` or `7d`. A day has 24 hours.
#[must_use]
pub fn parse_duration(text: &str) -> Option<Duration> {
    // The library would take the time of day `14:30:00` for a duration.
    let span: jiff::Span = text.trim().parse().ok().filter(|_| !text.contains(':'))?;
    span.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn times_with_offsets_are_read_and_shown_in_utc() {
        assert_eq!(parse_rfc3339("1970-01-01T00:00:00Z"), Ok(0));
        assert_eq!(parse_rfc3339("2026-11-24T14:45:00-03:00"), Ok(1_795_542_300_000));
        assert_eq!(parse_rfc3339("2016-06-01T09:30:55.949093+00:00"), Ok(1_464_773_455_949));
        assert_eq!(parse_rfc3339("1969-12-31T23:59:59.9999Z"), Ok(-1));
        assert_eq!(format_rfc3339(1_464_773_455_949).unwrap(), "2016-06-01T09:30:55.949Z");
        assert_eq!(format_rfc3339(0).unwrap(), "1970-01-01T00:00:00Z");
        assert_eq!(format_rfc3339(TIME_MS_MIN).unwrap(), "1900-01-01T00:00:00Z");
        assert_eq!(format_rfc3339(TIME_MS_MAX).unwrap(), "9999-12-31T23:59:59.999Z");
        assert_eq!(format_rfc3339(TIME_MS_MAX + 1), None);
    }

    #[test]
    fn invalid_times_are_refused() {
        for bad in
            ["", "hoje", "2026-11-24", "2026-11-24T14:45:00", "2026-02-30T00:00:00Z", "2026-11-24T14:45:00Z[UTC]"]
        {
            assert_eq!(parse_rfc3339(bad), Err(ParseTimeError::Format), "{bad}");
        }
        assert_eq!(parse_rfc3339("1899-12-31T23:59:59Z"), Err(ParseTimeError::OutOfRange));
    }

    #[test]
    fn time_zone_comes_from_the_system_or_else_from_bundled_data() {
        // A TZif file of version 1 without transitions: one hour behind UTC for ever.
        let counts = [0_u32, 0, 0, 0, 1, 4].map(u32::to_be_bytes).concat();
        let file = [b"TZif".as_slice(), &[0; 16], &counts, &(-3_600_i32).to_be_bytes(), &[0, 0], b"-01\0"].concat();
        let system = tempfile::tempdir().unwrap();
        std::fs::create_dir(system.path().join("America")).unwrap();
        for name in ["America/Sao_Paulo", "America/Nova", "localtime"] {
            std::fs::write(system.path().join(name), &file).unwrap();
        }
        std::fs::write(system.path().join("America/Belem"), &file[..30]).unwrap();
        let zone_and_offset = |name| {
            let zone = find_zone_in(system.path(), name).ok()?;
            Some(format!("{} {}", zone.iana_name()?, zone.to_offset(Timestamp::UNIX_EPOCH)))
        };
        assert_eq!(zone_and_offset("america/sao_paulo").unwrap(), "America/Sao_Paulo -01");
        assert_eq!(zone_and_offset("America/Nova").unwrap(), "America/Nova -01");
        assert_eq!(zone_and_offset("America/Manaus").unwrap(), "America/Manaus -04");
        assert_eq!(zone_and_offset("America/Belem").unwrap(), "America/Belem -03");
        for bad in ["", "America", "localtime", "America/../America/Nova", "/America/Nova"] {
            assert_eq!(zone_and_offset(bad), None, "{bad}");
        }
    }

    #[test]
    fn typed_date_with_a_two_digit_year_is_refused() {
        for short in ["22/12/26 17:55", "26-12-22 17:55:01", "22/12/26"] {
            assert_eq!(parse_in_zone(short, &jiff::tz::TimeZone::UTC), None, "{short}");
        }
    }

    #[test]
    fn duration_without_a_unit_or_written_as_a_time_of_day_is_refused() {
        let good =
            ["250ms", "30s", " 5 min", "5m", "1h30min", "7d"].map(|text| parse_duration(text).map(|it| it.as_millis()));
        assert_eq!(good, [250, 30_000, 300_000, 300_000, 5_400_000, 604_800_000].map(Some));
        for bad in ["", "30", "s", "-1s", "1mo", "14:30:00", "14h30", "2026-11-24", "18446744073709551615h"] {
            assert_eq!(parse_duration(bad), None, "{bad}");
        }
    }
}
