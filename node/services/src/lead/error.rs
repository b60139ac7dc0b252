//! Errors of leadership changes, each with its code and remedy.

use plantao_domain::Rejection;
use plantao_message::{code, text};
use plantao_node_data::requests;
use plantao_node_raft::consensus::TransferError;

/// Why the leader did not change. Each variant calls for a different reaction from the operator.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// This node cannot hand over, or not to that one. Nothing was tried, unless it ran out of time.
    #[error(transparent)]
    Transfer(#[from] TransferError),
    /// The plan was made for another leader.
    #[error("{}", text!("code-OTHER_LEADER.detail", expected, actual))]
    OtherLeader {
        /// As the operator saw it.
        expected: u64,
        /// 0: none is known.
        actual: u64,
    },
    /// Nobody would be left to lead.
    #[error("{}", text!("code-LAST_VOTER.detail", node))]
    LastVoter { node: u64 },
    /// A leader that is heard hands over; an election against it would not be won.
    #[error("{}", text!("code-LEADER_HEARD.detail", leader))]
    LeaderHeard { leader: u64 },
    /// Too few voters are reached to be elected.
    #[error("{}", text!("code-NO_MAJORITY.detail", reached, voters))]
    NoMajority {
        /// With this node.
        reached: usize,
        /// All of them.
        voters: usize,
    },
    /// It stood, and was not elected in time.
    #[error("{}", text!("code-NOT_ELECTED.detail", node))]
    NotElected { node: u64 },
    /// An operator meant another node than the one that was asked.
    #[error("{}", text!("code-OTHER_NODE.detail", node, wanted))]
    OtherNode {
        /// Who was asked.
        node: u64,
        /// Who was meant.
        wanted: u64,
    },
    /// The network decided: no.
    #[error("{0}")]
    Rejected(Rejection),
    /// The network could not be asked.
    #[error(transparent)]
    Request(#[from] requests::Error),
}

impl Error {
    /// The number in `PLT-nnnn`.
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
