//! Errors of writing an archive and of restoring rows from it.

use plantao_net::archive::{self, RestorablePeriod, Timeline};
use plantao_net::time::format_rfc3339;
use plantao_node_rules::ViewFault;
use plantao_node_store::storage::state;
use plantao_text::{Phrase, Text, text};
use tokio::task::JoinError;

pub(super) type AnyError = Box<dyn std::error::Error + Send + Sync>;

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
    Input(#[source] AnyError),
}

impl WriteError {
    pub(super) fn input(error: impl Into<AnyError>) -> Self {
        Self::Input(error.into())
    }
}

impl From<JoinError> for WriteError {
    fn from(error: JoinError) -> Self {
        Self::input(error)
    }
}

impl From<ViewFault> for WriteError {
    fn from(fault: ViewFault) -> Self {
        Self::input(fault)
    }
}

/// Identifies a recovery key in messages, by its number and creation time.
#[derive(Clone, Copy, Debug)]
pub struct RecoveryKeyLabel {
    pub(super) number: u32,
    pub(super) created_at_ms: Option<i64>,
}

impl std::fmt::Display for RecoveryKeyLabel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let made = self.created_at_ms.map(format_time);
        write!(f, "{}", text!("request-recovery-key-of-archive", number = self.number, made))
    }
}

/// Why the rows could not be restored from the archives.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// A backup directory or bucket cannot be read.
    #[error(transparent)]
    Files(#[from] archive::Error),
    /// The secret belongs to another cluster.
    #[error("{}", text!("request-read-other-secret", cluster, recovery_key))]
    OtherSecret {
        /// The cluster's name, as the archive states it.
        cluster: String,
        /// The recovery key that decrypts the archive's newest data.
        recovery_key: RecoveryKeyLabel,
    },
    /// A series is not signed by this cluster.
    #[error("{}", text!("request-read-foreign", series))]
    Foreign {
        /// The path of the series, including its directory or bucket.
        series: String,
    },
    /// Several branches continued after a fork, and the operator chose none.
    #[error("{}", Phrase("request-read-forked"))]
    Forked(Vec<Timeline>),
    /// The chosen timeline does not exist. The list has the timelines that do.
    #[error("{}", Phrase("request-read-no-such-history"))]
    NoSuchTimeline(Vec<Timeline>),
    /// The requested time is before the start of the archive, in a gap, or after its end.
    #[error("{}", text!("request-read-not-covered", at_ms = format_time(*at_ms), periods = format_periods(periods)))]
    NotCovered {
        /// The requested time.
        at_ms: i64,
        /// The periods that the archive covers.
        periods: Vec<RestorablePeriod>,
    },
    /// Files are damaged in every copy, or need a newer recovery key.
    #[error("{}", text!("request-read-loss", value = join_lines(_0)))]
    Loss(Vec<Text>),
    /// No snapshot is intact, so no state can be rebuilt.
    #[error("{}", text!("request-read-no-snapshot", value = _0.join("\n  ")))]
    NoSnapshot(Vec<String>),
    /// The rows predate a key rotation, and no key set is intact.
    #[error("{}", text!("request-read-no-keys", value = _0.join("\n  ")))]
    NoKeys(Vec<String>),
    /// A file given with `--erasures` is not an intact erasure list of this cluster.
    #[error("{0}")]
    BadErasureList(Phrase),
    /// Replaying the log with this program's rules does not produce the rows that the node had.
    #[error("{}", text!("request-read-diverged", index))]
    Diverged {
        /// The log index at which the difference was detected.
        index: u64,
    },
    /// Writing the restored rows to disk failed.
    #[error("{}", Phrase("request-read-state"))]
    State(#[from] state::Error),
    /// Reading the restored rows failed.
    #[error("{}", Phrase("request-read-view"))]
    View(#[from] ViewFault),
}

impl ReadError {
    /// Whether the error means that archive files are damaged, not authentic or inconsistent.
    pub const fn is_damage(&self) -> bool {
        matches!(
            self,
            Self::Foreign { .. } | Self::Loss(_) | Self::NoSnapshot(_) | Self::NoKeys(_) | Self::Diverged { .. }
        )
    }
}

fn format_time(ms: i64) -> String {
    format_rfc3339(ms).unwrap_or_default()
}

fn join_lines(items: &[Text]) -> Text {
    Text::Joined(items.iter().flat_map(|item| [Text::Literal("\n  ".to_owned()), item.clone()]).skip(1).collect())
}

fn format_periods(periods: &[RestorablePeriod]) -> Text {
    // The message shows whole seconds, so the start is rounded up to stay within the period.
    let first = |one: &RestorablePeriod| (one.from_ms.saturating_add(999) / 1_000 * 1_000).min(one.to_ms);
    let range = |one: &RestorablePeriod| {
        text!("request-from-to", one = format_time(first(one)), to_ms = format_time(one.to_ms))
    };
    periods.iter().map(range).reduce(|one, other| text!("cli-both", one, other)).unwrap_or_default()
}
