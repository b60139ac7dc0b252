//! Queries nodes about their chunks, including this node.

use bytes::Bytes;
use plantao_node_base::clock::SharedClock;
use plantao_node_clinic::images::chunks::convert::{ChunkRefusal, HeldReport, LIST_MAX, ListedChunk};
use plantao_node_clinic::images::{ChunkPeers, LocalChunks, PeerError};
use plantao_node_rules::{ChunkId, NodeId};
use plantao_node_store::chunks::challenge::{self, CHALLENGE_CHUNKS_MAX, PossessionAnswer};

/// The queries that a proof sends to nodes. [`ClusterCopySource`] asks the real nodes; tests use a source that lies.
#[tonic::async_trait]
pub trait CopySource: Send + Sync {
    /// Returns the node's summary of the chunks that it holds.
    async fn held(&self, node: NodeId) -> Result<HeldReport, PeerError>;
    /// Returns a page of one partition's chunks, in id order after `after`. The page is empty at the end.
    async fn list(&self, node: NodeId, partition: u8, after: Option<ChunkId>) -> Result<Vec<ListedChunk>, PeerError>;
    /// Returns the node's proofs that it has these chunks. Takes at most [`CHALLENGE_CHUNKS_MAX`] ids.
    async fn challenge(
        &self,
        node: NodeId,
        nonce: &[u8; 32],
        ids: &[ChunkId],
    ) -> Result<Vec<PossessionAnswer>, PeerError>;
    /// Returns a chunk's bytes, verified against its id.
    async fn get(&self, node: NodeId, id: ChunkId) -> Result<Bytes, PeerError>;
    /// Returns the stored size that the node reports for each chunk.
    async fn have(&self, node: NodeId, ids: &[ChunkId]) -> Result<Vec<Option<u32>>, PeerError>;
}

/// Queries the local directory and the other nodes of the cluster. Cheap to clone.
#[derive(Clone)]
pub struct ClusterCopySource {
    own: LocalChunks,
    peers: ChunkPeers,
    clock: SharedClock,
}

impl ClusterCopySource {
    pub fn new(own: LocalChunks, peers: ChunkPeers, clock: SharedClock) -> Self {
        Self { own, peers, clock }
    }

    fn no_store(&self) -> PeerError {
        PeerError::Refused { node: self.own.node(), refusal: ChunkRefusal::NoStore }
    }
}

#[tonic::async_trait]
impl CopySource for ClusterCopySource {
    async fn held(&self, node: NodeId) -> Result<HeldReport, PeerError> {
        if node != self.own.node() {
            return self.peers.held(node).await;
        }
        self.own.held_report(self.clock.now()).await.ok_or_else(|| self.no_store())
    }

    async fn list(&self, node: NodeId, partition: u8, after: Option<ChunkId>) -> Result<Vec<ListedChunk>, PeerError> {
        if node != self.own.node() {
            return self.peers.list_held(node, Some(partition), after, LIST_MAX).await;
        }
        self.own.list(Some(partition), after, LIST_MAX, self.clock.now()).ok_or_else(|| self.no_store())
    }

    async fn challenge(
        &self,
        node: NodeId,
        nonce: &[u8; 32],
        ids: &[ChunkId],
    ) -> Result<Vec<PossessionAnswer>, PeerError> {
        if node != self.own.node() {
            return self.peers.challenge(node, nonce, ids).await;
        }
        let store = self.own.store().ok_or_else(|| self.no_store())?;
        let ids = ids.get(..CHALLENGE_CHUNKS_MAX).unwrap_or(ids);
        challenge::answer_challenge(store, *nonce, ids.to_vec()).await.map_err(|_| self.no_store())
    }

    async fn get(&self, node: NodeId, id: ChunkId) -> Result<Bytes, PeerError> {
        if node != self.own.node() {
            return self.peers.get(node, id).await;
        }
        match self.own.get(id).await {
            Ok(Some(bytes)) => Ok(bytes),
            Ok(None) => Err(PeerError::Refused { node, refusal: ChunkRefusal::Missing }),
            Err(_) => Err(PeerError::Refused { node, refusal: ChunkRefusal::CheckFailed }),
        }
    }

    async fn have(&self, node: NodeId, ids: &[ChunkId]) -> Result<Vec<Option<u32>>, PeerError> {
        if node != self.own.node() {
            return self.peers.have(node, ids).await;
        }
        let directory = self.own.store().ok_or_else(|| self.no_store())?.directory();
        Ok(ids.iter().map(|id| directory.held(id).map(|held| held.bytes)).collect())
    }
}
