//! The format level: which nodes must support it before it rises, which commands need it, and the frozen encoding.

use crate::formats::encoding::{assert_strict_decoding, golden_text, print_rows};
use crate::formats::released;
use crate::world::*;
use plantao_node_rules::codec::*;
use plantao_node_rules::layout::{DesiredRole, MemberChange};
use plantao_node_rules::ops::members::{ChangeMembers, CreateJoinToken, RedeemJoinToken};
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::ops::upgrade::{LEVEL_NEWEST, LevelRow, NodeLevelSupport, PROGRAMS_MAX, RaiseLevel};
use plantao_node_rules::rows::prefix;
use plantao_node_rules::*;

/// Node 1 is a voter, node 2 is a learner, and node 3 joined and was removed.
pub(crate) fn three_node_world() -> World {
    let mut world = World::new();
    for n in 2..=3 {
        let not_after = time(START + HOUR);
        world.send(Command::CreateJoinToken(CreateJoinToken { token: tag(n), not_after, keyed: true, voter: false }));
        world.send(redeem_token(n, None));
    }
    let changes = vec![MemberChange { node: NodeId(3), to: DesiredRole::Removed }];
    let gone =
        Command::ChangeMembers(ChangeMembers { changes, version: 0, reason: "sai".into(), allow_fewer_voters: true });
    assert_eq!(world.send(gone), confirmed(1));
    world
}

fn redeem_token(token: u8, level: Option<u32>) -> Command {
    Command::RedeemJoinToken(RedeemJoinToken { token: tag(token), node: node_description("novo"), level })
}

fn raise_level(seen: u32, to: u32, programs: &[(u64, u32)]) -> Command {
    let programs =
        programs.iter().map(|(node, newest)| NodeLevelSupport { node: NodeId(*node), newest: *newest }).collect();
    Command::RaiseLevel(RaiseLevel { seen, to, programs, reason: "todos na versão nova".into() })
}

fn member_too_old_outcome(node: u64, newest: u32) -> Outcome {
    rejected(Rejection::MemberTooOld { node: NodeId(node), newest })
}

fn create_join_token(world: &mut World, n: u8) {
    let not_after = time(START + HOUR);
    world.send(Command::CreateJoinToken(CreateJoinToken { token: tag(n), not_after, keyed: true, voter: true }));
}

#[test]
fn level_rises_once_every_remaining_node_supports_it_and_never_falls() {
    let mut world = three_node_world();
    assert_eq!(upgrade::level(&world.rows).unwrap(), 1);
    assert_eq!(world.send(raise_level(1, 2, &[(1, 2)])), member_too_old_outcome(2, 0), "a learner that nobody asked");
    assert_eq!(world.send(raise_level(1, 2, &[(1, 2), (2, 1)])), member_too_old_outcome(2, 1));
    assert_eq!(
        world.send(raise_level(1, 2, &[(2, 2), (3, 2)])),
        member_too_old_outcome(1, 0),
        "one that was removed is none"
    );
    // A node that joined meanwhile, and is not a member yet, was not asked either.
    create_join_token(&mut world, 8);
    assert!(matches!(world.send(redeem_token(8, None)), Outcome::Confirmed { node: Some(NodeId(4)), .. }));
    assert_eq!(world.send(raise_level(1, 2, &[(1, 2), (2, 2)])), member_too_old_outcome(4, 0));
    let all = [(1, 2), (2, 2), (4, 3)];
    assert_eq!(world.send(raise_level(2, 2, &all)), rejected(Rejection::StaleVersion { current: 1 }));
    assert_eq!(
        world.send_as(actor_with_role(Role::Manager, None), raise_level(1, 2, &all)),
        rejected(Rejection::Denied)
    );
    assert_eq!(world.send(raise_level(1, 2, &all)), confirmed(2));
    let row = rows::level(&world.rows).unwrap().unwrap();
    assert_eq!((row.level, row.by, row.reason.as_str()), (2, actor(1), "todos na versão nova"));
    assert_eq!(world.send(raise_level(1, 2, &all)), unchanged(2), "repeated");
    assert_eq!(world.send(raise_level(2, 1, &all)), unchanged(2), "it never falls");
    assert_eq!(upgrade::level(&world.rows).unwrap(), 2);
}

#[test]
fn newer_commands_need_the_level_and_older_binaries_cannot_join_afterwards() {
    let mut world = three_node_world();
    create_join_token(&mut world, 8);
    let early = Rejection::LevelTooLow { needs: 2, level: 1 };
    assert_eq!(upgrade::check_level(&world.rows, &redeem_token(8, Some(2))).unwrap(), Err(early.clone()));
    assert_eq!(world.send(redeem_token(8, Some(2))), rejected(early));
    assert_eq!(
        upgrade::check_level(&world.rows, &raise_level(1, 2, &[])).unwrap(),
        Ok(()),
        "or it could never be raised"
    );
    assert_eq!(world.send(raise_level(1, 2, &[(1, 2), (2, 2)])), confirmed(2));
    let too_old = rejected(Rejection::ProgramTooOld { needs: 2 });
    assert_eq!(world.send(redeem_token(8, None)), too_old, "asked for before the level was raised, applied after it");
    assert_eq!(world.send(redeem_token(8, Some(1))), too_old);
    assert!(matches!(world.send(redeem_token(8, Some(2))), Outcome::Confirmed { node: Some(NodeId(4)), .. }));
}

/// The audit trail records the level as the version, so that an auditor sees since when older binaries are shut out.
#[test]
fn raising_the_level_is_audited() {
    let mut world = three_node_world();
    let envelope = world.envelope(raise_level(1, 2, &[(1, 2), (2, 2)]));
    let audit = world.apply(&envelope).audit;
    assert_eq!(audit.len(), 1);
    assert_eq!((audit[0].module, audit[0].action), (clinic::audit::Module::Cluster, clinic::audit::Action::Amend));
    assert_eq!((audit[0].object, audit[0].version, audit[0].refusal), (clinic::audit::Object::Cluster, 2, 0));
}

#[test]
fn raising_the_level_needs_a_reason_and_a_bounded_list() {
    let mut world = three_node_world();
    let with = |reason: &str, count: usize| {
        let programs = vec![NodeLevelSupport { node: NodeId(1), newest: 2 }; count];
        Command::RaiseLevel(RaiseLevel { seen: 1, to: 2, programs, reason: reason.to_owned() })
    };
    assert_eq!(world.send(with(" ", 1)), rejected(Rejection::ReasonMissing));
    assert!(matches!(world.send(with("a\u{1b}[2J", 1)), Outcome::Rejected(Rejection::Invalid { .. })));
    assert!(matches!(world.send(with("muitos", PROGRAMS_MAX + 1)), Outcome::Rejected(Rejection::Invalid { .. })));
}

/// No command may need a level above the newest that this binary reads.
#[test]
fn no_command_needs_a_level_above_the_newest() {
    for command in samples_of_level() {
        assert!(upgrade::level_needed_to_read(&command) <= LEVEL_NEWEST, "{command:?}");
    }
    assert_eq!(upgrade::level_needed_to_read(&raise_level(2, 3, &[])), 3, "a level that this program does not know");
}

/// The numbers in each line of `levels.golden` that begins with `kind`.
fn golden_levels(kind: &str) -> Vec<Vec<u32>> {
    let lines = include_str!("../../levels.golden").lines().filter_map(|line| line.strip_prefix(kind));
    lines.map(|line| line.trim().split([' ', '.']).map(|number| number.parse().unwrap()).collect()).collect()
}

/// A joining node writes its newest level into the log, and the cluster's older binaries must be able to read that entry.
#[test]
fn join_entry_of_a_newer_binary_is_readable_by_older_binaries() {
    assert_eq!(upgrade::level_needed_to_read(&redeem_token(8, Some(LEVEL_NEWEST))), 2);
}

/// A binary stops at a command that was introduced after its level.
#[test]
fn command_added_after_a_release_needs_a_higher_level() {
    let levels = golden_levels("commands");
    let frozen = levels.last().unwrap()[0];
    assert!(frozen + 1 >= LEVEL_NEWEST, "list the commands of level {} in levels.golden", frozen + 1);
    for bytes in released::released_commands() {
        let number = released::variant_number(&bytes).into();
        let level = levels.iter().find(|line| line[1..].contains(&number)).map_or(frozen + 1, |line| line[0]);
        let command: Command = minicbor::decode(&bytes).unwrap();
        assert!(
            (level..=LEVEL_NEWEST).contains(&upgrade::level_needed_to_read(&command)),
            "{command:?} is of level {level}"
        );
    }
}

/// A binary that is too old tells the operator which version to install, so two levels must not share a version.
#[test]
fn new_format_level_needs_a_new_release_version() {
    let versions = golden_levels("version");
    for pair in versions.windows(2) {
        assert!(pair[0][..3] < pair[1][..3] && pair[0][3] <= pair[1][3], "raise the version in Cargo.toml: {pair:?}");
    }
    let [major, minor, patch, level] = versions.last().unwrap()[..] else { panic!("{versions:?}") };
    assert_eq!(
        (format!("{major}.{minor}.{patch}").as_str(), level),
        (env!("CARGO_PKG_VERSION"), LEVEL_NEWEST),
        "a new level needs a new version in Cargo.toml, and each version a new line in levels.golden"
    );
}

/// Raises the level of a cluster of up to four nodes.
pub(crate) fn finalize_level(world: &mut World, to: u32) {
    let seen = upgrade::level(&world.rows).unwrap();
    assert_eq!(world.send(raise_level(seen, to, &[1, 2, 3, 4].map(|node| (node, to)))), confirmed(to));
}

#[test]
fn a_later_upgrade_keeps_the_time_at_which_a_level_was_reached() {
    let reached = |world: &World| [5, 6].map(|level| upgrade::level_reached_at(&world.rows, level).unwrap());
    let (mut stepwise, mut at_once) = (World::at_level(4), World::at_level(4));
    assert_eq!(reached(&stepwise), [None, None]);
    finalize_level(&mut stepwise, 5);
    let first = Some(time(stepwise.now));
    assert_eq!(reached(&stepwise), [first, None]);
    assert_eq!(stepwise.rows.rows().keys().filter(|key| key[0] == prefix::LEVEL).count(), 1, "as 0.2.0 writes it");
    finalize_level(&mut stepwise, 6);
    assert_eq!(reached(&stepwise), [first, Some(time(stepwise.now))]);
    finalize_level(&mut at_once, 6);
    assert_eq!(reached(&at_once), [Some(time(at_once.now)); 2]);
    for mut world in [stepwise, at_once] {
        let before = reached(&world);
        finalize_level(&mut world, 7);
        assert_eq!(reached(&world), before);
        assert_eq!(upgrade::level_reached_at(&world.rows, 7).unwrap(), Some(time(world.now)));
    }
}

pub(crate) fn samples_of_level() -> Vec<Command> {
    vec![raise_level(1, 2, &[(1, 2), (2, 2)]), redeem_token(8, Some(2)), redeem_token(8, None)]
}

/// Returns one sample of each rejection that is specific to format levels.
pub(crate) fn refusals() -> Vec<Rejection> {
    let mut world = three_node_world();
    create_join_token(&mut world, 8);
    let cases = [
        redeem_token(8, Some(2)),
        raise_level(1, 2, &[(1, 2)]),
        raise_level(1, 2, &[(1, 2), (2, 2)]),
        redeem_token(8, None),
    ];
    let outcomes = cases.map(|command| world.send(command));
    let refused = outcomes.into_iter().filter_map(|outcome| match outcome {
        Outcome::Rejected(rejection) => Some(rejection),
        _ => None,
    });
    refused.collect()
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn level_commands_decode_strictly_and_match_the_golden_file() {
    let mut text = golden_text(samples_of_level(), refusals());
    let mut world = three_node_world();
    world.send(raise_level(1, 2, &[(1, 2), (2, 2)]));
    print_rows(&mut text, &world, |first| first == prefix::LEVEL);
    let row = rows::level(&world.rows).unwrap().unwrap();
    assert_strict_decoding(&encode_row(&row), &row, decode_row::<LevelRow>);
    assert_eq!(text, include_str!("../../upgrade.golden"), "the file now:\n{text}");
}
