//! The three listeners of a node. Each begins with the handler of a starting node, which the node's services later replace.
//! Callers keep their connections across the swap. Each port is a task of `tasks`' list, and the node stops if one fails.

use super::budgets::MemoryBudgets;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http::{Request, Response};
use plantao_node_ops::tasks::{Supervisor, Task, TaskFailures};
use plantao_node_ops::telemetry::{RequestCounts, RequestMeter};
use plantao_node_raft::transport::{Acceptor, Plane, PlaneLayer, ServerLimits, server_builder};
use plantao_proto::refusal::refusal_status;
use plantao_proto::rpc::Router;
use plantao_text::{Phrase, code};
use std::convert::Infallible;
use std::fmt::Display;
use std::sync::{Arc, PoisonError, RwLock};
use std::task::{Context, Poll};
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::{Code, Status};
use tower::Service;
use tracing::error;

/// Answers the requests of one plane.
pub(super) type Handler = Arc<dyn Fn(Request<Body>) -> BoxFuture<'static, Response<Body>> + Send + Sync>;

/// The listeners of all planes and their servers.
pub(super) struct Listeners {
    public: Listener,
    admin: Listener,
    peer: Listener,
    budgets: MemoryBudgets,
    servers: Supervisor,
    pub(super) task_report: TaskFailures,
    /// Cancelled when the node stops.
    pub(super) stopping: CancellationToken,
}

impl Listeners {
    /// Takes bound ports that have no handler yet. Their servers drain when `stopping` is cancelled, and a server that ends
    /// earlier is recorded in `report`.
    pub(super) fn new([public, admin, peer]: [Listener; 3], report: TaskFailures, stopping: CancellationToken) -> Self {
        let servers = Supervisor::new(report.clone(), stopping.clone());
        Self { public, admin, peer, budgets: MemoryBudgets::new(), servers, task_report: report, stopping }
    }

    /// Sets the handler for new requests on a plane's port. Requests in progress finish on the old handler.
    pub(super) fn set_handler(&mut self, plane: Plane, handler: Handler) {
        let listener = match plane {
            Plane::Public => &mut self.public,
            Plane::Admin => &mut self.admin,
            Plane::Peer => &mut self.peer,
        };
        listener.serve_with(with_memory_budget(&self.budgets, plane, handler), &mut self.servers, &self.stopping);
    }

    /// Drops all handlers. Until new ones are set, each request is refused with the advice to try another node.
    pub(super) fn clear_handlers(&self) {
        for listener in [&self.public, &self.admin, &self.peer] {
            *listener.handler.current.write().unwrap_or_else(PoisonError::into_inner) = None;
        }
    }

    /// Waits until all requests have ended.
    pub(super) async fn wait_until_drained(&mut self) {
        self.servers.wait_until_all_ended().await;
    }

    /// Aborts the servers without waiting for open requests.
    pub(super) async fn abort(&mut self) {
        self.servers.shutdown().await;
    }
}

pub(super) struct Listener {
    layer: PlaneLayer,
    counts: Arc<RequestCounts>,
    /// `Some` until the first handler is set. Callers wait in the kernel's queue meanwhile.
    acceptor: Option<Acceptor>,
    handler: SwappableService,
}

impl Listener {
    pub(super) fn new(acceptor: Acceptor, layer: PlaneLayer, counts: Arc<RequestCounts>) -> Self {
        Self { layer, counts, acceptor: Some(acceptor), handler: SwappableService::default() }
    }

    fn serve_with(&mut self, handler: Handler, servers: &mut Supervisor, stopping: &CancellationToken) {
        *self.handler.current.write().unwrap_or_else(PoisonError::into_inner) = Some(handler);
        let Some(acceptor) = self.acceptor.take() else { return };
        let plane = self.layer.plane();
        let server = server_builder(&ServerLimits::for_plane(plane), self.layer.clone())
            .layer(RequestMeter::for_plane(plane).with_counts(Arc::clone(&self.counts)));
        let service = self.handler.clone();
        let stop = stopping.clone().cancelled_owned();
        let serving = server.serve_with_incoming_shutdown(service, acceptor.incoming(), stop);
        let task = match plane {
            Plane::Public => Task::PublicPort,
            Plane::Admin => Task::AdminPort,
            Plane::Peer => Task::PeerPort,
        };
        servers.run_once(task, async move {
            if let Err(error) = serving.await {
                error!(task = task.name(), %error, "a port cannot be served");
            }
        });
    }
}

fn with_memory_budget(budgets: &MemoryBudgets, plane: Plane, handler: Handler) -> Handler {
    let budgets = budgets.clone();
    Arc::new(move |request| match budgets.meter_request(plane, request) {
        Ok(request) => handler(request),
        Err(refusal) => refuse(refusal),
    })
}

/// Wraps the services of a plane in a handler.
pub(super) fn router_handler(router: Router) -> Handler {
    Arc::new(move |request| Box::pin(router.clone().call(request).map(|Ok(response)| response)))
}

/// Returns a handler's response to a request that it refuses.
pub(super) fn refuse(refusal: Status) -> BoxFuture<'static, Response<Body>> {
    Box::pin(std::future::ready(refusal.into_http()))
}

/// The current handler of a listener, if it has one.
#[derive(Clone, Default)]
struct SwappableService {
    current: Arc<RwLock<Option<Handler>>>,
}

impl Service<Request<Body>> for SwappableService {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let answer = self.current.read().unwrap_or_else(PoisonError::into_inner).as_ref().map(|answer| answer(request));
        Box::pin(async move {
            Ok(match answer {
                Some(answer) => answer.await,
                None => node_starting_refusal(Phrase("server-refusal-starting")).into_http(),
            })
        })
    }
}

/// Builds the refusal of a node that cannot serve yet. It tells clients that nothing was done, and that they may try another
/// node.
pub(super) fn node_starting_refusal(text: impl Display) -> Status {
    refusal_status(Code::Unavailable, text, code::MEMBER_VERIFIES)
}
