//! The Hello call, in which nodes exchange their identity, their progress and the formats that they read. Link
//! monitoring, version checks, incarnation checks and `rollback_detector` all send it, and each uses its own part of the
//! response.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use plantao_proto::peer::v1::forward_service_client::ForwardServiceClient;
use plantao_proto::peer::v1::{HelloRequest, HelloResponse, LinkReport, PeerHeader};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Response, Status};

use crate::consensus::convert::LocalIdentity;
use crate::consensus::identity::rollback_detector::HelloExchange;
use crate::consensus::links::abridge::AbridgeState;
use crate::consensus::links::call_pool::{CallPool, OpenResult, StreamingMethod};
use crate::transport::{Lane, PeerChannels};
use plantao_node_store::storage::metadata::level::LEVEL_FIRST;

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

    async fn open_stream(mut self, requests: ReceiverStream<HelloRequest>) -> OpenResult<HelloResponse> {
        self.client.hellos(requests).await
    }
}

/// The open call to one peer.
#[derive(Default)]
struct HelloCall {
    calls: CallPool<HelloStream>,
    /// Whether the node itself sent the last response. A temporary relay may respond instead, and accepts no streaming calls.
    is_node: AtomicBool,
}

pub(crate) type HelloResult = Result<HelloResponse, Status>;

/// Sends this node's Hellos that share one deadline.
#[derive(Clone)]
pub(crate) struct HelloSender {
    pub(crate) identity: LocalIdentity,
    pub(crate) newest_level: u32,
    pub(crate) channels: PeerChannels,
    pub(crate) deadline: Instant,
}

impl HelloSender {
    /// Builds the Hello to node `id` from the rollback and clone checks in `exchange`, and the link reports.
    pub(crate) fn request(&self, id: u64, exchange: Option<&HelloExchange>, links: Vec<LinkReport>) -> HelloRequest {
        let standing = exchange.and_then(|exchange| exchange.position_report.clone());
        HelloRequest {
            header: Some(PeerHeader { standing, ..self.identity.header(id) }),
            format_min: LEVEL_FIRST,
            format_max: self.newest_level,
            links,
            objection: exchange.and_then(|exchange| exchange.objection.clone()),
            chain: exchange.and_then(|exchange| exchange.audit_digest.clone()),
            round_trip_ms: self.channels.tunnels().round_trips().longest_measured_ms(),
            steps: Vec::new(),
        }
    }

    /// Sends one Hello to a node, whose certificate must carry the node's id. Returns `None` if no channel could be made, or if the
    /// node did not respond before the deadline.
    pub(crate) async fn send(&self, id: u64, address: &str, request: HelloRequest) -> Option<HelloResult> {
        let mut client = ForwardServiceClient::new(self.channels.channel(id, address, Lane::Forward).ok()?);
        Some(timeout_at(self.deadline, client.hello(request)).await.ok()?.map(Response::into_inner))
    }

    /// As [`Self::send`], but reuses a streaming call, for a node that gets a Hello every second.
    pub(crate) async fn send_on_stream(&self, id: u64, address: &str, request: HelloRequest) -> Option<HelloResult> {
        let (channel, call) = self.channels.channel_with_state::<HelloCall>(id, address, Lane::Forward).ok()?;
        let answer = if call.is_node.swap(false, Ordering::Relaxed) {
            let stream = HelloStream { client: ForwardServiceClient::new(channel) };
            timeout_at(self.deadline, call.calls.send_request(stream, request)).await.ok()?
        } else {
            self.send(id, address, request).await?
        };
        call.is_node.store(answer.as_ref().is_ok_and(|answer| !answer.only_relays), Ordering::Relaxed);
        Some(answer)
    }

    /// Sends a Hello to all `nodes` except this node, concurrently, and returns the responses that arrive before the deadline.
    pub(crate) async fn send_to_all(
        &self,
        nodes: Vec<(u64, String)>,
        exchanges: &BTreeMap<u64, HelloExchange>,
    ) -> Vec<(u64, HelloResult)> {
        let mut calls = JoinSet::new();
        for (id, address) in nodes.into_iter().filter(|(id, _)| *id != self.identity.node) {
            let sender = self.clone();
            let request = self.request(id, exchanges.get(&id), Vec::new());
            calls.spawn(async move { Some((id, sender.send(id, &address, request).await?)) });
        }
        let mut answers = Vec::new();
        while let Some(answer) = calls.join_next().await {
            answers.extend(answer.ok().flatten());
        }
        answers
    }
}
