//! Who gets access, who signs in, and who opens a chart.

use crate::world::*;
use plantao_node_rules::clinic::agenda::{MoveAppointment, Overlap};
use plantao_node_rules::clinic::people::*;
use plantao_node_rules::command::{AppointmentState, ViaProgram};
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::*;

pub(crate) fn invite_person(n: u8, role: Role, units: &[u8]) -> Command {
    Command::InvitePerson(InvitePerson {
        id: person(n),
        role,
        units: units.iter().copied().map(unit).collect(),
        profile: sealed("nome"),
        invitation: tag(n),
        other_roles: None,
    })
}

fn manage_person(n: u8, change: AccessChange) -> Command {
    Command::ManagePerson(ManagePerson(person(n), change))
}

pub(crate) fn auth_step(n: u8, step: AuthStep) -> Command {
    Command::Authenticate(Authenticate(person(n), step, None))
}

pub(crate) fn enrol_person(n: u8) -> Command {
    auth_step(
        n,
        AuthStep::Enrol { invitation: tag(n), secrets: sealed("hash"), recovery_codes: vec![tag(50)], step: 5 },
    )
}

pub(crate) fn sign_in(n: u8, factor: SecondFactor) -> Command {
    auth_step(n, AuthStep::SignIn { checked: secrets_digest("hash"), factor, session: tag(60) })
}

fn block_room() -> Command {
    let block = clinic::agenda::Block { id: appointment(99), during: hours(1, 2), reason: sealed("almoço") };
    Command::BlockTime(clinic::agenda::BlockTime {
        resource: Resource::Room(room(1)),
        block,
        remove: false,
        keep_bookings: None,
    })
}

fn error_code(outcome: Outcome) -> u32 {
    if let Outcome::Rejected(rejection) = outcome { rejection.code() } else { 0 }
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        invite_person(1, Role::Manager, &[1]),
        enrol_person(1),
        sign_in(1, SecondFactor::Code(6)),
        auth_step(1, AuthStep::Fail),
        manage_person(1, AccessChange::Keep),
        Command::NoteName(NoteName(person(2), sealed("nome"))),
        Command::BreakGlass(BreakGlass(patient(1), sealed("motivo"))),
        Command::ReviewEmergency(ReviewEmergency(time(START), person(9))),
        block_room(),
    ]
}

#[test]
fn invitation_needs_a_second_person_except_for_own_staff_or_a_first_manager() {
    let (mut world, manager, operator, node) = (
        World::at_level_4(),
        signed_in(1, Role::Manager),
        actor_with_role(Role::Operator, None),
        actor_with_role(Role::Node, None),
    );
    let asserted = Actor { via_program: Some(ViaProgram { program: person(0), is_asserted: true }), ..manager };
    let table = [
        (operator, invite_person(1, Role::Manager, &[1]), 0),
        (node, enrol_person(1), 0),
        (node, enrol_person(1), 1801),
        (asserted, invite_person(2, Role::Reception, &[1]), 1001),
        (manager, invite_person(2, Role::Reception, &[1, 2]), 1001),
        (manager, invite_person(2, Role::Reception, &[1]), 0),
        (node, enrol_person(2), 0),
        (signed_in(2, Role::Reception), invite_person(3, Role::Clinician, &[1]), 1001),
        (manager, invite_person(3, Role::Dpo, &[1]), 0),
        (manager, manage_person(3, AccessChange::Confirm), 1802),
        (node, enrol_person(3), 1801),
        (operator, manage_person(3, AccessChange::Confirm), 0),
        (node, enrol_person(3), 0),
        (operator, invite_person(4, Role::Clinician, &[1]), 0),
        (actor_with_role(Role::Manager, None), manage_person(4, AccessChange::Confirm), 1802),
        (manager, invite_person(5, Role::Operator, &[1]), 0),
        (signed_in(5, Role::Operator), manage_person(4, AccessChange::Confirm), 1802),
        (node, enrol_person(4), 1801),
        (manager, manage_person(2, AccessChange::Reset(tag(2))), 0),
        (node, sign_in(2, SecondFactor::None), 1801),
        (manager, manage_person(2, AccessChange::End), 0),
        (node, enrol_person(2), 1801),
        (manager, invite_person(6, Role::Manager, &[1]), 0),
        (operator, manage_person(6, AccessChange::Confirm), 0),
        (operator, manage_person(6, AccessChange::Reset(tag(6))), 0),
        (operator, manage_person(1, AccessChange::Reset(tag(1))), 0),
        (node, enrol_person(1), 1801),
    ];
    for (line, (actor, command, expected)) in table.into_iter().enumerate() {
        assert_eq!(error_code(world.send_as(actor, command)), expected, "line {line}");
    }
    assert_eq!(error_code(World::with_booking_versions().send(invite_person(1, Role::Manager, &[]))), 1731);
}

#[test]
fn second_factor_codes_work_once_and_ten_failures_lock_the_login() {
    let mut world = World::at_level_4();
    assert_eq!(
        [invite_person(1, Role::Manager, &[]), enrol_person(1)].map(|command| error_code(world.send(command))),
        [0, 0]
    );
    let factors = [
        SecondFactor::None,
        SecondFactor::Code(5),
        SecondFactor::Code(6),
        SecondFactor::Code(6),
        SecondFactor::Recovery(tag(50)),
        SecondFactor::Recovery(tag(50)),
        SecondFactor::Session,
    ];
    assert_eq!(factors.map(|factor| error_code(world.send(sign_in(1, factor)))), [1801, 1801, 0, 1801, 0, 1801, 0]);
    for (failures, minutes, expected) in [(9, 0, 0), (10, 0, 1801), (20, 14, 1801), (0, 1, 0)] {
        (0..failures).for_each(|_| assert_eq!(error_code(world.send(auth_step(1, AuthStep::Fail))), 1801));
        world.now += minutes * 60_000;
        assert_eq!(error_code(world.send(sign_in(1, SecondFactor::Session))), expected, "{failures}");
    }
    world.now += 92 * 24 * HOUR;
    let is_due =
        |world: &World| rows::person(&world.rows, person(1)).unwrap().unwrap().is_quarterly_review_due(time(world.now));
    assert!(is_due(&world) && error_code(world.send(manage_person(1, AccessChange::Keep))) == 0 && !is_due(&world));
    let row = rows::person(&world.rows, person(1)).unwrap().unwrap();
    let after_restore = |at_ms| row.needs_review(time(world.now), Some(time(at_ms)));
    assert!(after_restore(world.now + 1) && !after_restore(world.now - HOUR));
}

#[test]
fn a_restore_revives_no_session_code_or_password() {
    let mut world = World::at_level_4();
    let mut after = |commands: &[Command]| {
        commands.iter().for_each(|command| assert_eq!(error_code(world.send(command.clone())), 0));
        rows::person(&world.rows, person(1)).unwrap().unwrap()
    };
    let then = after(&[invite_person(1, Role::Manager, &[]), enrol_person(1), sign_in(1, SecondFactor::Code(6))]);
    assert_eq!(then.clone().merge_for_restore(then.clone()), then);
    let used = then
        .clone()
        .merge_for_restore(after(&[
            sign_in(1, SecondFactor::Recovery(tag(50))),
            auth_step(1, AuthStep::SignOut(tag(60))),
        ]))
        .access;
    assert!(used.secrets == then.access.secrets && used.sessions.is_empty() && used.recovery_codes.is_empty());
    assert_eq!(
        then.clone().merge_for_restore(after(&[manage_person(1, AccessChange::Reset(tag(2)))])).access,
        Default::default()
    );
    assert!(then.merge_for_restore(after(&[manage_person(1, AccessChange::End)])).ended_at.is_some());
}

#[test]
fn clinicians_own_actions_grant_no_chart_access_except_emergency_access() {
    let (mut world, reader, reception) =
        (World::at_level_4(), signed_in(9, Role::Clinician), actor_with_role(Role::Reception, None));
    let opens = |world: &World| may_open_chart(&world.rows, &reader, patient(1), time(world.now), 720 * HOUR).unwrap();
    let book_at = |n, hour| book(n, 1, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse);
    let moved = |n, seen_version, hour| {
        Command::MoveAppointment(MoveAppointment {
            appointment: appointment(n),
            seen_version,
            slot: slot(1, 1, 1, hours(hour, hour + 1)),
            overlap: Overlap::Refuse,
        })
    };
    let table = [
        (reader, book_at(1, 1), false),
        (reception, change_state(1, 1, AppointmentState::Arrived), false),
        (reader, add_record(1, 1, 1), false),
        (reception, book_at(2, 2_000), false),
        (reader, moved(2, 1, 3), false),
        (reception, book_at(5, 9), true),
        (reception, moved(5, 1, 3_000), false),
        (reader, moved(5, 2, 9), false),
        (reception, book(3, 1, slot(2, 3, 3, hours(5, 6)), Overlap::Refuse), false),
        (reception, book_at(4, 7), true),
        (reception, change_state(4, 1, AppointmentState::Cancelled), false),
        (reader, Command::BreakGlass(BreakGlass(patient(1), sealed("motivo"))), true),
    ];
    for (line, (actor, command, expected)) in table.into_iter().enumerate() {
        assert_eq!((error_code(world.send_as(actor, command)), opens(&world)), (0, expected), "line {line}");
    }
    world.now += HOUR + 1_000;
    assert!(!opens(&world));
}

#[test]
fn blocked_time_and_bookings_cannot_overlap() {
    let (mut world, booking) = (World::at_level_4(), book(1, 1, slot(1, 1, 1, hours(1, 2)), Overlap::Refuse));
    assert_eq!(
        [block_room(), booking.clone(), undo_of(block_room()), booking, block_room()]
            .map(|command| error_code(world.send(command))),
        [0, 1204, 0, 0, 1204]
    );
}
