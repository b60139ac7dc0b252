//! The sending side of forwarding: finds a node that can serve requests, and forwards requests to it.

use super::super::listeners::node_starting_refusal;
use super::{PUBLIC_PREFIX, set_caller_chain, set_peer_header};
use crate::app::NodeCore;
use futures_util::future::join_all;
use http::{Request, Response};
use plantao_net::transport::ConnectError;
use plantao_node_clinic::pipeline::deadline;
use plantao_node_raft::consensus::{Consensus, LocalIdentity};
use plantao_node_raft::transport::{Lane, PeerChannels, PeerIdentity};
use plantao_node_store::storage::state::RowsVerification;
use plantao_proto::refusal::localized_status;
use plantao_text::{Phrase, Text, text};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tonic::Code;
use tonic::body::Body;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;
use tower::{Service as _, ServiceExt as _};

/// Interval between searches for a node that can serve requests.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Timeout of the health check on another node.
const HEALTH_CHECK_TIMEOUT: Duration = Duration::from_secs(1);
/// Forwarded requests include images, so they use the lane for large transfers.
const LANE: Lane = Lane::Bulk;

/// The id and address of the node that requests are forwarded to, if there is one.
pub(crate) type ForwardTarget = Option<(u64, String)>;

/// Keeps `target_sender` set to a node that serves clients, preferring the leader. Never returns.
pub(crate) async fn track_forward_target(
    consensus: Consensus,
    local_identity: LocalIdentity,
    channels: PeerChannels,
    target_sender: watch::Sender<ForwardTarget>,
) {
    loop {
        let status = consensus.status();
        let others = status.members.iter().filter(|member| member.id != local_identity.node && member.member.keyed);
        let checks = others.map(|member| {
            let id = member.id;
            let address = member.member.peer_address.clone();
            let channels = channels.clone();
            let time_max = HEALTH_CHECK_TIMEOUT + consensus.round_trips().to_peer(id) * 2;
            async move {
                let serves = timeout(time_max, is_serving(id, &address, local_identity, &channels)).await;
                serves.unwrap_or(false).then_some((id, address))
            }
        });
        let serving_nodes: Vec<(u64, String)> = join_all(checks).await.into_iter().flatten().collect();
        let leader = serving_nodes.iter().find(|(id, _)| Some(*id) == status.leader);
        let target = leader.or_else(|| serving_nodes.first()).cloned();
        target_sender.send_if_modified(|known| std::mem::replace(known, target) != *known);
        sleep(POLL_INTERVAL).await;
    }
}

async fn is_serving(id: u64, address: &str, local_identity: LocalIdentity, channels: &PeerChannels) -> bool {
    let Ok(channel) = channels.channel(id, address, LANE) else { return false };
    let mut request = tonic::Request::new(HealthCheckRequest::default());
    let mut headers = http::HeaderMap::new();
    set_peer_header(&mut headers, &local_identity.header(id));
    *request.metadata_mut() = tonic::metadata::MetadataMap::from_headers(headers);
    let answer = HealthClient::new(channel).check(request).await;
    answer.is_ok_and(|answer| answer.into_inner().status() == ServingStatus::Serving)
}

/// Forwards client requests to another node. Cheap to clone.
#[derive(Clone)]
pub(crate) struct RequestForwarder {
    local_identity: LocalIdentity,
    channels: PeerChannels,
    target: watch::Receiver<ForwardTarget>,
    verification: RowsVerification,
}

impl RequestForwarder {
    /// Forwards to the node that `target` currently names. Refusals report the progress of row verification.
    pub(crate) fn new(core: &NodeCore, target: watch::Receiver<ForwardTarget>) -> Self {
        let verification = core.state.verification();
        Self { local_identity: core.cluster_identity(), channels: core.channels.clone(), target, verification }
    }

    pub(super) fn has_target(&self) -> bool {
        self.target.borrow().is_some()
    }

    fn no_target_response(&self) -> Response<Body> {
        let why = if self.verification.is_verified() {
            Phrase("server-refusal-cannot-serve").into()
        } else {
            describe_start_progress(&self.verification)
        };
        node_starting_refusal(text!("server-refusal-no-other-node", why)).into_http()
    }

    /// Forwards a request, and returns the other node's response or an error that says why there is none.
    pub(crate) async fn forward(self, mut request: Request<Body>) -> Response<Body> {
        let target = self.target.borrow().clone();
        let Some((id, address)) = target.filter(|_| request.uri().path().starts_with(PUBLIC_PREFIX)) else {
            return self.no_target_response();
        };
        let Ok(channel) = self.channels.channel(id, &address, LANE) else { return self.no_target_response() };
        set_peer_header(request.headers_mut(), &self.local_identity.header(id));
        deadline::set_remaining_timeout(request.headers_mut());
        let caller = request.extensions_mut().remove::<PeerIdentity>();
        if !caller.is_some_and(|caller| set_caller_chain(request.headers_mut(), caller.presented_chain())) {
            return self.no_target_response();
        }
        let answer = async { channel.clone().ready_oneshot().await?.call(request).await };
        match answer.await {
            Ok(response) => response,
            Err(error) if failed_before_sending(&error) => self.no_target_response(),
            Err(_) => localized_status(Code::Unavailable, Phrase("server-refusal-disconnected")).into_http(),
        }
    }
}

/// Whether the error is a failure to connect, in which case the request certainly had no effect.
fn failed_before_sending(error: &(dyn std::error::Error + 'static)) -> bool {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes.take(8).any(|error| error.is::<ConnectError>() || error.is::<tonic::ConnectError>())
}

/// Describes the progress of this node's start, for use in refusals.
pub(crate) fn describe_start_progress(verification: &RowsVerification) -> Text {
    let Some(verifying) = verification.progress() else { return Phrase("server-refusal-starting").into() };
    let left = verifying.remaining().map(|left| left.as_secs() + 1);
    text!("server-refusal-verifying", percent = verifying.percent(), left)
}
