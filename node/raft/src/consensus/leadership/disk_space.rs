//! Tracks the free space below the Raft log, on this node and as the others report it. A full disk stops a node, so the
//! network stops writing before that happens. It resumes by itself when there is space again.
//!
//! ```text
//! free ≥ reserve        enough
//! free < reserve        low    the lead goes elsewhere; no program writes while a majority of the voters is so
//! free < reserve / 4    full   entries are refused; heartbeats, votes and reads go on, and nothing of it is lost
//! ```
//! The rest of the reserve is for checkpoints, merges and snapshots, which free space.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use plantao_domain::bounds::MEMBERS_MAX;

/// Of the reserve, below which nothing is appended.
const FULL_DIVISOR: u64 = 4;
/// So much more than the reserve must be free until a node that was low has space again: a tenth.
const AGAIN_DIVISOR: u64 = 10;
/// What was heard longer ago says nothing: the node is down, or cut off.
const AGE_MAX: Duration = Duration::from_secs(15);

/// How much space a node has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum DiskSpace {
    /// More than its reserve.
    Enough,
    /// Less than its reserve.
    Low,
    /// Nothing is appended any more.
    Full,
}

impl DiskSpace {
    /// With so many bytes free, after it was `before`.
    pub fn of(free_bytes: u64, reserve_bytes: u64, before: Self) -> Self {
        let again = |limit: u64, was: bool| if was { limit.saturating_add(limit / AGAIN_DIVISOR) } else { limit };
        if free_bytes < again(reserve_bytes / FULL_DIVISOR, before == Self::Full) {
            Self::Full
        } else if free_bytes < again(reserve_bytes, before != Self::Enough) {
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
    own: Arc<AtomicU8>,
    peers: Arc<Mutex<BTreeMap<u64, (bool, Instant)>>>,
}

impl DiskSpaceTable {
    /// What this node has, as it was measured last; enough until then.
    pub fn own(&self) -> DiskSpace {
        DiskSpace::from_u8(self.own.load(Ordering::Relaxed))
    }

    /// It was measured.
    pub fn set_own(&self, space: DiskSpace) {
        self.own.store(space as u8, Ordering::Relaxed);
    }

    /// A node said whether it is low.
    pub(in crate::consensus) fn note(&self, peer: u64, is_low: bool, now: Instant) {
        let mut peers = self.peers.lock().unwrap_or_else(PoisonError::into_inner);
        peers.retain(|_, (_, at)| now.saturating_duration_since(*at) <= AGE_MAX);
        if peers.len() < MEMBERS_MAX || peers.contains_key(&peer) {
            peers.insert(peer, (is_low, now));
        }
    }

    /// Of these nodes those that are low, `us` included; of whom nothing is known is not.
    pub fn low(&self, us: u64, nodes: impl Iterator<Item = u64>, now: Instant) -> Vec<u64> {
        let peers = self.peers.lock().unwrap_or_else(PoisonError::into_inner);
        let is_low = |node: &u64| {
            if *node == us {
                return self.own() > DiskSpace::Enough;
            }
            let said = peers.get(node).filter(|(_, at)| now.saturating_duration_since(*at) <= AGE_MAX);
            said.is_some_and(|(is_low, _)| *is_low)
        };
        nodes.filter(is_low).collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn space_that_is_nearly_there_again_is_not_there_yet() {
        let of = |free, before| DiskSpace::of(free, 1_000, before);
        assert_eq!(
            [1_000, 999, 250, 249, 0].map(|free| of(free, DiskSpace::Enough)),
            [DiskSpace::Enough, DiskSpace::Low, DiskSpace::Low, DiskSpace::Full, DiskSpace::Full]
        );
        assert_eq!(of(1_099, DiskSpace::Low), DiskSpace::Low);
        assert_eq!(of(1_100, DiskSpace::Low), DiskSpace::Enough);
        assert_eq!(of(274, DiskSpace::Full), DiskSpace::Full);
        assert_eq!(of(275, DiskSpace::Full), DiskSpace::Low);
        assert_eq!(of(1_099, DiskSpace::Full), DiskSpace::Low);
        assert_eq!(DiskSpace::of(0, 0, DiskSpace::Enough), DiskSpace::Enough, "no reserve was wanted");
    }

    #[test]
    fn who_said_nothing_lately_is_not_low() {
        let (table, now) = (DiskSpaceTable::default(), Instant::now());
        table.note(2, true, now);
        table.note(3, false, now);
        assert_eq!(table.low(1, [1, 2, 3, 4].into_iter(), now), [2]);
        table.set_own(DiskSpace::Full);
        assert_eq!(table.own(), DiskSpace::Full);
        assert_eq!(table.low(1, [1, 2, 3, 4].into_iter(), now + AGE_MAX), [1, 2]);
        assert_eq!(table.low(1, [1, 2].into_iter(), now + AGE_MAX * 2), [1]);
        for node in 0..2 * MEMBERS_MAX as u64 {
            table.note(node, true, now);
        }
        assert_eq!(table.peers.lock().unwrap().len(), MEMBERS_MAX);
    }
}
