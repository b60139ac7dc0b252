//! Quorum recovery on a running node. A majority of the voters is permanently lost, and an operator tells this node to
//! continue alone (docs/decisions/replication.md). This module checks that the majority is really lost. After
//! the node has stopped, the code of `plantaod quorum recover` rewrites the data directory.
//!
//! ```text
//! operator ─► name, reason ─► voters asked, again and again ─► order ─► this node stops ─► directory ─► starts itself again
//!                             a majority answers, or one has more: no
//! ```

use plantao_node_clinic::pipeline::{Error as RequestError, Requests};
use plantao_node_raft::consensus::{LocalIdentity, RaftStatus, fetch_versions};
use plantao_node_raft::transport::PeerChannels;
use plantao_node_rules::base::id::ActorId;
use plantao_node_rules::rows;
use plantao_text::{Phrase, code, text};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// How many times this node asks the other voters. A voter that answers once counts as alive.
const POLL_ROUNDS: u32 = 3;
/// The pause between two rounds. Each round waits three seconds for slow voters.
const PAUSE: Duration = Duration::from_secs(2);
/// The limit on the reason, as in the offline command. The reason is one sentence, and its digest goes into the log.
pub const REASON_BYTES_MAX: usize = 400;

/// The recovery that this node carries out once it has stopped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AcceptedQuorumRecovery {
    /// The operator who asked. The new incarnation's audit trail begins with this actor.
    pub operator: ActorId,
    /// The reason that the operator gave.
    pub reason: String,
}

/// An operator's request for a quorum recovery.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecoveryRequest {
    /// The node that is to continue alone.
    pub node: u64,
    /// The cluster's name, as the operator typed it.
    pub cluster: String,
    /// The caller, already verified to be an operator.
    pub operator: ActorId,
    pub reason: String,
    /// A dry run: only report whether the recovery would be accepted.
    pub is_dry_run: bool,
}

/// One voter, and how far it has applied the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VoterProgress {
    pub node: u64,
    pub name: String,
    /// The voter's applied index, or `None` if it never responded.
    pub applied: Option<u64>,
}

/// The state that a quorum recovery would keep. Any later write may be lost.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecoveryPreview {
    /// The incarnation that the recovery would begin.
    pub incarnation: u32,
    /// The last entry of this node's log.
    pub last_index: u64,
    /// The timestamp of the last write that this node has applied.
    pub last_write_ms: i64,
    pub voters: Vec<VoterProgress>,
}

/// The reason why this node refuses to continue alone.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryRefusal {
    /// A majority may still exist, so no recovery is needed.
    #[error("{}", text!("code-MAJORITY_MAY_LIVE.detail", answering, voters))]
    Majority {
        /// The number of responding voters, including this node.
        answering: usize,
        voters: usize,
    },
    /// Another voter has applied entries that this node lacks, and they would be lost needlessly.
    #[error("{}", text!("code-NEWER_SURVIVOR.detail", name, node, applied, last))]
    Behind {
        /// The voter that is ahead.
        node: u64,
        name: String,
        /// That voter's applied index.
        applied: u64,
        /// This node's last log index.
        last: u64,
    },
    /// The request names a different cluster or node.
    #[error("{}", text!("code-OTHER_CLUSTER_CONFIRMED.detail", node, cluster))]
    WrongTarget { node: u64, cluster: String },
    /// A recovery has already been ordered.
    #[error("{}", Phrase("code-ALREADY_RECOVERING.detail"))]
    InProgress,
    /// The request is malformed.
    #[error(transparent)]
    Request(#[from] RequestError),
}

impl RecoveryRefusal {
    /// Returns the number in the error code `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Majority { .. } => code::MAJORITY_MAY_LIVE,
            Self::Behind { .. } => code::NEWER_SURVIVOR,
            Self::WrongTarget { .. } => code::OTHER_CLUSTER_CONFIRMED,
            Self::InProgress => code::ALREADY_RECOVERING,
            Self::Request(error) => error.code(),
        }
    }
}

/// Checks and accepts requests for a quorum recovery. Cheap to clone.
#[derive(Clone)]
pub struct QuorumRecoverer {
    requests: Requests,
    cluster: String,
    local_identity: LocalIdentity,
    channels: PeerChannels,
    orders: mpsc::Sender<AcceptedQuorumRecovery>,
}

impl QuorumRecoverer {
    /// `cluster` is the name of the cluster of the node `local_identity`. An accepted [`AcceptedQuorumRecovery`] goes to the receiver of the channel.
    pub fn new(
        requests: Requests,
        cluster: String,
        local_identity: LocalIdentity,
        channels: PeerChannels,
    ) -> (Self, mpsc::Receiver<AcceptedQuorumRecovery>) {
        let (orders, ordered) = mpsc::channel(1);
        (Self { requests, cluster, local_identity, channels, orders }, ordered)
    }

    /// Checks and accepts the request. In a dry run, only reports what the recovery would keep.
    ///
    /// # Errors
    /// See [`RecoveryRefusal`]. No recovery has started in that case.
    pub async fn accept_recovery_request(&self, wanted: RecoveryRequest) -> Result<RecoveryPreview, RecoveryRefusal> {
        if wanted.node != self.local_identity.node || wanted.cluster != self.cluster {
            return Err(RecoveryRefusal::WrongTarget { node: self.local_identity.node, cluster: self.cluster.clone() });
        }
        if !(1..=REASON_BYTES_MAX).contains(&wanted.reason.trim().len()) {
            return Err(RequestError::Invalid { field: "reason", why: Phrase("service-must-say-why") }.into());
        }
        let mut applied_by_voter = BTreeMap::new();
        for round in 0..if wanted.is_dry_run { 1 } else { POLL_ROUNDS } {
            if round > 0 {
                sleep(PAUSE).await;
            }
            self.poll_voters(&mut applied_by_voter).await?;
            check_majority_lost(&self.requests.consensus().status(), &applied_by_voter)?;
        }
        let status = self.requests.consensus().status();
        let preview = self.preview(&status, &applied_by_voter)?;
        if !wanted.is_dry_run {
            let order = AcceptedQuorumRecovery { operator: wanted.operator, reason: wanted.reason };
            self.orders.try_send(order).map_err(|_| RecoveryRefusal::InProgress)?;
            tracing::warn!(
                incarnation = preview.incarnation,
                last_index = preview.last_index,
                "an operator has this node go on without the majority; it stops for that"
            );
        }
        Ok(preview)
    }

    async fn poll_voters(&self, applied_by_voter: &mut BTreeMap<u64, u64>) -> Result<(), RecoveryRefusal> {
        let consensus = self.requests.consensus();
        let voters = consensus.status().members.into_iter().filter(|member| member.voter);
        let addresses = voters.map(|member| (member.id, member.member.peer_address)).collect();
        let responses =
            fetch_versions(addresses, self.local_identity, consensus.levels().newest_level(), &self.channels).await;
        // A suspended node does not vote, so its response does not count.
        let votes = responses.into_iter().filter(|(_, program)| !program.suspended);
        applied_by_voter.extend(votes.map(|(node, program)| (node, program.applied_index)));
        Ok(())
    }

    fn preview(&self, status: &RaftStatus, indexes: &BTreeMap<u64, u64>) -> Result<RecoveryPreview, RecoveryRefusal> {
        let cluster = rows::cluster(&**self.requests.state()).map_err(RequestError::from)?;
        let incarnation = cluster
            .map_or(self.local_identity.incarnation, |row| row.incarnation().max(self.local_identity.incarnation));
        let voters = status.members.iter().filter(|member| member.voter).map(|member| {
            let own = (member.id == self.local_identity.node).then_some(status.applied_index);
            let applied = own.or(indexes.get(&member.id).copied());
            VoterProgress { node: member.id, name: member.member.name.clone(), applied }
        });
        Ok(RecoveryPreview {
            incarnation: incarnation.saturating_add(1),
            last_index: status.last_index,
            last_write_ms: self.requests.consensus().applied_progress().time.millis(),
            voters: voters.collect(),
        })
    }
}

/// Fails if a majority may still exist, or if a responding voter has entries that this node lacks.
fn check_majority_lost(status: &RaftStatus, applied_by_voter: &BTreeMap<u64, u64>) -> Result<(), RecoveryRefusal> {
    let voters: Vec<_> = status.members.iter().filter(|member| member.voter).collect();
    let answering =
        voters.iter().filter(|voter| voter.id == status.node || applied_by_voter.contains_key(&voter.id)).count();
    // If this node hears a leader, a majority exists, whichever voters responded here.
    if status.leader.is_some() || answering * 2 > voters.len() {
        return Err(RecoveryRefusal::Majority { answering, voters: voters.len() });
    }
    let ahead = voters.iter().filter_map(|voter| Some((voter, *applied_by_voter.get(&voter.id)?)));
    match ahead.max_by_key(|(_, applied)| *applied) {
        Some((voter, applied)) if applied > status.last_index => {
            let name = voter.member.name.clone();
            Err(RecoveryRefusal::Behind { node: voter.id, name, applied, last: status.last_index })
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_raft::consensus::{MemberStatus, RaftRole, types::Member};

    fn status_with_voters(voters: u64, leader: Option<u64>) -> RaftStatus {
        let member = |id| MemberStatus {
            id,
            member: Member { name: format!("node-{id}"), peer_address: String::new(), keyed: true },
            voter: id <= voters,
            matched: None,
            silent_for: None,
            clock: None,
        };
        RaftStatus {
            node: 1,
            role: RaftRole::Candidate,
            term: 3,
            leader,
            last_index: 100,
            committed_index: 90,
            applied_index: 90,
            snapshot_index: 0,
            purged_index: 0,
            quorum_silent_for: None,
            members: (1..=voters + 1).map(member).collect(),
            is_membership_changing: false,
            is_running: true,
        }
    }

    #[test]
    fn recovery_is_refused_with_a_majority_or_when_another_voter_is_ahead() {
        let applied_by_voter = |nodes: &[(u64, u64)]| nodes.iter().copied().collect::<BTreeMap<u64, u64>>();
        let code = |status: &RaftStatus, nodes: &[(u64, u64)]| {
            check_majority_lost(status, &applied_by_voter(nodes)).err().map(|error| error.code())
        };
        assert_eq!(code(&status_with_voters(3, None), &[]), None);
        assert_eq!(code(&status_with_voters(3, None), &[(4, 100)]), None, "a learner has no vote");
        assert_eq!(code(&status_with_voters(3, None), &[(2, 10)]), Some(2641));
        assert_eq!(code(&status_with_voters(5, None), &[(2, 100)]), None, "two of five elect nobody");
        assert_eq!(code(&status_with_voters(5, None), &[(2, 101)]), Some(2642));
        assert_eq!(code(&status_with_voters(5, None), &[(2, 10), (3, 10)]), Some(2641));
        assert_eq!(
            code(&status_with_voters(3, Some(2)), &[]),
            Some(2641),
            "one that leads is heard, though it does not answer here"
        );
        assert_eq!(code(&status_with_voters(1, None), &[]), Some(2641), "alone it is the majority");
    }
}
