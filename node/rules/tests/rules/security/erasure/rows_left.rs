//! After an erasure, the rows equal those of a cluster that never had the patient, except for a stub and the erasure's own rows.

use super::declared::{clean_up_after_sweep, row_mentions_id};
use super::*;
use plantao_node_rules::clinic::agenda::{Book, MoveAppointment};
use plantao_node_rules::clinic::consents::{NoteObjection, RevokeConsent};
use plantao_node_rules::clinic::images::{AbandonUpload, MediaType, OpenUpload, WithdrawFile};
use plantao_node_rules::clinic::imports::{ImportSubject, NoteImport};
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::clinic::records::AmendRecord;
use plantao_node_rules::rows::{OnErasure, RowKind, prefix};
use proptest::prelude::*;
use std::collections::BTreeMap;

/// Two registrations of the person who is erased.
const LEAVING: [u8; 2] = [3, 5];

fn import_id() -> ImportId {
    ImportId::from_bytes(id(17, 1))
}

/// Generates commands about one patient. The ids of objects and chunks encode their patient: `patient_number * 16 + n`.
fn commands_of([kind, patient_number, n, a, b]: [u8; 5]) -> (u8, Vec<Command>) {
    let patient_number = [1, 2, 3, 3, 5][usize::from(patient_number % 5)];
    let (n, seen_version) = (patient_number * 16 + n % 4, 1 + u32::from(b % 2));
    let (reason, content) = (sealed("why"), sealed("new"));
    let start = i64::from(a % 40) * 30;
    let slot = slot(1, 1 + b % 2, 1, hours(start, start + [1, 5, 24][usize::from(b % 3)]));
    let mut open = open_upload(n, n, patient_number);
    if let Command::OpenUpload(OpenUpload { image, .. }) = &mut open
        && a % 2 == 0
    {
        (image.media_type, image.consent, image.kind) = (MediaType::Document, None, "report".into());
    }
    let chunks = two_chunks(n, n + 8);
    let commit = commit_with_parts(n, chunks.clone(), vec![receipt(n, &chunks, 1, 1, 0), receipt(n, &chunks, 2, 2, 0)]);
    let commands = match kind % 16 {
        0 => vec![book(n, patient_number, slot, encaixe())],
        1 => vec![Command::Book(Book {
            appointment: appointment(n),
            patient: patient(patient_number),
            slot,
            overlap: encaixe(),
            content,
            tokens: Some(vec![tag(a % 3)]),
        })],
        2 => vec![Command::MoveAppointment(MoveAppointment {
            appointment: appointment(n),
            seen_version,
            slot,
            overlap: encaixe(),
        })],
        3 => vec![change_state(
            n,
            seen_version,
            [AppointmentState::Arrived, AppointmentState::Cancelled][usize::from(a % 2)],
        )],
        4 | 5 => vec![add_record(n, patient_number, 1)],
        6 => vec![Command::AmendRecord(AmendRecord {
            record: record(n),
            seen_version,
            reason,
            content,
            authored_at: (a % 2 == 0).then_some(slot.interval.start),
        })],
        7 => vec![grant_consent(n, patient_number, 1)],
        8 => vec![Command::RevokeConsent(RevokeConsent { consent: consent(n), seen_version, reason })],
        9 => vec![Command::AmendPatient(AmendPatient {
            patient: patient(patient_number),
            seen_version,
            tokens: vec![tag(patient_number.min(3)), tag(n)],
            content,
            reason: None,
        })],
        10 | 11 => vec![open, commit],
        12 => vec![open, put_part(n, chunks.clone()), put_receipts(&[receipt(n, &chunks, 1, 1, 0)])],
        13 => vec![Command::WithdrawFile(WithdrawFile { image: image(n), reason: Some(reason) })],
        14 => vec![Command::AbandonUpload(AbandonUpload { upload: upload(n) })],
        _ if a % 4 == 0 => {
            vec![Command::NoteObjection(NoteObjection { patient: patient(patient_number), unit: unit(1) })]
        }
        _ => vec![
            book(n, patient_number, slot, encaixe()).wrap_if_import_write(Some(import_id())),
            add_record(n, patient_number, 1).wrap_if_import_write(Some(import_id())),
        ],
    };
    (patient_number, commands)
}

/// The rows of objects and their counters, without those that count entries.
fn compared_rows(world: &World) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let is_compared = |first: u8| {
        let counts = [prefix::IMAGES_HEAD, prefix::TOMBSTONE, prefix::SENSITIVE_CHANGE, prefix::IMPORT];
        first < prefix::HOLD && !counts.contains(&first)
    };
    world.object_rows().into_iter().filter(|(key, _)| is_compared(key[0])).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn an_erasure_deletes_all_rows_of_its_person_and_no_other(steps in prop::collection::vec(any::<[u8; 5]>(), 0..80)) {
        let mut world = clinic_at(7);
        let (import, source) = (import_id(), "antigo".to_owned());
        let note = NoteImport { import, source, is_update: true, exported_at: None, every_ms: None, is_finished: false, problems: 0 };
        send_all(&mut world, [Command::NoteImport(note), register_patient(5, 1, vec![]).wrap_if_import_write(Some(import)), grant_consent(5, 5, 1), merge_patients(5, 3)]);
        let mut without = world.clone();
        for (patient_number, commands) in steps.into_iter().map(commands_of) {
            for command in commands {
                (without.now, without.next_request) = (world.now, world.next_request);
                world.send(command.clone());
                if !LEAVING.contains(&patient_number) {
                    without.send(command);
                }
            }
        }
        world.now += TWENTY_YEARS + 100 * DAY;
        let before = compared_rows(&world);
        let number = erase_up_to_key_destruction(&mut world, &[5]);
        sweep_until_done(&mut world, number);
        clean_up_after_sweep(&mut world);

        let objects_of = |n: u8| (0..4).map(move |k| n * 16 + k).chain([n]).flat_map(|k| [5, 6, 7, 13, 14].map(|kind| id(kind, k)));
        let gone: Vec<[u8; 16]> = LEAVING.into_iter().flat_map(|n| objects_of(n).chain([id(4, n)])).collect();
        let is_theirs = |(key, value): (&Vec<u8>, &Vec<u8>)| gone.iter().any(|id| row_mentions_id(key, value, id));
        for row in world.rows.rows().iter().filter(|row| is_theirs(*row)) {
            let kind = RowKind::for_key(row.0).unwrap();
            let may_stay = matches!(kind.on_erasure, OnErasure::PartlyDeleted | OnErasure::Stub | OnErasure::Kept);
            prop_assert!(may_stay, "a row {} is left", kind);
        }
        prop_assert!(rows::import_mark(&world.rows, ImportSubject::Patient(patient(5))).unwrap().is_some());
        prop_assert_eq!(&rows::erasure(&world.rows, number).unwrap().unwrap().sources, &["antigo"]);

        // The other patients' rows are untouched, and the counters equal those of a cluster that treated only the others.
        let (after, expected) = (compared_rows(&world), compared_rows(&without));
        let is_counter = |key: &[u8]| [prefix::STORE, prefix::LONG_BOOKINGS].contains(&key[0]);
        let others = |rows: &BTreeMap<Vec<u8>, Vec<u8>>| -> BTreeMap<Vec<u8>, Vec<u8>> {
            rows.iter().filter(|row| !is_theirs(*row) && !is_counter(row.0)).map(|(key, value)| (key.clone(), value.clone())).collect()
        };
        prop_assert_eq!(others(&after), others(&before));
        let counters = |rows: BTreeMap<Vec<u8>, Vec<u8>>| rows.into_iter().filter(|(key, _)| is_counter(key)).collect::<Vec<_>>();
        prop_assert_eq!(counters(after), counters(expected));
        let sums = |world: &World| rows::image_counters(&world.rows).map(|head| (head.open_uploads, head.images, head.image_bytes)).unwrap();
        prop_assert_eq!(sums(&world), sums(&without));
    }
}

#[test]
fn large_chart_is_swept_in_several_entries_before_the_purge() {
    let mut world = clinic_at(7);
    send_all(&mut world, (1..=250).map(|n| add_record(n, 3 + n % 2, 1)));
    send_all(&mut world, (1..=10).map(|n| book_at(n, 4, n.into())));
    world.now += TWENTY_YEARS + 100 * DAY;
    let number = erase_up_to_key_destruction(&mut world, &[3, 4]);
    send_all(&mut world, [Command::Sweep(Sweep(number))]);
    assert_eq!(ops::purge::purge_counters(&world.rows).unwrap().requested, 0);
    assert_eq!(sweep_until_done(&mut world, number), 2);
    assert_eq!(ops::purge::purge_counters(&world.rows).unwrap().requested, 1);
    assert!(!world.rows.rows().keys().any(|key| [prefix::RECORD, prefix::APPOINTMENT].contains(&key[0])));
}
