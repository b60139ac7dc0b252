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
    pub fn named(name: &str) -> Option<Self> {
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
        Self::named(ZONE_DEFAULT).unwrap_or(Self(TimeZone::UTC))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use plantao_net::time::parse_rfc3339;

    #[test]
    fn a_date_without_a_time_is_that_day_at_the_clinic() {
        for (zone, day, to_utc_ms) in [
            ("America/Sao_Paulo", "2024-03-01", "2024-03-01T00:00:00-03:00"),
            ("America/Manaus", "2024-03-01", "2024-03-01T00:00:00-04:00"),
            // In 2018 the clocks of São Paulo went from 23:59 to 01:00.
            ("America/Sao_Paulo", "2018-11-04", "2018-11-04T01:00:00-02:00"),
        ] {
            let midnight = Moment::Local(day.parse().unwrap());
            assert_eq!(SourceZone::named(zone).unwrap().to_utc_ms(midnight), parse_rfc3339(to_utc_ms).unwrap());
        }
        assert!(SourceZone::named("Brasil/Centro").is_none());
    }
}
