//! Sockets, from the operating system or from another provider such as a simulation. TLS and the layers above it work
//! the same on both. No other file opens a socket.

use super::race::race_staggered;
use super::send_buffer::PacedTcpStream;
use super::{PollWrite, dns};
use plantao_text::{Phrase, Text};
use std::fmt;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};

/// How long one address of a name is tried alone: the value that RFC 8305 recommends.
const ADDRESS_HEAD_START: Duration = Duration::from_millis(250);

/// The largest TCP segment that fits the 1,280 bytes which every path must carry. Some routers, often those with PPPoE, silently
/// drop larger packets. Heartbeats would pass and entries would not, so a leader would stay and commit nothing.
const SEGMENT_BYTES_MAX: u32 = 1_220;

/// A boxed future, for the methods of trait objects.
pub type BoxedFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A connection that is not a socket of the operating system: a simulated one, or a tunnel.
pub trait Socket: AsyncRead + AsyncWrite + Send + Unpin + 'static {
    /// Returns the peer's address.
    ///
    /// # Errors
    /// The socket is no longer connected.
    fn peer_addr(&self) -> io::Result<SocketAddr>;
}

/// A listening port from another provider than the operating system.
pub trait ListeningPort: Send + Sync + 'static {
    /// Returns the address on which the port listens.
    ///
    /// # Errors
    /// The port is closed.
    fn local_addr(&self) -> io::Result<SocketAddr>;

    /// Accepts the next connection, and returns it with the peer's address. Must be cancel safe.
    fn accept(&self) -> BoxedFuture<'_, io::Result<(Box<dyn Socket>, SocketAddr)>>;
}

/// A provider of connections and ports, such as a simulation.
pub trait SocketProvider: Send + Sync + 'static {
    /// Connects to `host:port`.
    fn connect<'a>(&'a self, address: &'a str) -> BoxedFuture<'a, io::Result<Box<dyn Socket>>>;

    /// Opens a port.
    fn listen(&self, address: SocketAddr) -> BoxedFuture<'_, io::Result<Box<dyn ListeningPort>>>;
}

/// The provider of sockets.
#[derive(Clone, Default)]
pub enum Network {
    /// The operating system.
    #[default]
    System,
    /// Another provider, such as a simulation.
    Foreign(Arc<dyn SocketProvider>),
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::System => "System",
            Self::Foreign(_) => "Foreign",
        })
    }
}

impl Network {
    /// Opens a port; port 0 takes any free one.
    ///
    /// # Errors
    /// The port is in use, or the process may not bind it.
    pub async fn listen(&self, address: SocketAddr) -> io::Result<Listener> {
        Ok(match self {
            Self::System => Listener::Tcp(TcpListener::bind(address).await?),
            Self::Foreign(sockets) => Listener::Foreign(sockets.listen(address).await?),
        })
    }

    /// Connects to the first address of `host:port` that answers, with `TCP_NODELAY`. `send_buffer_bytes` limits the socket's
    /// send buffer.
    ///
    /// # Errors
    /// The name has no address, or none of its addresses accepts the connection.
    pub async fn connect(&self, address: &str, send_buffer_bytes: Option<u32>) -> io::Result<Stream> {
        if let Self::Foreign(sockets) = self {
            return Ok(Stream::Foreign(sockets.connect(address).await?));
        }
        // A name often has an IPv4 and an IPv6 address, and a router silently drops calls to one of them.
        let attempt = |at: SocketAddr| -> BoxedFuture<'_, _> {
            Box::pin(async move {
                connect_tcp(at, send_buffer_bytes).await.inspect(|_| dns::record_working_address(address, at))
            })
        };
        let attempts = dns::addresses(address).await.into_iter().map(attempt).collect();
        let no_address = || io::Error::new(io::ErrorKind::NotFound, Text::from(Phrase("system-name-does-not-resolve")));
        race_staggered(attempts, ADDRESS_HEAD_START).await.map_err(|error| error.unwrap_or_else(no_address))
    }

    /// Waits for the lookup of a name that has no known address yet. Call it before a time limit for connecting begins.
    pub async fn wait_for_dns(&self, address: &str) {
        if let Self::System = self {
            dns::wait_until_resolved(address).await;
        }
    }
}

async fn connect_tcp(address: SocketAddr, send_buffer_bytes: Option<u32>) -> io::Result<Stream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    if let Some(bytes) = send_buffer_bytes {
        // Set the size before connecting, because the kernel derives its TCP windows from it.
        socket.set_send_buffer_size(bytes)?;
    }
    if !is_loopback(address) {
        // The TCP handshake announces the segment size, so the limit holds in both directions.
        socket2::SockRef::from(&socket).set_tcp_mss(SEGMENT_BYTES_MAX)?;
    }
    Stream::from_tcp(socket.connect(address).await?, address, send_buffer_bytes)
}

fn is_loopback(address: SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}

/// An open port.
pub enum Listener {
    /// A listener of the operating system.
    Tcp(TcpListener),
    /// A listener of another provider, such as a simulation.
    Foreign(Box<dyn ListeningPort>),
}

impl fmt::Debug for Listener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Listener").field(&self.local_addr().ok()).finish()
    }
}

impl Listener {
    /// Returns the bound address, with the actual port if port 0 was requested.
    ///
    /// # Errors
    /// The provider cannot report the address.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Tcp(listener) => listener.local_addr(),
            Self::Foreign(port) => port.local_addr(),
        }
    }

    /// Accepts the next connection, with `TCP_NODELAY`, and returns it with the peer's address. Cancel safe.
    ///
    /// # Errors
    /// No file descriptor is left, or the peer has already disconnected.
    pub async fn accept(&self) -> io::Result<(Stream, SocketAddr)> {
        match self {
            Self::Tcp(listener) => {
                let (tcp, from) = listener.accept().await?;
                Ok((Stream::from_tcp(tcp, from, None)?, from))
            }
            Self::Foreign(port) => port.accept().await.map(|(socket, from)| (Stream::Foreign(socket), from)),
        }
    }
}

/// A connection, before TLS.
pub enum Stream {
    /// A TCP connection within this computer.
    Tcp(TcpStream),
    /// A TCP connection to another computer.
    Remote(Box<PacedTcpStream>),
    /// A simulated connection or a tunnel.
    Foreign(Box<dyn Socket>),
}

impl fmt::Debug for Stream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Stream").field(&self.peer_addr().ok()).finish()
    }
}

impl Stream {
    fn from_tcp(tcp: TcpStream, peer: SocketAddr, send_buffer_bytes: Option<u32>) -> io::Result<Self> {
        tcp.set_nodelay(true)?;
        Ok(if is_loopback(peer) {
            Self::Tcp(tcp)
        } else {
            Self::Remote(Box::new(PacedTcpStream::new(tcp, send_buffer_bytes)))
        })
    }

    /// Returns the peer's address.
    ///
    /// # Errors
    /// The stream is no longer connected.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Tcp(tcp) => tcp.peer_addr(),
            Self::Remote(line) => line.tcp().peer_addr(),
            Self::Foreign(socket) => socket.peer_addr(),
        }
    }
}

impl Socket for Stream {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        Self::peer_addr(self)
    }
}

impl Socket for tokio_rustls::client::TlsStream<Stream> {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.get_ref().0.peer_addr()
    }
}

impl Socket for tokio_rustls::server::TlsStream<Stream> {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.get_ref().0.peer_addr()
    }
}

/// Calls a method of the socket inside a [`Stream`], without dynamic dispatch for TCP.
macro_rules! forward {
    ($stream:expr, $method:ident($($argument:ident),*)) => {
        match $stream {
            Stream::Tcp(tcp) => Pin::new(tcp).$method($($argument),*),
            Stream::Remote(line) => Pin::new(line).$method($($argument),*),
            Stream::Foreign(socket) => Pin::new(socket).$method($($argument),*),
        }
    };
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        forward!(self.get_mut(), poll_read(cx, buf))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> PollWrite {
        forward!(self.get_mut(), poll_write(cx, buf))
    }

    fn poll_write_vectored(self: Pin<&mut Self>, cx: &mut Context<'_>, bufs: &[IoSlice<'_>]) -> PollWrite {
        forward!(self.get_mut(), poll_write_vectored(cx, bufs))
    }

    fn is_write_vectored(&self) -> bool {
        forward!(self, is_write_vectored())
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        forward!(self.get_mut(), poll_flush(cx))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        forward!(self.get_mut(), poll_shutdown(cx))
    }
}
