//! Connections for a server that cannot connect to the inviting node, and waits for that node to connect instead.

use plantao_net::transport::{BoxedFuture, ListeningPort, Network, Socket, SocketProvider};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

/// Returns a `Network` whose `connect` accepts the next incoming connection at `listener`.
///
/// The port is open only while a connection is needed, so no stale connection waits there and the installation can check the
/// port. A stranger who connects first fails the handshake, because the invitation pins the node's certificate.
pub(super) fn accepting_dialer(listener: SocketAddr) -> Network {
    Network::Foreign(Arc::new(AcceptOnConnectSockets { listener }))
}

struct AcceptOnConnectSockets {
    listener: SocketAddr,
}

impl SocketProvider for AcceptOnConnectSockets {
    fn connect<'a>(&'a self, _: &'a str) -> BoxedFuture<'a, io::Result<Box<dyn Socket>>> {
        Box::pin(async {
            let (stream, _) = Network::System.listen(self.listener).await?.accept().await?;
            Ok(Box::new(stream) as Box<dyn Socket>)
        })
    }

    fn listen(&self, _: SocketAddr) -> BoxedFuture<'_, io::Result<Box<dyn ListeningPort>>> {
        Box::pin(async { Err(io::ErrorKind::Unsupported.into()) })
    }
}
