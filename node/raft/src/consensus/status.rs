//! The status of the Raft group in our own types, read from openraft's metrics. This module decides nothing.

use std::time::Duration;

use openraft::{Instant as _, ServerState};

use super::clocks::{PeerClock, PeerClocks};
use super::types::{LogId, Member, Metrics};

/// This node's role in the Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RaftRole {
    /// The node leads, and a majority has responded to it recently.
    Leader,
    Follower,
    /// The node asks for votes, or is a leader that has lost contact with its majority.
    Candidate,
    Learner,
    Stopped,
}

/// One member as this node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MemberStatus {
    pub id: u64,
    pub member: Member,
    pub voter: bool,
    /// The last index known to be in the member's log. Set only on the leader, which reports its last index for itself.
    pub matched: Option<u64>,
    /// Time since the member last acknowledged a heartbeat. Set only on the leader, and never for the leader itself.
    pub silent_for: Option<Duration>,
    /// The member's clock compared with this node's.
    pub clock: Option<PeerClock>,
}

/// A snapshot of what openraft reports, and of the clocks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RaftStatus {
    pub node: u64,
    pub role: RaftRole,
    pub term: u64,
    /// The current leader. `None` also if the leader has been silent too long or, on the leader itself, if its majority has.
    pub leader: Option<u64>,
    /// The last index in this node's log.
    pub last_index: u64,
    /// The last index that this node knows to be committed.
    pub committed_index: u64,
    pub applied_index: u64,
    /// The last index in this node's newest snapshot.
    pub snapshot_index: u64,
    /// The last index that was purged from this node's log.
    pub purged_index: u64,
    /// On a leader, the time since a majority last responded.
    pub quorum_silent_for: Option<Duration>,
    /// All members, ordered by id.
    pub members: Vec<MemberStatus>,
    /// A membership change is under way.
    pub is_membership_changing: bool,
    /// Whether Raft is running. Once this is `false`, the process must exit.
    pub is_running: bool,
}

impl RaftStatus {
    /// openraft never unseats a leader that lost its majority, and with pre-vote a follower keeps naming a dead leader. So a
    /// leader counts only while it is heard. `contact` is the time since this node heard its leader. `silence` limits both
    /// `contact` and the time that a leader may go without a response from a majority.
    pub(super) fn from_metrics(
        metrics: &Metrics,
        clocks: &PeerClocks,
        contact: Option<Duration>,
        silence_max: Duration,
    ) -> Self {
        let index = |id: &Option<LogId>| id.as_ref().map_or(0, |id| id.index);
        let membership = metrics.membership_config.membership();
        let voters: Vec<u64> = membership.voter_ids().collect();
        let silent_for = |id: &u64| Some(metrics.heartbeat.as_ref()?.get(id)?.as_ref()?.elapsed());
        let matched = |id: &u64| {
            let replication = metrics.replication.as_ref()?;
            if *id == metrics.id { metrics.last_log_index } else { Some(replication.get(id)?.as_ref()?.index) }
        };
        let members = membership.nodes().map(|(id, member)| MemberStatus {
            id: *id,
            member: member.clone(),
            voter: voters.contains(id),
            matched: matched(id),
            silent_for: if *id == metrics.id { None } else { silent_for(id) },
            clock: clocks.get(*id),
        });
        // The only voter is its own majority, and hears from nobody.
        let is_alone = voters.len() <= 1;
        let quorum_silent_for =
            metrics.last_quorum_acked.map(|acked| if is_alone { Duration::ZERO } else { acked.elapsed() });
        let is_leader_alive = if metrics.state == ServerState::Leader {
            is_alone || quorum_silent_for.is_some_and(|silent| silent <= silence_max)
        } else {
            contact.is_some_and(|contact| contact <= silence_max)
        };
        Self {
            node: metrics.id,
            role: match metrics.state {
                ServerState::Leader if !is_leader_alive => RaftRole::Candidate,
                ServerState::Leader => RaftRole::Leader,
                ServerState::Follower => RaftRole::Follower,
                ServerState::Candidate => RaftRole::Candidate,
                ServerState::Learner => RaftRole::Learner,
                ServerState::Shutdown => RaftRole::Stopped,
            },
            term: metrics.current_term,
            leader: metrics.current_leader.filter(|_| is_leader_alive),
            last_index: metrics.last_log_index.unwrap_or(0),
            committed_index: index(&metrics.cluster_committed),
            applied_index: index(&metrics.last_applied),
            snapshot_index: index(&metrics.snapshot),
            purged_index: index(&metrics.purged),
            quorum_silent_for,
            members: members.collect(),
            is_membership_changing: membership.get_joint_config().len() > 1
                || metrics.membership_config.log_id() != metrics.committed_membership_config.log_id(),
            is_running: metrics.running_state.is_ok(),
        }
    }

    /// Adjusts the status for a suspended node, which neither leads nor follows a leader.
    pub(super) fn into_suspended(self) -> Self {
        let role = if self.role == RaftRole::Leader { RaftRole::Candidate } else { self.role };
        Self { role, leader: None, ..self }
    }

    pub fn is_leader(&self) -> bool {
        self.role == RaftRole::Leader
    }

    pub fn member(&self, id: u64) -> Option<&MemberStatus> {
        self.members.iter().find(|member| member.id == id)
    }

    pub(crate) fn voters(&self) -> impl Iterator<Item = &MemberStatus> {
        self.members.iter().filter(|member| member.voter)
    }

    pub(crate) fn voter_ids(&self) -> impl Iterator<Item = u64> {
        self.voters().map(|member| member.id)
    }

    /// How many entries a member is behind this leader; `None` where that is not known.
    pub fn entries_behind(&self, id: u64) -> Option<u64> {
        Some(self.last_index.saturating_sub(self.member(id)?.matched?))
    }
}
