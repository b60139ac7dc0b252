//! Turns a page's handler into a route. axum instantiates its handler, service and futures again for each function that it is
//! given, so this module gives it one boxed type for each kind of input.

use crate::App;
use axum::extract::FromRequest;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodFilter, MethodRouter};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use std::sync::Arc;

pub(crate) type Route = MethodRouter<Arc<App>>;

/// The extractor that a page's handler takes, such as a [`crate::session::staff_request::StaffRequest`].
pub(crate) trait HandlerInput: FromRequest<Arc<App>> + Send + 'static {}

impl<In: FromRequest<Arc<App>> + Send + 'static> HandlerInput for In {}

/// A page's handler.
pub(crate) trait PageHandler<In>: Send + Sync + 'static {
    fn answer(&self, input: In) -> BoxFuture<'static, Response>;
}

impl<In, F, Fut> PageHandler<In> for F
where
    F: Fn(In) -> Fut + Send + Sync + 'static,
    Fut: Future<Output: IntoResponse + 'static> + Send + 'static,
{
    fn answer(&self, input: In) -> BoxFuture<'static, Response> {
        Box::pin(self(input).map(IntoResponse::into_response))
    }
}

pub(crate) fn get<In: HandlerInput>(page: impl PageHandler<In>) -> Route {
    boxed_route(MethodFilter::GET, Arc::new(page))
}

pub(crate) fn post<In: HandlerInput>(page: impl PageHandler<In>) -> Route {
    boxed_route(MethodFilter::POST, Arc::new(page))
}

/// Returns a route that `show` answers for GET, and `save` for POST.
pub(crate) fn get_post<Get: HandlerInput, Post: HandlerInput>(
    show: impl PageHandler<Get>,
    save: impl PageHandler<Post>,
) -> Route {
    get(show).merge(post(save))
}

/// Wraps a handler that writes several times, so that it is not cancelled halfway if the person navigates away.
pub(crate) fn uncancellable<In: HandlerInput>(page: impl PageHandler<In>) -> impl PageHandler<In> {
    move |input: In| tokio::spawn(page.answer(input)).map(|ended| ended.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR))
}

fn boxed_route<In: HandlerInput>(method: MethodFilter, page: Arc<dyn PageHandler<In>>) -> Route {
    axum::routing::on(method, move |input: In| page.answer(input))
}
