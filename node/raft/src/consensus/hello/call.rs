//! The Hello call, in which nodes exchange their identity, their progress and the formats that they read. Link
//! monitoring, version checks, incarnation checks and `rollback_detector` all send it, and each uses its own part of the
//! response.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use plantao_proto::peer::v1::forward_service_client::ForwardServiceClient;
use plantao_proto::peer::v1::{ChainLink, HelloRequest, HelloResponse, LinkReport, Objection, PeerHeader, Standing};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Response, Status, Streaming};

use crate::consensus::convert::LocalIdentity;
use crate::consensus::identity::rollback_detector::HelloExchange;
use crate::consensus::links::abridge::AbridgeState;
use crate::consensus::links::call_pool::{CallPool, StreamingMethod};
use crate::transport::{Lane, PeerChannels};
use plantao_node_store::storage::metadata::level::LEVEL_FIRST;

/// The data that the caller sends with a Hello.
#[derive(Default)]
pub(in crate::consensus) struct HelloPayload {
    pub(in crate::consensus) links: Vec<LinkReport>,
    /// The caller's progress report.
    pub(in crate::consensus) progress_report: Option<Standing>,
    /// The caller's objection to the called node.
    pub(in crate::consensus) objection: Option<Objection>,
    pub(in crate::consensus) audit_digest: Option<ChainLink>,
}

impl HelloPayload {
    /// Combines the rollback and clone checks in `exchange` with the link reports.
    pub(in crate::consensus) fn from_exchange(exchange: &HelloExchange, links: Vec<LinkReport>) -> Self {
        Self {
            links,
            progress_report: exchange.position_report.clone(),
            objection: exchange.objection.clone(),
            audit_digest: exchange.audit_digest.clone(),
        }
    }
}

/// The streaming call that carries repeated Hellos.
struct HelloStream {
    client: ForwardServiceClient<Channel>,
}

impl StreamingMethod for HelloStream {
    type Request = HelloRequest;
    type Response = HelloResponse;
    type CallState = (AbridgeState<HelloRequest>, AbridgeState<HelloResponse>);

    fn abridge_request((sent, _): &mut Self::CallState, request: HelloRequest) -> HelloRequest {
        sent.abridge(request)
    }

    fn restore_response((_, received): &mut Self::CallState, answer: HelloResponse) -> Result<HelloResponse, Status> {
        received.restore(answer)
    }

    async fn open_stream(
        mut self,
        requests: ReceiverStream<HelloRequest>,
    ) -> Result<Response<Streaming<HelloResponse>>, Status> {
        self.client.hellos(requests).await
    }
}

fn hello_request(
    id: u64,
    identity: LocalIdentity,
    newest_level: u32,
    payload: HelloPayload,
    channels: &PeerChannels,
) -> HelloRequest {
    let HelloPayload { links, progress_report, objection, audit_digest } = payload;
    HelloRequest {
        header: Some(PeerHeader { standing: progress_report, ..identity.header(id) }),
        format_min: LEVEL_FIRST,
        format_max: newest_level,
        links,
        objection,
        chain: audit_digest,
        round_trip_ms: channels.tunnels().round_trips().longest_measured_ms(),
        steps: Vec::new(),
    }
}

/// Sends one Hello to a node, whose certificate must carry the node's id. Returns `None` if no channel could be made, or if the
/// node did not respond before the deadline.
pub(in crate::consensus) async fn send_hello(
    id: u64,
    address: &str,
    identity: LocalIdentity,
    newest_level: u32,
    payload: HelloPayload,
    channels: &PeerChannels,
    deadline: Instant,
) -> Option<Result<HelloResponse, Status>> {
    let mut client = ForwardServiceClient::new(channels.channel(id, address, Lane::Forward).ok()?);
    let answer =
        timeout_at(deadline, client.hello(hello_request(id, identity, newest_level, payload, channels))).await.ok()?;
    Some(answer.map(Response::into_inner))
}

/// The open call to one peer.
#[derive(Default)]
struct HelloCall {
    calls: CallPool<HelloStream>,
    /// Whether the node itself sent the last response. A temporary relay may respond instead, and accepts no streaming calls.
    is_node: AtomicBool,
}

/// As [`send_hello`], but reuses a streaming call, for a node that gets a Hello every second.
pub(in crate::consensus) async fn send_hello_on_stream(
    id: u64,
    address: &str,
    identity: LocalIdentity,
    newest_level: u32,
    payload: HelloPayload,
    channels: &PeerChannels,
    deadline: Instant,
) -> Option<Result<HelloResponse, Status>> {
    let (channel, call) = channels.channel_with_state::<HelloCall>(id, address, Lane::Forward).ok()?;
    let answer = if call.is_node.swap(false, Ordering::Relaxed) {
        let request = hello_request(id, identity, newest_level, payload, channels);
        let stream = HelloStream { client: ForwardServiceClient::new(channel) };
        timeout_at(deadline, call.calls.send_request(stream, request)).await.ok()?
    } else {
        send_hello(id, address, identity, newest_level, payload, channels, deadline).await?
    };
    call.is_node.store(answer.as_ref().is_ok_and(|answer| !answer.only_relays), Ordering::Relaxed);
    Some(answer)
}

/// Sends a Hello to all `nodes` except this node, concurrently, and returns the responses that arrive within `time_max`.
pub(in crate::consensus) async fn send_hello_to_all(
    nodes: Vec<(u64, String)>,
    identity: LocalIdentity,
    newest_level: u32,
    payload_for: impl Fn(u64) -> HelloPayload,
    channels: &PeerChannels,
    time_max: Duration,
) -> Vec<(u64, Result<HelloResponse, Status>)> {
    let deadline = Instant::now() + time_max;
    let mut calls = JoinSet::new();
    for (id, address) in nodes.into_iter().filter(|(id, _)| *id != identity.node) {
        let channels = channels.clone();
        let payload = payload_for(id);
        calls.spawn(async move {
            let answer = send_hello(id, &address, identity, newest_level, payload, &channels, deadline).await?;
            Some((id, answer))
        });
    }
    let mut answers = Vec::new();
    while let Some(answer) = calls.join_next().await {
        answers.extend(answer.ok().flatten());
    }
    answers
}
