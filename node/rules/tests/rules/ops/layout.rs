//! The desired membership: decided, staged and rejected changes, and replacements.

use crate::formats::encoding::{assert_strict_decoding, golden_text, print_rows};
use crate::world::*;
use plantao_node_rules::cluster::NODES_MAX;
use plantao_node_rules::codec::*;
use plantao_node_rules::command::Tag;
use plantao_node_rules::layout::{
    DesiredRole, DesiredRoleRow, LayoutRow, MemberChange, ReleaseMember, effective_roles,
};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::ops::members::{
    ChangeMembers, CreateJoinToken, PlanReplacement, RedeemJoinToken, StageLayout, SucceedMember,
};
use plantao_node_rules::rows::prefix;
use plantao_node_rules::{rows, *};

const REASON: &str = "troca de disco";

fn role_change(node: u64, role: DesiredRole) -> MemberChange {
    MemberChange { node: NodeId(node), to: role }
}

fn change_members(changes: &[MemberChange], version: u32) -> Command {
    Command::ChangeMembers(ChangeMembers {
        changes: changes.to_vec(),
        version,
        reason: REASON.into(),
        allow_fewer_voters: false,
    })
}

fn change_allowing_few_voters(changes: &[MemberChange]) -> Command {
    Command::ChangeMembers(ChangeMembers {
        changes: changes.to_vec(),
        version: 0,
        reason: REASON.into(),
        allow_fewer_voters: true,
    })
}

fn stage_changes(seen_version: u32, changes: &[MemberChange]) -> Command {
    Command::StageLayout(StageLayout { seen_version, changes: changes.to_vec() })
}

fn plan_replacement(token: u8, node: u64) -> Command {
    Command::PlanReplacement(PlanReplacement {
        token: tag(token),
        not_after: time(START + HOUR),
        node: NodeId(node),
        reason: REASON.into(),
    })
}

fn redeem_token(token: u8) -> Command {
    Command::RedeemJoinToken(RedeemJoinToken { token: tag(token), node: node_description("novo"), level: None })
}

/// Nodes 1 to `voters` are voters, and one more node is a learner.
pub(crate) fn world_with_voters(voters: u8) -> World {
    let mut world = World::new();
    for n in 2..=voters + 1 {
        let (not_after, voter) = (time(START + HOUR), n <= voters);
        world.send(Command::CreateJoinToken(CreateJoinToken { token: tag(n), not_after, keyed: true, voter }));
        world.send(redeem_token(n));
    }
    world
}

fn current_roles(world: &World) -> Vec<DesiredRole> {
    effective_roles(&world.rows).unwrap().into_values().collect()
}

use DesiredRole::{Learner as L, Removed as R, Voter as V};

#[test]
fn desired_roles_apply_and_a_removal_is_final() {
    let mut world = world_with_voters(3);
    assert_eq!(current_roles(&world), [V, V, V, L]);
    assert_eq!(world.send(change_members(&[role_change(4, V)], 0)), confirmed(1));
    assert_eq!(world.send(change_members(&[role_change(4, V)], 0)), unchanged(1));
    assert_eq!(world.send(change_members(&[role_change(1, L)], 0)), confirmed(2));
    assert_eq!(current_roles(&world), [L, V, V, V]);
    let row = rows::desired_role(&world.rows, NodeId(1)).unwrap().unwrap();
    assert_eq!((row.role, row.reason.as_str(), row.replaces), (L, REASON, None));
    assert_eq!(world.send(change_members(&[role_change(1, R)], 0)), confirmed(3));
    assert_eq!(world.send(change_members(&[role_change(1, V)], 0)), rejected(Rejection::NodeRemoved));
    assert_eq!(
        world.send(change_members(&[role_change(9, V)], 0)),
        rejected(Rejection::Unknown { what: ObjectKind::Node })
    );
    let few = rejected(Rejection::TooFewVoters { voters: 2 });
    assert_eq!(world.send(change_members(&[role_change(2, L)], 0)), few);
    assert_eq!(world.send(change_allowing_few_voters(&[role_change(2, L)])), confirmed(4));
    assert_eq!(
        world.send(change_allowing_few_voters(&[role_change(3, L), role_change(4, L)])),
        rejected(Rejection::TooFewVoters { voters: 0 }),
        "never none"
    );
    assert_eq!(world.send(change_members(&[role_change(2, V)], 0)), confirmed(5), "more voters need no leave");
}

#[test]
fn staged_changes_apply_as_previewed_or_not_at_all() {
    let mut world = world_with_voters(3);
    assert_eq!(world.send(change_members(&[], 0)), rejected(Rejection::NothingStaged));
    assert_eq!(world.send(stage_changes(0, &[role_change(4, V)])), confirmed(1));
    let stale = |current| rejected(Rejection::StaleVersion { current });
    assert_eq!(world.send(stage_changes(0, &[role_change(1, R)])), stale(1), "somebody else was faster");
    assert_eq!(world.send(stage_changes(1, &[role_change(1, R)])), confirmed(2), "beside what is staged");
    assert_eq!(rows::layout(&world.rows).unwrap().staged, [role_change(1, R), role_change(4, V)]);
    assert_eq!(current_roles(&world), [V, V, V, L], "nothing happens before it is applied");
    assert_eq!(world.send(change_members(&[], 1)), stale(2));
    assert_eq!(world.send(stage_changes(2, &[role_change(1, V)])), confirmed(3), "what is so already needs no change");
    assert_eq!(rows::layout(&world.rows).unwrap().staged, [role_change(4, V)]);
    assert_eq!(world.send(change_members(&[], 3)), confirmed(4));
    assert_eq!(current_roles(&world), [V, V, V, V]);
    assert!(rows::layout(&world.rows).unwrap().staged.is_empty());
    assert_eq!(world.send(stage_changes(4, &[role_change(2, L)])), confirmed(5));
    assert_eq!(world.send(stage_changes(5, &[])), confirmed(6), "taken back");
    assert_eq!(world.send(change_members(&[], 6)), rejected(Rejection::NothingStaged));
    // A staged change that is then made directly leaves the staged list, and an earlier preview becomes stale.
    assert_eq!(world.send(stage_changes(6, &[role_change(2, L)])), confirmed(7));
    assert_eq!(world.send(change_members(&[role_change(2, R)], 0)), confirmed(8));
    assert!(rows::layout(&world.rows).unwrap().staged.is_empty());
    assert_eq!(world.send(change_members(&[], 7)), stale(8));
}

#[test]
fn replacement_node_takes_the_vote_and_the_old_chunk_store_is_retired() {
    let mut world = world_with_voters(3);
    assert_eq!(world.send(register_store(2, 2)), confirmed(0));
    assert_eq!(world.send(plan_replacement(7, 2)), confirmed(0));
    assert_eq!(world.send(plan_replacement(8, 2)), confirmed(0));
    assert_eq!(world.send(redeem_token(7)), rejected(Rejection::TokenRefused), "the later token is the one");
    assert!(matches!(world.send(redeem_token(8)), Outcome::Confirmed { node: Some(NodeId(5)), .. }));
    assert_eq!(current_roles(&world), [V, V, V, L, L], "a learner until it has caught up");
    assert_eq!(rows::desired_role(&world.rows, NodeId(5)).unwrap().unwrap().replaces, Some(NodeId(2)));
    assert_eq!(world.send(plan_replacement(9, 2)), rejected(Rejection::ReplacementUnderWay));
    let succeed = Command::SucceedMember(SucceedMember { old: NodeId(2), new: NodeId(5), keep_old: false });
    assert_eq!(world.send_as(actor_with_role(Role::Operator, None), succeed.clone()), rejected(Rejection::Denied));
    assert_eq!(world.send(succeed.clone()), confirmed(1));
    assert_eq!(current_roles(&world), [V, R, V, L, V]);
    assert_eq!(world.send(succeed), unchanged(1));
    assert!(rows::chunk_store(&world.rows, NodeId(2)).unwrap().unwrap().retired_at.is_some());
    assert_eq!(world.send(register_store(2, 3)), rejected(Rejection::StoreRefused), "nor does a new one of it");
    assert_eq!(world.send(plan_replacement(9, 2)), rejected(Rejection::NodeRemoved));
    // A voter that may come back keeps its node id and its directory.
    let substitution = Command::SucceedMember(SucceedMember { old: NodeId(3), new: NodeId(4), keep_old: true });
    assert_eq!(world.send(substitution), confirmed(2));
    assert_eq!(current_roles(&world), [V, R, L, V, V]);
    let gone = Command::SucceedMember(SucceedMember { old: NodeId(3), new: NodeId(2), keep_old: true });
    assert_eq!(world.send(gone), rejected(Rejection::NodeRemoved));
}

#[test]
fn membership_change_needs_a_printable_reason() {
    let mut world = world_with_voters(3);
    let with = |reason: &str| {
        Command::ChangeMembers(ChangeMembers {
            changes: vec![role_change(4, V)],
            version: 0,
            reason: reason.into(),
            allow_fewer_voters: false,
        })
    };
    assert_eq!(world.send(with(" ")), rejected(Rejection::ReasonMissing));
    for bad in ["a\u{1b}[2J".to_owned(), "x".repeat(201)] {
        assert!(matches!(world.send(with(&bad)), Outcome::Rejected(Rejection::Invalid { .. })));
    }
    let many = vec![role_change(4, V); 51];
    assert!(matches!(world.send(change_members(&many, 0)), Outcome::Rejected(Rejection::Invalid { .. })));
    assert!(matches!(world.send(stage_changes(0, &many)), Outcome::Rejected(Rejection::Invalid { .. })));
    assert_eq!(world.send_as(actor_with_role(Role::Manager, Some(1)), with("ok")), rejected(Rejection::Denied));
    assert_eq!(current_roles(&world), [V, V, V, L]);
}

/// Returns one sample of each rejection that is specific to membership.
pub(crate) fn refusals() -> Vec<Rejection> {
    let mut world = world_with_voters(3);
    world.send(change_members(&[role_change(4, R)], 0));
    world.send(plan_replacement(8, 2));
    world.send(redeem_token(8));
    let cases = [
        change_members(&[role_change(1, L)], 0),
        change_members(&[role_change(4, V)], 0),
        change_members(&[], 1),
        plan_replacement(9, 2),
    ];
    let refused = cases.map(|command| match world.send(command) {
        Outcome::Rejected(rejection) => rejection,
        other => panic!("{other:?}"),
    });
    refused.to_vec()
}

/// Node 4 of a cluster at level 8 leaves.
pub(crate) fn departure_samples() -> (World, Vec<Command>) {
    let release = ReleaseMember { node: NodeId(4), version: 1, received: rows::ChunkTotals::default() };
    (
        with_stores(World::at_level(8)),
        vec![change_members(&[role_change(4, DesiredRole::Leaving)], 0), Command::ReleaseMember(release)],
    )
}

#[test]
fn leaving_member_is_removed_only_after_an_up_to_date_count_of_its_files() {
    let (mut world, _) = departure_samples();
    let release =
        |world: &World| Command::ReleaseMember(ReleaseMember::at_file_count_start(&world.rows, NodeId(4)).unwrap());
    assert_eq!(world.send(release(&world)), unchanged(0), "node 4 is not leaving");
    assert_eq!(world.send(change_members(&[role_change(4, DesiredRole::Leaving)], 0)), confirmed(1));
    assert!(rows::live_store(&world.rows, NodeId(4)).unwrap().is_some());
    assert_eq!(
        Vec::from_iter(clinic::images::ChunkHolders::read_non_leaving(&world.rows).unwrap().by_node.into_keys()),
        [1, 2, 3].map(NodeId)
    );

    let counted = ReleaseMember::at_file_count_start(&world.rows, NodeId(4)).unwrap();
    let before_a_receipt = ReleaseMember { received: rows::ChunkTotals { parts: 1, chunks: 1, bytes: 1 }, ..counted };
    for outdated in [before_a_receipt, ReleaseMember { version: 0, ..counted }] {
        assert_eq!(world.send(Command::ReleaseMember(outdated)), rejected(Rejection::StaleVersion { current: 1 }));
    }
    assert_eq!(world.send(release(&world)), confirmed(2));
    assert_eq!(current_roles(&world)[3], R);
    assert!(rows::live_store(&world.rows, NodeId(4)).unwrap().is_none());
}

#[test]
fn a_replaced_member_is_leaving_from_level_8_on_and_removed_below() {
    for (level, exit) in [(7, R), (8, DesiredRole::Leaving)] {
        let mut world = with_stores(World::at_level(level));
        world.send(Command::SucceedMember(SucceedMember { old: NodeId(2), new: NodeId(4), keep_old: false }));
        assert_eq!(current_roles(&world)[1], exit);
    }
    let mut world = with_stores(World::at_level(7));
    let too_low = Rejection::LevelTooLow { needs: 8, level: 7 };
    assert_eq!(world.send(change_members(&[role_change(4, DesiredRole::Leaving)], 0)), rejected(too_low));
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        stage_changes(0, &[role_change(2, L)]),
        change_members(&[role_change(4, V)], 1),
        plan_replacement(8, 3),
        Command::SucceedMember(SucceedMember { old: NodeId(3), new: NodeId(4), keep_old: true }),
    ]
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn membership_commands_decode_strictly_and_match_the_golden_file() {
    let mut text = golden_text(samples(), refusals());
    let mut world = world_with_voters(3);
    for command in samples() {
        assert!(matches!(world.send(command.clone()), Outcome::Confirmed { .. }), "{command:?}");
    }
    let ours = [prefix::DESIRED_ROLE, prefix::LAYOUT, prefix::JOIN_TOKEN];
    print_rows(&mut text, &world, |first| ours.contains(&first));
    for (_, row) in rows::desired_roles(&world.rows, 9).unwrap() {
        assert_strict_decoding(&encode_row(&row), &row, decode_row::<DesiredRoleRow>);
    }
    let layout = rows::layout(&world.rows).unwrap();
    assert_strict_decoding(&encode_row(&layout), &layout, decode_row::<LayoutRow>);
    assert_eq!(text, include_str!("../../members.golden"), "the file now:\n{text}");
}

/// Node ids are never reused, so fifty units that replace their servers over years reach hundreds of ids.
#[test]
fn node_with_the_highest_id_is_treated_like_the_first() {
    let mut world = world_with_voters(3);
    let last = NODES_MAX as u64;
    for n in 5..=last {
        let token = Tag(std::array::from_fn(|at| n.to_be_bytes().get(at).copied().unwrap_or(7)));
        let not_after = time(START + HOUR);
        world.send(Command::CreateJoinToken(CreateJoinToken { token, not_after, keyed: true, voter: false }));
        let joined = world.send(Command::RedeemJoinToken(RedeemJoinToken {
            token,
            node: node_description("novo"),
            level: None,
        }));
        assert_eq!(joined, Outcome::Confirmed { version: 0, changed: true, node: Some(NodeId(n)) });
    }
    assert_eq!(rows::every_node(&world.rows).unwrap().len(), NODES_MAX);
    assert_eq!(current_roles(&world).len(), NODES_MAX);
    assert_eq!(world.send(change_members(&[role_change(last, V)], 0)), confirmed(1));
    assert_eq!(current_roles(&world).last(), Some(&V));
}
