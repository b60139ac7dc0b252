//! The options of an upload, its progress, and the ways in which it fails.

use super::IMAGE_BYTES_MAX;
use super::source::SourceError;
use crate::error::Error;
use plantao_message::{Phrase, code, text};
use std::time::Duration;

/// The options of an upload.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PutOptions {
    /// How long to go on without any progress, also while it waits for another site.
    pub patience: Duration,
    /// What the whole must have; `None`: whatever it has.
    pub sha256: Option<[u8; 32]>,
    /// `upload_id` is that of the image, which is there: only its SHA-256 is compared, on the node.
    pub is_there: bool,
    /// A FHIR `DocumentReference` to keep with the file; may be empty.
    pub document: bytes::Bytes,
}

impl Default for PutOptions {
    /// Two minutes outlast a failover and the restart of a node.
    fn default() -> Self {
        Self { patience: Duration::from_secs(120), sha256: None, is_there: false, document: bytes::Bytes::new() }
    }
}

/// A progress report of an upload.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Progress {
    /// So many bytes of the image are on their way to a node.
    Sent {
        /// The number of bytes sent so far.
        bytes: u64,
    },
    /// It goes on from here: after a cut, or where another program was.
    Resumed {
        /// The offset at which the upload resumes.
        bytes: u64,
    },
    /// All is there, and not safe yet; what it waits for.
    Waiting {
        /// `waiting for off-site`
        message: String,
    },
}

/// Why an image is not acknowledged.
#[derive(Debug, thiserror::Error)]
pub enum PutError {
    /// No byte.
    #[error("{}", Phrase("client-put-empty"))]
    Empty,
    /// Above [`IMAGE_BYTES_MAX`].
    #[error("{}", text!("client-put-too-large", bytes, image_bytes_max = IMAGE_BYTES_MAX))]
    TooLarge {
        /// The size of the image in bytes.
        bytes: u64,
    },
    /// No type was given, and the first bytes are of none that is taken.
    #[error("{}", Phrase("client-put-unknown-type"))]
    UnknownType,
    /// The file was copied only in part; nothing was sent.
    #[error("{}", Phrase("client-put-cut-short"))]
    CutShort,
    /// The source.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// Another digest than was said; what had been sent was given up.
    #[error("{}", Phrase("client-put-other-digest"))]
    OtherDigest,
    /// Sent whole, and not on two sites within the patience. Nothing is promised; the same again goes on.
    #[error("{}", text!("client-put-waiting", message))]
    Waiting {
        /// What it waits for.
        message: String,
    },
    /// A node's answer, or none.
    #[error(transparent)]
    Call(#[from] Error),
}

impl PutError {
    /// The number in `PLT-nnnn`, where there is one.
    pub fn code(&self) -> Option<u32> {
        match self {
            Self::Call(error) => error.code(),
            Self::CutShort => Some(code::IMAGE_CUT_SHORT),
            Self::UnknownType => Some(code::NOT_AN_IMAGE),
            _ => None,
        }
    }

    /// Whether the image may be there all the same.
    pub fn is_unknown(&self) -> bool {
        matches!(self, Self::Call(Error::Unknown { .. }))
    }

    /// What to do.
    pub fn help(&self) -> &str {
        match self {
            Self::Empty => "copy or export the file again",
            Self::CutShort => Phrase("client-copy-or-export-file-again").local(),
            Self::TooLarge { .. } => "split the study, or export it with another encoding",
            Self::UnknownType => Phrase("client-convert-to-jpeg-or-png").local(),
            Self::Source(SourceError::Read(_)) => "check the file and its permissions",
            Self::Source(SourceError::Changed) => "wait until nothing writes the file any more, and send it again",
            Self::OtherDigest => "copy or export the file again: it does not match the given SHA-256",
            Self::Waiting { .. } => Phrase("client-send-again").local(),
            Self::Call(error) => error.help(),
        }
    }
}
