//! The reception features that need format level 4.

use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::command::AppointmentState::*;
use plantao_node_rules::model::limits::NO_TOKEN;
use plantao_node_rules::*;

pub(crate) fn samples() -> Vec<Command> {
    let zone = Command::SetUnitZone(clinic::directory::SetUnitZone(unit(1), "America/Manaus".into()));
    vec![register_patient(9, 1, vec![NO_TOKEN]), merge_patients(9, 1), zone]
}

fn error_code(outcome: Outcome) -> u32 {
    if let Outcome::Rejected(rejection) = outcome { rejection.code() } else { 0 }
}

#[test]
fn amending_from_another_unit_and_reverting_a_no_show_need_level_4() {
    for (mut world, expected) in [
        (World::new(), [1001, 1209, 1209]),
        (World::with_booking_versions(), [1001, 1209, 1209]),
        (World::at_level_4(), [0, 1204, 0]),
    ] {
        world.send(register_patient(9, 1, vec![]));
        let amend = Command::AmendPatient(AmendPatient {
            patient: patient(9),
            seen_version: 1,
            tokens: vec![],
            content: sealed("fone"),
            reason: None,
        });
        let amended = world.send_as(actor_with_role(Role::Reception, Some(2)), amend);
        let place = slot(1, 1, 1, hours(1, 2));
        for command in
            [book(1, 1, place, Overlap::Refuse), change_state(1, 1, NoShow), book(2, 2, place, Overlap::Refuse)]
        {
            assert_eq!(error_code(world.send(command)), 0);
        }
        let while_taken = world.send(change_state(1, 2, Booked));
        world.send(change_state(2, 1, Cancelled));
        assert_eq!([amended, while_taken, world.send(change_state(1, 2, Booked))].map(error_code), expected);
    }
}

#[test]
fn merged_registrations_are_one_person_until_they_are_separated() {
    let mut world = World::at_level_4();
    for (n, cpf) in [(6, NO_TOKEN), (7, tag(77)), (8, NO_TOKEN), (9, tag(99))] {
        world.send(register_patient(n, 1, vec![cpf]));
    }
    assert_eq!(error_code(world.send_as(actor_with_role(Role::Clinician, None), merge_patients(8, 7))), 1001);
    assert_eq!([world.send(merge_patients(8, 7)), world.send(merge_patients(8, 7))], [confirmed(0), unchanged(0)]);
    assert_eq!(world.send(merge_patients(9, 8)), rejected(Rejection::NotOnePerson));
    assert_eq!(world.send(merge_patients(7, 6)), rejected(Rejection::NotOnePerson), "an undo would leave 8 with 6");
    assert_eq!(rows::merged_registrations(&world.rows, patient(8)).unwrap(), [patient(7), patient(8)]);
    world.send(book(1, 7, slot(1, 1, 1, hours(1, 2)), Overlap::Refuse));
    let elsewhere = book(2, 8, slot(1, 2, 2, hours(1, 2)), Overlap::Refuse);
    assert_eq!(
        [elsewhere.clone(), undo_of(merge_patients(8, 7)), elsewhere].map(|command| error_code(world.send(command))),
        [1204, 0, 0]
    );
}
