//! Converts a clinic's local times. `2024-03-01` is that day where the patient was seen. Read as UTC, it would begin three hours
//! earlier, and the clinic would see the day before.

use jiff::tz::TimeZone;
use plantao_import_items::item::Moment;
use plantao_net::time::{TIME_MS_MAX, TIME_MS_MIN, ZONE_DEFAULT, find_zone};

/// The time zone in which a source's times without an offset are read.
#[derive(Clone, Debug)]
pub struct SourceZone(TimeZone);

impl SourceZone {
    /// Looks up an IANA name, such as `America/Manaus`. Returns `None` if there is no such zone.
    pub fn from_iana_name(name: &str) -> Option<Self> {
        find_zone(name).ok().map(Self)
    }

    /// Converts a moment to UTC milliseconds, clamped to the years that a node accepts. A skipped local time moves past the gap.
    pub fn to_utc_ms(&self, moment: Moment) -> i64 {
        let ms = match moment {
            Moment::Instant(ms) => ms,
            Moment::Local(time) => self.0.to_timestamp(time).map_or(TIME_MS_MAX, |at| at.as_millisecond()),
        };
        ms.clamp(TIME_MS_MIN, TIME_MS_MAX)
    }
}

impl Default for SourceZone {
    fn default() -> Self {
        Self::from_iana_name(ZONE_DEFAULT).unwrap_or(Self(TimeZone::UTC))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use plantao_net::time::parse_rfc3339;

    #[test]
    fn date_without_a_time_becomes_midnight_in_the_clinics_zone() {
        for (zone, day, expected) in [
            ("America/Sao_Paulo", "2024-03-01", "2024-03-01T00:00:00-03:00"),
            ("America/Manaus", "2024-03-01", "2024-03-01T00:00:00-04:00"),
            // In 2018 the clocks of São Paulo went from 23:59 to 01:00.
            ("America/Sao_Paulo", "2018-11-04", "2018-11-04T01:00:00-02:00"),
        ] {
            let midnight = Moment::Local(day.parse().unwrap());
            assert_eq!(SourceZone::from_iana_name(zone).unwrap().to_utc_ms(midnight), parse_rfc3339(expected).unwrap());
        }
        assert!(SourceZone::from_iana_name("Brasil/Centro").is_none());
    }
}
