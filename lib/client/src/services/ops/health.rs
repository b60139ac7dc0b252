//! A node's health and diagnosis, and an event stream that survives lost connections. As on the rest of the admin plane, each
//! call goes to one node, without retries.

use super::single_attempt::admin_calls;
use crate::connect::AdminNode;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use plantao_proto::admin::v1::health_service_client::HealthServiceClient;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::{Code, Status, Streaming};

/// A diagnosis makes five synced writes, which are slow on a failing disk.
const DIAGNOSE_TIMEOUT: Duration = Duration::from_secs(30);
/// The connection counts as lost after this much silence. A node sends a message at least every 10 s.
const SILENCE_MAX: Duration = Duration::from_secs(25);
/// The pause between two attempts to reconnect an event stream.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

admin_calls! {
    /// Returns this node's health.
    get_health {GetHealthRequest} -> GetHealthResponse;
    /// Checks this node's environment for common problems.
    diagnose {DiagnoseRequest} -> DiagnoseResponse, DIAGNOSE_TIMEOUT;
}

impl AdminNode {
    /// Streams the events that this node has kept, and with `follow` also its future events.
    pub fn stream_events(&self, follow: bool) -> EventFollower {
        EventFollower { node: self.clone(), follow, started_ms: 0, after: 0, stream: None, ended: false, lost: false }
    }
}

/// An item of a node's event stream.
#[derive(Debug)]
pub enum EventItem {
    /// Identifies the node whose events follow. It comes first, and again after a lost connection or a restart.
    Source(v1::EventsOf),
    /// One event. Each event is delivered once, in order.
    Event(Box<v1::Event>),
    /// The node does not respond. With `follow`, the stream keeps reconnecting for ever.
    Lost(Error),
}

/// The event stream of one node. If the node restarts, the stream continues with the first event of the new run.
#[derive(Debug)]
pub struct EventFollower {
    node: AdminNode,
    follow: bool,
    started_ms: i64,
    after: u64,
    stream: Option<Streaming<v1::WatchEventsResponse>>,
    ended: bool,
    /// True if a lost connection was reported, and no message has arrived since.
    lost: bool,
}

impl EventFollower {
    /// Returns the node's address as `host:port`.
    pub fn address(&self) -> &str {
        self.node.address()
    }

    /// Returns the next item, or `None` at the end. With `follow`, the stream never ends. Not cancel safe: dropping the future
    /// may lose an item.
    pub async fn next(&mut self) -> Option<EventItem> {
        loop {
            if self.ended {
                return None;
            }
            match self.advance().await {
                Ok(Some(told)) => return Some(told),
                Ok(None) => {}
                Err(status) => {
                    self.stream = None;
                    self.ended = !self.follow;
                    let first = !std::mem::replace(&mut self.lost, true);
                    if self.follow && !first {
                        sleep(RETRY_PAUSE).await;
                    }
                    if first {
                        return Some(EventItem::Lost(self.node.status_to_error(&status)));
                    }
                }
            }
        }
    }

    async fn advance(&mut self) -> Result<Option<EventItem>, Status> {
        let silent = |_| localized_status(Code::Unavailable, Phrase("client-node-stopped-answering"));
        let stream = match &mut self.stream {
            Some(stream) => stream,
            None => {
                let request = v1::WatchEventsRequest {
                    after_sequence: self.after,
                    started_ms: self.started_ms,
                    follow: self.follow,
                };
                let mut client = HealthServiceClient::new(self.node.channel());
                let patience = self.node.policy().attempt_timeout;
                let opened = timeout(patience, client.watch_events(request)).await.map_err(silent)??;
                self.stream.insert(opened.into_inner())
            }
        };
        let Some(message) = timeout(SILENCE_MAX, stream.message()).await.map_err(silent)?? else {
            if self.follow {
                return Err(localized_status(Code::Unavailable, Phrase("client-node-ended-stream")));
            }
            self.ended = true;
            return Ok(None);
        };
        Ok(self.accept_message(message))
    }

    fn accept_message(&mut self, message: v1::WatchEventsResponse) -> Option<EventItem> {
        let again = std::mem::replace(&mut self.lost, false);
        if let Some(of) = message.of {
            let other = of.started_ms != self.started_ms;
            if other {
                (self.started_ms, self.after) = (of.started_ms, 0);
            }
            // A plain keepalive yields no item.
            return (other || again).then_some(EventItem::Source(of));
        }
        let event = message.event.filter(|event| event.sequence > self.after)?;
        self.after = event.sequence;
        Some(EventItem::Event(Box::new(event)))
    }
}
