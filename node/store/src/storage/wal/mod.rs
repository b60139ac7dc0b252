//! The Raft log and vote of this node, encrypted at rest. This module does not interpret entries and does not name openraft. Only
//! it and its submodules name the log engine.
//!
//! ```text
//! Wal (async, many handles) ──► memory log: state and recent entries, readable at once
//!                          └──► writer thread ──► engine (raft-log) ──► fdatasync ──► callbacks
//!                                            └──► watermark, outside the log
//! ```
//! - An append's callback runs after its sync. Saving a vote returns after the log and the watermark are synced.
//! - A failed write or sync poisons the log, and every later call fails. The kernel may drop a page that it could not
//!   write, and later reads would show no error.
//! - At a start, the log first rewrites its end, because the previous process may have exited after a failed sync.
//! - The node never opens a log that is behind its watermark: a voter that forgot an entry or a vote breaks Raft
//!   silently.

pub mod payload_cipher;
pub mod watermark;

use std::fmt;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, PoisonError, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plantao_node_base::memory;
use plantao_text::{Phrase, Text, text};
use tokio::sync::{Semaphore, mpsc, watch};

pub use self::record::{encode_run, reencode_log_values};
pub use super::entry_id::EntryId;
use super::fs::{DataDir, create_dir_durably, sync_dir};
use super::wal::payload_cipher::PayloadCipher;
use super::wal::watermark::{LogIdentity, SyncedPosition, Watermark, WatermarkError};
pub use damage_report::{DamageReport, IndexRanges};
use engine::{FlushCallback, LogEngine};
pub use error::{OpenWalError, WalError, WatermarkField};
use memory_log::{MemoryLog, ReadPlan};
pub use salvage::SalvagedLog;
use writer::{JobCompletion, LogWriter, WalJob, WalShared, WatermarkWriter};

mod damage_report;
mod engine;
mod error;
mod memory_log;
mod record;
mod salvage;
mod spans;
mod tail;
#[doc(hidden)]
pub mod testing;
#[cfg(test)]
mod tests;
mod writer;

/// The largest payload of an entry, in bytes: an envelope of 64 KiB, or a membership of some hundred nodes.
pub const PAYLOAD_BYTES_MAX: usize = 128 * 1024;
/// The capacity of the writer's queue. A full queue makes the caller wait.
const QUEUE_JOBS_MAX: usize = 1024;
/// A read from disk takes at most this many bytes at a time, so that the writer can lock the engine in between.
const READ_PIECE_BYTES: usize = 1024 * 1024;
/// How often a read is retried because the log was truncated meanwhile.
const READ_ATTEMPTS_MAX: usize = 16;

type SharedCipher = Arc<dyn PayloadCipher>;
type WalResult<T> = Result<T, WalError>;
type OpenResult<T> = Result<T, OpenWalError>;

/// A Raft vote: the term, the candidate, and whether a quorum granted it. The saved vote never decreases.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct StoredVote {
    pub term: u64,
    /// The candidate's node id.
    pub node: u64,
    /// Whether a quorum has granted the vote.
    pub committed: bool,
}

impl fmt::Display for StoredVote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let vote = text!("store-vote", term = self.term, node = self.node);
        write!(f, "{}", if self.committed { text!("store-vote-granted", vote) } else { vote })
    }
}

/// An entry with its plaintext payload.
#[derive(Clone, PartialEq, Eq)]
pub struct LogEntry {
    pub id: EntryId,
    /// At most [`PAYLOAD_BYTES_MAX`].
    pub payload: Bytes,
}

impl fmt::Debug for LogEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LogEntry({}, {} bytes)", self.id, self.payload.len())
    }
}

/// The vote and the bounds of the log. `last` is the last entry, or equals `purged` if no entry follows the purged one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct WalState {
    pub vote: Option<StoredVote>,
    pub last: Option<EntryId>,
    /// The last entry that was purged.
    pub purged: Option<EntryId>,
    /// The last entry known to be committed. This is a hint, and may lag behind the real commit index.
    pub committed: Option<EntryId>,
}

impl WalState {
    /// The index of the next entry.
    pub fn next_index(&self) -> u64 {
        self.last.map_or(0, |id| id.index.saturating_add(1))
    }
}

/// Size and time limits of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WalOptions {
    /// A log file is closed when it exceeds this size, and a purge frees whole files. The size is small because the engine keeps
    /// the encrypted payloads of the open file in memory.
    pub chunk_bytes: usize,
    /// The size of the cache of recent plaintext entries, for replication and apply.
    pub cache_bytes: usize,
    /// An append waits while this many payload bytes are not yet synced.
    pub unsynced_bytes_max: usize,
    /// The longest delay between a sync of the log and the write of the watermark.
    pub watermark_interval: Duration,
}

impl Default for WalOptions {
    fn default() -> Self {
        Self {
            chunk_bytes: 8 * 1024 * 1024,
            // Two seconds of full load.
            cache_bytes: memory::scale_to_memory_limit(8 << 20) as usize,
            unsynced_bytes_max: memory::scale_to_memory_limit(32 << 20) as usize,
            // Half of the guaranteed second, because the write itself may be slow.
            watermark_interval: Duration::from_millis(500),
        }
    }
}

/// A handle to the open log. Cheap to clone. Dropping the last handle closes the log and blocks until it is closed.
#[derive(Clone)]
pub struct Wal {
    inner: Arc<WalInner>,
}

/// The field order matters on drop: the queue closes first, and then the writer thread is joined.
pub struct WalInner {
    jobs: mpsc::Sender<WalJob>,
    unsynced: Arc<Semaphore>,
    unsynced_bytes_max: usize,
    shared: Arc<WalShared>,
    _writer: JoinOnDrop,
}

struct JoinOnDrop {
    thread: Option<JoinHandle<()>>,
}

impl Drop for JoinOnDrop {
    fn drop(&mut self) {
        if let Some(thread) = self.thread.take() {
            // A callback may drop the last handle on one of the log's threads, where a join would deadlock.
            let is_own = writer::IN_CALLBACK.get() || thread.thread().id() == std::thread::current().id();
            if !is_own && thread.join().is_err() {
                tracing::error!("the raft log's thread panicked");
            }
        }
    }
}

impl fmt::Debug for Wal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Wal").field(&self.state()).finish()
    }
}

impl Wal {
    /// Durably creates the log and the watermark of a node that has just received its id. Blocks. May be repeated after a crash
    /// as long as nothing was written to the log.
    pub fn create(data: &DataDir, owner: LogIdentity, cipher: SharedCipher, options: WalOptions) -> OpenResult<Self> {
        let directory = data.log_dir();
        if data.watermark_file().exists() {
            return Err(OpenWalError::Exists { directory });
        }
        create_dir_durably(&directory)?;
        let mut engine = open_engine(&directory, &options)?;
        if engine.state() != WalState::default() {
            return Err(OpenWalError::Exists { directory });
        }
        let (on_synced, outcome) = FlushCallback::with_receiver();
        let result = engine.flush(on_synced).and_then(|()| outcome.recv().map_err(io::Error::other)?);
        result.map_err(|source| OpenWalError::Io { directory: directory.clone(), source })?;
        sync_dir(&directory)?;
        let watermark = Watermark::create(&data.watermark_file(), owner).map_err(OpenWalError::Watermark)?;
        Self::start(directory, engine, watermark, cipher, options)
    }

    /// Opens the log that [`create`](Self::create) made. Blocks while it reads the whole log. Drops a torn last record, which a
    /// crash can leave, and refuses any other difference from the acknowledged data.
    pub fn open(data: &DataDir, owner: LogIdentity, cipher: SharedCipher, options: WalOptions) -> OpenResult<Self> {
        let (engine, watermark) =
            open_and_verify(data, owner, cipher.as_ref(), &options).map_err(|refusal| match refusal {
                // The survey of intact entries runs only after a failure, so that an intact log is read only once.
                OpenWalError::Damaged { directory, source, .. } => {
                    let position = Watermark::open(&data.watermark_file()).ok().map(|watermark| watermark.position());
                    let damage_report = DamageReport::read(&directory, position, cipher.as_ref()).unwrap_or_default();
                    OpenWalError::Damaged { directory, survey: Box::new(damage_report), source }
                }
                refusal => refusal,
            })?;
        tail::rewrite_tail(&data.log_dir(), watermark.position().last, cipher.as_ref())?;
        Self::start(data.log_dir(), engine, watermark, cipher, options)
    }

    fn start(
        directory: PathBuf,
        engine: LogEngine,
        watermark: Watermark,
        cipher: SharedCipher,
        options: WalOptions,
    ) -> OpenResult<Self> {
        let (jobs, queue) = mpsc::channel(QUEUE_JOBS_MAX);
        let shared = Arc::new(WalShared {
            memory_log: Mutex::new(MemoryLog::new(engine.state(), options.cache_bytes)),
            engine: RwLock::new(Some(engine)),
            cipher,
            watermark_writer: WatermarkWriter::new(watermark),
            unfinished_jobs: AtomicUsize::new(0),
            failure: watch::Sender::new(None),
        });
        let writer = LogWriter { shared: shared.clone(), jobs: queue }.spawn(options.watermark_interval);
        let writer = writer.map_err(|source| OpenWalError::Io { directory, source })?;
        let unsynced_bytes_max = options.unsynced_bytes_max.clamp(1, Semaphore::MAX_PERMITS >> 1);
        let unsynced = Arc::new(Semaphore::new(unsynced_bytes_max));
        let writer = JoinOnDrop { thread: Some(writer) };
        Ok(Self { inner: Arc::new(WalInner { jobs, unsynced, unsynced_bytes_max, shared, _writer: writer }) })
    }

    /// Appends `entries`, which must follow the last entry, and makes them readable before it returns. A thread of the log calls
    /// `synced` after the sync, or with the error that prevented it; the callback must be quick. Waits while the queue is full.
    /// Not cancel safe, but either all entries are queued or none.
    pub async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_synced: impl FnOnce(Result<(), WalError>) + Send + 'static,
    ) -> WalResult<()> {
        // `JobCompletion` is created first, so that the callback runs on every return path.
        let completion = JobCompletion::new(on_synced);
        let mut bytes = 0;
        for LogEntry { id, payload } in &entries {
            if payload.len() > PAYLOAD_BYTES_MAX {
                return Err(WalError::TooLarge { index: id.index, bytes: payload.len() });
            }
            // An entry with an empty payload uses memory too.
            bytes += payload.len() + size_of::<LogEntry>();
        }
        let permits = u32::try_from(bytes.min(self.inner.unsynced_bytes_max)).unwrap_or(u32::MAX);
        let permit = self.inner.unsynced.clone().acquire_many_owned(permits).await.map_err(|_| WalError::Closed)?;
        self.enqueue_job(|memory_log| {
            memory_log.append(&entries)?;
            Ok(WalJob::Append { truncation_count: memory_log.truncation_count, entries, permit, completion })
        })
        .await
    }

    /// Saves the vote; returns after the sync of the log and of the watermark.
    pub async fn save_vote(&self, vote: StoredVote) -> WalResult<()> {
        let (completion, receiver) = JobCompletion::with_receiver();
        self.enqueue_job(|memory_log| {
            memory_log.save_vote(vote)?;
            Ok(WalJob::Vote { vote, completion })
        })
        .await?;
        receiver.await.unwrap_or(Err(WalError::Closed))
    }

    /// Records the commit index without waking the writer. It is written with the next sync, or with the watermark if no sync
    /// follows. After a crash, an older value only delays applying the entries.
    pub fn save_committed(&self, committed: Option<EntryId>) {
        self.inner.shared.memory_log.lock().save_committed(committed);
    }

    /// Removes the entries after `keep`, or all entries for `None`. The truncation is queued in order with other writes.
    pub async fn truncate_after(&self, last_kept: Option<EntryId>) -> WalResult<()> {
        self.enqueue_job(|memory_log| {
            memory_log.truncate_after(last_kept);
            Ok(WalJob::Truncate { last_kept })
        })
        .await
    }

    /// Removes the entries up to and including `upto`. If `upto` is beyond the last entry, the log continues after `upto`. The
    /// purge is queued in order with other writes, and files with only purged entries are deleted after the sync.
    pub async fn purge(&self, upto: EntryId) -> WalResult<()> {
        self.enqueue_job(|memory_log| {
            memory_log.purge(upto);
            Ok(WalJob::Purge { upto })
        })
        .await
    }

    /// Starts a new log file, so that a purge up to any later entry deletes all current entries from the disk.
    pub async fn start_new_file(&self) -> WalResult<()> {
        let (completion, receiver) = JobCompletion::with_receiver();
        self.enqueue_job(|_| Ok(WalJob::CloseFile { completion })).await?;
        receiver.await.unwrap_or(Err(WalError::Closed))
    }

    /// Returns the vote and the bounds of the log, including queued writes.
    pub fn state(&self) -> WalState {
        self.inner.shared.memory_log.lock().state
    }

    /// Returns the entries of `range` that the log holds, in order and without a gap. With `bytes_max` it may return only a
    /// prefix, but at least one entry if there is any. Recent entries come from memory; others are read and decrypted on a
    /// blocking thread of the tokio runtime.
    pub async fn read(&self, range: Range<u64>, bytes_max: Option<usize>) -> WalResult<Vec<LogEntry>> {
        let shared = &self.inner.shared;
        let bytes_max = bytes_max.unwrap_or(usize::MAX);
        let mut attempts = 0;
        let mut entries: Vec<LogEntry> = Vec::new();
        let mut bytes = 0;
        loop {
            shared.check_not_failed()?;
            let next = entries.last().map_or(range.start, |entry| entry.id.index + 1);
            let plan = shared.memory_log.lock().plan_read(&(next..range.end), bytes_max.saturating_sub(bytes));
            let (piece_entries, stale) = match plan {
                ReadPlan::Nothing => return Ok(entries),
                ReadPlan::Cached(piece_entries) => (piece_entries, false),
                ReadPlan::OnDisk { range, truncation_count } => {
                    let piece_bytes = bytes_max.saturating_sub(bytes).min(READ_PIECE_BYTES);
                    let piece_entries = self.read_from_disk(range, piece_bytes).await?;
                    // A read from disk is valid only if no truncation or purge has hit these entries meanwhile.
                    (piece_entries, shared.memory_log.lock().truncation_count != truncation_count)
                }
            };
            let first = piece_entries.first().map(|entry| entry.id.index);
            let gap = first != Some(next) && !entries.is_empty();
            if stale || gap || first.is_none() {
                attempts += 1;
                if attempts > READ_ATTEMPTS_MAX {
                    let source = Arc::new(io::Error::other("the log was cut each time it was read"));
                    return Err(WalError::Unreadable { index: next, source });
                }
                entries.clear();
                bytes = 0;
                continue;
            }
            for entry in piece_entries {
                // A piece may exceed `bytes_max`. The first entry is always returned.
                if bytes.saturating_add(entry.payload.len()) > bytes_max && !entries.is_empty() {
                    return Ok(entries);
                }
                bytes += entry.payload.len();
                entries.push(entry);
            }
            if bytes >= bytes_max {
                return Ok(entries);
            }
        }
    }

    /// Reads one piece of the log from disk, and decrypts it.
    async fn read_from_disk(&self, range: Range<u64>, bytes_max: usize) -> WalResult<Vec<LogEntry>> {
        let shared = self.inner.shared.clone();
        let index = range.start;
        let unreadable = move |source| WalError::Unreadable { index, source: Arc::new(source) };
        let read = move || {
            let engine = shared.engine.read().unwrap_or_else(PoisonError::into_inner);
            let records = engine.as_ref().ok_or(WalError::Closed)?.read(range.start, range.end, bytes_max);
            drop(engine);
            let mut entries = Vec::new();
            for record in records.map_err(unreadable)? {
                let index = record.requested.start;
                entries.extend(record.decrypt(&*shared.cipher).map_err(|source| WalError::Decrypt { index, source })?);
            }
            Ok(entries)
        };
        plantao_node_base::work::blocking(read).await.map_err(|error| unreadable(io::Error::other(error)))?
    }

    /// Bytes of the log's files; 0 once closed. Takes the engine's lock for a moment: for metrics, not for hot paths.
    pub fn disk_bytes(&self) -> u64 {
        let engine = self.inner.shared.engine.read().unwrap_or_else(PoisonError::into_inner);
        engine.as_ref().map_or(0, LogEngine::disk_bytes)
    }

    /// Waits until the log fails, and returns the error. The node must then stop. Cancel safe.
    pub async fn wait_for_failure(&self) -> WalError {
        let mut failure = self.inner.shared.failure.subscribe();
        let error = failure.wait_for(Option::is_some).await.ok().and_then(|error| error.clone());
        error.unwrap_or(WalError::Closed)
    }

    /// Syncs the queued writes, writes the watermark, and releases the files. Every later call fails.
    pub async fn close(&self) -> WalResult<()> {
        let (completion, receiver) = JobCompletion::with_receiver();
        self.inner.jobs.send(WalJob::Close { completion }).await.map_err(|_| self.stop_reason())?;
        receiver.await.unwrap_or(Err(WalError::Closed))
    }

    /// Updates the memory log and queues the matching disk job under one lock, so that memory and disk see the same order.
    async fn enqueue_job(&self, prepare: impl FnOnce(&mut MemoryLog) -> WalResult<WalJob>) -> WalResult<()> {
        let queue_slot = self.inner.jobs.reserve().await.map_err(|_| self.stop_reason())?;
        let mut memory_log = self.inner.shared.memory_log.lock();
        self.inner.shared.check_not_failed()?;
        let job = prepare(&mut memory_log)?;
        self.inner.shared.submit_job(memory_log, job, queue_slot);
        Ok(())
    }

    fn stop_reason(&self) -> WalError {
        self.inner.shared.check_not_failed().err().unwrap_or(WalError::Closed)
    }
}

/// Opens the watermark and the engine, and runs every check that the log must pass before the node trusts it.
fn open_and_verify(
    data: &DataDir,
    identity: LogIdentity,
    cipher: &dyn PayloadCipher,
    options: &WalOptions,
) -> OpenResult<(LogEngine, Watermark)> {
    let directory = data.log_dir();
    let has_log =
        LogEngine::has_files(&directory).map_err(|source| OpenWalError::Io { directory: directory.clone(), source })?;
    let watermark = match Watermark::open(&data.watermark_file()) {
        Ok(watermark) => watermark,
        Err(WatermarkError::Missing { .. }) if !has_log => return Err(OpenWalError::NeverCreated { directory }),
        Err(source @ (WatermarkError::Missing { .. } | WatermarkError::Damaged { .. })) => {
            return Err(OpenWalError::NoWatermark { directory, source });
        }
        Err(error) => return Err(OpenWalError::Watermark(error)),
    };
    if let Some(slot) = watermark.damaged_slot {
        tracing::warn!(slot, "one slot of the raft log's watermark is damaged, the other one is used");
    }
    let found = watermark.identity();
    if found != identity {
        return Err(OpenWalError::WrongIdentity { directory, expected: identity, found });
    }
    if !has_log {
        return Err(OpenWalError::LogMissing { directory, node: identity.node.get() });
    }
    let engine = open_engine(&directory, options)?;
    if !engine.has_no_gap() {
        return Err(OpenWalError::MissingEntries { directory });
    }
    check_watermark(&engine, &watermark, &directory)?;
    check_storage_key(&engine, cipher, &directory)?;
    Ok((engine, watermark))
}

/// Decrypts the last entry, so that a wrong storage key is detected at the start and not when a peer requests an old entry.
fn check_storage_key(engine: &LogEngine, cipher: &dyn PayloadCipher, directory: &Path) -> OpenResult<()> {
    let state = engine.state();
    let Some(last) = state.last.filter(|last| Some(*last) != state.purged) else { return Ok(()) };
    let records = engine.read(last.index, last.index.saturating_add(1), usize::MAX);
    for record in records.map_err(|source| damaged_log_error(directory, source))? {
        let index = record.requested.start;
        record.decrypt(cipher).map_err(|source| OpenWalError::Decrypt {
            directory: directory.into(),
            index,
            source,
        })?;
    }
    Ok(())
}

fn open_engine(directory: &Path, options: &WalOptions) -> OpenResult<LogEngine> {
    LogEngine::open(directory, options).map_err(|source| match source.kind() {
        io::ErrorKind::WouldBlock => OpenWalError::InUse { directory: directory.to_owned() },
        io::ErrorKind::PermissionDenied | io::ErrorKind::StorageFull | io::ErrorKind::ReadOnlyFilesystem => {
            OpenWalError::Io { directory: directory.to_owned(), source }
        }
        _ => damaged_log_error(directory, source),
    })
}

fn damaged_log_error(directory: &Path, source: io::Error) -> OpenWalError {
    OpenWalError::Damaged { directory: directory.to_owned(), survey: Box::default(), source }
}

/// Fails if the log is behind its watermark.
fn check_watermark(engine: &LogEngine, watermark: &Watermark, directory: &Path) -> OpenResult<()> {
    fn to_text(value: Option<impl fmt::Display>) -> Box<Text> {
        Box::new(value.map_or_else(|| Phrase("store-watermark-none").into(), |value| Text::from_display(&value)))
    }
    let node = watermark.identity().node.get();
    let behind = |what, mark, log| OpenWalError::BehindWatermark { directory: directory.into(), node, what, mark, log };
    let mark = watermark.position();
    let state = engine.state();
    if state.vote < mark.vote {
        return Err(behind(WatermarkField::Vote, to_text(mark.vote), to_text(state.vote)));
    }
    if state.purged < mark.purged {
        return Err(behind(WatermarkField::PurgedEntry, to_text(mark.purged), to_text(state.purged)));
    }
    if state.last < mark.last {
        return Err(behind(WatermarkField::LastEntry, to_text(mark.last), to_text(state.last)));
    }
    // The log must hold exactly the watermark's last entry, unless it was purged. A truncation lowers the watermark first.
    if let Some(last) = mark.last
        && state.purged.is_none_or(|purged| purged.index < last.index)
        && engine.id_at(last.index) != Some(last)
    {
        return Err(behind(WatermarkField::LastEntry, to_text(mark.last), to_text(engine.id_at(last.index))));
    }
    Ok(())
}
