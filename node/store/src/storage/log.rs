//! The Raft log as consensus sees it: either our log on disk, or one that the caller supplies. The simulation supplies
//! one that loses unsynced writes.

use super::wal::{EntryId, LogEntry, StoredVote, Wal, WalError, WalState};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use tokio::sync::oneshot;

/// A callback that is called once, with the result of the sync.
pub type SyncCallback = Box<dyn FnOnce(Result<(), WalError>) + Send>;

/// A log that the caller supplies. It gives the same guarantees as [`Wal`]: entries are readable when the call returns, each
/// `synced` callback runs after all earlier writes are synced, and no call blocks.
pub trait ExternalLog: Send + Sync + 'static {
    /// As [`Wal::state`].
    fn state(&self) -> WalState;

    /// As [`Wal::read`].
    ///
    /// # Errors
    /// An entry cannot be read.
    fn read(&self, range: Range<u64>, bytes_max: Option<usize>) -> Result<Vec<LogEntry>, WalError>;

    /// As [`Wal::append`].
    ///
    /// # Errors
    /// The entries do not follow the last one.
    fn append(&self, entries: Vec<LogEntry>, on_synced: SyncCallback) -> Result<(), WalError>;

    /// As [`Wal::save_vote`].
    ///
    /// # Errors
    /// The vote would go back.
    fn save_vote(&self, vote: StoredVote, on_synced: SyncCallback) -> Result<(), WalError>;

    /// As [`Wal::save_committed`].
    fn save_committed(&self, committed: EntryId);

    /// As [`Wal::truncate_after`].
    fn truncate_after(&self, last_kept: Option<EntryId>);

    /// As [`Wal::purge`].
    fn purge(&self, upto: EntryId);
}

/// A handle to the open Raft log. Cheap to clone.
#[derive(Clone, derive_more::From)]
pub enum RaftLog {
    /// The log on disk.
    #[from]
    Wal(Wal),
    /// A log that the caller supplies, as the simulation does.
    External(Arc<dyn ExternalLog>),
}

impl fmt::Debug for RaftLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Log").field(&self.state()).finish()
    }
}

impl RaftLog {
    /// As [`Wal::state`].
    pub fn state(&self) -> WalState {
        match self {
            Self::Wal(wal) => wal.state(),
            Self::External(log) => log.state(),
        }
    }

    /// As [`Wal::read`].
    pub async fn read(&self, range: Range<u64>, bytes_max: Option<usize>) -> Result<Vec<LogEntry>, WalError> {
        match self {
            Self::Wal(wal) => wal.read(range, bytes_max).await,
            Self::External(log) => log.read(range, bytes_max),
        }
    }

    /// As [`Wal::append`].
    pub async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_synced: impl FnOnce(Result<(), WalError>) + Send + 'static,
    ) -> Result<(), WalError> {
        match self {
            Self::Wal(wal) => wal.append(entries, on_synced).await,
            Self::External(log) => log.append(entries, Box::new(on_synced)),
        }
    }

    /// As [`Wal::save_vote`].
    pub async fn save_vote(&self, vote: StoredVote) -> Result<(), WalError> {
        match self {
            Self::Wal(wal) => wal.save_vote(vote).await,
            Self::External(log) => {
                let (sender, receiver) = oneshot::channel();
                log.save_vote(vote, Box::new(move |outcome| drop(sender.send(outcome))))?;
                receiver.await.unwrap_or(Err(WalError::Closed))
            }
        }
    }

    /// As [`Wal::save_committed`].
    pub fn save_committed(&self, committed: Option<EntryId>) {
        match (self, committed) {
            (Self::Wal(wal), committed) => wal.save_committed(committed),
            (Self::External(log), Some(committed)) => log.save_committed(committed),
            (Self::External(_), None) => {}
        }
    }

    /// As [`Wal::truncate_after`].
    pub async fn truncate_after(&self, last_kept: Option<EntryId>) -> Result<(), WalError> {
        match self {
            Self::Wal(wal) => return wal.truncate_after(last_kept).await,
            Self::External(log) => log.truncate_after(last_kept),
        }
        Ok(())
    }

    /// As [`Wal::purge`].
    pub async fn purge(&self, upto: EntryId) -> Result<(), WalError> {
        match self {
            Self::Wal(wal) => return wal.purge(upto).await,
            Self::External(log) => log.purge(upto),
        }
        Ok(())
    }

    /// As [`Wal::start_new_file`]. A supplied log has no files.
    pub async fn start_new_file(&self) -> Result<(), WalError> {
        match self {
            Self::Wal(wal) => wal.start_new_file().await,
            Self::External(_) => Ok(()),
        }
    }

    /// Waits until the log fails, and returns the error. The node must then stop. Cancel safe.
    pub async fn wait_for_failure(&self) -> WalError {
        match self {
            Self::Wal(wal) => wal.wait_for_failure().await,
            Self::External(_) => std::future::pending().await,
        }
    }

    /// As [`Wal::close`].
    pub async fn close(&self) -> Result<(), WalError> {
        match self {
            Self::Wal(wal) => wal.close().await,
            Self::External(_) => Ok(()),
        }
    }
}
