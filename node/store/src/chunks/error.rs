//! Errors of the chunk directory, with one variant per decision of the caller. No error names a patient or an image: a chunk's id
//! is a digest of encrypted bytes.

use crate::storage::directory_lock::LockError;
use crate::storage::fs::FsError;
use plantao_node_types::ChunkId;
use plantao_text::{Phrase, text};
use std::io;

/// Why the chunk directory could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenStoreError {
    /// Part of the directory cannot be created, read or listed.
    #[error("{}", Phrase("store-chunks-directory"))]
    Directory(#[from] FsError),
    /// Another node has locked the directory. Two nodes on one directory would count one copy twice.
    #[error("{}", Phrase("store-chunks-lock"))]
    Lock(#[source] LockError),
}

/// Why a put failed. A failed put never leaves a partial file under the chunk's name, but may have quarantined a bad copy.
#[derive(Debug, thiserror::Error)]
pub enum PutError {
    /// The chunk is empty or too large.
    #[error("{}", text!("store-put-size", bytes_max, bytes))]
    Size { bytes: usize, bytes_max: usize },
    /// The bytes do not hash to the given chunk id.
    #[error("{}", text!("store-put-other-digest", id))]
    DigestMismatch { id: ChunkId },
    /// The disk is full, or its free space is reserved for the Raft log and the database. Nothing was stored, and the node keeps
    /// serving.
    #[error("{}", text!("store-put-full", free_bytes, reserve_bytes))]
    Full {
        free_bytes: u64,
        /// The free space that chunks must not use.
        reserve_bytes: u64,
    },
    /// The system cannot write the file.
    #[error("{}", text!("store-put-write", operation))]
    Write {
        /// The failed step, as a verb for the error message.
        operation: &'static str,
        source: io::Error,
    },
    /// This put's sync failed. The directory refuses all puts until the node restarts.
    #[error("{}", Phrase("store-chunks-sync"))]
    Sync(#[source] io::Error),
    /// An earlier sync failed, so cached pages may never reach the disk.
    #[error("{}", Phrase("store-put-poisoned"))]
    Poisoned,
    /// The chunk directory was removed while the node runs.
    #[error("{}", Phrase("store-put-directory-lost"))]
    DirectoryLost,
    /// The worker thread ended without a result. The chunk may or may not be stored, and a retry is safe.
    #[error("the worker that wrote the chunk was stopped")]
    Stopped,
}

/// The kind of damage in a bad copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ChunkFault {
    /// The file is empty or larger than a chunk.
    Length,
    /// The file does not hash to its name: it is corrupted, truncated or swapped.
    Digest,
    /// A directory, a link or a device has the chunk's name.
    NotAFile,
    /// Reading the file fails with a disk or permission error.
    Unreadable,
}

impl ChunkFault {
    /// All faults, in the order of their declaration.
    pub const ALL: [Self; 4] = [Self::Length, Self::Digest, Self::NotAFile, Self::Unreadable];

    /// One lowercase word, for metrics and reports.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Length => "length",
            Self::Digest => "digest",
            Self::NotAFile => "not_a_file",
            Self::Unreadable => "unreadable",
        }
    }
}

/// Why a chunk could not be read.
#[derive(Debug, thiserror::Error)]
pub enum GetError {
    /// This node has no copy.
    #[error("chunk {id} is not here")]
    Missing { id: ChunkId },
    /// The copy was bad and is quarantined, so repair will fetch the chunk again.
    #[error("the copy of chunk {id} was bad and is set aside")]
    Quarantined { id: ChunkId, fault: ChunkFault },
    /// A transient error, such as too many open files or no memory. The copy may be good, so the caller can retry.
    #[error("{}", text!("store-get-read", id))]
    Read { id: ChunkId, source: io::Error },
    /// The worker thread ended without a result.
    #[error("the worker that read the chunk was stopped")]
    Stopped,
}

impl GetError {
    /// Whether this node has no good copy, so that the caller must ask another node and repair has work to do.
    pub fn needs_other_copy(&self) -> bool {
        matches!(self, Self::Missing { .. } | Self::Quarantined { .. })
    }
}

/// Why a chunk was not removed.
#[derive(Debug, thiserror::Error)]
pub enum RemoveError {
    /// The system refused to remove the file.
    #[error("{}", text!("store-remove-remove", id))]
    Remove { id: ChunkId, source: io::Error },
    /// The file was deleted, but the deletion may not be durable.
    #[error("{}", Phrase("store-chunks-sync"))]
    Sync(#[source] io::Error),
    /// A sync failed earlier.
    #[error("nothing is removed since a sync failed; restart the node")]
    Poisoned,
    /// The worker thread ended without a result. A retry is safe.
    #[error("the worker that removed the chunk was stopped")]
    Stopped,
}
