//! Errors of uploading and reading images. [`plantao_node_services::api`] turns them into gRPC statuses.

use crate::requests;
use plantao_domain::{Rejection, ViewFault};
use plantao_message::{Phrase, code, text};
use plantao_node_store::chunks::ContentType;
use plantao_node_store::chunks::content_type::describe;

/// Why an upload or a read failed. Each variant calls for a different reaction from the caller.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Rights, form, keys, the log: as everything else.
    #[error(transparent)]
    Request(#[from] requests::Error),
    /// Chunks are missing before this one.
    #[error("{}", text!("code-CHUNK_OUT_OF_ORDER.detail", sequence, next))]
    Gap {
        /// What came.
        sequence: u32,
        /// What is missing.
        next: u32,
    },
    /// Not a whole chunk.
    #[error("{}", text!("code-CHUNK_LENGTH.detail", sequence, bytes, expected))]
    ChunkLength {
        sequence: u32,
        /// What came.
        bytes: usize,
        /// What its place says; 0 beyond the end.
        expected: usize,
    },
    /// It was sent before, with another content.
    #[error("{}", text!("code-OTHER_BYTES.detail", sequence))]
    OtherBytes { sequence: u32 },
    /// It begins like something else.
    #[error("{}", text!("code-OTHER_TYPE.detail", declared, found = describe(*found)))]
    OtherType {
        /// What was declared.
        declared: ContentType,
        /// What it is; `None` for nothing that is taken.
        found: Option<ContentType>,
    },
    /// As a document, a photograph of a patient would escape its consent.
    #[error("{}", Phrase("code-FILE_IS_PICTURE"))]
    Photograph,
    /// Not the bytes that were meant.
    #[error("{}", Phrase("code-OTHER_DIGEST"))]
    OtherDigest,
    /// Not the size that was declared.
    #[error("{}", text!("code-OTHER_SIZE.detail", said, declared))]
    OtherSize {
        /// What the end says.
        said: u64,
        /// What the beginning said.
        declared: u64,
    },
    /// The end came before the last chunk.
    #[error("{}", text!("code-UPLOAD_INCOMPLETE.detail", next, chunks))]
    Incomplete {
        /// Chunks that came.
        next: u32,
        /// How many there are.
        chunks: u32,
    },
    /// Another call for the same upload took over.
    #[error("{}", Phrase("code-UPLOAD_TAKEN_OVER"))]
    Superseded,
    /// This node keeps no chunks now.
    #[error("{}", Phrase("code-CANNOT_STORE_IMAGES"))]
    NoStore,
    /// The disk of chunks is full here.
    #[error("{}", Phrase("code-CHUNK_DISK_FULL"))]
    Full,
    /// More images are on their way in or out than this node takes.
    #[error("{}", Phrase("code-TOO_MANY_TRANSFERS"))]
    Busy,
    /// No node that has a part of the image answers with good bytes.
    #[error("{}", Phrase("code-NO_GOOD_COPY"))]
    NoCopy,
    /// A restore has left a part of the image on the backup. Asking again does not help.
    #[error("{}", Phrase("code-NOT_RESTORED"))]
    NotRestored,
    /// Reading it is blocked.
    #[error("{0}")]
    Blocked(Rejection),
    /// The network would refuse it.
    #[error("{0}")]
    Refused(Rejection),
    /// There is no such variant of it.
    #[error("{}", Phrase("code-NO_THUMBNAIL"))]
    NoThumbnail,
}

impl From<ViewFault> for Error {
    fn from(fault: ViewFault) -> Self {
        Self::Request(fault.into())
    }
}

/// What a caller can do, which decides the gRPC status.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Class {
    /// Send something else.
    Invalid,
    /// Look where the upload is, then go on there.
    Resume,
    /// Ask another node, or this one later.
    Unavailable,
    /// Ask this node again after a pause.
    Busy,
    /// Do not ask again until an operator has acted.
    NeedsOperator,
    /// Not allowed.
    Denied,
    /// There is none.
    NotFound,
}

impl Error {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Request(error) => error.code(),
            Self::Blocked(rejection) | Self::Refused(rejection) => rejection.code(),
            Self::Photograph => code::FILE_IS_PICTURE,
            Self::Gap { .. } => code::CHUNK_OUT_OF_ORDER,
            Self::ChunkLength { .. } => code::CHUNK_LENGTH,
            Self::OtherBytes { .. } => code::OTHER_BYTES,
            Self::OtherType { .. } => code::OTHER_TYPE,
            Self::OtherDigest => code::OTHER_DIGEST,
            Self::OtherSize { .. } => code::OTHER_SIZE,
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

    /// What a caller can do; `None` where the request layer's error says it.
    pub const fn class(&self) -> Option<Class> {
        Some(match self {
            Self::Request(_) => return None,
            Self::ChunkLength { .. }
            | Self::OtherBytes { .. }
            | Self::OtherType { .. }
            | Self::Photograph
            | Self::OtherDigest
            | Self::OtherSize { .. } => Class::Invalid,
            Self::Gap { .. } | Self::Incomplete { .. } | Self::Superseded | Self::Refused(_) => Class::Resume,
            Self::NotRestored => Class::NeedsOperator,
            Self::NoStore | Self::NoCopy => Class::Unavailable,
            Self::Full | Self::Busy => Class::Busy,
            Self::Blocked(_) => Class::Denied,
            Self::NoThumbnail => Class::NotFound,
        })
    }
}
