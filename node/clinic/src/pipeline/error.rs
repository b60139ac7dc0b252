//! The errors of the request layer. `grpc::convert` turns each error into a gRPC status.

use crate::journal::JournalWriteError;
use plantao_net::time::format_rfc3339;
use plantao_node_rules::{ClusterTime, Rejection, ViewFault};
use plantao_text::{Phrase, code, text};

pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// Why a request failed. Each variant calls for a different reaction from the caller.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The request is malformed.
    #[error("{}", text!("code-INVALID_VALUE.field", field, why))]
    Invalid {
        /// The invalid field of the message.
        field: &'static str,
        /// The problem with the field, without quoting its value.
        why: Phrase,
    },
    /// The caller's role does not allow the request. The refusal is audited.
    #[error("{}", Phrase("code-DENIED"))]
    Denied,
    /// The certificate names a unit that is not registered.
    #[error("{}", Phrase("code-UNKNOWN_UNIT"))]
    UnknownUnit,
    /// No such object.
    #[error("{}", text!("code-UNKNOWN_OBJECT.unknown", what = _0))]
    NotFound(plantao_node_rules::model::outcome::ObjectKind),
    /// A read showed that the rules would reject the request, so nothing was proposed.
    #[error("{0}")]
    Rejected(Rejection, u64),
    /// This node has no root key.
    #[error("{}", Phrase("code-NO_ROOT_KEY"))]
    Sealed,
    /// No leader answers, or this node lags too far; nothing was proposed.
    #[error("{why}")]
    Unavailable {
        /// The reason why the node is unavailable.
        why: Phrase,
    },
    /// This node's state is staler than the caller allows.
    #[error("{}", text!("code-TOO_STALE.detail", age_ms, bound_ms))]
    TooStale {
        /// The age of this node's state.
        age_ms: u64,
        /// The staleness that the caller allows.
        bound_ms: u64,
    },
    /// Too many requests are in progress; nothing was proposed.
    #[error("{}", Phrase("code-BUSY"))]
    Busy,
    /// The index of names and telephones is not complete yet.
    #[error("{}", Phrase("code-INDEXING"))]
    Indexing,
    /// A majority of the voters is out of disk space; nothing was proposed.
    #[error("{}", text!("code-DISKS_FULL.detail", low, voters))]
    DisksFull {
        /// The number of voters that are low on disk space.
        low: usize,
        voters: usize,
    },
    /// The requested restore time is in the future.
    #[error("{}", text!("code-STILL_TO_COME.detail", now = format_time(*now)))]
    TimeInFuture {
        /// The current cluster time.
        now: ClusterTime,
    },
    /// The restore plan has changed since the caller saw it; nothing was done.
    #[error("{}", Phrase("code-OTHER_PLAN"))]
    PlanChanged,
    /// A drill needs a disk or a bucket.
    #[error("{}", Phrase("code-NO_COPY"))]
    NoBackupCopy,
    /// The patient is erased or hidden, or a restore has lost their key.
    #[error("{}", Phrase("code-CONTENT_ERASED.detail"))]
    Erased,
    /// The recovery key is mistyped, or is not the right one.
    #[error("{}", Phrase("code-WRONG_RECOVERY_KEY.detail"))]
    WrongRecoveryKey,
    /// The outcome is unknown: the write may take effect, now or later.
    #[error("{}", Phrase("code-WRITE_UNKNOWN"))]
    Unknown,
    /// The read cannot be recorded for the audit trail, so it is not served.
    #[error(transparent)]
    Journal(#[from] JournalWriteError),
    /// The state cannot be read.
    #[error("{}", Phrase("code-STATE_UNREADABLE"))]
    State(#[from] ViewFault),
    /// Stored content cannot be decrypted, although this node has its key.
    #[error("{}", Phrase("code-CONTENT_DAMAGED.detail"))]
    Damaged,
    /// The session is unknown, expired or signed out, or the node has been cut off for too long.
    #[error("{}", Phrase("code-NO_SESSION"))]
    NoSession,
    /// The call opts in to provisional work, but this request needs a majority.
    #[error("{}", Phrase("code-NEEDS_MAJORITY.detail"))]
    NeedsMajority,
    /// The outbox is full, and did not store the request.
    #[error("{}", text!("code-OUTBOX_FULL.detail", why))]
    OutboxFull { why: Phrase },
    #[error("{}", Phrase("code-CUT_OFF_TOO_LONG.detail"))]
    CutOffTooLong,
}

impl Error {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Invalid { .. } => code::INVALID_VALUE,
            Self::Denied => code::DENIED,
            Self::UnknownUnit => code::UNKNOWN_UNIT,
            Self::NoSession => code::NO_SESSION,
            Self::NotFound(_) => code::UNKNOWN_OBJECT,
            Self::Rejected(rejection, _) => rejection.code(),
            Self::Sealed => code::NO_ROOT_KEY,
            Self::Unavailable { .. } => code::UNAVAILABLE,
            Self::TooStale { .. } => code::TOO_STALE,
            Self::Busy => code::BUSY,
            Self::Unknown => code::WRITE_UNKNOWN,
            Self::DisksFull { .. } => code::DISKS_FULL,
            Self::Indexing => code::INDEXING,
            Self::NeedsMajority => code::NEEDS_MAJORITY,
            Self::OutboxFull { .. } => code::OUTBOX_FULL,
            Self::CutOffTooLong => code::CUT_OFF_TOO_LONG,
            Self::TimeInFuture { .. } => code::STILL_TO_COME,
            Self::PlanChanged => code::OTHER_PLAN,
            Self::NoBackupCopy => code::NO_COPY,
            Self::Erased => code::CONTENT_ERASED,
            Self::WrongRecoveryKey => code::WRONG_RECOVERY_KEY,
            Self::Journal(JournalWriteError::Full) => code::JOURNAL_FULL,
            Self::Journal(JournalWriteError::Broken) => code::JOURNAL_BROKEN,
            Self::State(_) => code::STATE_UNREADABLE,
            Self::Damaged => code::CONTENT_DAMAGED,
        }
    }

    /// Whether the same request would fail in the same way later.
    pub(crate) const fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::Invalid { .. } | Self::Denied | Self::NotFound(_) | Self::Rejected(..) | Self::Erased | Self::Damaged
        )
    }

    /// Whether an election or a lost link explains the error. Background tasks then retry without a warning.
    pub(crate) const fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable { .. } | Self::Busy | Self::Unknown)
    }

    /// Whether it is certain that nothing was proposed.
    pub const fn had_no_effect(&self) -> bool {
        !matches!(self, Self::Unknown)
    }
}

fn format_time(time: ClusterTime) -> String {
    format_rfc3339(time.millis()).unwrap_or_else(|| time.millis().to_string())
}

/// Returns the default value if the patient is erased, so that one erased patient does not fail a whole list.
pub(crate) fn default_if_erased<T: Default>(result: Result<T, Error>) -> Result<T, Error> {
    if matches!(result, Err(Error::Erased)) { Ok(T::default()) } else { result }
}
