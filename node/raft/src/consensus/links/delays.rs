//! Learns how late messages usually are on a link, and tells when the answer to a Hello is overdue.
//!
//! The usual delay is the longest delay of the last 15 to 30 minutes. A message is given up after twice that delay, so a false
//! suspicion makes a node more patient.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

/// Lower bound of the usual delay, even on the best link.
const DELAY_MIN: Duration = Duration::from_millis(50);
/// The answer to a Hello gets this time besides its usual delays. TCP resends a lost packet after 200 ms, and a busy server or
/// the start of an upload on a slow link delays an answer about as long.
const HELLO_TIME_MIN: Duration = Duration::from_millis(400);
/// A longer wait for an answer is an outage, and says nothing about the link while it works.
const OUTAGE_MIN: Duration = Duration::from_secs(3);
const DELAY_WINDOW: Duration = Duration::from_secs(15 * 60);

#[derive(Clone, Copy, Debug)]
pub(crate) struct RecentMaxDelay {
    period_began: Instant,
    /// The longest delay of this period, and that of the period before.
    longest: [Duration; 2],
}

impl RecentMaxDelay {
    pub(crate) const fn new(now: Instant) -> Self {
        Self { period_began: now, longest: [Duration::ZERO; 2] }
    }

    pub(crate) fn record_delay(&mut self, delay: Duration, now: Instant) {
        if now - self.period_began >= DELAY_WINDOW {
            (self.period_began, self.longest) = (now, [Duration::ZERO, self.longest[0]]);
        }
        self.longest[0] = self.longest[0].max(delay);
    }

    pub(crate) fn get(&self) -> Duration {
        self.longest.into_iter().fold(DELAY_MIN, Duration::max)
    }
}

/// How long each peer takes to answer this node's Hellos. A peer is listed from its first answer on, which also had to connect.
#[derive(Default, Debug)]
pub(crate) struct ResponseTimes {
    by_peer: BTreeMap<u64, PeerResponseTime>,
}

#[derive(Debug)]
struct PeerResponseTime {
    usual: RecentMaxDelay,
    /// When this node sent the first Hello since the peer's last answer.
    awaited_since: Option<Instant>,
}

impl ResponseTimes {
    pub(crate) fn record_hello_sent(&mut self, peer: u64, now: Instant) {
        if let Some(peer) = self.by_peer.get_mut(&peer) {
            peer.awaited_since.get_or_insert(now);
        }
    }

    pub(crate) fn record_hello_answered(&mut self, peer: u64, now: Instant) {
        let new = PeerResponseTime { usual: RecentMaxDelay::new(now), awaited_since: None };
        let peer = self.by_peer.entry(peer).or_insert(new);
        let wait_time = peer.awaited_since.take().map(|since| now - since).filter(|wait_time| *wait_time < OUTAGE_MIN);
        peer.usual.record_delay(wait_time.unwrap_or_default(), now);
    }

    /// Returns since when this node has waited for `peer`, if the link does not explain that wait.
    pub(super) fn overdue_since(&self, peer: u64, now: Instant) -> Option<Instant> {
        let peer = self.by_peer.get(&peer)?;
        peer.awaited_since.filter(|since| now - *since > HELLO_TIME_MIN + peer.usual.get() * 2)
    }

    pub(crate) fn retain(&mut self, peers: &BTreeSet<u64>) {
        self.by_peer.retain(|peer, _| peers.contains(peer));
    }
}
