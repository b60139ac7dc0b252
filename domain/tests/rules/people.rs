//! Who gets access, who signs in, and who opens a chart.

use crate::world::*;
use plantao_domain::agenda::Overlap;
use plantao_domain::command::{AppointmentState, Tag, ViaProgram};
use plantao_domain::outcome::Resource;
use plantao_domain::people::*;
use plantao_domain::*;

pub(crate) fn invite(n: u8, role: Role, units: &[u8]) -> Command {
    Command::InvitePerson(Invite {
        id: person(n),
        role,
        units: units.iter().copied().map(unit).collect(),
        profile: sealed("nome"),
        invitation: tag(n),
        other_roles: None,
    })
}

fn manage(n: u8, change: Change) -> Command {
    Command::ManagePerson(Manage(person(n), change))
}

pub(crate) fn step(n: u8, step: Step) -> Command {
    Command::Authenticate(Authenticate(person(n), step, None))
}

pub(crate) fn enrol(n: u8) -> Command {
    step(n, Step::Enrol { invitation: tag(n), secrets: sealed("hash"), recovery_codes: vec![tag(50)], step: 5 })
}

pub(crate) fn sign_in(n: u8, factor: Factor) -> Command {
    step(n, Step::SignIn { checked: Tag(digest::of_bytes(&sealed("hash").0)), factor, session: tag(60) })
}

fn block(remove: bool) -> Command {
    let block = agenda::Block { id: appointment(99), during: hours(1, 2), reason: sealed("almoço") };
    Command::BlockTime(agenda::BlockTime { resource: Resource::Room(room(1)), block, remove, keep_bookings: None })
}

fn code(outcome: Outcome) -> u32 {
    if let Outcome::Rejected(rejection) = outcome { rejection.code() } else { 0 }
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        invite(1, Role::Manager, &[1]),
        enrol(1),
        sign_in(1, Factor::Code(6)),
        step(1, Step::Fail),
        manage(1, Change::Keep),
        Command::NoteName(NoteName(person(2), sealed("nome"))),
        Command::BreakGlass(BreakGlass(patient(1), sealed("motivo"))),
        Command::ReviewEmergency(ReviewEmergency(time(START), person(9))),
        block(false),
    ]
}

#[test]
fn only_staff_of_the_managers_units_and_the_first_manager_need_no_second_person() {
    let (mut world, manager, operator, node) =
        (World::newest(), signed_in(1, Role::Manager), who(Role::Operator, None), who(Role::Node, None));
    let asserted = Actor { through: Some(ViaProgram { program: person(0), is_asserted: true }), ..manager };
    let table = [
        (operator, invite(1, Role::Manager, &[1]), 0),
        (node, enrol(1), 0),
        (node, enrol(1), 1801),
        (asserted, invite(2, Role::Reception, &[1]), 1001),
        (manager, invite(2, Role::Reception, &[1, 2]), 1001),
        (manager, invite(2, Role::Reception, &[1]), 0),
        (node, enrol(2), 0),
        (signed_in(2, Role::Reception), invite(3, Role::Clinician, &[1]), 1001),
        (manager, invite(3, Role::Dpo, &[1]), 0),
        (manager, manage(3, Change::Confirm), 1802),
        (node, enrol(3), 1801),
        (operator, manage(3, Change::Confirm), 0),
        (node, enrol(3), 0),
        (operator, invite(4, Role::Clinician, &[1]), 0),
        (who(Role::Manager, None), manage(4, Change::Confirm), 1802),
        (manager, invite(5, Role::Operator, &[1]), 0),
        (signed_in(5, Role::Operator), manage(4, Change::Confirm), 1802),
        (node, enrol(4), 1801),
        (manager, manage(2, Change::Reset(tag(2))), 0),
        (node, sign_in(2, Factor::None), 1801),
        (manager, manage(2, Change::End), 0),
        (node, enrol(2), 1801),
        (manager, invite(6, Role::Manager, &[1]), 0),
        (operator, manage(6, Change::Confirm), 0),
        (operator, manage(6, Change::Reset(tag(6))), 0),
        (operator, manage(1, Change::Reset(tag(1))), 0),
        (node, enrol(1), 1801),
    ];
    for (line, (actor, command, expected)) in table.into_iter().enumerate() {
        assert_eq!(code(world.send_as(actor, command)), expected, "line {line}");
    }
    assert_eq!(code(World::with_versions().send(invite(1, Role::Manager, &[]))), 1731);
}

#[test]
fn codes_work_once_and_ten_failures_lock_for_fifteen_minutes() {
    let mut world = World::newest();
    assert_eq!([invite(1, Role::Manager, &[]), enrol(1)].map(|command| code(world.send(command))), [0, 0]);
    let factors = [
        Factor::None,
        Factor::Code(5),
        Factor::Code(6),
        Factor::Code(6),
        Factor::Recovery(tag(50)),
        Factor::Recovery(tag(50)),
        Factor::Session,
    ];
    assert_eq!(factors.map(|factor| code(world.send(sign_in(1, factor)))), [1801, 1801, 0, 1801, 0, 1801, 0]);
    for (failures, minutes, expected) in [(9, 0, 0), (10, 0, 1801), (20, 14, 1801), (0, 1, 0)] {
        (0..failures).for_each(|_| assert_eq!(code(world.send(step(1, Step::Fail))), 1801));
        world.now += minutes * 60_000;
        assert_eq!(code(world.send(sign_in(1, Factor::Session))), expected, "{failures}");
    }
    world.now += 92 * 24 * HOUR;
    let is_due = |world: &World| rows::person(&world.rows, person(1)).unwrap().unwrap().is_review_due(time(world.now));
    assert!(is_due(&world) && code(world.send(manage(1, Change::Keep))) == 0 && !is_due(&world));
    let row = rows::person(&world.rows, person(1)).unwrap().unwrap();
    let after_restore = |at_ms| row.needs_review(time(world.now), Some(time(at_ms)));
    assert!(after_restore(world.now + 1) && !after_restore(world.now - HOUR));
}

#[test]
fn a_restore_revives_no_session_code_or_password() {
    let mut world = World::newest();
    let mut after = |commands: &[Command]| {
        commands.iter().for_each(|command| assert_eq!(code(world.send(command.clone())), 0));
        rows::person(&world.rows, person(1)).unwrap().unwrap()
    };
    let then = after(&[invite(1, Role::Manager, &[]), enrol(1), sign_in(1, Factor::Code(6))]);
    assert_eq!(then.clone().restored(then.clone()), then);
    let used =
        then.clone().restored(after(&[sign_in(1, Factor::Recovery(tag(50))), step(1, Step::SignOut(tag(60)))])).access;
    assert!(used.secrets == then.access.secrets && used.sessions.is_empty() && used.recovery_codes.is_empty());
    assert_eq!(then.clone().restored(after(&[manage(1, Change::Reset(tag(2)))])).access, Default::default());
    assert!(then.restored(after(&[manage(1, Change::End)])).ended_at.is_some());
}

#[test]
fn readers_own_actions_open_no_chart_except_an_emergency() {
    let (mut world, reader, desk) = (World::newest(), signed_in(9, Role::Clinician), who(Role::Reception, None));
    let opens = |world: &World| may_open_chart(&world.rows, &reader, patient(1), time(world.now), 720 * HOUR).unwrap();
    let here = |n, hour| book(n, 1, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse);
    let moved = |n, seen_version, hour| Command::MoveAppointment {
        appointment: appointment(n),
        seen_version,
        slot: slot(1, 1, 1, hours(hour, hour + 1)),
        overlap: Overlap::Refuse,
    };
    let table = [
        (reader, here(1, 1), false),
        (desk, state(1, 1, AppointmentState::Arrived), false),
        (reader, add_record(1, 1, 1), false),
        (desk, here(2, 2_000), false),
        (reader, moved(2, 1, 3), false),
        (desk, here(5, 9), true),
        (desk, moved(5, 1, 3_000), false),
        (reader, moved(5, 2, 9), false),
        (desk, book(3, 1, slot(2, 3, 3, hours(5, 6)), Overlap::Refuse), false),
        (desk, here(4, 7), true),
        (desk, state(4, 1, AppointmentState::Cancelled), false),
        (reader, Command::BreakGlass(BreakGlass(patient(1), sealed("motivo"))), true),
    ];
    for (line, (actor, command, expected)) in table.into_iter().enumerate() {
        assert_eq!((code(world.send_as(actor, command)), opens(&world)), (0, expected), "line {line}");
    }
    world.now += HOUR + 1_000;
    assert!(!opens(&world));
}

#[test]
fn blocks_and_bookings_exclude_each_other() {
    let (mut world, booking) = (World::newest(), book(1, 1, slot(1, 1, 1, hours(1, 2)), Overlap::Refuse));
    assert_eq!(
        [block(false), booking.clone(), block(true), booking, block(false)].map(|command| code(world.send(command))),
        [0, 1204, 0, 0, 1204]
    );
}
