//! Quorum recovery on a running node. A majority of the voters is permanently lost, and an operator tells this node to
//! continue alone (docs/decisions/replication.md). This module checks that the majority is really lost. After
//! the node has stopped, the code of `plantaod quorum recover` rewrites the data directory.
//!
//! ```text
//! operator ─► name, reason ─► voters asked, again and again ─► order ─► this node stops ─► directory ─► starts itself again
//!                             a majority answers, or one has more: no
//! ```

use plantao_domain::id::ActorId;
use plantao_domain::rows;
use plantao_message::{Phrase, code, text};
use plantao_node_data::requests::{Error as RequestError, Requests};
use plantao_node_raft::consensus::{Affiliation, Status, ask_programs};
use plantao_node_raft::transport::PeerChannels;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// How many times this node asks the other voters. A voter that answers once counts as alive.
const ROUNDS: u32 = 3;
/// The pause between two rounds. Each round waits three seconds for slow voters.
const PAUSE: Duration = Duration::from_secs(2);
/// As for the offline command: a sentence, of which the digest goes into the log.
pub const REASON_BYTES_MAX: usize = 400;

/// The recovery that this node carries out once it has stopped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Order {
    /// Who asked: the trail of the new incarnation begins with him.
    pub by: ActorId,
    /// Why, as the operator put it.
    pub reason: String,
}

/// An operator's request for a quorum recovery.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Wanted {
    /// The node that is to go on.
    pub node: u64,
    /// The network's name, typed out.
    pub network: String,
    /// Who asks, and was found to be an operator.
    pub by: ActorId,
    pub reason: String,
    /// Only say whether it would be accepted.
    pub trial: bool,
}

/// One voter, and how far it has applied the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VoterProgress {
    /// Its number.
    pub node: u64,
    pub name: String,
    /// How far it has applied; `None`: it did not answer once.
    pub applied: Option<u64>,
}

/// What a recovery would keep. Everything later may be lost.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outlook {
    /// The incarnation that begins.
    pub incarnation: u32,
    /// The last entry of this node's log.
    pub last_index: u64,
    /// When the last write that it has applied was stamped.
    pub last_write_ms: i64,
    /// All voters.
    pub voters: Vec<VoterProgress>,
}

/// Why this node does not go on alone.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// Nothing was lost, or it cannot be told.
    #[error("{}", text!("code-MAJORITY_MAY_LIVE.detail", answering, voters))]
    Majority {
        /// This node included.
        answering: usize,
        /// All.
        voters: usize,
    },
    /// It would be lost without need.
    #[error("{}", text!("code-NEWER_SURVIVOR.detail", name, node, applied, last))]
    Behind {
        /// Who has more.
        node: u64,
        name: String,
        /// Up to where.
        applied: u64,
        /// Where this node's log ends.
        last: u64,
    },
    /// Another network or node was meant.
    #[error("{}", text!("code-OTHER_CLUSTER_CONFIRMED.detail", node, network))]
    Other { node: u64, network: String },
    /// The order was given already.
    #[error("{}", Phrase("code-ALREADY_RECOVERING.detail"))]
    UnderWay,
    /// The form of the request is wrong.
    #[error(transparent)]
    Request(#[from] RequestError),
}

impl Refusal {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Majority { .. } => code::MAJORITY_MAY_LIVE,
            Self::Behind { .. } => code::NEWER_SURVIVOR,
            Self::Other { .. } => code::OTHER_CLUSTER_CONFIRMED,
            Self::UnderWay => code::ALREADY_RECOVERING,
            Self::Request(error) => error.code(),
        }
    }
}

/// Checks and accepts requests for a quorum recovery. Cheap to clone.
#[derive(Clone)]
pub struct Survivors {
    requests: Requests,
    network: String,
    us: Affiliation,
    channels: PeerChannels,
    orders: mpsc::Sender<Order>,
}

impl Survivors {
    /// For the node `us` of `network`. An accepted [`Order`] goes to the receiver of the channel.
    pub fn new(
        requests: Requests,
        network: String,
        us: Affiliation,
        channels: PeerChannels,
    ) -> (Self, mpsc::Receiver<Order>) {
        let (orders, ordered) = mpsc::channel(1);
        (Self { requests, network, us, channels, orders }, ordered)
    }

    /// Accepts the order, or as a trial says what it would come to.
    ///
    /// # Errors
    /// See [`Refusal`]; nothing was begun then.
    pub async fn recover(&self, wanted: Wanted) -> Result<Outlook, Refusal> {
        if wanted.node != self.us.node || wanted.network != self.network {
            return Err(Refusal::Other { node: self.us.node, network: self.network.clone() });
        }
        if !(1..=REASON_BYTES_MAX).contains(&wanted.reason.trim().len()) {
            return Err(RequestError::Invalid { field: "reason", why: Phrase("service-must-say-why") }.into());
        }
        let mut found = BTreeMap::new();
        for round in 0..if wanted.trial { 1 } else { ROUNDS } {
            if round > 0 {
                sleep(PAUSE).await;
            }
            self.ask(&mut found).await?;
            check(&self.requests.consensus().status(), &found)?;
        }
        let status = self.requests.consensus().status();
        let outlook = self.outlook(&status, &found)?;
        if !wanted.trial {
            self.orders.try_send(Order { by: wanted.by, reason: wanted.reason }).map_err(|_| Refusal::UnderWay)?;
            tracing::warn!(
                incarnation = outlook.incarnation,
                last_index = outlook.last_index,
                "an operator has this node go on without the majority; it stops for that"
            );
        }
        Ok(outlook)
    }

    async fn ask(&self, found: &mut BTreeMap<u64, u64>) -> Result<(), Refusal> {
        let consensus = self.requests.consensus();
        let voters = consensus.status().members.into_iter().filter(|member| member.voter);
        let addresses = voters.map(|member| (member.id, member.member.peer_address)).collect();
        let told = ask_programs(addresses, self.us, consensus.levels().newest(), &self.channels).await;
        // One that takes no part elects nobody, whatever it answers.
        let votes = told.into_iter().filter(|(_, program)| !program.suspended);
        found.extend(votes.map(|(node, program)| (node, program.applied_index)));
        Ok(())
    }

    fn outlook(&self, status: &Status, found: &BTreeMap<u64, u64>) -> Result<Outlook, Refusal> {
        let cluster = rows::cluster(&**self.requests.state()).map_err(RequestError::from)?;
        let incarnation = cluster.map_or(self.us.incarnation, |row| row.incarnation().max(self.us.incarnation));
        let voters = status.members.iter().filter(|member| member.voter).map(|member| VoterProgress {
            node: member.id,
            name: member.member.name.clone(),
            applied: if member.id == self.us.node {
                Some(status.applied_index)
            } else {
                found.get(&member.id).copied()
            },
        });
        Ok(Outlook {
            incarnation: incarnation.saturating_add(1),
            last_index: status.last_index,
            last_write_ms: self.requests.consensus().progress().time.millis(),
            voters: voters.collect(),
        })
    }
}

/// Whether the voters that answered leave this node no choice, and none of them has what it lacks.
fn check(status: &Status, found: &BTreeMap<u64, u64>) -> Result<(), Refusal> {
    let voters: Vec<_> = status.members.iter().filter(|member| member.voter).collect();
    let answering = voters.iter().filter(|voter| voter.id == status.node || found.contains_key(&voter.id)).count();
    // A leader that this node hears has a majority, whichever voters answered here.
    if status.leader.is_some() || answering * 2 > voters.len() {
        return Err(Refusal::Majority { answering, voters: voters.len() });
    }
    let ahead = voters.iter().filter_map(|voter| Some((voter, *found.get(&voter.id)?)));
    match ahead.max_by_key(|(_, applied)| *applied) {
        Some((voter, applied)) if applied > status.last_index => {
            Err(Refusal::Behind { node: voter.id, name: voter.member.name.clone(), applied, last: status.last_index })
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_raft::consensus::{MemberStatus, Role, types::Member};

    fn status(voters: u64, leader: Option<u64>) -> Status {
        let member = |id| MemberStatus {
            id,
            member: Member { name: format!("node-{id}"), peer_address: String::new(), keyed: true },
            voter: id <= voters,
            matched: None,
            silent_for: None,
            clock: None,
        };
        Status {
            node: 1,
            role: Role::Candidate,
            term: 3,
            leader,
            last_index: 100,
            committed_index: 90,
            applied_index: 90,
            snapshot_index: 0,
            purged_index: 0,
            quorum_silent_for: None,
            members: (1..=voters + 1).map(member).collect(),
            changing: false,
            running: true,
        }
    }

    #[test]
    fn only_without_a_majority_and_never_with_less_than_another_has() {
        let found = |nodes: &[(u64, u64)]| nodes.iter().copied().collect::<BTreeMap<u64, u64>>();
        let code = |status: &Status, nodes: &[(u64, u64)]| check(status, &found(nodes)).err().map(|error| error.code());
        assert_eq!(code(&status(3, None), &[]), None);
        assert_eq!(code(&status(3, None), &[(4, 100)]), None, "a learner has no vote");
        assert_eq!(code(&status(3, None), &[(2, 10)]), Some(2641));
        assert_eq!(code(&status(5, None), &[(2, 100)]), None, "two of five elect nobody");
        assert_eq!(code(&status(5, None), &[(2, 101)]), Some(2642));
        assert_eq!(code(&status(5, None), &[(2, 10), (3, 10)]), Some(2641));
        assert_eq!(
            code(&status(3, Some(2)), &[]),
            Some(2641),
            "one that leads is heard, though it does not answer here"
        );
        assert_eq!(code(&status(1, None), &[]), Some(2641), "alone it is the majority");
    }
}
