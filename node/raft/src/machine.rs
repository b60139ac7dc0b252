//! The interface of the state machine that Raft replicates. Proposals, outcomes and rows are opaque bytes in this crate, and only
//! the state machine interprets them.

use std::io;

use plantao_node_store::storage::metadata::level::{FormatLevels, LevelError};
use plantao_node_store::storage::{snapshot, state};
use plantao_node_types::cbor::DecodeError;
use plantao_node_types::{Changes, ClusterTime, LogId, RequestId, View, ViewFault};

/// The rules that turn committed entries into rows. An implementation keeps no state of its own, and gives the same results on
/// every node.
pub trait StateMachine: Sync {
    /// Checks a proposal before it enters the log, and returns its deadline. An entry that does not decode would stop every node.
    ///
    /// # Errors
    /// [`Self::apply`] could not decode the proposal.
    fn validate_proposal(&self, proposal: &[u8]) -> Result<RequestDeadline, DecodeError>;

    /// Writes the leader's time into a proposal.
    ///
    /// # Errors
    /// The proposal is malformed.
    fn stamp_proposal(&self, proposal: &mut [u8], time: ClusterTime) -> Result<(), DecodeError>;

    /// Decides one committed entry against `rows`. The caller writes the changes.
    ///
    /// # Errors
    /// The entry does not decode, it needs a format level that `levels` excludes, or the rows cannot be read.
    fn apply(
        &self,
        rows: &dyn View,
        entry: CommittedEntry<'_>,
        levels: &FormatLevels,
    ) -> Result<AppliedEntry, ApplyError>;

    /// Returns a digest of all entries up to the applied `index`, which nodes compare to detect divergence. `None` if the rows
    /// have no such digest.
    fn digest_at(&self, rows: &dyn View, index: u64) -> Option<[u8; 32]>;

    /// Whether the rows record that `node` was removed from the cluster.
    fn is_node_removed(&self, rows: &dyn View, node: u64) -> bool;

    /// Returns the proposal under another request id. Only the planted bug `RetryUnderNewId` calls this.
    fn with_request_id(&self, proposal: &[u8], id: RequestId) -> Option<Vec<u8>>;
}

/// The deadline of a request. The leader uses it as evidence of the time.
#[derive(Clone, Copy, Debug)]
pub struct RequestDeadline {
    pub not_after_ms: i64,
    /// The state machine refuses a deadline that is further ahead of cluster time than this.
    pub ahead_ms_max: i64,
    /// Nodes date their own and operators' requests by cluster time, so only clients' deadlines are evidence of another time.
    pub is_set_by_client: bool,
}

/// A proposal that a majority has stored.
#[derive(Clone, Copy)]
pub struct CommittedEntry<'a> {
    pub id: LogId,
    pub proposal: &'a [u8],
    /// The cluster time of the previous entry. Cluster time never goes back, whichever leader stamped an entry.
    pub not_before: ClusterTime,
}

/// The effects of one entry.
pub struct AppliedEntry {
    /// The encoded answer for the proposer.
    pub outcome: Vec<u8>,
    pub changes: Changes,
    /// The entry's stamp, or [`CommittedEntry::not_before`] if that is later.
    pub time: ClusterTime,
    /// The cluster's new format level, if the entry set one.
    pub new_level: Option<u32>,
}

/// Why entries could not be applied. Each of these errors stops the node.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    /// The entry does not decode: a newer version wrote it, or it is damaged in spite of every check.
    #[error("entry {index} of the log cannot be decoded")]
    Entry {
        index: u64,
        #[source]
        source: DecodeError,
    },
    /// This program cannot read the cluster's format level, or cannot record that level on disk.
    #[error("entry {index} of the log cannot be applied by this program (PLT-{})", source.code())]
    Level {
        index: u64,
        #[source]
        source: LevelError,
    },
    /// The rows that a rule needs cannot be read.
    #[error("entry {index} of the log cannot be applied")]
    View {
        index: u64,
        #[source]
        source: ViewFault,
    },
    /// The state store refused or failed.
    #[error("the state cannot be written")]
    State(#[source] state::Error),
    /// A snapshot could not be made or read.
    #[error("the snapshot cannot be made or read")]
    Snapshot(#[source] snapshot::Error),
    /// The state holds a membership that does not parse.
    #[error("the membership in the state cannot be parsed")]
    Membership(#[source] serde_json::Error),
    /// The applier thread has ended, after a panic or at shutdown.
    #[error("the thread that applies entries has stopped")]
    Stopped,
}

impl From<ApplyError> for io::Error {
    fn from(error: ApplyError) -> Self {
        let is_invalid =
            matches!(error, ApplyError::Entry { .. } | ApplyError::Level { .. } | ApplyError::Membership(_));
        Self::new(if is_invalid { io::ErrorKind::InvalidData } else { io::ErrorKind::Other }, error)
    }
}
