//! Accepts and serves browsers' connections. In this crate, only this folder uses rustls.

mod certificate;

pub(crate) use certificate::ListenerCertificate;

use crate::server::networks::{ConnectionPeer, NetworkSide, Networks};
use anyhow::Context as _;
use axum::Router;
use futures_util::FutureExt as _;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use hyper_util::service::TowerToHyperService;
use plantao_net::transport::{ConnectionLimiter, TrackedConnection};
use std::net::SocketAddr;
use std::sync::LazyLock;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tower::ServiceExt as _;

/// Connections from inside and outside have separate limits, so that the internet cannot lock reception out.
const INSIDE_MAX: usize = 400;
const OUTSIDE_MAX: usize = 100;
const PROXY_MAX: usize = 400;
/// The timeout for the TLS handshake, and again for the head of a request.
const HEAD_TIME_MAX: Duration = Duration::from_secs(10);
/// An open page polls every two seconds, so it never idles this long. A throttled background tab reconnects.
const IDLE_MAX: Duration = Duration::from_secs(30);
const HEAD_BYTES_MAX: usize = 32 << 10;
const STREAMS_MAX: u32 = 32;
/// An upload that waits for memory holds its window. The windows of all streams together must not fill that of the connection,
/// or the uploads that have memory would get no bytes.
const STREAM_WINDOW_BYTES: u32 = 512 << 10;
/// After this time, a connection accepts no new requests, and has the same time again to finish a download.
const LIFETIME: Duration = Duration::from_secs(15 * 60);

/// Tracks requests in flight: each form or upload holds a receiver until its response is ready.
static POSTS_IN_FLIGHT: LazyLock<watch::Sender<()>> = LazyLock::new(watch::Sender::default);

/// The client's TCP port.
#[derive(Clone, Copy)]
pub(crate) struct RemotePort(pub(crate) u16);

/// Returns at a moment when no form or upload is under way.
pub(crate) async fn wait_until_no_posts() {
    /// The time allowed for the last response to be sent.
    const SENDING: Duration = Duration::from_millis(200);
    while POSTS_IN_FLIGHT.receiver_count() > 0 {
        POSTS_IN_FLIGHT.closed().await;
        sleep(SENDING).await;
    }
}

pub(crate) async fn bind(address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address)
        .await
        .with_context(|| format!("{address} cannot be opened: choose another --http or --https"))
}

/// Accepts connections, each in its own task, with TLS if `certificate` is given. Never returns.
pub(crate) async fn serve(
    listener: &TcpListener,
    mut certificate: Option<ListenerCertificate>,
    networks: &Networks,
    router: Router,
) {
    let [mut inside, mut proxy, mut outside] = [INSIDE_MAX, PROXY_MAX, OUTSIDE_MAX].map(ConnectionLimiter::new);
    loop {
        let Ok((stream, address)) = listener.accept().await else {
            // The process is out of file descriptors until a connection ends.
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        let (Ok(local_address), Ok(())) = (stream.local_addr(), stream.set_nodelay(true)) else { continue };
        let peer = networks.classify_peer(address.ip(), local_address.ip());
        let port = RemotePort(address.port());
        let (request_times, last_request) = watch::channel(Instant::now());
        let tls = certificate.as_mut().map(ListenerCertificate::acceptor);
        let router = router.clone();
        let task = tokio::spawn(async move {
            match tls {
                None => handle_browser_connection(stream, peer, port, request_times, router).await,
                Some(tls) => {
                    if let Ok(Ok(stream)) = timeout(HEAD_TIME_MAX, tls.accept(stream)).await {
                        handle_browser_connection(stream, peer, port, request_times, router).await;
                    }
                }
            }
        });
        let limiter = match peer.side {
            NetworkSide::Inside | NetworkSide::Router => &mut inside,
            NetworkSide::Proxy => &mut proxy,
            NetworkSide::Outside => &mut outside,
        };
        limiter.add(TrackedConnection { source: peer.rate_limit_key(), last_used: last_request, task }).await;
    }
}

/// Serves one connection. `request_times` receives the time of each request.
async fn handle_browser_connection(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    peer: ConnectionPeer,
    port: RemotePort,
    request_times: watch::Sender<Instant>,
    router: Router,
) {
    let mut last_request = request_times.subscribe();
    let service = tower::service_fn(move |mut request: axum::http::Request<_>| {
        request_times.send_replace(Instant::now());
        request.extensions_mut().insert(peer);
        request.extensions_mut().insert(port);
        let post = (!request.method().is_safe()).then(|| POSTS_IN_FLIGHT.subscribe());
        router.clone().oneshot(request).inspect(move |_| drop(post))
    });
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(HEAD_TIME_MAX).max_buf_size(HEAD_BYTES_MAX);
    builder.http2().timer(TokioTimer::new()).keep_alive_interval(HEAD_TIME_MAX).max_concurrent_streams(STREAMS_MAX);
    builder.http2().initial_stream_window_size(STREAM_WINDOW_BYTES);
    builder.http2().initial_connection_window_size(STREAMS_MAX * STREAM_WINDOW_BYTES);
    let mut connection = Box::pin(builder.serve_connection(TokioIo::new(stream), TowerToHyperService::new(service)));
    // Time out the first request here: the builder's timeout starts only once it knows the protocol, and HTTP/2 has none.
    tokio::select! {
        _ = connection.as_mut() => return,
        first = timeout(HEAD_TIME_MAX, last_request.changed()) => if first.is_err() { return },
    }
    let until_idle = async { while matches!(timeout(IDLE_MAX, last_request.changed()).await, Ok(Ok(()))) {} };
    tokio::select! {
        _ = connection.as_mut() => return,
        _ = timeout(LIFETIME, until_idle) => connection.as_mut().graceful_shutdown(),
    }
    // An error while the browser disconnects is of no interest.
    let _ = timeout(LIFETIME, connection).await;
}
