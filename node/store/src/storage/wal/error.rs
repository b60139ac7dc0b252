//! The errors of the log, and what an operator should do about each.

use crate::storage::wal::payload_cipher::PayloadDecryptError;
use crate::storage::wal::watermark::{LogIdentity, WatermarkError};
use plantao_text::{Phrase, Text, text};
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
    #[error("{}", Phrase("store-wal-failed"))]
    Failed { source: Arc<io::Error> },
    /// The watermark could not be written, and the log must not continue without it.
    #[error("{}", Phrase("store-wal-watermark"))]
    Watermark { source: Arc<WatermarkError> },
    #[error("{}", Phrase("store-wal-closed"))]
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
    #[error("{}", text!("store-wal-decrypt", index))]
    Decrypt { index: u64, source: PayloadDecryptError },
    /// An entry that the log should hold is missing or unreadable.
    #[error("{}", text!("store-wal-unreadable", index))]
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
    #[error("{}", text!("store-open-wal-exists", directory))]
    Exists { directory: PathBuf },
    /// The watermark is there, the log is not: the disk was wiped or replaced.
    #[error("{}", text!("store-open-wal-missing", directory, node))]
    LogMissing { directory: PathBuf, node: u64 },
    /// Neither the log nor the watermark exists. For a node that has an identity, this means a wiped disk.
    #[error("{}", text!("store-open-wal-never-created", directory))]
    NeverCreated { directory: PathBuf },
    /// The log exists, but its watermark is missing or damaged.
    #[error("{}", text!("store-open-wal-no-watermark", directory))]
    NoWatermark { directory: PathBuf, source: WatermarkError },
    /// The files belong to another node or cluster.
    #[error(
        "{}",
        text!(
            "store-open-wal-wrong-identity",
            directory,
            node = found.node,
            cluster = found.cluster,
            own_node = expected.node,
            own_cluster = expected.cluster
        )
    )]
    WrongIdentity {
        directory: PathBuf,
        /// This node's identity.
        expected: LogIdentity,
        /// The identity in the watermark.
        found: LogIdentity,
    },
    /// The log has lost data that the node acknowledged.
    #[error("{}", text!("store-open-wal-behind", directory, what, mark, log, node))]
    BehindWatermark {
        directory: PathBuf,
        node: u64,
        /// The value in which the log is behind.
        what: WatermarkField,
        /// The value in the watermark.
        mark: Box<Text>,
        /// The value in the log.
        log: Box<Text>,
    },
    /// The log is corrupt, and not merely torn at its end.
    #[error("{}", text!("store-open-wal-damaged", directory, survey))]
    Damaged {
        directory: PathBuf,
        /// Lists the entries that are still intact.
        survey: Box<DamageReport>,
        source: io::Error,
    },
    /// Entries are missing at the start or in the middle of the log.
    #[error("{}", text!("store-open-wal-missing-entries", directory))]
    MissingEntries { directory: PathBuf },
    /// The log is intact, but was encrypted with another storage key.
    #[error("{}", text!("store-open-wal-decrypt", index, directory))]
    Decrypt {
        directory: PathBuf,
        /// The entry that failed to decrypt.
        index: u64,
        source: PayloadDecryptError,
    },
    /// Another process has the log open.
    #[error("{}", text!("store-open-wal-in-use", directory))]
    InUse { directory: PathBuf },
    /// A file cannot be used.
    #[error("{}", Phrase("store-open-wal-file"))]
    File(#[from] FsError),
    /// The watermark cannot be used.
    #[error("{}", Phrase("store-open-wal-watermark"))]
    Watermark(#[source] WatermarkError),
    /// The directory cannot be read, or a thread cannot be started.
    #[error("{}", text!("store-open-wal-io", directory))]
    Io { directory: PathBuf, source: io::Error },
}

/// The values in the watermark that the log must have reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug, derive_more::Display)]
pub enum WatermarkField {
    /// The last synced entry.
    #[display("{}", Phrase("store-watermark-last-entry"))]
    LastEntry,
    /// The last purged entry.
    #[display("{}", Phrase("store-watermark-purged-entry"))]
    PurgedEntry,
    #[display("{}", Phrase("store-watermark-vote"))]
    Vote,
}
