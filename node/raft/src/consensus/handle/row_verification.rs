//! Tracks which nodes are still verifying their rows after a start. Such a node votes and accepts entries. It applies
//! none, so it must not lead.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use crate::consensus::handle::Consensus;
use crate::locked::Locked as _;
use plantao_node_store::storage::state::RowsVerification;

/// A peer's report expires after this long. Peers are asked every second.
const REPORT_TTL: Duration = Duration::from_secs(15);
/// Limit on the remembered peers. It is above the size of any cluster.
const NODES_MAX: usize = 64;

/// The verification progress of this node and of its peers.
pub(crate) struct VerificationTracker {
    local: RowsVerification,
    /// The percentage of rows that each peer has verified, and when the peer reported it.
    peers: Mutex<BTreeMap<u64, (u32, Instant)>>,
}

impl VerificationTracker {
    /// `local` is the verification state of this node's rows.
    pub(crate) fn new(local: RowsVerification) -> Self {
        Self { local, peers: Mutex::default() }
    }

    /// Records a peer's progress. `None` means that its rows are verified, or that its version verifies them before starting.
    pub(crate) fn record_peer_percent(&self, peer: u64, verified_percent: Option<u32>, now: Instant) {
        let mut peers = self.peers.locked();
        match verified_percent {
            None => drop(peers.remove(&peer)),
            Some(percent) if peers.len() < NODES_MAX || peers.contains_key(&peer) => {
                peers.insert(peer, (percent.min(100), now));
            }
            Some(_) => {}
        }
    }

    /// Returns the percentage that a peer has verified. `None` if the peer has finished, or has no recent report.
    fn peer_percent(&self, peer: u64, now: Instant) -> Option<u32> {
        let peers = self.peers.locked();
        let report = peers.get(&peer).filter(|(_, at)| now.saturating_duration_since(*at) <= REPORT_TTL);
        report.map(|(percent, _)| *percent)
    }
}

impl Consensus {
    /// Whether this node's rows are verified. Until then it applies nothing and does not lead.
    pub(crate) fn are_rows_verified(&self) -> bool {
        self.row_verification.local.is_verified()
    }

    /// The percentage of rows that `node` has verified since it started. `None` if it has finished, or has no recent report.
    pub fn verified_percent(&self, node: u64) -> Option<u32> {
        if node == self.node() {
            let verifying = self.row_verification.local.progress()?;
            return u32::try_from(verifying.percent()).ok();
        }
        self.row_verification.peer_percent(node, Instant::now())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peer_counts_as_verifying_until_it_finishes_or_its_report_expires() {
        let (row_verification, now) = (VerificationTracker::new(RowsVerification::verified()), Instant::now());
        row_verification.record_peer_percent(2, Some(40), now);
        row_verification.record_peer_percent(3, Some(4_000), now);
        assert_eq!([1, 2, 3].map(|peer| row_verification.peer_percent(peer, now)), [None, Some(40), Some(100)]);
        assert_eq!(row_verification.peer_percent(2, now + REPORT_TTL * 2), None);
        row_verification.record_peer_percent(2, None, now);
        assert_eq!(row_verification.peer_percent(2, now), None);
        for peer in 0..200 {
            row_verification.record_peer_percent(peer, Some(1), now);
        }
        assert_eq!((0..200).filter(|peer| row_verification.peer_percent(*peer, now).is_some()).count(), NODES_MAX);
    }
}
