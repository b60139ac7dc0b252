//! Converts a time to the minute of the local day, for bandwidth calendars. This module reads no clock.

use super::calendar::DayMinute;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use plantao_net::time::find_zone;
use plantao_node_types::ClusterTime;
use std::fmt;

/// A time zone of the IANA database.
#[derive(Clone, PartialEq, Eq)]
pub struct CalendarZone(TimeZone);

/// No time zone has the given name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("no such time zone")]
pub struct UnknownZone;

impl CalendarZone {
    /// Finds a zone by its name, such as `America/Sao_Paulo`.
    ///
    /// # Errors
    /// Fails if no zone has that name.
    pub fn parse(name: &str) -> Result<Self, UnknownZone> {
        find_zone(name).map(Self).map_err(|_| UnknownZone)
    }

    /// The local date and time.
    #[must_use]
    pub fn local_time(&self, time: ClusterTime) -> jiff::ZonedDateTime {
        Timestamp::from_millisecond(time.millis()).unwrap_or(Timestamp::UNIX_EPOCH).to_zoned_datetime(self.0.clone())
    }

    /// Returns the minute of the day in this zone.
    pub fn minute_of_day(&self, time: ClusterTime) -> DayMinute {
        let local = self.local_time(time);
        let minutes = u16::try_from(i32::from(local.hour()) * 60 + i32::from(local.minute())).unwrap_or_default();
        DayMinute::new(minutes).expect("a day has 1,440 minutes")
    }
}

impl fmt::Debug for CalendarZone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.iana_name().unwrap_or("unnamed zone"))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_minute_of_day_follows_the_time_zone() {
        let time = ClusterTime::from_millis(1_700_000_000_000).unwrap();
        let at = |zone: &str| CalendarZone::parse(zone).unwrap().minute_of_day(time).to_string();
        // 2023-11-14T22:13:20Z.
        assert_eq!(at("UTC"), "22:13");
        assert_eq!(at("America/Sao_Paulo"), "19:13");
        assert_eq!(at("America/Rio_Branco"), "17:13");
        for bad in ["", "Brazil/Clinic", "../etc/passwd", "UTC+3"] {
            assert_eq!(CalendarZone::parse(bad), Err(UnknownZone), "{bad}");
        }
        for time in [ClusterTime::MIN, ClusterTime::MAX] {
            CalendarZone::parse("America/Sao_Paulo").unwrap().minute_of_day(time);
        }
    }
}
