//! Rereads every copy slowly and continuously, to find bit rot while another copy is still good.
//!
//! ```text
//! partition with the oldest check ─► its copies that are due, by id ─► read from the disk, compare ─► times written
//! ```
//! The times of the checks are the only cursor: the copy that was checked longest ago comes next. A stopped scrub
//! therefore resumes where it was, and a new copy does not wait for a whole round. The scrub reads no faster than its
//! budget and skips copies that were checked within the interval. It sets a bad copy aside, and repair then sees that
//! it is missing.

use super::bandwidth::token_bucket::TokenBucket;
use super::directory::ChunkDirectory;
use super::error::{ChunkFault, GetError};
use plantao_node_types::ChunkId;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// The scrub saves its check times at least this often, which limits the work that a restart repeats.
const SAVE_INTERVAL: Duration = Duration::from_secs(60);
/// How long an idle scrub waits before it looks again.
const IDLE_WAIT: Duration = Duration::from_secs(60);
/// How long the scrub waits after a transient read error.
const READ_RETRY_DELAY: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ScrubOptions {
    /// The scrub's read budget. 0 counts as 1.
    pub bytes_per_second: u64,
    /// A copy is due when its last check is this old.
    pub interval: Duration,
}

/// The result of one step of the scrub.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ScrubStep {
    Checked {
        id: ChunkId,
        /// The damage found, if any.
        fault: Option<ChunkFault>,
    },
    /// The scrub must wait this long: the budget is spent, no copy is due, or a read failed transiently.
    Wait(Duration),
}

/// The scrub of one chunk directory.
pub struct Scrubber {
    directory: Arc<ChunkDirectory>,
    interval: Duration,
    bucket: TokenBucket,
    partition: Option<u8>,
    due: VecDeque<ChunkId>,
    saved_at: Instant,
}

impl Scrubber {
    /// Creates a scrub whose read budget starts full.
    pub fn new(directory: Arc<ChunkDirectory>, options: ScrubOptions, now: Instant) -> Self {
        // The burst is one second of budget, but at least one whole chunk.
        let burst = options.bytes_per_second.max(1 << 20);
        let bucket = TokenBucket::new(Some(options.bytes_per_second.max(1)), burst, now);
        Self { directory, interval: options.interval, bucket, partition: None, due: VecDeque::new(), saved_at: now }
    }

    /// Checks the next due copy if the budget allows. Blocks while it reads one chunk.
    pub fn check_next_chunk(&mut self, now: Instant) -> ScrubStep {
        if let Some(wait) = self.bucket.wait_time(now) {
            return ScrubStep::Wait(wait);
        }
        if now.saturating_duration_since(self.saved_at) >= SAVE_INTERVAL {
            self.save_check_times();
            self.saved_at = now;
        }
        loop {
            let Some(id) = self.due.pop_front() else {
                self.save_check_times();
                let Some((partition, due)) = self.directory.most_overdue_chunks(self.interval) else {
                    self.partition = None;
                    return ScrubStep::Wait(IDLE_WAIT.min(self.interval));
                };
                (self.partition, self.due) = (Some(partition), due.into());
                continue;
            };
            let fault = match self.directory.verify_on_disk(id) {
                Ok(bytes) => {
                    self.bucket.spend_bytes(bytes.len() as u64);
                    None
                }
                // The chunk was removed after the list of due copies was made.
                Err(GetError::Missing { .. }) => continue,
                Err(GetError::Quarantined { fault, .. }) => {
                    self.bucket.spend_bytes(1 << 20);
                    Some(fault)
                }
                Err(GetError::Read { .. } | GetError::Stopped) => {
                    self.due.push_back(id);
                    return ScrubStep::Wait(READ_RETRY_DELAY);
                }
            };
            return ScrubStep::Checked { id, fault };
        }
    }

    fn save_check_times(&self) {
        if let Some(partition) = self.partition {
            // The next save retries. If the node stops first, it only forgets that these copies were checked.
            let _ = self.directory.save_check_times(partition);
        }
    }

    /// Scrubs until `stopping` is cancelled. Sends each bad copy to `bad_copies`, so that the node logs it and repairs it early. If
    /// the channel is full or closed, the report is dropped, and repair finds the missing chunk by itself.
    pub async fn run(mut self, bad_copies: mpsc::Sender<(ChunkId, ChunkFault)>, stopping: CancellationToken) {
        while !stopping.is_cancelled() {
            let task = plantao_node_base::work::blocking(move || {
                let step = self.check_next_chunk(Instant::now());
                (self, step)
            });
            let Ok((scrub, step)) = task.await else { return };
            self = scrub;
            match step {
                ScrubStep::Checked { id, fault: Some(fault) } => {
                    let _ = bad_copies.try_send((id, fault));
                }
                ScrubStep::Checked { fault: None, .. } => {}
                ScrubStep::Wait(wait) => {
                    tokio::select! {
                        () = tokio::time::sleep(wait) => {}
                        () = stopping.cancelled() => {}
                    }
                }
            }
        }
        let _ = plantao_node_base::work::blocking(move || self.save_check_times()).await;
    }
}

#[cfg(test)]
#[path = "scrub_tests.rs"]
mod tests;
