//! The journal of reads. The node writes an entry to its disk before it answers the read.
//!
//! ```text
//! note ──► queue ──► writer thread: many entries, one write, one fdatasync ──► answers go out
//!                          │ segments journal/<first sequence>.seg
//! submitter ◄──────────────┘ NoteReads of at most 256 entries ──► the replicated trail ──► old segments removed
//! ```
//! Entries are sealed with the node's storage key. The trail drops duplicates by (node, journal, sequence), so
//! resending a batch is harmless. If the journal directory is lost, the new one gets a new id, so sequences never
//! repeat.

pub mod segment;
mod writer;

use crate::crypto::JournalSeal;
use plantao_domain::audit::ReadNote;
use plantao_domain::{Actor, ClusterTime, JournalId, PatientId, audit::Object};
use plantao_message::Phrase;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{mpsc, oneshot, watch};

pub use segment::{Cut, JournalError};

/// Entries that may wait for the writer.
const QUEUE_MAX: usize = 4096;

/// A read that is to be noted; the journal adds the sequence.
#[derive(Clone, Debug)]
pub struct Read {
    pub actor: Actor,
    pub at: ClusterTime,
    pub object: Object,
    pub patient: Option<PatientId>,
    /// Which version the answer shows; `None`: the read is refused.
    pub shown: Option<u32>,
}

/// Why a read cannot be noted: it must not be answered then.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NoteError {
    /// The reserve is used up: the log took nothing for too long.
    #[error("{}", Phrase("store-note-full"))]
    Full,
    /// The disk failed; the node must stop.
    #[error("{}", Phrase("server-read-audit-journal-cannot-written"))]
    Broken,
}

/// How far the journal is written and submitted.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Backlog {
    /// Last sequence on disk.
    pub written: u64,
    /// Last sequence that the trail has.
    pub submitted: u64,
    /// Whether a write or a sync failed.
    pub broken: bool,
}

impl Backlog {
    /// Entries that the trail does not have yet.
    pub const fn waiting(&self) -> u64 {
        self.written.saturating_sub(self.submitted)
    }
}

/// Where a journal is and how it seals.
pub struct Options {
    /// `DataDir::journal`.
    pub directory: PathBuf,
    /// Bytes of segments at which notes are refused.
    pub bytes_max: u64,
    /// A new journal's id, used when the directory has none.
    pub fresh_id: JournalId,
    /// Makes the sealing once the id is known.
    pub seal: Box<dyn FnOnce(JournalId) -> JournalSeal + Send>,
}

/// The journal; cheap to clone.
#[derive(Clone)]
pub struct Journal {
    id: JournalId,
    queue: mpsc::Sender<writer::Request>,
    backlog: watch::Receiver<Backlog>,
    shared: Arc<Mutex<segment::Segments>>,
    submitted: Arc<watch::Sender<Backlog>>,
}

impl Journal {
    /// Opens the directory, reads back what the trail may lack, and starts the writer.
    ///
    /// # Errors
    /// See [`JournalError`]. A torn last entry is dropped: its answer never left.
    pub fn open(options: Options) -> Result<Self, JournalError> {
        let (id, segments) =
            segment::Segments::open(options.directory, options.fresh_id, options.bytes_max, options.seal)?;
        let start = Backlog { written: segments.last(), submitted: segments.first().saturating_sub(1), broken: false };
        let (backlog_sender, backlog) = watch::channel(start);
        let shared = Arc::new(Mutex::new(segments));
        let submitted = Arc::new(backlog_sender);
        let (queue, requests) = mpsc::channel(QUEUE_MAX);
        writer::start(Arc::clone(&shared), Arc::clone(&submitted), requests).map_err(JournalError::Thread)?;
        Ok(Self { id, queue, backlog, shared, submitted })
    }

    /// What a start could not keep of its end.
    pub fn cut(&self) -> Option<Cut> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner).cut()
    }

    pub fn id(&self) -> JournalId {
        self.id
    }

    /// Returns when the entry is synced. Not cancel safe in the sense that the entry may be written all the same, which is
    /// harmless: a note of an answer that never left.
    ///
    /// # Errors
    /// See [`NoteError`]: the read must be refused.
    pub async fn note(&self, read: Read) -> Result<(), NoteError> {
        let (answer, synced) = oneshot::channel();
        self.queue.send(writer::Request { read, answer }).await.map_err(|_| NoteError::Broken)?;
        synced.await.map_err(|_| NoteError::Broken)?
    }

    /// The state, and each change of it.
    pub fn backlog(&self) -> watch::Receiver<Backlog> {
        self.backlog.clone()
    }

    /// At most `limit` entries after `sequence`, in order.
    ///
    /// # Errors
    /// See [`JournalError`].
    pub fn after(&self, sequence: u64, limit: usize) -> Result<Vec<ReadNote>, JournalError> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner).after(sequence, limit)
    }

    /// The trail has everything up to `sequence`: segments that end there are removed.
    ///
    /// # Errors
    /// See [`JournalError`].
    pub fn forget_through(&self, sequence: u64) -> Result<(), JournalError> {
        let removed = self.shared.lock().unwrap_or_else(PoisonError::into_inner).forget_through(sequence);
        self.submitted.send_modify(|backlog| backlog.submitted = backlog.submitted.max(sequence));
        removed
    }

    /// The trail knows this journal up to `sequence`. To be said before anything is submitted: if the disk lost a part of that, what
    /// was noted since the start moves behind it. Blocks.
    ///
    /// # Errors
    /// See [`JournalError`].
    pub fn continue_after(&self, sequence: u64) -> Result<(), JournalError> {
        // The writer tells of what it wrote after it gave the lock back, so the larger number stands.
        let mut segments = self.shared.lock().unwrap_or_else(PoisonError::into_inner);
        segments.continue_after(sequence)?;
        self.submitted.send_modify(|backlog| {
            backlog.submitted = backlog.submitted.max(sequence);
            backlog.written = backlog.written.max(segments.last());
        });
        Ok(())
    }
}

#[cfg(test)]
mod tests;
