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

use super::abridge::AbridgeState;
use super::open_call::{CallPool, StreamingMethod};
use crate::consensus::adapter::convert::ClusterIdentity;
use crate::consensus::identity::recognition::HelloExchange;
use crate::transport::{Lane, PeerChannels};
use plantao_node_store::storage::level::LEVEL_FIRST;

/// The data that the caller sends with a Hello.
#[derive(Default)]
pub(in crate::consensus) struct HelloPayload {
    pub(in crate::consensus) links: Vec<LinkReport>,
    /// The caller's progress report.
    pub(in crate::consensus) standing: Option<Standing>,
    /// The caller's objection to the called node.
    pub(in crate::consensus) objection: Option<Objection>,
    pub(in crate::consensus) chain: Option<ChainLink>,
}

impl HelloPayload {
    /// Combines the rollback and clone checks in `exchange` with the link reports.
    pub(in crate::consensus) fn of(exchange: &HelloExchange, links: Vec<LinkReport>) -> Self {
        Self {
            links,
            standing: exchange.standing.clone(),
            objection: exchange.objection.clone(),
            chain: exchange.chain.clone(),
        }
    }
}

/// The streaming call that carries repeated Hellos.
struct Hellos(ForwardServiceClient<Channel>);

impl StreamingMethod for Hellos {
    type Request = HelloRequest;
    type Answer = HelloResponse;
    type Memory = (AbridgeState<HelloRequest>, AbridgeState<HelloResponse>);

    fn abridge((sent, _): &mut Self::Memory, request: HelloRequest) -> HelloRequest {
        sent.abridge(request, true)
    }

    fn restore((_, received): &mut Self::Memory, answer: HelloResponse) -> Result<HelloResponse, Status> {
        received.restore(answer)
    }

    async fn open_stream(
        mut self,
        requests: ReceiverStream<HelloRequest>,
    ) -> Result<Response<Streaming<HelloResponse>>, Status> {
        self.0.hellos(requests).await
    }
}

fn hello_request(
    id: u64,
    us: ClusterIdentity,
    newest_level: u32,
    payload: HelloPayload,
    channels: &PeerChannels,
) -> HelloRequest {
    let HelloPayload { links, standing, objection, chain } = payload;
    HelloRequest {
        header: Some(PeerHeader { standing, ..us.header(id) }),
        format_min: LEVEL_FIRST,
        format_max: newest_level,
        links,
        objection,
        chain,
        round_trip_ms: channels.tunnels().round_trips().longest_own_ms(),
        steps: Vec::new(),
    }
}

/// Sends one Hello to a node, whose certificate must carry the node's id. Returns `None` if no channel could be made, or if the
/// node did not respond before the deadline.
pub(in crate::consensus) async fn send_hello(
    (id, address): (u64, &str),
    us: ClusterIdentity,
    newest_level: u32,
    payload: HelloPayload,
    channels: &PeerChannels,
    deadline: Instant,
) -> Option<Result<HelloResponse, Status>> {
    let mut client = ForwardServiceClient::new(channels.channel(id, address, Lane::Forward).ok()?);
    let answer =
        timeout_at(deadline, client.hello(hello_request(id, us, newest_level, payload, channels))).await.ok()?;
    Some(answer.map(Response::into_inner))
}

/// The open call to one peer.
#[derive(Default)]
struct HelloCall {
    calls: CallPool<Hellos>,
    /// Whether the node itself sent the last response. A temporary relay may respond instead, and accepts no streaming calls.
    is_node: AtomicBool,
}

/// As [`send_hello`], but reuses a streaming call, for a node that gets a Hello every second.
pub(in crate::consensus) async fn send_hello_on_stream(
    (id, address): (u64, &str),
    us: ClusterIdentity,
    newest_level: u32,
    payload: HelloPayload,
    channels: &PeerChannels,
    deadline: Instant,
) -> Option<Result<HelloResponse, Status>> {
    let (channel, kept) = channels.channel_with_state::<HelloCall>(id, address, Lane::Forward).ok()?;
    let answer = if kept.is_node.swap(false, Ordering::Relaxed) {
        let question = hello_request(id, us, newest_level, payload, channels);
        timeout_at(deadline, kept.calls.ask(Hellos(ForwardServiceClient::new(channel)), question)).await.ok()?
    } else {
        send_hello((id, address), us, newest_level, payload, channels, deadline).await?
    };
    kept.is_node.store(answer.as_ref().is_ok_and(|answer| !answer.only_relays), Ordering::Relaxed);
    Some(answer)
}

/// Sends a Hello to all `nodes` except this node, concurrently, and returns the responses that arrive within `time_max`.
pub(in crate::consensus) async fn send_hello_to_all(
    nodes: Vec<(u64, String)>,
    us: ClusterIdentity,
    newest_level: u32,
    tell: impl Fn(u64) -> HelloPayload,
    channels: &PeerChannels,
    time_max: Duration,
) -> Vec<(u64, Result<HelloResponse, Status>)> {
    let deadline = Instant::now() + time_max;
    let mut calls = JoinSet::new();
    for (id, address) in nodes.into_iter().filter(|(id, _)| *id != us.node) {
        let channels = channels.clone();
        let payload = tell(id);
        calls.spawn(async move {
            let answer = send_hello((id, &address), us, newest_level, payload, &channels, deadline).await?;
            Some((id, answer))
        });
    }
    let mut answers = Vec::new();
    while let Some(answer) = calls.join_next().await {
        answers.extend(answer.ok().flatten());
    }
    answers
}
