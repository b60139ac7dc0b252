//! `plantao.peer.v1.ForwardService`: passes proposals and ReadIndex requests towards the leader, and answers Hello.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::peer::ForwardService;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use super::authorizer::{CallerNode, PeerAuthorizer};
use super::streaming::{ResponseStream, respond_in_order, respond_in_order_abridged};
use crate::consensus::convert::{link_reports, wire_link_reports, wire_propose_result, wire_read_index_result};
use crate::consensus::forward::HOPS_MAX;
use crate::consensus::forward::proposal_batch::BATCH_PROPOSALS_MAX;
use crate::consensus::{CallerConnection, DiskFault, DiskSpace, Forwarder, ProposeError};
use plantao_node_store::storage::metadata::level::{LEVEL_FIRST, PROGRAM_VERSION};

/// Timeout for a forwarded proposal. A sender with a shorter deadline cancels the call itself.
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout for a forwarded ReadIndex request.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub struct PeerForwardService {
    authorizer: PeerAuthorizer,
    forwarder: Forwarder,
    stopping: CancellationToken,
}

impl PeerForwardService {
    /// Creates the service. Long-lived streams end when `stopping` is cancelled.
    pub fn new(authorizer: PeerAuthorizer, forwarder: Forwarder, stopping: CancellationToken) -> Self {
        Self { authorizer, forwarder, stopping }
    }

    async fn serve_proposals(
        &self,
        caller: CallerNode,
        request: wire::ProposeManyRequest,
    ) -> Result<wire::ProposeManyResponse, Status> {
        let wire::ProposeManyRequest { header, envelopes } = request;
        let from = self.authorizer.admit(caller, header.as_ref())?;
        if envelopes.len() > BATCH_PROPOSALS_MAX {
            return Err(Status::invalid_argument(format!(
                "{} proposals came in one message, and {BATCH_PROPOSALS_MAX} is the most; send them in several",
                envelopes.len()
            )));
        }
        let deadline = Instant::now() + PROPOSE_TIMEOUT;
        let proposing = envelopes.into_iter().map(|envelope| self.forwarder.serve_propose(from, envelope, 0, deadline));
        let answers = join_all(proposing).await.into_iter().map(|result| match result {
            // An envelope that this version cannot decode is not proposed, and does not affect the rest of the batch.
            Err(ProposeError::Malformed(_)) => wire_propose_result(Err(ProposeError::NotLeader { leader: None })),
            result => wire_propose_result(result),
        });
        Ok(wire::ProposeManyResponse { answers: answers.collect() })
    }

    async fn serve_read_index(
        &self,
        caller: CallerNode,
        request: wire::ReadIndexRequest,
    ) -> Result<wire::ReadIndexResponse, Status> {
        let wire::ReadIndexRequest { header, hops } = request;
        let from = self.authorizer.admit(caller, header.as_ref())?;
        check_hops(hops)?;
        let index = self.forwarder.serve_read(from, hops, Instant::now() + READ_TIMEOUT).await;
        Ok(wire_read_index_result(index))
    }

    async fn serve_hello(
        &self,
        caller: CallerNode,
        connection: &CallerConnection,
        mut request: wire::HelloRequest,
    ) -> Result<wire::HelloResponse, Status> {
        let from = self.authorizer.admit(caller, request.header.as_ref())?;
        let consensus = self.forwarder.consensus();
        consensus.round_trips().note_reported(from, request.round_trip_ms);
        let progress = request.header.as_mut().and_then(|header| header.standing.take());
        let is_active = !progress.as_ref().is_some_and(|progress| progress.suspended);
        let status = consensus.status();
        let hears_leader = status.leader.is_some();
        let rollback_detector = consensus.rollback_detector();
        let in_place = rollback_detector.committed_entry_at_caller_index(progress.as_ref()).await;
        let start_id = progress.as_ref().and_then(|progress| progress.start_ids.first().copied());
        let objection = rollback_detector.on_hello(from, progress, request.objection, connection, hears_leader).await;
        let start_unsaved = !rollback_detector.confirm_start(from, start_id).await;
        let chain = consensus.digest_comparer().compare_peer_digest(from, request.chain).await;
        let now = std::time::Instant::now();
        if is_active && objection.is_none() {
            consensus
                .reachability()
                .merge_reports(link_reports(request.links), consensus.round_trips().sent_at(from, now));
            if let Ok(source) = connection.from.parse() {
                consensus.reachability().note_source(from, source);
            }
        }
        Ok(wire::HelloResponse {
            node_id: consensus.node(),
            format_min: LEVEL_FIRST,
            format_max: consensus.levels().newest(),
            now_ms: consensus.clocks().now_ms(),
            leader_id: consensus.leader().unwrap_or(0),
            applied_index: consensus.progress().index,
            version: PROGRAM_VERSION.to_owned(),
            links: wire_link_reports(consensus.reachability().reports_for_peer(from, now)),
            low_on_room: consensus.disk_space().own() > DiskSpace::Enough,
            standing: rollback_detector.hello_report(hears_leader),
            objection,
            in_place,
            chain: chain.into(),
            verified_percent: consensus.verified_percent(consensus.node()),
            works_with: if status.is_leader() { rollback_detector.accepted_starts() } else { Vec::new() },
            start_unsaved,
            disk_fault: DiskFault::to_wire(consensus.disk_fault(consensus.node())).into(),
            writes_stall: status.is_leader() && consensus.are_writes_stalled(),
            gave_up_lead: consensus.gave_up_leadership(),
            round_trip_ms: consensus.round_trips().longest_own_ms(),
            only_relays: false,
            votes_late: consensus.votes_too_slowly(consensus.node()),
            low_on_memory: plantao_node_base::memory::is_memory_low(),
            steps: Vec::new(),
        })
    }
}

#[allow(clippy::result_large_err)]
fn check_hops(hops: u32) -> Result<(), Status> {
    if hops <= HOPS_MAX {
        return Ok(());
    }
    Err(Status::invalid_argument(format!(
        "the message was passed on {hops} times, and {HOPS_MAX} is the most; ask the leader itself"
    )))
}

impl ForwardService for PeerForwardService {
    async fn propose(&self, request: Request<wire::ProposeRequest>) -> Result<Response<wire::ProposeResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let wire::ProposeRequest { header, envelope, hops } = request.into_inner();
        let from = self.authorizer.admit(caller, header.as_ref())?;
        check_hops(hops)?;
        let deadline = Instant::now() + PROPOSE_TIMEOUT;
        match self.forwarder.serve_propose(from, envelope, hops, deadline).await {
            Err(ProposeError::Malformed(error)) => Err(Status::invalid_argument(format!(
                "the proposal is not a whole envelope: {error}; use nodes of the same version"
            ))),
            result => Ok(Response::new(wire_propose_result(result))),
        }
    }

    type ProposalsStream = ResponseStream<wire::ProposeManyResponse>;

    async fn proposals(
        &self,
        request: Request<Streaming<wire::ProposeManyRequest>>,
    ) -> Result<Response<Self::ProposalsStream>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let service = Arc::new(self.clone());
        Ok(respond_in_order(request.into_inner(), &self.stopping, move |request| {
            let service = Arc::clone(&service);
            async move { service.serve_proposals(caller, request).await }
        }))
    }

    async fn read_index(
        &self,
        request: Request<wire::ReadIndexRequest>,
    ) -> Result<Response<wire::ReadIndexResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        self.serve_read_index(caller, request.into_inner()).await.map(Response::new)
    }

    type ReadIndexesStream = ResponseStream<wire::ReadIndexResponse>;

    async fn read_indexes(
        &self,
        request: Request<Streaming<wire::ReadIndexRequest>>,
    ) -> Result<Response<Self::ReadIndexesStream>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let service = Arc::new(self.clone());
        Ok(respond_in_order(request.into_inner(), &self.stopping, move |request| {
            let service = Arc::clone(&service);
            async move { service.serve_read_index(caller, request).await }
        }))
    }

    async fn hello(&self, request: Request<wire::HelloRequest>) -> Result<Response<wire::HelloResponse>, Status> {
        let (caller, connection) = (CallerNode::from_request(&request)?, CallerNode::connection(&request)?);
        self.serve_hello(caller, &connection, request.into_inner()).await.map(Response::new)
    }

    type HellosStream = ResponseStream<wire::HelloResponse>;

    async fn hellos(
        &self,
        request: Request<Streaming<wire::HelloRequest>>,
    ) -> Result<Response<Self::HellosStream>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let open = Arc::new((self.clone(), CallerNode::connection(&request)?));
        Ok(respond_in_order_abridged(request.into_inner(), &self.stopping, move |request| {
            let open = Arc::clone(&open);
            async move { open.0.serve_hello(caller, &open.1, request).await }
        }))
    }
}
