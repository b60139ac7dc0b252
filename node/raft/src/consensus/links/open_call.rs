//! Sends many requests to a peer over one streaming call that stays open. The caller supplies the requests and their
//! timeouts.
//!
//! ```text
//! request ─► queue of one ─► call, open for as long as both sides are there ─► its answer ─► next request
//! ```
//! One call per request costs both nodes twice as much, for headers, a new stream and the service layers. Peers of
//! older versions support only that form, so this module falls back to it.

use std::fmt;
use std::sync::{Mutex, PoisonError};

use futures_util::FutureExt;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Response, Status, Streaming};

/// An RPC that has both a streaming and a unary form.
pub(in crate::consensus) trait Method: Clone + Send {
    type Request: Clone + Send + 'static;
    type Answer: Send + 'static;
    /// What one call remembers of its messages.
    type Memory: Default + Send;

    /// The form in which a request goes into an open call.
    fn abridge(_: &mut Self::Memory, request: Self::Request) -> Self::Request {
        request
    }

    /// The answer for what came out of an open call.
    #[allow(clippy::result_large_err)]
    fn restore(_: &mut Self::Memory, answer: Self::Answer) -> Result<Self::Answer, Status> {
        Ok(answer)
    }

    /// One answer for each request, in their order.
    fn in_turn(
        self,
        requests: ReceiverStream<Self::Request>,
    ) -> impl Future<Output = Result<Response<Streaming<Self::Answer>>, Status>> + Send;

    /// In a call of its own.
    fn once(self, request: Self::Request) -> impl Future<Output = Result<Response<Self::Answer>, Status>> + Send;
}

/// The state of one call, which carries one request at a time.
#[derive(Default)]
enum OpenCall<M: Method> {
    /// With a call that is yet to begin.
    #[default]
    Closed,
    /// With this one.
    Open(Box<Call<M>>),
    /// With a call for each request, until one fails: the peer may be another program after that.
    OneByOne,
}

struct Call<M: Method> {
    requests: mpsc::Sender<M::Request>,
    answers: Streaming<M::Answer>,
    memory: M::Memory,
}

impl<M: Method> fmt::Debug for OpenCall<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Closed => "Closed",
            Self::Open(_) => "Open",
            Self::OneByOne => "OneByOne",
        })
    }
}

impl<M: Method> OpenCall<M> {
    /// Sends a request and waits for its answer, over `method` if no call is open. Dropping it ends the call, and the next request
    /// begins another.
    async fn ask(&mut self, method: M, request: M::Request) -> Result<M::Answer, Status> {
        // Not put back before the answer is there: nobody may take it for that of a later request.
        let open = match std::mem::take(self) {
            Self::Open(call) => call.if_fit(),
            Self::Closed => None,
            Self::OneByOne => return self.ask_alone(method, request).await,
        };
        let mut call = match open {
            Some(mut call) => {
                let request = M::abridge(&mut call.memory, request);
                call.requests.send(request).await.map_err(|_| ended())?;
                call
            }
            None => match Call::begin(method.clone(), request.clone()).await {
                Err(status) if status.code() == Code::Unimplemented => return self.ask_alone(method, request).await,
                begun => begun?,
            },
        };
        let answer = call.answers.message().await?.ok_or_else(ended)?;
        let answer = M::restore(&mut call.memory, answer)?;
        *self = Self::Open(call);
        Ok(answer)
    }

    async fn ask_alone(&mut self, method: M, request: M::Request) -> Result<M::Answer, Status> {
        let answer = method.once(request).await?;
        *self = Self::OneByOne;
        Ok(answer.into_inner())
    }
}

impl<M: Method> Call<M> {
    async fn begin(method: M, first: M::Request) -> Result<Box<Self>, Status> {
        let ((requests, queue), mut memory) = (mpsc::channel(1), M::Memory::default());
        // Before the call, so that it goes out with its head.
        requests.send(M::abridge(&mut memory, first)).await.map_err(|_| ended())?;
        let answers = method.in_turn(ReceiverStream::new(queue)).await?.into_inner();
        Ok(Box::new(Self { requests, answers, memory }))
    }

    /// Nothing is to come now, so whatever comes is the end: the peer stopped, or the connection broke.
    fn if_fit(mut self: Box<Self>) -> Option<Box<Self>> {
        self.answers.message().now_or_never().is_none().then_some(self)
    }
}

fn ended() -> Status {
    Status::unavailable("the peer ended the call")
}

/// A pool of open calls. It grows to the largest number of concurrent requests, and later requests reuse its calls. It
/// is stored with the channel that the calls use.
pub(in crate::consensus) struct OpenCalls<M: Method>(Mutex<Vec<OpenCall<M>>>);

impl<M: Method> Default for OpenCalls<M> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<M: Method> OpenCalls<M> {
    /// Sends a request over a call that nobody uses, and waits for its answer.
    pub(in crate::consensus) async fn ask(&self, method: M, request: M::Request) -> Result<M::Answer, Status> {
        let free = self.0.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let mut call = free.unwrap_or_default();
        let answer = call.ask(method, request).await?;
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(call);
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
    use tonic::Request;
    use tonic::transport::{Channel, Endpoint, Server, server::TcpIncoming};

    type RaftClient = RaftServiceClient<Channel>;

    /// A peer that answers each request with its own time, as often as it has permits.
    #[derive(Clone)]
    struct Peer {
        knows_appends: bool,
        permits: Arc<Semaphore>,
        /// Of requests, and of one request each.
        calls: Arc<[AtomicUsize; 2]>,
    }

    impl Peer {
        async fn answer(self, request: AppendRequest) -> Result<AppendResponse, Status> {
            self.permits.acquire().await.unwrap().forget();
            match request.now_ms {
                ..0 => Err(Status::aborted("as asked")),
                now_ms => Ok(AppendResponse { now_ms, ..AppendResponse::default() }),
            }
        }

        fn calls(&self) -> [usize; 2] {
            [0, 1].map(|at| self.calls[at].load(Ordering::SeqCst))
        }
    }

    #[tonic::async_trait]
    impl RaftService for Peer {
        type AppendsStream = BoxStream<'static, Result<AppendResponse, Status>>;

        async fn appends(
            &self,
            request: Request<Streaming<AppendRequest>>,
        ) -> Result<Response<Self::AppendsStream>, Status> {
            if !self.knows_appends {
                return Err(Status::unimplemented("what is that?"));
            }
            self.calls[0].fetch_add(1, Ordering::SeqCst);
            let peer = self.clone();
            Ok(Response::new(request.into_inner().and_then(move |request| peer.clone().answer(request)).boxed()))
        }

        async fn append(&self, request: Request<AppendRequest>) -> Result<Response<AppendResponse>, Status> {
            self.calls[1].fetch_add(1, Ordering::SeqCst);
            self.clone().answer(request.into_inner()).await.map(Response::new)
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

    fn serve(knows_appends: bool) -> (Peer, RaftServiceClient<Channel>) {
        let peer = Peer { knows_appends, permits: Arc::new(Semaphore::new(100)), calls: Arc::default() };
        let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = incoming.local_addr().unwrap();
        let server = Server::builder().add_service(RaftServiceServer::new(peer.clone()));
        tokio::spawn(server.serve_with_incoming(incoming));
        let channel = Endpoint::from_shared(format!("http://{address}")).unwrap().connect_lazy();
        (peer, RaftServiceClient::new(channel))
    }

    async fn ask(
        appends: &mut OpenCall<RaftClient>,
        client: &RaftServiceClient<Channel>,
        now_ms: i64,
    ) -> Result<i64, Code> {
        let request = AppendRequest { now_ms, ..AppendRequest::default() };
        let answer = appends.ask(client.clone(), request).await;
        answer.map(|answer| answer.now_ms).map_err(|status| status.code())
    }

    #[tokio::test]
    async fn requests_share_a_call_until_one_fails() {
        let (peer, client) = serve(true);
        let mut appends = OpenCall::<RaftClient>::default();
        for now_ms in 1..=20 {
            assert_eq!(ask(&mut appends, &client, now_ms).await, Ok(now_ms));
        }
        assert_eq!(peer.calls(), [1, 0]);
        assert_eq!(ask(&mut appends, &client, -1).await, Err(Code::Aborted));
        assert_eq!(ask(&mut appends, &client, 21).await, Ok(21));
        assert_eq!(peer.calls(), [2, 0]);
    }

    // An answer that comes too late must not be taken for that of the next request: it would acknowledge what was not written.
    #[tokio::test]
    async fn what_was_given_up_answers_nobody_else() {
        let (peer, client) = serve(true);
        let mut appends = OpenCall::<RaftClient>::default();
        assert_eq!(ask(&mut appends, &client, 1).await, Ok(1));
        let all = peer.permits.forget_permits(100);
        assert!(timeout(Duration::from_millis(50), ask(&mut appends, &client, 2)).await.is_err());
        peer.permits.add_permits(all);
        assert_eq!(ask(&mut appends, &client, 3).await, Ok(3));
    }

    #[tokio::test]
    async fn a_peer_that_knows_no_such_call_is_asked_one_by_one() {
        let (peer, client) = serve(false);
        let mut appends = OpenCall::<RaftClient>::default();
        for now_ms in 1..=3 {
            assert_eq!(ask(&mut appends, &client, now_ms).await, Ok(now_ms));
        }
        assert!(matches!(appends, OpenCall::OneByOne));
        assert_eq!(peer.calls(), [0, 3]);
        // It may have been upgraded by the time it answers again.
        assert_eq!(ask(&mut appends, &client, -1).await, Err(Code::Aborted));
        assert!(matches!(appends, OpenCall::Closed));
    }
}
