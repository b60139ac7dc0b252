//! `plantao.peer.v1.ForwardService`: passes proposals and ReadIndex requests towards the leader, and answers Hello.

use plantao_proto::peer::v1::{ProposeManyRequest, ProposeManyResponse, ReadIndexRequest, ReadIndexResponse};
use plantao_proto::rpc::peer::{ForwardService, Reply, call};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plantao_proto::peer::v1 as wire;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use super::authorizer::{CallerNode, PeerAuthorizer};
use super::hello::respond_to_hello;
use super::streaming::{ResponseStream, respond_in_order, respond_in_order_abridged};
use crate::consensus::convert::{wire_propose_result, wire_read_index_result};
use crate::consensus::forward::proposal_batch::BATCH_PROPOSALS_MAX;
use crate::consensus::forward::{HOPS_MAX, NOT_FORWARDED};
use crate::consensus::{CallerConnection, Forwarder, ProposeError};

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

    async fn serve_proposals(&self, caller: CallerNode, request: ProposeManyRequest) -> Reply<ProposeManyResponse> {
        let ProposeManyRequest { header, envelopes } = request;
        let from = self.authorizer.authorize_call(caller, header.as_ref())?;
        if envelopes.len() > BATCH_PROPOSALS_MAX {
            return Err(Status::invalid_argument(format!(
                "{} proposals came in one message, and {BATCH_PROPOSALS_MAX} is the most; send them in several",
                envelopes.len()
            )));
        }
        let deadline = Instant::now() + PROPOSE_TIMEOUT;
        let proposing =
            envelopes.into_iter().map(|envelope| self.forwarder.serve_propose(from, envelope, NOT_FORWARDED, deadline));
        let answers = join_all(proposing).await.into_iter().map(|result| match result {
            // An error status would fail the whole batch, and an answer has no case for an envelope that does not decode.
            // `NotLeader` tells the sender what matters: this envelope was certainly not proposed.
            Err(ProposeError::Malformed(_)) => wire_propose_result(Err(ProposeError::NotLeader { leader: None })),
            result => wire_propose_result(result),
        });
        Ok(ProposeManyResponse { answers: answers.collect() })
    }

    async fn serve_read_index(&self, caller: CallerNode, request: ReadIndexRequest) -> Reply<ReadIndexResponse> {
        let ReadIndexRequest { header, hops } = request;
        let from = self.authorizer.authorize_call(caller, header.as_ref())?;
        check_hops(hops)?;
        let index = self.forwarder.serve_read_index(from, hops, Instant::now() + READ_TIMEOUT).await;
        Ok(wire_read_index_result(index))
    }

    async fn serve_hello(
        &self,
        caller: CallerNode,
        connection: &CallerConnection,
        request: wire::HelloRequest,
    ) -> Reply<wire::HelloResponse> {
        let from = self.authorizer.authorize_call(caller, request.header.as_ref())?;
        Ok(respond_to_hello(self.forwarder.consensus(), from, connection, request).await)
    }
}

fn check_hops(hops: u32) -> Reply<()> {
    if hops <= HOPS_MAX {
        return Ok(());
    }
    Err(Status::invalid_argument(format!(
        "the message was passed on {hops} times, and {HOPS_MAX} is the most; ask the leader itself"
    )))
}

impl ForwardService for PeerForwardService {
    async fn propose(&self, request: call::Propose) -> Reply<wire::ProposeResponse> {
        let from = self.authorizer.authorize(&request)?;
        let wire::ProposeRequest { envelope, hops, .. } = request.into_inner();
        check_hops(hops)?;
        let deadline = Instant::now() + PROPOSE_TIMEOUT;
        match self.forwarder.serve_propose(from, envelope, hops, deadline).await {
            Err(ProposeError::Malformed(error)) => Err(Status::invalid_argument(format!(
                "the proposal is not a whole envelope: {error}; use nodes of the same version"
            ))),
            result => Ok(wire_propose_result(result)),
        }
    }

    type ProposalsStream = ResponseStream<ProposeManyResponse>;

    async fn proposals(&self, request: call::Proposals) -> Reply<Self::ProposalsStream> {
        let caller = CallerNode::from_request(&request)?;
        let service = Arc::new(self.clone());
        Ok(respond_in_order(request.into_inner(), &self.stopping, move |request| {
            let service = Arc::clone(&service);
            async move { service.serve_proposals(caller, request).await }
        }))
    }

    async fn read_index(&self, request: call::ReadIndex) -> Reply<ReadIndexResponse> {
        let caller = CallerNode::from_request(&request)?;
        self.serve_read_index(caller, request.into_inner()).await
    }

    type ReadIndexesStream = ResponseStream<ReadIndexResponse>;

    async fn read_indexes(&self, request: call::ReadIndexes) -> Reply<Self::ReadIndexesStream> {
        let caller = CallerNode::from_request(&request)?;
        let service = Arc::new(self.clone());
        Ok(respond_in_order(request.into_inner(), &self.stopping, move |request| {
            let service = Arc::clone(&service);
            async move { service.serve_read_index(caller, request).await }
        }))
    }

    async fn hello(&self, request: call::Hello) -> Reply<wire::HelloResponse> {
        let caller = CallerNode::from_request(&request)?;
        let connection = CallerNode::connection(&request)?;
        self.serve_hello(caller, &connection, request.into_inner()).await
    }

    type HellosStream = ResponseStream<wire::HelloResponse>;

    async fn hellos(&self, request: call::Hellos) -> Reply<Self::HellosStream> {
        let caller = CallerNode::from_request(&request)?;
        let open = Arc::new((self.clone(), CallerNode::connection(&request)?));
        Ok(respond_in_order_abridged(request.into_inner(), &self.stopping, move |request| {
            let open = Arc::clone(&open);
            async move {
                let (service, connection) = &*open;
                service.serve_hello(caller, connection, request).await
            }
        }))
    }
}
