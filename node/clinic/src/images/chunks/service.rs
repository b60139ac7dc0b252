//! `plantao.peer.v1.ChunkService`: serves this node's chunks to other nodes. `images::LocalChunks` and `chunks` decide
//! what the node stores and proves. This service has no keys.

use crate::images::chunks::convert;
use crate::images::chunks::convert::{ChunkRefusal, HAVE_MAX, MalformedMessage};
use crate::images::{BandwidthLimiter, LocalChunks};
use plantao_node_base::clock::SharedClock;
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_store::chunks::challenge::{self, CHALLENGE_CHUNKS_MAX};
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::peer::{ChunkService, Reply, call};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::Status;

/// Chunks in flight at once, for all peers together: at most 64 MiB of memory. A peer sends eight at a time.
const IN_FLIGHT_MAX: usize = 64;

/// Serves this node's chunks to its peers.
#[derive(Clone)]
pub struct PeerChunkService {
    authorizer: PeerAuthorizer,
    chunks: LocalChunks,
    clock: SharedClock,
    bandwidth: BandwidthLimiter,
    in_flight: Arc<Semaphore>,
}

impl PeerChunkService {
    pub fn new(
        authorizer: PeerAuthorizer,
        chunks: LocalChunks,
        clock: SharedClock,
        bandwidth: BandwidthLimiter,
    ) -> Self {
        Self { authorizer, chunks, clock, bandwidth, in_flight: Arc::new(Semaphore::new(IN_FLIGHT_MAX)) }
    }
}

impl From<MalformedMessage> for Status {
    fn from(error: MalformedMessage) -> Self {
        Self::invalid_argument(format!("{error}; use nodes of the same version"))
    }
}

fn no_store_status() -> Status {
    Status::unavailable("this node has no chunk directory; check its log")
}

fn busy_status() -> Status {
    Status::resource_exhausted("too many chunks are under way; ask again after a short pause")
}

impl ChunkService for PeerChunkService {
    async fn put_chunk(&self, request: call::PutChunk) -> Reply<wire::PutChunkResponse> {
        let from = self.authorizer.authorize(&request)?;
        let wire::PutChunkRequest { chunk_id, sealed, upload_id, sequence, .. } = request.into_inner();
        let id = convert::parse_chunk_id(&chunk_id)?;
        let of = convert::parse_upload_position(&upload_id, sequence)?;
        let Ok(_permit) = self.in_flight.try_acquire() else {
            return Ok(convert::put_response(Err(ChunkRefusal::Busy)));
        };
        self.bandwidth.charge_received(from, sealed.len() as u64);
        let kept = self.chunks.put(id, sealed, of).await;
        Ok(convert::put_response(kept.map_err(|error| convert::refusal_for_store_error(&error))))
    }

    async fn get_chunk(&self, request: call::GetChunk) -> Reply<wire::GetChunkResponse> {
        let from = self.authorizer.authorize(&request)?;
        let wire::GetChunkRequest { chunk_id, can_wait, .. } = request.into_inner();
        let id = convert::parse_chunk_id(&chunk_id)?;
        let held = self.chunks.store().and_then(|store| store.directory().find_in_index(&id));
        let bytes = held.map_or(0, |held| u64::from(held.bytes));
        let _transfer = self.bandwidth.acquire_to_serve(from, bytes, can_wait).await.ok_or_else(busy_status)?;
        let _permit = self.in_flight.try_acquire().map_err(|_| busy_status())?;
        Ok(convert::get_response(self.chunks.get(id).await))
    }

    async fn have_chunks(&self, request: call::HaveChunks) -> Reply<wire::HaveChunksResponse> {
        self.authorizer.authorize(&request)?;
        let wire::HaveChunksRequest { chunk_ids, .. } = request.into_inner();
        let ids = convert::parse_chunk_ids(&chunk_ids, HAVE_MAX)?;
        let directory = self.chunks.store().ok_or_else(no_store_status)?.directory();
        let stored = ids.iter().map(|id| directory.find_in_index(id).map_or(0, |held| held.bytes)).collect();
        Ok(convert::have_response(stored, directory.incarnation()))
    }

    async fn verify_chunks(&self, request: call::VerifyChunks) -> Reply<wire::VerifyChunksResponse> {
        self.authorizer.authorize(&request)?;
        let wire::VerifyChunksRequest { chunk_ids, .. } = request.into_inner();
        let ids = convert::parse_chunk_ids(&chunk_ids, CHALLENGE_CHUNKS_MAX)?;
        let _permit = self.in_flight.try_acquire().map_err(|_| busy_status())?;
        Ok(convert::verify_response(ids.len(), self.chunks.verify_chunks(&ids).await))
    }

    async fn challenge(&self, request: call::Challenge) -> Reply<wire::ChallengeResponse> {
        self.authorizer.authorize(&request)?;
        let wire::ChallengeRequest { nonce, chunk_ids, .. } = request.into_inner();
        let nonce = convert::parse_nonce(&nonce)?;
        let ids = convert::parse_chunk_ids(&chunk_ids, CHALLENGE_CHUNKS_MAX)?;
        let store = self.chunks.store().ok_or_else(no_store_status)?;
        let _permit = self.in_flight.try_acquire().map_err(|_| busy_status())?;
        let answers = challenge::answer_challenge(store, nonce, ids).await;
        let answers = answers.map_err(|error| Status::invalid_argument(format!("{error}; split the request")))?;
        Ok(convert::challenge_response(answers))
    }

    async fn held(&self, request: call::Held) -> Reply<wire::HeldResponse> {
        self.authorizer.authorize(&request)?;
        let report = self.chunks.inventory(self.clock.now()).await.ok_or_else(no_store_status)?;
        Ok(convert::inventory_to_wire(&report))
    }

    async fn list_held(&self, request: call::ListHeld) -> Reply<wire::ListHeldResponse> {
        self.authorizer.authorize(&request)?;
        let request = request.into_inner();
        let (partition, after, limit) = convert::parse_list_query(&request)?;
        let listed = self.chunks.list_chunks(partition, after, limit, self.clock.now()).ok_or_else(no_store_status)?;
        Ok(convert::list_response(&listed))
    }

    async fn upload_notes(&self, request: call::UploadNotes) -> Reply<wire::UploadNotesResponse> {
        self.authorizer.authorize(&request)?;
        let wire::UploadNotesRequest { upload_id, .. } = request.into_inner();
        let upload = convert::parse_upload_id(&upload_id)?;
        Ok(convert::notes_response(&self.chunks.upload_notes().chunks_of(upload)))
    }
}
