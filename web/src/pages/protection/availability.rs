//! The last 30 days of one server's availability, as a bar and as a sentence. This module does no I/O.
//!
//! A day for which the answering node cannot vouch is grey, so missing evidence never looks like a day without outages.

use crate::common::time;
use crate::common::time::Zone;
use plantao_messages::protection::format_duration;
use plantao_proto::public::v1;
use std::ops::Range;

const DAYS_SHOWN: i8 = 30;
/// Less downtime than this in one day is ignored as an election or a restart.
const DOWNTIME_MS_MIN: i64 = 10_000;
const LONG_MS: i64 = 3_600_000;

pub(super) struct AvailabilityBar {
    /// Each day's CSS class and caption, oldest first.
    pub(super) days: Vec<(&'static str, String)>,
    pub(super) summary: String,
}

/// Returns the time range of each day, oldest first. Today's range ends at `now_ms`.
fn day_ranges(zone: &Zone, now_ms: i64) -> impl Iterator<Item = Range<i64>> {
    let days =
        (1 - DAYS_SHOWN..=0).filter_map(move |back| zone.days_range_ms(time::add_days(zone.day(now_ms), back), 1).ok());
    days.map(move |day| day.start..day.end.min(now_ms))
}

pub(super) fn first_day(zone: &Zone, report: &v1::GetProtectionResponse) -> String {
    day_ranges(zone, report.now_ms).next().map(|day| zone.format_short_day(day.start)).unwrap_or_default()
}

/// For each day, whether a restore reaches it.
pub(super) fn restorable_days(zone: &Zone, report: &v1::GetProtectionResponse) -> Vec<bool> {
    day_ranges(zone, report.now_ms).map(|day| (1..=day.end).contains(&report.archived_since_ms)).collect()
}

impl AvailabilityBar {
    pub(super) fn new(place: &v1::ProtectionPlace, zone: &Zone, now_ms: i64) -> Self {
        let mut days = Vec::new();
        let mut total_ms = 0;
        let mut last = None;
        for day in day_ranges(zone, now_ms) {
            let out_ms: i64 =
                place.outages.iter().map(|one| (one.to_ms.min(day.end) - one.from_ms.max(day.start)).max(0)).sum();
            let is_out_now = day.end == now_ms && place.outages.iter().any(|one| one.to_ms == now_ms);
            let (tone, what) = if out_ms >= DOWNTIME_MS_MIN || is_out_now {
                (total_ms, last) = (total_ms + out_ms, Some(day.start));
                (if out_ms >= LONG_MS { "bad" } else { "warn" }, format!("{} fora da rede", format_duration(out_ms)))
            } else if (place.known_from_ms..=place.known_to_ms).contains(&day.end) {
                ("good", "funcionou".to_owned())
            } else {
                ("mute", "sem informação".to_owned())
            };
            days.push((tone, format!("{}: {what}", zone.format_short_day(day.start))));
        }
        let summary = match last {
            _ if place.since_ms != 0 => format!("sem contato desde {}", zone.format_short_datetime(place.since_ms)),
            Some(ms) => format!("{} fora; última vez em {}", format_duration(total_ms), zone.format_short_day(ms)),
            None if place.known_to_ms < now_ms => "sem informação recente".to_owned(),
            None if days.iter().all(|(tone, _)| *tone == "good") => "sem paradas".to_owned(),
            None => format!("sem paradas desde {}", zone.format_short_day(place.known_from_ms)),
        };
        Self { days, summary }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn day_is_green_only_if_monitored_and_free_of_outages() {
        // 19 April 2027 in São Paulo is day 0.
        let at = |day: i64, minute: i64| 1_808_103_600_000 + day * 86_400_000 + minute * 60_000;
        let place = v1::ProtectionPlace {
            outages: vec![v1::protection_place::Outage { from_ms: at(-3, -5), to_ms: at(-3, 90) }],
            known_from_ms: at(-5, 600),
            known_to_ms: at(-1, 600),
            ..Default::default()
        };
        let bar = AvailabilityBar::new(&place, &Zone::from_name("America/Sao_Paulo"), at(0, 600));
        let tones = Vec::from_iter(bar.days.iter().map(|(tone, _)| *tone));
        assert_eq!(tones[23..], ["mute", "good", "warn", "bad", "good", "mute", "mute"]);
        assert!(bar.summary.starts_with("1 h 35 min fora; última vez em 16 abr"), "{}", bar.summary);
    }
}
