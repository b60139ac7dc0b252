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

use super::departures::Departure;
use super::judge::{Files, Refusal, judge};
use plantao_domain::layout::{MemberChange, ReleaseMember, Standing};
use plantao_domain::lead::LeadPolicy;
use plantao_domain::{ActorId, ClusterTime, NodeId, View, ViewFault, layout, rows};
use plantao_node_raft::consensus::membership::LAG_MAX;
use plantao_node_raft::consensus::types::Member;
use plantao_node_raft::consensus::{MemberStatus, Status};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A node that answered a heartbeat so lately counts as one that answers: eight heartbeats of the slow timers.
const ANSWERS: Duration = Duration::from_secs(2);

/// The desired state of one node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct DesiredMember {
    pub(super) standing: Standing,
    pub(super) replaces: Option<u64>,
    pub(super) member: Member,
    pub(super) site: String,
    /// An operator has decided its standing, so the leader gives it a vote only in the place of a silent voter.
    pub(super) is_by_operator: bool,
    /// What it becomes when its replacement has caught up.
    pub(super) exit: Standing,
    /// The last count of its files, if it is leaving.
    pub(super) departure: Option<Departure>,
}

/// The desired state of every node that ever joined.
pub(super) type DesiredMembership = BTreeMap<u64, DesiredMember>;

/// Reads it from the rows. `actor_of` gives the name under which a node proposes.
pub(super) fn wanted(
    view: &dyn View,
    actor_of: impl Fn(NodeId) -> ActorId,
    departure_of: impl Fn(NodeId) -> Option<Departure>,
) -> Result<DesiredMembership, ViewFault> {
    let (standings, exit) = (layout::standings(view)?, layout::exit(view)?);
    let mut wanted = DesiredMembership::new();
    for (id, row) in rows::every_node(view)? {
        let Some(&standing) = standings.get(&id) else { continue };
        let (decided, about) = (rows::standing(view, id)?, row.description);
        let is_by_node = |by: ActorId| standings.keys().any(|node| actor_of(*node) == by);
        let desired = DesiredMember {
            standing,
            replaces: decided.as_ref().and_then(|row| row.replaces).map(|node| node.0),
            member: Member { name: about.name, peer_address: about.peer_address, keyed: about.keyed },
            site: about.site,
            is_by_operator: standing == Standing::Learner && decided.is_some_and(|row| !is_by_node(row.by)),
            exit,
            departure: departure_of(id),
        };
        wanted.insert(id.0, desired);
    }
    Ok(wanted)
}

/// One change of Raft's membership, or of the rows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// A node that joined becomes a learner.
    Add {
        node: u64,
        /// What the membership says of it.
        member: Member,
    },
    /// A learner gets a vote.
    Promote { node: u64 },
    /// A voter loses its vote and stays.
    Demote { node: u64 },
    /// A learner gets the vote of another.
    Swap {
        /// Who comes.
        comes: u64,
        /// Who goes.
        goes: u64,
    },
    /// A learner leaves.
    Remove { node: u64 },
    /// This leader is to go: one of these leads first.
    HandOver {
        /// Voters that stay and could lead now.
        to: BTreeSet<u64>,
    },
    /// A node has caught up and takes the place of another; said to the log first.
    Succeed {
        /// Who goes.
        old: u64,
        /// Who comes.
        new: u64,
        /// Whether the old one stays as a learner.
        keep_old: bool,
    },
    /// A node that is leaving is removed in the rows.
    Release(ReleaseMember),
}

/// What a pending change waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Wait {
    /// Nothing: it is the next step.
    Next,
    /// The node lacks so many entries.
    CatchingUp { lag: u64 },
    /// The node does not answer.
    Silent,
    /// Too few of those that would vote answer.
    Unsafe,
    /// Another step comes first.
    Later,
    /// This leader is to go, and nobody could lead.
    NoSuccessor,
    /// Other nodes still copy so many files.
    Copying { files: u64 },
    /// The node is lost, and has the only copy of so many files.
    OnlyCopy { files: u64 },
}

/// A decided change that Raft's membership does not show yet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Pending {
    pub node: u64,
    /// What it is to be.
    pub to: Standing,
    pub wait: Wait,
}

/// The next step and all pending changes.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Plan {
    /// Now; `None`: nothing, or nothing that is safe.
    pub next: Option<Step>,
    /// All that is not yet as it was decided.
    pub pending: Vec<Pending>,
}

impl Plan {
    fn add(&mut self, node: u64, to: Standing, wait: Wait, step: Option<Step>) {
        let wait = if wait == Wait::Next && self.next.is_some() { Wait::Later } else { wait };
        if wait == Wait::Next {
            self.next = step;
        }
        self.pending.push(Pending { node, to, wait });
    }
}

/// When a learner replaces a silent voter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct SilentVoterPolicy {
    /// After so long; `None`: never.
    pub(super) after: Option<Duration>,
    /// How long this node leads: what it never heard was silent for at least so long.
    pub(super) leading_for: Duration,
}

impl SilentVoterPolicy {
    /// While automation is paused, or nodes are worked on, silence means nothing.
    pub(super) fn under(policy: &LeadPolicy, now: ClusterTime, after: Option<Duration>, leading_for: Duration) -> Self {
        Self { after: after.filter(|_| !policy.is_paused(now) && !policy.is_maintained(now)), leading_for }
    }
}

/// Whether a member answers this leader, itself included.
pub(super) fn answers(status: &Status, id: u64) -> bool {
    id == status.node || status.member(id).and_then(|member| member.silent_for).is_some_and(|silent| silent <= ANSWERS)
}

/// The members that answer this leader.
pub(super) fn answering(status: &Status) -> BTreeSet<NodeId> {
    status.members.iter().filter(|member| answers(status, member.id)).map(|member| NodeId(member.id)).collect()
}

/// Whether a member answers and lacks almost nothing; else what for it is waited.
pub(super) fn ready(status: &Status, id: u64) -> Wait {
    if !answers(status, id) {
        return Wait::Silent;
    }
    match status.lag(id) {
        Some(lag) if lag <= LAG_MAX => Wait::Next,
        lag => Wait::CatchingUp { lag: lag.unwrap_or(status.last_index) },
    }
}

/// Whether enough of these voters answer to go on.
pub(super) fn has_quorum(status: &Status, voters: &BTreeSet<u64>) -> bool {
    voters.iter().filter(|id| answers(status, **id)).count() > voters.len() / 2
}

/// What a leader with this status has to do.
pub(super) fn plan(wanted: &DesiredMembership, status: &Status, stand_in: SilentVoterPolicy) -> Plan {
    let mut plan = Plan::default();
    leader_without_vote(wanted, status, &mut plan);
    for (id, want) in wanted {
        if want.standing != Standing::Removed && status.member(*id).is_none() {
            let step = Step::Add { node: *id, member: want.member.clone() };
            plan.add(*id, want.standing, Wait::Next, Some(step));
        }
    }
    succession(wanted, status, &mut plan);
    votes(wanted, status, &mut plan);
    for member in status.members.iter().filter(|member| !member.voter && member.id != status.node) {
        if wanted.get(&member.id).is_some_and(|want| want.standing == Standing::Removed) {
            plan.add(member.id, Standing::Removed, Wait::Next, Some(Step::Remove { node: member.id }));
        }
    }
    departures(wanted, status, &mut plan);
    // Copying may take days.
    if plan.pending.iter().all(|pending| matches!(pending.wait, Wait::Copying { .. } | Wait::OnlyCopy { .. }))
        && let Some((old, new)) = moved_vote(wanted, status, stand_in)
    {
        let step = Step::Succeed { old, new, keep_old: true };
        plan.add(new, Standing::Voter, Wait::Next, Some(step));
    }
    if status.changing {
        plan.next = None;
    }
    plan
}

/// A node can be elected while the loss of its vote is not committed yet. Raft then lets it lead for ever.
fn leader_without_vote(wanted: &DesiredMembership, status: &Status, plan: &mut Plan) {
    let Some(want) = wanted.get(&status.node).filter(|want| want.standing != Standing::Voter) else { return };
    if status.member(status.node).is_some_and(|member| !member.voter) {
        let voters = status.members.iter().filter(|member| member.voter).map(|member| member.id);
        let (wait, step) = hand_over(status, voters);
        plan.add(status.node, want.standing, wait, step);
    }
}

fn hand_over(status: &Status, voters: impl Iterator<Item = u64>) -> (Wait, Option<Step>) {
    let to = BTreeSet::from_iter(voters.filter(|id| ready(status, *id) == Wait::Next));
    if to.is_empty() { (Wait::NoSuccessor, None) } else { (Wait::Next, Some(Step::HandOver { to })) }
}

/// Nodes that joined in the place of others.
fn succession(wanted: &DesiredMembership, status: &Status, plan: &mut Plan) {
    for (new, want) in wanted {
        let Some(old) = want.replaces.filter(|_| want.standing == Standing::Learner) else { continue };
        let stays = |old: &&DesiredMember| matches!(old.standing, Standing::Voter | Standing::Learner);
        let Some(of_old) = wanted.get(&old).filter(stays).filter(|_| status.member(*new).is_some()) else { continue };
        let wait = match ready(status, *new) {
            Wait::Next => wait_for(wanted, status, &[change(*new, of_old.standing), change(old, of_old.exit)]),
            wait => wait,
        };
        plan.add(*new, of_old.standing, wait, Some(Step::Succeed { old, new: *new, keep_old: false }));
    }
}

/// Nodes that are leaving, and have given up their votes.
fn departures(wanted: &DesiredMembership, status: &Status, plan: &mut Plan) {
    for (id, want) in wanted {
        if want.standing == Standing::Leaving && status.member(*id).is_some_and(|member| !member.voter) {
            let step = want.departure.map(|departure| Step::Release(departure.release));
            plan.add(*id, Standing::Removed, wait_for(wanted, status, &[change(*id, Standing::Removed)]), step);
        }
    }
}

const fn change(node: u64, to: Standing) -> MemberChange {
    MemberChange { node: NodeId(node), to }
}

/// What a change that the leader wants to make waits for.
fn wait_for(wanted: &DesiredMembership, status: &Status, changes: &[MemberChange]) -> Wait {
    let removed = changes.iter().find(|change| change.to == Standing::Removed);
    let files = removed.map_or(Some(Files::default()), |change| Some(wanted.get(&change.node.0)?.departure?.files));
    match files.map(|files| judge(wanted, status, changes, files)) {
        Some(Ok(verdict)) if verdict.awaited_files == 0 => Wait::Next,
        Some(Ok(verdict)) => Wait::Copying { files: verdict.awaited_files },
        Some(Err(Refusal::LosesFiles { files })) => Wait::OnlyCopy { files },
        Some(Err(Refusal::NoSuccessor { .. })) => Wait::NoSuccessor,
        Some(Err(_)) => Wait::Unsafe,
        // The files are not counted yet.
        None => Wait::Later,
    }
}

fn votes(wanted: &DesiredMembership, status: &Status, plan: &mut Plan) {
    // Who is in no row yet stays what it is: this node's rows may be a moment behind.
    let to_vote = |member: &&MemberStatus| wanted.get(&member.id).map(|want| want.standing == Standing::Voter);
    let voters: BTreeSet<u64> = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
    let come = status.members.iter().filter(|member| !member.voter && to_vote(member) == Some(true));
    let come: Vec<u64> = come.map(|member| member.id).collect();
    let go = status.members.iter().filter(|member| member.voter && to_vote(member) == Some(false));
    let mut go: Vec<u64> = go.map(|member| member.id).collect();
    // Demote the leader last, and silent voters first.
    go.sort_by_key(|id| (*id == status.node, answers(status, *id), *id));
    let standing = |id: &u64| wanted.get(id).map_or(Standing::Learner, |want| want.standing);
    let comes = come.iter().find(|id| ready(status, **id) == Wait::Next).copied();
    let goes = go.first().copied();
    let after: BTreeSet<u64> = voters.iter().copied().filter(|id| Some(*id) != goes).chain(comes).collect();
    let decided = wanted.values().filter(|want| want.standing == Standing::Voter).count();
    let (wait, step) = match (comes, goes) {
        (None, None) => (Wait::Later, None),
        _ if !has_quorum(status, &after) => (Wait::Unsafe, None),
        (None, Some(_)) if after.len() < decided => (Wait::Later, None),
        (Some(node), Some(_)) if voters.len() == 1 => (Wait::Next, Some(Step::Promote { node })),
        (_, Some(goes)) if goes == status.node => hand_over(status, after.intersection(&voters).copied()),
        (Some(comes), Some(goes)) => (Wait::Next, Some(Step::Swap { comes, goes })),
        (Some(node), None) => (Wait::Next, Some(Step::Promote { node })),
        (None, Some(node)) => (Wait::Next, Some(Step::Demote { node })),
    };
    let (wait, mut step) = if plan.next.is_some() && wait == Wait::Next { (Wait::Later, None) } else { (wait, step) };
    for id in &come {
        match (comes == Some(*id), ready(status, *id)) {
            (true, _) if wait == Wait::Next && goes.is_some() => {
                // Told with the one that goes, which is the other half of the same step.
                plan.pending.push(Pending { node: *id, to: Standing::Voter, wait });
            }
            (true, _) => plan.add(*id, Standing::Voter, wait, step.take()),
            (false, Wait::Next) => plan.add(*id, Standing::Voter, Wait::Later, None),
            (false, waits) => plan.add(*id, Standing::Voter, waits, None),
        }
    }
    for id in &go {
        let wait = if goes == Some(*id) { wait } else { Wait::Later };
        plan.add(*id, standing(id), wait, if goes == Some(*id) { step.take() } else { None });
    }
}

/// The voter that should give its vote to a learner, and that learner. The voter has been silent for too long, or is in a site
/// that has a majority of the votes.
fn moved_vote(wanted: &DesiredMembership, status: &Status, stand_in: SilentVoterPolicy) -> Option<(u64, u64)> {
    let after = stand_in.after?;
    let crowding = |changes: &[MemberChange]| {
        let verdict = judge(wanted, status, changes, Files::default()).ok()?;
        Some(verdict.crowded_site.map_or(0, |(_, votes)| votes))
    };
    let (crowding_now, voters) = (crowding(&[])?, || status.members.iter().filter(|member| member.voter));
    let mut moves = Vec::new();
    for old in voters() {
        let is_silent = old.id != status.node && old.silent_for.unwrap_or(stand_in.leading_for) >= after;
        // One off-site vote is enough: more would let the network decide without the units.
        let may_be_off_site = !old.member.keyed || voters().all(|voter| voter.member.keyed);
        for (new, want) in wanted.iter().filter(|_| is_silent || crowding_now > 0) {
            let is_free = want.standing == Standing::Learner && ready(status, *new) == Wait::Next;
            if is_free
                && (want.member.keyed || may_be_off_site)
                && let Some(votes) = crowding(&[change(*new, Standing::Voter), change(old.id, Standing::Learner)])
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
