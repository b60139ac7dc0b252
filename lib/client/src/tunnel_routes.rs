//! Lets an operator's CLI reach a member whose public and admin ports are unreachable. The CLI opens a tunnel through the peer
//! port of that member, or of another member that relays.

use plantao_net::config::KnownNode;
use plantao_net::transport::{
    BoxedFuture, ChannelOptions, ClientConnection, ClientTls, ConnectError, ConnectTarget, Dialer, ExpectedServer,
    race_staggered, tunnel,
};
use plantao_proto::peer::v1::Port;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::time::timeout;

/// A direct connection gets this head start before a tunnel is tried.
const DIRECT_HEAD_START: Duration = Duration::from_millis(300);
/// The head start for a member behind NAT. A direct connection works only inside its unit, and takes a few milliseconds there.
const LOCAL_HEAD_START: Duration = Duration::from_millis(25);
/// The maximum number of relays that one connection tries.
const RELAYS_MAX: usize = 3;
/// A relayed connection takes six round trips. The connect timeout doubles each time it expires, up to this factor.
const CONNECT_TIMEOUT_FACTOR_MAX: u32 = 4;

/// The members that a context knows, and the operator's identity that relays require.
pub(crate) struct TunnelRoutes<'a> {
    pub(crate) nodes: &'a [KnownNode],
    pub(crate) operator: &'a ClientTls,
}

/// The direct address and the tunnels that lead to one port of one member.
struct NodeRoute {
    tls: ClientTls,
    operator: ClientTls,
    options: ChannelOptions,
    direct: ConnectTarget,
    node: u64,
    port: Port,
    /// The peer addresses that may open a tunnel to the member.
    relays: Vec<String>,
    head_start: Duration,
    /// The current factor on the connect timeout.
    timeout_factor: AtomicU32,
}

impl TunnelRoutes<'_> {
    /// Returns a dialer for `endpoint` that connects with the identity `tls`; `None` if no known member has that endpoint.
    pub(crate) fn dial(&self, endpoint: &str, tls: &ClientTls, options: &ChannelOptions) -> Option<Dialer> {
        let (node, port) = self.nodes.iter().find_map(|node| {
            let ports = node.ports()?;
            let named = [(ports.public(), Port::Public), (ports.admin(), Port::Admin)];
            named.into_iter().find(|(address, _)| address == endpoint).map(|(_, port)| (node, port))
        })?;
        let dialled = node.direct_ports()?;
        let address = if port == Port::Public { dialled.public() } else { dialled.admin() };
        let (expected, relays, head_start) = if node.behind_nat {
            // Another unit may have the same private address, so only the node id proves that the right node answers.
            (ExpectedServer::Node(node.id), self.relays(node), LOCAL_HEAD_START)
        } else {
            (ExpectedServer::AnyNode, vec![node], DIRECT_HEAD_START)
        };
        let route = Arc::new(NodeRoute {
            tls: tls.clone(),
            operator: self.operator.clone(),
            options: options.clone(),
            direct: ConnectTarget { address, expected },
            node: node.id,
            port,
            relays: relays.into_iter().filter_map(|relay: &KnownNode| Some(relay.direct_ports()?.peer())).collect(),
            head_start,
            timeout_factor: AtomicU32::new(1),
        });
        Some(Arc::new(move || Box::pin(Arc::clone(&route).connect())))
    }

    /// Picks relays among the members that are not behind NAT. If there are none, the off-site members, listed last, are tried.
    fn relays(&self, to: &KnownNode) -> Vec<&KnownNode> {
        let has_callable = self.nodes.iter().any(|node| !node.behind_nat);
        let relays = self.nodes.iter().rev().filter(|node| node.id != to.id && !(has_callable && node.behind_nat));
        relays.take(RELAYS_MAX).collect()
    }
}

impl NodeRoute {
    async fn connect(self: Arc<Self>) -> Result<ClientConnection, ConnectError> {
        let mut attempts: Vec<BoxedFuture<'_, _>> = vec![Box::pin(self.tls.dial(&self.direct, &self.options))];
        attempts.extend(self.relays.iter().map(|relay| Box::pin(self.connect_via(relay)) as BoxedFuture<'_, _>));
        let timeout_factor = self.timeout_factor.load(Ordering::Relaxed);
        let time_max = self.options.connect_timeout * timeout_factor;
        let Ok(connected) = timeout(time_max, race_staggered(attempts, self.head_start)).await else {
            self.timeout_factor.store((timeout_factor * 2).min(CONNECT_TIMEOUT_FACTOR_MAX), Ordering::Relaxed);
            return Err(ConnectError::Timeout(time_max));
        };
        connected.map_err(|error| error.unwrap_or(ConnectError::Timeout(time_max)))
    }

    async fn connect_via(&self, relay: &str) -> Result<ClientConnection, ConnectError> {
        let stream = self.operator.network().connect(relay, None).await.map_err(ConnectError::Tcp)?;
        let connection = tunnel::start_tunnel_tls(&self.operator, stream, ExpectedServer::AnyNode).await?;
        let stream = tunnel::open(connection, self.node, self.port).await?;
        self.tls.start_tls(stream, ExpectedServer::Node(self.node)).await
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_net::pki::{CertificateAuthority, LeafSpec};
    use plantao_net::transport::{Credentials, CredentialsPaths, TlsVersions};
    use std::time::SystemTime;

    #[tokio::test]
    async fn connect_timeout_grows_after_each_failure_up_to_a_bound() {
        let directory = tempfile::tempdir().unwrap();
        let (cluster, name, now) = ("clinica".parse().unwrap(), "ana".parse().unwrap(), SystemTime::now());
        let ca = CertificateAuthority::create(&cluster, &directory.path().join("ca"), now).unwrap();
        let issued = ca.issue(&LeafSpec::for_operator(&cluster, &name), directory.path(), &name, now).unwrap();
        let paths = CredentialsPaths { certificate: issued.certificate, key: issued.key, roots: issued.roots };
        let credentials = Credentials::load(&paths, now).unwrap();
        let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13);
        let mute = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = mute.local_addr().unwrap().to_string();
        let route = Arc::new(NodeRoute {
            tls: tls.clone(),
            operator: tls,
            options: ChannelOptions { connect_timeout: Duration::from_millis(20), ..ChannelOptions::default() },
            direct: ConnectTarget { address: address.clone(), expected: ExpectedServer::Node(2) },
            node: 2,
            port: Port::Admin,
            relays: vec![address],
            head_start: Duration::ZERO,
            timeout_factor: AtomicU32::new(1),
        });
        for limit_ms in [20, 40, 80, 80] {
            let failed = Arc::clone(&route).connect().await.err();
            assert!(matches!(failed, Some(ConnectError::Timeout(time)) if time.as_millis() == limit_ms), "{failed:?}");
        }
    }
}
