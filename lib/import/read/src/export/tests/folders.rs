//! Links, limits, folders that change, and Plantão's own layouts.

use super::*;
use std::cell::Cell;
use std::os::unix::fs::{FileExt, symlink};

#[test]
fn symlinks_and_sockets_are_reported_and_no_file_is_read_twice() {
    let (folder, other) = (
        ExportFolder::with_files(&[("b/p.csv", PATIENTS.as_bytes())]),
        ExportFolder::with_files(&[("x", PATIENT.as_bytes())]),
    );
    let root = folder.path();
    symlink("b/p.csv", root.join("a")).unwrap();
    symlink("..", root.join("b/up")).unwrap();
    std::fs::hard_link(root.join("b/p.csv"), root.join("c")).unwrap();
    symlink(other.path().join("x"), root.join("d")).unwrap();
    symlink(other.path(), root.join("e")).unwrap();
    symlink("f", root.join("f")).unwrap();
    let _socket = std::os::unix::net::UnixListener::bind(root.join("g")).unwrap();
    let wanted = [
        "a: ignored SecondView",
        "b/p.csv: 2",
        "b/up: ignored SecondView",
        "c: ignored SecondView",
        "d: unread Outside",
        "e: unread Outside",
        "f: unread NoFile",
        "g: unread NoFile",
    ];
    assert_eq!(read_statuses(&folder.open()), wanted);
    assert_eq!(open(&[&root.join("b/p.csv"), &root, &root.join("b/../b")]).entry_count(Phase::Patients), 2);
    assert_eq!(read_statuses(&open(&[&root.join("d")])), ["d: 1"], "a link that the user names is followed");
    for path in [root.join("g"), root.join("nothing")] {
        assert!(matches!(Export::open(&[path], ExportOptions::default(), &|_| ()), Err(OpenError::Path { .. })));
    }
}

#[test]
fn parts_from_several_paths_get_unique_names() {
    let [a, b] = [(); 2].map(|()| ExportFolder::with_files(&[("p.csv", PATIENTS.as_bytes())]));
    assert_eq!(read_statuses(&open(&[&a.path(), &b.path()])), ["export/p.csv: 2", "export (2)/p.csv: 2"]);
    assert_eq!(read_statuses(&open(&[&a.path().join("p.csv"), &b.path().join("p.csv")])), ["p.csv: 2", "p.csv (2): 2"]);
}

#[test]
fn depth_and_number_of_files_are_bounded() {
    let folder = ExportFolder::with_files(&[("a/b/c/p", PATIENT.as_bytes()), ("a/b/p", PATIENT.as_bytes())]);
    let shallow = folder.open_with(ExportLimits { depth_max: 2, ..ExportLimits::default() }).unwrap();
    assert_eq!(read_statuses(&shallow), ["a/b/c: unread TooLarge", "a/b/p: 1"]);
    assert!(folder.open_with(ExportLimits { files_max: 6, ..ExportLimits::default() }).is_ok());
    let refused = folder.open_with(ExportLimits { files_max: 5, ..ExportLimits::default() });
    assert!(matches!(refused, Err(OpenError::TooManyFiles { max: 5 })));
}

#[test]
fn no_entry_comes_from_a_file_that_changes_while_it_is_read() {
    let lines = patient_lines(5_000);
    let folder = ExportFolder::with_files(&[("a.ndjson", lines.as_bytes())]);
    let file = std::fs::File::options().write(true).open(folder.path().join("a.ndjson")).unwrap();
    let long_ago = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_700_000_000);
    file.set_modified(long_ago).unwrap();
    let export = folder.open();
    assert_eq!(export.exported_ms(), 1_700_000_000_000);
    let mut entries_read = 0;
    let outcome = export.read_phase(Phase::Patients, &mut |entry| {
        if entries_read == 0 {
            file.write_all_at(lines.replace("Helena", "Fulana").as_bytes(), 0).unwrap();
        }
        entries_read += 1;
        assert!(matches!(entry.item, Ok(Item::Patient(patient)) if patient.name == "Helena Prado"));
        ControlFlow::Continue(())
    });
    assert_eq!(outcome, Err(PartReadError { part: 0, fault: Fault::Changed }));
    assert!((1..5_000).contains(&entries_read));
}

#[test]
fn a_file_replaced_or_removed_after_the_first_pass_is_not_read() {
    let folder = ExportFolder::with_files(&[("1042/a.jpg", JPEG), ("p.zip", &zip(&[("p.csv", PATIENTS.as_bytes())]))]);
    let export = folder.open();
    let photo = attachments(&export).remove(0).unwrap();
    folder.write("new", JPEG);
    std::fs::rename(folder.path().join("new"), folder.path().join("1042/a.jpg")).unwrap();
    std::fs::remove_file(folder.path().join("p.zip")).unwrap();
    assert_eq!(export.open_attachment(&photo).err(), Some(Fault::Changed));
    let outcome = export.read_phase(Phase::Patients, &mut |entry| panic!("{entry:?}"));
    assert_eq!(outcome, Err(PartReadError { part: 2, fault: Fault::Changed }));
}

#[test]
fn files_that_grow_or_appear_during_the_first_pass_are_reported() {
    let folder = ExportFolder::with_files(&[("a", PATIENT.as_bytes()), ("b", PATIENT.as_bytes())]);
    std::fs::File::open(folder.path()).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    let calls = Cell::new(0);
    let on_read = |_| {
        // The first two calls come from the inventory.
        if calls.replace(calls.get() + 1) == 2 {
            folder.write("b", patient_lines(2).as_bytes());
            folder.write("c", ALLERGY.as_bytes());
        }
    };
    let export = Export::open(&[folder.path()], ExportOptions::default(), &on_read).unwrap();
    assert_eq!(read_statuses(&export), ["a: 1", "b: unread Changed", "c: unread Changed"]);
}

#[test]
fn reading_stops_when_the_callback_breaks() {
    let folder = ExportFolder::with_files(&[("a", patient_lines(3).as_bytes()), ("b", PATIENTS.as_bytes())]);
    let mut seen = 0;
    let outcome = folder.open().read_phase(Phase::Patients, &mut |_| {
        seen += 1;
        ControlFlow::Break(())
    });
    assert_eq!((outcome, seen), (Ok(()), 1));
}

const VIEW_OF_PATIENTS: &str =
    "\u{feff}nome;cpf;nascimento;telefones;e-mail;unidade;id\n\"Helena Prado\";;;;;;\"p1\"\n";

fn extract_output_files() -> Vec<(&'static str, &'static [u8])> {
    let agenda = "\u{feff}início;término;unidade;profissional;sala;paciente;telefones;situação;encaixe;id;fuso\n";
    let files = [
        ("agenda.csv", agenda),
        ("appointments.ndjson", ""),
        (
            "documents.csv",
            "path,patient_id,unit,kind,bytes,sha256,date,id,consent_id,name,remarks\ndocuments/1.csv,p1,,,,,,,,,\n",
        ),
        ("documents/1.csv", PATIENTS),
        ("index.ndjson", r#"{"path":"patients/1","patient":"p1","kind":"Patient","version":1,"bytes":9}"#),
        ("pacientes.csv", VIEW_OF_PATIENTS),
        ("patients/1", PATIENT),
        ("patients.ndjson", PATIENT),
        ("withdrawn/1.pdf", "%PDF-1.7"),
        ("withdrawn.csv", "path,patient_id,unit,kind,sha256,id,name,withdrawn_at,reason\nwithdrawn/1.pdf,p1,,,,,,,\n"),
    ];
    files.into_iter().map(|(name, text)| (name, text.as_bytes())).collect()
}

#[test]
fn extract_output_is_read_once_whichever_of_its_paths_are_given() {
    let folder = ExportFolder::with_files(&extract_output_files());
    let wanted = [
        "agenda.csv: ignored SecondView",
        "appointments.ndjson: ignored NoClinicalData",
        "documents/1.csv: 0",
        "documents.csv: 1",
        "index.ndjson: ignored SecondView",
        "pacientes.csv: ignored SecondView",
        "patients: ignored SecondView",
        "patients.ndjson: 1",
        "withdrawn: ignored SecondView",
        "withdrawn.csv: ignored SecondView",
    ];
    assert_eq!(read_statuses(&folder.open()), wanted);

    let each: Vec<PathBuf> = folder.path().read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    let packed = ExportFolder::with_files(&[("a.zip", &zip(&extract_output_files()))]);
    for export in [Export::open(&each, ExportOptions::default(), &|_| ()).unwrap(), packed.open()] {
        assert_eq!((export.entry_count(Phase::Patients), export.entry_count(Phase::Images)), (1, 1));
        assert!(!read_statuses(&export).concat().contains("unread"));
    }
}

#[test]
fn a_clinics_own_table_is_never_ignored_as_a_duplicate_view() {
    let folder = ExportFolder::with_files(&extract_output_files());
    folder.write("pacientes.csv", PATIENTS.as_bytes());
    assert!(read_statuses(&folder.open()).contains(&"pacientes.csv: 2".to_owned()));
    let alone = ExportFolder::with_files(&[
        ("pacientes.csv", VIEW_OF_PATIENTS.as_bytes()),
        ("patients.ndjson", PATIENT.as_bytes()),
    ]);
    assert_eq!(read_statuses(&alone.open()), ["pacientes.csv: 1", "patients.ndjson: 1"]);
}

#[test]
fn the_file_of_conflicting_bookings_is_ignored_only_in_a_standard_layout() {
    let folder = ExportFolder::with_files(&[("a-conflicting.ndjson", ALLERGY.as_bytes())]);
    assert_eq!(read_statuses(&folder.open()), ["a-conflicting.ndjson: 1"]);
    folder.write("patients.ndjson", PATIENT.as_bytes());
    assert_eq!(read_statuses(&folder.open())[0], "a-conflicting.ndjson: ignored SecondView");
}
