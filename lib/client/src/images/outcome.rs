//! The options of an upload, its progress, and the ways in which it fails.

use super::IMAGE_BYTES_MAX;
use super::source::SourceError;
use crate::error::Error;
use plantao_text::{Phrase, Text, code, text};
use std::time::Duration;

/// The options of an upload.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PutOptions {
    /// The upload fails after this long without progress. Waiting for another site counts too.
    pub stall_timeout: Duration,
    /// The expected SHA-256 of the file. `None` accepts any content.
    pub sha256: Option<[u8; 32]>,
    /// True if the image is already stored under `upload_id`. Nothing is sent, and the node only compares the SHA-256.
    pub is_already_stored: bool,
    /// A FHIR `DocumentReference` to keep with the file; may be empty.
    pub document: bytes::Bytes,
}

impl Default for PutOptions {
    /// Two minutes outlast a failover and the restart of a node.
    fn default() -> Self {
        Self {
            stall_timeout: Duration::from_secs(120),
            sha256: None,
            is_already_stored: false,
            document: bytes::Bytes::new(),
        }
    }
}

/// A progress report of an upload.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UploadProgress {
    /// More bytes of the image were sent to a node.
    Sent {
        /// The number of bytes sent so far.
        bytes: u64,
    },
    /// The upload resumes after an interruption, or where another process stopped.
    Resumed {
        /// The offset at which the upload resumes.
        bytes: u64,
    },
    /// All bytes have arrived, but the image is not stored safely yet.
    Waiting {
        /// The reason for the wait, such as `waiting for off-site`.
        message: String,
    },
}

/// Why an upload was not acknowledged.
#[derive(Debug, thiserror::Error)]
pub enum PutError {
    /// The file is empty.
    #[error("{}", Phrase("client-put-empty"))]
    Empty,
    /// The file is larger than [`IMAGE_BYTES_MAX`].
    #[error("{}", text!("client-put-too-large", bytes, image_bytes_max = IMAGE_BYTES_MAX))]
    TooLarge {
        /// The size of the image in bytes.
        bytes: u64,
    },
    /// No media type was given, and the leading bytes match no supported type.
    #[error("{}", Phrase("client-put-unknown-type"))]
    UnknownType,
    /// The image file is truncated. Nothing was sent.
    #[error("{}", Phrase("client-put-cut-short"))]
    CutShort,
    /// The source could not be read.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// The file does not have the expected SHA-256. The upload was abandoned.
    #[error("{}", Phrase("client-put-other-digest"))]
    OtherDigest,
    /// All bytes were sent, but did not reach two sites within `stall_timeout`. Nothing is promised; repeat the call to resume.
    #[error("{}", text!("client-put-waiting", message))]
    Waiting {
        /// The reason for the wait.
        message: String,
    },
    /// A call to a node failed.
    #[error(transparent)]
    Call(#[from] Error),
}

impl PutError {
    /// Returns the number in `PLT-nnnn`, if the error has a code.
    pub fn code(&self) -> Option<u32> {
        match self {
            Self::Call(error) => error.code(),
            Self::CutShort => Some(code::IMAGE_CUT_SHORT),
            Self::UnknownType => Some(code::NOT_AN_IMAGE),
            _ => None,
        }
    }

    /// Whether the image may have been stored despite this error.
    pub fn is_outcome_unknown(&self) -> bool {
        matches!(self, Self::Call(Error::Unknown { .. }))
    }

    /// Returns advice on what to do next.
    pub fn help(&self) -> &str {
        match self.own_advice() {
            Ok(phrase) => phrase.local(),
            Err(call) => call.help(),
        }
    }

    /// Returns the translatable form of [`Self::help`].
    pub fn advice(&self) -> Text {
        self.own_advice().map_or_else(Error::advice, Text::from)
    }

    /// Returns the advice, or else the failed call, whose advice applies.
    fn own_advice(&self) -> Result<Phrase, &Error> {
        Ok(match self {
            Self::Empty => Phrase("client-copy-empty-file-again"),
            Self::CutShort => Phrase("client-copy-or-export-file-again"),
            Self::TooLarge { .. } => Phrase("client-split-study"),
            Self::UnknownType => Phrase("client-convert-to-jpeg-or-png"),
            Self::Source(SourceError::Read(_)) => Phrase("client-check-file"),
            Self::Source(SourceError::Changed) => Phrase("client-wait-until-file-is-written"),
            Self::OtherDigest => Phrase("client-copy-file-with-other-digest-again"),
            Self::Waiting { .. } => Phrase("client-send-again"),
            Self::Call(error) => return Err(error),
        })
    }
}
