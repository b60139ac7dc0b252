//! Errors of writing an archive and of restoring rows from it.

use plantao_client_core::archive::{self, History, Period};
use plantao_client_core::time::format_rfc3339;
use plantao_message::{Phrase, text};
use plantao_node_store::storage::state;

/// Why a run of the archive stopped. The next run tries again.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    #[error("{}", Phrase("request-write-no-space"))]
    NoSpace,
    #[error("{}", Phrase("request-write-rotated"))]
    Rotated,
    #[error(transparent)]
    Files(#[from] archive::Error),
    #[error("{}", Phrase("request-write-input"))]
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
        write!(f, "{}", text!("request-recovery-key-of-archive", number = self.number, made = self.made_ms.map(time)))
    }
}

/// Why the rows could not be restored from the archives.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// A place cannot be read.
    #[error(transparent)]
    Files(#[from] archive::Error),
    /// The secret is another network's.
    #[error("{}", text!("request-read-other-secret", network, paper))]
    OtherSecret {
        /// What the archive calls its network.
        network: String,
        /// The one that opens its newest data.
        paper: Paper,
    },
    /// A series has no signature of this network.
    #[error("{}", text!("request-read-foreign", series))]
    Foreign {
        /// With its place.
        series: String,
    },
    /// Several branches went on after a fork, and none was chosen.
    #[error("{}", Phrase("request-read-forked"))]
    Forked(Vec<History>),
    /// The chosen history is not among these.
    #[error("{}", Phrase("request-read-no-such-history"))]
    NoSuchHistory(Vec<History>),
    /// The time is before the archive, in a gap, or after its end.
    #[error("{}", text!("request-read-not-covered", at_ms = time(*at_ms), periods = list(periods)))]
    NotCovered {
        /// What was asked for.
        at_ms: i64,
        /// What there is.
        periods: Vec<Period>,
    },
    /// Files are damaged in every copy, or need a newer paper.
    #[error(
        "{}", text!("request-read-loss", value = _0.join("\n  ")))]
    Loss(Vec<String>),
    /// Too much is damaged for any state.
    #[error("{}", text!("request-read-no-snapshot", value = _0.join("\n  ")))]
    NoSnapshot(Vec<String>),
    /// The rows are of a time before a rotation, and no set of keys is whole.
    #[error("{}", text!("request-read-no-keys", value = _0.join("\n  ")))]
    NoKeys(Vec<String>),
    /// A file of `--erasures` is something else.
    #[error("{}", Phrase("request-read-no-erasure-list"))]
    NoErasureList,
    /// It belongs to another network.
    #[error("{}", Phrase("request-read-foreign-erasure-list"))]
    ForeignErasureList,
    /// The rules of this program do not lead to the rows that the node had.
    #[error(
        "{}", text!("request-read-diverged", index))]
    Diverged {
        /// Of the entry.
        index: u64,
    },
    /// The disk for the rows fails.
    #[error("{}", Phrase("request-read-state"))]
    State(#[from] state::Error),
    /// The same, when reading.
    #[error("{}", Phrase("request-read-view"))]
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
    let each: Vec<String> = periods
        .iter()
        .map(|one| text!("request-from-to", one = time(first(one)), to_ms = time(one.to_ms)).to_string())
        .collect();
    each.into_iter().reduce(|one, other| text!("cli-both", one, other).to_string()).unwrap_or_default()
}
