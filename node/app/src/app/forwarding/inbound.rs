//! The receiving side of forwarding: serves the public services on the peer plane, for clients that called another node.

use super::super::listeners::Handler;
use super::{HEALTH_PREFIX, PUBLIC_PREFIX, take_forwarding_headers};
use http::{Request, Response};
use plantao_node_ops::telemetry::RequestMeter;
use plantao_node_raft::consensus::Consensus;
use plantao_node_raft::peer::{CallerNode, PeerAuthorizer};
use plantao_node_raft::transport::{PeerIdentity, Plane, PlaneLayer};
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc::Router;
use plantao_text::{Phrase, text};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::body::Body;
use tonic::{Code, Status};
use tower::{Layer, Service as _};

/// Limit on concurrent requests forwarded by all other nodes. Further requests are refused, and the client tries another node.
const IN_FLIGHT_MAX: usize = 512;

/// Serves the client requests that other nodes forward. Cheap to clone.
#[derive(Clone)]
pub(crate) struct ForwardedRequests {
    authorizer: PeerAuthorizer,
    consensus: Consensus,
    /// Checks a client's certificate, as on this node's own public port.
    public_layer: PlaneLayer,
    meter: RequestMeter,
    services: Router,
    in_flight: Arc<Semaphore>,
}

impl ForwardedRequests {
    /// Serves forwarded requests with `services`, if `public_layer` admits their caller and a member forwards them.
    pub(crate) fn new(
        authorizer: PeerAuthorizer,
        consensus: Consensus,
        public_layer: PlaneLayer,
        meter: RequestMeter,
        services: Router,
    ) -> Self {
        debug_assert_eq!(public_layer.plane(), Plane::Public);
        let in_flight = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
        Self { authorizer, consensus, public_layer, meter, services, in_flight }
    }

    /// Returns a handler that serves forwarded client requests and health checks, and passes all other requests to `others`.
    pub(crate) fn wrap_handler(self, others: Handler) -> Handler {
        Arc::new(move |request| {
            let path = request.uri().path();
            if !path.starts_with(PUBLIC_PREFIX) && !path.starts_with(HEALTH_PREFIX) {
                return others(request);
            }
            Box::pin(self.clone().serve_forwarded(request))
        })
    }

    async fn serve_forwarded(self, mut request: Request<Body>) -> Response<Body> {
        let admission = self.check_forwarding_node(&mut request);
        let Ok(_permit) = self.in_flight.try_acquire() else {
            return localized_status(Code::ResourceExhausted, Phrase("server-refusal-too-many-forwarded")).into_http();
        };
        let Ok(response) = match admission {
            Err(refusal) => return refusal.into_http(),
            Ok(None) => self.services.clone().call(request).await,
            Ok(Some(caller)) => {
                request.extensions_mut().insert(caller);
                self.public_layer.layer(self.meter.layer(self.services.clone())).call(request).await
            }
        };
        response
    }

    /// Checks the forwarding node, and returns the client's identity from the forwarded certificates, or `None` for a health
    /// check.
    #[allow(clippy::result_large_err)]
    fn check_forwarding_node(&self, request: &mut Request<Body>) -> Result<Option<PeerIdentity>, Status> {
        let (header, chain) = take_forwarding_headers(request.headers_mut());
        let node = request.extensions().get::<PeerIdentity>().cloned();
        let mut node_request = tonic::Request::new(());
        if let Some(node) = &node {
            node_request.extensions_mut().insert(node.clone());
        }
        let sender = self.authorizer.authorize_call(CallerNode::from_request(&node_request)?, header.as_ref())?;
        if request.uri().path().starts_with(HEALTH_PREFIX) {
            return Ok(None);
        }
        if !self.consensus.member(sender).is_some_and(|member| member.keyed) {
            return Err(localized_status(Code::PermissionDenied, text!("server-refusal-keyless-forwarder", sender)));
        }
        let caller = node.and_then(|node| node.relayed_caller_identity(chain).ok());
        let missing = || localized_status(Code::InvalidArgument, Phrase("server-certificate-of-program-missing"));
        caller.map(Some).ok_or_else(missing)
    }
}
