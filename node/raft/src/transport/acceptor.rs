//! Accepts TCP connections and turns them into authenticated TLS connections. Handshakes run beside the accept loop,
//! each with a timeout, so a silent or slow caller blocks no other. When a limit is reached, the acceptor refuses at
//! once.
//!
//! ```text
//! accept ─┬► room for a connection? quota of its address? ─► handshake ≤ 5 s ─┬► quota of its identity? ─► tonic
//! tunnel ─┘                                                                   └► asks for a tunnel ─► `tunnels`
//! ```

use super::identity::PeerIdentity;
use super::plane::Plane;
use super::quota::{QuotaPermit, Quotas};
use super::tls::ServerTls;
use plantao_net::transport::tunnel::ALPN_TUNNEL;
use plantao_net::transport::{ALPN_H2, CoalescingStream, Leaf, Listener, Network, RevocableStream, Socket, Stream};
use plantao_text::text;
use std::fmt;
use std::io::{self, IoSlice};
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio::time::{Sleep, sleep};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tonic::transport::server::Connected;
use tracing::debug;

/// Limit on connections that have finished the handshake and wait for the server to take them.
const READY_MAX: usize = 32;

/// Pause after a failed `accept_connection`: with no file descriptor left it fails at once, and the loop would spin.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// The time that calls under way get to end, once their connection has reached its age.
const DRAIN_TIME: Duration = Duration::from_secs(30);

/// The address and the connection limits of an acceptor.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AcceptorOptions {
    /// Port 0 selects any free port.
    pub address: SocketAddr,
    /// Time allowed from accepting a connection to the end of its handshake.
    pub handshake_timeout: Duration,
    /// Limit on concurrent handshakes. Further connections wait in the kernel's queue.
    pub handshakes_max: usize,
    /// Limit on concurrent handshakes from one IP address, so that it cannot take all. Further connections are closed.
    pub handshakes_per_address_max: usize,
    /// Limit on open connections. Further connections are closed.
    pub connections_max: usize,
    /// Limit on open connections of one identity. Further connections are closed after the handshake.
    pub connections_per_identity_max: usize,
    /// The age at which a connection is closed, even with an open stream.
    pub lifetime: Option<Duration>,
}

impl AcceptorOptions {
    /// Returns the defaults for a plane. The figures are estimates for a cluster of 50 nodes and a thousand clients.
    pub fn for_plane(plane: Plane, address: SocketAddr) -> Self {
        let (handshakes_max, connections_max, connections_per_identity_max) = match plane {
            Plane::Public => (512, 4096, 1024),
            Plane::Admin => (64, 256, 32),
            // Allows for every lane of a node, twice over while credentials are swapped, and for reconnections.
            Plane::Peer => (256, 1024, 32),
        };
        Self {
            address,
            handshake_timeout: Duration::from_secs(5),
            handshakes_max,
            handshakes_per_address_max: handshakes_max / 4 * 3,
            connections_max,
            connections_per_identity_max,
            lifetime: plane.connection_age().map(|age| age + DRAIN_TIME),
        }
    }
}

/// The port could not be opened.
#[derive(Debug, thiserror::Error)]
#[error("{}", text!("raft-bind", address))]
pub struct BindError {
    pub address: SocketAddr,
    #[source]
    pub source: io::Error,
}

/// Counts of an acceptor's connections, by outcome, since it was bound.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct AcceptorCounts {
    /// Connections that passed the handshake and were admitted.
    pub accepted: u64,
    /// Handshakes that failed because of a missing, foreign or expired certificate, or for lack of TLS or HTTP/2.
    pub refused: u64,
    pub timed_out: u64,
    /// Connections that were closed because a per-caller or total limit was reached.
    pub over_limit: u64,
}

#[derive(Default)]
struct ConnectionCounters {
    accepted: AtomicU64,
    refused: AtomicU64,
    timed_out: AtomicU64,
    over_limit: AtomicU64,
}

/// Reads an acceptor's counts while it runs.
#[derive(Clone)]
pub struct AcceptorMeter {
    counters: Arc<ConnectionCounters>,
}

impl AcceptorMeter {
    pub fn counts(&self) -> AcceptorCounts {
        AcceptorCounts {
            accepted: self.counters.accepted.load(Ordering::Relaxed),
            refused: self.counters.refused.load(Ordering::Relaxed),
            timed_out: self.counters.timed_out.load(Ordering::Relaxed),
            over_limit: self.counters.over_limit.load(Ordering::Relaxed),
        }
    }
}

impl fmt::Debug for AcceptorMeter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.counts(), f)
    }
}

/// A bound port that does not accept yet.
#[derive(Debug)]
pub struct Acceptor {
    listener: Listener,
    local_addr: SocketAddr,
    options: AcceptorOptions,
    tls: ServerTls,
    meter: AcceptorMeter,
    connection_sender: ConnectionSender,
    injected: mpsc::Receiver<Stream>,
    tunnels: Option<mpsc::Sender<TunnelConnection>>,
}

/// Hands an acceptor connections that this node opened itself, for callers that cannot reach its port. These connections pass the
/// same handshake and limits as the port's.
#[derive(Clone, Debug)]
pub struct ConnectionSender {
    sender: mpsc::Sender<Stream>,
}

impl ConnectionSender {
    /// Creates a sender, and the queue in which its connections arrive.
    pub fn new() -> (Self, mpsc::Receiver<Stream>) {
        let (connection_sender, queue) = mpsc::channel(READY_MAX);
        (Self { sender: connection_sender }, queue)
    }

    /// Waits for room in the acceptor's queue. The stream is closed if the acceptor has ended.
    pub async fn accept_connection(&self, stream: Stream) {
        let _ = self.sender.send(stream).await;
    }
}

/// A connection whose caller has passed the handshake and asks for a tunnel.
pub struct TunnelConnection {
    pub(super) connection: Box<dyn Socket>,
    pub(super) caller: PeerIdentity,
}

impl Acceptor {
    /// Binds the port. Callers wait in the kernel's queue until [`Acceptor::incoming`] is called.
    pub async fn bind(options: AcceptorOptions, tls: ServerTls) -> Result<Self, BindError> {
        Self::bind_on(&Network::System, options, tls).await
    }

    /// As [`Self::bind`], but on `network`, which may be simulated.
    pub async fn bind_on(network: &Network, options: AcceptorOptions, tls: ServerTls) -> Result<Self, BindError> {
        let bind_error = |source| BindError { address: options.address, source };
        let listener = network.listen(options.address).await.map_err(bind_error)?;
        let local_addr = listener.local_addr().map_err(bind_error)?;
        let meter = AcceptorMeter { counters: Arc::default() };
        let (connection_sender, injected) = ConnectionSender::new();
        Ok(Self { listener, local_addr, options, tls, meter, connection_sender, injected, tunnels: None })
    }

    /// Returns the sender for connections that do not come through the port.
    pub fn connection_sender(&self) -> ConnectionSender {
        self.connection_sender.clone()
    }

    /// Returns the queue of callers that ask for a tunnel. Unless this is called, the acceptor closes their connections.
    pub fn tunnel_connections(&mut self) -> mpsc::Receiver<TunnelConnection> {
        let (sender, calls) = mpsc::channel(READY_MAX);
        self.tunnels = Some(sender);
        calls
    }

    /// Returns the bound address, with the actual port if port 0 was requested.
    pub fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    pub fn meter(&self) -> AcceptorMeter {
        self.meter.clone()
    }

    /// Starts to accept, in a task that ends when the stream is dropped, which also closes the port. The stream ends
    /// only if that task does.
    pub fn incoming(self) -> IncomingConnections {
        let (ready, connections) = mpsc::channel(READY_MAX);
        let mut task = JoinSet::new();
        task.spawn(accept_connection(self, ready));
        IncomingConnections { connections, _task: task }
    }
}

/// The stream for `serve_with_incoming_shutdown`. It never yields an error: the acceptor closes a connection whose
/// handshake fails.
#[derive(Debug)]
pub struct IncomingConnections {
    connections: mpsc::Receiver<TlsConnection>,
    _task: JoinSet<()>,
}

impl futures_util::Stream for IncomingConnections {
    type Item = io::Result<TlsConnection>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.connections.poll_recv(context).map(|connection| connection.map(Ok))
    }
}

/// A connection that has finished its handshake. It closes when the caller's certificate is revoked, and at the end of its
/// lifetime.
pub struct TlsConnection {
    stream: CoalescingStream<RevocableStream<TlsStream<Stream>>>,
    peer: PeerIdentity,
    end: Option<Pin<Box<Sleep>>>,
    _open: Arc<()>,
    _permit: OwnedSemaphorePermit,
    _quota_permit: QuotaPermit<[u8; 16]>,
}

impl fmt::Debug for TlsConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsConnection").field("peer", &self.peer).finish_non_exhaustive()
    }
}

impl Connected for TlsConnection {
    type ConnectInfo = PeerIdentity;

    fn connect_info(&self) -> PeerIdentity {
        self.peer.clone()
    }
}

impl AsyncRead for TlsConnection {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.end.as_mut().is_some_and(|end| end.as_mut().poll(cx).is_ready()) {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl AsyncWrite for TlsConnection {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

/// The state that all handshakes of one acceptor share.
struct HandshakeContext {
    tls: ServerTls,
    timeout: Duration,
    lifetime: Option<Duration>,
    counters: Arc<ConnectionCounters>,
    addresses: Arc<Quotas<IpAddr>>,
    identities: Arc<Quotas<[u8; 16]>>,
    ready: mpsc::Sender<TlsConnection>,
    tunnels: Option<mpsc::Sender<TunnelConnection>>,
}

async fn accept_connection(acceptor: Acceptor, ready: mpsc::Sender<TlsConnection>) {
    let Acceptor { listener, options, tls, meter, mut injected, tunnels, .. } = acceptor;
    let connection_permits = Arc::new(Semaphore::new(options.connections_max.min(Semaphore::MAX_PERMITS)));
    let context = Arc::new(HandshakeContext {
        tls,
        timeout: options.handshake_timeout,
        lifetime: options.lifetime,
        counters: meter.counters,
        addresses: Quotas::new(options.handshakes_per_address_max),
        identities: Quotas::new(options.connections_per_identity_max),
        ready,
        tunnels,
    });
    let mut handshakes = JoinSet::new();
    loop {
        tokio::select! {
            accepted = next_connection(&listener, &mut injected), if handshakes.len() < options.handshakes_max.max(1) => match accepted {
                Ok((tcp, remote_addr)) => {
                    let permit = Arc::clone(&connection_permits).try_acquire_owned().ok();
                    let quota_permit = Quotas::try_acquire(&context.addresses, remote_addr.ip());
                    if let (Some(permit), Some(quota_permit)) = (permit, quota_permit) {
                        handshakes.spawn(Arc::clone(&context).admit_connection(tcp, remote_addr, permit, quota_permit));
                    } else {
                        context.counters.over_limit.fetch_add(1, Ordering::Relaxed);
                    }
                }
                Err(error) => {
                    debug!(%error, "accept failed");
                    sleep(ACCEPT_PAUSE).await;
                }
            },
            Some(_) = handshakes.join_next() => {}
            () = context.ready.closed() => return,
        }
    }
}

/// Waits for the next connection from the port or from a [`ConnectionSender`]. Cancel safe.
async fn next_connection(
    listener: &Listener,
    injected: &mut mpsc::Receiver<Stream>,
) -> io::Result<(Stream, SocketAddr)> {
    tokio::select! {
        biased;
        Some(stream) = injected.recv() => stream.peer_addr().map(|from| (stream, from)),
        accepted = listener.accept() => accepted,
    }
}

impl HandshakeContext {
    async fn admit_connection(
        self: Arc<Self>,
        tcp: Stream,
        remote_addr: SocketAddr,
        permit: OwnedSemaphorePermit,
        quota_permit: QuotaPermit<IpAddr>,
    ) {
        let (stream, mut peer) = match tokio::time::timeout(self.timeout, self.handshake(tcp, remote_addr)).await {
            Err(_) => {
                self.counters.timed_out.fetch_add(1, Ordering::Relaxed);
                debug!("handshake timed out");
                return;
            }
            Ok(Err(error)) => {
                self.counters.refused.fetch_add(1, Ordering::Relaxed);
                debug!(%error, "handshake refused");
                return;
            }
            Ok(Ok(connection)) => connection,
        };

        let (_, session) = stream.get_ref();
        let wants_tunnel = session.alpn_protocol() == Some(ALPN_TUNNEL);
        let revocable = RevocableStream::new(stream, peer.presented_chain.chain.first(), self.tls.revocations());
        if wants_tunnel {
            // Tunnels have limits of their own, so that they leave room for this node's own callers.
            if let Some(tunnels) = &self.tunnels {
                let _ = tunnels.send(TunnelConnection { connection: Box::new(revocable), caller: peer }).await;
            }
            return;
        }
        let Some(identity_permit) = Quotas::try_acquire(&self.identities, peer.actor_id) else {
            self.counters.over_limit.fetch_add(1, Ordering::Relaxed);
            debug!(identity = %peer.identity, "too many connections of one identity");
            return;
        };
        drop(quota_permit);
        self.counters.accepted.fetch_add(1, Ordering::Relaxed);
        self.tls.track_open_connection(&peer.presented_chain);
        let stream = CoalescingStream::new(revocable);
        let open = Arc::new(());
        peer.open = Arc::downgrade(&open);
        let end = self.lifetime.map(|lifetime| Box::pin(sleep(lifetime)));
        let connection =
            TlsConnection { stream, peer, end, _open: open, _permit: permit, _quota_permit: identity_permit };
        // Sending fails only when the server is gone, so the connection can be dropped too.
        let _ = self.ready.send(connection).await;
    }

    async fn handshake(&self, tcp: Stream, remote_addr: SocketAddr) -> io::Result<(TlsStream<Stream>, PeerIdentity)> {
        let (configuration, generation) = self.tls.configuration();
        let stream = TlsAcceptor::from(configuration).accept(tcp).await?;
        let (_, session) = stream.get_ref();
        let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
        if !matches!(session.alpn_protocol(), Some(ALPN_H2 | ALPN_TUNNEL)) {
            return Err(invalid("the caller does not speak HTTP/2".into()));
        }
        let chain: Vec<_> = session.peer_certificates().unwrap_or_default().to_vec();
        let first = chain.first().ok_or_else(|| invalid("the caller has no certificate".into()))?;
        let leaf =
            Leaf::from_der(first).map_err(|error| invalid(Box::<dyn std::error::Error + Send + Sync>::from(error)))?;
        Ok((stream, PeerIdentity::new(leaf, chain, generation, remote_addr)))
    }
}
