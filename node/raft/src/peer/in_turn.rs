//! Serves streaming calls that carry many requests. The server answers each request before it reads the next.

use futures_util::stream::BoxStream;
use futures_util::{StreamExt, TryStreamExt};
use tokio_util::sync::CancellationToken;
use tonic::{Response, Status, Streaming};

/// What such a call answers with.
pub(super) type Answers<A> = BoxStream<'static, Result<A, Status>>;

/// Ends between two requests when the node stops: their callers never end these calls.
pub(super) fn in_turn<Q, A, F>(
    requests: Streaming<Q>,
    stopping: &CancellationToken,
    answer: impl Fn(Q) -> F + Send + 'static,
) -> Response<Answers<A>>
where
    Q: Send + 'static,
    A: Send + 'static,
    F: Future<Output = Result<A, Status>> + Send + 'static,
{
    Response::new(requests.take_until(stopping.clone().cancelled_owned()).and_then(answer).boxed())
}
