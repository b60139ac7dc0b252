//! Why a quorum is not recovered. Every refusal leaves the directory as it was.

use plantao_message::{code, text};
use plantao_node_store::storage::recovery::MarkError;

/// A refusal of `plantaod quorum recover`.
#[derive(Debug, thiserror::Error)]
pub(super) enum RecoverError {
    /// Another network than the operator meant.
    #[error("{}", text!("code-OTHER_CLUSTER.detail", network, given = format!("{given:?}")))]
    OtherNetwork {
        /// The directory's.
        network: String,
        /// What was typed.
        given: String,
    },
    /// There is nothing to recover.
    #[error("{}", text!("code-KEPT_NODES_ARE_MAJORITY.detail", voters))]
    Majority {
        /// The voters, by name.
        voters: String,
    },
    /// One survivor goes on.
    #[error("{}", text!("code-KEPT_NODE_IS_ANOTHER.detail", kept = format!("{kept:?}"), node))]
    Kept {
        /// What was named.
        kept: String,
        /// Whose directory it is.
        node: String,
    },
    /// Nobody knows what it acknowledged.
    #[error("{}", text!("code-DIRECTORY_UNRECOVERABLE.detail", why))]
    Untrusted {
        /// What is wrong.
        why: String,
    },
    /// A mark in the directory forbids it.
    #[error(transparent)]
    Mark(#[from] MarkError),
}

impl RecoverError {
    /// The number in `PLT-nnnn`.
    pub(super) const fn code(&self) -> u32 {
        match self {
            Self::OtherNetwork { .. } => code::OTHER_CLUSTER,
            Self::Majority { .. } => code::KEPT_NODES_ARE_MAJORITY,
            Self::Kept { .. } => code::KEPT_NODE_IS_ANOTHER,
            Self::Untrusted { .. } => code::DIRECTORY_UNRECOVERABLE,
            Self::Mark(mark) => mark.code(),
        }
    }
}

/// What, its number, and what to do, as one text for a terminal.
pub(super) fn told(error: &RecoverError) -> String {
    format!("{error} (PLT-{}); {}", error.code(), code::fix(error.code()))
}
