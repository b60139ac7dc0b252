//! The log's writer thread, and the thread that keeps the watermark close behind it. The watermark is a separate file with the
//! last synced entry and vote; it reveals a log that has lost entries.
//!
//! ```text
//! append, vote, truncate, purge ──► queue ──► writer: encrypt ─► engine: one sync for all that queued up ─► callbacks
//!   └── a small append that finds nothing under way: encrypt ─────┘         │
//!                                                            watermark: with each vote and truncation,
//!                                                            else within a second
//! ```
//! The writer has its own thread because an append may fill a file and must then create the next one. Waking that thread takes as
//! long as encrypting an entry, so the caller's thread passes a lone entry to the engine itself.
//!
//! The order of writes makes the watermark safe to believe: it follows the log when the log grows, and precedes it when
//! the log is truncated. A crash between the two writes leaves a log that is ahead, which is fine. It never leaves one
//! that seems to have lost entries.

use std::cell::Cell;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, PoisonError, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::mpsc::Permit;
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot, watch};

use super::engine::{FlushCallback, LogEngine};
use super::memory_log::MemoryLog;
use super::record::EntryRun;
use super::{EntryId, LogEntry, StoredVote, WalError, WalState};
use crate::storage::wal::payload_cipher::PayloadCipher;
use crate::storage::wal::watermark::{SyncedPosition, Watermark};

/// How many queued jobs share one sync at most. Their bytes are bounded by the queue's permits.
const JOBS_PER_SYNC_MAX: usize = 4096;
/// The caller's thread encrypts and writes an append of up to this size itself, which takes some microseconds.
const INLINE_APPEND_BYTES_MAX: usize = 16 * 1024;
/// An upper bound on a record's overhead for one entry: ids, checksums and encryption.
const RECORD_OVERHEAD_BYTES_MAX: usize = 192;

thread_local! {
    /// True while callbacks run. A callback may drop the log's last handle, and the log's threads must not join each other.
    pub(super) static IN_CALLBACK: Cell<bool> = const { Cell::new(false) };
}

/// The state that the callers' threads, the writer and the engine's thread share.
pub(super) struct WalShared {
    /// A panic under this lock is recorded as a failure of the writer, and readers get that error.
    pub(super) memory_log: Mutex<MemoryLog>,
    /// `None` once the log is closed.
    pub(super) engine: RwLock<Option<LogEngine>>,
    pub(super) cipher: Arc<dyn PayloadCipher>,
    pub(super) watermark_writer: WatermarkWriter,
    /// The number of jobs that are queued, being written or being synced. It is incremented only under the memory log's lock.
    pub(super) unfinished_jobs: AtomicUsize,
    /// The first failure. It is never cleared.
    pub(super) failure: watch::Sender<Option<WalError>>,
}

impl WalShared {
    pub(super) fn check_not_failed(&self) -> Result<(), WalError> {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    fn with_engine<T>(&self, act: impl FnOnce(&mut LogEngine) -> io::Result<T>) -> Result<T, WalError> {
        let mut engine = self.engine.write().unwrap_or_else(PoisonError::into_inner);
        act(engine.as_mut().ok_or(WalError::Closed)?).map_err(io_failure)
    }

    /// Writes and syncs the commit index. Every sync includes it, so this extra sync is needed only when the log goes idle.
    fn sync_commit_index(&self) -> Result<(), WalError> {
        let committed @ Some(_) = self.memory_log.lock().state.committed else { return Ok(()) };
        let receiver = self.with_engine(|engine| {
            if !engine.save_commit_index(committed)? {
                return Ok(None);
            }
            let (synced, outcome) = FlushCallback::with_receiver();
            engine.flush(synced)?;
            Ok(Some(outcome))
        })?;
        let Some(outcome) = receiver else { return Ok(()) };
        outcome.recv().unwrap_or_else(|_| Err(io::Error::other("the log engine has stopped"))).map_err(io_failure)
    }

    /// Submits a job that is already in the memory log. A small append that cannot block is written on this thread if no other
    /// job is in progress; any other job is queued. The memory log stays locked until no later job can overtake this one.
    pub(super) fn submit_job(self: &Arc<Self>, memory_log: MutexGuard<MemoryLog>, job: WalJob, queue: Permit<WalJob>) {
        let is_alone = self.unfinished_jobs.fetch_add(1, Ordering::Relaxed) == 0;
        let entries = match &job {
            WalJob::Append { entries, .. } if is_alone => entries,
            _ => return queue.send(job),
        };
        let bytes = entries.iter().map(|entry| entry.payload.len() + RECORD_OVERHEAD_BYTES_MAX).sum();
        let mut engine = if bytes <= INLINE_APPEND_BYTES_MAX { self.engine.try_write().ok() } else { None };
        let Some(engine) = engine.as_mut().and_then(|engine| engine.as_mut()).filter(|it| it.open_file_has_room(bytes))
        else {
            return queue.send(job);
        };
        let committed = memory_log.state.committed;
        // The engine's lock now keeps later jobs behind this one.
        drop(memory_log);
        self.append_inline(engine, job, committed);
    }

    /// Writes an append job and the commit index on the caller's thread, and starts their sync.
    fn append_inline(self: &Arc<Self>, engine: &mut LogEngine, job: WalJob, committed: Option<EntryId>) {
        let entries = job.entries().unwrap_or_default();
        let saved = engine.save_commit_index(committed);
        let write_result = saved.and_then(|_| engine.append(EntryRun::encrypt(entries, &*self.cipher)));
        let mut group = SyncGroup::default();
        group.add_job(job);
        match write_result {
            Ok(()) => self.start_sync(engine, group, |_| ()),
            Err(error) => drop(self.complete_sync_group(group, Err(io_failure(error)))),
        }
    }

    /// Asks the engine's thread to sync the written records. That thread then calls the group's callbacks, and finally `then`.
    fn start_sync(
        self: &Arc<Self>,
        engine: &mut LogEngine,
        group: SyncGroup,
        then: impl FnOnce(Result<(), WalError>) + Send + 'static,
    ) {
        let WalState { last, purged, vote, .. } = engine.state();
        let position = SyncedPosition { last, purged, vote };
        let shared = Arc::clone(self);
        let synced = FlushCallback::new(move |outcome| {
            then(shared.complete_sync_group(group, outcome.map(|()| position).map_err(io_failure)))
        });
        // If the flush cannot be submitted, dropping `synced` reports the error through its callback.
        let _ = engine.flush(synced);
    }

    /// Completes a group after its sync or a failure: updates the watermark and the memory log, and calls the callbacks.
    fn complete_sync_group(&self, group: SyncGroup, synced: Result<SyncedPosition, WalError>) -> Result<(), WalError> {
        // After a failure, no later sync counts as a success, because earlier data may be lost.
        let outcome = self.check_not_failed().and(synced).and_then(|position| {
            self.watermark_writer.record_synced_position(position);
            // A node that forgot a vote could vote twice, so the watermark must have the vote before the caller learns of it.
            if group.has_vote {
                self.watermark_writer.write_pending()?;
            }
            if let Some(AppendEndIndex { truncation_count, end }) = group.last_append {
                self.memory_log.lock().mark_synced(truncation_count, end);
            }
            Ok(())
        });
        let outcome = outcome.inspect_err(|error| self.poison(error));
        self.unfinished_jobs.fetch_sub(group.jobs, Ordering::Relaxed);
        let was_in_callback = IN_CALLBACK.replace(true);
        for (completion, _permit) in group.waiting {
            completion.call(outcome.clone());
        }
        IN_CALLBACK.set(was_in_callback);
        outcome
    }

    /// Poisons the log: a failed sync may have dropped dirty pages, so nothing written later can be trusted.
    fn poison(&self, error: &WalError) {
        self.failure.send_if_modified(|failure| {
            let first = failure.is_none();
            if first {
                tracing::error!(error = %error, "the raft log stops");
                *failure = Some(error.clone());
            }
            first
        });
    }
}

type Callback = Box<dyn FnOnce(Result<(), WalError>) + Send>;

/// A callback that is called once with the result, or with [`WalError::Closed`] if it is dropped first.
pub(super) struct JobCompletion {
    callback: Option<Callback>,
}

impl JobCompletion {
    pub(super) fn new(callback: impl FnOnce(Result<(), WalError>) + Send + 'static) -> Self {
        Self { callback: Some(Box::new(callback)) }
    }

    pub(super) fn with_receiver() -> (Self, oneshot::Receiver<Result<(), WalError>>) {
        let (sender, receiver) = oneshot::channel();
        (Self::new(move |outcome| drop(sender.send(outcome))), receiver)
    }

    fn call(mut self, outcome: Result<(), WalError>) {
        if let Some(callback) = self.callback.take() {
            callback(outcome);
        }
    }
}

impl Drop for JobCompletion {
    fn drop(&mut self) {
        if let Some(callback) = self.callback.take() {
            callback(Err(WalError::Closed));
        }
    }
}

/// A change that the memory log already has, and that the writer must make on disk.
pub(super) enum WalJob {
    Append { entries: Vec<LogEntry>, truncation_count: u64, permit: OwnedSemaphorePermit, completion: JobCompletion },
    Vote { vote: StoredVote, completion: JobCompletion },
    Truncate { last_kept: Option<EntryId> },
    Purge { upto: EntryId },
    CloseFile { completion: JobCompletion },
    Close { completion: JobCompletion },
}

impl WalJob {
    fn entries(&self) -> Option<&[LogEntry]> {
        if let Self::Append { entries, .. } = self { Some(entries) } else { None }
    }
}

/// Writes the watermark and holds its next value. The file has its own lock, taken first, so that recording a sync of
/// the log never waits for a sync of the watermark.
pub(super) struct WatermarkWriter {
    file: Mutex<Watermark>,
    pending: Mutex<PendingWatermark>,
    wake: Condvar,
}

#[derive(Default)]
struct PendingWatermark {
    position: SyncedPosition,
    /// Whether the position has changed since the file was last written.
    is_dirty: bool,
    /// Set when the log closes, to end the watermark's thread.
    is_closing: bool,
}

impl WatermarkWriter {
    pub(super) fn new(watermark: Watermark) -> Self {
        let pending = PendingWatermark { position: watermark.position(), ..PendingWatermark::default() };
        Self { file: Mutex::new(watermark), pending: Mutex::new(pending), wake: Condvar::new() }
    }

    /// Records the log's synced position, which the watermark's thread will write soon.
    fn record_synced_position(&self, position: SyncedPosition) {
        let mut pending = self.pending.lock();
        if pending.position != position {
            pending.position = position;
            // Wake the thread only at the first change. It then waits for its timer, because a wake-up per sync costs more than
            // the write.
            if !std::mem::replace(&mut pending.is_dirty, true) {
                self.wake.notify_one();
            }
        }
    }

    /// Writes the pending position, if it has changed.
    fn write_pending(&self) -> Result<(), WalError> {
        self.update_and_write(|_| ())
    }

    /// Lowers the watermark to `last_kept` before the log is truncated. Its last entry stays if it is not beyond `last_kept`.
    fn lower_to(&self, last_kept: Option<EntryId>) -> Result<(), WalError> {
        self.update_and_write(|pending| {
            if pending.position.last > last_kept {
                pending.position.last = last_kept;
                pending.is_dirty = true;
            }
        })
    }

    fn update_and_write(&self, update: impl FnOnce(&mut PendingWatermark)) -> Result<(), WalError> {
        let mut file = self.file.lock();
        let mut pending = self.pending.lock();
        update(&mut pending);
        let position = pending.position;
        let is_dirty = std::mem::take(&mut pending.is_dirty);
        drop(pending);
        if is_dirty {
            file.write(position).map_err(|error| WalError::Watermark { source: Arc::new(error) })?;
        }
        Ok(())
    }

    fn close(&self) {
        self.pending.lock().is_closing = true;
        self.wake.notify_one();
    }

    /// Writes the pending position and the commit index at most `interval` after they change, until the log is closed.
    fn run_watermark_thread(&self, interval: Duration, shared: &WalShared) {
        // The last entries may be committed long after their sync. A node that restarts without a leader has only the stored
        // commit index.
        let mut awaits_commit = true;
        loop {
            let mut pending = self.pending.lock();
            self.wake.wait_while(&mut pending, |pending| !pending.is_dirty && !pending.is_closing && !awaits_commit);
            // Further changes during the interval share one write.
            self.wake.wait_while_for(&mut pending, |pending| !pending.is_closing, interval);
            let is_closing = pending.is_closing;
            drop(pending);
            if is_closing || shared.check_not_failed().is_err() {
                return;
            }
            let state = shared.memory_log.lock().state;
            awaits_commit = state.committed.map(|id| id.index) < state.last.map(|id| id.index);
            if let Err(error) = self.write_pending().and_then(|()| shared.sync_commit_index()) {
                shared.poison(&error);
                return;
            }
        }
    }
}

/// The thread that takes jobs from the queue, writes them in groups, and syncs each group once.
pub(super) struct LogWriter {
    pub(super) shared: Arc<WalShared>,
    pub(super) jobs: mpsc::Receiver<WalJob>,
}

impl LogWriter {
    /// Starts the writer thread and the watermark's thread, and returns the writer's handle. The writer releases the directory
    /// and ends after a `Close`, or when all senders of the queue are dropped.
    pub(super) fn spawn(mut self, watermark_interval: Duration) -> io::Result<JoinHandle<()>> {
        let shared = Arc::clone(&self.shared);
        let write_watermark = move || shared.watermark_writer.run_watermark_thread(watermark_interval, &shared);
        let watermark_thread = std::thread::Builder::new().name("raft-log-mark".to_owned()).spawn(write_watermark)?;
        std::thread::Builder::new().name("raft-log-write".to_owned()).spawn(move || self.run(watermark_thread))
    }

    fn run(&mut self, watermark_thread: JoinHandle<()>) {
        // Encryption is another module's code. If it panics, the waiting callers must get an error.
        let close = catch_unwind(AssertUnwindSafe(|| self.serve_jobs())).unwrap_or_else(|_| {
            self.shared.poison(&io_failure(io::Error::other("the writer panicked")));
            None
        });
        self.jobs.close();
        self.shared.watermark_writer.close();
        if watermark_thread.join().is_err() {
            tracing::error!("the watermark's thread panicked");
        }
        let closed = self.shared.check_not_failed().and_then(|()| self.shared.watermark_writer.write_pending());
        let closed = closed.inspect_err(|error| self.shared.poison(error));
        let engine = self.shared.engine.write().unwrap_or_else(PoisonError::into_inner).take();
        // Joins the engine's thread and releases its lock on the directory.
        drop(engine);
        if let Some(completion) = close {
            completion.call(closed);
        }
        while let Ok(job) = self.jobs.try_recv() {
            drop(job);
        }
    }

    /// Processes jobs until the log is closed. Returns the callback of the `Close` job, if there was one.
    fn serve_jobs(&mut self) -> Option<JobCompletion> {
        loop {
            let mut batch = vec![self.jobs.blocking_recv()?];
            batch.extend(std::iter::from_fn(|| self.jobs.try_recv().ok()).take(JOBS_PER_SYNC_MAX - 1));
            let write_result = self.shared.check_not_failed().and_then(|()| {
                let mut parts = batch.chunk_by(|job, next| job.entries().is_some() && next.entries().is_some());
                parts.try_for_each(|jobs| self.write_jobs(jobs))
            });
            let mut close = None;
            let mut group = SyncGroup::default();
            for job in batch {
                close = group.add_job(job).or(close);
            }
            let synced = match write_result {
                Ok(()) => self.sync_and_wait(group),
                Err(error) => self.shared.complete_sync_group(group, Err(error)),
            };
            // `complete_sync_group` has already reported any error and poisoned the log, so later jobs fail too.
            drop(synced);
            if close.is_some() {
                return close;
            }
        }
    }

    /// Writes one job, or a series of consecutive appends, into the engine's buffers.
    fn write_jobs(&self, jobs: &[WalJob]) -> Result<(), WalError> {
        match jobs {
            [WalJob::Vote { vote, .. }] => self.shared.with_engine(|engine| engine.save_vote(*vote)),
            [WalJob::Truncate { last_kept }] => {
                self.shared.watermark_writer.lower_to(*last_kept)?;
                self.shared.with_engine(|engine| engine.truncate_after(*last_kept))
            }
            [WalJob::Purge { upto }] => self.shared.with_engine(|engine| engine.purge(*upto)),
            [WalJob::CloseFile { .. }] => self.shared.with_engine(LogEngine::start_new_file),
            [WalJob::Close { .. }] => Ok(()),
            appends => {
                let entries = appends.iter().filter_map(WalJob::entries).flatten();
                let runs = EntryRun::encrypt(entries, &*self.shared.cipher);
                self.shared.with_engine(|engine| engine.append(runs))
            }
        }
    }

    /// Syncs once for the whole group, and waits for the result. Jobs that arrive meanwhile share the next sync.
    fn sync_and_wait(&self, group: SyncGroup) -> Result<(), WalError> {
        // The commit index is only a hint, so it joins this sync instead of causing a sync or a wake-up of its own.
        let committed = self.shared.memory_log.lock().state.committed;
        let (sender, outcome) = sync_channel(1);
        self.shared.with_engine(|engine| {
            engine.save_commit_index(committed)?;
            self.shared.start_sync(engine, group, move |outcome| drop(sender.send(outcome)));
            Ok(())
        })?;
        outcome.recv().unwrap_or(Err(WalError::Closed))
    }
}

/// Jobs that share a sync.
#[derive(Default)]
struct SyncGroup {
    jobs: usize,
    waiting: Vec<(JobCompletion, Option<OwnedSemaphorePermit>)>,
    has_vote: bool,
    /// `None` if the group has no append, or if a truncation follows its last append.
    last_append: Option<AppendEndIndex>,
}

/// The index after an append, and how often the log had been truncated when the append was queued.
#[derive(Clone, Copy)]
struct AppendEndIndex {
    truncation_count: u64,
    end: u64,
}

impl SyncGroup {
    /// Adds a written job to the group. For a `Close` job, returns its callback instead.
    fn add_job(&mut self, job: WalJob) -> Option<JobCompletion> {
        // A `Close` job is not counted in `unfinished_jobs`, because no write waits for it.
        self.jobs += usize::from(!matches!(job, WalJob::Close { .. }));
        match job {
            WalJob::Append { entries, truncation_count, permit, completion } => {
                if let Some(last) = entries.last() {
                    self.last_append = Some(AppendEndIndex { truncation_count, end: last.id.index + 1 });
                }
                self.waiting.push((completion, Some(permit)));
            }
            WalJob::Vote { completion, .. } => {
                self.has_vote = true;
                self.waiting.push((completion, None));
            }
            WalJob::Truncate { .. } => self.last_append = None,
            WalJob::Purge { .. } => {}
            WalJob::CloseFile { completion } => self.waiting.push((completion, None)),
            WalJob::Close { completion } => return Some(completion),
        }
        None
    }
}

fn io_failure(source: io::Error) -> WalError {
    WalError::Failed { source: Arc::new(source) }
}
