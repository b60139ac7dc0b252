//! Copies, drills, and rows that a restore prepares.

use crate::formats::encoding::{golden_text, print_rows};
use crate::world::*;
use plantao_node_rules::layout::DesiredRole;
use plantao_node_rules::ops::backup::*;
use plantao_node_rules::ops::members::CreateJoinToken;
use plantao_node_rules::recovery::Recovery;
use plantao_node_rules::rows::prefix;
use plantao_node_rules::{layout, *};

const UNATTENDED: bool = true;
const BY_HAND: bool = false;

pub(crate) const REFUSALS: [Rejection; 2] = [Rejection::DrillUnderWay, Rejection::TooManyCopies];
const BEGIN: Command = Command::BeginDrill(BeginDrill { scenario: DrillScenario::Ransomware });

fn note_copy(n: u8, place: Option<&str>) -> Command {
    let content =
        place.map(|place| CopyContent { location: place.into(), period: hours(0, 1), bytes: 7, missing_chunks: 1 });
    Command::NoteCopy(NoteCopy { copy: CopyId::from_bytes(id(0x1c, n)), content })
}

fn drill_result(verdict: DrillVerdict) -> DrillResult {
    let measure = DrillMeasurement {
        module: clinic::audit::Module::Agenda,
        restored: 1,
        live: 2,
        compared: 3,
        rpo_ms: 4,
        rto_ms: 5,
        is_estimated: true,
    };
    let (finding, measures) = ("tarde".into(), vec![measure]);
    DrillResult { verdict, finding, rpo_goal_ms: 6, rto_goal_ms: 7, measures, message: None }
}

fn end_drill(number: u32, verdict: DrillVerdict) -> Command {
    Command::EndDrill(EndDrill { number, result: drill_result(verdict) })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![note_copy(1, Some("/media/cofre")), BEGIN, end_drill(1, DrillVerdict::GoalMissed)]
}

#[test]
fn one_drill_runs_at_a_time_and_its_first_result_stays() {
    let mut world = World::with_booking_versions();
    assert_eq!(world.send_as(actor_with_role(Role::Manager, None), BEGIN), rejected(Rejection::Denied));
    assert_eq!(world.send(BEGIN), confirmed(1));
    assert_eq!(world.send(BEGIN), rejected(Rejection::DrillUnderWay));
    assert_eq!(world.send(end_drill(1, DrillVerdict::Failed)), confirmed(1));
    assert_eq!(world.send(end_drill(1, DrillVerdict::Passed)), unchanged(1));
    assert_eq!(rows::drill(&world.rows, 1).unwrap().unwrap().verdict(time(world.now)), Some(DrillVerdict::Failed));
    assert_eq!(world.send(BEGIN), confirmed(2));
    world.now += DRILL_MS_MAX + HOUR;
    assert_eq!(world.send(BEGIN), confirmed(3), "the node of the second one burned");
}

#[test]
fn drill_result_accepts_a_long_finding_and_stores_its_message_from_level_8() {
    for (level, bytes, is_kept) in [(7, 100, false), (8, 100, true), (8, 5_000, false)] {
        let mut world = World::at_level(level);
        assert_eq!(world.send(BEGIN), confirmed(1));
        let (finding, message) = ("é".repeat(bytes), Some(vec![1; bytes].into()));
        let result = DrillResult { finding, message, ..drill_result(DrillVerdict::Failed) };
        if !is_kept {
            assert_ne!(world.send(Command::EndDrill(EndDrill { number: 1, result: result.clone() })), confirmed(1));
        }
        let end = EndDrill::new(&world.rows, 1, result).unwrap();
        assert_eq!(world.send(Command::EndDrill(end)), confirmed(1));
        let (_, stored) = rows::drill(&world.rows, 1).unwrap().unwrap().end.unwrap();
        assert_eq!(stored.message.is_some(), is_kept);
    }
}

#[test]
fn backup_copy_is_refused_beyond_the_limit_or_below_its_format_level() {
    for command in samples() {
        assert_eq!(World::new().send(command), rejected(Rejection::LevelTooLow { needs: 3, level: 1 }));
    }
    let mut world = World::with_booking_versions();
    for n in (1..=100).chain([1]) {
        assert_eq!(world.send(note_copy(n, Some("/d"))), confirmed(0));
    }
    assert_eq!(world.send(note_copy(101, Some("/d"))), rejected(Rejection::TooManyCopies));
    assert_eq!(world.send(note_copy(1, None)), confirmed(0));
    assert_eq!(world.send(note_copy(101, Some("/d"))), confirmed(0));
}

fn report_copy(n: u8, event: CopyEvent, is_unattended: bool) -> Command {
    Command::ReportCopy(ReportCopy { copy: CopyId::from_bytes(id(0x1c, n)), event, is_unattended })
}

fn backed_up_event(volume: &str, connection: u64) -> CopyEvent {
    let content = CopyContent { location: "/media/cofre".into(), period: hours(0, 1), bytes: 7, missing_chunks: 0 };
    let (mount_point, volume, folder) = ("/media/cofre".into(), volume.into(), "/".into());
    let medium = CopyMedium {
        kind: CopyKind::Disk,
        mount_point,
        volume,
        folder,
        connection,
        oldest_keys_at: None,
        name: None,
        recovery_key_number: None,
    };
    CopyEvent::BackedUp(content, medium)
}

fn at_level(level: u32) -> World {
    let mut world = crate::ops::upgrade::three_node_world();
    let row = ops::upgrade::LevelRow { level, raised_at: time(world.now), by: person(1), reason: String::new() };
    world.rows.write(&Changes::from([(rows::level_key(), Some(codec::encode_row(&row)))]));
    world
}

#[test]
fn only_an_operator_registers_a_backup_disk_and_must_again_after_a_recovery() {
    let by_hand = report_copy(1, backed_up_event("1f", 1), BY_HAND);
    assert_eq!(at_level(4).send(by_hand.clone()), rejected(Rejection::LevelTooLow { needs: 5, level: 4 }));
    let (mut world, denied) = (at_level(5), rejected(Rejection::Denied));
    assert_eq!(world.send(report_copy(1, backed_up_event("1f", 1), UNATTENDED)), denied);
    assert_eq!(world.send_as(actor_with_role(Role::Node, None), by_hand.clone()), denied);
    assert_eq!(world.send(by_hand.clone()), confirmed(0));
    assert_eq!(world.send(report_copy(1, backed_up_event("1f", 2), UNATTENDED)), confirmed(0));
    assert_eq!(world.send(report_copy(2, backed_up_event("1f", 3), UNATTENDED)), confirmed(0), "a clone");
    assert_eq!(world.send(report_copy(1, backed_up_event("2e", 4), UNATTENDED)), denied);

    let (kept, dropped_voters) = (vec![NodeId(1)], vec![]);
    let recovery = Recovery { incarnation: 2, kept, last_term: 1, last_index: 1, dropped_voters, reason: tag(1) };
    assert_eq!(world.send(Command::NoteRecovery(recovery)), confirmed(2));
    assert_eq!(world.send(report_copy(1, backed_up_event("1f", 2), UNATTENDED)), denied);
    world.send(by_hand);
    assert_eq!(world.send(report_copy(1, backed_up_event("1f", 2), UNATTENDED)), confirmed(0));
}

#[test]
fn successful_backup_clears_the_failure_and_reconnecting_resets_the_time() {
    let mut world = at_level(5);
    let mut send = |event, is_unattended| {
        world.now += HOUR;
        world.send(report_copy(1, event, is_unattended));
        let (_, row) = rows::archive_copies(&world.rows).unwrap().pop().unwrap();
        (row.failure, row.connected_since.map(|since| (world.now - since.millis()) / HOUR), row.plugged_into.is_some())
    };
    assert_eq!(send(backed_up_event("1f", 1), BY_HAND), (None, Some(0), false));
    assert_eq!(send(CopyEvent::Failed(9080), BY_HAND), (Some(9080), Some(1), false));
    assert_eq!(send(backed_up_event("1f", 1), BY_HAND), (None, Some(2), false));
    assert_eq!(send(backed_up_event("1f", 2), BY_HAND), (None, Some(0), false));
    assert_eq!(send(CopyEvent::PluggedIn, UNATTENDED), (None, Some(0), true));
    assert_eq!(send(backed_up_event("1f", 3), UNATTENDED), (None, Some(1), true));
    assert_eq!(send(CopyEvent::Unplugged, UNATTENDED), (None, None, false));
}

fn checked_event(hours_ago: u64, trial: TrialRestoreKey) -> CopyEvent {
    CopyEvent::Checked(CopyCheck {
        oldest_read_age_ms: hours_ago * HOUR as u64,
        trial: Some(trial),
        has_repaired: true,
    })
}

pub(crate) fn copy_check_samples() -> (World, Vec<Command>) {
    let events = [backed_up_event("1f", 1), checked_event(5, TrialRestoreKey::RecoveryKey), CopyEvent::Reconnected];
    (at_level(8), events.map(|event| report_copy(1, event, BY_HAND)).into())
}

#[test]
fn trial_restore_counts_from_level_8_until_the_recovery_key_changes() {
    let (mut world, commands) = copy_check_samples();
    assert_eq!(at_level(7).send(commands[1].clone()), rejected(Rejection::LevelTooLow { needs: 8, level: 7 }));
    let mut send = |event, is_unattended| {
        world.now += HOUR;
        world.send(report_copy(1, event, is_unattended));
        let hours_ago = |at: ClusterTime| (world.now - at.millis()) / HOUR;
        let (_, copy) = rows::archive_copies(&world.rows).unwrap().pop().unwrap();
        let checks = copy.checks?;
        Some((
            hours_ago(checks.read_since),
            checks.trial_restore_at.map(hours_ago),
            checks.recovery_key_trial_at.map(hours_ago),
        ))
    };
    assert_eq!(send(backed_up_event("1f", 1), BY_HAND), None);
    assert_eq!(send(checked_event(0, TrialRestoreKey::RecoveryKey), UNATTENDED), None, "a service has no recovery key");
    assert_eq!(send(checked_event(0, TrialRestoreKey::RecoveryKey), BY_HAND), Some((0, Some(0), Some(0))));
    assert_eq!(send(backed_up_event("1f", 2), UNATTENDED), Some((1, Some(1), Some(1))));
    assert_eq!(send(checked_event(9, TrialRestoreKey::RootKey), UNATTENDED), Some((2, Some(0), Some(2))));
    let CopyEvent::BackedUp(content, medium) = backed_up_event("1f", 3) else { unreachable!() };
    assert_eq!(
        send(CopyEvent::BackedUp(content, CopyMedium { recovery_key_number: Some(2), ..medium }), UNATTENDED),
        Some((3, None, None))
    );
    assert_eq!(rows::archive_copies(&world.rows).unwrap()[0].1.checks.unwrap().repairs, 2);
}

pub(crate) fn copy_report_samples() -> (World, Vec<Command>) {
    let events = [backed_up_event("1f", 1), CopyEvent::Unplugged, CopyEvent::PluggedIn, CopyEvent::Failed(9080)];
    (at_level(5), events.map(|event| report_copy(1, event, BY_HAND)).into())
}

#[test]
fn copy_reports_decode_strictly_and_match_the_golden_file() {
    let (mut world, commands) = copy_report_samples();
    let mut text = golden_text(commands.clone(), Vec::new());
    for command in commands {
        world.send(command);
    }
    print_rows(&mut text, &world, |first| first == prefix::ARCHIVE_COPY);
    assert_eq!(text, include_str!("../../copies.golden"), "the file now:\n{text}");
}

#[test]
fn restored_cluster_starts_with_any_node_id_and_no_old_join_token() {
    let mut world = crate::ops::upgrade::three_node_world();
    // The node ids are one that was removed, one that the previous restore left out, and one that never existed.
    for (node, incarnation) in [3, 1, 9].map(NodeId).into_iter().zip(2..) {
        world.send(Command::CreateJoinToken(CreateJoinToken {
            token: tag(7),
            not_after: time(START + HOUR),
            keyed: true,
            voter: true,
        }));
        let first = FirstRestoredNode {
            node,
            description: node_description("novo"),
            next_node: NodeId(6),
            at: time(world.now),
        };
        let changes = prepare_restore(&world.rows, rows::cluster(&world.rows).unwrap().unwrap(), first).unwrap();
        world.rows.write(&changes);
        let recovery = Recovery {
            incarnation,
            kept: vec![node],
            last_term: 1,
            last_index: 1,
            dropped_voters: vec![],
            reason: tag(1),
        };
        let envelope = Envelope { via: node, ..world.envelope(Command::NoteRecovery(recovery)) };
        assert_eq!(world.apply(&envelope).outcome, confirmed(incarnation));
        let members = layout::effective_roles(&world.rows)
            .unwrap()
            .into_iter()
            .filter(|(_, standing)| *standing != DesiredRole::Removed);
        assert_eq!(members.collect::<Vec<_>>(), [(node, DesiredRole::Voter)]);
        assert_eq!(rows::cluster(&world.rows).unwrap().unwrap().next_node, NodeId(6.max(node.get() + 1)));
        assert_eq!(rows::join_tokens(&world.rows, 10).unwrap(), []);
    }
}

#[test]
fn copies_and_drills_decode_strictly_and_match_the_golden_file() {
    let mut text = golden_text(samples(), REFUSALS.into());
    let mut world = World::with_booking_versions();
    for command in samples() {
        assert!(matches!(world.send(command), Outcome::Confirmed { changed: true, .. }));
    }
    print_rows(&mut text, &world, |first| [prefix::ARCHIVE_COPY, prefix::DRILL].contains(&first));
    assert_eq!(text, include_str!("../../archive.golden"), "the file now:\n{text}");
}
