//! Computes the next step from the current membership towards the desired one, as a pure function of the rows and the
//! leader's status. Steps are taken one at a time, in this order:
//!
//! ```text
//! 1 add a node that joined as a learner
//! 2 log that a replacement has caught up
//! 3 change votes: a promotion and a demotion in one joint change if both are due, else the one that is due
//! 4 remove a node that was removed in the rows and has no vote
//! 5 log that a node that is leaving has no file that relies on it
//! 6 move the vote of a silent voter, or a vote of a site that has a majority
//! ```
//! The leader removes a vote only if a majority of the remaining voters answers now, and never leaves fewer voters than
//! the operators decided. A leader that has to go hands over first, and the next leader continues.
//!
//! To replace a silent voter, the leader first avoids a majority of the votes in one site. It then prefers a unit for a
//! unit, and an off-site node for an off-site node. A vote that leaves a site with a majority never goes to a learner
//! that an operator has demoted.

use super::safety_checks::{
    Departure, DesiredMember, DesiredMembership, FilesOnLeavingNodes, MembershipRefusal, WaitReason, check_majority,
    check_membership_change, is_responding, promotion_wait_reason,
};
use crate::signals::links;
use plantao_node_raft::consensus::types::Member;
use plantao_node_raft::consensus::{MemberStatus, RaftStatus};
use plantao_node_rules::layout::{DesiredRole, MemberChange, ReleaseMember};
use plantao_node_rules::ops::leadership::LeadershipPolicy;
use plantao_node_rules::{ActorId, ClusterTime, NodeId, View, ViewFault, layout, rows};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

/// Reads the desired membership from the rows. `actor_of` returns the actor id under which a node proposes.
pub(super) fn read_desired_membership(
    view: &dyn View,
    now: ClusterTime,
    actor_of: impl Fn(NodeId) -> ActorId,
    departure_of: impl Fn(NodeId) -> Option<Departure>,
) -> Result<DesiredMembership, ViewFault> {
    let standings = layout::effective_roles(view)?;
    let role_after_replacement = layout::role_for_departing_member(view)?;
    let node_in_maintenance = rows::leadership_policy(view)?.node_in_maintenance(now);
    let mut wanted = DesiredMembership::new();
    for (id, row) in rows::every_node(view)? {
        let Some(&role) = standings.get(&id) else { continue };
        let decided = rows::desired_role(view, id)?;
        let about = row.description;
        let is_by_node = |by: ActorId| standings.keys().any(|node| actor_of(*node) == by);
        let desired = DesiredMember {
            role,
            replaces: decided.as_ref().and_then(|row| row.replaces).map(|node| node.get()),
            member: Member { name: about.name, peer_address: about.peer_address, keyed: about.keyed },
            site: about.site,
            is_by_operator: role == DesiredRole::Learner && decided.is_some_and(|row| !is_by_node(row.by)),
            is_in_maintenance: node_in_maintenance == Some(id),
            role_after_replacement,
            departure: departure_of(id),
        };
        wanted.insert(id.get(), desired);
    }
    Ok(wanted)
}

/// One change of Raft's membership, or of the rows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MembershipStep {
    /// Add a node that has joined as a learner.
    Add { node: u64, member: Member },
    /// Promote a learner to a voter.
    Promote { node: u64 },
    /// Demote a voter to a learner.
    Demote { node: u64 },
    /// Promote a learner and demote a voter in one joint change.
    Swap {
        /// The learner to promote.
        promoted: u64,
        /// The voter to demote.
        demoted: u64,
    },
    /// Remove a learner from Raft's membership.
    Remove { node: u64 },
    /// Transfer leadership, because this leader is to lose its vote.
    HandOver {
        /// The voters that stay and could lead now.
        to: BTreeSet<u64>,
    },
    /// Record in the log that a caught-up node takes the place of another. Raft's membership changes afterwards.
    RecordReplacement {
        /// The node being replaced.
        old: u64,
        /// The replacement.
        new: u64,
        /// Whether the old node stays as a learner.
        keep_old: bool,
    },
    /// Mark a leaving node as removed in the rows.
    Release(ReleaseMember),
}

/// A decided change that Raft's membership does not show yet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PendingChange {
    pub node: u64,
    /// The role that the node is to get.
    pub to: DesiredRole,
    pub wait: WaitReason,
}

/// The next step and all pending changes.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct MembershipPlan {
    /// The step to take now, or `None` if there is none or none is safe.
    pub next: Option<MembershipStep>,
    /// Every decided change that is not complete yet.
    pub pending: Vec<PendingChange>,
}

impl MembershipPlan {
    fn add_pending(&mut self, node: u64, to: DesiredRole, wait: WaitReason, step: Option<MembershipStep>) {
        let wait = if wait == WaitReason::Next && self.next.is_some() { WaitReason::Later } else { wait };
        if wait == WaitReason::Next {
            self.next = step;
        }
        self.pending.push(PendingChange { node, to, wait });
    }
}

/// When a learner replaces a silent voter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ReplacementPolicy {
    /// A voter is replaced after this much silence. `None` turns replacement off.
    pub(super) after: Option<Duration>,
    /// How long this node has been the leader. A member that it never heard from has been silent for at least that long.
    pub(super) leading_for: Duration,
}

impl ReplacementPolicy {
    /// Turns replacement off while automation is paused or the cluster is under maintenance, because silence then proves nothing.
    pub(super) fn from_policy(
        policy: &LeadershipPolicy,
        now: ClusterTime,
        after: Option<Duration>,
        leading_for: Duration,
    ) -> Self {
        let after = after.filter(|_| !policy.is_paused(now) && !policy.is_in_maintenance(now));
        Self { after, leading_for }
    }
}

/// Computes the next step and the pending changes for a leader with this status.
pub(super) fn plan_membership(
    desired: &DesiredMembership,
    status: &RaftStatus,
    policy: ReplacementPolicy,
) -> MembershipPlan {
    let mut plan = MembershipPlan::default();
    plan_handover_from_learner(desired, status, &mut plan);
    for (id, want) in desired {
        if want.role != DesiredRole::Removed && status.member(*id).is_none() {
            let step = MembershipStep::Add { node: *id, member: want.member.clone() };
            plan.add_pending(*id, want.role, WaitReason::Next, Some(step));
        }
    }
    plan_replacements(desired, status, &mut plan);
    plan_vote_changes(desired, status, &mut plan);
    for member in status.members.iter().filter(|member| !member.voter && member.id != status.node) {
        if desired.get(&member.id).is_some_and(|want| want.role == DesiredRole::Removed) {
            let step = MembershipStep::Remove { node: member.id };
            plan.add_pending(member.id, DesiredRole::Removed, WaitReason::Next, Some(step));
        }
    }
    plan_departures(desired, status, &mut plan);
    // Changes that wait for files do not hold up moving a vote, because copying may take days.
    let waits_for_files =
        |it: &PendingChange| matches!(it.wait, WaitReason::Copying { .. } | WaitReason::OnlyCopy { .. });
    if plan.pending.iter().all(waits_for_files)
        && let Some((old, new)) = vote_to_move(desired, status, policy)
    {
        let step = MembershipStep::RecordReplacement { old, new, keep_old: true };
        plan.add_pending(new, DesiredRole::Voter, WaitReason::Next, Some(step));
    }
    if status.is_membership_changing {
        plan.next = None;
    }
    plan
}

/// Plans a handover if the leader is no voter. A node can be elected before its demotion commits, and then leads forever.
fn plan_handover_from_learner(desired: &DesiredMembership, status: &RaftStatus, plan: &mut MembershipPlan) {
    let Some(want) = desired.get(&status.node).filter(|want| want.role != DesiredRole::Voter) else { return };
    if status.member(status.node).is_some_and(|member| !member.voter) {
        let voters = status.members.iter().filter(|member| member.voter).map(|member| member.id);
        let (wait, step) = plan_handover(status, voters);
        plan.add_pending(status.node, want.role, wait, step);
    }
}

fn plan_handover(status: &RaftStatus, voters: impl Iterator<Item = u64>) -> (WaitReason, Option<MembershipStep>) {
    let to = BTreeSet::from_iter(voters.filter(|id| promotion_wait_reason(status, *id) == WaitReason::Next));
    if to.is_empty() {
        (WaitReason::NoSuccessor, None)
    } else {
        (WaitReason::Next, Some(MembershipStep::HandOver { to }))
    }
}

/// Plans the steps for nodes that joined to replace others.
fn plan_replacements(desired: &DesiredMembership, status: &RaftStatus, plan: &mut MembershipPlan) {
    for (new, want) in desired {
        let Some(old) = want.replaces.filter(|_| want.role == DesiredRole::Learner) else { continue };
        let stays = |old: &&DesiredMember| matches!(old.role, DesiredRole::Voter | DesiredRole::Learner);
        let Some(of_old) = desired.get(&old).filter(stays).filter(|_| status.member(*new).is_some()) else { continue };
        let changes = [role_change(*new, of_old.role), role_change(old, of_old.role_after_replacement)];
        let wait = match promotion_wait_reason(status, *new) {
            WaitReason::Next => wait_reason_for(desired, status, &changes),
            wait => wait,
        };
        let step = MembershipStep::RecordReplacement { old, new: *new, keep_old: false };
        plan.add_pending(*new, of_old.role, wait, Some(step));
    }
}

/// Plans the removal of leaving nodes that have already given up their votes.
fn plan_departures(desired: &DesiredMembership, status: &RaftStatus, plan: &mut MembershipPlan) {
    for (id, want) in desired {
        if want.role == DesiredRole::Leaving && status.member(*id).is_some_and(|member| !member.voter) {
            let step = want.departure.map(|departure| MembershipStep::Release(departure.release));
            let wait = wait_reason_for(desired, status, &[role_change(*id, DesiredRole::Removed)]);
            plan.add_pending(*id, DesiredRole::Removed, wait, step);
        }
    }
}

const fn role_change(node: u64, to: DesiredRole) -> MemberChange {
    MemberChange { node: NodeId(node), to }
}

/// Returns what a change that the leader itself starts must wait for.
fn wait_reason_for(desired: &DesiredMembership, status: &RaftStatus, changes: &[MemberChange]) -> WaitReason {
    let removed = changes.iter().find(|change| change.to == DesiredRole::Removed);
    let files = removed
        .map_or(Some(FilesOnLeavingNodes::default()), |change| Some(desired.get(&change.node.get())?.departure?.files));
    match files.map(|files| check_membership_change(desired, status, changes, files)) {
        Some(Ok(verdict)) if verdict.awaited_files == 0 => WaitReason::Next,
        Some(Ok(verdict)) => WaitReason::Copying { files: verdict.awaited_files },
        Some(Err(MembershipRefusal::LosesFiles { files })) => WaitReason::OnlyCopy { files },
        Some(Err(MembershipRefusal::NoSuccessor { .. })) => WaitReason::NoSuccessor,
        Some(Err(_)) => WaitReason::Unsafe,
        // The files are not counted yet.
        None => WaitReason::Later,
    }
}

fn plan_vote_changes(desired: &DesiredMembership, status: &RaftStatus, plan: &mut MembershipPlan) {
    // A member without a row keeps its role, because this node's rows may be a moment behind.
    let to_vote = |member: &&MemberStatus| desired.get(&member.id).map(|want| want.role == DesiredRole::Voter);
    let voters = links::voters(status);
    let come = status.members.iter().filter(|member| !member.voter && to_vote(member) == Some(true));
    let come: Vec<u64> = come.map(|member| member.id).collect();
    let go = status.members.iter().filter(|member| member.voter && to_vote(member) == Some(false));
    let mut go: Vec<u64> = go.map(|member| member.id).collect();
    // Demote the leader last, and silent voters first.
    go.sort_by_key(|id| (*id == status.node, is_responding(status, *id), *id));
    let role = |id: &u64| desired.get(id).map_or(DesiredRole::Learner, |want| want.role);
    let promoted = come.iter().find(|id| promotion_wait_reason(status, **id) == WaitReason::Next).copied();
    let demoted = go.first().copied();
    let after: BTreeSet<u64> = voters.iter().copied().filter(|id| Some(*id) != demoted).chain(promoted).collect();
    let decided = desired.values().filter(|want| want.role == DesiredRole::Voter).count();
    let (wait, step) = match (promoted, demoted) {
        (None, None) => (WaitReason::Later, None),
        _ if check_majority(desired, status, &after).is_err() => (WaitReason::Unsafe, None),
        (None, Some(_)) if after.len() < decided => (WaitReason::Later, None),
        (Some(node), Some(_)) if voters.len() == 1 => (WaitReason::Next, Some(MembershipStep::Promote { node })),
        (_, Some(demoted)) if demoted == status.node => plan_handover(status, after.intersection(&voters).copied()),
        (Some(promoted), Some(demoted)) => (WaitReason::Next, Some(MembershipStep::Swap { promoted, demoted })),
        (Some(node), None) => (WaitReason::Next, Some(MembershipStep::Promote { node })),
        (None, Some(node)) => (WaitReason::Next, Some(MembershipStep::Demote { node })),
    };
    let (wait, mut step) =
        if plan.next.is_some() && wait == WaitReason::Next { (WaitReason::Later, None) } else { (wait, step) };
    for id in &come {
        match (promoted == Some(*id), promotion_wait_reason(status, *id)) {
            (true, _) if wait == WaitReason::Next && demoted.is_some() => {
                // The step itself is added with the demoted voter, which is the other half of the same swap.
                plan.pending.push(PendingChange { node: *id, to: DesiredRole::Voter, wait });
            }
            (true, _) => plan.add_pending(*id, DesiredRole::Voter, wait, step.take()),
            (false, WaitReason::Next) => plan.add_pending(*id, DesiredRole::Voter, WaitReason::Later, None),
            (false, waits) => plan.add_pending(*id, DesiredRole::Voter, waits, None),
        }
    }
    for id in &go {
        let wait = if demoted == Some(*id) { wait } else { WaitReason::Later };
        plan.add_pending(*id, role(id), wait, if demoted == Some(*id) { step.take() } else { None });
    }
}

/// The voter that should give its vote to a learner, and that learner. The voter has been silent for too long, or is in a site
/// that has a majority of the votes.
fn vote_to_move(desired: &DesiredMembership, status: &RaftStatus, policy: ReplacementPolicy) -> Option<(u64, u64)> {
    let after = policy.after?;
    let crowding = |changes: &[MemberChange]| {
        let verdict = check_membership_change(desired, status, changes, FilesOnLeavingNodes::default()).ok()?;
        Some(verdict.crowded_site.map_or(0, |(_, votes)| votes))
    };
    let crowding_now = crowding(&[])?;
    let voters = || status.members.iter().filter(|member| member.voter);
    let mut moves = Vec::new();
    for old in voters() {
        let is_silent = old.id != status.node && old.silent_for.unwrap_or(policy.leading_for) >= after;
        // One off-site vote is enough. More would let the cluster commit without the units.
        let may_be_off_site = !old.member.keyed || voters().all(|voter| voter.member.keyed);
        for (new, want) in desired.iter().filter(|_| is_silent || crowding_now > 0) {
            let is_free = want.role == DesiredRole::Learner && promotion_wait_reason(status, *new) == WaitReason::Next;
            if is_free
                && !want.is_in_maintenance
                && desired.get(&old.id).is_none_or(|it| !it.is_in_maintenance)
                && (want.member.keyed || may_be_off_site)
                && let Some(votes) =
                    crowding(&[role_change(*new, DesiredRole::Voter), role_change(old.id, DesiredRole::Learner)])
                && (is_silent || votes < crowding_now && !want.is_by_operator)
            {
                let is_other_kind = want.member.keyed != old.member.keyed;
                moves.push((!is_silent, votes, is_other_kind, want.is_by_operator, Reverse(old.id), *new));
            }
        }
    }
    moves.into_iter().min().map(|(.., Reverse(old), new)| (old, new))
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
