//! Channels: tonic over our own connector. A channel connects when first used, reconnects by itself, and takes the
//! credentials that are current at each new connection.

use super::certificate::Leaf;
use super::clock::ClockFault;
use super::coalesce::CoalescingStream;
use super::credentials::Credentials;
use super::revocable::RevocableStream;
use super::revocation::Revocations;
use super::socket::{BoxedFuture, Network, Stream};
use super::time_floor::TimeFloor;
use super::verify::{ExpectedServer, NodeVerifier};
use super::{ALPN_H2, FRAME_BYTES_MAX, HEADER_BYTES_MAX, TlsVersions, crypto_provider};
use http::Uri;
use http::uri::Authority;
use hyper_util::rt::TokioIo;
use plantao_text::{Phrase, text};
use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls::pki_types::ServerName;
use rustls::sign::SingleCertAndKey;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use std::{fmt, io};
use tokio::sync::watch;
use tokio::time::{timeout, timeout_at};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tonic::transport::{Channel, Endpoint};

/// The TLS handshake gets this many extra round trips. It needs one, or three on a link that loses a packet.
const HANDSHAKE_ROUND_TRIPS: u32 = 3;

/// The credentials of this program, shared by all its channels and replaced while they are in use.
#[derive(Clone)]
pub struct ClientTls {
    current: Arc<watch::Sender<CurrentCredentials>>,
    revocations: Revocations,
    versions: TlsVersions,
    network: Network,
    floor: TimeFloor,
}

struct CurrentCredentials {
    credentials: Arc<Credentials>,
    generation: u64,
}

impl fmt::Debug for ClientTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientTls").field("leaf", self.credentials().leaf()).finish_non_exhaustive()
    }
}

impl ClientTls {
    /// Starts with `credentials`, at generation 0.
    pub fn new(credentials: Arc<Credentials>, versions: TlsVersions) -> Self {
        Self {
            current: Arc::new(watch::Sender::new(CurrentCredentials { credentials, generation: 0 })),
            revocations: Revocations::default(),
            versions,
            network: Network::System,
            floor: TimeFloor::default(),
        }
    }

    /// Checks the validity of certificates against the later of the system clock and `floor`.
    #[must_use]
    pub fn with_time_floor(self, floor: TimeFloor) -> Self {
        Self { floor, ..self }
    }

    /// Returns the lower bound of the time against which certificates are checked.
    pub fn time_floor(&self) -> &TimeFloor {
        &self.floor
    }

    /// Refuses servers whose certificates are revoked, and closes open connections when a revocation arrives.
    #[must_use]
    pub fn with_revocations(self, revocations: Revocations) -> Self {
        Self { revocations, ..self }
    }

    /// Connects through another socket provider than the operating system, such as a simulation.
    #[must_use]
    pub fn with_network(self, network: Network) -> Self {
        Self { network, ..self }
    }

    /// The credentials that the next connection will use.
    pub fn credentials(&self) -> Arc<Credentials> {
        Arc::clone(&self.current.borrow().credentials)
    }

    /// Returns how often the credentials were replaced. A channel from an earlier generation may still use old credentials.
    pub fn generation(&self) -> u64 {
        self.current.borrow().generation
    }

    /// Waits until the credentials of `generation` have been replaced. Cancel safe.
    pub async fn wait_until_replaced(&self, generation: u64) {
        let mut changes = self.current.subscribe();
        // The sender lives as long as `self`.
        let _ = changes.wait_for(|current| current.generation != generation).await;
    }

    /// Connections made from now on use `credentials`; open ones stay.
    pub fn replace(&self, credentials: Arc<Credentials>) {
        self.current.send_modify(|current| {
            current.credentials = credentials;
            current.generation += 1;
        });
    }

    /// Whether the computer at `address` refuses connections, because no process listens there. Silence, other errors and an
    /// unknown name do not count. Nothing is sent.
    pub async fn refuses_connections(&self, address: &str, time_max: Duration) -> bool {
        let dialled = timeout(time_max, self.network.connect(address, None)).await;
        matches!(dialled, Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused)
    }

    /// Returns the socket provider for new connections.
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Runs the TLS handshake for HTTP/2 on `stream`, and verifies that the server is `expected`.
    ///
    /// # Errors
    /// The handshake fails.
    pub async fn start_tls(&self, stream: Stream, expected: ExpectedServer) -> ConnectResult {
        self.handshake(stream, expected, ALPN_H2).await
    }

    pub(super) async fn handshake(&self, stream: Stream, expected: ExpectedServer, protocol: &[u8]) -> ConnectResult {
        let configuration = self.rustls_config(expected, protocol).map_err(ConnectError::Configuration)?;
        // The server name is a placeholder that is neither sent nor compared. The verifier checks the identity instead.
        let name = ServerName::from(stream.peer_addr().map_err(ConnectError::Tcp)?.ip());
        let connecting = TlsConnector::from(Arc::new(configuration)).connect(name, stream);
        let stream = connecting.await.map_err(|error| match ClockFault::from_tls_error(&error) {
            Some(fault) => ConnectError::Clock(fault),
            None => ConnectError::Handshake(error),
        })?;
        let (_, session) = stream.get_ref();
        if session.alpn_protocol() != Some(protocol) {
            return Err(ConnectError::NotHttp2);
        }
        let leaf = session.peer_certificates().and_then(<[_]>::first).cloned();
        Ok(RevocableStream::new(stream, leaf.as_ref(), &self.revocations))
    }

    /// Connects to `target` within the timeout in `options`. The DNS lookup has its own timeout, and a link with high latency
    /// gets more time for the handshake.
    ///
    /// # Errors
    /// See [`ConnectError`].
    pub async fn dial(&self, target: &ConnectTarget, options: &ChannelOptions) -> ConnectResult {
        self.network.wait_for_dns(&target.address).await;
        let began = tokio::time::Instant::now();
        let time_max = options.connect_timeout;
        let connecting = timeout(time_max, self.network.connect(&target.address, options.send_buffer_bytes));
        let stream = connecting.await.map_err(|_| ConnectError::Timeout(time_max))?.map_err(ConnectError::Tcp)?;
        let time_max = time_max + began.elapsed() * HANDSHAKE_ROUND_TRIPS;
        let securing = timeout_at(began + time_max, self.start_tls(stream, target.expected));
        securing.await.map_err(|_| ConnectError::Timeout(time_max))?
    }

    /// Returns the id of the node that authenticates at `address`, if any does.
    pub async fn node_id_at(&self, address: &str) -> Option<u64> {
        let target = ConnectTarget { address: address.to_owned(), expected: ExpectedServer::AnyNode };
        let connection = self.dial(&target, &ChannelOptions::default()).await.ok()?;
        let (_, session) = connection.stream.get_ref();
        Leaf::from_der(session.peer_certificates()?.first()?).ok()?.identity.node_id()
    }

    /// The configuration for one connection to `expected`.
    fn rustls_config(&self, expected: ExpectedServer, protocol: &[u8]) -> Result<ClientConfig, rustls::Error> {
        let credentials = self.credentials();
        let verifier = NodeVerifier {
            roots: credentials.roots(),
            revocations: self.revocations.clone(),
            floor: self.floor.clone(),
            algorithms: crypto_provider().signature_verification_algorithms,
            cluster: credentials.leaf().identity.cluster().clone(),
            expected,
        };
        let mut configuration = ClientConfig::builder_with_provider(crypto_provider())
            .with_protocol_versions(self.versions.as_rustls())?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_cert_resolver(Arc::new(SingleCertAndKey::from(credentials.certified_key())));
        configuration.alpn_protocols = vec![protocol.to_vec()];
        // A resumed TLS session would skip the verification of both certificates (RFC 8446 section 2.2).
        configuration.resumption = Resumption::disabled();
        configuration.enable_sni = false;
        Ok(configuration)
    }
}

/// The address of a channel's server, and the identity that the server must have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConnectTarget {
    /// `host:port`; an IPv6 address in brackets. A name is resolved at each connection.
    pub address: String,
    /// The node that must answer at this address.
    pub expected: ExpectedServer,
}

/// How a channel behaves. The defaults suit a program that talks to its unit's node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChannelOptions {
    /// The timeout for TCP and TLS together, on a link with low latency.
    pub connect_timeout: Duration,
    /// An HTTP/2 ping is sent after this much silence, even on an idle connection. A dead link is detected within this time plus
    /// `keep_alive_timeout`, where TCP alone would take minutes.
    pub keep_alive_interval: Duration,
    /// How long the ping may take.
    pub keep_alive_timeout: Duration,
    /// The timeout for the response headers, for calls without a deadline of their own.
    pub request_timeout: Option<Duration>,
    /// HTTP/2 window of one stream, in bytes.
    pub stream_window_bytes: u32,
    /// HTTP/2 window of the connection, in bytes.
    pub connection_window_bytes: u32,
    /// The size limit of the socket's send buffer; `None` sets no limit. A small buffer keeps other connections on a slow link
    /// from queueing behind this connection.
    pub send_buffer_bytes: Option<u32>,
    /// Connecting fails at once until this time, because the server hung a moment ago.
    pub skip_until: Option<Instant>,
}

impl Default for ChannelOptions {
    fn default() -> Self {
        Self {
            connect_timeout: Duration::from_secs(5),
            keep_alive_interval: Duration::from_secs(10),
            keep_alive_timeout: Duration::from_secs(5),
            request_timeout: None,
            stream_window_bytes: 1 << 20,
            connection_window_bytes: 4 << 20,
            send_buffer_bytes: None,
            skip_until: None,
        }
    }
}

/// Why no channel was made. Connecting comes later and fails with [`ConnectError`].
#[derive(Debug, thiserror::Error)]
pub enum ChannelError {
    /// The address is not `host:port`.
    #[error("{}", Phrase("service-address-not-host-port"))]
    Address,
    /// tonic refused the endpoint.
    #[error("{}", Phrase("client-channel-endpoint"))]
    Endpoint(#[source] tonic::transport::Error),
}

/// Why a connection was not made; the source of the `Unavailable` that a call gets.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// TCP: refused, unreachable, or the name is unknown.
    #[error("{}", Phrase("client-connect-tcp"))]
    Tcp(#[source] io::Error),
    /// The TLS handshake failed: the server's certificate was refused, or the server speaks another protocol.
    #[error("{}", Phrase("client-connect-clock"))]
    Handshake(#[source] io::Error),
    /// The server's certificate is expired or not yet valid by this computer's clock.
    #[error("{}", Phrase("client-connect-clock"))]
    Clock(#[source] ClockFault),
    /// rustls refused the configuration.
    #[error("{}", Phrase("client-connect-configuration"))]
    Configuration(#[source] rustls::Error),
    /// TLS worked, but the other side does not speak HTTP/2.
    #[error("{}", Phrase("client-connect-not-http2"))]
    NotHttp2,
    /// Connecting timed out.
    #[error("{}", text!("client-connect-timeout", value = format!("{_0:?}")))]
    Timeout(Duration),
}

/// Makes a channel to `target` without connecting yet. Clones share one connection, so a caller that must not wait
/// behind other traffic needs its own channel. Needs a Tokio runtime.
pub fn channel(tls: &ClientTls, target: &ConnectTarget, options: &ChannelOptions) -> Result<Channel, ChannelError> {
    let (tls, called, limits) = (tls.clone(), target.clone(), options.clone());
    let dial = move || -> BoxedFuture<'static, _> {
        let (tls, called, limits) = (tls.clone(), called.clone(), limits.clone());
        Box::pin(async move { tls.dial(&called, &limits).await })
    };
    channel_with_dialer(Arc::new(dial), &target.address, options)
}

/// A function that opens each connection of a channel.
pub type Dialer = Arc<dyn Fn() -> BoxedFuture<'static, ConnectResult> + Send + Sync>;

/// Like [`channel`], for a caller with several routes to the node at `address`. `dial` must enforce its own timeouts.
pub fn channel_with_dialer(dial: Dialer, address: &str, options: &ChannelOptions) -> Result<Channel, ChannelError> {
    let authority: Authority = address.parse().map_err(|_| ChannelError::Address)?;
    if authority.port_u16().is_none() || authority.as_str().contains('@') || authority.host().is_empty() {
        return Err(ChannelError::Address);
    }
    let mut endpoint = Endpoint::from_shared(format!("http://{authority}"))
        .and_then(|endpoint| endpoint.user_agent(concat!("plantao/", env!("CARGO_PKG_VERSION"))))
        .map_err(ChannelError::Endpoint)?
        .http2_keep_alive_interval(options.keep_alive_interval)
        .keep_alive_timeout(options.keep_alive_timeout)
        .keep_alive_while_idle(true)
        .http2_max_header_list_size(HEADER_BYTES_MAX)
        .max_frame_size(FRAME_BYTES_MAX)
        .initial_stream_window_size(options.stream_window_bytes)
        .initial_connection_window_size(options.connection_window_bytes);
    if let Some(timeout) = options.request_timeout {
        endpoint = endpoint.timeout(timeout);
    }
    Ok(endpoint.connect_with_connector_lazy(Connector { dial, skip_until: options.skip_until }))
}

pub(super) type ConnectResult = Result<ClientConnection, ConnectError>;

/// A connection after its handshake.
pub type ClientConnection = RevocableStream<TlsStream<Stream>>;

/// Opens a TLS connection to `target` without starting HTTP/2, for a program that speaks HTTP/2 itself.
///
/// # Errors
/// See [`ConnectError`].
pub async fn connect(tls: &ClientTls, target: &ConnectTarget, timeout: Duration) -> ConnectResult {
    tls.dial(target, &ChannelOptions { connect_timeout: timeout, ..ChannelOptions::default() }).await
}

struct Connector {
    dial: Dialer,
    skip_until: Option<Instant>,
}

impl tower::Service<Uri> for Connector {
    type Response = TokioIo<CoalescingStream<ClientConnection>>;
    type Error = ConnectError;
    type Future = BoxedFuture<'static, Result<Self::Response, ConnectError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), ConnectError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        if self.skip_until.is_some_and(|until| Instant::now() < until) {
            let shunned = io::Error::new(io::ErrorKind::TimedOut, Phrase("service-no-answer-in-time").local());
            return Box::pin(std::future::ready(Err(ConnectError::Tcp(shunned))));
        }
        let connecting = (self.dial)();
        Box::pin(async move { Ok(TokioIo::new(CoalescingStream::new(connecting.await?))) })
    }
}
