//! The three planes, and which identities may use each listener. A caller with the wrong identity passes the handshake,
//! because only a gRPC status can tell it what to do. The layer then refuses each of its requests before a service sees
//! it.

use super::identity::PeerIdentity;
use super::system_time;
use super::tls::ServerTls;
use futures_util::future::{Either, Ready, ready};
use plantao_net::identity::{ClientRole, Identity};
use plantao_net::transport::unix_seconds;
use plantao_node_base::clock::SharedClock;
use plantao_proto::refusal::localized_status;
use plantao_proto::refusal::{refusal_status, refusal_with_help};
use plantao_text::{Phrase, code, text};
use std::fmt;
use std::task::{Context, Poll};
use std::time::Duration;
use tonic::Code;
use tonic::{Request, Status};
use tower::{Layer, Service};

/// The only service on the peer plane that a node without an id may call.
const JOIN_SERVICE: &str = "/plantao.peer.v1.JoinService/";
/// The methods for a locked or removed server, which may be in a thief's hands. Each accepts only its own kind of key.
const PINNED_METHODS: [&str; 2] = ["/plantao.peer.v1.KeeperService/Unlock", "/plantao.peer.v1.KeeperService/Farewell"];

/// One of a node's three listeners, named after the callers that it serves.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Plane {
    /// Programs and people of the units.
    Public,
    /// Operators, auditors, data protection officers and managers.
    Admin,
    /// Other nodes.
    Peer,
}

impl Plane {
    /// Whether the identity may use this plane. A node without an id is admitted to [`Plane::Peer`], but the layer lets it reach
    /// only the join service.
    pub fn admits(self, identity: &Identity) -> bool {
        use ClientRole::{Auditor, Dpo, Manager, Operator};
        match self {
            Self::Public => identity.role().is_some(),
            Self::Admin => matches!(identity.role(), Some(Operator | Auditor | Dpo | Manager)),
            Self::Peer => identity.is_node(),
        }
    }

    /// Returns the plane's name for logs and labels.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Admin => "admin",
            Self::Peer => "peer",
        }
    }

    /// The age at which a connection is drained, so that no stream outlives its certificate by long. `None` for peers, because all
    /// of them reconnecting at once would look like a failure. Their certificates are checked again at each reload instead.
    pub const fn connection_age(self) -> Option<Duration> {
        match self {
            Self::Public | Self::Admin => Some(Duration::from_secs(60 * 60)),
            Self::Peer => None,
        }
    }

    fn wrong_plane_message(self) -> Phrase {
        match self {
            Self::Public => Phrase("raft-certificate-may-not-use-public"),
            Self::Admin => Phrase("raft-certificate-may-not-use-admin"),
            Self::Peer => Phrase("raft-certificate-may-not-use-peer"),
        }
    }
}

impl fmt::Display for Plane {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Returns the identity of the request's sender.
///
/// # Errors
/// `Unauthenticated` when the request did not come through an [`super::Acceptor`], which no listener of ours allows.
// A status is large, and tonic's handlers return it by value everywhere.
#[allow(clippy::result_large_err)]
pub fn peer_identity<T>(request: &Request<T>) -> Result<&PeerIdentity, Status> {
    request.extensions().get().ok_or_else(no_identity_status)
}

/// Builds the refusal for a certificate without a lease. It is not final, because another node may already have the lease's row.
fn no_lease_status(peer: &PeerIdentity) -> Status {
    let help = text!("raft-operator-admits-again", serial = peer.leaf.serial);
    refusal_with_help(Code::FailedPrecondition, Phrase("raft-certificate-never-admitted"), code::NOT_ADMITTED, help)
}

fn no_identity_status() -> Status {
    localized_status(tonic::Code::Unauthenticated, Phrase("raft-connection-no-identity"))
}

/// Checks each request. It refuses an identity of the wrong plane, and a certificate that has expired or whose root was withdrawn
/// since the handshake.
#[derive(Clone)]
pub struct PlaneLayer {
    plane: Plane,
    tls: ServerTls,
    clock: SharedClock,
}

impl fmt::Debug for PlaneLayer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PlaneLayer").field("plane", &self.plane).finish_non_exhaustive()
    }
}

impl PlaneLayer {
    /// Creates the layer for the listener of `plane`. `tls` must be the configuration that the listener's acceptor uses.
    pub fn new(plane: Plane, tls: ServerTls, clock: SharedClock) -> Self {
        Self { plane, tls, clock }
    }

    pub fn plane(&self) -> Plane {
        self.plane
    }

    /// Checks that the certificate of an open connection is still valid.
    #[allow(clippy::result_large_err)]
    pub(super) fn check_certificate(&self, peer: &PeerIdentity) -> Result<(), Status> {
        let now = self.tls.admissions().time_floor().raise_to_floor(system_time(self.clock.now()));
        if unix_seconds(now) > peer.not_after {
            return Err(localized_status(Code::Unauthenticated, Phrase("raft-certificate-expired-while-connected")));
        }
        self.tls
            .reverify_if_roots_changed(peer, now)
            .map_err(|_| localized_status(Code::Unauthenticated, Phrase("raft-certificate-root-withdrawn")))?;
        if self.tls.admissions().check_lease_and_record_use(&peer.leaf) { Ok(()) } else { Err(no_lease_status(peer)) }
    }

    #[allow(clippy::result_large_err)]
    fn check_request(&self, peer: Option<&PeerIdentity>, path: &str) -> Result<(), Status> {
        let peer = peer.ok_or_else(no_identity_status)?;
        self.check_certificate(peer)?;
        if !self.plane.admits(&peer.identity) {
            return Err(refusal_status(Code::PermissionDenied, self.plane.wrong_plane_message(), code::DENIED));
        }
        if self.tls.admissions().is_locked_server(&peer.leaf) {
            let refusal = || Status::permission_denied("a locked server may only ask to be unlocked");
            return PINNED_METHODS.contains(&path).then_some(()).ok_or_else(refusal);
        }
        if matches!(peer.identity, Identity::NewNode { .. }) && !path.starts_with(JOIN_SERVICE) {
            return Err(Status::permission_denied(
                "a node without a number may only ask to join; join, and use the certificate with the number you get",
            ));
        }
        Ok(())
    }
}

impl<S> Layer<S> for PlaneLayer {
    type Service = PlaneService<S>;

    fn layer(&self, inner: S) -> PlaneService<S> {
        PlaneService { layer: self.clone(), inner }
    }
}

/// The service that [`PlaneLayer`] makes.
#[derive(Clone, Debug)]
pub struct PlaneService<S> {
    layer: PlaneLayer,
    inner: S,
}

impl<S, RequestBody, ResponseBody> Service<http::Request<RequestBody>> for PlaneService<S>
where
    S: Service<http::Request<RequestBody>, Response = http::Response<ResponseBody>>,
    ResponseBody: Default,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = Either<S::Future, Ready<Result<S::Response, S::Error>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<RequestBody>) -> Self::Future {
        match self.layer.check_request(request.extensions().get(), request.uri().path()) {
            Ok(()) => Either::Left(self.inner.call(request)),
            Err(status) => Either::Right(ready(Ok(status.into_http()))),
        }
    }
}
