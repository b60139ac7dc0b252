//! Routes proposals and ReadIndex requests to the leader: locally, directly, or through another voter if the direct
//! link is cut. `handle` processes them on the leader, and the peer plane authorises the callers.
//!
//! ```text
//! direct:           this node ── hops 0 ──► leader
//! through a voter:  this node ── hops 0 ──► another voter ── hops 1 ──► leader          never further
//! ```
//! `hops` counts how often a request was already forwarded, so its origin always sends 0.
//!
//! A node may send a proposal several times and over several routes, because the request id makes duplicates harmless.
//! It must remember whether the leader may have accepted any copy. In that case the outcome is *unknown*, never "not
//! done".

pub mod proposal_batch;

use std::collections::BTreeMap;
use std::error::Error;
use std::iter::successors;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::forward::proposal_batch::{BatchResult, NoResponse, ProposalBatcher};
use crate::consensus::hello::versions::fetch_versions;
use crate::consensus::links::call_pool::{CallPool, OpenResult, StreamingMethod};
use crate::locked::Locked as _;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_net::transport::{ConnectError, MESSAGE_BYTES_MAX};
use plantao_node_types::RequestId;
use plantao_node_types::cbor::DecodeError;
use plantao_node_types::planted::{Bug, planted};
use plantao_proto::peer::v1 as wire;
use plantao_proto::peer::v1::forward_service_client::ForwardServiceClient;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

use super::convert::{self, LocalIdentity};
use super::handle::Consensus;
use super::read_index::{ReadIndexBatcher, ReadIndexError};
use super::types::{ApplyResponse, ProposeError};
use crate::transport::{Lane, PeerChannels};
use plantao_node_base::entropy::{SharedEntropy, random};

/// The `hops` of a request that comes from its origin.
pub const NOT_FORWARDED: u32 = 0;
/// Maximum number of intermediate nodes that may forward a request.
pub const HOPS_MAX: u32 = 1;
/// First pause between two rounds of attempts. The pause doubles after each round.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// How long a failed direct link is skipped while another route works.
const CUT_LINK_TTL: Duration = Duration::from_secs(5);
/// Timeout of one shared ReadIndex round. Each reader also has its own deadline.
const READ_ROUND_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a forwarded proposal has no outcome.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ForwardError {
    /// Certainly not proposed: no leader was found before the deadline. Retry later.
    #[error("no leader can be reached")]
    NoLeader,
    /// Certainly not proposed: too many proposals are in flight. Retry later.
    #[error("too many proposals are under way")]
    Busy,
    /// Certainly not proposed: the bytes are not a valid envelope. A retry cannot succeed.
    #[error("the proposal is not a whole envelope")]
    Malformed(#[source] DecodeError),
    /// The envelope may have been proposed. Retry with the same request id, and never assume that it had no effect.
    #[error("it is not known whether the proposal takes effect")]
    Unknown,
}

/// Routes this node's requests, and those that other nodes send through it, to the leader. Cheap to clone.
#[derive(Clone)]
pub struct Forwarder {
    router: LeaderRouter,
    read_index_batcher: Arc<ReadIndexBatcher>,
    entropy: SharedEntropy,
}

/// Tries each route to the leader once.
#[derive(Clone)]
struct LeaderRouter {
    peer_client: ForwardClient,
    /// One batcher for each called node.
    batchers: Arc<Mutex<BTreeMap<u64, Arc<ProposalBatcher>>>>,
    cut_link: Arc<Mutex<Option<CutLink>>>,
}

/// A leader that this node cannot reach directly.
#[derive(Clone, Copy, Debug)]
struct CutLink {
    leader: u64,
    /// Requests go through other voters until this time.
    until: Instant,
}

/// The open calls that carry this node's own requests to one peer.
#[derive(Default)]
struct ForwardCallPools {
    proposals: CallPool<ProposalStream>,
    reads: CallPool<ReadIndexStream>,
}

/// Makes one call to one peer, without retries.
#[derive(Clone)]
struct ForwardClient {
    consensus: Consensus,
    identity: LocalIdentity,
    channels: PeerChannels,
}

type GrpcClient = ForwardServiceClient<Channel>;

/// The streaming call that carries batches of proposals.
#[derive(Clone)]
struct ProposalStream {
    client: GrpcClient,
}

impl StreamingMethod for ProposalStream {
    type Request = wire::ProposeManyRequest;
    type Response = wire::ProposeManyResponse;
    type CallState = ();

    async fn open_stream(mut self, requests: ReceiverStream<Self::Request>) -> OpenResult<Self::Response> {
        self.client.proposals(requests).await
    }
}

/// The streaming call that carries ReadIndex requests.
#[derive(Clone)]
struct ReadIndexStream {
    client: GrpcClient,
}

impl StreamingMethod for ReadIndexStream {
    type Request = wire::ReadIndexRequest;
    type Response = wire::ReadIndexResponse;
    type CallState = ();

    async fn open_stream(mut self, requests: ReceiverStream<Self::Request>) -> OpenResult<Self::Response> {
        self.client.read_indexes(requests).await
    }
}

#[derive(Clone)]
enum LeaderRequest {
    Propose(Bytes),
    Read,
}

enum LeaderResponse {
    Applied(ApplyResponse),
    Index(u64),
}

/// Why one route gave no answer.
enum RouteError {
    /// The called node responded with an error.
    Proposal(ProposeError),
    Read(ReadIndexError),
    /// The called node was unreachable or did not respond. `may_have_arrived` is true if it may have received the request.
    Unanswered {
        may_have_arrived: bool,
    },
}

/// The request certainly did not reach the called node.
const NOT_SENT: RouteError = RouteError::Unanswered { may_have_arrived: false };
/// The called node may have received the request.
const MAYBE_SENT: RouteError = RouteError::Unanswered { may_have_arrived: true };

type RouteResult = Result<LeaderResponse, RouteError>;

impl Forwarder {
    /// `identity` identifies this node, and `entropy` adds jitter to retries.
    pub fn new(consensus: Consensus, identity: LocalIdentity, channels: PeerChannels, entropy: SharedEntropy) -> Self {
        let peer_client = ForwardClient { consensus, identity, channels };
        let router = LeaderRouter { peer_client, batchers: Arc::default(), cut_link: Arc::default() };
        let read_index_batcher = ReadIndexBatcher::start({
            let router = router.clone();
            move || {
                let router = router.clone();
                Box::pin(async move {
                    let deadline = Instant::now() + READ_ROUND_TIMEOUT;
                    read_index_in(router.send_to_leader(&LeaderRequest::Read, deadline).await)
                })
            }
        });
        Self { router, read_index_batcher: Arc::new(read_index_batcher), entropy }
    }

    /// The node's own Raft handle.
    pub fn consensus(&self) -> &Consensus {
        &self.router.peer_client.consensus
    }

    /// Whether the member `node` responds now. This node itself always counts as responding.
    pub async fn is_responding(&self, node: u64) -> bool {
        let ForwardClient { consensus, identity, channels } = &self.router.peer_client;
        let Some(member) = consensus.member(node) else { return false };
        let targets = vec![(node, member.peer_address)];
        node == identity.node
            || !fetch_versions(targets, *identity, consensus.levels().newest_level(), channels).await.is_empty()
    }

    /// Proposes an encoded envelope on the leader, wherever that is, and waits for the outcome. Retries through elections until
    /// the deadline. Dropping the future leaves the outcome unknown.
    ///
    /// # Errors
    /// See [`ForwardError`].
    pub fn propose(&self, envelope: Bytes, deadline: Instant) -> BoxFuture<'_, Result<ApplyResponse, ForwardError>> {
        Box::pin(async move {
            // Validate locally, because a remote node's refusal could not be told apart from other failures.
            self.router.peer_client.consensus.validate_envelope(&envelope).map_err(ForwardError::Malformed)?;
            let mut request = LeaderRequest::Propose(envelope);
            let mut may_be_proposed = false;
            let mut pause = PAUSE_MIN;
            loop {
                match self.router.send_to_leader(&request, deadline).await {
                    Ok(LeaderResponse::Applied(applied)) => {
                        self.consensus().record_own_commit(&applied);
                        return Ok(applied);
                    }
                    Err(RouteError::Proposal(ProposeError::Malformed(error))) => {
                        return Err(ForwardError::Malformed(error));
                    }
                    Err(RouteError::Proposal(ProposeError::Busy)) if !may_be_proposed => {
                        return Err(ForwardError::Busy);
                    }
                    // A proposal never gets a read index as its response. If it did, its outcome would be unknown too.
                    Err(
                        RouteError::Proposal(ProposeError::Unknown) | RouteError::Unanswered { may_have_arrived: true },
                    )
                    | Ok(LeaderResponse::Index(_)) => {
                        may_be_proposed = true;
                        request = self.plant_unknown_outcome_bugs(request)?;
                    }
                    // This attempt certainly proposed nothing, so retry.
                    Err(
                        RouteError::Proposal(ProposeError::NotLeader { .. } | ProposeError::Busy)
                        | RouteError::Read(_)
                        | RouteError::Unanswered { may_have_arrived: false },
                    ) => {}
                }
                if !self.back_off(&mut pause, deadline).await {
                    return Err(if may_be_proposed { ForwardError::Unknown } else { ForwardError::NoLeader });
                }
            }
        })
    }

    /// Plants the two bugs that mishandle an unknown outcome. In a build that ships, it returns the request unchanged.
    fn plant_unknown_outcome_bugs(&self, request: LeaderRequest) -> Result<LeaderRequest, ForwardError> {
        if planted(Bug::LostIsNotDone) {
            return Err(ForwardError::NoLeader);
        }
        if !planted(Bug::RetryUnderNewId) {
            return Ok(request);
        }
        let LeaderRequest::Propose(envelope) = &request else { return Ok(request) };
        let id = RequestId::from_bytes(random(&*self.entropy));
        let renamed = self.router.peer_client.consensus.state_machine().with_request_id(envelope, id);
        Ok(renamed.map_or(request, |envelope| LeaderRequest::Propose(envelope.into())))
    }

    /// Asks the leader for the index that a linearizable read on this node must wait for. Concurrent readers share one request.
    /// Retries through elections until the deadline. Cancel safe.
    ///
    /// # Errors
    /// The [`ReadIndexError`] of the last attempt.
    pub fn read_index(&self, deadline: Instant) -> BoxFuture<'_, Result<u64, ReadIndexError>> {
        Box::pin(async move {
            let mut pause = PAUSE_MIN;
            loop {
                let error = match timeout_at(deadline, self.read_index_batcher.fetch_read_index()).await {
                    Ok(Ok(index)) => return Ok(index),
                    Ok(Err(error @ (ReadIndexError::Busy | ReadIndexError::Stopped))) => return Err(error),
                    Ok(Err(error)) => error,
                    Err(_) => return Err(ReadIndexError::Unreachable),
                };
                if !self.back_off(&mut pause, deadline).await {
                    return Err(error);
                }
            }
        })
    }

    /// Sleeps with exponential backoff, or returns `false` if the pause would reach the deadline. Half of each pause is random,
    /// so that callers do not all retry together.
    async fn back_off(&self, pause: &mut Duration, deadline: Instant) -> bool {
        let [jitter] = random::<1>(&*self.entropy);
        let until = Instant::now() + *pause / 2 + *pause / 2 * u32::from(jitter) / 256;
        if until >= deadline {
            return false;
        }
        sleep_until(until).await;
        *pause = (*pause * 2).min(PAUSE_MAX);
        true
    }

    /// Serves a proposal from node `from` that has already passed `hops` intermediate nodes.
    pub async fn serve_propose(
        &self,
        from: u64,
        envelope: Bytes,
        hops: u32,
        deadline: Instant,
    ) -> Result<ApplyResponse, ProposeError> {
        match self.router.serve_or_forward(from, &LeaderRequest::Propose(envelope), hops, deadline).await {
            Ok(LeaderResponse::Applied(applied)) => Ok(applied),
            Err(RouteError::Proposal(error)) => Err(error),
            Err(RouteError::Unanswered { may_have_arrived: false }) => Err(ProposeError::NotLeader { leader: None }),
            Ok(LeaderResponse::Index(_))
            | Err(RouteError::Read(_) | RouteError::Unanswered { may_have_arrived: true }) => {
                Err(ProposeError::Unknown)
            }
        }
    }

    /// Serves a ReadIndex request from node `from` that has already passed `hops` intermediate nodes.
    pub async fn serve_read_index(&self, from: u64, hops: u32, deadline: Instant) -> Result<u64, ReadIndexError> {
        let index = read_index_in(self.router.serve_or_forward(from, &LeaderRequest::Read, hops, deadline).await)?;
        // The caller will wait for this index, so send the commit index without delay.
        self.consensus().pacer.release_commit_index();
        Ok(index)
    }
}

impl LeaderRouter {
    async fn serve_locally(&self, request: &LeaderRequest, deadline: Instant) -> RouteResult {
        match request {
            LeaderRequest::Propose(envelope) => {
                let applied = self.peer_client.consensus.propose(envelope.clone(), deadline).await;
                applied.map(LeaderResponse::Applied).map_err(RouteError::Proposal)
            }
            LeaderRequest::Read => match timeout_at(deadline, self.peer_client.consensus.read_index()).await {
                Ok(index) => index.map(LeaderResponse::Index).map_err(RouteError::Read),
                Err(_) => Err(RouteError::Read(ReadIndexError::NoQuorum)),
            },
        }
    }

    /// Sends the request to the current leader, and stops waiting as soon as the leader changes.
    async fn send_to_leader(&self, request: &LeaderRequest, deadline: Instant) -> RouteResult {
        let leader = match self.peer_client.consensus.leader() {
            Some(leader) => leader,
            None => {
                let wait_deadline = deadline.min(Instant::now() + PAUSE_MAX);
                let leader = self.peer_client.consensus.wait_for_leader(wait_deadline).await;
                leader.ok_or(NOT_SENT)?
            }
        };
        if leader == self.peer_client.identity.node {
            return self.serve_locally(request, deadline).await;
        }
        tokio::select! {
            biased;
            answer = self.send_to_remote_leader(leader, request, deadline) => answer,
            // The old leader may have appended the entry, and the new leader may still commit it.
            Some(_) = self.peer_client.consensus.wait_for_leader_except(Some(leader)) => Err(MAYBE_SENT),
        }
    }

    /// Tries the direct link to the leader, then each other voter as an intermediate node.
    async fn send_to_remote_leader(&self, leader: u64, request: &LeaderRequest, deadline: Instant) -> RouteResult {
        // After this timeout, a leader that is only slow receives a duplicate, which is harmless.
        let route_timeout = self.peer_client.route_timeout();
        let call = |node| self.call_node(node, request, NOT_FORWARDED, deadline.min(Instant::now() + route_timeout));
        let mut may_have_arrived = false;
        if !self.is_direct_link_cut(leader) {
            match call(leader).await {
                Err(RouteError::Unanswered { may_have_arrived: arrived }) => may_have_arrived = arrived,
                answer => {
                    *self.cut_link.locked() = None;
                    return answer;
                }
            }
            let cut_link = CutLink { leader, until: Instant::now() + CUT_LINK_TTL };
            *self.cut_link.locked() = Some(cut_link);
        }
        let voters: Vec<u64> = self.peer_client.consensus.status().voter_ids().collect();
        for via in voters.into_iter().filter(|voter| *voter != leader && *voter != self.peer_client.identity.node) {
            match call(via).await {
                Err(RouteError::Unanswered { may_have_arrived: arrived }) => may_have_arrived |= arrived,
                // This voter cannot reach the leader either, or the leader changed. Keep `may_have_arrived`: a copy may have arrived.
                Err(RouteError::Proposal(ProposeError::NotLeader { .. })) => {}
                Err(RouteError::Read(ReadIndexError::NotLeader { .. } | ReadIndexError::Unreachable)) => {}
                // The leader refused only this copy, and may still commit the earlier one.
                Err(RouteError::Proposal(ProposeError::Busy)) if may_have_arrived => {
                    return Err(RouteError::Unanswered { may_have_arrived });
                }
                answer => return answer,
            }
        }
        // No other route works either, so the next attempt tries the direct link again.
        *self.cut_link.locked() = None;
        Err(RouteError::Unanswered { may_have_arrived })
    }

    /// Serves another node's request here, or forwards it to the leader at most once.
    async fn serve_or_forward(&self, from: u64, request: &LeaderRequest, hops: u32, deadline: Instant) -> RouteResult {
        let answer = self.serve_locally(request, deadline).await;
        let leader = match &answer {
            Err(RouteError::Proposal(ProposeError::NotLeader { leader }))
            | Err(RouteError::Read(ReadIndexError::NotLeader { leader })) => *leader,
            _ => None,
        };
        match leader {
            Some(leader) if hops < HOPS_MAX && leader != from && leader != self.peer_client.identity.node => {
                match self.call_node(leader, request, hops + 1, deadline).await {
                    // Return `NotLeader` with the leader that this node knows. The caller's next attempt finds out whether that
                    // leader is reachable.
                    Err(RouteError::Unanswered { may_have_arrived: false }) => answer,
                    response => response,
                }
            }
            _ => answer,
        }
    }

    fn is_direct_link_cut(&self, leader: u64) -> bool {
        self.cut_link.locked().is_some_and(|cut| cut.leader == leader && Instant::now() < cut.until)
    }

    async fn call_node(&self, node: u64, request: &LeaderRequest, hops: u32, deadline: Instant) -> RouteResult {
        match request {
            // Only this node's own proposals are batched. Forwarded proposals are rare, and each has its own deadline.
            LeaderRequest::Propose(envelope) if hops == NOT_FORWARDED => {
                let result = timeout_at(deadline, self.proposal_batcher(node).propose(envelope.clone())).await;
                match result.unwrap_or(Err(NoResponse { may_have_arrived: true })) {
                    Ok(answer) => answer.map(LeaderResponse::Applied).map_err(RouteError::Proposal),
                    Err(NoResponse { may_have_arrived }) => Err(RouteError::Unanswered { may_have_arrived }),
                }
            }
            LeaderRequest::Read if hops == NOT_FORWARDED => {
                timeout_at(deadline, self.peer_client.read_index(node)).await.unwrap_or(Err(MAYBE_SENT))
            }
            request => self.peer_client.call_node(node, request, hops, deadline).await,
        }
    }

    /// Returns the batcher for `node`. Batchers are never removed, but only members are called, so there are few.
    fn proposal_batcher(&self, node: u64) -> Arc<ProposalBatcher> {
        let mut batchers = self.batchers.locked();
        let batcher = batchers.entry(node).or_insert_with(|| {
            let peer_client = self.peer_client.clone();
            Arc::new(ProposalBatcher::start(move |envelopes| {
                let peer_client = peer_client.clone();
                Box::pin(async move { peer_client.propose_many(node, envelopes).await })
            }))
        });
        Arc::clone(batcher)
    }
}

impl ForwardClient {
    /// Timeout of one route. The request and its response take one round trip, and the leader may need two more.
    fn route_timeout(&self) -> Duration {
        self.consensus.timers().election_max() * 2 + self.consensus.round_trips().longest() * 3
    }

    fn forward_client(&self, node: u64) -> Option<(GrpcClient, Arc<ForwardCallPools>)> {
        let member = self.consensus.member(node)?;
        let (channel, calls) = self.channels.channel_with_state(node, &member.peer_address, Lane::Forward).ok()?;
        Some((GrpcClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX), calls))
    }

    async fn propose_many(&self, node: u64, envelopes: Vec<Bytes>) -> BatchResult {
        let (client, calls) = self.forward_client(node).ok_or(NoResponse { may_have_arrived: false })?;
        let request = wire::ProposeManyRequest { header: Some(self.identity.header(node)), envelopes };
        match timeout(self.route_timeout(), calls.proposals.send_request(ProposalStream { client }, request)).await {
            Ok(Ok(response)) => Ok(response.answers.into_iter().map(convert::parse_propose_result).collect()),
            Ok(Err(status)) => Err(NoResponse { may_have_arrived: !was_never_proposed(&status) }),
            Err(_) => Err(NoResponse { may_have_arrived: true }),
        }
    }

    async fn read_index(&self, node: u64) -> RouteResult {
        let (client, calls) = self.forward_client(node).ok_or(NOT_SENT)?;
        let request = wire::ReadIndexRequest { header: Some(self.identity.header(node)), hops: NOT_FORWARDED };
        let response = calls.reads.send_request(ReadIndexStream { client }, request).await.map_err(route_error)?;
        convert::parse_read_index_result(response).map(LeaderResponse::Index).map_err(RouteError::Read)
    }

    async fn call_node(&self, node: u64, request: &LeaderRequest, hops: u32, deadline: Instant) -> RouteResult {
        let (mut client, _) = self.forward_client(node).ok_or(NOT_SENT)?;
        let header = Some(self.identity.header(node));
        match request {
            LeaderRequest::Propose(envelope) => {
                let message = wire::ProposeRequest { header, envelope: envelope.clone(), hops };
                let response = call_until(deadline, message, |call| client.propose(call)).await?;
                convert::parse_propose_result(response).map(LeaderResponse::Applied).map_err(RouteError::Proposal)
            }
            LeaderRequest::Read => {
                let message = wire::ReadIndexRequest { header, hops };
                let response = call_until(deadline, message, |call| client.read_index(call)).await?;
                convert::parse_read_index_result(response).map(LeaderResponse::Index).map_err(RouteError::Read)
            }
        }
    }
}

fn read_index_in(result: RouteResult) -> Result<u64, ReadIndexError> {
    match result {
        Ok(LeaderResponse::Index(index)) => Ok(index),
        Err(RouteError::Read(error)) => Err(error),
        Ok(LeaderResponse::Applied(_)) | Err(RouteError::Proposal(_) | RouteError::Unanswered { .. }) => {
            Err(ReadIndexError::Unreachable)
        }
    }
}

/// Makes one unary call, and tells the called node the deadline.
async fn call_until<M, T, F>(deadline: Instant, message: M, call: impl FnOnce(Request<M>) -> F) -> Result<T, RouteError>
where
    F: Future<Output = Result<Response<T>, Status>>,
{
    let mut request = Request::new(message);
    request.set_timeout(deadline.saturating_duration_since(Instant::now()));
    timeout_at(deadline, call(request)).await.map_err(|_| MAYBE_SENT)?.map(Response::into_inner).map_err(route_error)
}

#[allow(clippy::needless_pass_by_value)]
fn route_error(status: Status) -> RouteError {
    RouteError::Unanswered { may_have_arrived: !was_never_proposed(&status) }
}

/// Whether a call that failed with `status` certainly proposed nothing, because it was refused on arrival or never sent.
fn was_never_proposed(status: &Status) -> bool {
    use Code::{FailedPrecondition, InvalidArgument, PermissionDenied, Unauthenticated, Unimplemented};
    let is_refused = matches!(
        status.code(),
        FailedPrecondition | PermissionDenied | Unauthenticated | InvalidArgument | Unimplemented
    );
    is_refused || successors(status.source(), |&error| error.source()).any(<dyn Error>::is::<ConnectError>)
}
