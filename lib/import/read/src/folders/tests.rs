//! Tests of finding a file's patient from its path.

#![allow(clippy::unwrap_used, reason = "tests")]

use crate::export::tests::{ExportFolder, attachments, open, seeded_config};
use crate::media::tests::dicom_of;
use crate::{AttachmentOwner, Export, PatientRef};
use proptest::prelude::*;

const JPEG: &[u8] = b"\xff\xd8\xff\xe0";

/// The candidates of each attachment, such as `1042+Maria Silva or Ana Lima`.
fn attachment_owners(export: &Export) -> Vec<String> {
    let describe = |who: &PatientRef| {
        let fields = [&who.id, &who.cpf, &who.name, &who.birth_date].map(String::as_str);
        fields.into_iter().filter(|field| !field.is_empty()).collect::<Vec<_>>().join("+")
    };
    let all = attachments(export).into_iter().flatten().map(|file| match file.owner {
        AttachmentOwner::OneOf(candidates) => candidates.iter().map(describe).collect::<Vec<_>>().join(" or "),
        other => panic!("{other:?}"),
    });
    all.collect()
}

fn owner_of(path: &str, bytes: &[u8]) -> String {
    attachment_owners(&ExportFolder::with_files(&[(path, bytes)]).open()).concat()
}

#[test]
fn folder_and_file_names_identify_the_patient_of_a_photograph() {
    for (path, wanted) in [
        ("fotos/1042/IMG_0412.JPG", "1042"),
        ("pacientes/7/antes/1.jpg", "7"),
        ("001042/a.jpg", "001042 or 1042"),
        ("1042/2024-03-15/sorriso largo.jpg", "1042"),
        ("1042/2024/a.jpg", "1042"),
        ("2024/Paciente 12/a.jpg", "12"),
        ("1042 - Maria Silva/a.jpg", "1042+Maria Silva"),
        ("Maria da Silva (1042)/a.jpg", "1042+Maria da Silva"),
        ("1042_Kauã/a.jpg", "1042+Kauã"),
        ("Fotos de Maria Silva - Botox/2/a.jpg", "Maria Silva"),
        ("Silva, Maria/a.jpg", "Maria Silva"),
        ("Kauã Nakamura/a.jpg", "Kauã Nakamura"),
        ("Maria Silva 15-03-1985/a.jpg", "Maria Silva+1985-03-15"),
        ("Maria Silva/2 - Limpeza de Pele/a.jpg", "Maria Silva or Limpeza de Pele"),
        ("462.587.539-06/a.jpg", "46258753906"),
        ("46258753906 Maria Silva/a.jpg", "46258753906+Maria Silva"),
        ("Dra. Ana Lima/1042/a.jpg", "1042"),
        ("Clínica Ana Lima/1042/a.jpg", "1042"),
        ("7d0f6c1e-0000-4000-8000-000000000001/a.jpg", "7d0f6c1e-0000-4000-8000-000000000001"),
        ("3/Maria Silva.jpg", "Maria Silva"),
        ("fotos/Maria Silva antes 2.jpg", "Maria Silva"),
        ("fotos/1042_antes.jpg", "1042"),
        ("fotos/1042.jpg", "1042"),
    ] {
        assert_eq!(owner_of(path, JPEG), wanted, "{path}");
    }
}

#[test]
fn a_path_that_names_two_people_does_not_choose_between_them() {
    for (path, wanted) in [
        ("7 - Vilma Wagner/Túlio Urbano antes.jpg", "7+Vilma Wagner or Túlio Urbano"),
        ("7 - Vilma Reis Wagner/Vilma Wagner antes.jpg", "7+Vilma Reis Wagner"),
        ("Maria Souza (mãe)/1.jpg", ""),
        ("7 - Maria Souza (mãe)/1.jpg", "7+Maria Souza"),
    ] {
        assert_eq!(owner_of(path, JPEG), wanted, "{path}");
    }
}

#[test]
fn an_ambiguous_number_identifies_no_patient() {
    for folder in [
        "2024",
        "2024/3",
        "2024/03/15",
        "03",
        "3/2024",
        "2019/1042",
        "20240315",
        "15032024",
        "150324",
        "202403",
        "15-03-24",
        "março 2024",
        "12/1042",
        "1042/12",
        "DCIM/100",
        "Maria/1",
        "1 - Antes",
        "exame 1042",
        "sessão 2",
        "46258753900",
    ] {
        assert_eq!(owner_of(&format!("{folder}/a.jpg"), JPEG), "", "{folder}");
    }
    for file in ["1.jpg", "0412.jpg", "IMG_1042.jpg", "P1010042.jpg", "20240315_102030.jpg", "2024/1042.jpg"] {
        assert_eq!(owner_of(file, JPEG), "", "{file}");
    }
    assert_eq!(attachment_owners(&ExportFolder::with_files(&[("99.jpg", JPEG), ("100.jpg", JPEG)]).open()), [""; 0]);
}

#[test]
fn series_numbers_on_a_cd_are_not_patients_and_the_dicom_header_is_the_last_resort() {
    let image = dicom_of("SOUZA^JOAO");
    for path in ["1/IM1", "DICOM/1042/IM1", "1042.dcm"] {
        assert_eq!(owner_of(path, &image), "JOAO SOUZA+1981-01-25", "{path}");
    }
    assert_eq!(owner_of("1/IM1", &dicom_of("Anonymous")), "");
    let disc = ExportFolder::with_files(&[("7/DICOMDIR", b"x"), ("7/4711/4712/IM1", &image)]);
    assert_eq!(attachment_owners(&disc.open()), ["7"]);
    assert_eq!(
        attachment_owners(&open(&[&disc.path().join("7/DICOMDIR"), &disc.path().join("7/4711")])),
        ["JOAO SOUZA+1981-01-25"]
    );
}

#[test]
fn root_folder_name_identifies_a_patient_unless_it_holds_a_patient_list() {
    let folder = ExportFolder::with_files(&[("Ana Lima/12/a.jpg", JPEG)]);
    let root = folder.path().join("Ana Lima");
    assert_eq!(attachment_owners(&open(&[&root])), ["Ana Lima"]);
    assert_eq!(attachment_owners(&open(&[&root.join("12")])), [""; 0]);
    std::fs::write(root.join("p.csv"), "Código;Nome;CPF\n12;Maria Silva;\n").unwrap();
    assert_eq!(attachment_owners(&open(&[&root])), ["12"]);
}

#[test]
fn image_kind_comes_from_the_innermost_name_in_the_path() {
    for (path, wanted) in [
        ("1042/Antes/a.jpg", "before"),
        ("1042/antes e depois/Pós1.jpg", "after"),
        ("1042/antes e depois/a.jpg", ""),
        ("exames/1042/termo assinado.jpg", "term"),
        ("exames/1042/a.jpg", "exam"),
    ] {
        assert_eq!(
            attachments(&ExportFolder::with_files(&[(path, JPEG)]).open()).remove(0).unwrap().kind,
            wanted,
            "{path}"
        );
    }
}

proptest! {
    #![proptest_config(seeded_config(300))]

    #[test]
    fn bare_number_in_a_path_is_ignored_if_the_path_has_a_name(
        mut components in prop::collection::vec("[0-9]{1,8}|[0-9]{1,4}[ _-](antes|fotos|[0-9]{1,2})|fotos|antes", 0..4),
        name in "(Maria|João|Kauã) (Silva|dos Santos)",
        at in any::<prop::sample::Index>(),
    ) {
        components.insert(at.index(components.len() + 1), name.clone());
        prop_assert_eq!(owner_of(&(components.join("/") + ".jpg"), JPEG), name);
    }

    #[test]
    fn any_name_of_a_folder_is_read_without_a_panic(name in "[0-9a-cÇé\u{303}²٣ ._,()–-]{0,24}") {
        let _ = (super::PathLabel::parse(&name), super::label::file_kind_in(&name));
    }
}
