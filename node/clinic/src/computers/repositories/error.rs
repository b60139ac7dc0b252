//! The errors of restic's requests.

use crate::{images, pipeline};
use plantao_node_rules::{Rejection, ViewFault};
use plantao_text::{Phrase, code};

pub(super) type Result<T = (), E = RepositoryError> = std::result::Result<T, E>;

/// Each variant calls for a different reaction from the operator.
#[derive(Debug, thiserror::Error)]
pub enum RepositoryError {
    /// An error of the log, the keys or the chunks, as for images.
    #[error(transparent)]
    Storage(#[from] images::Error),
    /// The rules rejected the request, in the log or in a check before it.
    #[error(transparent)]
    Refused(#[from] Rejection),
    /// The account is unknown or the password is wrong. One error covers both, so that a stranger learns nothing.
    #[error("{}", Phrase("code-WRONG_PASSWORD"))]
    WrongPassword,
    #[error("{}", Phrase("code-OTHER_REPOSITORY"))]
    OtherRepository,
    #[error("{}", Phrase("code-FILE_NAME_MISMATCH"))]
    DigestMismatch,
    #[error("{}", Phrase("code-NO_SUCH_FILE"))]
    NoSuchFile,
    #[error("{}", Phrase("code-ONLY_READS"))]
    ReadOnly,
    #[error("{}", Phrase("code-SECOND_WRITER"))]
    SecondWriter,
    #[error("{}", Phrase("code-NO_ROOM_FOR_BACKUPS"))]
    NoRoom,
}

impl RepositoryError {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Storage(error) => error.code(),
            Self::Refused(rejection) => rejection.code(),
            Self::WrongPassword => code::WRONG_PASSWORD,
            Self::OtherRepository => code::OTHER_REPOSITORY,
            Self::DigestMismatch => code::FILE_NAME_MISMATCH,
            Self::NoSuchFile => code::NO_SUCH_FILE,
            Self::ReadOnly => code::ONLY_READS,
            Self::SecondWriter => code::SECOND_WRITER,
            Self::NoRoom => code::NO_ROOM_FOR_BACKUPS,
        }
    }
}

impl From<pipeline::Error> for RepositoryError {
    fn from(error: pipeline::Error) -> Self {
        match error {
            pipeline::Error::Rejected(rejection, _) => Self::Refused(rejection),
            pipeline::Error::DisksFull { .. } => Self::NoRoom,
            other => Self::Storage(other.into()),
        }
    }
}

impl From<ViewFault> for RepositoryError {
    fn from(fault: ViewFault) -> Self {
        Self::Storage(fault.into())
    }
}
