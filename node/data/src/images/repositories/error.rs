//! Why a request of restic was not served.

use crate::{images, requests};
use plantao_domain::{Rejection, ViewFault};

/// Each variant calls for a different reaction from the operator.
#[derive(Debug, thiserror::Error)]
pub enum RepositoryError {
    /// The log, keys and chunks, as for images.
    #[error(transparent)]
    Storage(#[from] images::Error),
    /// Decided by the rules, in the log or before it.
    #[error(transparent)]
    Refused(#[from] Rejection),
    /// One answer for both causes, so that it tells a stranger nothing.
    #[error("the computer is not known, or the password of its account is wrong")]
    WrongPassword,
    #[error("this account belongs to another computer than this repository")]
    OtherRepository,
    #[error("the bytes of the file do not match its name")]
    OtherDigest,
    #[error("the repository has no such file")]
    NoSuchFile,
    #[error("this address is a read-only view of the repository at an earlier time")]
    OnlyReads,
    #[error(
        "another computer has installed the backup script under this name, so the backups of this one do not count"
    )]
    SecondWriter,
    #[error("the disk of this node has no more room for backups")]
    NoRoom,
}

impl RepositoryError {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u16 {
        match self {
            Self::Storage(error) => error.code(),
            Self::Refused(rejection) => rejection.code(),
            Self::WrongPassword => 1901,
            Self::OtherRepository => 1902,
            Self::OtherDigest => 1903,
            Self::NoSuchFile => 1911,
            Self::OnlyReads => 1912,
            Self::SecondWriter => 1913,
            Self::NoRoom => 2410,
        }
    }

    /// What to do.
    pub const fn help(&self) -> &'static str {
        match self {
            Self::Storage(error) => error.help(),
            Self::Refused(rejection) => rejection.help(),
            Self::WrongPassword => "make a new script with `plantao computer renew NAME`, and install it",
            Self::OtherRepository => "use the address that `plantao computer add` printed for this computer",
            Self::OtherDigest => "run the backup again; if this repeats, test the computer's memory",
            Self::NoSuchFile => "if restic deleted it, bring it back with `plantao computer undelete`",
            Self::OnlyReads => "run restic with --no-lock",
            Self::SecondWriter => {
                "turn this backup off, add this computer under a name of its own, or install the script here again"
            }
            Self::NoRoom => {
                "give the node a larger disk, or back up less; chunks.backup_reserve stays free for the clinic's own data"
            }
        }
    }
}

impl From<requests::Error> for RepositoryError {
    fn from(error: requests::Error) -> Self {
        match error {
            requests::Error::Rejected(rejection, _) => Self::Refused(rejection),
            requests::Error::DisksFull { .. } => Self::NoRoom,
            other => Self::Storage(other.into()),
        }
    }
}

impl From<ViewFault> for RepositoryError {
    fn from(fault: ViewFault) -> Self {
        Self::Storage(fault.into())
    }
}
