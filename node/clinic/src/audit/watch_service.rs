//! The watch service. It streams the audit trail from a log index on, without gaps or duplicates.

use super::{Audit, convert};
use crate::audit::trail::ChangeWatch;
use crate::calls::Calls;
use crate::grpc::{PublicServices, caller_of, convert as common, to_status};
use crate::pipeline::Requests;
use futures_util::{Stream, StreamExt as _};
use plantao_node_base::work;
use plantao_proto::public::v1;
use plantao_proto::public::v1::watch_response::{Compacted, Event, Progress, Started};
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use std::pin::Pin;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::Status;

/// An idle watch sends its client a message at this interval.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// Timeout of one request that asks the leader whether the log has reached an index. The client must get messages meanwhile.
const READ_INDEX_TIMEOUT: Duration = Duration::from_secs(3);

impl rpc::public::ChangeService for PublicServices {
    type WatchStream = Pin<Box<dyn Stream<Item = Result<v1::WatchResponse, Status>> + Send>>;

    async fn watch(&self, request: call::Watch) -> Reply<Self::WatchStream> {
        let who = caller_of(&request)?;
        let actor = Calls::new(&self.requests).identify_caller(&who).await?;
        let message = request.into_inner();
        let unit = common::parse_optional(&message.unit_id, |t| common::unit_id("unit_id", t))?;
        let modules = convert::parse_module_filters(&message.modules)?;
        Audit::new(&self.requests).authorize_watch(&actor, unit, &modules).await?;
        let place = self.watches.acquire_permits(*actor.id.as_bytes())?;
        let applied = self.requests.consensus().applied_progress().index;
        let from_index = if message.from_index == 0 { applied + 1 } else { message.from_index };
        let (sender, stream) = mpsc::channel(64);
        let changes_watch = Audit::new(&self.requests).start_watch(actor, unit, modules, from_index);
        let stopping = self.watches.stopping.clone();
        let watcher = WatchTask { who, requests: self.requests.clone(), changes_watch, sender, stopping };
        work::spawn(watcher.run(from_index));
        // The stream holds the watch's slot, so the slot stays taken while events are queued, even after the watcher task has
        // ended.
        Ok(Box::pin(ReceiverStream::new(stream).inspect(move |_| {
            let _held = &place;
        })))
    }
}

struct WatchTask {
    requests: Requests,
    changes_watch: ChangeWatch,
    sender: mpsc::Sender<Result<v1::WatchResponse, Status>>,
    stopping: CancellationToken,
    who: crate::pipeline::Caller,
}

impl WatchTask {
    async fn send_event(&self, event: Event) -> bool {
        self.sender.send(Ok(v1::WatchResponse { event: Some(event) })).await.is_ok()
    }

    /// Whether the log has reached `from_index`. Returns `None` if no leader has answered yet.
    async fn has_log_reached(&self, from_index: u64) -> Option<bool> {
        timeout(READ_INDEX_TIMEOUT, Audit::new(&self.requests).is_log_index_reached(from_index)).await.ok()?.ok()
    }

    async fn run(mut self, from_index: u64) {
        let mut progress = self.requests.consensus().watch_applied_progress();
        let mut has_reached = self.has_log_reached(from_index).await;
        let (incarnation, recovered_at) = Audit::new(&self.requests).incarnation_and_recovery_time();
        let started = Started { from_index, incarnation, recovered_ms: recovered_at.map_or(0, |at| at.millis()) };
        if has_reached != Some(false) && !self.send_event(Event::Started(started)).await {
            return;
        }
        loop {
            // The caller's session may have ended since the watch began.
            if self.who.person.is_some() && Calls::new(&self.requests).identify_caller(&self.who).await.is_err() {
                return;
            }
            if has_reached.is_none() {
                has_reached = self.has_log_reached(from_index).await;
            }
            let applied = progress.borrow_and_update().index;
            if has_reached == Some(false) {
                // The last entry that the caller saw is not in this log, because a quorum recovery dropped it.
                self.send_event(Event::Compacted(Compacted { list_from_index: applied + 1 })).await;
                return;
            }
            loop {
                let changes = match self.changes_watch.next_changes(applied) {
                    Ok(Some(changes)) => changes,
                    Ok(None) => break,
                    Err(error) => {
                        drop(self.sender.send(Err(to_status(error))).await);
                        return;
                    }
                };
                for entry in &changes {
                    if !self.send_event(Event::Change(convert::change_to_wire(entry))).await {
                        return;
                    }
                }
            }
            tokio::select! {
                () = self.sender.closed() => return,
                () = self.stopping.cancelled() => return,
                changed = progress.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(KEEPALIVE_INTERVAL) => {
                    if !self.send_event(Event::Progress(Progress { index: applied })).await {
                        return;
                    }
                }
            }
        }
    }
}
