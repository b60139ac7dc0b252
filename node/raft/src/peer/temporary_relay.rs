//! A temporary relay that replaces a lost relay node until its successor has joined. It has no log, no rows and no vote.
//!
//! ```text
//! units ── control connections and Hellos, as to the lost relay ──► temporary relay ── copies bytes for units and operators
//! ```
//! The temporary relay uses a short-lived certificate with the lost relay's id, so the units need no change. Its Hello reports no
//! links, and nodes try such a member as a relay to every other. It serves no Raft calls, so it counts towards no majority.

use plantao_proto::rpc::peer::{self, ForwardService, Reply, call};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::authorizer::CallerNode;
use super::streaming::ResponseStream;
use plantao_net::transport::{BoxedFuture, ClientTls, ExpectedServer, ListeningPort, Network, Socket, SocketProvider};
use plantao_node_base::clock::SharedClock;
use plantao_node_store::storage::metadata::level::{LEVEL_FIRST, PROGRAM_VERSION};
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::Router;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tonic::Status;

use crate::transport::{
    Acceptor, AcceptorOptions, BindError, Plane, PlaneLayer, ServerLimits, TlsReloader, TunnelMap, TunnelTargets,
    Tunnels, server_builder,
};

/// A node counts as present for this long after its last Hello. Nodes send one every second.
const CALLER_TTL: Duration = Duration::from_secs(5);
/// Timeout for connecting to a unit, sized for the slowest internet link.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Limit on tracked nodes, far above the size of any cluster.
const NODES_MAX: usize = 256;

/// A running temporary relay.
pub struct TemporaryRelay {
    hello_service: RelayHelloService,
    tasks: JoinSet<()>,
}

impl TemporaryRelay {
    /// Listens at `address` as the node that the certificate of `tls` names. `process_id` must be random.
    ///
    /// # Errors
    /// The port cannot be opened.
    pub async fn start(
        tls: &TlsReloader,
        address: SocketAddr,
        clock: SharedClock,
        process_id: u64,
    ) -> Result<Self, BindError> {
        let mut acceptor = Acceptor::bind(AcceptorOptions::for_plane(Plane::Peer, address), tls.server()).await?;
        let tunnels = Tunnels::new(tls.client(), process_id);
        let layer = PlaneLayer::new(Plane::Peer, tls.server(), clock.clone());
        let node = tls.identity().node_id().unwrap_or_default();
        let hello_service = RelayHelloService { node, clock, tunnels: tunnels.clone(), callers: Arc::default() };
        let mut tasks = JoinSet::new();
        let targets = TunnelTargets { public: None, admin: None, web_app: None, peer: acceptor.connection_sender() };
        tasks.spawn(tunnels.serve(acceptor.tunnel_connections(), layer.clone(), targets));
        // A Hello of fifty nodes has a few kilobytes.
        let service = peer::forward(hello_service.clone()).request_bytes_max(256 << 10);
        let routes = Router::default().with(service);
        let serving = server_builder(&ServerLimits::for_plane(Plane::Admin), layer)
            .serve_with_incoming(routes, acceptor.incoming());
        tasks.spawn(async move { drop(serving.await) });
        Ok(Self { hello_service, tasks })
    }

    /// Returns the id of the lost relay that this one replaces.
    pub fn node(&self) -> u64 {
        self.hello_service.node
    }

    /// Returns the nodes that can be relayed to: those that send Hellos and keep a control connection here.
    pub fn relayed_nodes(&self) -> BTreeSet<u64> {
        let listeners = self.hello_service.tunnels.control_connected_nodes();
        self.hello_service.callers().keys().copied().filter(|node| listeners.contains(node)).collect()
    }

    /// Whether some unit has `node` among its members.
    pub fn is_member(&self, node: u64) -> bool {
        self.hello_service.callers().values().any(|caller| caller.members.contains(&node))
    }

    /// Returns a `Network` in which every connection leads to the peer port of the unit that `tls` accepts as `expected`.
    pub async fn tunnel_network_to_unit(&self, tls: &ClientTls, expected: ExpectedServer) -> Option<Network> {
        for node in self.relayed_nodes() {
            let tunnel = TunnelNetwork { tunnels: self.hello_service.tunnels.clone(), node };
            let securing = async {
                tls.start_tls(tunnel.tunnels.open_stream_without_relay(node, wire::Port::Peer).await?, expected).await
            };
            if let Ok(Ok(_)) = timeout(CONNECT_TIMEOUT, securing).await {
                return Some(Network::Foreign(Arc::new(tunnel)));
            }
        }
        None
    }

    /// Closes all relayed connections. The port is free a moment later.
    pub async fn stop(mut self) {
        self.tasks.shutdown().await;
    }
}

struct TunnelNetwork {
    tunnels: Tunnels,
    node: u64,
}

impl SocketProvider for TunnelNetwork {
    fn connect<'a>(&'a self, _: &'a str) -> BoxedFuture<'a, io::Result<Box<dyn Socket>>> {
        Box::pin(async {
            let stream =
                self.tunnels.open_stream_without_relay(self.node, wire::Port::Peer).await.map_err(io::Error::other)?;
            Ok(Box::new(stream) as Box<dyn Socket>)
        })
    }

    fn listen(&self, _: SocketAddr) -> BoxedFuture<'_, io::Result<Box<dyn ListeningPort>>> {
        Box::pin(async { Err(io::ErrorKind::Unsupported.into()) })
    }
}

/// A node that has sent a Hello recently.
struct RecentCaller {
    heard_at: Instant,
    /// The peers that the node lists in its own link report.
    members: BTreeSet<u64>,
}

#[derive(Clone)]
struct RelayHelloService {
    node: u64,
    clock: SharedClock,
    tunnels: Tunnels,
    callers: Arc<Mutex<BTreeMap<u64, RecentCaller>>>,
}

impl RelayHelloService {
    fn callers(&self) -> MutexGuard<'_, BTreeMap<u64, RecentCaller>> {
        let mut callers = self.callers.lock().unwrap_or_else(PoisonError::into_inner);
        callers.retain(|_, caller| caller.heard_at.elapsed() <= CALLER_TTL);
        callers
    }

    fn record_hello(&self, from: u64, hello: &wire::HelloRequest) {
        let own_reports = hello.links.iter().filter(|report| report.node_id == from);
        let members = own_reports.flat_map(|report| &report.peers).map(|peer| peer.node_id).take(NODES_MAX).collect();
        let mut callers = self.callers();
        if callers.len() < NODES_MAX || callers.contains_key(&from) {
            callers.insert(from, RecentCaller { heard_at: Instant::now(), members });
        }
        // The map needs no addresses, because a temporary relay never dials; it only asks units to call back.
        let members = callers.keys().chain([&self.node]).map(|node| (*node, String::new())).collect();
        self.tunnels.set_tunnel_map(TunnelMap { members, ..TunnelMap::default() });
        self.tunnels.round_trips().record_reported_longest(from, hello.round_trip_ms);
    }
}

fn refuse_as_relay<T>() -> Result<T, Status> {
    Err(Status::failed_precondition("this server is a temporary relay, and only forwards traffic"))
}

impl ForwardService for RelayHelloService {
    type ProposalsStream = ResponseStream<wire::ProposeManyResponse>;
    type ReadIndexesStream = ResponseStream<wire::ReadIndexResponse>;
    type HellosStream = ResponseStream<wire::HelloResponse>;

    async fn hello(&self, request: call::Hello) -> Reply<wire::HelloResponse> {
        let hello = request.get_ref();
        self.record_hello(CallerNode::from_request(&request)?.node(), hello);
        Ok(wire::HelloResponse {
            node_id: self.node,
            format_min: LEVEL_FIRST,
            format_max: hello.format_max,
            now_ms: self.clock.now().millis(),
            version: PROGRAM_VERSION.to_owned(),
            round_trip_ms: u32::try_from(self.tunnels.round_trips().longest().as_millis()).unwrap_or(u32::MAX),
            only_relays: true,
            ..wire::HelloResponse::default()
        })
    }

    /// Callers send a relay single Hellos instead of a stream. A node of 0.4.0 falls back to them only after exactly this status.
    async fn hellos(&self, _: call::Hellos) -> Reply<Self::HellosStream> {
        Err(Status::unimplemented("this server only forwards traffic"))
    }

    async fn propose(&self, _: call::Propose) -> Reply<wire::ProposeResponse> {
        refuse_as_relay()
    }

    async fn proposals(&self, _: call::Proposals) -> Reply<Self::ProposalsStream> {
        refuse_as_relay()
    }

    async fn read_index(&self, _: call::ReadIndex) -> Reply<wire::ReadIndexResponse> {
        refuse_as_relay()
    }

    async fn read_indexes(&self, _: call::ReadIndexes) -> Reply<Self::ReadIndexesStream> {
        refuse_as_relay()
    }
}
