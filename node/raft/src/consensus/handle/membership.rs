//! Leadership transfers and membership changes. This module refuses one that cannot succeed, because openraft would
//! attempt it: a transfer to a dead node costs a whole failover, and a change on a node that was just removed trips an
//! assertion. `leader_tasks`, the join service or an operator decides when one is due.

use crate::consensus::adapter::raft_config::APPEND_ENTRIES_MAX;
use plantao_text::{Phrase, text};
use std::collections::BTreeSet;
use std::sync::PoisonError;
use std::time::Duration;

use openraft::ChangeMembers;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use tokio::time::{Instant, timeout_at};

use crate::consensus::adapter::types::Member;
use crate::consensus::handle::Consensus;
use crate::consensus::status::{MemberStatus, RaftStatus};
use crate::consensus::time::clock_skew::excess_offset_ms;

/// How many entries a node may lack and still count as caught up: one message. The leader takes no new proposals during a
/// transfer, so the rest arrives at once.
pub const LAG_MAX: u64 = APPEND_ENTRIES_MAX;

/// Which node should lead if several could. It is only a preference: a drained node leads if no other can.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct LeaderPreference {
    /// The first choice as leader.
    pub preferred: Option<u64>,
    /// The last choices as leader.
    pub drained: BTreeSet<u64>,
}

/// Why a leadership transfer failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// Only a leader can hand over.
    #[error("{}", Phrase("raft-propose-not-leader"))]
    NotLeader {
        /// The current leader, if this node knows it.
        leader: Option<u64>,
    },
    /// The target is not a voter, so it cannot be elected.
    #[error("{}", text!("raft-transfer-not-voter", node))]
    NotVoter { node: u64 },
    /// The target has not responded to recent heartbeats. A transfer would stop writes for a whole election.
    #[error("{}", text!("request-peer-unreachable", node))]
    Unreachable { node: u64 },
    /// The target lacks too many entries.
    #[error("{}", text!("raft-change-behind", node, lag))]
    Behind {
        node: u64,
        /// The number of entries that the target lacks.
        lag: u64,
    },
    /// The target has not verified its rows yet.
    #[error("{}", text!("raft-transfer-verifying", node))]
    Verifying { node: u64 },
    /// The target's clock disagrees with the cluster's, so the target would have to hand over again at once.
    #[error("{}", text!("raft-transfer-clock-off", node, offset_ms))]
    ClockOff {
        node: u64,
        /// The target's clock minus the majority's clock.
        offset_ms: i64,
    },
    /// There is no voter to hand over to.
    #[error("{}", Phrase("raft-transfer-no-candidate"))]
    NoCandidate,
    /// The target did not take over before the deadline. An election may be under way.
    #[error("{}", text!("raft-transfer-timed-out", node))]
    TimedOut { node: u64 },
    /// Raft has stopped.
    #[error("{}", Phrase("raft-inbound-stopped"))]
    Stopped,
}

/// Why a membership change failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MembershipChangeError {
    /// Only a leader that is a voter can change the membership.
    #[error("{}", Phrase("raft-propose-not-leader"))]
    NotLeader {
        /// The current leader, if this node knows it.
        leader: Option<u64>,
    },
    /// Another change is under way. Retry later.
    #[error("another membership change is under way")]
    InProgress,
    /// The node is not a member. It must be added as a learner first.
    #[error("node {node} is not a member")]
    NotMember { node: u64 },
    /// Another member has this node id. Ids are never reused.
    #[error("node {node} is a member already, with another name")]
    IdTaken { node: u64 },
    /// The learner lags too far. As a voter, it would delay every commit.
    #[error("{}", text!("raft-change-behind", node, lag))]
    Behind {
        node: u64,
        /// The number of entries that the learner lacks.
        lag: u64,
    },
    /// The node is the leader, and must transfer the leadership first.
    #[error("node {node} leads; switch over to another node first")]
    IsLeader { node: u64 },
    /// There would be no voter left.
    #[error("node {node} is the only voter")]
    LastVoter { node: u64 },
    /// The change may still take effect. Check the membership before retrying.
    #[error("it is not known whether the change takes effect")]
    Unknown,
}

type ChangeResult<T = ()> = Result<T, MembershipChangeError>;

/// Whether a voter that loses its vote stays a member.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeepAsLearner {
    Yes,
    No,
}

impl Consensus {
    /// Hands leadership to a voter that is reachable and caught up, and waits until this node sees that it leads.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn transfer_leader(&self, to: u64, deadline: Instant) -> Result<(), TransferError> {
        let status = self.leader_status()?;
        if to == status.node {
            return Ok(());
        }
        self.check_successor(&status, to)?;
        self.transfer_and_wait(to, status.term, deadline).await
    }

    /// Hands leadership to the best other voter that responds now. Voters with the root key come first, then those with the most
    /// entries. Does nothing on a node that does not lead.
    ///
    /// # Errors
    /// See [`TransferError`]; `NoCandidate` within two heartbeat intervals.
    pub async fn step_down(&self, deadline: Instant) -> Result<(), TransferError> {
        if !self.is_leader() {
            return Ok(());
        }
        let to = self.best_responding_successor(deadline).await.ok_or(TransferError::NoCandidate)?;
        match self.transfer_leader(to, deadline).await {
            Err(TransferError::NotLeader { .. }) => Ok(()),
            result => result,
        }
    }

    /// Sets the preferred and the drained nodes. They only rank the voters that are able to lead.
    pub fn set_leader_preference(&self, leader_preference: LeaderPreference) {
        *self.leader_preference.write().unwrap_or_else(PoisonError::into_inner) = leader_preference;
    }

    pub fn leader_preference(&self) -> LeaderPreference {
        self.leader_preference.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns this leader's successor: the preferred voter, or else the best voter that responds to a heartbeat now.
    ///
    /// # Errors
    /// `NotLeader`, or `NoCandidate` within two heartbeat intervals.
    pub async fn choose_successor(&self, deadline: Instant) -> Result<u64, TransferError> {
        self.leader_status()?;
        self.best_responding_successor(deadline).await.ok_or(TransferError::NoCandidate)
    }

    /// Checks whether this leader could hand over to node `to` now, and changes nothing.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub fn check_transfer(&self, to: u64) -> Result<(), TransferError> {
        let status = self.leader_status()?;
        if to == status.node { Ok(()) } else { self.check_successor(&status, to) }
    }

    /// Hands leadership to the best of `among` that could take over.
    ///
    /// # Errors
    /// See [`TransferError`]; `NoCandidate` when none of them could.
    pub async fn transfer_to_best_of(&self, among: &BTreeSet<u64>, deadline: Instant) -> Result<(), TransferError> {
        let best =
            self.ranked_successors(&self.status()).find(|id| among.contains(id)).ok_or(TransferError::NoCandidate)?;
        self.transfer_leader(best, deadline).await
    }

    /// Returns the best candidate that responds to a fresh heartbeat. A voter that has just stopped still looks alive by its last
    /// response, and a transfer to it would wait in vain.
    async fn best_responding_successor(&self, deadline: Instant) -> Option<u64> {
        let requested_at = Instant::now();
        let deadline = deadline.min(requested_at + self.timers().heartbeat() * 2);
        let best = self.ranked_successors(&self.status()).next()?;
        self.raft.trigger().heartbeat().await.ok()?;
        let mut metrics = self.raft.metrics();
        loop {
            let status = self.status();
            let has_responded = |id: &u64| {
                let silent = status.member(*id).and_then(|member| member.silent_for);
                silent.is_some_and(|silent| silent <= requested_at.elapsed())
            };
            let responder = self.ranked_successors(&status).find(has_responded);
            if responder == Some(best) {
                return responder;
            }
            // After the deadline, take the best voter that has responded, rather than wait longer.
            let Ok(Ok(())) = timeout_at(deadline, metrics.changed()).await else { return responder };
        }
    }

    /// Voters that could take over now, the best first.
    pub(crate) fn ranked_successors(&self, status: &RaftStatus) -> impl Iterator<Item = u64> + use<> {
        let mut eligible: Vec<&MemberStatus> =
            status.members.iter().filter(|member| self.check_successor(status, member.id).is_ok()).collect();
        let leader_preference = self.leader_preference();
        eligible.sort_by_key(|member| {
            let drained = leader_preference.drained.contains(&member.id);
            let preferred = leader_preference.preferred == Some(member.id);
            let has_bad_disk = self.disk_fault(member.id).is_some() || self.votes_too_slowly(member.id);
            (has_bad_disk, drained, !preferred, !member.member.keyed, std::cmp::Reverse(member.matched), member.id)
        });
        eligible.into_iter().map(|member| member.id).collect::<Vec<_>>().into_iter()
    }

    fn check_successor(&self, status: &RaftStatus, node: u64) -> Result<(), TransferError> {
        let member = status.member(node).filter(|member| member.voter && node != status.node);
        let member = member.ok_or(TransferError::NotVoter { node })?;
        let silent_max =
            self.timers.heartbeat() * 2 + Duration::from_millis(100) + self.round_trips().to_peer(node) * 2;
        if member.silent_for.is_none_or(|silent| silent > silent_max) {
            return Err(TransferError::Unreachable { node });
        }
        if self.verified_percent(node).is_some() {
            return Err(TransferError::Verifying { node });
        }
        let offset = member.clock.map(|clock| clock.offset_beyond_uncertainty_ms());
        if let Some(offset_ms) = excess_offset_ms(&self.clock_verdict(), node, offset, self.skew_max) {
            return Err(TransferError::ClockOff { node, offset_ms });
        }
        match status.entries_behind(node) {
            Some(lag) if lag <= LAG_MAX => Ok(()),
            Some(lag) => Err(TransferError::Behind { node, lag }),
            None => Err(TransferError::Unreachable { node }),
        }
    }

    /// Adds a learner. Adding the same node again succeeds.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn add_learner(&self, node: u64, member: Member, deadline: Instant) -> ChangeResult {
        let _guard = self.lock_membership_change()?;
        if let Some(known) = self.status().member(node) {
            // Do not compare addresses: `set_member_address` may have changed the address since the node joined.
            let is_same_member = (&known.member.name, known.member.keyed) == (&member.name, member.keyed);
            return if is_same_member { Ok(()) } else { Err(MembershipChangeError::IdTaken { node }) };
        }
        self.change_membership(ChangeMembers::AddNodes([(node, member)].into()), KeepAsLearner::No, deadline).await
    }

    /// Changes a member's peer address. The set of voters stays the same.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn set_member_address(&self, node: u64, address: String, deadline: Instant) -> ChangeResult {
        let _guard = self.lock_membership_change()?;
        let member = self.status().member(node).ok_or(MembershipChangeError::NotMember { node })?.member.clone();
        if member.peer_address == address {
            return Ok(());
        }
        let member = Member { peer_address: address, ..member };
        self.change_membership(ChangeMembers::SetNodes([(node, member)].into()), KeepAsLearner::Yes, deadline).await
    }

    /// Promotes a learner that has caught up. Promoting a voter does nothing.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn promote_learner(&self, node: u64, deadline: Instant) -> ChangeResult {
        let _guard = self.lock_membership_change()?;
        let status = self.status();
        let member = status.member(node).ok_or(MembershipChangeError::NotMember { node })?;
        if member.voter {
            return Ok(());
        }
        let lag = status.entries_behind(node).unwrap_or(status.last_index);
        if lag > LAG_MAX {
            return Err(MembershipChangeError::Behind { node, lag });
        }
        self.change_membership(ChangeMembers::AddVoterIds([node].into()), KeepAsLearner::No, deadline).await
    }

    /// Demotes a voter to a learner. Demoting a learner does nothing.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn demote_voter(&self, node: u64, deadline: Instant) -> ChangeResult {
        let _guard = self.lock_membership_change()?;
        let status = self.status();
        let member = status.member(node).ok_or(MembershipChangeError::NotMember { node })?;
        if !member.voter {
            return Ok(());
        }
        self.check_can_demote(&status, node)?;
        self.change_membership(ChangeMembers::RemoveVoters([node].into()), KeepAsLearner::Yes, deadline).await
    }

    /// Promotes the caught-up learner `promoted` and demotes the voter `demoted` in one joint change, so that the number of
    /// voters never differs in between.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn swap_voter(&self, promoted: u64, demoted: u64, deadline: Instant) -> ChangeResult {
        let _guard = self.lock_membership_change()?;
        let status = self.status();
        let member = status.member(promoted).ok_or(MembershipChangeError::NotMember { node: promoted })?;
        let lag = status.entries_behind(promoted).unwrap_or(status.last_index);
        if !member.voter && lag > LAG_MAX {
            return Err(MembershipChangeError::Behind { node: promoted, lag });
        }
        self.check_can_demote(&status, demoted)?;
        let new_voters = status.voter_ids().filter(|id| *id != demoted).chain([promoted]).collect();
        self.change_membership(ChangeMembers::ReplaceAllVoters(new_voters), KeepAsLearner::Yes, deadline).await
    }

    /// Finishes a joint change whose leader failed between the two entries; nothing else would propose the second entry. A leader
    /// that is not among the new voters hands over instead. Returns whether there was a change to finish.
    ///
    /// # Errors
    /// See [`MembershipChangeError`]; `InProgress` while this leader makes a change itself.
    pub async fn finish_joint_change(&self, deadline: Instant) -> ChangeResult<bool> {
        let _guard = self.membership_lock.try_lock().map_err(|_| MembershipChangeError::InProgress)?;
        let target_voters: Option<BTreeSet<u64>> = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            let (effective, committed) = (&metrics.membership_config, &metrics.committed_membership_config);
            let joint = effective.membership().get_joint_config();
            let is_joint_committed = joint.len() > 1 && effective.log_id() == committed.log_id();
            joint.last().filter(|_| is_joint_committed).cloned()
        };
        let Some(target_voters) = target_voters.filter(|_| self.is_leader()) else { return Ok(false) };
        if !target_voters.contains(&self.node()) {
            let transfer_result = self.transfer_to_best_of(&target_voters, deadline).await;
            return transfer_result.map(|()| true).map_err(|_| MembershipChangeError::IsLeader { node: self.node() });
        }
        // An empty change takes a joint membership to its target configuration.
        self.change_membership(ChangeMembers::AddVoterIds(BTreeSet::new()), KeepAsLearner::Yes, deadline).await?;
        Ok(true)
    }

    fn check_can_demote(&self, status: &RaftStatus, node: u64) -> ChangeResult {
        if node == self.node() {
            return Err(MembershipChangeError::IsLeader { node });
        }
        let is_last = status.voter_ids().all(|voter| voter == node);
        if is_last { Err(MembershipChangeError::LastVoter { node }) } else { Ok(()) }
    }

    /// Removes a voter or a learner from the membership. Its node id is never reused.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn remove_member(&self, node: u64, deadline: Instant) -> ChangeResult {
        let _guard = self.lock_membership_change()?;
        if node == self.node() {
            return Err(MembershipChangeError::IsLeader { node });
        }
        let status = self.status();
        let Some(member) = status.member(node) else { return Ok(()) };
        if member.voter {
            if status.voters().count() == 1 {
                return Err(MembershipChangeError::LastVoter { node });
            }
            self.change_membership(ChangeMembers::RemoveVoters([node].into()), KeepAsLearner::No, deadline).await?;
        }
        if self.status().member(node).is_none() {
            return Ok(());
        }
        self.change_membership(ChangeMembers::RemoveNodes([node].into()), KeepAsLearner::No, deadline).await
    }

    /// Returns this node's status if it leads.
    fn leader_status(&self) -> Result<RaftStatus, TransferError> {
        let status = self.status();
        if status.is_leader() { Ok(status) } else { Err(TransferError::NotLeader { leader: status.leader }) }
    }

    fn lock_membership_change(&self) -> ChangeResult<tokio::sync::MutexGuard<'_, ()>> {
        let guard = self.membership_lock.try_lock().map_err(|_| MembershipChangeError::InProgress)?;
        let status = self.status();
        if !status.is_leader() {
            return Err(MembershipChangeError::NotLeader { leader: status.leader });
        }
        if !status.member(status.node).is_some_and(|member| member.voter) {
            return Err(MembershipChangeError::NotLeader { leader: None });
        }
        if status.is_membership_changing {
            return Err(MembershipChangeError::InProgress);
        }
        Ok(guard)
    }

    async fn change_membership(
        &self,
        members: ChangeMembers<u64, Member>,
        retain: KeepAsLearner,
        deadline: Instant,
    ) -> ChangeResult {
        match timeout_at(deadline, self.raft.change_membership(members, retain == KeepAsLearner::Yes)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(RaftError::APIError(error))) => Err(match error {
                ClientWriteError::ForwardToLeader(forward) => {
                    MembershipChangeError::NotLeader { leader: forward.leader_id }
                }
                ClientWriteError::ChangeMembershipError(ChangeMembershipError::LearnerNotFound(missing)) => {
                    MembershipChangeError::NotMember { node: missing.node_id }
                }
                ClientWriteError::ChangeMembershipError(_) | ClientWriteError::PreconditionFailed(_) => {
                    MembershipChangeError::InProgress
                }
                ClientWriteError::LogEntryDiscarded(_) => MembershipChangeError::Unknown,
            }),
            Ok(Err(RaftError::Fatal(_))) | Err(_) => Err(MembershipChangeError::Unknown),
        }
    }
}
