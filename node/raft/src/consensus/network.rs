//! Sends openraft's calls to one peer. `convert` builds the messages, and `inbound` handles them on the other side.
//!
//! ```text
//! lane        carries                       size                                timeout
//! Heartbeat   heartbeats, votes, transfer   one small message                   3/4 of the heartbeat interval
//! Entries     log entries                   about 200 ms of the link, 1+ entry  10 s
//! Snapshot    parts of a snapshot           the whole snapshot                  60 s without progress
//! ```
//! A heartbeat's timeout is short, because a late heartbeat is useless. A vote request waits a whole election timeout instead.
//! Every timeout on the heartbeat lane is extended by two round trips.
//! openraft enforces no timeouts itself. It suggests the heartbeat's timeout for entries too, which a slow link could never meet.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::adapter::log_store::{APPEND_BYTES_MAX, entry_id, to_stored_vote};
use super::adapter::pacer::ReplicationPacer;
use super::adapter::types::{LogId, Member, Snapshot, TypeConfig, Vote};
use crate::consensus::identity::rollback_detector::{RequestBaseline, RollbackDetector};
use crate::consensus::links::call_pool::{CallPool, OpenResult, StreamingMethod};
use bytes::Bytes;
use futures_util::Stream;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use openraft::OptionalSend;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::v2::RaftNetworkV2;
use openraft::network::{RPCOption, RaftNetworkFactory, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_proto::peer::v1 as wire;
use plantao_proto::peer::v1::raft_service_client::RaftServiceClient;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Response, Status};

use super::convert::{self, ConvertError, LocalIdentity};
use crate::consensus::links::abridge::AbridgeState;
use crate::consensus::time::clocks::PeerClocks;
use crate::transport::{Lane, PeerChannels};
use plantao_node_base::work::spawn_on_blocking_thread;
use plantao_node_store::storage::snapshot::VerifiedSnapshot;

/// Timeout of an append with entries. It is far above the time of any flush.
const APPEND_TIMEOUT: Duration = Duration::from_secs(10);
/// An append carries as many bytes as the link was measured to move in this time.
const APPEND_DURATION_TARGET: Duration = Duration::from_millis(200);
/// Smaller appends are not measured, because their duration shows latency and not throughput.
const MEASURED_BYTES_MIN: usize = 32 * 1024;
/// Byte limit of an append until the link's throughput is known.
const INITIAL_APPEND_BYTES_MAX: usize = 256 * 1024;
/// How long the receiver may take to accept the next part of a snapshot, or to install the snapshot.
const SNAPSHOT_STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// Number of snapshot parts that are read ahead of the link.
const PARTS_AHEAD: usize = 2;
/// With a round trip at least this long, each heartbeat queues behind the response to the previous heartbeat.
const LONG_ROUND_TRIP: Duration = Duration::from_millis(300);
/// A heartbeat that is sent this soon after a response was queued behind that response.
const QUEUED_WITHIN: Duration = Duration::from_millis(30);

/// Creates openraft's client for each peer and lane.
#[derive(Clone)]
pub struct PeerNetwork {
    identity: LocalIdentity,
    channels: PeerChannels,
    /// Records the peers' clocks from their responses.
    clocks: PeerClocks,
    pacer: ReplicationPacer,
    /// Rejects responses from rolled-back nodes and clones.
    rollback_detector: RollbackDetector,
}

impl PeerNetwork {
    pub fn new(
        identity: LocalIdentity,
        channels: PeerChannels,
        clocks: PeerClocks,
        pacer: ReplicationPacer,
        rollback_detector: RollbackDetector,
    ) -> Self {
        Self { identity, channels, clocks, pacer, rollback_detector }
    }

    fn peer_client(&self, target: u64, member: &Member, lane: Lane) -> PeerClient {
        PeerClient {
            network: self.clone(),
            target,
            address: member.peer_address.clone(),
            lane,
            bytes_max: INITIAL_APPEND_BYTES_MAX,
            heartbeat_answered_at: None,
        }
    }
}

impl RaftNetworkFactory<TypeConfig> for PeerNetwork {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, member: &Member) -> PeerClient {
        self.peer_client(target, member, Lane::Entries)
    }

    async fn new_heartbeat_client(&mut self, target: u64, member: &Member) -> PeerClient {
        self.peer_client(target, member, Lane::Heartbeat)
    }

    async fn new_snapshot_client(&mut self, target: u64, member: &Member) -> PeerClient {
        self.peer_client(target, member, Lane::Snapshot)
    }
}

/// Calls one peer on one lane.
pub struct PeerClient {
    network: PeerNetwork,
    target: u64,
    address: String,
    lane: Lane,
    /// Byte limit of the next append. An append may always carry one entry, however large.
    bytes_max: usize,
    /// When the last heartbeat was answered.
    heartbeat_answered_at: Option<Instant>,
}

type CallResult<T> = Result<T, RPCError<TypeConfig>>;
type RaftClient = RaftServiceClient<Channel>;

fn client(channel: Channel) -> RaftClient {
    RaftServiceClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX)
}

impl StreamingMethod for RaftClient {
    type Request = wire::AppendRequest;
    type Response = wire::AppendResponse;
    type CallState = (AbridgeState<wire::AppendRequest>, AbridgeState<wire::AppendResponse>);

    /// Leaves out the fields that repeat the previous request on this call (see `links::abridge`).
    fn abridge_request((abridger, _): &mut Self::CallState, request: Self::Request) -> Self::Request {
        abridger.abridge(request)
    }

    fn restore_response((_, received): &mut Self::CallState, answer: Self::Response) -> Result<Self::Response, Status> {
        received.restore(answer)
    }

    async fn open_stream(mut self, requests: ReceiverStream<Self::Request>) -> OpenResult<Self::Response> {
        self.appends(requests).await
    }
}

/// Builds the error that makes openraft back off, for a peer that is silent, refuses connections or refuses this node.
fn unreachable_error<E: std::error::Error + 'static>(error: E) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::new(&error))
}

fn malformed_error(error: ConvertError) -> RPCError<TypeConfig> {
    RPCError::Network(NetworkError::new(&error))
}

async fn with_timeout<T>(call_timeout: Duration, call: impl Future<Output = Result<T, Status>>) -> CallResult<T> {
    let answer = tokio::time::timeout(call_timeout, call).await.map_err(unreachable_error)?;
    answer.map_err(unreachable_error)
}

async fn response_with_timeout<T>(
    call_timeout: Duration,
    call: impl Future<Output = Result<Response<T>, Status>>,
) -> CallResult<T> {
    with_timeout(call_timeout, async { call.await.map(Response::into_inner) }).await
}

impl PeerClient {
    /// Returns a client on `lane`. Votes and transfers are small and urgent, so they choose their lane regardless of `self.lane`.
    fn client(&self, lane: Lane) -> CallResult<RaftClient> {
        self.network.rollback_detector.check_not_suspended().map_err(unreachable_error)?;
        let channel = self.network.channels.channel(self.target, &self.address, lane);
        Ok(client(channel.map_err(unreachable_error)?))
    }

    /// Whether this heartbeat was queued on a high-latency link, and should be dropped. openraft dates a response by the time
    /// when its heartbeat was queued, and stops all heartbeats for seconds once the newest response is older than the lease. On
    /// such a link, only fresh heartbeats keep the leadership.
    fn should_drop_queued_heartbeat(&mut self) -> bool {
        self.heartbeat_answered_at.take().is_some_and(|at| at.elapsed() < QUEUED_WITHIN)
            && self.network.pacer.round_trips.to_peer(self.target) >= LONG_ROUND_TRIP
    }

    /// Extends the timeout `ttl` by two round trips to the peer.
    fn timeout_with_round_trips(&self, ttl: Duration) -> Duration {
        ttl + self.network.pacer.round_trips.to_peer(self.target) * 2
    }

    fn header(&self) -> wire::PeerHeader {
        let standing = self.network.rollback_detector.position_report();
        wire::PeerHeader { standing, ..self.network.identity.header(self.target) }
    }

    /// Captures what this node knows of the peer, before it sends a request under `vote`.
    fn request_baseline(&self, vote: &Vote) -> RequestBaseline {
        self.network.rollback_detector.peer_state_before_request(self.target, Some(to_stored_vote(vote)))
    }

    /// Rejects the response if the peer's reported progress shows a rollback or a clone. Otherwise waits until the id of the
    /// peer's current start is on disk.
    async fn check_peer_not_rolled_back(
        &self,
        baseline: &RequestBaseline,
        report: Option<wire::Standing>,
    ) -> CallResult<()> {
        self.network.rollback_detector.check_response_report(baseline, report).map_err(unreachable_error)?;
        self.network.rollback_detector.save_peer_start(self.target).await;
        Ok(())
    }

    /// Records the follower's last acknowledged entry. A response that denies an acknowledged entry never reaches openraft.
    fn check_append_result(
        &self,
        baseline: &RequestBaseline,
        vote: &Vote,
        answer: &AppendResult<TypeConfig>,
    ) -> CallResult<()> {
        let detector = &self.network.rollback_detector;
        let vote = to_stored_vote(vote);
        match answer {
            Ok(matched) => detector.record_acknowledged_entry(self.target, vote, matched.as_ref().map(entry_id)),
            Err(AppendError::Conflict { log_id, .. }) => {
                let previous = Some(entry_id(log_id));
                detector.check_acknowledged_not_denied(baseline, vote, previous).map_err(unreachable_error)?;
            }
            Err(AppendError::HigherVote(_)) => {}
        }
        Ok(())
    }

    /// Returns the first entries that fit into the byte limit, and their size in bytes.
    fn entries_within_byte_limit(
        &self,
        request: &AppendEntriesRequest<TypeConfig>,
    ) -> CallResult<(Vec<wire::Entry>, usize)> {
        let mut entries = Vec::with_capacity(request.entries.len());
        let mut bytes = 0;
        for entry in &request.entries {
            let entry = convert::wire_entry(entry).map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
            if !entries.is_empty() && bytes + entry.payload.len() > self.bytes_max {
                break;
            }
            bytes += entry.payload.len();
            entries.push(entry);
        }
        Ok((entries, bytes))
    }

    /// Adjusts the byte limit after an append of `bytes`. `took` is `None` if the append failed.
    fn adjust_byte_limit(&mut self, bytes: usize, duration: Option<Duration>) {
        let Some(duration) = duration else {
            self.bytes_max = (self.bytes_max / 2).max(1);
            return;
        };
        if bytes >= MEASURED_BYTES_MIN.min(self.bytes_max) {
            let micros = duration.as_micros().max(1);
            let target_bytes = bytes as u128 * APPEND_DURATION_TARGET.as_micros() / micros;
            let target_bytes = usize::try_from(target_bytes).unwrap_or(APPEND_BYTES_MAX);
            // Move only halfway to the measured value, so that one unusually fast or slow append does not decide the limit.
            self.bytes_max = self.bytes_max.midpoint(target_bytes).clamp(1, APPEND_BYTES_MAX);
        }
    }
}

impl RaftNetworkV2<TypeConfig> for PeerClient {
    type SnapshotData = Arc<VerifiedSnapshot>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> CallResult<AppendResult<TypeConfig>> {
        let call_timeout = match self.lane {
            Lane::Heartbeat => self.timeout_with_round_trips(option.soft_ttl()),
            _ => APPEND_TIMEOUT,
        };
        self.network.rollback_detector.check_not_suspended().map_err(unreachable_error)?;
        if self.network.pacer.are_appends_paused(request.vote.leader_id.term) {
            return Err(unreachable_error(std::io::Error::other("this leader is stepping down")));
        }
        if self.should_drop_queued_heartbeat() {
            return Err(unreachable_error(std::io::Error::other("a fresh heartbeat follows")));
        }

        // Send as many of the entries as the link can take.
        let (entries, bytes) = self.entries_within_byte_limit(&request)?;
        let count = entries.len();
        let readings = self.network.clocks.readings();
        let has_majority = self.lane == Lane::Heartbeat && self.network.pacer.has_recent_majority_ack();
        let message = convert::wire_append_request(&request, self.header(), entries, readings);
        let message = wire::AppendRequest { has_majority, ..message };
        // Look the channel up for every request, because a new certificate or address replaces the channel.
        let channel =
            self.network.channels.channel_with_state::<CallPool<RaftClient>>(self.target, &self.address, self.lane);
        let (channel, calls) = channel.map_err(unreachable_error)?;
        let sent_at = Instant::now();
        let baseline = self.request_baseline(&request.vote);
        let response = with_timeout(call_timeout, calls.send_request(client(channel), message)).await;

        // Measure the link and the clock.
        if count > 0 {
            self.adjust_byte_limit(bytes, response.is_ok().then(|| sent_at.elapsed()));
        }
        let mut response = response?;
        if count == 0 {
            // Only heartbeats measure the peer's clock. With entries, the peer's flush would count as latency.
            self.network.clocks.record_response_time(self.target, response.now_ms, sent_at);
        }

        // Check the response before openraft sees it.
        self.check_peer_not_rolled_back(&baseline, response.standing.take()).await?;
        self.network.clocks.steady_clock().adopt_if_unset(tokio::time::Instant::now(), response.network_ms);
        let last = request.entries[..count].last().map(|last| last.log_id).or(request.prev_log_id);
        let result = convert::parse_append_result(response, request.prev_log_id, last).map_err(malformed_error)?;
        self.check_append_result(&baseline, &request.vote, &result)?;
        self.heartbeat_answered_at = (self.lane == Lane::Heartbeat).then(Instant::now);
        Ok(result)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, CallResult<BoxStream<'s, CallResult<AppendResult<TypeConfig>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let learners = &self.network.pacer.learners;
        let now = tokio::time::Instant::now();
        // A heartbeat's `hard_ttl` equals the heartbeat interval. An empty stream does not count as an acknowledgement.
        if self.lane == Lane::Heartbeat && !learners.should_send(self.target, option.hard_ttl(), now) {
            return Box::pin(async { Ok(Box::pin(futures_util::stream::empty()) as BoxStream<'s, _>) });
        }
        let paced = self.network.pacer.pace_requests(input);
        stream_append_sequential(self, paced, option)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> CallResult<VoteResponse<TypeConfig>> {
        let message = convert::wire_vote_request(&request, self.header());
        let mut client = self.client(Lane::Heartbeat)?;
        let baseline = self.request_baseline(&request.vote);
        // Wait a whole election timeout, because the voter syncs its log and its watermark before it responds.
        let mut response =
            response_with_timeout(self.timeout_with_round_trips(option.hard_ttl()), client.vote(message)).await?;
        self.check_peer_not_rolled_back(&baseline, response.standing.take()).await?;
        convert::parse_vote_response(response).map_err(malformed_error)
    }

    /// This override is required, because openraft's default implementation grants every pre-vote.
    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> CallResult<VoteResponse<TypeConfig>> {
        let message = convert::wire_vote_request(&request, self.header());
        let mut client = self.client(Lane::Heartbeat)?;
        let baseline = self.request_baseline(&request.vote);
        let mut response =
            response_with_timeout(self.timeout_with_round_trips(option.soft_ttl()), client.pre_vote(message)).await?;
        self.check_peer_not_rolled_back(&baseline, response.standing.take()).await?;
        convert::parse_vote_response(response).map_err(malformed_error)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> CallResult<TransferLeaderResponse<TypeConfig>> {
        let message = convert::wire_transfer_request(&request, self.header());
        let mut client = self.client(Lane::Heartbeat)?;
        let call_timeout = self.timeout_with_round_trips(option.soft_ttl());
        let response = response_with_timeout(call_timeout, client.transfer_leader(message)).await?;
        convert::parse_transfer_response(response).map_err(malformed_error)
    }

    /// Sends a snapshot, and resumes where an earlier attempt stopped. That attempt may be another leader's, because a snapshot
    /// has the same parts on every node.
    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<Arc<VerifiedSnapshot>>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let send = self.send_snapshot(vote, snapshot.snapshot, snapshot.meta.last_log_id);
        tokio::select! {
            biased;
            closed = cancel => Err(StreamingError::Closed(closed)),
            result = tokio::time::timeout(option.soft_ttl(), send) => match result {
                Ok(result) => result.map_err(StreamingError::from),
                Err(elapsed) => Err(StreamingError::from(unreachable_error(elapsed))),
            },
        }
    }
}

impl PeerClient {
    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: Arc<VerifiedSnapshot>,
        last: Option<LogId>,
    ) -> CallResult<SnapshotResponse<TypeConfig>> {
        let mut client = self.client(Lane::Snapshot)?;
        let snapshot_id = Bytes::copy_from_slice(snapshot.id());
        let request = wire::SnapshotProgressRequest { header: Some(self.header()), description: snapshot_id.clone() };
        let progress = response_with_timeout(APPEND_TIMEOUT, client.snapshot_progress(request)).await?;
        let first_part = progress.next_part.min(u64::from(snapshot.parts()));
        let header = wire::SnapshotHeader {
            header: Some(self.header()),
            vote: Some(convert::wire_vote(&vote)),
            last: last.as_ref().map(convert::wire_log_id),
            membership_id: None,
            membership: Bytes::new(),
            description: snapshot_id,
            first_part,
        };
        let (parts, queue) = mpsc::channel(PARTS_AHEAD);
        let reading = spawn_on_blocking_thread(async move { send_snapshot_parts(&snapshot, header, &parts).await });
        let installed = client.install_snapshot(ReceiverStream::new(queue)).await;
        // This does not block: the finished call has dropped the queue, and a closed queue ends the reader.
        let read = reading.await;
        match (installed, read) {
            (Ok(response), _) => {
                let installed = convert::parse_install_response(response.into_inner()).map_err(malformed_error)?;
                if installed.vote == vote {
                    let last = last.as_ref().map(entry_id);
                    self.network.rollback_detector.record_acknowledged_entry(self.target, to_stored_vote(&vote), last);
                }
                Ok(installed)
            }
            // The local error explains more than the receiver's complaint about an incomplete stream.
            (Err(_), Ok(Err(unsent))) => Err(unreachable_error(unsent)),
            (Err(status), _) => Err(unreachable_error(status)),
        }
    }
}

/// Why a snapshot was not sent completely.
#[derive(Debug, thiserror::Error)]
enum SnapshotSendError {
    #[error("the peer takes no more parts of the snapshot")]
    Stalled,
    #[error("the snapshot cannot be read")]
    Read(#[source] plantao_node_store::storage::snapshot::Error),
}

/// Reads the snapshot's parts from disk, and queues each part when the link can take it. Must run on a thread that may block.
async fn send_snapshot_parts(
    snapshot: &Arc<VerifiedSnapshot>,
    header: wire::SnapshotHeader,
    parts: &mpsc::Sender<wire::SnapshotPart>,
) -> Result<(), SnapshotSendError> {
    use wire::snapshot_part::Part;
    let send = async |part| {
        let part = wire::SnapshotPart { part: Some(part) };
        parts.send_timeout(part, SNAPSHOT_STALL_TIMEOUT).await.map_err(|_| SnapshotSendError::Stalled)
    };
    let first = u32::try_from(header.first_part).unwrap_or(u32::MAX);
    let end = wire::SnapshotEnd { parts: u64::from(snapshot.parts()), digest: header.description.clone() };
    send(Part::Header(header)).await?;
    let mut reader = snapshot.reader(first).map_err(SnapshotSendError::Read)?;
    while let Some((number, rows)) = reader.next_part().map_err(SnapshotSendError::Read)? {
        send(Part::Data(wire::SnapshotData { part: u64::from(number), rows: rows.into() })).await?;
    }
    send(Part::End(end)).await
}
