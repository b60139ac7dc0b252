//! The erasure list: how a restore applies it, and how a running cluster treats a list that it cannot verify.

use super::*;
use plantao_node_rules::clinic::consents::NoteObjection;
use std::collections::BTreeMap;

const VERIFIED: bool = true;
const UNVERIFIED: bool = false;

fn erasure_list(patients: &[u8]) -> BTreeMap<KeyId, ClusterTime> {
    patients.iter().map(|n| (key(*n), time(START))).collect()
}

fn load_erasure_list(world: &World, patients: &[u8], is_verified: bool) -> Command {
    Command::LoadErasureList(LoadErasureList {
        entries: resolve_list_entries(&world.rows, &erasure_list(patients)).unwrap(),
        is_verified,
    })
}

fn is_hidden(world: &World, n: u8) -> bool {
    rows::is_patient_hidden(&world.rows, patient(n)).unwrap()
}

/// Simulates a restore to the rows of `then`, from an archive whose newest rows are those of `newest`.
fn restore_world(then: &World, newest: &World) -> (World, u64) {
    let (mut world, at) = (World { rows: then.rows.clone(), ..newest.clone() }, time(newest.now));
    world.rows.write(&carry_over_privacy_rows(&world.rows, &newest.rows, at).unwrap());
    let list = rows::erasure_list(&newest.rows).unwrap().into_iter().collect();
    let (changes, erased) = erase_listed_patients(&world.rows, &list).unwrap();
    world.rows.write(&changes);
    world.rows.write(&cancel_undecided_erasures(&world.rows, at).unwrap());
    (world, erased)
}

#[test]
fn erasure_tokens_outlast_the_sweep_and_a_restore_to_an_earlier_time() {
    assert_eq!(clinic_at(6).send(note_tokens(1)), rejected(Rejection::LevelTooLow { needs: 7, level: 6 }));
    let mut world = clinic_at(7);
    let number = begin_erasure(&mut world, &[1], ErasureReason::Request);
    finish_wait(&mut world);
    let listed = NoteErasureTokens { patient: patient(1), tokens: vec![tag(2)], is_listed: true };
    assert_eq!(world.send_as(officer(), Command::NoteErasureTokens(listed)), confirmed(0));
    send_all(&mut world, [note_tokens(1), erase_patients(number)]);
    sweep_until_done(&mut world, number);
    for mut then in [clinic_at(6), clinic_at(7)] {
        then.rows.write(&carry_over_privacy_rows(&then.rows, &world.rows, time(START)).unwrap());
        assert_eq!(patients_with_erasure_token(&then.rows, tag(1)).unwrap(), [patient(1)]);
    }
}

#[test]
fn a_restore_to_any_step_of_an_erasure_revives_nobody() {
    let mut world = clinic();
    let mut moments = vec![(world.clone(), 0)];
    send_all(&mut world, [register_patient(5, 1, vec![tag(5)]), grant_consent(5, 5, 1)]);
    moments.push((world.clone(), 1));
    let number = begin_erasure(&mut world, &[5], ErasureReason::Request);
    moments.push((world.clone(), 1));
    finish_wait(&mut world);
    send_all(&mut world, [erase_patients(number)]);
    moments.push((world.clone(), 0));
    sweep_until_done(&mut world, number);
    moments.push((world.clone(), 0));
    for (nth, (then, count)) in moments.iter().enumerate() {
        let (mut after, erased) = restore_world(then, &world);
        assert_eq!((erased, has_key(&after.rows, 5)), (*count, false), "moment {nth}");
        assert_eq!(rows::consent(&after.rows, consent(5)).unwrap(), None, "moment {nth}");
        assert_eq!(rows::patient_version(&after.rows, patient(5), 1).unwrap(), None, "moment {nth}");
        assert_eq!(rows::erasure_list(&after.rows).unwrap(), rows::erasure_list(&world.rows).unwrap());
        assert_eq!(rows::privacy_head(&after.rows).unwrap(), rows::privacy_head(&world.rows).unwrap());
        assert_eq!(after.send(register_patient(5, 1, vec![tag(5)])), rejected(Rejection::PatientErased));
    }
}

#[test]
fn restore_cancels_waiting_erasures_and_keeps_later_holds_and_retention_periods() {
    let mut world = clinic();
    let number = begin_erasure(&mut world, &[4], ErasureReason::Request);
    let then = world.clone();
    send_all(
        &mut world,
        [set_hold(3), register_patient(5, 1, vec![]), set_hold(5), Command::SetRetention(SetRetention(30))],
    );
    let (after, _) = restore_world(&then, &world);
    assert_eq!(cancellation_cause(&after, number), Some(CancellationCause::Restore));
    assert_eq!([3, 5].map(|n| rows::legal_hold(&after.rows, patient(n)).unwrap().is_some()), [true, false]);
    assert_eq!(rows::privacy_head(&after.rows).unwrap().chart_years(), 30);
    assert!(carry_over_privacy_rows(&clinic().rows, &clinic().rows, time(START)).unwrap().is_empty());
}

#[test]
fn restore_records_the_servers_and_copies_that_it_leaves_behind() {
    let left = |world: &World| -> Vec<String> {
        let mut places = Vec::from_iter(
            rows::forgotten_copies(&world.rows).unwrap().into_iter().map(|(_, row)| row.content.location),
        );
        places.sort();
        places
    };
    let (mut then, mut world) = (clinic(), clinic());
    let node_key = [&[rows::prefix::NODE][..], &4_u64.to_be_bytes()].concat();
    then.rows.write(&Changes::from_iter([(node_key, None)]));
    send_all(&mut world, [note_copy(IN_USE)]);
    let (mut after, _) = restore_world(&then, &world);
    assert_eq!((left(&after).len(), left(&after)[0].as_str()), (2, "/d"), "the later disk and the later computer");
    after.rows.write(&record_replaced_server(&after.rows, NodeId(1), time(after.now)).unwrap());
    assert_eq!(left(&after).len(), 3, "and the computer that had the number");
}

#[test]
fn restore_keeps_a_forgotten_copy_out_of_use_and_an_objection_in_force() {
    let mut then = clinic();
    send_all(&mut then, [note_copy(IN_USE)]);
    let mut world = then.clone();
    let objection = NoteObjection { patient: patient(1), unit: unit(1) };
    send_all(&mut world, [note_copy(RETIRED), Command::NoteObjection(objection)]);
    let (mut after, _) = restore_world(&then, &world);
    after.rows.write(&ops::backup::carry_over_backup_rows(&then.rows, &world.rows).unwrap());
    assert!(rows::archive_copies(&after.rows).unwrap().is_empty());
    assert_eq!(rows::forgotten_copies(&after.rows).unwrap().len(), 1);
    assert_eq!(after.send(Command::NoteObjection(NoteObjection { patient: patient(1), unit: unit(1) })), unchanged(1));
}

#[test]
fn restore_separates_an_erased_registration_from_its_merged_ones() {
    let mut world = World::at_level_4();
    send_all(&mut world, [register_patient(5, 1, vec![]), merge_patients(5, 4), add_record(1, 5, 1)]);
    let (changes, ..) = erase_listed_patients(&world.rows, &erasure_list(&[4])).unwrap();
    world.rows.write(&changes);
    assert_eq!(rows::merged_registrations(&world.rows, patient(5)).unwrap(), [patient(5)]);
    assert!(has_key(&world.rows, 5) && rows::record(&world.rows, record(1)).unwrap().is_some());
    assert_eq!(ops::upgrade::level(&world.rows).unwrap(), 5, "an older program could not read the stub");
}

#[test]
fn verified_erasure_list_erases_only_its_patients_at_once() {
    let mut world = clinic();
    let wrong = ErasureListEntry { key: key(88), at: time(START), patient: Some(patient(3)) };
    let wrong = Command::LoadErasureList(LoadErasureList { entries: vec![wrong], is_verified: true });
    assert_eq!(world.send(wrong), confirmed(0));
    let command = load_erasure_list(&world, &[4, 99], VERIFIED);
    assert_eq!(world.send_as(manager(), command.clone()), rejected(Rejection::Denied));
    assert_eq!([command.clone(), command].map(|command| world.send(command)), [confirmed(1), confirmed(0)]);
    assert_eq!([3, 4].map(|n| has_key(&world.rows, n)), [true, false]);
    assert_eq!(rows::privacy_head(&world.rows).unwrap().list_length, 3);
}

#[test]
fn verified_list_cancels_an_unverified_erasure_of_the_same_patients() {
    let mut world = clinic();
    assert_eq!(world.send(load_erasure_list(&world, &[3, 4], UNVERIFIED)), confirmed(1));
    assert_eq!(world.send(load_erasure_list(&world, &[4], VERIFIED)), confirmed(2));
    assert_eq!((erasure_stage(&world, 1), is_hidden(&world, 3)), (ErasureProgress::Requested, true));
    assert_eq!(world.send(load_erasure_list(&world, &[3], VERIFIED)), confirmed(3));
    assert_eq!(cancellation_cause(&world, 1), Some(CancellationCause::PatientChanged));
}

#[test]
fn unverified_erasure_list_hides_its_patients_until_two_people_decide() {
    let mut doubted = clinic();
    let (changes, hidden) = hide_listed_patients(&doubted.rows, &erasure_list(&[4, 99]), time(START)).unwrap();
    doubted.rows.write(&changes);
    assert_eq!((hidden, is_hidden(&doubted, 4), has_key(&doubted.rows, 4)), (1, true, true));
    assert_eq!(doubted.send(load_erasure_list(&doubted, &[4], UNVERIFIED)), confirmed(0), "it is hidden already");
    assert_eq!(rows::erasure_list(&doubted.rows).unwrap(), []);

    let mut world = doubted.clone();
    assert_eq!(world.send(confirm_erasure(1)), rejected(Rejection::NeedsSecondPerson), "the officer comes first");
    world.send_as(officer(), confirm_erasure(1));
    send_all(&mut world, [confirm_erasure(1), add_record(1, 4, 1)]);
    assert_eq!(
        (erasure_stage(&world, 1), is_hidden(&world, 4)),
        (ErasureProgress::Requested, true),
        "a change brings nobody back"
    );
    world.send_as(officer(), confirm_erasure(1));
    send_all(&mut world, [confirm_erasure(1)]);
    finish_wait(&mut world);
    send_all(&mut world, [erase_patients(1)]);
    assert!(!has_key(&world.rows, 4) && !is_hidden(&world, 4));

    let mut world = doubted;
    assert_eq!(
        world.send_as(actor_with_role(Role::Operator, None), cancel_erasure(1)),
        rejected(Rejection::NeedsOwnSession)
    );
    world.send_as(officer(), cancel_erasure(1));
    assert_eq!(world.send_as(officer(), cancel_erasure(1)), rejected(Rejection::NeedsSecondPerson));
    world.send_as(officer(), confirm_erasure(1));
    send_all(&mut world, [cancel_erasure(1)]);
    assert!(is_hidden(&world, 4), "the officer had changed their mind");
    world.send_as(officer(), cancel_erasure(1));
    assert!(!is_hidden(&world, 4) && has_key(&world.rows, 4));
}

#[test]
fn refused_erasure_leaves_a_patient_of_an_unverified_erasure_list_hidden() {
    let mut world = clinic();
    send_all(&mut world, [request_erasure(&[4], ErasureReason::Request)]);
    assert_eq!(world.send(load_erasure_list(&world, &[4], UNVERIFIED)), confirmed(2));
    assert_eq!(world.send(confirm_erasure(1)), rejected(Rejection::WrongStage));
    assert!(is_hidden(&world, 4));
}

#[test]
fn signed_erasure_list_spares_data_written_after_the_restore() {
    let mut world = clinic();
    send_all(&mut world, [register_patient(5, 1, vec![tag(5)])]);
    let reason = tag(9);
    let recovery = recovery::Recovery {
        incarnation: 2,
        kept: vec![NodeId(1)],
        last_term: 1,
        last_index: 1,
        dropped_voters: vec![],
        reason,
    };
    send_all(&mut world, [Command::NoteRecovery(recovery)]);
    world.now += 1_000;
    send_all(&mut world, [set_hold(4), grant_consent(5, 5, 1)]);
    for changed in [4, 5] {
        let command = load_erasure_list(&world, &[3, changed], VERIFIED);
        assert_eq!(world.send(command), rejected(Rejection::WrongStage), "{changed}");
    }
    let command = load_erasure_list(&world, &[3], VERIFIED);
    send_all(&mut world, [command]);
    assert_eq!([3, 4, 5].map(|n| has_key(&world.rows, n)), [false, true, true]);
}

#[test]
fn restore_records_its_source_backup_disk_if_the_restored_rows_omit_it() {
    let (mut world, disk) = (clinic(), CopyId::from_bytes([7; 16]));
    for _ in 0..2 {
        world.rows.write(
            &security::privacy::record_restore_source(&world.rows, disk, "/media/G".to_owned(), time(START)).unwrap(),
        );
    }
    let listed = rows::forgotten_copies(&world.rows).unwrap();
    assert_eq!(Vec::from_iter(listed.iter().map(|(id, row)| (*id, &*row.content.location))), [(disk, "/media/G")]);
}
