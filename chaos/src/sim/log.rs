//! A simulated Raft log. Writes are readable at once and durable after a flush. A power cut keeps a prefix of the unflushed
//! writes.
//!
//! ```text
//! append, vote, truncate, purge ──► image (readers) + pending ──► one flush for all that queued up ──► durable ──► callbacks
//! power cut:  durable + a random first part of pending; the rest never was
//! ```

use plantao_node_store::storage::log::{ExternalLog, SyncCallback};
use plantao_node_store::storage::wal::{EntryId, LogEntry, StoredVote, WalError, WalState};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc;

/// The contents of a log at one moment.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogContents {
    pub(crate) vote: Option<StoredVote>,
    pub(crate) entries: BTreeMap<u64, LogEntry>,
    pub(crate) purged: Option<EntryId>,
    pub(crate) committed: Option<EntryId>,
}

impl LogContents {
    fn last_entry_id(&self) -> Option<EntryId> {
        self.entries.last_key_value().map(|(_, entry)| entry.id).max(self.purged)
    }

    fn state(&self) -> WalState {
        WalState { vote: self.vote, last: self.last_entry_id(), purged: self.purged, committed: self.committed }
    }

    /// Whether the log holds the entry, or has purged its index after a snapshot.
    pub(crate) fn holds_or_purged(&self, id: EntryId) -> bool {
        self.purged.is_some_and(|purged| purged.index >= id.index)
            || self.entries.get(&id.index).is_some_and(|entry| entry.id == id)
    }

    fn apply_operation(&mut self, operation: &LogOperation) {
        match operation {
            LogOperation::Append(entries) => {
                self.entries.extend(entries.iter().map(|entry| (entry.id.index, entry.clone())));
            }
            LogOperation::Vote(vote) => self.vote = Some(*vote),
            LogOperation::Committed(id) => self.committed = self.committed.max(Some(*id)),
            LogOperation::Truncate(last_kept) => drop(self.entries.split_off(&last_kept.map_or(0, |id| id.index + 1))),
            LogOperation::Purge(upto) => {
                self.entries = self.entries.split_off(&(upto.index + 1));
                self.purged = self.purged.max(Some(*upto));
            }
        }
    }
}

#[derive(Clone, Debug)]
enum LogOperation {
    Append(Vec<LogEntry>),
    Vote(StoredVote),
    Committed(EntryId),
    Truncate(Option<EntryId>),
    Purge(EntryId),
}

#[derive(Debug, Default)]
pub(crate) struct LogDiskState {
    /// The contents that readers see, including unflushed writes.
    pub(crate) visible: LogContents,
    /// The contents that certainly survive a power cut.
    pub(crate) durable: LogContents,
    /// The durable contents before each of the last two replacements: a rolled-back directory is set aside moments later.
    before_rollbacks: [LogContents; 2],
    /// Unflushed operations with sequence numbers. A log that closes during a flush leaves some, which the disk's next flush
    /// writes.
    pending: VecDeque<(u64, LogOperation)>,
    submitted: u64,
}

impl LogDiskState {
    /// Whether the entry is durable, or was durable before a rollback. The leader may commit an entry a moment after the node
    /// that acknowledged it was rolled back.
    pub(crate) fn was_durable(&self, id: EntryId) -> bool {
        self.durable.holds_or_purged(id) || self.before_rollbacks.iter().any(|visible| visible.holds_or_purged(id))
    }
}

/// One node's log disk, which survives the node's restarts.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogDisk {
    state: Arc<Mutex<LogDiskState>>,
}

impl LogDisk {
    pub(crate) fn lock(&self) -> MutexGuard<'_, LogDiskState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Calls `visit` with the payload of every entry in the log.
    pub(crate) fn for_each_payload(&self, mut visit: impl FnMut(&[u8])) {
        self.lock().visible.entries.values().for_each(|entry| visit(&entry.payload));
    }

    /// Returns the contents that would certainly survive a power cut.
    pub(crate) fn durable_contents(&self) -> LogContents {
        self.lock().durable.clone()
    }

    /// Replaces the disk's contents with `visible`. No log may be open on the disk.
    pub(crate) fn roll_back(&self, visible: &LogContents) {
        let mut contents = self.lock();
        contents.pending.clear();
        contents.before_rollbacks.swap(0, 1);
        contents.before_rollbacks[0] = std::mem::replace(&mut contents.durable, visible.clone());
        contents.visible = visible.clone();
    }

    /// Simulates a power cut: a random prefix of the unflushed operations survives, and may end in the middle of an append.
    pub(crate) fn lose_power(&self, random: &mut StdRng) {
        let mut contents = self.lock();
        let surviving_count = random.random_range(0..=contents.pending.len());
        let pending = std::mem::take(&mut contents.pending);
        for (nth, (_, operation)) in pending.into_iter().enumerate() {
            match operation {
                operation if nth < surviving_count => contents.durable.apply_operation(&operation),
                LogOperation::Append(mut entries) if nth == surviving_count => {
                    entries.truncate(random.random_range(0..=entries.len()));
                    contents.durable.apply_operation(&LogOperation::Append(entries));
                }
                _ => break,
            }
        }
        contents.visible = contents.durable.clone();
    }

    /// Opens the log, and spawns its flush task on the current host's runtime. `stall_probability` is the probability that a flush stalls.
    pub(crate) fn open(&self, seed: u64, stall_probability: f64) -> Arc<dyn ExternalLog> {
        let (queue, callbacks) = mpsc::unbounded_channel();
        tokio::spawn(run_flush_task(self.clone(), StdRng::seed_from_u64(seed), stall_probability, callbacks));
        Arc::new(SimulatedLog { disk: self.clone(), queue })
    }
}

struct SimulatedLog {
    disk: LogDisk,
    queue: mpsc::UnboundedSender<(u64, Option<SyncCallback>)>,
}

impl SimulatedLog {
    fn submit(&self, operation: LogOperation, on_synced: Option<SyncCallback>) -> Result<(), WalError> {
        let mut contents = self.disk.lock();
        contents.visible.apply_operation(&operation);
        contents.submitted += 1;
        let number = contents.submitted;
        contents.pending.push_back((number, operation));
        self.queue.send((number, on_synced)).map_err(|_| WalError::Closed)
    }
}

/// Group commit: the operations that queue up during one flush share the next flush. Flush times vary widely and sometimes stall,
/// because constant times would hide whole classes of bugs.
async fn run_flush_task(
    disk: LogDisk,
    mut random: StdRng,
    stall_probability: f64,
    mut callbacks: mpsc::UnboundedReceiver<(u64, Option<SyncCallback>)>,
) {
    while let Some(first) = callbacks.recv().await {
        let mut group = vec![first];
        while let Ok(next) = callbacks.try_recv() {
            group.push(next);
        }
        let micros = if random.random_bool(stall_probability) {
            random.random_range(20_000..150_000)
        } else {
            random.random_range(100..8_000)
        };
        tokio::time::sleep(Duration::from_micros(micros)).await;
        {
            let mut contents = disk.lock();
            let upto = group.last().map_or(0, |(number, _)| *number);
            while let Some((_, operation)) = contents.pending.pop_front_if(|(number, _)| *number <= upto) {
                contents.durable.apply_operation(&operation);
            }
        }
        for on_synced in group.into_iter().filter_map(|(_, on_synced)| on_synced) {
            on_synced(Ok(()));
        }
    }
}

impl ExternalLog for SimulatedLog {
    fn state(&self) -> WalState {
        self.disk.lock().visible.state()
    }

    fn read(&self, range: Range<u64>, bytes_max: Option<usize>) -> Result<Vec<LogEntry>, WalError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let mut bytes = 0;
        let mut entries = Vec::new();
        for entry in self.disk.lock().visible.entries.range(range).map(|(_, entry)| entry) {
            bytes += entry.payload.len();
            if bytes > bytes_max.unwrap_or(usize::MAX) && !entries.is_empty() {
                break;
            }
            entries.push(entry.clone());
        }
        Ok(entries)
    }

    fn append(&self, entries: Vec<LogEntry>, on_synced: SyncCallback) -> Result<(), WalError> {
        let mut last = self.state().last;
        for LogEntry { id, .. } in &entries {
            let expected = last.map_or(id.index, |last| last.index + 1);
            if id.index != expected || Some(*id) <= last {
                return Err(WalError::OutOfOrder { expected, found: id.index });
            }
            last = Some(*id);
        }
        self.submit(LogOperation::Append(entries), Some(on_synced))
    }

    fn save_vote(&self, vote: StoredVote, on_synced: SyncCallback) -> Result<(), WalError> {
        if Some(vote) < self.state().vote {
            return Err(WalError::VoteGoesBack);
        }
        self.submit(LogOperation::Vote(vote), Some(on_synced))
    }

    fn save_committed(&self, committed: EntryId) {
        // This fails only if the flush task is gone, which means that the node has stopped.
        let _ = self.submit(LogOperation::Committed(committed), None);
    }

    fn truncate_after(&self, last_kept: Option<EntryId>) {
        let _ = self.submit(LogOperation::Truncate(last_kept), None);
    }

    fn purge(&self, upto: EntryId) {
        let _ = self.submit(LogOperation::Purge(upto), None);
    }
}
