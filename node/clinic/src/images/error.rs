//! Errors of uploading and reading images. The gRPC service turns them into gRPC statuses.

use crate::pipeline;
use plantao_node_rules::{Rejection, ViewFault};
use plantao_node_store::chunks::ContentType;
use plantao_node_store::chunks::content_type::describe_detected_type;
use plantao_text::{Phrase, code, text};

pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// Why an upload or a read failed. Each variant calls for a different reaction from the caller.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An error that any request can have: permissions, validation, keys or the log.
    #[error(transparent)]
    Request(#[from] pipeline::Error),
    /// A chunk arrived while earlier chunks are still missing.
    #[error("{}", text!("code-CHUNK_OUT_OF_ORDER.detail", sequence, next))]
    ChunkOutOfOrder {
        /// The number of the chunk that arrived.
        sequence: u32,
        /// The number of the first missing chunk.
        next: u32,
    },
    /// A chunk has the wrong length.
    #[error("{}", text!("code-CHUNK_LENGTH.detail", sequence, bytes, expected))]
    ChunkLength {
        sequence: u32,
        /// The length that arrived.
        bytes: usize,
        /// The length that the chunk's position requires; 0 beyond the end of the file.
        expected: usize,
    },
    /// The chunk was sent before, with different content.
    #[error("{}", text!("code-OTHER_BYTES.detail", sequence))]
    ChunkDiffers { sequence: u32 },
    /// The file's first bytes do not match its declared type.
    #[error("{}", text!("code-OTHER_TYPE.detail", declared, found = describe_detected_type(*found)))]
    TypeMismatch {
        declared: ContentType,
        /// The detected type; `None` if it is not an accepted type.
        found: Option<ContentType>,
    },
    /// A document is a photograph. As a document, a photograph of a patient would bypass the consent check.
    #[error("{}", Phrase("code-FILE_IS_PICTURE"))]
    Photograph,
    /// The file's SHA-256 differs from the declared digest.
    #[error("{}", Phrase("code-OTHER_DIGEST"))]
    DigestMismatch,
    /// The size given at the end of the upload differs from the declared size.
    #[error("{}", text!("code-OTHER_SIZE.detail", said, declared))]
    SizeMismatch {
        /// The size given at the end.
        said: u64,
        /// The size declared at the beginning.
        declared: u64,
    },
    /// The client finished the upload before it sent the last chunk.
    #[error("{}", text!("code-UPLOAD_INCOMPLETE.detail", next, chunks))]
    Incomplete {
        /// The number of chunks received.
        next: u32,
        /// The total number of chunks.
        chunks: u32,
    },
    /// Another call for the same upload took over.
    #[error("{}", Phrase("code-UPLOAD_TAKEN_OVER"))]
    Superseded,
    /// This node currently has no usable chunk directory.
    #[error("{}", Phrase("code-CANNOT_STORE_IMAGES"))]
    NoStore,
    /// The disk of this node's chunk directory is full.
    #[error("{}", Phrase("code-CHUNK_DISK_FULL"))]
    Full,
    /// This node is at its limit of concurrent uploads or reads.
    #[error("{}", Phrase("code-TOO_MANY_TRANSFERS"))]
    Busy,
    /// No node that has a part of the image answers with good bytes.
    #[error("{}", Phrase("code-NO_GOOD_COPY"))]
    NoCopy,
    /// A restore has left a part of the image on the backup. A retry does not help.
    #[error("{}", Phrase("code-NOT_RESTORED"))]
    NotRestored,
    /// The rules block reading the image.
    #[error("{0}")]
    Blocked(Rejection),
    /// The cluster would reject the request.
    #[error("{0}")]
    Refused(Rejection),
    /// The image has no thumbnail.
    #[error("{}", Phrase("code-NO_THUMBNAIL"))]
    NoThumbnail,
}

impl From<ViewFault> for Error {
    fn from(fault: ViewFault) -> Self {
        Self::Request(fault.into())
    }
}

/// How the caller should react to an error, which decides the gRPC status.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ErrorClass {
    /// Correct the request.
    Invalid,
    /// Query the upload's status, and resume from there.
    Resume,
    /// Retry on another node, or on this node later.
    Unavailable,
    /// Retry on this node after a pause.
    Busy,
    /// Do not retry until an operator has acted.
    NeedsOperator,
    Denied,
    NotFound,
}

impl Error {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Request(error) => error.code(),
            Self::Blocked(rejection) | Self::Refused(rejection) => rejection.code(),
            Self::Photograph => code::FILE_IS_PICTURE,
            Self::ChunkOutOfOrder { .. } => code::CHUNK_OUT_OF_ORDER,
            Self::ChunkLength { .. } => code::CHUNK_LENGTH,
            Self::ChunkDiffers { .. } => code::OTHER_BYTES,
            Self::TypeMismatch { .. } => code::OTHER_TYPE,
            Self::DigestMismatch => code::OTHER_DIGEST,
            Self::SizeMismatch { .. } => code::OTHER_SIZE,
            Self::Incomplete { .. } => code::UPLOAD_INCOMPLETE,
            Self::Superseded => code::UPLOAD_TAKEN_OVER,
            Self::NoThumbnail => code::NO_THUMBNAIL,
            Self::NoStore => code::CANNOT_STORE_IMAGES,
            Self::Full => code::CHUNK_DISK_FULL,
            Self::Busy => code::TOO_MANY_TRANSFERS,
            Self::NoCopy => code::NO_GOOD_COPY,
            Self::NotRestored => code::NOT_RESTORED,
        }
    }

    /// Returns how the caller should react, or `None` if the wrapped request error decides that.
    pub const fn class(&self) -> Option<ErrorClass> {
        Some(match self {
            Self::Request(_) => return None,
            Self::ChunkLength { .. }
            | Self::ChunkDiffers { .. }
            | Self::TypeMismatch { .. }
            | Self::Photograph
            | Self::DigestMismatch
            | Self::SizeMismatch { .. } => ErrorClass::Invalid,
            Self::ChunkOutOfOrder { .. } | Self::Incomplete { .. } | Self::Superseded | Self::Refused(_) => {
                ErrorClass::Resume
            }
            Self::NotRestored => ErrorClass::NeedsOperator,
            Self::NoStore | Self::NoCopy => ErrorClass::Unavailable,
            Self::Full | Self::Busy => ErrorClass::Busy,
            Self::Blocked(_) => ErrorClass::Denied,
            Self::NoThumbnail => ErrorClass::NotFound,
        })
    }
}
