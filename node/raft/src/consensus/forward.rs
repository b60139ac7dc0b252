//! Routes proposals and ReadIndex requests to the leader: locally, directly, or through another voter if the direct
//! link is cut. `handle` processes them on the leader, and the peer plane authorises the callers.
//!
//! ```text
//! hops 0: this node ─► leader                  hops 1: this node ─► another voter ─► leader         never further
//! ```
//! A node may send a proposal several times and over several routes, because the request id makes duplicates harmless.
//! It must remember whether the leader may have accepted any copy. In that case the outcome is *unknown*, never "not
//! done".

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_client_core::transport::{ConnectError, MESSAGE_BYTES_MAX};
use plantao_domain::planted::{Bug, planted};
use plantao_domain::{RequestId, codec};
use plantao_proto::peer::v1 as wire;
use plantao_proto::peer::v1::forward_service_client::ForwardServiceClient;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status, Streaming};

use super::convert::{self, Affiliation};
use super::handle::{Consensus, NotApplied, ProposeError, check};
use super::proposal_batch::{Answers, Lost, ProposalBatcher};
use super::read_index::{ReadError, ReadRounds};
use super::state_machine::Progress;
use super::types::Applied;
use crate::consensus::links::open_call::{Method, OpenCalls};
use crate::consensus::links::programs::ask_programs;
use crate::transport::{Lane, PeerChannels};
use plantao_node_base::entropy::{SharedEntropy, random};

/// Maximum number of intermediate nodes that may forward a request.
pub const HOPS_MAX: u32 = 1;
/// First pause between two rounds of attempts. The pause doubles after each round.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// How long a failed direct link is skipped while another route works.
const CUT_FOR: Duration = Duration::from_secs(5);
/// Timeout of one shared ReadIndex round. Each reader also has its own deadline.
const READ_ROUND: Duration = Duration::from_secs(5);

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
    Malformed(#[source] codec::DecodeError),
    /// The envelope may have been proposed. Retry with the same request id, and never assume that it had no effect.
    #[error("it is not known whether the proposal takes effect")]
    Unknown,
}

/// Why this node cannot serve a linearizable read now. A read changes nothing, so a retry is safe.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LinearizeError {
    /// No leader confirmed an index.
    #[error("the leader did not confirm the read")]
    NoIndex(#[source] ReadError),
    /// This node is too far behind.
    #[error("this node has not caught up in time")]
    Behind(#[source] NotApplied),
}

/// Routes this node's requests, and those that other nodes send through it, to the leader. Cheap to clone.
#[derive(Clone)]
pub struct Forwarder {
    way: LeaderRouter,
    rounds: Arc<ReadRounds>,
    entropy: SharedEntropy,
}

/// Tries each route to the leader once.
#[derive(Clone)]
struct LeaderRouter {
    line: PeerCaller,
    /// One batcher for each called node.
    batchers: Arc<Mutex<BTreeMap<u64, Arc<ProposalBatcher>>>>,
    /// The leader that this node cannot reach directly, and until when requests go through other voters instead.
    cut: Arc<Mutex<Option<(u64, Instant)>>>,
}

/// The open calls that carry this node's own requests to one peer.
#[derive(Default)]
struct Calls {
    proposals: OpenCalls<Proposals>,
    reads: OpenCalls<ReadIndexes>,
}

/// Makes one call to one peer, without retries.
#[derive(Clone)]
struct PeerCaller {
    consensus: Consensus,
    us: Affiliation,
    channels: PeerChannels,
}

type Client = ForwardServiceClient<Channel>;

/// The streaming call that carries batches of proposals.
#[derive(Clone)]
struct Proposals(Client);

impl Method for Proposals {
    type Request = wire::ProposeManyRequest;
    type Answer = wire::ProposeManyResponse;
    type Memory = ();

    async fn in_turn(
        mut self,
        requests: ReceiverStream<wire::ProposeManyRequest>,
    ) -> Result<Response<Streaming<wire::ProposeManyResponse>>, Status> {
        self.0.proposals(requests).await
    }
}

/// The streaming call that carries ReadIndex requests.
#[derive(Clone)]
struct ReadIndexes(Client);

impl Method for ReadIndexes {
    type Request = wire::ReadIndexRequest;
    type Answer = wire::ReadIndexResponse;
    type Memory = ();

    async fn in_turn(
        mut self,
        requests: ReceiverStream<wire::ReadIndexRequest>,
    ) -> Result<Response<Streaming<wire::ReadIndexResponse>>, Status> {
        self.0.read_indexes(requests).await
    }
}

#[derive(Clone)]
enum Question {
    Propose(Bytes),
    Read,
}

enum Answer {
    Applied(Applied),
    Index(u64),
}

/// Why one route gave no answer.
enum Failure {
    /// The called node responded with an error, and another route would do no better.
    Proposal(ProposeError),
    Read(ReadError),
    /// The called node was unreachable or did not respond. `maybe` is true if it may have received the request.
    Lost {
        maybe: bool,
    },
}

impl Forwarder {
    /// `us` identifies this node, and `entropy` adds jitter to retries.
    pub fn new(consensus: Consensus, us: Affiliation, channels: PeerChannels, entropy: SharedEntropy) -> Self {
        let line = PeerCaller { consensus, us, channels };
        let way = LeaderRouter { line, batchers: Arc::default(), cut: Arc::default() };
        let rounds = ReadRounds::start({
            let way = way.clone();
            move || {
                let way = way.clone();
                Box::pin(async move { way.read(Instant::now() + READ_ROUND).await })
            }
        });
        Self { way, rounds: Arc::new(rounds), entropy }
    }

    /// The node's own Raft handle.
    pub fn consensus(&self) -> &Consensus {
        &self.way.line.consensus
    }

    /// Whether the member `node` responds now. This node itself always counts as responding.
    pub async fn answers(&self, node: u64) -> bool {
        let PeerCaller { consensus, us, channels } = &self.way.line;
        let Some(member) = consensus.member(node) else { return false };
        let asked = vec![(node, member.peer_address)];
        node == us.node || !ask_programs(asked, *us, consensus.levels().newest(), channels).await.is_empty()
    }

    /// Proposes an encoded envelope on the leader, wherever that is, and waits for the outcome. Retries through elections until
    /// the deadline. Dropping the future leaves the outcome unknown.
    ///
    /// # Errors
    /// See [`ForwardError`].
    pub fn propose(&self, envelope: Bytes, deadline: Instant) -> BoxFuture<'_, Result<Applied, ForwardError>> {
        Box::pin(async move {
            // Validate locally, because a remote node's refusal could not be told apart from other failures.
            check(&envelope).map_err(ForwardError::Malformed)?;
            let mut question = Question::Propose(envelope);
            let mut taken = false;
            let mut pause = PAUSE_MIN;
            loop {
                match self.way.ask(&question, deadline).await {
                    Ok(Answer::Applied(applied)) => {
                        self.consensus().note_own_write(&applied);
                        return Ok(applied);
                    }
                    Err(Failure::Proposal(ProposeError::Malformed(error))) => {
                        return Err(ForwardError::Malformed(error));
                    }
                    Err(Failure::Proposal(ProposeError::Busy)) if !taken => {
                        return Err(ForwardError::Busy);
                    }
                    Err(Failure::Proposal(ProposeError::Unknown) | Failure::Lost { maybe: true })
                    | Ok(Answer::Index(_)) => {
                        taken = true;
                        if planted(Bug::LostIsNotDone) {
                            return Err(ForwardError::NoLeader);
                        }
                        if planted(Bug::RetryUnderNewId) {
                            question = self.renamed(question);
                        }
                    }
                    Err(
                        Failure::Proposal(ProposeError::NotLeader { .. } | ProposeError::Busy)
                        | Failure::Read(_)
                        | Failure::Lost { maybe: false },
                    ) => {}
                }
                if !self.pause(&mut pause, deadline).await {
                    return Err(if taken { ForwardError::Unknown } else { ForwardError::NoLeader });
                }
            }
        })
    }

    /// Plants [`Bug::RetryUnderNewId`]: gives the proposal a new request id.
    fn renamed(&self, question: Question) -> Question {
        let Question::Propose(envelope) = &question else { return question };
        let Ok(mut decoded) = codec::decode_envelope(envelope) else { return question };
        decoded.request_id = RequestId::from_bytes(random(&*self.entropy));
        Question::Propose(codec::encode_envelope(&decoded).into())
    }

    /// Asks the leader for the index that a linearizable read on this node must wait for. Concurrent readers share one request.
    /// Retries through elections until the deadline. Cancel safe.
    ///
    /// # Errors
    /// The [`ReadError`] of the last attempt.
    pub fn read_index(&self, deadline: Instant) -> BoxFuture<'_, Result<u64, ReadError>> {
        Box::pin(async move {
            let mut pause = PAUSE_MIN;
            loop {
                let error = match timeout_at(deadline, self.rounds.index()).await {
                    Ok(Ok(index)) => return Ok(index),
                    Ok(Err(error @ (ReadError::Busy | ReadError::Stopped))) => return Err(error),
                    Ok(Err(error)) => error,
                    Err(_) => return Err(ReadError::Unreachable),
                };
                if !self.pause(&mut pause, deadline).await {
                    return Err(error);
                }
            }
        })
    }

    /// Waits until a read of this node's rows is linearizable, and returns the applied index and cluster time at that point.
    ///
    /// # Errors
    /// See [`LinearizeError`].
    pub async fn linearize(&self, deadline: Instant) -> Result<Progress, LinearizeError> {
        let index = self.read_index(deadline).await.map_err(LinearizeError::NoIndex)?;
        let reached = self.way.line.consensus.wait_applied(index, deadline).await;
        reached.map_err(LinearizeError::Behind)
    }

    /// Sleeps with exponential backoff, or returns `false` if the pause would reach the deadline. Half of each pause is random,
    /// so that callers do not all retry together.
    async fn pause(&self, pause: &mut Duration, deadline: Instant) -> bool {
        let [chance] = random::<1>(&*self.entropy);
        let until = Instant::now() + *pause / 2 + *pause / 2 * u32::from(chance) / 256;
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
    ) -> Result<Applied, ProposeError> {
        match self.way.pass_on(from, &Question::Propose(envelope), hops, deadline).await {
            Ok(Answer::Applied(applied)) => Ok(applied),
            Err(Failure::Proposal(error)) => Err(error),
            Err(Failure::Lost { maybe: false }) => Err(ProposeError::NotLeader { leader: None }),
            Ok(Answer::Index(_)) | Err(Failure::Read(_) | Failure::Lost { maybe: true }) => Err(ProposeError::Unknown),
        }
    }

    /// Serves a ReadIndex request from node `from` that has already passed `hops` intermediate nodes.
    pub async fn serve_read(&self, from: u64, hops: u32, deadline: Instant) -> Result<u64, ReadError> {
        match self.way.pass_on(from, &Question::Read, hops, deadline).await {
            Ok(Answer::Index(index)) => {
                // The caller will wait for this index, so send the commit index without delay.
                self.consensus().0.pace.hurry();
                Ok(index)
            }
            Err(Failure::Read(error)) => Err(error),
            Ok(Answer::Applied(_)) | Err(Failure::Proposal(_) | Failure::Lost { .. }) => Err(ReadError::Unreachable),
        }
    }
}

impl LeaderRouter {
    async fn read(&self, deadline: Instant) -> Result<u64, ReadError> {
        match self.ask(&Question::Read, deadline).await {
            Ok(Answer::Index(index)) => Ok(index),
            Err(Failure::Read(error)) => Err(error),
            Ok(Answer::Applied(_)) | Err(Failure::Proposal(_) | Failure::Lost { .. }) => Err(ReadError::Unreachable),
        }
    }

    async fn here(&self, question: &Question, deadline: Instant) -> Result<Answer, Failure> {
        match question {
            Question::Propose(envelope) => {
                let applied = self.line.consensus.propose(envelope.clone(), deadline).await;
                applied.map(Answer::Applied).map_err(Failure::Proposal)
            }
            Question::Read => match timeout_at(deadline, self.line.consensus.read_index()).await {
                Ok(index) => index.map(Answer::Index).map_err(Failure::Read),
                Err(_) => Err(Failure::Read(ReadError::NoQuorum)),
            },
        }
    }

    /// Sends the request to the current leader, and stops waiting as soon as the leader changes.
    async fn ask(&self, question: &Question, deadline: Instant) -> Result<Answer, Failure> {
        let leader = match self.line.consensus.leader() {
            Some(leader) => leader,
            None => {
                let patience = deadline.min(Instant::now() + PAUSE_MAX);
                let found = self.line.consensus.wait_leader(patience).await;
                found.ok_or(Failure::Lost { maybe: false })?
            }
        };
        if leader == self.line.us.node {
            return self.here(question, deadline).await;
        }
        tokio::select! {
            biased;
            answer = self.ask_leader(leader, question, deadline) => answer,
            Some(_) = self.line.consensus.leader_other_than(Some(leader)) => Err(Failure::Lost { maybe: true }),
        }
    }

    /// Tries the direct link to the leader, then each other voter as an intermediate node.
    async fn ask_leader(&self, leader: u64, question: &Question, deadline: Instant) -> Result<Answer, Failure> {
        // After this timeout, a leader that is only slow receives a duplicate, which is harmless.
        let patience = self.line.patience();
        let mut maybe = false;
        if !self.is_cut(leader) {
            match self.call(leader, question, 0, deadline.min(Instant::now() + patience)).await {
                Err(Failure::Lost { maybe: lost }) => maybe = lost,
                answer => {
                    self.note_cut(None);
                    return answer;
                }
            }
            self.note_cut(Some(leader));
        }
        for via in self.voters_between(leader) {
            match self.call(via, question, 0, deadline.min(Instant::now() + patience)).await {
                Err(Failure::Lost { maybe: lost }) => maybe |= lost,
                // This voter cannot reach the leader either, or the leader changed. Keep `maybe`: a copy may have arrived.
                Err(Failure::Proposal(ProposeError::NotLeader { .. })) => {}
                Err(Failure::Read(ReadError::NotLeader { .. } | ReadError::Unreachable)) => {}
                answer => return answer,
            }
        }
        // No other route works either, so the next attempt tries the direct link again.
        self.note_cut(None);
        Err(Failure::Lost { maybe })
    }

    /// Serves another node's request here, or forwards it to the leader at most once.
    async fn pass_on(&self, from: u64, question: &Question, hops: u32, deadline: Instant) -> Result<Answer, Failure> {
        let answer = self.here(question, deadline).await;
        let leader = match &answer {
            Err(Failure::Proposal(ProposeError::NotLeader { leader }))
            | Err(Failure::Read(ReadError::NotLeader { leader })) => *leader,
            _ => None,
        };
        match leader {
            Some(leader) if hops < HOPS_MAX && leader != from && leader != self.line.us.node => {
                match self.call(leader, question, hops + 1, deadline).await {
                    // Return `NotLeader` with the leader that this node knows. The caller's next attempt finds out whether that
                    // leader is reachable.
                    Err(Failure::Lost { maybe: false }) => answer,
                    passed => passed,
                }
            }
            _ => answer,
        }
    }

    fn is_cut(&self, leader: u64) -> bool {
        let cut = self.cut.lock().unwrap_or_else(PoisonError::into_inner);
        cut.is_some_and(|(node, until)| node == leader && Instant::now() < until)
    }

    fn note_cut(&self, leader: Option<u64>) {
        let cut = leader.map(|leader| (leader, Instant::now() + CUT_FOR));
        *self.cut.lock().unwrap_or_else(PoisonError::into_inner) = cut;
    }

    fn voters_between(&self, leader: u64) -> Vec<u64> {
        let status = self.line.consensus.status();
        let voters = status.members.iter().filter(|member| member.voter).map(|member| member.id);
        voters.filter(|voter| *voter != leader && *voter != self.line.us.node).collect()
    }

    async fn call(&self, node: u64, question: &Question, hops: u32, deadline: Instant) -> Result<Answer, Failure> {
        match question {
            // Only this node's own proposals are batched. Forwarded proposals are rare, and each has its own deadline.
            Question::Propose(envelope) if hops == 0 => {
                let proposed = timeout_at(deadline, self.batcher(node).propose(envelope.clone())).await;
                match proposed.unwrap_or(Err(Lost { maybe: true })) {
                    Ok(answer) => answer.map(Answer::Applied).map_err(Failure::Proposal),
                    Err(Lost { maybe }) => Err(Failure::Lost { maybe }),
                }
            }
            Question::Read if hops == 0 => {
                let asked = timeout_at(deadline, self.line.read_index(node)).await;
                asked.unwrap_or(Err(Failure::Lost { maybe: true }))
            }
            question => self.line.call(node, question, hops, deadline).await,
        }
    }

    /// Returns the batcher for `node`. Batchers are never removed, but only members are called, so there are few.
    fn batcher(&self, node: u64) -> Arc<ProposalBatcher> {
        let mut batchers = self.batchers.lock().unwrap_or_else(PoisonError::into_inner);
        let batcher = batchers.entry(node).or_insert_with(|| {
            let line = self.line.clone();
            Arc::new(ProposalBatcher::start(move |envelopes| {
                let line = line.clone();
                Box::pin(async move { line.propose_many(node, envelopes).await })
            }))
        });
        Arc::clone(batcher)
    }
}

impl PeerCaller {
    /// Timeout of one route. The request and its response take one round trip, and the leader may need two more.
    fn patience(&self) -> Duration {
        self.consensus.timers().election_max() * 2 + self.consensus.round_trips().longest() * 3
    }

    fn client(&self, node: u64) -> Option<(Client, Arc<Calls>)> {
        let member = self.consensus.member(node)?;
        let (channel, calls) = self.channels.channel_keeping(node, &member.peer_address, Lane::Forward).ok()?;
        Some((Client::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX), calls))
    }

    async fn propose_many(&self, node: u64, envelopes: Vec<Bytes>) -> Answers {
        let (client, calls) = self.client(node).ok_or(Lost { maybe: false })?;
        let request = wire::ProposeManyRequest { header: Some(self.us.header(node)), envelopes };
        match timeout(self.patience(), calls.proposals.ask(Proposals(client), request)).await {
            Ok(Ok(response)) => Ok(response.answers.into_iter().map(convert::proposed).collect()),
            Ok(Err(status)) => Err(Lost { maybe: !was_never_proposed(&status) }),
            Err(_) => Err(Lost { maybe: true }),
        }
    }

    async fn read_index(&self, node: u64) -> Result<Answer, Failure> {
        let (client, calls) = self.client(node).ok_or(Failure::Lost { maybe: false })?;
        let request = wire::ReadIndexRequest { header: Some(self.us.header(node)), hops: 0 };
        let response = calls.reads.ask(ReadIndexes(client), request).await.map_err(lost)?;
        convert::read(response).map(Answer::Index).map_err(Failure::Read)
    }

    async fn call(&self, node: u64, question: &Question, hops: u32, deadline: Instant) -> Result<Answer, Failure> {
        let (mut client, _) = self.client(node).ok_or(Failure::Lost { maybe: false })?;
        let header = Some(self.us.header(node));
        let left = deadline.saturating_duration_since(Instant::now());
        match question {
            Question::Propose(envelope) => {
                let envelope = envelope.clone();
                let mut request = Request::new(wire::ProposeRequest { header, envelope, hops });
                request.set_timeout(left);
                let response = timeout_at(deadline, client.propose(request)).await;
                let response = response.map_err(|_| Failure::Lost { maybe: true })?.map_err(lost)?;
                let answer = convert::proposed(response.into_inner());
                answer.map(Answer::Applied).map_err(Failure::Proposal)
            }
            Question::Read => {
                let mut request = Request::new(wire::ReadIndexRequest { header, hops });
                request.set_timeout(left);
                let response = timeout_at(deadline, client.read_index(request)).await;
                let response = response.map_err(|_| Failure::Lost { maybe: true })?.map_err(lost)?;
                let answer = convert::read(response.into_inner());
                answer.map(Answer::Index).map_err(Failure::Read)
            }
        }
    }
}

#[allow(clippy::needless_pass_by_value)]
fn lost(status: Status) -> Failure {
    Failure::Lost { maybe: !was_never_proposed(&status) }
}

/// Whether a call that failed with `status` certainly proposed nothing, because it was refused on arrival or never sent.
fn was_never_proposed(status: &Status) -> bool {
    let refused = matches!(
        status.code(),
        Code::FailedPrecondition
            | Code::PermissionDenied
            | Code::Unauthenticated
            | Code::InvalidArgument
            | Code::Unimplemented
    );
    let mut cause: Option<&(dyn Error + 'static)> = status.source();
    while let Some(error) = cause {
        if error.is::<ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    refused
}
