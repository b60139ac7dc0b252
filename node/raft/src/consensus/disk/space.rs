//! Tracks the free space on the Raft log's disk, on this node and as peers report it. A full disk stops a node, so the cluster
//! stops writing before that happens. It resumes by itself when there is space again.
//!
//! ```text
//! free ≥ reserve        enough
//! free < reserve        low    leadership moves away; clients cannot write while a majority of the voters is low
//! free < reserve / 4    full   entries are refused; heartbeats, votes and reads go on, and nothing of it is lost
//! ```
//! The rest of the reserve is for checkpoints, merges and snapshots, which free space.
//!
//! A silent node is assumed to have space, because too many silent nodes are a lost majority and not a full disk. A
//! disk that fills completely within one second still stops its node.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::locked::Locked as _;
use plantao_node_types::limits::MEMBERS_MAX;

/// The disk counts as full when the free space is below the reserve divided by this number.
const FULL_DIVISOR: u64 = 4;
/// Hysteresis: to leave the state low or full, the free space must exceed that state's limit by a tenth.
const HYSTERESIS_DIVISOR: u64 = 10;
/// A peer's report expires after this long, because the peer is then down or cut off.
const REPORT_TTL: Duration = Duration::from_secs(15);

/// How much space a node has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum DiskSpace {
    /// The free space is at least the reserve.
    Enough,
    /// The free space is below the reserve.
    Low,
    /// The node appends no more entries.
    Full,
}

impl DiskSpace {
    /// Classifies the free space. The previous state, `before`, provides hysteresis.
    pub fn classify(free_bytes: u64, reserve_bytes: u64, previous: Self) -> Self {
        let with_hysteresis = |limit: u64, is_current: bool| {
            if is_current { limit.saturating_add(limit / HYSTERESIS_DIVISOR) } else { limit }
        };
        if free_bytes < with_hysteresis(reserve_bytes / FULL_DIVISOR, previous == Self::Full) {
            Self::Full
        } else if free_bytes < with_hysteresis(reserve_bytes, previous != Self::Enough) {
            Self::Low
        } else {
            Self::Enough
        }
    }

    const fn from_u8(level: u8) -> Self {
        match level {
            0 => Self::Enough,
            1 => Self::Low,
            _ => Self::Full,
        }
    }
}

/// The disk space of this node and of its peers. Cheap to clone.
#[derive(Clone, Default)]
pub struct DiskSpaceTable {
    local_space: Arc<AtomicU8>,
    peers: Arc<Mutex<BTreeMap<u64, (bool, Instant)>>>,
}

impl DiskSpaceTable {
    /// This node's last measured state. It is `Enough` until the first measurement.
    pub fn local_space(&self) -> DiskSpace {
        DiskSpace::from_u8(self.local_space.load(Ordering::Relaxed))
    }

    pub fn set_local_space(&self, space: DiskSpace) {
        self.local_space.store(space as u8, Ordering::Relaxed);
    }

    /// Records a peer's report of whether it is low on disk space.
    pub(crate) fn record_peer_space(&self, peer: u64, is_low: bool, now: Instant) {
        let mut peers = self.peers.locked();
        peers.retain(|_, (_, reported_at)| now.saturating_duration_since(*reported_at) <= REPORT_TTL);
        if peers.len() < MEMBERS_MAX || peers.contains_key(&peer) {
            peers.insert(peer, (is_low, now));
        }
    }

    /// Returns the `nodes` that are low on disk space. A peer without a recent report is not low.
    pub fn nodes_low_on_space(&self, local_node: u64, nodes: impl Iterator<Item = u64>, now: Instant) -> Vec<u64> {
        let peers = self.peers.locked();
        let is_low = |node: &u64| {
            if *node == local_node {
                return self.local_space() > DiskSpace::Enough;
            }
            let report =
                peers.get(node).filter(|(_, reported_at)| now.saturating_duration_since(*reported_at) <= REPORT_TTL);
            report.is_some_and(|(is_low, _)| *is_low)
        };
        nodes.filter(is_low).collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const LOW_SPACE: bool = true;
    const ENOUGH_SPACE: bool = false;

    #[test]
    fn low_and_full_disk_states_clear_only_ten_percent_above_their_limits() {
        let classify = |free, previous| DiskSpace::classify(free, 1_000, previous);
        assert_eq!(
            [1_000, 999, 250, 249, 0].map(|free| classify(free, DiskSpace::Enough)),
            [DiskSpace::Enough, DiskSpace::Low, DiskSpace::Low, DiskSpace::Full, DiskSpace::Full]
        );
        assert_eq!(classify(1_099, DiskSpace::Low), DiskSpace::Low);
        assert_eq!(classify(1_100, DiskSpace::Low), DiskSpace::Enough);
        assert_eq!(classify(274, DiskSpace::Full), DiskSpace::Full);
        assert_eq!(classify(275, DiskSpace::Full), DiskSpace::Low);
        assert_eq!(classify(1_099, DiskSpace::Full), DiskSpace::Low);
        assert_eq!(DiskSpace::classify(0, 0, DiskSpace::Enough), DiskSpace::Enough, "no reserve was wanted");
    }

    #[test]
    fn peer_without_a_recent_report_does_not_count_as_low() {
        let (table, now) = (DiskSpaceTable::default(), Instant::now());
        table.record_peer_space(2, LOW_SPACE, now);
        table.record_peer_space(3, ENOUGH_SPACE, now);
        assert_eq!(table.nodes_low_on_space(1, [1, 2, 3, 4].into_iter(), now), [2]);
        table.set_local_space(DiskSpace::Full);
        assert_eq!(table.local_space(), DiskSpace::Full);
        assert_eq!(table.nodes_low_on_space(1, [1, 2, 3, 4].into_iter(), now + REPORT_TTL), [1, 2]);
        assert_eq!(table.nodes_low_on_space(1, [1, 2].into_iter(), now + REPORT_TTL * 2), [1]);
        for node in 0..2 * MEMBERS_MAX as u64 {
            table.record_peer_space(node, LOW_SPACE, now);
        }
        assert_eq!(table.peers.lock().unwrap().len(), MEMBERS_MAX);
    }
}
