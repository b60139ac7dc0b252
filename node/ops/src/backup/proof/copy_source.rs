//! Queries nodes about their chunks, including this node.

use bytes::Bytes;
use plantao_node_base::clock::SharedClock;
use plantao_node_clinic::images::chunks::convert::{ChunkInventory, ChunkRefusal, LIST_MAX, ListedChunk};
use plantao_node_clinic::images::{ChunkPeers, LocalChunks, PeerError};
use plantao_node_rules::{ChunkId, NodeId};
use plantao_node_store::chunks::challenge::{self, CHALLENGE_CHUNKS_MAX, PossessionAnswer};

type Reply<T> = Result<T, PeerError>;

/// The queries that a proof sends to nodes. [`ClusterChunkHolders`] asks the real nodes; tests use a source that lies.
#[tonic::async_trait]
pub trait ChunkHolderClient: Send + Sync {
    /// Returns the node's summary of the chunks that it holds.
    async fn holdings_summary(&self, node: NodeId) -> Reply<ChunkInventory>;
    /// Returns a page of one partition's chunks, in id order after `after`. The page is empty at the end.
    async fn list_chunks(&self, node: NodeId, partition: u8, after: Option<ChunkId>) -> Reply<Vec<ListedChunk>>;
    /// Returns the node's proofs that it has these chunks. Takes at most [`CHALLENGE_CHUNKS_MAX`] ids.
    async fn challenge(&self, node: NodeId, nonce: &[u8; 32], ids: &[ChunkId]) -> Reply<Vec<PossessionAnswer>>;
    /// Returns a chunk's bytes, verified against its id.
    async fn fetch_chunk(&self, node: NodeId, id: ChunkId) -> Reply<Bytes>;
    /// Returns the stored size that the node reports for each chunk.
    async fn stored_chunk_sizes(&self, node: NodeId, ids: &[ChunkId]) -> Reply<Vec<Option<u32>>>;
}

/// Queries the local directory and the other nodes of the cluster. Cheap to clone.
#[derive(Clone)]
pub struct ClusterChunkHolders {
    local: LocalChunks,
    peers: ChunkPeers,
    clock: SharedClock,
}

impl ClusterChunkHolders {
    pub fn new(local: LocalChunks, peers: ChunkPeers, clock: SharedClock) -> Self {
        Self { local, peers, clock }
    }

    fn no_store_error(&self) -> PeerError {
        PeerError::Refused { node: self.local.node(), refusal: ChunkRefusal::NoStore }
    }
}

#[tonic::async_trait]
impl ChunkHolderClient for ClusterChunkHolders {
    async fn holdings_summary(&self, node: NodeId) -> Reply<ChunkInventory> {
        if node != self.local.node() {
            return self.peers.fetch_inventory(node).await;
        }
        self.local.inventory(self.clock.now()).await.ok_or_else(|| self.no_store_error())
    }

    async fn list_chunks(&self, node: NodeId, partition: u8, after: Option<ChunkId>) -> Reply<Vec<ListedChunk>> {
        if node != self.local.node() {
            return self.peers.list_chunks(node, Some(partition), after, LIST_MAX).await;
        }
        self.local.list_chunks(Some(partition), after, LIST_MAX, self.clock.now()).ok_or_else(|| self.no_store_error())
    }

    async fn challenge(&self, node: NodeId, nonce: &[u8; 32], ids: &[ChunkId]) -> Reply<Vec<PossessionAnswer>> {
        if node != self.local.node() {
            return self.peers.challenge(node, nonce, ids).await;
        }
        let store = self.local.store().ok_or_else(|| self.no_store_error())?;
        let ids = ids.get(..CHALLENGE_CHUNKS_MAX).unwrap_or(ids);
        challenge::answer_challenge(store, *nonce, ids.to_vec()).await.map_err(|_| self.no_store_error())
    }

    async fn fetch_chunk(&self, node: NodeId, id: ChunkId) -> Reply<Bytes> {
        if node != self.local.node() {
            return self.peers.get(node, id).await;
        }
        match self.local.get(id).await {
            Ok(Some(bytes)) => Ok(bytes),
            Ok(None) => Err(PeerError::Refused { node, refusal: ChunkRefusal::Missing }),
            Err(_) => Err(PeerError::Refused { node, refusal: ChunkRefusal::CheckFailed }),
        }
    }

    async fn stored_chunk_sizes(&self, node: NodeId, ids: &[ChunkId]) -> Reply<Vec<Option<u32>>> {
        if node != self.local.node() {
            return self.peers.stored_sizes(node, ids).await;
        }
        let directory = self.local.store().ok_or_else(|| self.no_store_error())?.directory();
        Ok(ids.iter().map(|id| directory.find_in_index(id).map(|held| held.bytes)).collect())
    }
}
