//! Limits on the server resources that one connection may use. Peers have their own listener and their own limits, so
//! the load of clients does not affect them.

use super::plane::{Plane, PlaneLayer};
use plantao_net::transport::{FRAME_BYTES_MAX, HEADER_BYTES_MAX};
use std::time::Duration;
use tonic::transport::Server;
use tower::layer::util::{Identity, Stack};

/// Limits of one listener's server. Streams are the unit of back-pressure: a client that wants more waits at its own end, so no
/// second limit refuses a request that the stream limit has admitted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServerLimits {
    /// Limit on concurrent requests on one connection.
    pub streams_max: u32,
    /// Timeout until the response headers, for calls whose own deadline is later. `None` for peers, because a snapshot streams
    /// for as long as its caller's deadline allows.
    pub request_timeout: Option<Duration>,
    /// Idle time after which a ping is sent.
    pub keep_alive_interval: Duration,
    /// How long the ping may take before the connection is closed.
    pub keep_alive_timeout: Duration,
    /// The age at which the server asks the caller for a new connection. Calls under way go on until the acceptor closes the old one.
    pub connection_age: Option<Duration>,
    /// HTTP/2 window of one stream, bytes.
    pub stream_window_bytes: u32,
    /// HTTP/2 window of a connection, bytes.
    pub connection_window_bytes: u32,
    /// The connection is closed once the caller has reset this many streams before they were accepted (rapid reset).
    pub pending_reset_streams_max: usize,
    /// The connection is closed once the server has reset this many streams because of the caller's errors.
    pub error_reset_streams_max: usize,
}

impl ServerLimits {
    /// The defaults of a plane.
    pub const fn for_plane(plane: Plane) -> Self {
        let connection_age = plane.connection_age();
        match plane {
            Plane::Public => Self {
                streams_max: 256,
                request_timeout: Some(Duration::from_secs(30)),
                keep_alive_interval: Duration::from_secs(20),
                keep_alive_timeout: Duration::from_secs(10),
                connection_age,
                // The window holds a whole image chunk. A smaller window would cost a round trip for each part of a chunk.
                stream_window_bytes: 1 << 20,
                connection_window_bytes: 4 << 20,
                pending_reset_streams_max: 20,
                error_reset_streams_max: 100,
            },
            Plane::Admin => Self {
                streams_max: 32,
                request_timeout: Some(Duration::from_secs(120)),
                connection_age,
                stream_window_bytes: 256 << 10,
                connection_window_bytes: 1 << 20,
                ..Self::for_plane(Plane::Public)
            },
            Plane::Peer => Self {
                streams_max: 4096,
                request_timeout: None,
                keep_alive_interval: Duration::from_secs(5),
                keep_alive_timeout: Duration::from_secs(5),
                connection_age,
                stream_window_bytes: 2 << 20,
                connection_window_bytes: 8 << 20,
                // A caller whose deadlines pass resets its streams; a slow disk must not cost it the connection.
                pending_reset_streams_max: 1024,
                error_reset_streams_max: 1024,
            },
        }
    }
}

/// Builds a server with `limits` for the plane that `layer` guards. It serves nothing yet. Add services with
/// [`plantao_net::transport::MESSAGE_BYTES_MAX`] as their decoding limit (tonic's default, 4 MiB, is the same) and
/// serve it with [`super::Incoming`].
pub fn server_builder(limits: &ServerLimits, layer: PlaneLayer) -> Server<Stack<PlaneLayer, Identity>> {
    let mut server = Server::builder()
        .max_concurrent_streams(limits.streams_max)
        .http2_max_header_list_size(HEADER_BYTES_MAX)
        .max_frame_size(FRAME_BYTES_MAX)
        .http2_keepalive_interval(Some(limits.keep_alive_interval))
        .http2_keepalive_timeout(Some(limits.keep_alive_timeout))
        .http2_max_pending_accept_reset_streams(Some(limits.pending_reset_streams_max))
        .http2_max_local_error_reset_streams(Some(limits.error_reset_streams_max))
        .initial_stream_window_size(limits.stream_window_bytes)
        .initial_connection_window_size(limits.connection_window_bytes);
    if let Some(age) = limits.connection_age {
        // With a grace period of its own, tonic would close the connection without announcing it.
        server = server.max_connection_age(age);
    }
    if let Some(timeout) = limits.request_timeout {
        server = server.timeout(timeout);
    }
    server.layer(layer)
}
