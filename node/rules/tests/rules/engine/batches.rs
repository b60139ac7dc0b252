//! A batch does what its commands would do alone, or nothing at all.

use crate::formats::encoding::{golden_text, print_rows};
use crate::world::*;
use plantao_node_rules::clinic::agenda::Overlap;
use plantao_node_rules::clinic::audit::verify_chain;
use plantao_node_rules::clinic::images::ExpireIntents;
use plantao_node_rules::command::{Batch, BatchGrouping, BatchPart};
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::ops::backup::{EndImageWait, mark_awaiting_image_restore};
use plantao_node_rules::rows::{AuditStart, prefix};
use plantao_node_rules::{rows, *};
use proptest::prelude::*;

fn write_part(command: Command) -> BatchPart {
    BatchPart::Write { role: Role::Clinician, builds_on: None, command: Box::new(command) }
}

fn dependent_write_part(base: u16, command: Command) -> BatchPart {
    BatchPart::Write { role: Role::Clinician, builds_on: Some(base), command: Box::new(command) }
}

fn batch(grouping: BatchGrouping, parts: Vec<BatchPart>) -> Command {
    Command::Batch(Batch { grouping, parts })
}

pub(crate) fn samples() -> Vec<Command> {
    let parts = vec![
        write_part(add_record(1, 1, 1)),
        dependent_write_part(0, grant_consent(1, 1, 1)),
        BatchPart::Refused(Rejection::PatientErased),
    ];
    vec![batch(BatchGrouping::Each, parts), Command::EndImageWait(EndImageWait)]
}

fn part_outcomes(outcome: Outcome) -> Vec<Outcome> {
    let Outcome::Batch(parts) = outcome else { panic!("{outcome:?}") };
    parts.into_iter().map(Outcome::from).collect()
}

/// Verifies the whole audit chain, and returns the audit entries after a log index.
fn audit_trail_after(world: &World, index: u64) -> Vec<clinic::audit::AuditEntry> {
    let entries = rows::audit_entries(&world.rows, AuditStart::Index(0), u64::MAX, 1_000).unwrap();
    let head = rows::audit_head(&world.rows).unwrap();
    assert_eq!(verify_chain(entries.iter().map(|(_, entry)| entry), 0, [0; 32]), Ok((head.sequence, head.digest)));
    entries.into_iter().map(|(_, entry)| entry).filter(|entry| entry.index > index).collect()
}

/// Uses few objects, so that commands often conflict.
fn command_of([kind, n, patient_number, hour]: [u8; 4]) -> Command {
    let (n, patient_number, hour) = (1 + n % 5, 1 + patient_number % 6, i64::from(hour % 4));
    match kind % 5 {
        0 => register_patient(patient_number, 1, vec![tag(100 + n)]),
        1 => book(n, patient_number, slot(1, 1, 1, hours(hour, hour + 1)), Overlap::Refuse),
        2 => change_state(n, 1, command::AppointmentState::Cancelled),
        3 => add_record(n, patient_number, 1),
        _ => grant_consent(n, patient_number, 1),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn batch_equals_separate_commands_or_is_rejected_whole(raws in prop::collection::vec(any::<[u8; 4]>(), 1..12)) {
        let (before, commands) = (World::at_level(5), Vec::from_iter(raws.into_iter().map(command_of)));
        let (mut alone, mut each, mut atomic) = (before.clone(), before.clone(), before.clone());
        alone.now += 1_000;
        let mut expected = Vec::new();
        for command in &commands {
            let envelope = alone.envelope(command.clone());
            expected.push(alone.apply(&envelope).outcome);
        }
        let parts = Vec::from_iter(commands.into_iter().map(write_part));
        let said = |world: &World| {
            let entries = audit_trail_after(world, before.index).into_iter();
            Vec::from_iter(entries.map(|entry| (entry.actor, entry.action, entry.object, entry.version, entry.refusal)))
        };
        prop_assert_eq!(&part_outcomes(each.send(batch(BatchGrouping::Each, parts.clone()))), &expected);
        prop_assert_eq!((each.object_rows(), said(&each)), (alone.object_rows(), said(&alone)));

        let got = part_outcomes(atomic.send(batch(BatchGrouping::AllOrNothing, parts)));
        match expected.iter().position(|outcome| matches!(outcome, Outcome::Rejected(_))) {
            None => prop_assert_eq!((got, atomic.object_rows(), said(&atomic)), (expected, alone.object_rows(), said(&alone))),
            Some(first) => {
                let mut only = vec![rejected(Rejection::BatchBroken); expected.len()];
                only[first] = expected[first].clone();
                prop_assert_eq!((got, atomic.object_rows(), said(&atomic)), (only, before.object_rows(), vec![said(&alone)[first]]));
            }
        }
    }
}

/// Returns the rejection of a record that builds on a repeated registration. Patient 1 exists, so the record was encrypted with a
/// key that the cluster does not keep.
pub(crate) fn batch_broken_rejection() -> Rejection {
    let mut world = World::at_level(5);
    let again = setup_commands().into_iter().find(|command| matches!(command, Command::RegisterPatient(_))).unwrap();
    let parts = vec![write_part(again), dependent_write_part(0, add_record(1, 1, 1)), write_part(add_record(2, 1, 1))];
    let [first, Outcome::Rejected(second), third] = &part_outcomes(world.send(batch(BatchGrouping::Each, parts)))[..]
    else {
        panic!()
    };
    assert_eq!([first, third], [&unchanged(1), &confirmed(1)]);
    assert_eq!(rows::record(&world.rows, record(1)).unwrap(), None);
    second.clone()
}

#[test]
fn batched_write_is_refused_if_the_write_it_depends_on_changed_nothing() {
    assert_eq!(batch_broken_rejection(), Rejection::BatchBroken);
    let parts = vec![
        write_part(register_patient(9, 1, vec![tag(9)])),
        dependent_write_part(0, add_record(1, 9, 1)),
        dependent_write_part(2, grant_consent(1, 9, 1)),
    ];
    let got = part_outcomes(World::at_level(5).send(batch(BatchGrouping::Each, parts)));
    assert_eq!(got, [confirmed(1), confirmed(1), rejected(Rejection::BatchBroken)]);
}

#[test]
fn batch_checks_each_writes_right_and_a_retry_gets_the_same_outcomes() {
    let mut world = World::at_level(5);
    let as_reception =
        |command| BatchPart::Write { role: Role::Reception, builds_on: None, command: Box::new(command) };
    let unknown = Rejection::Unknown { what: ObjectKind::Patient };
    let booking = book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse);
    let parts = vec![as_reception(booking), as_reception(add_record(1, 1, 1)), BatchPart::Refused(unknown.clone())];
    let envelope = world.envelope(batch(BatchGrouping::Each, parts));
    let first = world.apply(&envelope).outcome;
    assert_eq!(part_outcomes(first.clone()), [confirmed(1), rejected(Rejection::Denied), rejected(unknown)]);
    let again = world.apply(&envelope);
    assert_eq!((again.outcome, again.changes.len()), (first, 0));
}

#[test]
fn batched_request_applies_once_and_an_expired_one_stops_the_batch() {
    let mut world = World::at_level(5);
    let booking = |n| book(n, n, slot(1, 1, 1, hours(n.into(), i64::from(n) + 1)), Overlap::Refuse);
    let [early, late, mut expired, last] = [1, 2, 3, 4].map(|n| world.envelope(booking(n)));
    expired.not_after = time(START);
    assert_eq!(world.apply(&early).outcome, confirmed(1));
    let parts = [&early, &late, &expired, &last].map(|envelope| BatchPart::request_from(envelope.clone()));
    let index = world.index;
    let got = part_outcomes(world.send(batch(BatchGrouping::Each, parts.into())));
    assert_eq!(got, [confirmed(1), confirmed(1), rejected(Rejection::Expired), rejected(Rejection::BatchBroken)]);
    let audited = Vec::from_iter(audit_trail_after(&world, index).into_iter().filter_map(|entry| entry.request_id));
    assert_eq!(audited, [late.request_id, expired.request_id]);
    let copy = world.apply(&late);
    assert_eq!((copy.outcome, copy.changes.len()), (confirmed(1), 0));
}

#[test]
fn batch_accepts_only_clinic_commands_and_no_nested_batch() {
    let invalid = rejected(Rejection::Invalid { field: Field::Kind });
    let mut world = World::at_level(5);
    let own = BatchPart::request_from(world.envelope(add_record(1, 1, 1)));
    for (grouping, parts) in [
        (BatchGrouping::Each, Vec::new()),
        (BatchGrouping::Each, vec![write_part(add_record(1, 1, 1)); Batch::PARTS_MAX + 1]),
        (BatchGrouping::Each, vec![write_part(add_record(1, 1, 1)), write_part(Command::ExpireIntents(ExpireIntents))]),
        (BatchGrouping::AllOrNothing, vec![own]),
    ] {
        let before = world.object_rows();
        assert_eq!((world.send(batch(grouping, parts)), world.object_rows()), (invalid.clone(), before));
    }
    let inner = batch(BatchGrouping::Each, vec![write_part(add_record(1, 1, 1))]);
    let imported = inner.clone().wrap_in_import(ImportId::default(), clinic::imports::ImportAction::Write);
    for nested in [batch(BatchGrouping::Each, vec![write_part(inner.clone())]), imported] {
        assert!(codec::decode_envelope(&codec::encode_envelope(&world.envelope(nested))).is_err());
    }
    assert_eq!(World::at_level_4().send(inner), rejected(Rejection::LevelTooLow { needs: 5, level: 4 }));
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn batch_and_image_wait_commands_match_the_golden_file() {
    let mut world = World::at_level(5);
    let own = BatchPart::request_from(world.envelope(add_record(2, 1, 1)));
    let parts = vec![
        write_part(add_record(1, 1, 1)),
        dependent_write_part(0, grant_consent(1, 1, 1)),
        BatchPart::Refused(Rejection::PatientErased),
        own,
    ];
    let commands = vec![batch(BatchGrouping::Each, parts), Command::EndImageWait(EndImageWait)];
    let mut text = golden_text(commands.clone(), vec![Rejection::BatchBroken]);
    let outcome = world.send(commands[0].clone());
    assert_eq!(codec::decode_outcome(&codec::encode_outcome(&outcome)).unwrap(), outcome);
    world.rows.write(&mark_awaiting_image_restore(&world.rows).unwrap());
    print_rows(&mut text, &world, |first| [prefix::OUTCOME, prefix::IMAGE_WAIT].contains(&first));
    assert_eq!(text, include_str!("../../batches.golden"), "the file now:\n{text}");

    assert_eq!(world.send_as(actor_with_role(Role::Manager, None), commands[1].clone()), rejected(Rejection::Denied));
    assert_eq!([(); 2].map(|()| world.send(commands[1].clone())), [confirmed(0), unchanged(0)]);
    assert!(
        !rows::awaits_image_restore(&world.rows).unwrap()
            && mark_awaiting_image_restore(&World::at_level_4().rows).unwrap().is_empty()
    );
}
