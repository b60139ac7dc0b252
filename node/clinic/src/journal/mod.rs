//! The audit journal of reads. The node writes an entry, called a note, to its disk before it answers the read.
//!
//! ```text
//! note ──► queue ──► writer thread: many entries, one write, one fdatasync ──► answers go out
//!                          │ segments journal/<first sequence>.seg
//! submitter ◄──────────────┘ NoteReads of at most 256 entries ──► the audit trail ──► old segments removed
//! ```
//! Entries are encrypted with the node's storage key. The replicated audit trail drops duplicates by (node, journal, sequence),
//! so resending a batch is harmless. If the journal directory is lost, the new journal gets a new id, so sequences never repeat.

pub mod segment;
mod writer;

use plantao_node_rules::clinic::audit::{Object, ReadNote};
use plantao_node_rules::{Actor, ClusterTime, JournalId, PatientId};
use plantao_node_store::crypto::JournalCipher;
use plantao_text::Phrase;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{mpsc, oneshot, watch};

pub use segment::{JournalError, TruncatedTail};

/// Maximum number of entries that wait for the writer.
const QUEUE_MAX: usize = 4096;

/// A read to record. The journal assigns its sequence number.
#[derive(Clone, Debug)]
pub struct ReadEvent {
    pub actor: Actor,
    pub at: ClusterTime,
    pub object: Object,
    pub patient: Option<PatientId>,
    /// The version that the response shows, or `None` if the read is refused.
    pub shown: Option<u32>,
}

/// Why a read cannot be recorded. The node must then refuse the read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum JournalWriteError {
    /// The journal has reached its size limit, because the Raft log has accepted no entries for too long.
    #[error("{}", Phrase("store-note-full"))]
    Full,
    /// The disk failed; the node must stop.
    #[error("{}", Phrase("server-read-audit-journal-cannot-written"))]
    Broken,
}

/// How far the journal is written and submitted.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct JournalProgress {
    /// Last sequence on disk.
    pub written: u64,
    /// Last sequence that the audit trail has.
    pub submitted: u64,
    /// Whether a write or a sync failed.
    pub broken: bool,
}

impl JournalProgress {
    /// Returns the number of entries that the audit trail does not have yet.
    pub const fn unsubmitted_count(&self) -> u64 {
        self.written.saturating_sub(self.submitted)
    }
}

/// The location, size limit and encryption of a journal.
pub struct JournalOptions {
    /// The path that `DataDir::journal_dir` returns.
    pub directory: PathBuf,
    /// The journal refuses new entries once its segments reach this size.
    pub bytes_max: u64,
    /// A new journal's id, used when the directory has none.
    pub fresh_id: JournalId,
    /// Creates the journal's cipher once the journal's id is known.
    pub cipher: Box<dyn FnOnce(JournalId) -> JournalCipher + Send>,
}

/// A handle to the journal. Cheap to clone.
#[derive(Clone)]
pub struct Journal {
    id: JournalId,
    queue: mpsc::Sender<writer::WriteRequest>,
    progress: watch::Receiver<JournalProgress>,
    shared: Arc<Mutex<segment::Segments>>,
    submitted: Arc<watch::Sender<JournalProgress>>,
}

impl Journal {
    /// Opens the directory, loads the entries that the audit trail may lack, and starts the writer.
    ///
    /// # Errors
    /// See [`JournalError`]. A torn last entry is dropped, because its read was never answered.
    pub fn open(options: JournalOptions) -> Result<Self, JournalError> {
        let (id, segments) =
            segment::Segments::open(options.directory, options.fresh_id, options.bytes_max, options.cipher)?;
        let start = JournalProgress {
            written: segments.last_sequence(),
            submitted: segments.first_sequence().saturating_sub(1),
            broken: false,
        };
        let (backlog_sender, progress) = watch::channel(start);
        let shared = Arc::new(Mutex::new(segments));
        let submitted = Arc::new(backlog_sender);
        let (queue, requests) = mpsc::channel(QUEUE_MAX);
        writer::start_writer(Arc::clone(&shared), Arc::clone(&submitted), requests).map_err(JournalError::Thread)?;
        Ok(Self { id, queue, progress, shared, submitted })
    }

    /// Describes the damaged tail that was truncated when the journal was opened, if any.
    pub fn truncated_tail(&self) -> Option<TruncatedTail> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner).truncated_tail()
    }

    pub fn id(&self) -> JournalId {
        self.id
    }

    /// Records a read, and returns when the entry is synced. A cancelled call may still write the entry. That is harmless: the
    /// journal then records a read that was never answered.
    ///
    /// # Errors
    /// See [`JournalWriteError`]: the read must be refused.
    pub async fn record_read(&self, read: ReadEvent) -> Result<(), JournalWriteError> {
        let (answer, synced) = oneshot::channel();
        self.queue.send(writer::WriteRequest { read, answer }).await.map_err(|_| JournalWriteError::Broken)?;
        synced.await.map_err(|_| JournalWriteError::Broken)?
    }

    /// Subscribes to the journal's progress.
    pub fn watch_progress(&self) -> watch::Receiver<JournalProgress> {
        self.progress.clone()
    }

    /// Returns at most `limit` entries after `sequence`, in order.
    ///
    /// # Errors
    /// See [`JournalError`].
    pub fn entries_after(&self, sequence: u64, limit: usize) -> Result<Vec<ReadNote>, JournalError> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner).entries_after(sequence, limit)
    }

    /// Records that the audit trail has every entry up to `sequence`, and deletes the segments that it fully covers.
    ///
    /// # Errors
    /// See [`JournalError`].
    pub fn mark_submitted_through(&self, sequence: u64) -> Result<(), JournalError> {
        let removed = self.shared.lock().unwrap_or_else(PoisonError::into_inner).remove_segments_through(sequence);
        self.submitted.send_modify(|progress| progress.submitted = progress.submitted.max(sequence));
        removed
    }

    /// Reconciles the journal with the audit trail, which has its entries up to `sequence`. Call this before submitting anything.
    /// If the disk lost some of those entries, the entries written since the start are renumbered to follow `sequence`. Blocks.
    ///
    /// # Errors
    /// See [`JournalError`].
    pub fn reconcile_with_audit_trail(&self, sequence: u64) -> Result<(), JournalError> {
        // The writer publishes its progress after it releases the lock, so both sides keep the larger number.
        let mut segments = self.shared.lock().unwrap_or_else(PoisonError::into_inner);
        segments.renumber_after(sequence)?;
        self.submitted.send_modify(|progress| {
            progress.submitted = progress.submitted.max(sequence);
            progress.written = progress.written.max(segments.last_sequence());
        });
        Ok(())
    }
}

#[cfg(test)]
mod tests;
