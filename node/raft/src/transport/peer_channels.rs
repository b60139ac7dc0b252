//! Channels to other nodes, with one connection per lane, so that one kind of traffic never waits behind another. Each
//! channel expects one node number in TLS, so it detects an address that now belongs to another server before any Raft
//! data flows. It is therefore safe to look for a node at any address. [`PeerChannels::set_node_address`] records where it was
//! found.

use super::ROUND_TRIP_MAX;
use super::tunnels::{RouteKind, Tunnels};
use crate::locked::Locked as _;
use plantao_net::transport::{
    BoxedFuture, ChannelError, ChannelOptions, ClientTls, ConnectError, ConnectTarget, ExpectedServer,
    channel_with_dialer, connect,
};
use plantao_node_base::work;
use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::AbortHandle;
use tonic::transport::Channel;

/// Every lane's ping timeout allows for a round trip of this length, even if a packet is lost.
const PING_ROUND_TRIP_MAX: Duration = Duration::from_millis(300);
/// Window and send buffer of the capped lane; the system doubles the latter for its own bookkeeping.
const CAPPED_WINDOW_BYTES: u32 = 64 << 10;

/// The kind of traffic that a connection carries.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Lane {
    /// Heartbeats and votes. This lane never carries a large message.
    Heartbeat,
    Entries,
    Snapshot,
    /// Envelopes on their way to the leader, and ReadIndex.
    Forward,
    /// Large transfers that can wait.
    Bulk,
    /// Bulk transfers over a link with a bandwidth cap. Little data is in flight, so other traffic never waits long behind it.
    Capped,
}

impl Lane {
    pub const ALL: [Self; 6] =
        [Self::Heartbeat, Self::Entries, Self::Snapshot, Self::Forward, Self::Bulk, Self::Capped];

    /// Returns the lane's options. A connection that dies silently is dropped and retried within the keep-alive interval plus its
    /// timeout. TCP alone would keep backing off its retransmissions after the link has recovered.
    fn options(self) -> ChannelOptions {
        let (seconds, stream_window_bytes, connection_window_bytes) = match self {
            Self::Heartbeat => (1, 64 << 10, 256 << 10),
            Self::Entries | Self::Forward => (2, 1 << 20, 8 << 20),
            Self::Snapshot | Self::Bulk => (5, 2 << 20, 8 << 20),
            // A ping waits behind the data in flight, so it needs a long timeout.
            Self::Capped => (20, CAPPED_WINDOW_BYTES, CAPPED_WINDOW_BYTES),
        };
        let time = Duration::from_secs(seconds);
        ChannelOptions {
            connect_timeout: time,
            keep_alive_interval: time,
            keep_alive_timeout: time,
            request_timeout: None,
            skip_until: None,
            stream_window_bytes,
            connection_window_bytes,
            send_buffer_bytes: (self == Self::Capped).then_some(CAPPED_WINDOW_BYTES),
        }
    }

    /// Extends the ping timeout on a high-latency link. A late ping closes the connection, and reconnecting there outlasts the
    /// election timeout.
    fn options_for_latency(self, is_high_latency: bool) -> ChannelOptions {
        let mut options = self.options();
        if is_high_latency {
            options.keep_alive_timeout += ROUND_TRIP_MAX * 2;
        }
        options
    }
}

struct CachedChannel {
    address: String,
    generation: u64,
    /// Whether the ping timeout allows for a high-latency link. The longer timeout stays, because changing it costs a new
    /// connection.
    has_long_ping_timeout: bool,
    channel: Channel,
    /// The route of the channel's latest connection.
    route: Arc<Mutex<RouteKind>>,
    /// Values that callers store with the channel, such as open streaming calls.
    attached: Vec<Arc<dyn Any + Send + Sync>>,
}

impl CachedChannel {
    fn route(&self) -> RouteKind {
        *self.route.locked()
    }
}

struct AbortOnDrop {
    task: AbortHandle,
}

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The open channels, and the address at which each node was found.
#[derive(Default)]
struct OpenChannels {
    channels: BTreeMap<(u64, Lane), CachedChannel>,
    /// The address at which each node was found. It overrides the caller's address, because openraft keeps the address that a
    /// node had when its replication stream began.
    found_addresses: BTreeMap<u64, String>,
}

/// The channels of this node to others: at most one per node and lane, so bounded by the membership.
#[derive(Clone)]
pub struct PeerChannels {
    tunnels: Tunnels,
    open: Arc<Mutex<OpenChannels>>,
}

impl fmt::Debug for PeerChannels {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerChannels").finish_non_exhaustive()
    }
}

impl PeerChannels {
    /// Creates an empty set of channels that connect only directly.
    pub fn new(tls: ClientTls) -> Self {
        Self::with_tunnels(Tunnels::new(tls, 0))
    }

    /// Creates an empty set of channels that use every route that `tunnels` knows.
    pub fn with_tunnels(tunnels: Tunnels) -> Self {
        Self { tunnels, open: Arc::default() }
    }

    pub fn tunnels(&self) -> &Tunnels {
        &self.tunnels
    }

    /// Returns separate, direct-only channels with the same identity, to probe an address without disturbing other calls.
    #[must_use]
    pub fn direct_only(&self) -> Self {
        Self::new(self.tunnels.tls().clone())
    }

    /// Sends all later calls for `node` to `address`, overriding the address that a caller passes.
    pub fn set_node_address(&self, node: u64, address: &str) {
        let mut open = self.open.locked();
        if open.found_addresses.get(&node).is_none_or(|known_address| known_address != address) {
            open.found_addresses.insert(node, address.to_owned());
        }
    }

    /// Returns the channel to `node` at `address` (`host:port`). This is cheap, so call it for each request and do not store the
    /// result: a new address or reloaded credentials replace the channel, and a stored one would present the old certificate
    /// until the peer refuses it. Calls in flight on a replaced channel finish normally. Needs a Tokio runtime.
    pub fn channel(&self, node: u64, address: &str, lane: Lane) -> Result<Channel, ChannelError> {
        self.with_cached_channel(node, address, lane, |cached| cached.channel.clone())
    }

    /// As `channel`, and also returns the channel's value of type `K`, such as a pool of open calls. The value is dropped with
    /// the channel; otherwise it would keep the connection, and its old certificate, alive.
    pub fn channel_with_state<K: Default + Send + Sync + 'static>(
        &self,
        node: u64,
        address: &str,
        lane: Lane,
    ) -> Result<(Channel, Arc<K>), ChannelError> {
        self.with_cached_channel(node, address, lane, |cached| {
            let known = cached.attached.iter().find_map(|attached| Arc::clone(attached).downcast::<K>().ok());
            let attached = known.unwrap_or_else(|| {
                let attached = Arc::<K>::default();
                cached.attached.push(attached.clone());
                attached
            });
            (cached.channel.clone(), attached)
        })
    }

    /// Whether the server of `node` refuses a new connection, as it does when the process has ended; see
    /// [`ClientTls::refuses_connections`]. Always `false` for a node that is not reached directly, because the refusal would come from
    /// a router.
    pub async fn refuses_connections(&self, node: u64, address: &str, time_max: Duration) -> bool {
        if self.tunnels.route(node) != RouteKind::Direct {
            return false;
        }
        let found_address = self.open.locked().found_addresses.get(&node).cloned();
        let address = found_address.as_deref().unwrap_or(address);
        self.tunnels.tls().refuses_connections(address, time_max).await
    }

    /// Returns the route of the latest connection to `node` on this lane.
    pub fn route(&self, node: u64, lane: Lane) -> RouteKind {
        let open = self.open.locked();
        open.channels.get(&(node, lane)).map_or_else(|| self.tunnels.route(node), CachedChannel::route)
    }

    /// The nodes to which some lane takes a detour, each with its address.
    pub fn detoured_nodes(&self) -> BTreeMap<u64, String> {
        let open = self.open.locked();
        let detoured_nodes = open.channels.iter().filter(|(_, channel)| channel.route() != RouteKind::Direct);
        detoured_nodes.map(|((node, _), channel)| (*node, channel.address.clone())).collect()
    }

    /// Whether `node` answers a direct call in time for a heartbeat.
    pub async fn answers_directly(&self, node: u64, address: &str) -> bool {
        let target = ConnectTarget { address: address.to_owned(), expected: ExpectedServer::Node(node) };
        connect(self.tunnels.tls(), &target, Lane::Heartbeat.options().connect_timeout).await.is_ok()
    }

    /// Closes the channels to `node` whose route is worse than `route`, once the calls on them have ended.
    pub fn switch_route(&self, node: u64, route: RouteKind) {
        let mut open = self.open.locked();
        open.channels.retain(|(id, _), channel| *id != node || channel.route() <= route);
        self.tunnels.record_route(node, route);
    }

    fn with_cached_channel<T>(
        &self,
        node: u64,
        address: &str,
        lane: Lane,
        access: impl FnOnce(&mut CachedChannel) -> T,
    ) -> Result<T, ChannelError> {
        let generation = self.tunnels.tls().generation();
        let has_long_ping_timeout = self.tunnels.round_trips().to_peer(node) > PING_ROUND_TRIP_MAX;
        let mut open = self.open.locked();
        let OpenChannels { channels: channels_by_lane, found_addresses } = &mut *open;
        let address = found_addresses.get(&node).map_or(address, String::as_str);
        if let Some(cached) = channels_by_lane.get_mut(&(node, lane))
            && cached.generation == generation
            && cached.address == address
            && (cached.has_long_ping_timeout || !has_long_ping_timeout)
        {
            return Ok(access(cached));
        }
        // Drop outdated channels of all lanes, or a rarely used lane would keep presenting the old certificate.
        channels_by_lane.retain(|_, channels_by_lane| channels_by_lane.generation == generation);
        let route = Arc::new(Mutex::new(self.tunnels.route(node)));
        let channel =
            self.open_channel(node, address, lane.options_for_latency(has_long_ping_timeout), Arc::clone(&route))?;
        let address = address.to_owned();
        let mut entry = CachedChannel { address, generation, has_long_ping_timeout, channel, route, attached: vec![] };
        let result = access(&mut entry);
        channels_by_lane.insert((node, lane), entry);
        Ok(result)
    }

    /// Opens a channel. Each of its connections records its route in `used_route`.
    fn open_channel(
        &self,
        node: u64,
        address: &str,
        options: ChannelOptions,
        used_route: Arc<Mutex<RouteKind>>,
    ) -> Result<Channel, ChannelError> {
        let tunnels = self.tunnels.clone();
        let dial_address = address.to_owned();
        let dial_options = options.clone();
        let dial = move || -> BoxedFuture<'static, _> {
            let tunnels = tunnels.clone();
            let dial_address = dial_address.clone();
            let used_route = Arc::clone(&used_route);
            let options = dial_options.clone();
            // Dial in a task. A channel only makes progress while a call waits, and on a high-latency link no call waits long
            // enough.
            let dialling = work::spawn(async move {
                let (connection, route) = tunnels.dial(node, &dial_address, &options).await?;
                *used_route.locked() = route;
                Ok(connection)
            });
            let guard = AbortOnDrop { task: dialling.abort_handle() };
            Box::pin(async move {
                let _guard = guard;
                dialling.await.map_err(|ended| ConnectError::Tcp(ended.into()))?
            })
        };
        channel_with_dialer(Arc::new(dial), address, &options)
    }
}
