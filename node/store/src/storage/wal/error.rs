//! The errors of the log, and what an operator should do about each.

use crate::storage::wal::payload_cipher::PayloadDecryptError;
use crate::storage::wal::watermark::{LogIdentity, WatermarkError};
use plantao_text::text;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use super::{DamageReport, PAYLOAD_BYTES_MAX};
use crate::storage::fs::FsError;

/// Why a call to the log failed. Every variant except [`OutOfOrder`](Self::OutOfOrder), [`VoteGoesBack`](Self::VoteGoesBack) and
/// [`TooLarge`](Self::TooLarge) means that the node must stop.
#[derive(Clone, Debug, thiserror::Error)]
pub enum WalError {
    /// A write or sync failed, and the log accepts no more writes.
    #[error("a write or sync of the raft log failed, so the log has stopped")]
    Failed { source: Arc<io::Error> },
    /// The watermark could not be written, and the log must not continue without it.
    #[error("the watermark of the raft log could not be written, so the log has stopped")]
    Watermark { source: Arc<WatermarkError> },
    #[error("the raft log is closed")]
    Closed,
    /// An appended entry does not follow the last one. Nothing was appended.
    #[error("entry {found} was appended where entry {expected} must follow")]
    OutOfOrder { expected: u64, found: u64 },
    /// The vote is lower than the saved vote. Nothing was saved.
    #[error("a vote was to be replaced by an earlier one")]
    VoteGoesBack,
    /// A payload exceeds the size limit. Nothing was appended.
    #[error("the payload of entry {index} has {bytes} bytes, of at most {PAYLOAD_BYTES_MAX}")]
    TooLarge { index: u64, bytes: usize },
    /// An entry fails to decrypt: it is damaged, or the storage key is wrong.
    #[error("entry {index} of the raft log does not open")]
    Decrypt { index: u64, source: PayloadDecryptError },
    /// An entry that the log should hold is missing or unreadable.
    #[error("entry {index} of the raft log cannot be read")]
    Unreadable {
        /// The index of the first unreadable entry.
        index: u64,
        source: Arc<io::Error>,
    },
}

/// Why the log could not be opened. Only [`InUse`](Self::InUse) and [`File`](Self::File) can be transient. Otherwise the node
/// must rejoin under a new id, which `plantaod join` gives it.
#[derive(Debug, thiserror::Error)]
pub enum OpenWalError {
    /// A log, or its watermark, is there already.
    #[error("the raft log in {directory} already exists and has been used")]
    Exists { directory: PathBuf },
    /// The watermark is there, the log is not: the disk was wiped or replaced.
    #[error(
        "the raft log in {directory} is gone, while the watermark says that node {node} had one: it may have promised \
         entries and votes that it no longer knows, so it must never vote again under this id; remove node {node} from \
         the cluster and join with an empty data directory under a fresh id"
    )]
    LogMissing { directory: PathBuf, node: u64 },
    /// Neither the log nor the watermark exists. For a node that has an identity, this means a wiped disk.
    #[error(
        "there is neither a raft log in {directory} nor a watermark: if this node was ever part of a cluster, its disk \
         was wiped, and it must join with an empty data directory under a fresh id"
    )]
    NeverCreated { directory: PathBuf },
    /// The log exists, but its watermark is missing or damaged.
    #[error("{}", text!("store-open-wal-no-watermark", directory))]
    NoWatermark { directory: PathBuf, source: WatermarkError },
    /// The files belong to another node or cluster.
    #[error(
        "the raft log in {directory} belongs to node {} of cluster {}, not to node {} of cluster {}: the data \
         directory is another node's", found.node, found.cluster, expected.node, expected.cluster
    )]
    WrongIdentity {
        directory: PathBuf,
        /// This node's identity.
        expected: LogIdentity,
        /// The identity in the watermark.
        found: LogIdentity,
    },
    /// The log has lost data that the node acknowledged.
    #[error(
        "the raft log in {directory} is behind its watermark: {what} was {}, and is {}; what node {node} had promised \
         to the cluster is lost, so it must never vote again under this id; remove node {node} from the cluster and \
         join with an empty data directory under a fresh id",
        mark.as_deref().unwrap_or("none"),
        log.as_deref().unwrap_or("none")
    )]
    BehindWatermark {
        directory: PathBuf,
        node: u64,
        /// The value in which the log is behind.
        what: WatermarkField,
        /// The value in the watermark.
        mark: Option<String>,
        /// The value in the log.
        log: Option<String>,
    },
    /// The log is corrupt, and not merely torn at its end.
    #[error(
        "the raft log in {directory} is damaged, and not only at its end as by a crash{survey}: the node must not vote \
         with it; remove it from the cluster and join with an empty data directory under a fresh id"
    )]
    Damaged {
        directory: PathBuf,
        /// Lists the entries that are still intact.
        survey: Box<DamageReport>,
        source: io::Error,
    },
    /// Entries are missing at the start or in the middle of the log.
    #[error(
        "the raft log in {directory} lacks entries before its last one: a file of it is gone; the node must not vote \
         with it; remove it from the cluster and join with an empty data directory under a fresh id"
    )]
    MissingEntries { directory: PathBuf },
    /// The log is intact, but was encrypted with another storage key.
    #[error("entry {index} of the raft log in {directory} does not open: is this the storage key of this node?")]
    Decrypt {
        directory: PathBuf,
        /// The entry that failed to decrypt.
        index: u64,
        source: PayloadDecryptError,
    },
    /// Another process has the log open.
    #[error("the raft log in {directory} is in use by another process")]
    InUse { directory: PathBuf },
    /// A file cannot be used.
    #[error("cannot use the files of the raft log")]
    File(#[from] FsError),
    /// The watermark cannot be used.
    #[error("cannot use the watermark of the raft log")]
    Watermark(#[source] WatermarkError),
    /// The directory cannot be read, or a thread cannot be started.
    #[error("{}", text!("store-open-wal-io", directory))]
    Io { directory: PathBuf, source: io::Error },
}

/// The values in the watermark that the log must have reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug, derive_more::Display)]
pub enum WatermarkField {
    /// The last synced entry.
    #[display("the last entry")]
    LastEntry,
    /// The last purged entry.
    #[display("the last purged entry")]
    PurgedEntry,
    #[display("the vote")]
    Vote,
}
