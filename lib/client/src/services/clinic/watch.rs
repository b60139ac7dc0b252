//! A change stream that resumes after lost connections. The caller sees one stream without gaps or duplicates.

use crate::connect::Cluster;
use crate::error::Error;
use crate::watchdog::Watchdog;
use futures_util::stream::{self, Stream};
use plantao_proto::public::v1;
use plantao_proto::public::v1::change_service_client::ChangeServiceClient;
use plantao_proto::public::v1::watch_response::Event;
use plantao_text::Phrase;
use std::time::{Duration, Instant};
use tonic::Streaming;

/// The connection counts as lost after this much silence. A node sends a message at least every 10 s.
const SILENCE_MAX: Duration = Duration::from_secs(25);

/// An item of a change stream.
#[derive(Clone, PartialEq, Debug)]
pub enum WatchEvent {
    /// The first item of a watch.
    Started {
        /// The log index from which changes follow.
        from_index: u64,
    },
    /// A change.
    Change(v1::Change),
    /// All changes up to a log index have been delivered.
    Progress {
        /// The log index up to which all changes have been delivered.
        index: u64,
    },
    /// The connection was lost and made again; nothing is missing.
    Resumed {
        /// The log index at which the new stream starts.
        from_index: u64,
    },
}

/// Why a watch ended.
#[derive(Debug, thiserror::Error)]
pub enum WatchError {
    /// The requested changes are no longer available. List the objects again, and then watch from `list_from_index`.
    #[error("{}", Phrase("client-watch-compacted"))]
    Compacted {
        /// The log index from which to watch after listing again.
        list_from_index: u64,
    },
    /// No stream opened before the read deadline, or a node refused the watch.
    #[error("{}", Phrase("client-watch-lost"))]
    Lost(#[source] Error),
}

/// A watch's position in the log. It decides which events to deliver, and does no I/O.
#[derive(Debug, Default)]
struct WatchPosition {
    /// The first log index whose changes are not all delivered.
    next: u64,
    /// The number of changes at index `next` that are already delivered.
    delivered: usize,
    /// The number of changes at index `next` to skip, because a resumed stream repeats them.
    skip: usize,
    started: bool,
    /// The incarnation of the log that the indexes belong to; 0 before the first stream.
    incarnation: u32,
    /// The time of the last restore, or 0 if there was none. It distinguishes two restores from the same backup.
    recovered_ms: i64,
}

impl WatchPosition {
    /// Prepares for a new stream that starts at index `next`.
    fn prepare_to_resume(&mut self) {
        self.skip = self.skip.max(self.delivered);
        self.delivered = 0;
    }

    /// Advances the position, and returns the item to deliver for `event`, if any.
    fn advance_past(&mut self, event: Event) -> Option<Result<WatchEvent, WatchError>> {
        match event {
            Event::Started(start) => {
                let is_later_incarnation = self.incarnation != 0 && start.incarnation > self.incarnation;
                let is_later_restore = self.recovered_ms != 0 && start.recovered_ms > self.recovered_ms;
                self.incarnation = self.incarnation.max(start.incarnation);
                self.recovered_ms = self.recovered_ms.max(start.recovered_ms);
                if is_later_incarnation || is_later_restore {
                    // A quorum recovery or a restore may have dropped the last entries and reused their indexes.
                    return Some(Err(WatchError::Compacted { list_from_index: start.from_index }));
                }
                if self.started {
                    return Some(Ok(WatchEvent::Resumed { from_index: start.from_index }));
                }
                self.started = true;
                self.next = start.from_index;
                Some(Ok(WatchEvent::Started { from_index: start.from_index }))
            }
            Event::Change(change) => {
                if change.index < self.next {
                    return None;
                }
                if change.index > self.next {
                    (self.next, self.delivered, self.skip) = (change.index, 0, 0);
                }
                self.delivered += 1;
                if self.delivered <= self.skip { None } else { Some(Ok(WatchEvent::Change(change))) }
            }
            Event::Progress(progress) => {
                if progress.index < self.next {
                    return None;
                }
                (self.next, self.delivered, self.skip) = (progress.index + 1, 0, 0);
                Some(Ok(WatchEvent::Progress { index: progress.index }))
            }
            Event::Compacted(compacted) => {
                Some(Err(WatchError::Compacted { list_from_index: compacted.list_from_index }))
            }
        }
    }
}

struct WatchStream {
    cluster: Cluster,
    request: v1::WatchRequest,
    position: WatchPosition,
    stream: Option<(usize, Streaming<v1::WatchResponse>)>,
    /// When the stream was lost, if nothing has arrived since. It bounds retries against a node that accepts and drops at once.
    lost_since: Option<Instant>,
    ended: bool,
}

impl WatchStream {
    async fn next(&mut self) -> Option<Result<WatchEvent, WatchError>> {
        loop {
            if self.ended {
                return None;
            }
            let delivered = match self.stream.take() {
                None => match self.open().await {
                    Ok(()) => continue,
                    Err(error) => Some(Err(WatchError::Lost(error))),
                },
                Some((at, mut stream)) => {
                    let message = tokio::time::timeout(SILENCE_MAX, stream.message());
                    let message = Watchdog::for_idle_stream(&self.cluster)
                        .run_unless_node_silent(&self.cluster, at, message)
                        .await;
                    match message {
                        Ok(Ok(Ok(Some(message)))) => {
                            self.stream = Some((at, stream));
                            match message.event {
                                Some(event) => {
                                    if !matches!(event, Event::Started(_)) {
                                        self.lost_since = None;
                                    }
                                    self.position.advance_past(event)
                                }
                                // Skip event kinds that a later version added.
                                None => None,
                            }
                        }
                        // The stream broke, ended or went silent. In each case another node may continue it.
                        _ => {
                            let policy = self.cluster.policy();
                            let pause = if self.lost_since.is_some() { policy.pause_max } else { policy.pause_min };
                            self.lost_since.get_or_insert_with(Instant::now);
                            self.cluster.fail_over(at);
                            tokio::time::sleep(pause).await;
                            None
                        }
                    }
                }
            };
            if let Some(delivered) = delivered {
                self.ended = delivered.is_err();
                return Some(delivered);
            }
        }
    }

    async fn open(&mut self) -> Result<(), Error> {
        if self.lost_since.is_some_and(|since| since.elapsed() > self.cluster.policy().read_deadline) {
            return Err(Error::Protocol(Phrase("client-streams-end-at-once").local()));
        }
        if self.position.started {
            self.request.from_index = self.position.next;
            self.position.prepare_to_resume();
        }
        let opened = self
            .cluster
            .read_with_endpoint(|channel, _| {
                // No deadline: it would end the stream.
                let message = self.cluster.request(self.request.clone());
                async move { ChangeServiceClient::new(channel).watch(message).await }
            })
            .await?;
        self.stream = Some(opened);
        Ok(())
    }
}

impl Cluster {
    /// Watches changes from `request.from_index` on. The stream ends after an error.
    pub fn watch(
        &self,
        request: v1::WatchRequest,
    ) -> impl Stream<Item = Result<WatchEvent, WatchError>> + Send + use<> {
        let watching = WatchStream {
            cluster: self.clone(),
            request,
            position: WatchPosition::default(),
            stream: None,
            lost_since: None,
            ended: false,
        };
        stream::unfold(watching, |mut watching| async move {
            let delivered = watching.next().await?;
            Some((delivered, watching))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::public::v1::watch_response::{Progress, Started};

    fn change(index: u64, version: u32) -> Event {
        Event::Change(v1::Change { index, version, ..v1::Change::default() })
    }

    fn delivered_change(position: &mut WatchPosition, event: Event) -> Option<(u64, u32)> {
        match position.advance_past(event) {
            Some(Ok(WatchEvent::Change(change))) => Some((change.index, change.version)),
            _ => None,
        }
    }

    // One entry may make several changes: a connection lost between two of them must neither lose nor repeat one.
    #[test]
    fn resumed_watch_neither_loses_nor_repeats_a_change() {
        let mut position = WatchPosition::default();
        position.advance_past(Event::Started(Started { from_index: 5, incarnation: 1, recovered_ms: 0 }));
        assert_eq!(delivered_change(&mut position, change(5, 1)), Some((5, 1)));
        assert_eq!(delivered_change(&mut position, change(7, 1)), Some((7, 1)));
        assert_eq!(delivered_change(&mut position, change(7, 2)), Some((7, 2)));
        for _ in 0..2 {
            assert_eq!(position.next, 7);
            position.prepare_to_resume();
            assert!(matches!(
                position.advance_past(Event::Started(Started { from_index: 7, incarnation: 1, recovered_ms: 0 })),
                Some(Ok(WatchEvent::Resumed { from_index: 7 }))
            ));
            assert_eq!(delivered_change(&mut position, change(7, 1)), None);
            assert_eq!(delivered_change(&mut position, change(7, 2)), None);
        }
        assert_eq!(delivered_change(&mut position, change(7, 3)), Some((7, 3)));
        position.advance_past(Event::Progress(Progress { index: 9 }));
        position.prepare_to_resume();
        assert_eq!(position.next, 10);
        assert_eq!(delivered_change(&mut position, change(10, 1)), Some((10, 1)));
    }

    #[test]
    fn watch_ends_when_the_log_has_a_new_incarnation() {
        let started = |incarnation| Event::Started(Started { from_index: 7, incarnation, recovered_ms: 0 });
        let mut position = WatchPosition::default();
        assert!(matches!(position.advance_past(started(1)), Some(Ok(WatchEvent::Started { .. }))));
        assert!(matches!(position.advance_past(started(1)), Some(Ok(WatchEvent::Resumed { .. }))));
        assert!(matches!(position.advance_past(started(2)), Some(Err(WatchError::Compacted { list_from_index: 7 }))));

        let restored = |recovered_ms| Event::Started(Started { from_index: 7, incarnation: 2, recovered_ms });
        assert!(matches!(position.advance_past(restored(10)), Some(Ok(WatchEvent::Resumed { .. }))));
        assert!(
            matches!(position.advance_past(restored(20)), Some(Err(WatchError::Compacted { .. }))),
            "the same backup again"
        );
    }

    #[test]
    fn connection_lost_during_replay_still_skips_all_delivered_changes() {
        let mut position = WatchPosition::default();
        position.advance_past(Event::Started(Started { from_index: 7, incarnation: 1, recovered_ms: 0 }));
        assert_eq!(delivered_change(&mut position, change(7, 1)), Some((7, 1)));
        assert_eq!(delivered_change(&mut position, change(7, 2)), Some((7, 2)));
        position.prepare_to_resume();
        assert_eq!(delivered_change(&mut position, change(7, 1)), None);
        position.prepare_to_resume();
        assert_eq!(delivered_change(&mut position, change(7, 1)), None);
        assert_eq!(delivered_change(&mut position, change(7, 2)), None);
        assert_eq!(delivered_change(&mut position, change(7, 3)), Some((7, 3)));
    }
}
