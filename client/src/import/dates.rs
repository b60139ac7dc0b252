//! Dates of FHIR on a clinic's clock. `2024-03-01` is that day where the patient was seen, not in UTC, where it begins three
//! hours earlier: shown at the clinic it would be the day before.

use crate::time::{ParseTimeError, TIME_MS_MAX, TIME_MS_MIN, find_zone, parse_rfc3339};
use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{Span, ToSpan};

/// Where most units are, and where a configuration says nothing else.
const ZONE_DEFAULT: &str = "America/Sao_Paulo";

/// The clock by which a source's dates without a time are read.
#[derive(Clone, Debug)]
pub struct Zone(TimeZone);

impl Zone {
    /// An IANA name, such as `America/Manaus`; `None`: there is no such zone.
    pub fn named(name: &str) -> Option<Self> {
        find_zone(name).ok().map(Self)
    }

    /// The first instant of a `date`, `dateTime` or `instant`: of the year, the month or the day where it says no more.
    pub(super) fn start(&self, text: &str) -> Result<i64, ParseTimeError> {
        match partial(text)? {
            Some((first, _)) => in_range(self.midnight(first)?),
            None => parse_rfc3339(text),
        }
    }

    /// Where an inclusive end is over: the midnight after the year, the month or the day, or the instant itself.
    pub(super) fn end(&self, text: &str) -> Result<i64, ParseTimeError> {
        match partial(text)? {
            Some((first, length)) => match first.checked_add(length) {
                Ok(next) => in_range(self.midnight(next)?),
                // `9999-12-31` stands for "without an end".
                Err(_) => Ok(TIME_MS_MAX),
            },
            None => parse_rfc3339(text),
        }
    }

    /// Where the clocks skip midnight, the day begins after the gap.
    fn midnight(&self, date: Date) -> Result<i64, ParseTimeError> {
        let zoned = date.to_zoned(self.0.clone()).map_err(|_| ParseTimeError::OutOfRange)?;
        Ok(zoned.timestamp().as_millisecond())
    }
}

impl Default for Zone {
    fn default() -> Self {
        Self::named(ZONE_DEFAULT).unwrap_or(Self(TimeZone::UTC))
    }
}

fn in_range(ms: i64) -> Result<i64, ParseTimeError> {
    if (TIME_MS_MIN..=TIME_MS_MAX).contains(&ms) { Ok(ms) } else { Err(ParseTimeError::OutOfRange) }
}

/// The first day of `2024`, `2024-03` or `2024-03-01`, and how long it lasts; `None` for a text with a time.
fn partial(text: &str) -> Result<Option<(Date, Span)>, ParseTimeError> {
    let (date, length) = match text.len() {
        4 => (format!("{text}-01-01"), 1.year()),
        7 => (format!("{text}-01"), 1.month()),
        10 => (text.to_owned(), 1.day()),
        _ => return Ok(None),
    };
    let has_shape = date.bytes().enumerate().all(|(at, byte)| match at {
        4 | 7 => byte == b'-',
        _ => byte.is_ascii_digit(),
    });
    if !has_shape {
        return Err(ParseTimeError::Format);
    }
    Ok(Some((date.parse().map_err(|_| ParseTimeError::Format)?, length)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn at(text: &str) -> i64 {
        parse_rfc3339(text).unwrap()
    }

    #[test]
    fn a_date_without_a_time_is_that_day_at_the_clinic() {
        let zone = Zone::default();
        assert_eq!(zone.start("2024-03-01"), Ok(at("2024-03-01T00:00:00-03:00")));
        assert_eq!(zone.start("2024-03"), Ok(at("2024-03-01T00:00:00-03:00")));
        assert_eq!(zone.start("2024"), Ok(at("2024-01-01T00:00:00-03:00")));
        assert_eq!(zone.start("2024-03-01T08:30:00-03:00"), Ok(at("2024-03-01T08:30:00-03:00")));
        assert_eq!(Zone::named("America/Manaus").unwrap().start("2024-03-01"), Ok(at("2024-03-01T00:00:00-04:00")));
        // In 2018 the clocks of São Paulo went from 23:59 to 01:00.
        assert_eq!(zone.start("2018-11-04"), Ok(at("2018-11-04T01:00:00-02:00")));
        assert!(Zone::named("Brasil/Centro").is_none());
    }

    #[test]
    fn an_inclusive_end_lasts_until_its_day_is_over() {
        let zone = Zone::default();
        assert_eq!(zone.end("2026-12-23"), Ok(at("2026-12-24T00:00:00-03:00")));
        assert_eq!(zone.end("2026-02"), Ok(at("2026-03-01T00:00:00-03:00")));
        assert_eq!(zone.end("2026"), Ok(at("2027-01-01T00:00:00-03:00")));
        assert_eq!(zone.end("2026-12-23T18:00:00-03:00"), Ok(at("2026-12-23T18:00:00-03:00")));
        assert_eq!(zone.end("9999-12-31"), Ok(TIME_MS_MAX));
    }

    #[test]
    fn what_is_no_date_is_refused() {
        for bad in ["", "20x6", "2016-13", "2016-02-30", "2016/06/01", "01/03/2024", "-016", "2024-03-01T08:30:00"] {
            assert_eq!(Zone::default().start(bad), Err(ParseTimeError::Format), "{bad}");
            assert_eq!(Zone::default().end(bad), Err(ParseTimeError::Format), "{bad}");
        }
        assert_eq!(Zone::default().start("1899-12-31"), Err(ParseTimeError::OutOfRange));
    }
}
