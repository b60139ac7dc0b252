//! The client of other nodes' `ChunkService`. Each call has a deadline and uses the bulk lane, so that chunks never
//! delay Raft messages.
//!
//! The client checks the bytes of every received chunk against its id, whichever node sent them. The caller decides
//! what an answer means for an image.

use super::bandwidth::BandwidthLimiter;
use super::convert;
use super::convert::{ChunkInventory, ChunkReceipt, ChunkRefusal, HAVE_MAX, LIST_MAX, ListedChunk, MalformedMessage};
use super::upload_notes::UploadChunkNote;
use bytes::Bytes;
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_node_raft::consensus::{Consensus, LocalIdentity};
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_node_rules::{ChunkId, NodeId, UploadId};
use plantao_node_store::chunks::challenge::{CHALLENGE_CHUNKS_MAX, PossessionAnswer};
use plantao_node_store::crypto::chunk_id;
use plantao_text::text;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};
use tonic::{Code, Request, Response, Status};

/// Chunks under way to one node, and as many from it: enough to fill a link of 1 Gbit/s over 30 ms, and at most
/// 8 MiB of memory each way.
const IN_FLIGHT_MAX: usize = 8;
/// Timeout for one chunk transfer. Eight chunks that share a link of 1 Mbit/s take 70 s. The connection's keep-alive detects a
/// dead peer long before.
const CHUNK_TIME_MAX: Duration = Duration::from_secs(120);
/// Timeout for a transfer that also waits for the peer's bandwidth cap. One chunk alone takes 131 s at 64 kbit/s.
const BACKGROUND_TIMEOUT: Duration = Duration::from_secs(300);
/// Timeout for a request that reads no chunk.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for a request that reads up to [`CHALLENGE_CHUNKS_MAX`] chunks from a disk.
const READ_TIME_MAX: Duration = Duration::from_secs(30);
/// How often a request that a client waits for checks whether its node is silent.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Why a request to another node's `ChunkService` failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// The node is not a member, has an invalid address, or does not answer.
    #[error("{}", text!("request-peer-unreachable", node))]
    Unreachable { node: NodeId },
    /// The node answered with a refusal.
    #[error("node {node} refused")]
    Refused {
        node: NodeId,
        #[source]
        refusal: ChunkRefusal,
    },
    /// The node no longer admits this node, or does not implement the call.
    #[error("node {node} does not serve this node")]
    Denied { node: NodeId },
    /// The node's response is malformed.
    #[error("the answer of node {node} cannot be used")]
    Malformed {
        node: NodeId,
        #[source]
        source: MalformedMessage,
    },
    /// The received bytes do not match the chunk id. They were corrupted on the node or in transit.
    #[error("node {node} sent other bytes than chunk {id}")]
    DigestMismatch { node: NodeId, id: ChunkId },
}

type PermitsByPeer = Arc<Mutex<BTreeMap<(NodeId, bool), Arc<Semaphore>>>>;

/// A client for the chunks of other nodes. Cheap to clone.
#[derive(Clone)]
pub struct ChunkPeers {
    local_node: LocalIdentity,
    consensus: Consensus,
    channels: PeerChannels,
    /// One semaphore for puts and one for gets per node, so at most two for each member.
    permits: PermitsByPeer,
    bandwidth: BandwidthLimiter,
}

impl ChunkPeers {
    /// Creates a client that calls as `local_node`. `bandwidth` says which links are capped, and so may have little data in flight.
    pub fn new(us: LocalIdentity, consensus: Consensus, channels: PeerChannels, bandwidth: BandwidthLimiter) -> Self {
        Self { local_node: us, consensus, channels, permits: Arc::default(), bandwidth }
    }

    /// The bandwidth limits of the links. Callers must acquire a permit there before they move a chunk.
    pub fn bandwidth(&self) -> &BandwidthLimiter {
        &self.bandwidth
    }

    pub fn local_node(&self) -> NodeId {
        NodeId(self.local_node.node)
    }

    /// Whether the last calls to a node were answered. Returns `true` for a node about which nothing is known.
    pub fn is_reachable(&self, node: NodeId) -> bool {
        let now = std::time::Instant::now();
        let links = self.consensus.reachability().links(&[], now);
        !links.iter().any(|link| link.from == self.local_node.node && link.to == node.get() && !link.reachable)
    }

    /// Whether a node is unreachable, or has just stopped answering. This is a reason to ask other nodes too, and may be wrong.
    pub(crate) fn is_silent(&self, node: NodeId) -> bool {
        self.consensus.reachability().is_hello_overdue(node.get(), std::time::Instant::now())
            || !self.is_reachable(node)
    }

    /// Completes once a node is silent while `is_awaited` holds. A node that has only just returned gets a moment to answer.
    pub(crate) async fn wait_for_silence(&self, node: NodeId, is_awaited: impl Fn() -> bool) {
        loop {
            sleep(CHECK_INTERVAL).await;
            if is_awaited() && self.is_silent(node) {
                return;
            }
        }
    }

    async fn acquire_permit(&self, node: NodeId, is_put: bool) -> Option<OwnedSemaphorePermit> {
        let semaphore = {
            let mut permits = self.permits.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(permits.entry((node, is_put)).or_insert_with(|| Arc::new(Semaphore::new(IN_FLIGHT_MAX))))
        };
        semaphore.acquire_owned().await.ok()
    }

    fn client_for(&self, node: NodeId) -> Result<(convert::ChunkClient, convert::PeerHeader), PeerError> {
        let unreachable = PeerError::Unreachable { node };
        let member = self.consensus.member(node.get()).ok_or_else(|| unreachable.clone())?;
        let lane = if self.bandwidth.is_capped(node) { Lane::Capped } else { Lane::Bulk };
        let channel = self.channels.channel(node.get(), &member.peer_address, lane).map_err(|_| unreachable)?;
        let client = convert::ChunkClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        Ok((client, self.local_node.header(node.get())))
    }

    /// Stores a chunk on another node; `upload_position` is the chunk's upload. At most [`IN_FLIGHT_MAX`] puts to one node run
    /// at once, and others wait. A cancelled call may still take effect on the node, which is harmless.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn put(
        &self,
        node: NodeId,
        id: ChunkId,
        sealed: Bytes,
        upload_position: Option<(UploadId, u32)>,
    ) -> Result<ChunkReceipt, PeerError> {
        let is_put = true;
        let _permit = self.acquire_permit(node, is_put).await;
        let (mut client, header) = self.client_for(node)?;
        let request = convert::put_request(header, &id, sealed, upload_position);
        let answer = call_with_timeout(node, CHUNK_TIME_MAX, request, |request| client.put_chunk(request)).await?;
        let receipt = convert::parse_put_response(answer).map_err(|source| PeerError::Malformed { node, source })?;
        receipt.map_err(|refusal| PeerError::Refused { node, refusal })
    }

    /// Fetches and verifies a chunk for a waiting client. Cancel safe.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn get(&self, node: NodeId, id: ChunkId) -> Result<Bytes, PeerError> {
        let (is_put, can_wait) = (false, false);
        let _permit = self.acquire_permit(node, is_put).await;
        self.fetch_chunk(node, id, can_wait, CHUNK_TIME_MAX).await
    }

    /// Like [`Self::get`], for background work. The other node applies its bandwidth cap, which takes time. Call
    /// [`super::BandwidthLimiter::acquire`] on this node first.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn get_in_background(&self, node: NodeId, id: ChunkId) -> Result<Bytes, PeerError> {
        let can_wait = true;
        self.fetch_chunk(node, id, can_wait, BACKGROUND_TIMEOUT).await
    }

    async fn fetch_chunk(
        &self,
        node: NodeId,
        id: ChunkId,
        can_wait: bool,
        time_max: Duration,
    ) -> Result<Bytes, PeerError> {
        let (mut client, header) = self.client_for(node)?;
        let request = convert::get_request(header, &id, can_wait);
        let answer = call_with_timeout(node, time_max, request, |request| client.get_chunk(request)).await?;
        let chunk = convert::parse_get_response(answer).map_err(|source| PeerError::Malformed { node, source })?;
        let sealed = chunk.map_err(|refusal| PeerError::Refused { node, refusal })?;
        if chunk_id(&sealed) == id { Ok(sealed) } else { Err(PeerError::DigestMismatch { node, id }) }
    }

    /// Returns each chunk's stored size as the node reports it, or `None` if it lacks the chunk. Takes at most [`HAVE_MAX`] ids.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn stored_sizes(&self, node: NodeId, ids: &[ChunkId]) -> Result<Vec<Option<u32>>, PeerError> {
        let ids = ids.get(..HAVE_MAX).unwrap_or(ids);
        let (mut client, header) = self.client_for(node)?;
        let request = convert::have_request(header, ids);
        let answer = call_with_timeout(node, QUERY_TIMEOUT, request, |request| client.have_chunks(request)).await?;
        convert::parse_have_response(ids.len(), answer).map_err(|source| PeerError::Malformed { node, source })
    }

    /// Makes the node read and verify these chunks. Returns which are good, and a receipt for the good ones. Takes at most
    /// [`CHALLENGE_CHUNKS_MAX`] ids.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn verify_chunks(
        &self,
        node: NodeId,
        ids: &[ChunkId],
    ) -> Result<(Vec<bool>, Option<ChunkReceipt>), PeerError> {
        let ids = ids.get(..CHALLENGE_CHUNKS_MAX).unwrap_or(ids);
        let (mut client, header) = self.client_for(node)?;
        let request = convert::verify_request(header, ids);
        let answer = call_with_timeout(node, READ_TIME_MAX, request, |request| client.verify_chunks(request)).await?;
        convert::parse_verify_response(ids.len(), answer).map_err(|source| PeerError::Malformed { node, source })
    }

    /// Requests proofs that a node has these chunks (`chunks::challenge`). The caller must compare them with the correct proofs.
    /// Takes at most [`CHALLENGE_CHUNKS_MAX`] ids.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn challenge(
        &self,
        node: NodeId,
        nonce: &[u8; 32],
        ids: &[ChunkId],
    ) -> Result<Vec<PossessionAnswer>, PeerError> {
        let ids = ids.get(..CHALLENGE_CHUNKS_MAX).unwrap_or(ids);
        let (mut client, header) = self.client_for(node)?;
        let request = convert::challenge_request(header, nonce, ids);
        let answer = call_with_timeout(node, READ_TIME_MAX, request, |request| client.challenge(request)).await?;
        convert::parse_challenge(ids.len(), answer).map_err(|source| PeerError::Malformed { node, source })
    }

    /// Requests a node's summary of the chunks that it holds.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn fetch_inventory(&self, node: NodeId) -> Result<ChunkInventory, PeerError> {
        let (mut client, header) = self.client_for(node)?;
        let request = convert::inventory_request(header);
        let answer = call_with_timeout(node, QUERY_TIMEOUT, request, |request| client.held(request)).await?;
        convert::parse_inventory(answer).map_err(|source| PeerError::Malformed { node, source })
    }

    /// The chunks that a node says it holds, in order of their ids, after `after`, at most `limit` (and [`LIST_MAX`]).
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn list_chunks(
        &self,
        node: NodeId,
        partition: Option<u8>,
        after: Option<ChunkId>,
        limit: usize,
    ) -> Result<Vec<ListedChunk>, PeerError> {
        let (mut client, header) = self.client_for(node)?;
        let request = convert::list_request(header, partition, after.as_ref(), limit.min(LIST_MAX));
        let answer = call_with_timeout(node, QUERY_TIMEOUT, request, |request| client.list_held(request)).await?;
        convert::parse_list_response(answer).map_err(|source| PeerError::Malformed { node, source })
    }

    /// Requests the list of chunks that a node has received for an open upload.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn fetch_upload_notes(&self, node: NodeId, upload: UploadId) -> Result<Vec<UploadChunkNote>, PeerError> {
        let (mut client, header) = self.client_for(node)?;
        let request = convert::notes_request(header, upload);
        let answer = call_with_timeout(node, QUERY_TIMEOUT, request, |request| client.upload_notes(request)).await?;
        convert::parse_notes_response(answer).map_err(|source| PeerError::Malformed { node, source })
    }
}

/// Makes one call, with a deadline that both sides know.
async fn call_with_timeout<M, T, F>(
    node: NodeId,
    time_max: Duration,
    message: M,
    send: impl FnOnce(Request<M>) -> F,
) -> Result<T, PeerError>
where
    F: Future<Output = Result<Response<T>, Status>>,
{
    let mut request = Request::new(message);
    request.set_timeout(time_max);
    match timeout(time_max, send(request)).await {
        Ok(Ok(response)) => Ok(response.into_inner()),
        Ok(Err(status)) => Err(match status.code() {
            Code::PermissionDenied
            | Code::Unauthenticated
            | Code::FailedPrecondition
            | Code::InvalidArgument
            | Code::Unimplemented => PeerError::Denied { node },
            Code::ResourceExhausted => PeerError::Refused { node, refusal: ChunkRefusal::Busy },
            _ => PeerError::Unreachable { node },
        }),
        Err(_) => Err(PeerError::Unreachable { node }),
    }
}
