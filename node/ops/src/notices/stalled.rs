//! Notices an outbox that does not drain although its node has a majority.

use std::time::Duration;
use tokio::time::Instant;

/// A file counts only once it is whole, so it gets the time that a link of half a megabit needs.
const FILE_BYTES_PER_SECOND: u64 = 64 << 10;

/// The provisional changes that wait in an outbox.
#[derive(Clone, Copy, Default)]
pub(super) struct OutboxBacklog {
    pub(super) requests: u32,
    pub(super) files: u32,
    pub(super) file_bytes: u64,
    /// The changes that have left the outbox since the link came back. They show progress while new work keeps the outbox as full
    /// as it was.
    pub(super) delivered: u32,
}

/// The last observed backlog of this node's outbox, and when delivery last made progress.
#[derive(Default)]
pub(super) struct OutboxStallDetector {
    last: Option<(OutboxBacklog, Instant)>,
}

impl OutboxStallDetector {
    /// For how long a delivery has been overdue. Ask only while the node has a majority.
    pub(super) fn overdue_for(&mut self, waiting: OutboxBacklog, now: Instant) -> Option<Duration> {
        let count = |waiting: &OutboxBacklog| waiting.requests + waiting.files;
        let unmoved =
            self.last.filter(|(last, _)| last.delivered == waiting.delivered && count(last) <= count(&waiting));
        self.last = (count(&waiting) > 0).then(|| (waiting, unmoved.map_or(now, |(_, since)| since)));
        let (_, since) = self.last?;
        // Files are delivered last.
        let upload_seconds = if waiting.requests == 0 { waiting.file_bytes / FILE_BYTES_PER_SECOND } else { 0 };
        (now - since).checked_sub(Duration::from_secs(upload_seconds)).filter(|overdue| !overdue.is_zero())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outbox_is_overdue_only_while_delivery_makes_no_progress() {
        let (mut watch, start) = (OutboxStallDetector::default(), Instant::now());
        let mut look = |second, waiting| {
            watch.overdue_for(waiting, start + Duration::from_secs(second)).map(|overdue| overdue.as_secs())
        };
        let requests = |requests, delivered| OutboxBacklog { requests, delivered, ..OutboxBacklog::default() };
        assert_eq!(look(0, requests(5, 0)), None);
        assert_eq!(look(60, requests(6, 0)), Some(60), "new work is no progress");
        assert_eq!(look(120, requests(6, 1)), None);
        let file = OutboxBacklog { files: 1, file_bytes: 600 * FILE_BYTES_PER_SECOND, ..requests(0, 7) };
        assert_eq!([look(200, file), look(790, file), look(900, file)], [None, None, Some(100)]);
        assert_eq!([look(1_000, requests(0, 8)), look(2_000, requests(0, 8))], [None, None]);
    }
}
