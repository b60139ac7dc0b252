//! The labels that an import of another cluster's extract brings along.

use crate::erasure::{clinic_at, done};
use crate::imports::{import, note};
use crate::world::*;
use plantao_domain::imports::{
    BeginUndo, ImportAction, NoteErasedLabel, NoteOrigin, Origin, Subject, bearer, named, version_and_mark,
};
use plantao_domain::privacy::Release;
use plantao_domain::*;

fn origin(whom: u8, label: u8) -> Command {
    let origin = Origin {
        source: Some("primeiro".into()),
        brought: vec![tag(3)],
        label: Some(patient(label)),
        is_withdrawn: false,
    };
    Command::NoteOrigin(NoteOrigin {
        import: import(1),
        subject: Subject::Patient(patient(whom)),
        origin,
        is_changed_by_staff: true,
        is_superseded: false,
    })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        Command::NoteImport(note(1)),
        register_patient(20, 1, vec![tag(20)]).for_import(import(1), ImportAction::Write),
        origin(20, 21),
        Command::NoteErasedLabel(NoteErasedLabel { import: import(1), label: patient(22) }),
    ]
}

#[test]
fn a_label_leads_to_the_patient_whom_the_caller_has_just_imported_and_to_nobody_else() {
    let mut world = clinic_at(6);
    done(&mut world, samples());
    world.send(origin(1, 23));
    assert_eq!([21, 23].map(|label| bearer(&world.rows, patient(label)).unwrap()), [patient(20), patient(23)]);
    let now = version_and_mark(&world.rows, Subject::Patient(patient(20))).unwrap();
    assert!(now.is_changed_by_staff() && now.mark.source(&world.rows).unwrap().unwrap() == "primeiro");
}

#[test]
fn label_erased_in_another_cluster_outlasts_an_undo_and_ends_with_a_release() {
    let mut world = clinic_at(6);
    done(&mut world, samples().into_iter().chain([Command::BeginUndo(BeginUndo(import(1)))]));
    assert!(named(&world.rows, patient(22)).unwrap().is_erased);
    done(&mut world, [Command::ReleasePatient(Release(patient(22)))]);
    assert!(!named(&world.rows, patient(22)).unwrap().is_erased);
}
