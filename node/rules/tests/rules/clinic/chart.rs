//! Charts from format level 5 on: withdrawn records, one CPF in merged registrations, and the warning after a wrong merge.

use crate::world::*;
use plantao_node_rules::clinic::audit::{NoteReads, ReadNote};
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::clinic::records::AmendRecord;
use plantao_node_rules::model::limits::NO_TOKEN;
use plantao_node_rules::*;

fn withdraw_record(seen_version: u32, reason: &str) -> Command {
    let (reason, content) = (sealed(reason), sealed("document"));
    Command::WithdrawRecord(clinic::records::WithdrawRecord {
        record: record(1),
        seen_version,
        reason,
        content,
        undo: false,
        authored_at: None,
    })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![add_record(1, 1, 1), withdraw_record(1, "wrong patient")]
}

fn error_code(outcome: Outcome) -> u32 {
    if let Outcome::Rejected(rejection) = outcome { rejection.code() } else { 0 }
}

#[test]
fn a_withdrawn_record_is_kept_and_returns_only_on_request() {
    let mut world = World::at_level(5);
    let withdrawn_in = |world: &World| rows::record(&world.rows, record(1)).unwrap().unwrap().withdrawn_in;
    world.send(add_record(1, 1, 1));
    for stranger in [
        actor_with_role(Role::Reception, Some(1)),
        actor_with_role(Role::Manager, None),
        actor_with_role(Role::Clinician, Some(2)),
    ] {
        assert_eq!(world.send_as(stranger, withdraw_record(1, "why")), rejected(Rejection::Denied));
    }
    assert_eq!(world.send(withdraw_record(1, "")), rejected(Rejection::ReasonMissing));
    assert_eq!(world.send(undo_of(withdraw_record(1, "why"))), unchanged(1));
    assert_eq!(world.send(withdraw_record(1, "why")), confirmed(2));
    assert_eq!(world.send(undo_of(withdraw_record(1, "why"))), rejected(Rejection::StaleVersion { current: 2 }));
    let (reason, content) = (sealed("typo"), sealed("corrected"));
    world.send(Command::AmendRecord(AmendRecord {
        record: record(1),
        seen_version: 2,
        reason,
        content,
        authored_at: None,
    }));
    assert_eq!(withdrawn_in(&world), Some(2), "a correction does not bring it back");
    assert_eq!(world.send(undo_of(withdraw_record(3, "right patient"))), confirmed(4));
    assert_eq!(withdrawn_in(&world), None);
    let versions = [1, 2, 3, 4].map(|n| rows::record_version(&world.rows, record(1), n).unwrap().unwrap().withdrawn_in);
    assert_eq!(versions, [None, Some(2), Some(2), None]);

    let mut older = World::at_level(4);
    older.send(add_record(1, 1, 1));
    assert_eq!(older.send(withdraw_record(1, "why")), rejected(Rejection::LevelTooLow { needs: 5, level: 4 }));
}

#[test]
fn only_merged_registrations_may_share_a_cpf() {
    let amend = |n, seen_version, cpf| {
        Command::AmendPatient(AmendPatient {
            patient: patient(n),
            seen_version,
            tokens: vec![cpf],
            content: sealed("who"),
            reason: None,
        })
    };
    let merged_at = |level| {
        let mut world = World::at_level(level);
        for (n, cpf) in [(7, NO_TOKEN), (8, tag(88)), (9, NO_TOKEN)] {
            world.send(register_patient(n, 1, vec![cpf]));
        }
        world.send(merge_patients(8, 7));
        world
    };
    assert_eq!(error_code(merged_at(4).send(amend(7, 1, tag(88)))), 1211);
    let mut world = merged_at(5);
    for (command, expected) in [
        (amend(7, 1, tag(88)), 0),
        (amend(9, 1, tag(88)), 1211),
        (merge_patients(9, 7), 0),
        (undo_of(merge_patients(8, 7)), 1211),
        (amend(7, 2, NO_TOKEN), 0),
        (undo_of(merge_patients(8, 7)), 0),
    ] {
        assert_eq!(error_code(world.send(command.clone())), expected, "{command:?}");
    }
}

#[test]
fn both_charts_warn_of_a_wrong_merge_until_a_professional_reviews_them() {
    let doctor = signed_in(9, Role::Clinician);
    let offline =
        |n: u8, patient_number| (Some(doctor), from_outbox(900 + u64::from(n), add_record(n, patient_number, 1)));
    let (note, separate) = (
        |n, patient_number| (Some(doctor), add_record(n, patient_number, 1)),
        || (None, undo_of(merge_patients(8, 7))),
    );
    let warns_after = |steps: &[(Option<Actor>, Command)]| {
        let mut world = World::at_level(5);
        for command in [register_patient(7, 1, vec![]), register_patient(8, 1, vec![]), add_record(1, 7, 1)] {
            world.send(command);
        }
        world.send(crate::clinic::directory_and_duties::invite_person(9, &[Role::Clinician], &[1]));
        world.send(merge_patients(8, 7));
        let merged_at = time(world.now);
        for (actor, command) in steps {
            let actor = actor.unwrap_or_else(|| entitled_actor(command));
            assert_eq!(error_code(world.send_as(actor, command.clone())), 0, "{command:?}");
        }
        let since = [7, 8].map(|n| clinic::wrong_merge::wrong_merge_since(&world.rows, patient(n)).unwrap());
        assert!(since.iter().flatten().all(|since| *since == merged_at), "{since:?}");
        since.map(|since| since.is_some())
    };
    assert_eq!(warns_after(&[separate()]), [false, false]);
    assert_eq!(warns_after(&[note(2, 7)]), [false, false]);
    assert_eq!(warns_after(&[note(2, 7), separate()]), [true, true]);
    assert_eq!(warns_after(&[(None, add_record(2, 7, 1)), separate()]), [true, true], "a program wrote");
    assert_eq!(warns_after(&[(Some(doctor), withdraw_record(1, "denies it")), separate()]), [true, true]);
    assert_eq!(warns_after(&[note(2, 7), separate(), note(3, 7)]), [false, true]);
    assert_eq!(warns_after(&[note(2, 7), separate(), (None, merge_patients(8, 7))]), [false, false]);
    let named = Actor { via_program: Some(command::ViaProgram { program: person(0), is_asserted: true }), ..doctor };
    let elsewhere = (Some(named), add_record(3, 7, 1));
    assert_eq!(warns_after(&[note(2, 7), separate(), elsewhere]), [true, true], "another program asks for no check");
    assert_eq!(warns_after(&[separate(), note(2, 7)]), [false, false]);
    assert_eq!(warns_after(&[separate(), note(2, 8), offline(3, 7)]), [true, true], "a cut-off unit saw one chart");
    assert_eq!(warns_after(&[note(2, 7), separate(), offline(3, 7)]), [true, true], "and did not see the warning");
}

#[test]
fn long_audit_trail_keeps_the_wrong_merge_warning() {
    let doctor = signed_in(9, Role::Clinician);
    let mut world = World::at_level(5);
    for command in
        [register_patient(7, 1, vec![]), register_patient(8, 1, vec![]), add_record(1, 7, 1), merge_patients(8, 7)]
    {
        world.send(command);
    }
    world.send(crate::clinic::directory_and_duties::invite_person(9, &[Role::Clinician], &[1]));
    world.send_as(doctor, add_record(2, 7, 1));
    world.send(undo_of(merge_patients(8, 7)));
    for sequence in 1..=1_100 {
        let reads = vec![ReadNote { patient: Some(patient(7)), ..read_note(sequence) }];
        assert_eq!(
            error_code(world.send(Command::NoteReads(NoteReads { node: NodeId(1), journal: journal(1), reads }))),
            0
        );
    }
    let warns = |world: &World| {
        [7, 8].map(|n| clinic::wrong_merge::wrong_merge_since(&world.rows, patient(n)).unwrap().is_some())
    };
    assert_eq!(warns(&world), [true, true]);
    assert_eq!(error_code(world.send_as(doctor, add_record(0, 7, 1))), 0);
    assert_eq!(warns(&world), [true, true], "a record of an earlier time may only have been approved");
    world.send_as(doctor, add_record(3, 7, 1));
    assert_eq!(warns(&world), [false, true]);
}

pub(crate) fn tell_apart() -> Command {
    Command::TellApart(clinic::patients::TellApart { pair: [patient(1), patient(2)], undo: false })
}

#[test]
fn registrations_stay_marked_as_distinct_until_an_undo_or_an_erasure() {
    use crate::security::erasure::{clinic_at, erase_up_to_key_destruction, send_all, sweep_until_done};
    assert_eq!(clinic_at(6).send(tell_apart()), rejected(Rejection::LevelTooLow { needs: 7, level: 6 }));
    let others = |world: &World| {
        [1, 2].map(|n| clinic::patients::distinct_registrations(&world.rows, patient(n)).unwrap()).concat()
    };
    let mut world = clinic_at(7);
    send_all(&mut world, [tell_apart(), undo_of(tell_apart())]);
    assert_eq!(others(&world), []);
    send_all(&mut world, [tell_apart()]);
    assert_eq!(others(&world), [patient(2), patient(1)]);
    let number = erase_up_to_key_destruction(&mut world, &[1]);
    sweep_until_done(&mut world, number);
    assert_eq!(others(&world), []);
}
