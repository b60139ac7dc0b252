//! Sends many requests to a peer over one streaming call that stays open. The caller supplies the requests and their
//! timeouts.
//!
//! ```text
//! request ─► queue of one ─► call, open for as long as both sides are there ─► its answer ─► next request
//! ```
//! One call per request costs both nodes twice as much, for headers, a new stream and the service layers.
//!
//! Each call carries one request at a time, and a failure ends the call, so a late answer is never taken for that of
//! the next request.

use std::sync::Mutex;

use futures_util::FutureExt;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status, Streaming};

use crate::locked::Locked as _;

pub(crate) type OpenResult<R> = Result<Response<Streaming<R>>, Status>;

/// A streaming RPC that gives one answer for each request.
pub(crate) trait StreamingMethod: Send {
    type Request: Send + 'static;
    type Response: Send + 'static;
    /// The state that one call keeps between messages, to abridge requests and restore responses.
    type CallState: Default + Send;

    /// Converts a request to the form that is sent over an open call.
    fn abridge_request(_: &mut Self::CallState, request: Self::Request) -> Self::Request {
        request
    }

    /// Rebuilds the full response from the form that was received over an open call.
    #[allow(clippy::result_large_err)]
    fn restore_response(_: &mut Self::CallState, answer: Self::Response) -> Result<Self::Response, Status> {
        Ok(answer)
    }

    /// Opens the stream, which yields one response for each request, in order.
    fn open_stream(
        self,
        requests: ReceiverStream<Self::Request>,
    ) -> impl Future<Output = OpenResult<Self::Response>> + Send;
}

/// An open call, which carries one request at a time.
struct OpenCall<M: StreamingMethod> {
    requests: mpsc::Sender<M::Request>,
    responses: Streaming<M::Response>,
    call_state: M::CallState,
}

impl<M: StreamingMethod> OpenCall<M> {
    async fn open_with_request(method: M, first: M::Request) -> Result<Self, Status> {
        let (requests, queue) = mpsc::channel(1);
        let mut call_state = M::CallState::default();
        // Queue the first request before opening the call, so that it is sent with the call's headers.
        requests.send(M::abridge_request(&mut call_state, first)).await.map_err(|_| call_ended_error())?;
        let responses = method.open_stream(ReceiverStream::new(queue)).await?.into_inner();
        Ok(Self { requests, responses, call_state })
    }

    /// Returns the call if it is still open. No response is pending, so any event means that the peer stopped or the connection
    /// broke.
    fn if_still_open(mut self) -> Option<Self> {
        self.responses.message().now_or_never().is_none().then_some(self)
    }
}

fn call_ended_error() -> Status {
    Status::unavailable("the peer ended the call")
}

/// A pool of open calls. It grows to the largest number of concurrent requests, and later requests reuse its calls. It
/// is stored with the channel that the calls use.
pub(crate) struct CallPool<M: StreamingMethod> {
    idle_calls: Mutex<Vec<OpenCall<M>>>,
}

impl<M: StreamingMethod> Default for CallPool<M> {
    fn default() -> Self {
        Self { idle_calls: Mutex::default() }
    }
}

impl<M: StreamingMethod> CallPool<M> {
    /// Sends a request over an idle call, or over a new one, and waits for the response. Dropping the future ends that call, so a
    /// late response is never mistaken for the response to a later request.
    pub(crate) async fn send_request(&self, method: M, request: M::Request) -> Result<M::Response, Status> {
        let free = self.idle_calls.locked().pop();
        let mut call = match free.and_then(OpenCall::if_still_open) {
            Some(mut call) => {
                let request = M::abridge_request(&mut call.call_state, request);
                call.requests.send(request).await.map_err(|_| call_ended_error())?;
                call
            }
            None => OpenCall::open_with_request(method, request).await?,
        };
        let answer = call.responses.message().await?.ok_or_else(call_ended_error)?;
        let answer = M::restore_response(&mut call.call_state, answer)?;
        self.idle_calls.locked().push(call);
        Ok(answer)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::stream::BoxStream;
    use futures_util::{StreamExt, TryStreamExt};
    use plantao_proto::peer::v1::raft_service_client::RaftServiceClient;
    use plantao_proto::peer::v1::raft_service_server::{RaftService, RaftServiceServer};
    use plantao_proto::peer::v1::{self as wire, AppendRequest, AppendResponse};
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::Duration;
    use tokio::sync::Semaphore;
    use tokio::time::timeout;
    use tonic::transport::{Channel, Endpoint, Server, server::TcpIncoming};
    use tonic::{Code, Request};

    type RaftClient = RaftServiceClient<Channel>;

    /// A fake peer that echoes each request's `now_ms`. Each response consumes one permit.
    #[derive(Clone)]
    struct Peer {
        permits: Arc<Semaphore>,
        calls: Arc<AtomicUsize>,
    }

    impl Peer {
        async fn answer(self, request: AppendRequest) -> Result<AppendResponse, Status> {
            self.permits.acquire().await.unwrap().forget();
            match request.now_ms {
                ..0 => Err(Status::aborted("as asked")),
                now_ms => Ok(AppendResponse { now_ms, ..AppendResponse::default() }),
            }
        }

        fn calls(&self) -> usize {
            self.calls.load(Ordering::SeqCst)
        }
    }

    #[tonic::async_trait]
    impl RaftService for Peer {
        type AppendsStream = BoxStream<'static, Result<AppendResponse, Status>>;

        async fn appends(
            &self,
            request: Request<Streaming<AppendRequest>>,
        ) -> Result<Response<Self::AppendsStream>, Status> {
            self.calls.fetch_add(1, Ordering::SeqCst);
            let peer = self.clone();
            Ok(Response::new(request.into_inner().and_then(move |request| peer.clone().answer(request)).boxed()))
        }

        async fn vote(&self, _: Request<wire::VoteRequest>) -> Result<Response<wire::VoteResponse>, Status> {
            Err(Status::unimplemented(""))
        }

        async fn pre_vote(&self, _: Request<wire::VoteRequest>) -> Result<Response<wire::VoteResponse>, Status> {
            Err(Status::unimplemented(""))
        }

        async fn transfer_leader(
            &self,
            _: Request<wire::TransferLeaderRequest>,
        ) -> Result<Response<wire::TransferLeaderResponse>, Status> {
            Err(Status::unimplemented(""))
        }

        async fn install_snapshot(
            &self,
            _: Request<Streaming<wire::SnapshotPart>>,
        ) -> Result<Response<wire::InstallSnapshotResponse>, Status> {
            Err(Status::unimplemented(""))
        }

        async fn snapshot_progress(
            &self,
            _: Request<wire::SnapshotProgressRequest>,
        ) -> Result<Response<wire::SnapshotProgressResponse>, Status> {
            Err(Status::unimplemented(""))
        }
    }

    fn serve() -> (Peer, RaftServiceClient<Channel>) {
        let peer = Peer { permits: Arc::new(Semaphore::new(100)), calls: Arc::default() };
        let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = incoming.local_addr().unwrap();
        let server = Server::builder().add_service(RaftServiceServer::new(peer.clone()));
        tokio::spawn(server.serve_with_incoming(incoming));
        let channel = Endpoint::from_shared(format!("http://{address}")).unwrap().connect_lazy();
        (peer, RaftServiceClient::new(channel))
    }

    async fn send_request(
        appends: &CallPool<RaftClient>,
        client: &RaftServiceClient<Channel>,
        now_ms: i64,
    ) -> Result<i64, Code> {
        // Each request differs from the last in more than its time, so none is abridged.
        let committed = Some(wire::EntryId { index: now_ms.unsigned_abs(), ..wire::EntryId::default() });
        let request = AppendRequest { now_ms, committed, ..AppendRequest::default() };
        let answer = appends.send_request(client.clone(), request).await;
        answer.map(|answer| answer.now_ms).map_err(|status| status.code())
    }

    #[tokio::test]
    async fn requests_reuse_one_streaming_call_until_a_request_fails() {
        let (peer, client) = serve();
        let appends = CallPool::<RaftClient>::default();
        for now_ms in 1..=20 {
            assert_eq!(send_request(&appends, &client, now_ms).await, Ok(now_ms));
        }
        assert_eq!(peer.calls(), 1);
        assert_eq!(send_request(&appends, &client, -1).await, Err(Code::Aborted));
        assert_eq!(send_request(&appends, &client, 21).await, Ok(21));
        assert_eq!(peer.calls(), 2);
    }

    // A late response must not be mistaken for the next request's: it would acknowledge entries that were not written.
    #[tokio::test]
    async fn response_to_a_cancelled_request_is_not_given_to_the_next_request() {
        let (peer, client) = serve();
        let appends = CallPool::<RaftClient>::default();
        assert_eq!(send_request(&appends, &client, 1).await, Ok(1));
        let all = peer.permits.forget_permits(100);
        assert!(timeout(Duration::from_millis(50), send_request(&appends, &client, 2)).await.is_err());
        peer.permits.add_permits(all);
        assert_eq!(send_request(&appends, &client, 3).await, Ok(3));
    }
}
