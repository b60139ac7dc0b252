//! Errors of uploading and reading images. [`plantao_node_services::api`] turns them into gRPC statuses.

use crate::requests;
use plantao_domain::{Rejection, ViewFault};
use plantao_node_store::chunks::ContentType;
use plantao_node_store::chunks::content_type::describe;

/// Why an upload or a read failed. Each variant calls for a different reaction from the caller.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Rights, form, keys, the log: as everything else.
    #[error(transparent)]
    Request(#[from] requests::Error),
    /// Chunks are missing before this one.
    #[error("chunk {sequence} arrived, but chunk {next} was expected")]
    Gap {
        /// What came.
        sequence: u32,
        /// What is missing.
        next: u32,
    },
    /// Not a whole chunk.
    #[error("chunk {sequence} has {bytes} bytes instead of {expected}")]
    ChunkLength {
        sequence: u32,
        /// What came.
        bytes: usize,
        /// What its place says; 0 beyond the end.
        expected: usize,
    },
    /// It was sent before, with another content.
    #[error("chunk {sequence} was sent before with other bytes")]
    OtherBytes { sequence: u32 },
    /// It begins like something else.
    #[error("the content was declared as {declared}, but looks like {}", describe(*found))]
    OtherType {
        /// What was declared.
        declared: ContentType,
        /// What it is; `None` for nothing that is taken.
        found: Option<ContentType>,
    },
    /// As a document, a photograph of a patient would escape its consent.
    #[error("this file is a picture, and photographs of patients are stored as images, with their consent")]
    Photograph,
    /// Not the bytes that were meant.
    #[error("the content does not match its SHA-256")]
    OtherDigest,
    /// Not the size that was declared.
    #[error("the upload ended with {said} bytes, but {declared} were declared")]
    OtherSize {
        /// What the end says.
        said: u64,
        /// What the beginning said.
        declared: u64,
    },
    /// The end came before the last chunk.
    #[error("only {next} of {chunks} chunks arrived")]
    Incomplete {
        /// Chunks that came.
        next: u32,
        /// How many there are.
        chunks: u32,
    },
    /// Another call for the same upload took over.
    #[error("a newer request has taken over this upload")]
    Superseded,
    /// This node keeps no chunks now.
    #[error("this node cannot store images at the moment")]
    NoStore,
    /// The disk of chunks is full here.
    #[error("the disk of this node's chunk directory is full")]
    Full,
    /// More images are on their way in or out than this node takes.
    #[error("this node is transferring too many images")]
    Busy,
    /// No node that has a part of the image answers with good bytes.
    #[error("no good copy of a part of the image can be reached")]
    NoCopy,
    /// A restore has left a part of the image on the backup. Asking again does not help.
    #[error("the file has not been restored from the backup yet")]
    NotRestored,
    /// Reading it is blocked.
    #[error("{0}")]
    Blocked(Rejection),
    /// The network would refuse it.
    #[error("{0}")]
    Refused(Rejection),
    /// There is no such variant of it.
    #[error("the image has no thumbnail")]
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
    pub const fn code(&self) -> u16 {
        match self {
            Self::Request(error) => error.code(),
            Self::Blocked(rejection) | Self::Refused(rejection) => rejection.code(),
            Self::Photograph => 1313,
            Self::Gap { .. } => 1620,
            Self::ChunkLength { .. } => 1621,
            Self::OtherBytes { .. } => 1622,
            Self::OtherType { .. } => 1623,
            Self::OtherDigest => 1624,
            Self::OtherSize { .. } => 1625,
            Self::Incomplete { .. } => 1626,
            Self::Superseded => 1627,
            Self::NoThumbnail => 1628,
            Self::NoStore => 2401,
            Self::Full => 2402,
            Self::Busy => 2403,
            Self::NoCopy => 2404,
            Self::NotRestored => 2405,
        }
    }

    /// What to do.
    pub const fn help(&self) -> &'static str {
        match self {
            Self::Request(error) => error.help(),
            Self::Blocked(rejection) | Self::Refused(rejection) => rejection.help(),
            Self::Gap { .. } | Self::Incomplete { .. } => "ask for the status of the upload, and resume from there",
            Self::ChunkLength { .. } => "send chunks of exactly 1 MiB; only the last may be smaller",
            Self::OtherBytes { .. } => "abandon the upload and begin a new one: the file changed",
            Self::OtherType { .. } => "begin a new upload with the type that the file has",
            Self::Photograph => {
                "use `plantao image put`; for a photographed document, give --kind term, report or contract"
            }
            Self::OtherDigest => "abandon the upload and begin a new one with the file as it is now",
            Self::OtherSize { .. } => "abandon the upload and begin a new one with the right size",
            Self::Superseded => "nothing, if you sent both; else ask for the status of the upload",
            Self::NoThumbnail => "read the image itself",
            Self::NoStore => "ask another node; this one's log says what is wrong with its chunk directory",
            Self::Full => "free space on the disk of chunks.directory, or ask another node meanwhile",
            Self::Busy => "send it again after a short pause, or ask another node",
            Self::NoCopy => "send it again in a moment; `plantao copies` shows where the copies are",
            Self::NotRestored => "ask an operator to run `plantao backup restore-images DIR`",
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
