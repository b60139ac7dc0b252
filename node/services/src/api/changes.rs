//! The watch service. It streams the audit trail from a log index on, without gaps or duplicates.

use super::{PublicServices, caller, convert, to_status};
use futures_util::{Stream, StreamExt as _};
use plantao_message::code;
use plantao_node_base::work;
use plantao_node_data::requests::{Following, Requests};
use plantao_node_raft::transport::{Share, Shares};
use plantao_proto::public::v1;
use plantao_proto::public::v1::watch_response::{Compacted, Event, Progress, Started};
use plantao_proto::refusal::error_status;
use plantao_proto::rpc;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Request, Response, Status};

/// An idle watch sends its client a message at this interval.
const QUIET: Duration = Duration::from_secs(10);
/// Timeout of one request that asks the leader whether the log has reached an index. The client must get messages meanwhile.
const ASK_TIME_MAX: Duration = Duration::from_secs(3);
/// Each watch holds up to 220 KiB while its client is not reading.
const WATCHES_MAX: usize = 256;
const WATCHES_PER_CALLER_MAX: usize = 64;

/// The id of an actor.
type Caller = [u8; 16];

/// The open watches of one node.
#[derive(Clone)]
pub(super) struct Watches {
    all: Arc<Shares<()>>,
    by_caller: Arc<Shares<Caller>>,
    stopping: CancellationToken,
}

impl Watches {
    pub(super) fn until(stopping: CancellationToken) -> Self {
        Self { all: Shares::new(WATCHES_MAX), by_caller: Shares::new(WATCHES_PER_CALLER_MAX), stopping }
    }

    #[allow(clippy::result_large_err)]
    fn admit(&self, caller: Caller) -> Result<(Share<()>, Share<Caller>), Status> {
        Shares::take(&self.all, ()).zip(Shares::take(&self.by_caller, caller)).ok_or_else(|| {
            let text =
                format!("a node serves {WATCHES_MAX} watches, and {WATCHES_PER_CALLER_MAX} of them to one caller");
            let help = "close the watches that you no longer read, or watch at another node";
            error_status(Code::ResourceExhausted, text, code::BUSY, help, true)
        })
    }
}

impl rpc::public::ChangeService for PublicServices {
    type WatchStream = Pin<Box<dyn Stream<Item = Result<v1::WatchResponse, Status>> + Send>>;

    async fn watch(&self, request: Request<v1::WatchRequest>) -> Result<Response<Self::WatchStream>, Status> {
        let who = caller(&request)?;
        let actor = self.0.caller(&who).await.map_err(to_status)?;
        let message = request.into_inner();
        let unit = convert::optional(&message.unit_id, |t| convert::unit_id("unit_id", t)).map_err(to_status)?;
        let modules = convert::module_filters(&message.modules).map_err(to_status)?;
        self.0.may_follow(&actor, unit, &modules).await.map_err(to_status)?;
        let place = self.1.admit(*actor.id.as_bytes())?;
        let applied = self.0.consensus().progress().index;
        let from_index = if message.from_index == 0 { applied + 1 } else { message.from_index };
        let (sender, stream) = mpsc::channel(64);
        let following = self.0.follow(actor, unit, modules, from_index);
        let watcher = Watcher { who, requests: self.0.clone(), following, sender, stopping: self.1.stopping.clone() };
        work::spawn(watcher.run(from_index));
        // The stream holds the watch's slot, so the slot stays taken while events are queued, even after the watcher task has
        // ended.
        Ok(Response::new(Box::pin(ReceiverStream::new(stream).inspect(move |_| {
            let _held = &place;
        }))))
    }
}

struct Watcher {
    requests: Requests,
    following: Following,
    sender: mpsc::Sender<Result<v1::WatchResponse, Status>>,
    stopping: CancellationToken,
    who: plantao_node_data::requests::Caller,
}

impl Watcher {
    async fn send(&self, event: Event) -> bool {
        self.sender.send(Ok(v1::WatchResponse { event: Some(event) })).await.is_ok()
    }

    /// Whether the log has reached `from_index`. Returns `None` if no leader has answered yet.
    async fn has_begun(&self, from_index: u64) -> Option<bool> {
        timeout(ASK_TIME_MAX, self.requests.is_log_index_reached(from_index)).await.ok()?.ok()
    }

    async fn run(mut self, from_index: u64) {
        let mut progress = self.requests.consensus().watch_progress();
        let mut has_begun = self.has_begun(from_index).await;
        let (incarnation, recovered_at) = self.requests.incarnation();
        let started = Started { from_index, incarnation, recovered_ms: recovered_at.map_or(0, |at| at.millis()) };
        if has_begun != Some(false) && !self.send(Event::Started(started)).await {
            return;
        }
        loop {
            // The caller's session may have ended since the watch began.
            if self.who.person.is_some() && self.requests.caller(&self.who).await.is_err() {
                return;
            }
            if has_begun.is_none() {
                has_begun = self.has_begun(from_index).await;
            }
            let applied = progress.borrow_and_update().index;
            if has_begun == Some(false) {
                // The last entry that the caller saw is not in this log, because a quorum recovery dropped it.
                self.send(Event::Compacted(Compacted { list_from_index: applied + 1 })).await;
                return;
            }
            loop {
                let changes = match self.following.next(applied) {
                    Ok(Some(changes)) => changes,
                    Ok(None) => break,
                    Err(error) => {
                        drop(self.sender.send(Err(to_status(error))).await);
                        return;
                    }
                };
                for entry in &changes {
                    if !self.send(Event::Change(convert::change(entry))).await {
                        return;
                    }
                }
            }
            tokio::select! {
                () = self.sender.closed() => return,
                () = self.stopping.cancelled() => return,
                changed = progress.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(QUIET) => {
                    if !self.send(Event::Progress(Progress { index: applied })).await {
                        return;
                    }
                }
            }
        }
    }
}
