//! Obtains one chunk that this node should hold. A local copy is verified. Otherwise the node asks one holder after
//! another, verifies the bytes and stores them. [`super::repair`] decides the order of the chunks.

use super::{Keeper, wanted};
use crate::images::peer_wire::Refusal;
use crate::images::{ChunkReceipt, KeepError, PeerError};
use plantao_domain::{ChunkId, NodeId, ViewFault};
use plantao_message::Phrase;
use plantao_node_store::chunks::calendar::Cap;
use plantao_node_store::chunks::lanes::Waiting;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Backoff after a peer's first failure. It doubles with each further failure.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Why a chunk could not be fetched.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    /// No part refers to the chunk any more, or it is due for deletion.
    #[error("no file uses the chunk any more")]
    NotWanted,
    /// None of the nodes that answered has a good copy.
    #[error("no node has a good copy")]
    NoCopy,
    /// No node could be reached.
    #[error("no node that may have it answers")]
    NoAnswer,
    /// The chunk arrived, but the local directory did not store it.
    #[error("it was not kept here")]
    Keep(#[source] KeepError),
    /// The rows that list the chunk's holders cannot be read.
    #[error("{}", Phrase("request-fetch-state"))]
    State(#[from] ViewFault),
}

/// The nodes that failed recently, so that fetches prefer other nodes for a while. All fetches share one entry per
/// node.
#[derive(Clone, Default)]
pub(super) struct PeerBackoff(Arc<Mutex<BTreeMap<NodeId, (u32, Instant)>>>);

impl PeerBackoff {
    fn is_resting(&self, node: NodeId, now: Instant) -> bool {
        let failing = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        failing.get(&node).is_some_and(|(_, until)| now < *until)
    }

    fn note(&self, node: NodeId, failed: bool, now: Instant) {
        let mut failing = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if failed {
            let (times, until) = failing.entry(node).or_insert((0, now));
            // Concurrent fetches that fail together count as one failure.
            if now >= *until {
                *until = now + pause(*times, PAUSE_MIN, PAUSE_MAX);
                *times = times.saturating_add(1);
            }
        } else {
            failing.remove(&node);
        }
    }
}

/// Returns the backoff for a failure that follows `times` earlier failures.
pub(super) fn pause(times: u32, first: Duration, longest: Duration) -> Duration {
    first.saturating_mul(1_u32.checked_shl(times.min(16)).unwrap_or(u32::MAX)).min(longest)
}

/// Where a chunk is to come from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Source {
    /// The local directory is believed to have the chunk.
    Here,
    /// The nodes to try, in order, and whether the link to the first is capped.
    Others(Vec<NodeId>, bool),
}

impl Keeper {
    /// Chooses where to get a chunk from.
    pub(super) fn source(&self, failing: &PeerBackoff, id: ChunkId) -> Result<Source, FetchError> {
        let here = self.chunks.store().and_then(|store| store.directory().held(&id));
        if here.is_some() {
            return Ok(Source::Here);
        }
        let holders = wanted::holders(&**self.chunks.state(), self.chunks.node(), id)?.ok_or(FetchError::NotWanted)?;
        let (now, bandwidth) = (Instant::now(), self.peers.bandwidth());
        let minute = bandwidth.minute();
        let mut usable: Vec<NodeId> = holders.into_iter().filter(|node| !failing.is_resting(*node, now)).collect();
        // Unreachable nodes, and nodes whose link has a zero cap at this hour, come last. The sort is stable.
        usable.sort_by_key(|node| {
            (bandwidth.calendar(*node).cap(minute) == Cap::Bits(0), !self.peers.is_reachable(*node))
        });
        let first = *usable.first().ok_or(FetchError::NoAnswer)?;
        Ok(Source::Others(usable, bandwidth.is_thin(first)))
    }

    /// Obtains one chunk for the local directory. A transfer from another node waits for its turn on that link.
    pub(super) async fn bring(
        &self,
        failing: &PeerBackoff,
        chunk: Waiting,
        source: Source,
    ) -> Result<ChunkReceipt, FetchError> {
        let Waiting { id, bytes, lane, taken_at } = chunk;
        let others = match source {
            Source::Others(others, _) => others,
            Source::Here => {
                let (good, receipt) = self.chunks.verify(&[id]).await.map_err(FetchError::Keep)?;
                if good == [true] {
                    return Ok(receipt);
                }
                // The local copy was bad or gone, and the directory now knows that it is missing.
                match self.source(failing, id)? {
                    Source::Others(others, _) => others,
                    Source::Here => return Err(FetchError::NoAnswer),
                }
            }
        };
        let mut answered = false;
        for node in others {
            let pass = self.peers.bandwidth().pass(node, u64::from(bytes), lane, taken_at).await;
            let fetched = self.peers.get_later(node, id).await;
            drop(pass);
            match fetched {
                Ok(sealed) => {
                    failing.note(node, false, Instant::now());
                    let length = sealed.len() as u64;
                    let receipt = self.chunks.put(id, sealed, None).await.map_err(FetchError::Keep)?;
                    self.figures.fetched.fetch_add(1, Ordering::Relaxed);
                    self.figures.fetched_bytes.fetch_add(length, Ordering::Relaxed);
                    return Ok(receipt);
                }
                // These errors concern this chunk only, so they do not count against the node.
                Err(PeerError::Refused { refusal: Refusal::Missing, .. } | PeerError::OtherBytes { .. }) => {
                    answered = true;
                }
                Err(_) => failing.note(node, true, Instant::now()),
            }
        }
        Err(if answered { FetchError::NoCopy } else { FetchError::NoAnswer })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_of_a_failing_node_grows_and_is_bounded() {
        let (failing, node, start) = (PeerBackoff::default(), NodeId(2), Instant::now());
        assert!(!failing.is_resting(node, start));
        for (times, seconds) in [(0, 1), (1, 2), (2, 4), (6, 60), (40, 60)] {
            assert_eq!(pause(times, PAUSE_MIN, PAUSE_MAX), Duration::from_secs(seconds));
        }
        failing.note(node, true, start);
        failing.note(node, true, start);
        assert!(!failing.is_resting(node, start + Duration::from_secs(1)), "two failures at once are one");
        let start = start + Duration::from_secs(1);
        failing.note(node, true, start);
        assert!(failing.is_resting(node, start + Duration::from_millis(1_900)));
        assert!(!failing.is_resting(node, start + Duration::from_secs(2)));
        assert!(!failing.is_resting(NodeId(3), start));
        failing.note(node, false, start);
        assert!(!failing.is_resting(node, start));
    }
}
