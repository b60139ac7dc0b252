//! Serves streaming calls that carry many requests. The server answers each request before it reads the next.

use crate::consensus::abridge::{AbridgeState, Abridgeable};
use futures_util::stream::BoxStream;
use futures_util::{StreamExt, TryStreamExt};
use std::sync::{Arc, Mutex, PoisonError};
use tokio_util::sync::CancellationToken;
use tonic::{Status, Streaming};

/// The response stream of a call that carries many requests.
pub(super) type ResponseStream<A> = BoxStream<'static, Result<A, Status>>;

/// Answers the requests in order. The stream ends between two requests when the node stops, because callers never end it.
pub(super) fn respond_in_order<Q, A, F>(
    requests: Streaming<Q>,
    stopping: &CancellationToken,
    answer: impl Fn(Q) -> F + Send + 'static,
) -> ResponseStream<A>
where
    Q: Send + 'static,
    A: Send + 'static,
    F: Future<Output = Result<A, Status>> + Send + 'static,
{
    requests.take_until(stopping.clone().cancelled_owned()).and_then(answer).boxed()
}

/// As [`respond_in_order`], but with repeated fields left out of messages. A response is abridged only if its request was.
pub(super) fn respond_in_order_abridged<Q: Abridgeable, A: Abridgeable, F>(
    requests: Streaming<Q>,
    stopping: &CancellationToken,
    answer: impl Fn(Q) -> F + Send + 'static,
) -> ResponseStream<A>
where
    F: Future<Output = Result<A, Status>> + Send + 'static,
{
    let received = Mutex::new(AbridgeState::default());
    let sent = Arc::new(Mutex::new(AbridgeState::default()));
    respond_in_order(requests, stopping, move |mut request: Q| {
        let is_abridged = !request.abridged_steps().is_empty();
        let sent = Arc::clone(&sent);
        let answering = received.lock().unwrap_or_else(PoisonError::into_inner).restore(request).map(&answer);
        async move {
            let answer = answering?.await?;
            Ok(sent.lock().unwrap_or_else(PoisonError::into_inner).abridge_if(answer, is_abridged))
        }
    })
}
