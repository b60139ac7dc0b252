//! Reaches nodes that cannot be called, such as units behind a provider's NAT (docs/decisions/replication.md).
//!
//! ```text
//! direct    A ────────────────────────► B    A calls B's address
//! reverse   A ◄─── control ──────────── B    B keeps a control connection to A, and calls when A asks for it
//! relayed   A ──► R ◄─── control ────── B    R reaches B in one of the two ways above, and copies bytes
//! ```
//! On every route the two ends run their own mutual TLS, so a relay reads nothing. Each tunnel is a separate TCP connection, so
//! an image never delays a heartbeat.
//!
//! This file chooses the route. `server` answers requests for tunnels, `callbacks` asks nodes to call, and `control` keeps this
//! node's control connections. The [`TunnelMap`] comes from the link reports of `consensus`.

mod callbacks;
mod control;
mod server;
pub(super) mod splice;
mod targets;

pub use plantao_proto::peer::v1::Port;
pub use splice::splice;
pub use targets::TunnelTargets;

use super::RoundTrips;
use crate::locked::Locked as _;
use callbacks::CallbackRegistry;
use plantao_net::transport::{
    BoxedFuture, ChannelOptions, ClientConnection, ClientTls, ConnectError, ConnectTarget, ExpectedServer, Stream,
    race_staggered, tunnel,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fmt, io};
use tokio::sync::watch;
use tokio::time::timeout;

/// Timeout for connecting over a detour when all links have low latency.
const DETOUR_TIME_MIN: Duration = Duration::from_secs(3);
/// Setting up a relayed connection takes this many round trips.
const DETOUR_ROUND_TRIPS: u32 = 8;
/// Head start of a direct attempt that failed last time. It needs a third of a detour's round trips, so it wins whenever it
/// works.
const DIRECT_HEAD_START: Duration = Duration::from_millis(50);
/// Delay between the starts of two attempts over different detours.
const DETOUR_HEAD_START: Duration = Duration::from_millis(700);
/// Limit on the relays that one attempt to connect tries.
const RELAYS_MAX: usize = 3;

/// The route over which a connection reaches a node, ordered from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum RouteKind {
    /// The caller dials the node's address.
    #[default]
    Direct,
    /// The node dials the caller's address when the caller asks for it.
    Reverse,
    /// The connection passes through the node with this id.
    Relayed(u64),
}

impl RouteKind {
    /// The node in between, if there is one.
    pub const fn relay(self) -> Option<u64> {
        match self {
            Self::Relayed(relay) => Some(relay),
            Self::Direct | Self::Reverse => None,
        }
    }
}

/// The members, and the relays that can reach them. Tunnels lead only to members.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TunnelMap {
    /// The members, and the address at which each is called.
    pub members: BTreeMap<u64, String>,
    /// For each member, the nodes that reach it and that this node reaches, both without a relay.
    pub relays: BTreeMap<u64, Vec<u64>>,
    /// The members to which this node keeps a control connection.
    pub control_targets: BTreeSet<u64>,
    /// Further addresses for control connections, where a relay that joined while this node was down may listen.
    pub hints: Vec<String>,
    /// This node takes no part in the cluster.
    pub is_suspended: bool,
}

/// Connects this node to its peers over the best working route. Cheap to clone.
#[derive(Clone)]
pub struct Tunnels {
    shared: Arc<TunnelsState>,
}

impl std::ops::Deref for Tunnels {
    type Target = TunnelsState;

    fn deref(&self) -> &TunnelsState {
        &self.shared
    }
}

/// The state that all clones of [`Tunnels`] share.
pub struct TunnelsState {
    tls: ClientTls,
    /// Distinguishes this process from another one with the same certificate.
    process_id: u64,
    map: watch::Sender<TunnelMap>,
    callbacks: CallbackRegistry,
    /// The route of the latest connection to each member.
    latest_routes: Mutex<BTreeMap<u64, RouteKind>>,
    round_trips: RoundTrips,
}

impl fmt::Debug for Tunnels {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tunnels").finish_non_exhaustive()
    }
}

impl Tunnels {
    /// Creates tunnels that connect only directly until they get a [`TunnelMap`]. `process_id` must be random.
    pub fn new(tls: ClientTls, process_id: u64) -> Self {
        let callbacks = CallbackRegistry::new(process_id);
        let map = watch::Sender::default();
        let latest_routes = Mutex::default();
        let round_trips = RoundTrips::default();
        Self { shared: Arc::new(TunnelsState { tls, process_id, map, callbacks, latest_routes, round_trips }) }
    }

    /// Replaces the map, and forgets the routes to nodes that are no longer members.
    pub fn set_tunnel_map(&self, map: TunnelMap) {
        self.latest_routes.locked().retain(|node, _| map.members.contains_key(node));
        self.map.send_if_modified(|known| std::mem::replace(known, map) != *known);
    }

    /// The nodes that keep a control connection here.
    pub fn control_connected_nodes(&self) -> BTreeSet<u64> {
        self.callbacks.connected_nodes()
    }

    pub fn round_trips(&self) -> &RoundTrips {
        &self.round_trips
    }

    fn detour_time_max(&self) -> Duration {
        DETOUR_TIME_MIN + self.round_trips.longest() * DETOUR_ROUND_TRIPS
    }

    pub(super) fn tls(&self) -> &ClientTls {
        &self.tls
    }

    /// Returns the route of the latest connection to `node`.
    pub(super) fn route(&self, node: u64) -> RouteKind {
        self.latest_routes.locked().get(&node).copied().unwrap_or_default()
    }

    pub(super) fn record_route(&self, node: u64, route: RouteKind) {
        self.latest_routes.locked().insert(node, route);
    }

    /// Connects to the peer port of `node`, whose address is `address`.
    ///
    /// # Errors
    /// No route works. The error is that of the direct attempt.
    pub(super) async fn dial(
        &self,
        node: u64,
        address: &str,
        options: &ChannelOptions,
    ) -> Result<(ClientConnection, RouteKind), ConnectError> {
        let target = ConnectTarget { address: address.to_owned(), expected: ExpectedServer::Node(node) };
        let connect_timeout = options.connect_timeout + self.round_trips.to_peer(node);
        let options = &ChannelOptions { connect_timeout, ..options.clone() };
        let direct = async { Ok((self.tls.dial(&target, options).await?, RouteKind::Direct)) };
        // A slow direct link must not lose to a detour, so it gets its whole timeout as a head start if it worked last time.
        let head_start =
            if self.route(node) == RouteKind::Direct { options.connect_timeout } else { DIRECT_HEAD_START };
        let (connection, route) =
            race_attempts(vec![Box::pin(direct), Box::pin(self.dial_over_detour(node, options))], head_start).await?;
        self.record_route(node, route);
        Ok((connection, route))
    }

    async fn dial_over_detour(
        &self,
        node: u64,
        options: &ChannelOptions,
    ) -> Result<(ClientConnection, RouteKind), ConnectError> {
        let mut relays = self.map.borrow().relays.get(&node).cloned().unwrap_or_default();
        let used = self.route(node).relay();
        relays.sort_by_key(|relay| Some(*relay) != used);
        let reverse = self.callbacks.has_control_connection(node).then_some(RouteKind::Reverse);
        let routes = reverse.into_iter().chain(relays.into_iter().take(RELAYS_MAX).map(RouteKind::Relayed));
        let attempt = |route: RouteKind| -> BoxedFuture<'_, _> {
            Box::pin(async move {
                let stream = match route.relay() {
                    Some(relay) => self.open_through_relay(relay, node, Port::Peer, options.send_buffer_bytes).await?,
                    None => self.callbacks.request_callback(node, Port::Peer).await.map_err(ConnectError::Tcp)?,
                };
                Ok((self.tls.start_tls(stream, ExpectedServer::Node(node)).await?, route))
            })
        };
        let connecting = race_attempts(routes.map(attempt).collect(), DETOUR_HEAD_START);
        let time_max = self.detour_time_max();
        timeout(time_max, connecting).await.map_err(|_| ConnectError::Timeout(time_max))?
    }

    /// A stream to `port` of `node` that `relay` opens. The two may be the same node.
    async fn open_through_relay(
        &self,
        relay: u64,
        node: u64,
        port: Port,
        send_buffer_bytes: Option<u32>,
    ) -> Result<Stream, ConnectError> {
        let stream = match self.needs_callback(relay) {
            true => self.callbacks.request_callback(relay, Port::Peer).await,
            false => self.connect_without_tls(relay, send_buffer_bytes).await,
        };
        let connection =
            tunnel::start_tunnel_tls(&self.tls, stream.map_err(ConnectError::Tcp)?, ExpectedServer::Node(relay));
        tunnel::open(connection.await?, node, port).await
    }

    /// A stream to `port` of `node` without a third node, for a caller whose traffic this node relays.
    ///
    /// # Errors
    /// The node is not reached, or keeps that port closed.
    pub async fn open_stream_without_relay(&self, node: u64, port: Port) -> Result<Stream, ConnectError> {
        match self.needs_callback(node) {
            true => self.callbacks.request_callback(node, port).await.map_err(ConnectError::Tcp),
            // The member proves who it is and opens its own port, so no stranger at its address gets the caller's bytes.
            false => self.open_through_relay(node, node, port, None).await,
        }
    }

    /// Whether to reach `node` through a callback instead of dialling it.
    fn needs_callback(&self, node: u64) -> bool {
        self.callbacks.has_control_connection(node)
            && self.latest_routes.locked().get(&node) != Some(&RouteKind::Direct)
    }

    /// Opens a connection without TLS to a member's address.
    async fn connect_without_tls(&self, node: u64, send_buffer_bytes: Option<u32>) -> io::Result<Stream> {
        let address = self.map.borrow().members.get(&node).cloned().ok_or(io::ErrorKind::NotFound)?;
        self.tls.network().connect(&address, send_buffer_bytes).await
    }
}

async fn race_attempts<T>(
    attempts: Vec<BoxedFuture<'_, Result<T, ConnectError>>>,
    head_start: Duration,
) -> Result<T, ConnectError> {
    let no_route = || ConnectError::Tcp(io::ErrorKind::HostUnreachable.into());
    race_staggered(attempts, head_start).await.map_err(|error| error.unwrap_or_else(no_route))
}
