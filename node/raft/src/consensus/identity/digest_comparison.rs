//! Compares this node's data with that of its peers, in every Hello. Equal terms and indexes prove nothing after a majority was
//! rolled back, so the nodes compare the digest of their audit trails at one applied index. That digest depends on every earlier
//! command and its outcome, and the rows keep it for every index (docs/decisions/replication.md).
//!
//! ```text
//! caller: index, digest ─► peer: same │ differs │ differs, and a majority of the voters has the peer's digest │ not there yet
//!                                                 └► the caller is suspended, unless a majority has its digest too
//! ```
//! A node of version 0.4.0 does not compare digests, so it is never suspended by this check.
//!
//! A node compares nothing while it verifies its rows. It takes a gap in its audit trail for damage, not for another timeline.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::locked::Locked as _;
use plantao_node_store::storage::state::StateStore;
use plantao_proto::peer::v1::{ChainLink, ChainVerdict, HelloResponse};
use tokio::time::Instant;

use super::local_digests::LocalDigests;
use crate::machine::StateMachine;

/// A voter that has fallen silent may be rolled back meanwhile, so its agreement counts only this long.
const AGREEMENT_TTL: Duration = Duration::from_secs(6);
/// A majority needs a few Hellos to confirm its chain, so a difference raises an alarm only after this long.
const ALARM_AFTER: Duration = Duration::from_secs(5);

/// Compares this node's chain of audit digests with those of its peers.
pub struct DigestComparer {
    local_digests: LocalDigests,
    peers: Mutex<PeerComparisons>,
}

/// The result of the latest digest comparison with each peer.
#[derive(Default)]
struct PeerComparisons {
    node: u64,
    voters: BTreeSet<u64>,
    results: BTreeMap<u64, DigestComparison>,
}

#[derive(Clone, Copy, Default)]
struct DigestComparison {
    /// The index at which the peer's digest last matched this node's, and when.
    last_match: Option<(u64, Instant)>,
    /// The peer's applied index, if the peer had not yet applied the index of the last request.
    behind_at: Option<u64>,
    difference: Option<DigestDifference>,
}

#[derive(Clone, Copy)]
struct DigestDifference {
    /// The lowest index at which the chains were seen to differ. Both nodes keep comparing at this index.
    index: u64,
    since: Instant,
    /// A majority of the peer's voters has the peer's digest at that index.
    has_majority_support: bool,
}

impl DigestComparer {
    pub fn new(node: u64, machine: &'static dyn StateMachine, rows: &Arc<dyn StateStore>) -> Self {
        let peers = Mutex::new(PeerComparisons { node, ..PeerComparisons::default() });
        Self { local_digests: LocalDigests::new(machine, rows), peers }
    }

    /// Sets the voters, and forgets the nodes that are no longer members.
    pub(crate) fn set_voters(&self, voters: BTreeSet<u64>, is_member: impl Fn(u64) -> bool) {
        let mut peers = self.peers.locked();
        peers.voters = voters;
        peers.results.retain(|peer, _| is_member(*peer));
    }

    /// Returns the index and digest to send in the next Hello to `peer`.
    pub(crate) async fn next_digest_to_send(&self, peer: u64) -> Option<ChainLink> {
        let known = self.peers.locked().results.get(&peer).copied().unwrap_or_default();
        let applied = self.local_digests.applied_index();
        let index = known.difference.map(|it| it.index).or(known.behind_at).unwrap_or(applied).min(applied);
        Some(ChainLink { index, digest: self.local_digests.digest(index).await?.to_vec().into() })
    }

    /// Compares the digest in a Hello from `peer` with this node's digest at the same index.
    pub(crate) async fn compare_peer_digest(&self, peer: u64, theirs: Option<ChainLink>) -> ChainVerdict {
        let Some(ChainLink { index, digest }) = theirs else { return ChainVerdict::Unspecified };
        if index > self.local_digests.applied_index() {
            return ChainVerdict::Behind;
        }
        let Some(is_same) = self.local_digests.matches_digest(index, &digest).await else {
            return ChainVerdict::Unspecified;
        };
        let mut peers = self.peers.locked();
        peers.record_comparison(peer, index, is_same);
        match is_same {
            true => ChainVerdict::Same,
            false if peers.has_majority_support(index) => ChainVerdict::Outvoted,
            false => ChainVerdict::Differs,
        }
    }

    /// Records the verdict of `peer` on the digest at `index`. Returns whether this node must be suspended. A suspended peer
    /// serves no clients, so its verdict is ignored and its differences are forgotten.
    pub(crate) fn record_verdict_and_check_outvoted(&self, peer: u64, index: u64, response: &HelloResponse) -> bool {
        let mut peers = self.peers.locked();
        if response.standing.as_ref().is_some_and(|report| report.suspended) {
            peers.results.remove(&peer);
            return false;
        }
        peers.record_verdict(peer, index, response.chain(), response.applied_index)
    }

    /// Whether a peer could not compare the last digest, because it was behind.
    pub(crate) fn has_pending_comparison(&self) -> bool {
        self.peers.locked().results.values().any(|result| result.behind_at.is_some())
    }

    /// The peers whose data differ from this node's while no majority decides between the two.
    pub fn peers_with_undecided_difference(&self) -> Vec<u64> {
        self.peers.locked().peers_with_undecided_difference()
    }

    /// Returns how long ago the data of `peer` last matched this node's.
    pub fn time_since_digest_match(&self, peer: u64) -> Option<Duration> {
        let (_, matched_at) = self.peers.locked().results.get(&peer)?.last_match?;
        Some(matched_at.elapsed())
    }
}

impl PeerComparisons {
    fn record_comparison(&mut self, peer: u64, index: u64, is_same: bool) -> &mut DigestComparison {
        let result = self.results.entry(peer).or_default();
        if is_same {
            result.last_match = Some((index, Instant::now()));
            // The chains match at or after the old difference, so a snapshot has replaced the rows of one of the two nodes.
            result.difference.take_if(|difference| difference.index <= index);
        } else if result.difference.is_none_or(|difference| index < difference.index) {
            result.last_match = None;
            result.difference = Some(DigestDifference { index, since: Instant::now(), has_majority_support: false });
        }
        result
    }

    fn record_verdict(&mut self, peer: u64, index: u64, verdict: ChainVerdict, applied: u64) -> bool {
        let result = match verdict {
            ChainVerdict::Unspecified => return false,
            ChainVerdict::Behind => self.results.entry(peer).or_default(),
            _ => self.record_comparison(peer, index, verdict == ChainVerdict::Same),
        };
        result.behind_at = (verdict == ChainVerdict::Behind).then_some(applied);
        if let Some(difference) = &mut result.difference {
            difference.has_majority_support = verdict == ChainVerdict::Outvoted;
        }
        verdict == ChainVerdict::Outvoted && !self.has_majority_support(index)
    }

    /// Whether a majority of the voters has this node's chain up to `index`. A voter that is behind that index supports no side.
    fn has_majority_support(&self, index: u64) -> bool {
        let is_support = |(last_match, at): (u64, Instant)| last_match >= index && at.elapsed() <= AGREEMENT_TTL;
        let agrees = |voter: &&u64| {
            **voter == self.node || self.results.get(voter).and_then(|result| result.last_match).is_some_and(is_support)
        };
        2 * self.voters.iter().filter(agrees).count() > self.voters.len()
    }

    /// Returns the peers with a lasting difference where neither side has a majority, or both do. Both can, if they have changed
    /// their voters since they diverged.
    fn peers_with_undecided_difference(&self) -> Vec<u64> {
        let is_undecided = |it: DigestDifference| {
            it.since.elapsed() >= ALARM_AFTER && it.has_majority_support == self.has_majority_support(it.index)
        };
        self.results.iter().filter(|(_, it)| it.difference.is_some_and(is_undecided)).map(|(peer, _)| *peer).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ChainVerdict::{Behind, Differs, Outvoted, Same, Unspecified};

    fn comparisons_of_three_voters() -> PeerComparisons {
        PeerComparisons { node: 1, voters: BTreeSet::from([1, 2, 3]), ..PeerComparisons::default() }
    }

    #[tokio::test(start_paused = true)]
    async fn digest_mismatch_without_a_majority_raises_an_alarm_but_suspends_no_node() {
        let mut peers = comparisons_of_three_voters();
        assert!(!peers.record_verdict(2, 50, Differs, 50));
        assert!(!peers.record_verdict(3, 40, Same, 40));
        assert!(!peers.has_majority_support(50), "node 3 is behind the difference");
        assert!(peers.peers_with_undecided_difference().is_empty(), "a majority may still form");
        tokio::time::advance(ALARM_AFTER).await;
        assert_eq!(peers.peers_with_undecided_difference(), [2]);
        peers.record_verdict(3, 60, Same, 60);
        assert!(peers.has_majority_support(50) && peers.peers_with_undecided_difference().is_empty());
        tokio::time::advance(AGREEMENT_TTL * 2).await;
        assert!(!peers.has_majority_support(50), "node 3 may have been rolled back since");
    }

    #[tokio::test(start_paused = true)]
    async fn node_is_outvoted_when_only_the_other_digest_has_a_majority() {
        let mut peers = comparisons_of_three_voters();
        assert!(peers.record_verdict(2, 50, Outvoted, 70));
        peers.record_verdict(3, 50, Same, 50);
        assert!(!peers.record_verdict(2, 50, Outvoted, 70), "each side has a majority of its own voters");
        tokio::time::advance(ALARM_AFTER).await;
        assert_eq!(peers.peers_with_undecided_difference(), [2]);
    }

    #[tokio::test(start_paused = true)]
    async fn peer_that_lags_or_compares_no_digests_is_not_reported_as_diverged() {
        let mut peers = comparisons_of_three_voters();
        assert!(!peers.record_verdict(2, 50, Behind, 20) && !peers.record_verdict(3, 50, Unspecified, 50));
        tokio::time::advance(ALARM_AFTER).await;
        assert!(peers.peers_with_undecided_difference().is_empty());
        assert_eq!(peers.results[&2].behind_at, Some(20));
    }
}
