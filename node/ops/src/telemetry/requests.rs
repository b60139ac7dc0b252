//! Counts and times requests by plane and gRPC code, including those that the caller cancels. It records nothing of
//! their content.

use plantao_node_clinic::metrics;
use plantao_node_clinic::pipeline::deadline::CallerTimeout;
use plantao_node_raft::transport::{Plane, ServerLimits};
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc::STREAMED_REQUESTS;
use plantao_text::Phrase;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tonic::body::Body;
use tower::{Layer, Service};

/// The request counts of one plane since the start, for the node's health service.
#[derive(Debug, Default)]
pub struct RequestCounts {
    total: AtomicU64,
    failures: AtomicU64,
}

impl RequestCounts {
    pub fn total(&self) -> u64 {
        self.total.load(Ordering::Relaxed)
    }

    /// Returns the number of requests that did not succeed.
    pub fn failures(&self) -> u64 {
        self.failures.load(Ordering::Relaxed)
    }

    fn record(&self, result: &str) {
        self.total.fetch_add(1, Ordering::Relaxed);
        if result != "ok" {
            self.failures.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Measures the requests of one plane, each until its response headers are ready.
#[derive(Clone, Debug)]
pub struct RequestMeter {
    plane: &'static str,
    counts: Arc<RequestCounts>,
    timeout: Option<Duration>,
}

impl RequestMeter {
    /// If `plane` has a timeout, the meter answers each request within it, and before the caller's deadline.
    pub fn for_plane(plane: Plane) -> Self {
        let timeout = ServerLimits::for_plane(plane).request_timeout;
        Self { plane: plane.as_str(), counts: Arc::default(), timeout }
    }

    /// Also adds each request to `counts`.
    #[must_use]
    pub fn with_counts(self, counts: Arc<RequestCounts>) -> Self {
        Self { counts, ..self }
    }
}

impl<S> Layer<S> for RequestMeter {
    type Service = MeteredService<S>;

    fn layer(&self, inner: S) -> MeteredService<S> {
        MeteredService { meter: self.clone(), inner }
    }
}

/// The service that [`RequestMeter`] makes.
#[derive(Clone, Debug)]
pub struct MeteredService<S> {
    meter: RequestMeter,
    inner: S,
}

/// A request in flight, which is recorded when dropped. If it is dropped before its response, it counts as cancelled.
struct InFlightRequest {
    plane: &'static str,
    counts: Arc<RequestCounts>,
    /// `None` for a streamed request, whose duration depends on the caller's link.
    started: Option<Instant>,
    result: &'static str,
}

impl Drop for InFlightRequest {
    fn drop(&mut self) {
        metrics::record_request(self.plane, self.result, self.started.map(|started| started.elapsed()));
        self.counts.record(self.result);
    }
}

impl<S, Sent> Service<http::Request<Sent>> for MeteredService<S>
where
    S: Service<http::Request<Sent>, Response = http::Response<Body>>,
    S::Future: Send + 'static,
    S::Error: Send,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = Pin<Box<dyn Future<Output = Result<S::Response, S::Error>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<Sent>) -> Self::Future {
        let RequestMeter { plane, counts, timeout } = self.meter.clone();
        // Calls between nodes have only their caller's deadline, because a snapshot transfer can take any time.
        let patience = timeout.and_then(|limit| CallerTimeout::from_headers(request.headers(), Some(limit)));
        let started = (!STREAMED_REQUESTS.contains(&request.uri().path())).then(Instant::now);
        let answer = self.inner.call(request);
        let open = InFlightRequest { plane, counts, started, result: "cancelled" };
        Box::pin(async move {
            // Move the whole guard in. Otherwise the block captures only `result`, and the guard drops without seeing the
            // response.
            let mut open = open;
            let answer = match patience {
                None => answer.await,
                Some(patience) => patience.run(answer).await.unwrap_or_else(|| Ok(deadline_exceeded_response())),
            };
            open.result = answer.as_ref().map_or("failed", grpc_code_name);
            answer
        })
    }
}

/// Builds the response for a timeout. The request may still take effect, because its handler was cancelled midway.
fn deadline_exceeded_response() -> http::Response<Body> {
    localized_status(tonic::Code::DeadlineExceeded, Phrase("service-node-could-not-answer")).into_http()
}

/// Returns the name of the response's gRPC code. A response that began successfully has no code in its headers.
fn grpc_code_name<Body>(response: &http::Response<Body>) -> &'static str {
    let Some(code) = response.headers().get("grpc-status") else { return "ok" };
    match code.as_bytes() {
        b"0" => "ok",
        b"1" => "cancelled",
        b"3" => "invalid_argument",
        b"4" => "deadline_exceeded",
        b"5" => "not_found",
        b"7" => "permission_denied",
        b"8" => "resource_exhausted",
        b"9" => "failed_precondition",
        b"12" => "unimplemented",
        b"13" => "internal",
        b"14" => "unavailable",
        b"15" => "data_loss",
        b"16" => "unauthenticated",
        _ => "other",
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::convert::Infallible;
    use tower::service_fn;

    /// Calls a service that answers after `takes`, for a caller with this timeout who gives up after `waits`.
    async fn call_slow_service(
        takes: Duration,
        timeout: &'static str,
        waits: Duration,
    ) -> (Result<Option<i32>, ()>, u64, u64) {
        let counts = Arc::new(RequestCounts::default());
        let meter = RequestMeter::for_plane(Plane::Public).with_counts(Arc::clone(&counts));
        let mut service = meter.layer(service_fn(move |_: http::Request<()>| async move {
            tokio::time::sleep(takes).await;
            Ok::<_, Infallible>(http::Response::new(Body::empty()))
        }));
        let request = http::Request::builder().header("grpc-timeout", timeout).body(()).unwrap();
        let answer = tokio::time::timeout(waits, service.call(request)).await;
        let code = |head: &http::HeaderMap| head.get("grpc-status").map(|code| code.to_str().unwrap().parse().unwrap());
        let answer = answer.map_err(drop).map(|answer| code(answer.unwrap().headers()));
        (answer, counts.total(), counts.failures())
    }

    #[tokio::test(start_paused = true)]
    async fn slow_request_gets_deadline_exceeded_and_counts_as_a_failure() {
        let second = Duration::from_secs(1);
        assert_eq!(call_slow_service(second, "5S", second * 9).await, (Ok(None), 1, 0));
        // 4 is DEADLINE_EXCEEDED. The port's own timeout applies if the caller would wait longer.
        assert_eq!(call_slow_service(second * 60, "5S", second * 5).await, (Ok(Some(4)), 1, 1));
        assert_eq!(call_slow_service(second * 60, "1H", second * 30).await, (Ok(Some(4)), 1, 1));
        assert_eq!(call_slow_service(second * 60, "5S", second).await, (Err(()), 1, 1), "the caller hung up");
    }

    #[tokio::test]
    async fn an_upload_is_counted_but_not_timed() {
        let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
        let _recording = ::metrics::set_default_local_recorder(&recorder);
        let answer = |_: http::Request<()>| async { Ok::<_, Infallible>(http::Response::new(Body::empty())) };
        let mut service = RequestMeter::for_plane(Plane::Public).layer(service_fn(answer));
        for method in ["PutImage", "Upload", "GetImage"] {
            let request = http::Request::builder().uri(format!("/plantao.public.v1.ImageService/{method}"));
            service.call(request.body(()).unwrap()).await.unwrap();
        }
        let served = recorder.handle().render();
        assert!(served.contains(r#"plantao_requests_total{plane="public",result="ok"} 3"#), "{served}");
        assert!(served.contains(r#"plantao_request_seconds_count{plane="public"} 1"#), "{served}");
    }
}
