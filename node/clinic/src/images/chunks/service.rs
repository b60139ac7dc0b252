//! `plantao.peer.v1.ChunkService`: serves this node's chunks to other nodes. `images::LocalChunks` and `chunks` decide
//! what the node stores and proves. This service has no keys.

use crate::images::chunks::convert;
use crate::images::chunks::convert::{ChunkRefusal, HAVE_MAX, Malformed};
use crate::images::{Bandwidth, LocalChunks};
use plantao_node_base::clock::SharedClock;
use plantao_node_raft::peer::{CallerNode, PeerAuthorizer};
use plantao_node_store::chunks::challenge::{self, CHALLENGE_CHUNKS_MAX};
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::peer::ChunkService;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::{Request, Response, Status};

/// Chunks in flight at once, for all peers together: at most 64 MiB of memory. A peer sends eight at a time.
const IN_FLIGHT_MAX: usize = 64;

/// Serves this node's chunks to its peers.
#[derive(Clone)]
pub struct PeerChunkService {
    authorizer: PeerAuthorizer,
    chunks: LocalChunks,
    clock: SharedClock,
    bandwidth: Bandwidth,
    in_flight: Arc<Semaphore>,
}

impl PeerChunkService {
    pub fn new(authorizer: PeerAuthorizer, chunks: LocalChunks, clock: SharedClock, bandwidth: Bandwidth) -> Self {
        Self { authorizer, chunks, clock, bandwidth, in_flight: Arc::new(Semaphore::new(IN_FLIGHT_MAX)) }
    }
}

fn malformed(error: Malformed) -> Status {
    Status::invalid_argument(format!("{error}; use nodes of the same version"))
}

fn no_store() -> Status {
    Status::unavailable("this node has no chunk directory; check its log")
}

fn busy() -> Status {
    Status::resource_exhausted("too many chunks are under way; ask again after a short pause")
}

impl ChunkService for PeerChunkService {
    async fn put_chunk(
        &self,
        request: Request<wire::PutChunkRequest>,
    ) -> Result<Response<wire::PutChunkResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::PutChunkRequest { header, chunk_id, sealed, upload_id, sequence } = request.into_inner();
        let from = self.authorizer.admit(caller, header.as_ref())?;
        let id = convert::chunk_id(&chunk_id).map_err(malformed)?;
        let of = convert::optional_upload(&upload_id, sequence).map_err(malformed)?;
        let Ok(_permit) = self.in_flight.try_acquire() else {
            return Ok(Response::new(convert::wire_put(Err(ChunkRefusal::Busy))));
        };
        self.bandwidth.charge(from, sealed.len() as u64);
        let kept = self.chunks.put(id, sealed, of).await;
        Ok(Response::new(convert::wire_put(kept.map_err(|error| convert::put_refusal(&error)))))
    }

    async fn get_chunk(
        &self,
        request: Request<wire::GetChunkRequest>,
    ) -> Result<Response<wire::GetChunkResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::GetChunkRequest { header, chunk_id, can_wait } = request.into_inner();
        let from = self.authorizer.admit(caller, header.as_ref())?;
        let id = convert::chunk_id(&chunk_id).map_err(malformed)?;
        let held = self.chunks.store().and_then(|store| store.directory().held(&id));
        let bytes = held.map_or(0, |held| u64::from(held.bytes));
        let _transfer = self.bandwidth.acquire_to_serve(from, bytes, can_wait).await.ok_or_else(busy)?;
        let _permit = self.in_flight.try_acquire().map_err(|_| busy())?;
        Ok(Response::new(convert::wire_get(self.chunks.get(id).await)))
    }

    async fn have_chunks(
        &self,
        request: Request<wire::HaveChunksRequest>,
    ) -> Result<Response<wire::HaveChunksResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::HaveChunksRequest { header, chunk_ids } = request.into_inner();
        self.authorizer.admit(caller, header.as_ref())?;
        let ids = convert::chunk_ids(&chunk_ids, HAVE_MAX).map_err(malformed)?;
        let directory = self.chunks.store().ok_or_else(no_store)?.directory();
        let stored = ids.iter().map(|id| directory.held(id).map_or(0, |held| held.bytes)).collect();
        Ok(Response::new(convert::wire_have(stored, directory.incarnation())))
    }

    async fn verify_chunks(
        &self,
        request: Request<wire::VerifyChunksRequest>,
    ) -> Result<Response<wire::VerifyChunksResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::VerifyChunksRequest { header, chunk_ids } = request.into_inner();
        self.authorizer.admit(caller, header.as_ref())?;
        let ids = convert::chunk_ids(&chunk_ids, CHALLENGE_CHUNKS_MAX).map_err(malformed)?;
        let _permit = self.in_flight.try_acquire().map_err(|_| busy())?;
        Ok(Response::new(convert::wire_verified(ids.len(), self.chunks.verify(&ids).await)))
    }

    async fn challenge(
        &self,
        request: Request<wire::ChallengeRequest>,
    ) -> Result<Response<wire::ChallengeResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::ChallengeRequest { header, nonce, chunk_ids } = request.into_inner();
        self.authorizer.admit(caller, header.as_ref())?;
        let nonce = convert::nonce(&nonce).map_err(malformed)?;
        let ids = convert::chunk_ids(&chunk_ids, CHALLENGE_CHUNKS_MAX).map_err(malformed)?;
        let store = self.chunks.store().ok_or_else(no_store)?;
        let _permit = self.in_flight.try_acquire().map_err(|_| busy())?;
        let answers = challenge::answer_challenge(store, nonce, ids).await;
        let answers = answers.map_err(|error| Status::invalid_argument(format!("{error}; split the request")))?;
        Ok(Response::new(convert::wire_challenged(answers)))
    }

    async fn held(&self, request: Request<wire::HeldRequest>) -> Result<Response<wire::HeldResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        self.authorizer.admit(caller, request.get_ref().header.as_ref())?;
        let report = self.chunks.held_report(self.clock.now()).await.ok_or_else(no_store)?;
        Ok(Response::new(convert::wire_held(&report)))
    }

    async fn list_held(
        &self,
        request: Request<wire::ListHeldRequest>,
    ) -> Result<Response<wire::ListHeldResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let request = request.into_inner();
        self.authorizer.admit(caller, request.header.as_ref())?;
        let (partition, after, limit) = convert::parse_list_query(&request).map_err(malformed)?;
        let listed = self.chunks.list(partition, after, limit, self.clock.now()).ok_or_else(no_store)?;
        Ok(Response::new(convert::wire_list(&listed)))
    }

    async fn upload_notes(
        &self,
        request: Request<wire::UploadNotesRequest>,
    ) -> Result<Response<wire::UploadNotesResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::UploadNotesRequest { header, upload_id } = request.into_inner();
        self.authorizer.admit(caller, header.as_ref())?;
        let upload = convert::upload_id(&upload_id).map_err(malformed)?;
        Ok(Response::new(convert::wire_notes(&self.chunks.notes().of_upload(upload))))
    }
}
