//! The agenda's features from format level 5 on: corrections, blocks over bookings, and check-ins that open a chart.

use crate::world::*;
use plantao_node_rules::clinic::agenda::{
    AmendAppointment, Block, BlockTime, BookingAmendment, BookingToRestore, MoveAppointment, Overlap, RestoreTarget,
    ReturnAppointments, TextKind,
};
use plantao_node_rules::clinic::people::may_open_chart;
use plantao_node_rules::command::AppointmentState::{Arrived, Cancelled, Closed};
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::*;

fn book_at(n: u8, hour: i64) -> Command {
    book(n, 1, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse)
}

fn amend_booking(seen_version: u32, amendment: BookingAmendment) -> Command {
    Command::AmendAppointment(AmendAppointment { appointment: appointment(1), seen_version, amendment })
}

fn amend_service(seen_version: u32, text: &str) -> Command {
    amend_booking(seen_version, BookingAmendment::Text(sealed(text), TextKind::Service))
}

fn move_to(seen_version: u32, room: u8, hour: i64) -> Command {
    let slot = slot(1, 1, room, hours(hour, hour + 1));
    Command::MoveAppointment(MoveAppointment {
        appointment: appointment(1),
        seen_version,
        slot,
        overlap: Overlap::Refuse,
    })
}

fn restore_version(seen_version: u32, to: u32) -> Command {
    Command::ReturnAppointments(ReturnAppointments {
        restore: RestoreId::from_bytes([u8::try_from(seen_version).unwrap(); 16]),
        unit: unit(1),
        reason: sealed("engano"),
        at: time(START),
        items: vec![BookingToRestore { appointment: appointment(1), seen_version, to: RestoreTarget::Version(to) }],
    })
}

fn block_practitioner(keep_bookings: Option<bool>) -> Command {
    let block = Block { id: appointment(99), during: hours(0, 9), reason: sealed("doente") };
    Command::BlockTime(BlockTime {
        resource: Resource::Practitioner(practitioner(1)),
        block,
        remove: false,
        keep_bookings,
    })
}

fn error_code(outcome: Outcome) -> u32 {
    if let Outcome::Rejected(rejection) = outcome { rejection.code() } else { 0 }
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        book_at(1, 1),
        amend_service(1, "laser"),
        amend_booking(2, BookingAmendment::Confirmed(true)),
        block_practitioner(Some(true)),
    ]
}

#[test]
fn a_lower_level_refuses_corrections_and_blocks_over_bookings() {
    let mut world = World::at_level(4);
    let codes: Vec<u32> = samples().into_iter().map(|command| error_code(world.send(command))).collect();
    assert_eq!(codes, [0, 1731, 1731, 1731]);
}

#[test]
fn booking_service_and_confirmation_are_updated_by_moves_and_restores() {
    let mut world = World::at_level(5);
    // Each command with its code, the version that wrote the service, and the confirmation afterwards.
    let table = [
        (book_at(1, 1), 0, None, false),
        (amend_service(1, "laser"), 0, Some(2), false),
        (amend_service(1, "peeling"), 1203, Some(2), false),
        (amend_booking(2, BookingAmendment::Confirmed(true)), 0, Some(2), true),
        (move_to(3, 2, 1), 0, Some(2), true),
        (move_to(4, 2, 5), 0, Some(2), false),
        (restore_version(5, 4), 0, Some(2), true),
        (restore_version(6, 1), 0, None, false),
        (change_state(1, 7, Cancelled), 0, None, false),
        (amend_booking(8, BookingAmendment::Confirmed(true)), 1209, None, false),
        (amend_service(8, ""), 0, Some(9), false),
    ];
    for (line, (command, expected, service, is_confirmed)) in table.into_iter().enumerate() {
        assert_eq!(error_code(world.send(command)), expected, "line {line}");
        let row = rows::appointment(&world.rows, appointment(1)).unwrap().unwrap();
        assert_eq!(row.corrections[TextKind::Service].as_ref().map(|service| service.version), service, "line {line}");
        assert_eq!(row.confirmed_at.is_some(), is_confirmed, "line {line}");
    }
    for stranger in [actor_with_role(Role::Reception, Some(2)), actor_with_role(Role::Finance, Some(1))] {
        assert_eq!(error_code(world.send_as(stranger, amend_service(9, "laser"))), 1001);
    }
}

#[test]
fn a_block_over_bookings_keeps_them_and_refuses_new_ones() {
    let mut world = World::at_level(5);
    let commands =
        [book_at(1, 1), block_practitioner(None), block_practitioner(Some(true)), book_at(2, 3), move_to(1, 1, 10)];
    assert_eq!(commands.map(|command| error_code(world.send(command))), [0, 1204, 0, 1204, 0]);
}

#[test]
fn clinicians_own_booking_grants_chart_access_only_after_another_persons_check_in() {
    let (mut world, reader, reception) =
        (World::at_level(5), signed_in(9, Role::Clinician), actor_with_role(Role::Reception, None));
    let table = [
        (reader, book_at(1, 1), false),
        (reception, amend_service(1, "laser"), false),
        (reader, change_state(1, 2, Arrived), false),
        (reception, change_state(1, 3, Closed), false),
        (reception, restore_version(4, 3), false),
        (reader, restore_version(5, 1), false),
        (reception, change_state(1, 6, Arrived), true),
        (reader, change_state(1, 7, Closed), true),
        (reception, restore_version(8, 6), false),
        (reader, restore_version(9, 7), false),
        (reader, restore_version(10, 1), false),
        (reader, move_to(11, 1, 2_000), false),
        (reception, change_state(1, 12, Arrived), false),
        (reader, move_to(13, 1, 1), false),
    ];
    for (line, (actor, command, expected)) in table.into_iter().enumerate() {
        assert_eq!(error_code(world.send_as(actor, command)), 0, "line {line}");
        let opens = may_open_chart(&world.rows, &reader, patient(1), time(world.now), 720 * HOUR).unwrap();
        assert_eq!(opens, expected, "line {line}");
    }
}

pub(crate) fn samples_of_level_7() -> Vec<Command> {
    vec![book_at(1, 9), amend_document(1, "new")]
}

fn amend_document(seen_version: u32, text: &str) -> Command {
    amend_booking(seen_version, BookingAmendment::Document(sealed(text), Some(vec![tag(7)])))
}

#[test]
fn corrected_booking_document_is_searchable_and_revertible_from_level_7() {
    assert_eq!(
        crate::security::erasure::clinic_at(6).send(amend_document(1, "new")),
        rejected(Rejection::LevelTooLow { needs: 7, level: 6 })
    );
    let mut world = crate::security::erasure::clinic_at(7);
    for (version, command) in (1..).zip([book_at(1, 9), amend_document(1, "new"), move_to(2, 1, 11)]) {
        assert_eq!(world.send(command), confirmed(version));
    }
    let corrected = |world: &World| rows::appointment(&world.rows, appointment(1)).unwrap().unwrap().document;
    assert_eq!(corrected(&world), Some(rows::Correction { version: 2, text: sealed("new") }));
    assert_eq!(clinic::identifiers::objects_with_token(&world.rows, tag(7)).unwrap(), [*appointment(1).as_bytes()]);
    world.send(restore_version(3, 1));
    assert_eq!(corrected(&world), None);
}

#[test]
fn cancelled_overbooking_returns_only_to_a_free_slot() {
    use plantao_node_rules::command::AppointmentState::{Booked, Cancelled};
    let (mut world, place) = (crate::security::erasure::clinic_at(7), slot(1, 1, 1, hours(9, 10)));
    for command in [book(1, 1, place, encaixe()), change_state(1, 1, Cancelled), book(2, 2, place, Overlap::Refuse)] {
        assert_eq!(error_code(world.send(command)), 0);
    }
    assert_eq!(
        [change_state(1, 2, Booked), change_state(2, 1, Cancelled), change_state(1, 2, Booked)]
            .map(|it| error_code(world.send(it))),
        [1204, 0, 0]
    );
}
