//! Errors of leadership changes, each with its code and remedy.

use plantao_node_clinic::pipeline;
use plantao_node_raft::consensus::TransferError;
use plantao_node_rules::Rejection;
use plantao_text::{code, text};

/// Why the leader did not change. Each variant calls for a different reaction from the operator.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// This node cannot transfer leadership, or not to that target. No transfer was started, unless the error is a timeout.
    #[error(transparent)]
    Transfer(#[from] TransferError),
    /// The operator expected a different node to be the leader.
    #[error("{}", text!("code-OTHER_LEADER.detail", expected, actual))]
    OtherLeader {
        expected: u64,
        /// The actual leader, or 0 if none is known.
        actual: u64,
    },
    /// The change would leave no voter that may lead.
    #[error("{}", text!("code-LAST_VOTER.detail", node))]
    LastVoter { node: u64 },
    /// A leader is alive, so an election would fail. That leader must hand over instead.
    #[error("{}", text!("code-LEADER_HEARD.detail", leader))]
    LeaderHeard { leader: u64 },
    /// This node reaches too few voters to be elected.
    #[error("{}", text!("code-NO_MAJORITY.detail", reached, voters))]
    NoMajority {
        /// The number of voters reached, including this node.
        reached: usize,
        voters: usize,
    },
    /// This node stood for election, and was not elected in time.
    #[error("{}", text!("code-NOT_ELECTED.detail", node))]
    NotElected { node: u64 },
    /// The operator meant a different node from the one that received the request.
    #[error("{}", text!("code-OTHER_NODE.detail", node, wanted))]
    OtherNode {
        /// The node that received the request.
        node: u64,
        /// The node that the operator meant.
        wanted: u64,
    },
    /// The rules rejected the command.
    #[error("{0}")]
    Rejected(Rejection),
    /// The request layer failed.
    #[error(transparent)]
    Request(#[from] pipeline::Error),
}

impl Error {
    /// Returns the number in the error code `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Transfer(TransferError::NotLeader { .. }) => code::NOT_LEADER,
            Self::Transfer(TransferError::NotVoter { .. }) => code::NOT_VOTER,
            Self::Transfer(TransferError::Unreachable { .. }) => code::NODE_SILENT,
            Self::Transfer(TransferError::Behind { .. } | TransferError::Verifying { .. }) => code::NODE_BEHIND,
            Self::Transfer(TransferError::NoCandidate) => code::NO_CANDIDATE,
            Self::Transfer(TransferError::TimedOut { .. }) => code::TIMED_OUT,
            Self::Transfer(TransferError::Stopped) => code::REPLICATION_STOPPED,
            Self::OtherLeader { .. } => code::OTHER_LEADER,
            Self::LastVoter { .. } => code::LAST_VOTER,
            Self::LeaderHeard { .. } => code::LEADER_HEARD,
            Self::NoMajority { .. } => code::NO_MAJORITY,
            Self::NotElected { .. } => code::NOT_ELECTED,
            Self::OtherNode { .. } => code::OTHER_NODE,
            Self::Transfer(TransferError::ClockOff { .. }) => code::CLOCK_OFF,
            Self::Rejected(rejection) => rejection.code(),
            Self::Request(error) => error.code(),
        }
    }
}
