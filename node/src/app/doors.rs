//! The three listeners of a node, and what answers behind each: first what a starting node can say, then its services. Callers keep
//! their connections when that changes. Each port is a task of `tasks`' list: one that is not served any more stops the node.

use crate::api::convert::error_status;
use crate::tasks::{Supervisor, Task, TaskReport};
use crate::telemetry::{RequestCounts, RequestMeter};
use crate::transport::{Acceptor, Plane, PlaneLayer, ServerLimits, server};
use futures_util::future::BoxFuture;
use http::{Request, Response};
use std::convert::Infallible;
use std::sync::{Arc, PoisonError, RwLock};
use std::task::{Context, Poll};
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::service::Routes;
use tonic::{Code, Status};
use tower::Service;
use tracing::error;

/// Answers the requests of one plane.
pub(super) type Answer = Arc<dyn Fn(Request<Body>) -> BoxFuture<'static, Response<Body>> + Send + Sync>;

/// The listeners of all planes and their servers.
pub(super) struct Doors {
    public: Door,
    admin: Door,
    peer: Door,
    servers: Supervisor,
    report: TaskReport,
    stopping: CancellationToken,
}

impl Doors {
    /// Bound ports behind which nobody answers yet. Their servers drain when `stopping` is cancelled, and `report` hears of one that
    /// ends before.
    pub(super) fn new([public, admin, peer]: [Door; 3], report: TaskReport, stopping: CancellationToken) -> Self {
        Self { public, admin, peer, servers: Supervisor::new(report.clone(), stopping.clone()), report, stopping }
    }

    /// What is known of the node's tasks.
    pub(super) fn report(&self) -> &TaskReport {
        &self.report
    }

    /// Cancelled when the node stops.
    pub(super) fn stopping(&self) -> &CancellationToken {
        &self.stopping
    }

    /// From now on `answer` gets each new request of programs; those that are under way end as they began.
    pub(super) fn public(&mut self, answer: Answer) {
        self.public.open(answer, &mut self.servers, &self.stopping);
    }

    /// The same for operators.
    pub(super) fn admin(&mut self, answer: Answer) {
        self.admin.open(answer, &mut self.servers, &self.stopping);
    }

    /// The same for nodes.
    pub(super) fn peer(&mut self, answer: Answer) {
        self.peer.open(answer, &mut self.servers, &self.stopping);
    }

    /// Lets go of what answers. Callers are told to try another node until somebody answers again.
    pub(super) fn close(&self) {
        for door in [&self.public, &self.admin, &self.peer] {
            *door.answer.0.write().unwrap_or_else(PoisonError::into_inner) = None;
        }
    }

    /// Waits until all requests have ended.
    pub(super) async fn drained(&mut self) {
        self.servers.ended().await;
    }

    /// Cuts off what is still open.
    pub(super) async fn shut(&mut self) {
        self.servers.shutdown().await;
    }
}

/// One listener.
pub(super) struct Door {
    layer: PlaneLayer,
    counts: Arc<RequestCounts>,
    /// Until somebody answers: callers wait in the kernel's queue.
    acceptor: Option<Acceptor>,
    answer: Behind,
}

impl Door {
    /// A bound port.
    pub(super) fn new(acceptor: Acceptor, layer: PlaneLayer, counts: Arc<RequestCounts>) -> Self {
        Self { layer, counts, acceptor: Some(acceptor), answer: Behind::default() }
    }

    fn open(&mut self, answer: Answer, servers: &mut Supervisor, stopping: &CancellationToken) {
        *self.answer.0.write().unwrap_or_else(PoisonError::into_inner) = Some(answer);
        let Some(acceptor) = self.acceptor.take() else { return };
        let plane = self.layer.plane();
        let server = server(&ServerLimits::for_plane(plane), self.layer.clone())
            .layer(RequestMeter::for_plane(plane).counting(Arc::clone(&self.counts)));
        let (behind, stop) = (self.answer.clone(), stopping.clone().cancelled_owned());
        let serving = server.serve_with_incoming_shutdown(behind, acceptor.incoming(), stop);
        let task = match plane {
            Plane::Public => Task::PublicPort,
            Plane::Admin => Task::AdminPort,
            Plane::Peer => Task::PeerPort,
        };
        servers.once(task, async move {
            if let Err(error) = serving.await {
                error!(task = task.name(), %error, "a port cannot be served");
            }
        });
    }
}

/// The services of a plane as an answer.
pub(super) fn services(routes: Routes) -> Answer {
    let routes = routes.prepare();
    Arc::new(move |request| {
        let answer = routes.clone().call(request);
        Box::pin(async move {
            match answer.await {
                Ok(response) => response,
                Err(never) => match never {},
            }
        })
    })
}

/// Whatever answers now.
#[derive(Clone, Default)]
struct Behind(Arc<RwLock<Option<Answer>>>);

impl Service<Request<Body>> for Behind {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let answer = self.0.read().unwrap_or_else(PoisonError::into_inner).as_ref().map(|answer| answer(request));
        Box::pin(async move {
            Ok(match answer {
                Some(answer) => answer.await,
                None => not_yet("this node is starting".to_owned()).into_http(),
            })
        })
    }
}

/// What a node answers that cannot serve yet: programs take it as a reason to try another one, and know that nothing was done.
pub(super) fn not_yet(text: String) -> Status {
    error_status(Code::Unavailable, text, 2106, "wait a moment, or ask another node", true)
}
