//! Implements the product's socket traits on the simulated network. TLS and all layers above it are the product's real code.

use super::link::{Uplink, UplinkSender};
use plantao_net::transport::{BoxedFuture, ListeningPort, Network, Socket, SocketProvider};
use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use turmoil::net::{TcpListener, TcpStream};

/// The delay between attempts to connect over a silent link, as an operating system retries an unanswered call.
const CONNECT_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The cut links on which a connection attempt gets no response. On other cut links the simulator refuses the attempt at once,
/// like a router that knows of the outage. Clones share the same set.
#[derive(Clone, Debug, Default)]
pub(crate) struct BlackholedLinks {
    links: Arc<Mutex<BTreeSet<(IpAddr, IpAddr)>>>,
}

impl BlackholedLinks {
    /// Replaces the set. Each pair is a source address and a destination address.
    pub(crate) fn replace_all(&self, links: BTreeSet<(IpAddr, IpAddr)>) {
        *self.links.lock().unwrap_or_else(PoisonError::into_inner) = links;
    }

    fn contains(&self, from: IpAddr, to: &str) -> bool {
        let links = self.links.lock().unwrap_or_else(PoisonError::into_inner);
        to.parse::<SocketAddr>().is_ok_and(|to| links.contains(&(from, to.ip())))
    }
}

/// The simulated network for clients. Must be used on a simulated host.
pub(crate) fn client_network() -> Network {
    node_network(IpAddr::V4(Ipv4Addr::UNSPECIFIED), BlackholedLinks::default(), Uplink::default())
}

/// The simulated network for the node at the address `own_address`.
pub(crate) fn node_network(own_address: IpAddr, blackholed: BlackholedLinks, link: Uplink) -> Network {
    Network::Foreign(Arc::new(SimSockets { own_address, blackholed, link }))
}

struct SimSockets {
    own_address: IpAddr,
    blackholed: BlackholedLinks,
    link: Uplink,
}

impl SocketProvider for SimSockets {
    fn connect<'a>(&'a self, address: &'a str) -> BoxedFuture<'a, io::Result<Box<dyn Socket>>> {
        Box::pin(async move {
            while self.blackholed.contains(self.own_address, address) {
                tokio::time::sleep(CONNECT_RETRY_INTERVAL).await;
            }
            let stream = TcpStream::connect(address).await?;
            Ok(Box::new(SimConnection { stream, sender: self.link.sender() }) as Box<dyn Socket>)
        })
    }

    fn listen(&self, address: SocketAddr) -> BoxedFuture<'_, io::Result<Box<dyn ListeningPort>>> {
        Box::pin(async move {
            // A host has one address, and the simulator can bind only to the wildcard address.
            let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await?;
            Ok(Box::new(SimListener { listener, link: self.link.clone() }) as Box<dyn ListeningPort>)
        })
    }
}

struct SimListener {
    listener: TcpListener,
    link: Uplink,
}

impl ListeningPort for SimListener {
    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    fn accept(&self) -> BoxedFuture<'_, io::Result<(Box<dyn Socket>, SocketAddr)>> {
        Box::pin(async move {
            let (stream, from) = self.listener.accept().await?;
            Ok((Box::new(SimConnection { stream, sender: self.link.sender() }) as Box<dyn Socket>, from))
        })
    }
}

struct SimConnection {
    stream: TcpStream,
    sender: UplinkSender,
}

impl Socket for SimConnection {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.stream.peer_addr()
    }
}

impl AsyncRead for SimConnection {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl AsyncWrite for SimConnection {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let bytes = ready!(self.sender.poll_capacity(cx, buf.len()));
        let sent = ready!(Pin::new(&mut self.stream).poll_write(cx, &buf[..bytes]))?;
        self.sender.record_sent(sent);
        Poll::Ready(Ok(sent))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
