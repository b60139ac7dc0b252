//! Errors of writing an archive and of restoring rows from it.

use plantao_client_core::archive::{self, History, Period};
use plantao_client_core::time::format_rfc3339;
use plantao_node_store::storage::state;

/// Why a run of the archive stopped. The next run tries again.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    #[error("the disk is nearly full")]
    NoSpace,
    #[error("the cluster has rotated its keys, so this series has ended")]
    Rotated,
    #[error(transparent)]
    Files(#[from] archive::Error),
    #[error("the log or the database cannot be read")]
    Input(#[source] Box<dyn std::error::Error + Send + Sync>),
}

impl WriteError {
    pub(super) fn input(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self::Input(error.into())
    }
}

/// What messages call a paper passphrase.
#[derive(Clone, Copy, Debug)]
pub struct Paper {
    pub(super) number: u32,
    pub(super) made_ms: Option<i64>,
}

impl std::fmt::Display for Paper {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "recovery key {}", self.number)?;
        self.made_ms.map_or(Ok(()), |ms| write!(f, ", made at {}", time(ms)))
    }
}

/// Why the rows could not be restored from the archives.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// A place cannot be read.
    #[error(transparent)]
    Files(#[from] archive::Error),
    /// The secret is another network's.
    #[error("the recovery key does not open this archive: the cluster {network} wrote it for {paper}")]
    OtherSecret {
        /// What the archive calls its network.
        network: String,
        /// The one that opens its newest data.
        paper: Paper,
    },
    /// A series has no signature of this network.
    #[error("this cluster did not sign {series}: it is foreign or was replaced. Move it away, or use another copy")]
    Foreign {
        /// With its place.
        series: String,
    },
    /// Several branches went on after a fork, and none was chosen.
    #[error("the archive holds several timelines of this cluster: choose one with --history ID")]
    Forked(Vec<History>),
    /// The chosen history is not among these.
    #[error(
        "this id does not identify exactly one of the timelines that this recovery key opens: choose one with --history \
         ID, or use that timeline's recovery key"
    )]
    NoSuchHistory(Vec<History>),
    /// The time is before the archive, in a gap, or after its end.
    #[error("the archive does not hold {}: it holds {}. Choose such a time, or add another copy with --from", time(*at_ms), list(periods))]
    NotCovered {
        /// What was asked for.
        at_ms: i64,
        /// What there is.
        periods: Vec<Period>,
    },
    /// Files are damaged in every copy, or need a newer paper.
    #[error(
        "no copy gives these parts:\n  \
         {}\nIf a line names another recovery key, use that one. Otherwise add another copy with --from, or continue \
         without them with --accept-loss",
        .0.join("\n  ")
    )]
    Loss(Vec<String>),
    /// Too much is damaged for any state.
    #[error("no snapshot is whole, so nothing can be rebuilt. Add another copy with --from. Damaged:\n  {}", .0.join("\n  "))]
    NoSnapshot(Vec<String>),
    /// The rows are of a time before a rotation, and no set of keys is whole.
    #[error("no copy has a good version of the cluster's keys. Add another copy with --from. Damaged:\n  {}", .0.join("\n  "))]
    NoKeys(Vec<String>),
    /// A file of `--erasures` is something else.
    #[error("this file is not a complete erasure list: save the attachment of the last erasure e-mail again")]
    NoErasureList,
    /// It belongs to another network.
    #[error("this is the erasure list of another cluster")]
    ForeignErasureList,
    /// The rules of this program do not lead to the rows that the node had.
    #[error(
        "replaying entry {index} gives different data than the cluster had: use the version that wrote the archive, or a \
         newer one"
    )]
    Diverged {
        /// Of the entry.
        index: u64,
    },
    /// The disk for the rows fails.
    #[error("the database cannot be written: check the disk and its free space")]
    State(#[from] state::Error),
    /// The same, when reading.
    #[error("the database cannot be read back: check the disk")]
    View(#[from] plantao_domain::ViewFault),
}

impl ReadError {
    /// Whether files are not what they should be.
    pub const fn is_damage(&self) -> bool {
        matches!(
            self,
            Self::Foreign { .. } | Self::Loss(_) | Self::NoSnapshot(_) | Self::NoKeys(_) | Self::Diverged { .. }
        )
    }
}

fn time(ms: i64) -> String {
    format_rfc3339(ms).unwrap_or_default()
}

fn list(periods: &[Period]) -> String {
    // People read whole seconds, and the first one that they read must lie within the period.
    let first = |one: &Period| (one.from_ms.saturating_add(999) / 1_000 * 1_000).min(one.to_ms);
    let each: Vec<String> =
        periods.iter().map(|one| format!("from {} to {}", time(first(one)), time(one.to_ms))).collect();
    each.join(" and ")
}
