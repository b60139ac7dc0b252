//! `image put` takes what cameras, scanners and CDs hold, with their dates, and keeps other people's exams out of a chart.

use plantao_test_harness::site::{OFFICE, SimulatedSite};
use serde_json::Value;

/// A JPEG without pixels, whose EXIF says 15 March 2024, 10:20:30.
const PHOTOGRAPH: &[u8] =
    b"\xff\xd8\xff\xe1\0\x48Exif\0\0MM\0*\0\0\0\x08\0\x01\x87\x69\0\x04\0\0\0\x01\0\0\0\x1a\0\0\0\0\
    \0\x01\x90\x03\0\x02\0\0\0\x14\0\0\0\x2c\0\0\0\x002024:03:15 10:20:30\0\xff\xd9";
const TIFF: &[u8] = b"MM\0*\0\0\0\x0c....\0\x01\x01\x11\0\x03\0\0\0\x02\0\x08\0\x0a\0\0\0\0";
const BMP: &[u8] =
    b"BM\x3a\0\0\0\0\0\0\0\x36\0\0\0\x28\0\0\0\x01\0\0\0\x01\0\0\0\x01\0\x18\0\0\0\0\0....................rgb.";

/// Builds a DICOM exam of 2 May 2023, without a preamble. `name` must have an even length.
fn dicom_exam(name: &str) -> Vec<u8> {
    let elements = [(8_u16, 0x05_u16, "ISO_IR 100"), (8, 0x20, "20230502"), (8, 0x30, "081500"), (0x10, 0x10, name)];
    let encoded = elements.map(|(group, element, value)| {
        let length = u32::try_from(value.len()).unwrap();
        [&group.to_le_bytes(), &element.to_le_bytes(), length.to_le_bytes().as_slice(), value.as_bytes()].concat()
    });
    encoded.concat()
}

struct ImageCli<'a> {
    site: &'a SimulatedSite,
    cli: &'a str,
}

impl ImageCli<'_> {
    fn write(&self, name: &str, bytes: &[u8]) {
        let path = self.site.path(OFFICE).join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }

    #[track_caller]
    fn assert_exits(&self, line: &str, exit: i32, words: &str) {
        let (found, output) = self.site.spawn(OFFICE, &format!("{} {line}", self.cli)).wait_for_exit_code();
        assert!(found == exit && output.contains(words), "{line}: {found}: {output}");
    }

    #[track_caller]
    fn put(&self, rest: &str, exit: i32, words: &str) {
        self.assert_exits(&format!("image put --patient helena --consent h {rest}"), exit, words);
    }

    fn list(&self, line: &str, key: &str) -> Vec<Value> {
        self.site.run_json(OFFICE, &format!("{} {line}", self.cli))[key].as_array().unwrap().clone()
    }

    /// One field of each image of a kind, by date.
    fn stored_values(&self, kind: &str, field: &str) -> Vec<String> {
        let images = self.list("image list --patient helena", "images");
        let of_kind = images.iter().filter(|image| image["image_kind"] == kind);
        of_kind.map(|image| image[field].as_str().unwrap().to_owned()).collect()
    }
}

/// `cli` has the role `integration`, and the unit `centro` is in Manaus.
pub(super) fn check_image_commands(site: &SimulatedSite, cli: &str) {
    let image_cli = ImageCli { site, cli };
    image_cli.write("helena.json", "\u{feff}{\"name\": \"Helena Prado\", \"birth_date\": \"1980-03-04\"}".as_bytes());
    image_cli.assert_exits("patient register --id helena --unit centro --from helena.json", 0, "");
    a_large_scan_becomes_the_consent_form(&image_cli);
    a_photograph_has_the_cameras_date_unless_it_is_stored_already(&image_cli);
    scanner_formats_are_accepted_and_others_get_advice(&image_cli);
    dicom_cd_is_accepted_only_for_its_own_patient(&image_cli);
    no_other_command_stores_another_persons_exam(&image_cli);
    an_imported_photograph_without_a_consent_is_for_treatment_only(&image_cli);
}

fn a_large_scan_becomes_the_consent_form(image_cli: &ImageCli<'_>) {
    image_cli.write("termo.pdf", &b"%PDF-1.7".repeat(40_000));
    let grant = "consent grant --id h --patient helena --unit centro --purpose clinical-images --from 2026-01-01";
    image_cli.assert_exits(&format!("{grant} --document termo.pdf"), 0, "plantao file get");
    let (files, consents) = (
        image_cli.list("file list --patient helena", "files"),
        image_cli.list("consent list --patient helena", "consents"),
    );
    assert_eq!([&files[0]["consent_id"], &files[0]["bytes"]], [&consents[0]["id"], &320_000.into()]);
}

fn a_photograph_has_the_cameras_date_unless_it_is_stored_already(image_cli: &ImageCli<'_>) {
    image_cli.write("foto.jpg", PHOTOGRAPH);
    image_cli.put("--kind new foto.jpg", 0, "");
    // Earlier versions took the date of the file.
    image_cli.site.run(OFFICE, "touch -d 2026-02-01T12:00:00Z foto.jpg");
    image_cli.put("--kind old foto.jpg --taken 2026-02-01T12:00:00Z", 0, "");
    image_cli.put("--kind named foto.jpg --taken 2026-02-01T12:00:00Z --id foto", 0, "");
    for rest in ["--kind new", "--kind old", "--kind named --id foto"] {
        image_cli.put(&format!("{rest} foto.jpg"), 0, "");
    }
    assert_eq!(image_cli.stored_values("new", "taken"), ["2024-03-15T14:20:30.000Z"]);
    assert_eq!(
        [image_cli.stored_values("old", "taken"), image_cli.stored_values("named", "taken")],
        [["2026-02-01T12:00:00.000Z"]; 2]
    );
}

fn scanner_formats_are_accepted_and_others_get_advice(image_cli: &ImageCli<'_>) {
    for (name, bytes) in [
        ("a.tif", TIFF),
        ("b.bmp", BMP),
        ("c.png", &plantao_test_harness::clinic::gallery::sample_png(100)),
        ("d.gif", b"GIF89a...."),
    ] {
        image_cli.write(name, bytes);
    }
    image_cli.site.run(OFFICE, "touch -d 2026-01-01 a.tif; touch -d 2026-01-02 b.bmp; touch -d 2026-01-03 c.png");
    image_cli.put("--kind scan a.tif b.bmp c.png", 0, "");
    assert_eq!(image_cli.stored_values("scan", "media_type"), ["image/tiff", "image/bmp", "image/png"]);
    image_cli.put("d.gif", 1, "converta a imagem");
    image_cli.assert_exits("file put a.tif --patient helena --kind other", 0, "");

    let ids = image_cli.stored_values("scan", "id");
    image_cli.assert_exits(&format!("image get {} --thumbnail", ids.join(" ")), 7, "PLT-1628");
    assert!(image_cli.site.path(OFFICE).join(format!("{}.thumbnail.jpg", ids[2])).exists());
    image_cli.assert_exits(&format!("image get {}", ids[0]), 0, "");
    assert_eq!(std::fs::read(image_cli.site.path(OFFICE).join(format!("{}.tif", ids[0]))).unwrap(), TIFF);
}

fn dicom_cd_is_accepted_only_for_its_own_patient(image_cli: &ImageCli<'_>) {
    image_cli.write("cd/1/IM1", &dicom_exam("PRADO^HELENA"));
    image_cli.write("cd/2/IM1", &dicom_exam("DIAS^RUI"));
    image_cli.write("cd/1/DICOMDIR", &[[0; 128].as_slice(), b"DICM"].concat());
    image_cli.put("--kind cd cd --ignore-dicom-patient", 6, "PLT-9121");
    image_cli.put("--kind cd cd/1/IM1 cd/2/IM1", 6, "PLT-9122");
    assert_eq!(image_cli.stored_values("cd", "id"), [""; 0]);
    image_cli.put("--kind cd cd/1", 0, "índice do CD");
    assert_eq!(image_cli.stored_values("cd", "taken"), ["2023-05-02T12:15:00.000Z"]);
    image_cli.put("--kind cd cd/2 --ignore-dicom-patient", 0, "");
    image_cli.write("coded", &dicom_exam("Samples^US12"));
    image_cli.put("--kind cd coded", 0, "não confirma");
    assert_eq!(image_cli.stored_values("cd", "media_type"), ["application/dicom"; 3]);
}

fn no_other_command_stores_another_persons_exam(image_cli: &ImageCli<'_>) {
    let add = "record add --id exame --patient helena --unit centro --kind exame --document";
    image_cli.assert_exits(&format!("{add} cd/2/IM1"), 6, "PLT-9122");
    image_cli.assert_exits(&format!("{add} cd/1/IM1"), 0, "");
    let stored = || {
        [("file", "files"), ("consent", "consents")]
            .map(|(command, key)| image_cli.list(&format!("{command} list --patient helena"), key).len())
    };
    let before = stored();
    let grant = "consent grant --patient helena --unit centro --purpose treatment --from 2026-01-01";
    for command in [
        "file put --patient helena --kind report",
        "record amend exame --seen-version 1 --reason troca --document",
        format!("{grant} --term").as_str(),
        format!("{grant} --document").as_str(),
    ] {
        image_cli.assert_exits(&format!("{command} cd/2/IM1"), 6, "PLT-9122");
    }
    assert_eq!(stored(), before);
    image_cli.assert_exits("file put --patient helena --kind report cd/1/IM1", 0, "");
    image_cli.assert_exits("file put --patient helena --kind report coded", 0, "não confirma");
}

fn an_imported_photograph_without_a_consent_is_for_treatment_only(image_cli: &ImageCli<'_>) {
    image_cli.write("old/patients.ndjson", br#"{"resourceType":"Patient","id":"olga","name":[{"text":"Olga Nunes"}]}"#);
    image_cli.write("old/images.csv", b"path,patient_id\nfoto.jpg,olga\n");
    image_cli.write("old/foto.jpg", PHOTOGRAPH);
    image_cli.assert_exits("import --unit centro old", 0, "");
    let image = image_cli.list("image list --patient olga", "images").remove(0);
    assert_eq!(image["treatment_only"], true);
    image_cli.assert_exits("image list --patient olga", 0, "sem consentimento registrado");
    let get = format!("image get {} --force", image["id"].as_str().unwrap());
    image_cli.assert_exits(&get, 0, "só para o tratamento");

    image_cli.assert_exits("consent grant --id o --patient olga --unit centro --purpose clinical-images --from 2026-01-01 --term termo.pdf", 0, "");
    image_cli.assert_exits("consent revoke o --seen-version 1 --reason pedido", 0, "");
    image_cli.assert_exits(&get, 8, "PLT-1301");
}
