//! Why a request was not served. Turned into a gRPC status in one place ([`plantao_node_services::api`]).

use plantao_client_core::time::format_rfc3339;
use plantao_domain::{ClusterTime, Rejection, ViewFault};
use plantao_node_store::journal::NoteError;

/// Why a request failed. Each variant calls for a different reaction from the caller.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The form of the request is wrong.
    #[error("{field}: {why}")]
    Invalid {
        /// Which field of the message.
        field: &'static str,
        /// What is wrong with it, without quoting it.
        why: &'static str,
    },
    /// The caller's role does not allow it. Audited.
    #[error("the caller's role does not allow this")]
    Denied,
    /// The certificate names a unit that is not registered.
    #[error("the certificate's unit is not registered in this cluster")]
    UnknownUnit,
    /// No such object.
    #[error("{0} is not known")]
    NotFound(plantao_domain::outcome::What),
    /// Decided without the log, as reading shows: nothing was proposed.
    #[error("{0}")]
    Rejected(Rejection, u64),
    /// This node has no root key.
    #[error("this node has no root key, so it cannot decrypt patient data")]
    Sealed,
    /// No leader answers, or this node lags too far; nothing was proposed.
    #[error("{why}")]
    Unavailable {
        /// What is missing.
        why: &'static str,
    },
    /// This node's copy is older than the caller allows.
    #[error("this node heard from a leader {age_ms} ms ago, more than the {bound_ms} ms that are allowed")]
    TooStale {
        /// How old it is.
        age_ms: u64,
        /// What is allowed.
        bound_ms: u64,
    },
    /// Too much is under way; nothing was proposed.
    #[error("too many requests are under way")]
    Busy,
    /// The index of names and telephones is not complete yet.
    #[error("this node is still building its patient search index after its start")]
    Indexing,
    /// A majority of the voters has no room for more; nothing was proposed.
    #[error("the disks of {low} of {voters} nodes are nearly full: nothing is written until there is room")]
    DisksFull {
        /// Voters that are low on room.
        low: usize,
        voters: usize,
    },
    /// A time to restore that lies ahead.
    #[error("this time is in the future: the cluster's clocks say {}", format_time(*now))]
    StillToCome {
        /// The network's time.
        now: ClusterTime,
    },
    /// Something changed since the caller saw what a restore would do; nothing was done.
    #[error("the plan is not the one that was shown: something changed meanwhile")]
    OtherPlan,
    /// A drill needs a disk or a bucket.
    #[error("this node finds no copy of the archive to restore from")]
    NoCopy,
    /// The patient is erased or hidden, or a restore has lost their key.
    #[error("this patient was erased or is hidden, or their key is gone, so the content cannot be opened")]
    Erased,
    /// A typing error, or another paper.
    #[error("this is not the recovery key that was asked for")]
    WrongPaper,
    /// It may take effect, now or later.
    #[error("it is not known whether the request takes effect")]
    Unknown,
    /// The read cannot be noted, so it is not answered.
    #[error(transparent)]
    Journal(#[from] NoteError),
    /// The state cannot be read.
    #[error("the state of this node cannot be read")]
    State(#[from] ViewFault),
    /// Something sealed does not open although its key is here.
    #[error("encrypted content cannot be decrypted")]
    Damaged,
    /// Unknown, over, signed out, or on a node that was cut off for too long.
    #[error("the session or invitation is not valid")]
    NoSession,
    /// For a call that opts in to provisional work, and cannot be provisional.
    #[error("this needs the other units, and this unit is cut off from them")]
    NeedsMajority,
    /// Nothing was kept.
    #[error("the outbox of this node {why}")]
    OutboxFull { why: &'static str },
    #[error("this unit has been cut off for too long to take provisional work")]
    CutOffTooLong,
}

impl Error {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u16 {
        match self {
            Self::Invalid { .. } => 1401,
            Self::Denied => 1001,
            Self::UnknownUnit => 1002,
            Self::NoSession => 1803,
            Self::NotFound(_) => 1201,
            Self::Rejected(rejection, _) => rejection.code(),
            Self::Sealed => 2001,
            Self::Unavailable { .. } => 2101,
            Self::TooStale { .. } => 2102,
            Self::Busy => 2103,
            Self::Unknown => 2104,
            Self::DisksFull { .. } => 2105,
            Self::Indexing => 2107,
            Self::NeedsMajority => 2110,
            Self::OutboxFull { .. } => 2111,
            Self::CutOffTooLong => 2112,
            Self::StillToCome { .. } => 2653,
            Self::OtherPlan => 2654,
            Self::NoCopy => 2655,
            Self::Erased => 1212,
            Self::WrongPaper => 1764,
            Self::Journal(NoteError::Full) => 2201,
            Self::Journal(NoteError::Broken) => 2202,
            Self::State(_) => 3001,
            Self::Damaged => 3002,
        }
    }

    /// What to do.
    pub const fn help(&self) -> &'static str {
        match self {
            Self::Invalid { .. } => "correct the field and send a new request",
            Self::Denied => "use an identity whose role has this right, or ask a manager",
            Self::NoSession => "sign in again, or ask a manager for a new invitation",
            Self::UnknownUnit => "register the unit first, or use a certificate of a registered unit",
            Self::NotFound(_) => "check the id",
            Self::Rejected(rejection, _) => rejection.help(),
            Self::Sealed => "ask a unit's node, or restart this node with its key file (slots.root)",
            Self::Unavailable { .. } => {
                "send it again in a moment, to this or another node; `plantao status` shows why"
            }
            Self::TooStale { .. } => "allow staler data, ask another node, or use a linearizable read",
            Self::Busy => "send it again after a short pause",
            Self::Indexing => "search again in a minute, or ask another node",
            Self::DisksFull { .. } => {
                "free space on these nodes, or give them larger disks; writes resume automatically. `plantao doctor` names them"
            }
            Self::NeedsMajority => "use the node of another unit, or wait; plantao status names the cause",
            Self::OutboxFull { .. } => "work on paper until the link is back; `plantao outbox` shows what waits",
            Self::CutOffTooLong => "restore the link; the undelivered work stays in the outbox",
            Self::StillToCome { .. } => "give a time in the past",
            Self::OtherPlan => "check the new plan, then apply that one: `plantao undo plan`",
            Self::NoCopy => {
                "plug the disk into this node's server and name it with --from; the node's user must be able to read it"
            }
            Self::Erased => {
                "ask the data protection officer; if nobody erased the patient, read another copy: `plantaod extract --from DIR`"
            }
            Self::WrongPaper => "check each group of characters, and that it is the right recovery key",
            Self::Unknown => "send it again with the same request id: it is done at most once",
            Self::Journal(NoteError::Full) => "restore the connection to the other nodes; the agenda is still readable",
            Self::Journal(NoteError::Broken) | Self::State(_) => {
                "check this node's log and disk; ask another node meanwhile"
            }
            Self::Damaged => "read it from another node, and run `plantaod verify` on this one",
        }
    }

    /// Whether the same request would fail in the same way later.
    pub(crate) const fn is_final(&self) -> bool {
        matches!(
            self,
            Self::Invalid { .. } | Self::Denied | Self::NotFound(_) | Self::Rejected(..) | Self::Erased | Self::Damaged
        )
    }

    /// Whether nothing was proposed, for certain.
    pub const fn is_not_done(&self) -> bool {
        !matches!(self, Self::Unknown)
    }
}

fn format_time(time: ClusterTime) -> String {
    format_rfc3339(time.millis()).unwrap_or_else(|| time.millis().to_string())
}
