//! The labels that an import of another cluster's extract brings along.

use crate::clinic::imports::{import_id, import_note};
use crate::security::erasure::{clinic_at, send_all};
use crate::world::*;
use plantao_node_rules::clinic::imports::{
    BeginUndo, ImportAction, ImportOrigin, ImportSubject, NoteErasedLabel, NoteOrigin, label_registrations,
    patient_of_label, version_and_mark,
};
use plantao_node_rules::security::privacy::ReleasePatient;
use plantao_node_rules::*;

fn note_origin(patient_number: u8, label: u8) -> Command {
    let origin = ImportOrigin {
        source: Some("primeiro".into()),
        source_digests: vec![tag(3)],
        label: Some(patient(label)),
        is_withdrawn: false,
    };
    Command::NoteOrigin(NoteOrigin {
        import: import_id(1),
        subject: ImportSubject::Patient(patient(patient_number)),
        origin,
        is_changed_by_staff: true,
        is_superseded: false,
    })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        Command::NoteImport(import_note(1)),
        register_patient(20, 1, vec![tag(20)]).wrap_in_import(import_id(1), ImportAction::Write),
        note_origin(20, 21),
        Command::NoteErasedLabel(NoteErasedLabel { import: import_id(1), label: patient(22) }),
    ]
}

#[test]
fn origin_label_maps_only_to_a_patient_that_the_caller_imported() {
    let mut world = clinic_at(6);
    send_all(&mut world, samples());
    world.send(note_origin(1, 23));
    assert_eq!(
        [21, 23].map(|label| patient_of_label(&world.rows, patient(label)).unwrap()),
        [patient(20), patient(23)]
    );
    let now = version_and_mark(&world.rows, ImportSubject::Patient(patient(20))).unwrap();
    assert!(now.is_changed_by_staff() && now.mark.source(&world.rows).unwrap().unwrap() == "primeiro");
}

#[test]
fn label_erased_in_another_cluster_stays_blocked_after_an_undo_until_released() {
    let mut world = clinic_at(6);
    send_all(&mut world, samples().into_iter().chain([Command::BeginUndo(BeginUndo(import_id(1)))]));
    assert!(label_registrations(&world.rows, patient(22)).unwrap().is_erased);
    send_all(&mut world, [Command::ReleasePatient(ReleasePatient(patient(22)))]);
    assert!(!label_registrations(&world.rows, patient(22)).unwrap().is_erased);
}
