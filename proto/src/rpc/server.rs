//! Serves services from tables of their methods. For each service, `build.rs` writes a trait, such as
//! [`super::public::AgendaService`], and a function that makes the table, such as [`super::public::agenda`].
//!
//! The trait has plain `async fn`s, and implementing it also implements tonic's. With `async_trait`, the compiler would prove for
//! each method anew that the whole node is `Send`, because the macro's lifetime bounds keep it from reusing that proof.
//!
//! Every response is sent as a stream, with a single message for a unary method. tonic does the same.

use super::{AnyCodec, Decoded, MessageDecoder, Outgoing, Wire};
use crate::strict::{Received, StrictDecoder};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codegen::tokio_stream::{self, Stream, StreamExt as _};
use tonic::codegen::{BoxFuture, BoxStream, Service, http};
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

/// All services of one port. Cheap to clone.
#[derive(Clone)]
pub struct Router {
    methods: Arc<BTreeMap<&'static str, Method>>,
    others: Routes,
}

impl Router {
    /// Creates a router. `others` has the services from libraries, such as reflection, and also rejects unknown paths.
    pub fn new(others: Routes) -> Self {
        Self { methods: Arc::default(), others: others.prepare() }
    }

    /// Serves one more service.
    #[must_use]
    pub fn with(mut self, service: Methods) -> Self {
        Arc::make_mut(&mut self.methods).extend(service.by_path);
        self
    }
}

impl Default for Router {
    fn default() -> Self {
        Self::new(Routes::default())
    }
}

impl Service<http::Request<Body>> for Router {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<Self::Response, Infallible>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        match self.methods.get(request.uri().path()) {
            Some(method) => (method.serve)(request, method.request_bytes_max),
            None => Box::pin(self.others.call(request)),
        }
    }
}

/// The methods of one service, by their paths.
#[derive(Default)]
pub struct Methods {
    by_path: Vec<(&'static str, Method)>,
}

#[derive(Clone)]
struct Method {
    serve: Arc<ServeFn>,
    /// `None` leaves tonic's limit of 4 MiB.
    request_bytes_max: Option<usize>,
}

type ServeFn = dyn Fn(http::Request<Body>, Option<usize>) -> BoxFuture<http::Response<Body>, Infallible> + Send + Sync;

/// A method of a service's trait, as `async_trait` declares it.
type TraitMethod<T, Q, A> =
    for<'a> fn(&'a T, Request<Q>) -> Pin<Box<dyn Future<Output = Result<Response<A>, Status>> + Send + 'a>>;

impl Methods {
    /// Refuses each message of a request that is larger than this.
    #[must_use]
    pub fn request_bytes_max(mut self, bytes: usize) -> Self {
        self.by_path.iter_mut().for_each(|(_, method)| method.request_bytes_max = Some(bytes));
        self
    }

    /// Adds a method that takes one message. `answers` is [`unary_response`] or [`stream_response`].
    pub(super) fn taking_one<T: Send + Sync + 'static, Q: Wire, A: 'static>(
        &mut self,
        path: &'static str,
        service: &Arc<T>,
        method: TraitMethod<T, Q, A>,
        answers: fn(A) -> BoxStream<Outgoing>,
    ) {
        self.add_handler(
            path,
            MessageDecoder { read: Q::read },
            Handler::new(service, Decoded::into_message, method, answers),
        );
    }

    fn add_handler(&mut self, path: &'static str, reader: MessageDecoder, handler: Handler<Decoded>) {
        let serve: Arc<ServeFn> = Arc::new(move |request, bytes_max| {
            let mut grpc = Grpc::new(AnyCodec { decoder: reader }).apply_max_message_size_config(bytes_max, None);
            let handler = handler.clone();
            Box::pin(async move { Ok(grpc.server_streaming(handler, request).await) })
        });
        self.by_path.push((path, Method { serve, request_bytes_max: None }));
    }

    /// Adds a method that takes a stream. The trait names the stream's type, so the decoding is compiled for each such method.
    pub(super) fn taking_many<T: Send + Sync + 'static, Q: Received, A: 'static>(
        &mut self,
        path: &'static str,
        service: &Arc<T>,
        method: TraitMethod<T, Streaming<Q>, A>,
        answers: fn(A) -> BoxStream<Outgoing>,
    ) {
        let handler = Handler::new(service, |stream| stream, method, answers);
        let serve: Arc<ServeFn> = Arc::new(move |request, bytes_max| {
            let codec = AnyCodec { decoder: StrictDecoder::<Q>::default() };
            let mut grpc = Grpc::new(codec).apply_max_message_size_config(bytes_max, None);
            let handler = handler.clone();
            Box::pin(async move { Ok(grpc.streaming(handler, request).await) })
        });
        self.by_path.push((path, Method { serve, request_bytes_max: None }));
    }
}

pub(super) fn unary_response<A: Wire>(answer: A) -> BoxStream<Outgoing> {
    Box::pin(tokio_stream::once(Ok(Arc::new(answer) as Outgoing)))
}

pub(super) fn stream_response<A: Wire>(
    answers: impl Stream<Item = Result<A, Status>> + Send + 'static,
) -> BoxStream<Outgoing> {
    Box::pin(answers.map(|answer| Ok(Arc::new(answer?) as Outgoing)))
}

/// A method of a trait, bound to its service, in the form that tonic calls.
struct Handler<In> {
    handle: Arc<dyn Fn(Request<In>) -> ResponseStreamFuture + Send + Sync>,
}

type ResponseStreamFuture = BoxFuture<Response<BoxStream<Outgoing>>, Status>;

impl<In: Send + 'static> Handler<In> {
    fn new<T: Send + Sync + 'static, Q: 'static, A: 'static>(
        service: &Arc<T>,
        typed: fn(In) -> Q,
        method: TraitMethod<T, Q, A>,
        answers: fn(A) -> BoxStream<Outgoing>,
    ) -> Self {
        let service = Arc::clone(service);
        Self {
            handle: Arc::new(move |request| {
                let service = Arc::clone(&service);
                Box::pin(async move {
                    let answering = method(&service, request.map(typed));
                    Ok(answering.await?.map(answers))
                })
            }),
        }
    }
}

impl<In> Clone for Handler<In> {
    fn clone(&self) -> Self {
        Self { handle: Arc::clone(&self.handle) }
    }
}

impl<In> Service<Request<In>> for Handler<In> {
    type Response = Response<BoxStream<Outgoing>>;
    type Error = Status;
    type Future = ResponseStreamFuture;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Status>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<In>) -> ResponseStreamFuture {
        (self.handle)(request)
    }
}
