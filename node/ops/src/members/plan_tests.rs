//! Tests the plan on example memberships, and on simulated clusters of fifty nodes until no step is left.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::members::RemovalUrgency;
use crate::members::safety_checks::{check_no_needed_relay_leaves, check_node_may_go_offline};
use DesiredRole::{Learner as L, Removed as R, Voter as V};
use plantao_client::topology::Topology;
use plantao_node_clinic::images::maintenance::FilesAtRisk;
use plantao_node_raft::consensus::RaftRole;
use plantao_proto::admin::v1::Link;
use std::collections::BTreeMap;

const NEVER: ReplacementPolicy = ReplacementPolicy { after: None, leading_for: Duration::from_secs(3600) };
const SECOND: Duration = Duration::from_secs(1);

fn member(id: u64) -> Member {
    Member { name: format!("n{id}"), peer_address: "127.0.0.1:1".to_owned(), keyed: true }
}

/// A node as its leader sees it.
#[derive(Clone, Copy, Debug)]
struct Peer {
    id: u64,
    votes: bool,
    silent_seconds: u64,
    lag: u64,
}

impl Peer {
    const fn voter(id: u64) -> Self {
        Self { id, votes: true, silent_seconds: 0, lag: 0 }
    }

    const fn learner(id: u64) -> Self {
        Self { votes: false, ..Self::voter(id) }
    }

    const fn silent(self) -> Self {
        Self { silent_seconds: 9, ..self }
    }
}

/// Builds the status of leader 1.
fn leader_status(nodes: &[Peer]) -> RaftStatus {
    status_of_leader(1, nodes)
}

fn status_of_leader(leader: u64, nodes: &[Peer]) -> RaftStatus {
    let members = nodes.iter().map(|&Peer { id, votes, silent_seconds, lag }| MemberStatus {
        id,
        member: member(id),
        voter: votes,
        matched: Some(10_000 - lag),
        silent_for: (id != leader).then_some(Duration::from_secs(silent_seconds)),
        clock: None,
    });
    RaftStatus {
        node: leader,
        role: RaftRole::Leader,
        term: 1,
        leader: Some(leader),
        last_index: 10_000,
        committed_index: 10_000,
        applied_index: 10_000,
        snapshot_index: 0,
        purged_index: 0,
        quorum_silent_for: None,
        members: members.collect(),
        is_membership_changing: false,
        is_running: true,
    }
}

fn desired_membership(roles: &[DesiredRole]) -> DesiredMembership {
    (1..).zip(roles).map(|(id, role)| (id, desired(id, *role))).collect()
}

fn desired(id: u64, role: DesiredRole) -> DesiredMember {
    let (site, is_by_operator, exit) = (format!("s{id}"), false, DesiredRole::Leaving);
    DesiredMember {
        role,
        replaces: None,
        member: member(id),
        site,
        is_by_operator,
        is_in_maintenance: false,
        role_after_replacement: exit,
        departure: None,
    }
}

/// A count of the files of node `id`: those that lack two sites without it, and those that would be lost.
fn file_count(id: u64, unsafe_files: u64, lost_files: u64, urgency: RemovalUrgency) -> Option<Departure> {
    let files = FilesOnLeavingNodes { reliance: FilesAtRisk { unsafe_files, single_files: 0, lost_files }, urgency };
    Some(Departure { files, release: ReleaseMember { node: NodeId(id), version: 1, received: Default::default() } })
}

fn next_step_and_waits(roles: &[DesiredRole], nodes: &[Peer]) -> (Option<MembershipStep>, Vec<(u64, WaitReason)>) {
    let plan = plan_membership(&desired_membership(roles), &leader_status(nodes), NEVER);
    (plan.next, plan.pending.iter().map(|pending| (pending.node, pending.wait)).collect())
}

fn next_step(roles: &[DesiredRole], nodes: &[Peer]) -> Option<MembershipStep> {
    plan_membership(&desired_membership(roles), &leader_status(nodes), NEVER).next
}

const FIVE: [Peer; 5] = [Peer::voter(1), Peer::voter(2), Peer::voter(3), Peer::learner(4), Peer::learner(5)];

#[test]
fn plan_takes_one_step_at_a_time_and_none_once_membership_matches() {
    assert_eq!(next_step_and_waits(&[V, V, V, L, L], &FIVE), (None, vec![]));
    assert_eq!(
        next_step_and_waits(&[V, V, V, V, V], &FIVE),
        (Some(MembershipStep::Promote { node: 4 }), vec![(4, WaitReason::Next), (5, WaitReason::Later)])
    );
    let add = MembershipStep::Add { node: 6, member: member(6) };
    assert_eq!(next_step_and_waits(&[V, V, V, L, L, V], &FIVE), (Some(add), vec![(6, WaitReason::Next)]));
    let mut changing = leader_status(&FIVE);
    changing.is_membership_changing = true;
    assert_eq!(plan_membership(&desired_membership(&[V, V, V, V, V]), &changing, NEVER).next, None);
    assert_eq!(
        next_step_and_waits(&[V, V, V, L, R], &FIVE),
        (Some(MembershipStep::Remove { node: 5 }), vec![(5, WaitReason::Next)])
    );
    assert_eq!(next_step_and_waits(&[V, V, V, L, R], &FIVE[..4]), (None, vec![]), "gone");
}

#[test]
fn promotion_and_demotion_happen_in_one_joint_change() {
    let (next, pending) = next_step_and_waits(&[V, V, R, V, L], &FIVE);
    assert_eq!(next, Some(MembershipStep::Swap { promoted: 4, demoted: 3 }));
    assert_eq!(pending, [(4, WaitReason::Next), (3, WaitReason::Next)]);
    // No voter is demoted before its successor can be promoted.
    let mut lagging = FIVE;
    lagging[3].lag = 5_000;
    assert_eq!(
        next_step_and_waits(&[V, V, R, V, L], &lagging),
        (None, vec![(4, WaitReason::CatchingUp { lag: 5_000 }), (3, WaitReason::Later)])
    );
    lagging[3] = Peer::learner(4).silent();
    assert_eq!(
        next_step_and_waits(&[V, V, R, V, L], &lagging),
        (None, vec![(4, WaitReason::Silent), (3, WaitReason::Later)])
    );
}

#[test]
fn no_demotion_if_the_remaining_voters_lack_a_responding_majority() {
    let five = [Peer::voter(1), Peer::voter(2), Peer::voter(3).silent(), Peer::voter(4).silent(), Peer::voter(5)];
    // Without node 5, only two of the voters 1 to 4 respond.
    assert_eq!(next_step_and_waits(&[V, V, V, V, L], &five), (None, vec![(5, WaitReason::Unsafe)]));
    // Silent voters may be demoted, starting with the first.
    assert_eq!(next_step(&[V, V, L, L, V], &five), Some(MembershipStep::Demote { node: 3 }));
    let two = [Peer::voter(1), Peer::voter(2).silent(), Peer::learner(3)];
    assert_eq!(next_step(&[V, V, V], &two), Some(MembershipStep::Promote { node: 3 }), "two of three answer then");
}

#[test]
fn departing_leader_hands_over_to_a_remaining_voter() {
    let hand_over = |to: &[u64]| Some(MembershipStep::HandOver { to: to.iter().copied().collect() });
    assert_eq!(next_step(&[R, V, V, V, L], &FIVE), hand_over(&[2, 3]));
    assert_eq!(next_step_and_waits(&[L, V, V], &FIVE[..3]), (hand_over(&[2, 3]), vec![(1, WaitReason::Next)]));
    let mut behind = FIVE;
    (behind[1].lag, behind[2].lag) = (5_000, 5_000);
    assert_eq!(next_step_and_waits(&[R, V, V], &behind[..3]), (None, vec![(1, WaitReason::NoSuccessor)]));
    // The leader was elected while it was being demoted.
    let without_vote = [Peer::learner(1), Peer::voter(2), Peer::voter(3).silent(), Peer::voter(4)];
    for role in [L, R] {
        assert_eq!(
            next_step_and_waits(&[role, V, V, V], &without_vote),
            (hand_over(&[2, 4]), vec![(1, WaitReason::Next)])
        );
    }
    assert_eq!(next_step(&[V, V, V, V], &without_vote), Some(MembershipStep::Promote { node: 1 }));
    // Other voters are demoted before the leader.
    assert_eq!(next_step(&[R, R, V, V, V], &FIVE), Some(MembershipStep::Swap { promoted: 4, demoted: 2 }));
}

#[test]
fn replacement_is_recorded_in_the_log_once_it_has_caught_up() {
    let mut wanted = desired_membership(&[V, V, V, L]);
    wanted.get_mut(&4).unwrap().replaces = Some(2);
    let record_step = MembershipStep::RecordReplacement { old: 2, new: 4, keep_old: false };
    assert_eq!(plan_membership(&wanted, &leader_status(&FIVE[..4]), NEVER).next, Some(record_step));
    let mut lagging = FIVE;
    lagging[3].lag = 5_000;
    let waits = plan_membership(&wanted, &leader_status(&lagging[..4]), NEVER);
    assert_eq!((waits.next, waits.pending[0].wait), (None, WaitReason::CatchingUp { lag: 5_000 }));
    wanted.get_mut(&2).unwrap().role = R;
    wanted.get_mut(&4).unwrap().role = V;
    assert_eq!(
        plan_membership(&wanted, &leader_status(&FIVE[..4]), NEVER).next,
        Some(MembershipStep::Swap { promoted: 4, demoted: 2 })
    );
}

#[test]
fn long_silent_voter_is_replaced_if_a_learner_is_ready() {
    let after = |seconds| ReplacementPolicy { after: Some(SECOND * seconds), leading_for: SECOND * 100 };
    let mut nodes = FIVE;
    nodes[2].silent_seconds = 50;
    let next = |nodes: &[_], replacement_policy| {
        plan_membership(&desired_membership(&[V, V, V, L, L]), &leader_status(nodes), replacement_policy).next
    };
    assert_eq!(next(&nodes, NEVER), None);
    assert_eq!(next(&nodes, after(51)), None, "not yet");
    assert_eq!(next(&nodes, after(50)), Some(MembershipStep::RecordReplacement { old: 3, new: 4, keep_old: true }));
    nodes[3].silent_seconds = 50;
    assert_eq!(next(&nodes, after(50)), Some(MembershipStep::RecordReplacement { old: 3, new: 5, keep_old: true }));
    nodes[4].lag = 5_000;
    assert_eq!(next(&nodes, after(50)), None, "nobody is there who could");
    // If the leader never heard from the voter, the silence counts from the start of its leadership.
    let mut unheard = leader_status(&FIVE);
    unheard.members[2].silent_for = None;
    let wanted = desired_membership(&[V, V, V, L, L]);
    assert_eq!(plan_membership(&wanted, &unheard, after(101)).next, None);
    assert!(plan_membership(&wanted, &unheard, after(100)).next.is_some());
    // A unit's vote moves to an off-site node only if no off-site node votes yet.
    let (mut off_site, mut wanted) = (leader_status(&nodes), wanted);
    off_site.members[4].matched = Some(10_000);
    wanted.get_mut(&5).unwrap().member.keyed = false;
    assert!(matches!(
        plan_membership(&wanted, &off_site, after(50)).next,
        Some(MembershipStep::RecordReplacement { new: 5, .. })
    ));
    off_site.members[0].member.keyed = false;
    assert_eq!(plan_membership(&wanted, &off_site, after(50)).next, None);
}

#[test]
fn leaving_node_is_demoted_at_once_and_removed_after_files_are_copied() {
    let mut wanted = desired_membership(&[V, V, DesiredRole::Leaving, V, L]);
    assert_eq!(
        plan_membership(&wanted, &leader_status(&FIVE), NEVER).next,
        Some(MembershipStep::Swap { promoted: 4, demoted: 3 })
    );
    let mut nodes = FIVE;
    (nodes[2].votes, nodes[3].votes) = (false, true);
    let mut wait = |departure| {
        wanted.get_mut(&3).unwrap().departure = departure;
        let plan = plan_membership(&wanted, &leader_status(&nodes), NEVER);
        assert_eq!(matches!(plan.next, Some(MembershipStep::Release(_))), plan.pending[0].wait == WaitReason::Next);
        plan.pending[0].wait
    };
    assert_eq!(wait(None), WaitReason::Later);
    assert_eq!(wait(file_count(3, 6, 0, RemovalUrgency::AfterCopying)), WaitReason::Copying { files: 6 });
    assert_eq!(wait(file_count(3, 0, 0, RemovalUrgency::AfterCopying)), WaitReason::Next);
    assert_eq!(wait(file_count(3, 6, 0, RemovalUrgency::AtOnce)), WaitReason::Next, "a lost node is no source");
    assert_eq!(wait(file_count(3, 6, 2, RemovalUrgency::AtOnce)), WaitReason::OnlyCopy { files: 2 });

    wanted.get_mut(&3).unwrap().departure = file_count(3, 6, 0, RemovalUrgency::AfterCopying);
    nodes[1].silent_seconds = 100;
    let moved =
        plan_membership(&wanted, &leader_status(&nodes), ReplacementPolicy { after: Some(SECOND * 60), ..NEVER }).next;
    assert_eq!(
        moved,
        Some(MembershipStep::RecordReplacement { old: 2, new: 5, keep_old: true }),
        "the wait blocks no other change"
    );
}

#[test]
fn below_format_level_8_node_replacement_waits_for_file_copies() {
    let mut wanted = desired_membership(&[V, V, V, L]);
    wanted.get_mut(&4).unwrap().replaces = Some(2);
    let mut next = |unsafe_files| {
        let old = wanted.get_mut(&2).unwrap();
        (old.role_after_replacement, old.departure) = (R, file_count(2, unsafe_files, 0, RemovalUrgency::AfterCopying));
        plan_membership(&wanted, &leader_status(&FIVE[..4]), NEVER).next
    };
    assert_eq!([next(1), next(0)], [None, Some(MembershipStep::RecordReplacement { old: 2, new: 4, keep_old: false })]);
}

#[test]
fn the_only_voter_promotes_its_successor_before_it_hands_over() {
    let next = |nodes: &[_]| next_step(&[DesiredRole::Leaving, V], nodes);
    assert_eq!(next(&[Peer::voter(1), Peer::learner(2)]), Some(MembershipStep::Promote { node: 2 }));
    assert_eq!(next(&[Peer::voter(1), Peer::voter(2)]), Some(MembershipStep::HandOver { to: [2].into() }));
}

#[test]
fn no_site_keeps_a_majority_of_the_votes_if_a_learner_elsewhere_is_ready() {
    let policy = ReplacementPolicy { after: Some(SECOND * 60), ..NEVER };
    let moved = |old, new| Some(MembershipStep::RecordReplacement { old, new, keep_old: true });
    let with_sites = |sites: [&str; 5]| {
        let mut wanted = desired_membership(&[V, V, V, L, L]);
        wanted.values_mut().zip(sites).for_each(|(want, site)| site.clone_into(&mut want.site));
        wanted
    };
    let mut silent = FIVE;
    silent[1].silent_seconds = 100;
    assert_eq!(
        plan_membership(&with_sites(["a", "b", "c", "a", "d"]), &leader_status(&silent), policy).next,
        moved(2, 5)
    );
    assert_eq!(
        plan_membership(&with_sites(["a", "b", "c", "a", "a"]), &leader_status(&silent), policy).next,
        moved(2, 4),
        "no other choice"
    );

    let mut crowded = with_sites(["a", "b", "a", "b", "c"]);
    assert_eq!(plan_membership(&crowded, &leader_status(&FIVE), policy).next, moved(3, 5));
    crowded.get_mut(&5).unwrap().is_by_operator = true;
    assert_eq!(
        plan_membership(&crowded, &leader_status(&FIVE), policy).next,
        None,
        "node 5 was demoted, and node 4 only moves the majority"
    );
}

fn with_maintenance(roles: &[DesiredRole], node: u64) -> DesiredMembership {
    let mut wanted = desired_membership(roles);
    wanted.get_mut(&node).unwrap().is_in_maintenance = true;
    wanted
}

#[test]
fn node_under_maintenance_counts_as_off_for_orders_and_steps() {
    let status = leader_status(&FIVE);
    let wanted = with_maintenance(&[V, V, V, L, L], 2);
    let order =
        |changes: &[MemberChange]| check_membership_change(&wanted, &status, changes, FilesOnLeavingNodes::default());
    for to in [L, R] {
        assert!(matches!(order(&[role_change(3, to)]), Err(MembershipRefusal::InMaintenance { name }) if name == "n2"));
        order(&[role_change(2, to)]).unwrap();
        order(&[role_change(3, to), role_change(4, V)]).unwrap();
    }
    let step = |node| plan_membership(&with_maintenance(&[V, V, L, L, L], node), &status, NEVER).next;
    assert_eq!([2, 3].map(step), [None, Some(MembershipStep::Demote { node: 3 })]);
}

#[test]
fn maintenance_freezes_only_the_maintained_nodes_voter_role() {
    let mut nodes = FIVE;
    nodes[2].silent_seconds = 9;
    let moved = |maintained| {
        let policy = ReplacementPolicy { after: Some(SECOND * 5), ..NEVER };
        vote_to_move(&with_maintenance(&[V, V, V, L, L], maintained), &leader_status(&nodes), policy)
    };
    assert_eq!([2, 3, 4].map(moved), [Some((3, 4)), None, Some((3, 5))]);
}

#[test]
fn a_node_may_be_switched_off_only_if_the_others_can_carry_on() {
    // Each of the `relayed` pairs has no link of its own.
    let refusal = |nodes: &[Peer], relayed: &[(u64, u64)], units: &[u64], node| {
        let voters = nodes.iter().filter(|one| one.votes).map(|one| one.id).collect();
        let link = |&(from_node_id, to_node_id): &(u64, u64)| Link {
            from_node_id,
            to_node_id,
            relay_node_id: 3,
            ..Link::default()
        };
        let links = Vec::from_iter(relayed.iter().map(link));
        let topology = Topology::new(voters, &nodes.iter().map(|one| one.id).collect(), &links);
        let judged = check_node_may_go_offline(&leader_status(nodes), topology, &units.iter().copied().collect(), node);
        judged.err().map(|refusal| refusal.to_string()).unwrap_or_default()
    };
    let (three, no_majority) = (&FIVE[..3], "no majority");
    assert_eq!([1, 2, 3].map(|node| refusal(three, &[], &[1, 2], node)), ["", "", ""]);
    for third in [Peer::voter(3).silent(), Peer { lag: 5_000, ..Peer::voter(3) }] {
        let nodes = [FIVE[0], FIVE[1], third, FIVE[3]];
        assert!(refusal(&nodes, &[], &[1, 2], 2).contains(no_majority), "{third:?}");
        assert_eq!(
            [3, 4].map(|node| refusal(&nodes, &[], &[1, 2], node)),
            ["", ""],
            "the others do not count on these"
        );
    }
    assert!(refusal(&FIVE[..2], &[], &[1, 2], 2).contains(no_majority), "one of two voters is none");
    assert!(refusal(three, &[(1, 2)], &[1, 2], 3).contains(no_majority), "the only relay");
    assert_eq!(refusal(three, &[(1, 2)], &[1, 2], 1), "");
    assert!(refusal(&FIVE[..4], &[(4, 1), (4, 2)], &[1, 2], 3).ends_with("contact with the cluster: n4"));
    assert!(refusal(three, &[], &[2], 2).contains("no unit"));
}

#[test]
fn needed_relay_leaves_only_if_it_is_silent_or_already_replaced() {
    // Units 1 and 2 have no link of their own. Each other node is linked to both.
    let may_leave = |wanted: &DesiredMembership, nodes: &[Peer], leaving: &[u64]| {
        let relayed = Link { from_node_id: 1, to_node_id: 2, relay_node_id: 3, ..Link::default() };
        let topology = Topology::new([1, 2, 3].into(), &nodes.iter().map(|one| one.id).collect(), [&relayed]);
        let leaving = leaving.iter().copied().collect();
        check_no_needed_relay_leaves(wanted, &leader_status(nodes), &topology, &leaving).is_ok()
    };
    let (three, four) = (&FIVE[..3], &FIVE[..4]);
    let mut wanted = desired_membership(&[V, V, V, L]);
    assert_eq!([2, 3].map(|node| may_leave(&wanted, three, &[node])), [true, false]);
    assert!(may_leave(&wanted, &[FIVE[0], FIVE[1], FIVE[2].silent()], &[3]), "a temporary relay answers for it");
    assert!(may_leave(&wanted, four, &[3]), "there is a second relay");
    assert!(!may_leave(&wanted, four, &[3, 4]), "both relays would leave");
    assert!(!may_leave(&desired_membership(&[V, V, V, DesiredRole::Leaving]), four, &[3]));
    assert!(may_leave(&desired_membership(&[V, V, DesiredRole::Leaving]), three, &[3]), "a repeated command");

    wanted.get_mut(&4).unwrap().replaces = Some(3);
    assert!(!may_leave(&wanted, three, &[3]), "the replacement has not started");
    assert!(may_leave(&wanted, four, &[3]));
}

#[test]
fn silent_voter_is_not_replaced_during_a_pause_or_maintenance() {
    let time = ClusterTime::saturating_from_millis;
    let pause = plantao_node_rules::ops::leadership::PauseWindow {
        since: time(0),
        until: time(1_000),
        reason: "troca de nobreak".to_owned(),
        by: plantao_node_rules::ActorId::from_bytes([1; 16]),
    };
    let paused = LeadershipPolicy { pause: Some(pause.clone()), ..LeadershipPolicy::default() };
    let maintained = LeadershipPolicy { maintenance: Some(pause), ..LeadershipPolicy::default() };
    let after =
        |policy: &LeadershipPolicy, now| ReplacementPolicy::from_policy(policy, time(now), Some(SECOND), SECOND).after;
    for policy in [&paused, &maintained] {
        assert_eq!((after(policy, 999), after(policy, 1_000)), (None, Some(SECOND)));
    }
    assert_eq!(after(&LeadershipPolicy::default(), 5), Some(SECOND));
    assert_eq!(
        ReplacementPolicy::from_policy(&LeadershipPolicy::default(), time(5), None, SECOND).after,
        None,
        "off unless it is set"
    );
}

/// A deterministic pseudo-random number generator.
struct Rng(u64);

impl Rng {
    fn number_below(&mut self, end: usize) -> usize {
        // splitmix64
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ mixed >> 31) % u64::try_from(end).unwrap()).unwrap()
    }

    fn take(&mut self, from: &mut Vec<u64>, count: usize) -> BTreeSet<u64> {
        (0..count).map(|_| from.swap_remove(self.number_below(from.len()))).collect()
    }
}

/// A simulated cluster of fifty nodes, whose Raft membership the planned steps change.
struct SimulatedCluster {
    wanted: DesiredMembership,
    /// Each member's id, and whether it votes.
    members: BTreeMap<u64, bool>,
    silent: BTreeSet<u64>,
    leader: u64,
}

impl SimulatedCluster {
    const NODES: u64 = 50;

    fn new(numbers: &mut Rng, is_healthy: bool) -> Self {
        let mut free: Vec<u64> = (1..=Self::NODES).collect();
        let count = 3 + 2 * numbers.number_below(3);
        let voters = numbers.take(&mut free, count);
        let new = numbers.take(&mut free, 10);
        let members = (1..=Self::NODES).filter(|id| !new.contains(id)).map(|id| (id, voters.contains(&id))).collect();
        let mut free: Vec<u64> = (1..=Self::NODES).collect();
        let removed = numbers.take(&mut free, 12);
        let count = 3 + numbers.number_below(5);
        let vote = numbers.take(&mut free, count);
        let replacing = numbers.take(&mut free, 3);
        let mut replaced: Vec<u64> = vote.iter().chain(&free).copied().collect();
        let mut wanted: DesiredMembership = (1..=Self::NODES)
            .map(|id| {
                let role = match id {
                    id if removed.contains(&id) => R,
                    id if vote.contains(&id) => V,
                    _ => L,
                };
                (id, desired(id, role))
            })
            .collect();
        for id in replacing {
            let old = replaced.swap_remove(numbers.number_below(replaced.len()));
            wanted.get_mut(&id).unwrap().replaces = Some(old);
        }
        let leader = *voters.first().unwrap();
        let mut silent = BTreeSet::new();
        if !is_healthy {
            let mut others: Vec<u64> = voters.iter().copied().filter(|id| *id != leader).collect();
            let count = numbers.number_below(voters.len() / 2 + 1);
            silent = numbers.take(&mut others, count);
            let mut learners: Vec<u64> = (1..=Self::NODES).filter(|id| !voters.contains(id)).collect();
            silent.extend(numbers.take(&mut learners, 10));
        }
        Self { wanted, members, silent, leader }
    }

    fn voters(&self) -> BTreeSet<u64> {
        self.members.iter().filter(|(_, votes)| **votes).map(|(id, _)| *id).collect()
    }

    fn status(&self) -> RaftStatus {
        let silence = |id: &u64| if self.silent.contains(id) { 60 } else { 0 };
        let nodes: Vec<_> = self
            .members
            .iter()
            .map(|(id, votes)| Peer { id: *id, votes: *votes, silent_seconds: silence(id), lag: 0 })
            .collect();
        status_of_leader(self.leader, &nodes)
    }

    /// Simulates an election, because another responding voter may become the leader at any time.
    fn elect(&mut self, among: &BTreeSet<u64>, numbers: &mut Rng) {
        let able: Vec<u64> = among.iter().copied().filter(|id| !self.silent.contains(id)).collect();
        self.leader = able[numbers.number_below(able.len())];
    }

    fn apply_step(&mut self, step: MembershipStep, numbers: &mut Rng) {
        match step {
            MembershipStep::Add { node, .. } => {
                assert_ne!(self.wanted[&node].role, R, "who was removed never comes back");
                assert_eq!(self.members.insert(node, false), None);
            }
            MembershipStep::Promote { node } => assert_eq!(self.members.insert(node, true), Some(false)),
            MembershipStep::Demote { node } => assert_eq!(self.members.insert(node, false), Some(true)),
            MembershipStep::Swap { promoted, demoted } => {
                assert_eq!(self.members.insert(promoted, true), Some(false));
                assert_eq!(self.members.insert(demoted, false), Some(true));
            }
            MembershipStep::Remove { node } => {
                assert_eq!(self.members.remove(&node), Some(false), "only without a vote")
            }
            MembershipStep::Release(_) => unreachable!("these networks remove a replaced node at once"),
            MembershipStep::HandOver { to } => self.elect(&to, numbers),
            MembershipStep::RecordReplacement { old, new, keep_old } => {
                if self.wanted[&old].role == V {
                    self.wanted.get_mut(&new).unwrap().role = V;
                }
                self.wanted.get_mut(&old).unwrap().role = if keep_old { L } else { R };
            }
        }
    }
}

/// From any membership to any other, and under any sequence of leaders, no step leaves a membership that cannot make
/// progress.
#[test]
fn every_intermediate_membership_of_fifty_nodes_is_safe() {
    for seed in 0..400 {
        let numbers = &mut Rng(seed);
        let is_healthy = seed % 2 == 0;
        let mut cluster = SimulatedCluster::new(numbers, is_healthy);
        let replacement_policy =
            ReplacementPolicy { after: (seed % 4 == 3).then_some(SECOND * 30), leading_for: SECOND };
        let mut steps = 0;
        loop {
            if numbers.number_below(4) == 0 {
                cluster.elect(&cluster.voters(), numbers);
            }
            let MembershipPlan { next: Some(step), .. } =
                plan_membership(&cluster.wanted, &cluster.status(), replacement_policy)
            else {
                break;
            };
            let before = cluster.voters();
            let decided = cluster.wanted.values().filter(|want| want.role == V).count();
            cluster.apply_step(step.clone(), numbers);
            let after = cluster.voters();
            let context = format!("seed {seed}, {step:?}: {before:?} to {after:?}, silent {:?}", cluster.silent);
            assert!(after.difference(&before).count() <= 1 && before.difference(&after).count() <= 1, "{context}");
            assert!(after.len() >= before.len().min(decided), "{context}");
            assert!(after.contains(&cluster.leader), "{context}");
            assert!(after.difference(&before).all(|id| !cluster.silent.contains(id)), "{context}");
            let answering = after.difference(&cluster.silent).count();
            assert!(answering > after.len() / 2, "{context}");
            steps += 1;
            assert!(steps < 1_000, "{context}: it does not end");
        }
        let status = cluster.status();
        let pending = plan_membership(&cluster.wanted, &status, replacement_policy).pending;
        if is_healthy {
            assert_eq!(pending, [], "seed {seed}");
            for (id, want) in &cluster.wanted {
                let is = cluster.members.get(id).map(|votes| if *votes { V } else { L });
                assert_eq!(is.unwrap_or(R), want.role, "seed {seed}, node {id}");
            }
        } else {
            // The remaining changes wait for silent nodes, or would be unsafe without them.
            assert!(pending.iter().all(|one| one.wait != WaitReason::Next), "seed {seed}: {pending:?}");
        }
    }
}
