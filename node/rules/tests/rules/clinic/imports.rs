//! Imports: the rows that their writes leave, and what their undo reverts.

use crate::clinic::documents::world_with_stores;
use crate::security::erasure::send_all;
use crate::world::*;
use plantao_node_rules::clinic::agenda::{
    Block, BlockTime, BookingTexts, Overlap, PutAppointment, ReturnAppointments, Slot, TextKind, overlapping_blocks,
};
use plantao_node_rules::clinic::consents::{NoteObjection, RevokeConsent};
use plantao_node_rules::clinic::images::AbandonUpload;
use plantao_node_rules::clinic::imports::{
    BeginUndo, ImportAction, ImportSubject, NoteImport, NoteLabel, UndoAction, UndoPlanner, UndoSkipReason,
    WithdrawPatient, current_import_subject, label_registrations, version_and_mark,
};
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::clinic::records::AmendRecord;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::command::AppointmentState::{Arrived, Booked, Cancelled, Closed, NoShow};
use plantao_node_rules::model::outcome::{Field, ObjectKind, Resource};
use plantao_node_rules::rows::{AgendaFilter, AgendaOwner};
use plantao_node_rules::*;
use proptest::prelude::*;

pub(crate) const REFUSALS: [Rejection; 3] =
    [Rejection::PatientWithdrawn, Rejection::ImportClosed, Rejection::Superseded];

const DAY: i64 = 24 * HOUR;

pub(crate) fn import_id(n: u8) -> ImportId {
    ImportId::from_bytes(id(17, n))
}

pub(crate) fn import_note(n: u8) -> NoteImport {
    let (import, source) = (import_id(n), "antigo".to_owned());
    NoteImport { import, source, is_update: true, exported_at: None, every_ms: None, is_finished: false, problems: 0 }
}

fn in_import(n: u8, command: Command) -> Command {
    command.wrap_if_import_write(Some(import_id(n)))
}

fn put_appointment(n: u8, seen_version: u32, slot: Slot, state: AppointmentState) -> PutAppointment {
    PutAppointment {
        appointment: appointment(n),
        seen_version,
        patient: patient(n),
        slot,
        state,
        is_confirmed: false,
        texts: BookingTexts::default(),
        overlap: Overlap::Refuse,
        content: sealed("document"),
        tokens: None,
        document: None,
    }
}

/// Booking `n` belongs to patient `n`.
fn put_booking(n: u8, seen_version: u32, hour: i64, state: AppointmentState) -> Command {
    Command::PutAppointment(put_appointment(n, seen_version, slot_at(hour), state))
}

fn slot_at(hour: i64) -> Slot {
    slot(1, 1, 1, hours(hour, hour + 1))
}

fn amend_record(n: u8, seen_version: u32) -> Command {
    Command::AmendRecord(AmendRecord {
        record: record(n),
        seen_version,
        reason: sealed("why"),
        content: sealed("new"),
        authored_at: None,
    })
}

fn withdraw_record(record: RecordId, seen_version: u32) -> Command {
    let (reason, content) = (sealed("why"), sealed("same"));
    Command::WithdrawRecord(clinic::records::WithdrawRecord {
        record,
        seen_version,
        reason,
        content,
        undo: false,
        authored_at: None,
    })
}

fn amend_patient(patient: PatientId, seen_version: u32, tokens: Vec<command::Tag>) -> Command {
    Command::AmendPatient(AmendPatient { patient, seen_version, tokens, content: sealed("new"), reason: None })
}

fn revoke_consent(consent: ConsentId, seen_version: u32) -> Command {
    Command::RevokeConsent(RevokeConsent { consent, seen_version, reason: sealed("") })
}

fn block_room(hour: i64) -> Command {
    let block = Block { id: appointment(90), during: hours(hour, hour + 1), reason: sealed("holiday") };
    Command::BlockTime(BlockTime { resource: Resource::Room(room(1)), block, remove: false, keep_bookings: None })
}

/// Imports 1 to 3 are announced.
fn world_with_imports() -> World {
    let mut world = world_with_stores();
    send_all(&mut world, [1, 2, 3].map(|n| Command::NoteImport(import_note(n))));
    world
}

/// Returns the command that a node would send to carry out this `UndoAction`.
fn command_for(world: &World, undo_action: UndoAction) -> Option<Command> {
    Some(match undo_action {
        UndoAction::Nothing | UndoAction::Leave(_) | UndoAction::AbandonUpload(_) => return None,
        UndoAction::WithdrawFile(image) => {
            Command::WithdrawFile(clinic::images::WithdrawFile { image, reason: Some(sealed("why")) })
        }
        UndoAction::ReturnBookings { unit, items } => Command::ReturnAppointments(ReturnAppointments {
            restore: restore(1),
            unit,
            reason: sealed("why"),
            at: time(START),
            items,
        }),
        UndoAction::Block(blocking) => Command::BlockTime(blocking),
        UndoAction::WithdrawRecord { id, seen } => withdraw_record(id, seen),
        UndoAction::RestoreRecord { id, seen, to, .. } => {
            let is_withdrawn =
                |version| rows::record_version(&world.rows, id, version).unwrap().unwrap().withdrawn_in.is_some();
            if is_withdrawn(seen) == is_withdrawn(to) {
                Command::AmendRecord(AmendRecord {
                    record: id,
                    seen_version: seen,
                    reason: sealed("why"),
                    content: sealed("old"),
                    authored_at: None,
                })
            } else {
                if is_withdrawn(seen) { undo_of(withdraw_record(id, seen)) } else { withdraw_record(id, seen) }
            }
        }
        UndoAction::RevokeConsent { id, seen } => revoke_consent(id, seen),
        UndoAction::Separate(merge) => Command::MergePatients(merge),
        UndoAction::WithdrawPatient(id) => Command::WithdrawPatient(WithdrawPatient(id)),
        UndoAction::RestorePatient { id, seen, to } => {
            amend_patient(id, seen, rows::patient_version(&world.rows, id, to).unwrap().unwrap().tokens)
        }
    })
}

/// Undoes an import, asserts that the result matches the dry run, and returns the objects that stay.
#[track_caller]
fn undo_as_planned(world: &mut World, n: u8) -> Vec<(ImportSubject, UndoSkipReason)> {
    let [foreseen, stays] = dry_run_and_undo(world, n);
    assert_eq!(stays, foreseen, "the dry run foresees it");
    stays
}

/// Returns the objects that stay according to the dry run, and those that really stay.
#[track_caller]
fn dry_run_and_undo(world: &mut World, n: u8) -> [Vec<(ImportSubject, UndoSkipReason)>; 2] {
    let import = import_id(n);
    let undo_action =
        |world: &World, item| UndoPlanner { view: &world.rows, import, has_right: &|_, _, _| true }.plan(item).unwrap();
    let left = |item: &rows::ImportItem, undo_action: &UndoAction| match undo_action {
        UndoAction::Leave(why) => Some((item.subject, *why)),
        _ => None,
    };
    let items = rows::import_items(&world.rows, import, None, 1_000).unwrap();
    let foreseen: Vec<_> = items.iter().filter_map(|item| left(item, &undo_action(world, item))).collect();
    world.send(Command::BeginUndo(BeginUndo(import)));
    let mut stays = Vec::new();
    for item in &items {
        if rows::import_item(&world.rows, import, item.cursor()).unwrap().is_none() {
            continue;
        }
        let undo_action = undo_action(world, item);
        stays.extend(left(item, &undo_action));
        let command = match undo_action {
            UndoAction::AbandonUpload(upload) => Some(Command::AbandonUpload(AbandonUpload { upload })),
            undo_action => {
                command_for(world, undo_action).map(|command| command.wrap_in_import(import, ImportAction::Undo))
            }
        };
        match command.map(|command| world.send(command)) {
            None | Some(Outcome::Confirmed { changed: true, .. }) => {}
            Some(Outcome::Rejected(Rejection::SlotTaken { .. })) => stays.push((item.subject, UndoSkipReason::Taken)),
            Some(outcome) => panic!("{item:?}: {outcome:?}"),
        }
    }
    [foreseen, stays]
}

fn is_changed_by_staff(world: &World, subject: ImportSubject) -> bool {
    version_and_mark(&world.rows, subject).unwrap().is_changed_by_staff()
}

fn slot_of(world: &World, n: u8) -> (Slot, AppointmentState) {
    let row = rows::appointment(&world.rows, appointment(n)).unwrap().unwrap();
    (row.slot, row.state)
}

pub(crate) fn samples() -> Vec<Command> {
    let finished =
        NoteImport { exported_at: Some(time(START)), every_ms: Some(DAY), is_finished: true, ..import_note(1) };
    let texts = BookingTexts::from_fn(|kind| (kind == TextKind::Service).then(|| sealed("service")));
    let confirmed = PutAppointment { is_confirmed: true, texts, ..put_appointment(1, 0, slot_at(1), Booked) };
    vec![
        Command::NoteImport(import_note(1)),
        in_import(1, register_patient(9, 1, vec![tag(9)])),
        in_import(1, Command::PutAppointment(confirmed.clone())),
        Command::PutAppointment(confirmed),
        in_import(1, block_room(5)),
        in_import(1, register_patient(8, 1, vec![])),
        in_import(1, merge_patients(8, 1)),
        in_import(1, open_upload(1, 1, 1)),
        revoke_consent(consent(2), 1).wrap_in_import(import_id(1), ImportAction::Retract),
        Command::NoteObjection(NoteObjection { patient: patient(3), unit: unit(1) }),
        Command::NoteImport(finished),
        Command::BeginUndo(BeginUndo(import_id(1))),
        Command::WithdrawPatient(WithdrawPatient(patient(9))),
        Command::WithdrawPatient(WithdrawPatient(patient(9))).wrap_in_import(import_id(1), ImportAction::Undo),
        Command::NoteImport(import_note(2)),
        note_label(2, 7, 1),
    ]
}

fn note_label(of: u8, label: u8, patient_number: u8) -> Command {
    Command::NoteLabel(NoteLabel { import: import_id(of), label: patient(label), patient: patient(patient_number) })
}

#[test]
fn source_label_maps_to_its_patients_until_the_import_is_undone() {
    let mut world = world_with_imports();
    let is_shared = |world: &World, label| label_registrations(&world.rows, patient(label)).unwrap().is_shared;
    assert_eq!(world.send(note_label(4, 1, 2)), rejected(Rejection::ImportClosed));
    assert_eq!(world.send_as(signed_in(2, Role::Reception), note_label(1, 1, 2)), rejected(Rejection::Denied));
    assert_eq!(world.send(note_label(1, 1, 1)), rejected(Rejection::Invalid { field: Field::Patients }));
    assert_eq!(world.send(note_label(1, 1, 9)), rejected(Rejection::Unknown { what: ObjectKind::Patient }));
    send_all(&mut world, [register_patient(8, 1, vec![]), merge_patients(8, 3)]);
    send_all(&mut world, [note_label(1, 1, 2), note_label(1, 3, 8), note_label(1, 7, 2)]);
    assert_eq!([1, 3, 7].map(|label| is_shared(&world, label)), [true, false, false]);
    assert_eq!(world.send(note_label(2, 1, 2)), unchanged(0));
    send_all(&mut world, [Command::BeginUndo(BeginUndo(import_id(1)))]);
    assert!(!is_shared(&world, 1));
    send_all(&mut world, [note_label(2, 1, 2)]);
    assert!(is_shared(&world, 1));
}

#[test]
fn erased_patients_label_stays_blocked_across_a_restore_until_released() {
    let mut world = crate::security::erasure::clinic();
    let mut restored = world.clone();
    let is_erased = |view: &dyn View| label_registrations(view, patient(7)).unwrap().is_erased;
    send_all(&mut world, [Command::NoteImport(import_note(1)), register_patient(8, 1, vec![]), note_label(1, 7, 8)]);
    let release = Command::ReleasePatient(security::privacy::ReleasePatient(patient(7)));
    assert_eq!(world.send_as(crate::security::erasure::officer(), release.clone()), rejected(Rejection::WrongStage));
    crate::security::erasure::erase_up_to_key_destruction(&mut world, &[8]);
    restored
        .rows
        .write(&security::privacy::carry_over_privacy_rows(&restored.rows, &world.rows, time(world.now)).unwrap());
    assert!(is_erased(&world.rows) && is_erased(&restored.rows));
    assert_eq!(world.send_as(crate::security::erasure::officer(), release), confirmed(0));
    assert!(!is_erased(&world.rows));
}

#[test]
fn import_accepts_only_its_authors_writes_until_its_undo() {
    let mut world = world_with_stores();
    let write = |n| in_import(1, add_record(n, 1, 1));
    assert_eq!(world.send(write(1)), rejected(Rejection::ImportClosed));
    send_all(&mut world, [Command::NoteImport(import_note(1))]);
    assert_eq!(world.send_as(signed_in(2, Role::Clinician), write(1)), rejected(Rejection::Denied));
    assert_eq!(
        world.send_as(actor_with_role(Role::Manager, None), write(1)),
        rejected(Rejection::Denied),
        "the command's right stays"
    );

    let (plain, wrapped) = (world.envelope(add_record(1, 1, 1)), world.envelope(write(1)));
    let wrapped = Envelope { request_id: plain.request_id, ..wrapped };
    let (expected, applied) = (world.clone().apply(&plain), world.apply(&wrapped));
    assert_eq!((applied.outcome, applied.audit), (expected.outcome, expected.audit));

    let before = world.object_rows();
    assert_eq!((world.send(write(1)), world.object_rows()), (unchanged(1), before));
    send_all(&mut world, [in_import(1, amend_record(1, 1)), in_import(1, amend_patient(patient(1), 1, vec![tag(1)]))]);
    let row = rows::import(&world.rows, import_id(1)).unwrap().unwrap();
    assert_eq!((row.created, row.changed), (1, 1), "an object counts once");
    send_all(&mut world, [Command::BeginUndo(BeginUndo(import_id(1)))]);
    assert_eq!(world.send(write(2)), rejected(Rejection::ImportClosed));
}

#[test]
fn import_commands_are_refused_outside_an_import_and_wrappers_do_not_nest() {
    let mut world = world_with_imports();
    let invalid = rejected(Rejection::Invalid { field: Field::Kind });
    assert_eq!(world.send(put_booking(1, 0, 1, Booked)), invalid);
    assert_eq!(world.send(Command::WithdrawPatient(WithdrawPatient(patient(4)))), invalid);
    assert_eq!(world.send(add_record(1, 1, 1).wrap_in_import(import_id(1), ImportAction::Retract)), invalid);
    let nested = world.envelope(in_import(1, add_record(1, 1, 1)).wrap_in_import(import_id(1), ImportAction::Write));
    assert!(codec::decode_envelope(&codec::encode_envelope(&nested)).is_err());
    let too_early = World::at_level_4().send(Command::NoteImport(import_note(1)));
    assert_eq!(too_early, rejected(Rejection::LevelTooLow { needs: 5, level: 4 }));
}

#[test]
fn staff_change_stays_marked_after_a_withdrawal_and_its_undo() {
    let (mut world, subject) = (world_with_imports(), ImportSubject::Record(record(1)));
    send_all(&mut world, [in_import(1, add_record(1, 1, 1))]);
    assert!(!is_changed_by_staff(&world, subject));
    send_all(&mut world, [amend_record(1, 1), in_import(2, withdraw_record(record(1), 2))]);
    assert!(is_changed_by_staff(&world, subject));
    assert_eq!(undo_as_planned(&mut world, 2), []);
    let now = version_and_mark(&world.rows, subject).unwrap();
    assert_eq!((now.version, now.imported_version(), now.is_changed_by_staff()), (4, 1, true));
    assert_eq!(undo_as_planned(&mut world, 1), [(subject, UndoSkipReason::Changed)]);
}

#[test]
fn undo_stops_at_a_staff_change_between_two_imports() {
    let mut world = world_with_imports();
    send_all(&mut world, [add_record(1, 1, 1), amend_record(1, 1), in_import(1, withdraw_record(record(1), 2))]);
    send_all(&mut world, [amend_record(1, 3), in_import(2, undo_of(withdraw_record(record(1), 4)))]);
    assert_eq!(undo_as_planned(&mut world, 2), []);
    assert_eq!(undo_as_planned(&mut world, 1), [(ImportSubject::Record(record(1)), UndoSkipReason::Changed)]);
}

#[test]
fn imported_booking_needs_a_free_slot_only_if_its_state_holds_the_slot() {
    let mut world = world_with_imports();
    send_all(
        &mut world,
        [put_booking(1, 0, 1, Closed), put_booking(2, 0, 1, Cancelled), put_booking(3, 0, 1, NoShow)]
            .map(|put| in_import(1, put)),
    );
    let taken = Rejection::SlotTaken { resource: Resource::Practitioner(practitioner(1)), holder: appointment(1) };
    assert_eq!(world.send(in_import(1, put_booking(2, 1, 1, Booked))), rejected(taken));
    assert_eq!(world.send(in_import(2, put_booking(1, 0, 1, Closed))), unchanged(1));
    assert_eq!(
        world.send(in_import(2, put_booking(1, 7, 2, Closed))),
        rejected(Rejection::StaleVersion { current: 1 })
    );
    let of_another = PutAppointment { patient: patient(2), ..put_appointment(1, 1, slot_at(1), Closed) };
    let exists = rejected(Rejection::Exists { what: ObjectKind::Appointment });
    assert_eq!(world.send(in_import(2, Command::PutAppointment(of_another))), exists);

    let (program, denied) = (actor_with_role(Role::Integration, None), rejected(Rejection::Denied));
    let encaixe = |seen, hour, state| {
        in_import(
            2,
            Command::PutAppointment(PutAppointment {
                overlap: encaixe(),
                ..put_appointment(2, seen, slot_at(hour), state)
            }),
        )
    };
    assert_eq!(world.send_as(program, encaixe(1, 1, Booked)), denied);
    assert_eq!(world.send_as(actor_with_role(Role::Manager, None), encaixe(1, 1, Booked)), confirmed(2));
    assert_eq!(world.send_as(program, in_import(2, put_booking(2, 2, 1, Arrived))), confirmed(3));
    assert!(rows::appointment(&world.rows, appointment(2)).unwrap().unwrap().encaixe.is_some(), "it kept its slot");
    assert_eq!(world.send_as(program, encaixe(3, 5, Booked)), denied, "another slot is another encaixe");
}

#[test]
fn a_booking_that_a_clinician_imports_opens_no_chart_to_them() {
    let (mut world, reader) = (world_with_stores(), signed_in(9, Role::Clinician));
    for command in [
        Command::NoteImport(import_note(1)),
        put_booking(4, 0, -2, Booked),
        put_booking(4, 1, -2, Arrived),
        put_booking(4, 2, -2, Closed),
    ] {
        assert!(matches!(world.send_as(reader, in_import(1, command)), Outcome::Confirmed { .. }));
        assert!(!clinic::people::may_open_chart(&world.rows, &reader, patient(4), time(START), DAY).unwrap());
    }
    let colleague = signed_in(8, Role::Clinician);
    assert!(clinic::people::may_open_chart(&world.rows, &colleague, patient(4), time(START), DAY).unwrap());
}

#[test]
fn undo_withdraws_an_imported_patient_with_their_data_and_frees_the_cpf() {
    let mut world = world_with_imports();
    let booking = PutAppointment { patient: patient(9), ..put_appointment(1, 0, slot_at(1), Booked) };
    let new = [register_patient(9, 1, vec![tag(9)]), add_record(1, 9, 1), grant_consent(9, 9, 1), open_upload(1, 1, 9)];
    let more = [Command::PutAppointment(booking), block_room(5), register_patient(8, 1, vec![]), merge_patients(8, 9)];
    send_all(&mut world, new.into_iter().chain(more).map(|command| in_import(1, command)));
    assert_eq!(undo_as_planned(&mut world, 1), []);

    let view = &world.rows;
    assert_eq!(rows::patients(view, None, 100).unwrap().len(), 4);
    assert_eq!(
        rows::agenda_bookings(view, AgendaOwner::Unit(unit(1)), hours(0, 9), AgendaFilter::All, None, 9).unwrap(),
        []
    );
    assert_eq!(overlapping_blocks(view, Resource::Room(room(1)), hours(0, 9)).unwrap(), []);
    for subject in
        [ImportSubject::Patient(patient(9)), ImportSubject::Record(record(1)), ImportSubject::Booking(appointment(1))]
    {
        let next = current_import_subject(view, subject).unwrap();
        assert_eq!((next == subject, version_and_mark(view, next).unwrap().version), (false, 0));
    }
    for work in [
        add_record(2, 9, 1),
        book(2, 9, slot_at(3), Overlap::Refuse),
        undo_of(withdraw_record(record(1), 2)),
        merge_patients(9, 1),
    ] {
        assert_eq!(world.send(work), rejected(Rejection::PatientWithdrawn));
    }
    assert_eq!(world.send(in_import(2, add_record(1, 9, 1))), rejected(Rejection::Superseded));
    send_all(&mut world, [register_patient(7, 1, vec![tag(9)])]);
    assert_eq!(undo_as_planned(&mut world, 1), []);
}

#[test]
fn undo_leaves_objects_that_staff_or_a_later_import_changed() {
    let mut world = world_with_imports();
    let first = [register_patient(8, 1, vec![]), register_patient(9, 1, vec![]), add_record(1, 9, 1)];
    send_all(&mut world, first.map(|command| in_import(1, command)));
    send_all(
        &mut world,
        [in_import(2, amend_record(1, 1)), in_import(2, revoke_consent(consent(1), 1)), add_record(2, 8, 1)],
    );
    let [record, eight, nine] =
        [ImportSubject::Record(record(1)), ImportSubject::Patient(patient(8)), ImportSubject::Patient(patient(9))];
    assert_eq!(undo_as_planned(&mut world, 1), [record, nine, eight].map(|subject| (subject, UndoSkipReason::Changed)));
    assert_eq!(undo_as_planned(&mut world, 2), [(ImportSubject::Consent(consent(1)), UndoSkipReason::Revoked)]);
    assert!(!is_changed_by_staff(&world, record));
    assert_eq!(undo_as_planned(&mut world, 1), [(eight, UndoSkipReason::Changed)]);
}

#[test]
fn undo_restores_swapped_slots_and_a_cpf_unless_they_were_taken() {
    let mut world = world_with_imports();
    send_all(&mut world, [1, 2, 3].map(|n| book(n, n, slot_at(n.into()), Overlap::Refuse)));
    let swap = [
        put_booking(1, 1, 1, Cancelled),
        put_booking(2, 1, 1, Booked),
        put_booking(1, 2, 2, Booked),
        put_booking(3, 1, 7, Booked),
    ];
    let cpfs = [amend_patient(patient(1), 1, vec![tag(11)]), register_patient(9, 1, vec![tag(1)])];
    send_all(&mut world, swap.into_iter().chain(cpfs).map(|command| in_import(1, command)));
    send_all(&mut world, [in_import(1, amend_patient(patient(2), 1, vec![tag(12)]))]);
    send_all(&mut world, [book(4, 4, slot_at(3), Overlap::Refuse), register_patient(8, 1, vec![tag(2)])]);
    let taken = [ImportSubject::Booking(appointment(3)), ImportSubject::Patient(patient(2))];
    assert_eq!(undo_as_planned(&mut world, 1), taken.map(|subject| (subject, UndoSkipReason::Taken)));
    assert_eq!([1, 2, 3].map(|n| slot_of(&world, n)), [1, 2, 7].map(|hour| (slot_at(hour), Booked)));
    assert_eq!(rows::patients_by_token(&world.rows, &tag(1), None, 9).unwrap()[0].0, patient(1));
    assert!(!is_changed_by_staff(&world, ImportSubject::Booking(appointment(1))), "the next import applies again");
}

#[test]
fn item_retracted_by_an_import_gets_a_new_id_until_that_import_is_undone() {
    let mut world = world_with_imports();
    let subjects = [ImportSubject::Record(record(1)), ImportSubject::Block(appointment(90))];
    send_all(&mut world, [in_import(1, add_record(1, 1, 1)), in_import(1, block_room(5))]);
    let retractions = [withdraw_record(record(1), 1), undo_of(block_room(5))];
    send_all(
        &mut world,
        retractions.clone().map(|command| command.wrap_in_import(import_id(2), ImportAction::Retract)),
    );
    for (subject, again) in subjects.into_iter().zip(retractions) {
        assert_ne!(current_import_subject(&world.rows, subject).unwrap(), subject);
        assert_eq!(world.send(again.wrap_in_import(import_id(2), ImportAction::Retract)), unchanged(2));
    }
    assert_eq!(undo_as_planned(&mut world, 2), []);
    for subject in subjects {
        assert_eq!(current_import_subject(&world.rows, subject).unwrap(), subject);
        assert!(!is_changed_by_staff(&world, subject));
    }
    send_all(&mut world, [block_room(6)]);
    assert_eq!(undo_as_planned(&mut world, 1), [(subjects[1], UndoSkipReason::Changed)]);
}

#[test]
fn source_is_expected_daily_after_updates_on_three_consecutive_days() {
    let (mut world, mut n) = (world_with_stores(), 0);
    let mut night = |world: &mut World, days, every_ms| {
        (world.now, n) = (world.now + days * DAY, n + 1);
        let exported_at = Some(time(world.now + 9 * DAY));
        world.send(Command::NoteImport(NoteImport { is_finished: true, every_ms, exported_at, ..import_note(n) }));
        rows::regular_sources(&world.rows).unwrap()
    };
    for days in [0, 1, 2, 0, 1] {
        assert_eq!(night(&mut world, days, None), []);
    }
    let (_, source) = night(&mut world, 1, None).remove(0);
    assert_eq!((source.every_ms, source.last_export_at), (DAY, time(world.now)), "an export is never of the future");
    assert_eq!([36, 37].map(|hours| source.is_late(time(world.now + hours * HOUR))), [false, true]);
    for every_ms in [Some(0), None, None, None] {
        assert_eq!(night(&mut world, 1, every_ms), []);
    }
}

#[test]
fn full_source_table_never_evicts_a_regular_source() {
    let mut world = world_with_stores();
    let mut send = |n: usize, every_ms| {
        let import = ImportId::from_bytes(*request(n as u64).as_bytes());
        world.send(Command::NoteImport(NoteImport { import, source: format!("s{n}"), every_ms, ..import_note(1) }))
    };
    assert_eq!(send(0, None), confirmed(0));
    (1..=rows::SOURCES_MAX).for_each(|n| assert_eq!(send(n, Some(DAY)), confirmed(0)));
    assert_eq!(send(998, Some(DAY)), rejected(Rejection::Invalid { field: Field::Source }));
    assert_eq!(send(999, None), confirmed(0));
    assert_eq!(rows::regular_sources(&world.rows).unwrap().len(), rows::SOURCES_MAX);
}

/// Generates a write to one of a few objects, with that object's current version.
fn random_write(world: &World, [kind, n, other]: [u8; 3]) -> Command {
    let version = |subject| version_and_mark(&world.rows, subject).unwrap().version;
    let (n, new) = (1 + n % 4, 5 + n % 3);
    match kind % 9 {
        0..=2 => {
            let state = [Booked, Booked, Closed, Cancelled][usize::from(other / 8 % 4)];
            put_booking(n, version(ImportSubject::Booking(appointment(n))), i64::from(other % 5), state)
        }
        3 => register_patient(new, 1, vec![tag(other % 8)]),
        4 => amend_patient(patient(n), version(ImportSubject::Patient(patient(n))), vec![tag(other % 8)]),
        5 => add_record(n, 3 + other % 5, 1),
        6 => amend_record(n, version(ImportSubject::Record(record(n)))),
        7 if other % 2 == 0 => undo_of(withdraw_record(record(n), version(ImportSubject::Record(record(n))))),
        7 => withdraw_record(record(n), version(ImportSubject::Record(record(n)))),
        _ if other % 3 == 0 => undo_of(block_room(i64::from(other % 8))),
        _ => block_room(i64::from(other % 8)),
    }
}

/// Each write belongs to import 1 to 3, or to the staff if the number is 0.
fn world_after_writes(writes: impl IntoIterator<Item = (u8, [u8; 3])>) -> World {
    let mut world = world_with_imports();
    for (by, raw) in writes {
        let command = random_write(&world, raw);
        world.send(if by == 0 { command } else { in_import(by, command) });
    }
    world
}

proptest! {
    #[test]
    fn undo_matches_its_dry_run_in_any_order(
        writes in any::<[[[u8; 3]; 8]; 6]>(),
        order in Just(vec![1_u8, 2, 3]).prop_shuffle(),
    ) {
        let turns = [1, 0, 2, 0, 3, 0].into_iter().zip(writes);
        let mut world = world_after_writes(turns.flat_map(|(by, writes)| writes.map(|raw| (by, raw))));
        for n in order {
            undo_as_planned(&mut world, n);
        }
    }

    /// An import may free a slot or a CPF, which another writer gives to an object that the import changes next. In the undo,
    /// both objects then want it back, and only the undo itself detects that.
    #[test]
    fn dry_run_of_concurrent_imports_misses_only_conflicts_over_a_slot_or_cpf(
        writes in prop::collection::vec((0_u8..4, any::<[u8; 3]>()), 40),
        order in Just(vec![1_u8, 2, 3]).prop_shuffle(),
    ) {
        let mut world = world_after_writes(writes);
        for n in order {
            let [foreseen, mut stays] = dry_run_and_undo(&mut world, n);
            stays.retain(|left| left.1 != UndoSkipReason::Taken || foreseen.contains(left));
            prop_assert_eq!(stays, foreseen);
        }
    }
}
