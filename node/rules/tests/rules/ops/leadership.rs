//! The record of leadership: one row for each term, the reasons of handovers, and the bounds of the policy.

use crate::world::*;
use plantao_node_rules::clinic::audit::{Action, Object};
use plantao_node_rules::model::limits::REASON_BYTES_MAX;
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::ops::leadership::{
    BeginHandover, LEADER_CHANGES_MAX, LeaderChangeCause, LeaderChangeKind, LeaderChangeReport, LeadershipPolicyChange,
    PAUSE_MS_MAX, SCHEDULE_MS_MAX, SCHEDULE_WINDOW_MS, SetLeadershipPolicy,
};
use plantao_node_rules::ops::members::{ChangeMembers, CreateJoinToken, RedeemJoinToken};
use plantao_node_rules::{rows, *};

/// A cluster of node 1 and node 2, both with keys, and node 3 without.
pub(crate) fn two_nodes() -> World {
    with_two_more_nodes(World::new(), None)
}

fn with_two_more_nodes(mut world: World, level: Option<u32>) -> World {
    for (n, keyed) in [(2, true), (3, false)] {
        world.send(Command::CreateJoinToken(CreateJoinToken {
            token: tag(n),
            not_after: time(START + 9 * HOUR),
            keyed,
            voter: true,
        }));
        world.send(Command::RedeemJoinToken(RedeemJoinToken { token: tag(n), node: node_description("novo"), level }));
    }
    world
}

fn leader_change(
    term: u64,
    from: u64,
    to: u64,
    kind: LeaderChangeKind,
    cause: LeaderChangeCause,
) -> LeaderChangeReport {
    let (from, to) = (Some(NodeId(from)), NodeId(to));
    LeaderChangeReport { term, from, to, kind, cause, detected_ms: Some(1_600), gap_ms: Some(2_900) }
}

fn note_leader_change(term: u64, from: u64, to: u64) -> Command {
    Command::NoteLeadership(leader_change(term, from, to, LeaderChangeKind::Automatic, LeaderChangeCause::Silence))
}

fn note_planned_change(term: u64, from: u64, to: u64) -> Command {
    let leadership = leader_change(term, from, to, LeaderChangeKind::Planned, LeaderChangeCause::HandedOver);
    Command::NoteLeadership(LeaderChangeReport { detected_ms: None, ..leadership })
}

fn begin_handover(to: u64, term: u64, cause: LeaderChangeCause) -> Command {
    Command::BeginHandover(BeginHandover { to: NodeId(to), term, cause, reason: "troca de nobreak".into() })
}

fn set_policy(change: LeadershipPolicyChange) -> Command {
    Command::SetLeadershipPolicy(SetLeadershipPolicy { change, reason: "obra".into() })
}

/// Returns one sample of every command. Each succeeds after [`two_nodes`].
pub(crate) fn leadership_samples() -> Vec<Command> {
    let until = time(START + 5 * HOUR);
    let node = NodeId(2);
    vec![
        note_leader_change(2, 1, 2),
        begin_handover(1, 2, LeaderChangeCause::Switchover),
        note_planned_change(3, 2, 1),
        set_policy(LeadershipPolicyChange::Prefer { node: Some(node) }),
        set_policy(LeadershipPolicyChange::Prefer { node: None }),
        set_policy(LeadershipPolicyChange::Prefer { node: Some(NodeId(1)) }),
        set_policy(LeadershipPolicyChange::Pause { until }),
        set_policy(LeadershipPolicyChange::Resume),
        set_policy(LeadershipPolicyChange::Pause { until }),
        set_policy(LeadershipPolicyChange::StartMaintenance { until }),
        set_policy(LeadershipPolicyChange::StopMaintenance),
        set_policy(LeadershipPolicyChange::StartMaintenance { until }),
        set_policy(LeadershipPolicyChange::Drain { node }),
        set_policy(LeadershipPolicyChange::Undrain { node }),
        set_policy(LeadershipPolicyChange::Schedule { at: until, to: Some(node) }),
        set_policy(LeadershipPolicyChange::CancelSchedule),
        set_policy(LeadershipPolicyChange::Schedule { at: until, to: None }),
        set_policy(LeadershipPolicyChange::Drain { node: NodeId(3) }),
        begin_handover(2, 3, LeaderChangeCause::Preferred),
    ]
}

fn start_node_maintenance(node: u64, hours: i64) -> Command {
    set_policy(LeadershipPolicyChange::StartNodeMaintenance { node: NodeId(node), until: time(START + hours * HOUR) })
}

/// Returns the samples of level 8, with the cluster that accepts them.
pub(crate) fn node_maintenance() -> (World, Vec<Command>) {
    (with_two_more_nodes(World::at_level(8), Some(8)), vec![start_node_maintenance(2, 5)])
}

/// Provokes each rejection of the leadership commands, and returns their error codes.
pub(crate) fn refusals() -> Vec<u32> {
    let at = |hours| time(START + hours * HOUR);
    let drain = set_policy(LeadershipPolicyChange::Drain { node: NodeId(2) });
    let schedule = set_policy(LeadershipPolicyChange::Schedule { at: at(5), to: None });
    let mut world = two_nodes();
    for command in [drain, schedule.clone()] {
        assert_eq!(world.send(command), confirmed(0));
    }
    let before = world.object_rows();
    let refused = [
        begin_handover(2, 1, LeaderChangeCause::Switchover),
        set_policy(LeadershipPolicyChange::Pause { until: at(100) }),
        schedule,
        set_policy(LeadershipPolicyChange::Prefer { node: Some(NodeId(3)) }),
    ];
    let codes = refused.map(|command| match world.send(command) {
        Outcome::Rejected(rejection) => rejection.code(),
        other => panic!("not refused: {other:?}"),
    });
    assert_eq!(world.object_rows(), before, "nothing changed");
    let (mut world, _) = node_maintenance();
    world.send(start_node_maintenance(2, 5));
    let Outcome::Rejected(second) = world.send(start_node_maintenance(3, 5)) else { panic!("not refused") };
    codes.into_iter().chain([second.code()]).collect()
}

#[test]
fn one_node_at_a_time_is_under_maintenance_and_is_drained_until_it_ends() {
    let too_low = rejected(Rejection::LevelTooLow { needs: 8, level: 7 });
    assert_eq!(World::at_level(7).send(start_node_maintenance(1, 5)), too_low);
    let (mut world, _) = node_maintenance();
    let (node, switchover) = (NodeId(2), begin_handover(2, 1, LeaderChangeCause::Switchover));
    assert_eq!(world.send(start_node_maintenance(2, 100)), rejected(Rejection::TooFarAhead));
    assert_eq!(world.send(start_node_maintenance(2, 4)), confirmed(0));
    assert_eq!(world.send(start_node_maintenance(2, 5)), confirmed(0), "it is extended");
    assert_eq!(world.send(start_node_maintenance(3, 5)), rejected(Rejection::OtherMaintenance { node }));
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Undrain { node: NodeId(3) })), unchanged(0));
    assert_eq!(world.send(switchover.clone()), rejected(Rejection::Drained { node }));
    assert!(!rows::leadership_policy(&world.rows).unwrap().is_in_maintenance(time(world.now)), "the cluster is not");

    world.now = START + 5 * HOUR;
    assert_eq!(world.send(switchover), confirmed(0), "it ends by itself");
    assert_eq!(world.send(start_node_maintenance(3, 9)), confirmed(0));
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Undrain { node: NodeId(3) })), confirmed(0));
    assert_eq!(world.send(start_node_maintenance(2, 9)), confirmed(0));

    let changes = vec![layout::MemberChange { node, to: layout::DesiredRole::Removed }];
    let removal =
        Command::ChangeMembers(ChangeMembers { changes, version: 0, reason: "obra".into(), allow_fewer_voters: true });
    assert!(matches!(world.send(removal), Outcome::Confirmed { changed: true, .. }));
    assert_eq!(world.send(start_node_maintenance(3, 9)), confirmed(0), "a removed node holds up nobody");
}

#[test]
fn repeated_leader_report_keeps_one_row_per_term() {
    let mut world = two_nodes();
    assert_eq!(world.send(note_leader_change(2, 1, 2)), confirmed(0));
    assert_eq!(world.send(note_leader_change(2, 1, 2)), unchanged(0));
    let invalid = rejected(Rejection::Invalid { field: Field::Node });
    assert_eq!(world.send(note_leader_change(2, 2, 1)), invalid, "a term has one leader");
    let foreign = Envelope { via: NodeId(1), ..world.envelope(note_leader_change(3, 1, 2)) };
    assert_eq!(world.apply(&foreign).outcome, invalid, "a node speaks for itself");
    let operator = world.send_as(actor_with_role(Role::Operator, None), note_leader_change(3, 1, 2));
    assert_eq!(operator, rejected(Rejection::Denied));
    assert_eq!(world.send(note_leader_change(5, 2, 1)), confirmed(0));
    // A leader that was cut off may report its term after later leaders have reported theirs.
    assert_eq!(world.send(note_leader_change(4, 1, 2)), confirmed(0));
    let terms: Vec<u64> = rows::leader_changes(&world.rows, 9).unwrap().iter().map(|row| row.report.term).collect();
    assert_eq!(terms, [5, 4, 2]);
    assert_eq!(rows::leader_changes(&world.rows, 1).unwrap().len(), 1);
}

#[test]
fn only_the_newest_leader_changes_are_kept() {
    let mut world = two_nodes();
    let max = LEADER_CHANGES_MAX as u64;
    for term in 0..max {
        world.send(note_leader_change(10 + term, 1, 2));
    }
    assert_eq!(world.send(note_leader_change(9, 1, 2)), unchanged(0), "older than all that are kept");
    assert_eq!(rows::leader_change(&world.rows, 9).unwrap(), None);
    assert_eq!(world.send(note_leader_change(10 + max, 1, 2)), confirmed(0));
    let kept = rows::leader_changes(&world.rows, usize::MAX).unwrap();
    assert_eq!((kept.len(), kept[0].report.term), (LEADER_CHANGES_MAX, 10 + max));
    assert_eq!(rows::leader_change(&world.rows, 10).unwrap(), None, "the oldest went");
}

#[test]
fn handover_reason_is_recorded_only_for_the_change_that_it_announced() {
    let mut world = two_nodes();
    assert_eq!(world.send(begin_handover(2, 4, LeaderChangeCause::Switchover)), confirmed(0));
    assert_eq!(world.send(note_planned_change(5, 1, 2)), confirmed(0));
    let row = rows::leader_change(&world.rows, 5).unwrap().unwrap();
    assert_eq!((row.report.cause, row.reason.as_str()), (LeaderChangeCause::Switchover, "troca de nobreak"));
    assert_eq!(row.by, Some(actor(1)));
    assert_eq!(rows::handover(&world.rows).unwrap(), None, "it is done");

    // The leader died before it could hand over, and the same node was elected: that was no switchover.
    world.send(begin_handover(1, 5, LeaderChangeCause::Switchover));
    world.send(note_leader_change(6, 2, 1));
    let row = rows::leader_change(&world.rows, 6).unwrap().unwrap();
    assert_eq!((row.report.cause, row.reason.as_str(), row.by), (LeaderChangeCause::Silence, "", None));
    assert_eq!(rows::handover(&world.rows).unwrap(), None, "it means nobody any more");

    // A handover that is announced in this very term is meant for the next leader.
    world.send(begin_handover(2, 8, LeaderChangeCause::Failback));
    world.send(note_planned_change(8, 1, 2));
    assert_eq!(rows::leader_change(&world.rows, 8).unwrap().unwrap().report.cause, LeaderChangeCause::HandedOver);
    assert!(rows::handover(&world.rows).unwrap().is_some());
}

#[test]
fn audit_trail_records_who_requested_a_handover() {
    let mut world = two_nodes();
    let envelope = world.envelope(begin_handover(2, 1, LeaderChangeCause::Switchover));
    let [entry] = &world.apply(&envelope).audit[..] else { panic!("one entry") };
    assert_eq!((entry.action, entry.object, entry.actor), (Action::Move, Object::Node(NodeId(2)), envelope.actor));
    let manager =
        world.send_as(actor_with_role(Role::Manager, Some(1)), begin_handover(2, 1, LeaderChangeCause::Switchover));
    assert_eq!(manager, rejected(Rejection::Denied));
}

#[test]
fn handover_to_a_drained_or_unknown_node_is_refused() {
    let mut world = two_nodes();
    let unknown = rejected(Rejection::Unknown { what: ObjectKind::Node });
    let at = time(START + 5 * HOUR);
    for command in [
        begin_handover(9, 1, LeaderChangeCause::Switchover),
        set_policy(LeadershipPolicyChange::Prefer { node: Some(NodeId(9)) }),
        set_policy(LeadershipPolicyChange::Drain { node: NodeId(9) }),
        set_policy(LeadershipPolicyChange::Schedule { at, to: Some(NodeId(9)) }),
    ] {
        assert_eq!(world.send(command), unknown);
    }
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Drain { node: NodeId(2) })), confirmed(0));
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Drain { node: NodeId(2) })), unchanged(0));
    let drained = rejected(Rejection::Drained { node: NodeId(2) });
    for command in [
        begin_handover(2, 1, LeaderChangeCause::Switchover),
        set_policy(LeadershipPolicyChange::Prefer { node: Some(NodeId(2)) }),
        set_policy(LeadershipPolicyChange::Schedule { at, to: Some(NodeId(2)) }),
    ] {
        assert_eq!(world.send(command), drained);
    }
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Undrain { node: NodeId(2) })), confirmed(0));
    assert_eq!(world.send(begin_handover(2, 1, LeaderChangeCause::Switchover)), confirmed(0));
    let keyless = rejected(Rejection::Keyless { node: NodeId(3) });
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Prefer { node: Some(NodeId(3)) })), keyless);
}

#[test]
fn pause_expires_and_only_one_switchover_can_be_scheduled() {
    let mut world = two_nodes();
    let refused = rejected(Rejection::TooFarAhead);
    // The next command is applied a second after `now`.
    let ahead = |world: &World, ms: i64| time(world.now + 1000 + ms);
    for (ms, outcome) in [(0, &refused), (-1, &refused), (PAUSE_MS_MAX + 1, &refused)] {
        let until = ahead(&world, ms);
        assert_eq!(&world.send(set_policy(LeadershipPolicyChange::Pause { until })), outcome, "{ms}");
        let until = ahead(&world, ms);
        assert_eq!(&world.send(set_policy(LeadershipPolicyChange::StartMaintenance { until })), outcome, "{ms}");
    }
    let until = ahead(&world, PAUSE_MS_MAX);
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Pause { until })), confirmed(0));
    let policy = rows::leadership_policy(&world.rows).unwrap();
    assert!(policy.is_paused(time(until.millis() - 1)) && !policy.is_paused(until), "it ends by itself");
    assert!(!policy.is_in_maintenance(time(START)));

    let at = ahead(&world, SCHEDULE_MS_MAX + 1);
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Schedule { at, to: None })), refused);
    let at = ahead(&world, HOUR);
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::Schedule { at, to: None })), confirmed(0));
    let other = set_policy(LeadershipPolicyChange::Schedule { at: ahead(&world, 2 * HOUR), to: Some(NodeId(2)) });
    assert_eq!(world.send(other.clone()), rejected(Rejection::AlreadyScheduled));
    let schedule = rows::leadership_policy(&world.rows).unwrap().schedule.unwrap();
    assert!(!schedule.is_due(time(at.millis() - 1)) && schedule.is_due(at));
    assert!(schedule.is_due(time(at.millis() + SCHEDULE_WINDOW_MS)));
    assert!(!schedule.is_due(time(at.millis() + SCHEDULE_WINDOW_MS + 1)), "missed");
    world.now = at.millis() + SCHEDULE_WINDOW_MS;
    assert_eq!(
        world.send(set_policy(LeadershipPolicyChange::Schedule { at: ahead(&world, HOUR), to: None })),
        confirmed(0)
    );
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::CancelSchedule)), confirmed(0));
    assert_eq!(world.send(set_policy(LeadershipPolicyChange::CancelSchedule)), unchanged(0));
}

#[test]
fn a_scheduled_switchover_happens_once() {
    let mut world = two_nodes();
    let at = time(world.now + HOUR);
    world.send(set_policy(LeadershipPolicyChange::Schedule { at, to: Some(NodeId(2)) }));
    world.send(note_leader_change(2, 1, 2));
    assert!(rows::leadership_policy(&world.rows).unwrap().schedule.is_some(), "an election is not what was scheduled");
    world.now = at.millis();
    world.send(begin_handover(2, 2, LeaderChangeCause::Scheduled));
    world.send(note_planned_change(3, 1, 2));
    assert_eq!(rows::leadership_policy(&world.rows).unwrap().schedule, None);
    assert_eq!(rows::leader_change(&world.rows, 3).unwrap().unwrap().report.cause, LeaderChangeCause::Scheduled);
}

#[test]
fn handover_reasons_are_limited_in_length_and_characters() {
    let mut world = two_nodes();
    let with = |reason: &str| {
        Command::BeginHandover(BeginHandover {
            to: NodeId(2),
            term: 1,
            cause: LeaderChangeCause::Switchover,
            reason: reason.into(),
        })
    };
    let invalid = rejected(Rejection::Invalid { field: Field::Reason });
    for bad in ["a\nb", "\u{1b}[2J", &"r".repeat(REASON_BYTES_MAX + 1)] {
        assert_eq!(world.send(with(bad)), invalid, "{bad:?}");
        let policy = Command::SetLeadershipPolicy(SetLeadershipPolicy {
            change: LeadershipPolicyChange::Resume,
            reason: bad.into(),
        });
        assert_eq!(world.send(policy), invalid, "{bad:?}");
    }
    assert_eq!(world.send(with(&"r".repeat(REASON_BYTES_MAX))), confirmed(0));
    assert_eq!(world.send(with("")), confirmed(0));
}
