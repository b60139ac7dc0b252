//! Files that rows name, and documents in a patient's folder.

use super::*;
use crate::media::tests::dicom_of;
use sha2::{Digest, Sha256};

/// Returns the name of the part that each row resolves to.
fn attached_part_names(export: &Export) -> Vec<Result<&str, Fault>> {
    let name = |file: Attachment| match file.location {
        AttachmentLocation::Part(part) => export.outlines()[part as usize].name.as_str(),
        AttachmentLocation::Inline(_) => panic!("a row has no bytes"),
    };
    attachments(export).into_iter().map(|row| row.map(name)).collect()
}

#[test]
fn a_row_finds_its_file_but_never_one_in_another_patients_folder() {
    let cases = [
        ("../fotos/1042/a.jpg", Ok("fotos/1042/a.jpg")),
        ("sub\\B.JPG", Ok("listas/sub/b.jpg")),
        ("./sub/Joao.jpg", Ok("listas/sub/Joa\u{303}o.jpg")),
        ("c.jpg", Ok("fotos/1042/c.jpg")),
        ("1043/a.jpg", Ok("fotos/1043/a.jpg")),
        ("C:\\Sistema\\Anexos\\d.jpg", Ok("fotos/d.jpg")),
        ("D:\\Sistema\\sub\\c\\a.jpg", Ok("listas/sub/c/a.jpg")),
        ("a.jpg", Err(Fault::NoFile)),
        ("1043/c.jpg", Err(Fault::NoFile)),
        ("../../d.jpg", Err(Fault::Outside)),
        ("/etc/hostname", Err(Fault::Outside)),
    ];
    let files = [
        "fotos/1042/a.jpg",
        "fotos/1042/c.jpg",
        "fotos/1043/a.jpg",
        "fotos/d.jpg",
        "listas/sub/b.jpg",
        "listas/sub/c/a.jpg",
        "listas/sub/Joa\u{303}o.jpg",
    ];
    let folder = ExportFolder::with_files(&files.map(|name| (name, JPEG)));
    let rows: String = cases.iter().map(|(path, _)| format!("{path},1042\n")).collect();
    folder.write("listas/arquivos.csv", format!("path,patient_id\n{rows}").as_bytes());
    assert_eq!(attached_part_names(&folder.open()), cases.map(|(_, target)| target));
}

#[test]
fn a_table_given_without_its_folder_still_finds_the_files_below_it() {
    let table = b"path,patient_id\nsub/a.jpg,1\n../b.jpg,1\n";
    let folder = ExportFolder::with_files(&[
        ("t/images.csv", table),
        ("t/sub/a.jpg", JPEG),
        ("t/sub/c.jpg", JPEG),
        ("b.jpg", JPEG),
    ]);
    let export = open(&[&folder.path().join("t/images.csv")]);
    assert_eq!(read_statuses(&export), ["images.csv: 2", "sub/a.jpg: 0"]);
    assert_eq!(attached_part_names(&export), [Ok("sub/a.jpg"), Err(Fault::Outside)]);
}

#[test]
fn an_image_that_the_text_of_a_record_names_belongs_to_that_row() {
    let pack = r#"json::{"block":[{"name":"Foto","kind":"db","value":[{"image":"a.jpg"}]}]}"#.replace('"', "\"\"");
    let table = format!("patient_id,date,eventblock_pack\n1,2024-03-15,\"{pack}\"\n");
    let folder = ExportFolder::with_files(&[("attachment/a.jpg", JPEG), ("event_record.csv", table.as_bytes())]);
    let export = folder.open();
    assert_eq!(
        (read_statuses(&export)[0].as_str(), attached_part_names(&export)),
        ("attachment/a.jpg: 0", vec![Ok("attachment/a.jpg")])
    );
}

#[test]
fn file_of_a_refused_row_is_not_attached_by_its_folder_name() {
    let folder =
        ExportFolder::with_files(&[("1042/a.jpg", JPEG), ("images.csv", b"path,patient_id,sha256\n1042/a.jpg,,xyz\n")]);
    let export = folder.open();
    assert_eq!(read_statuses(&export), ["1042/a.jpg: 0", "images.csv: 1"]);
    assert!(attachments(&export)[0].is_err());
}

#[test]
fn a_file_that_a_row_names_is_kept_as_it_is_stored_and_never_read_as_data() {
    let stored = [gzip(PATIENT.as_bytes()), zip(&[("p.csv", PATIENTS.as_bytes())])];
    let folder = ExportFolder::with_files(&[
        ("a.gz", &stored[0]),
        ("b.zip", &stored[1]),
        ("t.csv", b"path,patient_id\na.gz,1\nb.zip,1\n"),
    ]);
    let export = folder.open();
    assert_eq!(read_statuses(&export), ["a.gz: 0", "b.zip: 0", "b.zip/p.csv: ignored SecondView", "t.csv: 2"]);
    for (row, bytes) in attachments(&export).into_iter().zip(stored) {
        let (row, sha256) = (row.unwrap(), Sha256::digest(&bytes).into());
        let vouched = Attachment { bytes: Some(bytes.len() as u64), sha256: Some(sha256), ..row.clone() };
        assert!(!export.open_attachment(&vouched).unwrap().is_image);
        assert_eq!(export.open_attachment(&Attachment { bytes: Some(1), ..row.clone() }).err(), Some(Fault::OtherFile));
        assert_eq!(export.open_attachment(&Attachment { sha256: Some([0; 32]), ..row }).err(), Some(Fault::OtherFile));
    }
}

#[test]
fn unlisted_documents_are_attached_only_inside_a_patients_folder() {
    let (letter, prices) = (zip(&[("[Content_Types].xml", b"")]), b"item;valor\nresina;200\n");
    let folder = ExportFolder::with_files(&[
        ("1042/carta.docx", &letter),
        ("1042/precos.csv", prices),
        ("Maria Silva/nota.txt", b"Voltou sem dor."),
        ("Maria Silva/precos.csv", prices),
        ("carta Maria Silva.docx", &letter),
    ]);
    let export = folder.open();
    let is_attached: Vec<bool> =
        export.outlines().iter().map(|outline| outline.entries[Phase::Images as usize] == 1).collect();
    assert_eq!(is_attached, [true, false, true, true, false], "{:?}", read_statuses(&export));
    assert!(attachments(&export).iter().flatten().all(|file| file.is_document));
}

#[test]
fn text_note_that_begins_like_a_table_is_attached_as_a_document() {
    let folder = ExportFolder::with_files(&[
        ("1042/a.txt", "Evolução\nPaciente, 40 anos, relata dor.\nRetorno, data a combinar\n".as_bytes()),
        ("1042/b.txt", b"Paciente\nrelata dor\nvoltou bem\n"),
        ("1042/c.txt", b"Nome: Maria Silva\nData: 15/03/2024\nQueixa: dor, febre\n"),
        ("1042/d.stl", b"solid a\nfacet normal 0 0 1\n"),
        ("1042/e.mp4", b"\0\0\0\x18ftypmp42\0\0\0\0"),
        ("outros/pacientes.txt", PATIENTS.as_bytes()),
    ]);
    let export = folder.open();
    assert_eq!(
        (export.entry_count(Phase::Images), export.entry_count(Phase::Patients)),
        (5, 2),
        "{:?}",
        read_statuses(&export)
    );
}

#[test]
fn images_on_a_dicom_cd_name_their_patients_and_the_viewer_is_skipped() {
    let folder = ExportFolder::with_files(&[
        ("Maria Silva/CD/DICOM/1/1", &dicom_of("SILVA^MARIA")),
        ("Maria Silva/CD/DICOM/2/1", &dicom_of("SOUZA^JOAO")),
        ("Maria Silva/CD/DICOMDIR", &dicom_of("SILVA^MARIA")),
        ("Maria Silva/CD/Viewer/icons/logo.jpg", JPEG),
        ("Maria Silva/CD/Viewer/viewer.exe", b"MZ\x90\0"),
        ("Maria Silva/CD/laudo.pdf", b"%PDF-1.7"),
    ]);
    let export = folder.open();
    let maria = AttachmentOwner::OneOf(vec![PatientRef { name: "Maria Silva".into(), ..PatientRef::default() }]);
    let files: Vec<Attachment> = attachments(&export).into_iter().flatten().collect();
    assert!(files.iter().all(|file| file.owner == maria), "{files:?}");
    let named: Vec<_> =
        files.iter().map(|file| export.open_attachment(file).unwrap().patient.map(|who| who.name)).collect();
    assert_eq!(named, [Some("MARIA SILVA".into()), Some("JOAO SOUZA".into()), None]);
    assert_eq!(read_statuses(&export).concat().matches("ignored NoClinicalData").count(), 3);
}
