//! Estimates how much a node still has to fetch and how long that takes. The estimate comes from one row and the link's
//! rate, and is not stored.

use plantao_node_rules::rows::{ChunkTotals, StoreRow};
use plantao_node_store::chunks::bandwidth::calendar::{BandwidthCalendar, BandwidthCap, DayMinute};
use std::time::Duration;

/// The chunks that a node should hold and has no receipt for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ChunkBacklog {
    pub amount: ChunkTotals,
    /// The estimated time to fetch the backlog. `None` if the caps never allow it, or the link's rate is not known yet.
    pub estimated_time: Option<Duration>,
}

/// The cap and the measured rate of a link.
#[derive(Clone, Copy, Debug)]
pub struct LinkRate<'a> {
    /// The link's bandwidth cap for chunks, by time of day.
    pub calendar: &'a BandwidthCalendar,
    /// The recent throughput in bytes per second; `None` if no chunk was transferred.
    pub measured: Option<u64>,
}

/// Estimates a store's backlog over the fastest of these links, starting at minute `at`.
pub fn estimate_backlog(store: &StoreRow, links: &[LinkRate<'_>], at: DayMinute) -> ChunkBacklog {
    let amount = store.expected.minus(store.received);
    let over = |link: &LinkRate<'_>| {
        let is_open_now = link.calendar.cap(at) == BandwidthCap::Unlimited;
        match link.measured {
            Some(rate) => link.calendar.estimate_transfer_time(at, amount.bytes, rate),
            // A capped link is assumed to reach its cap until a measurement shows less.
            None if !is_open_now => link.calendar.estimate_transfer_time(at, amount.bytes, u64::MAX / (24 * 60 * 60)),
            None => None,
        }
    };
    let time = if amount.bytes == 0 { Some(Duration::ZERO) } else { links.iter().filter_map(over).min() };
    ChunkBacklog { amount, estimated_time: time }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_rules::{ClusterTime, DiskId, StoreIncarnation};

    fn store_row(expected: u64, received: u64) -> StoreRow {
        let amount = |bytes| ChunkTotals { parts: bytes / 1_000, chunks: bytes / 100, bytes };
        StoreRow {
            incarnation: StoreIncarnation::default(),
            disk: DiskId::default(),
            medium: "hdd".to_owned(),
            registered_at: ClusterTime::default(),
            retired_at: None,
            expected: amount(expected),
            received: amount(received),
        }
    }

    fn estimated_time(store: &StoreRow, calendar: &str, measured: Option<u64>, minute: u16) -> Option<u64> {
        let calendar = BandwidthCalendar::parse(calendar).unwrap();
        let link = LinkRate { calendar: &calendar, measured };
        estimate_backlog(store, &[link], DayMinute::new(minute).unwrap()).estimated_time.map(|time| time.as_secs())
    }

    #[test]
    fn backlog_time_is_bytes_without_receipt_over_the_link_rate() {
        let behind = store_row(201_000_000, 1_000_000);
        let found = estimate_backlog(&behind, &[], DayMinute::new(0).unwrap());
        assert_eq!((found.amount.bytes, found.amount.chunks, found.estimated_time), (200_000_000, 2_000_000, None));
        // 200 MB at 1 Mbit/s are 1,600 s.
        assert_eq!(estimated_time(&behind, "else 1 Mbit/s", None, 0), Some(1_600));
        assert_eq!(
            estimated_time(&behind, "else 1 Mbit/s", Some(62_500), 0),
            Some(3_200),
            "the link gives less than its cap"
        );
        assert_eq!(estimated_time(&behind, "else unlimited", None, 0), None, "nothing is known");
        assert_eq!(estimated_time(&behind, "else unlimited", Some(2_000_000), 0), Some(100));
        assert_eq!(estimated_time(&behind, "else none", None, 0), None, "never");
        // At 19:50: ten minutes at the cap, 75 MB, then the link itself.
        assert_eq!(
            estimated_time(&behind, "07:00-20:00 1 Mbit/s, else unlimited", Some(1_250_000), 1_190),
            Some(600 + 100)
        );
        assert_eq!(estimated_time(&store_row(5_000, 5_000), "else none", None, 0), Some(0));
        assert_eq!(estimated_time(&store_row(5_000, 9_000), "else none", None, 0), Some(0), "never below nothing");
    }

    #[test]
    fn backlog_time_uses_the_fastest_link() {
        let (slow, quick) = (BandwidthCalendar::parse("else 1 Mbit/s").unwrap(), BandwidthCalendar::UNLIMITED);
        let links =
            [LinkRate { calendar: &slow, measured: None }, LinkRate { calendar: &quick, measured: Some(10_000_000) }];
        let found = estimate_backlog(&store_row(10_000_000, 0), &links, DayMinute::new(0).unwrap());
        assert_eq!(found.estimated_time, Some(Duration::from_secs(1)));
    }
}
