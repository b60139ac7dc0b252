//! Obtains one chunk that this node should hold. A local copy is verified. Otherwise the node asks one holder after
//! another, verifies the bytes and stores them. [`super::repair`] decides the order of the chunks.

use super::{ChunkMaintenance, wanted};
use crate::images::chunks::convert::ChunkRefusal;
use crate::images::{ChunkReceipt, PeerError, StoreChunkError};
use plantao_node_rules::{ChunkId, NodeId, ViewFault};
use plantao_node_store::chunks::bandwidth::calendar::BandwidthCap;
use plantao_node_store::chunks::bandwidth::transfer_queue::QueuedChunk;
use plantao_text::Phrase;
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
    Store(#[source] StoreChunkError),
    /// The rows that list the chunk's holders cannot be read.
    #[error("{}", Phrase("request-fetch-state"))]
    State(#[from] ViewFault),
}

/// The nodes that failed recently, so that fetches prefer other nodes for a while. All fetches share one entry per
/// node.
#[derive(Clone, Default)]
pub(super) struct PeerBackoff {
    by_peer: Arc<Mutex<BTreeMap<NodeId, (u32, Instant)>>>,
}

impl PeerBackoff {
    fn is_backing_off(&self, node: NodeId, now: Instant) -> bool {
        let backoff_by_peer = self.by_peer.lock().unwrap_or_else(PoisonError::into_inner);
        backoff_by_peer.get(&node).is_some_and(|(_, until)| now < *until)
    }

    fn record_failure(&self, node: NodeId, now: Instant) {
        let mut backoff_by_peer = self.by_peer.lock().unwrap_or_else(PoisonError::into_inner);
        let (failures, until) = backoff_by_peer.entry(node).or_insert((0, now));
        // Concurrent fetches that fail together count as one failure.
        if now >= *until {
            *until = now + backoff(*failures, PAUSE_MIN, PAUSE_MAX);
            *failures = failures.saturating_add(1);
        }
    }

    fn record_success(&self, node: NodeId) {
        self.by_peer.lock().unwrap_or_else(PoisonError::into_inner).remove(&node);
    }
}

/// Returns the backoff for a failure that follows `failures` earlier failures.
pub(super) fn backoff(failures: u32, first: Duration, longest: Duration) -> Duration {
    first.saturating_mul(1_u32.checked_shl(failures.min(16)).unwrap_or(u32::MAX)).min(longest)
}

/// Where a chunk is to come from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum ChunkSource {
    /// The local directory is believed to have the chunk.
    Local,
    /// The nodes to try, in order, and whether the link to the first is capped.
    Peers { nodes: Vec<NodeId>, is_capped: bool },
}

impl ChunkMaintenance {
    /// Chooses where to get a chunk from.
    pub(super) fn choose_source(&self, backoff_by_peer: &PeerBackoff, id: ChunkId) -> Result<ChunkSource, FetchError> {
        let here = self.chunks.store().and_then(|store| store.directory().find_in_index(&id));
        if here.is_some() {
            return Ok(ChunkSource::Local);
        }
        let holders =
            wanted::candidate_holders(&**self.chunks.state(), self.chunks.node(), id)?.ok_or(FetchError::NotWanted)?;
        let now = Instant::now();
        let bandwidth = self.peers.bandwidth();
        let minute = bandwidth.minute_of_day();
        let mut usable: Vec<NodeId> =
            holders.into_iter().filter(|node| !backoff_by_peer.is_backing_off(*node, now)).collect();
        // Unreachable nodes, and nodes whose link has a zero cap at this hour, come last. The sort is stable.
        usable.sort_by_key(|node| {
            (bandwidth.calendar(*node).cap(minute) == BandwidthCap::Bits(0), !self.peers.is_reachable(*node))
        });
        let first = *usable.first().ok_or(FetchError::NoAnswer)?;
        Ok(ChunkSource::Peers { nodes: usable, is_capped: bandwidth.is_capped(first) })
    }

    /// Obtains one chunk for the local directory. A transfer from another node waits for its turn on that link.
    pub(super) async fn obtain_chunk(
        &self,
        backoff_by_peer: &PeerBackoff,
        chunk: QueuedChunk,
        source: ChunkSource,
    ) -> Result<ChunkReceipt, FetchError> {
        let QueuedChunk { id, bytes, lane, taken_at } = chunk;
        let others = match source {
            ChunkSource::Peers { nodes, .. } => nodes,
            ChunkSource::Local => {
                let (good, receipt) = self.chunks.verify_chunks(&[id]).await.map_err(FetchError::Store)?;
                if good == [true] {
                    return Ok(receipt);
                }
                // The local copy was bad or gone, and the directory now knows that it is missing.
                match self.choose_source(backoff_by_peer, id)? {
                    ChunkSource::Peers { nodes, .. } => nodes,
                    ChunkSource::Local => return Err(FetchError::NoAnswer),
                }
            }
        };
        let mut answered = false;
        for node in others {
            let pass = self.peers.bandwidth().acquire(node, u64::from(bytes), lane, taken_at).await;
            let fetched = self.peers.get_in_background(node, id).await;
            drop(pass);
            match fetched {
                Ok(sealed) => {
                    backoff_by_peer.record_success(node);
                    let length = sealed.len() as u64;
                    let receipt = self.chunks.put(id, sealed, None).await.map_err(FetchError::Store)?;
                    self.counters.fetched.fetch_add(1, Ordering::Relaxed);
                    self.counters.fetched_bytes.fetch_add(length, Ordering::Relaxed);
                    return Ok(receipt);
                }
                // These errors concern this chunk only, so they do not count against the node.
                Err(PeerError::Refused { refusal: ChunkRefusal::Missing, .. } | PeerError::DigestMismatch { .. }) => {
                    answered = true;
                }
                Err(_) => backoff_by_peer.record_failure(node, Instant::now()),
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
        let (backoff_by_peer, node, start) = (PeerBackoff::default(), NodeId(2), Instant::now());
        assert!(!backoff_by_peer.is_backing_off(node, start));
        for (failures, seconds) in [(0, 1), (1, 2), (2, 4), (6, 60), (40, 60)] {
            assert_eq!(backoff(failures, PAUSE_MIN, PAUSE_MAX), Duration::from_secs(seconds));
        }
        backoff_by_peer.record_failure(node, start);
        backoff_by_peer.record_failure(node, start);
        assert!(!backoff_by_peer.is_backing_off(node, start + Duration::from_secs(1)), "two failures at once are one");
        let start = start + Duration::from_secs(1);
        backoff_by_peer.record_failure(node, start);
        assert!(backoff_by_peer.is_backing_off(node, start + Duration::from_millis(1_900)));
        assert!(!backoff_by_peer.is_backing_off(node, start + Duration::from_secs(2)));
        assert!(!backoff_by_peer.is_backing_off(NodeId(3), start));
        backoff_by_peer.record_success(node);
        assert!(!backoff_by_peer.is_backing_off(node, start));
    }
}
