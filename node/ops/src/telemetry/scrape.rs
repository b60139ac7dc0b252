//! Serves the metrics to Prometheus over plain HTTP. The listener opens before the node does, so that `plantaod probe` finds a node
//! that is still starting.

use futures_util::future::{BoxFuture, join_all};
use http::header::{CONTENT_TYPE, HeaderValue};
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use plantao_text::text;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

/// This path leaves out the metrics of the cluster, which cost a call to every node.
pub const OWN_PATH: &str = "/metrics/node";
const SCRAPES_MAX: usize = 32;
const SCRAPE_TIME_MAX: Duration = Duration::from_secs(10);
/// The recorder keeps every timing until it is told to summarise them.
const UPKEEP_EVERY: Duration = Duration::from_secs(5);
/// `accept` fails at once while the process has no file descriptor left.
const PAUSE_AFTER_ERROR: Duration = Duration::from_millis(100);

/// Renders the metrics of the whole cluster.
pub type ClusterMetrics = dyn Fn() -> BoxFuture<'static, String> + Send + Sync;

/// The metrics listener could not start.
#[derive(Debug, thiserror::Error)]
#[error("{}", text!("service-metrics-cannot-listen", address))]
pub struct MetricsError {
    address: SocketAddr,
    #[source]
    source: Box<dyn std::error::Error + Send + Sync>,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct MetricsServer {
    listener: Arc<TcpListener>,
    own: PrometheusHandle,
    cluster: Arc<OnceLock<Box<ClusterMetrics>>>,
}

impl MetricsServer {
    /// Binds the address, and installs the process's recorder.
    ///
    /// # Errors
    /// The address cannot be bound, or a recorder is already installed.
    pub async fn bind(address: SocketAddr) -> Result<Self, MetricsError> {
        let failed = |source| MetricsError { address, source };
        let listener = TcpListener::bind(address).await.map_err(|error| failed(error.into()))?;
        let own = PrometheusBuilder::new().install_recorder().map_err(|error| failed(error.into()))?;
        plantao_node_clinic::metrics::describe();
        Ok(Self { listener: Arc::new(listener), own, cluster: Arc::default() })
    }

    /// Adds the metrics of the cluster, once the node has started.
    pub fn add_cluster_metrics(&self, render: Box<ClusterMetrics>) {
        self.cluster.get_or_init(|| render);
    }

    /// Never returns.
    pub async fn run(server: Option<Self>) {
        let Some(server) = server else { return std::future::pending().await };
        let upkeep = async {
            loop {
                sleep(UPKEEP_EVERY).await;
                server.own.run_upkeep();
            }
        };
        let workers = Vec::from_iter((0..SCRAPES_MAX).map(|_| server.accept()));
        tokio::join!(join_all(workers), upkeep);
    }

    async fn accept(&self) {
        loop {
            match self.listener.accept().await {
                Ok((stream, _)) => self.serve(stream).await,
                Err(_) => sleep(PAUSE_AFTER_ERROR).await,
            }
        }
    }

    async fn serve(&self, stream: TcpStream) {
        let service = service_fn(|request| self.answer_scrape(request));
        let serving = http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service);
        // Prometheus reports a scrape that fails.
        let _ = timeout(SCRAPE_TIME_MAX, serving).await;
    }

    async fn answer_scrape(&self, request: Request<Incoming>) -> Result<Response<String>, Infallible> {
        let cluster = match self.cluster.get() {
            Some(render) if request.uri().path() != OWN_PATH => render().await,
            _ => String::new(),
        };
        let mut response = Response::new(self.own.render() + &cluster);
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; version=0.0.4"));
        Ok(response)
    }
}
