#![allow(clippy::unwrap_used)]

use super::*;
use proptest::prelude::*;

const MBIT: BandwidthCap = BandwidthCap::Bits(1_000_000);

fn minute_at(hours: u16, minutes: u16) -> DayMinute {
    DayMinute::new(hours * 60 + minutes).unwrap()
}

#[test]
fn a_calendar_for_a_slow_link_is_parsed() {
    let calendar = BandwidthCalendar::parse("07:00-20:00 1 Mbit/s, else unlimited").unwrap();
    for (time, cap) in [
        (minute_at(0, 0), BandwidthCap::Unlimited),
        (minute_at(6, 59), BandwidthCap::Unlimited),
        (minute_at(7, 0), MBIT),
        (minute_at(19, 59), MBIT),
        (minute_at(20, 0), BandwidthCap::Unlimited),
    ] {
        assert_eq!(calendar.cap(time), cap, "{time}");
    }
    assert_eq!(MBIT.bytes_per_second(), Some(125_000));

    let night = BandwidthCalendar::parse("22:00-06:00 none,06:00-22:00 500 kbit/s").unwrap();
    assert_eq!(night.cap(minute_at(23, 0)), BandwidthCap::Bits(0));
    assert_eq!(night.cap(minute_at(5, 59)), BandwidthCap::Bits(0));
    assert_eq!(
        BandwidthCalendar::parse("00:00-24:00 2 Gbit/s").unwrap().cap(minute_at(23, 59)),
        BandwidthCap::Bits(2_000_000_000)
    );
}

/// Windows that only touch do not overlap.
#[test]
fn parsing_reports_all_errors_at_once() {
    let faults =
        |text: &str| BandwidthCalendar::parse(text).unwrap_err().iter().map(ToString::to_string).collect::<Vec<_>>();
    let all = faults("7:00-20:00 1 Mbit/s, 08:00-25:00 1 Mbit/s, 08:00-09:00 1 MB/s, else fast, foo, 10:00-10:00 none");
    assert_eq!(all.len(), 6, "{all:?}");
    for (text, wanted) in [
        ("", "store-calendar-entry"),
        ("else", "store-calendar-entry"),
        ("07:00 1 Mbit/s", "store-calendar-entry"),
        ("07:60-08:00 none", "store-calendar-time"),
        ("07:00-24:01 none", "store-calendar-time"),
        ("24:00-07:00 none", "store-calendar-empty"),
        ("07:00-08:00 0 Mbit/s", "store-calendar-rate"),
        ("07:00-08:00 1Mbit/s", "store-calendar-rate"),
        ("07:00-08:00 -1 Mbit/s", "store-calendar-rate"),
        ("07:00-08:00 +1 Mbit/s", "store-calendar-rate"),
        ("07:00-08:00 1.5 Mbit/s", "store-calendar-rate"),
        ("07:00-08:00 99999999999999 Gbit/s", "store-calendar-rate"),
        ("07:00-08:00 none, 07:59-09:00 none", "store-calendar-overlap"),
        ("22:00-06:00 none, 05:00-07:00 none", "store-calendar-overlap"),
        ("05:00-07:00 none, 22:00-06:00 none", "store-calendar-overlap"),
        ("00:00-24:00 none, 05:00-07:00 none", "store-calendar-overlap"),
        ("else none, else none", "store-calendar-two-else"),
    ] {
        let told = faults(text);
        assert!(told.iter().any(|fault| fault.contains(wanted)), "{text}: {told:?}");
    }
    let hourly = (0..24).map(|hour| format!("{hour:02}:00-{hour:02}:30 none, {hour:02}:30-{:02}:00 none", hour + 1));
    assert!(faults(&hourly.collect::<Vec<_>>().join(", ")).iter().any(|fault| fault.contains("most: 24")));
}

#[test]
fn each_link_has_its_own_bandwidth_calendar() {
    let caps =
        LinkBandwidthCalendars::parse("cofre = 07:00-20:00 1 Mbit/s, else unlimited; * = else 20 Mbit/s").unwrap();
    assert_eq!(caps.calendar_for("cofre").cap(minute_at(8, 0)), MBIT);
    assert_eq!(caps.calendar_for("jardins").cap(minute_at(8, 0)), BandwidthCap::Bits(20_000_000));
    assert_eq!(
        LinkBandwidthCalendars::parse("else 5 Mbit/s").unwrap().calendar_for("any").cap(minute_at(0, 0)),
        BandwidthCap::Bits(5_000_000)
    );
    assert_eq!(LinkBandwidthCalendars::default().calendar_for("any"), &BandwidthCalendar::UNLIMITED);
    assert_eq!(LinkBandwidthCalendars::parse("else unlimited").unwrap(), LinkBandwidthCalendars::default());
    for (text, faults) in [
        ("", 1),
        ("Cofre = else none", 1),
        ("a = else none; a = else none", 1),
        ("* = else none; else none", 1),
        ("a = else fast; B = else slow; c = 1", 4),
        (";", 3),
    ] {
        assert_eq!(
            LinkBandwidthCalendars::parse(text).unwrap_err().len(),
            faults,
            "{text}: {:?}",
            LinkBandwidthCalendars::parse(text)
        );
    }
}

#[test]
fn the_transfer_estimate_follows_the_cap_of_each_hour() {
    let calendar = BandwidthCalendar::parse("07:00-20:00 1 Mbit/s, else 8 Mbit/s").unwrap();
    let link = 10_000_000;
    // The first hour runs at 1,000,000 bytes per second. The window then caps the rate at 125,000.
    assert_eq!(calendar.estimate_transfer_time(minute_at(6, 0), 3_600_000_000, link), Some(Duration::from_secs(3600)));
    assert_eq!(calendar.estimate_transfer_time(minute_at(6, 0), 3_600_125_000, link), Some(Duration::from_secs(3601)));
    // The link itself is slower than the cap.
    assert_eq!(calendar.estimate_transfer_time(minute_at(6, 0), 1_000_000, 1_000), Some(Duration::from_secs(1000)));
    assert_eq!(calendar.estimate_transfer_time(minute_at(6, 0), 0, 0), Some(Duration::ZERO));
    assert_eq!(calendar.estimate_transfer_time(minute_at(6, 0), 1, 0), None);
    assert_eq!(BandwidthCalendar::parse("else none").unwrap().estimate_transfer_time(minute_at(6, 0), 1, link), None);
    assert_eq!(
        BandwidthCalendar::UNLIMITED.estimate_transfer_time(minute_at(6, 0), u64::MAX, 1),
        None,
        "longer than anybody waits"
    );
    // 200 MB at 1 Mbit/s all day: 1,600 s.
    let thin = BandwidthCalendar::parse("else 1 Mbit/s").unwrap();
    assert_eq!(thin.estimate_transfer_time(minute_at(12, 0), 200_000_000, u64::MAX), Some(Duration::from_secs(1_600)));
}

proptest! {
    #[test]
    fn a_printed_calendar_parses_back_to_itself(
        starts in proptest::collection::btree_set(0..1_440_u16, 1..8),
        caps in proptest::collection::vec(0..4_u8, 9),
    ) {
        let starts: Vec<u16> = starts.into_iter().collect();
        let cap = |number: u8| ["none", "unlimited", "3 Mbit/s", "250 kbit/s"][usize::from(number)];
        let time = |minute: u16| format!("{:02}:{:02}", minute / 60, minute % 60);
        // Every window but the last ends where the next begins.
        let window = |(pair, number): (&[u16], &u8)| format!("{}-{} {}", time(pair[0]), time(pair[1]), cap(*number));
        let windows = starts.windows(2).zip(&caps).map(window);
        let text = windows.chain([format!("else {}", cap(caps[8]))]).collect::<Vec<_>>().join(", ");
        let calendar = BandwidthCalendar::parse(&text).unwrap();
        prop_assert_eq!(&BandwidthCalendar::parse(&calendar.to_string()).unwrap(), &calendar);
        for minute in 0..DAY_MINUTES {
            let inside = starts.windows(2).position(|pair| (pair[0]..pair[1]).contains(&minute));
            let wanted = cap(inside.map_or(caps[8], |at| caps[at]));
            prop_assert_eq!(calendar.cap(DayMinute(minute)).to_string(), wanted);
        }
    }

    #[test]
    fn parsing_any_text_never_panics(text in ".{0,60}") {
        let _ = LinkBandwidthCalendars::parse(&text);
    }

    /// The estimated transfer time agrees with the sum of the rates, minute by minute.
    #[test]
    fn transfer_estimate_is_exact_to_the_second(start in 0..1_440_u16, bytes in 1..40_000_000_000_u64) {
        let calendar = BandwidthCalendar::parse("07:00-20:00 1 Mbit/s, 20:00-21:00 none, else 4 Mbit/s").unwrap();
        let start = DayMinute(start);
        let expected = calendar.estimate_transfer_time(start, bytes, u64::MAX).unwrap().as_secs();
        let carried = |seconds: u64| -> u64 {
            (0..seconds).step_by(60).map(|second| {
                let minute = u16::try_from(second / 60 % u64::from(DAY_MINUTES)).unwrap();
                calendar.cap(start.plus_minutes(minute)).bytes_per_second().unwrap() * (seconds - second).min(60)
            }).sum()
        };
        prop_assert!(carried(expected) >= bytes);
        prop_assert!(carried(expected - 1) < bytes);
    }
}
