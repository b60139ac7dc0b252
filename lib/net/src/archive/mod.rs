//! The files of an archive, which anyone can verify and copy without a key. The node defines their content.
//!
//! ```text
//! PLACE/archive/node-1-3fa9c2d1/       a series: what one node archived
//!           heads/N-TIME.sha256, .sig  signed; names the lists. Written last, so a series is whole or as before
//!           lists/DIGEST.sha256        names the files below
//!           snapshots/ log/ keys/ revoked/
//!           spare/                     heads and lists once more: one bad sector must not cost all files
//!       chunks/3f/3fa9…                encrypted chunks of images, named by their digest
//!       outbox/                        encrypted provisional work that the cluster lacks; no head names it
//!       sums/                          a checksum for each file of a disk that no list names
//! ```
//! A location is a node's data directory, a removable disk or a bucket. No file ever changes (docs/decisions/storage.md).

mod backend;
mod format;

use plantao_text::{Phrase, Text, text};

mod bucket;
mod bucket_warning;
mod chunk_lists;
mod chunk_pruning;
mod copy;
mod copy_id;
mod disk;
mod label;
mod location;
mod reread_schedule;
mod survey;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod timeline_tests;
mod unlisted;
pub mod verify;

pub use backend::{ByteProgress, FileMetadata};
pub use bucket_warning::BucketWarning;
pub use chunk_pruning::{ChunkCountAndBytes, ChunkPruning, ChunkTotals, UNREFERENCED_DAYS_MIN};
pub use copy::{ArchiveCopy, BackupProgress, OtherTimelinePolicy};
pub use format::catalog::{Catalog, RestorablePeriod, restorable_periods};
pub use format::erasures::{ErasedKey, ErasureList};
pub use format::head::{ArchiveHead, ArchiveWritePermit, SignedArchivePermit};
pub use format::lineage::{Fork, TimelineId};
pub use format::name::{COPY_ID_FILE, FileKind, FileName, chunk_path, parse_chunk_path};
pub use format::signature::{ArchiveSigner, PublicKey};
pub use format::source::ArchiveSource;
pub use format::sums::{Digest, sha256};
pub use format::timeline::{RestoreGap, Timeline, TimelineChoiceError, Timelines};
pub use label::BackupCopyLabel;
pub use location::{ArchiveLocation, enclosing_copy_folder, is_bucket_url};
pub use reread_schedule::RecheckDepth;
pub use survey::{SeriesListing, is_read_by_a_restore};
pub use verify::{CopyVerification, verify};

/// The size limit of an archive file, which lets each file be read, verified and written as a whole.
pub const FILE_BYTES_MAX: u64 = 8 << 20;
/// Pruning keeps at least this many days of history.
pub const KEPT_DAYS_MIN: u32 = 30;
/// Milliseconds of a day.
pub const DAY_MS: i64 = 86_400_000;

/// Why an archive cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The disk or the bucket failed.
    #[error("{}", text!("client-archive-io", path))]
    Io {
        /// The path of the file, the directory or the bucket.
        path: String,
        /// The error from the operating system or the S3 server.
        source: std::io::Error,
    },
    /// A file does not match the signed lists.
    #[error("{}", text!("client-archive-damaged", path))]
    Damaged {
        /// The file's path, relative to the directory or bucket.
        path: String,
    },
    /// A file that was read back differs from what was written.
    #[error("{}", text!("client-archive-not-kept", path))]
    NotKept {
        /// The path of the file.
        path: String,
    },
    /// The files are intact, but a trial restore from them failed.
    #[error("{finding}")]
    TrialFailed {
        /// The reason that the drill gives.
        finding: Text,
    },
    /// The location holds files of another cluster. Files of two clusters are never mixed.
    #[error("{}", text!("client-archive-foreign", location))]
    Foreign {
        /// Directory or bucket.
        location: String,
    },
    /// The location holds another timeline, so a restore from it would not give the cluster's state.
    #[error("{}", text!("client-archive-other-history", location))]
    OtherTimeline {
        /// Directory or bucket.
        location: String,
        /// The timelines that the cluster's timeline does not continue.
        timelines: Vec<Timeline>,
    },
    /// A node or its archive was rolled back, so the node's files cannot continue the files in the location.
    #[error("{}", text!("client-archive-rewound", location))]
    Rewound {
        /// Directory or bucket.
        location: String,
    },
    /// The directory or bucket has no archive head.
    #[error("{}", text!("client-archive-empty", location))]
    Empty {
        /// Directory or bucket.
        location: String,
    },
    /// The directory has no archive head, but a subfolder or a parent folder holds a copy.
    #[error("{}", text!("client-archive-wrong-folder", location, folder))]
    WrongFolder {
        /// The directory.
        location: String,
        /// The directory that holds the copy.
        folder: String,
    },
    /// Another program is writing to the directory.
    #[error("{}", text!("client-archive-in-use", location))]
    InUse {
        /// The directory.
        location: String,
    },
    /// The directory or bucket is unsuitable, for a reason that the operator must fix first.
    #[error("{}", text!("client-archive-unfit", location))]
    UnsuitableLocation {
        /// Directory or bucket.
        location: String,
        /// The reason why the location cannot hold a copy.
        #[source]
        why: UnsuitableLocation,
    },
    /// The call to the node that supplies the files failed.
    #[error(transparent)]
    Node(Box<dyn std::error::Error + Send + Sync>),
    /// The operating system gave no randomness for the id of a copy.
    #[error("{}", plantao_text::Phrase("client-src-randomness"))]
    Randomness(#[source] getrandom::Error),
}

impl Error {
    fn unsuitable(location: impl ToString, why: UnsuitableLocation) -> Self {
        Self::UnsuitableLocation { location: location.to_string(), why }
    }
}

/// Why a location cannot hold a copy.
#[derive(Debug, thiserror::Error)]
pub enum UnsuitableLocation {
    #[error("{}", Phrase("client-unfit-data-directory"))]
    DataDirectory,
    #[error("{}", Phrase("client-unfit-unplugged"))]
    Unplugged,
    #[error("{}", Phrase("client-unfit-fat"))]
    Fat,
    #[error("{}", Phrase("client-unfit-no-credentials"))]
    NoCredentials,
    #[error("{}", Phrase("client-unfit-no-object-lock"))]
    NoObjectLock,
    #[error("{}", Phrase("client-unfit-cold-storage"))]
    ColdStorage,
    #[error("{}", Phrase("client-unfit-never-forgets"))]
    NeverForgets,
    #[error("{}", Phrase("client-unfit-notes-outdated"))]
    NotesOutdated,
}
