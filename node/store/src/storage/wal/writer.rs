//! The log's writer thread, and the thread that keeps the watermark close behind it.
//!
//! ```text
//! append, vote, truncate, purge ──► queue ──► writer: seal ─► engine: one sync for all that queued up ─► callbacks
//!   └── a small append that finds nothing under way: seal ─────┘         │
//!                                                            watermark: with each vote and truncation,
//!                                                            else within a second
//! ```
//! The writer has its own thread because an append may fill a file and must then create the next one. Waking that
//! thread takes as long as sealing, so the caller's thread passes a lone entry to the engine itself.
//!
//! The order of writes makes the watermark safe to believe: it follows the log when the log grows, and precedes it when
//! the log is truncated. A crash between the two writes leaves a log that is ahead, which is fine. It never leaves one
//! that seems to have lost entries.

use std::cell::Cell;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot, watch};

use super::engine::{Engine, Synced};
use super::image::Image;
use super::record::Run;
use super::{Ballot, EntryId, LogEntry, WalError};
use crate::storage::seal::PayloadSeal;
use crate::storage::watermark::{Mark, Watermark};

/// How many queued jobs share one sync at most. Their bytes are bounded by the queue's permits.
const JOBS_PER_SYNC_MAX: usize = 4096;
/// Payloads of an append that is sealed and written by the thread that it comes from: some microseconds.
const AT_ONCE_BYTES_MAX: usize = 16 * 1024;
/// What the record of an entry has beside its payload, at most: ids, checks and the seal.
const RECORD_BYTES: usize = 192;

thread_local! {
    /// While callbacks run. One of them may drop the last handle of the log, and the log's threads cannot await each other.
    static CALLS_BACK: Cell<bool> = const { Cell::new(false) };
}

/// Whether this thread is in a callback of the log.
pub(super) fn calls_back() -> bool {
    CALLS_BACK.get()
}

/// What the caller's threads, the writer and the engine's thread share.
pub(super) struct Shared {
    pub(super) image: Mutex<Image>,
    /// `None` once the log is closed.
    pub(super) engine: RwLock<Option<Engine>>,
    pub(super) seal: Arc<dyn PayloadSeal>,
    pub(super) marker: WatermarkWriter,
    /// Jobs that are queued, written or synced just now. It goes up with the image's lock held.
    pub(super) unfinished: AtomicUsize,
    /// The first failure, for good.
    pub(super) failure: watch::Sender<Option<WalError>>,
}

impl Shared {
    pub(super) fn image(&self) -> MutexGuard<'_, Image> {
        // A panic while it is held is a failure of the writer, which is recorded; the reader's answer is that.
        self.image.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn check(&self) -> Result<(), WalError> {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    fn with_engine<T>(&self, act: impl FnOnce(&mut Engine) -> io::Result<T>) -> Result<T, WalError> {
        let mut engine = self.engine.write().unwrap_or_else(PoisonError::into_inner);
        act(engine.as_mut().ok_or(WalError::Closed)?).map_err(failed)
    }

    /// Writes how far entries are committed. It goes along with each sync; only after the last one for a while is it worth its own.
    fn write_committed(&self) -> Result<(), WalError> {
        let Some(committed) = self.image().state().committed else { return Ok(()) };
        let flushed = self.with_engine(|engine| {
            if !engine.commit(committed)? {
                return Ok(None);
            }
            let (synced, outcome) = Synced::waiting();
            engine.flush(synced)?;
            Ok(Some(outcome))
        })?;
        let Some(outcome) = flushed else { return Ok(()) };
        outcome.recv().unwrap_or_else(|_| Err(io::Error::other("the log engine has stopped"))).map_err(failed)
    }

    /// Takes a job that the image has already: an append that finds nothing under way, and in which nothing can block, is written here and now,
    /// anything else is queued. `image` is held until nobody can overtake it.
    pub(super) fn take_in(self: &Arc<Self>, image: MutexGuard<'_, Image>, job: Job, queue: mpsc::Permit<'_, Job>) {
        let is_alone = self.unfinished.fetch_add(1, Ordering::Relaxed) == 0;
        let entries = match &job {
            Job::Append { entries, .. } if is_alone => entries,
            _ => return queue.send(job),
        };
        let bytes = entries.iter().map(|entry| entry.payload.len() + RECORD_BYTES).sum();
        let mut engine = if bytes <= AT_ONCE_BYTES_MAX { self.engine.try_write().ok() } else { None };
        let Some(engine) = engine.as_mut().and_then(|engine| engine.as_mut()).filter(|it| it.has_room(bytes)) else {
            return queue.send(job);
        };
        let committed = image.state().committed;
        drop(image);
        let written = committed
            .map_or(Ok(false), |id| engine.commit(id))
            .and_then(|_| engine.append(Run::seal(entries, &*self.seal)));
        let mut group = Group::default();
        group.take(job);
        match written {
            Ok(()) => self.sync(engine, group, |_| ()),
            Err(error) => drop(self.finish(group, Err(failed(error)))),
        }
    }

    /// Has the engine's thread sync what was written; there the group hears of it, and then `then` does.
    fn sync(
        self: &Arc<Self>,
        engine: &mut Engine,
        group: Group,
        then: impl FnOnce(Result<(), WalError>) + Send + 'static,
    ) {
        let state = engine.state();
        let mark = Mark { last: state.last, purged: state.purged, vote: state.vote };
        let shared = Arc::clone(self);
        let synced = Synced::new(move |outcome| then(shared.finish(group, outcome.map(|()| mark).map_err(failed))));
        // If it cannot be handed over, that is told by the callback that goes with it.
        let _ = engine.flush(synced);
    }

    /// What may be said after a sync, or has to be said after a failure.
    fn finish(&self, group: Group, synced: Result<Mark, WalError>) -> Result<(), WalError> {
        // After a failure no later sync counts: what lay before it may be lost.
        let outcome = self.check().and(synced).and_then(|mark| {
            self.marker.note(mark);
            if group.vote {
                self.marker.write()?;
            }
            if let Some((epoch, end)) = group.appended {
                self.image().synced(epoch, end);
            }
            Ok(())
        });
        if let Err(error) = &outcome {
            self.fail(error);
        }
        self.unfinished.fetch_sub(group.jobs, Ordering::Relaxed);
        let before = CALLS_BACK.replace(true);
        for (done, _permit) in group.waiting {
            done.call(outcome.clone());
        }
        CALLS_BACK.set(before);
        outcome
    }

    /// Poisons the log: a failed sync may have dropped dirty pages, so nothing written later can be trusted.
    fn fail(&self, error: &WalError) {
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

/// Called once with the outcome; with [`WalError::Closed`] if it is dropped before.
pub(super) struct Done(Option<Callback>);

impl Done {
    pub(super) fn new(callback: impl FnOnce(Result<(), WalError>) + Send + 'static) -> Self {
        Self(Some(Box::new(callback)))
    }

    pub(super) fn waiting() -> (Self, oneshot::Receiver<Result<(), WalError>>) {
        let (sender, receiver) = oneshot::channel();
        (Self::new(move |outcome| drop(sender.send(outcome))), receiver)
    }

    fn call(mut self, outcome: Result<(), WalError>) {
        if let Some(callback) = self.0.take() {
            callback(outcome);
        }
    }
}

impl Drop for Done {
    fn drop(&mut self) {
        if let Some(callback) = self.0.take() {
            callback(Err(WalError::Closed));
        }
    }
}

pub(super) enum Job {
    Append { entries: Vec<LogEntry>, epoch: u64, permit: OwnedSemaphorePermit, done: Done },
    Vote { ballot: Ballot, done: Done },
    Truncate { keep: Option<EntryId> },
    Purge { upto: EntryId },
    CloseFile { done: Done },
    Close { done: Done },
}

impl Job {
    fn entries(&self) -> Option<&[LogEntry]> {
        if let Self::Append { entries, .. } = self { Some(entries) } else { None }
    }
}

/// Writes the watermark and holds its next value. The file has its own lock, taken first, so that recording a sync of
/// the log never waits for a sync of the watermark.
pub(super) struct WatermarkWriter {
    file: Mutex<Watermark>,
    pending: Mutex<Pending>,
    wake: Condvar,
}

#[derive(Default)]
struct Pending {
    mark: Mark,
    dirty: bool,
    closing: bool,
}

impl WatermarkWriter {
    pub(super) fn new(watermark: Watermark) -> Self {
        let pending = Pending { mark: watermark.mark(), ..Pending::default() };
        Self { file: Mutex::new(watermark), pending: Mutex::new(pending), wake: Condvar::new() }
    }

    fn pending(&self) -> MutexGuard<'_, Pending> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes what is on disk now, to be written soon.
    fn note(&self, mark: Mark) {
        let mut pending = self.pending();
        if pending.mark != mark {
            pending.mark = mark;
            // Once it is dirty its thread waits for the time alone: waking it with every sync costs more than the write.
            if !std::mem::replace(&mut pending.dirty, true) {
                self.wake.notify_one();
            }
        }
    }

    /// Writes what was noted, if it was not yet written.
    fn write(&self) -> Result<(), WalError> {
        self.change(|_| ())
    }

    /// Goes back to `keep` before the log does; nothing to do if the mark had not come further.
    fn lower(&self, keep: Option<EntryId>) -> Result<(), WalError> {
        self.change(|pending| {
            if pending.mark.last > keep {
                pending.mark.last = keep;
                pending.dirty = true;
            }
        })
    }

    fn change(&self, change: impl FnOnce(&mut Pending)) -> Result<(), WalError> {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let (mark, dirty) = {
            let mut pending = self.pending();
            change(&mut pending);
            (pending.mark, std::mem::take(&mut pending.dirty))
        };
        if dirty {
            file.write(mark).map_err(|error| WalError::Watermark { source: Arc::new(error) })?;
        }
        Ok(())
    }

    fn close(&self) {
        self.pending().closing = true;
        self.wake.notify_one();
    }

    /// Writes what is noted, and how far entries are committed, at most `interval` later, until closed.
    fn follow(&self, interval: Duration, shared: &Shared) {
        // The commit of the last entries may come long after their sync. A node that restarts without a leader knows of no other.
        let mut awaits_commit = true;
        loop {
            let pending = self.pending();
            let pending = self.wake.wait_while(pending, |pending| !pending.dirty && !pending.closing && !awaits_commit);
            let pending = pending.unwrap_or_else(PoisonError::into_inner);
            // What else is noted meanwhile shares the write.
            let pending = self.wake.wait_timeout_while(pending, interval, |pending| !pending.closing);
            let (pending, _) = pending.unwrap_or_else(PoisonError::into_inner);
            let closing = pending.closing;
            drop(pending);
            if closing || shared.check().is_err() {
                return;
            }
            let state = shared.image().state();
            awaits_commit = state.committed.map(|id| id.index) < state.last.map(|id| id.index);
            if let Err(error) = self.write().and_then(|()| shared.write_committed()) {
                shared.fail(&error);
                return;
            }
        }
    }
}

pub(super) struct Writer {
    shared: Arc<Shared>,
    jobs: mpsc::Receiver<Job>,
}

impl Writer {
    /// Starts both threads. The returned one ends, and has released the directory, once the queue's senders are gone or
    /// a `Close` was done.
    pub(super) fn spawn(
        shared: Arc<Shared>,
        jobs: mpsc::Receiver<Job>,
        mark_interval: Duration,
    ) -> io::Result<JoinHandle<()>> {
        let follower = {
            let shared = Arc::clone(&shared);
            std::thread::Builder::new()
                .name("raft-log-mark".to_owned())
                .spawn(move || shared.marker.follow(mark_interval, &shared))?
        };
        let mut writer = Self { shared, jobs };
        std::thread::Builder::new().name("raft-log-write".to_owned()).spawn(move || writer.run(follower))
    }

    fn run(&mut self, follower: JoinHandle<()>) {
        // Sealing is code of another module; if it panics, those who wait must hear of it.
        let close = catch_unwind(AssertUnwindSafe(|| self.serve())).unwrap_or_else(|_| {
            self.shared.fail(&WalError::Failed { source: Arc::new(io::Error::other("the writer panicked")) });
            None
        });
        self.jobs.close();
        self.shared.marker.close();
        if follower.join().is_err() {
            tracing::error!("the watermark's thread panicked");
        }
        let closed = self.shared.check().and_then(|()| self.shared.marker.write());
        if let Err(error) = &closed {
            self.shared.fail(error);
        }
        let engine = self.shared.engine.write().unwrap_or_else(PoisonError::into_inner).take();
        // Joins the engine's thread and releases its lock on the directory.
        drop(engine);
        if let Some(done) = close {
            done.call(closed);
        }
        while let Ok(job) = self.jobs.try_recv() {
            drop(job);
        }
    }

    /// Until the log is closed; returns who waits for that.
    fn serve(&mut self) -> Option<Done> {
        loop {
            let mut batch = vec![self.jobs.blocking_recv()?];
            while batch.len() < JOBS_PER_SYNC_MAX {
                match self.jobs.try_recv() {
                    Ok(job) => batch.push(job),
                    Err(_) => break,
                }
            }
            let written = self.shared.check().and_then(|()| {
                let mut parts = batch.chunk_by(|job, next| job.entries().is_some() && next.entries().is_some());
                parts.try_for_each(|jobs| self.write(jobs))
            });
            let mut close = None;
            let mut group = Group::default();
            for job in batch {
                close = group.take(job).or(close);
            }
            let synced = match written {
                Ok(()) => self.sync(group),
                Err(error) => self.shared.finish(group, Err(error)),
            };
            // What failed is told, and the log takes nothing more: the next job hears of it.
            drop(synced);
            if close.is_some() {
                return close;
            }
        }
    }

    /// Puts one job into the engine's buffers, or appends that follow each other.
    fn write(&self, jobs: &[Job]) -> Result<(), WalError> {
        match jobs {
            [Job::Vote { ballot, .. }] => self.shared.with_engine(|engine| engine.save_vote(*ballot)),
            [Job::Truncate { keep }] => {
                self.shared.marker.lower(*keep)?;
                self.shared.with_engine(|engine| engine.truncate_after(*keep))
            }
            [Job::Purge { upto }] => self.shared.with_engine(|engine| engine.purge(*upto)),
            [Job::CloseFile { .. }] => self.shared.with_engine(Engine::close_file),
            [Job::Close { .. }] => Ok(()),
            appends => {
                let entries = appends.iter().filter_map(Job::entries).flatten();
                let runs = Run::seal(entries, &*self.shared.seal);
                self.shared.with_engine(|engine| engine.append(runs))
            }
        }
    }

    /// One sync for the whole group, and waits for it: what comes meanwhile shares the next one.
    fn sync(&self, group: Group) -> Result<(), WalError> {
        // How far entries were committed is a hint: it goes along, and is worth neither a sync nor a wake-up of its own.
        let committed = self.shared.image().state().committed;
        let (told, outcome) = sync_channel(1);
        self.shared.with_engine(|engine| {
            committed.map_or(Ok(false), |id| engine.commit(id))?;
            self.shared.sync(engine, group, move |outcome| drop(told.send(outcome)));
            Ok(())
        })?;
        outcome.recv().unwrap_or(Err(WalError::Closed))
    }
}

/// Jobs that share a sync.
#[derive(Default)]
struct Group {
    jobs: usize,
    waiting: Vec<(Done, Option<OwnedSemaphorePermit>)>,
    vote: bool,
    /// The epoch of the last append, and the index after it, unless the log was cut since.
    appended: Option<(u64, u64)>,
}

impl Group {
    /// Takes a job that was written; gives who waits for the end of the log.
    fn take(&mut self, job: Job) -> Option<Done> {
        // The end of the log is waited for by nobody who writes.
        self.jobs += usize::from(!matches!(job, Job::Close { .. }));
        match job {
            Job::Append { entries, epoch, permit, done } => {
                self.appended = entries.last().map(|last| (epoch, last.id.index + 1)).or(self.appended);
                self.waiting.push((done, Some(permit)));
            }
            Job::Vote { done, .. } => {
                self.vote = true;
                self.waiting.push((done, None));
            }
            Job::Truncate { .. } => self.appended = None,
            Job::Purge { .. } => {}
            Job::CloseFile { done } => self.waiting.push((done, None)),
            Job::Close { done } => return Some(done),
        }
        None
    }
}

fn failed(source: io::Error) -> WalError {
    WalError::Failed { source: Arc::new(source) }
}
