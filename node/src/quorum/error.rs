//! The reasons to refuse a quorum recovery. Every refusal leaves the directory unchanged.

use plantao_node_store::storage::metadata::recovery_markers::MarkerError;
use plantao_text::{code, text};

/// A refusal of `plantaod quorum recover`.
#[derive(Debug, thiserror::Error)]
pub(super) enum RecoverError {
    /// The directory belongs to a different cluster than the operator named.
    #[error("{}", text!("code-OTHER_CLUSTER.detail", cluster, given = format!("{given:?}")))]
    OtherCluster {
        /// The name of the directory's cluster.
        cluster: String,
        /// The name that the operator typed.
        given: String,
    },
    /// The kept nodes are already a majority, so there is nothing to recover.
    #[error("{}", text!("code-KEPT_NODES_ARE_MAJORITY.detail", voters))]
    Majority {
        /// The voters, by name.
        voters: String,
    },
    /// The operator must keep exactly one node: the one that owns this directory.
    #[error("{}", text!("code-KEPT_NODE_IS_ANOTHER.detail", kept = format!("{kept:?}"), node))]
    Kept {
        /// The nodes that the operator named.
        kept: String,
        /// The node that owns the directory.
        node: String,
    },
    /// The directory may lack entries that this node acknowledged.
    #[error("{}", text!("code-DIRECTORY_UNRECOVERABLE.detail", why))]
    Untrusted { why: String },
    /// A marker file in the directory forbids the recovery.
    #[error(transparent)]
    Mark(#[from] MarkerError),
}

impl RecoverError {
    /// The number in `PLT-nnnn`.
    pub(super) const fn code(&self) -> u32 {
        match self {
            Self::OtherCluster { .. } => code::OTHER_CLUSTER,
            Self::Majority { .. } => code::KEPT_NODES_ARE_MAJORITY,
            Self::Kept { .. } => code::KEPT_NODE_IS_ANOTHER,
            Self::Untrusted { .. } => code::DIRECTORY_UNRECOVERABLE,
            Self::Mark(mark) => mark.code(),
        }
    }
}

/// Formats the error, its code and the advice as one text for a terminal.
pub(super) fn format_for_terminal(error: &RecoverError) -> String {
    format!("{error} (PLT-{}); {}", error.code(), code::remedy(error.code()))
}
