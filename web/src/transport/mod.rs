//! Connections of browsers. In this crate only this folder names rustls.

mod certificate;

pub(crate) use certificate::Certificate;

use crate::guard::Peer;
use anyhow::Context as _;
use axum::Router;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use hyper_util::service::TowerToHyperService;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tower::ServiceExt as _;

/// Counted apart, so that the internet cannot shut reception out.
const INSIDE_MAX: usize = 400;
const OUTSIDE_MAX: usize = 100;
const HEAD_TIME_MAX: Duration = Duration::from_secs(10);
const HEAD_BYTES_MAX: usize = 32 << 10;
const STREAMS_MAX: u32 = 32;
/// Then a connection takes no new requests, and has as long again for a download.
const LIFETIME: Duration = Duration::from_secs(15 * 60);

pub(crate) async fn bind(address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address)
        .await
        .with_context(|| format!("{address} cannot be opened: choose another --http or --https"))
}

pub(crate) async fn serve(listener: TcpListener, mut certificate: Option<Certificate>, router: Router) {
    let [inside, outside] = [INSIDE_MAX, OUTSIDE_MAX].map(|most| Arc::new(Semaphore::new(most)));
    loop {
        let Ok((stream, address)) = listener.accept().await else {
            // Out of files, until a connection ends.
            sleep(Duration::from_millis(100)).await;
            continue;
        };
        let peer = Peer(address.ip().to_canonical());
        let (Ok(permit), Ok(())) = (
            Arc::clone(if peer.is_private() { &inside } else { &outside }).try_acquire_owned(),
            stream.set_nodelay(true),
        ) else {
            continue;
        };
        let (tls, router) = (certificate.as_mut().map(Certificate::acceptor), router.clone());
        tokio::spawn(async move {
            match tls {
                None => converse(stream, peer, router).await,
                Some(tls) => {
                    if let Ok(Ok(stream)) = timeout(HEAD_TIME_MAX, tls.accept(stream)).await {
                        converse(stream, peer, router).await;
                    }
                }
            }
            drop(permit);
        });
    }
}

async fn converse(stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static, peer: Peer, router: Router) {
    let service = router.map_request(move |mut request: axum::http::Request<_>| {
        request.extensions_mut().insert(peer);
        request
    });
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(HEAD_TIME_MAX).max_buf_size(HEAD_BYTES_MAX);
    builder.http2().timer(TokioTimer::new()).keep_alive_interval(HEAD_TIME_MAX).max_concurrent_streams(STREAMS_MAX);
    let mut connection = Box::pin(builder.serve_connection(TokioIo::new(stream), TowerToHyperService::new(service)));
    if timeout(LIFETIME, connection.as_mut()).await.is_err() {
        connection.as_mut().graceful_shutdown();
        // How a browser leaves is its own business.
        let _ = timeout(LIFETIME, connection).await;
    }
}
