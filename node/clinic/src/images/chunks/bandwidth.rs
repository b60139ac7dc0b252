//! Limits the bandwidth that chunks use on the link to each node. A calendar in the configuration sets the cap, both
//! directions share one budget, and three lanes decide which waiting chunk goes first. Raft and records are not
//! limited: they have their own connections.
//!
//! ```text
//! awaited   somebody waits for the acknowledgement     passes at once, over the cap; those behind wait for the debt
//! fresh     images of these days                       newest first  ┐ one at a time on a capped link, when the
//! backlog   everything else                            newest first  ┘ bucket has paid for what passed before
//! ```
//! # Effect on Raft
//! A chunk that passes is sent at the full speed of the link, and the pause follows it. The cap therefore holds over
//! any period that is long compared with one chunk.
//!
//! Heartbeats do not wait behind a whole chunk, because each connection keeps its router's queue short
//! (`transport::send_buffer`). Calls over a link with a calendar also use `Lane::Capped`, whose windows are 64 KiB.
//!
//! The operator must cap a link at both ends, because each end paces both what it requests and what it serves.

use plantao_net::time::millis;
use plantao_node_base::clock::SharedClock;
use plantao_node_raft::consensus::Consensus;
use plantao_node_rules::{ClusterTime, NodeId};
use plantao_node_store::chunks::bandwidth::calendar::{BandwidthCalendar, BandwidthCap, LinkBandwidthCalendars};
use plantao_node_store::chunks::bandwidth::token_bucket::TokenBucket;
use plantao_node_store::chunks::bandwidth::transfer_queue::TransferPriority;
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio::time::timeout;

/// All backup copies share one link, called `archive` in `links.bulk`. No node has this id.
pub const ARCHIVE_LINK: NodeId = NodeId(0);
/// Bytes that may pass at once after an idle time. The burst is small, because a chunk may overdraw the token bucket anyway.
const BURST_BYTES: u64 = 64 << 10;
/// A waiting transfer checks again after this time at the latest, because the calendar's cap may have changed.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// A link's rate is measured over this much busy time. Older transfers then count half.
const RATE_WINDOW: Duration = Duration::from_secs(60);
/// A link's rate is unknown until the link has been busy for this long.
const RATE_TIME_MIN: Duration = Duration::from_millis(200);

/// How long a response waits for its turn on the link. It is shorter than the requesting node's timeout.
const SERVE_TIME_MAX: Duration = Duration::from_secs(120);

/// The position in a link's queue: by lane, then newest image first, then by arrival.
type QueueRank = (TransferPriority, i64, u64);
/// Looks up a node's name, because calendars refer to nodes by name.
type NameLookup = Box<dyn Fn(NodeId) -> Option<String> + Send + Sync>;

struct LimiterState {
    caps: LinkBandwidthCalendars,
    zone: CalendarZone,
    clock: SharedClock,
    name_of: NameLookup,
    /// One link for each node that was ever used, so the membership bounds the map.
    links: Mutex<BTreeMap<NodeId, Arc<Link>>>,
}

struct Link {
    calendar: BandwidthCalendar,
    queue: Mutex<LinkQueue>,
    changed: Notify,
}

struct LinkQueue {
    bucket: TokenBucket,
    in_flight: usize,
    busy_since: Instant,
    /// The bytes that were transferred during `busy_time`.
    transferred_bytes: u64,
    busy_time: Duration,
    arrivals: u64,
    waiting: BTreeSet<QueueRank>,
}

/// The links of this node. Cheap to clone; all clones share the budgets.
#[derive(Clone)]
pub struct BandwidthLimiter {
    shared: Arc<LimiterState>,
}

/// A permit to transfer one chunk over a link. Dropping it ends the transfer.
pub struct TransferPermit {
    link: Arc<Link>,
    bytes: u64,
}

impl BandwidthLimiter {
    /// Creates the links with the configured caps. Node names come from the Raft membership.
    pub fn new(caps: LinkBandwidthCalendars, zone: CalendarZone, clock: SharedClock, consensus: Consensus) -> Self {
        let name_of = move |node: NodeId| consensus.member(node.get()).map(|member| member.name);
        Self::with_names(caps, zone, clock, Box::new(name_of))
    }

    fn with_names(caps: LinkBandwidthCalendars, zone: CalendarZone, clock: SharedClock, name_of: NameLookup) -> Self {
        Self { shared: Arc::new(LimiterState { caps, zone, clock, name_of, links: Mutex::default() }) }
    }

    fn link(&self, node: NodeId) -> Arc<Link> {
        let mut links = self.shared.links.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(link) = links.get(&node) {
            return Arc::clone(link);
        }
        let name = if node == ARCHIVE_LINK { Some("archive".to_owned()) } else { (self.shared.name_of)(node) };
        let calendar = self.shared.caps.calendar_for(name.as_deref().unwrap_or_default()).clone();
        let now = Instant::now();
        let queue = LinkQueue {
            bucket: TokenBucket::new(None, BURST_BYTES, now),
            in_flight: 0,
            busy_since: now,
            transferred_bytes: 0,
            busy_time: Duration::ZERO,
            arrivals: 0,
            waiting: BTreeSet::new(),
        };
        let link = Arc::new(Link { calendar, queue: Mutex::new(queue), changed: Notify::new() });
        // A link is not cached while its node's name is unknown, so the next call looks the name up again.
        if name.is_some() {
            links.insert(node, Arc::clone(&link));
        }
        link
    }

    /// Waits until `bytes` may pass to or from a node, and counts them. `newest` is the time of the image, which orders
    /// the transfers within a lane. A transfer in the awaited lane never waits. Cancel safe: a transfer that is dropped
    /// while it waits uses no budget.
    pub async fn acquire(
        &self,
        node: NodeId,
        bytes: u64,
        lane: TransferPriority,
        newest: ClusterTime,
    ) -> TransferPermit {
        let link = self.link(node);
        if lane == TransferPriority::Awaited {
            link.queue().start_transfer(bytes, Instant::now());
            return TransferPermit { link, bytes };
        }
        let rank = link.queue().enqueue(lane, newest);
        let waiter = QueueGuard { link: &link, rank };
        loop {
            let changed = link.changed.notified();
            let cap = link.calendar.cap(self.minute_of_day());
            let Some(wait) = link.queue().try_start_transfer(rank, bytes, cap, Instant::now()) else { break };
            tokio::select! {
                () = changed => {}
                () = tokio::time::sleep(wait.min(CHECK_INTERVAL)) => {}
            }
        }
        // Dropping the waiter removes it from the queue and wakes the next waiter.
        drop(waiter);
        TransferPermit { link, bytes }
    }

    /// As [`Self::acquire`], for a chunk that `node` has requested. The requester orders its own requests, so this end serves them
    /// first come, first served. Returns `None` if the turn did not come in time; the requester should then retry.
    pub async fn acquire_to_serve(&self, node: u64, bytes: u64, can_wait: bool) -> Option<TransferPermit> {
        let lane = if can_wait { TransferPriority::Backlog } else { TransferPriority::Awaited };
        timeout(SERVE_TIME_MAX, self.acquire(NodeId(node), bytes, lane, ClusterTime::MIN)).await.ok()
    }

    /// Charges the link for bytes that `node` has sent, paced by its own budget.
    pub fn charge_received(&self, node: u64, bytes: u64) {
        self.link(NodeId(node)).queue().bucket.spend_bytes(bytes);
    }

    /// Whether the link has a cap at any hour. Bulk transfers then use small flow-control windows.
    pub fn is_capped(&self, node: NodeId) -> bool {
        self.link(node).calendar != BandwidthCalendar::UNLIMITED
    }

    /// The calendar of the link to a node.
    pub fn calendar(&self, node: NodeId) -> BandwidthCalendar {
        self.link(node).calendar.clone()
    }

    /// Returns the current minute of the day, in the calendars' time zone.
    pub fn minute_of_day(&self) -> plantao_node_store::chunks::bandwidth::calendar::DayMinute {
        self.shared.zone.minute_of_day(self.shared.clock.now())
    }

    /// Returns the link's recent throughput in bytes per second of busy time, or `None` before the first transfers.
    pub fn throughput(&self, node: NodeId) -> Option<u64> {
        let LinkQueue { transferred_bytes: bytes, busy_time: time, .. } = *self.link(node).queue();
        let millis = millis(time);
        (time >= RATE_TIME_MIN && bytes > 0).then(|| (bytes.saturating_mul(1000) / millis.max(1)).max(1))
    }
}

impl Link {
    fn queue(&self) -> MutexGuard<'_, LinkQueue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LinkQueue {
    fn enqueue(&mut self, lane: TransferPriority, newest: ClusterTime) -> QueueRank {
        self.arrivals += 1;
        let rank = (lane, lane.rank_within_priority(newest), self.arrivals);
        self.waiting.insert(rank);
        rank
    }

    fn start_transfer(&mut self, bytes: u64, now: Instant) {
        self.bucket.spend_bytes(bytes);
        if self.in_flight == 0 {
            self.busy_since = now;
        }
        self.in_flight += 1;
    }

    /// Lets the transfer pass and returns `None`, or returns how long to wait before the next attempt.
    fn try_start_transfer(&mut self, rank: QueueRank, bytes: u64, cap: BandwidthCap, now: Instant) -> Option<Duration> {
        let rate = cap.bytes_per_second();
        self.bucket.set_rate(rate, now);
        if rate.is_some() {
            // A capped link carries one chunk at a time, so that an awaited chunk never finds much data ahead of it.
            let is_next = self.waiting.first() == Some(&rank);
            // While the cap is zero, not even the saved-up burst may pass.
            if !is_next || self.in_flight > 0 || rate == Some(0) {
                return Some(CHECK_INTERVAL);
            }
            if let Some(wait) = self.bucket.wait_time(now) {
                return Some(wait);
            }
        }
        self.start_transfer(bytes, now);
        None
    }

    fn end_transfer(&mut self, bytes: u64, now: Instant) {
        self.in_flight = self.in_flight.saturating_sub(1);
        self.transferred_bytes = self.transferred_bytes.saturating_add(bytes);
        if self.in_flight == 0 {
            self.busy_time += now.saturating_duration_since(self.busy_since);
            if self.busy_time > RATE_WINDOW {
                self.transferred_bytes /= 2;
                self.busy_time /= 2;
            }
        }
    }
}

/// Removes a transfer from the queue when the transfer passes or is cancelled.
struct QueueGuard<'a> {
    link: &'a Link,
    rank: QueueRank,
}

impl Drop for QueueGuard<'_> {
    fn drop(&mut self) {
        self.link.queue().waiting.remove(&self.rank);
        self.link.changed.notify_waiters();
    }
}

impl Drop for TransferPermit {
    fn drop(&mut self) {
        self.link.queue().end_transfer(self.bytes, Instant::now());
        self.link.changed.notify_waiters();
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::clock::ScriptedClock;
    use tokio::sync::mpsc;

    const OFF_SITE: NodeId = NodeId(3);
    const UNIT: NodeId = NodeId(2);
    /// 2023-11-14 at 22:13 UTC.
    const NIGHT: i64 = 1_700_000_000_000;

    fn links(caps: &str, clock: &Arc<ScriptedClock>) -> BandwidthLimiter {
        let name = |node: NodeId| Some(if node == OFF_SITE { "cofre" } else { "jardins" }.to_owned());
        let (caps, zone) = (LinkBandwidthCalendars::parse(caps).unwrap(), CalendarZone::parse("UTC").unwrap());
        BandwidthLimiter::with_names(caps, zone, Arc::clone(clock) as SharedClock, Box::new(name))
    }

    fn time_at(millis: i64) -> ClusterTime {
        ClusterTime::from_millis(millis).unwrap()
    }

    /// Ten chunks at 800 kbit/s, which is 100 kB/s: each waits for the one before.
    #[tokio::test]
    async fn only_a_capped_link_delays_transfers() {
        let clock = Arc::new(ScriptedClock::new(NIGHT));
        let links = links("cofre = else 800 kbit/s", &clock);
        let started = Instant::now();
        for _ in 0..10 {
            drop(links.acquire(OFF_SITE, 10_000, TransferPriority::Backlog, time_at(0)).await);
        }
        // 100,000 bytes less the burst and the last one.
        assert!(started.elapsed() >= Duration::from_millis(240), "{:?}", started.elapsed());
        // At the cap of the other link this would take hours.
        let free = async {
            [
                links.acquire(UNIT, 1 << 30, TransferPriority::Backlog, time_at(0)).await,
                links.acquire(UNIT, 1, TransferPriority::Fresh, time_at(0)).await,
            ]
        };
        let passes = tokio::time::timeout(Duration::from_secs(60), free).await.expect("an open link");
        assert!(links.is_capped(OFF_SITE) && !links.is_capped(UNIT));
        drop(passes);
    }

    #[tokio::test]
    async fn urgent_transfers_bypass_a_zero_cap_and_others_queue_by_priority() {
        let clock = Arc::new(ScriptedClock::new(NIGHT));
        let links = links("cofre = 22:00-23:00 none, else unlimited", &clock);
        let (told, mut order) = mpsc::channel(8);
        let waiters = [
            (1, TransferPriority::Backlog, 900),
            (2, TransferPriority::Fresh, 100),
            (3, TransferPriority::Backlog, 950),
            (4, TransferPriority::Fresh, 300),
        ];
        let tasks = waiters.map(|(number, lane, taken)| {
            let (links, told) = (links.clone(), told.clone());
            tokio::spawn(async move {
                let acquire = links.acquire(OFF_SITE, 1_000, lane, time_at(taken)).await;
                told.send(number).await.unwrap();
                drop(acquire);
            })
        });
        // Wait until all four transfers are queued.
        while links.link(OFF_SITE).queue().waiting.len() < 4 {
            tokio::task::yield_now().await;
        }
        drop(links.acquire(OFF_SITE, 1 << 20, TransferPriority::Awaited, time_at(0)).await);
        assert!(order.try_recv().is_err(), "the link is closed to what can wait");
        // Replace the zero cap with a finite rate, so that the transfers pass one by one.
        let link = links.link(OFF_SITE);
        link.queue().bucket.set_rate(Some(1_000_000), Instant::now());
        let mut passed = Vec::new();
        let mut later = Instant::now() + Duration::from_secs(3_600);
        while passed.len() < 4 {
            let first = *link.queue().waiting.first().unwrap();
            assert_eq!(link.queue().try_start_transfer(first, 1_000, BandwidthCap::Bits(8_000_000), later), None);
            let others: Vec<QueueRank> = link.queue().waiting.iter().skip(1).copied().collect();
            for other in others {
                assert!(
                    link.queue().try_start_transfer(other, 1, BandwidthCap::Bits(8_000_000), later).is_some(),
                    "not its turn"
                );
            }
            link.queue().end_transfer(1_000, later);
            link.queue().waiting.remove(&first);
            let (priority, rank, _) = first;
            passed.push((priority, -rank));
            later += Duration::from_secs(1);
        }
        let expected = [
            (TransferPriority::Fresh, 300),
            (TransferPriority::Fresh, 100),
            (TransferPriority::Backlog, 950),
            (TransferPriority::Backlog, 900),
        ];
        assert_eq!(passed, expected);
        for task in tasks {
            task.abort();
            let _ = task.await;
        }
        assert_eq!(link.queue().in_flight, 0);
    }

    #[tokio::test]
    async fn cancelled_transfer_does_not_block_the_queue_when_the_cap_lifts() {
        let clock = Arc::new(ScriptedClock::new(NIGHT));
        let links = links("cofre = 22:00-23:00 none, else unlimited", &clock);
        let gave_up = tokio::time::timeout(
            Duration::from_millis(50),
            links.acquire(OFF_SITE, 9, TransferPriority::Fresh, time_at(0)),
        )
        .await;
        assert!(gave_up.is_err() && links.link(OFF_SITE).queue().waiting.is_empty());
        let task = tokio::spawn({
            let links = links.clone();
            async move { drop(links.acquire(OFF_SITE, 9, TransferPriority::Fresh, time_at(0)).await) }
        });
        clock.set(NIGHT + 3_600_000);
        links.link(OFF_SITE).changed.notify_waiters();
        tokio::time::timeout(Duration::from_secs(30), task).await.unwrap().unwrap();
    }

    #[test]
    fn link_rate_is_measured_only_while_transfers_run() {
        let clock = Arc::new(ScriptedClock::new(NIGHT));
        let links = links("else unlimited", &clock);
        assert_eq!(links.throughput(UNIT), None);
        let start = Instant::now();
        let link = links.link(UNIT);
        for second in [0, 100, 200] {
            let begun = start + Duration::from_secs(second);
            link.queue().start_transfer(2_000_000, begun);
            link.queue().end_transfer(2_000_000, begun + Duration::from_secs(1));
        }
        assert_eq!(links.throughput(UNIT), Some(2_000_000));
    }
}
